# Real processes under network faults, lost webhooks, kills and upgrades.

# drill FAULTS FLAG…
drill() {
  [ "$(uname)" = Linux ] || skip "it needs Linux"
  need_modules rpc/typescript

  lack=$(go run ./bench/drill -why -faults "$1")
  [ -z "$lack" ] || skip "it needs $lack"

  need_binary
  go run ./bench/drill -binary "$COFFER_TEST_BINARY" -faults "$@"
}

# Each fault lasts until callers, events and expiry have recovered, so a slow machine only takes longer.
step "network faults under checkouts" drill store-lost,site-lost -length 5s -patience 3m
step "a flood of checkouts on capped nodes" drill overload,overload-plain,overload-no-tls,overload-http2 -length 30s
step "a shop loses webhooks, and reconciles with Stripe's report and its order file" typescript_script test:losses
step "PostgreSQL: kills, failovers, restores, partitions, and the upgrade from the last release" on_postgres drills
step "FoundationDB: kills, partitions, regions, and the upgrades from all releases" on_fdb drills
