name: Release

on:
  push:
    tags: ["v*"]

permissions: {}

defaults:
  run:
    shell: bash # with pipefail

env:
  IMAGE: ghcr.io/coffer-ledger/coffer
  CHARTS: oci://ghcr.io/coffer-ledger/charts

jobs:
  # The binary with FoundationDB needs cgo, so each architecture builds its own files.
  build:
    strategy:
      matrix:
        include:
          - {arch: amd64, runner: ubuntu-24.04}
          - {arch: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    permissions:
      contents: read
    env:
      ARCH: ${{ matrix.arch }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
          check-latest: true
          cache: false # a release is built from source alone
      - name: Check that the tag is the version of the source
        run: grep -Fx "const Release = \"${GITHUB_REF_NAME#v}\"" cmd/coffer/internal/app/release.go
      - name: Install FoundationDB's client
        working-directory: ${{ runner.temp }}
        run: |
          "$GITHUB_WORKSPACE/deploy/fdb/download" clients
          sudo dpkg --install clients.deb
      - run: deploy/release "$RUNNER_TEMP/dist" "linux/$ARCH" "darwin/$ARCH"
      - name: Build the images
        run: |
          version=${GITHUB_REF_NAME#v}
          image() { # DOCKERFILE SUFFIX
            docker build --file "$1" --build-arg "VERSION=$version" --tag "$IMAGE:$version$2" .
            docker run --rm "$IMAGE:$version$2" version
            docker save "$IMAGE:$version$2" | gzip >"$RUNNER_TEMP/dist/coffer-$version-image-$ARCH$2.tar.gz"
          }
          image deploy/Dockerfile ""
          image deploy/fdb/Dockerfile -fdb
      - uses: actions/upload-artifact@v6
        with:
          name: built-${{ matrix.arch }}
          path: ${{ runner.temp }}/dist/coffer-*
          if-no-files-found: error

  collect:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          pattern: built-*
          merge-multiple: true
          path: dist
      - run: cp LICENSE dist/
      - run: helm package deploy/kubernetes --destination dist
      - run: .ci/check-release dist "${GITHUB_REF_NAME#v}"
      - uses: actions/upload-artifact@v6
        with:
          name: dist
          path: dist

  # Only this job may write, and it runs no code from the repository.
  publish:
    needs: collect
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: dist
          path: dist
      - name: Push the images, with one tag for both architectures
        run: |
          version=${GITHUB_REF_NAME#v}
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          for suffix in "" -fdb; do
            tag=$IMAGE:$version$suffix
            for arch in amd64 arm64; do
              docker load --input "dist/coffer-$version-image-$arch$suffix.tar.gz"
              docker tag "$tag" "$tag-$arch"
              docker push "$tag-$arch"
            done
            docker buildx imagetools create --tag "$tag" "$tag-amd64" "$tag-arm64"
          done
      - name: Push the chart
        run: |
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm push "dist/coffer-${GITHUB_REF_NAME#v}.tgz" "$CHARTS"
      - run: gh release create "$GITHUB_REF_NAME" dist/* --draft --verify-tag --title "$GITHUB_REF_NAME" --notes "See CHANGELOG.md."
