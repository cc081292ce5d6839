//! Reads a repository's own catalog files.

use link::internal::Catalog;
use vfs::{Kind, Tree};
use yaml::SourceMap;

use crate::Error;
use crate::config_file::invalid;

const DIRECTORY: &str = ".fluxlint/catalog";

/// The maximum size of all files together. Each entry is evaluated for every object of its kind.
const MAX_BYTES: usize = 1 << 20;

/// Returns the built-in catalog with the entries of the repository.
pub(crate) fn read(tree: &Tree) -> Result<Catalog, Error> {
    if tree.probe(DIRECTORY) != Some(Kind::Directory) {
        return Ok(Catalog::default());
    }
    let mut names = Vec::new();
    tree.walk(DIRECTORY, &mut |path, kind| {
        let is_yaml = path.ends_with(".yaml") || path.ends_with(".yml");
        names.extend((kind == Kind::File && is_yaml).then(|| path.to_owned()));
        true
    })
    .map_err(|error| Error::new(format!("cannot read {DIRECTORY}")).because(error))?;
    names.sort();
    let (mut files, mut size) = (Vec::new(), 0);
    for name in &names {
        let unreadable = || Error::new(format!("cannot read the catalog file {name}"));
        let bytes = tree
            .read(name)
            .map_err(|error| unreadable().because(error))?;
        size += bytes.len();
        if size > MAX_BYTES {
            return Err(Error::new(format!("the files in {DIRECTORY} exceed 1 MiB"))
                .help("keep only the entries of the operators that this repository uses"));
        }
        let text = config::decode_text(&bytes).map_err(|error| unreadable().because(error))?;
        files.push((name.as_str(), String::from(text)));
    }
    let source_map = SourceMap::new();
    let files = files.iter().map(|(name, text)| (*name, text.as_str()));
    Catalog::parse(files, &source_map).map_err(|error| invalid(DIRECTORY, &error, &source_map))
}
