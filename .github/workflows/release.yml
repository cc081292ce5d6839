# Publishes a release from its tag; see "Releasing" in CONTRIBUTING.md.
# A manual run builds and tries everything without publishing.
name: Release

on:
  push:
    tags: ["v[0-9]*"]
  workflow_dispatch:

permissions: {}

concurrency:
  group: release-${{ github.ref }}

defaults:
  run:
    shell: bash

jobs:
  # This also builds the binaries and wheels that the other jobs publish.
  checks:
    name: Checks
    uses: ./.github/workflows/ci.yml
    permissions:
      contents: read

  assemble:
    name: Build the extension and the manifests
    needs: checks
    runs-on: ubuntu-24.04
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: "*64-*"
          path: dist
          merge-multiple: true
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 22
          package-manager-cache: false
      - name: Build
        run: |
          version="$(awk -F '"' '/^version = / {print $2; exit}' crates/fluxlint/Cargo.toml)"
          packaging/manifests.sh "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" "$version" dist
          cd editors/vscode
          diff <(echo "$version") <(jq -r .version package.json)
          npm ci --no-audit --no-fund
          npm run package
          mv fluxlint.vsix ../../dist
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: release
          path: dist/
          if-no-files-found: error

  release:
    name: Create the release
    if: github.event_name == 'push'
    needs: assemble
    runs-on: ubuntu-24.04
    permissions:
      contents: write # creates the release
      id-token: write # signs the attestation
      attestations: write # stores it
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
          path: dist
      # A private repository has attestations only with an enterprise plan.
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        if: ${{ !github.event.repository.private }}
        with:
          subject-path: dist/*
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
          PRERELEASE: ${{ contains(github.ref_name, '-') }}
        run: >-
          gh release create "$GITHUB_REF_NAME" dist/* --repo "$GITHUB_REPOSITORY" --verify-tag --prerelease="$PRERELEASE"
          --notes "See the [changelog]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md)."

  image:
    name: Build the image ${{ matrix.name }}
    needs: assemble
    strategy:
      fail-fast: false
      matrix:
        include:
          - {name: default, stage: "", suffix: ""}
          - {name: git, stage: git, suffix: -git}
    runs-on: ubuntu-24.04
    permissions:
      contents: read
      packages: write # pushes the image
      id-token: write # signs the attestation
      attestations: write # stores it
    env:
      STAGE: ${{ matrix.stage }}
      SUFFIX: ${{ matrix.suffix }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
          path: dist
      - uses: docker/setup-qemu-action@ce360397dd3f832beb865e1373c09c0e9f86d70a # v4
        with:
          platforms: arm64
          cache-image: false
      - name: Build and try
        run: |
          mkdir -p binaries/{amd64,arm64}
          tar xzf dist/fluxlint-x86_64-unknown-linux-musl.tar.gz -C binaries/amd64 fluxlint
          tar xzf dist/fluxlint-aarch64-unknown-linux-musl.tar.gz -C binaries/arm64 fluxlint
          docker buildx create --use
          docker buildx build --file Containerfile --target "$STAGE" --build-context binaries=binaries --load --tag fluxlint .
          docker run --rm --volume "$PWD/examples/platform:/repo:ro" fluxlint check --offline
          if [ "$STAGE" = git ]; then
            docker run --rm --entrypoint ssh fluxlint -G localhost >/dev/null
            docker run --rm --entrypoint sh fluxlint -c 'install-kyverno /tmp && /tmp/kyverno version'
          fi
      - name: Push
        id: push
        if: github.event_name == 'push'
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          image="ghcr.io/${GITHUB_REPOSITORY,,}"
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker buildx build --file Containerfile --target "$STAGE" --build-context binaries=binaries \
            --platform linux/amd64,linux/arm64 --push --tag "$image:${GITHUB_REF_NAME#v}$SUFFIX" --metadata-file image.json \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .
          echo "name=$image" >>"$GITHUB_OUTPUT"
          echo "digest=$(jq -r '."containerimage.digest"' image.json)" >>"$GITHUB_OUTPUT"
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        if: github.event_name == 'push' && !github.event.repository.private
        with:
          subject-name: ${{ steps.push.outputs.name }}
          subject-digest: ${{ steps.push.outputs.digest }}
          push-to-registry: true
          create-storage-record: false

  # The remaining jobs need an account, so each runs only if the repository has its variable.
  pypi:
    name: Publish to PyPI
    if: vars.PUBLISH_PYPI == 'true'
    needs: release
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      id-token: write # trusted publishing
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
          path: release
      - name: Select the wheels
        run: mkdir dist && mv release/*.whl dist
      - uses: pypa/gh-action-pypi-publish@cef221092ed1bacb1cc03d23a2d87d1d172e277b # v1.14.0

  homebrew:
    name: Publish to the Homebrew tap
    if: vars.HOMEBREW_TAP != '' && !contains(github.ref_name, '-')
    needs: release
    runs-on: ubuntu-24.04
    environment: release
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
      - name: Commit the formula
        env:
          GH_TOKEN: ${{ secrets.HOMEBREW_TAP_TOKEN }}
          FORMULA: repos/${{ vars.HOMEBREW_TAP }}/contents/Formula/fluxlint.rb
        run: |
          fields=(--raw-field "message=fluxlint ${GITHUB_REF_NAME#v}" --raw-field "content=$(base64 --wrap=0 fluxlint.rb)")
          # Replacing a file requires its current hash. The first release has none.
          if sha="$(gh api "$FORMULA" --jq .sha)"; then
            fields+=(--raw-field "sha=$sha")
          fi
          gh api --method PUT --silent "$FORMULA" "${fields[@]}"

  marketplace:
    name: Publish to the Visual Studio Marketplace
    if: vars.PUBLISH_VSCODE == 'true' && !contains(github.ref_name, '-')
    needs: release
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
          path: dist
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 22
          package-manager-cache: false
      - name: Install vsce
        run: npm --prefix editors/vscode ci --no-audit --no-fund
      - name: Publish
        env:
          VSCE_PAT: ${{ secrets.VSCE_PAT }}
        run: editors/vscode/node_modules/.bin/vsce publish --packagePath dist/fluxlint.vsix
