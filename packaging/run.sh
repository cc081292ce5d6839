#!/usr/bin/env bash
# Runs fluxlint for a hook: the one in PATH, or else the release with the version of this checkout,
# or else a build of this checkout.
set -euo pipefail

if command -v fluxlint >/dev/null; then
  exec fluxlint "$@"
fi
source="$(cd "$(dirname "$0")/.." && pwd)"
tag="v$(awk -F '"' '/^version = / {print $2; exit}' "$source/crates/fluxlint/Cargo.toml")"
downloaded="$source/target/download/$tag/fluxlint"
compiled="$source/target/release/fluxlint"

# pre-commit shows the output of a hook only after it has ended.
announce() {
  echo "$1" >&2
  if [ -n "${PRE_COMMIT:-}" ]; then
    { printf '\n%s\n' "$1" >/dev/tty; } 2>/dev/null || true
  fi
}

# Prints the web address of the repository that this checkout is a clone of, without credentials.
# It reads the file because the variables that Git sets for a hook select the user's repository.
repository() {
  git config --file "$source/.git/config" remote.origin.url |
    sed -nE -e 's#(\.git)?/?$##' \
      -e 's#^(https?://)([^/]*@)?#\1#p' \
      -e 's#^ssh://([^/]*@)?([^/:]+)(:[0-9]+)?/#https://\2/#p' \
      -e 's#^[^/@:]+@([^/:]+):/?#https://\1/#p'
}

if [[ ! -x $downloaded && ! -x $compiled ]] && url="$(repository)" && [ -n "$url" ]; then
  announce "downloading fluxlint $tag from $url"
  "$source/packaging/fetch.sh" "$url" "$tag" "$(dirname "$downloaded")" >&2 || [ $? -eq 1 ] || exit 2
fi
if [ -x "$downloaded" ]; then
  exec "$downloaded" "$@"
fi

command -v cargo >/dev/null || {
  echo "error: fluxlint is not in PATH, and no release was downloaded; install fluxlint, or Rust to compile it" >&2
  exit 2
}
if [ ! -x "$compiled" ]; then
  announce "compiling fluxlint once, which takes many minutes: it is not in PATH, and no release was downloaded"
fi
# Cargo and rustup read configuration from the working directory, which is the checked repository.
(cd "$source" && cargo build --quiet --release --locked --package fluxlint --target-dir "$source/target" >&2)
exec "$compiled" "$@"
