"""Python client for the Coffer ledger. It depends only on the standard library.

    coffer = Client("http://127.0.0.1:7420", tenant="shop")
    coffer.reservations.reserve(order_id="o-1", benefit_key="coupon:SPRING", budget="SPRING",
                                amount_minor=1250, currency="BRL", ttl="900s")
    coffer.reservations.commit(order_id="o-1", benefit_key="coupon:SPRING")

Methods take the request's fields as keyword arguments and return the response as a dict, whose type is in
coffer.v1.messages. Amounts are ints in minor units. Times ("2026-05-31T12:00:00Z") and durations ("900s") are strings.
"""

from ._client import Client
from ._error import CofferError
from ._webhook import verify_webhook

__all__ = ["Client", "CofferError", "verify_webhook"]
