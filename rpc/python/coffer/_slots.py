"""A bound on concurrent work, for threads and for tasks."""

from __future__ import annotations

import asyncio
import collections
import contextlib
import math
import threading
from typing import AsyncIterator, Iterator, Union

_Ticket = Union[threading.Event, asyncio.Event]

# New work waits for at most this share of its time: 4 seconds of 5. Otherwise a flood would give each slot to a call with
# milliseconds left, which would time out and close its connection, so that no call succeeds.
_PATIENCE_OF_NEW_WORK: float = 0.8


class Slots:
    """Lets a fixed number of callers proceed at once. The others wait in turn, with new work behind all other calls.

    Either threads or the tasks of one event loop can share it.
    """

    def __init__(self, count: float) -> None:
        self._count: float = count
        self._lock: threading.Lock = threading.Lock()
        self._holders: set[_Ticket] = set()

        # These are ordered sets, so that a caller who gives up leaves its queue in constant time.
        self._waiting: collections.OrderedDict[_Ticket, None] = collections.OrderedDict()
        self._waiting_new_work: collections.OrderedDict[_Ticket, None] = collections.OrderedDict()

    @contextlib.contextmanager
    def hold(self, timeout: float, is_new_work: bool = False) -> Iterator[None]:
        """Holds a slot. timeout is the seconds that the caller has in all. Raises TimeoutError if no slot is free in time."""
        ticket = threading.Event()
        try:
            self._enter(ticket, is_new_work)
            if not ticket.wait(_patience(timeout, is_new_work)):
                raise TimeoutError("timed out")
            yield
        finally:
            self._leave(ticket)

    @contextlib.asynccontextmanager
    async def hold_async(self, timeout: float = math.inf, is_new_work: bool = False) -> AsyncIterator[None]:
        """Is like hold, for a task."""
        ticket = asyncio.Event()
        try:
            self._enter(ticket, is_new_work)
            if not ticket.is_set():
                await _wait(ticket, _patience(timeout, is_new_work))

            if ticket not in self._holders:
                raise TimeoutError("timed out")
            yield
        finally:
            self._leave(ticket)

    def _enter(self, ticket: _Ticket, is_new_work: bool) -> None:
        with self._lock:
            queue = self._waiting_new_work if is_new_work else self._waiting
            queue[ticket] = None
            self._grant()

    def _leave(self, ticket: _Ticket) -> None:
        with self._lock:
            self._holders.discard(ticket)
            self._waiting.pop(ticket, None)
            self._waiting_new_work.pop(ticket, None)
            self._grant()

    def _grant(self) -> None:
        queue = self._waiting or self._waiting_new_work
        if queue and len(self._holders) < self._count:
            ticket, _ = queue.popitem(last=False)
            self._holders.add(ticket)
            ticket.set()


def _patience(timeout: float, is_new_work: bool) -> float:
    return timeout * _PATIENCE_OF_NEW_WORK if is_new_work else timeout


async def _wait(ticket: asyncio.Event, seconds: float) -> None:
    """Waits until the ticket is set or the time is up. Before Python 3.12, asyncio.wait_for can lose a cancellation."""
    timer = asyncio.get_running_loop().call_later(min(seconds, threading.TIMEOUT_MAX), ticket.set)
    try:
        await ticket.wait()
    finally:
        timer.cancel()
