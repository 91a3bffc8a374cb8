"""Python client for the Coffer ledger. Client needs only the standard library, and AsyncClient needs aiohttp.

    coffer = Client("http://127.0.0.1:7420", tenant="shop", deadline=5)
    coffer.reservations.reserve(order_id="o-1", benefit_key="coupon:SPRING", budget="SPRING",
                                amount_minor=1250, currency="BRL", ttl="900s")
    coffer.reservations.commit(order_id="o-1", benefit_key="coupon:SPRING")

Methods take the request's fields as keyword arguments and return the response as a dict, whose type is in
coffer.v1.messages. Amounts are ints in minor units. Times ("2026-05-31T12:00:00Z") and durations ("900s") are strings.
"""

from ._async_client import AsyncClient
from ._client import Client
from ._error import CofferError
from ._options import Region
from ._webhook import verify_webhook

__all__ = ["AsyncClient", "Client", "CofferError", "Region", "verify_webhook"]
