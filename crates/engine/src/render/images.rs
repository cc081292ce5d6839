//! Looks up the images that `images.verify` and `contracts.images` select.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use config::contract::Contract;
use config::{Images, Pattern, Spanned};
use ecow::{EcoString, eco_format};
use lint::Notice;
use model::{
    AttachedContract, Component, ComponentId, Container, ImageRef, ImageStatus, Repository,
};
use rayon::prelude::*;
use source::{AttachmentType, Fetcher, UrlRewrites};

use crate::render::network;
use crate::{Project, pool};

/// The type of a contract that is attached to an image.
pub const CONTRACT_ATTACHMENT: AttachmentType = AttachmentType {
    media_type: "application/vnd.fluxlint.contract.v1+yaml",
    file_name: Contract::FILE_NAMES[0],
    max_size: Contract::MAX_SIZE as u64,
};

/// Adds the status and the contracts of images to the entrypoints. Returns notices about failed
/// lookups.
pub(crate) fn load(
    project: &Project,
    fetcher: Option<&Fetcher>,
    repository: &mut Repository,
) -> Vec<Notice> {
    let config = project.config();
    let registries = Registries {
        fetcher,
        rewrites: network::url_rewrites(project),
    };

    let mut records = repository.worlds.iter().filter_map(model::internal::record);
    let knows_platforms =
        !config.images.platforms.is_empty() || records.any(|it| !it.platforms.is_empty());

    let mut notices = unused_platforms(&config.images);
    let statuses = look_up(
        repository,
        &config.images.verify,
        "verify",
        &mut notices,
        |image| registries.status(image, knows_platforms),
    );

    let files = look_up(
        repository,
        &config.contracts.images,
        "read the contract of",
        &mut notices,
        |image| registries.contract(image),
    );

    let contracts: BTreeMap<_, _> = files
        .into_iter()
        .filter_map(|(image, bytes)| {
            let name = eco_format!("{image}/{}", CONTRACT_ATTACHMENT.file_name);
            let contract = Contract::parse(&name, &bytes?, &repository.texts).map(Arc::new);
            Some((image, AttachedContract::new(name, contract)))
        })
        .collect();

    for entrypoint in &mut repository.worlds {
        entrypoint.images.clone_from(&statuses);
        if !contracts.is_empty() {
            for (index, component) in entrypoint.components.iter().enumerate() {
                let attached = attach(component, &contracts);
                entrypoint
                    .contracts
                    .extend(attached.map(|contract| (ComponentId::new(index), contract)));
            }
        }
    }

    notices
}

struct Registries<'a> {
    fetcher: Option<&'a Fetcher>,
    rewrites: UrlRewrites,
}

impl Registries<'_> {
    fn fetcher(&self) -> Result<&Fetcher, source::Error> {
        self.fetcher
            .ok_or_else(|| source::Error::Cache("it is disabled".into()))
    }

    fn status(&self, image: &str, needs_platforms: bool) -> Result<ImageStatus, source::Error> {
        let Some(image) = ImageRef::parse(image) else {
            return Ok(ImageStatus::Invalid);
        };
        let (fetcher, url) = (self.fetcher()?, self.rewrites.rewrite(&image.url));
        match fetcher.image_digest(&url, &image.reference) {
            Err(error) if error.is_answer() => Ok(ImageStatus::Missing(eco_format!("{error}"))),
            Err(error) => Err(error),
            Ok(_) if needs_platforms => fetcher
                .image_platforms(&url, &image.reference)
                .map(ImageStatus::Found),
            Ok(_) => Ok(ImageStatus::Found(Vec::new())),
        }
    }

    fn contract(&self, image: &str) -> Result<Option<Arc<[u8]>>, source::Error> {
        let image = ImageRef::parse(image)
            .ok_or_else(|| source::Error::Address("invalid image reference".into()))?;
        self.fetcher()?.attachment(
            &self.rewrites.rewrite(&image.url),
            &image.reference,
            CONTRACT_ATTACHMENT,
        )
    }
}

/// Runs `lookup` once per matching image, and adds one notice per class of failure.
fn look_up<T: Send>(
    repository: &Repository,
    patterns: &[Spanned<Pattern>],
    action: &str,
    notices: &mut Vec<Notice>,
    lookup: impl Fn(&str) -> Result<T, source::Error> + Sync,
) -> BTreeMap<EcoString, T> {
    let mut found = BTreeMap::new();
    let Some(first) = patterns.first() else {
        return found;
    };

    let components = repository
        .worlds
        .iter()
        .flat_map(|entrypoint| &entrypoint.components);
    let images: BTreeSet<&EcoString> = components
        .flat_map(Component::objects)
        .flat_map(|object| Container::all(object))
        .filter(|container| container.node.str_at(&["imagePullPolicy"]) != Some("Never"))
        .filter(|container| patterns.iter().any(|pattern| container.has_image(pattern)))
        .filter_map(|container| Some(container.image()?.0))
        .collect();

    let results: Vec<_> = pool::install(|| {
        images
            .par_iter()
            .map(|image| (*image, lookup(image)))
            .collect()
    });

    let mut failures = BTreeMap::new();
    for (image, result) in results {
        match result {
            Ok(value) => {
                found.insert(image.clone(), value);
            }
            Err(error) => failures.entry(error.class()).or_insert((image, error, 0)).2 += 1,
        }
    }

    notices.extend(failures.into_values().map(|(image, error, count)| {
        let others = if count > 1 {
            format!(" and {} more", count - 1)
        } else {
            String::new()
        };
        Notice {
            message: eco_format!("cannot {action} image `{image}`{others}: {error}"),
            span: Some(first.span),
        }
    }));

    found
}

/// Returns the contracts of a component's images, each with the workloads that run the image.
fn attach(
    component: &Component,
    contracts: &BTreeMap<EcoString, AttachedContract>,
) -> impl Iterator<Item = AttachedContract> {
    let mut attached = BTreeMap::new();
    for (index, object) in component.objects().iter().enumerate() {
        let images: BTreeMap<_, _> = Container::all(object)
            .filter_map(|container| container.image())
            .collect();
        for (image, span) in images {
            if let Some(contract) = contracts.get(image) {
                let contract = attached.entry(image).or_insert_with(|| contract.clone());
                contract.image = Some(image.clone());
                contract.reference.get_or_insert(span);
                contract.objects.push(index);
            }
        }
    }

    attached.into_values()
}

/// Reports the entries of `images.platforms` that cannot be checked.
fn unused_platforms(images: &Images) -> Vec<Notice> {
    let entries = images.platforms.iter();
    entries
        .filter(|platform| Images::parse_platform(platform).is_none())
        .map(|platform| Notice {
            message: eco_format!("platform `{}` is not checked; write it as `os/architecture`, such as `linux/arm64`", platform.value),
            span: Some(platform.span),
        })
        .collect()
}
