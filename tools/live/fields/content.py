"""The mirror from which both the cluster and fluxlint read the sources."""

import io
import json
import tarfile
from pathlib import Path

from generate import strings_for

VERSIONS = ["1.0.0", "1.1.0"]
RANGES = ["1.x", ">=1.0.0 <2.0.0", "*"]

# Without replicas, a case costs the cluster no pod.
WORKLOAD = """\
apiVersion: apps/v1
kind: Deployment
metadata:
  name: NAME
spec:
  replicas: 0
  selector: {matchLabels: {app: NAME}}
  template:
    metadata: {labels: {app: NAME}}
    spec:
      containers:
        - name: web
          image: registry.test/web:1.0.0
          env: [{name: COLOR, value: VALUE}]
"""


def chart(directory: str, version: str) -> dict[str, str]:
    template = WORKLOAD.replace("NAME", '"{{ .Release.Name }}-web"').replace("VALUE", "{{ quote .Values.color }} ")
    return {
        f"{directory}/Chart.yaml": f"apiVersion: v2\nname: web\nversion: {version}\n",
        f"{directory}/values.yaml": "color: blue\n",
        f"{directory}/values-prod.yaml": "color: black\n",
        f"{directory}/templates/deployment.yaml": template,
    }


def tree() -> dict[str, str]:
    return {
        "app/kustomization.yaml": "resources: [web.yaml]\n",
        "app/web.yaml": WORKLOAD.replace("NAME", "web").replace("VALUE", '"is-${COLOR:=blue}"'),
        "extra/config.yaml": "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: extra}\n",
        "component/kustomization.yaml": "kind: Component\ncommonAnnotations: {team: shop}\n",
        **chart("charts/web", VERSIONS[0]),
    }


def write_archive(file: Path, files: dict[str, str]) -> str:
    with tarfile.open(file, "w:gz") as tar:
        for name, text in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(text.encode())
            tar.addfile(member, io.BytesIO(text.encode()))
    return file.name


def write_mirror(directory: Path, is_resolved: bool) -> None:
    """With `is_resolved`, it also lists ranges and prefixes, as `fluxlint vendor` does. A server needs neither."""
    directory.mkdir(exist_ok=True)
    shop = write_archive(directory / "shop.tar.gz", tree())
    charts = {version: write_archive(directory / f"web-{version}.tgz", chart("web", version)) for version in VERSIONS}

    references = ["main", *VERSIONS]
    prefixes = {"": shop}
    if is_resolved:
        references += RANGES
        for number, prefix in enumerate(strings_for("Bucket.prefix")):
            objects = {name: text for name, text in tree().items() if name.startswith(prefix)}
            prefixes[prefix] = write_archive(directory / f"prefix-{number}.tar.gz", objects)

    index = {
        "git": {"https://git.test/shop": {name: {"file": shop} for name in references}},
        "helm": {"https://charts.test": {"web": charts}},
        "oci": {"oci://registry.test/shop": dict.fromkeys(VERSIONS, shop), "oci://registry.test/charts/web": charts},
        "bucket": {"storage.test/shop": prefixes},
    }
    (directory / "index.json").write_text(json.dumps(index))
