//! The parts of a review that concern a tenant of a fleet: its paths, and the order of merging.

use engine::internal::{Fleet, has_tenant, reviewed_repository, with_own_paths};
use engine::{Error, Project, RenderOptions};
use report::internal::review::{Entry, Record, Verdict};
use transition::internal::{Gap, Weight};

use crate::decide::{Gate, decide};
use crate::evaluate::Draft;
use crate::request::Request;
use crate::scenario::{Scenarios, evaluate_all};

/// Names the tenant's files by their paths in its own repository.
pub(crate) fn use_own_paths(drafts: &mut [Draft], request: &Request) {
    if has_tenant(&request.head) {
        for text in drafts
            .iter_mut()
            .flat_map(|it| it.record.entry.citing_fields())
        {
            *text = with_own_paths(text);
        }
    }
}

/// The outcome of one merge. A worse one is greater.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Step {
    fails: bool,
    verdict: Verdict,
    /// The rules that lead to the verdict. Their messages could describe any part of the fleet.
    rules: Vec<String>,
}

impl Step {
    fn new(records: Vec<Record>, gate: &Gate) -> Self {
        let decision = decide(records, gate);
        let mut rules = Vec::new();
        for decided in decision.records {
            if let Entry::Finding(item) = decided.record.entry
                && decided.verdict == decision.verdict
                && !rules.contains(&item.rule)
            {
                rules.push(item.rule);
            }
        }

        Step {
            fails: decision.fails,
            verdict: decision.verdict,
            rules,
        }
    }

    fn is_worse_than(&self, other: &Step) -> bool {
        (self.fails, self.verdict) > (other.fails, other.verdict)
    }

    fn describe(&self) -> String {
        let verdict = self.verdict.name();
        if self.rules.is_empty() {
            return format!("`{verdict}`");
        }
        format!("`{verdict}` ({})", self.rules.join(", "))
    }
}

/// Reviews both orders in which the change and that of the fleet can be merged, and records which
/// is better. The other records stay those of merging the change now, which is what a review gates.
pub(crate) fn add_order(
    changed: &Fleet,
    request: &Request,
    gate: &Gate,
    options: &RenderOptions<'_>,
    scenarios: &mut Scenarios,
) -> Result<(), Error> {
    let only_fleet = changed.with(reviewed_repository(&request.base));
    let both = changed.with(reviewed_repository(&request.head));
    let review = |base: &Project, head: &Project| -> Result<Step, Error> {
        let step = request.between(base, head);
        let mut scenarios = evaluate_all(&step, &gate.approvals, options)?;
        crate::promotion::add(&step, options, &mut scenarios);
        Ok(Step::new(scenarios.records, gate))
    };

    let now = Step::new(scenarios.records.clone(), gate);
    let tenant_first = review(&request.head, &both)?.max(now.clone());
    let fleet_first = review(&request.base, &only_fleet)?.max(review(&only_fleet, &both)?);

    let advice = if tenant_first.fails && fleet_first.fails {
        "neither order of merging passes"
    } else if tenant_first.is_worse_than(&fleet_first) {
        "merge the fleet's change first"
    } else if fleet_first.is_worse_than(&tenant_first) {
        "merge this change first"
    } else {
        "merge the two changes in either order"
    };
    let text = format!(
        "{advice}: starting with this one is {}, and starting with the fleet's is {}",
        tenant_first.describe(),
        fleet_first.describe()
    );

    // The change can be harmless now, and make that of the fleet harmful.
    let mut record = Record::new(None, Entry::Notice(text.clone()));
    if tenant_first.is_worse_than(&now)
        && (tenant_first.fails || tenant_first.is_worse_than(&fleet_first))
    {
        record.entry = Entry::Gap(Gap::new(Weight::NotVerified, "the fleet", text));
        record.transition = Some(scenarios.committed.digest_of_changed_files());
    }
    scenarios.records.insert(0, record);
    Ok(())
}
