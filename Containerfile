# The default image contains only the static binary. Mount a volume at /cache to
# keep downloaded sources between runs.
#
#   podman build -t fluxlint .
#   podman run --rm -v "$PWD:/repo:ro" -v fluxlint-cache:/cache fluxlint
#
# The `git` target adds a shell, and git and ssh, which are needed to fetch Git sources:
#
#   podman build -t fluxlint-git --target git .
#   podman run --rm -v "$PWD:/repo:ro" -v fluxlint-cache:/cache fluxlint-git
FROM rust:1.95-alpine AS build
RUN apk add --no-cache musl-dev
WORKDIR /src
COPY . .
RUN cargo build --profile dist --locked --package fluxlint

# The release workflow replaces this stage with a directory: --build-context binaries=DIR.
FROM scratch AS binaries
ARG TARGETARCH
COPY --from=build /src/target/dist/fluxlint /$TARGETARCH/fluxlint

FROM alpine:3.22 AS git
# ssh refuses to start for a user ID without an account.
RUN apk add --no-cache ca-certificates curl git openssh-client \
 && adduser -D -H -u 65532 -h /cache fluxlint \
 && install -d -o 65532 -g 65532 /cache
ARG TARGETARCH
COPY --from=binaries /$TARGETARCH/fluxlint /usr/local/bin/fluxlint
# The Kyverno CLI is larger than this whole image, so only the jobs that need it download it.
COPY packaging/install-kyverno.sh /usr/local/bin/install-kyverno
ENV FLUXLINT_CACHE_DIR=/cache HOME=/cache
USER 65532:65532
WORKDIR /repo
ENTRYPOINT ["fluxlint"]
CMD ["check"]

FROM scratch
ARG TARGETARCH
COPY --from=binaries /$TARGETARCH/fluxlint /fluxlint
COPY --from=git --chown=65532:65532 /cache /cache
ENV FLUXLINT_CACHE_DIR=/cache
# Any non-root user works, because the repository is only read.
USER 65532:65532
WORKDIR /repo
ENTRYPOINT ["/fluxlint"]
CMD ["check"]
