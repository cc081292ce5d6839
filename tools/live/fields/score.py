#!/usr/bin/env python3
"""Compares the findings of FLUXLINT_BIN with a recording of record.py. It needs no cluster."""

import argparse
import json
import os
import re
import subprocess
import sys
import tempfile
from collections import Counter
from enum import Enum
from pathlib import Path

import content
import model
import yaml
from model import Case, Object

REQUIRED_SHARE = 0.95

# What only a server can tell. A malformed name gets the same answers, so the edit must match as well.
REMOTE_FAILURE = re.compile(
    r"\b404\b|not in the mirror|couldn't find remote ref|unable to resolve ref|no match found for semver"
    r"|bucket .*(not found|not exist)|no chart name found|chart with version matching|could not locate a version"
    r"|failed to find layer|signature verification of|since it is not signed|\.test/\S+: not found"
)
MALFORMED_EDIT = re.compile(
    r'ref\.(name = "main"|branch = "refs/|digest = "(1\.|sha256:0123"))|OCIRepository\.ref\.tag = ">|/index\.yaml'
)

ROOT = """\
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: flux-system, namespace: flux-system}
spec: {interval: 1m, url: "https://git.test/fleet", ref: {branch: main}}
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: flux-system, namespace: flux-system}
spec: {interval: 10m, prune: true, path: ./clusters/main, sourceRef: {kind: GitRepository, name: flux-system}}
"""
# As after `flux bootstrap`, the repository shows that the controllers have no feature gates.
CONTROLLER = """\
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: NAME, namespace: flux-system}
spec:
  selector: {matchLabels: {app: NAME}}
  template:
    metadata: {labels: {app: NAME}}
    spec:
      containers: [{name: manager, image: "ghcr.io/fluxcd/NAME:TAG", args: [--concurrent=20]}]
"""
CONTROLLER_TAGS = {"source-controller": "v1.9.6", "kustomize-controller": "v1.9.6", "helm-controller": "v1.6.3"}
CONFIG = "fluxVersion: '2.9'\nkubeVersion: '1.34'\nsources: {mirrors: [{path: ../mirror}]}\n"


class Outcome(Enum):
    REJECTED = "are rejected by the API server"
    FAILS = "stop being ready for a reason in the manifests"
    REMOTE = "stop being ready because of what a server has"
    READY = "stay ready"
    UNUSABLE = "were not ready before the mutation"


def outcome_of(case: Case) -> Outcome:
    if case.failures_before:
        return Outcome.UNUSABLE
    if case.rejection:
        return Outcome.REJECTED
    if not case.failures:
        return Outcome.READY

    # The first failure is that of the source, and causes the others.
    is_remote = REMOTE_FAILURE.search(case.failures[0]) and not MALFORMED_EDIT.search(case.description)
    return Outcome.REMOTE if is_remote else Outcome.FAILS


def git(repository: Path, *args: str) -> None:
    identity = ["-c", "user.name=fields", "-c", "user.email=fields@git.test", "-c", "commit.gpgsign=false"]
    subprocess.run(["git", *identity, *args], cwd=repository, check=True, capture_output=True)


def create_repository(directory: Path) -> Path:
    repository = directory / "repository"
    (repository / "clusters/main").mkdir(parents=True)
    content.write_mirror(directory / "mirror", is_resolved=True)

    controllers = [CONTROLLER.replace("NAME", name).replace("TAG", tag) for name, tag in CONTROLLER_TAGS.items()]
    (repository / "clusters/main/flux.yaml").write_text("".join([ROOT, *controllers]))
    (repository / ".fluxlint.yaml").write_text(CONFIG)
    git(repository, "init", "-b", "main")
    return repository


def is_objection(finding: Object) -> bool:
    """Advice, deletions and content that was not checked do not claim that anything fails."""
    if finding["severity"] == "warning":
        return not finding["rule"].startswith(("FL-T", "FL-X", "FL-D001"))
    return bool(finding["severity"] == "error")


def new_objections(repository: Path, case: Case) -> list[Object]:
    file = repository / "clusters/main/case.yaml"
    file.write_text(yaml.safe_dump_all(case.working))
    git(repository, "add", ".")
    git(repository, "commit", "--allow-empty", "-m", case.namespace)
    file.write_text(yaml.safe_dump_all(case.mutated()))

    command = [os.environ.get("FLUXLINT_BIN", "fluxlint"), "check", "--repo", str(repository), "--base", "HEAD"]
    done = subprocess.run([*command, "--offline", "--format", "json"], capture_output=True, text=True, check=False)
    if done.returncode not in (0, 1):
        sys.exit(f"{case.namespace}: {done.stderr}")

    findings = [finding for entrypoint in json.loads(done.stdout)["entrypoints"] for finding in entrypoint["findings"]]
    return [finding for finding in findings if finding.get("status") != "existing" and is_objection(finding)]


def print_case(label: str, case: Case, findings: list[Object]) -> None:
    print(f"{label} {case.namespace} {case.description}")
    if answer := case.rejection or next(iter(case.failures_before + case.failures), None):
        print(f"    cluster: {' '.join(answer.split())[:300]}")
    for finding in findings:
        print(f"    {finding['severity']} {finding['rule']}: {finding['message'][:200]}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("file", type=Path, help="a recording")
    parser.add_argument("--only", nargs="+", metavar="CASE", help="compare only these cases, such as case7")
    parser.add_argument("--verbose", action="store_true", help="also print the findings that agree")
    options = parser.parse_args()
    cases = [case for case in model.load(options.file) if not options.only or case.namespace in options.only]

    totals, reported, errors = Counter[Outcome](), Counter[Outcome](), Counter[Outcome]()
    with tempfile.TemporaryDirectory() as scratch:
        repository = create_repository(Path(scratch))
        for case in cases:
            outcome, findings = outcome_of(case), new_objections(repository, case)
            has_error = any(finding["severity"] == "error" for finding in findings)
            totals[outcome] += 1
            reported[outcome] += bool(findings)
            errors[outcome] += has_error

            if outcome == Outcome.READY and has_error:
                print_case("false error", case, findings)
            elif outcome in (Outcome.FAILS, Outcome.REJECTED) and not findings:
                print_case("missed", case, findings)
            elif outcome in (Outcome.REMOTE, Outcome.UNUSABLE):
                print_case("excluded", case, findings)
            elif options.verbose and findings:
                print_case(outcome.name.lower(), case, findings)

    for outcome in Outcome:
        print(f"{totals[outcome]} {outcome.value}: {reported[outcome]} are reported, {errors[outcome]} as an error")
    is_enough = reported[Outcome.FAILS] >= REQUIRED_SHARE * totals[Outcome.FAILS]
    return 0 if cases and is_enough and not errors[Outcome.READY] else 1


if __name__ == "__main__":
    sys.exit(main())
