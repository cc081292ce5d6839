//! Reviews of commits whose base Flux has not applied. The expected answers are what Flux 2.9 does
//! with such histories.

mod kustomizations;
mod releases;
mod search;
mod waiting;

use engine::{OpenOptions, Project};
use review::{Policy, Request};
use testkit::TempRepo;

use crate::fixture::*;

/// A branch whose files are one text, as for [`TempRepo::from_text`].
struct History {
    repo: TempRepo,
    text: String,
}

impl History {
    fn new(text: &str) -> Self {
        let repo = TempRepo::from_text(text);
        repo.commit();
        History {
            repo,
            text: text.into(),
        }
    }

    /// Replaces the first occurrence of each string, and commits the result.
    #[track_caller]
    fn commit(&mut self, edits: &[(&str, &str)]) -> &mut Self {
        for (old, new) in edits {
            assert!(self.text.contains(old), "no `{old}` in\n{}", self.text);
            self.text = self.text.replacen(old, new, 1);
        }
        for (path, content) in testkit::parse_files(&self.text) {
            self.repo.write(path, content);
        }
        self.repo.commit();
        self
    }

    /// Reviews the last commit.
    fn review(&self) -> Outcome {
        self.review_with(Policy::default())
    }

    fn review_with(&self, policy: Policy) -> Outcome {
        let head = Project::open(&OpenOptions::directory(self.repo.path())).unwrap();
        let mut request = Request::against(head, "HEAD~1").unwrap();
        request.policy = policy;
        run(&request)
    }
}

/// The edits that make [`web`] invalid and valid.
const BREAK: (&str, &str) = ("Policy: Always", "Policy: Sometimes");
const REPAIR: (&str, &str) = (BREAK.1, BREAK.0);

const UPDATE: (&str, &str) = ("image: worker:1.0.0", "image: worker:1.0.1");

/// A line that a commit can replace with further objects.
const MORE: &str = "# more\n";

fn worker() -> String {
    deployment("worker", &[UPDATE.0])
}

/// Returns the claim `data` with an annotation.
fn annotated_claim(annotation: &str) -> String {
    claim("data").replace(
        "default}",
        &format!("default, annotations: {{{annotation}}}}}"),
    )
}

fn protected_claim() -> String {
    annotated_claim("kustomize.toolkit.fluxcd.io/prune: disabled")
}

/// Returns a Kustomization for the directory `name`.
fn kustomization(name: &str, fields: &str) -> String {
    format!(
        "---\napiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\n\
         metadata: {{name: {name}, namespace: flux-system}}\n\
         spec: {{interval: 5m, {SOURCE}, path: ./{name}, prune: true{fields}}}\n"
    )
}

impl Outcome {
    #[track_caller]
    fn loses_claim(&self) -> &Self {
        self.assert(review::Verdict::Unsafe, true)
            .says("deletes data")
            .says("PersistentVolumeClaim default/data")
    }

    #[track_caller]
    fn is_safe(&self) -> &Self {
        self.assert(review::Verdict::Safe, false)
    }

    #[track_caller]
    fn is_blocked(&self) -> &Self {
        self.assert(review::Verdict::Check, false)
            .says("an earlier fault blocks")
            .omits("restarts")
    }

    #[track_caller]
    fn omits(&self, part: &str) -> &Self {
        assert!(!self.markdown.contains(part), "{}", self.markdown);
        self
    }
}
