"""Draws one edit to a working object from the schema of its kind."""

import copy
import json
import random
import re
from typing import Any

import yaml
from model import HERE, RESOURCES, Case, Object

WORKING: dict[str, list[Object]] = yaml.safe_load((HERE / "working.yaml").read_text())
REFERENTS: list[Object] = yaml.safe_load((HERE / "referents.yaml").read_text())
STRINGS: dict[str, list[str]] = yaml.safe_load((HERE / "strings.yaml").read_text())
MAP_KEYS = ["tier", "COLOR", "shop.test/team", "my-key", "two words"]

# With these, a controller would contact the metadata service of a cloud.
CLOUD_PROVIDERS = {"aws", "azure", "gcp"}
# The test cluster's admission policies replace or remove these.
OVERRIDDEN = {"GitRepository.ref.commit", "OCIRepository.verify", "HelmChart.verify", "HelmRelease.chart.spec.verify"}


def fields_of(schema: Object, path: str) -> list[str]:
    return [name for name in sorted(schema["properties"]) if f"{path}.{name}" not in OVERRIDDEN]


def strings_for(path: str) -> list[str]:
    return next(values for pattern, values in STRINGS.items() if re.search(f"({pattern})$", path, re.IGNORECASE))


def draw_value(rng: random.Random, schema: Object, path: str) -> Any:
    if "enum" in schema:
        choice = rng.choice([value for value in schema["enum"] if value not in CLOUD_PROVIDERS])
        return choice.swapcase() if rng.random() < 0.05 else choice

    if "properties" in schema:
        names = fields_of(schema, path)
        chosen = [name for name in names if name in schema.get("required", []) or rng.random() < 0.3]
        return {
            name: draw_value(rng, schema["properties"][name], f"{path}.{name}")
            for name in chosen or [rng.choice(names)]
        }

    match schema.get("type"):
        case "boolean":
            return rng.random() < 0.8
        case "integer":
            return rng.choice([-1, 0, 1, 5])
        case "array":
            return [draw_value(rng, schema["items"], path) for _ in range(rng.choice([1, 1, 1, 2]))]
        case "string":
            return rng.choice(strings_for(path))
        case _:
            return {rng.choice(MAP_KEYS): rng.choice(STRINGS[""])}


def mutate(rng: random.Random, value: Object, schema: Object, path: str) -> str:
    """Sets or removes one field at or below `value`, and describes the edit."""
    # People mostly edit what is already written, which is a small part of the schema.
    name = rng.choice(sorted(value) if rng.random() < 0.25 else fields_of(schema, path))
    child, child_schema, child_path = value.get(name), schema["properties"][name], f"{path}.{name}"

    if name in value and rng.random() < 0.12:
        del value[name]
        return f"{child_path} is removed"
    if isinstance(child, dict) and "properties" in child_schema:
        return mutate(rng, child, child_schema, child_path)
    if isinstance(child, list) and "properties" in child_schema["items"]:
        return mutate(rng, rng.choice(child), child_schema["items"], child_path)

    value[name] = draw_value(rng, child_schema, child_path)
    return f"{child_path} = {json.dumps(value[name])}"


def manifest(entry: Object, namespace: str) -> Object:
    fields = json.loads(json.dumps(entry).replace("NAMESPACE", namespace))
    metadata = {"name": fields.pop("name", "app")}
    if entry["kind"] != "Namespace":
        metadata["namespace"] = namespace
    return {"apiVersion": RESOURCES[entry["kind"]].api_version, "metadata": metadata, **fields}


def draw_case(seed: int, index: int, schemas: dict[str, Object]) -> Case:
    """`schemas` has the schema of `spec` for each kind."""
    rng = random.Random(f"{seed}/{index}")
    scenario = rng.choice(sorted(WORKING))
    original = rng.choice(WORKING[scenario])

    mutant = copy.deepcopy(original)
    while mutant == original:
        edit = mutate(rng, mutant["spec"], schemas[mutant["kind"]], mutant["kind"])

    mentions = json.dumps([WORKING[scenario], mutant])
    referents = [entry for entry in REFERENTS if json.dumps(entry["name"]) in mentions]
    entries = [{"kind": "Namespace", "name": "NAMESPACE"}, *referents, *WORKING[scenario]]

    namespace = f"case{index}"
    working = [manifest(entry, namespace) for entry in entries]
    return Case(namespace, f"{scenario}: {edit}", working, manifest(mutant, namespace))
