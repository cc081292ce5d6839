#!/usr/bin/env bash
# Downloads this platform's binary of a release (see github/archive.sh) into a directory.
# Exits with 1 if there is none, and with 2 if it does not match its checksum.
set -euo pipefail

if [ $# -ne 3 ]; then
  echo "usage: $0 REPOSITORY_URL TAG DIRECTORY" >&2
  exit 2
fi
release="${1%/}/releases/download/$2" tag="$2" directory="$3"
scratch="$(mktemp -d)"
trap 'rm -rf "$scratch"' EXIT

report() {
  if [ -n "${GITHUB_ACTIONS:-}" ]; then
    echo "::$1::$2"
  else
    echo "$1: $2"
  fi
}

# Requests are anonymous, so that no token can reach another server.
fetch() {
  curl --fail --silent --show-error --location --proto '=http,https' --retry 3 --connect-timeout 20 --max-time 300 \
    --output "$scratch/$1" --url "$release/$1"
}

case "$(uname -s)-$(uname -m)" in
  Linux-x86_64) target=x86_64-unknown-linux-musl ;;
  Linux-aarch64) target=aarch64-unknown-linux-musl ;;
  Darwin-x86_64) target=x86_64-apple-darwin ;;
  Darwin-arm64) target=aarch64-apple-darwin ;;
  *)
    echo "fluxlint has no releases for this platform"
    exit 1
    ;;
esac
archive="fluxlint-$target.tar.gz"

sha256=(sha256sum)
command -v sha256sum >/dev/null || sha256=(shasum -a 256)

# A server that requires a login responds with a web page.
if ! fetch "$archive" || ! gzip -t "$scratch/$archive"; then
  echo "cannot download $archive of release $tag"
  exit 1
fi
if ! fetch "$archive.sha256"; then
  report warning "release $tag has no checksum for $archive"
elif ! (cd "$scratch" && "${sha256[@]}" -c "$archive.sha256"); then
  report error "$archive of release $tag does not match its checksum"
  exit 2
fi

# An interrupted run must not leave half a binary, which the next run would execute.
tar xzf "$scratch/$archive" -C "$scratch" fluxlint || exit 1
mkdir -p "$directory"
mv "$scratch/fluxlint" "$directory/fluxlint.$$"
mv "$directory/fluxlint.$$" "$directory/fluxlint"
