//! What distributions, clouds and network plugins put into a cluster before Flux starts.

use config::internal::Many;

use crate::catalog::Catalog;
use crate::format::{Installation, Platform, Provided};
use crate::installers::is_in_domain;
use crate::preexisting::matches_pattern;

/// A resource that a platform may provide.
#[derive(Clone, Copy, Debug)]
pub enum Sought<'a> {
    /// A CRD, by its group and kind. The kind is empty if it is not known.
    Crd(&'a str, &'a str),
    /// An object.
    Object {
        /// API group; empty for the core group.
        group: &'a str,
        /// Kind.
        kind: &'a str,
        /// Namespace; empty for a cluster-scoped object.
        namespace: &'a str,
        /// Name.
        name: &'a str,
    },
}

/// How closely a resource is tied to a platform.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tier {
    /// It is specific to the platform, so needing it suggests the platform.
    Own,
    /// The platform includes it, and so do other installations.
    Bundled,
    /// The platform can install it, and so can other installations.
    AddOn,
}

/// A platform's statement that it provides a resource.
#[derive(Clone, Copy, Debug)]
pub struct Offer<'a> {
    /// The name of the platform.
    pub platform: &'a str,
    /// How closely the resource is tied to it.
    pub tier: Tier,
    /// The name by which the platform's configuration disables the resource.
    pub component: Option<&'a str>,
    /// For a CRD, the known kinds of its group. A platform can have further ones.
    pub kinds: &'a [String],
}

impl Platform {
    /// Converts an item of `installs` with `platform: true`.
    pub(crate) fn of(installation: &Installation) -> Option<Platform> {
        installation.platform.then(|| Platform {
            name: "the platform".into(),
            provides: vec![Provided {
                groups: Many(installation.groups.to_vec()),
                ..Provided::default()
            }],
            is_declared: true,
            ..Platform::default()
        })
    }

    pub(crate) fn items(&self) -> impl Iterator<Item = (Tier, &Provided)> {
        let tiers = [
            (Tier::Own, &self.provides),
            (Tier::Bundled, &self.bundles),
            (Tier::AddOn, &self.add_ons),
        ];
        tiers
            .into_iter()
            .flat_map(|(tier, items)| items.iter().map(move |item| (tier, item)))
    }
}

impl Provided {
    fn includes(&self, sought: Sought<'_>) -> bool {
        match sought {
            Sought::Crd(group, _) => self.groups.iter().any(|own| is_in_domain(group, &own.0)),
            Sought::Object {
                group,
                kind,
                namespace,
                name,
            } => {
                self.kind
                    .is_some_and(|own| (own.0.kind, own.0.group) == (kind, group))
                    && self
                        .namespace
                        .as_ref()
                        .is_none_or(|own| matches_pattern(own, namespace))
                    && self.names.iter().any(|own| matches_pattern(own, name))
            }
        }
    }
}

impl Catalog {
    pub(crate) fn platforms(&self) -> impl Iterator<Item = &Platform> {
        self.layers().flat_map(|layer| &layer.platforms)
    }

    /// Returns the platforms that may provide a resource.
    pub fn offers(&self, sought: Sought<'_>) -> Vec<Offer<'_>> {
        let mut offers = Vec::new();
        for platform in self.platforms() {
            for (tier, item) in platform.items().filter(|(_, item)| item.includes(sought)) {
                offers.push(Offer {
                    platform: &platform.name,
                    tier,
                    component: item.component.as_deref(),
                    kinds: &item.kinds,
                });
            }
        }
        offers
    }

    /// Whether a group belongs to a network plugin or distribution, which a cluster has before Flux.
    pub fn is_platform_group(&self, group: &str) -> bool {
        let offers = self.offers(Sought::Crd(group, ""));
        offers.iter().any(|offer| offer.tier == Tier::Own)
    }

    /// Returns the kinds that platforms are known to have in a group.
    pub fn platform_kinds(&self, group: &str) -> Vec<&str> {
        let offers = self.offers(Sought::Crd(group, ""));
        let kinds = offers.into_iter().flat_map(|offer| offer.kinds);
        kinds.map(String::as_str).collect()
    }

    /// Iterates over the names of a kind that platforms create, except in only some namespaces.
    pub(crate) fn platform_names(&self, kind: &str) -> impl Iterator<Item = &str> {
        self.platforms()
            .flat_map(|platform| &platform.provides)
            .filter(move |item| item.kind.is_some_and(|own| own.0.kind == kind))
            .filter(|item| item.namespace.is_none())
            .flat_map(|item| item.names.iter().map(String::as_str))
    }

    /// Iterates over the strings that show a platform in a file, each with the platform's name.
    pub fn platform_markers(&self) -> impl Iterator<Item = (&str, &str)> {
        self.platforms().flat_map(|platform| {
            let markers = platform.files.iter();
            markers.map(|marker| (marker.as_str(), platform.name.as_str()))
        })
    }

    /// Iterates over the names by which platforms disable their components.
    pub fn platform_components(&self) -> impl Iterator<Item = &str> {
        let items = self.platforms().flat_map(Platform::items);
        items.filter_map(|(_, item)| item.component.as_deref())
    }

    /// Iterates over the prefixes of the labels, annotations and provisioners that show a platform,
    /// each with the platform's name.
    pub fn platform_labels(&self) -> impl Iterator<Item = (&str, &str)> {
        self.platforms().flat_map(|platform| {
            let labels = platform.labels.iter();
            labels.map(|label| (label.as_str(), platform.name.as_str()))
        })
    }

    /// Whether the repository's own files state that its clusters have a platform.
    pub fn declares_platform(&self, name: &str) -> bool {
        self.platforms()
            .any(|platform| platform.is_declared && platform.name.eq_ignore_ascii_case(name))
    }
}
