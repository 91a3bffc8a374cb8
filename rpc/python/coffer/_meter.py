"""Meters calls against prepaid wallets.

Each call is held in Coffer before it starts, states its count every 10 seconds, and is billed when it ends. If the process
dies, Coffer bills the last count that it has. With a journal, the next process bills the rest.
"""

from __future__ import annotations

import asyncio
import contextlib
import os
import threading
from concurrent.futures import Future, ThreadPoolExecutor
from datetime import timedelta
from typing import AsyncIterator, Awaitable, Callable, Iterator, Mapping, Optional

from ._async_client import AsyncClient
from ._blocking import finish
from ._calls import Call, Calls
from ._client import Client
from ._journal import AsyncJournal, Journal
from ._retries import is_unanswered
from ._usage import log

_HOLD_TTL = "15m"
_TICK_SECONDS = 0.1
_FAILED_TICK_SECONDS = 1.0
_CONCURRENT_TASKS = 50
_CONCURRENT_THREADS = 8

_Failure = Optional[Exception]


class Meter(Calls):
    """Holds and settles the charges of one process. Threads can share it. Create it after any fork.

        meter = Meter(coffer, unit="CREDIT")
        with meter.charge("acme", at_most=200) as charge:
            meter.add(charge, 120)

    A thread sends running totals and repeats unsent bills. A with block around the meter closes it.
    """

    def __init__(self, coffer: Client, *, unit: str, journal: str | os.PathLike[str] | Journal | None = None) -> None:
        """unit is that of your wallets. journal is the path of a file that outlives the process, or a Journal."""
        if isinstance(coffer, AsyncClient):
            raise TypeError("Meter takes a Client: use AsyncMeter with an AsyncClient")

        super().__init__(coffer, unit, journal)
        if not self._bills.is_loaded:
            raise TypeError("the journal's methods are coroutines: use AsyncMeter")

        self._stop = threading.Event()
        self._closing = threading.Lock()
        self._senders = ThreadPoolExecutor(_CONCURRENT_THREADS, "coffer-meter")
        self._sending: dict[str, Future[_Failure]] = {}
        self._is_ticking = False
        if not self._is_idle():
            self._wake()

    def __enter__(self) -> Meter:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    @contextlib.contextmanager
    def charge(self, wallet: str, at_most: int, attributes: Mapping[str, str] | None = None, ttl: str | timedelta = _HOLD_TTL,
               outage_allowance: int = 0) -> Iterator[str]:
        """Holds the most that a call can cost, and yields the charge's ID. Raises CofferError if the call must not start.

        However the block ends, the meter bills the final cost, or else the count. Without either, it releases the hold.
        The block waits for that unless Coffer is down. A bill that fails raises nothing, and is repeated.

        ttl is how long the hold lasts without a sign of life. If Coffer does not answer, the call runs without a hold, as
        long as the wallet's unheld, unbilled calls in this process fit outage_allowance. Running calls count their maximum.
        """
        async def send(ids: list[str]) -> None:
            self._each(self._send, ids)

        charge_id = finish(self._begin(Call(wallet, at_most, dict(attributes or {}), ttl, outage_allowance), send))
        try:
            yield charge_id
        finally:
            if not self._is_inherited():
                self._end(charge_id)
                self._send_unless_down(charge_id)

    def run(self) -> None:
        """Returns once the meter is closed. The meter works without this call."""
        self._check_process()
        self._stop.wait()

    def flush(self) -> None:
        """Tries to send every bill now, and stops early in an outage.

        Without a journal, it raises the error of a bill that stays unsent, but a rejection only once. With a journal, it
        raises only if the journal fails.
        """
        self._check_open()
        raised = self._raised()

        failures = self._each(self._send, self._due_bills())
        self._retry_journal()
        self._raise_unless_safe(failures, raised)

    def close(self) -> None:
        """Ends all calls, and tries each bill once more. It logs the bills that are left."""
        if self._is_inherited():
            return

        with self._closing:
            if self._closed:
                return
            try:
                self._end_all()
                self._each(self._send, self._due_bills())
                self._retry_journal()
            finally:
                self._stop.set()
                self._senders.shutdown()
                self._close_journal()

    def _wake(self) -> None:
        with self._lock, contextlib.suppress(RuntimeError):  # an interpreter that exits starts no threads
            if not self._is_ticking:
                threading.Thread(target=self._tick_until_idle, name="coffer-meter", daemon=True).start()
                self._is_ticking = True

    def _tick_until_idle(self) -> None:
        while not self._stop.wait(_TICK_SECONDS):
            with self._lock:
                if self._is_idle():
                    self._is_ticking = False
                    return
            try:
                self._tick()
            except Exception:
                log.exception("the meter cannot write its journal")
                self._stop.wait(_FAILED_TICK_SECONDS)

    def _tick(self) -> None:
        counts, bills = self._due_now()
        self._each(lambda charge_id: finish(self._report(charge_id)), counts)
        self._each(self._send, bills)
        self._retry_journal()

    def _start_sending(self, charge_id: str) -> None:
        # Unlike the timer's thread, those of the pool finish their work before the interpreter exits.
        with contextlib.suppress(RuntimeError):
            self._senders.submit(self._send_unless_down, charge_id)

    def _send_unless_down(self, charge_id: str) -> None:
        if not self._in_outage and not self._closed:
            self._send(charge_id)

    def _send(self, charge_id: str) -> _Failure:
        """Sends a bill's totals in their order, up to the first that fails. Threads share a request that is under way."""
        while self._unsent_bill(charge_id):
            own: Future[_Failure] = Future()
            request = self._sending.setdefault(charge_id, own)
            if request is own:
                failure = None
                try:
                    failure = finish(self._send_first(charge_id))
                finally:
                    del self._sending[charge_id]
                    own.set_result(failure)

            if request.result():
                return request.result()
        return None

    def _each(self, send: Callable[[str], _Failure], ids: list[str]) -> dict[str, Exception]:
        """Sends in batches, up to one that gets no answer at all. Returns the errors by charge ID."""
        failures: dict[str, Exception] = {}
        for batch in _batches(ids, _CONCURRENT_THREADS):
            others = []
            with contextlib.suppress(RuntimeError):  # see _wake
                for charge_id in batch[1:]:
                    others.append(self._senders.submit(send, charge_id))

            first = send(batch[0])
            results = [first, *(other.result() for other in others), *map(send, batch[1 + len(others):])]
            failures.update((charge_id, failure) for charge_id, failure in zip(batch, results) if failure)
            if all(map(is_unanswered, results)):
                break
        return failures


class AsyncMeter(Calls):
    """A Meter for asyncio. The tasks of one event loop can share it. An async with block around the meter closes it."""

    def __init__(self, coffer: AsyncClient, *, unit: str, journal: str | os.PathLike[str] | Journal | AsyncJournal | None = None) -> None:
        """See Meter. An AsyncJournal is written in the background, and flush waits for it."""
        if isinstance(coffer, Client):
            raise TypeError("AsyncMeter takes an AsyncClient: use Meter with a Client")

        super().__init__(coffer, unit, journal)
        self._timer: asyncio.Task[None] | None = None
        self._closing: asyncio.Task[None] | None = None
        self._sending: dict[str, asyncio.Task[_Failure]] = {}
        if not self._is_idle():
            self._wake()

    async def __aenter__(self) -> AsyncMeter:
        await self._bills.load()
        self._wake()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    @contextlib.asynccontextmanager
    async def charge(self, wallet: str, at_most: int, attributes: Mapping[str, str] | None = None, ttl: str | timedelta = _HOLD_TTL,
                     outage_allowance: int = 0) -> AsyncIterator[str]:
        """See Meter.charge. A block that is cancelled is billed too."""
        call = Call(wallet, at_most, dict(attributes or {}), ttl, outage_allowance)
        charge_id = await self._begin(call, lambda ids: self._each(self._send, ids))
        try:
            yield charge_id
        finally:
            self._end(charge_id)
            if not self._in_outage and not self._closed:
                await self._send(charge_id)

    async def run(self) -> None:
        """Returns once the meter is closed. The meter works without this call."""
        self._check_process()
        self._wake()
        while not self._closed:
            await asyncio.sleep(_TICK_SECONDS)

    async def flush(self) -> None:
        """See Meter.flush."""
        self._check_open()
        raised = self._raised()

        self._wake()
        self._raise_unless_safe(await self._flush(), raised)

    async def _flush(self) -> dict[str, Exception]:
        await self._bills.load()
        failures = await self._each(self._send, self._due_bills())

        self._retry_journal()
        await self._bills.saved()
        return failures

    async def close(self) -> None:
        """See Meter.close."""
        if self._is_inherited():
            return

        if not self._closed:
            self._end_all()
            self._closing = asyncio.ensure_future(self._close())
        if self._closing and not self._closing.done():
            await asyncio.shield(self._closing)

    async def _close(self) -> None:
        if self._timer and not self._timer.done():
            self._timer.cancel()
            await asyncio.wait([self._timer])

        try:
            await self._flush()
        finally:
            self._close_journal()

    def _wake(self) -> None:
        loop = _running_loop()
        is_ticking = self._timer and not self._timer.done() and self._timer.get_loop() is loop
        if loop and not is_ticking:
            self._timer = loop.create_task(self._tick_until_idle())

    async def _tick_until_idle(self) -> None:
        while True:
            await asyncio.sleep(_TICK_SECONDS)
            if self._is_idle():
                return
            try:
                await self._tick()
            except Exception:
                log.exception("the meter cannot use its journal")
                await asyncio.sleep(_FAILED_TICK_SECONDS)

    async def _tick(self) -> None:
        await self._bills.load()

        counts, bills = self._due_now()
        await self._each(self._report, counts)
        await self._each(self._send, bills)

        # A slow journal must not delay the running totals, so the timer does not wait for its writes.
        try:
            self._bills.check()
        finally:
            self._retry_journal()

    def _start_sending(self, charge_id: str) -> None:
        if _running_loop() and self._bills.is_loaded:
            self._request(charge_id)

    def _request(self, charge_id: str) -> asyncio.Task[_Failure]:
        """Returns the task that sends a bill's totals in their order, up to the first that fails."""
        async def send() -> _Failure:
            failure = None
            while not failure and self._unsent_bill(charge_id):
                failure = await self._send_first(charge_id)
            return failure

        def forget(task: asyncio.Task[_Failure]) -> None:
            if self._sending.get(charge_id) is task:
                del self._sending[charge_id]

        if charge_id not in self._sending or self._sending[charge_id].done():
            self._sending[charge_id] = asyncio.ensure_future(send())
            self._sending[charge_id].add_done_callback(forget)
        return self._sending[charge_id]

    async def _send(self, charge_id: str) -> _Failure:
        return await asyncio.shield(self._request(charge_id))

    async def _each(self, send: Callable[[str], Awaitable[_Failure]], ids: list[str]) -> dict[str, Exception]:
        """See Meter._each."""
        failures: dict[str, Exception] = {}
        for batch in _batches(ids, _CONCURRENT_TASKS):
            results = await asyncio.gather(*map(send, batch))
            failures.update((charge_id, failure) for charge_id, failure in zip(batch, results) if failure)
            if all(map(is_unanswered, results)):
                break
        return failures


def _running_loop() -> asyncio.AbstractEventLoop | None:
    try:
        return asyncio.get_running_loop()
    except RuntimeError:
        return None


def _batches(ids: list[str], size: int) -> list[list[str]]:
    return [ids[start:start + size] for start in range(0, len(ids), size)]
