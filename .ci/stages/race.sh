# Concurrent code, with the race detector. Such builds also check the assertions of ledger/invariant.

# Left out are sweeps over every fault point and hours of fake time, which repeat the paths of the other tests.
packages() {
  use_postgres
  go_test -race -run . -skip '^Test(FaultWhileOpening|FaultWhereALogBegins|Failing(Key|Sink).*|.*FailingEventHoldsUp.*|ManyFailingKeys.*|.*FollowModel|EveryPermutation)$' \
    ./ledger/kv/embedded ./ledger/kv/pgkv ./ledger/invariant ./shard/... ./rpc ./rpc/client ./rpc/receiver ./rpc/participant \
    ./node/relay/... ./node/internal/keepalive ./node/election ./node/members ./node/scan ./rpc/internal/apikeys ./node/internal/oidc \
    ./rpc/internal/shedding ./rpc/internal/redial ./node/internal/health
}

nodes() {
  use_postgres
  go_test -race -run 'AtOnce|Concurrent|Under(Work|Traffic)|Drain|RollingRestart|Subscribe|^TestTwo|^TestServes$' ./ledger/store ./node
}

step "concurrent packages" packages
step "whole nodes: restarts, drains and concurrent callers" nodes
