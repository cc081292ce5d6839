# Reports findings in GitLab's Code Quality widget and as test results.
#
# Copy this file, or include it from your own copy of the fluxlint repository:
#
#   include:
#     - project: platform/fluxlint
#       file: docs/ci/gitlab-ci.yml
#
# Set FLUXLINT_IMAGE to an image that you have built and pushed. GitLab needs a
# shell, which the default image lacks, so copy the binary into another one:
#
#   FROM alpine
#   RUN apk add --no-cache git openssh-client
#   COPY --from=fluxlint /fluxlint /usr/local/bin/fluxlint
#
# Alternatively, use the image `rust:1.95` and install from the repository's clone URL:
#   cargo install --locked --git CLONE_URL fluxlint

variables:
  FLUXLINT_IMAGE: $CI_REGISTRY/platform/fluxlint:latest
  FLUXLINT_ARGS: ""

fluxlint:
  stage: test
  image: $FLUXLINT_IMAGE
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  script:
    - fluxlint check $FLUXLINT_ARGS --report gitlab=code-quality.json --report junit=junit.xml
  artifacts:
    when: always
    reports:
      codequality: code-quality.json
      junit: junit.xml
