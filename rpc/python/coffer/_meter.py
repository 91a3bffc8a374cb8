"""Meters calls against prepaid wallets.

Each call is held in Coffer before it starts. What it owes is written to a journal as it runs, and is settled from there
in the background. So neither a cancelled request, nor an outage of Coffer, nor a crash of the process loses a charge.
"""

from __future__ import annotations

import asyncio
import contextlib
import functools
import os
import threading
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from typing import AsyncIterator, Iterator, Mapping

from ._async_client import AsyncClient
from ._blocking import finish
from ._calls import Call, Calls
from ._client import Client
from ._journal import AsyncJournal, Journal
from ._usage import log

_HOLD_TTL = "15m"
_FLUSH_SECONDS = 0.1
_FAILED_FLUSH_SECONDS = 1.0
_CONCURRENT_TASKS = 50
_CONCURRENT_THREADS = 8


class Meter(Calls):
    """Holds and settles the charges of one process. Threads can share it. Create it after any fork.

        with Meter(coffer, unit="CREDIT", journal="meter.db") as meter:
            with meter.charge("acme", at_most=200) as charge:
                meter.add(charge, 120)

    The outer block runs the meter in a thread, and closes it. Without that block, keep run() running yourself.
    """

    def __init__(self, coffer: Client, *, unit: str, journal: str | os.PathLike[str] | Journal) -> None:
        """unit is that of your wallets. journal is the path of this process's own file, or a Journal."""
        if isinstance(coffer, AsyncClient):
            raise TypeError("Meter takes a Client: use AsyncMeter with an AsyncClient")

        super().__init__(coffer, unit, journal)
        if not self._bills.is_loaded:
            raise TypeError("the journal's methods are coroutines: use AsyncMeter")

        self._flushing = threading.Lock()
        self._stop = threading.Event()
        self._senders = ThreadPoolExecutor(_CONCURRENT_THREADS, "coffer-meter")

    def __enter__(self) -> Meter:
        threading.Thread(target=self.run, name="coffer-meter", daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    @contextlib.contextmanager
    def charge(self, wallet: str, at_most: int, attributes: Mapping[str, str] | None = None, ttl: str | timedelta = _HOLD_TTL,
               outage_allowance: int = 0) -> Iterator[str]:
        """Holds the most that a call can cost, and yields the charge's ID. Raises CofferError if the call must not start.

        However the block ends, the meter bills the final cost, or else the count. Without either, it releases the hold.

        ttl must be longer than the call. If Coffer does not answer, the call runs without a hold, as long as the wallet's
        unheld, unbilled calls in this process fit outage_allowance. Running calls, also this one, count their maximum.
        """
        async def flush() -> None:
            self.flush()

        charge_id = finish(self._begin(Call(wallet, at_most, dict(attributes or {}), ttl, outage_allowance), flush))
        try:
            yield charge_id
        finally:
            self._end(charge_id)

    def run(self) -> None:
        """Settles charges until the meter is closed."""
        self._check_process()

        pause = 0.0
        while not self._stop.wait(pause):
            pause = _FLUSH_SECONDS
            try:
                with self._flushing:
                    if not self._closed:
                        self._flush()
            except Exception:
                log.exception("the meter cannot flush")
                pause = _FAILED_FLUSH_SECONDS

    def flush(self) -> None:
        """Tries once to send each bill that is due, and stops early in an outage. Raises only if the journal fails."""
        self._check_process()

        # One flush at a time, so that an earlier cost cannot overtake the one that has replaced it.
        with self._flushing:
            self._check_open()
            self._flush()

    def _flush(self) -> None:
        for batch in _batches(self._due(), _CONCURRENT_THREADS):
            if not any(self._send_all(batch)):
                break
        self._retry_journal()

    def _send_all(self, batch: list[str]) -> list[bool]:
        def send(charge_id: str) -> bool:
            return finish(self._send(charge_id))

        others = []
        with contextlib.suppress(RuntimeError):  # an interpreter that exits starts no threads
            for charge_id in batch[1:]:
                others.append(self._senders.submit(send, charge_id))

        own = [send(charge_id) for charge_id in [batch[0], *batch[1 + len(others):]]]
        return own + [other.result() for other in others]

    def close(self) -> None:
        """Ends run and all calls, and tries each bill once more. The next process settles what is left in the journal."""
        if self._is_inherited():
            return

        self._stop.set()
        with self._flushing:
            if self._closed:
                return
            try:
                self._end_all()
                self._flush()
            finally:
                self._close_journal()
                self._senders.shutdown()


class AsyncMeter(Calls):
    """A Meter for asyncio. The tasks of one event loop can share it.

    An async with block runs the meter in a task, and closes it. Without that block, keep run() running yourself.
    """

    def __init__(self, coffer: AsyncClient, *, unit: str, journal: str | os.PathLike[str] | Journal | AsyncJournal) -> None:
        """See Meter. An AsyncJournal is written in the background, and flush waits for it."""
        if isinstance(coffer, Client):
            raise TypeError("AsyncMeter takes an AsyncClient: use Meter with a Client")
        super().__init__(coffer, unit, journal)

    async def __aenter__(self) -> AsyncMeter:
        await self._bills.load()
        self._runner = asyncio.ensure_future(self.run())
        return self

    async def __aexit__(self, *_: object) -> None:
        try:
            await self.close()
        finally:
            self._runner.cancel()
            await asyncio.wait([self._runner])

    @contextlib.asynccontextmanager
    async def charge(self, wallet: str, at_most: int, attributes: Mapping[str, str] | None = None, ttl: str | timedelta = _HOLD_TTL,
                     outage_allowance: int = 0) -> AsyncIterator[str]:
        """See Meter.charge. A block that is cancelled is billed too."""
        call = Call(wallet, at_most, dict(attributes or {}), ttl, outage_allowance)
        charge_id = await self._begin(call, lambda: asyncio.shield(self.flush()))
        try:
            yield charge_id
        finally:
            self._end(charge_id)  # nothing is awaited here, so no cancellation can interrupt it

    async def run(self) -> None:
        """Settles charges until the meter is closed, or the task is cancelled."""
        self._check_process()

        while True:
            pause = _FLUSH_SECONDS
            try:
                async with self._flushing:
                    if self._closed:
                        return
                    await self._flush()
            except Exception:
                log.exception("the meter cannot flush")
                pause = _FAILED_FLUSH_SECONDS
            await asyncio.sleep(pause)

    async def flush(self) -> None:
        """See Meter.flush."""
        async with self._flushing:
            self._check_open()
            await self._flush()

    async def _flush(self) -> None:
        await self._bills.load()

        for batch in _batches(self._due(), _CONCURRENT_TASKS):
            if not any(await asyncio.gather(*map(self._send, batch))):
                break

        self._retry_journal()
        await self._bills.saved()

    async def close(self) -> None:
        """See Meter.close."""
        if self._is_inherited():
            return

        async with self._flushing:
            if self._closed:
                return
            try:
                self._end_all()
                await self._flush()
            finally:
                self._close_journal()

    @functools.cached_property
    def _flushing(self) -> asyncio.Lock:
        return asyncio.Lock()  # before Python 3.10, a lock must be created in its event loop


def _batches(ids: list[str], size: int) -> list[list[str]]:
    return [ids[start:start + size] for start in range(0, len(ids), size)]
