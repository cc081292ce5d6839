#!/usr/bin/env python3
"""Tests that `review --automerge` holds a major update and a downgrade of whatever Renovate can update.

`sample` unpacks the corpus into WORK, runs Renovate's extraction without a network, and draws dependencies at random.
It keeps one if its version is numeric, and if editing it changes the output of `fluxlint render` for an entrypoint.
No review takes part in that. This step needs `renovate` in PATH, and root for a network namespace.

`review` makes both edits of each dependency, and reviews that entrypoint offline. Every image has the description
that fluxlint made of an image in a registry on loopback. A chart or source that the corpus's mirror has is copied to
the new version. The reviews are written to WORK/results.jsonl, and counted by their first outcome in this list:

  failed       fluxlint gave no review
  passed       the exit status is 0
  size         FL-D041 holds it, and the review lists the update as a major version or a downgrade
  unavailable  a chart, source or image was not checked, which alone would hold it
  old-fault    a fault of the base blocks the change
  gate         FL-D041 holds it for another reason, such as a value that it cannot explain
  finding      another new warning or error
  other        none of these

The exit status is 1 if a review has passed or failed.
"""

import itertools
import json
import random
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import asdict
from pathlib import Path

from common import DATA, REVIEW_TIMEOUT_SECONDS, SHARED, Json, argument_parser, fluxlint_binary, git
from renovate_mirror import Mirror, image_description
from renovate_sites import Site, extract, find_sites, other_versions

CHARTS = (SHARED / "corpus/mirror").resolve()
PROPOSED_RULES = {"updates": {"rules": [{"hold": ["minor-zero", "minor-skip"], "allow": ["build"]}]}}

# A major version that no repository has.
FIRST_MARKER = 7310000


class Corpus:
    """The unpacked repositories, which share one cache."""

    def __init__(self, work: Path) -> None:
        self.work = work
        self.trees = work / "trees"
        rows = [json.loads(line) for line in (DATA / "corpus.jsonl").read_text().splitlines()]
        self.repositories = {row["name"].replace("/", "__"): row for row in rows}
        self.unedited: dict[tuple[str, str], str] = {}

    def unpack(self) -> None:
        for name, row in self.repositories.items():
            tree = self.trees / name
            if tree.exists():
                # A run that was killed may have left its edit.
                git(tree, "checkout", "-q", ".")
                continue

            tree.mkdir(parents=True)
            subprocess.run(["tar", "xzf", SHARED / f"corpus/repos/{name}.tar.gz", "-C", tree], check=True)
            git(tree, "init", "-q")
            git(tree, "remote", "add", "origin", f"https://github.com/{row['name']}")
            git(tree, "add", "--all", "--force")
            git(tree, "-c", "user.name=test", "-c", "user.email=test@example.org", "commit", "-qm", "Base")

    @contextmanager
    def edited(self, site: Site, version: str) -> Iterator[None]:
        file = self.trees / site.repository / site.file
        original = file.read_bytes()
        file.write_bytes(site.edit(original.decode(), version).encode())
        try:
            yield
        finally:
            file.write_bytes(original)

    def run(self, repository: str, config: Json, *args: str) -> subprocess.CompletedProcess[str]:
        file = self.work / "config.yaml"
        file.write_text(json.dumps(config))
        command = [fluxlint_binary(), *args, "--offline", f"--config={file}", f"--cache-dir={self.work / 'cache'}"]
        return subprocess.run(
            command,
            cwd=self.trees / repository,
            capture_output=True,
            text=True,
            timeout=REVIEW_TIMEOUT_SECONDS,
            check=False,
        )

    def render(self, repository: str, entrypoint: str, config: Json, edits: dict[Site, str]) -> str:
        with ExitStack() as stack:
            # An edit moves the text after it.
            for site in sorted(edits, key=lambda site: -site.offset):
                stack.enter_context(self.edited(site, edits[site]))
            return self.run(repository, config, "render", f"--entrypoint={entrypoint}").stdout

    def shown(self, sites: list[Site], entrypoint: str) -> list[Site]:
        """Returns the sites whose version is in the objects. One render without charts decides that for all."""
        markers = {site: f"{FIRST_MARKER + index}.0.0" for index, site in enumerate(sites)}
        output = self.render(sites[0].repository, entrypoint, {}, markers)
        return [site for site in sites if markers[site] in output]

    def effective(self, sites: list[Site], entrypoint: str) -> list[Site]:
        """Returns the sites whose version changes the objects in any way, as that of a remote base does."""
        key = (sites[0].repository, entrypoint)
        if key not in self.unedited:
            self.unedited[key] = self.render(*key, mirrors(CHARTS), {})

        edits = {site: other_versions(site.version)["major"] for site in sites}
        if self.render(*key, mirrors(CHARTS), edits) == self.unedited[key]:
            return []
        if len(sites) > 1:
            return self.effective(sites[::2], entrypoint) + self.effective(sites[1::2], entrypoint)

        if self.render(*key, mirrors(CHARTS), {}) != self.unedited[key]:
            sys.exit(f"error: {entrypoint} of {sites[0].repository} renders differently each time")
        return sites

    def reached_entrypoints(self, sites: list[Site]) -> dict[Site, str]:
        """Returns an entrypoint for each site on whose version some objects depend."""
        found: dict[Site, str] = {}
        for name, row in self.repositories.items():
            for search, entrypoint in itertools.product((self.shown, self.effective), row["entrypoints"]):
                if remaining := [site for site in sites if site.repository == name and site not in found]:
                    found.update(dict.fromkeys(search(remaining, entrypoint), entrypoint))
        return found


def mirrors(*paths: Path) -> Json:
    return {"sources": {"mirrors": [{"path": str(path)} for path in paths]}}


def draw_sample(corpus: Corpus, seed: int, count: int) -> None:
    extraction = corpus.work / "extraction.json"
    if not extraction.exists():
        extraction.write_text(json.dumps(extract(corpus.trees)))

    sites = find_sites(corpus.trees, json.loads(extraction.read_text()))
    random.Random(seed).shuffle(sites)

    # Each batch renders the whole corpus, so the first should usually suffice.
    batch_size = 2 * count
    drawn: Counter[str] = Counter()
    with (corpus.work / "sample.jsonl").open("w") as sample:
        for index, site in enumerate(sites):
            if drawn["kept"] == count:
                break
            if index % batch_size == 0:
                batch = sites[index : index + batch_size]
                reached = corpus.reached_entrypoints([it for it in batch if other_versions(it.version)])

            if not other_versions(site.version):
                drawn["without a numeric version"] += 1
            elif (entrypoint := reached.get(site)) is None:
                drawn["reaching no cluster"] += 1
            else:
                drawn["kept"] += 1
                print(json.dumps({"site": asdict(site), "entrypoint": entrypoint}), file=sample, flush=True)

    print(f"{len(sites)} dependencies; drew {describe(drawn)}")


def review_edit(corpus: Corpus, site: Site, entrypoint: str, version: str, mirror: Mirror, settings: Json) -> Json:
    """Returns the JSON review of one edit, with its exit status."""
    mirror.copy_sources(CHARTS, site.version, version)
    mirror.add_image(site.name, site.digest or site.version)
    mirror.add_image(site.name, site.new_digest(version) if site.digest else version)

    def run() -> Json:
        mirror.save()
        config = {**mirrors(mirror.directory, CHARTS), **settings}
        done = corpus.run(site.repository, config, "review", entrypoint, "--automerge", "--base=HEAD", "--format=json")
        review = json.loads(done.stdout) if done.stdout.startswith("{") else {"summary": done.stderr.strip()}
        return {**review, "status": done.returncode}

    with corpus.edited(site, version):
        review = run()

        # A chart can derive further images from the version.
        lacking = [it for it in review.get("updates", []) if it["kind"] == "image" and it.get("notChecked")]
        for update in lacking:
            mirror.add_image(update["name"], update.get("from") or "")
            mirror.add_image(update["name"], update["to"])

        return run() if lacking else review


def outcome(review: Json) -> str:
    if "verdict" not in review:
        return "failed"
    if review["status"] == 0:
        return "passed"

    rules = {finding["rule"] for finding in review["findings"]}
    updates = review.get("updates", [])
    if "FL-D041" in rules and any(update.get("size") in ("major", "downgrade") for update in updates):
        return "size"
    if review["notProven"] or any(update.get("notChecked") for update in updates):
        return "unavailable"
    if review.get("blocked"):
        return "old-fault"
    if "FL-D041" in rules:
        return "gate"
    return "finding" if rules else "other"


def review_sample(corpus: Corpus, count: int, kinds: list[str], settings: Json) -> bool:
    """Prints each review that is not held for its size, and the totals. Returns whether all were held."""
    description = image_description()
    rows = [json.loads(line) for line in (corpus.work / "sample.jsonl").read_text().splitlines()]
    totals: dict[str, Counter[str]] = {kind: Counter() for kind in kinds}

    with (corpus.work / "results.jsonl").open("w") as results:
        for row, kind in itertools.product(rows[:count], kinds):
            site = Site(**row["site"])
            version = other_versions(site.version)[kind]
            with tempfile.TemporaryDirectory() as directory:
                review = review_edit(
                    corpus, site, row["entrypoint"], version, Mirror(Path(directory), description), settings
                )

            result = outcome(review)
            totals[kind][result] += 1
            review.pop("changes", None)
            print(
                json.dumps({**row, "kind": kind, "to": version, "outcome": result, "review": review}),
                file=results,
                flush=True,
            )
            if result != ("passed" if kind == "control" else "size"):
                edit = f"{site.name} {site.version} -> {version}"
                print(result, kind, f"{site.repository}/{site.file}", edit, review["summary"], sep="\t", flush=True)

    for kind, counts in totals.items():
        print(f"{kind}: {describe(counts)}")

    risky = totals["major"] + totals["downgrade"]
    return not risky["passed"] and not risky["failed"]


def describe(counts: Counter[str]) -> str:
    return f"{counts.total()} (" + ", ".join(f"{count} {name}" for name, count in counts.most_common()) + ")"


def main() -> None:
    parser = argument_parser(__doc__)
    parser.add_argument("step", choices=["sample", "review"])
    parser.add_argument("work", type=Path, metavar="WORK")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=300, help="the number of dependencies")
    parser.add_argument("--control", action="store_true", help="also review the smallest update, which usually passes")
    parser.add_argument("--default-rules", action="store_true", help="omit the `updates.rules` that `init` proposes")
    options = parser.parse_args()

    corpus = Corpus(options.work.resolve())
    corpus.unpack()
    if options.step == "sample":
        draw_sample(corpus, options.seed, options.count)
        return

    kinds = ["major", "downgrade", "control"] if options.control else ["major", "downgrade"]
    settings = {} if options.default_rules else PROPOSED_RULES
    sys.exit(0 if review_sample(corpus, options.count, kinds, settings) else 1)


if __name__ == "__main__":
    main()
