#!/bin/sh
# Downloads the release of the Kyverno CLI that fluxlint is tested with into a directory.
# The Action runs this script, and the `git` image has it as `install-kyverno`.
set -eu

if [ $# -ne 1 ]; then
  echo "usage: $0 DIRECTORY" >&2
  exit 2
fi

# To update, take the checksums from the release, and change the version in .ci/run too.
version=1.17.1
case "$(uname -s)-$(uname -m)" in
  Linux-x86_64) platform=linux_x86_64 checksum=d0c0f52e8fc8d66a3663b63942b131e5f91b63f7644b3e446546f79142d1b7a3 ;;
  Linux-aarch64) platform=linux_arm64 checksum=6f6a66711ba8fc2bd54a28aa1755a62605d053a6a3a758186201ba1f56698ced ;;
  Darwin-x86_64) platform=darwin_x86_64 checksum=d221d8d93c622b68a2933f4e0accd61db4f41100336f1ddad141259742f70948 ;;
  Darwin-arm64) platform=darwin_arm64 checksum=851d1fcc4427a317674cc1892af4f43dcd19983c94498a1a913b6b849f71ef8c ;;
  *)
    echo "error: no release of kyverno is pinned for this platform; add the program to PATH yourself" >&2
    exit 2
    ;;
esac

archive="kyverno-cli_v${version}_$platform.tar.gz"
scratch="$(mktemp -d)"
trap 'rm -rf "$scratch"' EXIT

if ! curl --fail --silent --show-error --location --proto '=https' --retry 3 --connect-timeout 20 --max-time 300 \
  --url "https://github.com/kyverno/kyverno/releases/download/v$version/$archive" >"$scratch/$archive"; then
  echo "error: cannot download $archive; on a runner without access to GitHub, add kyverno to PATH yourself" >&2
  exit 2
fi

if command -v sha256sum >/dev/null; then
  actual="$(sha256sum <"$scratch/$archive")"
else
  actual="$(shasum -a 256 <"$scratch/$archive")"
fi
if [ "${actual%% *}" != "$checksum" ]; then
  echo "error: $archive does not match its pinned checksum" >&2
  exit 2
fi

mkdir -p "$1"
tar xzf "$scratch/$archive" -C "$1" kyverno
