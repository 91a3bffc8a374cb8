"""What Meter and AsyncMeter share: which calls run, what they owe, and when each bill is due."""

from __future__ import annotations

import contextlib
import dataclasses
import math
import os
import threading
import time
import uuid
from datetime import timedelta
from typing import Awaitable, Callable, Iterator, Mapping, NamedTuple, cast

from ._async_client import AsyncClient
from ._bills import Bill, Bills
from ._blocking import Awaiting
from ._durations import with_seconds
from ._error import CofferError
from ._journal import AsyncJournal, FileJournal, Journal
from ._retries import Retries, is_outage, is_temporary, is_unanswered
from ._totals import Hold, send_bill
from ._usage import log, model_of, updated
from .v1.messages import ModelUsage

# The rejections of a hold for which the holds of ended calls may be to blame.
_NO_ROOM = {"DEBT_CAP", "INSUFFICIENT_BUDGET", "LIMIT_REACHED"}


class Call(NamedTuple):
    wallet: str
    at_most: int
    attributes: dict[str, str]
    ttl: str | timedelta
    outage_allowance: int


@dataclasses.dataclass
class _Running:
    #: Set while the call sends running totals.
    hold: Hold | None = None
    is_kept: bool = False
    is_final: bool = False


class Calls:
    """The methods of a meter that do not wait for Coffer."""

    def __init__(self, coffer: object, unit: str, journal: str | os.PathLike[str] | Journal | AsyncJournal | None) -> None:
        if not unit or not isinstance(unit, str):
            raise ValueError(f'unit is {unit!r} (allowed: the unit of your wallets, such as "CREDIT")')

        self._file: FileJournal | None = None
        if isinstance(journal, (str, os.PathLike)):
            journal = self._file = FileJournal(journal)
        if journal is not None and not all(hasattr(journal, method) for method in ("load", "save", "remove")):
            raise TypeError(f"journal is {journal!r} (allowed: None, a path, or an object with load, save and remove)")

        self._coffer = cast(AsyncClient, Awaiting(coffer))
        self._unit = unit
        self._has_journal = journal is not None
        self._pid = os.getpid()
        self._closed = False

        self._lock = threading.RLock()
        self._bills = Bills(journal)
        # The rest is not in the journal, because the calls of the previous process have ended.
        self._running: dict[str, _Running] = {}
        self._maximums: dict[str, int] = {}  # of the unheld calls whose cost is still open
        self._retries = Retries()
        self._finished = 0  # the number of bills that Coffer has taken
        self._in_outage = False  # Coffer has not answered the last request

    def _wake(self) -> None:
        """Starts the timer unless it runs. It ends once the meter is idle."""
        raise NotImplementedError

    def _start_sending(self, charge_id: str) -> None:
        """Sends a bill in the background."""
        raise NotImplementedError

    def add(self, charge_id: str, cost: int) -> None:
        """Adds to the count of a running call. Do so before you pass its output on."""
        _check_amount("cost", cost)
        with self._state():
            bill = self._count_of(charge_id)
            if bill:
                self._bills.set(charge_id, dataclasses.replace(bill, cost=bill.cost + cost))

    def set_count(self, charge_id: str, cost: int, usage: ModelUsage | None = None) -> None:
        """Replaces the count of a running call, and its tokens. Use it for a provider that reports usage during a stream."""
        _check_amount("cost", cost)
        with self._state():
            bill = self._count_of(charge_id)
            if bill:
                self._bills.set(charge_id, dataclasses.replace(bill, cost=cost, usage=updated(bill.usage, usage or {})))

    def set_final_cost(self, charge_id: str, cost: int, usage: ModelUsage | None = None) -> None:
        """States what a call has cost in all, with its model and tokens. Any process may do so, at any time and repeatedly.

        This ends the count, and Coffer bills or refunds the difference. The latest cost stands, but 0 yields to any other.
        The meter starts sending at once. Call flush before you answer a webhook.
        """
        _check_amount("cost", cost)
        if not charge_id or not isinstance(charge_id, str):
            raise ValueError(f"charge_id is {charge_id!r} (allowed: an ID that charge has returned)")

        with self._state():
            if charge_id in self._running:
                self._running[charge_id].is_final = True
            else:
                self._maximums.pop(charge_id, None)

            bill = self._bills.get(charge_id) or Bill(0, {})
            self._retries.forget(charge_id)
            try:
                self._bills.set(charge_id, bill.followed_by([{"cost": cost, "usage": updated(bill.usage, usage) if usage else bill.usage}]))
            finally:
                self._wake()
                self._start_sending(charge_id)

    def keep_hold(self, charge_id: str) -> None:
        """Keeps a running call's hold until its final cost or the end of its ttl, beyond its block and any restart.

        Call this once the provider has accepted a task that ends by webhook. Only set_final_cost bills that task.
        """
        with self._state():
            bill = self._count_of(charge_id)
            if not bill:
                return  # the webhook has already come
            if bill.cost > 0:
                raise ValueError(f"charge {charge_id} has a count")

            # An unheld task keeps its bill of 0, which tells Coffer the wallet that its final cost is for.
            self._running[charge_id] = _Running(is_kept=True)
            if not bill.unheld:
                self._bills.delete(charge_id)

    def unsettled(self) -> dict[str, int]:
        """Returns the ended and final costs that Coffer has yet to take, by charge ID."""
        self._check_process()
        with self._lock:
            return {charge_id: bill.cost for charge_id, bill in self._unsent() if bill.cost > 0 or bill.final}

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
            raise RuntimeError("this meter belongs to the parent process: create a meter after the fork")

    def _is_inherited(self) -> bool:
        return os.getpid() != self._pid

    def _count_of(self, charge_id: str) -> Bill | None:
        """Returns the count of a running call, or None if a final cost has ended it."""
        call = self._running.get(charge_id)
        if not call or call.is_kept:
            raise ValueError(f"charge {charge_id} is not running")
        return None if call.is_final else self._bills.get(charge_id)

    def _unsent_bill(self, charge_id: str) -> Bill | None:
        with self._lock:
            bill = self._bills.get(charge_id)
            return bill if bill and (bill.final or charge_id not in self._running) else None

    def _unsent(self) -> list[tuple[str, Bill]]:
        return [(charge_id, bill) for charge_id, bill in self._bills.items() if bill.final or charge_id not in self._running]

    def _due_bills(self, until: float = math.inf) -> list[str]:
        with self._lock:
            return self._retries.due((charge_id for charge_id, _ in self._unsent()), until)

    def _bills_that_may_make_room(self) -> list[str]:
        with self._lock:
            return [charge_id for charge_id in self._due_bills() if not self._retries.is_rejected(charge_id)]

    def _due_now(self) -> tuple[list[str], list[str]]:
        """Returns the timer's work: the IDs of the running totals that are due, and those of the bills."""
        now = time.monotonic()
        with self._lock:
            holds = [(call.hold.due, charge_id) for charge_id, call in self._running.items() if call.hold and call.hold.due <= now]
        return [charge_id for _, charge_id in sorted(holds)], self._due_bills(now)

    def _is_idle(self) -> bool:
        return self._closed or self._bills.is_empty()

    async def _begin(self, call: Call, send: Callable[[list[str]], Awaitable[object]]) -> str:
        """Returns the ID of a call that may run."""
        _check_amount("at_most", call.at_most, least=1)
        _check_amount("outage_allowance", call.outage_allowance)
        with_seconds(call.ttl, [], "ttl")
        await self._bills.load()

        try:
            return await self._hold_making_room(call, send)
        except CofferError as error:
            charge_id = self._open_unheld(call) if is_outage(error) else None
            if not charge_id:
                raise

        with self._abandoned_on_error(charge_id):
            await self._bills.saved(charge_id)
        return charge_id

    async def _hold_making_room(self, call: Call, send: Callable[[list[str]], Awaitable[object]]) -> str:
        finished = self._finished
        try:
            return await self._hold(call)
        except CofferError as error:
            # A bill may have made room between the refusal and its response.
            if error.reason not in _NO_ROOM or not (self._bills_that_may_make_room() or self._finished > finished):
                raise

        # After an outage, the last call still holds 620 of 1,100 credits, although it cost 40. Its bill makes room for this one.
        await send(self._bills_that_may_make_room())
        return await self._hold(call)

    async def _hold(self, call: Call) -> str:
        # An erasure removes a call's attributes, but not its usage.
        charge_id = self._open(Bill(0, model_of(call.attributes)))
        with self._abandoned_on_error(charge_id):
            await self._bills.saved(charge_id)

        start = time.monotonic()
        try:
            with self._noting_outages():
                await self._coffer.credits.hold(
                    job_id=charge_id, wallet=call.wallet, amount_minor=call.at_most, currency=self._unit, ttl=call.ttl, attributes=call.attributes)
        except BaseException as error:
            # Releases are never throttled, so 1,000 refused holds must not become 1,000 releases of nothing.
            nothing_held = isinstance(error, CofferError) and not error.unknown
            if nothing_held:
                self._abandon(charge_id)
            else:
                self._end(charge_id)
            raise

        ttl = float(with_seconds(call.ttl, [], "ttl").rstrip("s"))
        with self._state():
            self._running[charge_id].hold = Hold(charge_id, ttl, start)
        return charge_id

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
            self._running[charge_id] = _Running()
            self._wake()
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
            call = self._running.pop(charge_id, None)
            cost_is_open = call and call.is_kept and not call.is_final
            if not cost_is_open:
                self._maximums.pop(charge_id, None)

    def _forget(self, charge_id: str) -> None:
        self._maximums.pop(charge_id, None)
        self._retries.forget(charge_id)
        with contextlib.suppress(Exception):  # the next flush writes the journal again, and reports its error
            self._bills.delete(charge_id)

    @contextlib.contextmanager
    def _noting_outages(self) -> Iterator[None]:
        try:
            yield
        except CofferError as error:
            self._in_outage = is_outage(error)
            raise
        self._in_outage = False

    async def _report(self, charge_id: str) -> Exception | None:
        """Sends the running total of a call that still counts. Returns the error, if any."""
        with self._lock:
            call, count = self._running.get(charge_id), self._bills.get(charge_id)
            if not call or not call.hold or not count or call.is_final:
                return None

        try:
            with self._noting_outages():
                await call.hold.report(self._coffer, count)
        except Exception as error:
            log.warning("the running total of charge %s failed: %s", charge_id, error)
            return error
        return None

    async def _send_first(self, charge_id: str) -> Exception | None:
        """Tries once to send the first total of a bill. Returns the error if that total must be sent again."""
        bill = self._unsent_bill(charge_id)
        if not bill:
            return None

        total, failure = bill.first(), None
        try:
            with self._noting_outages():
                await send_bill(self._coffer, self._unit, charge_id, total)
        except Exception as error:
            log.warning("charge %s of %d failed: %s", charge_id, total.cost, error)
            failure = error

        with self._lock:
            rest = (self._bills.get(charge_id) or bill).without(total)

            # A later cost takes the place of one that Coffer rejects.
            if failure and (is_temporary(failure) or not rest):
                self._retries.postpone(charge_id, failure)
                return failure

            self._finished += 1
            if not rest:
                self._forget(charge_id)
                return None

            with contextlib.suppress(Exception):  # see _forget
                self._bills.set(charge_id, rest)
            return None

    def _raised(self) -> set[str]:
        with self._lock:
            return self._retries.raised()

    def _raise_unless_safe(self, failures: Mapping[str, Exception], raised: set[str]) -> None:
        """Raises the error of a bill that no journal has. A rejection is raised once, or one bill would fail every webhook."""
        new = {charge_id: failure for charge_id, failure in failures.items() if is_unanswered(failure) or charge_id not in raised}
        if self._has_journal or not new:
            return

        with self._lock:
            self._retries.mark_raised(new)
        raise next(iter(new.values()))

    def _retry_journal(self) -> None:
        with self._lock:
            self._bills.retry()

    def _end_all(self) -> None:
        """Refuses further changes, and makes every bill due, also those of running calls."""
        with self._lock:
            self._closed = True
            self._running.clear()

    def _close_journal(self) -> None:
        left = self.unsettled()
        if left:
            fate = "stay in its journal" if self._has_journal else f"are lost: {left}"
            log.warning("the meter closes with %d unsettled calls, which %s", len(left), fate)

        if self._file:
            with self._lock:
                self._file.close()


def _check_amount(name: str, amount: int, least: int = 0) -> None:
    if type(amount) is not int or not least <= amount < 2**63:
        raise ValueError(f"{name} is {amount!r} (allowed: an int from {least}, in minor units)")
