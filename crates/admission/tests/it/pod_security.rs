//! The Pod Security Standards.

use admission::pod_security::{Level, Standard};
use kubeapi::Release;

fn check(level: Level, minor: u16, spec: &str) -> Vec<String> {
    let standard = Standard {
        level,
        version: Some(Release(minor)),
    };
    let violations = standard.check(&crate::parse(&format!("spec: {{{spec}}}")), kubeapi::NEWEST);
    violations.iter().map(ToString::to_string).collect()
}

#[test]
fn baseline_controls() {
    let spec = "hostNetwork: true, volumes: [{name: v, hostPath: {path: /}}],
  securityContext: {seLinuxOptions: {user: u}, sysctls: [{name: vm.x}], seccompProfile: {type: Unconfined}},
  containers: [{name: a, ports: [{containerPort: 80}], startupProbe: {tcpSocket: {host: h}}, securityContext: {
    privileged: true, capabilities: {add: [KILL, BPF]}, appArmorProfile: {type: Unconfined},
    procMount: Unmasked, seLinuxOptions: {type: t}, windowsOptions: {hostProcess: true}}}]";
    assert_eq!(
        check(Level::Baseline, 34, spec).join("\n"),
        r#"forbidden AppArmor profile (container "a" must not set AppArmor profile type to "Unconfined")
non-default capabilities (container "a" must not include "BPF" in securityContext.capabilities.add)
host namespaces (hostNetwork=true)
hostPath volumes (volume "v")
hostPort (container "a" uses hostPort 80)
probe or lifecycle host (container "a" uses probe or lifecycle host "h")
privileged (container "a" must not set securityContext.privileged=true)
procMount (container "a" must not set securityContext.procMount to "Unmasked")
seLinuxOptions (pod and container "a" set forbidden securityContext.seLinuxOptions: type "t"; user may not be set)
seccompProfile (pod must not set securityContext.seccompProfile.type to "Unconfined")
forbidden sysctls (vm.x)
hostProcess (container "a" must not set securityContext.windowsOptions.hostProcess=true)"#
    );
    assert!(check(Level::Privileged, 34, spec).is_empty());
}

#[test]
fn restricted_controls_depend_on_the_version() {
    let spec = "hostUsers: false, volumes: [{name: v, nfs: {}}], containers: [{name: a, securityContext: {runAsUser: 0}}]";
    let counts = [7, 8, 19, 22, 23, 35].map(|minor| check(Level::Restricted, minor, spec).len());
    assert_eq!(counts, [2, 3, 4, 5, 6, 4]);
}

#[test]
fn unknown_values_are_not_violations() {
    for context in [
        "UNKNOWN",
        "{allowPrivilegeEscalation: UNKNOWN, runAsNonRoot: UNKNOWN, seccompProfile: {type: UNKNOWN}, capabilities: {add: [UNKNOWN], drop: [UNKNOWN]}}",
    ] {
        let spec = format!("containers: [{{name: a, securityContext: {context}}}]");
        assert_eq!(check(Level::Restricted, 34, &spec), [""; 0]);
    }
}
