"""A case, and the cluster's answer to it."""

import json
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

Object = dict[str, Any]

HERE = Path(__file__).resolve().parent


@dataclass
class Resource:
    api_version: str
    plural: str

    def path(self, namespace: str | None = None) -> str:
        root = "apis" if "/" in self.api_version else "api"
        scope = f"namespaces/{namespace}/" if namespace else ""
        return f"/{root}/{self.api_version}/{scope}{self.plural}"


# Each kind comes after those that it reads.
FLUX_RESOURCES = {
    "GitRepository": Resource("source.toolkit.fluxcd.io/v1", "gitrepositories"),
    "OCIRepository": Resource("source.toolkit.fluxcd.io/v1", "ocirepositories"),
    "HelmRepository": Resource("source.toolkit.fluxcd.io/v1", "helmrepositories"),
    "Bucket": Resource("source.toolkit.fluxcd.io/v1", "buckets"),
    "HelmChart": Resource("source.toolkit.fluxcd.io/v1", "helmcharts"),
    "Kustomization": Resource("kustomize.toolkit.fluxcd.io/v1", "kustomizations"),
    "HelmRelease": Resource("helm.toolkit.fluxcd.io/v2", "helmreleases"),
}
RESOURCES = {
    "Namespace": Resource("v1", "namespaces"),
    "Secret": Resource("v1", "secrets"),
    "ConfigMap": Resource("v1", "configmaps"),
    "ServiceAccount": Resource("v1", "serviceaccounts"),
    "RoleBinding": Resource("rbac.authorization.k8s.io/v1", "rolebindings"),
    **FLUX_RESOURCES,
}


@dataclass
class Case:
    namespace: str
    description: str
    working: list[Object]
    # Replaces the working object of the same kind and name.
    mutant: Object
    # The API server's message, if it rejects the mutant.
    rejection: str | None = None
    # The messages of the objects that are not ready, before and after the mutation.
    failures_before: list[str] = field(default_factory=list)
    failures: list[str] = field(default_factory=list)

    def mutated(self) -> list[Object]:
        identity = (self.mutant["kind"], self.mutant["metadata"])
        return [self.mutant if (item["kind"], item["metadata"]) == identity else item for item in self.working]


def save(cases: list[Case], file: Path) -> None:
    file.write_text("".join(json.dumps(asdict(case)) + "\n" for case in cases))


def load(file: Path) -> list[Case]:
    return [Case(**json.loads(line)) for line in file.read_text().splitlines()]
