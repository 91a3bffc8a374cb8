"""Tests when meter.py holds credits, and for how long. See test_meter.py for the server."""

import asyncio
import uuid
from unittest import mock

from coffer import CofferError
from meter import Meter
from test_meter import MeterCase


class Holds(MeterCase):
    async def call(self, at_most, cost):
        """Runs a call, and leaves its settlement for later."""
        async with self.meter.charge(self.wallet, at_most) as charge:
            self.meter.add(charge, cost)

    async def start_job(self, ttl="2h"):
        async with self.meter.charge(self.wallet, 100, ttl=ttl) as charge:
            self.meter.keep_hold(charge)
        return charge

    async def held_after(self, duration):
        await self.coffer.operator.advance_clock(duration=duration, idempotency_key=uuid.uuid4().hex)
        await self.meter.flush()
        return (await self.coffer.credits.get_wallet(wallet=self.wallet))["wallet"]["held_minor"]

    async def test_ended_calls_do_not_refuse_the_next(self):
        await self.grant(1000)
        for _ in range(10):
            await self.call(620, 40)
        await self.assert_spent(400)

    async def test_ended_calls_do_not_fill_a_limit(self):
        await self.coffer.limits.create_limit(limit={"limit": self.wallet, "currency": "CREDIT", "max": 60})
        await self.coffer.credits.update_wallet(wallet=self.wallet, idempotency_key="limit", limits={"names": [self.wallet]})
        for cost in 0, 4, 4, 4:
            await self.call(50, cost)
        await self.assert_spent(12)

    async def test_a_call_that_is_settled_just_after_the_refusal_makes_room(self):
        await self.call(62, 4)
        hold = self.coffer.credits.hold

        async def hold_then_flush(**fields):
            try:
                return await hold(**fields)
            finally:
                await self.meter.flush()

        with mock.patch.object(self.coffer.credits, "hold", hold_then_flush):
            await self.call(62, 4)
        await self.assert_spent(8)

    async def test_an_empty_wallet_costs_one_request_for_each_call(self):
        with mock.patch.object(self.coffer.credits, "hold", wraps=self.coffer.credits.hold) as hold, \
                mock.patch.object(self.coffer.credits, "release_hold") as release_hold:
            for _ in range(3):
                with self.assertRaisesRegex(CofferError, "INSUFFICIENT_BUDGET"):
                    await self.call(101, 4)
            await self.meter.flush()
        self.assertEqual((hold.call_count, release_hold.call_count), (3, 0))

    async def test_a_flush_does_not_wait_for_calls_that_end_later(self):
        await self.call(10, 1)
        settle = self.coffer.credits.settle

        async def settle_during_traffic(**fields):
            await self.call(10, 1)
            return await settle(**fields)

        with mock.patch.object(self.coffer.credits, "settle", settle_during_traffic):
            await self.meter.flush()
        self.assertEqual(list(self.meter.unsettled().values()), [1])

    async def test_one_of_five_jobs_starts(self):
        started = []
        for _ in range(5):
            started += [job for job in await asyncio.gather(self.start_job(), return_exceptions=True) if isinstance(job, str)]
            await self.meter.flush()
        self.assertEqual(len(started), 1)

        self.meter.set_final_cost(started[0], 80)
        await self.assert_spent(80)

    async def test_a_kept_hold_outlasts_a_restart_and_the_default_ttl(self):
        job = await self.start_job()
        self.meter.close()
        self.meter = Meter(self.coffer, self.path)
        self.assertEqual(await self.held_after("1h"), 100)

        self.meter.set_final_cost(job, 0)
        await self.assert_spent(0)

    async def test_a_job_that_outlasts_its_hold_is_billed(self):
        job = await self.start_job(ttl="1m")
        self.assertEqual(await self.held_after("2m"), 0)

        self.meter.set_final_cost(job, 80)
        await self.assert_spent(80)

    async def test_a_webhook_may_arrive_before_the_hold_is_kept(self):
        async with self.meter.charge(self.wallet, 100) as job:
            self.meter.set_final_cost(job, 80)
            await self.meter.flush()
            self.meter.keep_hold(job)
        await self.assert_spent(80)

    async def test_a_counted_call_cannot_keep_its_hold(self):
        with self.assertRaisesRegex(ValueError, "has a count"):
            async with self.meter.charge(self.wallet, 100) as job:
                self.meter.add(job, 7)
                self.meter.keep_hold(job)
        await self.assert_spent(7)
