#!/usr/bin/env bash
# Tests the hooks and the release manifests with a built fluxlint. The Rust tests cover the Action.
set -euo pipefail

if [ $# -ne 1 ]; then
  echo "usage: $0 BINARY" >&2
  exit 2
fi
packaging="$(cd "$(dirname "$0")" && pwd)"
scratch="$(mktemp -d)"
trap 'rm -rf "$scratch"' EXIT
mkdir "$scratch"/{bin,tools}
ln -s "$(realpath "$1")" "$scratch/bin/fluxlint"

# Usage: expect STATUS TEXT [NAME=VALUE...] COMMAND...
# Runs the command without the variables of a CI job, which would select the base.
expect() {
  local status=0 output
  output="$(env -i HOME="$scratch" PATH="$scratch/bin:$PATH" FLUXLINT_OFFLINE=1 "${@:3}" 2>&1)" || status=$?
  if [[ $status != "$1" || $output != *"$2"* ]]; then
    printf 'error: %s\nexpected status %s and "%s", got %s:\n%s\n' "${*:3}" "$1" "$2" "$status" "$output" >&2
    exit 1
  fi
}

commit() {
  git add --all
  git -c user.name=test -c user.email=test@example.org -c commit.gpgsign=false commit --quiet --no-verify --allow-empty -m change
}

cp -R "$packaging/../examples/platform" "$scratch/repo"
cd "$scratch/repo"
git init --quiet --initial-branch main
echo '{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data, namespace: default},
  spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}' >clusters/staging/claim.yaml
commit
base="$(git rev-parse HEAD)"
hook="$packaging/pre-push.sh"
expect 0 "first push" PRE_COMMIT_REMOTE_BRANCH=refs/heads/main "$hook"

# The deletion is neither the last commit of its branch, nor checked out.
git checkout --quiet -b delete
rm clusters/staging/claim.yaml
commit
commit
git checkout --quiet -b bump main
sed -i.old 's/1\.18\.2/1.18.3/' infrastructure/controllers/cert-manager.yaml
rm infrastructure/controllers/*.old
commit
expect 1 "deletes data" PRE_COMMIT_TO_REF=delete "$hook"
expect 0 "not proven" PRE_COMMIT_TO_REF=bump "$hook"
git branch --quiet --force main delete
push=(PRE_COMMIT_REMOTE_BRANCH=refs/heads/main PRE_COMMIT_FROM_REF="$base" PRE_COMMIT_TO_REF=main "$hook")
expect 1 "deletes data" "${push[@]}"
expect 0 "safe" "${push[@]}" --base main~1

# A clone of the hooks, on a machine without fluxlint. Stand-ins replace the network and the compiler.
mkdir -p "$scratch/hooks/crates/fluxlint"
cd "$scratch/hooks"
cp -R "$packaging" .
echo 'version = "1.2.3"' >crates/fluxlint/Cargo.toml
git init --quiet --initial-branch main
printf '#!/bin/sh\necho "$@"\nexit 22\n' >"$scratch/tools/curl"
printf '#!/bin/sh\nmkdir -p target/release\nln -s /bin/echo target/release/fluxlint\n' >"$scratch/tools/cargo"
chmod +x "$scratch"/tools/*
for origin in git@example.org:o/r.git ssh://git@example.org:22/o/r https://user:token@example.org/o/r.git/; do
  git config remote.origin.url "$origin"
  for text in "--url https://example.org/o/r/releases/download/v1.2.3/" "compiling fluxlint"; do
    rm -rf target
    expect 0 "$text" PATH="$scratch/tools:/usr/bin:/bin" packaging/pre-commit.sh
  done
done

expect 1 "No such file" "$packaging/manifests.sh" https://example.org/o/r 1.2.3 .
for target in {aarch64,x86_64}-{apple-darwin,unknown-linux-musl}; do
  echo "$target" >binary
  "$packaging/github/archive.sh" binary "$target" dist
done
"$packaging/manifests.sh" https://example.org/o/r 1.2.3 dist
cat dist/*.sha256 | while read -r checksum archive; do
  for manifest in dist/fluxlint.rb dist/flux-plugin.yaml; do
    expect 0 "$checksum" grep -A 1 "/v1.2.3/$archive" "$manifest"
  done
done
