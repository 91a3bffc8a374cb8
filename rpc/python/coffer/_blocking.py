"""Lets one coroutine serve both clients. Its calls to a blocking client never suspend it, so it needs no event loop."""

from __future__ import annotations

import inspect
from typing import Any, Coroutine, TypeVar

_T = TypeVar("_T")


class Awaiting:
    """A view of a client or an adapter in which each method is awaited, whether it blocks or not."""

    def __init__(self, target: Any) -> None:
        self._target = target

    def __getattr__(self, name: str) -> Awaiting:
        return Awaiting(getattr(self._target, name))

    async def __call__(self, *args: Any, **fields: Any) -> Any:
        result = self._target(*args, **fields)
        return await result if inspect.isawaitable(result) else result


def finish(coroutine: Coroutine[Any, Any, _T]) -> _T:
    """Runs a coroutine that awaits only blocking calls, and returns its result."""
    try:
        coroutine.send(None)
    except StopIteration as end:
        result: _T = end.value
        return result

    coroutine.close()
    raise TypeError("a method needs an event loop: use AsyncMeter or AsyncBilling")
