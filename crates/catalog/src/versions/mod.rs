//! The size of the step from one version to another.

mod tag;

use std::cmp::Ordering;

use helm::semver::Version;
use kubeapi::internal::image::ImageParts;

use self::tag::Tag;
pub use self::tag::is_hash;

/// The size of an update. Of several in one tag, the last in this order counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Size {
    /// Only the digest or the registry changes.
    Digest,
    /// Something after the second number rises.
    Patch,
    /// The second number rises.
    Minor,
    /// The tags are no versions, as with the hash of a commit, or are not comparable.
    Unknown,
    /// The first number rises.
    Major,
    /// The version falls.
    Downgrade,
}

/// The step from one version to another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct VersionStep {
    /// Its size.
    pub size: Size,
    /// What else is known about a step of unknown size.
    pub kind: Option<StepKind>,
    /// Whether the second number rises while the first is 0, which may break anything.
    pub is_below_one: bool,
    /// Whether the second number rises by more than one.
    pub skips_minor: bool,
}

/// A step whose versions do not show its size.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StepKind {
    /// A timestamp or a build number rises.
    Build,
    /// A tag without a version, such as `latest`, gets another digest.
    Moving,
    /// A release is followed by a prerelease of the same major version.
    Prerelease,
    /// The image is from another repository, whose versions are unrelated.
    OtherImage,
}

impl Size {
    /// Compares two tags.
    pub fn between(old: &str, new: &str) -> Size {
        VersionStep::of_tags(old, new).size
    }

    /// Compares two images.
    pub fn between_images(old: &str, new: &str) -> Size {
        VersionStep::of_images(old, new).size
    }

    /// Returns the name in reports.
    pub fn name(self) -> &'static str {
        match self {
            Size::Digest => "digest",
            Size::Patch => "patch",
            Size::Minor => "minor",
            Size::Major => "major",
            Size::Downgrade => "downgrade",
            Size::Unknown => "unknown",
        }
    }
}

impl From<Size> for VersionStep {
    fn from(size: Size) -> Self {
        VersionStep {
            size,
            kind: None,
            is_below_one: false,
            skips_minor: false,
        }
    }
}

impl From<StepKind> for VersionStep {
    fn from(kind: StepKind) -> Self {
        VersionStep {
            kind: Some(kind),
            ..Size::Unknown.into()
        }
    }
}

impl VersionStep {
    /// Compares two versions of a chart, in Helm's order.
    pub fn of_charts(old: &str, new: &str) -> Self {
        let (Ok(old), Ok(new)) = (Version::parse(old), Version::parse(new)) else {
            return Size::Unknown.into();
        };
        match new.compare(&old) {
            Ordering::Less => return Size::Downgrade.into(),
            Ordering::Equal => return Size::Digest.into(),
            Ordering::Greater => {}
        }

        let mut step = VersionStep::from(Size::Patch);
        step.include(&[old.major, old.minor], &[new.major, new.minor]);
        if step.size != Size::Major && old.pre.is_empty() && !new.pre.is_empty() {
            return StepKind::Prerelease.into();
        }
        step
    }

    /// Compares two images. A repository that only moves to another registry stays the same.
    pub fn of_images(old: &str, new: &str) -> Self {
        let (old, new) = (ImageParts::new(old), ImageParts::new(new));
        let has_same_content = old.digest.is_some() && old.digest == new.digest;
        if !has_same_content && image_path(old.repository) != image_path(new.repository) {
            return StepKind::OtherImage.into();
        }
        if old.tag == new.tag && old.digest.is_some() && new.digest.is_none() {
            return Size::Unknown.into();
        }
        Self::of_tags(old.tag.unwrap_or("latest"), new.tag.unwrap_or("latest"))
    }

    /// Compares two tags, which may be followed by `@` and a digest.
    pub fn of_tags(old: &str, new: &str) -> Self {
        let [old, new] = [old, new].map(|text| match text.split_once('@') {
            Some((tag, pin)) if pin.starts_with("sha256:") || is_hash(pin) => tag,
            _ => text,
        });

        match (Tag::parse(old), Tag::parse(new)) {
            (Some(_), _) if old == new => Size::Digest.into(),
            (None, _) if old == new => StepKind::Moving.into(),
            (Some(old), Some(new)) if old.versions.is_empty() || new.versions.is_empty() => {
                Self::of_builds(&old, &new)
            }
            (Some(old), Some(new)) => Self::of_versions(&old, &new),
            _ => Size::Unknown.into(),
        }
    }

    fn of_builds(old: &Tag, new: &Tag) -> Self {
        // A date is always less than the date and time of another day. A build number may gain a digit.
        let digits = |tag: &Tag| tag.counters.first()?.checked_ilog10();
        let lengths = digits(old).zip(digits(new));
        let has_same_format = lengths.is_some_and(|(old, new)| old.abs_diff(new) <= 1);
        if !has_same_format || old.variant != new.variant || old.versions != new.versions {
            return Size::Unknown.into();
        }

        match new.counters.cmp(&old.counters) {
            Ordering::Greater => StepKind::Build.into(),
            Ordering::Less => Size::Downgrade.into(),
            Ordering::Equal => Size::Unknown.into(),
        }
    }

    fn of_versions(old: &Tag, new: &Tag) -> Self {
        let mut step = VersionStep::from(Size::Digest);
        step.include(&old.versions[0], &new.versions[0]);

        // Another variant, such as `alpine`, is another image.
        if old.variant != new.variant || old.versions.len() != new.versions.len() {
            let is_large = matches!(step.size, Size::Major | Size::Downgrade);
            return if is_large { step } else { Size::Unknown.into() };
        }

        // Any of them can be that of the program, as in `php8.3-6.9.0` and `0.8.0-pg17`.
        for (from, to) in old.versions.iter().zip(&new.versions).skip(1) {
            step.include(from, to);
        }

        let enters_prerelease = old.prerelease.is_none() && new.prerelease.is_some();
        match step.size {
            Size::Digest => size_within_version(old, new).into(),
            Size::Patch | Size::Minor if enters_prerelease => StepKind::Prerelease.into(),
            _ => step,
        }
    }

    /// Makes this step at least as large as that between two versions.
    fn include(&mut self, old: &[u64], new: &[u64]) {
        let size = match old.iter().zip(new).position(|(old, new)| old != new) {
            Some(at) if new[at] < old[at] => Size::Downgrade,
            Some(0) => Size::Major,
            Some(1) => Size::Minor,
            Some(_) => Size::Patch,
            None if old.len() == new.len() => Size::Digest,
            // A fourth number marks a hotfix.
            None if old.len() >= 3 && new.len() > old.len() => Size::Patch,
            // `17` stands for the newest `17.x`, which may be any of them.
            None => Size::Unknown,
        };

        if size == Size::Minor {
            self.is_below_one |= old[0] == 0;
            self.skips_minor |= new[1] - old[1] > 1;
        }
        self.size = self.size.max(size);
    }
}

/// Compares the prereleases and builds of one version.
fn size_within_version(old: &Tag, new: &Tag) -> Size {
    let [from, to] = [old, new].map(|tag| {
        let is_release = tag.prerelease.is_none();
        (is_release, &tag.prerelease, &tag.counters)
    });

    match to.cmp(&from) {
        // A hash that has only digits was taken for a counter.
        _ if old.hashes.len() != new.hashes.len() => Size::Unknown,
        Ordering::Less => Size::Downgrade,
        Ordering::Greater => Size::Patch,
        Ordering::Equal if old.hashes == new.hashes => Size::Digest,
        Ordering::Equal => Size::Unknown,
    }
}

/// Returns a repository without its registry, and without the directory of official images.
fn image_path(repository: &str) -> &str {
    let path = match repository.split_once('/') {
        Some((host, path)) if host.contains(['.', ':']) || host == "localhost" => path,
        _ => repository,
    };
    path.trim_start_matches("docker/library/")
        .trim_start_matches("library/")
}

/// Returns the first dotted numbers in a tag, unless they are a hash or a timestamp.
pub fn numbers(tag: &str) -> Option<Vec<u64>> {
    const LONGEST_NUMBER: usize = 5;

    let start = tag.find(|c: char| c.is_ascii_digit())?;
    let end = tag[start..]
        .find(|c: char| !c.is_ascii_digit() && c != '.')
        .map_or(tag.len(), |at| start + at);
    let digits = &tag[start..end];
    let is_hex = |c: char| c.is_ascii_hexdigit();
    if !digits.contains('.')
        && (digits.len() > LONGEST_NUMBER
            || tag[..start].ends_with(is_hex)
            || tag[end..].starts_with(is_hex))
    {
        return None;
    }

    digits
        .split_terminator('.')
        .map(|it| it.parse().ok())
        .collect()
}

/// Splits an image into its repository and its tag, which is empty if there is none.
pub fn split_image(image: &str) -> (&str, &str) {
    let parts = ImageParts::new(image);
    (parts.repository, parts.tag.unwrap_or_default())
}
