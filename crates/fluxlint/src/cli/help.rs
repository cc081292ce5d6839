//! The layout of `--help`: commands in groups, and flags under the same headings everywhere.

use std::fmt::Write;

use clap::Command;

/// The commands that are listed with their summaries. All others are only named.
const GROUPS: [(&str, &str); 5] = [
    ("Everyday commands", "check review diff init explain"),
    (
        "Inspect a repository",
        "render why graph timing netpol validate",
    ),
    ("Automate", "comment merge verdict reconcile vendor"),
    ("Packages", "import build deploy operator"),
    ("Set up", "lsp completions cache"),
];

/// The headings of flags, in order. The flags that are specific to a command precede them.
const HEADINGS: [(&str, &str); 6] = [
    ("Output", "format output report verbose"),
    (
        "Exit status",
        "fail-on fail-on-not-proven gate accept allow-unproven exit-code",
    ),
    (
        "Baseline",
        "baseline no-baseline write-baseline update-baseline",
    ),
    ("Cluster", "kubeconfig context"),
    ("Repository", "repo rev config allow-program entrypoint"),
    (
        "Network and cache",
        "offline refresh cache-dir no-cache build-cache-size no-private-network",
    ),
];

/// The commands whose flags are those of an upstream program.
pub(super) const UPSTREAM: [&str; 2] = ["kustomize", "template"];

pub(super) fn arrange(root: Command) -> Command {
    let template = format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n{}",
        list(&root)
    );
    root.help_template(template).mut_subcommands(with_headings)
}

fn list(root: &Command) -> String {
    let styles = root.get_styles();
    let (header, literal) = (styles.get_header(), styles.get_literal());
    let mut text = String::new();
    for (title, names) in GROUPS {
        let _ = writeln!(text, "\n{header}{title}:{header:#}");
        // Some commands depend on a feature.
        for command in names.split(' ').filter_map(|it| root.find_subcommand(it)) {
            let about = command.get_about().cloned().unwrap_or_default();
            let name = command.get_name();
            let _ = writeln!(text, "  {literal}{name:12}{literal:#} {about}");
        }
    }
    let is_listed = |name: &str| GROUPS.iter().any(|it| it.1.split(' ').any(|it| it == name));
    let names = root.get_subcommands().map(Command::get_name);
    let others = Vec::from_iter(names.filter(|name| !is_listed(name))).join(", ");
    format!(
        "{text}\n{header}Other commands:{header:#}\n  {others}\n\n\
         {header}Options:{header:#}\n{{options}}\n\n\
         `fluxlint help COMMAND` describes a command. \
         Exit status: 0 success, 1 findings, 2 the command could not run."
    )
}

fn with_headings(mut command: Command) -> Command {
    if UPSTREAM.contains(&command.get_name()) {
        return command;
    }
    for (heading, flags) in HEADINGS {
        for flag in flags.split(' ') {
            let found = command
                .get_arguments()
                .find(|it| it.get_long() == Some(flag));
            // This moves the flag to the end, which orders the headings.
            if let Some(id) = found.map(|it| it.get_id().clone()) {
                command = command.mut_arg(id, |arg| arg.help_heading(heading));
            }
        }
    }
    command.mut_subcommands(with_headings)
}
