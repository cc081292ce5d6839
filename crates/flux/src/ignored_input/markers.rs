//! Image policy markers, and whether an ImageUpdateAutomation acts on them.
//!
//! An automation edits files, so that of one cluster also serves the others.

use std::cell::LazyCell;
use std::sync::Arc;

use ecow::{EcoString, eco_format};
use kubeapi::internal::selector::{self, is_known};
use model::internal::{ImageWriter, MarkedValue, MarkerFault};
use model::{IgnoredReason, Object};
use rustc_hash::{FxHashMap, FxHashSet};
use yaml::{FileId, Limits, Node, SourceFile, SourceMap, Span, Style};

use super::writers::{Cluster, GROUP, Objects, Writers};
use super::{Build, Ignored};

/// Returns the markers in the files of the builds. Unless `is_whole`, other
/// entrypoints may have policies and automations, so only the form of a marker can be faulty.
pub(super) fn find<'a>(
    builds: &'a [Build<'a>],
    entrypoints: &[Objects],
    source_map: &SourceMap,
    is_whole: bool,
) -> Vec<(&'a Build<'a>, Ignored)> {
    let Some(automation) = Automation::of(entrypoints) else {
        return Vec::new();
    };
    let writers = Writers::new(entrypoints);

    let mut by_file: FxHashMap<FileId, Vec<Ignored>> = FxHashMap::default();
    for id in source_map.ids() {
        let Some(file) = source_map.get(id).filter(|file| file.origin.is_none()) else {
            continue;
        };

        for (span, marker) in markers(&file, id) {
            let path = crate::repository::tenant::tenant_file(source_map, &file.name)
                .unwrap_or(&file.name);
            let (name, fault) = match marker {
                Ok(name) if is_whole => (name.clone(), automation.fault(&name, path)),
                Ok(name) => (name, None),
                Err((name, fault)) => (name, Some(fault)),
            };

            // An empty digest that stays empty does no harm.
            let code = file
                .text
                .get(..span.start as usize)
                .unwrap_or_default()
                .trim_end();
            let is_empty = code.ends_with("\"\"") || code.ends_with("''");
            let fault = fault.filter(|it| !is_empty || !matches!(it, MarkerFault::NoDigest));

            let reason = match fault {
                Some(fault) => Some(IgnoredReason::Marker(fault)),
                None => {
                    let before = file.text.get(..span.start as usize).unwrap_or_default();
                    let line = before.rsplit('\n').next().unwrap_or_default();
                    marked_value(line, automation.writers(&name, path, &writers))
                        .map(|value| IgnoredReason::Automated(value.into()))
                }
            };
            if let Some(reason) = reason {
                let ignored = Ignored { span, name, reason };
                by_file.entry(id).or_default().push(ignored);
            }
        }
    }

    let mut found = Vec::new();
    for build in builds.iter().filter(|_| !by_file.is_empty()) {
        for file in files(build, source_map) {
            let ignored = by_file.get(&file).into_iter().flatten();
            found.extend(ignored.map(|ignored| (build, own_writers_first(ignored, build))));
        }
    }

    found
}

/// Copies a marker for a build. Findings name the first writer, which must be the same in a shard.
fn own_writers_first(marker: &Ignored, build: &Build<'_>) -> Ignored {
    let mut marker = marker.clone();
    if let IgnoredReason::Automated(value) = &mut marker.reason {
        let writers = &mut Arc::make_mut(value).writers;
        writers.sort_by_key(|writer| writer.entrypoint != build.entrypoint);
    }
    marker
}

/// Reads the scalar in the part of a line that precedes a marker, if anything writes it.
fn marked_value(line: &str, writers: Vec<ImageWriter>) -> Option<MarkedValue> {
    if writers.is_empty() {
        return None;
    }

    let line = line.trim().trim_start_matches("- ");
    let documents = yaml::parse(line, FileId::NONE, &Limits::MANIFEST).ok()?;
    let node = documents.first()?;
    let (key, value) = match node.entries() {
        [entry] => (entry.key.as_str()?, &entry.value),
        _ => ("", node),
    };
    Some(MarkedValue {
        key: key.into(),
        text: value.text()?.clone(),
        writers,
    })
}

/// Returns the files that contribute to the objects of a Kustomization.
fn files(build: &Build<'_>, source_map: &SourceMap) -> FxHashSet<FileId> {
    let mut files = FxHashSet::default();
    if !build.component.key.kind.installs_chart() {
        files.extend(super::keys::file_ids(build.usage));
        for object in build.component.objects() {
            object.node.each_scalar(&mut |_, value| {
                // Most values are directly in a file that is already known.
                if !files.contains(&value.span.file) {
                    files.extend(source_map.resolve(value.span).map(|span| span.file));
                }
            });
        }
    }
    files
}

/// The reference of a marker, with the fault of its form or position if it has one.
type Marker = Result<EcoString, (EcoString, MarkerFault)>;

fn markers(file: &SourceFile, id: FileId) -> Vec<(Span, Marker)> {
    let mentions = |text: &str| text.contains("magepolicy") || text.contains("magePolicy");
    if !mentions(&file.text) {
        return Vec::new();
    }

    let is_yaml = [".yaml", ".yml", "/Kustomization"].map(|end| file.name.ends_with(end));
    // Flux's own manifests are large, and mention policies without having a marker.
    let strings = LazyCell::new(|| block_scalars(&file.text, id));
    let (mut found, mut end) = (Vec::new(), 0);
    for line in file.text.split_inclusive('\n') {
        end += line.len();
        let Some((code, comment)) = split_comment(line).filter(|(_, it)| mentions(it)) else {
            continue;
        };

        let (body, code) = (comment.trim_start_matches('#').trim(), code.trim());
        // Prose and disabled lines are not meant as markers.
        let is_meant = body.starts_with(['{', '$', '"'])
            || (!code.is_empty() && body.contains("\"$imagepolicy\""));
        if !is_meant {
            continue;
        }

        let start = end - comment.len();
        let span = Span::new(id, start, start + comment.trim_end().len());
        let before = strings.partition_point(|string| string.start <= span.start);
        let in_string = strings[..before]
            .last()
            .is_some_and(|it| span.start < it.end);

        // A comment above a list item belongs to the item, and one above a field to its key.
        let next = file.text[end..]
            .trim_start()
            .lines()
            .next()
            .unwrap_or_default();
        let is_above_item = next.starts_with("- ") && !next.contains(": ");
        let marker = match reference(body) {
            None => Err((
                code.split(':').next().unwrap_or_default().into(),
                MarkerFault::Malformed,
            )),
            Some(name) if !is_yaml.contains(&true) => Err((name, MarkerFault::NotYaml)),
            Some(name) if in_string => Err((name, MarkerFault::InString)),
            Some(name) if code.ends_with(':') || (code.is_empty() && !is_above_item) => {
                Err((name, MarkerFault::Detached))
            }
            Some(name) => Ok(name),
        };
        found.push((span, marker));
    }

    found
}

/// Splits a line before the first `#` that starts a comment.
fn split_comment(line: &str) -> Option<(&str, &str)> {
    let (mut quote, mut previous) = (None, ' ');
    for (at, c) in line.char_indices() {
        match (quote, c) {
            (None, '#') if previous.is_whitespace() => return Some(line.split_at(at)),
            (None, '"' | '\'') if !previous.is_alphanumeric() => quote = Some(c),
            (Some(open), _) if open == c && previous != '\\' => quote = None,
            _ => {}
        }
        previous = c;
    }
    None
}

/// Returns the spans of the literal and folded scalars, sorted.
fn block_scalars(text: &str, id: FileId) -> Vec<Span> {
    let mut spans = Vec::new();
    for document in yaml::parse(text, id, &Limits::MANIFEST).unwrap_or_default() {
        document.each_scalar(&mut |_, value| {
            if matches!(value.style, Style::Literal | Style::Folded) {
                spans.push(value.span);
            }
        });
    }
    spans.sort_by_key(|span| span.start);
    spans
}

/// Returns the `namespace:name[:field]` in the text of a well-formed marker.
fn reference(comment: &str) -> Option<EcoString> {
    let object = yaml::from_json(comment, FileId::NONE).ok()?;
    let reference = object.str_at(&["$imagepolicy"])?;
    let parts: Vec<&str> = reference.split(':').collect();
    let is_valid = matches!(parts[..], [_, _] | [_, _, "tag" | "name" | "digest"]);
    (is_valid && !parts.contains(&"")).then(|| reference.into())
}

/// An object with its entrypoint and cluster.
type Located<'a> = (Cluster<'a>, &'a Arc<Object>);

/// The policies and automations of all entrypoints.
struct Automation<'a> {
    /// By `namespace:name`.
    policies: FxHashMap<EcoString, Vec<Located<'a>>>,
    names: Arc<[EcoString]>,
    /// By entrypoint, cluster and namespace.
    updaters: FxHashMap<(Cluster<'a>, &'a str), Vec<&'a Arc<Object>>>,
    /// The distinct directories that automations update.
    paths: FxHashSet<EcoString>,
    /// Whether the name or namespace of one of the objects is unknown.
    is_undecided: bool,
    /// Whether all Kustomizations are rendered.
    is_complete: bool,
    /// Whether all components are rendered. Charts create policies too, but rarely automations.
    has_all_policies: bool,
}

impl<'a> Automation<'a> {
    /// Returns `None` if the repository does not use image automation.
    fn of(entrypoints: &'a [Objects]) -> Option<Self> {
        let mut all = Automation {
            policies: FxHashMap::default(),
            names: Arc::default(),
            updaters: FxHashMap::default(),
            paths: FxHashSet::default(),
            is_undecided: false,
            is_complete: true,
            has_all_policies: true,
        };

        for (index, entrypoint) in entrypoints.iter().enumerate() {
            all.is_complete &= entrypoint.is_complete;
            all.has_all_policies &= entrypoint.has_all_policies;
            for (cluster, object) in entrypoint
                .objects
                .iter()
                .filter(|(_, it)| it.identity.group == GROUP)
            {
                let cluster = (index, cluster.as_str());
                let (namespace, name) = (&object.identity.namespace, &object.identity.name);
                all.is_undecided |= !is_known(namespace) || !is_known(name);
                if object.identity.kind == "ImagePolicy" {
                    let policies = all.policies.entry(eco_format!("{namespace}:{name}"));
                    policies.or_default().push((cluster, object));
                } else if object.identity.kind == "ImageUpdateAutomation" {
                    let updaters = all.updaters.entry((cluster, namespace));
                    updaters.or_default().push(object);
                    all.paths.insert(update_path(object));
                }
            }
        }

        let mut names: Vec<_> = all.policies.keys().cloned().collect();
        names.sort();
        all.names = names.into();
        (!all.policies.is_empty() || !all.updaters.is_empty()).then_some(all)
    }

    /// Returns the policies and automations that certainly act on a marker in a file.
    fn writers(&self, reference: &str, file: &str, all: &Writers<'a>) -> Vec<ImageWriter> {
        let (name, _) = split_reference(reference);
        let mut found = Vec::new();
        for &(cluster, policy) in self.policies.get(name).into_iter().flatten() {
            let key = (cluster, policy.identity.namespace.as_str());
            for &updater in self.updaters.get(&key).into_iter().flatten() {
                let selector = updater.node.path(&["spec", "policySelector"]);
                if contains(&update_path(updater), file)
                    && selector.is_none_or(|it| selector::matches(it, &policy.node) == Some(true))
                {
                    found.push(all.describe(cluster, policy, updater));
                }
            }
        }
        found
    }

    /// Returns the reason why no automation acts on a well-formed marker in a file.
    fn fault(&self, reference: &str, file: &str) -> Option<MarkerFault> {
        let (policy, field) = split_reference(reference);
        if self.is_undecided {
            return None;
        }

        let Some(policies) = self.policies.get(policy) else {
            // The automation of another repository may update the files that none here does.
            let is_ours = self.paths.iter().any(|path| contains(path, file));
            return Some(MarkerFault::NoPolicy {
                known: self.names.clone(),
                is_complete: self.has_all_policies && is_ours,
            });
        };

        let mut fault = self.is_complete.then_some(MarkerFault::NoAutomation);
        for (cluster, policy) in policies {
            let key = (*cluster, policy.identity.namespace.as_str());
            for updater in self.updaters.get(&key).into_iter().flatten() {
                let name = eco_format!("{}/{}", key.1, updater.identity.name);
                let selector = updater.node.path(&["spec", "policySelector"]);
                if !contains(&update_path(updater), file) {
                    let path = updater.node.path(&["spec", "update", "path"]);
                    let span = path.map_or(Span::NONE, |path| path.span);
                    // An automation that covers the file is closer to what was intended.
                    fault = fault
                        .filter(|it| matches!(it, MarkerFault::NotSelected(..)))
                        .or(Some(MarkerFault::OutsidePath(name, span)));
                } else if let Some(selector) = selector
                    && selector::matches(selector, &policy.node) == Some(false)
                {
                    fault = Some(MarkerFault::NotSelected(name, selector.span));
                } else {
                    let reflects = policy.node.str_at(&["spec", "digestReflectionPolicy"]);
                    let lacks_digest =
                        field == ":digest" && reflects.is_none_or(|it| it == "Never");
                    return lacks_digest.then_some(MarkerFault::NoDigest);
                }
            }
        }

        fault
    }
}

/// Splits the reference of a marker after `namespace:name`.
fn split_reference(reference: &str) -> (&str, &str) {
    let end = reference.match_indices(':').nth(1);
    reference.split_at(end.map_or(reference.len(), |(at, _)| at))
}

/// Returns `spec.update.path` relative to the root. It is empty for the root, or if unknown.
fn update_path(updater: &Object) -> EcoString {
    let path = updater.node.path(&["spec", "update", "path"]);
    let path = path.and_then(Node::as_str).filter(|path| is_known(path));
    path.and_then(|path| vfs::join("", path.trim_start_matches('/')).ok())
        .unwrap_or_default()
}

fn contains(directory: &str, file: &str) -> bool {
    let rest = file.strip_prefix(directory);
    directory.is_empty() || rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}
