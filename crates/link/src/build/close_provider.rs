//! Finds a provider that cannot be read and is close to a resource.

use catalog::SOURCE_GROUP;
use catalog::internal::contains_words;
use ecow::{EcoString, eco_format};
use model::{Component, Problem, Provision, State};
use rustc_hash::FxHashSet;

use crate::build::linked::Linked;
use crate::types::{
    AssumptionBasis, Cause, ClusterResourceRef, Event, Import, KindKey, NameKey, Phase,
    ProviderEvidence, ResourceRef, component_key, has_value, is_custom, object_id,
};

/// Words that do not relate one name to another.
const GENERIC_WORDS: &[&str] = &[
    "app",
    "apps",
    "base",
    "charts",
    "cluster",
    "com",
    "config",
    "controller",
    "crd",
    "crds",
    "flux",
    "github",
    "infra",
    "kube",
    "kubernetes",
    "main",
    "operator",
    "system",
];

/// Words that mark an artifact as the installation manifests of a single project.
const BUNDLE_WORDS: &[&str] = &["api", "controller", "crd", "crds", "manifests", "operator"];

/// A Kustomization with more children than this deploys several applications.
const MAX_CHILDREN_OF_APPLICATION: usize = 5;

impl Linked<'_> {
    /// Goes through the closed list of such providers. Without `imports`, any consumer is assumed.
    pub(crate) fn close_provider(
        &self,
        resource: &ClusterResourceRef,
        imports: &[&Import],
    ) -> Option<ProviderEvidence> {
        let by_person = |import: &&Import| {
            let what = match import.cause {
                Cause::Decryption => "decryption keys",
                Cause::KubeConfig => "kubeconfigs",
                Cause::Credentials
                    if self
                        .objects(import)
                        .all(|it| kubeapi::is_flux(&it.identity.group)) =>
                {
                    "credentials"
                }
                _ => return None,
            };
            let reason = eco_format!("{what} are normally created outside Git");
            Some(ProviderEvidence::new(
                AssumptionBasis::Credentials,
                reason,
                import.span,
            ))
        };
        (imports.iter().find_map(by_person))
            .or_else(|| imports.iter().find_map(|at| self.guessed_root_evidence(at)))
            .or_else(|| self.workload_evidence(resource, imports))
            .or_else(|| self.search_index().possible_creator(resource, true))
            .or_else(|| self.custom_resource_evidence(resource, imports))
            .or_else(|| {
                let at = self.unrendered_provider(resource, imports)?;
                Some(self.evidence_of(at, "is a likely provider"))
            })
    }

    /// Describes a component whose objects are not all known as the provider of a resource.
    pub(crate) fn evidence_of(&self, at: usize, claim: &str) -> ProviderEvidence {
        let component = &self.world.components[at];
        let stopped = (component.suspended.then_some("is suspended"))
            .or_else(|| self.fails_to_build(at).then_some("fails to build"));
        let state = stopped.unwrap_or("is not fully rendered");
        let reason = eco_format!("`{}` {claim}, but {state}", component.key);
        ProviderEvidence {
            is_stopped: stopped.is_some(),
            producer: Some(at),
            ..ProviderEvidence::new(AssumptionBasis::Unrendered, reason, component.span())
        }
    }

    /// Covers the namespace, source and variables of the Kustomizations in a guessed entrypoint.
    fn guessed_root_evidence(&self, import: &Import) -> Option<ProviderEvidence> {
        let component = self
            .component(import.component)
            .filter(|_| self.world.guessed)?;
        // Kustomizations in a namespace that Git does not create belong to an unknown platform.
        let home = ClusterResourceRef {
            cluster: component.home.clone(),
            item: ResourceRef::Namespace(component.key.namespace.clone()),
        };
        let is_on_platform = component.key.namespace != "flux-system"
            && self.exports.producers(&home).is_empty()
            && !kubeapi::BUILTIN_NAMESPACES.contains(&component.key.namespace.as_str());
        // A configured entrypoint uses `externals` instead, which cannot declare Flux objects.
        if !(self.config.entrypoints.is_empty() || (is_on_platform && import.place.item.is_flux()))
        {
            return None;
        }
        let is_own = match import.cause {
            // A release that targets another namespace is defined next to Flux's own objects.
            Cause::Namespace => {
                self.objects(import)
                    .any(|object| match object.identity.kind.as_str() {
                        "Kustomization" => self.is_root(import.component),
                        "HelmRelease" => object
                            .node
                            .str_at(&["spec", "targetNamespace"])
                            .is_some_and(|target| object.identity.namespace != target),
                        _ => false,
                    })
            }
            Cause::Source | Cause::Substitute | Cause::ServiceAccount => true,
            // The real root is in that namespace, under an unknown name.
            Cause::DependsOn { .. } => is_on_platform && !self.given.has_bootstrap(&home),
            _ => false,
        };
        let is_top_level = !component.key.kind.installs_chart()
            && component.parents.iter().all(|parent| self.is_root(*parent));
        (is_own && is_top_level).then(|| {
            ProviderEvidence::new(
                AssumptionBasis::GuessedRoot,
                "the bootstrap of this entrypoint is not in the repository",
                import.span,
            )
        })
    }

    /// Looks for an operator that is known to create a CRD or the namespace, or a workload with
    /// permission to create an object: in the consumer's component, or through a Role there.
    fn workload_evidence(
        &self,
        resource: &ClusterResourceRef,
        imports: &[&Import],
    ) -> Option<ProviderEvidence> {
        let (permissions, cluster) = (&self.exports.permissions, &resource.cluster);
        let (kind, (namespace, name)) = (resource.item.kind(), resource.item.namespaced_name());
        let is_named = |at: &usize, test: &dyn Fn(&str) -> bool| {
            self.names(&self.world.components[*at]).any(test)
        };
        let plural = match kind == "CustomResourceDefinition" {
            true => plural_of(name),
            false => plural_of(kind),
        };
        let home = if kind == "Namespace" { name } else { namespace };
        let catalog = &self.exports.catalog;
        let projects: Vec<&str> = catalog.namespace_creators(home).collect();
        let operator = match &resource.item {
            _ if !resource.item.is_flux() && !projects.is_empty() => (self.ranked.iter().copied())
                .find(|at| is_named(at, &|own| projects.iter().any(|it| contains_words(own, it)))),
            ResourceRef::Crd { group, .. } => permissions
                .possible_crd_creators(cluster, &eco_format!("{plural}.{group}"))
                .into_iter()
                .find(|at| is_named(at, &|own| catalog.installs_group(own, group))),
            item if item.defined_group().is_some() => {
                permissions.possible_crd_creators(cluster, name).pop()
            }
            ResourceRef::Object { group, .. } if group.is_empty() || is_custom(group) => {
                let consumers = || imports.iter().map(|import| import.component);
                // A name in the values refers to an object that the user provides.
                let is_input = consumers().any(|at| {
                    let consumer = &self.world.components[at];
                    let values = consumer.field(&["spec", "values"]);
                    consumer.key.name != name && values.is_some_and(|all| has_value(all, name))
                });
                // An operator does not create what its resources give it as input.
                let readers = (imports.iter().filter(|import| import.is_declared()))
                    .flat_map(|import| self.objects(import).map(|it| &it.identity))
                    .map(|it| KindKey::new(cluster, &it.group, &it.kind));
                let operators: Vec<_> = (readers.collect::<FxHashSet<_>>().iter())
                    .flat_map(|kind| self.exports.controllers_of(kind))
                    .map(|export| (export.component, export.object))
                    .collect();
                let mut creators = permissions
                    .creators(cluster, group, &plural)
                    .filter(|_| !is_input);
                let creator = creators.find(|(workload, grant)| {
                    let at = workload.component;
                    (grant.namespace.as_deref()).map_or_else(
                        || consumers().any(|consumer| consumer == at),
                        |own| own == namespace,
                    ) && !operators.contains(&(at, Some(workload.object)))
                        && self.is_in_time(at, imports)
                });
                creator.map(|(workload, _)| workload.component)
            }
            ResourceRef::Object { .. } | ResourceRef::Namespace(_) => None,
        };
        let operator = self.component(operator?)?;
        let reason = eco_format!("a workload of `{}` may create {kind}s", operator.key);
        Some(ProviderEvidence::new(
            AssumptionBasis::Operator,
            reason,
            operator.span(),
        ))
    }

    /// Operators name the objects that they create after the custom resource, or as it specifies.
    fn custom_resource_evidence(
        &self,
        resource: &ClusterResourceRef,
        imports: &[&Import],
    ) -> Option<ProviderEvidence> {
        let (item, (namespace, name)) = (&resource.item, resource.item.namespaced_name());
        let key = NameKey::new(&resource.cluster, namespace);
        let candidates = self.search_index().undescribed.get(&key)?;
        let readers: FxHashSet<_> = (imports.iter().filter(|import| import.is_declared()))
            .flat_map(|import| {
                import
                    .objects
                    .iter()
                    .map(|at| object_id(import.component, *at))
            })
            .collect();
        let creator = (candidates
            .iter()
            .filter(|id| !readers.contains(id))
            .filter_map(|id| self.world.object(*id)))
        .filter(|object| {
            let identity = &object.identity;
            matches!(item, ResourceRef::Object { .. })
                && !item.is_flux()
                && identity.kind != item.kind()
                && (identity.kind != "Gateway" || item.kind() == "Service" && identity.name != name)
        })
        .find(|object| {
            contains_words(name, &object.identity.name)
                || (object.node.get("spec")).is_some_and(|spec| has_value(spec, name))
        })?;
        Some(ProviderEvidence::of_object(creator))
    }

    /// Looks for a chart, source or base that is unavailable and could create the resource in time.
    pub(crate) fn unrendered_provider(
        &self,
        resource: &ClusterResourceRef,
        imports: &[&Import],
    ) -> Option<usize> {
        let item = &resource.item;
        let is_close = |at: &usize| {
            let candidate = &self.world.components[*at];
            // Installation manifests usually include their namespace.
            let is_own_base = missing_bases(candidate).next().is_some()
                && imports.iter().any(|import| {
                    import.component == *at
                        && import.cause == Cause::Namespace
                        && (self.objects(import)).all(|o| !kubeapi::is_flux(&o.identity.group))
                });
            (is_own_base || self.could_create(*at, item))
                && !imports
                    .first()
                    .is_some_and(|first| self.is_bystander(*at, first))
                && self.is_in_time(*at, imports)
        };
        let candidates = self.component_index().incomplete(&resource.cluster).iter();
        let best = candidates.copied().filter(is_close).min_by_key(|at| {
            let candidate = &self.world.components[*at];
            (candidate.suspended, !self.is_related(candidate, item))
        });
        best.or_else(|| {
            self.unbuilt_provider(resource, imports, |provision| {
                matches!((provision, item), (Provision::Chart(release), ResourceRef::Object { name, .. })
                    if !item.is_flux() && contains_words(name, release))
            })
        })
    }

    /// Returns a Kustomization with an unavailable source that all consumers are ordered after.
    pub(crate) fn unreadable_dependency(
        &self,
        resource: &ClusterResourceRef,
        imports: &[&Import],
    ) -> Option<usize> {
        let candidates = self.component_index().incomplete(&resource.cluster).iter();
        let mut candidates = candidates.copied().filter(|at| {
            let candidate = &self.world.components[*at];
            let is_bundle = |word| BUNDLE_WORDS.contains(&word);
            !self.config.strict
                && !candidate.key.kind.installs_chart()
                && matches!(candidate.state, State::Opaque(_))
                && candidate.namespace_override().is_none()
                && !self.component_index().unbuilt.contains_key(at)
                && !self.names(candidate).flat_map(words).any(is_bundle)
        });
        candidates.find(|at| {
            let ready = Event::Component(*at, Phase::Ready);
            (imports.iter()).all(|import| self.events_before(import.component).contains(&ready))
        })
    }

    /// Whether a component can be applied before all of `imports` need it. A late installer of a
    /// CRD is reported as a likely deadlock instead.
    pub(crate) fn is_in_time(&self, at: usize, imports: &[&Import]) -> bool {
        let mut early = imports
            .iter()
            .filter(|i| i.cause != Cause::CustomResource)
            .peekable();
        early.peek().is_none() || {
            let before = self.events_before(at);
            !early.any(|import| before.contains(&import.event()))
        }
    }

    /// Whether an unavailable chart has only a namespace in common with a rendered release that
    /// refers to an object. Charts name their objects after the release.
    fn is_bystander(&self, at: usize, import: &Import) -> bool {
        let components = &self.world.components;
        let (candidate, (namespace, name)) = (&components[at], import.place.item.namespaced_name());
        let is_shared = |word| self.names(candidate).flat_map(words).any(|own| own == word);
        let is_release =
            |at: &usize| components[*at].key.kind.installs_chart() && components[*at].is_rendered();
        let is_part_of = |parent: &usize| {
            candidate.parents.contains(parent)
                && self.children[*parent].len() <= MAX_CHILDREN_OF_APPLICATION
        };
        let consumer = &import.component;
        matches!(import.cause, Cause::Reference(_))
            && candidate.key.kind.installs_chart()
            && !namespace.is_empty()
            && import.place.item.kind() != "Gateway"
            && !words(name).filter(is_distinctive).any(is_shared)
            && match is_release(consumer) {
                true => !components[*consumer].parents.iter().any(is_part_of),
                false => !is_part_of(consumer) && self.children[*consumer].iter().any(is_release),
            }
    }

    /// Whether the part of a component that cannot be read plausibly includes a resource.
    pub(crate) fn could_create(&self, at: usize, item: &ResourceRef) -> bool {
        let (component, (namespace, name)) = (&self.world.components[at], item.namespaced_name());
        let is_target = |target: &EcoString| match item {
            ResourceRef::Namespace(_) => target == name,
            _ => !namespace.is_empty() && target == namespace,
        };
        if component.key.kind.installs_chart() {
            let is_cluster_wide = namespace.is_empty() && item.kind() != "Namespace";
            return !item.is_flux()
                && (component.default_namespace().is_some_and(is_target)
                    || item.kind() == "Namespace" && component.key.name == name
                    || is_cluster_wide && self.is_related(component, item));
        }
        let target = component.namespace_override();
        if target.is_some_and(|target| !namespace.is_empty() && target != namespace) {
            return false;
        }
        let has_missing_base = missing_bases(component).next().is_some();
        match component.state {
            // Installation manifests rarely contain Flux objects.
            _ if has_missing_base && item.is_flux() => {
                let suggests = |url: &str| {
                    let is_bundle = words(url).any(|word| BUNDLE_WORDS.contains(&word));
                    let is_shared = |word: &str| words(url).any(|own| own == word);
                    words(name).all(is_shared)
                        || !is_bundle && words(name).filter(is_distinctive).any(is_shared)
                };
                missing_bases(component).any(suggests)
            }
            // Its files are known, and provide only what they mention.
            State::Failed(_) if !has_missing_base && component.resource_set().is_none() => false,
            State::Opaque(_) if self.component_index().unbuilt.contains_key(&at) => false,
            _ => {
                template_could_create(component, item)
                    || self.is_related(component, item)
                    || !item.is_flux() && target.is_some_and(is_target)
            }
        }
    }

    /// Whether the names of a component suggest that it concerns a resource.
    pub(crate) fn is_related(&self, component: &Component, item: &ResourceRef) -> bool {
        if let Some(group) = item.defined_group() {
            return self
                .names(component)
                .any(|name| self.exports.catalog.installs_group(name, group));
        }
        let (namespace, name) = item.namespaced_name();
        let namespace = if item.is_flux() { "" } else { namespace };
        let is_shared = |word: &str| self.names(component).flat_map(words).any(|own| own == word);
        // Siblings such as `core-dns` and `core-storage` only share a naming convention.
        let is_sibling = component_key(item).is_some()
            && !words(name).filter(is_distinctive).all(is_shared)
            && !words(&component.key.name)
                .filter(is_distinctive)
                .all(|own| words(name).any(|word| word == own));
        !is_sibling
            && words(name)
                .chain(words(namespace))
                .filter(is_distinctive)
                .any(is_shared)
    }

    /// Returns the names of a component, its chart or path, its source and its unavailable bases.
    fn names<'s>(&'s self, component: &'s Component) -> impl Iterator<Item = &'s str> {
        let own = [
            Some(&component.key.name),
            component.chart(),
            component.path(),
        ];
        (own.into_iter().flatten().map(EcoString::as_str))
            .chain(missing_bases(component))
            .chain(self.artifact_name(component))
    }

    /// Returns the last segment of the source's URL, unless the source serves unrelated content.
    fn artifact_name(&self, component: &Component) -> Option<&str> {
        let source = component.spec.source().filter(|source| {
            source.kind != "HelmRepository"
                && component.source != self.component(0).and_then(|root| root.source.clone())
        })?;
        let resource = ClusterResourceRef {
            cluster: component.home.clone(),
            item: ResourceRef::referenced(SOURCE_GROUP, source),
        };
        let export = *self.exports.producers(&resource).first()?;
        let object = self
            .component(export.component)?
            .objects()
            .get(export.object?)?;
        object
            .node
            .str_at(&["spec", "url"])?
            .trim_end_matches('/')
            .rsplit('/')
            .next()
    }

    /// Returns the events that the repository orders before the apply of a component.
    pub(crate) fn events_before(&self, component: usize) -> FxHashSet<&Event> {
        let mut before = FxHashSet::default();
        let mut stack = Vec::from_iter(
            self.graph
                .find(&Event::Component(component, Phase::Applied)),
        );
        while let Some(event) = stack.pop() {
            for need in self
                .graph
                .needs_of(event)
                .iter()
                .filter_map(|need| self.graph.get(*need))
            {
                if let [only] = need.producers.as_slice()
                    && need.reason.why.is_declared()
                    && self
                        .graph
                        .key(only.event)
                        .is_some_and(|key| before.insert(key))
                {
                    stack.push(only.event);
                }
            }
        }
        before
    }
}

/// Returns the conventional resource name of a kind.
fn plural_of(kind: &str) -> EcoString {
    let singular = kind.to_lowercase();
    match singular.strip_suffix('y') {
        Some(stem) => eco_format!("{stem}ies"),
        None => eco_format!("{singular}s"),
    }
}

fn is_distinctive(word: &&str) -> bool {
    word.len() > 2 && !GENERIC_WORDS.contains(word)
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric())
}

/// Returns the URLs of the remote bases that could not be fetched.
fn missing_bases(component: &Component) -> impl Iterator<Item = &str> {
    component
        .problems
        .iter()
        .filter_map(|problem| match problem {
            Problem::RemoteBase {
                url,
                available: false,
                ..
            } => Some(url.as_str()),
            _ => None,
        })
}

/// Whether the templates of an unrendered ResourceSet have an object's kind and a name that may
/// expand to its name.
fn template_could_create(component: &Component, item: &ResourceRef) -> bool {
    let (ResourceRef::Object { kind, name, .. }, Some(_), Some(spec)) =
        (item, component.resource_set(), component.field(&["spec"]))
    else {
        return false;
    };
    let text = yaml::emit_v2(spec);
    let mut patterns = text
        .lines()
        .filter_map(|line| line.trim_start().strip_prefix("name: "));
    text.contains(&format!("kind: {kind}"))
        && patterns.any(|pattern| {
            let pattern = pattern.trim_matches(['"', '\'']);
            let suffix = pattern.rsplit_once(">>").map_or("", |(_, suffix)| suffix);
            pattern
                .split_once("<<")
                .map_or(name == pattern, |(prefix, _)| {
                    name.starts_with(prefix) && name.ends_with(suffix)
                })
        })
}
