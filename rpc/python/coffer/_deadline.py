"""Deadlines for http.client. Its own timeout starts again with every byte, and does not cover the lookup of a name."""

from __future__ import annotations

import concurrent.futures
import http.client
import io
import socket
import threading
from typing import Any, Callable


def connect(connection: http.client.HTTPConnection, seconds: float, on_end: Callable[[], None]) -> None:
    """Connects, or raises TimeoutError, after which the connection must not be used.

    on_end is called once the handshake has ended, which can be after the timeout.
    """
    connected: concurrent.futures.Future[None] = concurrent.futures.Future()
    connected.add_done_callback(lambda _: on_end())

    def run() -> None:
        try:
            connection.connect()
            connected.set_result(None)
        except Exception as error:
            connected.set_exception(error)

    # A lookup cannot be interrupted, so it runs in a thread that can be left behind.
    try:
        threading.Thread(target=run, name="coffer-connect", daemon=True).start()
    except RuntimeError as no_thread:
        connected.set_exception(no_thread)

    try:
        connected.result(seconds)
    except concurrent.futures.TimeoutError:
        connected.add_done_callback(lambda _: connection.close())
        raise TimeoutError("timed out") from None


class BoundedSocket:
    """The part of a socket that http.client uses. It asks for a new timeout before each read and write."""

    def __init__(self, sock: socket.socket | BoundedSocket, timeout: Callable[[], float]) -> None:
        self._sock: socket.socket = sock._sock if isinstance(sock, BoundedSocket) else sock
        self._timeout = timeout

    def sendall(self, data: bytes) -> None:
        rest = memoryview(data)
        while rest:
            self._sock.settimeout(self._timeout())
            sent = self._sock.send(rest)
            rest = rest[sent:]

    def makefile(self, mode: str) -> io.BufferedReader:
        return io.BufferedReader(_Reader(self._sock, self._timeout))

    def close(self) -> None:
        self._sock.close()


class _Reader(io.RawIOBase):
    def __init__(self, sock: socket.socket, timeout: Callable[[], float]) -> None:
        self._sock, self._timeout = sock, timeout
        # After "Connection: close", http.client closes the socket before it reads the body. A file keeps it open.
        self._file = sock.makefile("rb", buffering=0)

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int | None:
        self._sock.settimeout(self._timeout())
        return self._file.readinto(buffer)

    def close(self) -> None:
        self._file.close()
        super().close()
