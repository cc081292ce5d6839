//! The kinds of components and the properties that all components of a kind share.

/// The kind of the object that defines a component.
///
/// Prefer its methods, and those of [`Component`](crate::Component), to matching on the variants.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum ComponentKind {
    /// `kustomize.toolkit.fluxcd.io` Kustomization.
    Kustomization,
    /// `helm.toolkit.fluxcd.io` HelmRelease.
    HelmRelease,
    /// `fluxcd.controlplane.io` ResourceSet, of the Flux Operator.
    ResourceSet,
}

struct Properties {
    name: &'static str,
    group: &'static str,
    controller: &'static str,
    renderer: &'static str,
    applies_in_stages: bool,
    installs_chart: bool,
    sorts_by_dependencies: bool,
}

impl ComponentKind {
    /// All kinds, in the order in which reports list them.
    pub const ALL: &[ComponentKind] = &[Self::Kustomization, Self::HelmRelease, Self::ResourceSet];

    fn properties(self) -> &'static Properties {
        match self {
            Self::Kustomization => &Properties {
                name: "Kustomization",
                group: "kustomize.toolkit.fluxcd.io",
                controller: "kustomize-controller",
                renderer: "kustomize",
                applies_in_stages: true,
                installs_chart: false,
                sorts_by_dependencies: true,
            },
            Self::HelmRelease => &Properties {
                name: "HelmRelease",
                group: "helm.toolkit.fluxcd.io",
                controller: "helm-controller",
                renderer: "helm",
                applies_in_stages: false,
                installs_chart: true,
                sorts_by_dependencies: false,
            },
            Self::ResourceSet => &Properties {
                name: "ResourceSet",
                group: "fluxcd.controlplane.io",
                controller: "flux-operator",
                renderer: "template",
                applies_in_stages: true,
                installs_chart: false,
                sorts_by_dependencies: false,
            },
        }
    }

    /// Looks up a kind by its [name](Self::name).
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|kind| kind.name() == name)
    }

    /// Looks up a kind by its API group and name.
    pub fn from_group_kind(group: &str, name: &str) -> Option<Self> {
        Self::from_name(name).filter(|kind| kind.group() == group)
    }

    /// Returns the Kubernetes kind, which is also the noun used in messages.
    pub fn name(self) -> &'static str {
        self.properties().name
    }

    /// Returns the API group.
    pub fn group(self) -> &'static str {
        self.properties().group
    }

    /// Returns the name of the controller that reconciles this kind.
    pub fn controller(self) -> &'static str {
        self.properties().controller
    }

    /// Returns `kustomize` or `helm`, as under `controllers.concurrent`, or `template`.
    pub fn renderer(self) -> &'static str {
        self.properties().renderer
    }

    /// Whether the controller applies CRDs and namespaces, then classes, then all other objects,
    /// and waits for each stage.
    pub fn applies_in_stages(self) -> bool {
        self.properties().applies_in_stages
    }

    /// Whether the objects are installed as a Helm release: `crds/` and pre-install hooks first,
    /// then all templates in one step. An unchanged release is not applied again.
    pub fn installs_chart(self) -> bool {
        self.properties().installs_chart
    }

    /// Whether the controller sorts the consumers of a source by `dependsOn` when the source has a
    /// new artifact. If they form a cycle, it triggers none of them.
    pub fn sorts_by_dependencies(self) -> bool {
        self.properties().sorts_by_dependencies
    }
}

impl std::fmt::Display for ComponentKind {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.name())
    }
}
