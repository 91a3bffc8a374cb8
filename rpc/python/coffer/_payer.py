"""Sends a call's bill to Coffer. Each step is safe to repeat, also from another process."""

from __future__ import annotations

import functools
from typing import Any, Awaitable, Callable, TypeVar

from ._async_client import AsyncClient
from ._bills import Bill, Unheld
from ._error import CofferError
from ._usage import has_tokens, log, model_of
from .v1.messages import ModelUsage, Reservation

_Response = TypeVar("_Response")

_SETTLED = {"RESERVATION_STATE_COMMITTED", "RESERVATION_STATE_PARTLY_REVERSED", "RESERVATION_STATE_REVERSED"}


class Payer:
    def __init__(self, coffer: AsyncClient, unit: str) -> None:
        self._coffer = coffer
        self._unit = unit

    async def pay(self, charge_id: str, bill: Bill) -> None:
        """Returns once Coffer has the bill. Raises CofferError if the bill must be sent again."""
        try:
            await self._pay(charge_id, bill)
        except CofferError as error:
            # Beyond the debt cap, Coffer has recorded the cost for a case. After a rejected approval, a person has decided.
            if error.reason not in ("DEBT_CAP", "APPROVAL_REJECTED"):
                raise
            log.warning("charge %s of %d is left to Coffer: %s", charge_id, bill.cost, error)

    async def _pay(self, charge_id: str, bill: Bill) -> None:
        if bill.unheld:
            is_new = await self._deliver(charge_id, bill.unheld, bill.cost, bill.usage)
        elif bill.cost > 0 or bill.final or has_tokens(bill.usage):
            is_new = await self._settle(charge_id, bill)
        else:
            # Settling at 0 would use up the call's settlement. After a release, a late success can still have it.
            await self._release(charge_id)
            return

        if bill.final and not is_new:
            await self._correct(charge_id, bill)

    async def _release(self, charge_id: str) -> None:
        try:
            await self._coffer.credits.release_hold(job_id=charge_id)
        except CofferError as error:
            if error.unanswered:  # after a rejection, the hold has ended already, or it will expire
                raise

    async def _settle(self, charge_id: str, bill: Bill) -> bool:
        """Settles a hold. Returns False if the call was billed before."""
        settle = functools.partial(self._coffer.credits.settle, job_id=charge_id, amount_minor=bill.cost)
        try:
            return not (await _with_usage(settle, bill.usage))["outcome"]["replayed"]
        except CofferError as error:
            if error.unanswered or error.reason == "DEBT_CAP":
                raise
            if error.reason in ("RESERVATION_NOT_FOUND", "GONE") and bill.cost == 0:
                return True

            # Another cost came first, the repair of a case has billed the call, or the call had no hold.
            if not await self._read_billed(charge_id):
                raise
            return False

    async def _deliver(self, charge_id: str, call: Unheld, cost: int, usage: ModelUsage) -> bool:
        """Bills work that has no hold. Returns False if it was billed before."""
        # A merge or an erasure changes the request, so only a read tells whether it was sent.
        earlier = await self._read(charge_id)
        if earlier and _is_billed(earlier):
            return False

        charge = functools.partial(
            self._charge, call["attributes"], job_id=charge_id, attempt=earlier["attempt"] + 1 if earlier else 1,
            wallet=await self._current(call["wallet"]), amount_minor=cost, currency=self._unit, delivered=True)
        await _with_usage(charge, usage)
        return True

    async def _charge(self, attributes: dict[str, str], **fields: Any) -> None:
        """Sends a charge, with a placeholder for each attribute that a limit needs and the call lacks, as after an erasure."""
        try:
            await self._coffer.credits.charge(attributes=attributes, **fields)
        except CofferError as error:
            field, _, name = error.field.partition(".")
            if field != "attributes" or not name or name in attributes:
                raise
            await self._charge({**attributes, name: "unknown"}, **fields)

    async def _correct(self, charge_id: str, bill: Bill) -> None:
        """Charges or refunds the difference between a billed call and its final cost, once.

        A call has paid 50, and its final cost is 90. Each process that learns this sends 40 under the same ID.
        """
        call = await self._read_billed(charge_id)
        if not call:
            return

        correction_id = f"{charge_id}-final-1"
        difference = bill.cost - _billed(call)
        increase = await self._read_billed(correction_id)
        decrease = await self._requested_refund(call, correction_id)

        corrected_by = (_billed(increase) if increase else 0) - decrease
        if (increase or decrease) and corrected_by != difference:
            log.warning("charge %s is corrected to %d, and is not corrected again to %d", charge_id, _billed(call) + corrected_by, bill.cost)
            return

        # Support has given back 20 of 90. A final cost of 10 can return only the other 70.
        refund = decrease or min(-difference, _billed(call) - call["reversed_minor"])
        if refund > 0:
            await self._coffer.credits.refund(job_id=charge_id, amount_minor=refund, refund_id=correction_id)

        # A call's tokens count once, and all of its credits count for their model.
        stated = [receipt["usage"] for receipt in call["receipts"] if "usage" in receipt]
        adds_tokens = has_tokens(bill.usage) and not any(map(has_tokens, stated))
        model = model_of(stated[0]) if stated else model_of(bill.usage)
        usage: ModelUsage = model.copy()
        if adds_tokens:
            usage.update(bill.usage)

        if not increase and (difference > 0 or adds_tokens):
            # With the call's attributes, the difference counts in the same limits, and the same grants may pay.
            await self._deliver(correction_id, {"wallet": call["budget"], "attributes": call["attributes"]}, max(difference, 0), usage)

    async def _requested_refund(self, call: Reservation, refund_id: str) -> int:
        """Returns the amount of a refund that is made or was sent for approval, or else 0."""
        for receipt in call["receipts"]:
            if receipt["id"] == refund_id and not receipt["rejection"] and not receipt["void"]:
                return receipt["outcome"]["amount_minor"]

        timeline = (await self._coffer.ledger.explain_order(order_id=call["order_id"]))["timeline"]
        for approval_id in {event["about_id"] for event in timeline if event["about"] == "approval"}:
            request = (await self._coffer.approvals.get_approval(approval_id=approval_id))["approval"]
            if request["id"] == refund_id:
                return request["amount_minor"]
        return 0

    async def _current(self, wallet: str) -> str:
        """Returns the wallet that has this wallet's credits after all merges."""
        successor = (await self._coffer.credits.get_wallet(wallet=wallet))["wallet"]["merged_into"]
        return await self._current(successor) if successor else wallet

    async def _read(self, charge_id: str) -> Reservation | None:
        try:
            # Unlike get_job, this returns the attributes.
            return (await self._coffer.reservations.get_reservation(order_id=charge_id, benefit_key="$job"))["attempts"][-1]
        except CofferError as error:
            if error.reason != "RESERVATION_NOT_FOUND":
                raise
            return None

    async def _read_billed(self, charge_id: str) -> Reservation | None:
        call = await self._read(charge_id)
        return call if call and _is_billed(call) else None


def _has_case(call: Reservation) -> bool:
    """Reports whether a delivered charge has exceeded the debt cap, and is still unpaid."""
    is_capped = any(receipt["operation"] == "OPERATION_CHARGE" and receipt["rejection"] == "DEBT_CAP" for receipt in call["receipts"])
    return is_capped and call["state"] not in _SETTLED


def _is_billed(call: Reservation) -> bool:
    return call["state"] in _SETTLED or _has_case(call)


def _billed(call: Reservation) -> int:
    """Returns what a call has paid before refunds, or what its case will collect."""
    return call["amount_minor"] if _has_case(call) else call["committed_minor"]


async def _with_usage(send: Callable[..., Awaitable[_Response]], usage: ModelUsage) -> _Response:
    """Sends a bill with its usage, or without it if Coffer rejects the usage."""
    if usage:
        try:
            return await send(usage=usage)
        except CofferError as error:
            if error.reason != "INVALID_ARGUMENT":
                raise
            log.warning("billing without usage: %s", error)
    return await send()
