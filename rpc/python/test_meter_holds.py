"""Tests when a meter holds credits, and for how long. See test_meter.py for the server."""

import asyncio
import contextlib
import uuid
from typing import Any
from unittest import mock

from coffer import CofferError
from test_meter import LOG, NO_RESPONSE, OVERLOADED, MeterCase


class Holds(MeterCase):
    async def call(self, at_most, cost):
        """Runs a call whose bill gets no response."""
        with mock.patch.object(LOG, "disabled", True), contextlib.ExitStack() as outage:
            async with self.meter.charge(self.wallet, at_most) as charge:
                self.meter.add(charge, cost)
                outage.enter_context(mock.patch.object(self.coffer._transport, "unary", side_effect=NO_RESPONSE))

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
            with mock.patch.object(self.coffer.credits, "settle", settle):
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
        self.restart()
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


class Outages(MeterCase):
    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        await self.grant(900)

        quiet = mock.patch.object(LOG, "disabled", True)
        quiet.start()
        self.addCleanup(quiet.stop)

    def down(self, error: CofferError = NO_RESPONSE) -> Any:
        return mock.patch.object(self.coffer._transport, "unary", side_effect=error)

    def charge(self, at_most: int, wallet: str = "") -> Any:
        return self.meter.charge(wallet or self.wallet, at_most, {"member": "ann"}, outage_allowance=500)

    async def assert_refused(self, at_most: int) -> None:
        with self.assertRaises(CofferError):
            async with self.charge(at_most):
                self.fail("the call has started")

    async def test_unbilled_and_running_calls_must_fit_the_allowance(self) -> None:
        with self.down():
            async with self.charge(500) as ended:
                self.meter.add(ended, 40)

            async with self.charge(300) as running:
                await self.assert_refused(161)
                async with self.charge(160) as last:
                    self.meter.add(last, 7)
                self.meter.add(running, 100)

            self.restart()
            await self.meter.flush()
            await self.assert_refused(354)

        await self.assert_spent(147)
        rows = (await self.coffer.credits.statement(wallet=self.wallet, by_job=True))["rows"]
        self.assertEqual([row["attributes"] for row in rows[2:]], [{"member": "ann"}] * 3)

        with self.down():
            async with self.charge(500):
                pass

    async def test_each_wallet_has_its_own_allowance(self) -> None:
        with self.down():
            async with self.charge(500) as first, self.charge(500, "other") as second:
                self.assertNotEqual(first, second)

    async def test_a_hold_that_has_arrived_is_released(self) -> None:
        with self.after("hold", mock.Mock(side_effect=NO_RESPONSE)):
            async with self.charge(500) as charge:
                self.meter.add(charge, 40)
        await self.assert_spent(40)

    async def test_a_refusal_or_an_overload_is_no_outage(self) -> None:
        with self.down(CofferError(OVERLOADED, 1, False)):
            await self.assert_refused(1)

        await self.use(1000)
        await self.assert_refused(1)

    async def test_a_task_counts_its_maximum_and_is_billed_by_another_process(self) -> None:
        with self.down():
            async with self.charge(400) as task:
                self.meter.keep_hold(task)
            await self.assert_refused(101)
        await self.assert_spent(0)

        self.meter = self.new_meter(self.path + "-other")
        self.meter.set_final_cost(task, 300)
        await self.assert_spent(300)

    async def test_a_final_cost_follows_a_count_whose_response_was_lost(self) -> None:
        with self.down():
            async with self.charge(500) as charge:
                self.meter.add(charge, 40)
        with self.after("settle", mock.Mock(side_effect=NO_RESPONSE)):
            await self.meter.flush()

        self.meter.set_final_cost(charge, 30)
        await self.assert_spent(30)

    async def test_a_call_beyond_the_debt_cap_has_a_case(self) -> None:
        await self.use(1000)
        with self.down():
            async with self.charge(500) as charge:
                self.meter.add(charge, 40)

        await self.assert_spent(1020)
        self.assertEqual([case["amount_minor"] for case in await self.cases()], [20])
