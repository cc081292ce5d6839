//! The facts that a review establishes, and what is decided about each.
//!
//! Records hold redacted strings and no spans, so they outlive their snapshots, and shards store
//! them.

use serde::{Deserialize, Serialize};
use transition::internal::Gap;

use super::{Change, Connection, Item, Note, Update, Verdict};

/// One fact about a change.
#[derive(Clone, Serialize, Deserialize)]
pub struct Record {
    /// The directory of its cluster, or `None` if it concerns no cluster in particular.
    pub entrypoint: Option<String>,
    /// The first scenario that has it.
    pub scenario: Scenario,
    /// The fact.
    pub entry: Entry,
    /// For an entry that an approval can accept, the digest of its subject and its old and new values.
    pub transition: Option<String>,
    /// For an error, the components whose build it fails. Nothing else in them was checked.
    #[serde(default)]
    pub unbuilt: Vec<String>,
}

impl Record {
    /// Creates a record of the change as it is committed, which no approval applies to.
    pub fn new(entrypoint: Option<String>, entry: Entry) -> Self {
        Record {
            entrypoint,
            scenario: Scenario::Committed,
            entry,
            transition: None,
            unbuilt: Vec::new(),
        }
    }
}

/// A way in which a change is evaluated.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Scenario {
    /// As it is committed.
    Committed,
    /// With every suspended component resumed.
    Resumed,
    /// Without its edits to the configuration, the baseline, the catalog and suppression comments.
    BaseSettings,
}

/// The kinds of facts.
#[derive(Clone, Serialize, Deserialize)]
pub enum Entry {
    /// An error or warning that the change causes.
    Finding(Item),
    /// Such a finding, which something keeps from being reported.
    Silenced(Item, Silencer),
    /// An error or warning that the base has too, as a digest that is equal in all clusters.
    Existing(String),
    /// Such a finding, which the change's own settings hide.
    SilencedExisting(String),
    /// A part of the change that was not checked.
    Gap(Gap),
    /// The changes of one application.
    Change(Change),
    /// A new version of a chart, an image or a source.
    Update(Update),
    /// A valid difference that deserves attention.
    Note(Note),
    /// A connection that opens or closes.
    Connection(Connection),
    /// An object whose data the repository itself allows to be deleted.
    AcceptedLoss(String),
    /// An edit with which the change can hide its own findings.
    SettingsEdit(SettingsEdit),
    /// A new version of Flux or Kubernetes.
    Upgrade(VersionChange),
    /// The number of files that differ in the whole repository.
    ChangedFiles(usize),
    /// A changed file that a rendered build reads.
    Compared(String),
    /// A changed object that has no schema.
    NotValidated(String),
    /// A remark about the run itself.
    Notice(String),
}

/// What keeps a new finding from being reported.
#[derive(Clone, Serialize, Deserialize)]
pub enum Silencer {
    /// The change's own edits to the settings.
    Change,
    /// A comment, an `ignore` entry or a baseline that the base has already.
    Suppression {
        /// Its kind and location, such as ``the comment at `app.yaml:3` ``.
        name: String,
        /// Whether it declares that it also approves later changes.
        is_permanent: bool,
    },
    /// A commit message that names the object, and was written before the change deleted it here.
    EarlierCommit(String),
}

/// An edit to the settings.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum SettingsEdit {
    /// The configuration, the baseline or a file of the catalog differs.
    File(String),
    /// A suppression comment is added.
    Comment {
        /// The manifest.
        file: String,
        /// The line, from 1.
        line: usize,
    },
}

/// The upgrade of one product in one cluster.
#[derive(Clone, Serialize, Deserialize)]
pub struct VersionChange {
    /// The product with both versions, such as `Kubernetes 1.34 → 1.35`.
    pub step: String,
    /// The product with the new version, which is the same in all clusters.
    pub target: String,
}

/// The outcome of a review.
pub struct Decision {
    /// The answer.
    pub verdict: Verdict,
    /// Whether the review exits with 1.
    pub fails: bool,
    /// Whether the rules of `--automerge` apply.
    pub is_automerge: bool,
    /// Whether the change is reviewed with `--fleet`.
    pub has_tenant: bool,
    /// The records that hold, in their order.
    pub records: Vec<Decided>,
}

/// A record with its part in the outcome.
pub struct Decided {
    /// The record.
    pub record: Record,
    /// The verdict that it alone leads to.
    pub verdict: Verdict,
    /// Whether it fails the review.
    pub fails: bool,
    /// Whether the formats for people print the line that accepts it.
    pub offers_approval: bool,
    /// Whether somebody has accepted it.
    pub approval: Approval,
}

/// The state of the approval of a record.
#[derive(Clone, PartialEq, Eq)]
pub enum Approval {
    /// No approval applies to the record.
    NotApplicable,
    /// This word of a `Fluxlint-Accept:` line would accept it.
    Missing(String),
    /// It is accepted.
    Given,
}
