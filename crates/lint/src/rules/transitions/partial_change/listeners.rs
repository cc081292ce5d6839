//! Finds a listener that is lost although its port stays the same.

use std::collections::BTreeMap;

use ecow::eco_format;
use link::internal::Channel;
use yaml::Node;

use super::{Place, Revision};
use crate::checks::facts::{Basis, Violation, describe};
use crate::message::message;
use crate::query::setting;

/// The addresses that one setting binds.
struct Binding<'a> {
    is_loopback_only: bool,
    value: &'a Node,
}

/// The bindings by their place, and by their port if the setting has one.
type Bindings<'a> = BTreeMap<(Place, Option<i64>), Binding<'a>>;

fn bindings<'a>(revision: &Revision<'a>) -> Bindings<'a> {
    let mut found = Bindings::new();
    for setting in revision.linked.settings() {
        // The command of a probe calls its addresses.
        if setting.channel == Channel::Handler {
            continue;
        }

        for word in setting::words(&setting) {
            let Some(address) = word.local_address() else {
                continue;
            };
            let binding = found
                .entry((Place::new(&setting, word.key), address.port.map(i64::from)))
                .or_insert(Binding {
                    is_loopback_only: true,
                    value: setting.value,
                });
            binding.is_loopback_only &= address.is_loopback;
        }
    }
    found
}

/// Whether a setting may accept connections to a port from outside the pod.
fn is_open(bindings: &Bindings<'_>, port: i64) -> bool {
    let mut all = bindings.iter();
    all.any(|((_, own), binding)| !binding.is_loopback_only && own.is_none_or(|own| own == port))
}

fn has_same_settings(old: &Revision<'_>, new: &Revision<'_>) -> bool {
    let (before, after) = (old.linked.settings(), new.linked.settings());
    let old_values = before.iter().map(|setting| setting.value.text());
    old_values.eq(after.iter().map(|setting| setting.value.text()))
}

/// Finds a setting that moves from all addresses to loopback, while a probe or Service connects to it.
pub(super) fn moved_to_loopback(old: &Revision<'_>, new: &Revision<'_>) -> Option<Violation> {
    // On the node's network, the kubelet can reach loopback.
    let is_on_host = new
        .linked
        .pod
        .spec
        .get("hostNetwork")
        .and_then(Node::as_bool)
        == Some(true);
    if is_on_host || has_same_settings(old, new) {
        return None;
    }

    let (before, after) = (bindings(old), bindings(new));
    for (key @ (place, port), binding) in &after {
        // A setting with only a port binds all addresses.
        let was_open = match before.get(key) {
            Some(earlier) => !earlier.is_loopback_only,
            None => port.is_some_and(|port| old.listening.contains_key(&(port, place.clone()))),
        };
        if !binding.is_loopback_only || !was_open {
            continue;
        }

        let Some((name, client)) = new.clients.iter().find(|(_, client)| {
            port.is_none_or(|port| port == client.port)
                && !is_open(&after, client.port)
                && !new.has_neighbour_on(client.port)
        }) else {
            continue;
        };

        let message = message!(
            "{} makes {} listen only on loopback",
            place.setting,
            describe(&new.linked)
        );
        let note = eco_format!("{name} connects to the pod's address (\"connection refused\")");
        let violation = Violation::new(Basis::Guessed, binding.value, message)
            .note_at(note, client.field.span)
            .help("listen on all addresses, as the base does");
        return Some(violation);
    }
    None
}

/// Finds the variable with a called port whose name changes by a typo, although the image is the same.
pub(super) fn misspelt_variable(old: &Revision<'_>, new: &Revision<'_>) -> Option<Violation> {
    let (before, after) = (old.linked.container, new.linked.container);
    if before.node.str_at(&["image"]) != after.node.str_at(&["image"]) {
        return None;
    }

    let mut listeners = old.listening.keys();
    listeners.find_map(|(port, place)| misspelling(old, new, &place.key, *port))
}

/// Describes the misspelling of the variable `name`, which sets `port` in the base.
fn misspelling(old: &Revision<'_>, new: &Revision<'_>, name: &str, port: i64) -> Option<Violation> {
    let was_set = |name: &str| {
        old.linked
            .container
            .variables
            .iter()
            .any(|it| it.name == name)
    };
    if !was_set(name) || new.linked.has_variable(name) == Some(true) {
        return None;
    }

    let mut variables = new.linked.container.variables.iter();
    let typo = variables.find(|it| !was_set(&it.name) && link::is_typo(name, &it.name))?;
    let (client_name, client) = new.clients.iter().find(|(_, client)| client.port == port)?;

    // An argument or a file that refers to the new name shows that it is meant.
    let settings = new.linked.settings();
    if settings
        .iter()
        .any(|setting| setting::text(setting).contains(typo.name.as_str()))
    {
        return None;
    }

    let message = message!(
        "{} now sets `{}` instead of `{name}`",
        describe(&new.linked),
        typo.name
    );
    let note = eco_format!(
        "unless the old name was wrong, the program uses its default port, but {client_name} \
         uses {port}"
    );
    let violation = Violation::new(Basis::Guessed, typo.node.get("name")?, message)
        .note_at(note, client.field.span)
        .help("restore the name");
    Some(violation)
}
