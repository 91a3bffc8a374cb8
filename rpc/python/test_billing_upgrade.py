"""Tests Billing on the histories that the sample of release 0.9.0 has written. See test_billing.py for the server."""

from __future__ import annotations

import dataclasses
import importlib.util
import random
import sys
from datetime import timedelta
from pathlib import Path
from typing import Any

import test_billing_refunds
from coffer import CofferError
from test_billing import MONTH, SEEDS


def released_sample() -> Any:
    spec = importlib.util.spec_from_file_location("released_billing", Path(__file__).parent.parent / "testdata" / "released" / "billing.py")
    assert spec and spec.loader
    module = sys.modules[spec.name] = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


class ReleasedHistories(test_billing_refunds.SubscriptionCase):
    sample = released_sample()

    def released_sync(self, payment_id: str) -> None:
        self.sample.Billing(self.coffer, self.provider).sync(payment_id)

    def write_history(self, rng: random.Random) -> None:
        period = self.provider.create(1000, 2000, valid_for=MONTH)
        payments = [period, self.provider.create(1250, 2500)]
        disputes: list[tuple[str, int, str]] = []
        for payment_id in payments:
            self.released_sync(payment_id)

        for step in range(10):
            payment_id, amount = rng.choice(payments), rng.choice([1, 333, 500, 1000])
            action = rng.choice(["spend", "void", "renew", "refund", "refund", "dispute", "dispute", "win", "win"])

            if action == "renew":
                payment_id = period = self.invoice(1000, period)
                self.provider.change(period, carry_up_to=500)  # which the sample ignores
                payments.append(period)
            elif action == "refund":
                self.provider.refund(payment_id, amount)
            elif action == "dispute":
                disputes.append((payment_id, amount, f"dispute-{step}"))
                self.provider.reverse(*disputes[-1])
            elif action == "win" and disputes:
                payment_id, amount, dispute = disputes.pop(rng.randrange(len(disputes)))
                self.provider.reverse(payment_id, -amount, dispute)
            else:
                self.try_by_hand(action, payment_id, amount)
                continue

            self.released_sync(payment_id)
            self.wait(timedelta(seconds=5))

    def try_by_hand(self, action: str, payment_id: str, amount: int) -> None:
        try:
            if action == "void":
                self.void_by_hand(payment_id, amount_minor=amount)
            else:
                self.spend(amount)
        except CofferError as error:
            self.assertIn(error.reason, ["INSUFFICIENT_BUDGET", "GRANT_NOT_FOUND", "GRANT_ILLEGAL_STATE"])

    def test_sync_changes_nothing_that_the_released_sync_has_handled(self) -> None:
        for seed in range(SEEDS):
            with self.subTest(seed=seed):
                self.open_wallet()
                self.write_history(random.Random(seed))
                self.assert_webhooks_change_nothing()

    def test_a_refund_that_took_nothing_is_not_taken_after_a_win(self) -> None:
        pack = self.provider.create(1000, 2000)
        self.provider.reverse(pack, 1000)
        self.released_sync(pack)

        self.void_by_hand(pack, amount_minor=200)
        self.provider.refund(pack, 400)
        self.provider.reverse(pack, -1000)
        self.released_sync(pack)
        self.assertEqual(self.deliver(), 800)

    def test_a_released_history_goes_on(self) -> None:
        first = self.invoice(1000)
        self.provider.reverse(first, 1000)
        self.released_sync(first)
        self.spend(100)

        self.provider.reverse(first, -1000)
        self.assertEqual(self.deliver(), 900)

        self.provider.change(self.invoice(1000, first), carry_up_to=300)
        self.assertEqual(self.deliver(), 1300)

    def test_an_adapter_that_begins_to_mark_refunds_changes_no_earlier_one(self) -> None:
        for by_hand, balance in (1, 1450), (200, 1251), (900, 1150):
            with self.subTest(by_hand=by_hand):
                self.open_wallet()
                month = self.provider.create(1000, 2000, valid_for=MONTH)
                self.released_sync(month)
                self.buy(1250)
                self.spend(100)
                self.void_by_hand(month, amount_minor=by_hand)
                for amount in 400, 998, 602, -602:
                    self.provider.reverse(month, amount)
                self.released_sync(month)
                self.assertEqual(self.deliver(), balance)

                reversals = self.provider.payment(month).reversals
                self.provider.change(month, reversals=(*(dataclasses.replace(r, refund=True) for r in reversals[:2]), *reversals[2:]))
                self.assert_webhooks_change_nothing()
