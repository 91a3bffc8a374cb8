"""Tests Billing against the development server at COFFER_TEST_SERVER. `go test ./cmd/coffer/internal/blackbox -run TestPythonBilling` starts one.

COFFER_TEST_HISTORIES sets the number of random histories.
"""

from __future__ import annotations

import contextlib
import os
import random
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta
from typing import Any, Callable
from unittest import mock

from billing_fakes import TOP_UP, Crash, Crashing, FakeProvider
from coffer import RENEWAL_GRACE, Billing, Client, CofferError, Payment, Reversal

SERVER = os.environ.get("COFFER_TEST_SERVER", "")
SEEDS = int(os.environ.get("COFFER_TEST_HISTORIES", "40"))
ALERT = 50
MONTH = timedelta(days=31)


def new_key() -> str:
    return uuid.uuid4().hex


@unittest.skipUnless(SERVER, "COFFER_TEST_SERVER is not set")
class BillingCase(unittest.TestCase):
    def setUp(self) -> None:
        self.coffer = Client(SERVER)
        self.addCleanup(self.coffer.close)
        self.open_wallet()

    def open_wallet(self) -> None:
        self.wallet = f"w-{uuid.uuid4().hex}"
        self.coffer.credits.create_wallet(wallet=self.wallet, currency="CREDIT", policy={"alert_below_minor": ALERT})
        self.provider = FakeProvider(self.wallet)
        self.billing = Billing(self.coffer, self.provider, unit="CREDIT")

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

    def void_by_hand(self, payment_id: str, **fields: Any) -> None:
        self.coffer.credits.void_grant(wallet=self.wallet, grant=f"payment/{payment_id}", idempotency_key=new_key(), **fields)


class Purchases(BillingCase):
    def test_only_money_that_has_arrived_buys_credits(self) -> None:
        debit = self.provider.create(100, 2000, paid=False)
        self.assertEqual(self.deliver(), 0)

        self.provider.change(debit, paid=True)
        self.assertEqual(self.deliver(), 100)

    def test_the_price_without_tax_is_deferred(self) -> None:
        self.provider.change(self.provider.create(100, 2400), tax=400)
        self.deliver()

        life = self.coffer.credits.get_wallet(wallet=self.wallet, include_lifetime=True)["lifetime"]
        self.assertEqual((life["price_minor"], life["price_currency"]), (2000, "USD"))

    def test_a_pack_that_was_granted_without_a_price_is_disputed(self) -> None:
        pack = self.provider.create(100, 2000)
        self.coffer.credits.grant(wallet=self.wallet, amount_minor=100, currency="CREDIT", idempotency_key=f"payment/{pack}")

        self.provider.reverse(pack, 1000)
        self.assertEqual(self.deliver(), 50)

    def test_a_late_renewal_refuses_no_work_and_buys_no_pack(self) -> None:
        self.buy(300, valid_for=MONTH + RENEWAL_GRACE)
        self.coffer.operator.advance_clock(duration=MONTH + timedelta(hours=1), idempotency_key=new_key())

        self.spend(10)
        self.billing.top_up(self.wallet)
        self.buy(300, valid_for=MONTH + RENEWAL_GRACE)

        self.coffer.operator.advance_clock(duration=RENEWAL_GRACE, idempotency_key=new_key())
        self.billing.top_up(self.wallet)
        self.assertEqual((self.balance(), self.provider.top_ups), (300, {}))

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
                Billing(coffer, self.provider, unit="CREDIT").top_up(wallet)

        self.buy(100)
        for purchases, cost in (1, 60), (2, TOP_UP):
            self.spend(cost)
            with ThreadPoolExecutor(8) as pool:
                list(pool.map(handle_alert, [self.wallet] * 16))
            self.assertEqual(len(self.provider.top_ups), purchases)
            self.assertEqual(self.deliver(), 40 + TOP_UP)

    def use_up_packs(self, times: int) -> None:
        for _ in range(times):
            self.try_to_spend(TOP_UP)
            self.billing.top_up(self.wallet)

    def test_top_ups_have_a_daily_ceiling(self) -> None:
        self.use_up_packs(12)
        self.assertEqual(len(self.provider.top_ups), 3)

        self.provider.top_ups_before_today = 3
        self.billing = Billing(self.coffer, self.provider, unit="CREDIT", daily_top_ups=5)
        self.use_up_packs(12)
        self.assertEqual(len(self.provider.top_ups), 8)

    def test_an_adapter_needs_the_methods_of_top_ups_only_for_those(self) -> None:
        self.billing = Billing(self.coffer, mock.Mock(wraps=self.provider, spec=["payment", "has_reversal"]), unit="CREDIT")
        self.buy(10)
        self.assertEqual(self.balance(), 10)

        with self.assertRaisesRegex(TypeError, "last_top_up, top_ups_today, buy_top_up"):
            self.billing.top_up(self.wallet)

    def test_mistakes_are_reported(self) -> None:
        with self.assertRaisesRegex(ValueError, "credits is '100'"):
            Payment("pay-1", "acme", "100", 2000, "USD", True)  # type: ignore[arg-type]
        with self.assertRaisesRegex(ValueError, "refund is None"):
            Reversal("r-1", 2000, None)  # type: ignore[arg-type]
        with self.assertRaisesRegex(ValueError, "start_time is .* with a time zone"):
            Payment("pay-1", "acme", 100, 2000, "USD", True, start_time=datetime(2026, 1, 1))

    def test_top_ups_wait_for_the_lowest_alert(self) -> None:
        self.coffer.credits.update_wallet(wallet=self.wallet, more_alerts={"below_minor": [80, 20]}, idempotency_key=new_key())
        self.buy(100)
        for cost, purchases in (80, 0), (1, 1):
            self.spend(cost)
            self.billing.top_up(self.wallet)
            self.assertEqual(len(self.provider.top_ups), purchases)

    def test_a_top_up_follows_an_expiry_once_the_customer_works_on(self) -> None:
        self.buy(300, MONTH)
        self.buy(30)
        self.coffer.operator.advance_clock(duration=2 * MONTH, idempotency_key=new_key())
        self.billing.top_up(self.wallet)
        self.assertEqual(self.provider.top_ups, {})

        self.spend(1)
        self.billing.top_up(self.wallet)
        self.assertEqual(self.balance(), 29 + TOP_UP)

    def test_holds_buy_nothing(self) -> None:
        self.buy(100)
        self.coffer.credits.hold(job_id=uuid.uuid4().hex, wallet=self.wallet, amount_minor=90, currency="CREDIT", ttl="1h")
        self.billing.top_up(self.wallet)
        self.assertEqual(self.provider.top_ups, {})

    def test_pending_top_up_is_not_bought_again(self) -> None:
        self.provider.pays_at_once = False
        self.try_to_spend(1)
        for _ in range(2):
            self.billing.top_up(self.wallet)
        (pending,) = self.provider.top_ups.values()

        self.provider.change(pending, paid=True)
        self.billing.top_up(self.wallet)  # before the webhook of the payment
        self.assertEqual(len(self.provider.top_ups), 1)
        self.assertEqual(self.balance(), TOP_UP)

    def test_refunded_top_up_is_not_bought_again(self) -> None:
        self.try_to_spend(1)
        self.billing.top_up(self.wallet)
        (top_up,) = self.provider.top_ups.values()

        self.provider.reverse(top_up, 1000)
        self.billing.top_up(self.wallet)
        self.assertEqual(len(self.provider.top_ups), 1)
        self.assertEqual(self.balance(), 0)

    def test_frozen_wallet_buys_nothing(self) -> None:
        self.try_to_spend(1)
        self.coffer.budgets.freeze_budget(budget=self.wallet, idempotency_key=self.wallet)
        self.billing.top_up(self.wallet)
        self.assertEqual(self.provider.top_ups, {})

    def test_debt_is_topped_up_only_with_an_alert(self) -> None:
        for alert, purchases in (0, 0), (ALERT, 1):
            self.coffer.credits.update_wallet(wallet=self.wallet, alert_below_minor=alert, overdraft_minor=20, debt_cap_minor=20, idempotency_key=new_key())
            self.spend(10)
            self.billing.top_up(self.wallet)
            self.assertEqual(len(self.provider.top_ups), purchases)

    def test_no_top_up_follows_a_refund(self) -> None:
        for spent in 0, 3000:
            with self.subTest(spent=spent):
                self.open_wallet()
                pack = self.buy(5000)
                if spent:
                    self.spend(spent)
                self.provider.reverse(pack, 2000)
                self.assertEqual(self.deliver(), -spent)

                self.billing.top_up(self.wallet)
                self.assertEqual(self.provider.top_ups, {})

    def test_no_top_up_follows_a_refund_whose_webhook_is_late(self) -> None:
        pack = self.buy(100)
        self.spend(90)
        self.provider.reverse(pack, 2000)
        self.billing.top_up(self.wallet)
        self.assertEqual(self.provider.top_ups, {})

    def test_top_ups_resume_once_the_customer_has_refilled_the_wallet(self) -> None:
        pack = self.buy(1000)
        self.spend(600)
        self.provider.reverse(pack, 2000)
        self.provider.forgiven = 2000

        self.buy(100)  # which leaves 500 of the debt
        self.billing.top_up(self.wallet)
        self.assertEqual(self.provider.top_ups, {})

        self.buy(600)
        self.spend(60)
        self.billing.top_up(self.wallet)
        self.assertEqual(self.balance(), 40 + TOP_UP)

    def test_no_top_up_pays_for_a_void_in_another_wallet(self) -> None:
        for move, fields in ("transfer_credits", {"amount_minor": 1000, "currency": "CREDIT"}), ("merge_wallets", {}):
            with self.subTest(move=move):
                self.open_wallet()
                giver, provider, billing, pack = self.wallet, self.provider, self.billing, self.buy(1000)

                self.open_wallet()
                getattr(self.coffer.credits, move)(wallet=giver, into=self.wallet, idempotency_key=new_key(), **fields)
                self.spend(700)
                provider.reverse(pack, 2000)
                billing.sync(pack)

                self.billing.top_up(self.wallet)
                self.assertEqual(self.balance(), -700)

                provider.reverse(pack, -2000)
                billing.sync(pack)
                self.assertEqual(self.balance(), 300)

    def test_no_top_up_follows_a_void_by_hand(self) -> None:
        self.void_by_hand(self.buy(100))
        self.billing.top_up(self.wallet)
        self.assertEqual(self.provider.top_ups, {})

    def test_chargeback_takes_what_is_left_and_a_win_restores_that(self) -> None:
        def defund(_: str) -> None:
            self.coffer.budgets.defund_budget(budget=self.wallet, amount_minor=1, currency="CREDIT", idempotency_key=new_key())

        by_hand: dict[str, tuple[Callable[[str], None], int]] = {
            "part": (lambda pack: self.void_by_hand(pack, amount_minor=1), 699),
            "defund": (defund, 699),
            "unspent": (lambda pack: self.void_by_hand(pack, keep_spent=True), 0),
            "whole": (self.void_by_hand, -300),
        }
        for name, (take, after_win) in by_hand.items():
            with self.subTest(name):
                self.open_wallet()
                pack = self.buy(1000, MONTH)
                self.spend(300)
                take(pack)

                self.provider.reverse(pack, 2000)
                self.assertEqual(self.deliver(), -300)
                self.provider.reverse(pack, -2000)
                self.assertEqual(self.deliver(), after_win)

    def test_win_restores_nothing_that_was_restored_by_hand(self) -> None:
        pack = self.buy(100)
        self.provider.reverse(pack, 2000)
        self.deliver()
        self.coffer.credits.undo_void(wallet=self.wallet, grant=f"payment/{pack}", amount_minor=60, idempotency_key=new_key())

        self.provider.reverse(pack, -2000)
        self.assertEqual(self.deliver(), 100)

    def test_dispute_and_its_win_share_an_id(self) -> None:
        pack = self.buy(100)
        for amount, balance in (2000, 0), (-2000, 100), (2000, 0):
            self.provider.reverse(pack, amount, "dispute-1")
            self.assertEqual(self.deliver(), balance)

    def test_keys_are_short_whatever_the_ids(self) -> None:
        self.provider.id_prefix = "é" * 200
        self.try_to_spend(1)
        for _ in range(3):
            self.billing.top_up(self.wallet)
            self.spend(TOP_UP)
        self.assertEqual([len(key) for key in self.provider.top_ups], [36] * 3)

        pack = self.buy(100)
        self.provider.reverse(pack, 1000, "r" * 200)
        self.assertEqual(self.deliver(), 50)

    def test_payments_follow_merges(self) -> None:
        payments = [self.buy(100)]
        for _ in range(2):
            successor = f"w-{new_key()}"
            self.coffer.credits.create_wallet(wallet=successor, currency="CREDIT")
            self.coffer.credits.merge_wallets(wallet=self.wallet, into=successor, idempotency_key=new_key())
            self.wallet = successor
            payments.append(self.buy(100, MONTH))  # the provider still names the first wallet
        self.assertEqual(self.balance(), 300)

        for amount, balance in (1000, 150), (-1000, 300):
            for payment_id in payments:
                self.provider.reverse(payment_id, amount)
            self.assertEqual(self.deliver(), balance)

    def test_any_order_of_webhooks_leaves_what_was_paid_for(self) -> None:
        for seed in range(SEEDS):
            with self.subTest(seed=seed):
                self.open_wallet()
                spent = self.play(random.Random(seed))
                self.assertEqual(self.balance(), self.provider.credits_paid_for() - spent)

    def play(self, rng: random.Random) -> int:
        """Runs a random history until every webhook has succeeded once, and returns what was spent."""
        provider, crashing = self.provider, Billing(Crashing(self.coffer, rng), self.provider, unit="CREDIT")  # type: ignore[arg-type]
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
