//! Requests to mirrors that a later run can repeat.

use std::cell::RefCell;

use ecow::EcoString;
use serde::{Deserialize, Serialize};
use vfs::{Kind, Tree};

use crate::support::memo::{Digest, Digester};
use crate::{ChartContent, Checkout, Mirror, SecretData, SourceAuth, SourceRequest};

/// The size of a tree above which hashing it costs more than a stored result is likely to save.
const MAX_TREE_BYTES: usize = 16 << 20;

/// A call of a [`Mirror`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Lookup(pub(super) Call);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) enum Call {
    Expect(Request),
    Content(Request),
    Failure(Request),
    OciChart(String, String),
    Commit(String, String),
    Digest(String, String),
    /// The choice of a chart's version, or else of a tag.
    Choice {
        url: String,
        chart: Option<String>,
        /// The number of lists until one had a match. A mirror refreshes a list that has none.
        attempts: Option<usize>,
    },
}

/// A [`SourceRequest`] that owns its strings.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) enum Request {
    Git(String, String),
    Submodules(String, String),
    RemoteBase(String, String),
    Oci(String, String),
    Layer(String, String, String),
    File(String),
    Chart(String, String, String),
}

impl Request {
    /// Returns `None` for a bucket.
    pub fn new(request: &SourceRequest<'_>) -> Option<Self> {
        Some(match *request {
            SourceRequest::Git(url, at) => Request::Git(url.into(), at.into()),
            SourceRequest::Checkout(url, at, Checkout::Submodules) => {
                Request::Submodules(url.into(), at.into())
            }
            SourceRequest::Checkout(url, at, Checkout::Clone) => {
                Request::RemoteBase(url.into(), at.into())
            }
            SourceRequest::Oci(url, at) => Request::Oci(url.into(), at.into()),
            SourceRequest::Layer(url, at, kind) => {
                Request::Layer(url.into(), at.into(), kind.into())
            }
            SourceRequest::File(url) => Request::File(url.into()),
            SourceRequest::Chart(url, name, at) => {
                Request::Chart(url.into(), name.into(), at.into())
            }
            SourceRequest::Bucket(_) => return None,
        })
    }

    fn borrowed(&self) -> SourceRequest<'_> {
        match self {
            Request::Git(url, at) => SourceRequest::Git(url, at),
            Request::Submodules(url, at) => SourceRequest::Checkout(url, at, Checkout::Submodules),
            Request::RemoteBase(url, at) => SourceRequest::Checkout(url, at, Checkout::Clone),
            Request::Oci(url, at) => SourceRequest::Oci(url, at),
            Request::Layer(url, at, kind) => SourceRequest::Layer(url, at, kind),
            Request::File(url) => SourceRequest::File(url),
            Request::Chart(url, name, at) => SourceRequest::Chart(url, name, at),
        }
    }
}

impl Lookup {
    /// Lets the mirror start a download, so that several run at once.
    pub fn announce(&self, mirror: &dyn Mirror) {
        if let Call::Expect(request) = &self.0 {
            mirror.expect(&request.borrowed());
        }
    }

    /// Repeats the call, and returns the digest of its result, unless that is too large.
    pub fn answer(&self, mirror: &dyn Mirror) -> Option<Digest> {
        Some(match &self.0 {
            Call::Expect(_) => Digest::of(()),
            Call::Content(request) => of_content(mirror, request.borrowed())?,
            Call::Failure(request) => {
                Digest::of(format!("{:?}", mirror.failure(&request.borrowed())))
            }
            Call::OciChart(url, at) => of_chart(mirror.oci_chart(url, at))?,
            Call::Commit(url, at) => Digest::of(mirror.commit(url, at)),
            Call::Digest(url, at) => Digest::of(mirror.digest(url, at)),
            Call::Choice {
                url,
                chart,
                attempts,
            } => {
                let lists = RefCell::new(Vec::new());
                let choose = |list: &[EcoString]| {
                    let mut lists = lists.borrow_mut();
                    lists.push(Digest::of(list));
                    (Some(lists.len()) == *attempts).then(EcoString::new)
                };
                match chart {
                    Some(chart) => mirror.choose_version(url, chart, &choose),
                    None => mirror.choose_tag(url, &choose),
                };
                Digest::of(lists.into_inner())
            }
        })
    }

    pub(crate) fn is_remote_base(&self) -> bool {
        matches!(self.0, Call::Content(Request::RemoteBase(..)))
    }
}

fn of_content(mirror: &dyn Mirror, request: SourceRequest<'_>) -> Option<Digest> {
    if let SourceRequest::Git(url, at) | SourceRequest::Checkout(url, at, _) = request
        && let Some(archive) = mirror.git_archive(url, at)
    {
        return Some(Digest::of(archive));
    }

    let of_commit =
        |tree: Option<Tree>, url, at| match tree.as_ref().and_then(|_| mirror.commit(url, at)) {
            Some(commit) => Some(Digest::of(commit)),
            None => of_tree(tree),
        };
    match request {
        SourceRequest::Git(url, at) => of_commit(mirror.git(url, at), url, at),
        SourceRequest::Checkout(url, at, extras) => {
            of_commit(mirror.checkout(url, at, extras), url, at)
        }
        SourceRequest::Oci(url, at) => of_tree(mirror.oci(url, at)),
        SourceRequest::Layer(url, at, kind) => of_tree(mirror.oci_layer(url, at, kind)),
        SourceRequest::File(url) => Some(Digest::of(mirror.file(url))),
        SourceRequest::Chart(url, name, at) => of_chart(mirror.chart(url, name, at)),
        SourceRequest::Bucket(_) => None,
    }
}

fn of_chart(chart: Option<ChartContent>) -> Option<Digest> {
    match chart {
        Some(ChartContent::Archive(bytes)) => Some(Digest::of(bytes)),
        Some(ChartContent::Directory(tree)) => digest_of_tree(&tree),
        None => Some(Digest::of(())),
    }
}

fn of_tree(tree: Option<Tree>) -> Option<Digest> {
    tree.as_ref().map_or(Some(Digest::of(())), digest_of_tree)
}

/// Returns the digest of the names and contents of all files, unless they are unreadable or large.
pub fn digest_of_tree(tree: &Tree) -> Option<Digest> {
    let (mut digester, mut files) = (Digester::default(), Vec::new());
    // An empty tree must differ from a missing one.
    digester.add("tree");
    let mut visit = |path: &str, kind| {
        digester.add((path, kind));
        files.extend((kind == Kind::File).then(|| path.to_owned()));
        path != ".git"
    };
    tree.walk("", &mut visit).ok()?;

    let mut remaining = MAX_TREE_BYTES;
    for path in files {
        let bytes = tree.read(&path).ok()?;
        remaining = remaining.checked_sub(bytes.len())?;
        digester.add(bytes);
    }
    Some(digester.digest())
}

/// The connection settings of a source whose Secrets have no readable value.
#[derive(Clone, Serialize, Deserialize)]
pub struct Access {
    kind: String,
    insecure: bool,
    pass_credentials: bool,
    provider: String,
    secrets: Vec<String>,
}

impl Access {
    pub(super) fn new(source: &SourceAuth<'_>) -> Option<Self> {
        let SourceAuth {
            kind,
            url: _,
            insecure,
            pass_credentials,
            provider,
            secrets,
            proxy,
        } = *source;
        let is_public = secrets.iter().chain(proxy).all(|it| it.data.is_empty());
        is_public.then(|| Access {
            kind: kind.into(),
            insecure,
            pass_credentials,
            provider: provider.into(),
            secrets: secrets.iter().map(|it| it.name.to_string()).collect(),
        })
    }

    /// Registers the settings, as a walk does before its first request.
    pub fn introduce(&self, url: &str, mirror: &dyn Mirror) {
        let secrets = self.secrets.iter().map(|name| SecretData {
            name: name.as_str().into(),
            data: Vec::new(),
        });
        mirror.introduce(&SourceAuth {
            kind: &self.kind,
            url,
            insecure: self.insecure,
            pass_credentials: self.pass_credentials,
            provider: &self.provider,
            secrets: &Vec::from_iter(secrets),
            proxy: None,
        });
    }
}
