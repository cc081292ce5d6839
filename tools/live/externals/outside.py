"""Finds what rendered objects need from outside Git, without asking fluxlint's rules."""

import re
import tarfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

import yaml

Object = dict[str, Any]

# The kind that the field `name` refers to, by the key of its mapping.
BY_PARENT = {
    "secretKeyRef": "Secret",
    "secretRef": "Secret",
    "imagePullSecrets": "Secret",
    "configMapKeyRef": "ConfigMap",
    "configMapRef": "ConfigMap",
    "configMap": "ConfigMap",
    "serviceAccountRef": "ServiceAccount",
}
BY_FIELD = {"secretName": "Secret", "serviceAccountName": "ServiceAccount", "storageClassName": "StorageClass"}

# In these repositories, the variables that come from outside Git start with a small letter.
OUTSIDE_VARIABLE = re.compile(r"(?<!\$)\$\{([a-z]\w*)\}")


class Name(NamedTuple):
    kind: str
    namespace: str
    name: str


class Reference(NamedTuple):
    target: Name
    key: str = ""


def name_of(item: Object) -> Name:
    return Name(item["kind"], item["metadata"].get("namespace", ""), item["metadata"].get("name", ""))


def references_in(node: Any, parent: str, namespace: str) -> Iterator[Reference]:
    if isinstance(node, list):
        for item in node:
            yield from references_in(item, parent, namespace)
    # A chart's values show in its objects, and a controller may create the Secrets under `tls`.
    if not isinstance(node, dict) or node.get("optional") or parent in ("values", "tls"):
        return

    if parent in BY_PARENT and node.get("name"):
        yield Reference(Name(BY_PARENT[parent], node.get("namespace", namespace), node["name"]), node.get("key", ""))
    if parent in ("valuesFrom", "substituteFrom"):
        key = node.get("valuesKey", "values.yaml") if parent == "valuesFrom" else ""
        yield Reference(Name(node["kind"], namespace, node["name"]), key)

    for field, value in node.items():
        if field in BY_FIELD and isinstance(value, str) and value not in ("", "default"):
            target = Name(BY_FIELD[field], "" if field == "storageClassName" else namespace, value)
            yield from (Reference(target, item.get("key", "")) for item in node.get("items") or [{}])
        yield from references_in(value, field, namespace)


def references(objects: list[Object]) -> set[Reference]:
    """Returns the required references to objects that are neither among `objects` nor derived from one."""
    found: set[Reference] = set()
    provided = {name_of(item) for item in objects} | {
        Name("Namespace", "", it) for it in ("", "default", "kube-system")
    }

    for item in objects:
        kind, namespace, name = name_of(item)
        spec = item.get("spec") or {}
        found.add(Reference(Name("Namespace", "", namespace)))
        if kind == "Certificate":
            provided.add(Name("Secret", namespace, spec["secretName"]))
        elif kind in ("ExternalSecret", "SealedSecret"):
            provided.add(Name("Secret", namespace, spec.get("target", {}).get("name", name)))
        elif kind != "CustomResourceDefinition":
            found.update(references_in(spec, "spec", namespace))

    def can_exist(target: Name) -> bool:
        is_placed = bool(target.namespace) or target.kind in ("Namespace", "StorageClass")
        return is_placed and bool(re.fullmatch(r"[a-z0-9.-]+", target.name))

    return {it for it in found if it.target not in provided and can_exist(it.target)}


def variables(objects: list[Object], tree: Path) -> set[Reference]:
    """Returns the keys of the outside objects that Kustomizations substitute from."""
    names = {name for file in tree.rglob("*.yaml") for name in OUTSIDE_VARIABLE.findall(file.read_text())}
    readers = [it for it in objects if it["kind"] == "Kustomization"]
    sources = [it.target for it in references(readers) & references(objects) if it.target.kind == "ConfigMap"]
    return {Reference(source, name) for source in sources for name in names}


def manifests(needed: set[Reference]) -> list[Object]:
    """Returns an object for each target, with the keys that are referred to."""
    created = []
    for target in sorted({it.target for it in needed}):
        item: Object = {"apiVersion": "v1", "kind": target.kind, "metadata": {"name": target.name}}
        if target.namespace:
            item["metadata"]["namespace"] = target.namespace

        keys = sorted(it.key for it in needed if it.target == target and it.key)
        data = {key: "{}" if key.endswith(".yaml") else "placeholder" for key in keys}
        if target.kind == "StorageClass":
            item |= {"apiVersion": "storage.k8s.io/v1", "provisioner": "example.org/none"}
        elif data:
            item["stringData" if target.kind == "Secret" else "data"] = data
        created.append(item)
    return created


def defined_type(crd: Object) -> tuple[str, str]:
    return crd["spec"]["group"], crd["spec"]["names"]["kind"]


def type_of(item: Object) -> tuple[str, str]:
    return item["apiVersion"].rpartition("/")[0], item["kind"]


def published_crds(mirror: Path, wanted: set[tuple[str, str]]) -> dict[tuple[str, str], Object]:
    """Searches the charts of a mirror for CRDs that are not templates. The last chart by name wins."""
    found: dict[tuple[str, str], Object] = {}
    for archive in sorted(mirror.rglob("*.tgz"), reverse=True):
        with tarfile.open(archive) as chart:
            for member in chart:
                file = chart.extractfile(member) if "/crds/" in member.name and member.isfile() else None
                text = file.read().decode(errors="replace") if file else ""
                if not any(
                    f"group: {group}\n" in text and f"kind: {kind}\n" in text for group, kind in wanted - {*found}
                ):
                    continue
                try:
                    documents = list(yaml.safe_load_all(text))
                except yaml.YAMLError:
                    continue
                crds = [it for it in documents if it and it.get("kind") == "CustomResourceDefinition"]
                found = {defined_type(it): it for it in crds if defined_type(it) in wanted} | found
    return found
