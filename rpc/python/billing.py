"""Turns a payment provider's webhooks into usage credits, and tops wallets up. Copy this file into your service.

It keeps no state. A webhook only says which payment to look at, and each look repeats the payment's whole history under
the same idempotency keys. So webhooks may repeat, arrive in any order or run concurrently, and a crash loses nothing.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import timedelta
from typing import Protocol

from coffer import Client

CURRENCY = "CREDIT"


@dataclass(frozen=True)
class Reversal:
    """Money that has gone back to the payer, by a refund or a dispute. A dispute that you win adds a negative one."""

    id: str
    amount: int


@dataclass(frozen=True)
class Payment:
    """A payment as your provider has it now. Store wallet, credits and valid_for in its metadata when you create it."""

    id: str
    wallet: str
    credits: int
    price: int  # in the minor units of the reversals
    paid: bool  # whether the money has arrived; it stays true after a reversal
    valid_for: timedelta | None = None  # the period of a subscription's invoice
    reversals: tuple[Reversal, ...] = ()  # oldest first


class Provider(Protocol):
    """Your adapter to the payment provider. Each method asks the provider, and never answers from a cache."""

    def payment(self, payment_id: str) -> Payment:
        """Returns a payment with all of its reversals."""

    def last_top_up(self, wallet: str) -> Payment | None:
        """Returns the latest payment that buy_top_up has created for the wallet, in any state."""

    def has_dispute(self, wallet: str) -> bool:
        """Reports whether a payment of the wallet has a dispute that is open or lost."""

    def buy_top_up(self, wallet: str, idempotency_key: str) -> Payment:
        """Charges the customer's saved card for a pack. A repeated key must return the first payment."""


class Billing:
    """Keeps wallets in step with their payments. If a method raises, fail the webhook, so that it is sent again."""

    def __init__(self, coffer: Client, provider: Provider) -> None:
        self._credits = coffer.credits
        self._provider = provider

    def sync(self, payment_id: str) -> None:
        """Call this for every webhook about a payment, its refunds or its disputes."""
        self._apply(self._provider.payment(payment_id))

    def top_up(self, wallet: str) -> None:
        """Buys a pack if the wallet is below its alert. Call this for every alert, and when work lacks credits."""
        last = self._provider.last_top_up(wallet)
        if last is not None:
            self._apply(last)  # its webhook may be late, and the balance must include it

            # A purchase that is pending may still arrive. One that was declined or refunded is not to be repeated.
            if not last.paid or _credits_reversed(last, len(last.reversals)) > 0:
                return

        if not self._is_low(wallet) or self._provider.has_dispute(wallet):
            return

        # Whoever has seen the same last top-up sends the same key, so concurrent calls buy once.
        key = f"top-up/{wallet}/{last.id if last else 'first'}"
        self._apply(self._provider.buy_top_up(wallet, key))

    def _is_low(self, wallet: str) -> bool:
        state = self._credits.get_wallet(wallet=wallet)["wallet"]

        # Held credits count, because most of a hold usually returns.
        unspent = state["balance_minor"] + state["held_minor"]
        return state["state"] == "BUDGET_STATE_OPEN" and unspent < state["policy"]["alert_below_minor"]

    def _apply(self, payment: Payment) -> None:
        if not payment.paid:
            return

        # A duration, unlike a date, is still valid when the webhook is late.
        wallet, grant = payment.wallet, f"payment/{payment.id}"
        self._credits.grant(wallet=wallet, amount_minor=payment.credits, currency=CURRENCY, expires_in=payment.valid_for, idempotency_key=grant)

        for count, reversal in enumerate(payment.reversals, 1):
            change = _credits_reversed(payment, count) - _credits_reversed(payment, count - 1)
            key = f"reversal/{payment.id}/{reversal.id}"

            if change > 0:
                self._credits.void_grant(wallet=wallet, grant=grant, amount_minor=change, into_debt=True, idempotency_key=key)
            elif change < 0:
                self._credits.undo_void(wallet=wallet, grant=grant, amount_minor=-change, idempotency_key=key)


def _credits_reversed(payment: Payment, count: int) -> int:
    """Returns the credits that are not paid for after the first count reversals, rounded up."""
    returned = sum(reversal.amount for reversal in payment.reversals[:count])
    if returned <= 0:
        return 0

    # A refund and a dispute can together exceed the price.
    if returned >= payment.price:
        return payment.credits
    return (payment.credits * returned + payment.price - 1) // payment.price
