//! Finds a provider that cannot be read and is close to a resource.

use std::cell::LazyCell;

use catalog::SOURCE_GROUP;
use catalog::internal::contains_words;
use ecow::{EcoString, eco_format};
use kubeapi::internal::words::LAYOUT_WORDS;
use model::{BootstrapFact, Component, Object, Problem, Provision, State};
use rustc_hash::FxHashSet;
use yaml::{Node, Span};

use crate::lookup::component_index::{Topic, content, prefixes, words};
use crate::lookup::linked::Linked;
use crate::needs::permitted::Names;
use crate::types::{
    AssumptionBasis, Cause, ClusterResourceRef, Event, EvidenceLocation, Import, NameKey, Need,
    Phase, ProviderEvidence, ResourceRef, component_key, has_value, resource, waits_for,
};
use crate::words::{
    BUNDLE_WORDS, GENERIC_WORDS, OPERATOR_SUFFIXES, REFERENCE_PREFIXES, REFERENCE_SUFFIXES,
};

/// A Kustomization with more children than this deploys several applications.
const MAX_CHILDREN_OF_APPLICATION: usize = 5;

impl Linked<'_> {
    /// Goes through the closed list of such providers.
    pub(crate) fn close_provider(&self, need: Need<'_>) -> Option<ProviderEvidence> {
        let as_guess = |evidence| ProviderEvidence {
            is_guess: !self.is_created_by_own_chart(need),
            ..evidence
        };

        if let Some(evidence) = need
            .imports
            .iter()
            .find_map(|import| self.created_by_person(import))
        {
            return Some(as_guess(evidence));
        }

        // A platform that is certain outranks the guesses from Git, which outrank a guessed platform.
        let platform = self.platform_provider(need);
        if platform.as_ref().is_some_and(|evidence| !evidence.is_guess) {
            return platform;
        }

        let in_git = self
            .created_by_unknown_root(need)
            .or_else(|| self.created_by_workload(need))
            .or_else(|| self.search_index().possible_creator(need.resource, true))
            .or_else(|| self.custom_resource(need).map(ProviderEvidence::of_object))
            .or_else(|| {
                Some(self.evidence_of(self.unrendered_provider(need)?, "is a likely provider"))
            });
        if let Some(evidence) = in_git {
            return Some(as_guess(evidence));
        }

        let evidence = platform
            .or_else(|| self.unbuilt_custom_resource(need))
            .or_else(|| self.suggestive_file(need))?;
        Some(evidence.guessed().weak())
    }

    fn created_by_person(&self, import: &Import) -> Option<ProviderEvidence> {
        let what = match import.cause {
            Cause::Decryption => "decryption keys",
            Cause::KubeConfig => "kubeconfigs",
            Cause::Credentials if self.objects(import).all(is_flux_object) => "credentials",
            _ => return None,
        };

        let reason = eco_format!("{what} are normally created outside Git");
        Some(AssumptionBasis::Credentials.because(reason, import.span))
    }

    fn created_by_unknown_root(&self, need: Need<'_>) -> Option<ProviderEvidence> {
        let import = need
            .imports
            .iter()
            .find(|import| self.is_left_to_root(import))?;
        let reason = "the bootstrap of this entrypoint is not in the repository";
        Some(AssumptionBasis::GuessedRoot.because(reason, import.span))
    }

    fn created_by_workload(&self, need: Need<'_>) -> Option<ProviderEvidence> {
        let operator = self.component(self.creating_workload(need, Names::Mentioned)?)?;
        let kind = need.item.kind();
        let reason = eco_format!("a workload of `{}` may create {kind}s", operator.key);
        Some(AssumptionBasis::Operator.because(reason, operator.span()))
    }

    /// Looks for an encrypted file that is named after a resource, or for a stand-in for tests.
    fn suggestive_file(&self, need: Need<'_>) -> Option<ProviderEvidence> {
        let name = need.non_flux_name()?;

        let encrypted = self
            .encrypted_files(need)
            .find(|fact| is_file_named_after(&fact.file, name));
        let (fact, reason) = if let Some(fact) = encrypted {
            (fact, "an object that is encrypted with its name may be it")
        } else {
            let stand_in = self.facts([Topic::StandIn(name.into())]).find(|fact| {
        matches!(&fact.provides, Provision::StandIn(object) if self.provides(object, need.item))
    })?;
            (
                stand_in,
                "tests have a stand-in for it, so the real one is created outside Git",
            )
        };

        Some(ProviderEvidence {
            location: EvidenceLocation::Line(fact.file.clone(), fact.line, fact.origin),
            ..AssumptionBasis::Bootstrap.because(reason, Span::NONE)
        })
    }

    /// Iterates over the objects of a resource's cluster whose kind and name are encrypted.
    pub(crate) fn encrypted_files(&self, need: Need<'_>) -> impl Iterator<Item = &BootstrapFact> {
        self.facts([Topic::Encrypted]).filter(move |fact| {
            let Provision::Encrypted(owner) = fact.provides else {
                return false;
            };
            self.world.components[owner.index()].cluster == need.cluster
        })
    }

    /// Like [`Self::custom_resource`], in the files of a suspended or failing Kustomization.
    fn unbuilt_custom_resource(&self, need: Need<'_>) -> Option<ProviderEvidence> {
        let wanted = need.non_flux_name()?;
        let tails = wanted.match_indices('-').map(|(at, _)| &wanted[at + 1..]);
        let parts = tails.chain([wanted]).flat_map(prefixes);
        let names = parts.map(|part| Topic::Name(part.into()));

        let is_owner = |fact: &&BootstrapFact| {
            matches!(content(fact), Provision::Object { kind, namespace, .. }
                if namespace == need.namespace && kind != need.item.kind() && may_have_operator(kind))
        };
        let owner = self.unbuilt_provider(need, self.facts(names).filter(is_owner))?;

        // An operator may have created it before its resource was stopped.
        Some(ProviderEvidence {
            is_stopped: false,
            ..self.evidence_of(owner, "has a resource that it is named after")
        })
    }

    /// Describes a component whose objects are not all known as the provider of a resource.
    pub(crate) fn evidence_of(&self, at: usize, claim: &str) -> ProviderEvidence {
        let component = &self.world.components[at];
        let stopped = component
            .suspended
            .then_some("is suspended")
            .or_else(|| self.fails_to_build(at).then_some("fails to build"));
        let state = stopped.unwrap_or("is not fully rendered");
        let reason = eco_format!("`{}` {claim}, but {state}", component.key);

        ProviderEvidence {
            is_stopped: stopped.is_some(),
            producer: Some(at),
            ..AssumptionBasis::Unrendered.because(reason, component.span())
        }
    }

    /// Whether an import is the namespace, source or variables of a Kustomization in a guessed
    /// entrypoint.
    fn is_left_to_root(&self, import: &Import) -> bool {
        let component = &self.world.components[import.component];
        let namespace = component.key.namespace.as_str();
        // Kustomizations in a namespace that Git does not create belong to an unknown platform.
        let home = ClusterResourceRef::namespace(&component.home, namespace);
        let is_on_platform = namespace != "flux-system"
            && self.exports.producers(&home).is_empty()
            && !kubeapi::BUILTIN_NAMESPACES.contains(&namespace);

        let is_beside_flux = |object: &Object| match object.identity.kind.as_str() {
            "Kustomization" => self.is_root(import.component),
            // A release that targets another namespace is defined next to Flux's own objects.
            "HelmRelease" => object
                .node
                .str_at(&["spec", "targetNamespace"])
                .is_some_and(|target| object.identity.namespace != target),
            _ => false,
        };

        // A configured entrypoint uses `externals` instead, which cannot declare Flux objects.
        let is_declarable = !(self.config.entrypoints.is_empty()
            || (is_on_platform && import.place.item.is_flux()));
        let is_top_level = !component.key.kind.installs_chart()
            && component.parents.iter().all(|parent| self.is_root(*parent));
        if !self.world.guessed || is_declarable || !is_top_level {
            return false;
        }

        match import.cause {
            Cause::Namespace => self.objects(import).any(is_beside_flux),
            Cause::Source | Cause::Substitute | Cause::ServiceAccount => true,
            // The real root is in that namespace, under an unknown name.
            Cause::DependsOn { .. } => is_on_platform && !self.given.has_bootstrap(&home),
            _ => false,
        }
    }

    /// Operators name the objects that they create after the custom resource, or as it specifies.
    fn custom_resource(&self, need: Need<'_>) -> Option<&Object> {
        let (kind, name) = (need.item.kind(), need.non_flux_name()?);
        let key = NameKey::new(need.cluster, need.namespace);
        let candidates = self.search_index().undescribed.get(&key)?.iter();
        let readers: FxHashSet<_> = need.readers().collect();

        let others = candidates.filter(|id| !readers.contains(id));
        others
            .filter_map(|id| self.world.object(*id))
            .find(|object| {
                let identity = &object.identity;
                identity.kind != kind
                    && (identity.kind != "Gateway" || kind == "Service" && identity.name != name)
                    && (contains_words(name, &identity.name)
                        || object
                            .node
                            .get("spec")
                            .is_some_and(|spec| has_value(spec, name)))
            })
    }

    /// Looks for a chart, source or base that is unavailable and could create the resource in time.
    pub(crate) fn unrendered_provider(&self, need: Need<'_>) -> Option<usize> {
        let candidates = self
            .component_index()
            .incomplete(need.cluster)
            .iter()
            .copied();
        let possible = candidates.filter(|at| {
            (self.is_near(*at, need) || self.defines_in_values(*at, need))
                && self.is_in_time(*at, need)
        });

        // Prefer a component that runs, and then one whose name fits.
        let best = possible.min_by_key(|at| {
            let candidate = &self.world.components[*at];
            (candidate.suspended, !self.is_related(candidate, need.item))
        });
        if best.is_some() {
            return best;
        }

        // A Kustomization that is not built may contain a release that the resource is named after.
        let name = need.non_flux_name()?;
        let topics = words(name).map(|word| Topic::Chart(word.into()));
        let charts = self.facts(topics).filter(
            |fact| matches!(content(fact), Provision::Chart(chart) if contains_words(name, chart)),
        );
        self.unbuilt_provider(need, charts)
    }

    /// Whether the names or the namespace of an incomplete component suggest a resource.
    fn is_near(&self, at: usize, need: Need<'_>) -> bool {
        // Installation manifests usually include their namespace.
        let has_missing_base = missing_bases(&self.world.components[at]).next().is_some();
        let is_own_namespace = has_missing_base
            && need.imports.iter().any(|import| {
                import.component == at
                    && import.cause == Cause::Namespace
                    && !self.objects(import).any(is_flux_object)
            });

        let first_import = need.imports.first();
        (is_own_namespace || self.could_create(at, need.item))
            && !first_import.is_some_and(|import| self.is_bystander(at, import))
    }

    /// Whether the values of an unavailable chart define a cluster-wide object, such as a class.
    fn defines_in_values(&self, at: usize, need: Need<'_>) -> bool {
        need.namespace.is_empty()
            && need.non_flux_name().is_some()
            && matches!(self.world.components[at].state, State::Opaque(_))
            && self
                .values(at)
                .is_some_and(|values| defines(values, need.name))
    }

    /// Whether a component can be applied before all consumers need it. A late installer of a
    /// CRD is reported as a likely deadlock instead.
    pub(crate) fn is_in_time(&self, at: usize, need: Need<'_>) -> bool {
        let before = LazyCell::new(|| self.events_before(at));

        // What the bootstrap applies beside a root does not wait for that root.
        let is_bootstrapped = || {
            let candidate = &self.world.components[at];
            let own = ClusterResourceRef::of_component(candidate);
            !candidate.key.kind.installs_chart()
                && self.bootstrap_evidence(Need::new(&own, &[])).is_some()
        };

        need.imports.iter().all(|import| {
            import.cause == Cause::CustomResource
                || !before.contains(&import.event())
                || self.is_root(import.component) && import.component != at && is_bootstrapped()
                || self.can_be_met_later(import)
        })
    }

    /// Whether the target of a reference may follow its component, as a route's Service often does.
    fn can_be_met_later(&self, import: &Import) -> bool {
        let component = &self.world.components[import.component];
        let needs_it_now = |object: &Object| {
            let manifest = resource(object);
            catalog::pods::template(manifest).is_some()
                || waits_for(component, object)
                    && self.exports.catalog.is_unhealthy_until_reconciled(manifest)
        };
        matches!(import.cause, Cause::Reference(_)) && !self.objects(import).any(needs_it_now)
    }

    /// Whether an unavailable chart has only a namespace in common with a rendered release that
    /// refers to an object. Charts name their objects after the release.
    fn is_bystander(&self, at: usize, import: &Import) -> bool {
        let components = &self.world.components;
        let candidate = &components[at];
        let (namespace, name) = import.place.item.namespaced_name();

        let shares_only_namespace = matches!(import.cause, Cause::Reference(_))
            && candidate.key.kind.installs_chart()
            && !namespace.is_empty()
            && import.place.item.kind() != "Gateway"
            && !self.names(candidate).any(|own| shares_word(name, own));
        if !shares_only_namespace {
            return false;
        }

        // The releases of one small Kustomization are parts of one application.
        let deploys_candidate = |parent: &usize| {
            candidate.parents.contains(parent)
                && self.children[*parent].len() <= MAX_CHILDREN_OF_APPLICATION
        };
        let is_rendered_release =
            |at: &usize| components[*at].key.kind.installs_chart() && components[*at].is_rendered();

        let consumer = import.component;
        if is_rendered_release(&consumer) {
            !components[consumer].parents.iter().any(deploys_candidate)
        } else {
            !deploys_candidate(&consumer) && self.children[consumer].iter().any(is_rendered_release)
        }
    }

    /// Whether the part of a component that cannot be read plausibly includes a resource.
    pub(crate) fn could_create(&self, at: usize, item: &ResourceRef) -> bool {
        let component = &self.world.components[at];
        let (namespace, name) = item.namespaced_name();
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
            _ if has_missing_base && item.is_flux() => missing_bases(component).any(|url| {
                words(name).all(|word| has_word(url, word))
                    || !is_bundle(url) && shares_word(name, url)
            }),
            // Its files are known, and provide only what they mention.
            State::Failed(_) if !has_missing_base && component.resource_set().is_none() => false,
            State::Opaque(_) if self.component_index().unbuilt.contains(&at) => false,
            _ => {
                template_could_create(component, item)
                    || !item.is_flux() && template_installs_into(component, namespace)
                    || self.is_related(component, item)
                    || !item.is_flux() && target.is_some_and(is_target)
            }
        }
    }

    /// Whether the names of a component suggest that it concerns a resource.
    pub(crate) fn is_related(&self, component: &Component, item: &ResourceRef) -> bool {
        let names = || self.names(component);
        if let Some(group) = item.defined_group() {
            let installs = |name| self.exports.catalog.installs_group(name, group);
            return names().any(|name| installs(name) || is_named_after(name, item));
        }

        let (namespace, name) = item.namespaced_name();
        // Siblings such as `core-dns` and `core-storage` only share a naming convention.
        let is_sibling = component_key(item).is_some()
            && !distinctive(name).all(|word| names().any(|own| has_word(own, word)))
            && !distinctive(&component.key.name).all(|word| has_word(name, word));
        let is_shared =
            |own| shares_word(name, own) || !item.is_flux() && shares_word(namespace, own);
        !is_sibling && names().any(is_shared)
    }

    /// Whether a component is named as the project of a CRD, and not only after its vendor:
    /// `acme-operator` and `acme-dns` are for `dns.acme.io`, but `acme-build-agent` is not.
    pub(crate) fn is_named_as_installer(&self, at: usize, item: &ResourceRef) -> bool {
        let ResourceRef::Crd { group, kind } = item else {
            return false;
        };
        let vendor = group.rsplit('.').nth(1).unwrap_or_default();
        let names_api = |word: &str| has_word(group, word) || kind.eq_ignore_ascii_case(word);
        // A project may be named after its kind instead, as `sealed-secrets` is.
        let spells_kind = |name: &str| {
            let name = name.replace('-', "");
            let rest = name.strip_prefix(&kind.to_ascii_lowercase()[..]);
            rest.is_some_and(|rest| distinctive(rest.trim_start_matches('s')).next().is_none())
        };

        let names = self.names(&self.world.components[at]);
        names.flat_map(|name| name.split('/')).any(|name| {
            let mut others = distinctive(name)
                .filter(|word| !has_word(vendor, word))
                .peekable();
            spells_kind(name)
                || contains_words(name, vendor)
                    && (others.peek().is_none() || others.any(names_api))
        })
    }

    /// Returns the names of a component, its chart or path, its source and its unavailable bases.
    pub(crate) fn names<'s>(&'s self, component: &'s Component) -> impl Iterator<Item = &'s str> {
        let own = [
            Some(&component.key.name),
            component.chart(),
            component.path(),
        ];
        own.into_iter()
            .flatten()
            .map(EcoString::as_str)
            .chain(missing_bases(component))
            .chain(self.artifact_name(component))
    }

    /// Returns the last segment of the source's URL, unless the source serves unrelated content.
    fn artifact_name(&self, component: &Component) -> Option<&str> {
        let source = component.spec.source().filter(|source| {
            source.kind != "HelmRepository"
                && component.source != self.component(0).and_then(|root| root.source.clone())
        })?;

        let item = ResourceRef::referenced(SOURCE_GROUP, source);
        let resource = ClusterResourceRef::new(&component.home, item);
        let object = self.exported(self.exports.producers(&resource).first()?)?;
        let url = object.node.str_at(&["spec", "url"])?;
        url.trim_end_matches('/').rsplit('/').next()
    }

    /// Returns the events that the repository orders before the apply of a component.
    pub(crate) fn events_before(&self, component: usize) -> FxHashSet<&Event> {
        let (graph, mut before) = (&self.graph, FxHashSet::default());
        let mut stack = Vec::from_iter(graph.find(&Event::Component(component, Phase::Applied)));

        while let Some(event) = stack.pop() {
            for edge in graph
                .needs_of(event)
                .iter()
                .filter_map(|edge| graph.get(*edge))
            {
                // With several producers, none of them is certain to come first.
                if let [only] = edge.producers.as_slice()
                    && edge.reason.why.is_declared()
                    && graph.key(only.event).is_some_and(|key| before.insert(key))
                {
                    stack.push(only.event);
                }
            }
        }
        before
    }
}

fn is_file_named_after(path: &str, name: &str) -> bool {
    let file = path.rsplit('/').next().unwrap_or_default();
    let stem = file.split('.').next().unwrap_or_default();

    // Most encrypted files have "secret" in their name.
    stem == name
        || distinctive(name).any(|word| !word.starts_with("secret") && has_word(stem, word))
}

/// Whether a key of Helm values refers to an object that the chart does not create.
pub(crate) fn is_reference_key(key: &str) -> bool {
    REFERENCE_PREFIXES.matches(key) || REFERENCE_SUFFIXES.matches(key)
}

/// Whether a mapping at any depth has a `name`, and is not a reference.
fn defines(values: &Node, name: &str) -> bool {
    let entries = values.entries().iter();
    let entries = entries.filter(|entry| !entry.key.as_str().is_some_and(is_reference_key));
    let mut children = entries.map(|entry| &entry.value).chain(values.items());
    values.str_at(&["name"]) == Some(name) || children.any(|child| defines(child, name))
}

/// Whether a name or URL spells a CRD's group with dashes, as `aad-pod-identity` does, or is that of
/// the kind's operator.
fn is_named_after(name: &str, item: &ResourceRef) -> bool {
    let ResourceRef::Crd { group, kind } = item else {
        return false;
    };

    let (label, kind) = (words(group).next().unwrap_or_default(), kind.to_lowercase());
    let spells_group = |segment: &str| segment.contains('-') && segment.replace('-', "") == label;
    let is_operator = |segment: &str| {
        let rest = segment.strip_prefix(kind.as_str());
        rest.is_some_and(|rest| OPERATOR_SUFFIXES.matches(rest))
    };

    name.split('/')
        .any(|segment| spells_group(segment) || is_operator(segment))
}

/// Whether a kind of an unknown group may be one for which a controller creates objects.
fn may_have_operator(kind: &str) -> bool {
    let groups = [
        "",
        "apps",
        "batch",
        "networking.k8s.io",
        "rbac.authorization.k8s.io",
    ];
    let is_built_in = groups
        .iter()
        .any(|group| kubeapi::scope(group, kind).is_some());
    !is_built_in && kind != "Kustomization" && !kind.ends_with("Repository")
}

fn is_flux_object(object: &Object) -> bool {
    kubeapi::is_flux(&object.identity.group)
}

fn distinctive(name: &str) -> impl Iterator<Item = &str> {
    words(name).filter(|word| {
        word.len() > 2 && !LAYOUT_WORDS.matches(word) && !GENERIC_WORDS.matches(word)
    })
}

pub(crate) fn has_word(text: &str, word: &str) -> bool {
    words(text).any(|own| own == word)
}

/// Whether a distinctive word of `name` occurs in `text`.
pub(crate) fn shares_word(name: &str, text: &str) -> bool {
    distinctive(name).any(|word| has_word(text, word))
}

fn is_bundle(name: &str) -> bool {
    words(name).any(|word| BUNDLE_WORDS.matches(word))
}

/// Returns the URLs of the remote bases that could not be fetched.
pub(crate) fn missing_bases(component: &Component) -> impl Iterator<Item = &str> {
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
pub(crate) fn template_could_create(component: &Component, item: &ResourceRef) -> bool {
    let (ResourceRef::Object { kind, name, .. }, Some(_), Some(spec)) =
        (item, component.resource_set(), component.field(&["spec"]))
    else {
        return false;
    };

    let text = yaml::emit_v2(spec);
    text.contains(&format!("kind: {kind}"))
        && template_values(&text, "name: ").any(|pattern| may_expand_to(pattern, name))
}

/// Whether the templates of an unrendered ResourceSet have a HelmRelease for a namespace.
fn template_installs_into(component: &Component, namespace: &str) -> bool {
    if component.resource_set().is_none() {
        return false;
    }

    let listed = component
        .field(&["spec", "resources"])
        .into_iter()
        .flat_map(Node::items);
    let template = component
        .field(&["spec", "resourcesTemplate"])
        .and_then(Node::as_str);
    let written = template.into_iter().flat_map(|text| text.split("\n---"));
    let mut documents = listed.map(yaml::emit_v2).chain(written.map(String::from));

    documents.any(|text| {
        let (_, metadata) = text.split_once("metadata:").unwrap_or_default();
        let target = template_values(&text, "targetNamespace: ")
            .chain(template_values(metadata, "namespace: "))
            .next();

        // A namespace that is only an expression suggests none in particular.
        text.contains("kind: HelmRelease")
            && target.is_some_and(|it| may_expand_to(it, namespace) && !may_expand_to(it, ""))
    })
}

/// Iterates over the values after a key. A template is not valid YAML, and has mappings in block or
/// flow style.
fn template_values<'a>(text: &'a str, key: &'a str) -> impl Iterator<Item = &'a str> {
    text.split(['\n', '{', '}', ','])
        .filter_map(move |field| field.trim().strip_prefix(key))
        .map(|value| value.trim_matches(['"', '\'']))
}

fn may_expand_to(pattern: &str, name: &str) -> bool {
    let Some((prefix, _)) = pattern.split_once("<<") else {
        return name == pattern;
    };
    let suffix = pattern.rsplit_once(">>").map_or("", |(_, suffix)| suffix);
    name.starts_with(prefix) && name.ends_with(suffix)
}
