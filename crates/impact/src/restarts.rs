//! Finds the workloads whose pods a change replaces.

use std::cell::LazyCell;
use std::collections::BTreeMap;

use link::internal::{ChangedConfig, Reload, Reloaders, resource};
use model::{Object, ObjectId};
use rustc_hash::FxHashMap;
use transition::internal::{
    has_random_template, is_applied, is_recreated, regenerated, replaces_pods, rolls_out,
};
use transition::{Fate, Pair};

use crate::changes::{Version, differs};
use crate::details::{images, skip_reason};
use crate::{Changes, Consequence};

const TEMPLATE: &[&str] = &["spec", "template"];

/// The changed ConfigMaps and Secrets by cluster and namespace: the kind, name and manifest of each.
type Configs<'a> = FxHashMap<[&'a str; 2], Vec<([String; 2], &'a Object)>>;

/// The replacement of a workload's pods.
pub(crate) struct Restart {
    pub consequence: Consequence,
    pub is_certain: bool,
}

impl<'a> Changes<'a> {
    pub(crate) fn restarts(&self) -> BTreeMap<ObjectId, Restart> {
        let (head, configs, in_between) = (
            self.compared.head,
            self.changed_configs(),
            self.restarts_in_between(),
        );
        let reloaders = LazyCell::new(|| Reloaders::new(head, &self.compared.transition.catalog));
        let mut restarts = BTreeMap::new();
        for pair in &self.compared.transition.paired {
            let Some((owner, object)) = head
                .component(pair.head.component())
                .zip(head.object(pair.head))
            else {
                continue;
            };

            if !replaces_pods(object) {
                continue;
            }

            let reload = || {
                let near = configs
                    .get(&[&*owner.cluster, &object.identity.namespace])
                    .filter(|_| rolls_out(&object.node))?;
                let pod = self
                    .compared
                    .transition
                    .catalog
                    .pods(resource(object))
                    .pop()?;
                near.iter().find_map(|([kind, name], manifest)| {
                    let config = ChangedConfig {
                        kind,
                        name,
                        manifest,
                    };
                    match reloaders.react(&owner.cluster, object, &pod, config)? {
                        Reload::Restarts(controller) => {
                            Some(format!("{controller} reacts to {kind} `{name}`"))
                        }
                        _ => None,
                    }
                })
            };

            let own_reason = self.own_reason(pair).map(String::from);
            let (reason, is_certain) = match (
                own_reason
                    .or_else(|| self.renamed_secret(pair, &configs))
                    .or_else(reload),
                in_between.get(&pair.base),
            ) {
                (Some(reason), _) => (reason, true),
                (None, _) if pair.moved == Some(Fate::Deleted) => {
                    ("may be recreated while it changes owner".into(), false)
                }
                (None, Some(true)) if !self.rejected.contains(owner, object) => {
                    ("it is updated with a part of the change".into(), true)
                }
                (None, Some(_)) => ("may be updated with a part of the change".into(), false),
                (None, None) => continue,
            };

            if let Some(new) = self.in_head(pair.head).filter(|_| {
                !self
                    .compared
                    .transition
                    .catalog
                    .pods(resource(object))
                    .is_empty()
            }) {
                restarts.insert(
                    new.id,
                    Restart {
                        consequence: self.consequence(&new, &reason),
                        is_certain,
                    },
                );
            }
        }

        restarts
    }

    /// Returns why the owner of a workload restarts it.
    fn own_reason(&self, pair: &Pair) -> Option<&'static str> {
        if is_recreated(self.compared, pair) {
            let hook = self.in_head(pair.head)?;
            return (!self.rejected.contains(hook.owner, hook.object))
                .then_some("it is a hook, which Helm deletes and creates again");
        }

        let is_random = has_random_template(self.compared, pair.head);
        // Different ciphertexts render as the same unknown value.
        if !pair.is_changed
            && !is_random
            && !self.edits.contains_key(&pair.head.component().index())
        {
            return None;
        }

        let (old, new) = (self.in_base(pair.base)?, self.in_head(pair.head)?);
        if !rolls_out(&new.node) || self.rejected.contains(new.owner, new.object) {
            None
        } else if self.reaches_cluster(&new) && differs(&old, &new, TEMPLATE) {
            Some(template_change(&old, &new))
        } else {
            is_random.then_some("its pod template differs on every upgrade")
        }
    }

    /// Describes a generated Secret that a pod template names, and that gets a new hash from an
    /// encrypted value. The rendered name cannot show that.
    fn renamed_secret(&self, pair: &Pair, configs: &Configs<'_>) -> Option<String> {
        let head = self.compared.head;
        let (owner, workload) = (
            head.component(pair.head.component())?,
            head.object(pair.head)?,
        );
        let near = configs.get(&[&*owner.cluster, &workload.identity.namespace])?;

        let mut renamed = None;
        workload.node.path(TEMPLATE)?.each_scalar(&mut |_, value| {
            for (_, config) in near {
                if value.as_str() == Some(&config.identity.name) {
                    renamed = renamed.or_else(|| encrypted_generator(config));
                }
            }
        });
        let name = renamed?;

        let restarts = rolls_out(&workload.node) && self.reaches_cluster(&self.in_head(pair.head)?);
        restarts.then(|| format!("the generated Secret `{name}` gets a new name"))
    }

    fn reaches_cluster(&self, version: &Version<'_>) -> bool {
        skip_reason(self.compared.head, version).is_none()
            && is_applied(self.compared, version.id)
            && !self.rejected.contains(version.owner, version.object)
    }

    /// Returns the objects of the base that a state in between deletes or gives another pod
    /// template, each with whether that is certain.
    fn restarts_in_between(&self) -> BTreeMap<ObjectId, bool> {
        let (base, mut found) = (self.compared.base, BTreeMap::new());
        for state in self.compared.transition.effects.states() {
            let updated = state.entering.paired.iter().filter(|pair| {
                let versions = base.object(pair.base).zip(state.rendered.object(pair.head));
                pair.is_changed
                    && versions.is_some_and(|(old, new)| {
                        new.hook().is_none()
                            && rolls_out(&new.node)
                            && old.node.path(TEMPLATE) != new.node.path(TEMPLATE)
                    })
            });

            for id in updated
                .map(|it| it.base)
                .chain(state.deleted.keys().copied())
            {
                if let Some(lag) = state
                    .cause(base, id.component())
                    .and_then(|it| state.lags.get(&it))
                {
                    *found.entry(id).or_default() |= lag.is_certain;
                }
            }
        }

        found
    }

    fn changed_configs(&self) -> Configs<'a> {
        const VALUES: [&[&str]; 4] = [
            &["data"],
            &["stringData"],
            &["binaryData"],
            &["spec", "target", "template", "data"],
        ];

        let (head, transition) = (self.compared.head, self.compared.transition);
        let edits = self
            .edits
            .values()
            .flatten()
            .filter_map(|it| it.old.as_ref().zip(it.new.as_ref()));
        let edited = edits.filter(|(old, new)| {
            VALUES.iter().any(|path| differs(old, new, path))
                && self.reaches_cluster(new)
                && transition.catalog.read_once(resource(new.object)).is_none()
        });

        let random = transition.paired.iter().map(|it| it.head).filter(|id| {
            regenerated(self.compared, *id)
                .iter()
                .any(|it| !it.starts_with("/metadata"))
        });
        let mut configs = Configs::default();
        for id in edited.map(|(_, new)| new.id).chain(random) {
            let Some((owner, object)) = head.component(id.component()).zip(head.object(id)) else {
                continue;
            };

            let identity = &object.identity;
            let name = match transition::internal::created_by(&transition.catalog, object).first() {
                Some(created) if !identity.group.is_empty() => {
                    [created.kind.kind, &created.name].map(String::from)
                }
                _ => [&identity.kind, &identity.name].map(String::from),
            };
            configs
                .entry([&owner.cluster, &identity.namespace])
                .or_default()
                .push((name, object));
        }

        configs
    }
}

/// Returns the name of a Secret without its hash, if that is computed from encrypted values.
fn encrypted_generator(config: &Object) -> Option<&str> {
    let values = config.node.get("data")?.entries();
    let is_encrypted = values.iter().any(|entry| entry.value.unknown);
    if config.identity.kind != "Secret" || config.template.is_some() || !is_encrypted {
        return None;
    }
    model::internal::without_hash(&config.identity.name)
}

fn template_change(old: &Version<'_>, new: &Version<'_>) -> &'static str {
    if images(&old.node) != images(&new.node) {
        "its images change"
    } else if differs(old, new, &["spec", "template", "spec"]) {
        "its pod spec changes"
    } else {
        "its pod labels or annotations change"
    }
}
