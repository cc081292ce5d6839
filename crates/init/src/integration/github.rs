//! The workflow for GitHub Actions.

use yaml::Node;

use super::{
    Addition, Address, Fleet, Setting, find, is_enabled, mentions, parse, scalar,
    without_instructions,
};

pub(super) const PATHS: [&str; 2] = [
    ".github/workflows/fluxlint.yml",
    ".github/workflows/fluxlint.yaml",
];

const TEMPLATE: &str = include_str!("../../templates/github.yml");
const PLACEHOLDER: &str = "OWNER/REPO@REF";
const FLEET_KEY: &str = "FLEET_DEPLOY_KEY";
const MEANING: &str = "the GitHub repository and the commit that you got fluxlint from";

/// Creates the workflow. An existing one is never edited.
pub(super) fn add(old: &str, setting: &Setting) -> Addition {
    let mut addition = Addition::unchanged("it exists already");
    if old.is_empty() {
        addition.text = Some(workflow(setting));
        addition.summary = format!(
            "reviews pull requests, and checks `{}`{}",
            setting.branch,
            setting.extras()
        );
        addition.steps.extend(setting.fleet.iter().map(|fleet| {
            format!("unless {} is public, give it a read-only deploy key, and store the private key in this repository's secret {FLEET_KEY}", fleet.repository)
        }));
    } else {
        let workflow = parse(old).unwrap_or_default().pop();
        addition.steps = missing_settings(&workflow.unwrap_or_else(Node::null), setting);
    }

    let text = addition.text.as_deref().unwrap_or(old);
    if text.contains(&format!("uses: {PLACEHOLDER}")) {
        let action = setting.address.as_ref().and_then(Address::action);
        let value = action.as_deref().unwrap_or(MEANING);
        let step = format!("replace {PLACEHOLDER} in the workflow with {value}");
        addition.steps.push(step);
    }
    addition
}

/// Returns the edits that an existing workflow needs.
fn missing_settings(workflow: &Node, setting: &Setting) -> Vec<String> {
    let mut steps = Vec::new();

    let has_fleet = find(workflow, "fleet").is_some() || mentions(workflow, "--fleet");
    if setting.fleet.is_some() && !has_fleet {
        steps.push("make the workflow check out the fleet, as --stdout shows".into());
    }

    let listed = find(workflow, "automerge-branches").and_then(Node::as_str);
    if let Some(bot) = &setting.bot
        && !bot.is_covered_by(listed.unwrap_or_default())
    {
        let prefixes = bot.prefixes.join(" ");
        steps.push(format!("set `automerge-branches: {prefixes}` under `with` in the workflow, so that Renovate's updates get `review --automerge`"));
    }

    let branches = find(workflow, "push").and_then(|push| push.get("branches"));
    for prefix in setting.pushed_prefixes() {
        let pattern = format!("{prefix}**");
        if !branches.is_some_and(|it| mentions(it, &pattern)) {
            steps.push(format!(
                "make sure that the workflow runs for pushes to `{pattern}`, in `on.push.branches`"
            ));
        }
    }

    if setting.needs_kyverno && !is_enabled(workflow, "kyverno") && !mentions(workflow, "kyverno") {
        steps.push(
            "set `kyverno: true` under `with` in the workflow, so that it evaluates your policies"
                .into(),
        );
    }

    steps
}

/// Returns the lines of the Action's inputs that the template lacks.
fn inputs(setting: &Setting) -> Vec<String> {
    let mut lines = Vec::new();
    if !setting.directory.is_empty() {
        lines.push(format!("repo: {}", scalar(&setting.directory)));
    }
    if let Some(fleet) = &setting.fleet {
        let path = fleet.path_in("${{ runner.temp }}/fleet");
        lines.push(format!("fleet: {path}"));
        if !fleet.sources.is_empty() {
            lines.push(format!("args:{}", fleet.flags()));
        }
    }
    if let Some(bot) = &setting.bot {
        lines.push("# Renovate's branches get `review --automerge`.".into());
        lines.push(format!(
            "automerge-branches: {}",
            scalar(&bot.prefixes.join(" "))
        ));
    }
    if setting.needs_kyverno {
        lines.push("kyverno: true".into());
    }
    lines
}

/// Returns the lines of the steps that check out the fleet.
fn fleet_steps(fleet: &Fleet) -> Vec<String> {
    let checkout = TEMPLATE.lines().find(|it| it.contains("actions/checkout@"));
    vec![
        "# Whoever can edit this workflow can read the whole fleet.".into(),
        checkout.unwrap_or_default().trim_start().into(),
        "  with:".into(),
        format!("    repository: {}", scalar(&fleet.repository)),
        format!("    ssh-key: ${{{{ secrets.{FLEET_KEY} }}}}"),
        "    path: .fluxlint-fleet".into(),
        "    persist-credentials: false".into(),
        "# The fleet is not part of the change.".into(),
        r#"- run: mv .fluxlint-fleet "$RUNNER_TEMP/fleet""#.into(),
    ]
}

fn workflow(setting: &Setting) -> String {
    // A filter of branches is a pattern.
    let branch = setting.branch.replace('+', "\\+").replace('!', "\\!");
    let mut branches = vec![scalar(&branch)];
    branches.extend(
        setting
            .pushed_prefixes()
            .iter()
            .map(|prefix| scalar(&format!("{prefix}**"))),
    );

    let action = setting.address.as_ref().and_then(Address::action);
    let mut text = String::new();
    for line in without_instructions(TEMPLATE).lines() {
        let content = line.trim_start();
        let indent = &line[..line.len() - content.len()];
        if let Some(fleet) = &setting.fleet {
            // Even the job of a fork can restore a cache, which would have the fleet's builds.
            if content.contains("cache") {
                continue;
            }
            if content.contains(PLACEHOLDER) {
                for step in fleet_steps(fleet) {
                    text += &format!("{indent}{step}\n");
                }
            }
        }

        if content.starts_with("command:") {
            for input in inputs(setting) {
                text += &format!("{indent}{input}\n");
            }
        }
        if content.contains(PLACEHOLDER) && action.is_none() {
            text += &format!("{indent}# Fill in {MEANING}.\n");
        }
        let line = line.replace(PLACEHOLDER, action.as_deref().unwrap_or(PLACEHOLDER));
        text += &line.replace("[main]", &format!("[{}]", branches.join(", ")));
        text.push('\n');
    }

    text
}
