"""Tests meter.py against the development server at COFFER_TEST_SERVER. `go test ./cmd/coffer -run TestPythonMeter` starts one."""

import asyncio
import os
import sqlite3
import subprocess
import sys
import tempfile
import time
import unittest
import uuid
from unittest import mock

from coffer import AsyncClient, CofferError
from meter import RETRY_SECONDS, Meter

SERVER = os.environ.get("COFFER_TEST_SERVER")
NO_RESPONSE = CofferError({"code": "unavailable"}, 8, True)

CRASH = """
import asyncio, os, sys
from coffer import AsyncClient
from meter import Meter

async def main(server, path, wallet):
    meter = Meter(AsyncClient(server), path)
    async with meter.charge(wallet, 50) as charge:
        meter.add(charge, 7)
        os._exit(0)

asyncio.run(main(*sys.argv[1:]))
"""


@unittest.skipUnless(SERVER, "COFFER_TEST_SERVER is not set")
class Metering(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        self.coffer = AsyncClient(SERVER)
        self.addAsyncCleanup(self.coffer.close)

        self.wallet = f"w-{uuid.uuid4().hex}"
        policy = {"debt_cap_minor": 20, "over_commit": {"percent": 100}, "settle_into_debt": True}
        await self.coffer.credits.create_wallet(wallet=self.wallet, currency="CREDIT", policy=policy)
        await self.grant(100)

        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.path = os.path.join(directory.name, "meter.db")
        self.meter = Meter(self.coffer, self.path)
        self.addCleanup(lambda: self.meter.close())

    async def grant(self, amount):
        await self.coffer.credits.grant(wallet=self.wallet, amount_minor=amount, currency="CREDIT", idempotency_key=uuid.uuid4().hex)

    async def use(self, cost, at_most=50):
        """Runs a call, tries to settle it, and returns its charge's ID."""
        async with self.meter.charge(self.wallet, at_most) as charge:
            self.meter.add(charge, cost)
        await self.meter.flush()
        return charge

    def after(self, method, effect):
        """Runs effect between a command's arrival in Coffer and its response."""
        send = getattr(self.coffer.credits, method)

        async def patched(**fields):
            await send(**fields)
            effect(fields["job_id"])

        return mock.patch.object(self.coffer.credits, method, patched)

    async def assert_spent(self, amount):
        with mock.patch("meter.time", time=lambda: time.time() + 2 * RETRY_SECONDS):
            await self.meter.flush()

        wallet = (await self.coffer.credits.get_wallet(wallet=self.wallet))["wallet"]
        self.assertEqual(wallet["spent_minor"], amount)
        self.assertEqual(wallet["held_minor"], 0)
        self.assertEqual(self.meter.unsettled(), {})

    async def test_a_running_call_is_not_settled(self):
        async with self.meter.charge(self.wallet, 50) as charge:
            self.meter.add(charge, 3)
            await self.meter.flush()
            self.meter.add(charge, 4)
        await self.assert_spent(7)

    async def test_a_cancelled_call_pays_for_its_output(self):
        async def call():
            async with self.meter.charge(self.wallet, 50) as charge:
                self.meter.add(charge, 7)
                asyncio.current_task().cancel()
                await asyncio.Event().wait()

        with self.assertRaises(asyncio.CancelledError):
            await asyncio.create_task(call())
        await self.assert_spent(7)

    async def test_a_call_that_the_wallet_cannot_pay_does_not_start(self):
        with self.assertRaisesRegex(CofferError, "INSUFFICIENT_BUDGET"):
            await self.use(7, at_most=101)
        await self.assert_spent(0)

    async def test_a_hold_without_a_response_is_released(self):
        for error in NO_RESPONSE, asyncio.CancelledError():
            with self.after("hold", mock.Mock(side_effect=error)), self.assertRaises(type(error)):
                await self.use(7)
            await self.assert_spent(0)

    async def test_a_settlement_without_a_response_counts_once(self):
        with self.after("settle", mock.Mock(side_effect=NO_RESPONSE)), self.assertLogs("meter"):
            await self.use(7)
        await self.assert_spent(7)

    async def test_an_outage_that_outlasts_the_hold_loses_nothing(self):
        with mock.patch.object(self.coffer.credits, "settle", side_effect=NO_RESPONSE), self.assertLogs("meter"):
            await self.use(7)
        await self.coffer.operator.advance_clock(duration="1h", idempotency_key=self.wallet)
        await self.assert_spent(7)

    async def test_a_crash_loses_nothing(self):
        self.meter.close()
        subprocess.run([sys.executable, "-c", CRASH, SERVER, self.path, self.wallet], check=True)
        self.meter = Meter(self.coffer, self.path)
        await self.assert_spent(7)

    async def test_a_late_success_is_billed_once(self):
        charge = await self.use(0)
        await self.assert_spent(0)

        for _ in range(2):
            self.meter.succeeded_late(charge, 7)
            await self.assert_spent(7)

        self.meter.succeeded_late(charge, 9)
        with self.assertLogs("meter"):
            await self.assert_spent(7)

    async def test_a_late_success_during_the_release_is_billed(self):
        with self.after("release_hold", lambda charge: self.meter.succeeded_late(charge, 7)):
            await self.use(0)
        await self.assert_spent(7)

    async def test_a_late_success_beyond_the_debt_cap_is_collected_after_a_grant(self):
        late = await self.use(0)
        await self.use(100, at_most=100)

        self.meter.succeeded_late(late, 30)
        with self.assertLogs("meter"):
            await self.meter.flush()
        self.assertEqual(self.meter.unsettled(), {late: 30})

        await self.grant(100)
        await self.assert_spent(130)

    async def assert_only_the_hold_is_billed(self, cost, held):
        with self.assertLogs("meter"):
            charge = await self.use(cost, at_most=held)
        wallet = (await self.coffer.credits.get_wallet(wallet=self.wallet))["wallet"]
        self.assertEqual(wallet["spent_minor"], held)

        self.meter.close()
        self.meter = Meter(self.coffer, self.path)
        await self.meter.flush()
        self.assertEqual(self.meter.unsettled(), {charge: cost - held})
        self.assertEqual(self.meter.overruns(), [(charge, self.wallet, cost - held)])

        self.meter.close_overrun(charge)
        await self.assert_spent(held)

    async def test_a_cost_far_above_the_hold_bills_the_hold(self):
        await self.assert_only_the_hold_is_billed(30, held=10)

    async def test_a_cost_beyond_the_debt_cap_bills_the_hold(self):
        await self.assert_only_the_hold_is_billed(130, held=100)

    async def test_a_cost_beyond_a_limit_bills_the_hold(self):
        await self.coffer.limits.create_limit(limit={"limit": self.wallet, "currency": "CREDIT", "max": 12})
        await self.coffer.credits.update_wallet(wallet=self.wallet, idempotency_key="limit", limits={"names": [self.wallet]})
        await self.assert_only_the_hold_is_billed(15, held=10)

    async def test_mistakes_are_reported(self):
        with self.assertRaisesRegex(sqlite3.OperationalError, "locked"):
            Meter(self.coffer, self.path)
        with self.assertRaisesRegex(ValueError, "cost is 0.5"):
            await self.use(0.5)
        with self.assertRaisesRegex(ValueError, "is not running"):
            self.meter.add(await self.use(7), 1)
