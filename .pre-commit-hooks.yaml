# Hooks for https://pre-commit.com.
- id: fluxlint
  name: fluxlint
  description: Check whether the Flux repository will converge.
  entry: packaging/pre-commit.sh
  language: script
  # A change can break any other file, so the whole repository is checked.
  files: '\.(yaml|yml|json|toml|env)$|(^|/)(\.sourceignore|\.sops\.yaml)$'
  pass_filenames: false
  require_serial: true
