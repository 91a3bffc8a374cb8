import asyncio
import importlib.util
import inspect
import subprocess
import sys
import unittest
from typing import Any

import test_coffer
from coffer import AsyncClient, Client
from coffer._codec import AsyncService
from test_coffer import LONG, frame

needs_aiohttp = unittest.skipUnless(importlib.util.find_spec("aiohttp"), "aiohttp is not installed")


class Blocking:
    """Makes an AsyncClient, or one of its services or streams, look like its blocking counterpart."""

    def __init__(self, loop: asyncio.AbstractEventLoop, target: Any) -> None:
        self._loop, self._target = loop, target

    def __getattr__(self, name):
        return Blocking(self._loop, getattr(self._target, name))

    def __call__(self, *args, **fields):
        result = self._target(*args, **fields)
        return Blocking(self._loop, result) if inspect.isasyncgen(result) else self._loop.run_until_complete(result)

    def __iter__(self):
        return self

    def __next__(self):
        try:
            return self._loop.run_until_complete(self._target.__anext__())
        except StopAsyncIteration:
            raise StopIteration from None


@needs_aiohttp
class Calls(test_coffer.Calls):
    """Every test of the blocking client, on the asyncio client."""

    REFUSED = "Cannot connect"

    def client(self, url, **options):
        async def sleep(seconds):
            self.waits.append(seconds)

        loop = asyncio.new_event_loop()
        self.addCleanup(loop.close)
        self.addCleanup(lambda: loop.run_until_complete(end_other_tasks()))
        client = Blocking(loop, AsyncClient(url, sleep=sleep, **options))
        self.addCleanup(client.close)
        return client

    def test_both_clients_have_the_same_methods(self):
        def parameters(target):
            methods = inspect.getmembers(target, inspect.ismethod)
            return {name: inspect.signature(method).parameters for name, method in methods if not name.startswith("_")}

        blocking, concurrent = Client("http://127.0.0.1:7420"), AsyncClient("http://127.0.0.1:7420")
        self.assertEqual(vars(concurrent).keys(), vars(blocking).keys())
        self.assertEqual(parameters(concurrent), parameters(blocking))
        for name, service in vars(concurrent).items():
            if isinstance(service, AsyncService):
                self.assertEqual(parameters(service), parameters(getattr(blocking, name)), name)


async def end_other_tasks():
    others = asyncio.all_tasks() - {asyncio.current_task()}
    for task in others:
        task.cancel()
    await asyncio.gather(*others, return_exceptions=True)


@needs_aiohttp
class Concurrency(unittest.IsolatedAsyncioTestCase):
    """The server shares the client's event loop, so a client that blocked would never be answered."""

    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        self.requests, self.backing_off = asyncio.Queue(), asyncio.Event()
        server = await asyncio.start_server(self.receive, "127.0.0.1", 0)
        self.addCleanup(server.close)
        self.url = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"
        self.coffer = AsyncClient(self.url, attempt_timeout=LONG, sleep=self.back_off)
        self.addAsyncCleanup(self.coffer.close)

    async def receive(self, reader, writer):
        self.addCleanup(writer.close)
        await reader.readuntil(b"}")
        self.requests.put_nowait((reader, writer))

    async def back_off(self, _):
        self.backing_off.set()
        await asyncio.Event().wait()

    def commit(self):
        return asyncio.create_task(self.coffer.reservations.commit_order(order_id="o-1"))

    async def test_calls_are_in_flight_together(self):
        calls = [self.commit() for _ in range(20)]
        for _, writer in [await self.requests.get() for _ in calls]:
            writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}")
        self.assertEqual(await asyncio.gather(*calls), [{}] * 20)

    async def test_a_retry_avoids_the_idle_connections_of_a_silent_server(self):
        async def answer(count):
            """Answers the first request of new connections, which then stay silent."""
            for _, writer in [await self.requests.get() for _ in range(count)]:
                writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}")

        self.coffer = AsyncClient(self.url, attempt_timeout=2, max_attempts=2)
        self.addAsyncCleanup(self.coffer.close)
        await asyncio.gather(self.commit(), self.commit(), answer(2))

        response, _ = await asyncio.gather(self.commit(), answer(1))
        self.assertEqual(response, {})

    async def test_cancelling_a_call_closes_its_connection_and_no_other(self):
        cancelled = self.commit()
        reader, _ = await self.requests.get()
        other = self.commit()
        _, writer = await self.requests.get()

        cancelled.cancel()
        with self.assertRaises(asyncio.CancelledError):
            await cancelled
        self.assertEqual(await reader.read(), b"")

        writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}")
        self.assertEqual(await other, {})
        self.assertFalse(self.backing_off.is_set())

    async def test_cancelling_between_attempts_sends_no_more(self):
        call = self.commit()
        _, writer = await self.requests.get()
        writer.close()
        await self.backing_off.wait()

        call.cancel()
        with self.assertRaises(asyncio.CancelledError):
            await call
        self.assertTrue(self.requests.empty())

    async def test_closing_a_stream_closes_its_connection(self):
        stream = self.coffer.events.subscribe()
        first = asyncio.ensure_future(stream.__anext__())
        reader, writer = await self.requests.get()
        writer.write(b"HTTP/1.1 200 OK\r\nContent-Type: application/connect+json\r\n\r\n" + frame(0, {"n": 1}))
        self.assertEqual(await first, {"n": 1})

        await stream.aclose()
        self.assertEqual(await reader.read(), b"")


class WithoutAiohttp(unittest.TestCase):
    def test_only_the_asyncio_client_needs_it(self):
        program = "import sys; sys.modules['aiohttp'] = None; from coffer import *; Client('http://localhost'); AsyncClient('http://localhost')"
        result = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True)
        self.assertIn("AsyncClient requires aiohttp", result.stderr)
