#!/usr/bin/env bash
# Writes the release archive and checksum that fetch.sh downloads.
set -euo pipefail

if [ $# -ne 3 ]; then
  echo "usage: $0 BINARY TARGET OUTPUT_DIR" >&2
  exit 2
fi
binary="$1" archive="fluxlint-$2.tar.gz" output="$3"
root="$(cd "$(dirname "$0")/../.." && pwd)"
staging="$(mktemp -d)"
trap 'rm -rf "$staging"' EXIT

install -m 755 "$binary" "$staging/fluxlint"
cp "$root/LICENSE" "$staging"
(cd "$root" && find crates -name NOTICE | sort | xargs tail -n +1) >"$staging/NOTICE"
mkdir -p "$output"
cd "$output"
# On macOS, tar would add a second entry with the extended attributes of each file.
COPYFILE_DISABLE=1 tar czf "$archive" -C "$staging" fluxlint LICENSE NOTICE
sha256=(sha256sum)
command -v sha256sum >/dev/null || sha256=(shasum -a 256)
"${sha256[@]}" "$archive" >"$archive.sha256"
