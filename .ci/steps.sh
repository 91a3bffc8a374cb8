# What the stages in .ci/stages share. .ci/run sets the variables stage and tmp.

has() { command -v "$1" >/dev/null; }
fail() { echo "FAILED: $stage: $1" | tee -a "$tmp/failures"; }

# step TITLE COMMAND… runs a command or a function in a subshell, which ends at its first error. The stage goes on.
# Never call it in a condition or before ||, where Bash would ignore that error.
step() {
  local title=$1 status TIMEFORMAT="-- $1: %0R s, %P %% of a core"
  printf '\n== %s: %s\n' "$stage" "$title"

  time {
    (
      set -e
      "${@:2}"
    )
    status=$?
  }
  [ $status -eq 0 ] || fail "$title"
}

# skip REASON ends the step.
skip() {
  echo "skipped: $title: $1"
  exit 0
}

need() { has "$1" || skip "$1 is not installed"; }

# optional PROGRAM ARGUMENT… runs a program, or skips the step if that is not installed.
optional() {
  need "$1"
  "$@"
}

# need_modules DIR installs the dependencies of an npm package, once in a run. That also compiles rpc/typescript.
need_modules() {
  local installed=$tmp/modules-${1##*/}
  [ ! -e "$installed" ] || return 0

  need npm
  (cd "$1" && npm ci --ignore-scripts --no-audit --no-fund --prefer-offline)
  (cd "$1" && npm run --if-present prepare)
  touch "$installed"
}

# need_binary builds coffer, once in a run, and names it in COFFER_TEST_BINARY.
need_binary() {
  export COFFER_TEST_BINARY=$tmp/coffer
  [ -e "$COFFER_TEST_BINARY" ] || go build -o "$COFFER_TEST_BINARY" ./cmd/coffer
}

# typescript_script NAME runs a script of rpc/typescript.
typescript_script() {
  need_modules rpc/typescript
  need_binary
  npm --prefix rpc/typescript run "$1"
}

# use_postgres names a server in COFFER_TEST_POSTGRES, and starts it once in a run. Without PostgreSQL, the name is empty.
use_postgres() {
  [ -z "${COFFER_TEST_POSTGRES:-}" ] || return 0

  [ -s "$tmp/postgres-url" ] || .ci/postgres start "$tmp/postgres" >"$tmp/postgres-url"
  COFFER_TEST_POSTGRES=$(cat "$tmp/postgres-url")
  export COFFER_TEST_POSTGRES
}

# on_postgres and on_fdb run a tier of tests on that engine.
on_postgres() {
  use_postgres
  [ -n "$COFFER_TEST_POSTGRES" ] || skip "PostgreSQL is not installed"
  .ci/test-postgres "$@"
}

on_fdb() {
  local missing
  missing=$(.ci/fdb why)
  [ -z "$missing" ] || skip "${missing//$'\n'/; }"

  go vet -tags fdb ./ledger/kv/... ./node ./node/internal/blackbox ./cmd/coffer/internal/blackbox
  use_postgres # some tests move a ledger between the engines
  .ci/test-fdb "$@"
}

# aiohttp_python prints an interpreter that has aiohttp. Debian's package serves only the system's interpreter, which
# need not be the first on the path.
aiohttp_python() {
  local candidate
  for candidate in /usr/bin/python3 python3; do
    if "$candidate" -c 'import aiohttp' 2>/dev/null; then
      command -v "$candidate"
      return
    fi
  done
  return 1
}

# go_test ARGUMENT… runs Go tests, and condenses their output. The stage lint has run go vet.
go_test() { go test -vet=off -count=1 -v -timeout 30m "$@" | .ci/report; }

# race_packages ARGUMENT… tests the concurrent packages with the race detector.
# Left out are sweeps over every fault point and hours of fake time, which repeat the paths of the other tests.
race_packages() {
  use_postgres
  go_test -race "$@" -skip '^Test(FaultWhileOpening|FaultWhereALogBegins|Failing(Key|Sink).*|.*FailingEventHoldsUp.*|ManyFailingKeys.*|.*FollowModel|EveryPermutation)$' \
    ./ledger/kv/embedded ./ledger/kv/pgkv ./internal/invariant ./shard/... ./rpc/server ./rpc/client ./rpc/receiver ./rpc/participant \
    ./node/relay/... ./node/internal/{keepalive,handshake} ./rpc/server/h2filter ./node/election ./node/members ./node/scan ./rpc/server/internal/apikeys ./node/internal/oidc \
    ./rpc/server/auth ./rpc/server/internal/shedding ./rpc/internal/redial ./node/internal/health | grep -v '^long: '
}
