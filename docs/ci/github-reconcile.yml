# Rolls out a merged commit. Copy this file to .github/workflows/reconcile.yml, and replace OWNER/REPO@REF.
# Store a kubeconfig as the secret KUBECONFIG of the environment `production`.
name: reconcile

on:
  push:
    branches: [main]
permissions:
  contents: read
jobs:
  reconcile:
    runs-on: ubuntu-latest
    environment: production
    concurrency: reconcile-production
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - uses: OWNER/REPO@REF
        with: {command: install}
      - run: fluxlint verdict --rev HEAD --refresh --output evidence.json
      - env:
          KUBECONFIG: ${{ runner.temp }}/kubeconfig
          CREDENTIALS: ${{ secrets.KUBECONFIG }}
        run: |
          (umask 077 && printf '%s' "$CREDENTIALS" >"$KUBECONFIG")
          fluxlint reconcile --evidence evidence.json --entrypoint clusters/production
