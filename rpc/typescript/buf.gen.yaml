# Run by npm run generate. Validation rules are excluded, because the server checks them.
version: v2
clean: true
inputs:
  - directory: ../../proto
    paths:
      - ../../proto/coffer
    exclude_paths:
      - ../../proto/coffer/v1/cluster.proto
    exclude_types:
      - buf.validate
plugins:
  - local: node_modules/.bin/protoc-gen-es
    out: gen
    opt: [target=ts, import_extension=js]
