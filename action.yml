name: fluxlint
description: Check whether a Flux repository will converge, without a cluster.
branding:
  icon: check-circle
  color: blue

inputs:
  entrypoints:
    description: Entrypoint directories, separated by whitespace. By default they are read from .fluxlint.yaml or discovered.
    default: ""
  repo:
    description: Directory of the repository to check.
    default: "."
  fail-on:
    description: Lowest severity that fails the step (error or warning).
    default: error
  baseline:
    description: Baseline file of existing findings to suppress. See docs/configuration.md.
    default: ""
  base:
    description: Branch or commit to compare with. Only new findings then fail, and the summary shows the diff. Needs the Git history.
    default: ""
  shard:
    description: The share of the entrypoints to check, as I/N, or as I+1/N if I counts from 0. See docs/fleets.md.
    default: ""
  comment:
    description: Whether to maintain a comment on the pull request.
    default: "false"
  comment-id:
    description: Identifies the comment, so that several jobs can each have one.
    default: default
  token:
    description: Token for the comment, with write access to pull requests.
    default: ${{ github.token }}
  diff-args:
    description: Extra arguments for fluxlint diff, separated by whitespace.
    default: ""
  args:
    description: Extra arguments for fluxlint check, separated by whitespace.
    default: ""
  sarif:
    description: Path of the SARIF report, or empty to disable it. Upload it with github/codeql-action/upload-sarif.
    default: fluxlint.sarif
  summary:
    description: Whether to write the findings to the job summary.
    default: "true"
  version:
    description: Release tag to download. Defaults to the Action's ref. If there is no such release, the Action's source is built.
    default: ""

outputs:
  sarif:
    description: Path of the SARIF report.
    value: ${{ steps.check.outputs.sarif }}

runs:
  using: composite
  steps:
    - name: Install fluxlint
      shell: bash
      env:
        FLUXLINT_VERSION: ${{ inputs.version || github.action_ref }}
        FLUXLINT_REPOSITORY: ${{ github.action_repository }}
        FLUXLINT_SOURCE: ${{ github.action_path }}
        GH_TOKEN: ${{ github.token }}
      run: '"$FLUXLINT_SOURCE/packaging/github/install.sh"'
    - name: Check
      id: check
      shell: bash
      env:
        FLUXLINT_SOURCE: ${{ github.action_path }}
        INPUT_ENTRYPOINTS: ${{ inputs.entrypoints }}
        INPUT_REPO: ${{ inputs.repo }}
        INPUT_FAIL_ON: ${{ inputs.fail-on }}
        INPUT_BASELINE: ${{ inputs.baseline }}
        INPUT_BASE: ${{ inputs.base }}
        INPUT_COMMENT: ${{ inputs.comment }}
        INPUT_COMMENT_ID: ${{ inputs.comment-id }}${{ inputs.shard && format('-{0}', inputs.shard) }}
        FLUXLINT_TOKEN: ${{ inputs.token }}
        INPUT_DIFF_ARGS: ${{ inputs.shard && format('--shard={0}', inputs.shard) }} ${{ inputs.diff-args }}
        INPUT_ARGS: ${{ inputs.shard && format('--shard={0}', inputs.shard) }} ${{ inputs.args }}
        INPUT_SARIF: ${{ inputs.sarif }}
        INPUT_SUMMARY: ${{ inputs.summary }}
      run: '"$FLUXLINT_SOURCE/packaging/github/check.sh"'
