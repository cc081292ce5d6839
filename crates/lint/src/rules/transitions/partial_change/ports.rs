//! Finds the probes and Services that no longer connect to the port of their container.

use ecow::{EcoString, eco_format};
use yaml::Node;

use super::{Client, Revision, container_port};
use crate::checks::facts::{Basis, Violation, describe};
use crate::message::message;
use crate::phrases;

/// The evidence that a container listens on another port than a client uses.
struct ActualPort<'a> {
    /// The start of a sentence that ends with the port.
    source: EcoString,
    number: i64,
    value: &'a Node,
}

/// Describes the first stale port, with all of its clients.
pub(super) fn stale_port(old: &Revision<'_>, new: &Revision<'_>) -> Option<Violation> {
    let mut first: Option<(Client<'_>, ActualPort<'_>)> = None;
    let mut names = Vec::new();
    for (name, client) in &new.clients {
        let is_served =
            new.listeners(client.port).next().is_some() || new.has_neighbour_on(client.port);
        if !is_served
            && let Some(before) = old.clients.get(name)
            && let Some(actual) = actual_port(old, new, before.port, client.port)
        {
            let (reported, _) = first.get_or_insert((*client, actual));
            if reported.port == client.port {
                names.push(name.clone());
            }
        }
    }

    let (Client { port, field }, actual) = first?;
    let message = message!(
        "{} is called on port {port}, but {} port {}",
        describe(&new.linked),
        actual.source,
        actual.number
    );
    let note = eco_format!(
        "port {port} is used by {} (\"connection refused\")",
        phrases::join(&names)
    );
    let violation = Violation::new(Basis::Guessed, actual.value, message)
        .word(&actual.number.to_string())
        .note_at(note, field.span)
        .help("use the program's port in each probe and `targetPort`, as the base does");
    Some(violation)
}

/// Returns the evidence that the container does not listen on `port`, whose client used `before`.
fn actual_port<'a>(
    old: &Revision<'_>,
    new: &Revision<'a>,
    before: i64,
    port: i64,
) -> Option<ActualPort<'a>> {
    // The client may move to a second port, which needs no setting.
    if port != before && new.declared.contains(&port) && new.declared.contains(&before) {
        return None;
    }

    for place in old.listeners(before) {
        for (key @ (number, own_place), value) in &new.listening {
            // One setting can have several ports. Those that the base has too are not the successor.
            if own_place == place && (*number == before || !old.listening.contains_key(key)) {
                return Some(ActualPort {
                    source: eco_format!("{} sets", place.setting),
                    number: *number,
                    value,
                });
            }
        }
    }

    let container = new.linked.container;
    let mut old_entries = old.linked.container.ports().iter();
    let was_declared = old_entries.any(|entry| container_port(entry) == Some(before));
    if !was_declared
        || new.declared.contains(&port)
        || !container.has_known_items("ports", "containerPort")
    {
        return None;
    }

    // A declaration that is only removed says nothing about the program.
    let is_successor = |own: i64| own == before || !old.declared.contains(&own);
    let mut entries = container.ports().iter();
    let successor = entries.find(|entry| container_port(entry).is_some_and(is_successor))?;
    Some(ActualPort {
        source: "declares".into(),
        number: container_port(successor)?,
        value: successor.get("containerPort")?,
    })
}
