name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "23 2 * * *"

permissions:
  contents: read

concurrency:
  group: ci-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  stage:
    strategy:
      fail-fast: false
      matrix:
        stage: ${{ fromJSON(github.event_name == 'schedule' && '["nightly"]' || '["lint", "go", "race", "clients", "engines"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.stage == 'nightly' && 360 || 60 }}
    # .ci/install needs root and Debian's packages. The init process reaps the servers that tests kill.
    # The drills and the deployment tests make namespaces of their own.
    container:
      image: golang:1.26-bookworm
      options: --init --shm-size 1g ${{ matrix.stage == 'nightly' && '--privileged' || '' }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          fetch-depth: 0 # the upgrade tests build earlier releases
      - uses: actions/setup-node@v6
        with:
          node-version: 20
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          micromamba-binary-path: /usr/local/bin/micromamba
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Install FoundationDB, without starting its service
        if: matrix.stage == 'engines' || matrix.stage == 'nightly'
        working-directory: /tmp
        run: |
          "$GITHUB_WORKSPACE/deploy/fdb/download" clients server
          dpkg --install clients.deb
          dpkg-deb --extract server.deb server
          install server/usr/sbin/fdbserver /usr/sbin/
      - name: Fetch the schemas of FoundationDB's operator
        if: matrix.stage == 'nightly'
        run: |
          git clone --depth 1 https://github.com/FoundationDB/fdb-kubernetes-operator /tmp/operator
          echo FDB_OPERATOR=/tmp/operator >>"$GITHUB_ENV"
      - run: .ci/run --strict ${{ matrix.stage }}

  trial-clusters:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
      - name: Install FoundationDB, without starting its service
        working-directory: ${{ runner.temp }}
        run: |
          "$GITHUB_WORKSPACE/deploy/fdb/download" clients server
          sudo dpkg --install clients.deb
          dpkg-deb --extract server.deb server
          sudo install server/usr/sbin/fdbserver /usr/sbin/
      - run: deploy/local-cluster
      - name: Start the Compose cluster, and audit it
        working-directory: deploy/compose
        run: |
          docker compose up --wait
          docker compose exec -T coffer1 coffer audit

  vulnerabilities:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
          check-latest: true
      - run: go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./...
