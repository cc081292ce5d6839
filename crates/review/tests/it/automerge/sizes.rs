//! `updates.rules`.

use super::*;

/// Returns a workload that goes from one image to another, both of which are described.
fn update(images: [&str; 2], has_volume: bool, rules: &str) -> String {
    let [old, new] = images;
    let image = format!("registry.example.org/«{old}|{new}»");
    let workload = if has_volume {
        database("17").replace("postgres:17", &image)
    } else {
        deployment("web", &[&format!("image: {image}")])
    };
    workload + &with_images(&format!("updates: {{rules: [{rules}]}}"), &images)
}

#[test]
fn rules_hold_what_passes_by_default() {
    for (images, size, reason) in [
        (["shop:0.9.0", "shop:0.10.0"], "minor-zero", "below 1.0"),
        (
            ["shop:1.16.0", "shop:1.19.0"],
            "minor-skip",
            "skips a minor version",
        ),
        (["shop:0.1.0", "shop:0.9.0"], "minor", "is a minor version"),
    ] {
        assert_passes(&update(
            images,
            false,
            &format!("{{names: [other], hold: [{size}]}}"),
        ));
        assert_held(
            &update(images, false, &format!("{{hold: [{size}]}}")),
            reason,
        );
    }
}

#[test]
fn rules_allow_what_is_held_by_default() {
    for (images, size, reason) in [
        (
            ["shop:20260101", "shop:20260202"],
            "build",
            "is a later build",
        ),
        (
            ["shop:1.0.0", "shop:1.1.0-dev.3"],
            "prerelease",
            "is a prerelease",
        ),
        (["shop:1.0.0", "shop:2.0.0"], "major", "is a major version"),
        (
            ["old/shop:1.0.0", "new/shop:1.0.0"],
            "unknown",
            "replaces another image",
        ),
    ] {
        let rule = format!("{{names: ['*/shop'], allow: [{size}]}}");
        assert_held(&update(images, false, ""), reason);
        assert_passes(&update(images, false, &rule));

        let own_rule = update(images, false, &format!("«|{rule}»"));
        review(&repository(&own_rule), automerge()).assert(Verdict::Check, true);
    }
}

#[test]
fn no_rule_allows_an_older_or_another_image_on_stored_data() {
    let rule = "{allow: [downgrade, unknown]}";
    for images in [["shop:1.0.1", "shop:1.0.0"], ["shop:1.0.0", "store:1.0.0"]] {
        assert_passes(&update(images, false, rule));
        assert_held(&update(images, true, rule), "on stored data");
    }
}

#[test]
fn an_allowed_update_is_held_if_its_version_names_the_data_directory() {
    let images = [
        "getmeili/meilisearch:v1.30.0",
        "getmeili/meilisearch:v1.30.1",
    ];
    let setting =
        "env: [{name: MEILI_DB_PATH, value: '/var/lib/postgresql/data/«v1.30.0|v1.30.1»'}]";
    let files = update(images, true, "").replace(
        "volumeMounts:",
        &format!("{setting}\n          volumeMounts:"),
    );
    assert_held(&files, "leaves its data in the old directory");
}

#[test]
fn an_allowed_update_does_not_release_the_same_step_of_something_else() {
    let allowed = update(
        ["shop:17", "shop:18"],
        false,
        "{names: ['*/shop'], allow: [major]}",
    );
    assert_held(
        &(config_map("a", "PG_MAJOR: '«17|18»'") + &allowed),
        "`PG_MAJOR`",
    );
}
