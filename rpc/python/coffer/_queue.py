"""The queue in which the asyncio client's new work waits for a connection.

The bound on connections makes a flood look like a fixed pool of callers to the server, which then refuses nothing. So this
queue must do what the server's would: refuse what cannot start in time, and keep short during a flood.
"""

from __future__ import annotations

import contextlib
from time import monotonic
from typing import AsyncIterator

from ._slots import Slots

_FLOOD_WAIT: float = 0.5  # seconds


class Overflow(Exception):
    """The server answers, but more slowly than new work arrives."""


class NewWorkQueue:
    """Lets a fixed number of calls run at once. Only the tasks of one event loop can share it."""

    def __init__(self, connections: int) -> None:
        self._slots: Slots = Slots(connections)

        # When the last call was answered, and the seconds that it had run.
        self._answered_at: float | None = None
        self._took: float = 0.0

    @contextlib.asynccontextmanager
    async def turn(self, timeout: float, in_flood: bool) -> AsyncIterator[None]:
        """Runs one call. If its turn does not come, it raises Overflow, or TimeoutError if the server is silent."""
        began: float | None = None
        try:
            async with self._slots.hold_async(self._patience(timeout, in_flood)):
                began = monotonic()
                yield
        except TimeoutError:
            if began is None and self._server_answers():
                raise Overflow() from None
            raise

        self._answered_at = monotonic()
        self._took = self._answered_at - began

    def _patience(self, timeout: float, in_flood: bool) -> float:
        # If calls take 1.2 seconds, one with a timeout of 5 waits for 2.6. Sent after 4, it would time out and still hold its cart.
        to_finish = max(timeout / 5, 2 * self._took)
        patience = timeout - min(to_finish, timeout / 2)

        return min(patience, _FLOOD_WAIT) if in_flood else patience

    def _server_answers(self) -> bool:
        return self._answered_at is not None and monotonic() - self._answered_at < max(1.0, self._took)
