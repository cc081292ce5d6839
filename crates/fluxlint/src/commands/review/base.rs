//! Chooses the two sides of a review.

use config::Version;
use engine::{Error, Project};
use model::{RenderedEntrypoint, Versions};

use crate::cli::ReviewArgs;

/// The variables with the target of a merge request, each with the prefix that makes it a revision.
/// GitLab's diff base can be older than the merge that a merged results pipeline checks out.
const TARGETS: [(&str, &str); 3] = [
    ("GITHUB_BASE_REF", "origin/"),
    ("CI_MERGE_REQUEST_TARGET_BRANCH_SHA", ""),
    ("CI_MERGE_REQUEST_DIFF_BASE_SHA", ""),
];

/// Returns the revision to compare with, or `None` for an upgrade of the same tree.
pub fn reference(args: &ReviewArgs, head: &Project) -> Result<Option<String>, Error> {
    if args.base.is_some() || is_upgrade(args) {
        return Ok(args.base.clone());
    }
    let target = TARGETS.iter().find_map(|(name, prefix)| {
        let value = std::env::var(name).ok().filter(|value| !value.is_empty());
        value.map(|value| format!("{prefix}{value}"))
    });
    if target.is_some() {
        return Ok(target);
    }
    let branch = engine::internal::default_base(head)?;
    // After a push to the default branch, that branch is the change itself.
    let before = pushed_range()
        .and_then(|(before, after)| engine::internal::base_of_push(head, &branch, &before, &after));
    Ok(Some(before.unwrap_or(branch)))
}

/// Returns the commits of the branch before and after the push that has started a CI job.
fn pushed_range() -> Option<(String, String)> {
    let variable = |name: &str| std::env::var(name).ok();
    if variable("GITHUB_EVENT_NAME").is_some_and(|name| name == "push") {
        let event = std::fs::read(std::env::var_os("GITHUB_EVENT_PATH")?).ok()?;
        let event: serde_json::Value = serde_json::from_slice(&event).ok()?;
        let commit = |key: &str| Some(event.get(key)?.as_str()?.to_owned());
        return commit("before").zip(commit("after"));
    }
    variable("CI_COMMIT_BEFORE_SHA").zip(variable("CI_COMMIT_SHA"))
}

/// Whether the base is the target of a pull request on GitHub. Unlike GitLab's merge requests,
/// that always has commits of its own.
pub fn is_target(args: &ReviewArgs) -> bool {
    args.base.is_none() && std::env::var("GITHUB_BASE_REF").is_ok_and(|name| !name.is_empty())
}

pub fn is_upgrade(args: &ReviewArgs) -> bool {
    args.flux_version.or(args.kube_version).is_some()
}

/// Sets the versions of an upgrade. Fails for a version whose behaviour is unknown.
pub fn upgrade(args: &ReviewArgs, head: &mut Project) -> Result<(), Error> {
    let any = Versions::new(None, None);
    for (product, version, major, minors) in [
        ("Flux", args.flux_version, 2, any.possible_flux()),
        (
            "Kubernetes",
            args.kube_version,
            1,
            any.possible_kubernetes(),
        ),
    ] {
        let (oldest, newest) = (u32::from(*minors.start()), u32::from(*minors.end()));
        if let Some(version) = version
            && (version.major != major || !(oldest..=newest).contains(&version.minor))
        {
            let help = format!("pass a version from {major}.{oldest} to {major}.{newest}");
            return Err(Error::new(format!("unknown {product} version {version}")).help(help));
        }
    }
    engine::internal::upgrade(head, args.flux_version, args.kube_version);
    Ok(())
}

/// Describes the versions that an upgrade changes in one entrypoint.
pub fn describe_upgrade(args: &ReviewArgs, base: &RenderedEntrypoint) -> Vec<String> {
    let old = base.versions;
    let describe = |product: &str, old: String, is_guess: bool, new: Version| match is_guess {
        true => format!("{product} {new}, from an unknown version"),
        false => format!("{product} {old} → {new}"),
    };
    let flux = (args.flux_version)
        .map(|new| describe("Flux", format!("2.{}", old.flux), old.flux_is_guess, new));
    let kubernetes = args.kube_version.map(|new| {
        describe(
            "Kubernetes",
            old.kubernetes.to_string(),
            old.kubernetes_is_guess,
            new,
        )
    });
    flux.into_iter().chain(kubernetes).collect()
}
