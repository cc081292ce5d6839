# Copy this file to .forgejo/workflows/fluxlint.yml, or on Gitea to .gitea/workflows/fluxlint.yml.
# Replace SERVER, OWNER/REPO and REF.
name: fluxlint

on:
  pull_request:
  # A pull request starts from the cache that this run saves.
  push:
    branches: [main]

# The run of an older commit must not overwrite the comment.
concurrency:
  group: fluxlint-${{ github.ref }}
  cancel-in-progress: true

jobs:
  fluxlint:
    # A label of your runner. Its image needs Node.js, bash, curl and git.
    runs-on: docker
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: https://SERVER/OWNER/REPO@REF
        with:
          download-from: https://SERVER/OWNER/REPO
          command: ${{ (github.event.pull_request || github.ref_name != github.event.repository.default_branch) && 'review' || 'check' }}
          comment: true
          cache: true
