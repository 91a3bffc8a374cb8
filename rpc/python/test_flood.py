"""Floods the asyncio client in fake time. Its own bound on connections hides a flood from the server, so it must notice one itself."""

import asyncio
import collections
import contextlib
import selectors
import unittest
from unittest import mock

from coffer import AsyncClient, CofferError
from test_asyncio import needs_aiohttp

CAPACITY = 80  # carts a second, so the client's 100 connections each wait for over a second


class Clock(selectors.DefaultSelector):
    """Moves time on instead of waiting."""

    now = 0.0

    def select(self, timeout=None):
        self.now += timeout or 0
        return super().select(0)


@needs_aiohttp
class Flood(unittest.TestCase):
    def setUp(self):
        self.clock = Clock()
        self.loop = asyncio.SelectorEventLoop(self.clock)
        self.loop.time = self.time
        self.addCleanup(self.loop.close)

        self.busy_until = 0.0
        self.ended = collections.Counter()
        self.delays = set()

        for module in "_call", "_throttle", "_queue":
            self.patch(f"coffer.{module}.monotonic", self.time)
        self.patch("coffer._async_transport.AsyncTransport._open_pool", lambda _: None)
        self.patch("coffer._async_transport.AsyncTransport._post", lambda _, __, call: self.serve(call))

    def time(self):
        return self.clock.now

    def patch(self, target, replacement):
        patcher = mock.patch(target, replacement)
        patcher.start()
        self.addCleanup(patcher.stop)

    @contextlib.asynccontextmanager
    async def serve(self, call):
        call.sent = True
        self.busy_until = max(self.busy_until, self.time()) + 1 / CAPACITY
        await asyncio.sleep(self.busy_until - self.time())
        yield mock.Mock(status=200, reason="OK", read=mock.AsyncMock(return_value=b"{}"))

    async def shop(self, client, phase):
        try:
            await client.call("ReservationService/HoldCart")
            self.ended[phase, "held"] += 1
        except CofferError as error:
            self.ended[phase, "unknown" if error.unknown else error.reason or "timed out"] += 1
            self.delays.add(error.retry_after_ms)

    def offer(self, *phases, deadline=5):
        """Each phase has a name, a number of carts, and the seconds in which they arrive."""
        async def run():
            client, shoppers = AsyncClient("http://127.0.0.1:1", deadline=deadline), []
            for phase, carts, seconds in phases:
                for _ in range(carts):
                    shoppers.append(asyncio.create_task(self.shop(client, phase)))
                    await asyncio.sleep(seconds / carts)
            await asyncio.gather(*shoppers)

        self.loop.run_until_complete(run())

    def test_sales_go_on(self):
        self.offer(("onset", 30 * CAPACITY, 10), ("flood", 30 * CAPACITY, 10), ("ebb", CAPACITY, 2), ("after", 2 * CAPACITY, 4))

        self.assertAlmostEqual(self.ended["flood", "held"], 10 * CAPACITY, delta=CAPACITY)
        self.assertEqual(self.ended["flood", "held"] + self.ended["flood", "OVERLOADED"], 30 * CAPACITY)
        self.assertEqual(self.ended["onset", "unknown"], 0)
        self.assertEqual(self.ended["after", "held"], 2 * CAPACITY)
        self.assertEqual(self.delays, {5000, 6000})

    def test_a_burst_is_served_whole(self):
        self.offer(("burst", 3 * CAPACITY, 0), ("regular", 2 * CAPACITY, 4))
        self.assertEqual(self.ended, {("burst", "held"): 3 * CAPACITY, ("regular", "held"): 2 * CAPACITY})

    def test_a_long_queue_is_served_on_retries(self):
        self.offer(("import", 10 * CAPACITY, 0), deadline=None)
        self.assertEqual(self.ended, {("import", "held"): 10 * CAPACITY})

    def test_a_silent_server_is_no_flood(self):
        self.busy_until = 1000
        self.offer(("outage", 1000, 5))
        self.assertEqual(self.ended["outage", "OVERLOADED"], 0)
        self.assertEqual(self.ended["outage", "held"], 0)
