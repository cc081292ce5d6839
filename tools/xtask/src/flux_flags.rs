//! `cargo xtask flux-flags CLONES [RELEASE=MODULE…]`: the flags and feature gates of each version
//! of Flux's controllers.
//!
//! The format is described in `crates/flux/src/objects/controllers/table.rs`.

mod go;
mod modules;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use harness::args::Args;
use harness::paths;

use crate::tables::write;
use modules::{Module, Modules, ORGANISATION};

const CONTROLLERS: [&str; 7] = [
    "helm-controller",
    "image-automation-controller",
    "image-reflector-controller",
    "kustomize-controller",
    "notification-controller",
    "source-controller",
    "source-watcher",
];

/// The numbers of a version. A release of Flux may lack the third.
type Version = Vec<u32>;

pub fn run(args: Args) -> Result<(), String> {
    let arguments = args.rest()?;
    let (clones, additions) = arguments
        .split_first()
        .ok_or("expected a directory of clones")?;
    let mut modules = Modules::new(Path::new(clones));

    let mut paragraphs = Vec::new();
    for controller in CONTROLLERS {
        let mut pins = pins(&modules, controller)?;
        let first = pins.values().min().ok_or("flux2 has no release tags")?;
        let mut versions = tags(&modules, controller)?.split_off(first);

        for addition in additions {
            let (release, name, version) = parse_addition(addition)
                .ok_or(format!("expected RELEASE=MODULE, found `{addition}`"))?;
            if name == controller {
                versions.insert(version.clone());
                pins.insert(release, version);
            }
        }

        let mut settings = BTreeMap::new();
        for version in versions {
            let module = Module {
                name: controller.to_owned(),
                version: format!("v{}", display(&version)),
            };
            // A version that is left out is checked less strictly, unlike one that lacks a flag.
            match go::settings(&mut modules, &module) {
                Ok(found) => {
                    settings.insert(version, found);
                }
                Err(error) => eprintln!("skipped {controller} {}: {error}", module.version),
            }
        }
        paragraphs.push(print(controller, &pins, &settings));
    }

    let path = paths::root().join("crates/flux/data/controllers.tsv");
    write(&path, &paragraphs.join("\n"))
}

/// Parses `2.10=github.com/fluxcd/helm-controller@v1.7.3`.
fn parse_addition(text: &str) -> Option<(Version, &str, Version)> {
    let (release, module) = text.split_once('=')?;
    let (name, version) = module.strip_prefix(ORGANISATION)?.split_once('@')?;
    let name = CONTROLLERS.into_iter().find(|known| *known == name)?;
    Some((parse(release)?, name, parse(version)?))
}

fn parse(version: &str) -> Option<Version> {
    let numbers = version.trim_start_matches('v').split('.');
    numbers.map(|number| number.parse().ok()).collect()
}

fn display(version: &[u32]) -> String {
    let numbers: Vec<_> = version.iter().map(u32::to_string).collect();
    numbers.join(".")
}

/// Returns the versions of a repository, without pre-releases.
fn tags(modules: &Modules, repository: &str) -> Result<BTreeSet<Version>, String> {
    let listed = modules.git(repository, &["tag", "--list", "v*"])?;
    Ok(listed.lines().filter_map(parse).collect())
}

/// Returns the version of a controller in each release of Flux 2 that has it.
fn pins(modules: &Modules, controller: &str) -> Result<BTreeMap<Version, Version>, String> {
    let mut pins = BTreeMap::new();
    for release in tags(modules, "flux2")?.split_off(&vec![2]) {
        let tag = display(&release);
        let file = format!("v{tag}:manifests/bases/{controller}/kustomization.yaml");
        let Ok(text) = modules.git("flux2", &["show", &file]) else {
            continue;
        };

        let version = text
            .split_once("/releases/download/")
            .and_then(|(_, rest)| parse(rest.split('/').next()?));
        pins.insert(release, version.ok_or(format!("{file} has no version"))?);
    }
    Ok(pins)
}

fn print(
    controller: &str,
    pins: &BTreeMap<Version, Version>,
    settings: &BTreeMap<Version, BTreeSet<go::Setting>>,
) -> String {
    let versions: Vec<_> = settings.keys().map(|version| display(version)).collect();
    let pins: Vec<_> = pins
        .iter()
        .map(|(release, version)| format!("{}={}", display(release), display(version)))
        .collect();
    let mut text = format!(
        "{controller}\nversions\t{}\nflux\t{}\n",
        versions.join(" "),
        pins.join(" ")
    );

    let mut positions: BTreeMap<&go::Setting, Vec<usize>> = BTreeMap::new();
    for (position, found) in settings.values().enumerate() {
        for setting in found {
            positions.entry(setting).or_default().push(position);
        }
    }

    for (setting, positions) in positions {
        for run in positions.chunk_by(|a, b| a + 1 == *b) {
            let (first, last) = (&versions[run[0]], &versions[run[run.len() - 1]]);
            text += &format!("{}\t{}\t{first}\t{last}\n", setting.name, setting.kind);
        }
    }
    text
}
