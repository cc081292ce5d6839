//! Artifacts assembled from other sources, by an ArtifactGenerator or a GitRepository's
//! `spec.include`.

use std::sync::Arc;

use ecow::{EcoString, eco_format};
use kustomize::Documents;
use model::Artifact;
use vfs::{Kind, Mapped, Tree};

use crate::content::{Content, SourceTable};
use crate::objects::artifact_generator::GeneratedArtifact;
use crate::objects::source::definition::{Include, SourceDefinition};
use crate::workspace::apply_ignore_rules;
use crate::workspace::submodules;

/// A cached artifact and the inputs it was assembled from.
pub(crate) struct CompositeArtifact {
    recipe: Recipe,
    parts: Vec<Arc<Documents>>,
    result: Result<Arc<Documents>, EcoString>,
}

#[derive(Clone, PartialEq)]
enum Recipe {
    Generated(GeneratedArtifact),
    Included(Vec<Include>),
}

impl SourceTable<'_> {
    pub(super) fn generated(
        &mut self,
        cluster: &EcoString,
        output: &GeneratedArtifact,
        depth: usize,
    ) -> Content {
        if let Some((feature, _)) = &output.unsupported {
            return Content::Unavailable(eco_format!("{feature} is not supported"));
        }

        let mut parts = Vec::new();
        for copy in &output.copies {
            let source = output
                .sources
                .iter()
                .find(|(alias, _)| *alias == copy.alias);
            let Some((_, key)) = source else { continue };

            match self.content_at(cluster, key, depth + 1) {
                Content::Tree(documents, _) => {
                    let unread = self.workspace.unread_submodules(documents.tree());
                    if let Some(reason) = submodules::matching(&unread, &copy.from) {
                        return Content::Unavailable(reason);
                    }
                    parts.push(documents);
                }
                Content::Unavailable(reason) | Content::Absent(reason) => {
                    return Content::Unavailable(eco_format!(
                        "its source {} is not available: {reason}",
                        key
                    ));
                }
                Content::Missing => {
                    return Content::Unavailable(eco_format!("its source {} is not defined", key));
                }
            }
        }

        if let Some(refusal) = self.withhold_fleet(output.span, &parts) {
            return refusal;
        }

        let recipe = Recipe::Generated(output.clone());
        let result = self.assemble_cached(recipe, parts, |parts| {
            let mut parts = parts.iter();
            output.assemble(|_| match parts.next() {
                Some(documents) => Ok(documents.tree().clone()),
                None => Err("a source is not available".into()),
            })
        });

        match result {
            Ok(documents) => Content::Tree(documents, Artifact::Generated),
            Err(reason) => Content::Unavailable(reason),
        }
    }

    pub(super) fn with_includes(
        &mut self,
        cluster: &EcoString,
        definition: &SourceDefinition,
        content: Content,
        depth: usize,
    ) -> Content {
        let Content::Tree(base, artifact) = content else {
            return content;
        };

        let unread = self.workspace.unread_submodules(base.tree());
        let mut parts = vec![base];
        for include in &definition.includes {
            match self.content_at(cluster, &include.source, depth + 1) {
                Content::Tree(documents, _) => {
                    let unread = self.workspace.unread_submodules(documents.tree());
                    if let Some(reason) = submodules::overlapping(&unread, &include.from) {
                        return Content::Unavailable(reason);
                    }
                    parts.push(documents);
                }
                Content::Unavailable(reason) | Content::Absent(reason) => {
                    let source = &include.source;
                    return Content::Unavailable(eco_format!(
                        "the included source {source} is not available: {reason}"
                    ));
                }
                Content::Missing => {
                    return Content::Unavailable(eco_format!(
                        "the included source {} is not defined",
                        include.source
                    ));
                }
            }
        }

        if let Some(refusal) = self.withhold_fleet(definition.object.node.span, &parts) {
            return refusal;
        }

        let includes = &definition.includes;
        if let Some(reason) = invalid_include(includes, &parts) {
            return Content::Absent(reason);
        }

        let workspace = self.workspace;
        let result = self.assemble_cached(Recipe::Included(includes.clone()), parts, |parts| {
            let mut mapped = Mapped::new();
            let base = ("", "");
            let mappings = includes
                .iter()
                .map(|include| (include.from.as_str(), include.to.as_str()));
            for (part, (from, to)) in parts.iter().zip(std::iter::once(base).chain(mappings)) {
                copy_all(part.tree(), from, to, &mut mapped)?;
            }

            // The source's ignore rules also apply to included files.
            let checkout = mapped.into_tree();
            let artifact = submodules::select_around(&checkout, &unread, |checkout| {
                apply_ignore_rules(checkout, &definition.filter)
            })?;
            workspace.record_unread(&artifact, unread);
            workspace.record_checkout(&artifact, checkout, &definition.filter);
            Ok(artifact)
        });

        match result {
            Ok(documents) => Content::Tree(documents, artifact),
            Err(reason) => Content::Unavailable(reason),
        }
    }

    /// Assembles an artifact, or returns it from the cache.
    fn assemble_cached(
        &mut self,
        recipe: Recipe,
        parts: Vec<Arc<Documents>>,
        assemble: impl FnOnce(&[Arc<Documents>]) -> Result<Tree, EcoString>,
    ) -> Result<Arc<Documents>, EcoString> {
        let same = |entry: &&CompositeArtifact| {
            entry.recipe == recipe
                && entry.parts.len() == parts.len()
                && entry
                    .parts
                    .iter()
                    .zip(&parts)
                    .all(|(a, b)| Arc::ptr_eq(a, b))
        };
        if let Some(cached) = self.composites.iter().find(same) {
            return cached.result.clone();
        }

        // Patterns select the files, so the paths in the artifact do not show what matters.
        self.workspace
            .log
            .record(|inputs| inputs.reads_any_file = true);
        let result = assemble(&parts).map(|tree| self.workspace.open(tree));
        self.composites.push(CompositeArtifact {
            recipe,
            parts,
            result: result.clone(),
        });

        result
    }
}

/// Returns the reason why source-controller fails on an entry of `spec.include`. It renames
/// `fromPath` to `toPath` and does not merge directories. `parts` starts with the checkout.
fn invalid_include(includes: &[Include], parts: &[Arc<Documents>]) -> Option<EcoString> {
    let (checkout, included) = parts.split_first()?;
    for (index, (include, part)) in includes.iter().zip(included).enumerate() {
        let Include { source, from, to } = include;
        if yaml::unknown::contains(from) || yaml::unknown::contains(to) {
            continue;
        }
        if part.tree().probe(from).is_none() {
            return Some(eco_format!(
                "`spec.include[{index}].fromPath` (`./{from}`) does not exist in {source}"
            ));
        }

        let is_repeated = part.tree().probe(from) == Some(Kind::Directory)
            && includes.iter().take(index).any(|earlier| earlier.to == *to);
        if is_repeated || checkout.tree().probe(to) == Some(Kind::Directory) {
            return Some(eco_format!(
                "`spec.include[{index}].toPath` (`./{to}`) already exists, and Flux does not merge directories"
            ));
        }
    }

    None
}

fn copy_all(tree: &Tree, from: &str, to: &str, mapped: &mut Mapped) -> Result<(), EcoString> {
    let mut files = Vec::new();
    tree.walk(from, &mut |path, kind| {
        if kind == Kind::File {
            files.push(EcoString::from(path));
        }
        true
    })
    .map_err(|error| eco_format!("{error}"))?;

    for file in files {
        let rest = file
            .strip_prefix(from)
            .unwrap_or(&file)
            .trim_start_matches('/');
        let target = vfs::join(to, rest).map_err(|error| eco_format!("{error}"))?;
        mapped
            .copy(tree, &file, &target)
            .map_err(|error| eco_format!("{error}"))?;
    }

    Ok(())
}
