#!/usr/bin/env bash
# The pre-commit hook. Checks the whole repository.
set -euo pipefail

exec "$(dirname "$0")/run.sh" check --quiet "$@"
