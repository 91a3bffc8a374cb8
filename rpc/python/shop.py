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
PRICE = 2000  # of each article, in cents
SOCKS = 200  # the discount on a pair of socks, in cents


def hold(order: str, revision: int, code: str, discounts: dict[str, int]) -> int | None:
    """Sends the whole cart, with the discount of each line, and returns what is due if it is held."""
    try:
        cart = reservations.hold_order(
            order_id=order, revision=revision, total_minor=PRICE * len(discounts), currency="BRL", ttl="15m", benefits=[{
                "benefit_key": "coupon", "code": code, "code_type": "CODE_TYPE_COUPON", "amount_minor": sum(discounts.values()),
                "quote": {"lines": [{"line_id": line, "quantity": 1, "amount_minor": n} for line, n in discounts.items()]}}])
        return cart["order"]["due_minor"]
    except CofferError as error:
        if error.reason != "INSUFFICIENT_BUDGET" and not error.unknown:
            raise
    # This returns the earlier revision's hold, and blocks this one if it is still in flight.
    reservations.release_order(order_id=order, revision=revision)
    return None


def refund_socks(order: str) -> None:
    """Refunds one line. If no response arrives, the order shows whether the refund took effect."""
    try:
        reservations.refund_order(order_id=order, refund_id="r-1", lines=[{"line_id": "socks", "quantity": 1}],
                                  payment_id=f"pay-{order}", payment_amount_minor=PRICE - SOCKS)
    except CofferError as error:
        if not error.unknown or not reservations.get_order(order_id=order)["refunds"]:
            raise


def sell(number: int, order: str, code: str, own: Counter[str]) -> None:
    """Processes one order. Its number decides what the simulated customer does."""
    shoes = 300 + 25 * (number % 10)
    if not coffer.coupons.check_code(code=code, code_type="CODE_TYPE_COUPON", order_id=order)["valid"]:
        return  # sold without the coupon
    due = hold(order, 1, code, {"socks": SOCKS})
    if due is not None:
        due = hold(order, 2, code, {"socks": SOCKS, "shoes": shoes})
    if due is None:
        return
    if number % 8 == 0:  # the card is declined, and the customer may try again
        own["reserved"] += SOCKS + shoes
        return
    if number % 5 == 0:  # the customer cancels
        reservations.release_order(order_id=order, revision=2)
        return
    paid = reservations.commit_order(order_id=order, revision=2, payment_id=f"pay-{order}", amount_minor=due, paid=True)["order"]
    if paid["verdict"] != "ORDER_VERDICT_SHIP":
        sys.exit(f"do not ship {order}: {paid['verdict']}")
    own["committed"] += SOCKS + shoes
    if number % 7 == 0:
        refund_socks(order)
        own["refunded"] += SOCKS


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
