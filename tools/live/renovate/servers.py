"""Gitea and a registry. Their ports are fixed, because they run in a network namespace of their own."""

import hashlib
import json
import os
import pwd
import shutil
import socket
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any

GITEA = "127.0.0.1:3000"
REGISTRY = "127.0.0.1:5000"
OWNER = "owner"
MANIFEST = "application/vnd.oci.image.manifest.v1+json"
WAIT_SECONDS = 180

GITEA_CONFIG = f"""\
[server]
HTTP_ADDR = 127.0.0.1
ROOT_URL = http://{GITEA}/
OFFLINE_MODE = true
DISABLE_SSH = true
[database]
DB_TYPE = sqlite3
SQLITE_JOURNAL_MODE = WAL
SQLITE_TIMEOUT = 60000
[security]
INSTALL_LOCK = true
DISABLE_WEBHOOKS = true
[cron.update_checker]
ENABLED = false
"""


def program(name: str) -> str:
    return os.path.abspath(shutil.which(name) or sys.exit(f"error: cannot find {name}"))


def run(*command: str | Path, **options: Any) -> str:
    """Runs a command that must succeed, and returns its output."""
    done = subprocess.run(command, capture_output=True, text=True, check=False, **options)
    if done.returncode:
        sys.exit(f"error: {command[0]} failed:\n{done.stdout}{done.stderr}")
    return str(done.stdout).strip()


def wait_for(what: str, is_done: Callable[[], bool]) -> None:
    deadline = time.monotonic() + WAIT_SECONDS
    while not is_done():
        if time.monotonic() > deadline:
            sys.exit(f"error: timed out waiting for {what}")
        time.sleep(1)


def start(stack: ExitStack, address: str, log: Path, *command: str | Path, **options: Any) -> None:
    """Starts a server, which ends with `stack`."""
    output = stack.enter_context(log.open("w"))
    process = stack.enter_context(subprocess.Popen(command, stdout=output, stderr=output, **options))
    stack.callback(process.kill)

    def is_listening() -> bool:
        host, port = address.split(":")
        with socket.socket() as client:
            return client.connect_ex((host, int(port))) == 0

    wait_for(f"{address}; see {log}", is_listening)


class Registry:
    def __init__(self, stack: ExitStack, work: Path) -> None:
        config = work / "registry.yaml"
        storage = {"filesystem": {"rootdirectory": str(work / "registry")}}
        config.write_text(json.dumps({"version": "0.1", "storage": storage, "http": {"addr": REGISTRY}}))
        start(stack, REGISTRY, work / "registry.log", program("docker-registry"), "serve", config)

    def push(self, name: str, tag: str) -> None:
        """Stores an image without layers."""

        def send(method: str, url: str, body: bytes, media_type: str = "application/octet-stream") -> str:
            request = urllib.request.Request(url, body, {"Content-Type": media_type}, method=method)
            with urllib.request.urlopen(request) as response:
                return str(response.headers["Location"])

        config = json.dumps({"os": "linux", "architecture": "amd64", "config": {"Labels": {"tag": tag}}}).encode()
        digest = "sha256:" + hashlib.sha256(config).hexdigest()
        upload = send("POST", f"http://{REGISTRY}/v2/{name}/blobs/uploads/", b"")
        send("PUT", f"{upload}&digest={digest}", config)

        descriptor = {"mediaType": "application/vnd.oci.image.config.v1+json", "digest": digest, "size": len(config)}
        manifest = {"schemaVersion": 2, "mediaType": MANIFEST, "config": descriptor, "layers": []}
        send("PUT", f"http://{REGISTRY}/v2/{name}/manifests/{tag}", json.dumps(manifest).encode(), MANIFEST)


class Gitea:
    def __init__(self, stack: ExitStack, work: Path) -> None:
        home = work / "gitea"
        (home / "custom/conf").mkdir(parents=True)
        (home / "custom/conf/app.ini").write_text(GITEA_CONFIG)

        # Gitea needs an unprivileged user, who may be unable to read the directory in which it is installed.
        self.program = shutil.copy(program("gitea"), home)
        user = pwd.getpwnam("nobody")
        for path in [home, *home.rglob("*")]:
            os.chown(path, user.pw_uid, user.pw_gid)
        environment = {"PATH": os.environ["PATH"], "HOME": str(home), "GITEA_WORK_DIR": str(home)}
        self.options = {"cwd": home, "env": environment, "user": user.pw_uid, "group": user.pw_gid}

        self.command("migrate")
        self.token = self.add_user(OWNER)
        start(stack, GITEA, work / "gitea.log", self.program, "web", **self.options)

    def command(self, line: str) -> str:
        """Runs a command of `gitea`, and returns the last line of its output."""
        return run(self.program, *line.split(), **self.options).rpartition("\n")[2]

    def add_user(self, name: str) -> str:
        """Creates a user, and returns an access token."""
        password = "--random-password --must-change-password=false"
        self.command(f"admin user create --username {name} --email {name}@example.org {password}")
        return self.command(f"admin user generate-access-token --username {name} --scopes all --raw")

    def call(self, method: str, path: str, body: object = None, headers: dict[str, str] | None = None) -> Any:
        """Calls the API, by default as the owner."""
        headers = {"Content-Type": "application/json", **(headers or {"Authorization": f"Bearer {self.token}"})}
        content = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(f"http://{GITEA}/api/{path}", content, headers, method=method)
        with urllib.request.urlopen(request) as response:
            return json.loads(response.read() or "null")

    def clone_url(self, repository: str) -> str:
        return f"http://{OWNER}:{self.token}@{GITEA}/{repository}.git"
