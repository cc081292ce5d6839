#!/usr/bin/env python3
"""Reviews the consecutive commits in data/replay.tsv, and compares the verdicts with their labels.

Each commit is compared with its first parent, without configuration. Put `kyverno` in PATH.

An *objection* is a new error or warning, or a part that is `not-proven`, `not-verified` or `blocked`. Those that only say
that the run is offline do not count. An objection is *needless* unless it is labelled `right` or `input`, so label
new ones in the table. A commit is *harmless* if it has no label `right` or `missed`, and it *has its inputs* if it
has no label `input`.

The exit status is 0 if at most 2 % of the harmless commits get a needless objection, 95 % of those with their
inputs are `safe`, and no commit with a right objection has become `safe`.
"""

import itertools
import os
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from common import DATA, Json, Reviewer, Row, Sources, argument_parser, clone_path, read_table

VERDICTS = ["safe", "check", "not-proven", "unsafe", "failed"]
NEEDLESS_LABELS = ["useless", "wrong", "unlabelled"]
MAX_NEEDLESS_SHARE = 0.02
MIN_SAFE_SHARE = 0.95


@dataclass
class Result:
    row: Row
    verdict: str
    # One message for each rule.
    objections: dict[str, str]
    comment: str
    cpu_seconds: float

    def labels(self) -> dict[str, str]:
        """Returns the label of each rule that has one."""
        return dict(pair.split("=") for pair in self.row["labels"].split())

    def label_of(self, rule: str) -> str:
        return self.labels().get(rule, "unlabelled")

    def has_label(self, label: str) -> bool:
        return label in self.labels().values()

    def needless_rules(self) -> list[str]:
        return [rule for rule in self.objections if self.label_of(rule) in NEEDLESS_LABELS]

    def has_lost_an_objection(self) -> bool:
        return self.has_label("right") and self.verdict == "safe"


def objections(review: Json) -> dict[str, str]:
    if review["verdict"] == "failed":
        return {"failed": review["summary"]}

    messages = {}
    for finding in review["findings"]:
        if "--offline" not in str(finding):
            messages[finding["rule"]] = finding["message"]
    for name, key in (("not-proven", "notProven"), ("not-verified", "notVerified"), ("blocked", "blocked")):
        for part in review.get(key, []):
            if "--offline" not in part["reason"]:
                messages[name] = f"{part['component']}: {part['reason']}"
    return messages


def cpu_seconds_of_children() -> float:
    times = os.times()
    return times.children_user + times.children_system


def review_row(reviewer: Reviewer, row: Row) -> Result:
    comment_file = reviewer.scratch / "comment.md"
    comment_file.write_text("")

    start = cpu_seconds_of_children()
    review = reviewer.review(row["commit"], f"{row['commit']}~1", "--report", f"markdown={comment_file}")
    seconds = cpu_seconds_of_children() - start

    verdict = review["verdict"].replace("_", "-").replace(" ", "-")
    return Result(row, verdict, objections(review), comment_file.read_text(), seconds)


def replay(rows: list[Row], clones: Path, sources: Sources) -> Iterator[Result]:
    missing = {row["repository"] for row in rows if not clone_path(clones, row["repository"]).is_dir()}
    if missing:
        sys.exit(f"error: {clones} has no clone of {', '.join(sorted(missing))}; run fetch.py")

    for repository, commits in itertools.groupby(rows, lambda row: row["repository"]):
        with tempfile.TemporaryDirectory() as scratch:
            origin = f"https://github.com/{repository}"
            reviewer = Reviewer(clone_path(clones, repository), Path(scratch), sources, origin)
            for row in commits:
                yield review_row(reviewer, row)


def print_table(counts: Counter[tuple[str, str]], columns: list[str]) -> None:
    print("\n" + " " * 14 + "".join(f"{column:>12}" for column in columns))
    for name in sorted({name for name, _ in counts}):
        print(f"{name:14}" + "".join(f"{counts[name, column]:12}" for column in columns))


def describe_spread(values: list[float]) -> str:
    ordered = sorted(round(value, 1) for value in values)
    median = ordered[len(ordered) // 2]
    return f"median {median}, 90th percentile {ordered[len(ordered) * 9 // 10]}, maximum {ordered[-1]}"


def print_details(results: list[Result]) -> None:
    for result in results:
        commit = f"{result.row['repository']} {result.row['commit']}"
        for rule in result.needless_rules():
            print(commit, result.label_of(rule), rule, result.objections[rule][:200])
        if result.has_lost_an_objection():
            print(commit, "lost", result.row["note"])

    print_table(Counter((result.row["author"], result.verdict) for result in results), VERDICTS)
    labels = Counter((rule, result.label_of(rule)) for result in results for rule in result.objections)
    print_table(labels, ["right", "input", *NEEDLESS_LABELS])

    print("\nlines of a comment:", describe_spread([len(result.comment.splitlines()) for result in results]))
    print("seconds of CPU time:", describe_spread([result.cpu_seconds for result in results]))


def print_totals(results: list[Result]) -> bool:
    """Prints the figures, and returns whether they meet the goals."""
    harmless = [result for result in results if not result.has_label("right") and not result.has_label("missed")]
    with_inputs = [result for result in harmless if not result.has_label("input")]
    needless = sum(bool(result.needless_rules()) for result in harmless)
    safe = sum(result.verdict == "safe" for result in with_inputs)
    lost = sum(result.has_lost_an_objection() for result in results)

    print(f"{needless} of {len(harmless)} harmless commits get a needless objection; {lost} right objections are lost")
    print(f"{safe} of {len(with_inputs)} harmless commits with their inputs are safe")
    return needless <= MAX_NEEDLESS_SHARE * len(harmless) and safe >= MIN_SAFE_SHARE * len(with_inputs) and not lost


def main() -> int:
    parser = argument_parser(__doc__)
    parser.add_argument("clones", type=Path, help="the directory that `fetch.py clones` filled")
    parser.add_argument("--table", type=Path, default=DATA / "replay.tsv", metavar="FILE")
    parser.add_argument("--only", action="append", metavar="TEXT", help="only the rows that contain this text")
    parser.add_argument("--comments", type=Path, metavar="DIR", help="write each Markdown comment to this directory")
    Sources.add_arguments(parser)
    options = parser.parse_args()
    sources = Sources.from_arguments(options, shared_mirrors=("mirror", "mirror-replay"))

    rows = read_table(options.table)
    if options.only:
        rows = [row for row in rows if any(text in " ".join(row.values()) for text in options.only)]
    if not rows:
        parser.error("no row matches")

    results = list(replay(rows, options.clones, sources))
    if options.comments:
        options.comments.mkdir(parents=True, exist_ok=True)
        for result in results:
            (options.comments / f"{result.row['commit']}.md").write_text(result.comment)

    print_details(results)
    return 0 if print_totals(results) else 1


if __name__ == "__main__":
    sys.exit(main())
