"""Holds back new work while a server refuses it. Nothing here does I/O.

A refusal costs the server up to two fifths of a checkout, so a flood that reaches it leaves little time for sales. A
client that is being refused therefore sends about as many calls as the server accepts, and a tenth more to find out
whether there is room again. It refuses the rest itself.
"""

from __future__ import annotations

import threading
from time import monotonic
from typing import Any, Mapping

#: The class of each method that starts new work. Each class has its own throttle, so that refused views and checks stop no hold.
NEW_WORK: dict[str, str] = {
    "ReservationService/HoldCart": "hold",
    "ReservationService/HoldOrder": "hold",
    "ReservationService/Reserve": "hold",
    "CreditService/Hold": "hold",
    "CreditService/Charge": "hold",
    "ReservationService/PriceCart": "check",
    "CouponService/CheckCode": "check",
}

# Counts are in tenths of a call, so that they add up exactly.
_CALL: int = 10
_TENTH: int = 1
_ENGAGE_AT: int = 10 * _CALL
_PROBES_PER_SECOND: int = 2 * _CALL

_MEMORY: float = 5.0  # seconds after the last refusal
# The longest retry delays that a server asks for.
_BURST_DELAY_MS: int = 5000
_FLOOD_DELAY_MS: int = 6000

# The fields that name a configured rate limit. Such a limit says nothing about the server's load.
_RATE_LIMITS: frozenset[str] = frozenset({"key", "rate"})


def new_work(method: str, fields: Mapping[str, Any]) -> str | None:
    """Returns the class of a call that starts new work, or None. A delivered charge bills work that is done."""
    return None if fields.get("delivered") else NEW_WORK.get(method)


class Throttles:
    """The throttles of one tenant at one server: at most one for each class. It is safe for use by multiple threads."""

    def __init__(self) -> None:
        self._lock: threading.Lock = threading.Lock()
        self._by_class: dict[str, _Throttle] = {}

    def refusal(self, work: str, is_retry: bool) -> dict[str, Any] | None:
        """Returns None if an attempt may be sent, and otherwise an error in the server's format."""
        with self._lock:
            now = monotonic()
            throttle = self._find(work, now)
            if throttle is None or throttle.admit(now, is_retry):
                return None

            return _not_sent(throttle.last.get("retry_after_ms", 0), throttle.last.get("flood", False))

    def is_engaged(self, work: str) -> bool:
        """Reports whether attempts of a class may be refused."""
        with self._lock:
            throttle = self._find(work, monotonic())
            return throttle is not None and throttle.engaged_at is not None

    def count_acceptance(self, work: str) -> None:
        """Counts an attempt that the server has evaluated."""
        with self._lock:
            throttle = self._find(work, monotonic())
            if throttle is not None:
                throttle.count_acceptance()

    def count_failure(self, work: str, error: Mapping[str, Any], timed_out: bool, is_last: bool) -> None:
        """Counts an attempt that was sent and has failed. is_last is set if its call ends with it."""
        from_server = bool(error.get("details"))  # as opposed to a proxy or the network

        if error.get("reason") == "OVERLOADED":
            if _needs_throttle(error, is_last):
                self._count_refusal(work, error)
        elif timed_out or error["code"] == "deadline_exceeded":
            self._count_timeout(work)
        elif from_server:
            self.count_acceptance(work)

    def _count_timeout(self, work: str) -> None:
        """Counts a timeout that follows a refusal as another one. At ten times its capacity, a server cannot even refuse in time."""
        with self._lock:
            now = monotonic()
            throttle = self._find(work, now)
            if throttle is not None:
                throttle.count_refusal(now, throttle.last)

    def _count_refusal(self, work: str, refusal: Mapping[str, Any]) -> None:
        with self._lock:
            now = monotonic()
            throttle = self._find(work, now) or _Throttle()
            throttle.count_refusal(now, refusal)
            self._by_class[work] = throttle

    def _find(self, work: str, now: float) -> _Throttle | None:
        """Returns the throttle of a class, unless its last refusal is forgotten."""
        throttle = self._by_class.get(work)
        if throttle is None or now - throttle.refused_at >= _MEMORY:
            return None
        return throttle


class _Throttle:
    """The state of one class, from its first refusal until that is forgotten."""

    def __init__(self) -> None:
        self.refused_at: float = 0.0
        self.last: Mapping[str, Any] = {}  # the last refusal

        self._refusals: int = 0
        self.engaged_at: float | None = None
        self._sends: int = 0
        self._retries: int = 0
        self._probes: int = 0  # what time has added to each allowance

    def count_refusal(self, now: float, refusal: Mapping[str, Any]) -> None:
        self.refused_at = now
        self.last = refusal
        self._refusals += _CALL

        if self.engaged_at is None and self._refusals >= _ENGAGE_AT:
            self.engaged_at = now

    def count_acceptance(self) -> None:
        # Ten acceptances cancel a refusal, so a server that refuses 1 call in 20 never engages the throttle.
        if self.engaged_at is None:
            self._refusals = max(0, self._refusals - _TENTH)
            return

        # 100 acceptances allow 110 more attempts, of which 10 may be retries.
        self._sends += _CALL + _TENTH
        self._retries += _TENTH

    def admit(self, now: float, is_retry: bool) -> bool:
        """Reports whether an attempt may be sent, and if so takes it from the allowances."""
        if self.engaged_at is None:
            return True

        # A client whose calls were all refused earns no acceptances. It still sends 2 calls a second.
        probes = int((now - self.engaged_at) * _PROBES_PER_SECOND)
        self._sends += probes - self._probes
        self._retries += probes - self._probes
        self._probes = probes

        may_send = self._sends >= _CALL
        may_retry = self._retries >= _CALL
        if not may_send or (is_retry and not may_retry):
            return False

        self._sends -= _CALL
        if is_retry:
            self._retries -= _CALL
        return True


def _needs_throttle(refusal: Mapping[str, Any], is_last: bool) -> bool:
    if refusal.get("field") in _RATE_LIMITS:
        return False

    # An import with 3,000 callers is refused now and then, and its retries get every call through. A throttle would give
    # their turns to newer calls.
    is_flood: bool = refusal.get("flood", False)
    return is_flood or is_last


def overflow(in_flood: bool) -> dict[str, Any]:
    """Returns the refusal of the client's own queue, with the delay that the server's would ask for."""
    return _not_sent(_FLOOD_DELAY_MS if in_flood else _BURST_DELAY_MS, in_flood, "it has more new work than the server can start in time")


def _not_sent(retry_after_ms: int, flood: bool, because: str = "the server is refusing new work") -> dict[str, Any]:
    advice = "wait for the retry delay, then send the same request"
    return {
        "code": "unavailable",
        "reason": "OVERLOADED",
        "message": f"OVERLOADED: this client did not send the request, because {because}; {advice}",
        "next": advice,
        "retry_after_ms": retry_after_ms,
        "flood": flood,
    }
