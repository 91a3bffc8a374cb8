"""Where a meter keeps the calls that are not yet billed."""

from __future__ import annotations

import contextlib
import itertools
import os
from typing import TYPE_CHECKING, Awaitable, Mapping, Protocol

if TYPE_CHECKING:
    import sqlite3


class Journal(Protocol):
    """A store of one meter's entries, which are short strings. A meter ends the calls that it loads, so give each its own."""

    def load(self) -> Mapping[str, str]:
        """Returns all entries by charge ID. The meter calls this when it starts."""

    def save(self, charge_id: str, entry: str, /) -> object:
        """Adds or replaces an entry."""

    def remove(self, charge_id: str, /) -> object:
        """Removes an entry, if it exists."""


class AsyncJournal(Protocol):
    """A Journal for AsyncMeter whose methods are coroutines. The writes of one ID never overlap."""

    def load(self) -> Awaitable[Mapping[str, str]]: ...

    def save(self, charge_id: str, entry: str, /) -> Awaitable[object]: ...

    def remove(self, charge_id: str, /) -> Awaitable[object]: ...


class MemoryJournal:
    """A journal that ends with its process. A crash loses the unsettled calls."""

    def __init__(self) -> None:
        self._entries: dict[str, str] = {}

    def load(self) -> Mapping[str, str]:
        return dict(self._entries)

    def save(self, charge_id: str, entry: str, /) -> None:
        self._entries[charge_id] = entry

    def remove(self, charge_id: str, /) -> None:
        self._entries.pop(charge_id, None)


class FileJournal:
    """A journal in a SQLite file. A write survives a crash of the process, but may not survive a power loss.

    A process locks its file. While another has meter.db, as during a deployment, it takes meter.db.2, and so on. It also
    takes over the entries of those files that no process has.
    """

    def __init__(self, path: str | os.PathLike[str]) -> None:
        import ctypes  # Python can be built without this module and sqlite3, and the clients do not need them

        first = os.fspath(path)
        if first in ("", ":memory:"):
            raise ValueError(f"journal is {path!r} (allowed: the path of a file, or a journal such as MemoryJournal())")

        self._pid = os.getpid()
        self._ctypes = ctypes

        paths = itertools.chain([first], (f"{first}.{number}" for number in itertools.count(2)))
        self._file: sqlite3.Connection = next(filter(None, map(_open_unless_locked, paths)))
        for other in filter(None, map(_open_unless_locked, itertools.takewhile(os.path.exists, paths))):
            with contextlib.closing(other):
                self._take_over(other)

    def _take_over(self, other: sqlite3.Connection) -> None:
        # Both files can have an entry of one call. The other's then waits for the next start.
        for charge_id, entry in other.execute("SELECT id, entry FROM entries").fetchall():
            if self._file.execute("INSERT OR IGNORE INTO entries VALUES (?, ?)", [charge_id, entry]).rowcount:
                other.execute("DELETE FROM entries WHERE id = ?", [charge_id])

    def load(self) -> Mapping[str, str]:
        return dict(self._file.execute("SELECT id, entry FROM entries"))

    def save(self, charge_id: str, entry: str, /) -> None:
        self._file.execute("INSERT OR REPLACE INTO entries VALUES (?, ?)", [charge_id, entry])

    def remove(self, charge_id: str, /) -> None:
        self._file.execute("DELETE FROM entries WHERE id = ?", [charge_id])

    def close(self) -> None:
        self._file.close()

    def __del__(self) -> None:
        # A child that closes the file, even by exiting, deletes the log to which its parent still writes. The extra
        # reference keeps Python from closing it.
        if hasattr(self, "_file") and os.getpid() != self._pid:
            self._ctypes.pythonapi.Py_IncRef(self._ctypes.py_object(self._file))


def _open_unless_locked(path: str) -> sqlite3.Connection | None:
    import sqlite3

    file = sqlite3.connect(path, isolation_level=None, timeout=0, check_same_thread=False)
    try:
        file.execute("PRAGMA locking_mode = EXCLUSIVE")
        file.execute("PRAGMA journal_mode = WAL")
        file.execute("PRAGMA synchronous = NORMAL")
        file.execute("CREATE TABLE IF NOT EXISTS entries (id TEXT PRIMARY KEY, entry TEXT NOT NULL)")

        tables = {name for (name,) in file.execute("SELECT name FROM sqlite_master")}
        for table in tables & {"charges", "finals", "overruns"}:
            if file.execute(f"SELECT 1 FROM {table}").fetchone():
                raise RuntimeError(f"{path} has unsettled calls of the sample meter.py: let that sample settle them, and give this meter another file")
    except BaseException as error:
        file.close()
        if isinstance(error, sqlite3.OperationalError) and "locked" in str(error):
            return None
        raise
    return file
