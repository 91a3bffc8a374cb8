"""Turns a payment provider's webhooks into usage credits, and tops wallets up.

It keeps no state. A webhook only says which payment to look at, and each look repeats the payment's whole history under
the same idempotency keys. So webhooks may repeat, arrive in any order or run concurrently, and a crash loses nothing.
"""

from __future__ import annotations

import json
import logging
import uuid
from typing import Any, NamedTuple, cast

from ._async_client import AsyncClient
from ._blocking import Awaiting, finish
from ._client import Client
from ._error import CofferError
from ._payment import AsyncProvider, AsyncTopUpProvider, Payment, Provider

_MAX_KEY_BYTES = 128
_MAX_REPLACED = 16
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


class _Step(NamedTuple):
    """What one reversal does to its payment's grant."""

    key: str
    reference: str
    refund: bool
    before: int  # the credits that were not paid for before the reversal
    total: int  # those that are not paid for after it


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
        key = _key("top-up", wallet, last.id if last else "")
        await self._apply(await self._provider.buy_top_up(wallet, key))

    async def _apply(self, payment: Payment) -> None:
        if not payment.paid:
            return

        await self._grant_replaced(payment)
        wallet = await self._grant(payment, payment.wallet)
        await self._reverse(payment, {"wallet": wallet, "grant": _grant_name(payment.id)})

    async def _grant_replaced(self, renewal: Payment, later: tuple[str, ...] = ()) -> None:
        """Grants the payments that a renewal replaces, because a late webhook must not start them afterwards."""
        chain = (*later, renewal.id)

        for payment_id in renewal.replaces:
            if payment_id in chain:
                raise ValueError(f"payment {payment_id} replaces itself")

            # The search ends at the first period that is granted, so a renewal does not read all earlier ones.
            if await self._is_used(_grant_name(payment_id), renewal.wallet):
                continue

            replaced = await self._provider.payment(payment_id)
            if replaced.paid:
                await self._grant_replaced(replaced, chain)
                await self._grant(replaced, replaced.wallet)

    async def _grant(self, payment: Payment, wallet: str) -> str:
        """Grants a payment's credits to a wallet, or to the one that it was merged into before, and returns which."""
        try:
            # A duration, unlike a date, is still valid when the webhook is late.
            granted = await self._coffer.credits.grant(
                wallet=wallet, amount_minor=payment.credits, currency=self._unit, expires_in=payment.valid_for, idempotency_key=_grant_name(payment.id),
                price_minor=payment.price - payment.tax, price_currency=payment.currency.upper(),
                replaces=[_grant_name(replaced) for replaced in payment.replaces[:_MAX_REPLACED]],
                carry_up_to_minor=payment.carry_up_to if payment.replaces else 0,
            )
        except CofferError as error:
            is_conflict = error.reason == "IDEMPOTENCY_CONFLICT"
            if is_conflict and "budget" not in error.differing_fields:
                return wallet  # the payment is granted, on the terms of its first webhook

            # A merged wallet is closed, and the key conflicts once its successor has the grant.
            if not is_conflict and error.reason != "BUDGET_ILLEGAL_STATE":
                raise
            successor = (await self._coffer.credits.get_wallet(wallet=wallet))["wallet"]["merged_into"]
            if not successor:
                raise
            return await self._grant(payment, successor)

        if not granted["replayed"] and len(payment.replaces) > _MAX_REPLACED:
            log.warning("payment %s ends only the first %d that it replaces; the others last until they expire", payment.id, _MAX_REPLACED)
        return wallet

    async def _reverse(self, payment: Payment, grant: dict[str, Any]) -> None:
        """Sends one command for each reversal that changes what is paid for."""
        steps = _steps(payment)
        by_hand = 0

        for index, step in enumerate(steps):
            if step.total > step.before and step.refund:
                # Support has voided 200 by hand, and refunds their price. The refund takes nothing more.
                if not await self._is_overtaken(steps[index + 1:], grant["wallet"]):
                    await self._void(grant, step, total_minor=step.total, forgive=True)

            elif step.total > step.before:
                # A dispute of all 1,000 that takes only 999 shows that support has voided 1.
                taken = await self._take_back(grant, step)
                if taken < step.total - step.before:
                    by_hand = max(by_hand, step.total - taken)

            elif step.before > max(step.total, by_hand):
                # The win of that dispute returns 999.
                await self._undo(grant, step, step.before - max(step.total, by_hand))

    async def _is_overtaken(self, later: list[_Step], wallet: str) -> bool:
        """Reports whether a later win has returned credits, which a void to an earlier total would take again."""
        return any([await self._is_used(step.key, wallet) for step in later if step.total < step.before])

    async def _take_back(self, grant: dict[str, Any], step: _Step) -> int:
        """Voids the credits of a dispute, spent or not, and returns how many they were."""
        due = step.total - step.before
        taken = await self._void(grant, step, total_minor=step.total)

        # The key belongs to a void that stated an amount. Only its replay tells what it took.
        if taken is None:
            taken = await self._void(grant, step, amount_minor=due, up_to=True, into_debt=True)
        return due if taken is None else taken

    async def _void(self, grant: dict[str, Any], step: _Step, **terms: Any) -> int | None:
        """Returns the credits that a void has taken, or None if it is done on other terms."""
        try:
            void = await self._coffer.credits.void_grant(**grant, **terms, idempotency_key=step.key, correlation_id=step.reference)
            return void["removed_minor"] + void["expired_minor"]
        except CofferError as error:
            if error.reason != "IDEMPOTENCY_CONFLICT":
                raise
            return None

    async def _undo(self, grant: dict[str, Any], step: _Step, amount: int) -> None:
        try:
            await self._coffer.credits.undo_void(
                **grant, amount_minor=amount, up_to=True, forgive=step.refund, into_debt=not step.refund,
                idempotency_key=step.key, correlation_id=step.reference,
            )
        except CofferError as error:
            if error.reason != "IDEMPOTENCY_CONFLICT":
                raise

    async def _is_used(self, key: str, wallet: str) -> bool:
        """Reports whether a command has used a key. No payment is a free grant, so the preview of one conflicts."""
        probe: Any = {"wallet": wallet, "amount_minor": 1, "currency": self._unit, "free": True, "idempotency_key": key}
        error = (await self._coffer.reservations.preview(grant=probe)).get("result", {}).get("error")
        return error is not None and error["detail"]["reason"] == "IDEMPOTENCY_CONFLICT"


def _steps(payment: Payment) -> list[_Step]:
    steps: list[_Step] = []
    returned = 0

    for count, reversal in enumerate(payment.reversals, 1):
        uses_of_id = sum(earlier.id == reversal.id for earlier in payment.reversals[:count])
        key = f"reversal/{_key(payment.id, reversal.id, uses_of_id)}"
        reference = reversal.id.encode()[:_MAX_KEY_BYTES].decode(errors="ignore")

        before = _credits_reversed(payment, returned)
        returned += reversal.amount
        steps.append(_Step(key, reference, reversal.refund, before, _credits_reversed(payment, returned)))

    return steps


def _credits_reversed(payment: Payment, returned: int) -> int:
    """Returns the credits that are not paid for once some money has gone back, rounded up: 0.01 of 20.00 is 1 of 1,000."""
    if returned <= 0:
        return 0

    # A refund and a dispute can together exceed the price.
    if returned >= payment.price:
        return payment.credits
    return (payment.credits * returned + payment.price - 1) // payment.price


def _grant_name(payment_id: str) -> str:
    name = f"payment/{payment_id}"
    return name if len(name.encode()) <= _MAX_KEY_BYTES else f"payment/{_key(payment_id)}"


def _key(*parts: str | int) -> str:
    """Returns 36 characters that stand for the parts. Stored grants and voids have these keys, so they must never change."""
    return str(uuid.uuid5(uuid.NAMESPACE_OID, json.dumps(parts)))
