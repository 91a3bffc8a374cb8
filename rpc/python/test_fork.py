"""Tests clients and meters that a process inherits from its parent, as under gunicorn --preload or Celery."""

from __future__ import annotations

import asyncio
import contextlib
import gc
import json
import multiprocessing
import os
import shutil
import socketserver
import ssl
import subprocess
import sys
import tempfile
import threading
import unittest
import warnings
from http.server import BaseHTTPRequestHandler
from typing import Any, Callable
from unittest import mock

from coffer import AsyncClient, Client, CofferError, Meter, Region
from coffer._journal import FileJournal
from test_asyncio import Blocking, needs_aiohttp
from test_coffer import frame

PATIENCE = 20  # seconds

needs_fork = unittest.skipUnless(hasattr(os, "fork"), "the system cannot fork")


def in_child(work: Callable[[], object]) -> object:
    """Returns what work returns in a forked process, or the exception that it raises there, as text."""
    context = multiprocessing.get_context("fork")
    results, sender = context.Pipe(duplex=False)

    def run() -> None:
        try:
            sender.send(work())
        except Exception as error:
            sender.send(f"{type(error).__name__}: {error}")

    child = context.Process(target=run)
    child.start()
    try:
        return results.recv() if results.poll(PATIENCE) else "the child hangs"
    finally:
        child.kill()
        child.join()


class Server(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.continue_streams = threading.Event()

    def handle_error(self, request: Any, address: Any) -> None:
        """Ignores the connections that a child leaves open when it ends."""


class Handler(BaseHTTPRequestHandler):
    """Answers with the caller's port, which identifies the connection. It refuses the order "flood" as an overloaded server does."""

    protocol_version = "HTTP/1.1"
    server: Server

    def do_POST(self) -> None:
        request = self.rfile.read(int(self.headers["Content-Length"]))
        if self.path.endswith("/Subscribe"):
            self.stream()
        elif b"flood" in request:
            self.answer(503, {"code": "unavailable", "reason": "OVERLOADED", "retry_after_ms": 6000, "flood": True, "details": [{}]})
        else:
            self.answer(200, {"port": self.client_address[1]})

    def answer(self, status: int, message: dict[str, Any]) -> None:
        body = json.dumps(message).encode()
        self.wfile.write(b"HTTP/1.1 %d -\r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body))

    def stream(self) -> None:
        message, end = frame(0, {}), frame(2, {})
        head = b"HTTP/1.1 200 OK\r\nContent-Type: application/connect+json\r\nContent-Length: %d\r\n\r\n" % len(2 * message + end)
        self.wfile.write(head + message)

        self.server.continue_streams.wait()
        self.wfile.write(message + end)


@needs_fork
class Fork(unittest.TestCase):
    def setUp(self) -> None:
        self.server = Server()
        url = f"{self.secure()}://127.0.0.1:{self.server.server_address[1]}"
        threading.Thread(target=self.server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(self.server.server_close)
        self.addCleanup(self.server.shutdown)
        self.addCleanup(self.server.continue_streams.set)

        self.client: Any = self.connect(url, max_attempts=1, attempt_timeout=PATIENCE / 2, regions={"eu": Region(url)})
        self.addCleanup(lambda: self.caller().close())

    def secure(self) -> str:
        """Returns the server's scheme."""
        return "http"

    def connect(self, url: str, **options: Any) -> Any:
        return Client(url, **options)

    def caller(self) -> Any:
        """Returns the client with blocking methods."""
        return self.client

    def patch(self, target: str, replacement: object) -> None:
        patcher = mock.patch(target, replacement)
        patcher.start()
        self.addCleanup(patcher.stop)

    def hold(self, order_id: str = "o-1", **attributes: str) -> int:
        return int(self.caller().call("ReservationService/HoldCart", order_id=order_id, attributes=attributes)["port"])

    def ports(self) -> list[int]:
        """Returns the connections of the services, of orders, and of another region."""
        cart = self.caller().orders.hold_cart(order_id="o-1", currency="EUR", lines=[])
        return [self.hold(), cart["port"], self.hold(home="eu")]

    def test_a_child_opens_and_keeps_its_own_connections(self) -> None:
        parents = self.ports()
        result: Any = in_child(lambda: (self.ports(), self.ports()))

        self.assertIsInstance(result, tuple, result)
        first, second = result
        self.assertEqual(set(first) & set(parents), set())
        self.assertEqual(second, first)
        self.assertEqual(self.ports(), parents)

    def test_a_child_does_not_close_the_connections_of_its_parent(self) -> None:
        parents = self.ports()
        self.assertIsNone(in_child(lambda: self.caller().close()))
        self.assertEqual(self.ports(), parents)

    def test_a_child_may_drop_the_client(self) -> None:
        def drop() -> None:
            warnings.simplefilter("ignore", ResourceWarning)
            del self.client
            gc.collect()

        parents = self.ports()
        self.assertIsNone(in_child(drop))
        self.assertEqual(self.ports(), parents)

    def test_a_child_does_not_wait_for_the_locks_of_its_parent(self) -> None:
        options = self.client._transport._options
        with options.throttles._lock, options.handshakes._lock:
            self.assertEqual(in_child(lambda: len(self.ports())), 3)

    def test_a_child_is_not_throttled_with_its_parent(self) -> None:
        self.patch("coffer._throttle.monotonic", lambda: 0.0)
        for _ in range(10):
            with self.assertRaises(CofferError):
                self.hold("flood")

        self.assertIsInstance(in_child(self.hold), int)
        with self.assertRaisesRegex(CofferError, "this client did not send the request"):
            self.hold()

    def test_a_child_does_not_read_the_stream_of_its_parent(self) -> None:
        stream = self.client.events.subscribe()
        self.read(stream)
        self.server.continue_streams.set()

        self.assertRegex(str(in_child(lambda: self.read(stream))), "^CofferError: .*opened before the process forked")
        self.assertIsNotNone(self.read(stream))
        self.assertIsNone(self.read(stream))

    def read(self, stream: Any) -> object:
        """Returns a stream's next message, or None at its end."""
        return next(stream, None)


@needs_aiohttp
class AsyncFork(Fork):
    def connect(self, url: str, **options: Any) -> Any:
        self.loops: dict[int, asyncio.AbstractEventLoop] = {}
        self.addCleanup(self.loop().close)
        self.addCleanup(lambda: self.loop().run_until_complete(asyncio.sleep(0.1)))  # aiohttp does not wait for TLS connections to close
        self.patch("coffer._async_transport._MAX_IDLE", PATIENCE)
        return AsyncClient(url, **options)

    def loop(self) -> asyncio.AbstractEventLoop:
        """Returns the event loop of this process."""
        if os.getpid() not in self.loops:
            self.loops[os.getpid()] = asyncio.new_event_loop()
        return self.loops[os.getpid()]

    def caller(self) -> Any:
        return Blocking(self.loop(), self.client)

    def read(self, stream: Any) -> object:
        with contextlib.suppress(StopAsyncIteration):
            return self.loop().run_until_complete(stream.__anext__())
        return None


@unittest.skipUnless(shutil.which("openssl"), "openssl is not installed")
class ForkWithTLS(Fork):
    def secure(self) -> str:
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        certificate, key = os.path.join(directory.name, "certificate.pem"), os.path.join(directory.name, "key.pem")
        request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1"
        subprocess.run([*request.split(), "-out", certificate, "-keyout", key], check=True, capture_output=True)

        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        self.server.socket = context.wrap_socket(self.server.socket, server_side=True)

        self.trust(ssl.create_default_context(cafile=certificate))
        return "https"

    def trust(self, context: ssl.SSLContext) -> None:
        self.patch("ssl._create_default_https_context", lambda: context)


class AsyncForkWithTLS(AsyncFork, ForkWithTLS):
    def trust(self, context: ssl.SSLContext) -> None:
        self.patch("aiohttp.TCPConnector._get_ssl_context", lambda *_: context)


# The child ends as a worker of gunicorn does, with the interpreter's cleanup. The parent then counts a call and crashes.
CRASH_AFTER_A_CHILD = """
import os, sys
from unittest import mock
from coffer import Meter

meter = Meter(mock.Mock(**{"credits.settle.side_effect": OSError}), unit="CREDIT", journal=sys.argv[1])
if os.fork() == 0:
    if sys.argv[2] == "close":
        meter.close()
    sys.exit()

os.wait()
meter.set_final_cost("c-1", 7)
os._exit(0)
"""


@needs_fork
class MeterFork(unittest.TestCase):
    def new_path(self) -> str:
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        return os.path.join(directory.name, "meter.db")

    def test_a_child_cannot_use_the_meter_of_its_parent(self) -> None:
        with contextlib.closing(Meter(mock.Mock(), unit="CREDIT", journal=self.new_path())) as meter:
            self.assertRegex(str(in_child(meter.unsettled)), "^RuntimeError: .*after the fork")
            self.assertEqual(meter.unsettled(), {})

    def test_a_child_that_ends_leaves_the_file_of_its_parent_intact(self) -> None:
        for ending in "exit", "close":
            with self.subTest(ending):
                path = self.new_path()
                subprocess.run([sys.executable, "-c", CRASH_AFTER_A_CHILD, path, ending], check=True, cwd=os.path.dirname(os.path.abspath(__file__)))

                with contextlib.closing(FileJournal(path)) as journal:
                    self.assertEqual(json.loads(journal.load()["c-1"])["cost"], 7)
