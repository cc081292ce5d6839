#!/usr/bin/env python3
"""Starts Flux's controllers with valid and invalid arguments, and compares the outcome with `fluxlint check`.

Each argument is PROGRAM=VERSION, such as bin/helm-controller=1.6.3. The trials cover every flag in the program's
`--help`, and every flag and feature gate that any controller has had in any version.

A program runs with an empty environment, in a network namespace that has only a loopback device. It has accepted its
arguments if it gets as far as looking for a cluster. Checks that it makes later are not compared.
"""

import argparse
import json
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

TABLE = Path(__file__).resolve().parents[2] / "crates/flux/data/controllers.tsv"
NO_CLUSTER = "unable to get kubeconfig"
VALUES = {
    "": ["false", "T", "yes", ""],
    "int": ["8", "0x10", "1.5", "10Mi", ""],
    "uint8": ["20", "100", "256", "-1"],
    "float32": ["0.5", "1e2", "fast"],
    "duration": ["1h30m", "0", "30", "1d"],
}
SYNTAX = [
    ["--concurrent", "8"],
    ["--concurrent 8"],
    ["--concurrent"],
    ["--concurrent", "--log-level=info"],
    ["--concurrent=many", "--concurrent=8"],
    ["-concurrent=8"],
    ["concurrent=8"],
    ["--Concurrent=8"],
    ["--", "--other"],
    ["--watch-all-namespaces", "false"],
    ["--log-level=warn"],
    ["--feature-gates="],
    ["--feature-gates=CacheSecretsAndConfigMaps"],
    ["--feature-gates=CacheSecretsAndConfigMaps=on"],
    ["--feature-gates=CacheSecretsAndConfigMaps = true,"],
    ["--feature-gates", "CacheSecretsAndConfigMaps=true,Other=false"],
    ["--watch-label-selector=a in (b, c),!d"],
    ["--watch-label-selector=a!=b"],
    ["--watch-label-selector=a in b"],
    ["--watch-label-selector=a in b", "--watch-label-selector=a=b"],
    ["--watch-configs-label-selector=a!=b"],
    ["--watch-configs-label-selector=a: b"],
]


def start(program: Path, arguments: list[str], scratch: Path) -> str:
    """Returns the output of a program, which exits because it has no cluster."""
    command = ["unshare", "--map-root-user", "--net", str(program), *arguments]
    environment = {"PATH": os.defpath, "HOME": str(scratch), "TMPDIR": str(scratch), "KUBECONFIG": os.devnull}
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60, check=False)
    return done.stdout + done.stderr


def trials(usage: str) -> list[list[str]]:
    types = dict(re.findall(r"^ +(--[\w-]+) ?(\w*)", usage, re.MULTILINE))
    rows = [line.split("\t") for line in TABLE.read_text().splitlines()]
    names = {row[0] for row in rows if len(row) == 4} | set(types)

    found = list(SYNTAX)
    for name in sorted(names):
        if name.startswith("--"):
            found += [[f"{name}={value}"] for value in VALUES.get(types.get(name, "string"), ["sha256"])]
        else:
            found.append([f"--feature-gates={name}=true"])
    return found


def deployment(name: str, image: str, arguments: list[str]) -> str:
    labels = {"app": name}
    pod = {"containers": [{"name": "manager", "image": image, "args": arguments}]}
    spec = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}
    metadata = {"name": name, "namespace": "default"}
    return json.dumps({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": spec})


def predicted_refusals(controller: str, version: str, cases: list[list[str]], scratch: Path) -> set[int]:
    """Returns the indices of the cases for which fluxlint reports that the controller exits."""
    cluster = scratch / "repo/cluster"
    cluster.mkdir(parents=True)
    (cluster.parent / ".fluxlint.yaml").write_text("entrypoints: [cluster]\n")
    image = f"ghcr.io/fluxcd/{controller}:v{version}"
    for index, arguments in enumerate(cases):
        (cluster / f"case-{index}.yaml").write_text(deployment(f"{controller}-{index}", image, arguments))

    command = [os.environ.get("FLUXLINT_BIN") or "fluxlint", "check", "--offline", "--format", "json"]
    done = subprocess.run([*command, "--repo", str(cluster.parent)], stdout=subprocess.PIPE, check=False)
    findings = json.loads(done.stdout)["entrypoints"][0]["findings"]
    errors = [it for it in findings if it["rule"] == "FL-R033" and "exits at its start" in json.dumps(it)]
    warnings = sum(it["severity"] != "error" for it in errors)
    print(f"{controller} {version}: fluxlint reports {len(errors)} refusals, {warnings} of them as not certain")
    return {int(index) for index in re.findall(r"case-(\d+)\.yaml", json.dumps(errors))}


def compare(program: Path, version: str, scratch: Path) -> bool:
    output = start(program, [], scratch)
    if NO_CLUSTER not in output:
        sys.exit(f"error: {program} does not start as expected: {output}")

    cases = trials(start(program, ["--help"], scratch))
    predicted = predicted_refusals(program.name, version, cases, scratch)
    refused = {index for index, case in enumerate(cases) if NO_CLUSTER not in start(program, case, scratch)}

    for index in sorted(predicted ^ refused):
        print("  missed:" if index in refused else "  false error:", cases[index])
    agreed = len(cases) - len(predicted ^ refused)
    print(f"{program.name} {version}: {agreed} of {len(cases)} agree; it refuses {len(refused)}", flush=True)
    return predicted == refused


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", nargs="+", metavar="PROGRAM=VERSION")

    results = []
    for argument in parser.parse_args().programs:
        path, _, version = argument.rpartition("=")
        with tempfile.TemporaryDirectory() as scratch:
            results.append(compare(Path(path).resolve(), version, Path(scratch)))
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
