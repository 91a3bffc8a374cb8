"""The drill's Python callers; see foreignCaller in callers.go. Usage: caller.py threads|asyncio URL"""

import asyncio
import os
import sys
from concurrent.futures import ThreadPoolExecutor

from coffer import AsyncClient, Client, CofferError
from coffer.v1.orders import CartLine

LINES: list[CartLine] = [{"line_id": "socks", "price_minor": 100}]


def report(order: str, result: str) -> None:
    os.write(1, f"{order} {result}\n".encode())  # one write, so that threads do not mix their lines


def check_out(coffer: Client, order: str) -> None:
    try:
        cart = coffer.orders.hold_cart(order_id=order, currency="USD", lines=LINES, codes=["SALE"])
        report(order, "held")
        coffer.orders.commit_order(
            order_id=order, revision=cart["revision"], payment_id=order, amount_minor=cart["due_minor"], paid=True
        )
        report(order, "paid")
    except CofferError:
        report(order, "failed")


async def check_out_async(coffer: AsyncClient, order: str) -> None:
    try:
        cart = await coffer.orders.hold_cart(order_id=order, currency="USD", lines=LINES, codes=["SALE"])
        report(order, "held")
        await coffer.orders.commit_order(
            order_id=order, revision=cart["revision"], payment_id=order, amount_minor=cart["due_minor"], paid=True
        )
        report(order, "paid")
    except CofferError:
        report(order, "failed")


def with_threads(url: str) -> None:
    coffer = Client(url)
    with ThreadPoolExecutor(16) as threads:
        for line in sys.stdin:
            threads.submit(check_out, coffer, line.strip())


async def with_asyncio(url: str) -> None:
    async with AsyncClient(url) as coffer, asyncio.TaskGroup() as tasks:
        while line := await asyncio.to_thread(sys.stdin.readline):
            tasks.create_task(check_out_async(coffer, line.strip()))


if sys.argv[1] == "threads":
    with_threads(sys.argv[2])
else:
    asyncio.run(with_asyncio(sys.argv[2]))
