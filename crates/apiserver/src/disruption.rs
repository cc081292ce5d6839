//! PodDisruptionBudgets.

use crate::field::Field;
use crate::{percent, selector};

pub(crate) fn check(spec: Field) {
    let (min, max) = (spec.get("minAvailable"), spec.get("maxUnavailable"));
    if min.is_set() && max.is_set() {
        spec.invalid("minAvailable and maxUnavailable cannot be both set");
    }
    percent::check_share(min);
    percent::check_share(max);
    selector::check(spec.get("selector"));
    spec.get("unhealthyPodEvictionPolicy")
        .if_set()
        .one_of(&["AlwaysAllow", "IfHealthyBudget"]);
}
