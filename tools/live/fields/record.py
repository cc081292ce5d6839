#!/usr/bin/env python3
"""Lets Flux reconcile working objects and then a mutation of each set, and records what stops being ready."""

import argparse
import http.client
import json
import os
import signal
import ssl
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from pathlib import Path
from urllib.parse import urlsplit

import content
import generate
import model
from model import FLUX_RESOURCES, HERE, RESOURCES, Case, Object

CLUSTER = HERE.parents[1] / "cluster/cluster.py"
POLL_SECONDS = 5
QUIET_SECONDS = 15
# Longer than the timeouts of the working objects, so that a health check has failed by then.
PATIENCE_SECONDS = 60
PENDING = "no result yet"


class ApiError(Exception):
    """The API server's message for a request that it rejects."""


class Api:
    def __init__(self) -> None:
        config = json.loads(Path(os.environ["KUBECONFIG"]).read_text())
        cluster, user = config["clusters"][0]["cluster"], config["users"][0]["user"]

        context = ssl.create_default_context(cafile=cluster["certificate-authority"])
        context.load_cert_chain(user["client-certificate"], user["client-key"])
        self.connection = http.client.HTTPSConnection(urlsplit(cluster["server"]).netloc, context=context, timeout=90)

    def request(self, method: str, path: str, body: Object | None = None, patch: str = "") -> Object:
        headers = {"Content-Type": f"application/{patch or 'json'}"}
        self.connection.request(method, path, json.dumps(body) if body else None, headers)

        response = self.connection.getresponse()
        answer: Object = json.load(response)
        if response.status >= 300:
            raise ApiError(answer["message"])
        return answer

    def patch(self, target: Object, body: Object, patch: str) -> None:
        metadata = target["metadata"]
        collection = RESOURCES[target["kind"]].path(metadata.get("namespace"))
        self.request("PATCH", f"{collection}/{metadata['name']}?fieldManager=fields", body, patch)

    def apply(self, manifest: Object) -> None:
        self.patch(manifest, manifest, "apply-patch+yaml")

    def objects(self, kinds: list[str]) -> list[Object]:
        return [item for kind in kinds for item in self.request("GET", RESOURCES[kind].path())["items"]]

    def spec_schema(self, kind: str) -> Object:
        resource = RESOURCES[kind]
        group, version = resource.api_version.split("/")
        crd = self.request("GET", f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{resource.plural}.{group}")
        served = next(entry for entry in crd["spec"]["versions"] if entry["name"] == version)
        return dict(served["schema"]["openAPIV3Schema"]["properties"]["spec"])


def failure_of(item: Object) -> str | None:
    """Returns why an object is not ready, which is `PENDING` until its controller has finished."""
    # No controller reconciles these.
    if item["spec"].get("suspend") or item["spec"].get("type") == "oci":
        return None

    status = item.get("status", {})
    conditions = {
        condition["type"]: condition
        for condition in status.get("conditions", [])
        if condition.get("observedGeneration") == item["metadata"]["generation"]
    }
    ready = conditions.get("Ready", {})
    if ready.get("status") == "False":
        return str(ready["message"])

    requested = item["metadata"].get("annotations", {}).get("reconcile.fluxcd.io/requestedAt")
    if ready.get("status") == "True" and requested in (None, status.get("lastHandledReconcileAt")):
        return None
    return f"{PENDING}: {ready.get('message', '')}"


def settle(api: Api, kinds: list[str], patience: int = PATIENCE_SECONDS) -> dict[str, list[str]]:
    """Waits until no object gets a new result, and returns the failures in each case's namespace."""
    failures: dict[tuple[str, str], str] = {}
    seen: set[tuple[tuple[str, str], str]] = set()
    changed_at = time.monotonic()

    while True:
        previous, failures = failures, {}
        for item in api.objects(kinds):
            key = (item["metadata"]["namespace"], f"{item['kind']}/{item['metadata']['name']}")
            failure = failure_of(item)
            # A retry hides the failure while it runs.
            if failure and failure.startswith(PENDING) and not previous.get(key, PENDING).startswith(PENDING):
                failure = previous[key]
            if failure:
                failures[key] = failure

            # The end of a message can have a duration or a temporary directory.
            result = (key, (failure or "")[:20])
            if result not in seen:
                seen.add(result)
                changed_at = time.monotonic()

        is_pending = any(failure.startswith(PENDING) for failure in failures.values())
        if not failures or time.monotonic() - changed_at > (patience if is_pending else QUIET_SECONDS):
            break
        time.sleep(POLL_SECONDS)

    by_namespace = defaultdict(list)
    for (namespace, name), failure in failures.items():
        by_namespace[namespace].append(f"{name}: {failure}")
    return by_namespace


def request_reconciliation(api: Api, kinds: list[str], namespaces: set[str]) -> None:
    request = {"metadata": {"annotations": {"reconcile.fluxcd.io/requestedAt": "after-the-mutation"}}}
    for item in api.objects(kinds):
        if item["metadata"]["namespace"] in namespaces:
            api.patch(item, request, "merge-patch+json")


def record(seed: int, count: int) -> list[Case]:
    api = Api()
    kinds = list(FLUX_RESOURCES)
    consumers = ["Kustomization", "HelmRelease"]
    sources = [kind for kind in kinds if kind not in consumers]
    schemas = {kind: api.spec_schema(kind) for kind in kinds}
    cases = [generate.draw_case(seed, index, schemas) for index in range(count)]

    # Intervals and timeouts are under test. `--plain` would keep them too, but has only four workers.
    subprocess.run(["kubectl", "delete", "mutatingadmissionpolicy", "quick-components", "quick-releases"], check=True)
    working = [item for case in cases for item in case.working]
    for item in sorted(working, key=lambda item: list(RESOURCES).index(item["kind"])):
        api.apply(item)
    before = settle(api, kinds)
    print(f"{count - len(before)} of {count} cases are ready before their mutation", flush=True)

    for case in cases:
        try:
            api.apply(case.mutant)
        except ApiError as error:
            case.rejection = str(error)

    # An edit that keeps a source's revision reaches its readers only at their next interval.
    edited_sources = {case.namespace for case in cases if case.mutant["kind"] in sources and not case.rejection}
    for readers in (["HelmChart"], consumers):
        settle(api, sources, QUIET_SECONDS)
        request_reconciliation(api, readers, edited_sources)
    after = settle(api, kinds)

    # If only its post-renderers or common metadata changed, a release whose upgrade failed is ready again at the
    # next attempt, without the change. Polling would miss that.
    for event in api.request("GET", "/api/v1/events?fieldSelector=reason=UpgradeFailed")["items"]:
        release = event["involvedObject"]
        after.setdefault(release["namespace"], [f"HelmRelease/{release['name']} (briefly): {event['message']}"])

    for case in cases:
        case.failures_before = before.get(case.namespace, [])
        case.failures = after.get(case.namespace, [])
    return cases


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("file", type=Path, help="where to write the recording")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--cases", type=int, default=200)
    options = parser.parse_args()

    if os.environ.get("FLUXLINT_IN_TEST_CLUSTER"):
        model.save(record(options.seed, options.cases), options.file)
        return 0

    # An inherited name could be that of a cluster in use, and an inherited network could be the host's.
    os.environ.update(CLUSTER_NAME="fields", CLUSTER_NETWORK="", FLUXLINT_IN_TEST_CLUSTER="1")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with tempfile.TemporaryDirectory() as mirror:
        content.write_mirror(Path(mirror), is_resolved=False)
        try:
            subprocess.run([CLUSTER, "up", "flux", "--fresh", "--mirror", mirror], check=True)
            return subprocess.run([CLUSTER, "run", sys.executable, *sys.argv], check=False).returncode
        finally:
            subprocess.run([CLUSTER, "down", "--wipe"], check=True)


if __name__ == "__main__":
    sys.exit(main())
