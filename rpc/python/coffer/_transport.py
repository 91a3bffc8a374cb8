"""Blocking HTTP, with the standard library."""

from __future__ import annotations

import contextlib
import http.client
import struct
import threading
from typing import Any, Callable, Iterator, Mapping

from . import _deadline, _keepalive
from ._call import ENVELOPE, Answer, Call, StreamCall, UnaryCall
from ._options import Options


class Transport:
    """Sends calls to one server, over one connection per thread and one per stream."""

    def __init__(self, options: Options, sleep: Callable[[float], None]) -> None:
        self._options, self._sleep = options, sleep
        self._thread: threading.local = threading.local()

    def unary(self, method: str, fields: Mapping[str, Any]) -> dict[str, Any]:
        """Sends a call, retries it while that is safe and may help, and returns the response."""
        call = UnaryCall(self._options, method, fields)
        while True:
            answer = self._attempt(call)
            if answer.ok:
                return answer.body
            self._sleep(call.retry_delay(answer.body))

    def stream(self, method: str, fields: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
        """Yields the messages of a server stream."""
        call = StreamCall(self._options, method, fields)
        with contextlib.closing(self._new_connection()) as connection:
            try:
                connection.connect()
                connection.sock.settimeout(None)  # a stream may be idle
                _keepalive.enable(connection.sock)
                response = _post(connection, call)
                if not call.has_begun(response.status, response.getheader("Content-Type")):
                    raise call.error(call.parse(response.status, response.reason, response.read()))

                while True:
                    flags, size = ENVELOPE.unpack(response.read(ENVELOPE.size))
                    message = call.message(flags, response.read(size))
                    if message is None:
                        return
                    yield message
            except (OSError, http.client.HTTPException, struct.error, ValueError) as cause:
                raise call.error(call.unanswered(cause)) from cause

    def close(self) -> None:
        """Closes the calling thread's connection."""
        if hasattr(self._thread, "connection"):
            self._thread.connection.close()

    def _attempt(self, call: UnaryCall) -> Answer:
        try:
            connection = self._connection(call)
            if self._options.deadline is not None:
                connection.sock = _deadline.BoundedSocket(connection.sock, call.timeout)

            call.sent = True
            with _post(connection, call) as response:
                return call.parse(response.status, response.reason, response.read())
        except (OSError, http.client.HTTPException) as cause:
            self.close()
            return call.unanswered(cause)

    def _connection(self, call: UnaryCall) -> http.client.HTTPConnection:
        """Returns the calling thread's connection, and opens it if necessary."""
        time_left = call.time_left()
        connection: http.client.HTTPConnection | None = getattr(self._thread, "connection", None)
        if connection is not None and connection.sock is not None:
            return connection

        connection = self._new_connection()
        if self._options.deadline is None:
            connection.connect()
        else:
            _deadline.connect(connection, time_left)

        self._thread.connection = connection
        return connection

    def _new_connection(self) -> http.client.HTTPConnection:
        url, timeout = self._options.url, self._options.attempt_timeout
        if url.scheme == "https":
            return http.client.HTTPSConnection(url.netloc, timeout=timeout)
        return http.client.HTTPConnection(url.netloc, timeout=timeout)


def _post(connection: http.client.HTTPConnection, call: Call) -> http.client.HTTPResponse:
    connection.request("POST", call.path, call.body, call.headers)
    return connection.getresponse()
