"""Finds dependencies with Renovate's extraction, and writes other versions of them."""

import hashlib
import json
import os
import re
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

from common import Json

YAML_FILES = {"managerFilePatterns": [r"/\.ya?ml$/"]}

# The repositories' own configurations need presets from the network. This one has the managers that they commonly
# enable, and the usual comment that marks a version in any field or URL.
CONFIG = {
    "platform": "local",
    "dryRun": "extract",
    "onboarding": False,
    "requireConfig": "ignored",
    "enabledManagers": ["crossplane", "custom.regex", "flux", "helm-values", "helmv3", "kubernetes", "kustomize"],
    "crossplane": YAML_FILES,
    "flux": YAML_FILES,
    "helm-values": YAML_FILES,
    "kubernetes": YAML_FILES,
    "customManagers": [
        {
            "customType": "regex",
            **YAML_FILES,
            "matchStrings": [
                r"datasource=(?<datasource>\S+) depName=(?<depName>\S+).*\n.*?[ :=/\x22'](?<currentValue>v?\d+\.\d[\w.+-]*)"
            ],
        }
    ],
}

VERSION = re.compile(r"(?P<prefix>[A-Za-z]+[-.]|v?)(?P<numbers>\d+(?:\.\d+)*)(?P<suffix>[-+_.].*|)")


@dataclass(frozen=True)
class Site:
    """The location of a dependency's version."""

    repository: str
    file: str
    offset: int
    manager: str
    name: str
    version: str
    digest: str

    def new_digest(self, version: str) -> str:
        return "sha256:" + hashlib.sha256(f"{self.name}:{version}".encode()).hexdigest()

    def edit(self, text: str, version: str) -> str:
        """Replaces the version, and a pinned digest as Renovate does."""
        before, after = text[: self.offset], text[self.offset + len(self.version) :]
        if self.digest and self.digest in after:
            after = after.replace(self.digest, self.new_digest(version), 1)
        elif self.digest:
            before = self.new_digest(version).join(before.rsplit(self.digest, 1))
        return before + version + after


def other_versions(version: str) -> dict[str, str]:
    """Returns the next major version, the smallest downgrade and the smallest update, if there are all three."""
    match = VERSION.fullmatch(version)
    if not match:
        return {}
    parts = match["numbers"].split(".")
    numbers = [int(part) for part in parts]
    if not any(numbers):
        return {}

    def spell(new: list[int]) -> str:
        widths = [len(part) if part.startswith("0") else 1 for part in parts]
        return match["prefix"] + ".".join(str(n).zfill(width) for n, width in zip(new, widths)) + match["suffix"]

    last = max(at for at, number in enumerate(numbers) if number)
    return {
        "major": spell([numbers[0] + 1] + [0] * (len(numbers) - 1)),
        "downgrade": spell([*numbers[:last], numbers[last] - 1, *numbers[last + 1 :]]),
        "control": spell([*numbers[:-1], numbers[-1] + 1]),
    }


def extract(trees: Path) -> Json:
    """Runs `renovate` on a directory, without a network. Returns the files and dependencies of each manager."""
    with tempfile.TemporaryDirectory() as home:
        environment = {
            "PATH": os.environ["PATH"],
            "HOME": home,
            "GIT_CEILING_DIRECTORIES": str(trees.parent),
            "LOG_FORMAT": "json",
            "RENOVATE_BASE_DIR": home,
            "RENOVATE_CONFIG": json.dumps(CONFIG),
        }
        log = Path(home) / "log"
        with log.open("w") as output:
            subprocess.run(["unshare", "--net", "renovate"], cwd=trees, env=environment, stdout=output, check=False)
        text = log.read_text()

    for line in text.splitlines():
        if '"Extracted dependencies"' in line:
            managers: Json = json.loads(line)["packageFiles"]
            return managers
    sys.exit(f"error: Renovate extracted nothing:\n{text[-2000:]}")


def locate(text: str, dependency: Json) -> int | None:
    """Returns the offset of a version. Renovate reports none, so this takes the one nearest to the name."""
    pattern = rf"(?<![\w.-]){re.escape(dependency['currentValue'])}(?![\w.-])"
    offsets = [match.start() for match in re.finditer(pattern, text)]
    offsets = [at for at in offsets if "#" not in text[text.rfind("\n", 0, at) + 1 : at]]

    name = dependency["depName"]
    name = name if name in text else name.rsplit("/", 1)[-1]
    names = [match.end() for match in re.finditer(re.escape(name), text)] or [0]
    return min(offsets, key=lambda at: min(abs(at - end) for end in names), default=None)


def find_sites(trees: Path, managers: Json) -> list[Site]:
    """Lists each version once, even if several managers report it."""
    sites: dict[tuple[str, int], Site] = {}

    for manager, files in sorted(managers.items()):
        for entry in files:
            path = entry["packageFile"]
            repository, file = path.split("/", 1)
            text = (trees / path).read_bytes().decode()

            for dependency in entry["deps"]:
                name, version = dependency.get("depName"), dependency.get("currentValue")
                # The manager `kubernetes` also reports each `apiVersion`.
                if not name or not isinstance(version, str) or dependency.get("datasource") == "kubernetes-api":
                    continue

                offset = locate(text, dependency)
                if offset is not None:
                    digest = dependency.get("currentDigest") or ""
                    sites.setdefault((path, offset), Site(repository, file, offset, manager, name, version, digest))

    return [sites[key] for key in sorted(sites)]
