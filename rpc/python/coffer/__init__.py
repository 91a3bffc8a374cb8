"""Python client for the Coffer ledger. Client needs only the standard library, and AsyncClient needs aiohttp.

    orders = Client("http://127.0.0.1:7420").orders
    lines = [{"line_id": "shoes", "price_minor": 10000}]
    price = orders.price_cart(order_id="o-1", currency="BRL", lines=lines, codes=["SPRING10"])  # at every view
    cart = orders.hold_cart(order_id="o-1", currency="BRL", lines=lines, codes=["SPRING10"])  # when the shopper goes to pay
    orders.commit_order(order_id="o-1", revision=cart["revision"], payment_id="pay-1", amount_minor=cart["due_minor"], paid=True)

Methods take the request's fields as keyword arguments and return the response as a dict, whose type is in
coffer.v1.messages. Amounts are ints in minor units. Times ("2026-05-31T12:00:00Z") and durations ("900s") are strings.
"""

from ._async_client import AsyncClient
from ._billing import AsyncBilling, Billing
from ._client import Client
from ._error import CofferError
from ._journal import AsyncJournal, Journal, MemoryJournal
from ._meter import AsyncMeter, Meter
from ._options import Region
from ._pages import async_pages, pages
from ._payment import RENEWAL_GRACE, AsyncProvider, AsyncTopUpProvider, Payment, Provider, Reversal, TopUpProvider
from ._usage import anthropic_usage, gemini_usage, openai_usage
from ._webhook import verify_webhook
from .v1.orders import CartDiscount, CartLine, RefundLine

__all__ = [
    "AsyncBilling", "AsyncClient", "AsyncJournal", "AsyncMeter", "AsyncProvider", "AsyncTopUpProvider", "Billing", "CartDiscount", "CartLine", "Client",
    "CofferError", "Journal", "MemoryJournal", "Meter", "Payment", "Provider", "RENEWAL_GRACE", "RefundLine", "Region", "Reversal", "TopUpProvider",
    "anthropic_usage", "async_pages", "gemini_usage", "openai_usage", "pages", "verify_webhook",
]
