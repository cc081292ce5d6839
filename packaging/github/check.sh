#!/usr/bin/env bash
# Runs `fluxlint check` in a GitHub job and writes annotations, a SARIF report, the job
# summary and a pull request comment. Exits with the status of the check.
set -euo pipefail

# Only `fluxlint comment` needs the token.
token="${FLUXLINT_TOKEN:-}"
unset FLUXLINT_TOKEN

# Inputs are split on whitespace, without expanding globs.
set -f
# shellcheck disable=SC2206
common=(--repo "${INPUT_REPO:-.}" ${INPUT_ENTRYPOINTS:-})
if [ -n "${INPUT_BASE:-}" ]; then
  common+=("--base=$INPUT_BASE")
fi

scratch="$(mktemp -d)"
trap 'rm -rf "$scratch"' EXIT
reports=("$scratch/check.md")
args=(--fail-on "${INPUT_FAIL_ON:-error}" --report "markdown=$scratch/check.md")
if [ -n "${INPUT_BASELINE:-}" ]; then
  args+=(--baseline "$INPUT_BASELINE")
fi
if [ -n "${INPUT_SARIF:-}" ]; then
  args+=(--report "sarif=$INPUT_SARIF")
fi

status=0
# shellcheck disable=SC2086
fluxlint check --format github "${common[@]}" "${args[@]}" ${INPUT_ARGS:-} || status=$?

if [ "$status" -ge 2 ]; then
  # The comment must not keep the result of an earlier commit.
  echo "### fluxlint could not run: see the job log" >"$scratch/check.md"
else
  if [ -n "${INPUT_SARIF:-}" ]; then
    echo "sarif=$INPUT_SARIF" >>"$GITHUB_OUTPUT"
  fi
  if [ -n "${INPUT_BASE:-}" ]; then
    reports+=("$scratch/diff.md")
    # shellcheck disable=SC2086
    fluxlint diff --format markdown --output "$scratch/diff.md" "${common[@]}" ${INPUT_DIFF_ARGS:-} ||
      [ -s "$scratch/diff.md" ] ||
      echo "### fluxlint diff could not run: see the job log" >"$scratch/diff.md"
  fi
  if [ "${INPUT_SUMMARY:-true}" = true ]; then
    for report in "${reports[@]}"; do
      cat "$report"
      echo
    done >>"$GITHUB_STEP_SUMMARY"
  fi
fi

# The token of a pull request from a fork cannot write, which must not fail the check.
if [ "${INPUT_COMMENT:-false}" = true ]; then
  FLUXLINT_TOKEN="$token" fluxlint comment "--id=${INPUT_COMMENT_ID:-default}" "${reports[@]}" ||
    echo "::warning::fluxlint could not post its comment: see the job log"
fi
exit "$status"
