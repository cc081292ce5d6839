#!/usr/bin/env python3
"""Times `review` on a healthy base, and on one with a Kustomization that has been broken for some commits.

Each history is appended to a commit of a real repository. Every further commit edits a ConfigMap in DIRECTORY, which
must be the path of a Kustomization and have no kustomization file. The times are the medians of alternating runs.
"""

import argparse
import json
import resource
import statistics
import subprocess
import tempfile
from pathlib import Path

# The number of commits for which the base has been broken.
AGES = [0, 3, 100, 1000]


def config_map(name: str, key: str, value: int) -> str:
    metadata = f"metadata: {{name: {name}, namespace: flux-system}}"
    return f"apiVersion: v1\nkind: ConfigMap\n{metadata}\ndata:\n  {key}: '{value}'\n"


def write_branch(clone: Path, start: str, directory: str, age: int) -> str:
    """Returns a branch whose last commit edits a component that has been broken for `age` commits."""
    branch = f"broken-for-{age}"
    stream = f"reset refs/heads/{branch}\nfrom {start}\n"
    for number in range(age + 2):
        # The API server rejects a key with a space.
        key = "a b" if age > 0 and number > 0 else "a"
        files = {"fault": config_map("fault", key, 0), "counter": config_map("counter", "count", number)}

        stream += f"commit refs/heads/{branch}\ncommitter bench <bench@example.org> now\ndata 0\n"
        for name, text in files.items():
            stream += f"M 644 inline {directory}/{name}.yaml\ndata {len(text)}\n{text}\n"

    command = ["git", "fast-import", "--quiet", "--date-format=now"]
    subprocess.run(command, cwd=clone, input=stream, text=True, check=True)
    return branch


def cpu_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def review(program: Path, clone: Path, branch: str, flags: list[str]) -> tuple[float, str]:
    """Returns the CPU time and the verdict."""
    command = [str(program.resolve()), "review", "--offline", "--format", "json", *flags]
    start = cpu_seconds()
    done = subprocess.run(
        [*command, "--rev", branch, "--base", f"{branch}~1"], cwd=clone, stdout=subprocess.PIPE, check=False
    )
    return cpu_seconds() - start, json.loads(done.stdout)["verdict"]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("clone", type=Path, help="a clone, which is not changed")
    parser.add_argument("commit")
    parser.add_argument("directory")
    parser.add_argument("programs", type=Path, nargs="+", metavar="fluxlint")
    parser.add_argument("--config", type=Path, required=True, help="a configuration with a mirror of the charts")
    parser.add_argument("--rounds", type=int, default=7)
    parser.add_argument("--no-cache", action="store_true")
    options = parser.parse_args()

    with tempfile.TemporaryDirectory() as scratch:
        clone = Path(scratch) / "clone"
        subprocess.run(["git", "clone", "-q", "--shared", "--no-checkout", options.clone, clone], check=True)
        branches = [write_branch(clone, options.commit, options.directory, age) for age in AGES]

        runs: dict[tuple[str, Path], list[tuple[float, str]]] = {}
        for _ in range(options.rounds + 1):
            for branch in branches:
                for index, program in enumerate(options.programs):
                    flags = ["--config", str(options.config.resolve()), "--cache-dir", f"{scratch}/cache-{index}"]
                    flags += ["--no-cache"] if options.no_cache else []
                    runs.setdefault((branch, program), []).append(review(program, clone, branch, flags))

    # The first round fills the cache.
    for (branch, program), results in runs.items():
        median = statistics.median(seconds for seconds, _ in results[1:])
        print(f"{branch:16} {median * 1000:6.0f} ms  {results[-1][1]:10} {program}")


if __name__ == "__main__":
    main()
