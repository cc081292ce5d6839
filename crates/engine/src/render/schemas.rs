//! Loads the community schemas that the rendered objects need.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lint::Notice;
use model::RenderedEntrypoint;
use rayon::prelude::*;
use schema::Schema;
use source::Fetcher;
use vfs::Tree;

use crate::render::network;
use crate::render::settings;
use crate::{Error, Project, pool};

enum Catalog<'a> {
    Directory(Tree),
    Url(String, Option<&'a Fetcher>),
}

impl<'a> Catalog<'a> {
    fn open(
        project: &Project,
        location: &config::Spanned<String>,
        fetcher: Option<&'a Fetcher>,
    ) -> Result<Self, Error> {
        if !network::is_url(location) {
            return settings::configured_tree(project, location, location.span)
                .map(Catalog::Directory);
        }
        let url = network::url_rewrites(project)
            .rewrite(location)
            .into_owned();
        Ok(Catalog::Url(url, fetcher))
    }

    /// Returns a valid schema, or `None` if the catalog has no such file.
    fn read(&self, path: &str) -> Result<Option<Arc<str>>, String> {
        let bytes = match self {
            Catalog::Directory(tree) if tree.probe(path).is_none() => return Ok(None),
            Catalog::Directory(tree) => tree.read(path).map_err(|error| error.to_string())?,
            Catalog::Url(_, None) => return Err("the cache is disabled".into()),
            Catalog::Url(base, Some(fetcher)) => {
                match fetcher.file(&format!("{}/{path}", base.trim_end_matches('/'))) {
                    Err(error) if error.is_missing() => return Ok(None),
                    result => result.map_err(|error| error.to_string())?,
                }
            }
        };
        let text = config::decode_text(&bytes).map_err(|error| error.to_string())?;
        Schema::from_json_schema(&text).map_err(|error| error.to_string())?;
        Ok(Some(text.into()))
    }
}

/// Fills in [`RenderedEntrypoint::community_schemas`]. Returns a notice for each catalog with
/// unreadable schemas.
pub(crate) fn load(
    project: &Project,
    fetcher: Option<&Fetcher>,
    entrypoints: &mut [RenderedEntrypoint],
) -> Result<Vec<Notice>, Error> {
    let mut notices = Vec::new();
    for location in &project.config().schemas {
        let catalog = Catalog::open(project, location, fetcher)?;

        let missing = entrypoints.iter().flat_map(validation::missing_schemas);
        let paths: BTreeSet<_> = missing
            .filter_map(|kind| schema::catalog_path(&kind.api_version, &kind.kind))
            .collect();
        let results: BTreeMap<_, _> = pool::install(|| {
            paths
                .par_iter()
                .map(|path| (path, catalog.read(path)))
                .collect()
        });

        for entrypoint in &mut *entrypoints {
            let found = results
                .iter()
                .filter_map(|(path, result)| Some((String::clone(path), result.clone().ok()??)));
            entrypoint.community_schemas.extend(found);
        }

        let mut failures = results
            .iter()
            .filter_map(|(path, result)| Some((path, result.as_ref().err()?)));
        if let Some((path, cause)) = failures.next() {
            let others = match failures.count() {
                0 => String::new(),
                count => format!(" and {count} more"),
            };
            notices.push(Notice {
                message: format!("cannot use the community schema {path}{others}: {cause}").into(),
                span: Some(location.span).filter(|span| !span.is_none()),
            });
        }
    }

    Ok(notices)
}

/// Returns the paths of the schemas that [`load`] has found or missed for an entrypoint.
pub(crate) fn paths_of(rendered: &RenderedEntrypoint) -> Vec<String> {
    let missing = validation::missing_schemas(rendered).into_iter();
    let missing = missing.filter_map(|kind| schema::catalog_path(&kind.api_version, &kind.kind));
    missing
        .chain(rendered.community_schemas.keys().cloned())
        .collect()
}

/// Returns a schema from the first catalog that has it, or else an empty text. Returns `None` if
/// [`load`] would report a failure.
pub(crate) fn text_of(
    project: &Project,
    fetcher: Option<&Fetcher>,
    path: &str,
) -> Option<Arc<str>> {
    for location in &project.config().schemas {
        if let Some(text) = Catalog::open(project, location, fetcher)
            .ok()?
            .read(path)
            .ok()?
        {
            return Some(text);
        }
    }
    Some(Arc::default())
}
