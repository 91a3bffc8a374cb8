"""Tests meter.py against the development server at COFFER_TEST_SERVER. `go test ./cmd/coffer/internal/blackbox -run TestPythonMeter` starts one."""

import asyncio
import contextlib
import itertools
import os
import random
import sqlite3
import subprocess
import sys
import tempfile
import time
import unittest
import uuid
from typing import Any
from unittest import mock

from coffer import AsyncClient, CofferError
from meter import MAX_RETRY_SECONDS, RETRY_SECONDS, Meter

SERVER = os.environ.get("COFFER_TEST_SERVER")
NO_RESPONSE = CofferError({"code": "unavailable"}, 8, True)
OVERLOADED = {"code": "unavailable", "reason": "OVERLOADED"}

CRASH = """
import asyncio, os, sys
from coffer import AsyncClient
from meter import Meter

async def main(server, tenant, path, wallet):
    meter = Meter(AsyncClient(server, token=os.environ["COFFER_TEST_TOKEN_SERVICE"], tenant=tenant), path)
    async with meter.charge(wallet, 50) as charge:
        meter.add(charge, 7)
        os._exit(0)

asyncio.run(main(*sys.argv[1:]))
"""


@unittest.skipUnless(SERVER, "COFFER_TEST_SERVER is not set")
class MeterCase(unittest.IsolatedAsyncioTestCase):
    def connect(self, role: str) -> AsyncClient:
        client = AsyncClient(SERVER, token=os.environ[f"COFFER_TEST_TOKEN_{role.upper()}"], tenant=self.tenant)
        self.addAsyncCleanup(client.close)
        return client

    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        self.tenant = f"t-{uuid.uuid4().hex[:16]}"
        self.coffer = self.connect("operator")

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

    async def require_approvals(self) -> None:
        self.approver = self.connect("approver").approvals
        await self.coffer.approvals.set_approval_policy(policy={"rules": [{"operation": "APPROVAL_OPERATION_JOB_REFUND"}]})

    async def decide(self, verdict: str) -> int:
        """Approves, rejects or expires the open requests, and returns their number."""
        requests = (await self.approver.list_approvals(state="APPROVAL_STATE_OPEN"))["approvals"]
        for request in requests:
            if verdict == "expire":
                await self.coffer.operator.advance_clock(duration="73h", idempotency_key=uuid.uuid4().hex)
            else:
                await getattr(self.approver, verdict)(approval_id=request["approval_id"], version=request["version"], reason="test")
        return len(requests)

    def after(self, method, effect):
        """Runs effect between a command's arrival in Coffer and its response."""
        send = getattr(self.coffer.credits, method)

        async def patched(**fields):
            response = await send(**fields)
            effect(fields["job_id"])
            return response

        return mock.patch.object(self.coffer.credits, method, patched)

    async def assert_spent(self, amount):
        with mock.patch("meter.time", time=lambda: time.time() + 2 * RETRY_SECONDS):
            await self.meter.flush()

        wallet = (await self.coffer.credits.get_wallet(wallet=self.wallet))["wallet"]
        self.assertEqual(wallet["spent_minor"], amount)
        self.assertEqual(wallet["held_minor"], 0)
        self.assertEqual(self.meter.unsettled(), {})


class Metering(MeterCase):
    async def test_a_refused_hold_is_released_only_if_its_outcome_is_unknown(self) -> None:
        for unknown, releases in (False, 0), (True, 1):
            with mock.patch.object(self.coffer.credits, "hold", side_effect=CofferError(OVERLOADED, 1, unknown)), self.assertRaises(CofferError):
                await self.use(7)

            with mock.patch.object(self.coffer.credits, "release_hold") as release_hold:
                await self.meter.flush()
            self.assertEqual(release_hold.call_count, releases)

    async def test_a_throttled_charge_is_billed_later(self) -> None:
        charge = await self.use(30)
        self.meter.set_final_cost(charge, 45)

        with mock.patch.object(self.coffer.credits, "charge", side_effect=CofferError(OVERLOADED, 0, False)), self.assertLogs("meter"):
            await self.meter.flush()
        self.assertEqual(self.meter.unsettled(), {charge: 15})

        await self.assert_spent(45)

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
        subprocess.run([sys.executable, "-c", CRASH, SERVER, self.tenant, self.path, self.wallet], check=True)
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


class FinalCosts(MeterCase):
    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        self.other = Meter(self.coffer, self.path + "-other")
        self.addCleanup(self.other.close)

    async def state(self, charge: str, cost: int) -> None:
        self.meter.set_final_cost(charge, cost)
        await self.meter.flush()

    async def test_a_higher_cost_is_charged(self) -> None:
        await self.state(await self.use(10), 90)
        await self.assert_spent(90)

    async def test_a_lower_cost_is_refunded(self) -> None:
        await self.grant(100)
        await self.state(await self.use(120, at_most=200), 30)
        await self.assert_spent(30)

    async def test_a_running_call_is_settled_once(self) -> None:
        sent = mock.Mock()
        with self.after("settle", sent):
            async with self.meter.charge(self.wallet, 50) as charge:
                await self.state(charge, 30)
                self.meter.add(charge, 40)
            await self.assert_spent(30)
        self.assertEqual(sent.call_count, 1)

    async def test_a_cost_of_0_replaces_the_count_of_another_process(self) -> None:
        async with self.other.charge(self.wallet, 50) as charge:
            await self.state(charge, 0)
            self.other.add(charge, 40)
        with self.assertLogs("meter"):
            await self.other.flush()

        await self.assert_spent(0)
        self.assertEqual(self.other.unsettled(), {})

    async def test_two_processes_bill_each_new_cost_once(self) -> None:
        charge = await self.use(10)
        for cost in 90, 10, 40, 5, 0, 20:
            self.other.set_final_cost(charge, cost)
            await asyncio.gather(self.state(charge, cost), self.other.flush())
            await self.assert_spent(cost)
            self.assertEqual(self.other.unsettled(), {})

    async def test_a_cost_that_changes_while_it_is_sent_is_billed(self) -> None:
        with self.after("settle", lambda charge: self.meter.set_final_cost(charge, 9)):
            await self.state(await self.use(0), 7)
        await self.assert_spent(9)

    async def test_a_released_hold_is_billed(self) -> None:
        await self.state(await self.use(0, at_most=10), 90)
        await self.assert_spent(90)

    async def test_an_expired_hold_is_billed(self) -> None:
        for cost in 0, 30:
            async with self.other.charge(self.wallet, 50) as charge:
                await self.coffer.operator.advance_clock(duration="1h", idempotency_key=charge)
            await self.state(charge, cost)
            await self.assert_spent(cost)

    async def test_a_refund_by_support_stands(self) -> None:
        charge = await self.use(90)
        await self.coffer.credits.refund(job_id=charge, amount_minor=20, refund_id="ticket")
        for cost, spent in (90, 70), (50, 30), (50, 30), (10, 0):
            await self.state(charge, cost)
            await self.assert_spent(spent)

    async def test_an_overrun_is_collected_after_a_grant(self) -> None:
        with self.assertLogs("meter"):
            charge = await self.use(130, at_most=100)
            await self.state(charge, 140)
        self.assertEqual(self.meter.unsettled(), {charge: 40})
        self.assertEqual(self.meter.overruns(), [])

        await self.grant(100)
        await self.assert_spent(140)

    async def test_a_refund_that_awaits_approval_is_listed(self) -> None:
        charge = await self.use(50)
        waiting = CofferError({"code": "failed_precondition", "reason": "APPROVAL_REQUIRED"}, 1, False)
        with mock.patch.object(self.coffer.credits, "refund", side_effect=waiting), self.assertLogs("meter"):
            await self.state(charge, 20)
        self.assertEqual(self.meter.unsettled(), {charge: -30})
        await self.assert_spent(20)

    async def test_mistakes_are_reported(self) -> None:
        with self.assertRaisesRegex(ValueError, "cost is -1"):
            await self.state("unknown", -1)
        with self.assertLogs("meter"):
            await self.state("unknown", 5)
        self.assertEqual(self.meter.unsettled(), {"unknown": 5})

        await self.state("unknown", 0)
        await self.assert_spent(0)


class Approvals(MeterCase):
    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        await self.require_approvals()
        await self.grant(10_000)
        self.other = Meter(self.connect("service"), self.path + "-other")
        self.addCleanup(self.other.close)

        quiet = mock.patch("meter.log")
        quiet.start()
        self.addCleanup(quiet.stop)

    async def state(self, meter: Meter, charge: str, cost: int) -> None:
        meter.set_final_cost(charge, cost)
        await meter.flush()

    async def test_an_obsolete_refund_cannot_be_approved(self) -> None:
        charge = await self.use(50)
        await self.state(self.meter, charge, 20)
        await self.state(self.meter, charge, 50)
        await self.decide("approve")
        await self.assert_spent(50)

    async def test_the_newer_cost_of_another_process_stands(self) -> None:
        spent = 0
        for verdict, cost in itertools.product([None, "approve", "reject", "expire"], [10, 40, 50, 90]):
            charge = await self.use(50)
            await self.state(self.meter, charge, 20)
            if verdict:
                await self.decide(verdict)

            await self.state(self.other, charge, cost)
            with mock.patch("meter.time", time=lambda: time.time() + RETRY_SECONDS):
                await self.meter.flush()
            await self.decide("approve")

            spent += cost
            with self.subTest(verdict=verdict, cost=cost):
                await self.assert_spent(spent)

    async def test_a_repeated_cost_keeps_its_request(self) -> None:
        charge = await self.use(50)
        for meter in self.meter, self.other, self.meter:
            await self.state(meter, charge, 20)
            self.assertEqual(meter.unsettled(), {charge: -30})

        self.assertEqual(len((await self.approver.list_approvals())["approvals"]), 1)
        await self.decide("approve")
        await self.assert_spent(20)

    async def test_a_refund_of_two_charges_is_approved_in_turn(self) -> None:
        charge = await self.use(50)
        await self.state(self.meter, charge, 90)
        await self.state(self.meter, charge, 20)
        await self.decide("approve")

        with mock.patch("meter.time", time=lambda: time.time() + RETRY_SECONDS):
            await self.meter.flush()
        self.assertEqual(self.meter.unsettled(), {charge: -30})


class Crash(Exception):
    """Ends a process just before or after a request."""


class Process:
    """A meter whose requests meet outages and crashes."""

    def __init__(self, coffer: AsyncClient, path: str, seed: float) -> None:
        self.random = random.Random(seed)
        self.failure_rate = self.random.choice([0, 0.1, 0.4])
        self.path = path

        self.client = mock.Mock()
        self.client.credits.hold = coffer.credits.hold
        self.client.reservations.get_reservation = self.unreliable(coffer.reservations.get_reservation)
        self.client.reservations.resolve = self.unreliable(coffer.reservations.resolve)
        self.client.ledger.explain_order = self.unreliable(coffer.ledger.explain_order)
        self.client.approvals.get_approval = self.unreliable(coffer.approvals.get_approval)
        for method in "settle", "release_hold", "get_job", "get_wallet", "charge", "reclaim", "refund":
            setattr(self.client.credits, method, self.unreliable(getattr(coffer.credits, method)))

        self.meter = Meter(self.client, path)

    def unreliable(self, send: Any) -> Any:
        async def request(**fields: Any) -> Any:
            self.maybe_fail()
            response = await send(**fields)
            self.maybe_fail()
            return response

        return request

    def maybe_fail(self) -> None:
        if self.random.random() < self.failure_rate:
            raise self.random.choice([NO_RESPONSE, Crash()])

    def restart(self) -> None:
        self.meter.close()
        self.meter = Meter(self.client, self.path)

    async def flush(self) -> None:
        try:
            await self.meter.flush()
        except Crash:
            self.restart()


class AnyOrder(MeterCase):
    async def test_a_call_pays_its_final_cost_or_is_listed(self) -> None:
        seeds = range(40)
        settled = 0
        for seed in seeds:
            with self.subTest(seed=seed), mock.patch("meter.log"), mock.patch("meter.time") as self.clock:
                self.clock.time.return_value = 0
                settled += await self.check_call(seed)
        self.assertGreater(settled, 0.8 * len(seeds))

    async def test_a_call_pays_its_last_cost_or_is_listed_despite_approvals(self) -> None:
        await self.require_approvals()
        self.decided = {"approve": 0, "reject": 0, "expire": 0}
        for seed in range(40):
            with self.subTest(seed=seed), mock.patch("meter.log"), mock.patch("meter.time") as self.clock:
                self.clock.time.return_value = 0
                await self.check_revised_call(seed)
        self.assertGreater(min(self.decided.values()), 5, self.decided)

    async def check_revised_call(self, seed: int) -> None:
        """States several costs of one call, while its refunds wait for an approver."""
        rng = random.Random(seed)
        self.wallet = f"w-{uuid.uuid4().hex}"
        await self.coffer.credits.create_wallet(wallet=self.wallet, currency="CREDIT")
        await self.grant(1000)

        process = Process(self.coffer, f"{self.path}-{seed}", rng.random())
        charge = await self.use(50)

        for cost in rng.choices([0, 20, 50, 90], k=4):
            process.meter.set_final_cost(charge, cost)
            for event in ["flush", *rng.choices(["flush", *self.decided], k=rng.randrange(3))]:
                if event == "flush":
                    await self.flush([process])
                else:
                    self.decided[event] += await self.decide(event)
                if not process.meter.unsettled():
                    await self.assert_spent(cost)

        process.failure_rate = 0
        await self.flush([process])
        while await self.decide("approve"):
            await self.flush([process])

        await self.assert_spent(cost - process.meter.unsettled().get(charge, 0))
        process.meter.close()

    async def check_call(self, seed: int) -> bool:
        """Plays one call with a wallet of its own, and returns whether it is settled."""
        rng = random.Random(seed)
        funds = rng.choice([100, 1000, 1000])
        cost = rng.choice([0, 10, 30, 90, 100, 150])

        self.wallet = f"w-{uuid.uuid4().hex}"
        await self.coffer.credits.create_wallet(wallet=self.wallet, currency="CREDIT")
        await self.grant(funds)

        processes = [Process(self.coffer, f"{self.path}-{seed}-{number}", rng.random()) for number in range(2)]
        charge = await self.play(rng, processes, cost)

        listed = set()
        for process in processes:
            process.failure_rate = 0
            await self.flush([process])
            listed.update(process.meter.unsettled().items())
            process.meter.close()

        rows = (await self.coffer.credits.statement(wallet=self.wallet, by_job=True))["rows"]
        for row in rows[1:]:
            self.assertEqual(row["attributes"], {"model": "large"})

        wallet = (await self.coffer.credits.get_wallet(wallet=self.wallet))["wallet"]
        self.assertEqual(wallet["held_minor"], 0)
        if cost <= funds:
            self.assertEqual(wallet["spent_minor"], cost)
        else:
            self.assertIn((charge, cost - wallet["spent_minor"]), listed)
        return not listed

    async def play(self, rng: random.Random, processes: list[Process], cost: int) -> str:
        streaming = processes[0].meter
        call = contextlib.AsyncExitStack()
        charge = await call.enter_async_context(streaming.charge(self.wallet, 100, {"model": "large"}))

        events = ["count", "flush"] * 4 + ["end", "crash", "late"]
        rng.shuffle(events)

        # The final cost mostly comes last, and may also have come at any earlier time.
        events.insert(rng.choice([rng.randrange(len(events)), len(events), len(events)]), "final")
        if rng.random() < 0.3:
            events.insert(rng.randrange(len(events)), "final")

        for event in events:
            process = rng.choice(processes)
            if event == "count":
                with contextlib.suppress(ValueError, sqlite3.ProgrammingError):  # the call or its process has ended
                    streaming.add(charge, rng.choice([10, 40, 60]))
            elif event == "end":
                with contextlib.suppress(sqlite3.ProgrammingError):  # its process has ended
                    await call.aclose()
            elif event == "final":
                for receiver in rng.choice([[process], [process], processes]):
                    receiver.meter.set_final_cost(charge, cost)
            elif event == "late":
                process.meter.succeeded_late(charge, 50)
            elif event == "crash":
                process.restart()
            else:
                await self.flush(processes)

        await self.flush(processes)
        return charge

    async def flush(self, processes: list[Process]) -> None:
        self.clock.time.return_value += MAX_RETRY_SECONDS
        await asyncio.gather(*(process.flush() for process in processes))
