#!/usr/bin/env bash
# Adds the Kyverno CLI to PATH for the later steps of a job.
set -euo pipefail

bin="${RUNNER_TEMP:-$(mktemp -d)}/fluxlint-kyverno"
"$(dirname "$0")/../install-kyverno.sh" "$bin"
echo "$bin" >>"$GITHUB_PATH"
