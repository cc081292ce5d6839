# Reviews a merge request of a fleet in four jobs, and posts one comment. The default branch gets `check`.
# Copy them to .gitlab-ci.yml, and define the variables that gitlab.yml describes.
check:
  image: {name: $FLUXLINT_IMAGE, entrypoint: [""]}
  parallel: 4
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  variables: {GIT_DEPTH: "0"}
  script:
    - |
      if [ "$FLUXLINT_KYVERNO" = true ]; then
        programs="$(mktemp -d)"
        install-kyverno "$programs"
        export PATH="$programs:$PATH"
      fi
      set -- check
      if [ -n "$CI_MERGE_REQUEST_IID" ]; then
        set -- review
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
        approvals="$(mktemp)"
        fluxlint comment --approvals >"$approvals" ||
          echo "warning: fluxlint could not read the approvals in comments, so none of them counts"
        while read -r approval; do
          set -- "$@" "--accept=$approval"
        done <"$approvals"
      fi
      FLUXLINT_TOKEN='' fluxlint "$@" --shard "$CI_NODE_INDEX/$CI_NODE_TOTAL" --report "json=shard-$CI_NODE_INDEX.json"
  artifacts: {when: always, paths: [shard-*.json]}

merge:
  image: {name: $FLUXLINT_IMAGE, entrypoint: [""]}
  needs: [check]
  rules:
    - {if: $CI_PIPELINE_SOURCE == "merge_request_event", when: always}
    - {if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH, when: always}
  script:
    - echo "### fluxlint could not run" >/tmp/comment.md
    - fluxlint merge shard-*.json --format text --report markdown=/tmp/comment.md --report gitlab=code-quality.json
  after_script: [fluxlint comment /tmp/comment.md]
  artifacts: {when: always, reports: {codequality: code-quality.json}}
