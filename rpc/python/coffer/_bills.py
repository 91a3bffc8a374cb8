"""What each unbilled call owes. The bills are in memory, and each change goes on to the journal, if there is one."""

from __future__ import annotations

import asyncio
import dataclasses
import functools
import inspect
import json
from typing import Any, Awaitable, Iterable, Mapping, Sequence, TypedDict

from ._journal import AsyncJournal, Journal
from .v1.messages import ModelUsage


class Unheld(TypedDict):
    """What Coffer does not know of a call that has run without a hold."""

    wallet: str
    attributes: dict[str, str]


class Total(TypedDict):
    cost: int
    usage: ModelUsage


@dataclasses.dataclass(frozen=True)
class Bill:
    cost: int
    usage: ModelUsage
    #: The cost is final, as opposed to a count.
    final: bool = False
    unheld: Unheld | None = None
    #: The unsent final costs that were stated before this one. Coffer needs them all: a final 0 does not replace a final 40.
    earlier: Sequence[Total] = ()

    def finals(self) -> list[Total]:
        return [*self.earlier, {"cost": self.cost, "usage": self.usage}] if self.final else []

    def with_finals(self, finals: Sequence[Total]) -> Bill:
        return Bill(finals[-1]["cost"], finals[-1]["usage"], True, self.unheld, finals[:-1])

    def followed_by(self, later: Sequence[Total]) -> Bill:
        """Returns the bill with further final costs, which replace its count."""
        finals = self.finals()
        return self.with_finals(finals + [total for total in later if total not in finals])

    def first(self) -> Bill:
        """Returns the total to send next."""
        return self.with_finals(self.finals()[:1]) if self.final else self

    def without(self, sent: Bill) -> Bill | None:
        """Returns what is left to send after a total. Final costs may have been stated while that total was on its way."""
        finals = [total for total in self.finals() if total not in sent.finals()]
        return self.with_finals(finals) if finals else None

    def entry(self) -> str:
        return json.dumps({name: value for name, value in vars(self).items() if name != "earlier" or value})


class Bills:
    """The bills of one meter, by charge ID. Its user must keep threads apart.

    A blocking journal is written at once, and its errors reach the caller. An asynchronous one is written in the background.
    In both cases, memory changes first, so a journal that fails loses no bill while the process lives.
    """

    def __init__(self, journal: Journal | AsyncJournal | None) -> None:
        self._journal: Any = journal
        self._bills: dict[str, Bill] = {}
        self._unheld: dict[str, set[str]] = {}  # charge IDs by wallet
        self._unsaved: set[str] = set()
        self._writes: dict[str, asyncio.Future[Any]] = {}
        self._failure: BaseException = RuntimeError("the journal is not written")

        self._loading: Awaitable[Mapping[str, str]] | None = None
        self.is_loaded: bool = False

        entries = {} if journal is None else journal.load()
        if isinstance(entries, Awaitable):
            self._loading = entries
        else:
            self._restore(entries)

    async def load(self) -> None:
        """Waits for the entries of an asynchronous journal."""
        if self.is_loaded:
            return

        pending: Any = self._loading or self._journal.load()
        self._loading = loading = asyncio.ensure_future(pending)
        try:
            entries = await asyncio.shield(loading)
        except Exception:
            self._loading = None
            raise

        if not self.is_loaded:
            self._restore(entries)

    def _restore(self, entries: Mapping[str, str]) -> None:
        for charge_id, entry in entries.items():
            stored = Bill(**json.loads(entry))

            # A final cost may have been stated while the journal was read.
            newer = self._bills.get(charge_id)
            self._remember(charge_id, stored.followed_by(newer.finals()) if newer else stored)
        self.is_loaded = True

    def is_empty(self) -> bool:
        """Reports whether nothing is left to load, to send or to write."""
        return self.is_loaded and not (self._bills or self._unsaved or self._writes)

    def get(self, charge_id: str) -> Bill | None:
        return self._bills.get(charge_id)

    def items(self) -> list[tuple[str, Bill]]:
        return list(self._bills.items())

    def unheld_of(self, wallet: str) -> list[tuple[str, Bill]]:
        return [(charge_id, self._bills[charge_id]) for charge_id in self._unheld.get(wallet, ())]

    def set(self, charge_id: str, bill: Bill) -> None:
        self._remember(charge_id, bill)
        self._write(charge_id)

    def _remember(self, charge_id: str, bill: Bill) -> None:
        self._bills[charge_id] = bill
        if bill.unheld:
            self._unheld.setdefault(bill.unheld["wallet"], set()).add(charge_id)

    def delete(self, charge_id: str) -> None:
        bill = self._bills.pop(charge_id, None)
        if bill and bill.unheld:
            wallet = bill.unheld["wallet"]
            self._unheld[wallet].remove(charge_id)
            if not self._unheld[wallet]:
                del self._unheld[wallet]
        self._write(charge_id)

    def retry(self) -> None:
        """Starts the writes that have failed again."""
        for charge_id in list(self._unsaved):
            self._write(charge_id)

    async def saved(self, charge_id: str | None = None) -> None:
        """Waits until the journal has the changes so far, of one call or of all. Raises the journal's error if it has not."""
        ids = {charge_id} if charge_id else {*self._writes, *self._unsaved}

        # A write that is under way may lack the latest change, but the one after it has that change.
        for _ in range(2):
            writes = [self._writes[waiting] for waiting in ids if waiting in self._writes]
            if writes:
                await asyncio.wait(writes)

        self.check(ids)

    def check(self, ids: Iterable[str] | None = None) -> None:
        """Raises the journal's error if the last write of one of these calls, or of any call, has failed."""
        if any(waiting in self._unsaved and waiting not in self._writes for waiting in (self._unsaved if ids is None else ids)):
            raise self._failure

    def _write(self, charge_id: str) -> None:
        if self._journal is None:
            return

        self._unsaved.add(charge_id)
        if not self.is_loaded or charge_id in self._writes:
            return

        bill = self._bills.get(charge_id)
        result = self._journal.save(charge_id, bill.entry()) if bill else self._journal.remove(charge_id)
        self._unsaved.remove(charge_id)

        if inspect.isawaitable(result):
            self._writes[charge_id] = asyncio.ensure_future(result)
            self._writes[charge_id].add_done_callback(functools.partial(self._written, charge_id))

    def _written(self, charge_id: str, write: asyncio.Future[Any]) -> None:
        del self._writes[charge_id]

        failure = RuntimeError("a write to the journal was cancelled") if write.cancelled() else write.exception()
        if failure:
            self._failure = failure
            self._unsaved.add(charge_id)
        elif charge_id in self._unsaved:
            self._write(charge_id)
