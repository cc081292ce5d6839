//! The limits of the built-in programs.

use std::collections::BTreeMap;

use catalog::internal::{Catalog, Compatibility, ProgramChange, ProgramImage};
use ecow::EcoString;

/// Describes a change of the form `OLD NEW [SETTING]`. An image can end in `,NAME=VERSION`.
fn outcome(change: &str) -> String {
    let words: Vec<&str> = change.split(' ').collect();
    let images = [words[0], words[1]].map(|image| {
        let (reference, stated) = image.split_once(',').unwrap_or((image, ""));
        let stated = stated.split_once('=').into_iter();
        let stated: BTreeMap<EcoString, EcoString> = stated
            .map(|(name, version)| (name.into(), version.into()))
            .collect();
        (reference, stated)
    });
    let [old, new] = images.each_ref().map(|(reference, stated)| ProgramImage {
        reference,
        stated: Some(stated),
    });

    let compatibility = Catalog::built_in().compatibility(ProgramChange {
        old,
        new,
        keeps_volume: true,
        mentions: &|word| words.get(2) == Some(&word),
    });
    match compatibility {
        Compatibility::Supported => "supported".into(),
        Compatibility::Conflict(conflict) => conflict.limit.into(),
        Compatibility::UnknownVersion(_) => "unknown version".into(),
        Compatibility::Unknown => "not described".into(),
    }
}

#[test]
fn each_change_has_its_outcome() {
    let table =
        yaml::manifest_to_json(include_str!("programs.yaml"), yaml::FileId(0), false).unwrap();
    assert!(!table.entries().is_empty());

    let mut wrong = Vec::new();
    for entry in table.entries() {
        for change in entry.value.items().iter().map(|it| it.as_str().unwrap()) {
            let actual = outcome(change);
            if entry.key.as_str() != Some(actual.as_str()) {
                wrong.push(format!("{change}: {actual}"));
            }
        }
    }
    assert_eq!(wrong, [""; 0]);
}
