"""A small shop whose coupons are funded by Coffer budgets. It keeps its own books and compares them with the ledger at
the end. Exit code 1 means that they differ.

    python3 shop.py [URL] [ORDERS]
"""

from __future__ import annotations

import sys
import uuid
from collections import Counter

from coffer import Client, CofferError

url = sys.argv[1] if len(sys.argv) > 1 else "http://127.0.0.1:7420"
orders = int(sys.argv[2]) if len(sys.argv) > 2 else 50
coffer = Client(url, deadline=20)  # seconds per call, with its retries
reservations = coffer.reservations
SOCKS = 2000  # the price of a pair, in cents


def hold(order: str, revision: int, code: str, prices: dict[str, int]) -> int | None:
    """Sends the whole cart with a discount of 10%, and returns what is due if it is held."""
    discount = sum(prices.values()) // 10
    try:
        cart = reservations.hold_order(
            order_id=order, revision=revision, currency="BRL", ttl="15m",
            lines=[{"line_id": line, "price_minor": price} for line, price in prices.items()],
            benefits=[{"benefit_key": "coupon", "code": code, "code_type": "CODE_TYPE_COUPON", "amount_minor": discount}])
        return cart["order"]["due_minor"]
    except CofferError as error:
        if error.reason != "INSUFFICIENT_BUDGET" and not error.unknown:
            raise
    # This returns the earlier revision's hold, and blocks this one if it is still in flight.
    reservations.release_order(order_id=order, revision=revision)
    return None


def return_socks(order: str) -> int:
    """Returns one line, and says what is owed. If no response arrives, the order shows whether the return took effect."""
    try:
        returned = reservations.refund_order(order_id=order, refund_id="r-1", lines=[{"line_id": "socks", "quantity": 1}])
        return returned["order"]["owed_minor"]
    except CofferError as error:
        found = reservations.get_order(order_id=order) if error.unknown else None
        if not found or not found["refunds"]:
            raise
        return found["order"]["owed_minor"]


def pay_out(order: str, amount: int) -> None:
    """Reports the bank's refund, after which nothing is owed."""
    after = reservations.refund_order(order_id=order, refund_id="re_1", payment_id=f"pay-{order}", payment_amount_minor=amount)["order"]
    if after["owed_minor"] != 0 or after["verdict"] != "ORDER_VERDICT_SHIP":
        sys.exit(f"a payout of {amount} does not settle {order}")


def sell(number: int, order: str, code: str, own: Counter[str]) -> None:
    """Processes one order. Its number decides what the simulated customer does."""
    shoes = 3000 + 250 * (number % 10)
    discount = (SOCKS + shoes) // 10
    if not coffer.coupons.check_code(code=code, code_type="CODE_TYPE_COUPON", order_id=order)["valid"]:
        return  # sold without the coupon
    due = hold(order, 1, code, {"socks": SOCKS})
    if due is not None:
        due = hold(order, 2, code, {"socks": SOCKS, "shoes": shoes})
    if due is None:
        return
    if number % 8 == 0:  # the card is declined, and the customer may try again
        own["reserved"] += discount
        return
    if number % 5 == 0:  # the customer cancels
        reservations.release_order(order_id=order, revision=2)
        return
    paid = reservations.commit_order(order_id=order, revision=2, payment_id=f"pay-{order}", amount_minor=due, paid=True)["order"]
    if paid["verdict"] != "ORDER_VERDICT_SHIP":
        sys.exit(f"do not ship {order}: {paid['verdict']}")
    own["committed"] += discount
    if number % 7 == 0:
        pay_out(order, return_socks(order))
        own["refunded"] += SOCKS // 10


run = uuid.uuid4().hex[:8]
books: dict[str, Counter[str]] = {f"SPRING-{run}": Counter(), f"WELCOME-{run}": Counter()}
for budget in books:
    coffer.budgets.create_budget(budget=budget, currency="BRL")
    coffer.budgets.fund_budget(budget=budget, currency="BRL", amount_minor=200 * orders, idempotency_key=budget)
    coffer.coupons.create_code(budget=budget, code=budget)

for number in range(1, orders + 1):
    budget = list(books)[number % 2]
    sell(number, f"{run}-{number}", budget, books[budget])

differ = False
for budget, own in books.items():
    balances = coffer.budgets.get_budget(budget=budget)["budget"]["balances"]
    ledger = {"reserved": balances["reserved_minor"], "committed": balances["committed_minor"], "refunded": balances["reversed_minor"]}
    print(f"{budget}: " + ", ".join(f"{name} {amount}" for name, amount in ledger.items()))
    if any(own[name] != ledger[name] for name in ledger):
        print(f"  but the shop's records show {dict(own)}")
        differ = True
sys.exit(differ)
