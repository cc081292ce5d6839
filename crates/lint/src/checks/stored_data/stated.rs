//! The changes of version that only the configuration of an image shows.

use catalog::internal::{Size, split_image, version_numbers};
use ecow::{EcoString, eco_format};
use transition::internal::{ImageUpdate, Updates};

/// Whether the images state a major version or a downgrade, which their tags do not show.
///
/// The label is often that of a base image, so this is a reason to hold an update, and no more.
pub(super) fn hides_large_step(updates: &Updates, update: &ImageUpdate) -> bool {
    let Some(old) = &update.old else {
        return false;
    };
    let (repository, tag) = split_image(&update.new);
    let is_versioned = tag
        .trim_start_matches('v')
        .starts_with(|c: char| c.is_ascii_digit())
        && version_numbers(tag).is_some();
    if is_versioned {
        return false;
    }

    // Other variables have the versions of a runtime or of tools.
    let name = repository.rsplit('/').next().unwrap_or_default();
    let prefix = name.to_ascii_uppercase().replace('-', "_");
    let keys = [
        eco_format!("{prefix}_MAJOR"),
        eco_format!("{prefix}_VERSION"),
        "org.opencontainers.image.version".into(),
    ];

    let stated = |image: &str, key: &EcoString| updates.description(image)?.versions.get(key);
    keys.iter()
        .filter_map(|key| Some(Size::between(stated(old, key)?, stated(&update.new, key)?)))
        .any(|size| matches!(size, Size::Major | Size::Downgrade))
}
