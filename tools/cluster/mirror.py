"""Answers the requests of Helm, OCI, S3 and Git clients from a mirror, as `fluxlint vendor` writes it."""

import hashlib
import json
import os
import re
import subprocess
import tarfile
import tempfile
import threading
from dataclasses import dataclass, field
from email.message import Message
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, quote, unquote, urlsplit
from xml.sax.saxutils import escape

# A path, or an object with the path under `file`.
Entry = str | dict[str, str]

CHART_LAYER = "application/vnd.cncf.helm.chart.content.v1.tar+gzip"
CHART_CONFIG = "application/vnd.cncf.helm.config.v1+json"
FLUX_LAYER = "application/vnd.cncf.flux.content.v1.tar+gzip"
FLUX_CONFIG = "application/vnd.cncf.flux.config.v1+json"
MANIFEST = "application/vnd.oci.image.manifest.v1+json"
BINARY = "application/octet-stream"

# Clients contact Docker Hub under other names than references use.
REGISTRY_ALIASES = {"index.docker.io": "docker.io", "registry-1.docker.io": "docker.io"}


@dataclass
class Request:
    method: str
    url: str
    query: str
    headers: Message
    body: bytes


@dataclass
class Response:
    content: bytes
    headers: dict[str, str] = field(default_factory=dict)
    status: int = 200


@dataclass
class Blob:
    media_type: str
    # A layer stays on disk until it is requested.
    content: bytes | Path

    def response(self, digest: str) -> Response:
        content = self.content.read_bytes() if isinstance(self.content, Path) else self.content
        return Response(content, {"Content-Type": self.media_type, "Docker-Content-Digest": digest})


def git_identity(url: str) -> str:
    """Returns `HOST/PATH`, which is the same for all ways to write the address of a Git repository."""
    found = re.match(r"(?:\w+://)?(?:[^@/]*@)?([^/:]+)(?::\d+)?[:/]+(.*?)/?$", url)
    if not found:
        return url
    return f"{found[1].lower()}/{found[2].removesuffix('.git')}"


def digest_of(content: bytes) -> str:
    return "sha256:" + hashlib.sha256(content).hexdigest()


def commit_directory(repository: Path, directory: Path, references: list[str]) -> str:
    """Points references of a bare repository at a new root commit with a directory's files, and returns its hash."""
    with tempfile.TemporaryDirectory() as scratch:
        # With a fixed author and date, the same files give the same commit.
        env = {**os.environ, "GIT_DIR": str(repository), "GIT_INDEX_FILE": f"{scratch}/index"}
        for role in ("AUTHOR", "COMMITTER"):
            env[f"GIT_{role}_NAME"] = "cluster"
            env[f"GIT_{role}_EMAIL"] = "cluster@repository.test"
            env[f"GIT_{role}_DATE"] = "2020-01-01T00:00:00Z"

        def git(*args: str) -> str:
            command = ["git", "-c", "core.autocrlf=false", *args]
            return subprocess.run(command, env=env, cwd=directory, check=True, text=True, stdout=subprocess.PIPE).stdout

        if not repository.exists():
            git("init", "-q", "--bare", "-b", "main", str(repository))
        git("--work-tree=.", "add", "-A", "-f", ".")
        commit = git("commit-tree", git("write-tree").strip(), "-m", "Content").strip()
        for reference in references:
            git("update-ref", reference, commit)
        return commit


class Mirror:
    def __init__(self, directory: Path | None, state: Path) -> None:
        index: dict[str, Any] = json.loads((directory / "index.json").read_text()) if directory else {}
        self.directory = directory or state
        self.state = state

        self.helm: dict[str, dict[str, dict[str, Entry]]] = index.get("helm", {})
        self.oci: dict[str, dict[str, Entry]] = index.get("oci", {})
        self.buckets: dict[str, dict[str, Entry]] = index.get("bucket", {})
        self.files: dict[str, str] = index.get("http", {})
        self.git: dict[str, dict[str, Entry]] = {}
        for url, references in index.get("git", {}).items():
            self.git.setdefault(git_identity(url), {}).update(references)

        self.git_lock = threading.Lock()
        self.blobs: dict[str, Blob] = {}

    def locate(self, entry: Entry) -> Path:
        """Returns the file of an entry. Like fluxlint, this accepts a path that starts with the mirror's name."""
        path = entry if isinstance(entry, str) else entry["file"]
        file = self.directory / path
        return file if file.exists() else self.directory / path.partition("/")[2]

    def answer(self, request: Request) -> Response | None:
        """Returns `None` if the mirror lacks what is requested."""
        url = unquote(request.url)
        if git := re.match(r"(.*?)/(info/refs|git-upload-pack)$", url):
            return self.answer_as_git_server(request, git[1], git[2])

        parts = urlsplit(request.url)
        if parts.path.startswith("/v2/") or parts.path == "/v2":
            host = parts.hostname or ""
            return self.answer_as_registry(REGISTRY_ALIASES.get(host, host), unquote(parts.path)[len("/v2/") :])

        if url in self.files:
            return Response(self.locate(self.files[url]).read_bytes())
        for base, charts in self.helm.items():
            if url.startswith(f"{base}/"):
                return self.answer_as_helm_repository(charts, url.removeprefix(f"{base}/"))

        bucket, _, key = unquote(parts.path).removeprefix("/").partition("/")
        if prefixes := self.buckets.get(f"{parts.netloc}/{bucket}"):
            return self.answer_as_bucket(prefixes, key, request.query)
        return None

    def answer_as_bucket(self, prefixes: dict[str, Entry], key: str, query: str) -> Response | None:
        objects: dict[str, bytes] = {}
        for entry in prefixes.values():
            with tarfile.open(self.locate(entry)) as tar:
                objects |= {member.name: file.read() for member in tar if (file := tar.extractfile(member))}

        if key in objects:
            headers = {"ETag": digest_of(objects[key]), "Last-Modified": "Wed, 01 Jan 2020 00:00:00 GMT"}
            return Response(objects[key], headers)
        if key:
            return None

        parameters = parse_qs(query, keep_blank_values=True)
        if "location" in parameters:
            return Response(b"<LocationConstraint/>")
        listing = "".join(
            f"<Contents><Key>{escape(name)}</Key><ETag>{digest_of(content)}</ETag></Contents>"
            for name, content in objects.items()
            if name.startswith(parameters.get("prefix", [""])[0])
        )
        return Response(f"<ListBucketResult>{listing}</ListBucketResult>".encode())

    def answer_as_helm_repository(self, charts: dict[str, dict[str, Entry]], path: str) -> Response | None:
        if path == "index.yaml":
            entries: dict[str, list[dict[str, Any]]] = {name: [] for name in charts}
            for name, versions in charts.items():
                for version in versions:
                    url = f"mirror/{quote(name)}/{quote(version)}.tgz"
                    entries[name].append({"apiVersion": "v2", "name": name, "version": version, "urls": [url]})
            return Response(json.dumps({"apiVersion": "v1", "entries": entries}).encode())

        archive = re.match(r"mirror/([^/]+)/(.+)\.tgz$", path)
        file = archive and charts.get(archive[1], {}).get(archive[2])
        return Response(self.locate(file).read_bytes()) if file else None

    def answer_as_registry(self, host: str, path: str) -> Response | None:
        if not path:
            return Response(b"{}")
        endpoint = re.match(r"(.+)/(manifests|blobs|tags)/([^/]+)$", path)
        if not endpoint:
            return None

        name, collection, reference = endpoint.groups()
        tags = self.oci.get(f"oci://{host}/{name}")
        if tags is None:
            return None
        if collection == "tags":
            return Response(json.dumps({"name": name, "tags": list(tags)}).encode())

        if collection == "manifests" and reference in tags:
            reference = self.add_artifact(self.locate(tags[reference]))
        elif reference not in self.blobs:
            # The digest may belong to any tag that has not been requested yet.
            for file in tags.values():
                self.add_artifact(self.locate(file))

        blob = self.blobs.get(reference)
        return blob.response(reference) if blob else None

    def add_artifact(self, archive: Path) -> str:
        """Registers the blobs of an artifact with one layer, and returns the digest of its manifest."""
        with tarfile.open(archive) as tar:
            is_chart = any(re.fullmatch(r"(\./)?[^/]+/Chart\.yaml", name) for name in tar.getnames())

        def descriptor(media_type: str, content: bytes) -> dict[str, str | int]:
            return {"mediaType": media_type, "digest": digest_of(content), "size": len(content)}

        config = b"{}"
        layer = archive.read_bytes()
        document = {
            "schemaVersion": 2,
            "mediaType": MANIFEST,
            "config": descriptor(CHART_CONFIG if is_chart else FLUX_CONFIG, config),
            "layers": [descriptor(CHART_LAYER if is_chart else FLUX_LAYER, layer)],
        }
        manifest = json.dumps(document).encode()

        self.blobs[digest_of(config)] = Blob(BINARY, config)
        self.blobs[digest_of(layer)] = Blob(BINARY, archive)
        self.blobs[digest_of(manifest)] = Blob(MANIFEST, manifest)
        return digest_of(manifest)

    def git_repository(self, url: str) -> Path | None:
        """Returns a bare repository with the mirror's trees for a URL. It is created on first use."""
        identity = git_identity(url)
        if identity == "repository.test/tree":
            return self.state / "tree.git"
        references = self.git.get(identity)
        if not references:
            return None

        repository = self.state / "git" / f"{identity.replace('/', '+')}.git"
        with self.git_lock:
            if repository.exists():
                return repository

            repository.parent.mkdir(parents=True, exist_ok=True)
            for reference, entry in references.items():
                # A commit cannot be recreated with its hash, so it becomes a branch.
                name = f"commit-{reference}" if re.fullmatch("[0-9a-f]{40}", reference) else reference
                with tempfile.TemporaryDirectory() as scratch, tarfile.open(self.locate(entry)) as tar:
                    tar.extractall(scratch, filter="data")
                    commit_directory(repository, Path(scratch), [f"refs/heads/{name}", f"refs/tags/{name}"])
        return repository

    def answer_as_git_server(self, request: Request, url: str, service: str) -> Response | None:
        repository = self.git_repository(url)
        if not repository or not repository.exists():
            return None

        cgi_variables = {
            "GIT_PROJECT_ROOT": str(repository),
            "GIT_HTTP_EXPORT_ALL": "1",
            "GIT_PROTOCOL": request.headers.get("Git-Protocol", ""),
            "PATH_INFO": f"/{service}",
            "REQUEST_METHOD": request.method,
            "QUERY_STRING": request.query,
            "CONTENT_TYPE": request.headers.get("Content-Type", ""),
            "CONTENT_LENGTH": str(len(request.body)),
            "HTTP_CONTENT_ENCODING": request.headers.get("Content-Encoding", ""),
            "REMOTE_ADDR": "127.0.0.1",
        }
        env = {**os.environ, **cgi_variables}
        done = subprocess.run(["git", "http-backend"], input=request.body, env=env, stdout=subprocess.PIPE, check=False)

        head, _, content = done.stdout.partition(b"\r\n\r\n")
        headers = dict(line.split(": ", 1) for line in head.decode().split("\r\n") if ": " in line)
        status = int(headers.pop("Status", "200").split()[0])
        return Response(content, headers, status)
