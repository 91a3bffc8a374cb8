"""A small shop whose coupons are funded by Coffer budgets. It keeps its own books and compares them with the ledger at
the end. Exit code 1 means that they differ.

    python3 shop.py [URL] [ORDERS]
"""

from __future__ import annotations

import sys
import uuid
from collections import Counter
from typing import Callable

from coffer import Client, CofferError
from coffer.v1.messages import Operation

url = sys.argv[1] if len(sys.argv) > 1 else "http://127.0.0.1:7420"
orders = int(sys.argv[2]) if len(sys.argv) > 2 else 50
coffer = Client(url)
reservations = coffer.reservations


def applied(order: str, operation: Operation, send: Callable[[], object], refund_id: str = "") -> bool:
    """Sends a command and reports whether it took effect. If its outcome is unknown, resolve returns the recorded
    outcome or voids the command."""
    try:
        send()
        return True
    except CofferError as error:
        if error.reason == "INSUFFICIENT_BUDGET":
            return False
        if not error.unknown:
            raise
    return reservations.resolve(order_id=order, benefit_key="coupon", operation=operation, id=refund_id)["resolution"] == "RESOLUTION_APPLIED"


run = uuid.uuid4().hex[:8]
books: dict[str, Counter[str]] = {f"SPRING-{run}": Counter(), f"WELCOME-{run}": Counter()}
for budget in books:
    coffer.budgets.create_budget(budget=budget, currency="BRL")
    coffer.budgets.fund_budget(budget=budget, currency="BRL", amount_minor=200 * orders, idempotency_key=budget)

for number in range(1, orders + 1):
    budget = list(books)[number % 2]
    own = books[budget]
    order = f"{run}-{number}"
    amount = 500 + 25 * (number % 10)  # in cents
    if not applied(order, "OPERATION_RESERVE",
                   lambda: reservations.reserve(order_id=order, benefit_key="coupon", budget=budget, amount_minor=amount, currency="BRL", ttl="900s")):
        continue  # sold without the coupon
    own["reserved"] += amount
    if number % 8 == 0:
        continue  # the customer has not decided yet
    if number % 5 == 0:  # the customer leaves
        if applied(order, "OPERATION_RELEASE", lambda: reservations.release(order_id=order, benefit_key="coupon")):
            own["reserved"] -= amount
    elif applied(order, "OPERATION_COMMIT", lambda: reservations.commit(order_id=order, benefit_key="coupon")):
        own["reserved"] -= amount
        own["committed"] += amount
        if number % 7 == 0 and applied(order, "OPERATION_REFUND",
                                       lambda: reservations.refund(order_id=order, benefit_key="coupon", refund_id="r-1", amount_minor=200), "r-1"):
            own["refunded"] += 200

differ = False
for budget, own in books.items():
    balances = coffer.budgets.get_budget(budget=budget)["budget"]["balances"]
    ledger = {"reserved": balances["reserved_minor"], "committed": balances["committed_minor"], "refunded": balances["reversed_minor"]}
    print(f"{budget}: " + ", ".join(f"{name} {amount}" for name, amount in ledger.items()))
    if any(own[name] != ledger[name] for name in ledger):
        print(f"  but the shop's records show {dict(own)}")
        differ = True
sys.exit(differ)
