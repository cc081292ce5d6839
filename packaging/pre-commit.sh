#!/usr/bin/env bash
# The pre-commit hook. Runs fluxlint from PATH, or builds it from the hook's checkout.
set -euo pipefail

if command -v fluxlint >/dev/null; then
  exec fluxlint check --quiet "$@"
fi
source="$(cd "$(dirname "$0")/.." && pwd)"
command -v cargo >/dev/null || {
  echo "error: neither fluxlint nor cargo is in PATH; install one of them" >&2
  exit 2
}
cargo build --quiet --release --locked --package fluxlint --manifest-path "$source/Cargo.toml" >&2
exec "$source/target/release/fluxlint" check --quiet "$@"
