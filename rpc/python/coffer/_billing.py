"""Turns a payment provider's webhooks into usage credits, and tops wallets up.

It keeps no state. A webhook only says which payment to look at, and SyncPayment applies what Coffer has missed of it. So
webhooks may repeat, arrive in any order or run concurrently, and a crash loses nothing.
"""

from __future__ import annotations

import json
import logging
import uuid
from typing import cast

from ._async_client import AsyncClient
from ._blocking import Awaiting, finish
from ._client import Client
from ._payment import AsyncProvider, AsyncTopUpProvider, Payment, Provider

_DAILY_TOP_UPS = 3
_TOP_UP_METHODS = ("last_top_up", "top_ups_today", "has_reversal", "buy_top_up")

log: logging.Logger = logging.getLogger("coffer.billing")


class Billing:
    """Keeps wallets in step with their payments. If a method raises, fail the webhook, so that it is sent again."""

    def __init__(self, coffer: Client, provider: Provider, *, unit: str, daily_top_ups: int = _DAILY_TOP_UPS) -> None:
        """unit is that of your wallets. daily_top_ups bounds each wallet, so that a runaway client cannot drain a card."""
        if isinstance(coffer, AsyncClient):
            raise TypeError("Billing takes a Client: use AsyncBilling with an AsyncClient")
        self._billing = AsyncBilling(cast(AsyncClient, Awaiting(coffer)), cast(AsyncProvider, provider), unit=unit, daily_top_ups=daily_top_ups)

    def sync(self, payment_id: str) -> None:
        """Call this for every webhook about a payment, its refunds or its disputes.

        It raises APPROVAL_REQUIRED while a grant or void waits, and the payment's later steps wait too. It also raises
        for a new payment to a wallet that was closed without a merge: refund that payment, and cancel the subscription.
        """
        finish(self._billing.sync(payment_id))

    def top_up(self, wallet: str) -> None:
        """Buys a pack if the wallet has top_up_due. Call this for every alert.

        It needs a TopUpProvider. A frozen wallet gets no top-up, and a wallet that a void or an expiry has left low gets
        none until it is used again. To resume after a declined top-up, have the customer pay one, and return that from
        last_top_up.
        """
        finish(self._billing.top_up(wallet))


class AsyncBilling:
    """A Billing for asyncio."""

    def __init__(self, coffer: AsyncClient, provider: AsyncProvider, *, unit: str, daily_top_ups: int = _DAILY_TOP_UPS) -> None:
        """See Billing."""
        if isinstance(coffer, Client):
            raise TypeError("AsyncBilling takes an AsyncClient: use Billing with a Client")

        self._coffer = coffer
        self._provider = cast(AsyncTopUpProvider, Awaiting(provider))
        self._unit = unit
        self._daily_top_ups = daily_top_ups

    async def sync(self, payment_id: str) -> None:
        """See Billing.sync."""
        await self._apply(await self._provider.payment(payment_id))

    async def top_up(self, wallet: str) -> None:
        """See Billing.top_up."""
        missing = [name for name in _TOP_UP_METHODS if not hasattr(self._provider, name)]
        if missing:
            raise TypeError(f"top-ups need these methods of the provider's adapter: {', '.join(missing)}")

        last = await self._provider.last_top_up(wallet)
        if last is not None:
            # A purchase that is pending may still arrive, and one that was declined is not to be repeated.
            if not last.paid:
                return
            await self._apply(last)  # its webhook may be late, and the balance must include it

        if await self._provider.has_reversal(wallet):
            return
        if not (await self._coffer.credits.get_wallet(wallet=wallet))["wallet"]["top_up_due"]:
            return
        if await self._provider.top_ups_today(wallet) >= self._daily_top_ups:
            return

        # Whoever has seen the same last top-up sends the same key, so concurrent calls buy once.
        key = _top_up_key(wallet, last.id if last else "")
        await self._apply(await self._provider.buy_top_up(wallet, key))

    async def _apply(self, payment: Payment) -> None:
        response = await self._coffer.credits.sync_payment(
            payment_id=payment.id,
            wallet=payment.wallet,
            amount_minor=payment.credits,
            currency=self._unit,
            price_minor=payment.price,
            price_currency=payment.currency.upper(),
            tax_minor=payment.tax,
            paid=payment.paid,
            invoiced=payment.invoiced,
            reversals=[{"id": r.id, "amount_minor": r.amount, "refund": r.refund} for r in payment.reversals],
            valid_for=payment.valid_for,
            start_time=payment.start_time,
            months=payment.months,
            replaces=list(payment.replaces),
            carry_up_to_minor=payment.carry_up_to,
        )
        if response["warning"]:
            log.warning("payment %s: %s", payment.id, response["warning"])


def _top_up_key(wallet: str, last_id: str) -> str:
    """Returns 36 characters. Providers remember them, and the TypeScript client sends the same, so they must never change."""
    return str(uuid.uuid5(uuid.NAMESPACE_OID, json.dumps(["top-up", wallet, last_id])))
