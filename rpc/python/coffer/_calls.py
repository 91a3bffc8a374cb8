"""What Meter and AsyncMeter share: which calls run, what they owe, and when each bill is due."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import threading
import time
import uuid
from datetime import timedelta
from typing import Awaitable, Callable, Iterator, NamedTuple, cast

from ._async_client import AsyncClient
from ._bills import Bill, Bills
from ._blocking import Awaiting
from ._durations import with_seconds
from ._error import CofferError
from ._journal import AsyncJournal, FileJournal, Journal
from ._payer import Payer
from ._usage import log, model_of, sendable
from .v1.messages import ModelUsage

RETRY_SECONDS: float = 30
MAX_RETRY_SECONDS: float = 24 * 3600

# The rejections of a hold for which the holds of ended calls may be to blame.
_NO_ROOM = {"DEBT_CAP", "INSUFFICIENT_BUDGET", "LIMIT_REACHED"}


class Call(NamedTuple):
    wallet: str
    at_most: int
    attributes: dict[str, str]
    ttl: str | timedelta
    outage_allowance: int


class _Retry(NamedTuple):
    due: float
    pause: float  # after the next failure


class Calls:
    """The methods of a meter that do not wait for Coffer."""

    def __init__(self, coffer: object, unit: str, journal: str | os.PathLike[str] | Journal | AsyncJournal) -> None:
        if not unit or not isinstance(unit, str):
            raise ValueError(f'unit is {unit!r} (allowed: the unit of your wallets, such as "CREDIT")')

        self._file: FileJournal | None = None
        if isinstance(journal, (str, os.PathLike)):
            journal = self._file = FileJournal(journal)
        if not all(hasattr(journal, method) for method in ("load", "save", "remove")):
            raise TypeError(f"journal is {journal!r} (allowed: a path, MemoryJournal(), or an object with load, save and remove)")

        self._coffer = cast(AsyncClient, Awaiting(coffer))
        self._unit = unit
        self._payer = Payer(self._coffer, unit)
        self._pid = os.getpid()
        self._closed = False

        self._lock = threading.RLock()
        self._bills = Bills(journal)
        # The rest is not in the journal, because the calls of the previous process have ended.
        self._running: set[str] = set()
        self._maximums: dict[str, int] = {}  # of the unheld calls whose cost is still open
        self._kept: set[str] = set()  # the running calls that end by webhook
        self._retries: dict[str, _Retry] = {}
        self._finished = 0  # the number of bills that Coffer has taken

    def add(self, charge_id: str, cost: int) -> None:
        """Adds to the count of a running call. Do so before you pass its output on."""
        _check_amount("cost", cost)
        with self._state():
            bill = self._counting(charge_id)
            if not bill.final:
                self._bills.set(charge_id, dataclasses.replace(bill, cost=bill.cost + cost))

    def set_count(self, charge_id: str, cost: int, usage: ModelUsage | None = None) -> None:
        """Replaces the count of a running call, and its tokens. Use it for a provider that reports usage during a stream."""
        _check_amount("cost", cost)
        with self._state():
            bill = self._counting(charge_id)
            if not bill.final:
                self._bills.set(charge_id, dataclasses.replace(bill, cost=cost, usage=_updated(bill.usage, usage or {})))

    def set_final_cost(self, charge_id: str, cost: int, usage: ModelUsage | None = None) -> None:
        """States what a call has cost in all, which ends its count. Any process may do so, at any time and repeatedly.

        If the call is settled, the meter charges or refunds the difference. It does so once, and only logs a later cost.
        usage has the call's model and tokens. The first tokens to reach Coffer stand.
        """
        _check_amount("cost", cost)
        if not charge_id or not isinstance(charge_id, str):
            raise ValueError(f"charge_id is {charge_id!r} (allowed: an ID that charge has returned)")

        with self._state():
            bill = self._bills.get(charge_id) or Bill(0, {})
            self._retries.pop(charge_id, None)
            if charge_id not in self._running:
                self._maximums.pop(charge_id, None)
            self._bills.set(charge_id, Bill(cost, _updated(bill.usage, usage) if usage else bill.usage, True, bill.unheld))

    def keep_hold(self, charge_id: str) -> None:
        """Keeps a running call's hold until its final cost or the end of its ttl, beyond its block and any restart.

        Call this once the provider has accepted a task that ends by webhook. Only set_final_cost bills that task.
        """
        with self._state():
            bill = self._counting(charge_id)
            if bill.final:
                return  # the webhook has already come
            if bill.cost > 0:
                raise ValueError(f"charge {charge_id} has a count")

            # An unheld task keeps its bill of 0, which tells Coffer the wallet that its final cost corrects.
            self._kept.add(charge_id)
            if not bill.unheld:
                self._bills.delete(charge_id)

    def unsettled(self) -> dict[str, int]:
        """Returns the cost of each call that has ended and that Coffer has yet to take, by charge ID."""
        self._check_process()
        with self._lock:
            return {charge_id: bill.cost for charge_id, bill in self._ended() if bill.cost > 0 or bill.final}

    def _state(self) -> threading.RLock:
        """Returns the lock of the calls, if they may change."""
        self._check_open()
        return self._lock

    def _check_open(self) -> None:
        self._check_process()
        if self._closed:
            raise RuntimeError("the meter is closed")

    def _check_process(self) -> None:
        if self._is_inherited():
            raise RuntimeError("this meter belongs to the parent process: create a meter with its own journal after the fork")

    def _is_inherited(self) -> bool:
        return os.getpid() != self._pid

    def _counting(self, charge_id: str) -> Bill:
        bill = self._bills.get(charge_id)
        if not bill or charge_id not in self._running or charge_id in self._kept:
            raise ValueError(f"charge {charge_id} is not running")
        return bill

    def _ended(self) -> list[tuple[str, Bill]]:
        return [(charge_id, bill) for charge_id, bill in self._bills.items() if charge_id not in self._running]

    def _due(self) -> list[str]:
        """Returns the IDs of the bills to send: first the new ones, and then those that have waited longest."""
        with self._lock:
            times = {charge_id: self._retries[charge_id].due if charge_id in self._retries else 0 for charge_id, _ in self._ended()}

        now = time.monotonic()
        return sorted((charge_id for charge_id, due in times.items() if due <= now), key=times.__getitem__)

    async def _begin(self, call: Call, flush: Callable[[], Awaitable[None]]) -> str:
        """Returns the ID of a call that may run."""
        _check_amount("at_most", call.at_most, least=1)
        _check_amount("outage_allowance", call.outage_allowance)
        with_seconds(call.ttl, [], "ttl")
        await self._bills.load()

        try:
            return await self._hold_making_room(call, flush)
        except CofferError as error:
            # An overloaded server has answered, and work without a hold would defeat its refusal.
            is_outage = error.unanswered and error.reason != "OVERLOADED"
            charge_id = self._open_unheld(call) if is_outage else None
            if not charge_id:
                raise

        with self._abandoned_on_error(charge_id):
            await self._bills.saved(charge_id)
        return charge_id

    async def _hold_making_room(self, call: Call, flush: Callable[[], Awaitable[None]]) -> str:
        finished = self._finished
        try:
            return await self._hold(call)
        except CofferError as error:
            # A flush may have made room between the refusal and its response.
            if error.reason not in _NO_ROOM or not (self._due() or self._finished > finished):
                raise

        # Of 1,100 credits, the last call still holds 620, although it cost 40. Its settlement makes room for this one.
        await flush()
        return await self._hold(call)

    async def _hold(self, call: Call) -> str:
        # An erasure removes a call's attributes, but not its usage.
        charge_id = self._open(Bill(0, model_of(call.attributes)))
        with self._abandoned_on_error(charge_id):
            await self._bills.saved(charge_id)

        try:
            await self._coffer.credits.hold(
                job_id=charge_id, wallet=call.wallet, amount_minor=call.at_most, currency=self._unit, ttl=call.ttl, attributes=call.attributes)
            return charge_id
        except BaseException as error:
            # Releases are never throttled, so 1,000 refused holds must not become 1,000 releases of nothing.
            nothing_held = isinstance(error, CofferError) and not error.unknown
            if nothing_held:
                self._abandon(charge_id)
            else:
                self._end(charge_id)
            raise

    def _open_unheld(self, call: Call) -> str | None:
        """Starts a call without a hold, if its allowance has room.

        The allowance is 500. One call has cost 40, and another runs with a maximum of 300. So this one may cost up to 160.
        """
        with self._state():
            owed = sum(max(bill.cost, self._maximums.get(charge_id, 0)) for charge_id, bill in self._bills.unheld_of(call.wallet))
            if owed + call.at_most > call.outage_allowance:
                return None

            # The unanswered hold may have arrived, and would refuse a charge under its ID.
            charge_id = self._open(Bill(0, model_of(call.attributes), unheld={"wallet": call.wallet, "attributes": call.attributes}))
            self._maximums[charge_id] = call.at_most
            return charge_id

    def _open(self, bill: Bill) -> str:
        # The ID is never the caller's: repeating one would replay its hold, and the second call would be free.
        charge_id = str(uuid.uuid4())
        with self._state(), self._abandoned_on_error(charge_id):
            self._running.add(charge_id)
            self._bills.set(charge_id, bill)
        return charge_id

    @contextlib.contextmanager
    def _abandoned_on_error(self, charge_id: str) -> Iterator[None]:
        try:
            yield
        except BaseException:
            self._abandon(charge_id)
            raise

    def _abandon(self, charge_id: str) -> None:
        """Forgets a call that has neither run nor held anything."""
        with self._lock:
            self._end(charge_id)
            self._forget(charge_id)

    def _end(self, charge_id: str) -> None:
        if self._is_inherited():
            return

        with self._lock:
            bill = self._bills.get(charge_id)
            cost_is_open = charge_id in self._kept and not (bill and bill.final)
            if not cost_is_open:
                self._maximums.pop(charge_id, None)

            self._running.discard(charge_id)
            self._kept.discard(charge_id)

    def _forget(self, charge_id: str) -> None:
        self._maximums.pop(charge_id, None)
        self._retries.pop(charge_id, None)
        with contextlib.suppress(Exception):  # the next flush writes the journal again, and reports its error
            self._bills.delete(charge_id)

    async def _send(self, charge_id: str) -> bool:
        """Tries once to send a bill, and returns whether Coffer has answered."""
        bill = self._bills.get(charge_id)
        if not bill:
            return True

        try:
            await self._payer.pay(charge_id, bill)
        except (CofferError, TypeError, ValueError) as error:
            log.warning("charge %s of %d failed: %s", charge_id, bill.cost, error)
            answered = not (isinstance(error, CofferError) and error.unanswered)
            self._postpone(charge_id, bill, answered)
            return answered

        with self._lock:
            self._finished += 1
            if self._bills.get(charge_id) is bill:  # a final cost that has replaced it is still to be sent
                self._forget(charge_id)
        return True

    def _postpone(self, charge_id: str, bill: Bill, answered: bool) -> None:
        with self._lock:
            if self._bills.get(charge_id) is not bill:
                return

            # Coffer stores each rejection, so a rejected bill is tried less and less often.
            pause = self._retries[charge_id].pause if charge_id in self._retries else RETRY_SECONDS
            next_pause = min(2 * pause, MAX_RETRY_SECONDS) if answered else pause
            self._retries[charge_id] = _Retry(time.monotonic() + pause, next_pause)

    def _retry_journal(self) -> None:
        with self._lock:
            self._bills.retry()

    def _end_all(self) -> None:
        """Refuses further changes, and makes every bill due, also those of running calls."""
        with self._lock:
            self._closed = True
            self._running.clear()
            self._retries.clear()

    def _close_journal(self) -> None:
        left = self.unsettled()
        if left:
            log.warning("the meter closes with %d unsettled calls, which stay in its journal", len(left))

        if self._file:
            with self._lock:
                self._file.close()


def _updated(earlier: ModelUsage, stated: ModelUsage) -> ModelUsage:
    """Returns a newly stated usage, with the earlier model if it names none."""
    usage = model_of(earlier)
    usage.update(sendable(stated))
    return usage


def _check_amount(name: str, amount: int, least: int = 0) -> None:
    if type(amount) is not int or not least <= amount < 2**63:
        raise ValueError(f"{name} is {amount!r} (allowed: an int from {least}, in minor units)")
