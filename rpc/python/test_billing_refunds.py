"""Tests the renewals and refunds of Billing. See test_billing.py for the server."""

from __future__ import annotations

import asyncio
import contextlib
import csv
import uuid
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from typing import Any
from unittest import mock

from billing_fakes import Crash
from coffer import RENEWAL_GRACE, AsyncBilling, AsyncClient, Billing, Client, CofferError, Payment, Reversal
from test_asyncio import needs_aiohttp
from test_billing import MONTH, SERVER, BillingCase, new_key


class SubscriptionCase(BillingCase):
    def invoice(self, credits: int, *replaces: str) -> str:
        payment_id = self.provider.create(credits, 2000, valid_for=MONTH + RENEWAL_GRACE)
        self.provider.change(payment_id, replaces=replaces)
        return payment_id

    def wait(self, duration: timedelta) -> int:
        """Returns the balance after some time."""
        self.coffer.operator.advance_clock(duration=duration, idempotency_key=new_key())
        return self.balance()

    def merge(self) -> None:
        successor = f"w-{new_key()}"
        self.coffer.credits.create_wallet(wallet=successor, currency="CREDIT")
        self.coffer.credits.merge_wallets(wallet=self.wallet, into=successor, idempotency_key=new_key())
        self.wallet = successor

    def transfer(self, amount: int, pack: int = 0) -> str:
        """Gives credits to a new wallet, which may have a pack of its own, and returns that wallet."""
        other = f"w-{new_key()}"
        self.coffer.credits.create_wallet(wallet=other, currency="CREDIT")
        self.coffer.credits.transfer_credits(wallet=self.wallet, into=other, amount_minor=amount, currency="CREDIT", idempotency_key=new_key())
        if pack:
            self.coffer.credits.grant(wallet=other, amount_minor=pack, currency="CREDIT", idempotency_key=new_key())
        return other

    def assert_webhooks_change_nothing(self) -> None:
        before = self.coffer.credits.statement(wallet=self.wallet, page_size=1000)["rows"]
        self.provider.webhooks += self.provider.payments
        self.deliver()
        self.assertEqual(self.coffer.credits.statement(wallet=self.wallet, page_size=1000)["rows"], before)


class Renewals(SubscriptionCase):
    def test_a_renewal_ends_the_last_period_and_its_upgrade_but_no_pack(self) -> None:
        self.buy(70)
        first = self.invoice(1000)
        self.deliver()
        self.spend(100)

        upgrade = self.invoice(300)
        self.deliver()
        self.assertEqual(self.wait(MONTH), 1270)

        self.invoice(1000, first, upgrade)
        self.deliver()
        self.assertEqual(self.balance(), 1070)
        self.assert_webhooks_change_nothing()

    def test_a_late_webhook_does_not_start_a_replaced_period(self) -> None:
        first = self.invoice(1000)
        self.billing.sync(self.invoice(1000, first))
        self.assertEqual(self.deliver(), 1000)

    def test_an_unpaid_renewal_ends_nothing(self) -> None:
        self.provider.change(self.invoice(300, self.invoice(1000)), paid=False)
        self.deliver()
        self.assertEqual(self.balance(), 1000)

    def test_a_renewal_follows_a_period_that_is_gone(self) -> None:
        endings = {
            "spent": lambda _: self.spend(1000),
            "expired": lambda _: self.wait(2 * MONTH),
            "void": self.void_by_hand,
            "unpaid": lambda invoice: (self.void_by_hand(invoice), self.provider.change(invoice, paid=False)),
        }
        for name, end in endings.items():
            with self.subTest(name):
                self.open_wallet()
                first = self.buy(1000, MONTH)
                end(first)

                self.invoice(300, first)
                self.assertEqual(self.deliver(), 300)

    def test_a_won_dispute_does_not_revive_a_replaced_period(self) -> None:
        first = self.invoice(1000)
        self.provider.reverse(first, 2000)
        self.deliver()
        self.invoice(300, first)
        self.deliver()

        self.provider.reverse(first, -2000)
        self.assertEqual(self.deliver(), 300)

    def test_a_renewal_follows_a_merge(self) -> None:
        first = self.buy(1000, MONTH)
        self.merge()
        self.invoice(300, first)
        self.deliver()
        self.assertEqual(self.balance(), 300)

    def test_transferred_credits_last_until_their_own_expiry(self) -> None:
        first = self.buy(1000, MONTH)
        other = self.transfer(400, pack=500)
        self.invoice(300, first)
        self.assertEqual(self.deliver(), 300)

        self.wallet = other
        self.assertEqual(self.balance(), 900)
        self.assertEqual(self.wait(MONTH + timedelta(hours=1)), 500)

    def test_unspent_credits_carry_over_and_keep_their_payment(self) -> None:
        first = self.buy(2000, MONTH)
        self.spend(600)
        self.provider.change(self.invoice(2000, first), carry_up_to=1000)
        self.assertEqual(self.deliver(), 3000)

        self.provider.refund(first, 2000)
        self.assertEqual(self.deliver(), 2000)
        self.assert_webhooks_change_nothing()

    def test_the_webhook_of_a_third_period_may_come_first(self) -> None:
        third = self.invoice(10, self.invoice(200, self.invoice(3000)))
        for invoice in self.provider.payments:
            self.provider.change(invoice, carry_up_to=500)

        self.billing.sync(third)
        self.assertEqual(self.balance(), 10)
        self.assertEqual(self.deliver(), 510)
        self.assert_webhooks_change_nothing()

    def test_a_renewal_with_a_reversal_takes_one_request_to_each_side(self) -> None:
        invoice = self.invoice(1000, self.invoice(1000))
        self.provider.refund(invoice, 1000)

        with mock.patch.object(self.coffer._transport, "unary", wraps=self.coffer._transport.unary) as unary:
            with mock.patch.object(self.provider, "payment", wraps=self.provider.payment) as fetch:
                self.billing.sync(invoice)
        self.assertEqual([call.args[0].split("/")[1] for call in unary.call_args_list], ["SyncPayment"])
        self.assertEqual((fetch.call_count, self.balance()), (1, 500))

    def test_a_renewal_of_too_many_payments_is_granted(self) -> None:
        self.invoice(1000, *(self.invoice(10) for _ in range(17)))
        with self.assertLogs("coffer.billing"):
            self.assertEqual(self.deliver(), 1010)

    def test_payments_that_replace_each_other_are_reported(self) -> None:
        first = self.invoice(1000)
        self.provider.change(first, replaces=[self.invoice(1000, first)])
        with self.assertRaisesRegex(CofferError, "replaces itself"):
            self.deliver()

    @needs_aiohttp
    def test_concurrent_webhooks_under_asyncio(self) -> None:
        payments = self.provider.payments

        class Adapter:
            async def payment(self, payment_id: str) -> Payment:
                await asyncio.sleep(0)
                return payments[payment_id]

        async def handle_all() -> None:
            async with AsyncClient(SERVER) as coffer:
                billing = AsyncBilling(coffer, Adapter(), unit="CREDIT")
                await asyncio.gather(*(billing.sync(payment_id) for payment_id in [*payments] * 4))

        renewal = self.invoice(1000, self.invoice(1000))
        self.provider.change(renewal, carry_up_to=300)
        self.provider.refund(renewal, 1000)
        asyncio.run(handle_all())
        self.assertEqual(self.balance(), 800)


class Refunds(SubscriptionCase):
    def month_and_pack(self, used: int) -> str:
        """Buys a month of 1,000 for 20.00 and a pack of 1,250, and returns the month."""
        month = self.buy(1000, MONTH)
        self.buy(1250)
        self.spend(used)
        return month

    def assert_balance_is_bought(self, balance: int) -> None:
        self.deliver()
        wallet = self.coffer.credits.get_wallet(wallet=self.wallet)["wallet"]
        self.assertEqual((wallet["balance_minor"], wallet["free_minor"]), (balance, 0))
        self.assert_webhooks_change_nothing()

    def test_a_refund_leaves_other_packs_alone(self) -> None:
        for used, refunded, balance in (1000, 2000, 1250), (600, 2000, 1250), (600, 1000, 1250), (100, 1000, 1650):
            with self.subTest(used=used, refunded=refunded):
                self.open_wallet()
                self.provider.refund(self.month_and_pack(used), refunded)
                self.assert_balance_is_bought(balance)

    def test_a_refund_leaves_the_next_period_alone(self) -> None:
        month = self.month_and_pack(600)
        self.wait(MONTH)
        self.invoice(1000, month)
        self.deliver()

        self.provider.refund(month, 2000)
        self.assert_balance_is_bought(2250)

    def test_a_chargeback_takes_what_was_spent(self) -> None:
        self.provider.reverse(self.month_and_pack(1000), 2000)
        self.assert_balance_is_bought(250)

    def test_a_refund_forgives_no_other_debt(self) -> None:
        month = self.month_and_pack(600)
        self.wait(MONTH)
        self.coffer.credits.update_wallet(wallet=self.wallet, overdraft_minor=50, debt_cap_minor=50, idempotency_key=new_key())
        self.spend(1300)

        self.provider.refund(month, 2000)
        self.assert_balance_is_bought(-50)

    def test_a_refund_follows_a_merge(self) -> None:
        month = self.month_and_pack(600)
        self.merge()
        self.provider.refund(month, 2000)
        self.assert_balance_is_bought(1250)

    def test_a_refund_forgives_in_each_wallet_that_it_reaches(self) -> None:
        for valid_for, used, pack in (MONTH, 300, 500), (MONTH, 400, 0), (None, 300, 0):
            with self.subTest(valid_for=valid_for, used=used, pack=pack):
                self.open_wallet()
                payment, payer = self.buy(1000, valid_for), self.wallet
                self.spend(100)
                self.wallet = self.transfer(400, pack)
                self.spend(used)

                self.provider.refund(payment, 2000)
                self.assert_balance_is_bought(pack)
                self.wallet = payer
                self.assertEqual(self.balance(), 0)

    def test_a_refund_passes_a_wallet_that_has_spent_its_share_and_is_closed(self) -> None:
        month, payer = self.buy(1000, MONTH), self.wallet
        self.wallet = self.transfer(400)
        self.spend(400)
        self.coffer.budgets.close_budget(budget=self.wallet, idempotency_key=new_key())

        self.wallet = payer
        self.provider.refund(month, 2000)
        self.assert_balance_is_bought(0)

    def test_held_credits_do_not_return_after_a_refund(self) -> None:
        sync = self.coffer.credits.sync_payment

        def sync_and_die(**fields: Any) -> None:
            sync(**fields)
            raise Crash

        for crashes in False, True:
            with self.subTest(crashes=crashes):
                self.open_wallet()
                month, job = self.buy(1000, MONTH), new_key()
                self.coffer.credits.hold(job_id=job, wallet=self.wallet, amount_minor=620, currency="CREDIT", ttl="15m")

                self.provider.refund(month, 2000)
                if crashes:
                    with mock.patch.object(self.coffer.credits, "sync_payment", sync_and_die), self.assertRaises(Crash):
                        self.billing.sync(month)
                self.billing.sync(month)
                self.assertEqual(self.coffer.credits.get_wallet(wallet=self.wallet)["wallet"]["expiring_total_minor"], 0)

                self.coffer.credits.settle(job_id=job, amount_minor=40)
                self.assertEqual(self.balance(), 0)

    def test_a_failed_refund_returns_only_the_unspent_credits(self) -> None:
        month = self.month_and_pack(600)
        self.provider.refund(month, 2000)
        self.deliver()

        self.provider.refund(month, -2000)
        self.assert_balance_is_bought(1650)

    def test_concurrent_webhooks_forgive_once(self) -> None:
        def handle(payment_id: str) -> None:
            with contextlib.closing(Client(SERVER)) as coffer:
                Billing(coffer, self.provider, unit="CREDIT").sync(payment_id)

        months = [self.buy(500, MONTH), self.month_and_pack(1500)]
        for month in months:
            self.provider.refund(month, 2000)

        with ThreadPoolExecutor(8) as pool:
            list(pool.map(handle, months * 4))
        self.assert_balance_is_bought(1250)

    def test_a_won_dispute_returns_its_credits_beside_another_and_a_void_by_hand(self) -> None:
        pack = self.buy(1000)
        self.void_by_hand(pack, amount_minor=200)
        self.provider.reverse(pack, 600)
        self.provider.reverse(pack, 600)
        self.assertEqual(self.deliver(), 400)

        self.provider.reverse(pack, -600)
        self.assertEqual(self.deliver(), 700)
        self.assert_webhooks_change_nothing()

    def test_a_refund_that_fails_leaves_the_debt_of_a_dispute(self) -> None:
        pack = self.buy(1000)
        self.spend(600)
        self.provider.reverse(pack, 1200)
        self.assertEqual(self.deliver(), -200)

        self.provider.refund(pack, 600)
        self.assertEqual(self.deliver(), -200)

        self.provider.refund(pack, -600)
        self.assertEqual(self.deliver(), -200)

    def test_a_refund_and_a_dispute_of_one_webhook_count_in_either_order(self) -> None:
        for order in 1, -1:
            with self.subTest(order=order):
                self.open_wallet()
                pack = self.buy(1000)
                self.spend(600)
                both = [Reversal("refund", 1000, refund=True), Reversal("dispute", 600, refund=False)][::order]
                self.provider.change(pack, reversals=both)
                self.assertEqual(self.deliver(), -300)

                self.provider.reverse(pack, -600, "dispute")
                self.assertEqual(self.deliver(), 0)
                self.provider.change(pack, reversals=[Reversal("dispute", 600, refund=False)])  # a stale read
                self.assertEqual(self.deliver(), 0)

    def test_credits_that_were_voided_by_hand_are_taken_once(self) -> None:
        for used, by_hand, balance in (800, 200, 0), (100, 200, 700), (100, 150, 700), (100, 300, 600):
            with self.subTest(used=used, by_hand=by_hand):
                self.open_wallet()
                pack = self.buy(1000)
                self.spend(used)
                self.void_by_hand(pack, amount_minor=by_hand)

                self.provider.refund(pack, 400)
                self.assert_balance_is_bought(balance)

                self.provider.reverse(pack, 1600)
                self.assert_balance_is_bought(-used)
                self.provider.reverse(pack, -1600)
                self.assert_balance_is_bought(balance)

    def test_a_refund_follows_the_void_of_a_whole_grant(self) -> None:
        for keep_spent, balance in (True, 1250), (False, 650):
            with self.subTest(keep_spent=keep_spent):
                self.open_wallet()
                month = self.month_and_pack(600)
                self.void_by_hand(month, keep_spent=keep_spent)

                self.provider.refund(month, 2000)
                self.assert_balance_is_bought(balance)

    def test_a_void_of_an_earlier_release_is_recognized_by_its_key(self) -> None:
        month = self.month_and_pack(1000)
        key = "reversal/" + str(uuid.uuid5(uuid.NAMESPACE_OID, f'["{month}", "r-0", 1]'))
        self.coffer.credits.void_grant(wallet=self.wallet, grant=f"payment/{month}", amount_minor=500, up_to=True, into_debt=True, idempotency_key=key)

        self.provider.reverse(month, 1000)
        self.assert_balance_is_bought(750)

    def test_exports_show_the_ids_of_reversals(self) -> None:
        pack = self.buy(1000)
        self.provider.reverse(pack, 2000, "dispute-1")
        self.deliver()
        self.provider.reverse(pack, -2000, "won-1")
        self.deliver()
        self.provider.refund(pack, 500)
        self.deliver()

        chunks = self.coffer.reports.export(dataset="EXPORT_DATASET_REVENUE_DETAILS", format="EXPORT_FORMAT_CSV", scope={"budget": self.wallet})
        rows = csv.DictReader(b"".join(chunk["data"] for chunk in chunks).decode().splitlines())
        self.assertEqual([row["keys"].split(", ")[-1] for row in rows], [f"payment/{pack}", "dispute-1", "won-1", "r-2"])
