"""Plays ../testdata/credit-stories.txt with Billing and AsyncMeter. See test_meter.py for the server."""

import asyncio
import contextlib
import itertools
import os
import uuid
from collections import Counter
from datetime import timedelta
from pathlib import Path
from unittest import mock

from billing_fakes import Crash, FakeProvider
from coffer import Billing, Client, CofferError
from test_meter import LOG, NO_RESPONSE, SERVER, MeterCase, kill

STORIES = Path(__file__).parent.parent / "testdata" / "credit-stories.txt"
PRICE, TAX = 2400, 400
USAGE = {"model": "small", "output_tokens": 7}


class Stories(MeterCase):
    async def asyncSetUp(self):
        await super().asyncSetUp()
        self.service = Client(SERVER, token=os.environ["COFFER_TEST_TOKEN_SERVICE"], tenant=self.tenant)
        self.addCleanup(self.service.close)

    async def test_each_call_is_billed_once_and_the_books_match_the_cash(self):
        lines = [line for line in STORIES.read_text().splitlines() if line and not line.startswith("#")]
        outcomes, net_cash = Counter(), {}
        first_day = (await self.coffer.operator.get_clock())["ledger_time"][:10]

        for line in lines:
            seed, steps = line.split(": ")
            with self.subTest(seed=seed), mock.patch.object(LOG, "disabled", True):
                await self.begin(seed)
                for step in steps.split("; "):
                    name, *words = step.split()
                    await getattr(self, f"step_{name}")(*(int(word) for word in words if word.isdigit()))

                await self.finish()
                outcomes += await self.check_calls()
                await self.check_repeated_webhooks()
                net_cash[self.wallet] = self.net_cash()

        # A report waits for the current second to end, so all are read at once.
        net_sold = await asyncio.gather(*(self.net_sold(wallet, first_day) for wallet in net_cash))
        self.assertEqual(dict(zip(net_cash, net_sold)), net_cash)

        self.assertGreater(outcomes["billed"], 100)
        self.assertGreater(outcomes["case"], 5)

    async def require_approval_of(self, operation, above=0):
        rule = {"operation": f"APPROVAL_OPERATION_{operation}", "above_minor": above, "currency": "CREDIT"}
        await self.coffer.approvals.set_approval_policy(policy={"rules": [rule]})
        self.approver = self.connect("approver").approvals

    async def refund_a_used_month(self):
        """Buys a month and a pack, uses 600 credits, and refunds the month, whose webhook is still to come."""
        await self.begin("approval")
        for step in self.step_renew(), self.step_pack(), self.step_webhook(0), self.step_webhook(1), self.step_call(600, 600), self.step_flush():
            await step
        await self.step_refund(0, PRICE)

    async def test_a_refund_that_needs_approval_waits_and_then_forgives(self):
        await self.refund_a_used_month()
        await self.require_approval_of("DEFUND", above=999)

        for _ in range(2):
            with self.assertRaisesRegex(CofferError, "APPROVAL_REQUIRED"):
                await self.step_webhook(0)
        self.assertEqual(await self.decide("approve"), 1)

        await self.step_webhook(0)
        self.assertEqual((await self.rows())[-1]["balance_minor"], 1000)

    async def test_a_renewal_that_needs_approval_waits(self):
        await self.begin("approval")
        await self.require_approval_of("FUND", above=1000)
        await self.step_renew()
        await self.step_webhook(0)
        await self.step_renew(300)

        with self.assertRaisesRegex(CofferError, "APPROVAL_REQUIRED"):
            await self.step_webhook(1)
        self.assertEqual(await self.decide("approve"), 1)

        await self.step_webhook(1)
        self.assertEqual((await self.rows())[-1]["balance_minor"], 1300)

    async def begin(self, seed):
        self.wallet = f"story-{seed}"
        await self.coffer.credits.create_wallet(wallet=self.wallet, currency="CREDIT", policy={"debt_cap_minor": 300})

        self.provider = FakeProvider(self.wallet)
        self.billing = Billing(self.service, self.provider, unit="CREDIT")
        self.payments, self.period, self.counted, self.costs = [], [], [], {}

        self.path = os.path.join(os.path.dirname(self.path), self.wallet)
        self.restart()

    def pay(self, **fields):
        self.payments.append(self.provider.create(1000, PRICE))
        self.provider.change(self.payments[-1], tax=TAX, **fields)
        return self.payments[-1]

    async def step_pack(self):
        self.pay()

    async def step_renew(self, carry=0):
        self.period = [self.pay(valid_for=timedelta(days=35), replaces=tuple(self.period), carry_up_to=carry)]

    async def step_upgrade(self):
        self.period.append(self.pay(valid_for=timedelta(days=35)))

    async def step_refund(self, payment, amount):
        self.provider.refund(self.payments[payment], amount)

    async def step_dispute(self, payment, amount):
        self.provider.reverse(self.payments[payment], amount)

    async def step_win(self, payment, amount):
        self.provider.reverse(self.payments[payment], -amount)

    async def step_webhook(self, payment, last_request=0):
        numbers, send = itertools.count(1), self.service._transport.unary

        def send_and_die(*request):
            response = send(*request)
            if next(numbers) == last_request:
                raise Crash
            return response

        with mock.patch.object(self.service._transport, "unary", send_and_die), contextlib.suppress(Crash):
            self.billing.sync(self.payments[payment])

    @contextlib.contextmanager
    def unless_refused(self):
        try:
            yield
        except CofferError as error:
            if error.reason != "INSUFFICIENT_BUDGET":
                raise

    def state(self, charge, cost):
        self.meter.set_final_cost(charge, cost, USAGE)
        self.costs[charge] = cost

    async def step_uncapped(self):
        await self.coffer.credits.update_wallet(wallet=self.wallet, clear_debt_cap=True, idempotency_key=self.wallet)

    async def step_call(self, hold, count, final=None):
        with self.unless_refused():
            async with self.meter.charge(self.wallet, hold, outage_allowance=1000) as charge:
                self.meter.add(charge, count)
                self.costs[charge] = count

            if final is None:
                self.counted.append(charge)
            else:
                self.state(charge, final)

    async def step_unheld(self, hold, count, final=None):
        with self.outage(first_lost=1):
            try:
                await self.step_call(hold, count, final)
            except CofferError as error:
                self.assertIs(error, NO_RESPONSE)

    async def step_late(self, final):
        if self.counted:
            self.state(self.counted.pop(), final)

    async def step_killed(self, hold, count):
        with self.unless_refused():
            async with self.meter.charge(self.wallet, hold) as charge:
                self.meter.add(charge, count)
                self.costs[charge] = count
                self.counted.append(charge)
                kill(self.meter)
        self.restart()

    async def step_task(self, hold, final):
        with self.unless_refused():
            async with self.meter.charge(self.wallet, hold, ttl="2h") as charge:
                self.meter.keep_hold(charge)
            self.restart()
            self.state(charge, final)

    def outage(self, first_lost):
        numbers, send = itertools.count(1), self.coffer._transport.unary

        async def send_until_the_outage(*request):
            number = next(numbers)
            if number < first_lost:
                return await send(*request)
            if number == first_lost:
                with contextlib.suppress(CofferError):
                    await send(*request)
            raise NO_RESPONSE

        return mock.patch.object(self.coffer._transport, "unary", send_until_the_outage)

    async def step_flush(self, first_lost=float("inf")):
        with self.outage(first_lost):
            await self.meter.flush()

    async def step_wait(self, hours):
        await self.coffer.operator.advance_clock(duration=timedelta(hours=hours), idempotency_key=uuid.uuid4().hex)

    async def finish(self):
        for payment_id in self.payments:
            self.billing.sync(payment_id)
        await self.step_wait(24)
        await self.meter.flush()
        await self.step_wait(24)

    async def rows(self):
        return (await self.coffer.credits.statement(wallet=self.wallet, by_job=True, page_size=1000))["rows"]

    async def check_calls(self):
        """Returns how many calls are billed, and how many have a case. Then repairs the cases, after which all are billed."""
        billed, cases = await self.billed(), await self.cases()
        outcomes = Counter()

        for charge, cost in self.costs.items():
            has_case = any(case["order_id"] == charge for case in cases)
            self.assertLessEqual(billed[charge], cost)
            self.assertTrue(billed[charge] == cost or has_case, f"{charge} has paid {billed[charge]} of {cost}")
            outcomes["case" if has_case else "billed"] += 1

        await self.coffer.credits.grant(wallet=self.wallet, amount_minor=100_000, currency="CREDIT", free=True, idempotency_key=f"room/{self.wallet}")
        for case in cases:
            await self.coffer.credits.reclaim(job_id=case["order_id"])
        await self.meter.flush()

        self.assertEqual(await self.billed(), self.costs)
        self.assertEqual(self.meter.unsettled(), {})
        return outcomes

    async def billed(self):
        rows = await self.rows()
        return {charge: -sum(row["amount_minor"] for row in rows if row["job_id"] == charge) for charge in self.costs}

    async def check_repeated_webhooks(self):
        before = await self.rows()
        for payment_id in reversed(self.payments):
            self.billing.sync(payment_id)
        self.assertEqual(await self.rows(), before)

    def net_cash(self):
        cash = sum(PRICE - sum(reversal.amount for reversal in payment.reversals) for payment in self.provider.payments.values())
        return cash * (PRICE - TAX) // PRICE

    async def net_sold(self, wallet, first_day):
        months = (await self.coffer.reports.get_report(scope={"budget": wallet, "period_start": first_day}, revenue=True))["revenue"]
        return sum(month["sold_minor"] - month["taken_back_minor"] for month in months)
