#!/usr/bin/env python3
"""Counts the harmless updates of bots in data/replay.tsv that pass `review --automerge`.

The configuration has the rule that `fluxlint init` proposes. A mirror describes every image as existing, all with the
same configuration, so this measures the gate and not the images. Put `kyverno` in PATH.

A commit counts if it has no label `right`, `missed` or `input`, and changes a cluster. Each held one is printed with
its cause. The exit status is 0 if 90 % pass of those whose size the configuration allows.
"""

import itertools
import json
import sys
import tempfile
from collections import Counter
from pathlib import Path

from common import DATA, Json, Reviewer, Row, Sources, argument_parser, clone_path, read_table

PROPOSED_RULE = {"hold": ["minor-zero", "minor-skip"], "allow": ["build"]}
DESCRIPTION = json.dumps({"version": 1, "platforms": ["linux/amd64", "linux/arm64"]})
MIN_SHARE = 0.9

PASSES = "passes"
LARGE = "is a major version or a downgrade"
BY_RULE = "is held only by the proposed rule"
OTHER = "is held for another reason"


def description_path(repository: str, version: str) -> Path:
    """Returns the path of an image's description, with the defaults of container runtimes."""
    host, _, path = repository.partition("/")
    if not path or ("." not in host and ":" not in host):
        host, path = "docker.io", repository
    if host == "docker.io" and "/" not in path:
        path = f"library/{path}"

    reference = version.rpartition("@")[2].replace(":", "-") or "latest"
    return Path(host, path, f"{reference}.json")


def describe_images(review: Json, directory: Path) -> None:
    for update in review.get("updates", []):
        versions = [update.get("from"), update["to"]] if update["kind"] == "image" else []
        for version in versions:
            path = (directory / description_path(update["name"], version or "")).resolve()
            if path.is_relative_to(directory.resolve()):
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(DESCRIPTION)


def review_with(reviewer: Reviewer, row: Row, rules: list[Json]) -> Json:
    config = json.loads(reviewer.sources.config())
    config["updates"] = {"rules": rules}
    for host in sorted(reviewer.scratch.glob("images/*")):
        config["sources"]["mirrors"].append({"url": f"oci://{host.name}", "path": str(host)})

    (reviewer.scratch / "config.yaml").write_text(json.dumps(config))
    return reviewer.review(row["commit"], f"{row['commit']}~1", "--automerge")


def classify(reviewer: Reviewer, row: Row) -> tuple[str, str] | None:
    """Returns the outcome and the first line of the review, unless the commit changes no cluster."""
    # The first review only names the images.
    review = review_with(reviewer, row, [PROPOSED_RULE])
    if review["verdict"] == "safe" and not review["changes"]:
        return None

    if any(update.get("notChecked") for update in review.get("updates", [])):
        describe_images(review, reviewer.scratch / "images")
        review = review_with(reviewer, row, [PROPOSED_RULE])
    if review["verdict"] == "safe":
        return PASSES, review["summary"]
    if any(update.get("size") in ("major", "downgrade") for update in review.get("updates", [])):
        return LARGE, review["summary"]

    lenient = review_with(reviewer, row, [{"allow": PROPOSED_RULE["allow"]}])
    return (BY_RULE, review["summary"]) if lenient["verdict"] == "safe" else (OTHER, lenient["summary"])


def is_harmless_update(row: Row) -> bool:
    return row["author"] == "bot" and not any(f"={label}" in row["labels"] for label in ("right", "missed", "input"))


def main() -> int:
    parser = argument_parser(__doc__)
    parser.add_argument("clones", type=Path, help="the directory that `fetch.py clones` filled")
    Sources.add_arguments(parser)
    options = parser.parse_args()
    sources = Sources.from_arguments(options, shared_mirrors=("mirror", "mirror-replay"))

    counts: Counter[str] = Counter()
    rows = filter(is_harmless_update, read_table(DATA / "replay.tsv"))
    for repository, commits in itertools.groupby(rows, lambda row: row["repository"]):
        with tempfile.TemporaryDirectory() as scratch:
            origin = f"https://github.com/{repository}"
            reviewer = Reviewer(clone_path(options.clones, repository), Path(scratch), sources, origin)
            for row in commits:
                if result := classify(reviewer, row):
                    outcome, summary = result
                    counts[outcome] += 1
                    if outcome != PASSES:
                        print(repository, row["commit"], f"{outcome}: {summary}", flush=True)

    for outcome in (PASSES, BY_RULE, OTHER, LARGE):
        print(f"{counts[outcome]:4} {outcome}")
    return 0 if counts[PASSES] >= MIN_SHARE * (counts[PASSES] + counts[OTHER]) else 1


if __name__ == "__main__":
    sys.exit(main())
