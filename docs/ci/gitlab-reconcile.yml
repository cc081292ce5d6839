# Rolls out a merged commit. Copy this job to .gitlab-ci.yml, and define FLUXLINT_IMAGE as gitlab.yml describes.
# Define KUBECONFIG as a protected variable of type File, scoped to the environment `production`.
reconcile:
  image: {name: $FLUXLINT_IMAGE, entrypoint: [""]}
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  environment: production
  resource_group: production
  script:
    - fluxlint verdict --rev HEAD --refresh --output evidence.json
    - fluxlint reconcile --evidence evidence.json --entrypoint clusters/production
