"""Meters streamed model calls against prepaid wallets. Copy this file into your service.

Each call is held in Coffer before it starts. What it owes is written to a SQLite file as it runs, and a background task
settles it from there. So neither a cancelled request, nor an outage of Coffer, nor a crash of the process loses a charge.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import sqlite3
import time
import uuid
from typing import AsyncIterator

from coffer import AsyncClient, CofferError

CURRENCY = "CREDIT"  # the unit of your wallets
HOLD_TTL = "15m"  # longer than your longest call
RETRY_SECONDS = 30
BATCH = 50  # concurrent settlements

# The rejections of a settlement that may concern only what it takes beyond its hold.
TOO_MUCH = {"DEBT_CAP", "INSUFFICIENT_BUDGET", "LIMIT_REACHED", "OVER_COMMIT"}

log = logging.getLogger(__name__)


class Meter:
    """Holds and settles the charges of one process. Give each process its own file, on a disk that outlives it."""

    def __init__(self, coffer: AsyncClient, path: str) -> None:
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
            await self._credits.hold(job_id=charge_id, wallet=wallet, amount_minor=at_most, currency=CURRENCY, ttl=HOLD_TTL, attributes=attributes)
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

    def succeeded_late(self, charge_id: str, cost: int) -> None:
        """Bills a call that you gave up on before it had cost anything. It is safe to repeat."""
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
        now = time.time()
        while True:
            due = self._db.execute("SELECT id, cost FROM charges WHERE due <= ? ORDER BY due LIMIT ?", [now, BATCH]).fetchall()
            if not due:
                return
            await asyncio.gather(*(self._finish(charge_id, cost) for charge_id, cost in due))

    def unsettled(self) -> dict[str, int]:
        """Returns what the calls that have ended still owe, including overruns, by charge ID."""
        owed = "SELECT id, cost FROM charges WHERE due IS NOT NULL AND cost > 0 UNION ALL SELECT id, cost FROM overruns"
        return dict(self._db.execute(f"SELECT id, SUM(cost) FROM ({owed}) GROUP BY id"))

    def overruns(self) -> list[tuple[str, str, int]]:
        """Returns the charge ID, wallet and amount of each cost beyond a hold that Coffer has rejected.

        The meter does not retry an overrun. Bill it with credits.charge under a new ID once the wallet has room, or
        write it off. Then call close_overrun.
        """
        return self._db.execute("SELECT id, wallet, cost FROM overruns ORDER BY rowid").fetchall()

    def close_overrun(self, charge_id: str) -> None:
        """Forgets an overrun that you have billed or written off."""
        self._db.execute("DELETE FROM overruns WHERE id = ?", [charge_id])

    def close(self) -> None:
        """Closes the file. The next process settles what is left in it."""
        self._db.close()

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


def _check_cost(cost: int) -> None:
    if not isinstance(cost, int) or cost < 0:
        raise ValueError(f"cost is {cost!r} (allowed: an int from 0, in minor units)")
