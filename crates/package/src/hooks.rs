//! Orders the documents of a chart by the Helm hooks among them.

use helm::{HookEvent, Output};
use packagespec::Diagnostic;
use yaml::Span;

use crate::compiler::Compiler;

/// A YAML document that an install applies.
#[derive(PartialEq)]
pub(crate) struct Document {
    pub(crate) path: String,
    pub(crate) text: String,
    pub(crate) stage: usize,
}

/// Returns the documents of an install. Each hook is a stage of its own.
pub(crate) fn documents(output: &Output) -> Vec<Document> {
    let document = |path: &str, text: &str, stage| Document {
        path: path.into(),
        text: text.into(),
        stage,
    };
    let mut documents = Vec::new();
    for file in &output.crds {
        let text = String::from_utf8_lossy(&file.data);
        documents.extend(
            helm::manifest::split(&text)
                .into_iter()
                .map(|text| document(&file.name, text, 0)),
        );
    }
    let before = helm::hook::of_event(&output.hooks, HookEvent::PreInstall);
    let mut after = helm::hook::of_event(&output.hooks, HookEvent::PostInstall);
    after.retain(|hook| !hook.runs_on(HookEvent::PreInstall));
    let main = if before.is_empty() {
        0
    } else {
        before.len() + 1
    };
    documents.extend(
        output
            .manifests
            .iter()
            .map(|manifest| document(&manifest.path, &manifest.text, main)),
    );
    let hooks = before
        .into_iter()
        .zip(1..)
        .chain(after.into_iter().zip(main + 1..));
    documents.extend(hooks.map(|(hook, stage)| document(&hook.path, &hook.text, stage)));
    documents
}

impl Compiler<'_> {
    pub(crate) fn report_skipped_hooks(&mut self, output: &Output, span: Span) {
        for hook in &output.hooks {
            if ![
                HookEvent::PreInstall,
                HookEvent::PostInstall,
                HookEvent::Test,
            ]
            .into_iter()
            .any(|event| hook.runs_on(event))
            {
                let warning = Diagnostic::warning(
                    "hook-skipped",
                    span,
                    format!(
                        "the Helm hook in `{}` is omitted, because it does not run on install",
                        hook.path
                    ),
                );
                self.report(
                    warning.with_help("add it to `resources` or `postHooks` if it is needed"),
                );
            }
        }
    }
}
