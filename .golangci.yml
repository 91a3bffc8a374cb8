# Run: go tool -modfile=.ci/tools/go.mod golangci-lint run
version: "2"

run:
  timeout: 20m
  tests: true
  build-tags:
    - long

linters:
  default: none
  enable:
    - bodyclose
    - copyloopvar
    - depguard
    - durationcheck
    - errcheck
    - errorlint
    - fatcontext
    - forbidigo
    - funlen
    - gocheckcompilerdirectives
    - govet
    - ineffassign
    - makezero
    - misspell
    - nilerr
    - nolintlint
    - predeclared
    - reassign
    - revive
    - rowserrcheck
    - staticcheck
    - unconvert
    - unused
    - usestdlibvars
    - wastedassign
  settings:
    errcheck:
      check-type-assertions: true
    forbidigo:
      forbid:
        - pattern: ^rapid\.(Make)?Check$
          msg: use package seeded, because rapid draws a new seed in each run
    funlen:
      lines: -1
      statements: 70
    govet:
      enable-all: true
      disable:
        - fieldalignment
        - shadow
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: context-keys-type
        - name: dot-imports
        - name: empty-block
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: errorf
        - name: exported
          arguments:
            - disableChecksOnConstants # a block's members are explained in place
            - disableStutteringCheck
        - name: increment-decrement
        - name: indent-error-flow
        - name: package-comments
        - name: range
        - name: receiver-naming
        - name: redefines-builtin-id
        - name: superfluous-else
        - name: time-naming
        - name: unexported-return
        - name: unreachable-code
        - name: var-declaration
        - name: var-naming
    staticcheck:
      checks:
        - all
        - -ST1000 # package comments: revive checks them
        - -ST1020 # comment form: revive checks it
        - -ST1021
        - -ST1022
        - -QF1001 # De Morgan's law is not always clearer
        - -QF1008 # embedded fields may be named where that says more
    # Which packages of ours import which is held by TestLayering.
    # These are the libraries.
    depguard:
      rules:
        client:
          files:
            - "**/rpc/client/*.go"
            - "!$test"
          deny:
            - pkg: github.com/prometheus
              desc: a service that imports the client gets no server
        connect:
          files:
            - "!**/rpc/server/server.go" # for the health handler
            - "!$test"
          deny:
            - pkg: connectrpc.com/connect$
              desc: use connect/v2
        stdlog:
          files:
            - $all
            - "!**/node/http.go" # http.Server.ErrorLog is one
          deny:
            - pkg: log$
              desc: zerolog, injected by value
        everywhere:
          deny:
            - pkg: log/slog
              desc: zerolog, injected by value
            - pkg: github.com/rs/zerolog/log
              desc: inject the logger; there is no global one
            - pkg: math/rand$
              desc: use math/rand/v2
            - pkg: github.com/golang/protobuf
              desc: use google.golang.org/protobuf
            - pkg: gopkg.in/yaml.v3
              desc: use go.yaml.in/yaml/v3
  exclusions:
    generated: strict
    warn-unused: false
    paths:
      - proto/gen
    rules:
      - path: _test\.go
        linters:
          - errcheck
          - funlen
          - bodyclose

formatters:
  enable:
    - gofumpt
    - goimports
  settings:
    gofumpt:
      module-path: github.com/coffer-ledger/coffer
      extra-rules: false
    goimports:
      local-prefixes:
        - github.com/coffer-ledger/coffer
  exclusions:
    generated: strict
    paths:
      - proto/gen

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
