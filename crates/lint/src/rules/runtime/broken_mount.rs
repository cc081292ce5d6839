//! FL-R034: a container does not get a file that it mounts or names.

mod new_paths;

use ecow::eco_format;
use kubeapi::internal::workload::{Mount, absolute, below, known, references};
use link::internal::{Channel, Files, LinkedContainer};
use link::{Linked, is_literal, items_at, nearest};
use yaml::Node;

use crate::checks::facts::{self, Basis, Facts, Violation, describe};
use crate::checks::refusals::Refusals;
use crate::message::message;
use crate::query::{setting, storage};
use crate::{Evidence, FindingSource, Rule, Severity, Sink, phrases, words};

pub(crate) const RULE: Rule = Rule {
    id: "FL-R034",
    name: "broken-mount",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a container does not get a file that it mounts or names",
    check,
};

fn check(linked: &Linked<'_>, sink: &mut Sink<'_>) {
    sink.check_change(new_paths::check);

    let refusals = Refusals::new(linked, sink);
    facts::check(
        linked,
        sink,
        facts::running(linked),
        &|linked, workload, facts| {
            for it in LinkedContainer::all(linked, workload) {
                for mount in it.container.mounts.iter().filter(|it| is_literal(&it.path)) {
                    check_sub_path(&it, mount, &refusals, facts);
                    check_metadata_in_path(&it, mount, facts);
                    check_mount_point(&it, mount, facts);
                }
                check_volume_modes(linked, &it, facts);
                check_runtime_paths(&it, facts);
                if facts.is_compared {
                    check_named_files(&it, facts);
                    check_read_only_claims(linked, &it, facts);
                }
            }
        },
    );
}

fn names<'a>(files: &'a Files<'_>) -> Vec<&'a str> {
    files
        .list
        .iter()
        .map(|it| it.path.trim_start_matches('/'))
        .collect()
}

/// Checks the other paths that the runtime creates before it starts the program.
fn check_runtime_paths(it: &LinkedContainer<'_>, facts: &mut Facts) {
    for field in ["workingDir", "terminationMessagePath"] {
        let Some(value) = it.container.node.get(field) else {
            continue;
        };
        let Some(path) = known(value).filter(|it| it.starts_with('/')).map(absolute) else {
            continue;
        };

        let found = it.locate(&path);
        let is_file = words::SYSTEM_FILES.matches(&path)
            || found
                .iter()
                .any(|(_, files, inner)| files.list.iter().any(|it| it.path == *inner));

        let is_mount = it
            .container
            .mounts
            .iter()
            .any(|it| below(&it.path, &path).is_some());
        let is_directory = !is_file && (is_mount || words::SYSTEM_DIRECTORIES.matches(&path));
        let problem = match field {
            "workingDir" if is_file => Some("is a file"),
            "terminationMessagePath" if is_directory => Some("is a directory"),
            _ if !is_mount
                && found.is_some_and(|(_, files, inner)| files.contains(&inner) == Some(false)) =>
            {
                Some("is missing from a read-only volume")
            }
            _ => None,
        };

        facts.require(&[&it.container.name, field], problem.is_none(), || {
            let message = message!(
                "the `{field}` of {} {}",
                describe(it),
                problem.unwrap_or_default()
            );
            Violation::new(Basis::Decided, value, message)
                .note("the container cannot start (\"StartError\")")
                .help("correct the path, or remove the field")
        });
    }
}

/// Requires the labels and annotations that `subPathExpr` reads. A controller may add one, so only
/// its loss is reported.
fn check_metadata_in_path(it: &LinkedContainer<'_>, mount: &Mount, facts: &mut Facts) {
    for name in references(
        mount
            .node
            .get("subPathExpr")
            .and_then(known)
            .unwrap_or_default(),
    ) {
        let variable = it.container.variables.iter().rfind(|it| it.name == name);
        let Some(path) =
            variable.and_then(|it| it.node.path(&["valueFrom", "fieldRef", "fieldPath"]))
        else {
            continue;
        };

        let entry = known(path).and_then(|it| {
            it.strip_prefix("metadata.")?
                .strip_suffix("']")?
                .split_once("['")
        });
        let Some((field, key)) = entry else { continue };

        let is_set = it.pod.template.path(&["metadata", field, key]).is_some();
        facts.require(&[&it.container.name, "fieldRef", key], is_set, || {
            let message = message!(
                "{} needs `{key}` in its {field} for `subPathExpr`",
                describe(it)
            );
            Violation::new(Basis::Guessed, path, message)
                .note("the container cannot start (\"missing value for\")")
                .help("restore it in the pod template")
        });
    }
}

fn check_sub_path(it: &LinkedContainer<'_>, mount: &Mount, refusals: &Refusals, facts: &mut Facts) {
    // Without `envFrom`, the container alone shows that a variable is missing, which is a refusal.
    if let Some(value) = mount.node.get("subPathExpr")
        && (!it.container.inherited.is_empty() || refusals.is_unreported(it.owner, value))
    {
        for name in references(known(value).unwrap_or_default()) {
            facts.require(
                &[&it.container.name, "subPathExpr", name],
                it.has_variable(name),
                || {
                    Violation::new(
                        Basis::Decided,
                        value,
                        message!(
                            "{} has no value for `$({name})` in `subPathExpr`",
                            describe(it)
                        ),
                    )
                    .note("the container cannot start (\"missing value for\")")
                    .help("set the variable in `env` or `envFrom`")
                },
            );
        }
    }

    let Some((value, path)) = mount.sub_path().and_then(|it| Some((it, known(it)?))) else {
        return;
    };

    let key = [&it.container.name, "subPath", &mount.path];
    if path.contains("$(") {
        return facts.require(&key, false, || {
            let message = message!("{} has a variable in `subPath: {path}`", describe(it));
            Violation::new(Basis::Decided, value, message)
                .note("the kubelet creates a directory with this literal name")
                .help("use `subPathExpr`; data that was written so far stays in the old directory")
        });
    }

    let Some((files, volume)) = it.files(mount).zip(it.pod.volume(mount)) else {
        return;
    };

    facts.require(&key, files.contains(&absolute(path)), || {
        let is_optional = volume.sources.iter().any(|it| it.is_optional());
        let basis = if is_optional { Basis::Guessed } else { Basis::Decided };
        let message = message!("{} mounts `{path}`, which the volume `{}` does not have", describe(it), volume.name);
        Violation::new(basis, value, message)
            .note("the kubelet mounts an empty directory instead; over a file, the container cannot start (\"not a directory\")")
            .help(eco_format!("add the key, or use one of {}", phrases::list(&names(files))))
            .replace_with(nearest(path, names(files)))
    });
}

/// Checks that the runtime can create the mount point, and those that it needs itself.
fn check_mount_point(it: &LinkedContainer<'_>, mount: &Mount, facts: &mut Facts) {
    let Some(value) = mount
        .node
        .get("mountPath")
        .filter(|it| known(it).is_some_and(|it| !it.is_empty()))
    else {
        return;
    };

    let is_projected = |mount: &Mount| {
        it.pod
            .volume(mount)
            .is_some_and(|it| it.projection().is_some())
    };

    let has_token = it
        .pod
        .spec
        .get("automountServiceAccountToken")
        .and_then(Node::as_bool)
        != Some(false);

    let others = it
        .container
        .mounts
        .iter()
        .filter(|other| other.path != mount.path);
    let outer = others
        .filter(|other| below(&mount.path, &other.path).is_some())
        .max_by_key(|it| it.path.len());

    let is_file = || {
        let found = it.locate(&mount.path);
        found.is_some_and(|(_, files, path)| {
            !files.is_complete || files.list.iter().any(|it| it.path == path)
        })
    };

    let is_directory = mount.sub_path().or(mount.node.get("subPathExpr")).is_none()
        && it
            .pod
            .volume(mount)
            .is_none_or(|it| it.node.get("hostPath").is_none());
    let problem = match (mount.path.as_str(), outer) {
        ("", _) => Some((
            Basis::Decided,
            "over the root directory".into(),
            "invalid mount",
        )),
        ("/etc" | "/dev" | "/proc", _) if is_projected(mount) => Some((
            Basis::Decided,
            "where the runtime mounts files of its own".into(),
            "read-only file system",
        )),
        (path, _) if words::SYSTEM_FILES.matches(path) && is_directory => Some((
            Basis::Decided,
            "a directory over a file".into(),
            "not a directory",
        )),
        (path, _)
            if words::SYSTEM_DIRECTORIES.matches(path)
                && mount.sub_path().is_some()
                && is_file() =>
        {
            Some((
                Basis::Decided,
                "a file over a directory".into(),
                "not a directory",
            ))
        }
        ("/bin" | "/lib" | "/usr" | "/usr/bin", _) if is_directory => Some((
            Basis::Inferred,
            "which hides the programs of the image".into(),
            "no such file or directory",
        )),
        // In most images, `/var/run` is a link to `/run`.
        ("/run" | "/run/secrets", _) if is_projected(mount) && has_token => Some((
            Basis::Inferred,
            "above the ServiceAccount's token".into(),
            "read-only file system",
        )),
        // The kubelet creates each nested mount point as a directory.
        (_, Some(outer))
            if is_projected(outer)
                && outer.sub_path().is_none()
                && mount.sub_path().is_some()
                && is_file() =>
        {
            Some((
                Basis::Decided,
                eco_format!("a file inside the read-only volume `{}`", outer.volume),
                "not a directory",
            ))
        }
        // Another container may create the mount point first.
        (_, Some(outer))
            if outer.node.get("readOnly").and_then(Node::as_bool) == Some(true)
                && it
                    .pod
                    .volume(outer)
                    .is_some_and(|it| it.node.get("emptyDir").is_some())
                && it
                    .pod
                    .containers
                    .iter()
                    .flat_map(|it| &it.mounts)
                    .filter(|it| it.volume == outer.volume)
                    .count()
                    == 1 =>
        {
            Some((
                Basis::Decided,
                eco_format!("inside the empty, read-only volume `{}`", outer.volume),
                "read-only file system",
            ))
        }
        _ => None,
    };

    let key = [&it.container.name, "mountPath", &mount.volume];
    facts.require(&key, problem.is_none(), || {
        let (basis, problem, symptom) = problem.unwrap_or((Basis::Guessed, "".into(), ""));
        let path = value.as_str().unwrap_or_default();
        Violation::new(basis, value, message!("{} mounts `{path}`, {problem}", describe(it)))
            .note(eco_format!("the container cannot start (\"{symptom}\")"))
            .help("use a directory of its own, mount each file with `subPath`, or combine the sources in a `projected` volume")
    });
}

/// Checks that the kubelet can create each `subPath` of a claim.
fn check_read_only_claims(linked: &Linked<'_>, it: &LinkedContainer<'_>, facts: &mut Facts) {
    for mount in &it.container.mounts {
        let path = mount.sub_path().or(mount.node.get("subPathExpr"));
        let Some((path, volume)) = path.zip(it.pod.volume(mount)) else {
            continue;
        };
        let Some(claim) = volume.claim() else {
            continue;
        };

        let flag = volume
            .node
            .path(&["persistentVolumeClaim", "readOnly"])
            .filter(|it| it.as_bool() == Some(true));
        let fails = flag.is_some() && storage::stays_empty(linked, it.owner, claim);
        facts.require(&[&it.container.name, "readOnly", &mount.volume], !fails, || {
            let message = message!("{} mounts a subdirectory of the read-only volume `{}`, which no pod writes", describe(it), mount.volume);
            Violation::new(Basis::Inferred, path, message)
                .note_at("unless the directory exists already, the container cannot start (\"failed to create subPath directory\")", flag.unwrap_or(claim).span)
                .help("move `readOnly` from the volume to the mount")
        });
    }
}

fn check_volume_modes<'a>(linked: &Linked<'a>, it: &LinkedContainer<'a>, facts: &mut Facts) {
    for (field, mode, other) in [
        ("volumeMounts", "Filesystem", "volumeDevices"),
        ("volumeDevices", "Block", "volumeMounts"),
    ] {
        for name in items_at(&it.container.node, &[field])
            .iter()
            .filter_map(|it| it.get("name"))
        {
            let Some(text) = known(name) else { continue };
            let Some(claim) = storage::claim_spec(linked, it, text) else {
                continue;
            };

            let actual = claim.get("volumeMode").map_or(Some("Filesystem"), known);
            facts.require(&[&it.container.name, field, text], actual.map(|it| it == mode), || {
                let actual = actual.unwrap_or_default();
                let message = message!("{} has the {actual} volume `{text}` in `{field}`", describe(it));
                Violation::new(Basis::Decided, name, message)
                    .note(eco_format!("the pod cannot start (\"has volumeMode {actual}, but is specified in {field}\")"))
                    .help(eco_format!("list it in `{other}`, or use a claim with `volumeMode: {mode}`"))
            });
        }
    }
}

/// Checks the paths in the settings that lead into a ConfigMap or Secret. Its mount hides the image's files.
fn check_named_files(it: &LinkedContainer<'_>, facts: &mut Facts) {
    if it.pod.volumes.iter().all(|it| it.projection().is_none()) {
        return;
    }

    for setting in it.settings() {
        let has_tests = words::FILE_TESTS.matches(setting::text(&setting));
        for (_, written) in setting::paths(&setting) {
            let path = absolute(written);
            let Some((mount, files, inner)) = it.locate(&path) else {
                continue;
            };
            let key = [&it.container.name, "file", &path];

            // In a file or a script, it may be the path of a URL, or be tested before it is read.
            let is_plain =
                setting.channel != Channel::File && !setting::text(&setting).trim().contains('\n');
            let has_extension = inner.rsplit('/').next().is_some_and(|it| it.contains('.'));
            let basis = if !has_tests && (is_plain || has_extension) {
                Basis::Inferred
            } else {
                Basis::Guessed
            };

            if !it
                .container
                .mounts
                .iter()
                .any(|other| below(&other.path, &path).is_some())
            {
                facts.require(&key, files.contains(&inner), || {
                    let message = message!(
                        "{} names `{written}`, which the volume `{}` does not have",
                        describe(it),
                        mount.volume
                    );
                    Violation::new(basis, setting.value, message)
                        .word(written)
                        .caused_by(&mount.path)
                        .note_at(
                            eco_format!(
                                "`{}` has only {}",
                                mount.path,
                                phrases::list(&names(files))
                            ),
                            mount.span(),
                        )
                        .help("correct the path, or add the key")
                });
            }

            if let Some(mode) = files
                .list
                .iter()
                .find(|it| it.path == inner)
                .and_then(|it| it.mode)
            {
                facts.require(&[&it.container.name, "mode", &path], can_read(it, mode), || {
                    let message = message!("the user of {} cannot read `{written}`", describe(it));
                    Violation::new(Basis::Inferred, mode, message)
                        .note("the file belongs to root (\"permission denied\")")
                        .help("set `fsGroup` in the pod's `securityContext`, or use the mode `0444`")
                });
            }
        }
    }
}

/// Whether a container may read a file that belongs to root, or `None` if its image decides.
fn can_read(it: &LinkedContainer<'_>, mode: &Node) -> Option<bool> {
    let (mode, id) = (mode.as_i64()?, |field| it.pod.security(it.container, field));
    if mode & 0o004 != 0 || id("fsGroup").is_some() || id("runAsUser")?.as_i64()? == 0 {
        return Some(true);
    }
    Some(
        mode & 0o040 != 0
            && (id("supplementalGroups").is_some() || id("runAsGroup")?.as_i64()? == 0),
    )
}
