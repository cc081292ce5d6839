//! Decides whether the absence of a resource is proven.
//!
//! It is if the root is declared, and nothing that cannot be read may provide the resource. This
//! is wider than a likely provider: it lowers an error to a warning, and assumes nothing.

use ecow::EcoString;
use model::{BootstrapFact, Component, ComponentKind, Provision, Spec, State};

use crate::lookup::component_index::words;
use crate::lookup::linked::Linked;
use crate::needs::close_provider::{has_word, missing_bases, shares_word, template_could_create};
use crate::needs::permitted::Names;
use crate::types::{
    Cause, ClusterResourceRef, Doubt, Need, Phase, ResourceRef, component_key, has_value,
};
use crate::words::LAYER_WORDS;

impl Linked<'_> {
    /// Returns the first reason why a resource may exist although nothing rendered provides it.
    /// `is_in_outside_namespace` is set if something other than Git creates its namespace.
    pub(crate) fn doubt(&self, need: Need<'_>, is_in_outside_namespace: bool) -> Option<Doubt> {
        if self.config.strict {
            return None;
        }
        if self.is_root_guessed() {
            return Some(Doubt::GuessedRoot);
        }

        // `dependsOn` cannot refer to a HelmRelease, which explains the absence well enough.
        if self.names_release(need) {
            return None;
        }

        if let Some(at) = self.unavailable_provider(need) {
            return Some(Doubt::Unavailable(at));
        }
        if self.search_index().may_expand_to(need.resource) {
            return Some(Doubt::UnknownName);
        }

        // SOPS is used for little else than Secrets.
        let is_suggested = |fact: &&BootstrapFact| {
            need.item.kind() == "Secret" || has_word(&fact.file, &need.item.kind().to_lowercase())
        };
        if let Some(fact) = self.encrypted_files(need).find(is_suggested) {
            return Some(Doubt::Encrypted(fact.file.clone()));
        }
        if let Some(at) = self.creating_workload(need, Names::Mentioned) {
            return Some(Doubt::Workload(at));
        }

        // The remaining doubts suspect something outside Git. That rarely creates Flux objects, and
        // a user who lists one object of a kind under `externals` is taken to list them all.
        if need.item.is_flux() || self.given.lists_kind(need.item) {
            return None;
        }
        if is_in_outside_namespace {
            return Some(Doubt::OutsideNamespace);
        }

        let is_unmanaged = !self.search_index().manages(need.resource);
        (is_unmanaged && self.lacks_crd(need)).then_some(Doubt::OutsideOperator)
    }

    /// Looks for a Kustomization that no build lists, and whose directory has the omitted `file`.
    /// Once it is applied by hand, it keeps reconciling.
    pub(crate) fn unlisted_applier(&self, need: Need<'_>, file: &str) -> Option<Doubt> {
        // A reference to a Flux object that is left out usually points at a disabled application.
        if self.config.strict || need.item.is_flux() {
            return None;
        }

        self.world.bootstrap_facts.iter().find_map(|fact| {
            let Provision::UnlistedKustomization(directory) = &fact.provides else {
                return None;
            };
            let is_inside = file.strip_prefix(directory.as_str())?.starts_with('/');

            // A directory that a known component builds evidently leaves the file out.
            let mut paths = self.world.components.iter().filter_map(Component::path);
            let is_same =
                |path: &EcoString| directory == path.trim_start_matches("./").trim_matches('/');
            (is_inside && !paths.any(is_same)).then(|| Doubt::AppliedByHand(fact.file.clone()))
        })
    }

    /// Whether a missing Kustomization has the name of a HelmRelease beside it.
    fn names_release(&self, need: Need<'_>) -> bool {
        let key = component_key(need.item).filter(|key| key.kind == ComponentKind::Kustomization);
        key.is_some_and(|mut key| {
            key.kind = ComponentKind::HelmRelease;
            self.with_key(&key).next().is_some()
        })
    }

    /// Whether only pods read a Secret or ConfigMap, which people often create by hand.
    pub(crate) fn may_be_hand_made(&self, need: Need<'_>) -> bool {
        let kind = need.item.kind();
        if self.config.strict || !matches!(kind, "Secret" | "ConfigMap") {
            return false;
        }

        // A list of such objects shows that the user declares them.
        let externals = &self.config.externals;
        let is_listed = externals.objects.iter().any(|entry| entry.kind == kind)
            || (kind == "Secret" && !externals.secrets.is_empty());

        // A cluster file imports everything from outside explicitly.
        let mut facts = self.world.bootstrap_facts.iter();
        if is_listed || facts.any(|fact| fact.provides == Provision::Imports) {
            return false;
        }

        self.checked_imports(need)
            .all(|import| matches!(import.cause, Cause::Reference(_)))
            && !self.has_unread_generated_sibling(need)
    }

    /// Whether a consumer's build generates an object of that kind which nothing reads. kustomize
    /// adds the hash to a reference only if the names agree.
    fn has_unread_generated_sibling(&self, need: Need<'_>) -> bool {
        let mut builds = Vec::new();
        for import in need.imports {
            builds.push(import.component);

            // The generators for a release are in the Kustomization that applies it.
            let consumer = &self.world.components[import.component];
            if consumer.key.kind.installs_chart() {
                builds.extend(&consumer.parents);
            }
        }

        let objects = builds
            .iter()
            .flat_map(|at| self.world.components[*at].objects());
        let mut generated = objects.map(|object| &object.identity).filter(|identity| {
            identity.kind == need.item.kind()
                && identity.namespace == need.namespace
                && model::internal::without_hash(&identity.name).is_some()
        });
        generated.any(|identity| {
            let resource = ClusterResourceRef::new(need.cluster, ResourceRef::of(identity));
            !self.search_index().imported.contains(&resource)
        })
    }

    /// Whether an object is a custom resource whose CRD nothing in Git installs.
    pub(crate) fn lacks_crd(&self, need: Need<'_>) -> bool {
        let ResourceRef::Object { group, kind, .. } = need.item.clone() else {
            return false;
        };

        let crd = ClusterResourceRef::new(need.cluster, ResourceRef::Crd { group, kind });
        !self.given.has_bootstrap(&crd)
            && self.exports.producers(&crd).is_empty()
            && self.unrendered_provider(Need::new(&crd, &[])).is_none()
    }

    /// Returns a component that cannot be read, and that may create a resource in time.
    pub(crate) fn unavailable_provider(&self, need: Need<'_>) -> Option<usize> {
        self.unavailable_providers(need).next()
    }

    /// Iterates over all components that [`Self::unavailable_provider`] could return.
    pub(crate) fn unavailable_providers(&self, need: Need<'_>) -> impl Iterator<Item = usize> {
        let candidates = self.component_index().incomplete(need.cluster).iter();
        candidates.copied().filter(move |candidate| {
            // A component cannot create what it needs in order to start.
            let needs_it_to_start = need.imports.iter().any(|import| {
                import.component == *candidate
                    && (import.phase == Phase::Start || import.cause == Cause::ServiceAccount)
            });

            !needs_it_to_start
                && self.may_provide(*candidate, need)
                && self.is_in_time(*candidate, need)
        })
    }

    /// Whether the unknown part of a component may contain a resource.
    fn may_provide(&self, at: usize, need: Need<'_>) -> bool {
        let component = &self.world.components[at];
        if missing_bases(component).next().is_some() {
            return base_may_provide(component, need);
        }

        // A component that fails, or whose source is not defined, has an error of its own.
        if !matches!(component.state, State::Opaque(_) | State::Partial(..)) {
            return false;
        }

        let has_source = component.source.is_some();
        match &component.spec {
            Spec::Kustomization(_) => has_source && self.kustomization_may_provide(at, need),
            Spec::HelmRelease(_) => has_source && self.release_may_provide(at, need),
            Spec::ResourceSet(_) => templates_may_provide(component, need),
        }
    }

    fn kustomization_may_provide(&self, at: usize, need: Need<'_>) -> bool {
        // Its files are known, and provide only what they mention.
        if self.component_index().unbuilt.contains(&at) {
            return false;
        }

        let Some(target) = self.world.components[at].namespace_override() else {
            return !need.item.is_flux() || self.may_define_flux_object(at, need);
        };
        need.namespace.is_empty() || need.namespace == target || yaml::unknown::contains(target)
    }

    /// Whether anything connects an unavailable Kustomization with a missing Flux object. Most
    /// such sources have the manifests of one application, and no Flux objects.
    fn may_define_flux_object(&self, at: usize, need: Need<'_>) -> bool {
        let (root, candidate) = (&self.world.components[0], &self.world.components[at]);
        let is_suggestive = |name: &str| {
            shares_word(need.name, name)
                || shares_word(need.namespace, name)
                || words(name).any(|word| LAYER_WORDS.matches(word))
                || yaml::unknown::contains(name)
        };
        if candidate.source == root.source || self.names(candidate).any(is_suggestive) {
            return true;
        }

        // A tenant's repository fills the tenant's namespace.
        if candidate.key.namespace == need.namespace && root.key.namespace != need.namespace {
            return true;
        }

        // An artifact may be pushed from a directory of this repository.
        let path = candidate
            .path()
            .map_or("", |path| path.trim_matches(['.', '/']));
        if !path.is_empty() && self.definitions(need.item).any(|it| it.file.contains(path)) {
            return true;
        }

        // A consumer that waits for it expects something from it.
        need.imports.iter().any(|import| {
            let before = self.events_before(import.component);
            import.component == at || before.iter().any(|event| event.owner() == Some(at))
        })
    }

    fn release_may_provide(&self, at: usize, need: Need<'_>) -> bool {
        let release = &self.world.components[at];

        // A chart that is rendered without some values shows what kind of chart it is.
        if need.item.is_flux() && !matches!(release.state, State::Opaque(_)) {
            return false;
        }

        // Few charts contain Flux objects, so a shared namespace is not enough for those.
        let is_layer = |name: &str| words(name).any(|word| LAYER_WORDS.matches(word));
        if need.item.is_flux()
            && !self.chart_suggests(at, need)
            && !self.names(release).any(is_layer)
        {
            return false;
        }

        if need.item.defined_group().is_some() {
            return self.is_related(release, need.item);
        }

        release
            .default_namespace()
            .is_some_and(|target| target == need.namespace)
            || self
                .values(at)
                .is_some_and(|values| has_value(values, need.name))
    }
}

/// Whether a remote base may contain a resource: a CRD, or an object in a namespace that its URL or
/// its kustomization names.
fn base_may_provide(component: &Component, need: Need<'_>) -> bool {
    if need.item.defined_group().is_some() {
        return true;
    }

    let namespace = match need.item {
        ResourceRef::Namespace(name) => name.as_str(),
        _ => need.namespace,
    };

    // The `namespace` of a kustomization file shows in the objects that it did render.
    let rendered: Vec<&EcoString> = component
        .objects()
        .iter()
        .map(|object| &object.identity.namespace)
        .filter(|own| !own.is_empty())
        .collect();
    let is_common = !rendered.is_empty() && rendered.iter().all(|own| *own == namespace);

    is_common
        || component
            .namespace_override()
            .is_some_and(|target| target == namespace)
        || missing_bases(component).any(|url| shares_word(namespace, url))
}

/// Whether any branch of the templates of a ResourceSet has a resource, or a component that could
/// create it.
fn templates_may_provide(component: &Component, need: Need<'_>) -> bool {
    // The components of previews and tenants apply applications, not further Flux objects.
    if need.item.is_flux() {
        return template_could_create(component, need.item);
    }

    let text = component.field(&["spec"]).map(yaml::emit_v2);
    let text = text.unwrap_or_default();
    let kinds = [need.item.kind(), "Kustomization", "HelmRelease"];
    kinds.iter().any(|kind| has_word(&text, kind))
}
