#!/usr/bin/env python3
"""Compares binaries on first checks, repeated checks and warm reviews, in real and generated fleets.

The binaries alternate, each with its own cache. The figures are medians, with their ratios to the first binary.
A review is warm: the cache is left from the review of a different change to the same base.
"""

import argparse
import json
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

from growth import APPLICATION, KUSTOMIZATION, OVERLAY, SOURCE, TEMPLATE

FIVE = ["bjw-s-labs/home-ops", "onedr0p/home-ops", "buroa/k8s-gitops", "kashalls/home-cluster", "ahinko/home-ops"]
CLUSTERS = 100
APPLICATIONS = 30


class Cost(NamedTuple):
    wall_ms: float
    cpu_ms: float
    peak_mib: float


def combine(costs: Iterable[Cost], average: Callable[[Iterable[float]], float]) -> Cost:
    return Cost(*(average(column) for column in zip(*costs, strict=True)))


def git(repository: Path, *arguments: str) -> None:
    settings = ["-c", "user.name=bench", "-c", "user.email=bench@example.org", "-c", "commit.gpgSign=false"]
    subprocess.run(["git", *settings, *arguments], cwd=repository, stdout=subprocess.DEVNULL, check=True)


def commit_base(repository: Path) -> Path:
    git(repository, "init", "--initial-branch=main")
    git(repository, "add", "--all")
    git(repository, "commit", "--message=Base")
    return repository


@dataclass
class Bench:
    programs: list[Path]
    corpus: Path
    scratch: Path
    rounds: int

    def unpack(self, name: str) -> Path:
        repository = self.scratch / name.replace("/", "__")
        repository.mkdir()
        subprocess.run(["tar", "-xf", self.corpus / f"repos/{repository.name}.tar.gz"], cwd=repository, check=True)
        return commit_base(repository)

    def clear_caches(self) -> None:
        shutil.rmtree(self.scratch / "caches", ignore_errors=True)

    def run_each(self, repository: Path, *arguments: str) -> list[Cost]:
        config = self.scratch / "mirror.yaml"
        config.write_text(json.dumps({"sources": {"mirrors": [{"path": str(self.corpus / "mirror")}]}}))

        costs = []
        for index, program in enumerate(self.programs):
            command = [str(program), *arguments, "--offline", "--quiet", "--format=json", f"--config={config}"]
            command.append(f"--cache-dir={self.scratch}/caches/{index}")
            start = time.perf_counter()
            child = subprocess.Popen(command, cwd=repository, stdout=subprocess.DEVNULL)
            _, status, usage = os.wait4(child.pid, 0)
            wall = time.perf_counter() - start

            if os.waitstatus_to_exitcode(status) not in (0, 1):
                sys.exit(f"{' '.join(command)} failed in {repository.name}")
            costs.append(Cost(wall * 1000, (usage.ru_utime + usage.ru_stime) * 1000, usage.ru_maxrss / 1024))
        return costs

    def check(self, repository: Path, *, is_first: bool) -> list[Cost]:
        rounds = []
        for _ in range(self.rounds):
            if is_first:
                self.clear_caches()
            rounds.append(self.run_each(repository, "check"))
        return medians(rounds)

    def review(self, repository: Path, file: str, old: str, new: str) -> list[Cost]:
        """Reviews commits that replace `old` in a file. The `{}` in `new` makes each of them different."""
        self.clear_caches()
        rounds = []
        for number in range(self.rounds + 1):
            git(repository, "checkout", "--quiet", "-B", "change", "main")
            path = repository / file
            path.write_text(path.read_text().replace(old, new.format(number + 10), 1))
            git(repository, "commit", "--all", "--message=Change")
            rounds.append(self.run_each(repository, "review", "--base=main"))

        # The first round fills the caches.
        return medians(rounds[1:])

    def report(self, title: str, costs: list[Cost]) -> None:
        print(title)
        for program, cost in zip(self.programs, costs, strict=True):
            columns = zip(cost, costs[0], ["ms", "ms of CPU", "MiB"], strict=True)
            figures = (f"{own:7.0f} {unit} ({own / first:.2f})" for own, first, unit in columns)
            print(*figures, f" {program}", flush=True)


def medians(rounds: list[list[Cost]]) -> list[Cost]:
    return [combine(of_program, statistics.median) for of_program in zip(*rounds, strict=True)]


def radix(bench: Bench) -> None:
    repository = bench.unpack("equinor/radix-flux")
    bench.report("radix-flux: first check", bench.check(repository, is_first=True))
    bench.report("radix-flux: review that reaches no cluster", bench.review(repository, "README.md", "\n", " {}\n"))

    # This edit changes a value of the most expensive release.
    file = "clusters/monitoring/infrastructure/third-party/kube-prometheus-stack.yaml"
    costs = bench.review(repository, file, "memory: 8Gi", "memory: {}Gi")
    bench.report("radix-flux: review that reaches one of six clusters", costs)


def generated(bench: Bench) -> None:
    files = {"charts/app/Chart.yaml": "apiVersion: v2\nname: app\nversion: 1.0.0\n"}
    files["charts/app/templates/all.yaml"] = TEMPLATE
    names = [f"app-{number}" for number in range(APPLICATIONS)]
    for name in names:
        files[f"apps/{name}/kustomization.yaml"] = OVERLAY.format(name=name)
        files[f"apps/{name}/all.yaml"] = APPLICATION.format(name=name, number="${VERSION}")

    # The clusters share their applications, and each sets its own versions.
    for number in range(CLUSTERS):
        root = f"clusters/cluster-{number}"
        files[f"{root}/flux-system/gotk-sync.yaml"] = SOURCE + KUSTOMIZATION.format(name="flux-system", path=root)
        variables = f"  postBuild:\n    substitute:\n      VERSION: 1.{number}.0\n"
        for name in names:
            files[f"{root}/{name}.yaml"] = KUSTOMIZATION.format(name=name, path=f"apps/{name}") + variables

    repository = bench.scratch / "generated"
    for file, text in files.items():
        (repository / file).parent.mkdir(parents=True, exist_ok=True)
        (repository / file).write_text(text)

    costs = bench.review(commit_base(repository), "clusters/cluster-0/app-0.yaml", "1.0.0", "1.0.{}")
    bench.report(f"{CLUSTERS} generated clusters: review that reaches one", costs)


def five(bench: Bench) -> None:
    first, repeated = [], []
    for name in FIVE:
        repository = bench.unpack(name)
        first.append(bench.check(repository, is_first=True))
        repeated.append(bench.check(repository, is_first=False))

    for title, results in [("first", first), ("repeated", repeated)]:
        means = [combine(of_program, statistics.fmean) for of_program in zip(*results, strict=True)]
        bench.report(f"mean of five repositories: {title} check", means)


def main() -> None:
    groups = {"radix": radix, "generated": generated, "five": five}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("corpus", type=Path, help="the directory with `repos` and `mirror`")
    parser.add_argument("programs", type=Path, nargs="+", metavar="fluxlint")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--only", nargs="+", choices=list(groups), default=list(groups))
    options = parser.parse_args()
    if options.rounds < 1:
        parser.error("--rounds must be at least 1")

    with tempfile.TemporaryDirectory() as scratch:
        programs = [program.resolve() for program in options.programs]
        bench = Bench(programs, options.corpus.resolve(), Path(scratch), options.rounds)
        for name in dict.fromkeys(options.only):
            groups[name](bench)


if __name__ == "__main__":
    main()
