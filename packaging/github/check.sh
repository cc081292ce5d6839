#!/usr/bin/env bash
# Runs `fluxlint check` or `fluxlint review` in a job and writes annotations, a SARIF report, the
# job summary and a pull request comment. Exits with the status of that command.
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
reports=("$scratch/report.md")
args=(--fail-on "${INPUT_FAIL_ON:-error}" --report "markdown=$scratch/report.md")
if [ -n "${INPUT_FLEET:-}" ]; then
  args+=("--fleet=$INPUT_FLEET")
fi
if [ -n "${INPUT_BASELINE:-}" ]; then
  args+=(--baseline "$INPUT_BASELINE")
fi
if [ -n "${INPUT_SARIF:-}" ]; then
  args+=(--report "sarif=$INPUT_SARIF")
fi
# A restored cache must not pin branches, tags and version ranges to what an earlier job resolved.
if [[ -n ${FLUXLINT_RESTORED:-} && ! " ${INPUT_ARGS:-} " =~ [[:space:]]--(offline|refresh)[[:space:]] ]]; then
  args+=(--refresh)
fi

command="${INPUT_COMMAND:-check}"

# A bot merges its branch once this job passes, with or without a pull request. `check` would pass
# any valid update.
branch="${GITHUB_HEAD_REF:-}"
if [[ -z $branch && ${GITHUB_REF:-} == refs/heads/* ]]; then
  branch="${GITHUB_REF#refs/heads/}"
fi
for prefix in ${INPUT_AUTOMERGE_BRANCHES:-}; do
  # A pattern that is copied from the workflow's `branches` must not silently match nothing.
  if [[ $branch == "${prefix%%\**}"* ]]; then
    command=review
    [[ " ${INPUT_ARGS:-} " =~ [[:space:]]--automerge[[:space:]] ]] || args+=(--automerge)
    break
  fi
done

if [ "$command" = review ]; then
  for object in ${INPUT_ACCEPT:-}; do
    args+=("--accept=$object")
  done
  if [ "${INPUT_ALLOW_UNPROVEN:-false}" = true ]; then
    args+=(--allow-unproven)
  fi
  # The input `version` can select a release that has no approvals in comments.
  if [[ $(fluxlint comment --help 2>&1) == *--approvals* ]]; then
    if approvals="$(FLUXLINT_TOKEN="$token" fluxlint comment --approvals)"; then
      for approval in $approvals; do
        args+=("--accept=$approval")
      done
    else
      echo "::warning::fluxlint could not read the approvals in comments, so none of them counts: see the job log"
    fi
  fi
fi

status=0
if [[ $command == check || $command == review ]]; then
  # shellcheck disable=SC2086
  fluxlint "$command" --format github "${common[@]}" "${args[@]}" ${INPUT_ARGS:-} || status=$?
else
  echo "::error::the input command must be check, review or install"
  status=2
fi

if [ "$status" -ge 2 ]; then
  # The comment must not keep the result of an earlier commit.
  echo "### fluxlint could not run: see the job log" >"$scratch/report.md"
else
  if [ -n "${INPUT_SARIF:-}" ]; then
    echo "sarif=$INPUT_SARIF" >>"$GITHUB_OUTPUT"
  fi
  # A review includes its diff, and `diff` reads no fleet.
  if [[ $command == check && -n ${INPUT_BASE:-} && -z ${INPUT_FLEET:-} ]]; then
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
# Each saved cache starts from the previous one, so it would only grow.
if [ -n "${FLUXLINT_RESTORED:-}" ]; then
  fluxlint cache gc >/dev/null || true
fi
exit "$status"
