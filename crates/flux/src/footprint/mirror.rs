//! A mirror that logs its calls.

use std::borrow::Cow;
use std::cell::Cell;
use std::sync::Arc;

use ecow::EcoString;
use model::internal::FetchError;
use vfs::Tree;

use super::InputLog;
use super::lookups::{Access, Call, Lookup, Request};
use crate::{
    AddressMirror, BucketAddress, ChartContent, Checkout, Choose, LookupFailure, Mirror, Settings,
    SourceAuth, SourceRequest,
};

impl InputLog {
    /// Returns settings whose mirrors write to this log.
    pub fn watch<'a>(&self, settings: &'a Settings) -> Cow<'a, Settings> {
        if self.0.is_none() {
            return Cow::Borrowed(settings);
        }

        let mut watched = settings.clone();
        for (index, mirror) in watched.mirrors.iter_mut().enumerate() {
            *mirror = Arc::new(Watched {
                inner: mirror.clone(),
                index,
                is_last: index + 1 == settings.mirrors.len(),
                log: self.clone(),
            });
        }
        Cow::Owned(watched)
    }
}

struct Watched {
    inner: Arc<dyn Mirror>,
    index: usize,
    /// Only the last mirror can be the network, which needs announcements and credentials.
    is_last: bool,
    log: InputLog,
}

impl Watched {
    /// Logs a call. `None` stands for one that cannot be repeated.
    fn log(&self, call: impl Into<Option<Call>>) {
        self.log.record(|inputs| match call.into() {
            Some(call) => inputs.lookups.extend([(self.index, Lookup(call))]),
            None => inputs.is_incomplete = true,
        });
    }

    fn log_content(&self, request: SourceRequest<'_>) {
        self.log(Request::new(&request).map(Call::Content));
    }

    fn choose(&self, url: &str, chart: Option<&str>, choose: Choose<'_>) -> Option<EcoString> {
        let attempts = Cell::new(0);
        let counted = |list: &[EcoString]| {
            attempts.set(attempts.get() + 1);
            choose(list)
        };
        let chosen = match chart {
            Some(chart) => self.inner.choose_version(url, chart, &counted),
            None => self.inner.choose_tag(url, &counted),
        };

        self.log(Call::Choice {
            url: url.into(),
            chart: chart.map(String::from),
            attempts: chosen.is_some().then_some(attempts.get()),
        });
        chosen
    }
}

// A method with a default would otherwise bypass the log or the inner mirror.
#[deny(clippy::missing_trait_methods)]
impl Mirror for Watched {
    fn git(&self, url: &str, reference: &str) -> Option<Tree> {
        self.log_content(SourceRequest::Git(url, reference));
        self.inner.git(url, reference)
    }

    fn git_archive(&self, url: &str, reference: &str) -> Option<Arc<[u8]>> {
        self.log_content(SourceRequest::Git(url, reference));
        self.inner.git_archive(url, reference)
    }

    fn checkout(&self, url: &str, reference: &str, checkout: Checkout) -> Option<Tree> {
        self.log_content(SourceRequest::Checkout(url, reference, checkout));
        self.inner.checkout(url, reference, checkout)
    }

    fn oci(&self, url: &str, tag: &str) -> Option<Tree> {
        self.log_content(SourceRequest::Oci(url, tag));
        self.inner.oci(url, tag)
    }

    fn oci_layer(&self, url: &str, tag: &str, media_type: &str) -> Option<Tree> {
        self.log_content(SourceRequest::Layer(url, tag, media_type));
        self.inner.oci_layer(url, tag, media_type)
    }

    fn bucket(&self, bucket: &BucketAddress) -> Option<Tree> {
        self.log_content(SourceRequest::Bucket(bucket));
        self.inner.bucket(bucket)
    }

    fn file(&self, url: &str) -> Option<Arc<[u8]>> {
        self.log_content(SourceRequest::File(url));
        self.inner.file(url)
    }

    fn chart_versions(&self, url: &str, chart: &str) -> Vec<EcoString> {
        self.log(None);
        self.inner.chart_versions(url, chart)
    }

    fn choose_version(&self, url: &str, chart: &str, choose: Choose<'_>) -> Option<EcoString> {
        self.choose(url, Some(chart), choose)
    }

    fn chart(&self, url: &str, chart: &str, version: &str) -> Option<ChartContent> {
        self.log_content(SourceRequest::Chart(url, chart, version));
        self.inner.chart(url, chart, version)
    }

    fn tags(&self, url: &str) -> Vec<EcoString> {
        self.log(None);
        self.inner.tags(url)
    }

    fn choose_tag(&self, url: &str, choose: Choose<'_>) -> Option<EcoString> {
        self.choose(url, None, choose)
    }

    fn oci_chart(&self, url: &str, reference: &str) -> Option<ChartContent> {
        self.log(Call::OciChart(url.into(), reference.into()));
        self.inner.oci_chart(url, reference)
    }

    fn commit(&self, url: &str, reference: &str) -> Option<EcoString> {
        self.log(Call::Commit(url.into(), reference.into()));
        self.inner.commit(url, reference)
    }

    fn digest(&self, url: &str, tag: &str) -> Option<EcoString> {
        self.log(Call::Digest(url.into(), tag.into()));
        self.inner.digest(url, tag)
    }

    fn absence(&self, request: &SourceRequest<'_>) -> Option<LookupFailure> {
        self.log(Request::new(request).map(Call::Failure));
        self.inner.absence(request)
    }

    fn failure(&self, request: &SourceRequest<'_>) -> Option<FetchError> {
        self.log(Request::new(request).map(Call::Failure));
        self.inner.failure(request)
    }

    fn expect(&self, request: &SourceRequest<'_>) -> bool {
        if self.is_last {
            self.log(Request::new(request).map(Call::Expect));
        }
        self.inner.expect(request)
    }

    fn introduce(&self, source: &SourceAuth<'_>) {
        if self.is_last {
            self.log.record(|inputs| match Access::new(source) {
                Some(access) => {
                    inputs.access.entry(source.url.into()).or_insert(access);
                }
                None => inputs.is_incomplete = true,
            });
        }
        self.inner.introduce(source);
    }

    fn as_address_mirror(&self) -> Option<&AddressMirror> {
        self.inner.as_address_mirror()
    }
}
