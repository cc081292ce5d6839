# Copy this job to .gitlab-ci.yml, and define two variables in the project's CI/CD settings:
#
#   FLUXLINT_IMAGE  the `git` target of fluxlint's Containerfile, which you have built and pushed
#   FLUXLINT_TOKEN  an access token with the Reporter role and the `api` scope; masked, not protected
fluxlint:
  stage: test
  image:
    name: $FLUXLINT_IMAGE
    entrypoint: [""]
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  # The job of an older commit must not overwrite the comment.
  interruptible: true
  variables:
    GIT_DEPTH: "0"
    FLUXLINT_CACHE_DIR: $CI_PROJECT_DIR/.fluxlint-cache
    # Without --refresh, the cache pins branches, tags and version ranges.
    # On a runner without network access, replace it with --offline.
    FLUXLINT_ARGS: --refresh
    # Branches with one of these prefixes, such as renovate/, get `review --automerge`.
    FLUXLINT_AUTOMERGE_BRANCHES: ""
    # Whether to download a pinned release of the Kyverno CLI, which evaluates Kyverno policies.
    FLUXLINT_KYVERNO: "false"
  cache:
    key: fluxlint
    paths: [.fluxlint-cache]
    when: always
  script:
    - |
      scratch="$(mktemp -d)"
      report="$scratch/report.md"
      if [ "$FLUXLINT_KYVERNO" = true ]; then
        programs="$(mktemp -d)"
        install-kyverno "$programs"
        export PATH="$programs:$PATH"
      fi
      set -- check
      if [ -n "$CI_MERGE_REQUEST_IID" ]; then
        set -- review
        # Only a merged results pipeline has the target's newest commit. A fork's copy may be outdated.
        if [ -z "$CI_MERGE_REQUEST_TARGET_BRANCH_SHA" ] &&
          git fetch --quiet origin "refs/heads/$CI_MERGE_REQUEST_TARGET_BRANCH_NAME" &&
          git merge-base --is-ancestor "$CI_MERGE_REQUEST_DIFF_BASE_SHA" FETCH_HEAD; then
          CI_MERGE_REQUEST_TARGET_BRANCH_SHA="$(git rev-parse FETCH_HEAD)"
          export CI_MERGE_REQUEST_TARGET_BRANCH_SHA
        fi
      elif [ -n "$CI_COMMIT_BRANCH" ] && [ "$CI_COMMIT_BRANCH" != "$CI_DEFAULT_BRANCH" ]; then
        # A bot can merge its branch without a merge request.
        set -- review
        git fetch --quiet origin "+refs/heads/$CI_DEFAULT_BRANCH:refs/remotes/origin/$CI_DEFAULT_BRANCH"
      fi
      if [ "$1" = review ]; then
        # The shell would expand renovate/* to the files in such a directory.
        set -f
        for prefix in $FLUXLINT_AUTOMERGE_BRANCHES; do
          case "${CI_MERGE_REQUEST_SOURCE_BRANCH_NAME:-$CI_COMMIT_BRANCH}" in
            "${prefix%%\**}"*) set -- review --automerge ;;
          esac
        done
        set +f
        fluxlint comment --approvals >"$scratch/approvals" ||
          echo "warning: fluxlint could not read the approvals in comments, so none of them counts"
        while read -r approval; do
          set -- "$@" "--accept=$approval"
        done <"$scratch/approvals"
      fi
      status=0
      FLUXLINT_TOKEN='' fluxlint "$@" $FLUXLINT_ARGS --report gitlab=code-quality.json --report "markdown=$report" || status=$?
      if [ "$status" -ge 2 ]; then
        echo "### fluxlint could not run: see the job log" >"$report"
      fi
      # A comment that cannot be posted, as from a fork, does not fail the job.
      fluxlint comment --id="$CI_JOB_NAME" "$report" || true
      fluxlint cache gc || true
      exit "$status"
  artifacts:
    when: always
    reports:
      codequality: code-quality.json
