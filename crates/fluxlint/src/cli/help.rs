//! The layout of `--help`: commands in groups, and flags under the same headings everywhere.

use std::fmt::Write;

use clap::Command;

/// The commands for Flux repositories that are listed with their summaries. Others are only named.
const GROUPS: [(&str, &str); 4] = [
    ("Everyday commands", "review check diff init explain"),
    (
        "Inspect a repository",
        "render why graph timing netpol validate",
    ),
    ("Automate", "comment merge verdict reconcile vendor"),
    ("Set up", "externals lsp completions cache"),
];

/// The second part, as in the manual.
const PACKAGES: (&str, &str) = (
    "Packages, another way to write a cluster (nothing above needs them)",
    "import build deploy operator",
);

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
    (
        "Repository",
        "repo rev fleet fleet-source fleet-base config allow-program entrypoint",
    ),
    (
        "Network and cache",
        "offline refresh clone cache-dir no-cache build-cache-size no-private-network",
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
    let header = root.get_styles().get_header();
    let first = String::from_iter(GROUPS.map(|it| group(root, it)));
    let second = group(root, PACKAGES);
    let listed = Vec::from_iter(
        GROUPS
            .iter()
            .chain([&PACKAGES])
            .flat_map(|it| it.1.split(' ')),
    );

    let names = root.get_subcommands().map(Command::get_name);
    let others = Vec::from_iter(names.filter(|name| !listed.contains(name))).join(", ");
    format!(
        "{first}\n{header}Other commands:{header:#}\n  {others}\n{second}\n\
         {header}Options:{header:#}\n{{options}}\n\n\
         `fluxlint help COMMAND` describes a command. \
         Exit status: 0 success, 1 findings, 2 the command could not run."
    )
}

fn group(root: &Command, (title, names): (&str, &str)) -> String {
    let styles = root.get_styles();
    let (header, literal) = (styles.get_header(), styles.get_literal());
    let mut text = format!("\n{header}{title}:{header:#}\n");
    // Some commands depend on a feature.
    for command in names.split(' ').filter_map(|it| root.find_subcommand(it)) {
        let about = command.get_about().cloned().unwrap_or_default();
        let name = command.get_name();
        let _ = writeln!(text, "  {literal}{name:12}{literal:#} {about}");
    }
    text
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
