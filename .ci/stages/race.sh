# Concurrent code, with the race detector. Such builds also check the assertions of internal/invariant.

nodes() {
  use_postgres
  go_test -race -run 'AtOnce|Concurrent|Under(Work|Traffic)|Drain|RollingRestart|Subscribe|^TestTwo|^TestServes$' ./ledger/store/internal/blackbox ./node ./node/internal/blackbox
}

step "the quick tier of concurrent packages" race_packages
step "whole nodes: restarts, drains and concurrent callers" nodes
