//! Reduces the report on a fleet to one of its tenants.

use model::ComponentKey;

use super::{Entrypoint, Finding, Notice, Report};
use crate::MapPath;

/// The part of a fleet that belongs to a tenant.
pub struct TenantScope<'a> {
    /// Whether a file is the tenant's.
    pub has_file: &'a dyn Fn(&str) -> bool,
    /// Whether a component of an entrypoint reads such files.
    pub has_reader: &'a dyn Fn(&str, &ComponentKey) -> bool,
    /// Returns the name under which any other file is shown.
    pub paths: MapPath<'a>,
}

impl Report {
    /// Removes the other clusters, components and remarks. The findings must be selected already.
    pub fn restrict(&mut self, scope: &TenantScope<'_>) {
        for entrypoint in &mut self.entrypoints {
            let removed = scope.restrict(entrypoint);
            for gaps in self
                .coverage
                .0
                .iter_mut()
                .filter(|it| it.entrypoint == entrypoint.name())
            {
                gaps.components.retain(|name| !removed.contains(name));
                gaps.files.retain(|file| (scope.has_file)(file));
            }
        }

        let is_relevant = |it: &Entrypoint| !it.components.is_empty() || !it.findings.is_empty();
        let mut kept = self.entrypoints.iter().map(is_relevant);
        self.impacts.retain(|_| kept.next() == Some(true));
        self.entrypoints.retain(is_relevant);

        self.notices.retain(|notice| scope.has_notice(notice));
        self.coverage.1 = None;
        self.coverage.0.retain(|gaps| {
            let is_empty =
                gaps.components.is_empty() && gaps.policies.is_empty() && gaps.files.is_empty();
            !is_empty
                && self
                    .entrypoints
                    .iter()
                    .any(|it| it.name() == gaps.entrypoint)
        });
    }
}

impl TenantScope<'_> {
    /// Returns the names of the components that it removes.
    fn restrict(&self, entrypoint: &mut Entrypoint) -> Vec<String> {
        entrypoint
            .findings
            .iter_mut()
            .for_each(|it| self.rename_files(it));
        entrypoint
            .assumptions
            .retain(|notice| self.has_notice(notice));
        entrypoint.unused_externals.clear();

        let others = entrypoint.components.extract_if(.., |component| {
            let is_own = component
                .location
                .as_ref()
                .is_some_and(|at| (self.has_file)(&at.file));
            !is_own && !(self.has_reader)(&entrypoint.path, &component.key)
        });
        others.map(|component| component.key.to_string()).collect()
    }

    fn has_notice(&self, notice: &Notice) -> bool {
        notice
            .location
            .as_ref()
            .is_none_or(|at| (self.has_file)(&at.file))
    }

    fn rename_files(&self, finding: &mut Finding) {
        let own = [
            &mut finding.location,
            &mut finding.origin,
            &mut finding.owner,
        ];
        let details = finding.details.iter_mut().map(|it| &mut it.location);
        for location in own.into_iter().chain(details).flatten() {
            if !(self.has_file)(&location.file) {
                location.file = (self.paths)(&location.file).into();
            }
        }
    }
}
