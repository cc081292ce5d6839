//! The values of `spec.ref` that no repository can resolve.

use helm::semver::Constraint;

use super::fault::Fault;
use super::object::FluxObject;

pub(super) const BRANCH: &str = "spec.ref.branch";
pub(super) const COMMIT: &str = "spec.ref.commit";
pub(super) const DIGEST: &str = "spec.ref.digest";
pub(super) const NAME: &str = "spec.ref.name";
pub(super) const SEMVER: &str = "spec.ref.semver";
pub(super) const TAG: &str = "spec.ref.tag";

/// Returns the fields of `spec.ref` that are set. The controller uses the first.
pub(super) fn by_precedence(source: &FluxObject<'_>) -> Vec<&'static str> {
    let fields: &[&'static str] = match source.kind {
        // Flux's documentation puts `semver` before `tag`, but its Git client does not.
        "GitRepository" => &[COMMIT, NAME, TAG, SEMVER, BRANCH],
        "OCIRepository" => &[DIGEST, SEMVER, TAG],
        _ => &[],
    };
    fields
        .iter()
        .copied()
        .filter(|field| source.has(field))
        .collect()
}

pub(super) fn check(source: &FluxObject<'_>, faults: &mut Vec<Fault>) {
    let field = by_precedence(source).first().copied().unwrap_or(BRANCH);
    match source.kind {
        "GitRepository" => {
            faults.extend(git_revision(source, field));
            faults.extend(verified_tag(source, field));
        }
        "OCIRepository" => faults.extend(oci_revision(source, field)),
        _ => {}
    }
}

/// Checks a field that has a version or a range of versions.
pub(super) fn version_range(object: &FluxObject<'_>, field: &str) -> Option<Fault> {
    let range = object.text(field)?;
    Constraint::parse(range).err()?;

    let is_compound = range.contains(['<', '>', ',', '|']);
    let fault = Fault::of_field(object, field, "is neither a version nor a range")
        .fails_with("improper constraint")
        .doubt(is_compound.then_some("releases of Flux differ in the separators that they accept"))
        .help("write a version such as `1.2.3`, a range such as `1.x`, or `*` for the newest");
    Some(fault)
}

fn git_revision(source: &FluxObject<'_>, field: &str) -> Option<Fault> {
    let value = source.text(field)?;
    let is_name = matches!(field, TAG | BRANCH);

    let fault = match field {
        SEMVER => return version_range(source, field),
        COMMIT if !value.get(..40).is_some_and(is_hexadecimal) => {
            Fault::of_field(source, field, "is not a full commit hash")
                .fails_with("unable to resolve commit object")
                .help("write all 40 digits")
        }
        NAME if value != "HEAD" && (!value.starts_with("refs/") || value.ends_with('/')) => {
            Fault::of_field(source, field, "is not a full reference")
                .fails_with("unable to resolve ref")
                .help("start it with `refs/heads/` or `refs/tags/`, or use `branch` or `tag`")
        }
        _ if is_name && value.starts_with("refs/") => {
            Fault::of_field(source, field, "is a full reference instead of a short name")
                .fails_with("couldn't find remote ref")
                .doubt("Git allows a branch or tag with such a name")
                .help("move the value to `ref.name`")
        }
        _ if is_name && value.contains([' ', '~', '^', ':', '?', '*', '[', '\\']) => {
            Fault::of_field(
                source,
                field,
                "has a character that Git does not allow in a name",
            )
            .fails_with("failed to checkout and determine revision")
            .help("write one name, or move a range of versions to `ref.semver`")
        }
        TAG if value.starts_with(['<', '>', '=']) => {
            Fault::of_field(source, field, "is a range instead of a tag")
                .fails_with("couldn't find remote ref")
                .doubt("Git allows a tag with such a name")
                .help("move the value to `ref.semver`")
        }
        _ => return None,
    };
    Some(fault)
}

fn verified_tag(source: &FluxObject<'_>, field: &str) -> Option<Fault> {
    let verifies_tag = matches!(source.text("spec.verify.mode")?, "Tag" | "TagAndHEAD");
    let revision = source.text_or(field, "master")?;
    let has_tag = matches!(field, TAG | SEMVER) || revision.starts_with("refs/tags/");

    (verifies_tag && !has_tag).then(|| {
        Fault::of_field(
            source,
            "spec.verify.mode",
            "verifies a tag, but none is checked out",
        )
        .fails_with("cannot verify tag object's signature if a tag reference is not specified")
        .help("set `mode: HEAD`, or follow a tag")
    })
}

fn oci_revision(source: &FluxObject<'_>, field: &str) -> Option<Fault> {
    let value = source.text(field)?;
    let fault = match field {
        SEMVER => return version_range(source, field),
        DIGEST if !is_digest(value) => Fault::of_field(source, field, "is not a digest")
            .help("write `sha256:` and all 64 digits"),
        TAG if !is_tag(value) => Fault::of_field(source, field, "is not a valid tag")
            .help("move a range to `ref.semver`; in the tag of a chart, `+` is written as `_`"),
        _ => return None,
    };
    Some(fault.fails_with("failed to determine artifact digest"))
}

fn is_hexadecimal(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

fn is_digest(text: &str) -> bool {
    match text.split_once(':') {
        Some(("sha256", digits)) => digits.len() == 64 && is_hexadecimal(digits),
        Some((_, digits)) => is_hexadecimal(digits),
        None => false,
    }
}

/// The controller passes the text on unchecked, so a digest in it is for the registry to decide.
fn is_tag(text: &str) -> bool {
    text.contains("sha256:")
        || text
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || "_.-".contains(c))
}
