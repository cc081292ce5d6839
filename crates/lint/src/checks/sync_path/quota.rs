//! Finds the ResourceQuotas that may leave no room for the next pod of a controller.

use kubeapi::internal::quantity::Quantity;
use yaml::Node;

use super::Hazard;
use super::members::{Member, Role, SyncPath};
use crate::ChangeSet;
use crate::message::message;

pub(super) fn shortages<'a>(
    change: &ChangeSet<'a>,
    path: &SyncPath<'a>,
) -> Vec<(Member<'a>, Vec<Hazard>)> {
    let mut found = Vec::new();
    for quota in path.linked.local_objects("", "ResourceQuota") {
        if quota.namespace() != path.namespace || !change.is_edited(quota) {
            continue;
        }

        // With other scopes, the old limits may not have applied to the controllers.
        let earlier = change.earlier(quota).filter(|old| {
            ["scopes", "scopeSelector"]
                .into_iter()
                .all(|name| old.field(&["spec", name]) == quota.field(&["spec", name]))
        });

        let mut hazards = Vec::new();
        for limit in quota
            .field(&["spec", "hard"])
            .into_iter()
            .flat_map(Node::entries)
        {
            let name = limit.key.as_str().unwrap_or_default();
            let old = earlier.and_then(|old| old.field(&["spec", "hard", name]));
            if is_tighter(name, old, &limit.value) {
                hazards.push(Hazard::new(
                    message!("restricts `{name}`"),
                    limit.value.span,
                ));
            }
        }
        found.push((Member::new(Role::Policy, quota), hazards));
    }
    found
}

/// Whether a limit sinks below what two pods of each controller need during a rollout.
fn is_tighter(resource: &str, old: Option<&Node>, new: &Node) -> bool {
    let ample = match resource {
        "pods" | "count/pods" | "limits.cpu" => "16",
        "cpu" | "requests.cpu" => "2",
        "memory" | "requests.memory" => "2Gi",
        "limits.memory" => "16Gi",
        _ => return false,
    };
    let parse = |text: &str| Quantity::parse(text).ok()?.milli();
    let amount = |node: &Node| parse(node.text()?);
    amount(new) < parse(ample) && old.is_none_or(|old| amount(new) < amount(old))
}
