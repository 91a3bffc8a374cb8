"""The rules of a call: what is sent, what a response means, and when to try again. Nothing here does I/O."""

from __future__ import annotations

import asyncio
import json
import math
import random
import re
import socket
import struct
from time import monotonic
from typing import Any, Mapping, NamedTuple

from . import _process
from ._codec import encode
from ._durations import with_seconds
from ._error import REJECTIONS, CofferError
from ._options import Options
from ._throttle import new_work, overflow
from .v1.services import DURATIONS, READ_ONLY

_FIRST_DELAY, _MAX_DELAY = 0.02, 2.0  # seconds
_TIMEOUTS = (TimeoutError, socket.timeout, asyncio.TimeoutError)  # one class from Python 3.11 on

# In a Connect stream, flags and a length precede each message.
ENVELOPE: struct.Struct = struct.Struct(">BI")
_END_OF_STREAM: int = 2


class Answer(NamedTuple):
    """The result of one attempt: a response or an error."""

    ok: bool
    body: dict[str, Any]
    timed_out: bool = False
    #: True if the throttle has kept the attempt from being sent.
    throttled: bool = False


class Call:
    """An encoded request. An argument that cannot be sent raises TypeError or ValueError here, before any attempt."""

    content_type: str = "application/json"

    def __init__(self, options: Options, method: str, fields: Mapping[str, Any]) -> None:
        if not re.fullmatch(r"[!-~]+", method):
            raise ValueError(f'method is {method!r} (allowed: a name such as "BudgetService/ListBudgets")')
        for path in DURATIONS.get(method, ()):
            fields = with_seconds(fields, path.split("."), path)

        self._options: Options = options
        self.path: str = f"{options.url.path.rstrip('/')}/coffer.v1.{method}"
        self.headers: dict[str, str] = {**options.headers, "Content-Type": self.content_type}
        self.body: bytes = encode(fields)

    def parse(self, status: int, reason: str | None, raw: bytes) -> Answer:
        """Interprets an HTTP response, which may come from a proxy."""
        try:
            body = json.loads(raw)
        except ValueError:
            body = None
        if isinstance(body, dict) and (status == 200 or "code" in body):
            return Answer(status == 200, body)

        code = "unavailable" if status >= 500 or status == 429 else "unimplemented"
        return Answer(False, {"code": code, "message": f"{self._options.url.netloc}: {status} {reason}"})

    def unanswered(self, cause: Exception) -> Answer:
        """Describes a network fault or a timeout."""
        error = {"code": "unavailable", "message": f"{self._options.url.netloc}: {str(cause) or type(cause).__name__}"}
        return Answer(False, error, timed_out=isinstance(cause, _TIMEOUTS))


class UnaryCall(Call):
    """A call with one response, and the state of its attempts."""

    def __init__(self, options: Options, method: str, fields: Mapping[str, Any], first: UnaryCall | None = None) -> None:
        """first is the call whose redirect this one follows. They share a deadline."""
        super().__init__(options, method, fields)
        #: The transport sets this as soon as the current attempt may reach the server.
        self.sent: bool = False
        #: The call's class if it is new work, which may be throttled. Otherwise None.
        self.new_work: str | None = None if options.resent else new_work(method, fields)
        self._is_command: bool = method not in READ_ONLY
        self._end: float = math.inf if options.deadline is None else monotonic() + options.deadline
        if first is not None:
            self._end = first._end
        self._attempts: int = 0
        self._throttled: int = 0  # the attempts that this client has refused
        self._lost: bool = False

    def time_left(self) -> float:
        """Returns the seconds until the deadline. Raises TimeoutError after it."""
        left = self._end - monotonic()
        if left <= 0:
            raise TimeoutError("timed out")
        return left

    def timeout(self) -> float:
        """Returns the seconds that the next wait for the server may take. Raises TimeoutError after the deadline."""
        return min(self.time_left(), self._options.attempt_timeout)

    def throttle(self) -> Answer | None:
        """Returns None if the next attempt may be sent, and otherwise the refusal that takes its place."""
        if self.new_work is None:
            return None

        sent_before = self._attempts > self._throttled
        refusal = self._options.throttles.refusal(self.new_work, sent_before)
        if refusal is None:
            return None

        self._throttled += 1
        return Answer(False, refusal, throttled=True)

    def in_flood(self) -> bool:
        """Reports whether the call's throttle is engaged."""
        return self.new_work is not None and self._options.throttles.is_engaged(self.new_work)

    def overflow(self) -> Answer:
        """Describes an attempt that found no connection in time. Like a refusal of the server, it can engage the throttle."""
        self._throttled += 1
        return Answer(False, overflow(self.in_flood()))

    def succeeded(self) -> None:
        """Records a successful attempt."""
        if self.new_work is not None:
            self._options.throttles.count_acceptance(self.new_work)

    def retry_delay(self, answer: Answer) -> float:
        """Records a failed attempt and returns the seconds to wait before the next. Raises CofferError if there is none."""
        error = answer.body
        code = error["code"]
        from_server = bool(error.get("details"))  # as opposed to a proxy or the network
        rejected = code in REJECTIONS

        turned_away = rejected or (from_server and code == "unavailable")
        if self._is_command and self.sent and not turned_away:
            self._lost = True
        self._attempts += 1
        self.sent = False

        # An attempt without a response may have taken effect. The outcome stays unknown until the server has checked
        # the command's key.
        key_checked = from_server and rejected and code not in ("unauthenticated", "permission_denied")
        unknown = self._lost and not key_checked

        final = rejected or (from_server and code == "internal")
        may_retry = not final and self._attempts < self._options.max_attempts
        delay = _backoff(self._attempts, error.get("retry_after_ms", 0) / 1000)
        too_late = monotonic() + delay >= self._end

        if self.new_work is not None and not answer.throttled:
            self._options.throttles.count_failure(self.new_work, error, answer.timed_out, is_last=too_late or not may_retry)

        times_sent = self._attempts - self._throttled
        if not may_retry:
            raise CofferError(error, times_sent, unknown)
        if too_late:
            message = f"{error.get('message') or code}; the deadline of {self._options.deadline:g} s allows no retry"
            raise CofferError({**error, "message": message}, times_sent, unknown)
        return delay


class StreamCall(Call):
    """A server stream. It is not retried, because only the caller knows where to resume."""

    content_type = "application/connect+json"

    def __init__(self, options: Options, method: str, fields: Mapping[str, Any]) -> None:
        super().__init__(options, method, fields)
        self.body = ENVELOPE.pack(0, len(self.body)) + self.body
        self._opened_in: _process.Process = _process.current()

    def check_process(self) -> None:
        """Raises CofferError in a child of the process that opened the stream, which would take its parent's messages."""
        if _process.current() != self._opened_in:
            message = "the stream was opened before the process forked; open it again in this process"
            raise CofferError({"code": "unavailable", "message": message}, 1, False)

    def has_begun(self, status: int, content_type: str | None) -> bool:
        """Reports whether a response is the stream, and not an error."""
        return status == 200 and content_type == self.content_type

    def message(self, flags: int, raw: bytes) -> dict[str, Any] | None:
        """Returns a message, or None at the end of the stream. Raises CofferError if the stream ends with an error."""
        message: dict[str, Any] = json.loads(raw)
        if not flags & _END_OF_STREAM:
            return message
        if "error" in message:
            raise CofferError(_with_detail(message["error"]), 1, False)
        return None

    def error(self, answer: Answer) -> CofferError:
        """Returns the error of a stream that did not begin, or broke."""
        return CofferError(answer.body, 1, False)


def _with_detail(error: dict[str, Any]) -> dict[str, Any]:
    """Returns a stream's error in the form of a unary call's error, which has the detail's fields at the top level."""
    detail: dict[str, Any] = next((d.get("debug", {}) for d in error.get("details", []) if d.get("type") == "coffer.v1.ErrorDetail"), {})
    return {**{re.sub("([A-Z])", r"_\1", name).lower(): value for name, value in detail.items()}, **error}


def _backoff(attempt: int, retry_after: float) -> float:
    """Returns the seconds to wait: exponential backoff with jitter, and at least the server's retry delay."""
    ceiling = min(_FIRST_DELAY * 2 ** (attempt - 1), _MAX_DELAY)
    return max(random.uniform(ceiling / 2, ceiling), random.uniform(retry_after, retry_after * 1.25))
