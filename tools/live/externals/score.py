#!/usr/bin/env python3
"""Checks the repositories that record.py has written: as they are, with typos, and without one of their objects."""

import argparse
import json
import random
import re
import shutil
import sys
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import NamedTuple

import outside
import yaml
from outside import Object
from subject import ENTRYPOINTS, Subject

ABSENCE_RULES = {f"FL-{it}" for it in ("G001", "G004", "G005", "R001", "R002", "R014", "R015", "R030", "S002")}
DELETED_KINDS = {"Namespace", "ServiceAccount", "ConfigMap", "ExternalSecret", "HelmRepository", "StorageClass"}
DELETIONS = 4
REQUIRED_SHARE = 0.95


class Document(NamedTuple):
    file: Path
    node: yaml.Node
    value: Object


class Site(NamedTuple):
    # `name`, `key`, `variable`, `field` or `object`.
    category: str
    file: Path
    start: int
    end: int

    @staticmethod
    def of(category: str, file: Path, node: yaml.Node) -> "Site":
        return Site(category, file, node.start_mark.index, node.end_mark.index)

    def text(self) -> str:
        return self.file.read_text()[self.start : self.end].strip("\"'")

    def __str__(self) -> str:
        line = self.file.read_text().count("\n", 0, self.start) + 1
        return f"{self.file}:{line}"


def documents(subject: Subject, objects: list[Object]) -> Iterator[Document]:
    """Yields the manifests that have the kind and name of a rendered object."""
    rendered = {(it["kind"], it["metadata"].get("name")) for it in objects}
    own = subject.tree / subject.entrypoint
    for file in sorted(subject.tree.rglob("*.yaml")):
        is_of_other_cluster = file.is_relative_to(own.parent) and not file.is_relative_to(own)
        if is_of_other_cluster or file.name == "gotk-components.yaml":
            continue
        try:
            text = file.read_text()
            parsed = list(zip(yaml.compose_all(text), yaml.safe_load_all(text), strict=True))
        except yaml.YAMLError:
            continue
        for node, value in parsed:
            if isinstance(value, dict) and (value.get("kind"), value.get("metadata", {}).get("name")) in rendered:
                yield Document(file, node, value)


def scalars(node: yaml.Node, field: str = "", parent: str = "") -> Iterator[tuple[str, yaml.Node]]:
    """Yields the values that may be references, each with its field."""
    if isinstance(node, yaml.MappingNode):
        for key, value in node.value:
            yield from scalars(value, str(key.value), field)
    elif isinstance(node, yaml.SequenceNode):
        for item in node.value:
            yield from scalars(item, field, parent)
    elif field == "name":
        if parent in (*outside.BY_PARENT, "valuesFrom", "substituteFrom", "serviceAccount"):
            yield field, node
    elif field.lower().endswith(("name", "key", "secret", "class")) or (parent, field) == ("metadata", "namespace"):
        yield field, node


def fields(node: yaml.Node, schema: Object) -> Iterator[yaml.Node]:
    """Yields the keys whose misspelling the API server rejects."""
    if isinstance(node, yaml.SequenceNode):
        for item in node.value:
            yield from fields(item, schema.get("items", {}))
    elif isinstance(node, yaml.MappingNode) and not schema.get("x-kubernetes-preserve-unknown-fields"):
        for key, value in node.value:
            if key.value in schema.get("properties", {}):
                yield key
                yield from fields(value, schema["properties"][key.value])


def keys_of(item: Object) -> list[str]:
    return list(item.get("stringData") or item.get("data") or {})


def sites(manifests: list[Document], created: list[Object]) -> Iterator[Site]:
    crds = {outside.defined_type(it): it for it in created if it["kind"] == "CustomResourceDefinition"}
    categories = {key: "key" for it in created for key in keys_of(it)}
    categories |= {it["metadata"]["name"]: "name" for it in created if it["kind"] != "Namespace"}
    namespaces = {it["metadata"]["name"]: "name" for it in created if it["kind"] == "Namespace"}

    for file, node, value in manifests:
        for field, scalar in scalars(node):
            if category := (namespaces if field == "namespace" else categories).get(scalar.value):
                yield Site.of(category, file, scalar)

        used = outside.OUTSIDE_VARIABLE.finditer(file.read_text(), node.start_mark.index, node.end_mark.index)
        yield from (Site("variable", file, *it.span(1)) for it in used if categories.get(it[1]) == "key")

        crd = crds.get(outside.type_of(value))
        for version in crd["spec"]["versions"] if crd else []:
            if value["apiVersion"].endswith("/" + version["name"]):
                schema = {"properties": {"spec": version["schema"]["openAPIV3Schema"]["properties"]["spec"]}}
                yield from (Site.of("field", file, it) for it in fields(node, schema))


def misspell(word: str, rng: random.Random) -> str:
    """Drops, doubles or replaces a letter, so that a name stays valid."""
    at = rng.choice([index for index, letter in enumerate(word) if letter.isalpha()])
    other = rng.choice([letter for letter in "aeinrst" if letter != word[at]])
    return word[:at] + rng.choice(["", word[at] * 2, other]) + word[at + 1 :]


@contextmanager
def edited(subject: Subject, site: Site, replacement: str) -> Iterator[None]:
    text = site.file.read_text()
    site.file.write_text(text[: site.start] + replacement + text[site.end :])
    try:
        yield
    finally:
        subject.git("checkout", "--quiet", ".")


def problems(findings: list[Object]) -> set[str]:
    """Returns the text of each error and warning, with the cases that it groups."""
    serious = [it for it in findings if it["severity"] != "info"]
    return {f"{it['rule']} {it['message']} {it.get('detail', '')}" for it in serious}


def false_absences(known: set[str], created: list[Object]) -> list[str]:
    names = ["/".join(filter(None, outside.name_of(it)[1:])) for it in created]
    names += [it["spec"]["group"] for it in created if it["kind"] == "CustomResourceDefinition"]
    keys = {
        f"`{name}`, which has no key `{key}`" for name, it in zip(names, created, strict=False) for key in keys_of(it)
    }

    def is_false(text: str) -> bool:
        # The objects have only the keys whose references outside.py recognises.
        rest = re.sub(r"`[^`]+`, which has no key `[^`]+`", lambda it: it[0] if it[0] in keys else "", text)
        return any(f"`{name}`" in rest for name in names)

    return [text for text in known if text[:7] in ABSENCE_RULES and is_false(text)]


def is_found(subject: Subject, site: Site, typo: str, known: set[str], objects: list[Object]) -> bool | None:
    """Returns whether a new finding names a typo, or `None` if the typo breaks nothing in this cluster."""
    with edited(subject, site, typo):
        if any(typo in text for text in problems(subject.findings()) - known):
            return True

        after = subject.objects()
        if site.category == "field":
            has_effect = json.dumps(after).count(f'"{typo}":') > json.dumps(objects).count(f'"{typo}":')
        elif site.category == "variable":
            has_effect = after != objects
        else:
            has_effect = bool(outside.references(after) - outside.references(objects))
        return False if has_effect else None


def hidden_by_record(subject: Subject, site: Site) -> set[tuple[str, str]] | None:
    """Deletes an object. Returns the rules that report it only without the record, or `None` if none reports it."""

    def new_findings() -> set[tuple[str, str]]:
        with edited(subject, site, ""):
            return {(it["rule"], it["severity"]) for it in subject.findings("--base", "HEAD") if not it.get("existing")}

    with without_record(subject):
        before = new_findings()
    if not before:
        return None
    after = new_findings()
    return {(rule, severity) for rule, severity in before - after if (rule, "error") not in after}


@contextmanager
def without_record(subject: Subject) -> Iterator[None]:
    shutil.rmtree(subject.tree / ".fluxlint")
    subject.commit("Remove the record")
    try:
        yield
    finally:
        subject.git("reset", "--quiet", "--hard", "HEAD^")


def score(subject: Subject, typos: int, rng: random.Random) -> Counter[str]:
    created = json.loads(subject.created_file.read_text())["items"]
    objects, known = subject.objects(), problems(subject.findings())
    manifests = list(documents(subject, objects))

    counts = Counter({"outside objects": len(created)})
    with without_record(subject):
        counts["false absences without a record"] = len(false_absences(problems(subject.findings()), created))
    for text in false_absences(known, created):
        counts["false absences"] += 1
        print(f"false absence: {text}")

    # The categories take turns, because fields would outnumber the others.
    candidates = list(sites(manifests, created))
    rng.shuffle(candidates)
    while candidates and counts["typos"] < typos:
        site = min(candidates, key=lambda it: counts[f"typos in a {it.category}"])
        candidates.remove(site)
        typo = misspell(site.text(), rng)
        found = is_found(subject, site, typo, known, objects)
        if found is not None:
            counts.update(["typos", f"typos in a {site.category}", "found" if found else "missed"])
        if found is False:
            print(f"missed: {site}: {typo} for {site.text()}")

    deletable = [Site.of("object", it.file, it.node) for it in manifests if it.value["kind"] in DELETED_KINDS]
    for site in rng.sample(deletable, min(DELETIONS, len(deletable))):
        hidden = hidden_by_record(subject, site)
        counts["deletions"] += hidden is not None
        if hidden:
            counts["hidden deletions"] += 1
            print(f"hidden: {site}: {sorted(hidden)}")
    return counts


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("work", type=Path, help="the directory of record.py")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--typos", type=int, default=40, help="the most typos in one repository")
    parser.add_argument("--only", nargs="+", choices=ENTRYPOINTS, default=ENTRYPOINTS)
    options = parser.parse_args()

    total: Counter[str] = Counter()
    for name in options.only:
        counts = score(Subject(name, options.work.resolve()), options.typos, random.Random(options.seed))
        print(name, dict(counts), flush=True)
        total += counts

    print("total", dict(total))
    finds_typos = total["found"] >= REQUIRED_SHARE * total["typos"] > 0
    sys.exit(not finds_typos or total["false absences"] + total["hidden deletions"] > 0)


if __name__ == "__main__":
    main()
