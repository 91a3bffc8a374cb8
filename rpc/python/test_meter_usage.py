"""Tests the tokens and the delivered charges of a meter. See test_meter.py for the server."""

import asyncio
import uuid

from test_meter import MeterCase

USAGE = {"model": "small", "input_tokens": 1200, "output_tokens": 31}
TOKENS = {"small": (1200, 31)}


class UsageCase(MeterCase):
    async def state(self, charge, cost, usage=None):
        self.meter.set_final_cost(charge, cost, usage)
        await self.meter.flush()

    async def totals(self):
        return (await self.coffer.credits.statement(wallet=self.wallet, total_by="model"))["totals"]

    async def assert_billed(self, cost, tokens):
        await self.assert_spent(cost)
        used = {total["value"]: total["usage"] for total in await self.totals() if "usage" in total}
        self.assertEqual({model: (usage["input_tokens"], usage["output_tokens"]) for model, usage in used.items()}, tokens)


class Tokens(UsageCase):
    async def test_one_settlement_states_the_cost_and_the_tokens_after_a_restart(self):
        async with self.meter.charge(self.wallet, 50) as charge:
            self.meter.set_final_cost(charge, 30, USAGE)
            self.restart()

        await self.assert_billed(30, TOKENS)

    async def test_the_tokens_of_a_settled_call_count_once(self):
        for calls, cost in enumerate([10, 20, 30], 1):
            charge = await self.use(20)
            for _ in range(2):
                await self.state(charge, cost, USAGE)
            await self.assert_billed(sum([10, 20, 30][:calls]), {"small": (1200 * calls, 31 * calls)})

    async def test_a_second_final_cost_replaces_the_cost_and_the_tokens(self):
        charge = await self.use(0)
        await self.state(charge, 30, USAGE)
        await self.state(charge, 45, {**USAGE, "output_tokens": 99})

        await self.assert_billed(45, {"small": (1200, 99)})
        self.assertEqual([(total["value"], total["spent_minor"]) for total in await self.totals()], [("small", 45)])

    async def test_a_free_call_has_tokens(self):
        async with self.meter.charge(self.wallet, 50) as charge:
            self.meter.set_final_cost(charge, 0, USAGE)
        await self.assert_billed(0, TOKENS)

    async def test_invalid_usage_stops_no_bill(self):
        await self.grant(100)
        with self.assertLogs("coffer.meter"):
            for usage in {"input_tokens": -1}, {"input_tokens": 1.5}, {"input_tokens": object()}, {"input_tokens": "many"}, {"tokens": 5}, {"model": "\ud800"}:
                await self.state(await self.use(0), 10, usage)
                await self.state(await self.use(5), 10, usage)
        await self.assert_billed(120, {})

    async def test_an_unknown_field_costs_no_other_field(self) -> None:
        with self.assertLogs("coffer.meter") as logs:
            await self.state(await self.use(0), 10, {**USAGE, "reasoning_tokens": 5, "cache_read_tokens": None})
        self.assertIn("['reasoning_tokens']", logs.output[0])
        await self.assert_billed(10, TOKENS)

    async def test_a_count_can_be_replaced_and_has_tokens(self) -> None:
        async with self.meter.charge(self.wallet, 50, {"model": "small"}) as charge:
            self.meter.set_count(charge, 40, {"input_tokens": 9999})
            self.meter.set_count(charge, 20, {"input_tokens": 1200, "output_tokens": 31, "cost_micros": 12})
            self.meter.add(charge, 5)

        await self.assert_billed(25, TOKENS)
        self.assertEqual([total["usage"]["cost_micros"] for total in await self.totals()], [12])


class Delivered(UsageCase):
    async def limit_to(self, most):
        await self.coffer.limits.create_limit(limit={"limit": self.wallet, "currency": "CREDIT", "max": most})
        await self.coffer.credits.update_wallet(wallet=self.wallet, idempotency_key=self.wallet, limits={"names": [self.wallet]})

    async def unpaid_call(self):
        """Returns a call that has paid 120 of 200, and its one case."""
        charge = await self.use(10)
        for _ in range(3):
            await self.state(charge, 200, USAGE)
        self.assertEqual(self.meter.unsettled(), {})

        (case,) = await self.cases()
        self.assertEqual(case["amount_minor"], 80)
        return charge, case

    async def test_a_difference_passes_a_limit_and_a_freeze_and_becomes_debt(self):
        await self.limit_to(60)
        charge = await self.use(10)
        await self.coffer.budgets.freeze_budget(budget=self.wallet, idempotency_key=uuid.uuid4().hex)

        await self.state(charge, 120, USAGE)
        await self.assert_billed(120, TOKENS)

    async def test_a_difference_that_was_reclaimed_is_not_billed_again(self):
        charge, case = await self.unpaid_call()
        await self.grant(1000)
        await self.coffer.credits.reclaim(job_id=case["order_id"])

        await self.state(charge, 200, USAGE)
        await self.assert_billed(200, TOKENS)

    async def test_the_case_follows_another_cost(self) -> None:
        charge, _ = await self.unpaid_call()
        await self.state(charge, 150, USAGE)

        await self.assert_spent(120)
        self.assertEqual([case["amount_minor"] for case in await self.cases()], [30])

    async def test_a_call_whose_model_is_too_long_is_billed(self):
        await self.state(await self.use(5), 10, {**USAGE, "model": "m" * 200})
        await self.assert_spent(10)


class ChangedWallets(UsageCase):
    async def merge(self):
        successor = f"w-{uuid.uuid4().hex}"
        await self.coffer.credits.create_wallet(wallet=successor, currency="CREDIT")
        await self.coffer.credits.merge_wallets(wallet=self.wallet, into=successor, idempotency_key=successor)
        self.wallet = successor

    async def erase(self):
        await self.coffer.customers.erase_customer(erasure_id="e1", customer="ann", attribute="member", ignore_balances=True)
        while (await self.coffer.customers.get_erasure(erasure_id="e1"))["erasure"]["state"] != "ERASURE_STATE_COMPLETED":
            await asyncio.sleep(0.01)

    async def call_of_ann(self, count):
        async with self.meter.charge(self.wallet, 50, {"team": "acme", "member": "ann", "model": "small"}) as charge:
            self.meter.add(charge, count)
        await self.meter.flush()
        return charge

    async def assert_balance(self, balance):
        self.assertEqual((await self.coffer.credits.get_wallet(wallet=self.wallet))["wallet"]["balance_minor"], balance)
        self.assertEqual(self.meter.unsettled(), {})
        self.assertEqual((await self.coffer.cases.list_cases(state="CASE_STATE_OPEN"))["cases"], [])

    async def test_a_difference_follows_merges(self):
        settled = await self.use(10)
        async with self.meter.charge(self.wallet, 50) as held:
            await self.merge()
            await self.merge()
            await self.grant(1000)

        await self.state(held, 250)
        await self.state(settled, 90)
        await self.assert_balance(760)

    async def test_calls_are_billed_after_an_erasure_and_keep_their_model(self):
        await self.coffer.limits.create_limit(limit={"limit": "cap", "currency": "CREDIT", "max": 500, "by": ["team", "member"]})
        await self.coffer.credits.update_wallet(wallet=self.wallet, idempotency_key=self.wallet, limits={"names": ["cap"]})
        corrected, with_case = await self.call_of_ann(10), await self.call_of_ann(10)
        await self.state(with_case, 200)

        await self.erase()
        await self.grant(1000)
        await self.state(corrected, 90)
        await self.coffer.credits.reclaim(job_id=with_case)
        await self.state(with_case, 200)

        await self.assert_balance(810)
        self.assertEqual([(total["value"], total["spent_minor"]) for total in await self.totals()], [("small", 290)])
        rows = (await self.coffer.credits.statement(wallet=self.wallet, by_job=True))["rows"]
        self.assertEqual({row["attributes"].get("member") for row in rows}, {None})

    async def test_a_difference_with_a_case_follows_a_merge(self):
        charge = await self.use(10)
        await self.state(charge, 200)
        await self.grant(20)  # a wallet in debt cannot merge
        await self.merge()
        await self.grant(1000)

        await self.coffer.credits.reclaim(job_id=charge)
        await self.state(charge, 200)
        await self.assert_balance(920)

    async def test_tokens_follow_a_count_that_has_stated_only_the_model(self):
        for cost in 10, 20:
            await self.state(await self.call_of_ann(10), cost, USAGE)
        await self.assert_billed(30, {"small": (2400, 62)})
