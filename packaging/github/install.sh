#!/usr/bin/env bash
# Adds fluxlint to PATH for the later steps of a job. Downloads a release archive
# (see archive.sh) if there is one, and otherwise builds the Action's source.
set -euo pipefail

bin="${RUNNER_TEMP:-$(mktemp -d)}/fluxlint-bin"
mkdir -p "$bin"
rm -f "$bin"/fluxlint-*.tar.gz*

download() {
  local target
  case "$(uname -s)-$(uname -m)" in
    Linux-x86_64) target=x86_64-unknown-linux-musl ;;
    Linux-aarch64) target=aarch64-unknown-linux-musl ;;
    *) return 1 ;;
  esac
  [ -n "${FLUXLINT_VERSION:-}" ] && [ -n "${FLUXLINT_REPOSITORY:-}" ] || return 1
  command -v gh >/dev/null || return 1
  local archive="fluxlint-$target.tar.gz"
  gh release download "$FLUXLINT_VERSION" --repo "$FLUXLINT_REPOSITORY" \
    --pattern "$archive" --pattern "$archive.sha256" --dir "$bin" --clobber || return 1
  if [ ! -f "$bin/$archive.sha256" ]; then
    echo "::warning::release $FLUXLINT_VERSION has no checksum for $archive"
  elif ! (cd "$bin" && sha256sum -c "$archive.sha256"); then
    echo "::error::$archive of release $FLUXLINT_VERSION does not match its checksum"
    exit 2
  fi
  tar xzf "$bin/$archive" -C "$bin" fluxlint
}

build() {
  command -v cargo >/dev/null || {
    echo "::error::fluxlint has no release ${FLUXLINT_VERSION:-} for this platform; install Rust so that it can be built from source"
    exit 2
  }
  echo "no release ${FLUXLINT_VERSION:-} for this platform; building fluxlint from source"
  # The runner's toolchain may be older than the minimum supported Rust version.
  if command -v rustup >/dev/null; then
    rustup toolchain install stable --profile minimal --no-self-update
    export RUSTUP_TOOLCHAIN=stable
  fi
  cargo build --release --locked --package fluxlint \
    --manifest-path "$FLUXLINT_SOURCE/Cargo.toml" --target-dir "$bin/target"
  cp "$bin/target/release/fluxlint" "$bin/fluxlint"
}

download || build
"$bin/fluxlint" version
echo "$bin" >>"$GITHUB_PATH"
