"""Makes an invented version available, so that a review cannot hold it merely because it does not exist."""

import hashlib
import io
import json
import re
import socket
import subprocess
import tarfile
import tempfile
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from common import Json, fluxlint_binary

IMAGE_CONFIG = json.dumps({"os": "linux", "architecture": "amd64", "config": {"User": "1000"}}).encode()


class Registry(BaseHTTPRequestHandler):
    """A registry that has the same image under every name."""

    def do_HEAD(self) -> None:
        self.send_response(200)
        self.end_headers()

    def do_GET(self) -> None:
        config = {"digest": "sha256:" + hashlib.sha256(IMAGE_CONFIG).hexdigest(), "size": len(IMAGE_CONFIG)}
        manifest = json.dumps({"schemaVersion": 2, "config": config, "layers": []}).encode()
        self.do_HEAD()
        self.wfile.write(IMAGE_CONFIG if "/blobs/" in self.path else manifest)

    def handle(self) -> None:
        # fluxlint tries TLS first, and its handshake need not contain the end of a line.
        if self.request.recv(1, socket.MSG_PEEK).isalpha():
            super().handle()

    def log_message(self, format: str, *args: object) -> None:
        pass


def image_description() -> bytes:
    """Returns what `fluxlint vendor --images` stores for the image of a registry on loopback."""
    with ThreadingHTTPServer(("127.0.0.1", 0), Registry) as server, tempfile.TemporaryDirectory() as directory:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        root = Path(directory)
        pod = {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": "app", "namespace": "default"},
            "spec": {"containers": [{"name": "app", "image": f"127.0.0.1:{server.server_port}/app:1"}]},
        }
        (root / "cluster").mkdir()
        (root / "cluster/pod.yaml").write_text(json.dumps(pod))
        (root / ".fluxlint.yaml").write_text("entrypoints: [cluster]")

        command = [fluxlint_binary(), "vendor", "--quiet", "--images", "--cache-dir=cache", "mirror"]
        subprocess.run(command, cwd=root, check=True)
        server.shutdown()

        [file] = json.loads((root / "mirror/index.json").read_text())["http"].values()
        return (root / "mirror" / str(file)).read_bytes()


def with_chart_version(archive: bytes, version: str) -> bytes:
    """Returns a copy of a chart that differs only in its version."""
    output = io.BytesIO()
    with (
        tarfile.open(fileobj=io.BytesIO(archive)) as old,
        tarfile.open(fileobj=output, mode="w:gz", compresslevel=1) as new,
    ):
        for member in old:
            file = old.extractfile(member) if member.isfile() else None
            if not file:
                continue

            content = file.read()
            if re.fullmatch(r"[^/]+/Chart\.yaml", member.name):
                content = re.sub(rb"(?m)^version:.*", f'version: "{version}"'.encode(), content)
            member.size = len(content)
            new.addfile(member, io.BytesIO(content))

    return output.getvalue()


class Mirror:
    """The images, charts and other sources that one edit needs."""

    def __init__(self, directory: Path, description: bytes) -> None:
        self.directory = directory
        self.index: Json = {"helm": {}, "oci": {}, "git": {}, "http": {}}
        self.description = self.store(description, ".json")

    def store(self, content: bytes, suffix: str) -> str:
        name = hashlib.sha256(content).hexdigest() + suffix
        (self.directory / name).write_bytes(content)
        return name

    def save(self) -> None:
        (self.directory / "index.json").write_text(json.dumps(self.index))

    def add_image(self, repository: str, version: str) -> None:
        """Describes an image. `version` is a tag, a digest, or both."""
        host, _, path = repository.partition("/")
        if not path or not re.search(r"[.:]|^localhost$", host):
            host, path = "docker.io", repository
        if host in ("docker.io", "index.docker.io"):
            host, path = "docker.io", path if "/" in path else f"library/{path}"

        reference = version.rpartition("@")[2].replace(":", "-") or "latest"
        self.index["http"][f"oci://{host}/{path}/{reference}.json"] = self.description

    def copy_sources(self, mirror: Path, old: str, new: str) -> None:
        """Offers everything that another mirror has in version `old` as version `new`."""
        index = json.loads((mirror / "index.json").read_text())

        def read(file: str) -> bytes:
            # An index can name its files with or without the mirror's own directory.
            return (mirror / file.removeprefix(f"{mirror.name}/")).read_bytes()

        def copy_chart(versions: dict[str, str]) -> dict[str, str]:
            for version, file in versions.items():
                if version.lstrip("v") == old.lstrip("v"):
                    return {new: self.store(with_chart_version(read(file), new), ".tgz")}
            return {}

        for url, charts in index.get("helm", {}).items():
            for name, versions in charts.items():
                if copy := copy_chart(versions):
                    self.index["helm"].setdefault(url, {})[name] = copy

        for url, versions in index.get("oci", {}).items():
            if copy := copy_chart(versions):
                self.index["oci"][url] = copy

        for url, references in index.get("git", {}).items():
            if tree := references.get(old):
                file = self.store(read(tree["file"]), ".tar.gz")
                self.index["git"][url] = {new: {**tree, "file": file}}

        for url, file in index.get("http", {}).items():
            if old in url:
                self.index["http"][url.replace(old, new, 1)] = self.store(read(file), ".yaml")
