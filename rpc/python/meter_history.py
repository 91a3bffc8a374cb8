"""Reads what a call has paid, for meter.py. Copy this file with it.

A call's first charge has the call's ID. Each later difference is a charge or a refund with a number.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from coffer import AsyncClient, CofferError

if TYPE_CHECKING:
    from coffer.v1.messages import ModelUsage, Reservation


class Refund(NamedTuple):
    charge_id: str
    id: str
    amount: int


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
    """Returns the usage that Coffer has recorded for a call, if any."""
    return next((receipt["usage"] for charge in charges for receipt in charge["receipts"] if "usage" in receipt), None)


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
