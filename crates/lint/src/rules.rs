//! The rule registry.
//!
//! To add a rule, write `rules/<family>/<name>.rs` with a `RULE` constant and
//! `docs/rules/<ID>.md`, and add one line to `rules!`. `cargo fmt` does not find modules that a
//! macro declares: run `rustfmt --edition 2024` on the rule's file.

use crate::grouping::Grouping;
use crate::{Evidence, Finding, Rule};

/// A rule with its page and options.
pub(crate) struct Registration {
    pub rule: &'static Rule,
    page: &'static str,
    /// The strategy for merging findings that many components share.
    pub grouping: Option<&'static Grouping>,
    /// Whether the rule compares the findings of other rules with a cluster, and so runs last.
    pub compares_cluster: bool,
    blocking: Blocking,
}

/// How the problems that a rule reports can keep a component from becoming ready.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Blocking {
    /// In none of the particular ways below.
    Ordinary,
    /// By a cycle of the event graph.
    Cycle,
    /// With certainty only on an empty cluster. A running one may have the namespace or the CRD,
    /// and a suspended object may have become ready before.
    EmptyCluster,
    /// Not at all, like two owners of one object.
    Never,
}

/// Declares the module, page and registration of each rule. The optional braces set fields of
/// [`Registration`] and can refer to items of the rule's module.
macro_rules! rules {
    ($($family:ident { $($id:literal $name:ident $({ $($field:ident: $value:expr),+ })?,)+ })+) => {
        $(mod $family { $(pub(super) mod $name;)+ })+

        /// All rules, sorted by ID.
        pub const RULES: &[Rule] = &[$($($family::$name::RULE,)+)+];

        pub(crate) static REGISTRY: &[Registration] = &[$($({
            use $family::$name::*;
            let defaults = Registration {
                rule: &RULE,
                page: include_str!(concat!("../pages/", $id, ".md")),
                grouping: None,
                compares_cluster: false,
                blocking: Blocking::Ordinary,
            };
            Registration { $($($field: $value,)+)? ..defaults }
        },)+)+];
    };
}

rules! {
    assertions {
        "FL-A001" assertion_failed { blocking: Blocking::Never },
        "FL-A002" assertion_invalid { blocking: Blocking::Never },
    }
    contracts {
        "FL-C001" contract_unmet,
        "FL-C002" contract_invalid { blocking: Blocking::Never },
    }
    transitions {
        "FL-D001" prune,
        "FL-D002" immutable_change,
        "FL-D003" ownership_move,
        "FL-D004" orphaned,
        "FL-D005" crd_version_removed,
        "FL-D006" teardown_order,
        "FL-D007" resumed,
        "FL-D008" crd_not_upgraded,
        "FL-D009" ineffective_protection,
        "FL-D010" lost_setting,
        "FL-D011" chart_not_rolled_out,
        "FL-D012" stalled_rollout,
        "FL-D013" data_loss,
        "FL-D014" detached_storage,
    }
    graph {
        "FL-G001" dangling_reference,
        "FL-G002" bootstrap_deadlock { blocking: Blocking::Cycle },
        "FL-G003" dual_ownership { blocking: Blocking::Never },
        "FL-G004" missing_namespace { blocking: Blocking::EmptyCluster },
        "FL-G005" unknown_crd { blocking: Blocking::EmptyCluster },
        "FL-G006" unserved_version,
        "FL-G007" crd_in_same_apply { blocking: Blocking::Cycle },
        "FL-G008" build_failed,
        "FL-G009" unreached_manifest,
        "FL-G010" suspended_dependency { blocking: Blocking::EmptyCluster },
        "FL-G011" retry_budget { grouping: Some(&GROUPING) },
        "FL-G012" encrypted_without_decryption,
        "FL-G013" namespace_unset,
        "FL-G014" package_warning,
        "FL-G015" empty_entrypoint,
        "FL-G016" never_healthy,
    }
    network {
        "FL-N001" policy_gap,
    }
    observed {
        "FL-O001" unpredicted_failure { compares_cluster: true },
        "FL-O002" unconfirmed_finding { compares_cluster: true },
        "FL-O003" not_compared { compares_cluster: true },
    }
    runtime {
        "FL-R001" unresolved_config_reference { grouping: Some(&GROUPING) },
        "FL-R002" unresolved_identity_reference { grouping: Some(&GROUPING) },
        "FL-R003" positional_patch { grouping: Some(&GROUPING) },
        "FL-R004" webhook_backend,
        "FL-R007" module_skew,
        "FL-R008" admission_window { grouping: Some(&GROUPING) },
        "FL-R009" contested_field,
        "FL-R010" unstable_render,
        "FL-R011" contested_secret { blocking: Blocking::Never },
        "FL-R012" missing_issuer,
        "FL-R013" single_pod_gate,
        "FL-R014" source_credentials,
        "FL-R015" values_reference,
        "FL-R016" empty_selector,
        "FL-R017" unbound_backend { blocking: Blocking::Never },
        "FL-R018" untracked_address,
        "FL-R019" quota_without_requests,
        "FL-R020" single_writer_rollout,
        "FL-R021" contested_route,
        "FL-R022" contested_address,
        "FL-R023" hook_order,
        "FL-R024" insufficient_rights,
        "FL-R025" image_marker,
        "FL-R030" unresolved_reference,
        "FL-R031" suspicious_name,
        "FL-R032" controller_api_skew,
    }
    substitution {
        "FL-S001" undefined_variable,
        "FL-S002" missing_substitute_source,
        "FL-S003" retyped_value,
        "FL-S004" unexpanded_variable,
        "FL-S005" unsupported_expression,
        "FL-S006" invalid_variable_name,
        "FL-S007" misspelled_variable,
    }
    timing {
        "FL-T001" critical_path,
        "FL-T002" dominant_delay,
        "FL-T003" worker_starvation,
        "FL-T004" unjustified_dependency,
        "FL-T005" redundant_dependency,
        "FL-T006" implicit_ordering { grouping: Some(&GROUPING) },
        "FL-T007" retry_cliff { grouping: Some(&GROUPING) },
        "FL-T008" timeout_inversion { grouping: Some(&GROUPING) },
        "FL-T009" unwaited_dependency,
        "FL-T010" stale_substitution,
        "FL-T011" repeated_job,
        "FL-T012" awaited_address,
        "FL-T100" bootstrap_budget,
    }
    validation {
        "FL-V001" schema_violation,
        "FL-V002" pod_security,
        "FL-V003" invalid_builtin,
        "FL-V004" invalid_value,
        "FL-V005" policy_violation,
        "FL-V006" policy_invalid,
        "FL-V007" kyverno_violation,
        "FL-V008" metadata_not_string,
        "FL-V009" unknown_field,
        "FL-V010" duplicate_key,
        "FL-V011" unread_value,
        "FL-V012" invalid_expression,
        "FL-V013" no_effect,
        "FL-V014" mistyped_value,
        "FL-V015" deprecated_field { grouping: Some(&GROUPING) },
        "FL-V016" version_dependent,
    }
    sources {
        "FL-X001" source_unavailable,
        "FL-X002" floating_ref,
        "FL-X003" render_gap,
        "FL-X004" image_not_found,
        "FL-X005" remote_base,
    }
}

fn registration(rule: &str) -> Option<&'static Registration> {
    REGISTRY
        .iter()
        .find(|entry| entry.rule.id.eq_ignore_ascii_case(rule) || entry.rule.name == rule)
}

/// Looks up a rule by name or case-insensitive ID.
pub fn find(rule: &str) -> Option<&'static Rule> {
    registration(rule).map(|entry| entry.rule)
}

/// Returns the Markdown page of a rule, by name or ID.
pub fn explain(rule: &str) -> Option<&'static str> {
    registration(rule).map(|entry| entry.page)
}

fn blocking(finding: &Finding) -> Blocking {
    registration(finding.rule).map_or(Blocking::Ordinary, |entry| entry.blocking)
}

/// Whether the problem of a finding can keep a component from becoming ready.
pub fn may_block(finding: &Finding) -> bool {
    finding.evidence != Evidence::Advice && blocking(finding) != Blocking::Never
}

/// Whether a finding reports a cycle of the event graph.
pub fn is_cycle(finding: &Finding) -> bool {
    blocking(finding) == Blocking::Cycle
}

/// Whether the problem of a finding is certain only on an empty cluster.
pub fn needs_empty_cluster(finding: &Finding) -> bool {
    blocking(finding) == Blocking::EmptyCluster
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::Evidence;

    #[test]
    fn every_rule_has_its_own_page() {
        for Registration { rule, page, .. } in REGISTRY {
            let title = format!("# {} {}", rule.id, rule.name);
            assert_eq!(page.lines().next(), Some(title.as_str()));
        }
    }

    #[test]
    fn every_page_has_a_rule() {
        for file in std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/pages")).unwrap() {
            let name = file.unwrap().file_name().into_string().unwrap();
            if let Some(id) = name.strip_suffix(".md").filter(|id| id.starts_with("FL-")) {
                assert!(find(id).is_some(), "{id} is not registered");
            }
        }
    }

    #[test]
    fn ids_are_sorted_and_ids_and_names_are_unique() {
        for pair in RULES.windows(2) {
            assert!(pair[0].id < pair[1].id, "{} is out of order", pair[1].id);
        }
        let mut names = BTreeSet::new();
        for rule in RULES {
            assert!(names.insert(rule.name), "duplicate name {}", rule.name);
        }
    }

    #[test]
    fn exactly_the_timing_rules_are_advice() {
        for rule in RULES {
            assert_eq!(
                rule.evidence == Evidence::Advice,
                rule.id.starts_with("FL-T"),
                "{}",
                rule.id
            );
        }
    }
}
