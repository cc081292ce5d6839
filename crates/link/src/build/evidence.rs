//! Finds evidence that something other than a rendered manifest provides a resource.

use std::collections::BTreeMap;

use ecow::{EcoString, eco_format};
use model::{BootstrapFact, FactOrigin, Object, Problem, Provision, State};
use rustc_hash::FxHashSet;
use yaml::Node;

use crate::build::linked::Linked;
use crate::build::plausible::has_missing_base;
use crate::build::resolve::Providers;
use crate::types::{
    AssumptionBasis, Cause, ClusterResourceRef, Event, EvidenceLocation, Import, Phase, ProducedBy,
    ProviderEvidence, ResourceRef, is_typo, nearest,
};

/// The number of Secrets that scripts must create for this to count as the repository's practice.
const MIN_MANUAL_SECRETS: usize = 3;

impl<'a> Linked<'a> {
    /// Returns a manifest of the resource that no kustomization lists.
    pub fn omitted_manifest(&self, resource: &ClusterResourceRef) -> Option<&'a BootstrapFact> {
        // The unknown bootstrap of a guessed entrypoint may apply Flux's namespace from elsewhere.
        let is_flux_namespace = self.world.guessed
            && matches!(&resource.item, ResourceRef::Namespace(name)
if self.world.components.iter().any(|c| c.parents == [0] && !c.key.kind.installs_chart() && c.key.namespace == *name));
        self.facts_about(&resource.item).find(|fact| {
            !is_evidence(fact, &resource.item)
                && (!is_flux_namespace || fact.file.starts_with(self.world.entrypoint.as_str()))
                && matches!(fact.provides, Provision::Object { .. })
                && provides(fact, &resource.item)
        })
    }

    /// Iterates over the bootstrap facts that may provide a resource.
    pub(crate) fn facts_about(
        &self,
        item: &ResourceRef,
    ) -> impl Iterator<Item = &'a BootstrapFact> + use<'a> {
        self.component_index()
            .facts_about(self.world, item)
            .into_iter()
    }

    /// Returns another namespace in which Git or `externals` has an object of this kind and name.
    pub fn other_namespace(&self, resource: &ClusterResourceRef) -> Option<EcoString> {
        let ResourceRef::Object {
            kind,
            namespace,
            name,
            ..
        } = &resource.item
        else {
            return None;
        };
        let declared = self
            .config
            .externals
            .secrets
            .iter()
            .filter(|_| kind == "Secret");
        let declared = declared.map(|entry| (entry.namespace.as_str(), entry.name.as_str()));
        let rendered = self.search_index().namespaces(resource).iter();
        let all = rendered
            .map(|other| (other.as_str(), name.as_str()))
            .chain(declared);
        all.filter(|(other, known)| name == known && namespace != other)
            .map(|(other, _)| other.into())
            .min()
    }

    /// Returns a similar name among the resources of the same kind and namespace.
    pub fn near_match(&self, resource: &ClusterResourceRef) -> Option<&str> {
        let (cluster, (_, name)) = (&resource.cluster, resource.item.namespaced_name());
        let names = match &resource.item {
            ResourceRef::Namespace(_) => {
                let created = self.search_index().created_namespaces.get(cluster);
                let root = self.component(0).map(|root| root.key.namespace.as_str());
                let names = created
                    .and_then(|names| names.nearest(name, |()| true))
                    .into_iter()
                    .chain(root);
                return nearest(
                    name,
                    names.chain(kubeapi::BUILTIN_NAMESPACES.iter().copied()),
                );
            }
            ResourceRef::Crd { group, .. } => self.exports.kinds_of_group(cluster, group),
            ResourceRef::Object { .. } => self.search_index().siblings(resource).iter().collect(),
        };
        nearest(name, names.into_iter().map(EcoString::as_str))
    }

    /// Whether a typo, a wrong namespace or an omitted manifest explains an unresolved import.
    pub(crate) fn is_probable_mistake(&self, import: &Import) -> bool {
        let resource = &import.place;
        let (_, name) = resource.item.namespaced_name();
        self.near_match(resource)
            .is_some_and(|near| is_typo(name, near))
            || self.other_issuer_kind(import).is_some()
            || self.failed_producer(import).is_some()
            || self.misspells_unbuilt_object(import)
            || (resource.item.defined_group().is_none()
                && self.omitted_manifest(resource).is_some())
            || (self.other_namespace(resource).is_some() && resource.item.is_flux())
    }

    /// Looks for a script or a file outside Flux's reach that provides a resource.
    pub(crate) fn bootstrap_evidence(
        &self,
        resource: &ClusterResourceRef,
    ) -> Option<ProviderEvidence> {
        // A manifest without a namespace is more likely the source of the rendered namesake.
        let is_ambiguous = |fact: &BootstrapFact| {
            matches!(&fact.provides, Provision::Object { namespace, .. } if namespace.is_empty())
                && self.exports.producers(resource).is_empty()
                && self.other_namespace(resource).is_some()
        };
        let mut facts = self
            .facts_about(&resource.item)
            .filter(|_| self.is_known(&resource.cluster));
        facts
            .find(|fact| {
                provides(fact, &resource.item)
                    && is_evidence(fact, &resource.item)
                    && !is_ambiguous(fact)
            })
            .map(from_fact)
    }

    /// Looks for evidence that a resource with a rendered producer exists before Flux starts.
    pub(crate) fn evidence_before_producer(&self, import: &Import) -> Option<ProviderEvidence> {
        let Providers::Made(exports) = self.providers_of(import) else {
            return None;
        };
        let producers = exports
            .iter()
            .filter_map(|export| self.component(export.component));
        let releases: Vec<&str> = producers
            .filter(|producer| producer.key.kind.installs_chart())
            .map(|producer| producer.key.name.as_str())
            .collect();
        let installed = self.world.bootstrap_facts.iter().find(|fact| matches!(&fact.provides, Provision::Chart(name) if releases.contains(&name.as_str())));
        installed
            .map(from_fact)
            .or_else(|| self.bootstrap_evidence(&import.place))
            .or_else(|| {
                // The bootstrap may apply the root's manifests, but not those of its children.
                let manifest = exports.iter().find(|export| {
                    export.how == ProducedBy::Manifest && export.component == import.component
                })?;
                (self.is_root(import.component) && import.phase == Phase::Start).then(|| {
                    ProviderEvidence::new(
                        AssumptionBasis::Bootstrap,
                        "the root Kustomization needs it, so both are applied together",
                        manifest.span,
                    )
                })
            })
    }

    pub(crate) fn credentials_evidence(&self, import: &Import) -> Option<ProviderEvidence> {
        let what = match import.cause {
            Cause::Decryption => "decryption keys",
            Cause::KubeConfig => "kubeconfigs",
            Cause::Credentials => "credentials",
            _ => return None,
        };
        self.other_namespace(&import.place).is_none().then(|| {
            ProviderEvidence::new(
                AssumptionBasis::Credentials,
                eco_format!("{what} are normally created outside Git"),
                import.span,
            )
        })
    }

    /// Covers a Secret with values or variables in a repository that creates its Secrets by hand.
    pub(crate) fn manual_secret_evidence(&self, import: &Import) -> Option<ProviderEvidence> {
        let item = &import.place.item;
        if item.kind() != "Secret"
            || !matches!(import.cause, Cause::Values | Cause::Substitute)
            || !self.config.externals.is_empty()
            || self.search_index().has_managed_secrets
        {
            return None;
        }
        let manual: BTreeMap<&str, &BootstrapFact> = self
            .world
            .bootstrap_facts
            .iter()
            .filter_map(|fact| match (&fact.provides, fact.origin) {
                (Provision::Object { kind, name, .. }, FactOrigin::Script) if kind == "Secret" => {
                    Some((name.as_str(), fact))
                }
                _ => None,
            })
            .collect();
        let (_, name) = item.namespaced_name();
        let is_mistake = manual
            .keys()
            .any(|other| name == *other || is_typo(name, other))
            || self.other_namespace(&import.place).is_some();
        let example = manual.values().next()?;
        (manual.len() >= MIN_MANUAL_SECRETS && !is_mistake).then(|| ProviderEvidence {
            basis: AssumptionBasis::Credentials,
            reason: "no Secret is managed in Git, and others are created by hand".into(),
            ..from_fact(example)
        })
    }

    /// Covers the namespace, source and variables of the Kustomizations in a guessed entrypoint.
    pub(crate) fn guessed_root_evidence(&self, import: &Import) -> Option<ProviderEvidence> {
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

    /// Looks for a rendered object that may provide a Secret or ConfigMap: one whose name is
    /// partly unknown, or a custom resource that the catalog does not describe.
    pub(crate) fn generator_evidence(&self, import: &Import) -> Option<ProviderEvidence> {
        let ResourceRef::Object {
            group,
            kind,
            namespace,
            name,
        } = &import.place.item
        else {
            return None;
        };
        if !group.is_empty() && !matches!(import.cause, Cause::Reference(_)) {
            return None;
        }
        let may_expand = |pattern: &str| {
            let pattern = yaml::unknown::replace(pattern, "*");
            pattern != "*"
                && pattern
                    .split_once('*')
                    .is_some_and(|(start, end)| name.starts_with(start) && name.ends_with(end))
        };
        if self
            .search_index()
            .patterns(&import.place)
            .iter()
            .any(|pattern| may_expand(pattern))
        {
            return Some(ProviderEvidence::new(
                AssumptionBasis::Unrendered,
                "a name with an unknown variable may expand to it",
                import.span,
            ));
        }
        let generators = self.search_index().generators.get(&import.place.cluster)?;
        let mut objects = generators.iter().filter_map(|id| self.world.object(*id));
        let generator = objects.find(|object| generates(object, kind, namespace, name))?;
        let reason = eco_format!(
            "{} is a likely provider",
            ResourceRef::of(&generator.identity)
        );
        Some(ProviderEvidence::new(
            AssumptionBasis::Operator,
            reason,
            generator.node.span,
        ))
    }

    pub(crate) fn operator_evidence(&self, import: &Import) -> Option<ProviderEvidence> {
        let is_named = |at: usize, test: &dyn Fn(&str) -> bool| {
            self.component(at)
                .is_some_and(|component| self.names(component).any(test))
        };
        let operator = match &import.place.item {
            ResourceRef::Namespace(namespace) if !catalog::is_operator_namespace(namespace) => None,
            ResourceRef::Namespace(namespace) => self
                .ranked
                .iter()
                .copied()
                .find(|at| is_named(*at, &|name| catalog::creates_namespace(name, namespace))),
            ResourceRef::Crd { group, kind } => {
                let singular = kind.to_lowercase();
                let crd = match singular.strip_suffix('y') {
                    Some(stem) => eco_format!("{stem}ies.{group}"),
                    None => eco_format!("{singular}s.{group}"),
                };
                let creators = self
                    .exports
                    .permissions
                    .possible_crd_creators(&import.place.cluster, &crd);
                creators
                    .into_iter()
                    .find(|at| is_named(*at, &|name| catalog::installs_group(name, group)))
            }
            ResourceRef::Object { .. } => self.possible_crd_creators(import).first().copied(),
        };
        let operator = self.component(operator?)?;
        Some(ProviderEvidence::new(
            AssumptionBasis::Operator,
            eco_format!("the operator in `{}` is a likely provider", operator.key),
            operator.span(),
        ))
    }

    /// Looks for an unrendered component that could create the resource before all of `imports`
    /// need it. A late installer of a CRD is reported as a likely deadlock instead.
    pub(crate) fn unrendered_evidence(&self, imports: &[&Import]) -> Option<ProviderEvidence> {
        let first = imports.first()?;
        let is_late = |at: usize| {
            let before = self.events_before(at);
            imports.iter().any(|import| {
                import.cause != Cause::CustomResource && before.contains(&import.event())
            })
        };
        // An object in the wrong namespace is a likelier explanation than a chart that copies it.
        let is_misplaced =
            first.cause != Cause::HealthCheck && self.other_namespace(&first.place).is_some();
        let candidates = self.possible_producers(&first.place).into_iter();
        let (at, producer) = candidates
            .filter_map(|at| Some((at, self.component(at)?)))
            .filter(|(_, component)| !self.is_bystander(component, first))
            .filter(|(at, component)| {
                // Installation manifests usually include their namespace.
                let is_own_base = has_missing_base(component)
                    && imports.iter().any(|import| {
                        import.component == *at
                            && import.cause == Cause::Namespace
                            && self
                                .objects(import)
                                .all(|object| !kubeapi::is_flux(&object.identity.group))
                    });
                (is_own_base || self.could_create(component, &first.place.item)) && !is_late(*at)
            })
            .filter(|(_, component)| {
                !is_misplaced
                    || (!component.key.kind.installs_chart()
                        && matches!(component.state, State::Opaque(_)))
            })
            .min_by_key(|(_, component)| {
                (
                    component.suspended,
                    !self.is_related(component, &first.place.item),
                )
            })?;
        let state = match producer.suspended {
            true => "suspended",
            false => "not fully rendered",
        };
        let reason = eco_format!("`{}` is a likely provider, but is {state}", producer.key);
        Some(ProviderEvidence {
            is_suspended: producer.suspended,
            producer: Some(at),
            ..ProviderEvidence::new(AssumptionBasis::Unrendered, reason, producer.span())
        })
    }

    /// Returns the components with undefined variables that a mutating webhook may define.
    pub(crate) fn webhook_evidence(&self) -> BTreeMap<usize, ProviderEvidence> {
        let components = || {
            self.ranked
                .iter()
                .filter_map(|at| Some((*at, self.component(*at)?)))
        };
        let webhook = components().find_map(|(_, component)| {
            Some((
                component,
                component
                    .objects()
                    .iter()
                    .find(|object| mutates_kustomizations(object))?,
            ))
        });
        let Some((owner, webhook)) = webhook.filter(|_| !self.config.strict) else {
            return BTreeMap::new();
        };
        let reason = eco_format!("webhook `{}` mutates Kustomizations", webhook.identity.name);
        components()
            .filter(|(_, component)| {
                component.home == owner.cluster
                    && component
                        .problems
                        .iter()
                        .any(|problem| matches!(problem, Problem::UndefinedVariable { .. }))
            })
            .map(|(at, _)| {
                (
                    at,
                    ProviderEvidence::new(
                        AssumptionBasis::Webhook,
                        reason.clone(),
                        webhook.node.span,
                    ),
                )
            })
            .collect()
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

/// Whether a fact indicates that the resource reaches the cluster. A Flux object that nothing
/// applies is usually disabled, unless it is a source that a root can use.
fn is_evidence(fact: &BootstrapFact, item: &ResourceRef) -> bool {
    match fact.origin {
        FactOrigin::Omitted => false,
        FactOrigin::Unreached => {
            !item.is_flux()
                || matches!(item, ResourceRef::Object { kind, .. } if kind == "GitRepository")
        }
        _ => true,
    }
}

pub(crate) fn provides(fact: &BootstrapFact, item: &ResourceRef) -> bool {
    match (&fact.provides, item) {
        (Provision::Chart(name) | Provision::Bundle(name), _) => item
            .defined_group()
            .is_some_and(|group| catalog::installs_group(name, group)),
        (Provision::Object { kind, name, .. }, ResourceRef::Namespace(wanted)) => {
            kind == "Namespace" && name == wanted
        }
        (
            Provision::Object { kind, name, .. },
            ResourceRef::Crd {
                group,
                kind: wanted,
            },
        ) => {
            kind == "CustomResourceDefinition"
                && name.split_once('.').is_some_and(|(plural, defined)| {
                    group == defined
                        && plural.starts_with(wanted.to_lowercase().trim_end_matches('y'))
                })
        }
        (
            Provision::Object {
                kind,
                namespace,
                name,
            },
            ResourceRef::Object { kind: wanted, .. },
        ) => {
            let (wanted_namespace, wanted_name) = item.namespaced_name();
            kind == wanted
                && (name == wanted_name
                    || name
                        .strip_prefix('*')
                        .is_some_and(|suffix| wanted_name.ends_with(suffix)))
                && (namespace.is_empty()
                    || wanted_namespace.is_empty()
                    || namespace == wanted_namespace)
        }
        _ => false,
    }
}

fn from_fact(fact: &BootstrapFact) -> ProviderEvidence {
    let reason = match (&fact.provides, fact.origin) {
        (Provision::Chart(name), _) => eco_format!("`{name}` is installed outside Flux"),
        (Provision::Bundle(_), _) => "the project's manifests are applied outside Flux".into(),
        (_, FactOrigin::RootFile) => "applied together with the root Kustomization".into(),
        (_, FactOrigin::Unreached) => "defined in a file that Flux does not apply".into(),
        _ => "created outside Flux".into(),
    };
    ProviderEvidence {
        basis: AssumptionBasis::Bootstrap,
        reason,
        location: EvidenceLocation::Line(fact.file.clone(), fact.line),
        is_suspended: false,
        producer: None,
    }
}

/// Whether a Kyverno policy generates an object, or a custom resource writes a Secret.
fn generates(object: &Object, kind: &str, namespace: &str, name: &str) -> bool {
    let (identity, Some(spec)) = (&object.identity, object.node.get("spec")) else {
        return false;
    };
    if identity.group == "kyverno.io" {
        return list(spec, "rules")
            .filter_map(|rule| rule.get("generate"))
            .any(|rule| match rule.get("cloneList") {
                Some(clones) => list(clones, "kinds")
                    .filter_map(Node::as_str)
                    .any(|cloned| cloned.ends_with(kind)),
                None => {
                    rule.str_at(&["kind"]) == Some(kind) && rule.str_at(&["name"]) == Some(name)
                }
            });
    }
    // With the Kubernetes provider, a PushSecret copies a Secret to another namespace.
    if identity.kind == "PushSecret" {
        return kind == "Secret"
            && identity.namespace != namespace
            && list(spec, "data")
                .any(|entry| entry.str_at(&["match", "remoteRef", "remoteKey"]) == Some(name));
    }
    let outputs = ["writeConnectionSecretToRef", "writeOutputsToSecret"];
    kind == "Secret"
        && outputs
            .iter()
            .filter_map(|field| spec.get(field))
            .any(|output| {
                output.str_at(&["name"]) == Some(name)
                    && output.str_at(&["namespace"]).unwrap_or(&identity.namespace) == namespace
            })
}

fn list<'n>(node: &'n Node, key: &str) -> std::slice::Iter<'n, Node> {
    node.get(key).map_or(&[][..], Node::items).iter()
}

fn mutates_kustomizations(object: &Object) -> bool {
    let has = |rule: &Node, key, value| list(rule, key).any(|item| item.as_str() == Some(value));
    object.identity.kind == "MutatingWebhookConfiguration"
        && list(&object.node, "webhooks")
            .flat_map(|webhook| list(webhook, "rules"))
            .any(|rule| {
                has(rule, "apiGroups", "kustomize.toolkit.fluxcd.io")
                    || has(rule, "resources", "kustomizations")
            })
}
