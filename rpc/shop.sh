#!/usr/bin/env bash
# A small shop whose coupons are funded by Coffer budgets, using only curl. It keeps its own books and
# compares them with the ledger at the end. Exit code 1 means that they differ.
#
#     shop.sh [URL] [ORDERS]
set -euo pipefail
server=${1:-http://127.0.0.1:7420} orders=${2:-50}
deadline=20  # seconds per call, with its retries
max_tries=10 # how often a shopper tries a busy shop

# field NAME: prints the first field of that name in the last response.
field() { [[ $response =~ \"$1\":\ *\"?([^\",}]*) ]] && echo "${BASH_REMATCH[1]}"; }

# fail: prints the last response and exits.
fail() { echo "$response" >&2 && exit 1; }

# call METHOD [NAME VALUE]...: makes a call with these fields and stores the response in $response.
# It retries with the same key if there is no response or the error is retryable.
call() {
  local method=$1 fields= attempt pause left end=$((SECONDS + deadline))
  shift
  while (($#)); do
    case $2 in
      true | false | \[* | \{*) fields+=",\"$1\":$2" ;; # already JSON
      *) fields+=",\"$1\":\"$2\"" ;;
    esac
    shift 2
  done
  for attempt in 1 2 3 4 5 6 7 8; do
    left=$((end - SECONDS))
    ((left > 0)) || break
    response=$(curl -s --max-time $((left < 5 ? left : 5)) -w '%{http_code}' -H 'Content-Type: application/json' -d "{${fields#,}}" "$server/coffer.v1.$method") || response=
    case $(field code):$response in
      *200) return 0 ;;
      unavailable:* | deadline_exceeded:* | :*) ;; # the last pattern: no response, or one from a proxy
      *) return 1 ;;
    esac
    pause=$((attempt * 50 + RANDOM % 50 + $(field retry_after_ms || echo 0)))
    ((SECONDS + pause / 1000 < end)) || break
    sleep "$((pause / 1000)).$(printf %03d $((pause % 1000)))"
  done
  return 1
}

# unknown: succeeds if the last call may have taken effect.
unknown() { [[ $(field code) =~ ^(unavailable|deadline_exceeded|internal)?$ ]]; }

# busy: succeeds if the last call was refused as overloaded.
busy() { [[ $(field reason) == OVERLOADED ]]; }

# price_cart [FIELD VALUE]...: prices the $lines of $order, and holds nothing.
price_cart() {
  call ReservationService/PriceCart order_id "$order" currency BRL lines "$lines" customer "c-$number" address 203.0.113.7 "$@"
}

# hold_cart [FIELD VALUE]...: prices and holds the $lines of $order. During a flood, the shopper keeps the codes, and is asked to try again.
hold_cart() {
  local tries=0
  until call ReservationService/HoldCart order_id "$order" currency BRL lines "$lines" customer "c-$number" address 203.0.113.7 "$@"; do
    busy || return 1
    ((++tries < max_tries)) || fail

    echo "Many people are checking out. Please try again in a few seconds."
    sleep $((($(field retry_after_ms || echo 0) + 999) / 1000))
  done

  # The hold has the codes' text. A shop with a database stores it apart, to resend it after a restore.
  response=${response%%\"hold\":*}
}

# return_socks: returns one line of $order. If no response arrives, the order shows whether the return took effect.
return_socks() {
  call ReservationService/RefundOrder order_id "$order" refund_id r-1 lines '[{"line_id":"socks","quantity":1}]' && return 0
  unknown && call ReservationService/GetOrder order_id "$order" && [[ $(field refund_id) == r-1 ]] || fail
}

# pay_out AMOUNT: reports the bank's refund for $order, after which nothing is owed.
pay_out() {
  call ReservationService/RefundOrder order_id "$order" refund_id re_1 payment_id "pay-$order" payment_amount_minor "$1" || fail
  [[ $(field owed_minor) == 0 && $(field verdict) == ORDER_VERDICT_SHIP ]] || fail
}

run=$(date +%s)-$$
budgets=("SPRING-$run" "WELCOME-$run") reserved=(0 0) committed=(0 0) refunded=(0 0)
for budget in "${budgets[@]}"; do
  call BudgetService/CreateBudget budget "$budget" currency BRL || fail
  call BudgetService/FundBudget budget "$budget" currency BRL amount_minor $((200 * orders)) idempotency_key "$budget" || fail
  call CouponService/CreateCode budget "$budget" code "$budget" terms '{"payload":"{\"percent\":10}"}' || fail
done

for ((number = 1; number <= orders; number++)); do
  order=$run-$number b=$((number % 2)) shoes=$((3000 + 250 * (number % 10)))
  lines='[{"line_id":"socks","price_minor":2000},{"line_id":"shoes","price_minor":'$shoes'}]'

  # At every view of the cart. If the call fails, the shop shows the full price.
  shown_due=$((2000 + shoes)) shown_discount=0
  if price_cart codes "[\"${budgets[b]}\"]"; then
    shown_due=$(field due_minor) shown_discount=$(field discount_minor)
  fi

  # When the customer goes to pay.
  if ! hold_cart codes "[\"${budgets[b]}\"]"; then
    unknown || fail
    hold_cart automatic false || fail # sold at the full price
  fi
  revision=$(field revision) due=$(field due_minor) discount=$(field discount_minor)
  socks_discount=$(response=${response#*\"socks\"} field discount_minor)

  declines=0
  if ((due != shown_due || discount != shown_discount)); then
    echo "The price has changed from $shown_due to $due. Do you still want to order?"
    declines=$((number % 2))
  fi

  if ((number % 8 == 0)); then # the customer closes the payment page, and may come back
    reserved[b]=$((reserved[b] + discount))
  elif ((declines || number % 5 == 0)); then # the customer cancels the order
    call ReservationService/ReleaseOrder order_id "$order" || fail
  else
    call ReservationService/CommitOrder order_id "$order" revision "$revision" payment_id "pay-$order" amount_minor "$due" paid true || fail
    [[ $(field verdict) == ORDER_VERDICT_SHIP ]] || fail
    committed[b]=$((committed[b] + discount))
    if ((number % 7 == 0)); then
      return_socks
      pay_out "$(response=${response#*\"returned\"} field owed_minor)" # of this return, and not of the whole order
      refunded[b]=$((refunded[b] + socks_discount))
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
