//! The job for GitLab CI.

use yaml::Node;

use super::{
    Addition, Address, Fleet, Setting, append, find, is_enabled, mentions, parse, scalar,
    without_instructions,
};

pub(super) const PATH: &str = ".gitlab-ci.yml";

const TEMPLATE: &str = include_str!("../../templates/gitlab.yml");
const JOB: &str = "fluxlint";
const STAGE: &str = "test";
const BRANCHES: &str = "FLUXLINT_AUTOMERGE_BRANCHES";
const KYVERNO: &str = "FLUXLINT_KYVERNO";

/// The defaults of other jobs that fluxlint's image cannot run, or has no use for.
const INHERITED: [&str; 3] = ["before_script", "after_script", "services"];

/// Appends the job to a pipeline.
pub(super) fn add(old: &str, setting: &Setting) -> Result<Addition, String> {
    let before = parse(&append(old, ""))?;
    // A header with `spec` can precede the pipeline.
    let pipeline = before.last().cloned().unwrap_or_else(Node::null);
    let is_included = pipeline.get("include").is_some_and(|it| mentions(it, JOB));
    let runs = |command| mentions(&pipeline, &format!("fluxlint {command}"));
    let has_command = ["check", "review", "merge"].into_iter().any(runs);
    if pipeline.get(JOB).is_some() || is_included || has_command {
        return Ok(Addition {
            steps: missing_settings(&pipeline, setting),
            ..Addition::unchanged("it runs fluxlint already")
        });
    }

    let image = setting.address.as_ref().and_then(Address::image);
    let job = job(&pipeline, setting, image.as_deref());
    let gap = if old.is_empty() { "" } else { "\n" };
    let text = append(old, &format!("{gap}{job}"));
    if !only_adds_job(&before, &text) {
        return Err("a job cannot be appended to its layout".into());
    }

    let mut steps = Vec::new();
    if image.is_none() {
        steps.push(
            "build and push the `git` target of fluxlint's Containerfile, \
             and set the CI/CD variable FLUXLINT_IMAGE to its name",
        );
    }
    steps.push(
        "for comments and approvals, set the masked CI/CD variable FLUXLINT_TOKEN \
         to an access token with the Reporter role and the `api` scope",
    );
    if pipeline.get("include").is_some() && pipeline.get("stages").is_none() {
        steps.push("if an included file defines `stages`, make sure that `test` is one of them");
    }
    if pipeline.is_map() && !mentions(&pipeline, "merge_request") {
        steps.push(
            "make sure that `workflow` and your other jobs allow merge request pipelines, \
             in which the review runs",
        );
    }
    if pipeline.get("workflow").is_some() && push_rule(setting).is_some() {
        steps.push("make sure that `workflow` allows pipelines for pushes to Renovate's branches");
    }

    if setting.fleet.is_some() {
        steps.push("add this project to the CI/CD job token allowlist of the fleet's project");
    }

    Ok(Addition {
        text: Some(text),
        summary: format!(
            "a job that reviews merge requests, and checks the default branch{}",
            setting.extras()
        ),
        steps: steps.into_iter().map(Into::into).collect(),
    })
}

/// Returns the edits that an existing job needs. An older script does not read the variables.
fn missing_settings(pipeline: &Node, setting: &Setting) -> Vec<String> {
    let mut steps = Vec::new();

    if setting.fleet.is_some() && !mentions(pipeline, "--fleet") {
        steps.push("make the job clone the fleet, as --stdout shows".into());
    }

    let listed = find(pipeline, BRANCHES).and_then(Node::as_str);
    if let Some(bot) = &setting.bot
        && !bot.is_covered_by(listed.unwrap_or_default())
    {
        let prefixes = bot.prefixes.join(" ");
        steps.push(format!("give the job `{BRANCHES}: {prefixes}` and the script that --stdout shows, so that Renovate's updates get `review --automerge`"));
    }

    let job = pipeline.get(JOB).unwrap_or(pipeline);
    if let Some(rule) = push_rule(setting)
        && !mentions(job, &rule)
    {
        steps.push(format!("make sure that the job has the rule `if: {rule}`"));
    }

    if setting.needs_kyverno && !is_enabled(pipeline, KYVERNO) {
        steps.push(format!("give the job `{KYVERNO}: \"true\"` and the script that --stdout shows, unless its image has `kyverno`"));
    }

    steps
}

/// Returns the condition that matches the pushes of a bot, if they need a review.
fn push_rule(setting: &Setting) -> Option<String> {
    let mut conditions = Vec::new();
    for prefix in setting.pushed_prefixes() {
        let escaped = prefix.replace('.', r"\.").replace('/', r"\/");
        conditions.push(format!("$CI_COMMIT_BRANCH =~ /^{escaped}/"));
    }
    (!conditions.is_empty()).then(|| conditions.join(" || "))
}

fn job(pipeline: &Node, setting: &Setting, image: Option<&str>) -> String {
    let mut head = format!("  stage: {}\n", scalar(stage(pipeline)));
    for key in INHERITED {
        if pipeline.get(key).is_some() || pipeline.path(&["default", key]).is_some() {
            head += &format!("  {key}: []\n");
        }
    }

    let mut job = without_instructions(TEMPLATE).replace(&format!("  stage: {STAGE}\n"), &head);
    if let Some(image) = image {
        let variables = format!("  variables:\n    FLUXLINT_IMAGE: {image}\n");
        job = job.replace("  variables:\n", &variables);
    }

    if let Some(bot) = &setting.bot {
        let prefixes = scalar(&bot.prefixes.join(" "));
        job = job.replace(
            &format!("{BRANCHES}: \"\""),
            &format!("{BRANCHES}: {prefixes}"),
        );
    }
    if let Some(rule) = push_rule(setting) {
        job = job.replace("  rules:\n", &format!("  rules:\n    - if: {rule}\n"));
    }
    if setting.needs_kyverno {
        job = job.replace(
            &format!("{KYVERNO}: \"false\""),
            &format!("{KYVERNO}: \"true\""),
        );
    }

    if !setting.directory.is_empty() {
        let quoted = setting.directory.replace('\'', r"'\''");
        job = job.replace(
            "$FLUXLINT_ARGS",
            &format!("--repo='{quoted}' $FLUXLINT_ARGS"),
        );
    }

    if let Some(fleet) = &setting.fleet {
        job = with_fleet(&job, fleet);
    }

    // The template's header names the variables that the job needs.
    let variables = TEMPLATE.lines().filter(|line| {
        line.starts_with("#   FLUXLINT_") && !(image.is_some() && line.contains("FLUXLINT_IMAGE"))
    });
    let variables = String::from_iter(variables.flat_map(|line| [line, "\n"]));
    format!("# Define in the project's CI/CD settings:\n{variables}{job}")
}

/// Makes a job clone the fleet, and pass it to fluxlint.
fn with_fleet(job: &str, fleet: &Fleet) -> String {
    const START: &str = "      set -- check\n";
    const CACHE: &str =
        "  cache:\n    key: fluxlint\n    paths: [.fluxlint-cache]\n    when: always\n";

    // The job goes on without a clone, so that the comment does not keep an earlier answer.
    let clone = format!(
        r#"      # Whoever can edit this job can read the whole fleet.
      login='!f() {{ echo username=gitlab-ci-token; echo "password=$CI_JOB_TOKEN"; }}; f'
      git -c "credential.$CI_SERVER_URL.helper=$login" clone --quiet --depth=1 "$CI_SERVER_URL/{}.git" "$scratch/fleet" ||
        echo "error: cannot clone the fleet; is this project in its job token allowlist?"
{START}"#,
        fleet.repository
    );
    let path = fleet.path_in("$scratch/fleet");
    let flags = format!("--fleet=\"{path}\"{} $FLUXLINT_ARGS", fleet.flags());

    // Any job of the project can restore a cache, which would have the fleet's builds.
    job.replace(CACHE, "  cache: []\n")
        .replace(START, &clone)
        .replace("$FLUXLINT_ARGS", &flags)
}

/// Returns a stage that exists. A job in any other makes the whole pipeline invalid.
fn stage(pipeline: &Node) -> &str {
    let stages = pipeline.get("stages").map_or(&[][..], Node::items);
    let mut names = Vec::from_iter(stages.iter().filter_map(Node::as_str));
    // A pipeline does not start if it has only jobs in `.pre` and `.post`.
    names.retain(|name| !name.starts_with('.'));
    match names.first() {
        Some(first) if !names.contains(&STAGE) => first,
        _ => STAGE,
    }
}

/// Whether `text` has the job, and otherwise the same documents.
fn only_adds_job(before: &[Node], text: &str) -> bool {
    let Ok(mut after) = parse(text) else {
        return false;
    };
    if after.last_mut().and_then(|it| it.remove(JOB)).is_none() {
        return false;
    }
    let has_content =
        |node: &&Node| !(node.is_null() || node.is_map() && node.entries().is_empty());
    after.len() == before.len().max(1)
        && after
            .iter()
            .filter(has_content)
            .eq(before.iter().filter(has_content))
}
