"""Tests the totals of a meter that has no journal. See test_meter.py for the server."""

from __future__ import annotations

import asyncio
import itertools
import subprocess
import sys
from typing import Any
from unittest import mock

from coffer import CofferError
from test_meter import LOG, NO_RESPONSE, SERVER, MeterCase, kill, later

UPGRADE_REQUIRED = CofferError({"code": "failed_precondition", "reason": "UPGRADE_REQUIRED"}, 1, False)

# The process is discarded right after its block, or exits after a final cost without a flush.
FUNCTION = """
import os, sys
from coffer import Client, Meter

server, tenant, wallet, ending = sys.argv[1:]
meter = Meter(Client(server, token=os.environ["COFFER_TEST_TOKEN_SERVICE"], tenant=tenant), unit="CREDIT")
with meter.charge(wallet, 200) as charge:
    meter.add(charge, 120)

if ending == "discarded":
    os._exit(0)
meter.set_final_cost(charge, 130)
"""


class Totals(MeterCase):
    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        await self.grant(1000)
        self.meter = self.new_meter(None)

        quiet = mock.patch.object(LOG, "disabled", True)
        quiet.start()
        self.addCleanup(quiet.stop)

    def settlements(self, error: CofferError | None = None) -> Any:
        return mock.patch.object(self.coffer.credits, "settle", side_effect=error, wraps=self.coffer.credits.settle)

    async def tick_at(self, *seconds: float) -> None:
        for second in seconds:
            with later(second):
                await self.meter._tick()

    async def start_video(self) -> str:
        async with self.meter.charge(self.wallet, 40) as video:
            self.meter.keep_hold(video)
        return video

    async def test_a_function_is_billed_before_it_ends(self) -> None:
        for ending, spent in ("discarded", 120), ("exits", 250):
            subprocess.run([sys.executable, "-c", FUNCTION, SERVER, self.tenant, self.wallet, ending], check=True)
            await self.assert_spent(spent)

    async def test_a_killed_container_is_billed_its_running_total(self) -> None:
        with self.settlements() as settle:
            async with self.meter.charge(self.wallet, 500) as charge:
                self.meter.add(charge, 300)
                await self.tick_at(10, 10)
                kill(self.meter)
        self.assertEqual(settle.call_count, 1)

        self.meter = self.new_meter(None)
        await self.wait("1h")
        await self.assert_spent(300)

    async def test_running_totals_keep_a_short_hold_alive(self) -> None:
        async with self.meter.charge(self.wallet, 500, ttl="10m") as charge:
            for minutes in 6, 12, 18:
                await self.wait("6m")
                await self.tick_at(60 * minutes)
            self.assertEqual((await self.coffer.credits.get_job(job_id=charge))["attempts"][0]["held_minor"], 500)
        await self.assert_spent(0)

    async def test_two_workers_take_turns(self) -> None:
        for meter in [self.meter, self.new_meter(None)] * 5:
            async with meter.charge(self.wallet, 620) as charge:
                meter.add(charge, 20)
        await self.assert_spent(200)

    async def test_a_time_out_yields_to_the_final_cost_in_every_order(self) -> None:
        orders = sorted(set(itertools.permutations([40, 0, 40]))) + [(40, 0)]
        for calls, (costs, error) in enumerate(itertools.product(orders, [None, NO_RESPONSE, UPGRADE_REQUIRED]), 1):
            video = await self.start_video()
            with self.settlements(error):
                for cost in costs:
                    self.meter.set_final_cost(video, cost)
                    await self.meter._send(video)
            await self.assert_spent(40 * calls)

    async def test_a_final_cost_is_sent_at_once(self) -> None:
        video, sent = await self.start_video(), asyncio.Event()
        with self.after("settle", lambda _: sent.set()):
            self.meter.set_final_cost(video, 30)
            await sent.wait()
        await self.assert_spent(30)

    async def test_an_unsent_bill_is_repeated_after_a_pause_that_doubles(self) -> None:
        now, times = 0, []

        def fail(**_: object) -> None:
            times.append(now)
            raise NO_RESPONSE

        clock = mock.Mock(monotonic=lambda: now)
        with mock.patch.object(self.coffer.credits, "settle", fail), mock.patch("coffer._calls.time", clock), mock.patch("coffer._retries.time", clock):
            await self.use(7)
            for now in range(100):
                await self.meter._tick()
        self.assertEqual(times, [0, 1, 3, 7, 15, 31, 61, 91])
        await self.assert_spent(7)

    async def test_the_timer_starts_by_itself(self) -> None:
        self.no_timer.stop()
        with self.settlements(NO_RESPONSE), later(-1):
            await self.use(7)

        await self.meter._timer
        self.assertEqual(self.meter.unsettled(), {})
        await self.assert_spent(7)

    async def test_a_call_does_not_wait_for_its_bill_in_an_outage(self) -> None:
        with self.settlements(NO_RESPONSE) as settle:
            async with self.meter.charge(self.wallet, 50) as first, self.meter.charge(self.wallet, 50) as second:
                self.meter.add(first, 3)
                self.meter.add(second, 4)
            self.assertEqual(settle.call_count, 1)

            for _ in range(2):
                with self.assertRaises(CofferError):
                    await self.meter.flush()
        await self.assert_spent(7)

    async def test_a_rejected_bill_fails_only_the_flush_of_its_webhook(self) -> None:
        for _ in range(2):
            self.meter.set_final_cost("unknown", 5)
            with self.assertRaisesRegex(CofferError, "RESERVATION_NOT_FOUND"):
                await self.meter.flush()
            await self.meter.flush()
        self.assertEqual(self.meter.unsettled(), {"unknown": 5})

    async def test_a_long_call_extends_its_hold_before_the_raise(self) -> None:
        async with self.meter.charge(self.wallet, 500, ttl="10m") as charge:
            self.meter.add(charge, 7)
            with self.settlements(UPGRADE_REQUIRED):
                for minutes in range(6, 61, 6):
                    await self.wait("6m")
                    await self.tick_at(60 * minutes)
            self.assertEqual((await self.coffer.credits.get_job(job_id=charge))["attempts"][0]["held_minor"], 500)
        await self.assert_spent(7)
