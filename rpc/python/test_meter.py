"""Tests AsyncMeter against the development server at COFFER_TEST_SERVER. `go test ./cmd/coffer/internal/blackbox -run TestPythonMeter` starts one."""

import asyncio
import contextlib
import logging
import os
import subprocess
import sys
import tempfile
import time
import unittest
import uuid
from typing import Any, Iterator
from unittest import mock

from coffer import AsyncClient, AsyncMeter, CofferError
from coffer._retries import RETRY_SECONDS

LOG = logging.getLogger("coffer.meter")
SERVER = os.environ.get("COFFER_TEST_SERVER")
NO_RESPONSE = CofferError({"code": "unavailable"}, 8, True)
OVERLOADED = {"code": "unavailable", "reason": "OVERLOADED"}

CRASH = """
import asyncio, os, sys
from coffer import AsyncClient, AsyncMeter

async def main(server, tenant, path, wallet):
    meter = AsyncMeter(AsyncClient(server, token=os.environ["COFFER_TEST_TOKEN_SERVICE"], tenant=tenant), unit="CREDIT", journal=path)
    async with meter.charge(wallet, 50) as charge:
        meter.add(charge, 7)
        os._exit(0)

asyncio.run(main(*sys.argv[1:]))
"""


def kill(meter: Any) -> None:
    """Ends a meter as the death of its process would, without a last flush."""
    meter._closed = True
    for request in meter._sending.values():
        request.cancel()
    if meter._file:
        meter._file.close()


@contextlib.contextmanager
def later(seconds: float) -> Iterator[None]:
    """Moves the clock of all meters ahead."""
    clock = mock.Mock(monotonic=lambda: time.monotonic() + seconds)
    with mock.patch("coffer._calls.time", clock), mock.patch("coffer._retries.time", clock), mock.patch("coffer._totals.time", clock):
        yield


@unittest.skipUnless(SERVER, "COFFER_TEST_SERVER is not set")
class MeterCase(unittest.IsolatedAsyncioTestCase):
    def connect(self, role: str) -> AsyncClient:
        client = AsyncClient(SERVER, token=os.environ[f"COFFER_TEST_TOKEN_{role.upper()}"], tenant=self.tenant)
        self.addAsyncCleanup(client.close)
        return client

    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        self.no_timer = mock.patch.object(AsyncMeter, "_wake")  # the tests call _tick instead
        self.no_timer.start()
        self.addCleanup(self.no_timer.stop)

        self.tenant = f"t-{uuid.uuid4().hex[:16]}"
        self.coffer = self.connect("operator")

        self.wallet = f"w-{uuid.uuid4().hex}"
        await self.coffer.credits.create_wallet(wallet=self.wallet, currency="CREDIT", policy={"debt_cap_minor": 20})
        await self.grant(100)

        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.path = os.path.join(directory.name, "meter.db")
        self.meter = self.new_meter(self.path)

    def new_meter(self, journal: Any, coffer: Any = None) -> AsyncMeter:
        meter = AsyncMeter(coffer or self.coffer, unit="CREDIT", journal=journal)
        self.addCleanup(kill, meter)
        return meter

    def restart(self) -> None:
        kill(self.meter)
        self.meter = self.new_meter(self.path)

    async def cases(self) -> Any:
        return (await self.coffer.cases.list_cases(state="CASE_STATE_OPEN", budget=self.wallet, kind="UNPAID_WORK"))["cases"]

    async def wait(self, duration: str) -> None:
        """Lets time pass for Coffer, which expires the holds."""
        await self.coffer.operator.advance_clock(duration=duration, idempotency_key=uuid.uuid4().hex)

    async def grant(self, amount):
        await self.coffer.credits.grant(wallet=self.wallet, amount_minor=amount, currency="CREDIT", idempotency_key=uuid.uuid4().hex)

    async def use(self, cost, at_most=50):
        """Runs a call, tries to settle it, and returns its charge's ID."""
        async with self.meter.charge(self.wallet, at_most) as charge:
            self.meter.add(charge, cost)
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

    async def test_a_throttled_bill_is_sent_later(self) -> None:
        charge = await self.use(30)
        with mock.patch.object(self.coffer.credits, "settle", side_effect=CofferError(OVERLOADED, 0, False)), self.assertLogs("coffer.meter"):
            self.meter.set_final_cost(charge, 45)
            await self.meter.flush()
        self.assertEqual(self.meter.unsettled(), {charge: 45})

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
        with self.after("settle", mock.Mock(side_effect=NO_RESPONSE)), self.assertLogs("coffer.meter"):
            await self.use(7)
        await self.assert_spent(7)

    async def test_an_outage_that_outlasts_the_hold_loses_nothing(self):
        with mock.patch.object(self.coffer.credits, "settle", side_effect=NO_RESPONSE), self.assertLogs("coffer.meter"):
            await self.use(7)
        await self.coffer.operator.advance_clock(duration="1h", idempotency_key=self.wallet)
        await self.assert_spent(7)

    async def test_a_crash_loses_nothing(self):
        kill(self.meter)
        subprocess.run([sys.executable, "-c", CRASH, SERVER, self.tenant, self.path, self.wallet], check=True)
        self.meter = self.new_meter(self.path)
        await self.assert_spent(7)

    async def test_a_late_success_is_billed_once(self):
        charge = await self.use(0)
        await self.assert_spent(0)

        for _ in range(2):
            self.meter.set_final_cost(charge, 7)
            await self.assert_spent(7)

    async def test_a_late_success_during_the_release_is_billed(self):
        with self.after("release_hold", lambda charge: self.meter.set_final_cost(charge, 7)):
            await self.use(0)
        await self.assert_spent(7)

    async def assert_case_collects(self, charge: str, cost: int, spent: int) -> None:
        self.assertEqual(self.meter.unsettled(), {})
        self.assertEqual([(case["order_id"], case["amount_minor"]) for case in await self.cases()], [(charge, cost)])

        await self.grant(100)
        await self.coffer.credits.reclaim(job_id=charge)
        await self.assert_spent(spent)

    async def test_a_late_success_beyond_the_debt_cap_leaves_the_rest_to_its_case(self) -> None:
        late = await self.use(0)
        await self.use(100, at_most=100)

        self.meter.set_final_cost(late, 30)
        await self.assert_spent(120)
        await self.assert_case_collects(late, 10, spent=130)

    async def test_a_cost_beyond_the_debt_cap_leaves_the_rest_to_its_case(self) -> None:
        charge = await self.use(130, at_most=100)
        await self.assert_spent(120)
        await self.assert_case_collects(charge, 10, spent=130)

    async def test_a_wallet_without_a_policy_pays_any_cost(self) -> None:
        self.wallet += "-plain"
        await self.coffer.credits.create_wallet(wallet=self.wallet, currency="CREDIT")
        await self.grant(100)

        await self.use(5000, at_most=10)
        await self.assert_spent(5000)

    async def test_a_cost_beyond_a_limit_is_billed(self) -> None:
        await self.coffer.limits.create_limit(limit={"limit": self.wallet, "currency": "CREDIT", "max": 12})
        await self.coffer.credits.update_wallet(wallet=self.wallet, idempotency_key="limit", limits={"names": [self.wallet]})
        await self.use(15, at_most=10)
        await self.assert_spent(15)

    async def test_a_rejected_cost_is_retried_less_and_less_often(self) -> None:
        rejection = CofferError({"code": "permission_denied", "reason": "PERMISSION_DENIED"}, 1, False)
        with mock.patch.object(self.coffer.credits, "settle", side_effect=rejection) as settle, self.assertLogs("coffer.meter"):
            charge = await self.use(30)
            for retries in range(1, 21):
                with later(retries * RETRY_SECONDS * 1.1):
                    await self.meter._tick()
        self.assertEqual(settle.call_count, 10)

        self.restart()
        self.assertEqual(self.meter.unsettled(), {charge: 30})
        await self.assert_spent(30)

    async def test_a_call_takes_two_requests(self) -> None:
        with mock.patch.object(self.coffer._transport, "unary", wraps=self.coffer._transport.unary) as unary:
            await self.use(7)
            async with self.meter.charge(self.wallet, 50) as charge:
                self.meter.set_final_cost(charge, 60, {"model": "small", "output_tokens": 7})
            await self.meter.flush()
        self.assertEqual([call.args[0] for call in unary.call_args_list], ["CreditService/Hold", "CreditService/Settle"] * 2)

    async def test_a_block_closes_the_meter_and_ends_run(self) -> None:
        async with self.meter:
            running = asyncio.ensure_future(self.meter.run())
            await self.use(3)
            with mock.patch.object(self.coffer.credits, "settle", side_effect=NO_RESPONSE), self.assertLogs("coffer.meter"):
                await self.use(4)
        await running

        with self.assertRaisesRegex(RuntimeError, "closed"):
            await self.use(1)
        self.meter = self.new_meter(self.path)
        self.assertEqual(self.meter.unsettled(), {})
        await self.assert_spent(7)

    async def test_mistakes_are_reported(self):
        with self.assertRaisesRegex(ValueError, "cost is 0.5"):
            await self.use(0.5)
        with self.assertRaisesRegex(ValueError, "is not running"):
            self.meter.add(await self.use(7), 1)


class FinalCosts(MeterCase):
    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        self.other = self.new_meter(self.path + "-other")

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
        await self.other.flush()

        await self.assert_spent(0)
        self.assertEqual(self.other.unsettled(), {})

    async def test_two_processes_correct_a_call_once(self) -> None:
        spent = 0
        for cost in 50, 5, 0:
            charge = await self.use(10, at_most=10)
            self.other.set_final_cost(charge, cost)
            await asyncio.gather(self.state(charge, cost), self.other.flush())

            spent += cost
            await self.assert_spent(spent)
            self.assertEqual(self.other.unsettled(), {})

    async def test_the_latest_cost_stands(self) -> None:
        charge = await self.use(10)
        for cost, spent in (30, 30), (5, 5), (40, 40), (30, 40), (0, 40):
            await self.state(charge, cost)
            await self.assert_spent(spent)

    async def test_a_cost_that_changes_while_it_is_sent_is_billed(self) -> None:
        costs = [9]
        with self.after("settle", lambda charge: costs and self.meter.set_final_cost(charge, costs.pop())):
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
        await self.grant(100)
        for cost, spent in (90, 70), (50, 100), (10, 100):
            charge = await self.use(90)
            await self.coffer.credits.refund(job_id=charge, amount_minor=20, refund_id="ticket")
            await self.state(charge, cost)
            await self.assert_spent(spent)

    async def test_a_final_cost_replaces_a_count_beyond_the_debt_cap(self) -> None:
        charge = await self.use(130, at_most=100)
        await self.state(charge, 110)
        await self.assert_spent(110)
        self.assertEqual(await self.cases(), [])

    async def test_mistakes_are_reported(self) -> None:
        with self.assertRaisesRegex(ValueError, "cost is -1"):
            await self.state("unknown", -1)
        with self.assertLogs("coffer.meter"):
            await self.state("unknown", 5)
        self.assertEqual(self.meter.unsettled(), {"unknown": 5})

        await self.state("unknown", 0)
        await self.assert_spent(0)


class Approvals(MeterCase):
    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        await self.require_approvals()
        await self.grant(10_000)
        self.other = self.new_meter(self.path + "-other", self.connect("service"))

        quiet = mock.patch.object(LOG, "disabled", True)
        quiet.start()
        self.addCleanup(quiet.stop)

    async def state(self, meter: AsyncMeter, charge: str, cost: int) -> None:
        meter.set_final_cost(charge, cost)
        await meter.flush()

    async def test_a_later_cost_replaces_one_that_awaits_approval(self) -> None:
        charge = await self.use(50)
        await self.state(self.meter, charge, 20)
        await self.state(self.meter, charge, 90)
        await self.assert_spent(90)

    async def test_a_repeated_cost_keeps_its_request(self) -> None:
        charge = await self.use(50)
        for meter in self.meter, self.other, self.meter:
            await self.state(meter, charge, 20)
            self.assertEqual(meter.unsettled(), {charge: 20})

        self.assertEqual(len((await self.approver.list_approvals())["approvals"]), 1)
        await self.decide("approve")
        await self.assert_spent(20)

    async def test_a_rejected_refund_is_not_asked_for_again(self) -> None:
        await self.state(self.meter, await self.use(50), 20)
        await self.decide("reject")

        await self.assert_spent(50)
        self.assertEqual(await self.decide("approve"), 0)
