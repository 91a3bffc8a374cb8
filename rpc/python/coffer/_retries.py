"""When a bill that has failed is sent again."""

from __future__ import annotations

import dataclasses
import time
from typing import Iterable

from ._error import CofferError

_FIRST_PAUSE_SECONDS: float = 1
RETRY_SECONDS: float = 30
# Coffer stores each rejection, so a rejected bill is tried less and less often.
MAX_RETRY_SECONDS: float = 24 * 3600


@dataclasses.dataclass
class _Retry:
    due: float = 0
    pause: float = 0
    is_rejected: bool = False
    #: flush has raised the rejection.
    is_raised: bool = False


class Retries:
    """The bills that have failed, by charge ID. Its user must keep threads apart."""

    def __init__(self) -> None:
        self._retries: dict[str, _Retry] = {}

    def postpone(self, charge_id: str, failure: Exception) -> None:
        retry = self._retries.setdefault(charge_id, _Retry())
        longest = RETRY_SECONDS if is_temporary(failure) else MAX_RETRY_SECONDS

        retry.pause = min(max(2 * retry.pause, _FIRST_PAUSE_SECONDS), longest)
        retry.due = time.monotonic() + retry.pause
        retry.is_rejected = not is_unanswered(failure)

    def forget(self, charge_id: str) -> None:
        self._retries.pop(charge_id, None)

    def due(self, ids: Iterable[str], until: float) -> list[str]:
        """Returns the bills that are due by a time: first the new ones, and then those that have waited longest."""
        times = {charge_id: self._of(charge_id).due for charge_id in ids}
        return sorted((charge_id for charge_id, due in times.items() if due <= until), key=times.__getitem__)

    def is_rejected(self, charge_id: str) -> bool:
        return self._of(charge_id).is_rejected

    def raised(self) -> set[str]:
        return {charge_id for charge_id, retry in self._retries.items() if retry.is_raised}

    def mark_raised(self, ids: Iterable[str]) -> None:
        for retry in map(self._of, ids):
            retry.is_raised = retry.is_rejected

    def _of(self, charge_id: str) -> _Retry:
        return self._retries.get(charge_id) or _Retry()


def is_unanswered(failure: Exception | None) -> bool:
    return isinstance(failure, CofferError) and failure.unanswered


def is_outage(error: CofferError) -> bool:
    # An overloaded server has answered, and work without a hold would defeat its refusal.
    return error.unanswered and error.reason != "OVERLOADED"


def is_temporary(failure: Exception) -> bool:
    """Reports whether an error says nothing against the bill itself."""
    return isinstance(failure, CofferError) and (failure.unanswered or failure.reason in ("UPGRADE_REQUIRED", "UNAUTHENTICATED"))
