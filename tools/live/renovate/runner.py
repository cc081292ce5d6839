"""Stands in for a runner of Gitea Actions. Gitea itself decides which jobs start, and sets the commit statuses."""

import base64
import json
import os
import subprocess
import tempfile
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import yaml
from servers import Gitea, run

PROJECT = Path(__file__).resolve().parents[3]
SERVICE = "actions/runner.v1.RunnerService"

# The only expression that this runner evaluates.
COMMAND = (
    "${{ (github.event.pull_request || github.ref_name != github.event.repository.default_branch)"
    " && 'review' || 'check' }}"
)


@dataclass
class Job:
    context: dict[str, Any]
    inputs: dict[str, Any]
    status: int | None = None
    report: str = ""

    def branch(self) -> str:
        return str(self.context["head_ref"] or self.context["ref_name"])


class Runner:
    def __init__(self, gitea: Gitea) -> None:
        self.gitea = gitea
        self.jobs: list[Job] = []

        token = gitea.command("actions generate-runner-token")
        registration = {"name": "script", "token": token, "labels": ["ubuntu-latest"]}
        runner = gitea.call("POST", f"{SERVICE}/Register", registration)["runner"]
        self.headers = {"x-runner-uuid": runner["uuid"], "x-runner-token": runner["token"]}

    def run_waiting_jobs(self) -> None:
        while task := self.gitea.call("POST", f"{SERVICE}/FetchTask", {}, self.headers).get("task"):
            workflow = yaml.safe_load(base64.b64decode(task["workflowPayload"]))
            job = Job(task["context"], workflow["jobs"]["fluxlint"]["steps"][-1]["with"])
            self.execute(job, job.context["token"])
            self.jobs.append(job)

            result = "RESULT_SUCCESS" if job.status == 0 else "RESULT_FAILURE"
            state = {"id": task["id"], "result": result, "stoppedAt": datetime.now(UTC).isoformat()}
            self.gitea.call("POST", f"{SERVICE}/UpdateTask", {"state": state}, self.headers)

    def execute(self, job: Job, token: str) -> None:
        """Checks out the job's commit as actions/checkout does, and runs the Action's script."""
        context, event = job.context, job.context["event"]
        environment = {**os.environ, "FLUXLINT_TOKEN": token}
        for name in ["api_url", "base_ref", "event_name", "head_ref", "ref", "repository", "sha"]:
            environment[f"GITHUB_{name.upper()}"] = context[name]

        is_change = "pull_request" in event or context["ref_name"] != event["repository"]["default_branch"]
        for name, value in job.inputs.items():
            text = value if isinstance(value, str) else json.dumps(value)
            environment[f"INPUT_{name.upper().replace('-', '_')}"] = text.replace(
                COMMAND, "review" if is_change else "check"
            )

        with tempfile.TemporaryDirectory() as directory:
            tree, event_file, summary = (Path(directory) / name for name in ["tree", "event.json", "summary.md"])
            run("git", "clone", "-q", "--no-checkout", self.gitea.clone_url(context["repository"]), tree)
            run("git", "remote", "set-head", "origin", "--delete", cwd=tree)
            run("git", "fetch", "-q", "origin", context["sha"], cwd=tree)
            run("git", "checkout", "-q", context["sha"], cwd=tree)

            event_file.write_text(json.dumps(event))
            summary.touch()
            environment |= {"GITHUB_EVENT_PATH": str(event_file), "GITHUB_STEP_SUMMARY": str(summary)}
            script = PROJECT / "packaging/github/check.sh"
            done = subprocess.run([script], cwd=tree, env=environment, capture_output=True, text=True, check=False)
            job.status, job.report = done.returncode, summary.read_text() or done.stdout + done.stderr

        headline = next((line for line in job.report.splitlines() if line and not line.startswith("<!--")), "")
        print(f"  {context['repository']}: {context['event_name']} {job.branch()}: {job.status} {headline}", flush=True)
