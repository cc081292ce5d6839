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
