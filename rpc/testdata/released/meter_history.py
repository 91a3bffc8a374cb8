"""Reads what a call has paid, and sends its bills, for meter.py. Copy this file with it.

A call's first charge has the call's ID. Each later difference is a charge or a refund with a number.
"""

from __future__ import annotations

import functools
import logging
from typing import TYPE_CHECKING, Any, Awaitable, Callable, NamedTuple, TypeVar

from coffer import AsyncClient, CofferError

if TYPE_CHECKING:
    from coffer.v1.messages import ModelUsage, Reservation, SettleResponse

Response = TypeVar("Response")

# The rejections of a field that the server or its store is too old for, or that is invalid.
NOT_ACCEPTED = {"INVALID_ARGUMENT", "UPGRADE_REQUIRED"}

log = logging.getLogger("meter")


class Refund(NamedTuple):
    charge_id: str
    id: str
    amount: int


async def settle(coffer: AsyncClient, charge_id: str, cost: int, usage: ModelUsage | None) -> SettleResponse:
    return await _send_with(functools.partial(coffer.credits.settle, job_id=charge_id, amount_minor=cost), usage=usage)


async def charge_difference(coffer: AsyncClient, charges: list[Reservation], amount: int, usage: ModelUsage | None) -> None:
    """Bills more for a settled call. The work is delivered, so only the debt cap can stop that."""
    # 80 exceeded the debt cap, and have a case. Under a new ID, the repair of that case would bill them twice.
    stopped = unpaid(charges)
    if stopped:
        await coffer.credits.reclaim(job_id=stopped["order_id"])
        return

    # A call's tokens count once, and all of its credits count for their model.
    stated = stated_usage(charges)
    if stated and not adds_usage(charges, usage):
        usage = {"model": stated["model"]}

    # With the call's attributes, the difference counts against the same limits, and the same grants may pay.
    call = charges[0]
    charge = functools.partial(_charge_with_placeholders, coffer, call["attributes"], job_id=difference_id(call["order_id"], len(charges)),
                               wallet=await _current(coffer, call["budget"]), amount_minor=amount, currency=call["currency"])
    await _send_with(charge, delivered=True, usage=usage)


async def _charge_with_placeholders(coffer: AsyncClient, attributes: dict[str, str], **fields: Any) -> None:
    """Sends a charge, with a placeholder for each attribute that a limit needs and the call lacks, as after an erasure."""
    try:
        await coffer.credits.charge(attributes=attributes, **fields)
    except CofferError as error:
        field, _, name = error.field.partition(".")
        if field != "attributes" or not name or name in attributes:
            raise
        await _charge_with_placeholders(coffer, {**attributes, name: "unknown"}, **fields)


async def _current(coffer: AsyncClient, wallet: str) -> str:
    """Returns the wallet that has this wallet's credits after all merges."""
    successor = (await coffer.credits.get_wallet(wallet=wallet))["wallet"]["merged_into"]
    return await _current(coffer, successor) if successor else wallet


async def _send_with(send: Callable[..., Awaitable[Response]], **optional: Any) -> Response:
    """Sends a bill with optional fields. While Coffer does not accept them, it drops the last one and tries again."""
    fields = {name: value for name, value in optional.items() if value}

    while fields:
        try:
            return await send(**fields)
        except CofferError as error:
            if error.reason not in NOT_ACCEPTED:
                raise
            log.warning("billing without %s: %s", fields.popitem()[0], error)
    return await send()


async def requested_refunds(coffer: AsyncClient, charges: list[Reservation]) -> list[Refund]:
    """Returns the refunds for which any meter has asked for approval. A rejected or expired request can be reopened."""
    refunds: list[Refund] = []

    for charge in _refundable(charges):
        timeline = (await coffer.ledger.explain_order(order_id=charge["order_id"]))["timeline"]
        for approval_id in {event["about_id"] for event in timeline if event["about"] == "approval"}:
            request = (await coffer.approvals.get_approval(approval_id=approval_id))["approval"]
            if request["id"] == _next_refund_id(charge):
                refunds.append(Refund(charge["order_id"], request["id"], request["amount_minor"]))

    return refunds


async def read_charges(coffer: AsyncClient, charge_id: str) -> list[Reservation]:
    """Returns the call's charge, and then those of its differences, including the rejected ones."""
    charges: list[Reservation] = []
    next_id = charge_id

    while True:
        try:
            # Unlike get_job, this returns the attributes.
            found = await coffer.reservations.get_reservation(order_id=next_id, benefit_key="$job")
        except CofferError as error:
            if charges and error.reason == "RESERVATION_NOT_FOUND":
                return charges
            raise

        charges.append(found["attempts"][-1])
        next_id = difference_id(charge_id, len(charges))


def difference_id(charge_id: str, number: int) -> str:
    return f"{charge_id}-final-{number}"


def unpaid(charges: list[Reservation]) -> Reservation | None:
    """Returns the difference that has a case, because it exceeded the debt cap."""
    for charge in charges[1:]:
        is_stopped = any(receipt["rejection"] == "DEBT_CAP" for receipt in charge["receipts"])
        if is_stopped and charge["committed_minor"] == 0:
            return charge
    return None


def stated_usage(charges: list[Reservation]) -> ModelUsage | None:
    """Returns the usage that Coffer has recorded for a call: the one with its tokens, or else one with only its model."""
    usages = [receipt["usage"] for charge in charges for receipt in charge["receipts"] if "usage" in receipt]
    return max(usages, key=_has_tokens) if usages else None


def adds_usage(charges: list[Reservation], usage: ModelUsage | None) -> bool:
    """Reports whether a usage has what Coffer lacks for a call: its tokens, or any usage at all."""
    stated = stated_usage(charges)
    return usage is not None and (stated is None or _has_tokens(usage) and not _has_tokens(stated))


def _has_tokens(usage: ModelUsage) -> bool:
    return any(count for name, count in usage.items() if name != "model")


def revision(charges: list[Reservation]) -> int:
    """Counts a call's charges and voided refunds. While a cost only refunds, a rise shows that another cost was stated."""
    return len(charges) + sum(own_refunds(charge).count(0) for charge in charges)


def _refundable(charges: list[Reservation]) -> list[Reservation]:
    return [charge for charge in charges if charge["committed_minor"] > charge["reversed_minor"]]


def next_refund(charges: list[Reservation], owed: int) -> Refund | None:
    refundable = _refundable(charges)
    if owed >= 0 or not refundable:
        return None

    last = refundable[-1]
    amount = min(-owed, last["committed_minor"] - last["reversed_minor"])
    return Refund(last["order_id"], _next_refund_id(last), amount)


def _next_refund_id(charge: Reservation) -> str:
    return difference_id(charge["order_id"], len(own_refunds(charge)) + 1)


def own_refunds(charge: Reservation) -> list[int]:
    """Returns the meter's refunds of a charge, with 0 for a voided one.

    If support gives back 20 of 90, repeating the 90 must not bill them again.
    """
    refunds: list[int] = []
    before = 0

    for receipt in charge["receipts"]:
        if receipt["rejection"] and not receipt["void"]:
            continue

        after = before if receipt["void"] else receipt["outcome"]["reversed_minor"]
        if receipt["id"] == difference_id(charge["order_id"], len(refunds) + 1):
            refunds.append(after - before)
        before = after

    return refunds
