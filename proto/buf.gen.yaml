# The plugins are the versions pinned in .ci/tools/go.mod and run from the
# module cache: generating needs no network and nothing installed.
version: v2
clean: true
inputs:
  - directory: .
    paths:
      - coffer
plugins:
  - local: [go, tool, -modfile=../.ci/tools/go.mod, protoc-gen-go]
    out: gen
    opt: paths=source_relative
  - local: [go, tool, -modfile=../.ci/tools/go.mod, protoc-gen-connect-go]
    out: gen
    opt: paths=source_relative
  - local: [go, run, ./openapi]
    out: gen
    strategy: all
  - local: [go, run, ./openapi]
    out: ../rpc/python/coffer/v1
    opt: python
    strategy: all
