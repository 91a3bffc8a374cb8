"""The drill's Python callers; see foreignCaller in callers.go. Usage: caller.py threads|asyncio URL"""

import asyncio
import os
import sys
from concurrent.futures import ThreadPoolExecutor

from coffer import AsyncClient, Client, CofferError
from coffer.v1.messages import CartBenefit

BENEFITS: list[CartBenefit] = [{"benefit_key": "coupon", "budget": "SALE", "amount_minor": 1}]


def report(order: str, result: str) -> None:
    os.write(1, f"{order} {result}\n".encode())  # one write, so that threads do not mix their lines


def check_out(coffer: Client, order: str) -> None:
    try:
        coffer.reservations.hold_order(order_id=order, revision=1, currency="USD", ttl="15m", benefits=BENEFITS)
        coffer.reservations.commit_order(order_id=order, revision=1, payment_id=order, paid=True)
        report(order, "paid")
    except CofferError:
        report(order, "failed")


async def check_out_async(coffer: AsyncClient, order: str) -> None:
    try:
        await coffer.reservations.hold_order(order_id=order, revision=1, currency="USD", ttl="15m", benefits=BENEFITS)
        await coffer.reservations.commit_order(order_id=order, revision=1, payment_id=order, paid=True)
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
