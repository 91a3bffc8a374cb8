# The common part of .ci/test-fdb and .ci/test-postgres, which source it and set the variable tags.
set -euo pipefail
cd "$(dirname "$0")/.."
case ${1:-} in "" | all | drills) ;; *) echo "usage: $0 [all | drills]" >&2 && exit 2 ;; esac

tmp=$(mktemp -d)
# Stops every server below the temporary folder, including those of interrupted tests.
cleanup() {
  find "$tmp" -name pids -printf '%h\0' 2>/dev/null | xargs -0 -r -n 1 .ci/fdb stop >/dev/null 2>&1 || true
  find "$tmp" -name postmaster.pid -printf '%h/..\0' 2>/dev/null | xargs -0 -r -n 1 .ci/postgres stop || true
  rm -rf "$tmp"
}
trap cleanup EXIT
trap 'exit 130' INT TERM
chmod a+x "$tmp" # PostgreSQL runs as another user
export TMPDIR=$tmp

# Few tests at a time: the single server process is the bottleneck.
tests() { go test -vet=off -tags "long,$tags" -count=1 -v -p 2 -parallel 2 "$@" | tee -a "$tmp/log" | .ci/report; }

# table prints the results of each package. It counts top-level tests.
table() {
  awk 'function row(a, b, c, d, e) { printf "%-40s %7s %7s %7s %8s\n", a, b, c, d, e }
    BEGIN { row("package", "passed", "skipped", "failed", "seconds") }
    /^--- (PASS|SKIP|FAIL): / { n[$2]++; all[$2]++ }
    /^(ok  |FAIL)\t/ {
      sub(/^github.com\/coffer-ledger\/coffer\//, "", $2)
      if ($1 == "FAIL" && !n["FAIL:"]) { n["FAIL:"]++; all["FAIL:"]++ } # a build error, a panic or a timeout
      row($2, n["PASS:"] + 0, n["SKIP:"] + 0, n["FAIL:"] + 0, int($3 + 0.5))
      seconds += $3
      split("", n)
    }
    END { row("total", all["PASS:"] + 0, all["SKIP:"] + 0, all["FAIL:"] + 0, int(seconds + 0.5)) }' "$tmp/log"
}

# only PACKAGE TEST… runs the named tests, and ends the script if one of them does not exist.
only() {
  local name IFS='|'
  for name in "${@:2}"; do
    grep -qs "^func Test$name(" "$1"/*_test.go || { echo "$1 has no Test$name" >&2; return 1; }
  done
  tests -timeout 30m -run "^Test(${*:2})\$" "$1" || failed=1
}

# every_package ENGINE tests the engine's package and every package that uses a store.
every_package() {
  mapfile -t packages < <(go list -tags "long,$tags" -test -f '{{.ImportPath}} {{.Deps}}' ./... |
    awk -v engine="/$1.test " '(/\/testengine[] ]/ || index($0, engine)) && sub(/\.test$/, "", $1) { print $1 }')
  [ ${#packages[@]} -gt 0 ] || { echo "no package uses the test engine" >&2; exit 1; }
  sizes=()
  if [ -z "${COFFER_TEST_FULL:-}" ]; then
    sizes=(-short)
    export RAPID_CHECKS=25 # -short divides it by 5
  fi
  tests "${sizes[@]}" -run . -timeout 2h "${packages[@]}" || failed=1
  trap 'echo; table; cleanup' EXIT
}

main_paths() {
  only ./ledger/store/internal/blackbox Lifecycle DuplicatesInOneBatch BatchNeverOversells ReplayEqualsBalances DueBlocksAppearWhenDue \
    FencedCommand EventsAreTheEntries QueueLife PaymentOfALostCommit LimitAlertsThatWaitForSpending
  only ./shard ThousandCallersOfOneKey ExactBudgetSpendsItsLastUnit CommandsOnOneOrderRunInTheirOrder TwoNodesOnOneBucket \
    LinearizableOnASharedStore
  only ./rpc/server ReserveOverEveryProtocol ExecuteAnswersEachCommandInOrder LostAnswerIsSentAgainWithTheSameKey AuditStream
  only ./node CartsAcrossNodes ChangedDiscountAppliesOnEveryNode
  only ./node/internal/blackbox TwoCommitsAtOnceMoveMoneyOnce RefundsNeverExceedThePayment OverdueReservationsReturnTheirMoney \
    FactsTwiceAndOutOfOrder OneUseIsUsedOnce Subscribe RefusalsOfACartLookAlike PaidOrdersAreListed \
    AbandonedCartIsDeleted CampaignKnowsWhatItHasSold ErasureReachesOrdersWithoutABenefit \
    EachOrderSaysWhyItsCodeWasRefused CodeFollowsItsCampaignAtOnceOnEveryNode RacingLaunchesStopAtTheMaximum \
    TokensByModelOutlastTheArchiveAndAnErasure UsagePageCountsSpentGrants ViewsPriceLikeHolds ViewLeavesNoOrder HoldIsExactAfterAView \
    HeldCardDoesNotLookSpent SalesByCodeCoverBucketsFundersAndTheArchive StoredTotalsCountEachSettlementForItsModel
  only ./cmd/coffer/internal/blackbox DatabaseDiskIsRolledBack

  # The rules of carts, promotions, collections, metered calls and subscriptions.
  local scripts=(
    cart-reloads cart-wallet-currencies promotion-terms promotion-choice promotion-automatic promotion-tiers promotion-gifts promotion-lines
    collection collection-records sold-card returned-card revoked-card
    usage delivered-charges finished-work renew overage forgive rewards member-caps
  )
  local IFS='|'
  tests -timeout 30m -run "^TestScripts\$/./^(${scripts[*]})\$" ./cmd/coffer/internal/scripts || failed=1
}

releases=(0.1.0:48c65cb 0.2.0:d73c912 0.3.0:45cbeb51 0.4.0:e9f6db70 0.5.0:a9fe46d8 0.6.0:97f67689 0.7.0:e89e13fa 0.8.0:1f25ecba 0.9.0:be1b67b7 0.10.0:d9cc964d)

# upgrade_from VERSION:COMMIT… builds these releases from the repository's history, and runs the upgrade drill from each.
upgrade_from() {
  local release version versions=() IFS='|'
  for release; do
    version=${release%:*}
    versions+=("$version")

    mkdir "$tmp/$version"
    git archive "${release#*:}" | tar -x -C "$tmp/$version"
    go build -C "$tmp/$version" -tags "$tags" -o coffer ./cmd/coffer
    export "COFFER_TEST_BINARY_${version//./}=$tmp/$version/coffer"
  done

  tests -timeout 1h -run "^TestUpgradeDrill\$/^(${versions[*]})\$" ./cmd/coffer/internal/blackbox || failed=1
}

partitions() {
  if [ "$(id -u)" -eq 0 ]; then
    COFFER_TEST_PARTITIONS=1 only ./cmd/coffer/internal/blackbox Partitions
  else
    echo "skipped: the partitions, which need root"
  fi
}

# demo STORE runs the demo and its audit, and ends the script.
demo() {
  go build -tags "$tags" -o "$tmp/coffer" ./cmd/coffer
  "$tmp/coffer" demo --store "$1" --orders 500 | tee "$tmp/demo.txt"
  [ "$(tail -n 1 "$tmp/demo.txt")" = "audit: ok" ] || { echo "the demo does not end with 'audit: ok'"; exit 1; }
  "$tmp/coffer" audit --store "$1"
  exit "${failed:-0}"
}
