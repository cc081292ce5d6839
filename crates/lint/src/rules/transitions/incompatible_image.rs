//! FL-D032: a new image lacks something on which its pod depends.

use ecow::{EcoString, eco_format};
use kubeapi::internal::image::ImageParts;
use kubeapi::internal::workload::{Mount, absolute, below};
use link::Linked;
use link::internal::LinkedContainer;
use transition::internal::{ImageDescription, ImageUpdate, Sides, Updates};
use yaml::Node;

use crate::checks::stored_data;
use crate::checks::updates::containers;
use crate::message::message;
use crate::query::platforms::{NodePlatforms, lacks_platform, node_platforms};
use crate::{ChangeSet, Evidence, FindingSource, Rule, Severity, Sink, phrases};

pub(crate) const RULE: Rule = Rule {
    id: "FL-D032",
    name: "incompatible-image",
    severity: Severity::Warning,
    evidence: Evidence::Heuristic,
    question: FindingSource::Graph,
    summary: "a new image lacks something on which its pod depends",
    check: |_, sink| sink.check_change(check),
};

/// The platforms whose loss is a warning, unless the configuration names those of the nodes.
const COMMON_PLATFORMS: [&str; 2] = ["linux/amd64", "linux/arm64"];

/// A difference between an image and its pod.
struct Mismatch {
    key: &'static str,
    severity: Severity,
    /// A sentence without its subject.
    problem: EcoString,
    note: &'static str,
    help: EcoString,
}

/// One container in both revisions, with its images.
struct ImageChange<'a> {
    containers: Sides<&'a LinkedContainer<'a>>,
    images: Sides<&'a ImageDescription>,
    /// The mounts with data that the old image has written.
    kept_mounts: Vec<&'a Mount>,
}

fn check(change: &ChangeSet<'_>, sink: &mut Sink<'_>) {
    let Some(updates) = change.effects.updates() else {
        return;
    };

    for update in &updates.images {
        let Some(object) = change.head.deployed(update.object) else {
            continue;
        };
        let mut found = mismatches(change, updates, update, &object.object.node);
        found.extend(stale_digest(updates, update));

        for mismatch in found {
            let name = phrases::object(object.identity());
            let message = message!("the new image of {name} {}", mismatch.problem);
            sink.report_image(object, update, message)
                .key(&update.place)
                .key(mismatch.key)
                .severity(mismatch.severity)
                .detail(mismatch.note)
                .help(mismatch.help)
                .done();
        }
    }
}

/// Finds a new tag that is pinned to the digest of the old one.
fn stale_digest(updates: &Updates, update: &ImageUpdate) -> Option<Mismatch> {
    let old = ImageParts::new(update.old.as_ref()?);
    let new = ImageParts::new(&update.new);
    let (old_tag, new_tag) = old.tag.zip(new.tag)?;
    if old.digest? != new.digest? || old_tag == new_tag {
        return None;
    }

    // One image can have several tags, such as `latest`, `1.2` and `1.2.3`. All but the last may
    // have moved on since, so the registry's answer can only refute a suspicion.
    let is_other_version = release_numbers(old_tag)
        .zip(release_numbers(new_tag))
        .any(|(old, new)| old != new);
    let is_confirmed = updates
        .description(&update.new)
        .is_some_and(|image| image.is_tag_confirmed);

    (is_other_version && !is_confirmed).then(|| Mismatch {
        key: "digest",
        severity: Severity::Warning,
        problem: eco_format!("keeps the digest of `{old_tag}`"),
        note: "the container runtime pulls by digest and ignores the tag, so the old version keeps running",
        help: eco_format!("replace the digest with that of `{new_tag}`"),
    })
}

/// Returns the numbers in a tag.
fn release_numbers(tag: &str) -> impl Iterator<Item = &str> {
    tag.split(|c: char| !c.is_ascii_digit())
        .filter(|number| !number.is_empty())
}

/// Compares a new image with its old one, and with the `manifest` that runs it.
fn mismatches(
    change: &ChangeSet<'_>,
    updates: &Updates,
    update: &ImageUpdate,
    manifest: &Node,
) -> Vec<Mismatch> {
    let Some(image) = updates.description(&update.new) else {
        return Vec::new();
    };
    let old_image = update.old.as_ref().and_then(|old| updates.description(old));
    let platforms = |pod: &Node| {
        lost_platforms(
            &node_platforms(change.head, update.object.component().index()),
            pod,
            Sides {
                base: old_image?,
                head: image,
            },
        )
    };

    // A custom resource can name an image without having a container.
    let Some((old_container, container)) = containers(change.head, change, update) else {
        return Vec::from_iter(platforms(manifest));
    };

    let mut found = Vec::new();
    if let Some((old_container, old_image)) = old_container.as_ref().zip(old_image) {
        let step = ImageChange {
            containers: Sides {
                base: old_container,
                head: &container,
            },
            images: Sides {
                base: old_image,
                head: image,
            },
            kept_mounts: stored_data::kept_mounts(old_container, &container),
        };

        // If the old image ran in spite of it, a webhook sets the user.
        if root_user(old_container, old_image).is_none() {
            found.extend(root_user(&container, image));
        }
        found.extend(step.user_mismatch());
        // Mounting the data at the new place would not help with a version that cannot open it.
        if !stored_data::has_conflict(change, update) {
            found.extend(step.directory());
        }
        found.extend(step.port(change.head));
        found.extend(step.entrypoint());
    } else {
        found.extend(root_user(&container, image));
    }

    found.extend(platforms(&container.pod.spec));
    found
}

fn lost_platforms(
    nodes: &NodePlatforms<'_>,
    pod: &Node,
    images: Sides<&ImageDescription>,
) -> Option<Mismatch> {
    let Sides {
        base: old,
        head: new,
    } = images.map(|image| &image.platforms);
    // The registry has not named the platforms.
    if new.is_empty() {
        return None;
    }
    let is_lost =
        |platform: &&str| lacks_platform(pod, new, platform) && !lacks_platform(pod, old, platform);

    let mut lost: Vec<&str> = if nodes.names.is_empty() {
        COMMON_PLATFORMS.into_iter().filter(is_lost).collect()
    } else {
        nodes.names.iter().copied().filter(is_lost).collect()
    };

    // Few clusters have nodes of the other platforms.
    let mut severity = Severity::Warning;
    if lost.is_empty() && nodes.names.is_empty() {
        severity = Severity::Info;
        lost = old.iter().map(EcoString::as_str).filter(is_lost).collect();
    }
    if lost.is_empty() {
        return None;
    }

    Some(Mismatch {
        key: "platform",
        severity,
        problem: eco_format!("is no longer available for {}", phrases::list(&lost)),
        note: "on such nodes, its pods fail with \"no match for platform in manifest\" or \"exec format error\"",
        help: match &nodes.citation {
            Some(citation) => eco_format!("keep the old image: {citation}"),
            None => "keep the old image, or list the platforms of your nodes in `images.platforms`"
                .into(),
        },
    })
}

fn root_user(container: &LinkedContainer<'_>, image: &ImageDescription) -> Option<Mismatch> {
    let setting = |field| container.pod.security(container.container, field);
    if setting("runAsNonRoot")?.as_bool() != Some(true) || setting("runAsUser").is_some() {
        return None;
    }

    let (user, note) = match image.user.parse::<u64>() {
        Ok(0) => (
            "root".into(),
            "the kubelet refuses it (\"container has runAsNonRoot and image will run as root\")",
        ),
        Ok(_) => return None,
        Err(_) => (
            eco_format!("`{}`", image.user),
            "the kubelet refuses it (\"container has runAsNonRoot and image has non-numeric user\")",
        ),
    };
    Some(Mismatch {
        key: "root",
        severity: Severity::Warning,
        problem: eco_format!("runs as {user}, under `runAsNonRoot`"),
        note,
        help: "set a numeric `runAsUser`".into(),
    })
}

impl ImageChange<'_> {
    fn user_mismatch(&self) -> Option<Mismatch> {
        let mount = self.kept_mounts.first()?;
        let LinkedContainer { pod, container, .. } = self.containers.head;
        let Sides {
            base: old,
            head: new,
        } = self.images.map(|image| &image.user);

        let is_pinned = ["runAsUser", "fsGroup"]
            .iter()
            .any(|field| pod.security(container, field).is_some());
        // A name and a number may be the same user, and root can read anything.
        let is_comparable = old == "0" || old.parse::<u64>().is_ok() == new.parse::<u64>().is_ok();
        if old == new || new == "0" || !is_comparable || is_pinned {
            return None;
        }

        Some(Mismatch {
            key: "user",
            severity: Severity::Warning,
            problem: eco_format!(
                "runs as user `{new}`, but user `{old}` has written the files in `{}`",
                mount.path
            ),
            note: "it may fail with \"permission denied\"",
            help: "set `fsGroup` in the pod's `securityContext`, or `runAsUser` to the old user"
                .into(),
        })
    }

    fn directory(&self) -> Option<Mismatch> {
        // The pod chooses the directory itself.
        let mut variables = self.images.head.data_directories.keys();
        if variables.any(|name| self.containers.head.has_variable(name) == Some(true)) {
            return None;
        }

        let Sides {
            base: from,
            head: to,
        } = self
            .moved_by_variable()
            .or_else(|| self.moved_by_volume())?;
        Some(Mismatch {
            key: "directory",
            severity: Severity::Warning,
            problem: eco_format!("keeps its data in `{to}` instead of `{from}`"),
            note: "it starts without the existing data",
            help: eco_format!("mount the data at `{to}`"),
        })
    }

    /// Returns the path of a container's directory within its volume, if that is a kept one.
    fn stored(&self, container: &LinkedContainer<'_>, directory: &str) -> Option<EcoString> {
        let directory = absolute(directory);
        let (mount, rest) = container.container.mount_of(&directory)?;
        let is_kept = self
            .kept_mounts
            .iter()
            .any(|kept| kept.volume == mount.volume);
        is_kept.then(|| rest.into())
    }

    /// Returns the data directories, if a variable of the images such as `PGDATA` moves the data.
    fn moved_by_variable(&self) -> Option<Sides<&EcoString>> {
        for (name, from) in &self.images.base.data_directories {
            if let Some(to) = self.images.head.data_directories.get(name)
                && let Some(before) = self.stored(self.containers.base, from)
                && self.stored(self.containers.head, to) != Some(before)
            {
                return Some(Sides {
                    base: from,
                    head: to,
                });
            }
        }
        None
    }

    /// Returns the data directories, if the new image declares a volume that nothing is mounted at.
    fn moved_by_volume(&self) -> Option<Sides<&EcoString>> {
        let Sides {
            base: old,
            head: new,
        } = self.images.map(|image| &image.volumes);
        let from = old.iter().find(|from| {
            !new.contains(from) && self.stored(self.containers.base, from).is_some()
        })?;

        // A parent of the old directory still has the data.
        let to = new.iter().find(|to| {
            !old.contains(to)
                && self.stored(self.containers.head, to).is_none()
                && below(&absolute(from), &absolute(to)).is_none()
        })?;
        Some(Sides {
            base: from,
            head: to,
        })
    }

    fn port(&self, linked: &Linked<'_>) -> Option<Mismatch> {
        let Sides {
            base: old,
            head: new,
        } = self.images.map(|image| &image.ports);
        let successor = new
            .iter()
            .find(|port| !old.contains(port))
            .or(new.first())?;

        let (user, port) =
            used_ports(linked, self.containers.head)
                .into_iter()
                .find(|(_, port)| {
                    old.contains(port)
                        && !new.contains(port)
                        && !is_configured(self.containers.head, *port)
                })?;
        Some(Mismatch {
            key: "port",
            severity: Severity::Warning,
            problem: eco_format!("no longer exposes port {port}, which {user} uses"),
            note: "connections to it probably fail with \"connection refused\"",
            help: eco_format!("use port {successor}, or configure the program to listen on {port}"),
        })
    }

    fn entrypoint(&self) -> Option<Mismatch> {
        let Sides {
            base: earlier,
            head: container,
        } = self.containers.map(|it| it.container);
        let Sides {
            base: old,
            head: new,
        } = self.images.map(|image| &image.entrypoint);
        // Whoever edits the arguments too has noticed the new entrypoint.
        if old == new || !earlier.arguments().eq(container.arguments()) {
            return None;
        }
        let first = container.arguments().next()?;

        let is_same_program = old.rsplit('/').next() == new.rsplit('/').next();
        let has_moved = is_same_program && old.starts_with('/') && new.starts_with('/');
        let command = container.node.get("command");
        let has_command = command.is_some_and(|command| !command.items().is_empty());
        let (note, help) = if has_command && has_moved && first.as_str() == Some(old) {
            (
                "`command` still has the old path",
                "update or remove `command`",
            )
        } else if !has_command && !is_same_program {
            (
                "another program receives the pod's `args`",
                "adapt `args`, or set `command`",
            )
        } else {
            return None;
        };

        let quote = |entrypoint: &str| match entrypoint {
            "" => "none".into(),
            _ => eco_format!("`{entrypoint}`"),
        };
        Some(Mismatch {
            key: "entrypoint",
            severity: Severity::Warning,
            problem: eco_format!(
                "changes its entrypoint from {} to {}",
                quote(old),
                quote(new)
            ),
            note,
            help: help.into(),
        })
    }
}

/// Returns each probe and Service that connects to a container, with the port.
fn used_ports(linked: &Linked<'_>, target: &LinkedContainer<'_>) -> Vec<(EcoString, i64)> {
    let LinkedContainer {
        container, owner, ..
    } = target;
    let mut used = Vec::new();
    for (handler, port) in container.handler_ports() {
        used.extend(
            container
                .port_number(port)
                .map(|port| (eco_format!("its `{handler}`"), port)),
        );
    }

    for service in linked.objects_of_kind("", "Service") {
        let selects_owner =
            |backends: Vec<link::Deployed<'_>>| backends.iter().any(|it| it.id == owner.id);
        if service.namespace() != owner.namespace()
            || !linked.backends(service).is_some_and(selects_owner)
        {
            continue;
        }
        for entry in service.items(&["spec", "ports"]) {
            let port = entry.get("targetPort").or(entry.get("port"));
            let port = port.and_then(|port| container.port_number(port));
            used.extend(port.map(|port| (phrases::object(service.identity()).text(), port)));
        }
    }
    used
}

/// Whether a setting has the number of a port, and so may make the program listen on it.
fn is_configured(container: &LinkedContainer<'_>, port: i64) -> bool {
    let settings = container.settings();
    let texts = settings.iter().filter_map(|setting| setting.value.text());
    let mut numbers = texts.flat_map(|text| text.split(|c: char| !c.is_ascii_digit()));
    numbers.any(|number| number.parse() == Ok(port))
}
