#!/usr/bin/env python3
"""Counts the objections of each rule to commits by people, and how many of them are needless.

`review CLONES REPORTS` reviews the commits of data/rules.tsv, each against its first parent and without configuration.
A row stands for the newest first-parent commits up to `last` in which a person changed a manifest. Reports that are
already in REPORTS are kept, so use a new directory for another binary.

`sample REPORTS` draws up to ten objections of each rule, spread over the repositories, as rows for data/rules-labels.tsv.

`count REPORTS` prints the table. Objections and labels mean the same as in replay.py. The exit status is 1 if an objection
that is labelled `right` is gone.
"""

import gzip
import itertools
import json
import random
import sys
import tempfile
from collections import Counter, defaultdict
from pathlib import Path
from typing import NamedTuple

from common import DATA, Reviewer, Row, Sources, argument_parser, clone_path, git, is_by_bot, read_table
from replay import NEEDLESS_LABELS, cpu_seconds_of_children, objections, print_table

MANIFESTS = ["*.yaml", "*.yml", ":!.*", ":!*ansible/*", ":!*talos/*", ":!*Taskfile*"]
SAMPLE_SIZE = 10


class Commit(NamedTuple):
    repository: str
    id: str

    def report_path(self, reports: Path) -> Path:
        return reports / self.repository / f"{self.id}.json.gz"


# For each commit, one message of each rule that objects.
Objections = dict[Commit, dict[str, str]]


def commits_of(window: Row, clones: Path) -> list[Commit]:
    """Returns the commits that a row of the list stands for, newest first."""
    clone = clone_path(clones, window["repository"])
    flags = ["--first-parent", "--min-parents=1", "--max-count=3000", "--format=%H%x09%an%x09%s"]
    log = git(clone, "log", *flags, window["last"], "--", *MANIFESTS)

    commits = []
    for line in log.split("\n")[:-1]:
        commit, author, subject = line.split("\t", 2)
        if not is_by_bot(author, subject):
            commits.append(Commit(window["repository"], commit[:12]))
    return commits[: int(window["count"])]


def review_repository(commits: list[Commit], clones: Path, reports: Path, sources: Sources, seconds: float) -> None:
    """Writes the missing reports for commits of one repository, until `seconds` of CPU time are used."""
    pending = [commit for commit in commits if not commit.report_path(reports).exists()]
    if not pending:
        return

    repository = pending[0].repository
    (reports / repository).mkdir(parents=True, exist_ok=True)
    start = cpu_seconds_of_children()
    with tempfile.TemporaryDirectory() as scratch:
        reviewer = Reviewer(clone_path(clones, repository), Path(scratch), sources, f"https://github.com/{repository}")
        for commit in pending:
            if cpu_seconds_of_children() - start > seconds:
                break
            review = reviewer.review(commit.id, f"{commit.id}~1")
            commit.report_path(reports).write_bytes(gzip.compress(json.dumps(review).encode()))

    done = sum(commit.report_path(reports).exists() for commit in commits)
    print(f"{repository}: {done} of {len(commits)} commits, {cpu_seconds_of_children() - start:.0f} s", flush=True)


def read_objections(reports: Path) -> Objections:
    found = {}
    for path in sorted(reports.glob("*/*/*.json.gz")):
        commit = Commit(path.parent.relative_to(reports).as_posix(), path.name.removesuffix(".json.gz"))
        found[commit] = objections(json.loads(gzip.decompress(path.read_bytes())))

    if not found:
        sys.exit(f"error: {reports} has no reports; run `rules.py review`")
    return found


def draw(commits: list[Commit], seed: str) -> list[Commit]:
    """Takes a random commit from each repository in turn, so that one busy repository does not fill the sample."""
    by_repository = defaultdict(list)
    for commit in sorted(commits, key=lambda commit: random.Random(seed + commit.id).random()):
        by_repository[commit.repository].append(commit)

    turns = itertools.zip_longest(*by_repository.values())
    return [commit for turn in turns for commit in turn if commit][:SAMPLE_SIZE]


def print_sample(found: Objections, seed: int) -> None:
    for rule in sorted({rule for rules in found.values() for rule in rules}):
        for commit in draw([commit for commit in found if rule in found[commit]], f"{seed}{rule}"):
            print(*commit, rule, "unlabelled", " ".join(found[commit][rule].split()), sep="\t")


def print_counts(found: Objections, labels: list[Row]) -> bool:
    """Prints the table, and returns whether every right objection remains."""
    counts = Counter((rule, "commits") for rules in found.values() for rule in rules)
    for row in labels:
        commit = Commit(row["repository"], row["commit"])
        if commit not in found:
            continue

        if row["rule"] in found[commit]:
            column = "needless" if row["label"] in NEEDLESS_LABELS else row["label"]
        elif row["label"] == "right":
            column = "lost"
            print("lost:", *row.values())
        else:
            column = "gone"
        counts[row["rule"], column] += 1
        counts["total", column] += 1

    counts["total", "commits"] = sum(bool(rules) for rules in found.values())
    print_table(counts, ["commits", "right", "input", "needless", "gone", "lost"])
    print(f"\n{len(found)} commits of {len({commit.repository for commit in found})} repositories")
    return not counts["total", "lost"]


def select(rows: list[Row], texts: list[str]) -> list[Row]:
    selected = [row for row in rows if not texts or any(text in " ".join(row.values()) for text in texts)]
    if not selected:
        sys.exit("error: no row matches")
    return selected


def main() -> int:
    parser = argument_parser(__doc__)
    commands = parser.add_subparsers(dest="command", required=True)

    review = commands.add_parser("review")
    review.add_argument("clones", type=Path, help="the directory that `fetch.py clones` filled")
    review.add_argument("reports", type=Path)
    review.add_argument("--labelled", action="store_true", help="only the commits that have a label")
    review.add_argument("--only", action="append", default=[], metavar="TEXT", help="only the rows with this text")
    review.add_argument("--seconds", type=float, default=float("inf"), help="the CPU time for each repository")
    Sources.add_arguments(review)

    sample = commands.add_parser("sample")
    sample.add_argument("reports", type=Path)
    sample.add_argument("--seed", type=int, default=1)

    commands.add_parser("count").add_argument("reports", type=Path)

    options = parser.parse_args()
    labels = read_table(DATA / "rules-labels.tsv")
    if options.command == "count":
        return 0 if print_counts(read_objections(options.reports), labels) else 1
    if options.command == "sample":
        print_sample(read_objections(options.reports), options.seed)
        return 0

    sources = Sources.from_arguments(options, shared_mirrors=("mirror", "mirror-replay"))
    if options.labelled:
        commits = sorted({Commit(row["repository"], row["commit"]) for row in select(labels, options.only)})
    else:
        windows = select(read_table(DATA / "rules.tsv"), options.only)
        commits = [commit for window in windows for commit in commits_of(window, options.clones)]

    for _, group in itertools.groupby(commits, lambda commit: commit.repository):
        review_repository(list(group), options.clones, options.reports, sources, options.seconds)
    return 0


if __name__ == "__main__":
    sys.exit(main())
