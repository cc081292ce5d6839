# Hooks for https://pre-commit.com.
- id: fluxlint
  name: fluxlint
  description: Check whether the Flux repository will converge.
  entry: packaging/pre-commit.sh
  language: script
  # A change can break any other file, so the whole repository is checked.
  # A `files` filter would skip commits that only delete files.
  always_run: true
  pass_filenames: false
  require_serial: true
  # Otherwise pre-commit hides the output of a hook that passes, such as what was not checked.
  verbose: true

- id: fluxlint-review
  name: fluxlint review
  description: Stop a push that adds an error or deletes data.
  entry: packaging/pre-push.sh
  language: script
  stages: [pre-push]
  minimum_pre_commit_version: 3.2.0
  always_run: true
  pass_filenames: false
  require_serial: true
  verbose: true
