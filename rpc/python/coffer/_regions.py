"""Which region an answer names, and what to send there. Nothing here does I/O."""

from __future__ import annotations

from typing import Any, Mapping, NamedTuple

from ._error import CofferError

_CARTS: tuple[str, ...] = ("ReservationService/PriceCart", "ReservationService/HoldCart")


class Redirect(NamedTuple):
    """A request to repeat in another region. If it has only one of a call's facts, index_of_fact is that fact's."""

    region: str
    fields: Mapping[str, Any]
    index_of_fact: int | None = None

    def merge(self, response: dict[str, Any], answer: dict[str, Any]) -> dict[str, Any]:
        """Returns the call's response once the other region has answered."""
        if self.index_of_fact is None:
            return answer

        response["results"][self.index_of_fact] = answer["results"][0]
        return response


def of_request(method: str, fields: Mapping[str, Any]) -> str:
    """Returns the home of a cart, or "". One without benefits would succeed in any region, and leave a second order behind."""
    attributes = fields.get("attributes")
    is_cart = method in (*_CARTS, "ReservationService/HoldOrder") and isinstance(attributes, Mapping)
    return str(fields["attributes"].get("home", "")) if is_cart else ""


def of_error(error: CofferError) -> str:
    """Returns the name of the region to which an error sends its call, or ""."""
    return _of_rejection({"reason": error.reason, "field": error.field, "value": error.value, "region": error.region})


def of_response(method: str, fields: Mapping[str, Any], response: Mapping[str, Any]) -> list[Redirect]:
    """Returns the redirects of a call that was accepted."""
    if method == "FactService/SubmitFacts":
        regions = [result.get("region", "") for result in response.get("results", [])]
        return [Redirect(region, {"facts": [fields["facts"][i]]}, i) for i, region in enumerate(regions) if region]

    if method == "CouponService/CheckCode":
        region = _of_rejection(response.get("rejection") or {})
    elif method in _CARTS:
        region = response.get("region", "")
    else:
        result = response.get("order") or response.get("outcome")
        region = result.get("region", "") if isinstance(result, dict) else ""
    return [Redirect(region, fields)] if region else []


def _of_rejection(detail: Mapping[str, str]) -> str:
    if detail.get("reason") != "WRONG_REGION":
        return ""

    # The check of a code names the home region only as the value of the attribute.
    return detail.get("value" if detail.get("field") == "attributes.home" else "region", "")
