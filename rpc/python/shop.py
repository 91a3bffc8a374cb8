"""A small shop whose coupons are funded by Coffer budgets. It keeps its own books and compares them with the ledger at
the end. Exit code 1 means that they differ.

    python3 shop.py [URL] [ORDERS]
"""

from __future__ import annotations

import sys
import time
import uuid
from collections import Counter

from coffer import CartLine, Client, CofferError
from coffer.v1.messages import HoldCartResponse

url = sys.argv[1] if len(sys.argv) > 1 else "http://127.0.0.1:7420"
count = int(sys.argv[2]) if len(sys.argv) > 2 else 50
coffer = Client(url, deadline=20)  # seconds per call, with its retries
orders = coffer.orders

MAX_TRIES = 10  # how often a shopper tries a busy shop


def price_cart(order: str, customer: str, lines: list[CartLine], codes: list[str]) -> tuple[int, int]:
    """Returns the amount due and the discount to show, and holds nothing. If the call fails, that is the full price."""
    try:
        price = orders.price_cart(order_id=order, currency="BRL", lines=lines, codes=codes, customer=customer, address="203.0.113.7")
        return price["due_minor"], price["discount_minor"]
    except CofferError:
        return sum(line["price_minor"] for line in lines), 0


def hold_cart(order: str, customer: str, lines: list[CartLine], codes: list[str], automatic: bool | None = None) -> HoldCartResponse:
    """Returns the held cart. During a flood, the shopper keeps the codes, and is asked to try again."""
    for tries in range(1, MAX_TRIES + 1):
        try:
            cart = orders.hold_cart(order_id=order, currency="BRL", lines=lines, codes=codes, automatic=automatic,
                                    customer=customer, address="203.0.113.7")
            break
        except CofferError as error:
            if error.reason != "OVERLOADED" or tries == MAX_TRIES:
                raise

            print("Many people are checking out. Please try again in a few seconds.")
            time.sleep(error.retry_after_ms / 1000)

    # The hold has the codes' text. A shop with a database stores it apart, to resend it after a restore.
    del cart["hold"]
    return cart


def return_socks(order: str) -> int:
    """Returns one line, and says what that return owes. If no response arrives, the order shows whether the return took effect."""
    try:
        after = orders.refund_order(order_id=order, refund_id="r-1", lines=[{"line_id": "socks", "quantity": 1}])
        return after["refund"]["returned"]["owed_minor"]
    except CofferError as error:
        found = orders.get_order(order_id=order) if error.unknown else None
        for refund in found["refunds"] if found else []:
            if refund["refund_id"] == "r-1":
                return refund["returned"]["owed_minor"]
        raise


def pay_out(order: str, amount: int) -> None:
    """Reports the bank's refund, after which nothing is owed."""
    after = orders.refund_order(order_id=order, refund_id="re_1", payment_id=f"pay-{order}", payment_amount_minor=amount)
    if after["owed_minor"] != 0 or after["verdict"] != "ORDER_VERDICT_SHIP":
        sys.exit(f"a payout of {amount} does not settle {order}")


def sell(number: int, order: str, code: str, own: Counter[str]) -> None:
    """Processes one order. Its number decides what the simulated customer does."""
    lines: list[CartLine] = [{"line_id": "socks", "price_minor": 2000}, {"line_id": "shoes", "price_minor": 3000 + 250 * (number % 10)}]
    shown_due, shown_discount = price_cart(order, f"c-{number}", lines, [code])  # at every view of the cart
    try:
        cart = hold_cart(order, f"c-{number}", lines, [code])  # when the customer goes to pay
    except CofferError as error:
        if error.reason == "OVERLOADED" or not error.unanswered:
            raise
        cart = hold_cart(order, f"c-{number}", lines, [], automatic=False)  # sold at the full price

    declines = False
    if cart["due_minor"] != shown_due or cart["discount_minor"] != shown_discount:
        print(f"The price has changed from {shown_due} to {cart['due_minor']}. Do you still want to order?")
        declines = number % 2 == 1

    if number % 8 == 0:  # the customer closes the payment page, and may come back
        own["reserved"] += cart["discount_minor"]
        return
    if declines or number % 5 == 0:  # the customer cancels the order
        orders.release_order(order_id=order)
        return

    paid = orders.commit_order(order_id=order, revision=cart["revision"], payment_id=f"pay-{order}", amount_minor=cart["due_minor"], paid=True)
    if paid["verdict"] != "ORDER_VERDICT_SHIP":
        sys.exit(f"do not ship {order}: {paid['verdict']}")
    own["committed"] += cart["discount_minor"]

    if number % 7 == 0:
        pay_out(order, return_socks(order))
        own["refunded"] += cart["lines"][0]["discount_minor"]


run = uuid.uuid4().hex[:8]
books: dict[str, Counter[str]] = {f"SPRING-{run}": Counter(), f"WELCOME-{run}": Counter()}
for budget in books:
    coffer.budgets.create_budget(budget=budget, currency="BRL")
    coffer.budgets.fund_budget(budget=budget, currency="BRL", amount_minor=200 * count, idempotency_key=budget)
    coffer.coupons.create_code(budget=budget, code=budget, terms={"payload": '{"percent":10}'})

for number in range(1, count + 1):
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
