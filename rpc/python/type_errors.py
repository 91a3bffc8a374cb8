"""Calls that the types must reject. Only mypy checks this file: it fails on an ignore comment that is not needed."""

from coffer import AsyncClient, Client


def missing_fields(client: Client) -> None:
    orders = client.orders
    orders.price_cart(currency="BRL")  # type: ignore[call-arg]
    orders.check_gift_card(customer="c-17")  # type: ignore[call-arg]
    orders.hold_cart(currency="BRL", lines=[])  # type: ignore[call-arg]
    orders.hold_cart(order_id="o-1", lines=[])  # type: ignore[call-arg]
    orders.hold_cart(order_id="o-1", currency="BRL")  # type: ignore[call-arg]
    orders.hold_cart(order_id="o-1", currency="BRL", lines=[{"line_id": "shoes"}])  # type: ignore[typeddict-item]
    orders.hold_cart(order_id="o-1", currency="BRL", lines=[], discounts=[{"campaign": "SALE"}])  # type: ignore[typeddict-item]
    orders.commit_order(order_id="o-1", amount_minor=100, paid=True)  # type: ignore[call-arg]
    orders.commit_order(order_id="o-1", revision=1, paid=True)  # type: ignore[call-arg]
    orders.release_order()  # type: ignore[call-arg]
    orders.refund_order(order_id="o-1", everything=True)  # type: ignore[call-arg]
    orders.refund_order(order_id="o-1", refund_id="r-1", lines=[{"line_id": "shoes"}])  # type: ignore[typeddict-item]
    orders.reverse_payment(order_id="o-1", undo=True)  # type: ignore[call-arg]
    orders.get_order()  # type: ignore[call-arg]


async def missing_fields_with_asyncio(client: AsyncClient) -> None:
    await client.orders.commit_order(order_id="o-1", amount_minor=100, paid=True)  # type: ignore[call-arg]
