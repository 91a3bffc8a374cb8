"""Tests the periods, contracts and warnings of Billing. See test_billing.py for the server."""

from __future__ import annotations

from datetime import datetime, timedelta, timezone
from unittest import mock

import test_billing_refunds
from coffer import RENEWAL_GRACE, Billing, Payment
from test_billing import MONTH


class Periods(test_billing_refunds.SubscriptionCase):
    def now(self) -> datetime:
        return datetime.fromisoformat(self.coffer.operator.get_clock()["ledger_time"][:19]).replace(tzinfo=timezone.utc)

    def test_a_year_arrives_month_by_month_and_a_refund_takes_the_last_months(self) -> None:
        year = self.provider.create(12_000, 12_000, valid_for=timedelta(days=365) + RENEWAL_GRACE)
        self.provider.change(year, start_time=self.now(), months=12)
        self.assertEqual(self.deliver(), 1000)

        self.assertEqual(self.wait(timedelta(days=68)), 1000)
        self.spend(200)
        self.provider.refund(year, 9500)
        self.assertEqual(self.deliver(), 300)
        self.assertEqual(self.wait(MONTH), 0)

    def test_an_invoice_grants_once_before_it_is_paid(self) -> None:
        invoice = self.provider.create(5000, 4000, paid=False)
        self.provider.change(invoice, invoiced=True)
        self.assertEqual(self.deliver(), 5000)
        self.spend(3000)

        self.provider.change(invoice, paid=True)
        self.assertEqual(self.deliver(), 2000)

    def test_a_period_counts_from_its_start(self) -> None:
        self.provider.change(self.provider.create(100, 2000, valid_for=MONTH), start_time=self.now() - timedelta(days=30))
        self.assertEqual(self.deliver(), 100)
        self.assertEqual(self.wait(timedelta(days=2)), 0)

    def test_credits_carry_over_if_the_card_works_after_two_weeks(self) -> None:
        first = self.invoice(1000)
        self.deliver()
        self.spend(600)
        self.wait(MONTH + timedelta(days=14))

        self.provider.change(self.invoice(1000, first), carry_up_to=500)
        self.assertEqual(self.deliver(), 1400)

    def test_a_late_upgrade_carries_what_the_renewal_has_room_for(self) -> None:
        january = self.buy(1000, MONTH)
        self.spend(600)
        upgrade = self.invoice(600)
        february = self.invoice(1000, january, upgrade)
        self.provider.change(february, carry_up_to=700)

        for payment_id, balance in (february, 1400), (upgrade, 1700):
            self.billing.sync(payment_id)
            self.assertEqual(self.balance(), balance)

    def test_other_terms_are_logged_and_change_nothing(self) -> None:
        pack = self.buy(100)
        self.provider.change(pack, credits=200)
        with self.assertLogs("coffer.billing") as logs:
            self.assertEqual(self.deliver(), 100)
        self.assertIn(f"payment {pack}: ", logs.output[0])

    def test_a_top_up_keeps_its_key(self) -> None:
        coffer, provider = mock.MagicMock(), mock.Mock()
        coffer.credits.sync_payment.return_value = {"warning": ""}
        provider.last_top_up.return_value = provider.buy_top_up.return_value = Payment("paiement-é", "acme", 100, 2000, "USD", True)
        provider.has_reversal.return_value, provider.top_ups_today.return_value = False, 0

        Billing(coffer, provider, unit="CREDIT").top_up("acme")
        provider.buy_top_up.assert_called_once_with("acme", "ef9e9498-0ab7-58d8-beb8-a2c55bf31e62")
