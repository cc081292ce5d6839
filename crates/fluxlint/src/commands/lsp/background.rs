//! The work that can block for a long time: downloads and `kyverno`.

use std::sync::{Arc, Mutex};

use engine::internal::on_own_threads;
use engine::{Analysis, AnalysisOptions, Project, RenderOptions, Snapshot};
use lsp_types::notification::Progress;
use lsp_types::request::WorkDoneProgressCreate;
use lsp_types::{
    ProgressParams, ProgressParamsValue, ProgressToken, WorkDoneProgress, WorkDoneProgressBegin,
    WorkDoneProgressCreateParams, WorkDoneProgressEnd, WorkDoneProgressReport,
};

use super::client::Feature;
use super::lock;
use super::repository::Root;
use super::session::Session;
use crate::project;

/// Fills the cache by rendering the saved files, because a buffer may have a half-typed URL.
pub fn download(session: &Arc<Session>, root: &Root, mut options: RenderOptions<'static>) {
    let report = Arc::new(Report::new(session, "Downloading sources"));
    // The analysis would wait for a build in its own cache, and so for that build's download.
    options.cache = project::build_cache(&session.args.network);
    if let Some(network) = &mut options.network {
        let (report, counts) = (report.clone(), Mutex::new((0, 0)));
        network.offline = false;
        network.progress = Some(Arc::new(move |event| {
            let (finished, started) = &mut *lock(&counts);
            match event {
                source::Event::Fetching(_) => *started += 1,
                source::Event::Fetched(_) => *finished += 1,
                _ => return,
            }
            // A URL may come from a Secret, which is known only after rendering.
            report.update(Some(format!("{finished} of {started}")));
        }));
    }
    // The next analysis reports the same errors.
    let _ =
        on_own_threads(|| Project::open(&session.open_options(&root.directory))?.render(&options));
    report.end();
}

/// Runs `kyverno`, which leaves its results in the snapshot's cache.
pub fn evaluate_policies(session: &Arc<Session>, snapshot: &Snapshot) {
    let report = Report::new(session, "Running kyverno");
    report.update(None);
    let analysis = on_own_threads(|| snapshot.analyse(&AnalysisOptions::default()));
    // A failure is not cached, so the next analysis does not have its reason.
    for reason in unevaluated_policies(&analysis) {
        (session.client).log(snapshot.redactor().message(reason).into_owned());
    }
    report.end();
}

/// Returns the reasons why Kyverno policies were not evaluated.
pub fn unevaluated_policies(analysis: &Analysis) -> impl Iterator<Item = &str> {
    analysis.graphs().iter().flat_map(|graph| {
        let diagnostics = graph.linked().validation.diagnostics.iter();
        let skipped = diagnostics.filter(move |diagnostic| {
            let skipped = diagnostic.skipped_policies.iter();
            let mut policies = skipped.filter_map(|one| graph.entrypoint().object(one.policy));
            policies.any(|policy| policy.identity.group.ends_with("kyverno.io"))
        });
        skipped.map(|diagnostic| diagnostic.skip_reason())
    })
}

/// A progress report, which begins at its first update.
struct Report {
    session: Arc<Session>,
    title: &'static str,
    token: Mutex<Option<ProgressToken>>,
}

impl Report {
    fn new(session: &Arc<Session>, title: &'static str) -> Self {
        Report {
            session: session.clone(),
            title,
            token: Mutex::default(),
        }
    }

    fn update(&self, message: Option<String>) {
        let (client, mut slot) = (&self.session.client, lock(&self.token));
        if let Some(token) = &*slot {
            let report = WorkDoneProgressReport {
                message,
                ..Default::default()
            };
            self.send(token.clone(), WorkDoneProgress::Report(report));
        } else if client.supports(Feature::Progress) {
            let token = ProgressToken::String(format!("fluxlint-{}", client.new_id()));
            let begin = WorkDoneProgressBegin {
                title: self.title.into(),
                message,
                ..Default::default()
            };
            *slot = Some(token.clone());
            client.request::<WorkDoneProgressCreate>(WorkDoneProgressCreateParams {
                token: token.clone(),
            });
            self.send(token, WorkDoneProgress::Begin(begin));
        }
    }

    fn end(&self) {
        if let Some(token) = lock(&self.token).take() {
            self.send(token, WorkDoneProgress::End(WorkDoneProgressEnd::default()));
        }
    }

    fn send(&self, token: ProgressToken, progress: WorkDoneProgress) {
        let value = ProgressParamsValue::WorkDone(progress);
        (self.session.client).notify::<Progress>(ProgressParams { token, value });
    }
}
