"""Where a meter keeps the calls that are not yet billed."""

from __future__ import annotations

import os
from typing import Awaitable, Mapping, Protocol


class Journal(Protocol):
    """A store of one meter's entries, which are short strings. Two meters must never use the same entries at once."""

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
    """A journal in a SQLite file. A write survives a crash of the process, but may not survive a power loss."""

    def __init__(self, path: str | os.PathLike[str]) -> None:
        # Python can be built without these modules, and the clients do not need them.
        import ctypes
        import sqlite3

        if os.fspath(path) in ("", ":memory:"):
            raise ValueError(f"journal is {path!r} (allowed: the path of a file, or a journal such as MemoryJournal())")

        self._pid = os.getpid()
        self._ctypes = ctypes
        self._file = sqlite3.connect(path, isolation_level=None, timeout=0, check_same_thread=False)
        try:
            self._prepare(path)
        except BaseException as error:
            self._file.close()
            if isinstance(error, sqlite3.OperationalError) and "locked" in str(error):
                raise RuntimeError(f"another meter has locked {path}: give each process its own journal") from error
            raise

    def _prepare(self, path: object) -> None:
        # A second process would settle the calls that this one is still running, so it must fail to open the file.
        self._file.execute("PRAGMA locking_mode = EXCLUSIVE")
        self._file.execute("PRAGMA journal_mode = WAL")
        self._file.execute("PRAGMA synchronous = NORMAL")
        self._file.execute("CREATE TABLE IF NOT EXISTS entries (id TEXT PRIMARY KEY, entry TEXT NOT NULL)")

        tables = {name for (name,) in self._file.execute("SELECT name FROM sqlite_master")}
        for table in tables & {"charges", "finals", "overruns"}:
            if self._file.execute(f"SELECT 1 FROM {table}").fetchone():
                raise RuntimeError(f"{path} has unsettled calls of the sample meter.py: let that sample settle them, and give this meter another file")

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
