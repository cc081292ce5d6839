# Copy this file to .github/workflows/fluxlint.yml, and replace OWNER/REPO@REF.
name: fluxlint

on:
  pull_request:
  # A merge queue waits for its required checks.
  merge_group:
  # A pull request starts from the cache that this run saves.
  push:
    branches: [main]

permissions:
  contents: read
  pull-requests: write

# The run of an older commit must not overwrite the comment.
concurrency:
  group: fluxlint-${{ github.ref }}
  cancel-in-progress: true

jobs:
  fluxlint:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: OWNER/REPO@REF
        with:
          command: ${{ (github.event.pull_request || github.ref_name != github.event.repository.default_branch) && 'review' || 'check' }}
          comment: true
          cache: true
