#!/usr/bin/env python3
"""Runs `check --fix` on copies of repositories, and compares its cost with a first check.

    fixes.py FLUXLINT CONFIG [--unsafe-fixes] [--plant N] REPOSITORY...

CONFIG is a configuration with a mirror of the repositories' sources. `--plant` first takes
`retryInterval` from N Kustomizations. The exit status is 1 if an error is new, or if a second
run changes a file.
"""

import argparse
import collections
import json
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROUNDS = 3


def plant(root: Path, count: int) -> None:
    """Gives Kustomizations a long interval and no `retryInterval`."""
    for file in sorted(root.rglob("*.yaml")):
        documents = file.read_text(errors="surrogateescape").split("\n---")
        for index, document in enumerate(documents):
            if count and re.search(r"^apiVersion: kustomize\.toolkit", document, re.MULTILINE):
                document = re.sub(r"\n  retryInterval:.*", "", document)
                documents[index] = re.sub(r"\n  interval:.*", "\n  interval: 1h", document)
                count -= 1
        file.write_text("\n---".join(documents), errors="surrogateescape")


def contents(root: Path) -> dict[Path, bytes]:
    return {file: file.read_bytes() for file in root.rglob("*") if file.is_file()}


def check(command: list[str], root: Path) -> tuple[collections.Counter[tuple[str, ...]], str, float]:
    """Returns the findings, the last line of standard error and the time, with an empty cache."""
    with tempfile.TemporaryDirectory() as cache:
        started = time.perf_counter()
        done = subprocess.run([*command, "--cache-dir", cache], cwd=root, capture_output=True, text=True, check=False)
        elapsed = time.perf_counter() - started
    entrypoints = json.loads(done.stdout or "{}").get("entrypoints", [])
    findings: collections.Counter[tuple[str, ...]] = collections.Counter(
        (finding["severity"], finding["rule"], finding["entrypoint"], finding["component"])
        for entrypoint in entrypoints
        for finding in entrypoint["findings"]
    )
    return findings, done.stderr.strip().rpartition("\n")[2], elapsed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("fluxlint", type=Path)
    parser.add_argument("config", type=Path)
    parser.add_argument("repositories", type=Path, nargs="+")
    parser.add_argument("--unsafe-fixes", action="store_true")
    parser.add_argument("--plant", type=int, default=0)
    args = parser.parse_args()
    plain = [str(args.fluxlint.resolve()), "check", "--offline", "--repo", ".", "--format", "json"]
    plain += ["--config", str(args.config.resolve())]
    fixing = [*plain, "--fix", *["--unsafe-fixes"] * args.unsafe_fixes]
    totals: collections.Counter[tuple[str, str]] = collections.Counter()
    failed = False
    for source in args.repositories:
        ratios = []
        for _ in range(ROUNDS if args.plant else 1):
            with tempfile.TemporaryDirectory() as scratch:
                root = Path(shutil.copytree(source, Path(scratch, "repository"), symlinks=True))
                if args.plant:
                    plant(root, args.plant)
                before, _, first = check(plain, root)
                after, summary, elapsed = check(fixing, root)
                ratios.append(elapsed / first)
                fixed = contents(root)
                check(fixing, root)
                is_stable = fixed == contents(root)
        new = [key[1] for key in after - before if key[0] == "error"]
        failed |= bool(new) or not is_stable
        for when, findings in [("before", before), ("after", after)]:
            totals.update((when, key[0]) for key in findings.elements())
        print(
            f"{source.name}: {before.total()} -> {after.total()} findings; {summary}; "
            f"{statistics.median(ratios):.1f} first checks"
            + f"; NEW ERRORS {new}" * bool(new)
            + "; A SECOND RUN CHANGES FILES" * (not is_stable),
            flush=True,
        )
    print(", ".join(f"{level} {totals['before', level]} -> {totals['after', level]}" for level in ["error", "warning", "info"]))
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
