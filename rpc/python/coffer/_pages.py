"""Iterators over the pages of a call."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, AsyncIterator, Awaitable, Callable, Iterator, Mapping, TypeVar

if TYPE_CHECKING:
    from typing_extensions import ParamSpec

    _Fields = ParamSpec("_Fields")

_Page = TypeVar("_Page", bound=Mapping[str, Any])


def pages(method: Callable[_Fields, _Page], /, *args: _Fields.args, **fields: _Fields.kwargs) -> Iterator[_Page]:
    """Yields each page of a call, and reads the next one only when you ask for it.

        rows = [row for page in pages(coffer.credits.statement, wallet="acme") for row in page["rows"]]
    """
    while True:
        page = method(*args, **fields)
        fields["page_token"] = page["next_page_token"]
        yield page

        if not fields["page_token"]:
            return


async def async_pages(method: Callable[_Fields, Awaitable[_Page]], /, *args: _Fields.args, **fields: _Fields.kwargs) -> AsyncIterator[_Page]:
    """Is like pages, for a method of AsyncClient."""
    while True:
        page = await method(*args, **fields)
        fields["page_token"] = page["next_page_token"]
        yield page

        if not fields["page_token"]:
            return
