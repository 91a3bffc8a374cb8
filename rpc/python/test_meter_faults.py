"""Plays one call in seeded orders, on two processes that meet outages and crashes. See test_meter.py for the server."""

from __future__ import annotations

import asyncio
import contextlib
import random
import uuid
from typing import Any
from unittest import mock

from coffer import AsyncClient, AsyncMeter
from test_meter import LOG, NO_RESPONSE, MeterCase, kill


class Process:
    """A meter whose requests meet outages and crashes."""

    def __init__(self, coffer: AsyncClient, path: str, seed: float) -> None:
        self.random = random.Random(seed)
        self.failure_rate = self.random.choice([0, 0.1, 0.4])
        self.path = path
        self.crashes = False

        self.client = mock.Mock()
        self.client.credits.hold = coffer.credits.hold
        for method in "settle", "release_hold":
            setattr(self.client.credits, method, self.unreliable(getattr(coffer.credits, method)))

        self.meter = AsyncMeter(self.client, unit="CREDIT", journal=path)

    def unreliable(self, send: Any) -> Any:
        async def request(**fields: Any) -> Any:
            self.maybe_fail()
            response = await send(**fields)
            self.maybe_fail()
            return response

        return request

    def maybe_fail(self) -> None:
        if self.random.random() >= self.failure_rate:
            return
        self.crashes = self.crashes or self.random.random() < 0.5
        raise NO_RESPONSE

    def restart(self) -> None:
        kill(self.meter)
        self.meter = AsyncMeter(self.client, unit="CREDIT", journal=self.path)

    async def flush(self) -> None:
        await self.meter.flush()
        if self.crashes:
            self.crashes = False
            self.restart()


class AnyOrder(MeterCase):
    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        quiet = mock.patch.object(LOG, "disabled", True)
        quiet.start()
        self.addCleanup(quiet.stop)

    async def test_a_call_pays_its_final_cost(self) -> None:
        for seed in range(40):
            with self.subTest(seed=seed):
                await self.check_call(seed)

    async def test_a_call_pays_its_last_cost_despite_approvals(self) -> None:
        await self.require_approvals()
        approved = 0
        for seed in range(20):
            with self.subTest(seed=seed):
                approved += await self.check_revised_call(seed)
        self.assertGreater(approved, 5)

    async def open_wallet(self, funds: int) -> None:
        self.wallet = f"w-{uuid.uuid4().hex}"
        await self.coffer.credits.create_wallet(wallet=self.wallet, currency="CREDIT")
        await self.grant(funds)

    async def check_revised_call(self, seed: int) -> int:
        """States several costs of one call while its refund waits for an approver, and returns the approvals."""
        rng = random.Random(seed)
        await self.open_wallet(1000)
        process = Process(self.coffer, f"{self.path}-{seed}", rng.random())
        charge = await self.use(50)

        approved = 0
        costs = rng.sample([10, 20, 40, 90], k=3)
        for cost in costs:
            process.failure_rate = rng.choice([0, 0.1, 0.4])
            process.meter.set_final_cost(charge, cost)
            await self.flush([process])
            if rng.random() < 0.3:
                approved += await self.decide("approve")

        await self.flush_reliably([process])
        approved += await self.decide("approve")
        await self.flush_reliably([process])
        await self.assert_spent(costs[-1])
        self.assertEqual(process.meter.unsettled(), {})

        kill(process.meter)
        return approved

    async def check_call(self, seed: int) -> None:
        rng = random.Random(seed)
        await self.open_wallet(rng.choice([100, 1000, 1000]))
        cost = rng.choice([0, 10, 30, 90, 100, 150])

        processes = [Process(self.coffer, f"{self.path}-{seed}-{number}", rng.random()) for number in range(2)]
        await self.play(rng, processes, cost)
        await self.flush_reliably(processes)

        for process in processes:
            self.assertEqual(process.meter.unsettled(), {})
            kill(process.meter)

        rows = (await self.coffer.credits.statement(wallet=self.wallet, by_job=True))["rows"]
        for row in rows[1:]:
            self.assertEqual(row["attributes"], {"model": "large"})
        await self.assert_spent(cost)

    async def play(self, rng: random.Random, processes: list[Process], cost: int) -> None:
        streaming = processes[0].meter
        call = contextlib.AsyncExitStack()
        charge = await call.enter_async_context(streaming.charge(self.wallet, 100, {"model": "large"}))

        events = ["count", "flush"] * 4 + ["end", "crash"]
        rng.shuffle(events)

        # The final cost mostly comes last, and may also have come at any earlier time.
        events.insert(rng.choice([rng.randrange(len(events)), len(events), len(events)]), "final")
        if rng.random() < 0.3:
            events.insert(rng.randrange(len(events)), "final")

        for event in events:
            process = rng.choice(processes)
            if event == "count":
                with contextlib.suppress(ValueError, RuntimeError):  # the call or its process has ended
                    streaming.add(charge, rng.choice([10, 40, 60]))
            elif event == "end":
                await call.aclose()
            elif event == "final":
                for receiver in rng.choice([[process], [process], processes]):
                    receiver.meter.set_final_cost(charge, cost)
            elif event == "crash":
                process.restart()
            else:
                await self.flush(processes)

        await self.flush(processes)

    async def flush(self, processes: list[Process]) -> None:
        await asyncio.gather(*(process.flush() for process in processes))

    async def flush_reliably(self, processes: list[Process]) -> None:
        for process in processes:
            process.failure_rate = 0
            await self.flush([process])
            await self.flush([process])  # the first may have shared a request that had already failed
