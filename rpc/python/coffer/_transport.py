"""Blocking HTTP, with the standard library."""

from __future__ import annotations

import contextlib
import http.client
import struct
import threading
from typing import Any, Callable, Iterator, Mapping

from . import _deadline, _keepalive, _regions
from ._call import ENVELOPE, Answer, Call, StreamCall, UnaryCall
from ._error import CofferError
from ._options import Options
from ._process import PerProcess


class Transport:
    """Sends calls to one server, over one connection per thread of each process, and one per stream."""

    def __init__(self, options: Options, sleep: Callable[[float], None]) -> None:
        self._options, self._sleep = options, sleep
        self._regions: dict[str, Transport] = {name: Transport(other, sleep) for name, other in options.regions.items()}
        self._threads: PerProcess[threading.local] = PerProcess(threading.local)

    @property
    def _thread(self) -> threading.local:
        return self._threads.get()

    def unary(self, method: str, fields: Mapping[str, Any]) -> dict[str, Any]:
        """Sends a call, follows its redirects to known regions, and returns the response."""
        home = self._regions.get(_regions.of_request(method, fields))
        if home is not None:
            return home._send(UnaryCall(home._options, method, fields))

        call = UnaryCall(self._options, method, fields)
        try:
            response = self._send(call)
        except CofferError as error:
            there = self._regions.get(_regions.of_error(error))
            if there is None:
                raise
            return there._send(UnaryCall(there._options, method, fields, call))

        for redirect in _regions.of_response(method, fields, response):
            there = self._regions.get(redirect.region)
            if there is not None:
                answer = there._send(UnaryCall(there._options, method, redirect.fields, call))
                response = redirect.merge(response, answer)
        return response

    def _send(self, call: UnaryCall) -> dict[str, Any]:
        """Sends a call to this server, and retries it while that is safe and may help."""
        while True:
            answer = call.throttle() or self._attempt(call)
            if answer.ok:
                call.succeeded()
                return answer.body
            self._sleep(call.retry_delay(answer))

    def stream(self, method: str, fields: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
        """Yields the messages of a server stream."""
        call = StreamCall(self._options, method, fields)
        with contextlib.closing(self._new_connection()) as connection:
            try:
                with self._options.handshakes.hold(self._options.attempt_timeout):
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
                    call.check_process()
            except (OSError, http.client.HTTPException, struct.error, ValueError) as cause:
                raise call.error(call.unanswered(cause)) from cause

    def close(self) -> None:
        """Closes the calling thread's connections."""
        self._disconnect()
        for there in self._regions.values():
            there.close()

    def _disconnect(self) -> None:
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
            self._disconnect()
            return call.unanswered(cause)

    def _connection(self, call: UnaryCall) -> http.client.HTTPConnection:
        """Returns the calling thread's connection, and opens it if necessary."""
        call.time_left()  # raises after the deadline
        connection: http.client.HTTPConnection | None = getattr(self._thread, "connection", None)
        if connection is not None and connection.sock is not None:
            return connection

        connection = self._connect(call)
        self._thread.connection = connection
        return connection

    def _connect(self, call: UnaryCall) -> http.client.HTTPConnection:
        """Waits for the turn to open a connection, and opens it."""
        with contextlib.ExitStack() as slot:
            slot.enter_context(self._options.handshakes.hold(call.timeout(), is_new_work=call.new_work is not None))
            connection = self._new_connection()

            if self._options.deadline is None:
                connection.connect()
            else:
                # A handshake that outlasts the call keeps its slot.
                time_left = call.time_left()
                _deadline.connect(connection, time_left, on_end=slot.pop_all().close)

        return connection

    def _new_connection(self) -> http.client.HTTPConnection:
        url, timeout = self._options.url, self._options.attempt_timeout
        if url.scheme == "https":
            return http.client.HTTPSConnection(url.netloc, timeout=timeout)
        return http.client.HTTPConnection(url.netloc, timeout=timeout)


def _post(connection: http.client.HTTPConnection, call: Call) -> http.client.HTTPResponse:
    connection.request("POST", call.path, call.body, call.headers)
    return connection.getresponse()
