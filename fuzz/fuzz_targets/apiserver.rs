//! Checks arbitrary objects, and arbitrary strings as schedules, quantities and CIDRs.
#![no_main]

use libfuzzer_sys::fuzz_target;
use yaml::{FileId, Limits, Node};

const OBJECTS: &str = "
{apiVersion: batch/v1, kind: CronJob, metadata: {name: $}, spec: {schedule: $}}
---
{apiVersion: v1, kind: ResourceQuota, metadata: {name: a}, spec: {hard: {cpu: $}}}
---
{apiVersion: v1, kind: Service, spec: {type: LoadBalancer, loadBalancerSourceRanges: [$]}}
";

fuzz_target!(|text: &str| {
    let embedded = OBJECTS.replace('$', &yaml::to_json(&Node::string(text)));
    for source in [text, &embedded] {
        for object in yaml::parse(source, FileId::NONE, &Limits::default()).unwrap_or_default() {
            apiserver::check(&object, kubeapi::NEWEST);
        }
    }
});
