"""Meters streamed model calls against prepaid wallets. Copy this file into your service.

Each call is held in Coffer before it starts. What it owes is written to a SQLite file as it runs, and a background task
settles it from there. So neither a cancelled request, nor an outage of Coffer, nor a crash of the process loses a charge.
"""

from __future__ import annotations

import asyncio
import contextlib
import functools
import logging
import sqlite3
import time
import uuid
from typing import TYPE_CHECKING, AsyncIterator, NamedTuple

from coffer import AsyncClient, CofferError

if TYPE_CHECKING:
    from coffer.v1.messages import Reservation

CURRENCY = "CREDIT"  # the unit of your wallets
HOLD_TTL = "15m"  # longer than your longest call
RETRY_SECONDS = 30
MAX_RETRY_SECONDS = 24 * 3600
BATCH = 50  # concurrent settlements

# The rejections of a settlement that may concern only what it takes beyond its hold.
TOO_MUCH = {"DEBT_CAP", "INSUFFICIENT_BUDGET", "LIMIT_REACHED", "OVER_COMMIT"}
NOT_APPROVED = {"APPROVAL_REQUIRED", "APPROVAL_REJECTED"}

log = logging.getLogger(__name__)


class _Refund(NamedTuple):
    charge_id: str
    id: str
    amount: int


class Meter:
    """Holds and settles the charges of one process. Give each process its own file, on a disk that outlives it."""

    def __init__(self, coffer: AsyncClient, path: str) -> None:
        self._credits = coffer.credits
        self._reservations = coffer.reservations
        self._ledger = coffer.ledger
        self._approvals = coffer.approvals
        self._db = sqlite3.connect(path, isolation_level=None, timeout=0)

        # A second process would settle the calls that this one is still running, so it must fail to open the file.
        self._db.execute("PRAGMA locking_mode = EXCLUSIVE")
        self._db.execute("PRAGMA journal_mode = WAL")
        # Writes survive a crash of the process. FULL also survives a power loss, but waits for the disk each time.
        self._db.execute("PRAGMA synchronous = NORMAL")

        # due is the time of the next try to settle, or NULL while the call runs.
        self._db.execute("CREATE TABLE IF NOT EXISTS charges (id TEXT PRIMARY KEY, cost INTEGER NOT NULL, due REAL)")
        self._db.execute("CREATE INDEX IF NOT EXISTS by_due ON charges (due)")
        self._db.execute("CREATE TABLE IF NOT EXISTS overruns (id TEXT PRIMARY KEY, wallet TEXT NOT NULL, cost INTEGER NOT NULL)")
        self._db.execute("UPDATE charges SET due = 0")  # the calls of the previous process have ended

        # owed is the final cost, less what the call is known to have paid. pause is the wait after the next rejection.
        # asked is the call's _revision when a refund began to wait for approval.
        self._db.execute("""CREATE TABLE IF NOT EXISTS finals
                            (id TEXT PRIMARY KEY, cost INTEGER NOT NULL, owed INTEGER NOT NULL, due REAL, pause REAL, asked INTEGER)""")
        self._db.execute("CREATE INDEX IF NOT EXISTS finals_by_due ON finals (due)")
        self._db.execute("CREATE TEMP VIEW counts AS SELECT * FROM charges WHERE id NOT IN (SELECT id FROM finals)")
        self._db.execute("CREATE TEMP VIEW open_overruns AS SELECT rowid AS position, * FROM overruns WHERE id NOT IN (SELECT id FROM finals)")

    @contextlib.asynccontextmanager
    async def charge(self, wallet: str, at_most: int, attributes: dict[str, str] | None = None) -> AsyncIterator[str]:
        """Holds the most that a call can cost, and yields the charge's ID. Raises CofferError if the call must not start.

        If you bill the prompt, include it in at_most, and add it once the provider has accepted the request. Do not
        await a settlement of your own in a finally block: a second cancellation or an outage would lose it.
        """
        # The ID is never the caller's: repeating one would replay its hold, and the second call would be free.
        charge_id = str(uuid.uuid4())
        self._db.execute("INSERT INTO charges VALUES (?, 0, NULL)", [charge_id])

        try:
            await self._hold(charge_id, wallet, at_most, attributes)
            yield charge_id
        finally:
            # Nothing is awaited here, so no cancellation can interrupt it. It also covers a hold that got no response.
            self._db.execute("UPDATE charges SET due = 0 WHERE id = ?", [charge_id])

    def add(self, charge_id: str, cost: int) -> None:
        """Adds to the cost of a running call. Do so before you pass its output on."""
        _check_cost(cost)

        updated = self._db.execute("UPDATE charges SET cost = cost + ? WHERE id = ? AND due IS NULL", [cost, charge_id])
        if not updated.rowcount:
            raise ValueError(f"charge {charge_id} is not running")

    def set_final_cost(self, charge_id: str, cost: int) -> None:
        """States what a call cost in all, which replaces its count. Any process may do so, at any time and repeatedly.

        If the call is settled, the meter charges or refunds the difference. Of two different final costs, the last to
        reach Coffer stands, and voids a refund of the other that awaits approval. So to write off a rejected
        difference, state what the call has paid.
        """
        _check_cost(cost)
        self._db.execute("INSERT OR REPLACE INTO finals VALUES (?, ?, ?, 0, ?, NULL)", [charge_id, cost, cost, RETRY_SECONDS])

    def succeeded_late(self, charge_id: str, cost: int) -> None:
        """Bills a call that you gave up on before it had cost anything. It is safe to repeat. Prefer set_final_cost."""
        _check_cost(cost)
        self._db.execute("INSERT INTO charges VALUES (?, ?, 0) ON CONFLICT (id) DO UPDATE SET cost = excluded.cost WHERE cost = 0", [charge_id, cost])

    async def run(self) -> None:
        """Settles charges until it is cancelled. Run it as a task for the life of the process."""
        while True:
            try:
                await self.flush()
            except sqlite3.Error:
                log.exception("cannot read or update the unsettled charges")
            await asyncio.sleep(0.1)

    async def flush(self) -> None:
        """Tries once to settle each charge that is due."""
        due_counts = "SELECT id, cost FROM counts WHERE due <= ? ORDER BY due LIMIT ?"
        due_finals = "SELECT id, cost FROM finals WHERE due <= ? AND id NOT IN (SELECT id FROM charges WHERE due IS NULL) ORDER BY due LIMIT ?"

        # One flush at a time, so that an earlier cost cannot overtake the one that has replaced it.
        async with self._flushing:
            now = time.time()
            while True:
                counts = self._db.execute(due_counts, [now, BATCH]).fetchall()
                await asyncio.gather(*(self._finish(charge_id, cost) for charge_id, cost in counts))

                finals = self._db.execute(due_finals, [now, BATCH]).fetchall()
                await asyncio.gather(*(self._finish_final(charge_id, cost) for charge_id, cost in finals))

                if not counts and not finals:
                    return

    def unsettled(self) -> dict[str, int]:
        """Returns what the calls that have ended still owe, including overruns, by charge ID.

        A final cost is listed in full until the meter has read its call, and then as the difference. A refund is negative.
        """
        owed = """SELECT id, cost FROM counts WHERE due IS NOT NULL AND cost > 0
                  UNION ALL SELECT id, cost FROM open_overruns
                  UNION ALL SELECT id, owed FROM finals"""
        return dict(self._db.execute(f"SELECT id, SUM(cost) FROM ({owed}) GROUP BY id"))

    def overruns(self) -> list[tuple[str, str, int]]:
        """Returns the charge ID, wallet and amount of each cost beyond a hold that Coffer has rejected.

        The meter does not retry an overrun. Bill it by stating the call's final cost here, or write it off with
        close_overrun. The meter cannot see a charge under an ID of your own, so a final cost would bill that again.
        """
        return self._db.execute("SELECT id, wallet, cost FROM open_overruns ORDER BY position").fetchall()

    def close_overrun(self, charge_id: str) -> None:
        """Forgets an overrun that you have billed or written off."""
        self._db.execute("DELETE FROM overruns WHERE id = ?", [charge_id])

    def close(self) -> None:
        """Closes the file. The next process settles what is left in it."""
        self._db.close()

    @functools.cached_property
    def _flushing(self) -> asyncio.Lock:
        return asyncio.Lock()  # before Python 3.10, a lock must be created in its event loop

    async def _hold(self, charge_id: str, wallet: str, at_most: int, attributes: dict[str, str] | None) -> None:
        try:
            await self._credits.hold(job_id=charge_id, wallet=wallet, amount_minor=at_most, currency=CURRENCY, ttl=HOLD_TTL, attributes=attributes)
        except CofferError as error:
            # Releases are never throttled, so 1,000 refused holds must not become 1,000 releases of nothing.
            nothing_held = error.reason == "OVERLOADED" and not error.unknown
            if nothing_held:
                self._db.execute("DELETE FROM charges WHERE id = ?", [charge_id])
            raise

    async def _finish(self, charge_id: str, cost: int) -> None:
        try:
            await self._send(charge_id, cost)
        except CofferError as error:
            log.warning("charge %s of %d failed: %s", charge_id, cost, error)

            already_settled = error.reason == "IDEMPOTENCY_CONFLICT"
            if not already_settled:
                self._db.execute("UPDATE charges SET due = ? WHERE id = ?", [time.time() + RETRY_SECONDS, charge_id])
                return

        # If the cost has changed, by a late success or an overrun, the new one is still to be settled.
        self._db.execute("DELETE FROM charges WHERE id = ? AND cost = ?", [charge_id, cost])

    async def _send(self, charge_id: str, cost: int) -> None:
        if cost > 0:
            await self._settle(charge_id, cost)
            return

        # Settling at 0 would be final. After a release, a late success can still be billed.
        with contextlib.suppress(CofferError):  # the hold was rejected, or it will expire
            await self._credits.release_hold(job_id=charge_id)

    async def _settle(self, charge_id: str, cost: int) -> None:
        """Settles the cost, or lowers it to the hold: while it waited for room, the hold would expire and pay nothing."""
        try:
            await self._credits.settle(job_id=charge_id, amount_minor=cost)
        except CofferError as error:
            if error.unanswered or error.reason not in TOO_MUCH:
                raise

            hold = (await self._credits.get_job(job_id=charge_id))["attempts"][0]
            overrun = cost - hold["amount_minor"]
            if overrun <= 0:
                raise

            log.warning("charge %s owes %d beyond its hold: %s", charge_id, overrun, error)
            with self._db:
                self._db.execute("BEGIN")
                self._db.execute("INSERT OR REPLACE INTO overruns VALUES (?, ?, ?)", [charge_id, hold["wallet"], overrun])
                self._db.execute("UPDATE charges SET cost = ? WHERE id = ?", [hold["amount_minor"], charge_id])

    async def _finish_final(self, charge_id: str, cost: int) -> None:
        try:
            done = await self._settle_final(charge_id, cost)
            while not done:
                done = await self._correct(charge_id, cost)
        except CofferError as error:
            log.warning("the final cost %d of charge %s failed: %s", cost, charge_id, error)

            # Coffer stores each rejected charge, so an empty wallet is tried less and less often.
            growth = 1 if error.unanswered else 2
            postpone = "UPDATE finals SET due = ? + pause, pause = MIN(pause * ?, ?) WHERE id = ? AND cost = ?"
            self._db.execute(postpone, [time.time(), growth, MAX_RETRY_SECONDS, charge_id, cost])
            return

        # The final cost goes last, so that a crash cannot revive what it has replaced.
        self._db.execute("DELETE FROM charges WHERE id = ?", [charge_id])
        self.close_overrun(charge_id)
        self._db.execute("DELETE FROM finals WHERE id = ? AND cost = ?", [charge_id, cost])

    async def _settle_final(self, charge_id: str, cost: int) -> bool:
        """Settles the call, even at 0, so that no count can be billed later. Returns False if a difference may be left."""
        try:
            settled = await self._credits.settle(job_id=charge_id, amount_minor=cost)
            return not settled["outcome"]["replayed"]
        except CofferError as error:
            if error.reason == "IDEMPOTENCY_CONFLICT":
                return False
            if error.reason == "RESERVATION_NOT_FOUND" and cost == 0:
                return True
            if error.unanswered:
                raise

            call = (await self._credits.get_job(job_id=charge_id))["attempts"][0]
            if call["charged_minor"] > 0:  # as by the repair of a case
                return False
            if error.reason not in TOO_MUCH or cost <= call["amount_minor"]:
                raise

        # A cost of 130 does not fit, so the 100 that were held pay now, and 30 are the difference.
        await self._settle_final(charge_id, call["amount_minor"])
        return False

    async def _correct(self, charge_id: str, cost: int) -> bool:
        """Makes one charge, refund or void towards the final cost of a settled call. Returns True if none is needed.

        Each ID is numbered by what was read. So two processes that both find 80 missing send one command, which applies once.
        """
        charges = await self._read_charges(charge_id)
        paid = sum(charge["committed_minor"] - sum(_own_refunds(charge)) for charge in charges)
        owed = cost - paid
        self._db.execute("UPDATE finals SET owed = ? WHERE id = ? AND cost = ?", [owed, charge_id, cost])

        # Waiting for approval must not make a cost the last one. It ends with the refund, or once another cost has acted.
        (asked,) = self._db.execute("SELECT asked FROM finals WHERE id = ?", [charge_id]).fetchone()
        if asked is not None and (owed >= 0 or asked != _revision(charges)):
            return True

        # 50 were paid, and a refund of 30 awaits approval. If the cost is 50 after all, nobody may approve that any more.
        refund = _next_refund(charges, owed)
        for requested in await self._requested_refunds(charges):
            if requested != refund:
                self._db.execute("UPDATE finals SET asked = NULL WHERE id = ?", [charge_id])
                await self._reservations.resolve(order_id=requested.charge_id, benefit_key="$job", operation="OPERATION_REFUND", id=requested.id)
                return False

        if owed > 0:
            # With the call's attributes, the difference counts against the same limits, and the same grants may pay.
            call = charges[0]
            next_id = _difference_id(charge_id, len(charges))
            await self._credits.charge(job_id=next_id, wallet=call["budget"], amount_minor=owed, currency=call["currency"], attributes=call["attributes"])
            return False

        if refund is None:
            return True

        try:
            await self._credits.refund(job_id=refund.charge_id, amount_minor=refund.amount, refund_id=refund.id)
        except CofferError as error:
            if error.reason in NOT_APPROVED:
                self._db.execute("UPDATE finals SET asked = ? WHERE id = ? AND cost = ?", [_revision(charges), charge_id, cost])
            raise
        return False

    async def _requested_refunds(self, charges: list[Reservation]) -> list[_Refund]:
        """Returns the refunds for which any meter has asked for approval. A rejected or expired request can be reopened."""
        refunds: list[_Refund] = []

        for charge in _refundable(charges):
            timeline = (await self._ledger.explain_order(order_id=charge["order_id"]))["timeline"]
            for approval_id in {event["about_id"] for event in timeline if event["about"] == "approval"}:
                request = (await self._approvals.get_approval(approval_id=approval_id))["approval"]
                if request["id"] == _next_refund_id(charge):
                    refunds.append(_Refund(charge["order_id"], request["id"], request["amount_minor"]))

        return refunds

    async def _read_charges(self, charge_id: str) -> list[Reservation]:
        """Returns the call's charge, and then those of its differences, including the rejected ones."""
        charges: list[Reservation] = []
        next_id = charge_id

        while True:
            try:
                # Unlike get_job, this returns the attributes.
                found = await self._reservations.get_reservation(order_id=next_id, benefit_key="$job")
            except CofferError as error:
                if charges and error.reason == "RESERVATION_NOT_FOUND":
                    return charges
                raise

            charges.append(found["attempts"][-1])
            next_id = _difference_id(charge_id, len(charges))


def _difference_id(charge_id: str, number: int) -> str:
    return f"{charge_id}-final-{number}"


def _revision(charges: list[Reservation]) -> int:
    """Counts a call's charges and voided refunds. While a cost only refunds, a rise shows that another cost was stated."""
    return len(charges) + sum(_own_refunds(charge).count(0) for charge in charges)


def _refundable(charges: list[Reservation]) -> list[Reservation]:
    return [charge for charge in charges if charge["committed_minor"] > charge["reversed_minor"]]


def _next_refund(charges: list[Reservation], owed: int) -> _Refund | None:
    refundable = _refundable(charges)
    if owed >= 0 or not refundable:
        return None

    last = refundable[-1]
    amount = min(-owed, last["committed_minor"] - last["reversed_minor"])
    return _Refund(last["order_id"], _next_refund_id(last), amount)


def _next_refund_id(charge: Reservation) -> str:
    return _difference_id(charge["order_id"], len(_own_refunds(charge)) + 1)


def _own_refunds(charge: Reservation) -> list[int]:
    """Returns the meter's refunds of a charge, with 0 for a voided one.

    If support gives back 20 of 90, repeating the 90 must not bill them again.
    """
    refunds: list[int] = []
    before = 0

    for receipt in charge["receipts"]:
        if receipt["rejection"] and not receipt["void"]:
            continue

        after = before if receipt["void"] else receipt["outcome"]["reversed_minor"]
        if receipt["id"] == _difference_id(charge["order_id"], len(refunds) + 1):
            refunds.append(after - before)
        before = after

    return refunds


def _check_cost(cost: int) -> None:
    if not isinstance(cost, int) or cost < 0:
        raise ValueError(f"cost is {cost!r} (allowed: an int from 0, in minor units)")
