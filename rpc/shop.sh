#!/usr/bin/env bash
# A small shop whose coupons are funded by Coffer budgets, using only curl. It keeps its own books and
# compares them with the ledger at the end. Exit code 1 means that they differ.
#
#     shop.sh [URL] [ORDERS]
set -euo pipefail
server=${1:-http://127.0.0.1:7420} orders=${2:-50}

# field NAME: prints the first field of that name in the last response.
field() { [[ $response =~ \"$1\":\ *\"?([^\",}]*) ]] && echo "${BASH_REMATCH[1]}"; }

# fail: prints the last response and exits.
fail() { echo "$response" >&2 && exit 1; }

# call METHOD [NAME VALUE]...: makes a call with these fields and stores the response in $response.
# It retries with the same key if there is no response or the error is retryable.
call() {
  local method=$1 fields= attempt pause
  shift
  while (($#)); do
    fields+=",\"$1\":\"$2\""
    shift 2
  done
  for attempt in 1 2 3 4 5 6 7 8; do
    response=$(curl -s --max-time 5 -w '%{http_code}' -H 'Content-Type: application/json' -d "{${fields#,}}" "$server/coffer.v1.$method") || response=
    case $(field code):$response in
      :*200) return 0 ;;
      unavailable:* | deadline_exceeded:* | :*) ;; # the last pattern: no response, or one from a proxy
      *) return 1 ;;
    esac
    pause=$((attempt * 50 + RANDOM % 50 + $(field retry_after_ms || echo 0)))
    sleep "$((pause / 1000)).$(printf %03d $((pause % 1000)))"
  done
  return 1
}

# applied METHOD ID [NAME VALUE]...: sends a command on $order and succeeds if it took effect. If its
# outcome is unknown, Resolve returns the recorded outcome or voids the command.
applied() {
  local key=(order_id "$order" benefit_key coupon) method=$1 id=$2
  shift 2
  call "ReservationService/$method" "${key[@]}" "$@" && return 0
  case $(field code):$(field reason) in
    *:INSUFFICIENT_BUDGET) return 1 ;;
    unavailable:* | deadline_exceeded:* | internal:* | :*) ;;
    *) fail ;;
  esac
  call ReservationService/Resolve "${key[@]}" operation "OPERATION_$(tr a-z A-Z <<<"$method")" id "$id" || fail
  [[ $(field resolution) == RESOLUTION_APPLIED ]]
}

run=$(date +%s)-$$
budgets=("SPRING-$run" "WELCOME-$run") reserved=(0 0) committed=(0 0) refunded=(0 0)
for budget in "${budgets[@]}"; do
  call BudgetService/CreateBudget budget "$budget" currency BRL || fail
  call BudgetService/FundBudget budget "$budget" currency BRL amount_minor $((200 * orders)) idempotency_key "$budget" || fail
done

for ((number = 1; number <= orders; number++)); do
  order=$run-$number b=$((number % 2)) amount=$((500 + 25 * (number % 10))) # in cents
  applied Reserve "" budget "${budgets[b]}" amount_minor $amount currency BRL ttl 900s || continue # sold without the coupon
  reserved[b]=$((reserved[b] + amount))
  if ((number % 8 == 0)); then
    continue # the customer has not decided yet
  fi
  if ((number % 5 == 0)); then # the customer leaves
    applied Release "" && reserved[b]=$((reserved[b] - amount))
  elif applied Commit ""; then
    reserved[b]=$((reserved[b] - amount)) committed[b]=$((committed[b] + amount))
    if ((number % 7 == 0)) && applied Refund r-1 refund_id r-1 amount_minor 200; then
      refunded[b]=$((refunded[b] + 200))
    fi
  fi
done

differ=0
for b in 0 1; do
  call BudgetService/GetBudget budget "${budgets[b]}" || fail
  ledger="reserved $(field reserved_minor), committed $(field committed_minor), refunded $(field reversed_minor)"
  books="reserved ${reserved[b]}, committed ${committed[b]}, refunded ${refunded[b]}"
  echo "${budgets[b]}: $ledger"
  [[ $books == "$ledger" ]] || { echo "  but the shop's records show $books" && differ=1; }
done
exit $differ
