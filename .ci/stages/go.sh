# Both tiers of the Go tests, on the embedded engine.

quick_tier() {
  use_postgres
  go test ./... -count=1 -v -timeout 20m | .ci/report | tee "$tmp/quick" | grep -v '^long: '
}

long_tier() {
  use_postgres
  COFFER_TEST_BEHAVIOR=1 .ci/test-long <"$tmp/quick"
}

demo() {
  need_binary
  "$COFFER_TEST_BINARY" demo | tee "$tmp/demo.txt"
  [ "$(tail -n 1 "$tmp/demo.txt")" = "audit: ok" ] || { echo "the demo's last line is not 'audit: ok'"; exit 1; }
}

step "the TypeScript client, which some tests run" need_modules rpc/typescript
step "the README's test command" quick_tier
step "the long tier, with the explorers and the recorded behavior of the last release" long_tier
step "the README's demo" demo
