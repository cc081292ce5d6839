#!/usr/bin/env bash
# Downloads a release archive (see archive.sh) into the directory in the output `bin`. If there is
# none, the output `source-key` identifies the binary that install.sh compiles into it.
set -euo pipefail

bin="${RUNNER_TEMP:-$(mktemp -d)}/fluxlint-bin"
mkdir -p "$bin"

sha256=(sha256sum)
command -v sha256sum >/dev/null || sha256=(shasum -a 256)

version="${INPUT_VERSION:-v$(awk -F '"' '/^version = / {print $2; exit}' "$FLUXLINT_SOURCE/crates/fluxlint/Cargo.toml")}"

# GitHub looks for an Action on the job's server first. Forgejo and Gitea, whose API is at /api/v1,
# do not reveal where they found it, and on a guessed server the name could belong to a stranger.
repository="${INPUT_DOWNLOAD_FROM:-}"
if [[ -z $repository && -n ${FLUXLINT_REPOSITORY:-} && ${GITHUB_API_URL:-} != */api/v1 ]]; then
  repository="${GITHUB_SERVER_URL%/}/$FLUXLINT_REPOSITORY"
fi

download() {
  [ "$version" != source ] || return 1
  if [ -z "$repository" ]; then
    echo "the Action's repository is unknown; to download a release, set the input download-from"
    return 1
  fi
  local status=0
  "$(dirname "$0")/../fetch.sh" "$repository" "$version" "$bin" || status=$?
  # A wrong checksum is no reason to compile instead.
  [ "$status" -ne 2 ] || exit 2
  return "$status"
}

# A compiled binary depends on the sources, which include the docs, and on the system's C library.
describe_build() {
  uname -sm
  cat /etc/os-release 2>/dev/null || true
  cd "$FLUXLINT_SOURCE"
  find Cargo.toml Cargo.lock crates docs -type f -exec "${sha256[@]}" {} + | LC_ALL=C sort
}

if ! download; then
  digest="$(describe_build | "${sha256[@]}")"
  key="fluxlint-binary-${digest%% *}"
  echo "source-key=$key" >>"$GITHUB_OUTPUT"
  # The path is part of a cache entry's identity, and some runners change RUNNER_TEMP for each job.
  bin="${XDG_CACHE_HOME:-$HOME/.cache}/$key"
fi
echo "bin=$bin" >>"$GITHUB_OUTPUT"
