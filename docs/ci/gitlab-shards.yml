# Checks a fleet in four jobs, and posts one comment.
# Copy them to .gitlab-ci.yml, and define the variables that gitlab.yml describes.
check:
  image: {name: $FLUXLINT_IMAGE, entrypoint: [""]}
  parallel: 4
  script:
    - fluxlint check --shard "$CI_NODE_INDEX/$CI_NODE_TOTAL" --report "json=shard-$CI_NODE_INDEX.json"
  artifacts: {when: always, paths: [shard-*.json]}

merge:
  image: {name: $FLUXLINT_IMAGE, entrypoint: [""]}
  needs: [check]
  when: always
  script:
    - echo "### fluxlint could not run" >/tmp/comment.md
    - fluxlint merge shard-*.json --format text --report markdown=/tmp/comment.md --report gitlab=code-quality.json
  after_script: [fluxlint comment /tmp/comment.md]
  artifacts: {when: always, reports: {codequality: code-quality.json}}
