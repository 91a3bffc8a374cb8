"""Tests billing.py against the development server at COFFER_TEST_SERVER. `go test ./cmd/coffer -run TestPythonBilling` starts one.

COFFER_TEST_HISTORIES sets the number of random histories.
"""

from __future__ import annotations

import contextlib
import dataclasses
import math
import os
import random
import threading
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from fractions import Fraction
from typing import Any, Callable

from billing import Billing, Payment, Reversal
from coffer import Client, CofferError

SERVER = os.environ.get("COFFER_TEST_SERVER", "")
SEEDS = int(os.environ.get("COFFER_TEST_HISTORIES", "40"))
ALERT, TOP_UP = 50, 500
MONTH = timedelta(days=31)


class FakeProvider:
    """Holds the payments of one wallet, and the webhooks that it has yet to deliver."""

    def __init__(self, wallet: str) -> None:
        self.wallet = wallet
        self.payments: dict[str, Payment] = {}
        self.top_ups: dict[str, str] = {}  # payment IDs by idempotency key
        self.webhooks: list[str] = []
        self.disputed = False
        self.pays_at_once = True
        self._lock = threading.Lock()

    def create(self, credits: int, price: int, paid: bool = True, valid_for: timedelta | None = None) -> str:
        payment = Payment(uuid.uuid4().hex, self.wallet, credits, price, paid, valid_for)
        self.payments[payment.id] = payment
        self.webhooks.append(payment.id)
        return payment.id

    def change(self, payment_id: str, **fields: Any) -> None:
        self.payments[payment_id] = dataclasses.replace(self.payments[payment_id], **fields)
        self.webhooks.append(payment_id)

    def reverse(self, payment_id: str, amount: int) -> None:
        earlier = self.payments[payment_id].reversals
        self.change(payment_id, reversals=(*earlier, Reversal(f"r-{len(earlier)}", amount)))

    def payment(self, payment_id: str) -> Payment:
        return self.payments[payment_id]

    def last_top_up(self, wallet: str) -> Payment | None:
        with self._lock:
            return self.payments[list(self.top_ups.values())[-1]] if self.top_ups else None

    def has_dispute(self, wallet: str) -> bool:
        return self.disputed

    def buy_top_up(self, wallet: str, idempotency_key: str) -> Payment:
        with self._lock:
            if idempotency_key not in self.top_ups:
                self.top_ups[idempotency_key] = self.create(TOP_UP, 1000, paid=self.pays_at_once)
            return self.payments[self.top_ups[idempotency_key]]

    def credits_paid_for(self) -> int:
        """The oracle: each payment buys its credits in proportion to the money that has stayed."""
        total = 0
        for p in self.payments.values():
            kept = max(0, p.price - sum(r.amount for r in p.reversals))
            total += math.floor(Fraction(kept, p.price) * p.credits) if p.paid else 0
        return total


class Crash(Exception):
    """The handler has died."""


class Crashing:
    """A client whose calls to CreditService die at random, before or after they take effect."""

    def __init__(self, coffer: Client, rng: random.Random) -> None:
        self.credits = self
        self._credits, self._rng = coffer.credits, rng

    def __getattr__(self, name: str) -> Callable[..., Any]:
        def call(**fields: Any) -> Any:
            fate = self._rng.random()
            if fate < 0.05:
                raise Crash
            response = getattr(self._credits, name)(**fields)
            if fate < 0.1:
                raise Crash
            return response

        return call


@unittest.skipUnless(SERVER, "COFFER_TEST_SERVER is not set")
class Purchases(unittest.TestCase):
    def setUp(self) -> None:
        self.coffer = Client(SERVER)
        self.addCleanup(self.coffer.close)
        self.open_wallet()

    def open_wallet(self) -> None:
        self.wallet = f"w-{uuid.uuid4().hex}"
        self.coffer.credits.create_wallet(wallet=self.wallet, currency="CREDIT", policy={"alert_below_minor": ALERT})
        self.provider = FakeProvider(self.wallet)
        self.billing = Billing(self.coffer, self.provider)

    def deliver(self) -> int:
        """Delivers each webhook twice, the newest first, and returns the balance."""
        for payment_id in reversed(self.provider.webhooks * 2):
            self.billing.sync(payment_id)
        self.provider.webhooks.clear()
        return self.balance()

    def balance(self) -> int:
        return self.coffer.credits.get_wallet(wallet=self.wallet)["wallet"]["balance_minor"]

    def spend(self, amount: int) -> None:
        self.coffer.credits.charge(job_id=uuid.uuid4().hex, wallet=self.wallet, amount_minor=amount, currency="CREDIT")

    def buy(self, credits: int, valid_for: timedelta | None = None) -> str:
        payment_id = self.provider.create(credits, 2000, valid_for=valid_for)
        self.deliver()
        return payment_id

    def test_only_money_that_has_arrived_buys_credits(self) -> None:
        debit = self.provider.create(100, 2000, paid=False)
        self.assertEqual(self.deliver(), 0)

        self.provider.change(debit, paid=True)
        self.assertEqual(self.deliver(), 100)

    def test_partial_chargeback_reaches_spent_credits_and_is_won(self) -> None:
        pack = self.buy(100)
        self.spend(80)
        self.provider.reverse(pack, 1000)
        self.assertEqual(self.deliver(), -30)

        self.provider.reverse(pack, -1000)
        self.assertEqual(self.deliver(), 20)

    def test_dispute_arrives_before_its_purchase(self) -> None:
        pack = self.provider.create(100, 2000)
        self.provider.reverse(pack, 2000)
        self.billing.sync(pack)
        self.assertEqual(self.balance(), 0)
        self.assertEqual(self.deliver(), 0)

    def test_refund_and_dispute_take_the_credits_once(self) -> None:
        pack = self.buy(100)
        for amount, balance in (1500, 25), (2000, 0), (-2000, 25):
            self.provider.reverse(pack, amount)
            self.assertEqual(self.deliver(), balance)

    def test_won_dispute_does_not_revive_an_expired_period(self) -> None:
        invoice = self.buy(100, MONTH)
        self.spend(30)
        self.coffer.operator.advance_clock(duration=MONTH + timedelta(days=1), idempotency_key=self.wallet)

        self.provider.reverse(invoice, 2000)
        self.assertEqual(self.deliver(), -30)
        self.provider.reverse(invoice, -2000)
        self.assertEqual(self.deliver(), 0)

    def test_concurrent_alerts_buy_once(self) -> None:
        def handle_alert(wallet: str) -> None:
            with contextlib.closing(Client(SERVER)) as coffer:
                Billing(coffer, self.provider).top_up(wallet)

        self.buy(100)
        for purchases, cost in (1, 60), (2, TOP_UP):
            self.spend(cost)
            with ThreadPoolExecutor(8) as pool:
                list(pool.map(handle_alert, [self.wallet] * 16))
            self.assertEqual(len(self.provider.top_ups), purchases)
            self.assertEqual(self.deliver(), 40 + TOP_UP)

    def test_holds_buy_nothing(self) -> None:
        self.buy(100)
        self.coffer.credits.hold(job_id=uuid.uuid4().hex, wallet=self.wallet, amount_minor=90, currency="CREDIT", ttl="1h")
        self.billing.top_up(self.wallet)
        self.assertEqual(self.provider.top_ups, {})

    def test_pending_top_up_is_not_bought_again(self) -> None:
        self.provider.pays_at_once = False
        for _ in range(2):
            self.billing.top_up(self.wallet)
        (pending,) = self.provider.top_ups.values()

        self.provider.change(pending, paid=True)
        self.billing.top_up(self.wallet)  # before the webhook of the payment
        self.assertEqual(len(self.provider.top_ups), 1)
        self.assertEqual(self.balance(), TOP_UP)

    def test_refunded_top_up_is_not_bought_again(self) -> None:
        self.billing.top_up(self.wallet)
        (top_up,) = self.provider.top_ups.values()

        self.provider.reverse(top_up, 1000)
        self.billing.top_up(self.wallet)
        self.assertEqual(len(self.provider.top_ups), 1)
        self.assertEqual(self.balance(), 0)

    def test_disputed_and_frozen_wallets_buy_nothing(self) -> None:
        self.provider.disputed = True
        self.billing.top_up(self.wallet)

        self.provider.disputed = False
        self.coffer.budgets.freeze_budget(budget=self.wallet, idempotency_key=self.wallet)
        self.billing.top_up(self.wallet)
        self.assertEqual(self.provider.top_ups, {})

    def test_any_order_of_webhooks_leaves_what_was_paid_for(self) -> None:
        for seed in range(SEEDS):
            with self.subTest(seed=seed):
                self.open_wallet()
                spent = self.play(random.Random(seed))
                self.assertEqual(self.balance(), self.provider.credits_paid_for() - spent)

    def play(self, rng: random.Random) -> int:
        """Runs a random history until every webhook has succeeded once, and returns what was spent."""
        provider, crashing = self.provider, Billing(Crashing(self.coffer, rng), self.provider)  # type: ignore[arg-type]
        disputes: list[tuple[str, int]] = []
        spent = 0

        def deliver_one() -> None:
            payment_id = provider.webhooks.pop(rng.randrange(len(provider.webhooks)))
            try:
                crashing.sync(payment_id)
            except Crash:
                provider.webhooks.append(payment_id)
            if rng.random() < 0.3:
                provider.webhooks.append(payment_id)

        for _ in range(25):
            paid = [p for p in provider.payments.values() if p.paid]
            unpaid = [p for p in provider.payments.values() if not p.paid]
            step = rng.choice(["buy", "pay", "refund", "dispute", "dispute", "win", "win", "spend", "spend", "deliver", "deliver", "deliver"])

            if step == "buy" or not paid:
                provider.create(rng.choice([7, 100, 1000]), rng.choice([3, 999, 2000]), rng.random() < 0.8, rng.choice([None, MONTH]))
            elif step == "pay" and unpaid:
                provider.change(rng.choice(unpaid).id, paid=True)
            elif step in ("refund", "dispute"):
                payment = rng.choice(paid)
                amount = rng.choice([payment.price, rng.randint(1, payment.price)])
                provider.reverse(payment.id, amount)
                if step == "dispute":
                    disputes.append((payment.id, amount))
            elif step == "win" and disputes:
                payment_id, amount = disputes.pop(rng.randrange(len(disputes)))
                provider.reverse(payment_id, -amount)
            elif step == "spend":
                spent += self.try_to_spend(rng.choice([5, 60, 700]))
            elif provider.webhooks:
                deliver_one()

        while provider.webhooks:
            deliver_one()
        return spent

    def try_to_spend(self, amount: int) -> int:
        try:
            self.spend(amount)
        except CofferError as error:
            self.assertEqual(error.reason, "INSUFFICIENT_BUDGET")
            return 0
        return amount
