//! ConfigMaps and Secrets for `substituteFrom` and `valuesFrom`. They are rendered, created at
//! run time by a controller, or declared external.

use std::sync::Arc;

use config::internal::Record;
use config::internal::record::{Lookup, Producer, fingerprint};
use ecow::EcoString;
use model::{Object, Reference};
use rustc_hash::FxHashMap;

use crate::Settings;
use crate::objects::clones::CloneRule;
use crate::support::in_cluster::InCluster;

/// Maximum length of a chain of `copyFrom` annotations.
const MAX_COPIES: usize = 8;

/// A ConfigMap or Secret, or an object from which a controller creates one.
#[derive(Clone, Debug)]
pub(crate) struct Provider {
    /// The resulting ConfigMap or Secret.
    pub target: Target,
    /// Its content, as far as it is known.
    pub content: ValuesSource,
}

/// The identity of a ConfigMap or Secret.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Target {
    /// `ConfigMap` or `Secret`.
    pub kind: EcoString,
    /// Namespace.
    pub namespace: EcoString,
    /// Name.
    pub name: EcoString,
}

/// The result of looking up a ConfigMap or Secret.
#[derive(Clone, Debug)]
pub(crate) enum ValuesSource {
    /// A rendered object.
    Object(Arc<Object>),
    /// Created at run time from this object, with these keys (`None` if unknown).
    Runtime(Arc<Object>, Option<Vec<EcoString>>),
    /// The entry of [`Settings::substitutions`] at this index.
    External(usize),
    /// A Secret that is declared external, with these keys (`None` if unknown).
    Declared(Option<Vec<EcoString>>),
    /// The keys in the cluster's record, each with its value if that is recorded too.
    Recorded(Vec<(EcoString, Option<EcoString>)>),
    /// A source, and the declaration of further keys that something outside Git adds to it.
    Extended(Box<ValuesSource>, Box<ValuesSource>),
    /// The reference contains an unknown value and cannot be resolved.
    UnknownName,
    /// Nothing provides it.
    Missing,
}

impl ValuesSource {
    /// Returns the rendered object, if there is one.
    pub fn object(&self) -> Option<&Arc<Object>> {
        match self {
            ValuesSource::Object(object) => Some(object),
            ValuesSource::Extended(source, _) => source.object(),
            _ => None,
        }
    }

    /// Whether the source lists a key, regardless of declarations.
    pub fn lists(&self, key: &str) -> bool {
        match self {
            ValuesSource::Object(object) => ["data", "stringData"]
                .into_iter()
                .any(|field| object.node.path(&[field, key]).is_some()),
            ValuesSource::Runtime(_, Some(keys)) => keys.iter().any(|own| own == key),
            ValuesSource::Recorded(entries) => entries.iter().any(|(own, _)| own == key),
            _ => false,
        }
    }
}

/// Compares only the content that affects substitution.
impl PartialEq for ValuesSource {
    fn eq(&self, other: &Self) -> bool {
        match (self, other) {
            (ValuesSource::Object(a), ValuesSource::Object(b)) => {
                Arc::ptr_eq(a, b)
                    || (a.node.get("data") == b.node.get("data")
                        && a.node.get("stringData") == b.node.get("stringData"))
            }
            (ValuesSource::Runtime(_, a), ValuesSource::Runtime(_, b)) => a == b,
            (ValuesSource::External(a), ValuesSource::External(b)) => a == b,
            (ValuesSource::Declared(a), ValuesSource::Declared(b)) => a == b,
            (ValuesSource::Recorded(a), ValuesSource::Recorded(b)) => a == b,
            (ValuesSource::Extended(a, x), ValuesSource::Extended(b, y)) => a == b && x == y,
            (ValuesSource::UnknownName, ValuesSource::UnknownName)
            | (ValuesSource::Missing, ValuesSource::Missing) => true,
            _ => false,
        }
    }
}

impl Provider {
    /// Returns the ConfigMap or Secret that `object` provides, if any. ServiceAccounts with pull
    /// Secrets are included, because sources find their credentials through them.
    pub fn of(object: &Arc<Object>) -> Option<Provider> {
        let identity = &object.identity;
        match (identity.group.as_str(), identity.kind.as_str()) {
            ("", "ServiceAccount") if object.node.get("imagePullSecrets").is_none() => None,
            ("", "ConfigMap" | "Secret" | "ServiceAccount") => Some(Provider {
                target: Target {
                    kind: identity.kind.clone(),
                    namespace: identity.namespace.clone(),
                    name: identity.name.clone(),
                },
                content: ValuesSource::Object(object.clone()),
            }),
            _ => generated(object),
        }
    }
}

/// Returns the ConfigMap or Secret that an operator generates for an object.
fn generated(object: &Arc<Object>) -> Option<Provider> {
    let identity = &object.identity;
    let source = catalog::value_source(catalog::Resource {
        group: &identity.group,
        kind: &identity.kind,
        namespace: &identity.namespace,
        name: &identity.name,
        node: &object.node,
    })?;

    Some(Provider {
        target: Target {
            kind: source.kind,
            namespace: identity.namespace.clone(),
            name: source.name,
        },
        content: ValuesSource::Runtime(object.clone(), source.keys),
    })
}

fn key_of(producer: &Producer) -> [&str; 3] {
    [&producer.kind, &producer.namespace, &producer.name]
}

/// All ConfigMaps and Secrets of an entrypoint, by cluster and name.
pub(crate) struct Values<'a> {
    settings: &'a Settings,
    /// The substitutions of all entrypoints, which [`ValuesSource::External`] indexes.
    substitutions: &'a [crate::ExternalSubstitution],
    known: FxHashMap<InCluster<Target>, ValuesSource>,
    /// Kyverno's rules, each with its cluster.
    clone_rules: Vec<(EcoString, CloneRule)>,
    record: Option<&'a Record>,
    /// The objects from which operators derive recorded ones, by kind, namespace and name.
    producers: FxHashMap<[&'a str; 3], Arc<Object>>,
}

impl<'a> Values<'a> {
    pub fn new(settings: &'a Settings, substitutions: &'a [crate::ExternalSubstitution]) -> Self {
        Values {
            settings,
            substitutions,
            known: FxHashMap::default(),
            clone_rules: Vec::new(),
            record: None,
            producers: FxHashMap::default(),
        }
    }

    /// Adds the record of the entrypoint's own cluster, to which Flux applies `objects`.
    pub fn add_record<'o>(
        &mut self,
        record: &'a Record,
        objects: impl Iterator<Item = &'o Arc<Object>>,
    ) {
        self.record = Some(record);

        let entries = record
            .objects("", "Secret")
            .chain(record.objects("", "ConfigMap"));
        let wanted: FxHashMap<[&str; 3], &'a Producer> = entries
            .filter_map(|(.., entry)| entry.producer.as_ref())
            .map(|producer| (key_of(producer), producer))
            .collect();
        if wanted.is_empty() {
            return;
        }

        for object in objects {
            let identity = &object.identity;
            if let Some(&producer) =
                wanted.get(&[&*identity.kind, &*identity.namespace, &*identity.name])
            {
                self.producers.insert(key_of(producer), object.clone());
            }
        }
    }

    /// Adds a provider. A rendered object takes precedence over one created at run time.
    /// Otherwise the first provider wins.
    pub fn add(&mut self, cluster: &EcoString, provider: &Provider) {
        let id = InCluster::new(cluster.clone(), provider.target.clone());
        let old = self.known.get(&id);
        let takes_precedence = matches!(
            (old, &provider.content),
            (None, _) | (Some(ValuesSource::Runtime(..)), ValuesSource::Object(_))
        );
        if takes_precedence {
            self.known.insert(id, provider.content.clone());
        }
    }

    /// Adds the rules that copy objects within a cluster.
    pub fn add_clone_rules(&mut self, cluster: &EcoString, rules: &[CloneRule]) {
        self.clone_rules
            .extend(rules.iter().map(|rule| (cluster.clone(), rule.clone())));
    }

    /// Resolves a `substituteFrom` entry in `cluster`. A copy that a ResourceSet creates resolves
    /// to its original, or has unknown data.
    pub fn look_up(&self, cluster: &EcoString, reference: &Reference) -> ValuesSource {
        let mut found = self.look_up_object(cluster, reference);
        let mut copies = 0;
        while let Some(copy) = found.object()
            && let Some(original) = copy.copied_from()
        {
            let original = self.look_up_object(cluster, &original);
            copies += 1;
            if original == ValuesSource::Missing || copies > MAX_COPIES {
                return ValuesSource::Runtime(copy.clone(), None);
            }
            found = original;
        }
        found
    }

    fn look_up_object(&self, cluster: &EcoString, reference: &Reference) -> ValuesSource {
        let target = Target {
            kind: reference.kind.clone(),
            namespace: reference.namespace.clone(),
            name: reference.name.clone(),
        };
        if yaml::unknown::contains(&target.name) || yaml::unknown::contains(&target.namespace) {
            return ValuesSource::UnknownName;
        }

        let in_git = self.known.get(&InCluster::new(cluster.clone(), target));
        let recorded = cluster
            .is_empty()
            .then(|| self.recorded(reference, in_git))
            .flatten();
        match recorded.or_else(|| in_git.cloned()) {
            Some(provided) => self.extend(provided, reference),
            None => self
                .substitution(reference)
                .map(ValuesSource::External)
                .or_else(|| self.cloned(cluster, reference))
                .unwrap_or(ValuesSource::Missing),
        }
    }

    /// Returns the content of a copy that Kyverno keeps equal to one rendered object.
    fn cloned(&self, cluster: &EcoString, copy: &Reference) -> Option<ValuesSource> {
        let rules = self.clone_rules.iter().filter(|(own, _)| own == cluster);
        let mut candidates = rules.filter_map(|(_, rule)| {
            let (namespace, name) = rule.original(&copy.kind, &copy.namespace, &copy.name)?;
            let target = Target {
                kind: copy.kind.clone(),
                namespace: namespace.into(),
                name: name.into(),
            };
            let object = self
                .known
                .get(&InCluster::new(cluster.clone(), target))?
                .object()?;
            (rule.selects(object) != Some(false)).then_some((rule, object))
        });

        let (rule, object) = candidates.next()?;
        if candidates.next().is_some() || !rule.is_synchronized || object.copied_from().is_some() {
            return None;
        }

        // A rule with conditions may skip this namespace, so only the keys are certain. The same
        // is used for a Secret, whose values are masked by the name under which they are read.
        let source = if rule.is_unconditional && copy.kind == "ConfigMap" {
            ValuesSource::Object(object.clone())
        } else {
            let fields = ["data", "stringData"].map(|field| object.node.get(field));
            let entries = fields.iter().flatten().flat_map(|it| it.entries());
            let keys = entries.map(|it| it.key.text().cloned()).collect();
            ValuesSource::Runtime(object.clone(), keys)
        };

        let mut original = copy.clone();
        original.namespace.clone_from(&object.identity.namespace);
        original.name.clone_from(&object.identity.name);
        Some(self.extend(source, &original))
    }

    /// Returns what the record says about an object, unless Git shows more.
    fn recorded(
        &self,
        reference: &Reference,
        in_git: Option<&ValuesSource>,
    ) -> Option<ValuesSource> {
        let Reference {
            kind,
            namespace,
            name,
            ..
        } = reference;
        let entry = match (self.record?.lookup("", kind, namespace, name), in_git) {
            (Lookup::Present(entry), None) => entry,
            (Lookup::Derived(entry, producer), None | Some(ValuesSource::Runtime(_, None))) => {
                let object = self.producers.get(&key_of(producer))?;
                if fingerprint(&object.node) != producer.fingerprint {
                    return Some(ValuesSource::Runtime(object.clone(), None));
                }
                entry
            }
            _ => return None,
        };
        let Some(keys) = &entry.keys else {
            return Some(ValuesSource::Declared(None));
        };

        // A value in the configuration overrides the record, so its key is left to the declaration.
        let declaration = self
            .substitution(reference)
            .map(|at| &self.substitutions[at]);
        let is_overridden = |key: &str| {
            let mut declared = declaration.into_iter().flat_map(|it| &it.variables);
            declared.any(|(name, value)| name == key && value.is_some())
        };
        let entries = keys.iter().filter(|key| !is_overridden(key)).map(|key| {
            // Nothing would mask a Secret's value that someone has written into the record.
            let value = entry.values.get(key).filter(|_| kind == "ConfigMap");
            (
                key.as_str().into(),
                value.map(|value| value.as_str().into()),
            )
        });
        Some(ValuesSource::Recorded(entries.collect()))
    }

    /// Adds the declared keys to a source. Server-side apply keeps the keys of other field managers.
    fn extend(&self, source: ValuesSource, reference: &Reference) -> ValuesSource {
        let substitution = self.substitution(reference).filter(|index| {
            let mut variables = self.substitutions[*index].variables.iter();
            variables.any(|(name, _)| !source.lists(name))
        });
        let keys = self.secret(reference).and_then(|it| it.keys.as_ref());

        let declaration = match (substitution, keys) {
            (Some(index), _) => ValuesSource::External(index),
            (None, Some(keys)) if keys.iter().any(|key| !source.lists(key)) => {
                ValuesSource::Declared(Some(keys.clone()))
            }
            _ => return source,
        };
        ValuesSource::Extended(Box::new(source), Box::new(declaration))
    }

    /// Returns the index of an object's entry of `externals.substitutions`.
    fn substitution(&self, reference: &Reference) -> Option<usize> {
        let found = self.settings.substitutions.iter().find(|entry| {
            entry.kind == reference.kind
                && entry.name == reference.name
                && (entry.namespace.is_empty() || entry.namespace == reference.namespace)
        })?;
        self.substitutions.iter().position(|it| it == found)
    }

    /// Returns an object's entry of `externals.secrets`.
    fn secret(&self, reference: &Reference) -> Option<&crate::ExternalSecret> {
        self.settings.secrets.iter().find(|secret| {
            reference.kind == "Secret"
                && secret.name == reference.name
                && secret.namespace == reference.namespace
        })
    }

    /// Resolves a `valuesFrom` entry in `cluster`, falling back to `externals.secrets`.
    pub fn look_up_values(&self, cluster: &EcoString, reference: &Reference) -> ValuesSource {
        let found = self.look_up(cluster, reference);
        if found != ValuesSource::Missing {
            return found;
        }
        let secret = self.secret(reference);
        secret.map_or(found, |secret| ValuesSource::Declared(secret.keys.clone()))
    }
}
