//! FL-R033: the kubelet cannot start a container, or never finds it ready.

use ecow::{EcoString, eco_format};
use kubeapi::internal::workload::{absolute, known};
use link::internal::{Fault, LinkedContainer, Refusal};
use link::{Deployed, Linked, items_at};
use rustc_hash::FxHashSet;
use yaml::Node;

use crate::advice::premise::Premise;
use crate::checks::facts::{self, Basis, Facts, Violation, describe};
use crate::finding::Subject;
use crate::framework::supersession::Topic;
use crate::message::message;
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R033",
    name: "pod-cannot-start",
    severity: Severity::Error,
    evidence: Evidence::Authoritative,
    question: FindingSource::Graph,
    summary: "the kubelet cannot start a container, or never finds it ready",
    check,
};

/// The sysctls that a kubelet allows without `--allowed-unsafe-sysctls`.
const SAFE_SYSCTLS: [&str; 14] = [
    "kernel.shm_rmid_forced",
    "net.ipv4.ip_local_port_range",
    "net.ipv4.ip_local_reserved_ports",
    "net.ipv4.ip_unprivileged_port_start",
    "net.ipv4.ping_group_range",
    "net.ipv4.tcp_fin_timeout",
    "net.ipv4.tcp_keepalive_intvl",
    "net.ipv4.tcp_keepalive_probes",
    "net.ipv4.tcp_keepalive_time",
    "net.ipv4.tcp_notsent_lowat",
    "net.ipv4.tcp_rmem",
    "net.ipv4.tcp_slow_start_after_idle",
    "net.ipv4.tcp_syncookies",
    "net.ipv4.tcp_wmem",
];

/// The prefixes of the sysctls that belong to a namespace of the kernel. No flag allows others.
const NAMESPACED_SYSCTLS: [&str; 7] = [
    "net.",
    "kernel.shm",
    "kernel.msg",
    "kernel.sem",
    "kernel.domainname",
    "fs.mqueue.",
    "user.",
];

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    crate::checks::flux_installation::arguments::check(linked, sink);

    for workload in facts::running(linked) {
        let mut seen = FxHashSet::default();
        for refusal in linked.refusals(workload.id) {
            let text = refusal.value.text().cloned().unwrap_or_default();
            let as_image = Topic::InvalidImage(text.clone());
            if sink.superseding.is_reported(&as_image) {
                // The rules that this one supersedes have nothing to add either.
                sink.coverage.add_cleared(topic(workload, text));
            } else if seen.insert(text.clone()) {
                report(workload, refusal, text, sink);
            }
        }
    }

    facts::check(
        linked,
        sink,
        facts::running(linked),
        &|linked, workload, facts| {
            for pod in linked.pods(workload.id) {
                check_sysctls(workload, &pod.spec, facts);
            }
            for container in LinkedContainer::all(linked, workload) {
                check_programs(&container, facts);
            }
        },
    );
}

fn topic(workload: Deployed<'_>, text: EcoString) -> Topic {
    Topic::RefusedValue {
        workload: workload.id,
        text,
    }
}

fn report(workload: Deployed<'_>, refusal: &Refusal, text: EcoString, sink: &mut Sink<'_>) {
    let (key, problem, symptom, help) = match &refusal.fault {
        Fault::Image => (
            "image",
            eco_format!("has the invalid image `{text}`"),
            "it cannot start (\"InvalidImageName\")",
            "use `registry/repository:tag`, with the repository in lower case",
        ),
        Fault::Root => (
            "runAsUser",
            "has `runAsUser: 0` under `runAsNonRoot: true`".into(),
            "it cannot start (\"container's runAsUser breaks non-root policy\")",
            "choose another user, or set `runAsNonRoot: false` in this container's `securityContext`",
        ),
        Fault::Port(handler) => (
            *handler,
            eco_format!("has no port `{text}` for its `{handler}`"),
            match *handler {
                "postStart" => "it is killed at each start (\"FailedPostStartHook\")",
                _ => "it never becomes ready (\"probe errored\")",
            },
            "use the port's number, or a name from the `ports` of the same container",
        ),
        Fault::Memory => (
            "memory",
            eco_format!("has a memory limit of `{text}`, in which no process fits"),
            "it cannot start (\"no space left on device\" for its token, or \"OOMKilled\")",
            "use `Mi` or `Gi`: a plain number counts bytes, and `m` thousandths of a byte",
        ),
        Fault::SubPathVariable(name) => (
            "subPathExpr",
            eco_format!("has no value for `$({name})` in `subPathExpr`"),
            "it cannot start (\"CreateContainerConfigError: missing value for\")",
            "set the variable in the `env` of the same container",
        ),
        Fault::WorkingDirectory => (
            "workingDir",
            eco_format!("has the relative `workingDir: {text}`"),
            "it cannot start (\"Cwd must be an absolute path\")",
            "start the path with `/`; variables are not expanded here",
        ),
        Fault::Medium => (
            "medium",
            eco_format!("mounts an `emptyDir` with the unknown medium `{text}`"),
            "it cannot start (\"unknown storage medium\")",
            "use `Memory`, or remove `medium` to use the node's disk",
        ),
        Fault::Container => (
            "resourceFieldRef",
            eco_format!("reads the resources of `{text}`, which is no container of its pod"),
            "it cannot start (\"container not found\")",
            "correct `containerName`",
        ),
    };

    let subject = match refusal.fault {
        Fault::Root => {
            Subject::Field("spec.template.spec.containers.*.securityContext.runAsUser".into())
        }
        _ => Subject::Value(text.clone()),
    };

    let doubt =
        (!refusal.is_certain()).then(|| Premise::Unknown("it looks like a placeholder".into()));
    let name = phrases::object(workload.identity());
    sink.report_object(
        workload,
        message!("container `{}` of {name} {problem}", refusal.container),
    )
    .key(&refusal.container)
    .key(key)
    .covers([topic(workload, text)])
    .at(refusal.value.span)
    .about(subject)
    .detail(symptom)
    .premise(doubt)
    .help(help)
    .done();
}

fn check_sysctls(workload: Deployed<'_>, pod: &Node, facts: &mut Facts) {
    for field in items_at(pod, &["securityContext", "sysctls"])
        .iter()
        .filter_map(|it| it.get("name"))
    {
        let Some(name) = known(field).map(|it| it.replace('/', ".")) else {
            continue;
        };

        facts.require(
            &["sysctl", &name],
            SAFE_SYSCTLS.contains(&name.as_str()),
            || {
                let (basis, help) = if NAMESPACED_SYSCTLS.iter().any(|it| name.starts_with(it)) {
                    (
                        Basis::Inferred,
                        "remove it, unless the kubelets list it in `allowedUnsafeSysctls`",
                    )
                } else {
                    (
                        Basis::Decided,
                        "set it on the nodes: it is not namespaced, so no kubelet can allow it",
                    )
                };

                let workload = phrases::object(workload.identity());
                Violation::new(
                    basis,
                    field,
                    message!("{workload} sets the unsafe sysctl `{name}`"),
                )
                .note("the kubelet rejects its pods (\"SysctlForbidden\")")
                .help(help)
            },
        );
    }
}

/// Whether the spaces in a program can be part of its path, as in `/opt/my app/run`.
fn may_be_one_path(program: &str) -> bool {
    if program.contains(":\\") {
        return true;
    }
    let Some((first, rest)) = program.split_once(' ') else {
        return false;
    };

    // What follows a program in `bin` is an argument, and so is a flag or a second path.
    let is_complete = first
        .rsplit('/')
        .nth(1)
        .is_none_or(|directory| directory.ends_with("bin"));
    let is_name =
        |word: &str| word.starts_with(char::is_alphanumeric) && !word.contains([':', '=']);
    let ends_directory = rest
        .rsplit(' ')
        .next()
        .is_some_and(|last| last.contains('/'));
    let is_title = rest
        .split(' ')
        .all(|word| word.starts_with(char::is_uppercase));
    !is_complete && rest.split(' ').all(is_name) && (ends_directory || is_title)
}

/// Checks the first word of each command, which the runtime executes without a shell.
fn check_programs(it: &LinkedContainer<'_>, facts: &mut Facts) {
    let own = ("command", items_at(&it.container.node, &["command"]));
    for (field, command) in [own].into_iter().chain(it.container.handler_commands()) {
        let Some((value, program)) = command.first().and_then(|it| Some((it, known(it)?))) else {
            continue;
        };

        let is_word = !program.is_empty() && !program.contains(char::is_whitespace)
            || may_be_one_path(program);
        facts.require(&[&it.container.name, field], is_word, || {
            let message = message!(
                "the first item in `{field}` of {} is not the name of a program",
                describe(it)
            );
            Violation::new(Basis::Decided, value, message)
                .note("no shell splits it into words (\"executable file not found in $PATH\")")
                .help("give each word its own item, or put `sh` and `-c` before it")
        });

        if program.starts_with('/')
            && let Some((mount, files, path)) = it.locate(&absolute(program))
            && let Some(file) = files.list.iter().find(|file| file.path == path)
        {
            let mode = file.mode.map_or(Some(0o644), Node::as_i64);
            facts.require(
                &[&it.container.name, field, "mode"],
                mode.map(|it| it & 0o111 != 0),
                || {
                    let message =
                        message!("{} runs `{program}`, which is not executable", describe(it));
                    Violation::new(Basis::Decided, value, message)
                        .note("the command fails (\"permission denied\")")
                        .help(eco_format!(
                            "set `defaultMode: 0555` on the volume `{}`",
                            mount.volume
                        ))
                },
            );
        }
    }
}
