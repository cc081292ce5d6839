#!/usr/bin/env bash
# Runs `fluxlint check` in a GitHub job and writes annotations, a SARIF report and
# the job summary. Exits with fluxlint's status.
set -euo pipefail

args=(--repo "${INPUT_REPO:-.}" --fail-on "${INPUT_FAIL_ON:-error}")
if [ -n "${INPUT_BASELINE:-}" ]; then
  args+=(--baseline "$INPUT_BASELINE")
fi
# Split on whitespace without expanding globs.
set -f
# shellcheck disable=SC2206
args+=(${INPUT_ARGS:-} ${INPUT_ENTRYPOINTS:-})
set +f

if [ -n "${INPUT_SARIF:-}" ]; then
  args+=(--report "sarif=$INPUT_SARIF")
fi
summary=
if [ "${INPUT_SUMMARY:-true}" = true ]; then
  summary="$(mktemp)"
  trap 'rm -f "$summary"' EXIT
  args+=(--report "markdown=$summary")
fi

status=0
fluxlint check --format github "${args[@]}" || status=$?
# There are no reports if fluxlint could not run.
[ "$status" -lt 2 ] || exit "$status"

if [ -n "${INPUT_SARIF:-}" ]; then
  echo "sarif=$INPUT_SARIF" >>"$GITHUB_OUTPUT"
fi
if [ -n "$summary" ]; then
  cat "$summary" >>"$GITHUB_STEP_SUMMARY"
fi
exit "$status"
