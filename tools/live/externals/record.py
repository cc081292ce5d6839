#!/usr/bin/env python3
"""Lets Flux apply public repositories, creates their outside objects, and runs `fluxlint externals`."""

import argparse
import json
import sys
import tarfile
from pathlib import Path

import outside
from outside import Object
from subject import CORPUS, ENTRYPOINTS, FLUXLINT, Subject


def unpack(subject: Subject) -> None:
    with tarfile.open(CORPUS / f"repos/{subject.name}.tar.gz") as archive:
        archive.extractall(subject.tree, filter="data")

    config = {"entrypoints": [subject.entrypoint], "sources": {"mirrors": [{"path": str(CORPUS / "mirror")}]}}
    (subject.tree / ".fluxlint.yaml").write_text(json.dumps(config))
    subject.git("init", "--quiet", "--initial-branch=main")
    # The test cluster serves every tree under this address.
    subject.git("remote", "add", "origin", "https://repository.test/tree.git")
    subject.commit("Import the repository")


def leaves_the_cluster(item: Object) -> bool:
    """Whether a controller would contact a metadata service or another cluster."""
    spec = item.get("spec") or {}
    is_reconciled = item["apiVersion"].startswith(("source.toolkit", "kustomize.toolkit", "helm.toolkit"))
    return is_reconciled and (spec.get("provider", "generic") != "generic" or "kubeConfig" in spec)


def write_list(file: Path, items: list[Object]) -> None:
    file.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": items}, default=str))


def apply(subject: Subject) -> None:
    objects = subject.objects()
    if any(map(leaves_the_cluster, objects)):
        sys.exit(f"error: {subject.name} uses a cloud provider or a remote cluster")

    rendered = {outside.defined_type(it): it for it in objects if it["kind"] == "CustomResourceDefinition"}
    used = {(group, kind) for group, kind in map(outside.type_of, objects) if "." in group and "fluxcd" not in group}
    created = outside.manifests(outside.references(objects) | outside.variables(objects, subject.tree))
    created += outside.published_crds(CORPUS / "mirror", used - {*rendered}).values()
    write_list(subject.created_file, created)

    # As in a real bootstrap, Flux adopts these later. Without the CRDs, two of the repositories have a deadlock.
    namespaces = sorted({it["metadata"].get("namespace", "default") for it in created})
    adopted: list[Object] = [{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": it}} for it in namespaces]
    adopted += [crd for defined, crd in rendered.items() if defined in used]
    before = subject.work / "before.json"
    write_list(before, adopted + created)

    subject.cluster("up", "flux", "--fresh", "--mirror", CORPUS / "mirror")
    # Components whose sources the mirror lacks never become ready.
    root = next(it for it in objects if outside.name_of(it) == ("Kustomization", "flux-system", "flux-system"))
    flags = ["--seconds=200", "--quiet=60", "--source", root["spec"]["sourceRef"]["name"]]
    subject.cluster("apply-repo", subject.tree, subject.entrypoint, "--before", before, *flags, check=False)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("work", type=Path, help="receives the repositories; one that it has is only recorded again")
    parser.add_argument("--only", nargs="+", choices=ENTRYPOINTS, default=ENTRYPOINTS)
    options = parser.parse_args()

    for name in options.only:
        subject = Subject(name, options.work.resolve())
        try:
            if subject.tree.exists():
                subject.cluster("up", "api")
            else:
                unpack(subject)
                apply(subject)
            subject.cluster("run", FLUXLINT, "externals", "--offline", "--repo", subject.tree)
            subject.commit("Record the cluster")
        finally:
            subject.cluster("down")


if __name__ == "__main__":
    main()
