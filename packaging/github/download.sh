#!/usr/bin/env bash
# Downloads a release archive (see archive.sh) into the directory in the output `bin`. If there is
# none, the output `source-key` identifies the binary that install.sh compiles into it.
set -euo pipefail

bin="${RUNNER_TEMP:-$(mktemp -d)}/fluxlint-bin"
mkdir -p "$bin"
scratch="$(mktemp -d)"
trap 'rm -rf "$scratch"' EXIT

sha256=(sha256sum)
command -v sha256sum >/dev/null || sha256=(shasum -a 256)

version="${INPUT_VERSION:-v$(awk -F '"' '/^version = / {print $2; exit}' "$FLUXLINT_SOURCE/crates/fluxlint/Cargo.toml")}"

# GitHub looks for an Action on the job's server first. Forgejo and Gitea, whose API is at /api/v1,
# do not reveal where they found it, and on a guessed server the name could belong to a stranger.
repository="${INPUT_DOWNLOAD_FROM:-}"
if [[ -z $repository && -n ${FLUXLINT_REPOSITORY:-} && ${GITHUB_API_URL:-} != */api/v1 ]]; then
  repository="${GITHUB_SERVER_URL%/}/$FLUXLINT_REPOSITORY"
fi

# Requests are anonymous, so that no token can reach another server.
fetch() {
  curl --fail --silent --show-error --location --proto '=http,https' --retry 3 --connect-timeout 20 --max-time 300 \
    --output "$scratch/$1" --url "${repository%/}/releases/download/$version/$1"
}

download() {
  local archive
  case "$(uname -s)-$(uname -m)" in
    Linux-x86_64 | Linux-aarch64) archive="fluxlint-$(uname -m)-unknown-linux-musl.tar.gz" ;;
    *)
      echo "fluxlint has no releases for this platform"
      return 1
      ;;
  esac
  [ "$version" != source ] || return 1
  if [ -z "$repository" ]; then
    echo "the Action's repository is unknown; to download a release, set the input download-from"
    return 1
  fi
  # A server that requires a login responds with a web page.
  if ! fetch "$archive" || ! gzip -t "$scratch/$archive"; then
    echo "cannot download $archive of release $version"
    return 1
  fi
  if ! fetch "$archive.sha256"; then
    echo "::warning::release $version has no checksum for $archive"
  elif ! (cd "$scratch" && "${sha256[@]}" -c "$archive.sha256"); then
    echo "::error::$archive of release $version does not match its checksum"
    exit 2
  fi
  tar xzf "$scratch/$archive" -C "$bin" fluxlint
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
