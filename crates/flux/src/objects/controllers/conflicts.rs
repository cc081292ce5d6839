//! Values that a controller parses, but cannot run with because of another flag or its default.

use super::{Origin, Process, SOURCE};

const LEASE: &str = "leader-election-lease-duration";
const RENEWAL: &str = "leader-election-renew-deadline";
const RETRY: &str = "leader-election-retry-period";

/// Describes the values that would work, if that of a flag does not. Of two flags that are both
/// set, only one is blamed.
pub(super) fn expected_value(process: &Process, flag: &str) -> Option<&'static str> {
    match flag {
        LEASE | RENEWAL | RETRY => of_election(process, flag),
        _ => of_listener(process, flag),
    }
}

/// Applies the conditions of client-go's `NewLeaderElector`.
fn of_election(process: &Process, flag: &str) -> Option<&'static str> {
    let flags = &process.flags;
    // The operator and the chart enable the election themselves.
    let is_implied =
        process.origin != Origin::Deployment && flags.value("enable-leader-election").is_none();
    if !is_implied && !flags.is_set("enable-leader-election") {
        return None;
    }

    let duration = |name, default| {
        let text = flags.value(name).unwrap_or(default);
        gostd::time::parse_duration(text).ok().map(i128::from)
    };
    let lease = duration(LEASE, "35s")?;
    let renewal = duration(RENEWAL, "30s")?;
    let retry = duration(RETRY, "5s")?;
    let has_time_to_retry = renewal * 10 > retry * 12;

    Some(match flag {
        LEASE if lease <= renewal => {
            "more than `--leader-election-renew-deadline` (30s by default)"
        }
        RENEWAL if lease <= renewal && flags.value(LEASE).is_none() => {
            "less than `--leader-election-lease-duration` (35s by default)"
        }
        RENEWAL if !has_time_to_retry && flags.value(RETRY).is_none() => {
            "more than 1.2 times `--leader-election-retry-period` (5s by default)"
        }
        RETRY if !has_time_to_retry || retry <= 0 => {
            "between 0 and five sixths of `--leader-election-renew-deadline` (30s by default)"
        }
        _ => return None,
    })
}

fn of_listener(process: &Process, flag: &str) -> Option<&'static str> {
    let mut listeners = vec![("metrics-addr", ":8080"), ("health-addr", ":9440")];
    match process.controller {
        SOURCE | "source-watcher" => listeners.push(("storage-addr", ":9090")),
        "notification-controller" => {
            listeners.extend([("events-addr", ":9090"), ("receiverAddr", ":9292")])
        }
        _ => {}
    }

    let own = listeners.iter().position(|(name, _)| *name == flag)?;
    let address = process.flags.value(flag)?;
    if !address.contains(':') && !matches!(address, "" | "0") {
        return Some("an address with a colon before its port");
    }

    for (index, (name, default)) in listeners.into_iter().enumerate() {
        let other = process.flags.value(name);
        if (index > own || other.is_none()) && overlap(address, other.unwrap_or(default)) {
            return Some("a port on which the controller does not already listen");
        }
    }
    None
}

fn overlap(first: &str, second: &str) -> bool {
    let (Some((host, port)), Some((other_host, other_port))) =
        (first.rsplit_once(':'), second.rsplit_once(':'))
    else {
        return false;
    };
    let is_any = |host: &str| matches!(host, "" | "0.0.0.0" | "[::]");
    port == other_port && port != "0" && (host == other_host || is_any(host) || is_any(other_host))
}
