"""A copy of a public repository, with its own test cluster."""

import json
import os
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

from outside import Object

TOOLS = Path(__file__).resolve().parents[2]
CORPUS = Path(os.environ.get("FLUXLINT_SHARED") or TOOLS.parents[1] / "shared") / "corpus"
FLUXLINT = os.environ.get("FLUXLINT_BIN") or "fluxlint"

ENTRYPOINTS = {
    "gardener__ci-infra": "clusters/prow-trusted",
    "Informasjonsforvaltning__fdk-infra": "clusters/prod",
    "equinor__radix-flux": "clusters/monitoring",
}


@dataclass(frozen=True)
class Subject:
    name: str
    work: Path

    @property
    def tree(self) -> Path:
        return self.work / self.name

    @property
    def entrypoint(self) -> str:
        return ENTRYPOINTS[self.name]

    @property
    def created_file(self) -> Path:
        """The list of the objects that `kubectl` has created."""
        return self.work / f"{self.name}.json"

    def git(self, *args: str) -> None:
        author = ["-c", "user.name=Test", "-c", "user.email=test@example.org"]
        subprocess.run(["git", "-C", self.tree, *author, *args], check=True)

    def commit(self, subject: str) -> None:
        self.git("add", "--all", "--force")
        self.git("commit", "--quiet", "--allow-empty", "--message", subject)

    def cluster(self, *args: str | Path, check: bool = True) -> None:
        environment = {**os.environ, "CLUSTER_NAME": f"externals-{self.name[:4].lower()}"}
        subprocess.run([sys.executable, TOOLS / "cluster/cluster.py", *args], env=environment, check=check)

    def fluxlint(self, *args: str) -> Object:
        command = [FLUXLINT, *args, "--offline", "--repo", str(self.tree), "--format", "json"]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if not done.stdout.startswith("{"):
            sys.exit(f"error: `fluxlint {args[0]}` failed: {done.stderr}")
        return dict(json.loads(done.stdout))

    def objects(self) -> list[Object]:
        return list(self.fluxlint("render")["items"])

    def findings(self, *flags: str) -> list[Object]:
        return list(self.fluxlint("check", *flags)["entrypoints"][0]["findings"])
