"""State that a forked process must not share with its parent: connections, locks and throttles."""

from __future__ import annotations

import os
from typing import Callable, Generic, Tuple, TypeVar

_T = TypeVar("_T")

#: A process's ID, and the number of forks that led to it. The ID alone can be that of an ancestor that has ended. The
#: number alone misses a server that forks without Python's hooks, such as uWSGI.
Process = Tuple[int, int]

_forks: int = 0


def current() -> Process:
    """Identifies the calling process."""
    return os.getpid(), _forks


def _count_fork() -> None:
    global _forks
    _forks += 1


if hasattr(os, "register_at_fork"):  # Windows cannot fork
    os.register_at_fork(after_in_child=_count_fork)


class PerProcess(Generic[_T]):
    """A value that each process creates for itself. It is safe for use by multiple threads.

    It has no lock, which a child could inherit in the locked state. A child keeps its parent's value, and never touches it.
    """

    def __init__(self, create: Callable[[], _T]) -> None:
        self._create = create
        self._values: dict[Process, _T] = {}

    def get(self) -> _T:
        """Returns the calling process's value."""
        process = current()
        if process not in self._values:
            self._values.setdefault(process, self._create())  # of two threads, the first wins
        return self._values[process]
