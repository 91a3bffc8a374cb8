"""The payment provider and the failing client of the tests of Billing."""

from __future__ import annotations

import dataclasses
import math
import random
import threading
import uuid
from datetime import timedelta
from fractions import Fraction
from typing import Any, Callable

from coffer import Client, Payment, Reversal

TOP_UP = 500


class FakeProvider:
    """Holds the payments of one wallet, and the webhooks that it has yet to deliver."""

    def __init__(self, wallet: str) -> None:
        self.wallet = wallet
        self.payments: dict[str, Payment] = {}
        self.top_ups: dict[str, str] = {}  # payment IDs by idempotency key
        self.top_ups_before_today = 0
        self.webhooks: list[str] = []
        self.forgiven = 0  # the money that had gone back when the customer last agreed to top-ups
        self.pays_at_once = True
        self.id_prefix = ""
        self._lock = threading.Lock()

    def create(self, credits: int, price: int, paid: bool = True, valid_for: timedelta | None = None) -> str:
        payment = Payment(self.id_prefix + uuid.uuid4().hex, self.wallet, credits, price, "usd", paid, valid_for)
        self.payments[payment.id] = payment
        self.webhooks.append(payment.id)
        return payment.id

    def change(self, payment_id: str, **fields: Any) -> None:
        self.payments[payment_id] = dataclasses.replace(self.payments[payment_id], **fields)
        self.webhooks.append(payment_id)

    def reverse(self, payment_id: str, amount: int, reversal_id: str = "") -> None:
        earlier = self.payments[payment_id].reversals
        self.change(payment_id, reversals=(*earlier, Reversal(reversal_id or f"r-{len(earlier)}", amount, refund=False)))

    def refund(self, payment_id: str, amount: int) -> None:
        earlier = self.payments[payment_id].reversals
        self.change(payment_id, reversals=(*earlier, Reversal(f"r-{len(earlier)}", amount, refund=True)))

    def payment(self, payment_id: str) -> Payment:
        return self.payments[payment_id]

    def last_top_up(self, wallet: str) -> Payment | None:
        with self._lock:
            return self.payments[list(self.top_ups.values())[-1]] if self.top_ups else None

    def top_ups_today(self, wallet: str) -> int:
        return len(self.top_ups) - self.top_ups_before_today

    def has_reversal(self, wallet: str) -> bool:
        return sum(r.amount for p in list(self.payments.values()) for r in p.reversals) > self.forgiven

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
