//! Everything outside a build on which the references of its objects depend.
//!
//! Each answer is recorded. The references remain valid for as long as all answers stay the same.

use std::cell::RefCell;

use catalog::internal::Catalog;
use catalog::pods;
use config::internal::record::Lookup;
use ecow::EcoString;
use kubeapi::Scope;
use model::internal::ByAddress;
use model::{Component, RenderedEntrypoint};
use rustc_hash::FxHashMap;
use yaml::Node;

use crate::collect::exports::Exports;
use crate::collect::joined::Divided;
use crate::types::{
    ClusterResourceRef, KindKey, ProducedBy, ResourceRef, has_value, is_typo, items_at, object_id,
    resource, waits_for,
};

/// A question about the component or its target cluster. A number is the index of an object.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) enum Question {
    /// Whether the component is a ResourceSet with steps.
    HasSteps,
    /// Whether the component's readiness depends on the object.
    WaitsFor(usize),
    /// Whether the object runs a controller, or another component checks its health.
    IsDependedOn(usize),
    /// Whether the controller of the object creates others for it.
    IsCreator(usize),
    /// Whether a string is among the values of the release.
    HasValue(EcoString),
    /// Whether anything creates the resource.
    IsProduced(ResourceRef),
    /// Whether a statically provisioned volume has the storage class.
    HasVolumeOf(EcoString),
    /// Whether any object of the group and kind is rendered.
    HasKind(EcoString, EcoString),
    /// Whether the cluster's record lists the objects of the group and kind.
    IsRecorded(EcoString, EcoString),
    /// Whether a name is a typo of that of a rendered object of the group and kind.
    ResemblesObject(EcoString, EcoString, EcoString),
    /// Whether a name is a typo of that of a created namespace.
    ResemblesNamespace(EcoString),
    Scope(EcoString, EcoString),
    ResourceNamespace(EcoString, EcoString),
    SecretNamespace(EcoString),
    Manifests(ResourceRef),
    Divide(EcoString, EcoString, EcoString),
}

#[derive(Clone, PartialEq)]
enum Answer {
    Flag(bool),
    Divided(Option<Divided>),
    Scope(Option<Scope>),
    Namespace(Option<EcoString>),
    Manifests(Option<Vec<ByAddress<Node>>>),
}

/// The questions that were asked, with their answers.
pub(crate) struct Record {
    cluster: EcoString,
    answers: Vec<(Question, Answer)>,
}

/// The view of the entrypoint from one component.
pub(crate) struct Surroundings<'a> {
    world: &'a RenderedEntrypoint,
    exports: &'a Exports,
    at: usize,
    component: &'a Component,
    /// Its effective values, if it is a release.
    values: Option<&'a Node>,
    answers: RefCell<FxHashMap<Question, Answer>>,
}

impl<'a> Surroundings<'a> {
    pub fn new(
        world: &'a RenderedEntrypoint,
        exports: &'a Exports,
        at: usize,
        values: Option<&'a Node>,
    ) -> Self {
        Surroundings {
            world,
            exports,
            at,
            component: &world.components[at],
            values,
            answers: RefCell::default(),
        }
    }

    pub fn catalog(&self) -> &'a Catalog {
        &self.exports.catalog
    }

    /// Returns the target cluster.
    pub fn cluster(&self) -> &'a EcoString {
        &self.component.cluster
    }

    /// Returns the answers so far, and forgets them.
    pub fn take_record(&self) -> Record {
        Record {
            cluster: self.cluster().clone(),
            answers: self.answers.take().into_iter().collect(),
        }
    }

    /// Whether all questions of a record still have the same answers.
    pub fn agree_with(&self, record: &Record) -> bool {
        let is_same = |(question, answer): &(Question, Answer)| self.answer(question) == *answer;
        record.cluster == *self.cluster() && record.answers.iter().all(is_same)
    }

    /// Answers a question with yes or no.
    pub fn confirm(&self, question: Question) -> bool {
        self.ask(question) == Answer::Flag(true)
    }

    /// Returns the scope of a built-in kind or of a kind with a rendered CRD.
    pub fn scope(&self, group: &str, kind: &str) -> Option<Scope> {
        kubeapi::scope(group, kind).or_else(|| {
            match self.ask(Question::Scope(group.into(), kind.into())) {
                Answer::Scope(scope) => scope,
                _ => None,
            }
        })
    }

    /// Returns the namespace in which a cluster-scoped object of a kind finds a Secret: the one
    /// that its controller reads, or else the only one with that name.
    pub fn secret_namespace(&self, group: &str, kind: &str, name: &str) -> Option<EcoString> {
        let questions = [
            Question::ResourceNamespace(group.into(), kind.into()),
            Question::SecretNamespace(name.into()),
        ];
        questions
            .into_iter()
            .find_map(|question| match self.ask(question) {
                Answer::Namespace(namespace) => namespace,
                _ => None,
            })
    }

    /// Returns the manifests of a resource, or `None` if something else creates it too.
    pub fn manifests(&self, item: ResourceRef) -> Option<Vec<ByAddress<Node>>> {
        match self.ask(Question::Manifests(item)) {
            Answer::Manifests(manifests) => manifests,
            _ => None,
        }
    }

    /// Divides a name that is written as `namespace-name`.
    pub fn divide(&self, group: &str, kind: &str, name: &str) -> Option<Divided> {
        match self.ask(Question::Divide(group.into(), kind.into(), name.into())) {
            Answer::Divided(divided) => divided,
            _ => None,
        }
    }

    fn ask(&self, question: Question) -> Answer {
        let mut answers = self.answers.borrow_mut();
        let answer = answers
            .entry(question)
            .or_insert_with_key(|it| self.answer(it));
        answer.clone()
    }

    fn answer(&self, question: &Question) -> Answer {
        let (exports, cluster, at) = (self.exports, self.cluster(), self.at);
        let producers =
            |item: &ResourceRef| exports.producers(&ClusterResourceRef::new(cluster, item.clone()));
        Answer::Flag(match question {
            Question::HasSteps => self.component.resource_set().is_some_and(|it| it.has_steps),
            Question::WaitsFor(object) => {
                waits_for(self.component, &self.component.objects()[*object])
            }
            Question::IsDependedOn(object) => {
                exports.runs_controller(at, *object) || exports.is_checked(at, *object)
            }
            Question::IsCreator(object) => exports.creators.contains(&object_id(at, *object)),
            Question::HasValue(text) => self.values.is_some_and(|all| has_value(all, text)),
            Question::IsProduced(item) => !producers(item).is_empty(),
            Question::HasVolumeOf(class) => exports.has_volume_of(cluster, class),
            Question::HasKind(group, kind) => !exports.names(cluster, group, kind).is_empty(),
            Question::IsRecorded(group, kind) => {
                let record = model::internal::record(self.world);
                cluster.is_empty()
                    && record.is_some_and(|it| it.lookup(group, kind, "", "") != Lookup::Unknown)
            }
            Question::ResemblesObject(group, kind, name) => {
                let mut defined = exports.names(cluster, group, kind).iter();
                defined.any(|(_, other)| is_typo(name, other))
            }
            Question::ResemblesNamespace(name) => {
                let created = exports.namespaces(cluster);
                created.iter().any(|other| is_typo(other, name))
            }
            Question::Divide(group, kind, name) => {
                return Answer::Divided(exports.divide(cluster, group, kind, name));
            }
            Question::Scope(group, kind) => {
                return Answer::Scope(exports.scope(cluster, group, kind));
            }
            Question::ResourceNamespace(group, kind) => {
                return Answer::Namespace(self.resource_namespace(group, kind));
            }
            Question::SecretNamespace(name) => {
                return Answer::Namespace(exports.unique_secret_namespace(cluster, name));
            }
            Question::Manifests(item) => {
                let manifests = producers(item).into_iter().map(|export| {
                    let id = export.id().filter(|_| export.how == ProducedBy::Manifest)?;
                    Some(ByAddress(self.world.object(id)?.node.clone()))
                });
                return Answer::Manifests(manifests.collect());
            }
        })
    }

    /// Returns the namespace from which the controller of a cluster-scoped kind reads Secrets.
    fn resource_namespace(&self, group: &str, kind: &str) -> Option<EcoString> {
        let key = KindKey::new(self.cluster(), group, kind);
        self.exports.controllers_of(&key).iter().find_map(|export| {
            let workload = self.world.object(export.id()?)?;
            let containers = items_at(pods::template(resource(workload))?.spec, &["containers"]);
            let flag = containers
                .iter()
                .flat_map(|it| items_at(it, &["args"]))
                .filter_map(|arg| arg.as_str()?.strip_prefix("--cluster-resource-namespace="))
                .next_back()?;
            if flag.starts_with("$(") {
                Some(workload.identity.namespace.clone())
            } else {
                Some(flag.into())
            }
        })
    }
}
