"""The requests that state a call's totals. Coffer decides which total stands, so each is safe to repeat, from any process."""

from __future__ import annotations

import time
import uuid
from typing import Any

from ._async_client import AsyncClient
from ._bills import Bill
from ._error import CofferError
from ._usage import has_tokens, log

_REPORT_SECONDS = 10.0
_RETRY_SECONDS = 1.0


async def send_bill(coffer: AsyncClient, unit: str, charge_id: str, bill: Bill) -> None:
    """Returns once Coffer has an ended or a final total. Raises CofferError if the total must be sent again."""
    if not (bill.cost or bill.final or bill.unheld or has_tokens(bill.usage)):
        await _release(coffer, charge_id)
        return

    request: dict[str, Any] = {"stage": "CHARGE_STAGE_FINAL" if bill.final else "CHARGE_STAGE_ENDED", "usage": bill.usage or None}
    if bill.unheld:
        request.update(bill.unheld, currency=unit)

    try:
        await coffer.credits.settle(job_id=charge_id, amount_minor=bill.cost, **request)
    except CofferError as error:
        # Beyond the debt cap, Coffer has recorded the cost for a case. After a rejected approval, a person has decided.
        is_decided = error.reason in ("DEBT_CAP", "APPROVAL_REJECTED")
        is_written_off = bill.cost == 0 and error.reason in ("RESERVATION_NOT_FOUND", "GONE")
        if not (is_decided or is_written_off):
            raise
        log.warning("charge %s of %d is not sent again: %s", charge_id, bill.cost, error)


async def _release(coffer: AsyncClient, charge_id: str) -> None:
    try:
        await coffer.credits.release_hold(job_id=charge_id)
    except CofferError as error:
        if error.unanswered:  # after a rejection, the hold has ended already, or it will expire
            raise


class Hold:
    """The hold of a running call. Its running totals keep it alive, and are billed if the process dies."""

    def __init__(self, charge_id: str, ttl: float, start: float) -> None:
        self._charge_id = charge_id
        self._ttl = ttl
        self._start = start
        self._expiry = start + ttl
        self._interval = min(_REPORT_SECONDS, ttl / 3)
        #: When the next running total is due.
        self.due: float = start + self._interval

    async def report(self, coffer: AsyncClient, count: Bill) -> None:
        """Sends a running total. One that fails needs no repeat, because the next one replaces it."""
        self.due = time.monotonic() + self._interval
        try:
            await coffer.credits.settle(job_id=self._charge_id, amount_minor=count.cost, usage=count.usage or None, stage="CHARGE_STAGE_RUNNING")
        except CofferError as error:
            if error.unanswered:
                self.due = min(self.due, time.monotonic() + _RETRY_SECONDS)
            if error.reason != "UPGRADE_REQUIRED":
                raise
            await self._extend(coffer)

    async def _extend(self, coffer: AsyncClient) -> None:
        """Keeps the hold alive in a store that records no running totals. A hold has few extensions, so each doubles its age."""
        now = time.monotonic()
        if self._expiry - now >= self._ttl / 2:
            return

        ttl = max(self._ttl, now - self._start)
        await coffer.reservations.extend(order_id=self._charge_id, benefit_key="$job", ttl=f"{ttl:.3f}s", operation_id=str(uuid.uuid4()))
        self._expiry = now + ttl
