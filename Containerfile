# The default image contains only the static binary. Mount a volume at /cache to
# keep downloaded sources between runs.
#
#   podman build -t fluxlint .
#   podman run --rm -v "$PWD:/repo:ro" -v fluxlint-cache:/cache fluxlint
#
# The `git` target adds git and ssh, which are needed to fetch Git sources:
#
#   podman build -t fluxlint-git --target git .
#   podman run --rm -v "$PWD:/repo:ro" -v fluxlint-cache:/cache fluxlint-git
FROM rust:1.95-alpine AS build
RUN apk add --no-cache musl-dev
WORKDIR /src
COPY . .
RUN cargo build --release --locked --package fluxlint \
 && install -d -o 65532 -g 65532 /cache

FROM alpine:3.22 AS git
RUN apk add --no-cache ca-certificates git openssh-client
COPY --from=build /src/target/release/fluxlint /usr/local/bin/fluxlint
COPY --from=build --chown=65532:65532 /cache /cache
ENV FLUXLINT_CACHE_DIR=/cache HOME=/cache
USER 65532:65532
WORKDIR /repo
ENTRYPOINT ["fluxlint"]
CMD ["check"]

FROM scratch
COPY --from=build /src/target/release/fluxlint /fluxlint
COPY --from=build --chown=65532:65532 /cache /cache
ENV FLUXLINT_CACHE_DIR=/cache
# Any non-root user works, because the repository is only read.
USER 65532:65532
WORKDIR /repo
ENTRYPOINT ["/fluxlint"]
CMD ["check"]
