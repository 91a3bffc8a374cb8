"""Conversion between Python values and the API's JSON."""

from __future__ import annotations

import base64
import functools
import json
from datetime import datetime, timedelta, timezone
from typing import TYPE_CHECKING, Any, AsyncGenerator, Iterator, Mapping, Optional, Protocol, TypeVar, Union, cast, get_args, get_origin, get_type_hints

if TYPE_CHECKING:
    from typing_extensions import NotRequired as NotRequired
else:
    NotRequired = Optional  # typing.NotRequired requires Python 3.11

Response = TypeVar("Response")

#: A timedelta, or a string such as "5m" or "1h30m". Responses have seconds, such as "300s".
Duration = Union[str, timedelta]
#: A datetime with a time zone, or an RFC 3339 string. Responses have strings.
Timestamp = Union[str, datetime]

# The fields that are maps with keys chosen by the caller.
_USER_MAPS: frozenset[str] = frozenset({"attributes", "input"})


class Sender(Protocol):
    """Sends requests and returns parsed JSON."""

    def unary(self, method: str, fields: Mapping[str, Any]) -> dict[str, Any]: ...

    def stream(self, method: str, fields: Mapping[str, Any]) -> Iterator[dict[str, Any]]: ...


class Service:
    """The base class of the generated services."""

    def __init__(self, sender: Sender) -> None:
        self._sender: Sender = sender

    def _unary(self, method: str, response: type[Response], fields: Mapping[str, Any]) -> Response:
        return cast(Response, decode(response, self._sender.unary(method, fields)))

    def _stream(self, method: str, response: type[Response], fields: Mapping[str, Any]) -> Iterator[Response]:
        return (decode(response, message) for message in self._sender.stream(method, fields))


class AsyncSender(Protocol):
    """A Sender for asyncio."""

    async def unary(self, method: str, fields: Mapping[str, Any]) -> dict[str, Any]: ...

    def stream(self, method: str, fields: Mapping[str, Any]) -> AsyncGenerator[dict[str, Any], None]: ...


class AsyncService:
    """The base class of the generated services for asyncio."""

    def __init__(self, sender: AsyncSender) -> None:
        self._sender: AsyncSender = sender

    async def _unary(self, method: str, response: type[Response], fields: Mapping[str, Any]) -> Response:
        return cast(Response, decode(response, await self._sender.unary(method, fields)))

    async def _stream(self, method: str, response: type[Response], fields: Mapping[str, Any]) -> AsyncGenerator[Response, None]:
        messages = self._sender.stream(method, fields)
        try:
            async for message in messages:
                yield decode(response, message)
        finally:
            await messages.aclose()


def encode(fields: Mapping[str, Any]) -> bytes:
    """Returns a request as JSON, without the fields that are None. Only a rate may be a float, because floats can lose money."""
    body = json.dumps({name: value for name, value in fields.items() if value is not None}, default=_encode_object)
    json.loads(body, object_hook=_check_floats, parse_constant=_reject_float)
    return body.encode()


def check_prices(lines: object) -> None:
    """Rejects a line whose price is None, as after a failed lookup. The API would read it as 0, and sell the line for nothing."""
    for index, line in enumerate(lines if isinstance(lines, (list, tuple)) else []):
        if isinstance(line, Mapping) and any(line.get(name, 0) is None for name in ("price_minor", "priceMinor")):
            raise TypeError(f"lines[{index}].price_minor is None (allowed: an int, in minor units)")


def gift_card_check(code: str, customer: str | None, address: str | None) -> dict[str, Any]:
    """Returns the request of CheckCode that asks for a gift card's balance."""
    shopper = {"customer": customer, "address": address}
    return {"code": code, "code_type": "CODE_TYPE_GIFT_CARD", "attributes": {name: value for name, value in shopper.items() if value}}


def _encode_object(value: object) -> str:
    if isinstance(value, datetime):
        if value.utcoffset() is None:
            raise ValueError(f"{value} has no time zone (allowed: a datetime with tzinfo)")
        return value.astimezone(timezone.utc).isoformat().replace("+00:00", "Z")
    if not isinstance(value, (bytes, bytearray)):
        raise TypeError(f"{value!r} cannot be sent (allowed: str, int, bool, bytes, list, dict)")
    return base64.b64encode(value).decode()


def _check_floats(message: dict[str, Any]) -> None:
    for name, value in message.items():
        for item in value if isinstance(value, list) else [value]:
            if isinstance(item, float) and name not in ("tax_percent", "percent"):
                _reject_float(str(item))


def _reject_float(number: str) -> None:
    raise TypeError(f"{number} is not an integer (allowed: amounts as an int, in minor units)")


def decode(annotation: Any, value: Any) -> Any:
    """Converts parsed JSON to the annotated type. Fields that this client does not know are kept as they are."""
    origin, args = get_origin(annotation), get_args(annotation)
    if annotation is int or annotation is float:
        return annotation(value)
    if annotation is bytes:
        return base64.b64decode(value)
    if origin is Union:
        return decode(args[0], value)
    if origin is list:
        return [decode(args[0], item) for item in value]
    if origin is dict:
        return {key: decode(args[1], item) for key, item in value.items()}
    if annotation is not None and isinstance(value, dict):
        return {name: decode(_field_types(annotation).get(name), item) for name, item in value.items()}
    return value


@functools.lru_cache(maxsize=None)
def _field_types(message: Any) -> dict[str, Any]:
    return get_type_hints(message)


def decode_amounts(value: Any, is_amount: bool = False) -> Any:
    """Converts the fields whose names end in "_minor" to ints, and leaves all others as they are in JSON."""
    if isinstance(value, list):
        return [decode_amounts(item, is_amount) for item in value]
    if isinstance(value, dict):
        return {name: item if name in _USER_MAPS and not is_amount else decode_amounts(item, is_amount or name.endswith("_minor")) for name, item in value.items()}
    return int(value) if is_amount else value
