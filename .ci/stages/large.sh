# The large demo, the long tier under the race detector, the measurements, a real S3 server, and the whole suite on the other engines.

demo() {
  need_binary
  "$COFFER_TEST_BINARY" demo --orders 20000 --seed 7 --json >"$tmp/demo.json"
  grep -q '"audit": *"ok"' "$tmp/demo.json" || { cat "$tmp/demo.json"; echo 'the demo'\''s JSON has no "audit":"ok"'; exit 1; }
}

# These sizes check the results. The tests' comments have those for the figures.
measurements() {
  export COFFER_TEST_SCALE=2000 COFFER_TEST_CARDS=20000 COFFER_TEST_CODES=50000 COFFER_TEST_ORDERS=2000 COFFER_TEST_WALLETS=5000
  go_test -run '^Test(Scale|ImportSurvivesKills|ForegroundDuringGeneration|PagesWithManyOrders|PagesDoNotReadOtherWallets)$' ./cmd/coffer/internal/blackbox ./node/console

  COFFER_TEST_DISTANCE=30ms go_test -run '^TestLargestListsAtADistance$' ./cmd/coffer/internal/blackbox
}

# The test compares latencies, so it runs alone, and for several rounds.
reconciliation() { COFFER_TEST_RECONCILE=300000 go_test -run '^TestReconcileBesideTraffic$' ./node/scan; }

s3_server() {
  [ "$(id -u)" -eq 0 ] || skip "it needs root"
  .ci/install nightly
  need weed
  .ci/test-s3
}

years() { COFFER_TEST_YEARS=10000000 go_test -timeout 3h -run '^TestYears$' ./cmd/coffer/internal/blackbox; }

step "the demo, with 20,000 orders" demo
step "both tiers of concurrent packages, with the race detector" race_packages -run .
step "the measurements, at small sizes" measurements
step "reconciliation beside traffic" reconciliation
step "a real S3 server" s3_server
step "years of orders" years
step "the TypeScript client, which some tests run" need_modules rpc/typescript
step "every package on PostgreSQL" on_postgres all
step "every package on FoundationDB" on_fdb all
