#!/usr/bin/env bash
# Adds fluxlint to PATH for the later steps of a job. Builds the Action's source unless a binary was
# downloaded or restored. The outputs describe the cache of downloads and builds.
set -euo pipefail

bin="$FLUXLINT_BIN_DIR"

build() {
  command -v cargo >/dev/null || {
    echo "::error::fluxlint was not downloaded (see the previous step); install Rust so that it can be built from source"
    exit 2
  }
  echo "::warning::compiling fluxlint, which takes many minutes, because no release was downloaded (see the step \"Download fluxlint\")"
  # Cargo and rustup read configuration from the working directory, which is the checked repository.
  cd "$FLUXLINT_SOURCE"
  # The runner's toolchain may be older than the minimum supported Rust version.
  if command -v rustup >/dev/null; then
    rustup toolchain install stable --profile minimal --no-self-update
    export RUSTUP_TOOLCHAIN=stable
  fi
  local target="${RUNNER_TEMP:-$(mktemp -d)}/fluxlint-target"
  cargo build --release --locked --package fluxlint --target-dir "$target"
  mkdir -p "$bin"
  install "$target/release/fluxlint" "$bin"
}

"$bin/fluxlint" version 2>/dev/null || {
  build
  "$bin/fluxlint" version
}
echo "$bin" >>"$GITHUB_PATH"

# Other events, such as pull_request_target, can run on untrusted files with the default branch's cache.
case "${GITHUB_EVENT_NAME:-}" in
  push | pull_request | schedule) may_save=true ;;
  *) may_save=false ;;
esac
scope="$(printf '%s' "${FLUXLINT_CACHE_SCOPE:-}" | cksum)"
prefix="fluxlint-cache-${scope%% *}-"
{
  echo "may-save=$may_save"
  echo "cache-dir=$("$bin/fluxlint" cache dir)"
  echo "cache-prefix=$prefix"
  # An entry cannot be replaced. One per day keeps the cache current without filling the quota.
  echo "cache-key=$prefix$(date -u +%F)"
} >>"$GITHUB_OUTPUT"
