#!/usr/bin/env bash
# The pre-push hook. Reviews the pushed commit, and stops the push if it is unsafe.
set -euo pipefail

# pre-commit names no commits if the remote has none of the branch's history.
if [[ -n ${PRE_COMMIT_REMOTE_BRANCH:-} && -z ${PRE_COMMIT_TO_REF:-} && -z $(git for-each-ref --count=1 refs/remotes) ]]; then
  echo "not reviewed: the first push has no base"
  exit 0
fi

# A chart that only CI can download must not stop a push.
args=(--allow-unproven "--rev=${PRE_COMMIT_TO_REF:-${PRE_COMMIT_LOCAL_BRANCH:-HEAD}}")

# Other branches are compared with the default branch, as their merge request will be.
remote="refs/remotes/${PRE_COMMIT_REMOTE_NAME:-origin}"
default="$(git symbolic-ref --quiet "$remote/HEAD" 2>/dev/null || true)"
case "${PRE_COMMIT_REMOTE_BRANCH:-}" in
  refs/heads/main | refs/heads/master | "refs/heads/${default#"$remote/"}")
    if [[ -n ${PRE_COMMIT_FROM_REF:-} && ! " $* " =~ \ --base[\ =] ]]; then
      args+=("--base=$PRE_COMMIT_FROM_REF")
    fi
    ;;
esac

# Of a push with several branches, pre-commit passes only the first.
echo "reviewing only ${PRE_COMMIT_LOCAL_BRANCH:-HEAD}"
exec "$(dirname "$0")/run.sh" review "${args[@]}" "$@"
