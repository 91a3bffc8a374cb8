"""Tests the bounds on connections, against a TLS server on loopback that handshakes and answers only when it is told to."""

from __future__ import annotations

import asyncio
import concurrent.futures
import contextlib
import os
import shutil
import socketserver
import ssl
import subprocess
import tempfile
import threading
import time
import unittest
from http.server import BaseHTTPRequestHandler
from typing import Any, Callable
from unittest import mock

from coffer import AsyncClient, Client, CofferError
from coffer._slots import Slots
from test_asyncio import needs_aiohttp
from test_coffer import LONG

VIEW, HOLD, COMMIT = "ReservationService/PriceCart", "ReservationService/HoldCart", "ReservationService/CommitOrder"
PATIENCE = 60  # seconds


class Server(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 1024

    def __init__(self, context: ssl.SSLContext) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"https://127.0.0.1:{self.server_address[1]}"
        self.connections: list[object] = []
        self.methods: list[str] = []
        self.handshakes = threading.Semaphore(0)
        self.answer_holds = threading.Event()
        self._context = context

    def finish_request(self, request: Any, address: Any) -> None:
        self.connections.append(address)
        self.handshakes.acquire()
        with contextlib.suppress(OSError), self._context.wrap_socket(request, server_side=True) as secure:
            super().finish_request(secure, address)

    def allow_handshakes(self, count: int = 1000) -> None:
        for _ in range(count):
            self.handshakes.release()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Server

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        method = self.path.rpartition("/coffer.v1.")[2]
        self.server.methods.append(method)

        if method == HOLD:
            self.server.answer_holds.wait()
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}")


@unittest.skipUnless(shutil.which("openssl"), "openssl is not installed")
class Connections(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.certificate, key = os.path.join(directory.name, "certificate.pem"), os.path.join(directory.name, "key.pem")
        request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1"
        subprocess.run([*request.split(), "-out", self.certificate, "-keyout", key], check=True, capture_output=True)

        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.certificate, key)
        self.server = Server(context)
        threading.Thread(target=self.server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(self.server.server_close)
        self.addCleanup(self.server.shutdown)

    def patch(self, target: str, replacement: object) -> None:
        patcher = mock.patch(target, replacement)
        patcher.start()
        self.addCleanup(patcher.stop)

    def connect(self, **options: Any) -> None:
        trust = ssl.create_default_context(cafile=self.certificate)
        self.patch("ssl._create_default_https_context", lambda: trust)
        self.client: Any = Client(self.server.url, max_attempts=1, attempt_timeout=LONG, **options)

        self.threads = concurrent.futures.ThreadPoolExecutor(200)
        self.addCleanup(self.threads.shutdown)
        self.addCleanup(self.let_all_through)

    def start(self, call: Callable[[], Any]) -> concurrent.futures.Future[Any]:
        def run() -> Any:
            with contextlib.closing(self.client):
                return call()

        return self.threads.submit(run)

    def calls(self, count: int, method: str) -> list[concurrent.futures.Future[Any]]:
        return [self.start(lambda: self.client.call(method)) for _ in range(count)]

    def call_on_kept_connection(self) -> Any:
        self.addCleanup(self.client.close)
        return self.client.call(COMMIT)

    def let_all_through(self) -> None:
        self.server.allow_handshakes()
        self.server.answer_holds.set()

    def wait_until(self, condition: Callable[[], bool]) -> None:
        end = time.monotonic() + PATIENCE
        while not condition():
            self.assertLess(time.monotonic(), end, f"the server has {len(self.server.connections)} connections")
            time.sleep(0.005)

    def wait_for(self, connections: int, waiting: int) -> None:
        """Waits until the server has accepted so many connections, and so many calls wait to open theirs."""
        slots: Slots = self.client._transport._options.handshakes
        self.wait_until(lambda: len(slots._waiting) + len(slots._waiting_new_work) == waiting)
        self.wait_until(lambda: len(self.server.connections) == connections)

    def test_at_most_16_handshakes_run_at_once(self) -> None:
        self.connect(deadline=LONG)
        calls = self.calls(30, HOLD)
        calls += [self.start(lambda: self.client.orders.hold_cart(order_id="o-1", currency="EUR", lines=[])) for _ in range(30)]
        self.wait_for(connections=16, waiting=44)

        self.server.allow_handshakes(4)
        self.wait_for(connections=20, waiting=40)

        self.let_all_through()
        self.assertEqual([call.result(PATIENCE) for call in calls], [{}] * 60)

    def test_a_commit_connects_before_waiting_holds(self) -> None:
        self.connect()
        self.calls(60, HOLD)
        self.wait_for(connections=16, waiting=44)
        (commit,) = self.calls(1, COMMIT)
        self.wait_for(connections=16, waiting=45)

        self.server.allow_handshakes(1)
        self.wait_for(connections=17, waiting=44)
        self.assertEqual(len(self.client._transport._options.handshakes._waiting_new_work), 44)

        self.server.allow_handshakes()
        self.assertEqual(commit.result(PATIENCE), {})

    def test_a_call_with_a_free_connection_does_not_wait(self) -> None:
        self.connect()
        self.server.allow_handshakes(1)
        self.call_on_kept_connection()

        # In the asyncio client, the first hold takes the free connection and returns it.
        self.calls(30, HOLD)
        self.wait_until(lambda: len(self.server.connections) == 17)
        self.server.answer_holds.set()
        self.wait_until(self.has_free_connection)

        self.assertEqual(self.call_on_kept_connection(), {})
        self.assertEqual(len(self.server.connections), 17)

    def has_free_connection(self) -> bool:
        return True

    def test_the_deadline_holds_while_a_call_waits(self) -> None:
        self.connect()
        self.calls(16, HOLD)
        self.wait_for(connections=16, waiting=0)

        self.client._orders_transport._options.deadline = 0.05
        error = self.start(lambda: self.client.orders.release_order(order_id="o-1")).exception(PATIENCE)
        assert isinstance(error, CofferError)
        self.assertFalse(error.unknown)
        self.wait_for(connections=16, waiting=0)

    def test_timeouts_lose_no_slot(self) -> None:
        self.connect(deadline=0.2)
        for call in self.calls(60, HOLD):
            self.assertIsInstance(call.exception(PATIENCE), CofferError)

        self.let_all_through()
        self.wait_until(lambda: not self.client._transport._options.handshakes._holders)


@needs_aiohttp
class AsyncConnections(Connections):
    def connect(self, **options: Any) -> None:
        trust = ssl.create_default_context(cafile=self.certificate)
        self.patch("aiohttp.TCPConnector._get_ssl_context", lambda *_: trust)
        self.client = AsyncClient(self.server.url, max_attempts=1, attempt_timeout=LONG, **options)
        self.started: list[concurrent.futures.Future[Any]] = []

        self.loop = asyncio.new_event_loop()
        self.thread = threading.Thread(target=self.loop.run_forever, daemon=True)
        self.thread.start()
        self.addCleanup(self.stop)

    def stop(self) -> None:
        self.let_all_through()
        concurrent.futures.wait(self.started, PATIENCE)
        self.start(self.client.close).result(PATIENCE)
        self.start(lambda: asyncio.sleep(0.1)).result(PATIENCE)  # aiohttp does not wait for TLS connections to close

        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join()
        self.loop.close()

    def start(self, call: Callable[[], Any]) -> concurrent.futures.Future[Any]:
        self.started.append(asyncio.run_coroutine_threadsafe(call(), self.loop))
        return self.started[-1]

    def call_on_kept_connection(self) -> Any:
        return self.calls(1, COMMIT)[0].result(PATIENCE)

    def has_free_connection(self) -> bool:
        return self.started[1].done()

    def test_a_commit_passes_holds_that_have_all_their_connections(self) -> None:
        self.connect()
        self.server.allow_handshakes()
        self.calls(2000, HOLD)
        self.wait_until(lambda: len(self.server.methods) == 100)

        self.assertEqual(self.call_on_kept_connection(), {})
        self.assertEqual(len(self.server.connections), 101)

    def test_views_and_holds_have_their_own_connections(self) -> None:
        self.connect()
        self.server.allow_handshakes()
        self.calls(200, HOLD)
        self.wait_until(lambda: len(self.server.methods) == 100)

        (view,) = self.calls(1, VIEW)
        self.assertEqual(view.result(PATIENCE), {})


class Patience(unittest.IsolatedAsyncioTestCase):
    """New work gives up after 4 seconds of 5, so that it is never sent with too little time left."""

    def test_of_threads(self) -> None:
        for is_new_work, seconds in (True, 4), (False, 5):
            with mock.patch("threading.Event.wait", return_value=False) as wait:
                with self.assertRaises(TimeoutError), Slots(0).hold(5, is_new_work):
                    pass
            wait.assert_called_once_with(seconds)

    async def test_of_tasks(self) -> None:
        loop = asyncio.get_running_loop()

        for is_new_work, seconds in (True, 4), (False, 5):
            with mock.patch.object(loop, "call_later", side_effect=lambda _, expire: loop.call_soon(expire)) as call_later:
                with self.assertRaises(TimeoutError):
                    await Slots(0).hold_async(5, is_new_work).__aenter__()
            call_later.assert_called_once_with(seconds, mock.ANY)
