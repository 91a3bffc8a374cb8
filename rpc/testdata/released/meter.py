"""Meters streamed model calls against prepaid wallets. Copy this file and meter_history.py into your service.

Each call is held in Coffer before it starts. What it owes is written to a SQLite file as it runs, and a background task
settles it from there. So neither a cancelled request, nor an outage of Coffer, nor a crash of the process loses a charge.

Below store format 9, the meter bills without tokens, and a difference needs room like any new charge.
"""

from __future__ import annotations

import asyncio
import contextlib
import functools
import json
import logging
import sqlite3
import time
import uuid
from datetime import timedelta
from typing import TYPE_CHECKING, AsyncIterator

import meter_history as history
from coffer import AsyncClient, CofferError

if TYPE_CHECKING:
    from coffer.v1.messages import ModelUsage

CURRENCY = "CREDIT"  # the unit of your wallets
HOLD_TTL = "15m"  # longer than your longest call, unless that call sets its own
RETRY_SECONDS = 30
MAX_RETRY_SECONDS = 24 * 3600
BATCH = 50  # concurrent settlements

# The rejections of a hold for which the holds of ended calls may be to blame.
NO_ROOM = {"DEBT_CAP", "INSUFFICIENT_BUDGET", "LIMIT_REACHED"}
# The rejections of a settlement that may concern only what it takes beyond its hold.
TOO_MUCH = NO_ROOM | {"OVER_COMMIT"}
NOT_APPROVED = {"APPROVAL_REQUIRED", "APPROVAL_REJECTED"}

log = logging.getLogger(__name__)


class Meter:
    """Holds and settles the charges of one process. Give each process its own file, on a disk that outlives it."""

    def __init__(self, coffer: AsyncClient, path: str) -> None:
        self._coffer = coffer
        self._credits = coffer.credits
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
        # asked is the call's revision when a refund began to wait for approval.
        self._db.execute("""CREATE TABLE IF NOT EXISTS finals
                            (id TEXT PRIMARY KEY, cost INTEGER NOT NULL, owed INTEGER NOT NULL, due REAL, pause REAL, asked INTEGER)""")
        self._db.execute("CREATE INDEX IF NOT EXISTS finals_by_due ON finals (due)")
        self._db.execute("CREATE TABLE IF NOT EXISTS usages (id TEXT PRIMARY KEY, usage TEXT NOT NULL)")  # as JSON
        self._db.execute("CREATE TEMP VIEW counts AS SELECT * FROM charges WHERE id NOT IN (SELECT id FROM finals)")
        self._db.execute("CREATE TEMP VIEW open_overruns AS SELECT rowid AS position, * FROM overruns WHERE id NOT IN (SELECT id FROM finals)")

    @contextlib.asynccontextmanager
    async def charge(self, wallet: str, at_most: int, attributes: dict[str, str] | None = None, ttl: str | timedelta | None = None) -> AsyncIterator[str]:
        """Holds the most that a call can cost, and yields the charge's ID. Raises CofferError if the call must not start.

        If you bill the prompt, include it in at_most, and add it once the provider has accepted the request. Do not
        await a settlement of your own in a finally block: a second cancellation or an outage would lose it.
        """
        hold = functools.partial(self._hold, wallet, at_most, attributes, ttl or HOLD_TTL)
        had_ended_calls = self._has_ended_calls()  # run() may settle them between a refusal and its response

        try:
            charge_id = await hold()
        except CofferError as error:
            if error.reason not in NO_ROOM or not (had_ended_calls or self._has_ended_calls()):
                raise

            # Of 1,100 credits, the last call still holds 620, although it cost 40. Its settlement makes room for this one.
            await asyncio.shield(self.flush())
            charge_id = await hold()

        try:
            yield charge_id
        finally:
            self._end(charge_id)  # nothing is awaited here, so no cancellation can interrupt it

    def keep_hold(self, charge_id: str) -> None:
        """Keeps a running call's hold until its final cost or the end of its ttl, beyond its block and any restart.

        Call this once the provider has accepted a task that ends by webhook. Only set_final_cost bills that task.
        """
        forgotten = self._db.execute("DELETE FROM charges WHERE id = ? AND due IS NULL AND cost = 0", [charge_id])
        if not forgotten.rowcount:
            raise ValueError(f"charge {charge_id} is not running, or has a count")

    def add(self, charge_id: str, cost: int) -> None:
        """Adds to the cost of a running call. Do so before you pass its output on."""
        _check_cost(cost)

        updated = self._db.execute("UPDATE charges SET cost = cost + ? WHERE id = ? AND due IS NULL", [cost, charge_id])
        if not updated.rowcount:
            raise ValueError(f"charge {charge_id} is not running")

    def set_final_cost(self, charge_id: str, cost: int, usage: ModelUsage | None = None) -> None:
        """States what a call cost in all, which replaces its count. Any process may do so, at any time and repeatedly.

        If the call is settled, the meter charges or refunds the difference. Of two different final costs, the last to
        reach Coffer stands, and voids a refund of the other that awaits approval. So to write off a rejected
        difference, state what the call has paid, and close its case.

        usage has the call's model and tokens. The first tokens to reach Coffer stand.
        """
        _check_cost(cost)
        if usage:
            self._set_usage(charge_id, usage)
        self._db.execute("INSERT OR REPLACE INTO finals VALUES (?, ?, ?, ?, ?, NULL)", [charge_id, cost, cost, time.time(), RETRY_SECONDS])

    def succeeded_late(self, charge_id: str, cost: int) -> None:
        """Bills a call that you gave up on before it had cost anything. It is safe to repeat. Prefer set_final_cost."""
        _check_cost(cost)
        bill = "INSERT INTO charges VALUES (?, ?, ?) ON CONFLICT (id) DO UPDATE SET cost = excluded.cost WHERE cost = 0"
        self._db.execute(bill, [charge_id, cost, time.time()])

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
                    break

            self._db.execute("DELETE FROM usages WHERE id NOT IN (SELECT id FROM charges UNION ALL SELECT id FROM finals)")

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

    async def _hold(self, wallet: str, at_most: int, attributes: dict[str, str] | None, ttl: str | timedelta) -> str:
        # The ID is never the caller's: repeating one would replay its hold, and the second call would be free.
        charge_id = str(uuid.uuid4())
        self._db.execute("INSERT INTO charges VALUES (?, 0, NULL)", [charge_id])
        if attributes and "model" in attributes:
            self._set_usage(charge_id, {"model": attributes["model"]})  # an erasure removes attributes, but no usage

        try:
            await self._credits.hold(job_id=charge_id, wallet=wallet, amount_minor=at_most, currency=CURRENCY, ttl=ttl, attributes=attributes)
            return charge_id
        except BaseException as error:
            # Releases are never throttled, so 1,000 refused holds must not become 1,000 releases of nothing.
            nothing_held = isinstance(error, CofferError) and error.reason in {"OVERLOADED", *NO_ROOM} and not error.unknown
            if nothing_held:
                self._db.execute("DELETE FROM charges WHERE id = ?", [charge_id])
            else:
                self._end(charge_id)
            raise

    def _end(self, charge_id: str) -> None:
        self._db.execute("UPDATE charges SET due = ? WHERE id = ?", [time.time(), charge_id])

    def _has_ended_calls(self) -> bool:
        due = "SELECT 1 FROM counts WHERE due <= :now UNION ALL SELECT 1 FROM finals WHERE due <= :now LIMIT 1"
        return self._db.execute(due, {"now": time.time()}).fetchone() is not None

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
            await history.settle(self._coffer, charge_id, cost, self._usage(charge_id))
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
            if not await self._settle_final(charge_id, cost):
                while not await self._correct(charge_id, cost):
                    pass
                await self._add_usage(charge_id)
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
            settled = await history.settle(self._coffer, charge_id, cost, self._usage(charge_id))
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
        charges = await history.read_charges(self._coffer, charge_id)
        paid = sum(charge["committed_minor"] - sum(history.own_refunds(charge)) for charge in charges)
        owed = cost - paid
        self._db.execute("UPDATE finals SET owed = ? WHERE id = ? AND cost = ?", [owed, charge_id, cost])

        # Waiting for approval must not make a cost the last one. It ends with the refund, or once another cost has acted.
        (asked,) = self._db.execute("SELECT asked FROM finals WHERE id = ?", [charge_id]).fetchone()
        if asked is not None and (owed >= 0 or asked != history.revision(charges)):
            return True

        # 50 were paid, and a refund of 30 awaits approval. If the cost is 50 after all, nobody may approve that any more.
        refund = history.next_refund(charges, owed)
        for requested in await history.requested_refunds(self._coffer, charges):
            if requested != refund:
                self._db.execute("UPDATE finals SET asked = NULL WHERE id = ?", [charge_id])
                await self._coffer.reservations.resolve(order_id=requested.charge_id, benefit_key="$job", operation="OPERATION_REFUND", id=requested.id)
                return False

        if owed > 0:
            await history.charge_difference(self._coffer, charges, owed, self._usage(charge_id))
            return False

        if refund is None:
            return True

        try:
            await self._credits.refund(job_id=refund.charge_id, amount_minor=refund.amount, refund_id=refund.id)
        except CofferError as error:
            if error.reason in NOT_APPROVED:
                self._db.execute("UPDATE finals SET asked = ? WHERE id = ? AND cost = ?", [history.revision(charges), charge_id, cost])
            raise
        return False

    async def _add_usage(self, charge_id: str) -> None:
        """States a settled call's tokens with a charge of 0, if no difference has carried them."""
        usage = self._usage(charge_id)
        if not usage:
            return

        charges = await history.read_charges(self._coffer, charge_id)
        if not history.adds_usage(charges, usage) or history.unpaid(charges):
            return

        try:
            await history.charge_difference(self._coffer, charges, 0, usage)
        except CofferError as error:
            if error.unanswered:
                raise
            log.warning("the usage of charge %s is not recorded: %s", charge_id, error)

    def _set_usage(self, charge_id: str, usage: ModelUsage) -> None:
        self._db.execute("INSERT OR REPLACE INTO usages VALUES (?, ?)", [charge_id, json.dumps(usage, default=str)])

    def _usage(self, charge_id: str) -> ModelUsage | None:
        row = self._db.execute("SELECT usage FROM usages WHERE id = ?", [charge_id]).fetchone()
        return json.loads(row[0], parse_float=str, parse_constant=str) if row else None  # the client sends no floats


def _check_cost(cost: int) -> None:
    if not isinstance(cost, int) or cost < 0:
        raise ValueError(f"cost is {cost!r} (allowed: an int from 0, in minor units)")
