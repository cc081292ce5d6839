#!/usr/bin/env python3
"""Draws commits that upgrade Flux and were not reverted, and prints them as a table for replay.py.

The candidates are the first-parent commits with "flux" in their message, in the repositories of data/first-runs.tsv and
data/replay.tsv. The draw takes turns between the ways to install Flux, and between minor and patch releases. It never
runs fluxlint.
"""

import random
import re
from collections import Counter, defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from common import DATA, argument_parser, clone_path, is_by_bot, read_table, try_git

VERSION = r"""["']?v?(\d+\.\d+\.[\dx]+)"""
NEARBY = r"(?:.*\n){1,5}?\s*"
WAYS = {
    "gotk-components": re.compile(rf"# Flux Version: {VERSION}"),
    "flux-manifests": re.compile(rf"/flux-manifests{NEARBY}tag: {VERSION}"),
    "FluxInstance": re.compile(rf"\bdistribution:{NEARBY}version: {VERSION}"),
    "operator manifests": re.compile(rf"/flux-operator-manifests:{VERSION}"),
    "flux2 chart": re.compile(rf"chart: flux2(?=\s){NEARBY}version: {VERSION}"),
}
# The first versions of the operator's manifests with Flux 2.4 to 2.9. Others may not upgrade Flux.
OPERATOR_STEPS = [(0, minor, 0) for minor in (10, 15, 21, 30, 42, 53)]
UPGRADE_SUBJECT = re.compile(r"\d\.\d|upgrad|updat|bump", re.IGNORECASE)
MAX_PER_REPOSITORY = 2
MAX_FILES = 30


@dataclass(frozen=True)
class Upgrade:
    repository: str
    commit: str
    author: str
    path: str
    way: str
    old: str
    new: str


def numbers(version: str) -> tuple[int, ...]:
    return tuple(int(part) for part in version.replace("x", "99").split("."))


def versions_in(clone: Path, commit: str, path: str) -> dict[str, str]:
    text = try_git(clone, "show", f"{commit}:{path}").stdout
    return {way: found[1] for way, pattern in WAYS.items() if (found := pattern.search(text))}


def is_upgrade(way: str, old: str, new: str) -> bool:
    if way == "operator manifests":
        return any(numbers(old) < step <= numbers(new) for step in OPERATOR_STEPS)
    return new.startswith("2.") and numbers(old) < numbers(new)


def candidates(clone: Path, repository: str, since: str) -> Iterator[Upgrade]:
    flags = ["--first-parent", f"--since={since}", "-i", "--grep=flux", "--no-renames", "--name-only"]
    log = try_git(clone, "log", *flags, "--format=%x00%H%x09%an%x09%s").stdout

    for entry in log.split("\0")[1:]:
        header, *paths = entry.strip().split("\n")
        commit, name, subject = header.split("\t", 2)
        if "flux" not in subject.lower() or not UPGRADE_SUBJECT.search(subject) or len(paths) > MAX_FILES:
            continue

        author = "bot" if is_by_bot(name, subject) else "person"
        for path in paths:
            if not re.search(r"(flux|gotk).*\.ya?ml$", path) or path.startswith(".github/"):
                continue
            for way, new in versions_in(clone, commit, path).items():
                old = versions_in(clone, f"{commit}~1", path).get(way)
                if old and is_upgrade(way, old, new):
                    yield Upgrade(repository, commit[:12], author, path, way, old, new)


def was_reverted(clone: Path, upgrade: Upgrade) -> bool:
    """Whether one of the next ten edits of the file has a lower version."""
    later = try_git(clone, "rev-list", "--first-parent", "--reverse", f"{upgrade.commit}..HEAD", "--", upgrade.path)
    for commit in later.stdout.split()[:10]:
        version = versions_in(clone, commit, upgrade.path).get(upgrade.way)
        if version and numbers(version) < numbers(upgrade.new):
            return True
    return False


def draw(upgrades: list[Upgrade], clones: Path, count: int) -> list[Upgrade]:
    groups: defaultdict[tuple[str, bool], list[Upgrade]] = defaultdict(list)
    for upgrade in upgrades:
        is_patch = numbers(upgrade.old)[:2] == numbers(upgrade.new)[:2]
        groups[upgrade.way, is_patch].append(upgrade)

    drawn: dict[str, Upgrade] = {}
    uses: Counter[str] = Counter()
    while len(drawn) < count and any(groups.values()):
        for group in groups.values():
            while group and len(drawn) < count:
                upgrade = group.pop()
                if upgrade.commit in drawn or uses[upgrade.repository] >= MAX_PER_REPOSITORY:
                    continue
                if not was_reverted(clone_path(clones, upgrade.repository), upgrade):
                    drawn[upgrade.commit] = upgrade
                    uses[upgrade.repository] += 1
                    break
    return list(drawn.values())


def main() -> None:
    parser = argument_parser(__doc__)
    parser.add_argument("clones", type=Path, help="the directory that `fetch.py clones` filled")
    parser.add_argument("--count", type=int, default=20)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--since", default="2024-09-01", metavar="DATE")
    options = parser.parse_args()

    rows = read_table(DATA / "first-runs.tsv") + read_table(DATA / "replay.tsv")
    upgrades: list[Upgrade] = []
    for repository in sorted({row["repository"] for row in rows}):
        upgrades += candidates(clone_path(options.clones, repository), repository, options.since)
    if not upgrades:
        parser.error(f"{options.clones} has no clone with an upgrade; run fetch.py")
    random.Random(options.seed).shuffle(upgrades)

    print("# The labels are model-labelled; no cluster confirmed them. ../README.md explains the columns.")
    print("repository\tcommit\tauthor\tlabels\tnote")
    for it in sorted(draw(upgrades, options.clones, options.count), key=lambda it: it.repository):
        print(f"{it.repository}\t{it.commit}\t{it.author}\t\t{it.way} {it.old} to {it.new}")


if __name__ == "__main__":
    main()
