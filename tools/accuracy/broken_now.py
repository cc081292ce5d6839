#!/usr/bin/env python3
"""Runs `check` on the repositories in data/broken-now.tsv, and compares the errors under "broken now" with their labels.

Errors that the report prints as one count once. The exit status is 1 if an error is false or has no label, or if a defect is lost.
"""

import re
import sys
import tempfile
from collections import Counter
from pathlib import Path

from common import DATA, Sources, argument_parser, check_out, clone_path, fluxlint_binary, read_table
from first_runs import Fluxlint, NotRun


def broken_now(clone: Path, commit: str, sources: Sources) -> list[tuple[str, str]]:
    """Returns the rule and the location of each error."""
    with tempfile.TemporaryDirectory() as directory:
        scratch = Path(directory)
        check_out(clone, commit, scratch / "tree")
        config = scratch / "config.yaml"
        config.write_text(sources.config())
        text = Fluxlint(fluxlint_binary(), scratch, sources).run("check", "-v", "--config", str(config))

    errors = []
    for error in text.partition("broken now:\n")[2].split("\nerror[")[1:]:
        location = re.search(r"--> (.+:\d+):\d+", error)
        errors.append((error.partition("]")[0], location[1] if location else ""))
    return errors


def main() -> int:
    parser = argument_parser(__doc__)
    parser.add_argument("clones", type=Path, help="the directory that `fetch.py clones` filled")
    Sources.add_arguments(parser)
    options = parser.parse_args()
    sources = Sources.from_arguments(options)

    rows = read_table(DATA / "broken-now-labels.tsv")
    totals: Counter[str] = Counter()
    for repository in read_table(DATA / "broken-now.tsv"):
        name = repository["repository"]
        labels = {(row["rule"], row["location"]): row["label"] for row in rows if row["repository"] == name}
        try:
            errors = broken_now(clone_path(options.clones, name), repository["commit"], sources)
        except NotRun as reason:
            sys.exit(f"error: {name}: {reason}")

        results = [(labels.get(error, "unlabelled"), error) for error in errors]
        results += [("lost", error) for error, label in labels.items() if label == "defect" and error not in errors]
        for result, (rule, location) in results:
            totals[result] += 1
            print(f"{result:10} {name} {rule} {location}", flush=True)

    print(f"{totals['defect']} true, {totals['false']} false, {totals['unlabelled']} unlabelled, {totals['lost']} lost")
    return 0 if set(totals) == {"defect"} else 1


if __name__ == "__main__":
    sys.exit(main())
