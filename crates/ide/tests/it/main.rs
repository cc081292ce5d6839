//! The queries of an editor. `§` marks the cursor.

#![cfg(test)]

mod completion;
mod description;
mod navigation;
mod robustness;

use std::sync::LazyLock;

use engine::{Analysis, AnalysisOptions, Project, RenderOptions};
use ide::internal::{Cursor, Target};
use vfs::{Memory, Tree};

const RELEASE: &str = "apps/base/release.yaml";
const POD: &str = "apps/base/pod.yaml";
const OVERLAY: &str = "apps/production/kustomization.yaml";
const CLUSTER: &str = "clusters/production/all.yaml";

static FLUX: LazyLock<Fixture> = LazyLock::new(|| Fixture::new(include_str!("flux.txt"), None));
static PACKAGES: LazyLock<Fixture> =
    LazyLock::new(|| Fixture::new(include_str!("packages.txt"), Some("cluster.yaml")));

struct Fixture {
    files: Vec<(String, String)>,
    project: Project,
    analysis: Analysis,
}

impl Fixture {
    fn new(text: &str, entrypoint: Option<&str>) -> Self {
        let files = testkit::parse_files(text);
        let tree = Memory::new(files.iter().map(|(path, text)| (path, text.as_bytes()))).unwrap();
        let project = Project::from_tree(Tree::new(tree)).unwrap();
        let mut options = RenderOptions::default();
        options.entrypoints.extend(entrypoint.map(String::from));
        let analysis = project
            .render(&options)
            .unwrap()
            .analyse(&AnalysisOptions::default());
        Fixture {
            files,
            project,
            analysis,
        }
    }

    fn text(&self, path: &str) -> &str {
        self.files
            .iter()
            .find(|it| it.0 == path)
            .map_or("", |it| &it.1)
    }

    fn at<T>(&self, query: fn(Cursor<'_>) -> T, path: &str, text: &str, offset: usize) -> T {
        query(Cursor {
            project: &self.project,
            analysis: Some(&self.analysis),
            options: &RenderOptions::default(),
            path,
            text,
            offset,
        })
    }

    /// Runs a query in a buffer that has `new` in place of the first `old`.
    fn edit<T>(&self, query: fn(Cursor<'_>) -> T, path: &str, old: &str, new: &str) -> T {
        assert!(self.text(path).contains(old), "{path} lacks {old}");
        let text = self.text(path).replacen(old, new, 1);
        self.at(query, path, &text.replace('§', ""), text.find('§').unwrap())
    }

    /// Runs a query in an unchanged file.
    fn on<T>(&self, query: fn(Cursor<'_>) -> T, path: &str, marked: &str) -> T {
        self.edit(query, path, &marked.replace('§', ""), marked)
    }
}

/// Returns the file and the trimmed line of each target.
fn lines(targets: Vec<Target>) -> Vec<String> {
    let line = |it: Target| {
        let start = it.text[..it.range.start].rfind('\n').map_or(0, |at| at + 1);
        format!(
            "{}: {}",
            it.file,
            it.text[start..].lines().next().unwrap().trim()
        )
    };
    targets.into_iter().map(line).collect()
}
