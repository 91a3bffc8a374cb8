"""Turns a payment provider's webhooks into usage credits, and tops wallets up. Copy this file into your service.

It keeps no state. A webhook only says which payment to look at, and each look repeats the payment's whole history under
the same idempotency keys. So webhooks may repeat, arrive in any order or run concurrently, and a crash loses nothing.
"""

from __future__ import annotations

import json
import uuid
from dataclasses import dataclass
from datetime import timedelta
from typing import Protocol

from coffer import Client, CofferError

CURRENCY = "CREDIT"
MAX_KEY_BYTES = 128  # of a grant's name

# A renewal is paid some time after its period has begun. The credits of the last period must bridge that time, or their
# expiry would refuse work and buy a top-up.
RENEWAL_GRACE = timedelta(days=4)


@dataclass(frozen=True)
class Reversal:
    """Money that has gone back to the payer, by a refund or a dispute. A dispute that you win adds a negative one."""

    id: str  # a dispute and its win may share one
    amount: int


@dataclass(frozen=True)
class Payment:
    """A payment as your provider has it now. Store wallet, credits and valid_for in its metadata when you create it."""

    id: str
    wallet: str
    credits: int
    price: int  # in the minor units of the reversals
    paid: bool  # whether the money has arrived; it stays true after a reversal
    valid_for: timedelta | None = None  # the period of a subscription's invoice, plus RENEWAL_GRACE
    reversals: tuple[Reversal, ...] = ()  # oldest first
    currency: str | None = None  # of the price, such as USD; without it, the credits earn no revenue
    tax: int = 0  # the part of the price that is no revenue


class Provider(Protocol):
    """Your adapter to the payment provider. Each method asks the provider, and never answers from a cache."""

    def payment(self, payment_id: str) -> Payment:
        """Returns a payment with all of its reversals."""

    def last_top_up(self, wallet: str) -> Payment | None:
        """Returns the latest payment that buy_top_up has created for the wallet, in any state."""

    def has_reversal(self, wallet: str) -> bool:
        """Reports whether the wallet has had a refund, or a dispute that you have not won, since its customer last agreed to top-ups."""

    def buy_top_up(self, wallet: str, idempotency_key: str) -> Payment:
        """Charges the customer's saved card for a pack. A repeated key must return the first payment."""


class Billing:
    """Keeps wallets in step with their payments. If a method raises, fail the webhook, so that it is sent again."""

    def __init__(self, coffer: Client, provider: Provider) -> None:
        self._credits = coffer.credits
        self._provider = provider

    def sync(self, payment_id: str) -> None:
        """Call this for every webhook about a payment, its refunds or its disputes.

        It raises APPROVAL_REQUIRED while a grant or void waits, and the payment's later steps wait too. It also raises
        for a new payment to a wallet that was closed without a merge: refund that payment, and cancel the subscription.

        Never change the valid_for of a payment that was granted. Look at the payment before you undo a void by hand,
        because the undo returns the credits even if the money is gone.
        """
        self._apply(self._provider.payment(payment_id))

    def top_up(self, wallet: str) -> None:
        """Buys a pack if the wallet is below its alert. Call this for every alert, and when work lacks credits.

        To resume after a declined top-up, have the customer pay a top-up themselves, and return that payment from
        last_top_up. A frozen wallet gets no top-up, and neither does a wallet that a void has left below its alert.
        """
        last = self._provider.last_top_up(wallet)
        if last is not None:
            self._apply(last)  # its webhook may be late, and the balance must include it

            # A purchase that is pending may still arrive, and one that was declined is not to be repeated.
            if not last.paid:
                return

        if self._provider.has_reversal(wallet) or not self._has_run_low(wallet):
            return

        # Whoever has seen the same last top-up sends the same key, so concurrent calls buy once.
        key = _key("top-up", wallet, last.id if last else "")
        self._apply(self._provider.buy_top_up(wallet, key))

    def _has_run_low(self, wallet: str) -> bool:
        """Reports whether the wallet is below its alert, and no void has a part in that."""
        state = self._credits.get_wallet(wallet=wallet)["wallet"]
        alert = state["policy"]["alert_below_minor"]

        # Held credits count, because most of a hold usually returns.
        unspent = state["balance_minor"] + state["held_minor"]
        if state["state"] != "BUDGET_STATE_OPEN" or alert == 0 or unspent >= alert:
            return False

        # The provider knows neither of voids by hand, nor of those that reach transferred credits.
        token = None
        while token != "":
            page = self._credits.statement(wallet=wallet, by_job=True, newest_first=True, page_token=token)
            for row in page["rows"]:
                if row["balance_minor"] >= alert:
                    return True
                if row["kind"] == "STATEMENT_ROW_KIND_VOID":
                    return False
            token = page["next_page_token"]
        return True

    def _apply(self, payment: Payment) -> None:
        if not payment.paid:
            return

        grant = f"payment/{payment.id}"
        if len(grant.encode()) > MAX_KEY_BYTES:
            grant = f"payment/{_key(payment.id)}"
        wallet = self._grant(payment, payment.wallet, grant)

        # A void takes less than it asks for if somebody has taken credits by hand. Its replay reports the same amount.
        taken = 0
        for count, reversal in enumerate(payment.reversals, 1):
            due = _credits_reversed(payment, count) - taken
            uses_of_id = sum(earlier.id == reversal.id for earlier in payment.reversals[:count])
            key = f"reversal/{_key(payment.id, reversal.id, uses_of_id)}"

            if due > 0:
                void = self._credits.void_grant(wallet=wallet, grant=grant, amount_minor=due, up_to=True, into_debt=True, idempotency_key=key)
                taken += void["removed_minor"] + void["expired_minor"]
            elif due < 0:
                self._credits.undo_void(wallet=wallet, grant=grant, amount_minor=-due, up_to=True, idempotency_key=key)
                taken += due

    def _grant(self, payment: Payment, wallet: str, grant: str) -> str:
        """Grants a payment's credits to a wallet, or to the one that it was merged into before, and returns which."""
        price, price_currency = None, None
        if payment.currency:
            price, price_currency = payment.price - payment.tax, payment.currency.upper()

        try:
            # A duration, unlike a date, is still valid when the webhook is late.
            self._credits.grant(
                wallet=wallet, amount_minor=payment.credits, currency=CURRENCY, expires_in=payment.valid_for, idempotency_key=grant,
                price_minor=price, price_currency=price_currency,
            )
            return wallet
        except CofferError as error:
            # A merged wallet is closed, and the key conflicts once its successor has the grant.
            if error.reason not in ("BUDGET_ILLEGAL_STATE", "IDEMPOTENCY_CONFLICT"):
                raise
            successor = self._credits.get_wallet(wallet=wallet)["wallet"]["merged_into"]
            if not successor:
                raise
        return self._grant(payment, successor, grant)


def _key(*parts: str | int) -> str:
    """Returns 36 characters that stand for the parts, however long those are."""
    return str(uuid.uuid5(uuid.NAMESPACE_OID, json.dumps(parts)))


def _credits_reversed(payment: Payment, count: int) -> int:
    """Returns the credits that are not paid for after the first count reversals, rounded up."""
    returned = sum(reversal.amount for reversal in payment.reversals[:count])
    if returned <= 0:
        return 0

    # A refund and a dispute can together exceed the price.
    if returned >= payment.price:
        return payment.credits
    return (payment.credits * returned + payment.price - 1) // payment.price
