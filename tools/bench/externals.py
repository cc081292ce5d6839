#!/usr/bin/env python3
"""Measures the memory of `externals` on a generated cluster, and what its record costs `check`.

Each application has four objects in Git, one of them with a CRD from outside, and a Secret from outside. The rest of
the cluster are ConfigMaps that Git does not refer to. Fails above 200 MiB or 10 %.
"""

import argparse
import base64
import itertools
import json
import os
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

Object = dict[str, Any]

TEAMS = 50
CRDS = 20
MAX_MIB = 200
MAX_RATIO = 1.1
PAYLOAD = "0123456789abcdef" * 128


class Usage(NamedTuple):
    seconds: float
    mib: float


def manifest(api_version: str, kind: str, path: str, **fields: object) -> Object:
    namespace, _, name = path.rpartition("/")
    metadata = {"name": name, "namespace": namespace} if namespace else {"name": name}
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata, **fields}


def crd(group: str, kind: str, plural: str, spec: Object) -> Object:
    schema = {"openAPIV3Schema": {"type": "object", "properties": {"spec": {"type": "object", **spec}}}}
    versions = [{"name": "v1", "served": True, "storage": True, "schema": schema}]
    body = {"group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural}, "versions": versions}
    return manifest("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"{plural}.{group}", spec=body)


def kustomization(name: str, path: str) -> Object:
    source = {"kind": "GitRepository", "name": "flux-system"}
    spec = {"interval": "10m", "retryInterval": "1m", "prune": True, "path": path, "sourceRef": source}
    return manifest("kustomize.toolkit.fluxcd.io/v1", "Kustomization", f"flux-system/{name}", spec=spec)


def application(number: int) -> list[Object]:
    name = f"app-{number}"
    path = f"team-{number % TEAMS}/{name}"
    labels = {"app": name}
    env = [{"name": "TOKEN", "valueFrom": {"secretKeyRef": {"name": name, "key": "token"}}}]
    container = {"name": "app", "image": "example.org/app:1.0.0", "env": env, "ports": [{"containerPort": 80}]}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
    return [
        manifest("apps/v1", "Deployment", path, spec={"selector": {"matchLabels": labels}, "template": template}),
        manifest("v1", "Service", path, spec={"clusterIP": "None", "selector": labels, "ports": [{"port": 80}]}),
        manifest("v1", "ConfigMap", path, data={"level": "info"}),
        manifest("example.org/v1", f"Widget{number % CRDS}", path, spec={"field0": "a"}),
    ]


def files(apps: int) -> Iterator[tuple[str, list[Object]]]:
    spec = {"interval": "1m", "url": "https://git.example.org/fleet.git", "ref": {"branch": "main"}}
    source = manifest("source.toolkit.fluxcd.io/v1", "GitRepository", "flux-system/flux-system", spec=spec)
    yield "cluster/root.yaml", [source, kustomization("flux-system", "./cluster")]
    for team in (f"team-{number}" for number in range(TEAMS)):
        yield f"cluster/{team}.yaml", [manifest("v1", "Namespace", team), kustomization(team, f"./{team}")]
    for number in range(apps):
        yield f"team-{number % TEAMS}/app-{number}.yaml", application(number)


def foundation() -> Iterator[Object]:
    """Yields what must exist before the other objects can be created."""
    anything = {"x-kubernetes-preserve-unknown-fields": True}
    yield crd("source.toolkit.fluxcd.io", "GitRepository", "gitrepositories", anything)
    yield crd("kustomize.toolkit.fluxcd.io", "Kustomization", "kustomizations", anything)

    fields = {f"field{number}": {"type": "string", "description": PAYLOAD[:100]} for number in range(300)}
    for number in range(CRDS):
        yield crd("example.org", f"Widget{number}", f"widget{number}s", {"properties": fields})
    for name in ["flux-system", "unrelated"]:
        yield manifest("v1", "Namespace", name)


def contents(options: argparse.Namespace) -> Iterator[Object]:
    """Yields the other objects, without end."""
    for _, objects in files(options.apps):
        yield from objects

    data = {"token": base64.b64encode(PAYLOAD.encode()).decode()}
    for number in range(options.apps):
        yield manifest("v1", "Secret", f"team-{number % TEAMS}/app-{number}", data=data)
    for number in itertools.count():
        namespace = f"team-{number % TEAMS}" if options.crowded else "unrelated"
        yield manifest("v1", "ConfigMap", f"{namespace}/other-{number}", data={"payload": PAYLOAD})


def write_list(path: Path, objects: Iterator[Object]) -> Path:
    """Writes objects one by one, because a child's peak memory starts at that of this process."""
    is_json = path.suffix == ".json"
    with path.open("w") as file:
        file.write('{"apiVersion": "v1", "items": [' if is_json else "apiVersion: v1\nitems:\n")
        for index, item in enumerate(objects):
            separator = "," if index else ""
            file.write(separator + json.dumps(item, indent=4) if is_json else f"- {json.dumps(item)}\n")
        file.write('], "kind": "List"}\n' if is_json else "kind: List\n")
    return path


def run(program: Path, repository: Path, *arguments: str) -> Usage:
    command = [str(program.resolve()), *arguments, "--offline", "--quiet", f"--cache-dir={repository}.cache"]
    child = subprocess.Popen(command, cwd=repository, stdout=subprocess.DEVNULL)
    _, status, usage = os.wait4(child.pid, 0)
    if os.waitstatus_to_exitcode(status) not in (0, 1):
        sys.exit(f"{' '.join(command)} failed")
    return Usage(usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024)


def measure_memory(options: argparse.Namespace, repository: Path) -> bool:
    sources = {}
    for name in ["export.json", "export.yaml"]:
        objects = itertools.chain(foundation(), itertools.islice(contents(options), options.objects))
        path = write_list(repository.parent / name, objects)
        sources[f"{name} of {path.stat().st_size >> 20} MiB"] = f"--from={path}"

    if options.kubeconfig:
        sources["live"] = f"--kubeconfig={options.kubeconfig.resolve()}"
        kubectl = ["kubectl", sources["live"]]
        for batch in [foundation(), itertools.islice(contents(options), options.objects)]:
            path = write_list(repository.parent / "batch.json", batch)
            for action in [f"create --validate=false -f {path}", "wait --for=condition=Established crd --all"]:
                subprocess.run([*kubectl, *action.split()], stdout=subprocess.DEVNULL, check=True)

    peak = 0.0
    for label, flag in sources.items():
        usage = run(options.fluxlint, repository, "externals", "--no-cache", flag)
        print(f"externals, {label}: {usage.mib:.0f} MiB, {usage.seconds:.1f} s of CPU")
        peak = max(peak, usage.mib)
    return peak <= MAX_MIB


def measure_check(options: argparse.Namespace, plain: Path, recorded: Path) -> bool:
    worst = 0.0
    for label, flags in [("without the cache", ["--no-cache"]), ("repeated", [])]:
        times: dict[Path, list[float]] = {plain: [], recorded: []}
        for _ in range(options.rounds + 1):
            for repository, seconds in times.items():
                seconds.append(run(options.fluxlint, repository, "check", *flags).seconds)

        # The first round fills the caches.
        before, after = (statistics.median(seconds[1:]) for seconds in times.values())
        print(f"check, {label}: {before:.3f} s of CPU, {after:.3f} s with the record ({after / before - 1:+.0%})")
        worst = max(worst, after / before)
    return worst <= MAX_RATIO


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("fluxlint", type=Path)
    parser.add_argument("--objects", type=int, default=20_000)
    parser.add_argument("--apps", type=int, default=1000)
    parser.add_argument("--crowded", action="store_true", help="put the rest in Git's namespaces, so it is recorded")
    parser.add_argument("--kubeconfig", type=Path, help="an empty, disposable API server to fill and read")
    parser.add_argument("--rounds", type=int, default=7)
    options = parser.parse_args()

    with tempfile.TemporaryDirectory() as scratch:
        plain, recorded = Path(scratch, "plain"), Path(scratch, "recorded")
        for name, objects in files(options.apps):
            for path in [plain / name, recorded / name]:
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text("".join(f"---\n{json.dumps(item, indent=2)}\n" for item in objects))

        # Reporting each outside object would slow down the run without a record, and hide the record's cost.
        declared = "{crdGroups: [example.org], objects: [{kind: Secret, namespace: '*', name: '*'}]}"
        (plain / ".fluxlint.yaml").write_text(f"externals: {declared}\n")

        results = [measure_memory(options, recorded), measure_check(options, plain, recorded)]
    sys.exit(0 if all(results) else "a limit is exceeded")


if __name__ == "__main__":
    main()
