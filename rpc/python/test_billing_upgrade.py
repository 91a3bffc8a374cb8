"""Tests billing.py on the histories that the sample of release 0.8.0 has written. See test_billing.py for the server."""

from __future__ import annotations

import dataclasses
import json
import random
import uuid
from fractions import Fraction
from math import ceil

import test_billing_refunds
from coffer import CofferError
from test_billing import MONTH, SEEDS


class ReleasedHistories(test_billing_refunds.SubscriptionCase):
    def released_sync(self, payment_id: str) -> None:
        """Sends what sync sent in release 0.8.0. It uses nothing of billing.py, whose keys it is to check."""
        payment, credits = self.provider.payment(payment_id), self.coffer.credits
        grant = f"payment/{payment.id}"
        credits.grant(
            wallet=self.wallet, amount_minor=payment.credits, currency="CREDIT", expires_in=payment.valid_for, idempotency_key=grant,
            price_minor=payment.price, price_currency="USD",
        )

        taken, returned, ids = 0, 0, []
        for reversal in payment.reversals:
            returned += reversal.amount
            ids.append(reversal.id)
            due = ceil(payment.credits * Fraction(min(max(returned, 0), payment.price), payment.price)) - taken
            key = f"reversal/{uuid.uuid5(uuid.NAMESPACE_OID, json.dumps([payment.id, reversal.id, ids.count(reversal.id)]))}"

            if due > 0:
                void = credits.void_grant(wallet=self.wallet, grant=grant, amount_minor=due, up_to=True, into_debt=True, idempotency_key=key)
                taken += void["removed_minor"] + void["expired_minor"]
            elif due < 0:
                credits.undo_void(wallet=self.wallet, grant=grant, amount_minor=-due, up_to=True, idempotency_key=key)
                taken += due

    def write_history(self, rng: random.Random) -> None:
        payments = [self.provider.create(1000, 2000, valid_for=MONTH), self.provider.create(1250, 2500)]
        for payment_id in payments:
            self.released_sync(payment_id)

        for step in range(8):
            payment_id, amount = rng.choice(payments), rng.choice([1, 333, 500, 1000])
            action = rng.choice(["spend", "void", "refund", "refund", "dispute"])

            if action in ("spend", "void"):
                self.try_by_hand(action, payment_id, amount)
                continue

            self.provider.reverse(payment_id, amount, f"{action}-{step}")
            self.released_sync(payment_id)
            if action == "dispute" and rng.random() < 0.5:
                self.provider.reverse(payment_id, -amount, f"{action}-{step}")
                self.released_sync(payment_id)

    def try_by_hand(self, action: str, payment_id: str, amount: int) -> None:
        try:
            if action == "spend":
                self.spend(amount)
            else:
                self.void_by_hand(payment_id, amount_minor=amount)
        except CofferError as error:
            self.assertEqual(error.reason, "INSUFFICIENT_BUDGET")

    def mark_refunds(self) -> None:
        """Does what an adapter does once it tells refunds from disputes."""
        for payment in list(self.provider.payments.values()):
            marked = tuple(dataclasses.replace(r, refund=r.id.startswith("refund")) for r in payment.reversals)
            self.provider.change(payment.id, reversals=marked)

    def test_sync_changes_nothing_that_the_released_sync_has_handled(self) -> None:
        for seed in range(SEEDS // 2):
            with self.subTest(seed=seed):
                self.open_wallet()
                self.write_history(random.Random(seed))
                self.assert_webhooks_change_nothing()

                self.mark_refunds()
                self.assert_webhooks_change_nothing()
