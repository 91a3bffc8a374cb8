name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "23 5 * * 1" # vulnerabilities are also found in code that has not changed

permissions:
  contents: read

concurrency:
  group: ci-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  checks:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # .ci/install needs root and Debian's packages. The init process reaps the servers that tests kill.
    container:
      image: golang:1.26-bookworm
      options: --init --shm-size 1g
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 20
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run

  foundationdb:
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
      - run: .ci/test-fdb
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
