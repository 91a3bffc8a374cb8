"""Tests the journals of a meter, and the blocking Meter. See test_meter.py for the server."""

from __future__ import annotations

import asyncio
import contextlib
import os
import sqlite3
import threading
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from coffer import AsyncMeter, Client, CofferError, MemoryJournal, Meter
from test_meter import NO_RESPONSE, SERVER, MeterCase, kill


class RemoteJournal:
    """An asynchronous journal, which can fail or stall."""

    def __init__(self) -> None:
        self.entries: dict[str, str] = {}
        self.saves = 0
        self.is_down = False
        self.may_answer = asyncio.Event()
        self.may_answer.set()

    async def answer(self) -> None:
        await asyncio.sleep(0)
        await self.may_answer.wait()
        if self.is_down:
            raise OSError("the journal is down")

    async def load(self) -> dict[str, str]:
        await self.answer()
        return dict(self.entries)

    async def save(self, charge_id: str, entry: str) -> None:
        self.saves += 1
        await self.answer()
        self.entries[charge_id] = entry

    async def remove(self, charge_id: str) -> None:
        await self.answer()
        self.entries.pop(charge_id, None)


class Journals(MeterCase):
    async def test_an_asynchronous_journal_gets_the_latest_count(self) -> None:
        journal = RemoteJournal()
        self.meter = self.new_meter(journal)

        async with self.meter.charge(self.wallet, 50) as charge:
            for _ in range(40):
                self.meter.add(charge, 1)
            await self.meter.flush()
            kill(self.meter)
        self.assertEqual(journal.saves, 3)

        self.meter = self.new_meter(journal)
        await self.assert_spent(40)
        self.assertEqual(journal.entries, {})

    async def test_a_final_cost_replaces_a_count_that_is_still_being_loaded(self) -> None:
        journal = RemoteJournal()
        self.meter = self.new_meter(journal)
        with mock.patch.object(self.coffer.credits, "hold", side_effect=NO_RESPONSE):
            async with self.meter.charge(self.wallet, 50, outage_allowance=50) as charge:
                pass

        self.meter = self.new_meter(journal)
        self.meter.set_final_cost(charge, 30)
        await self.assert_spent(30)

    async def test_a_journal_that_fails_starts_no_call_and_loses_no_bill(self) -> None:
        journal = RemoteJournal()
        journal.is_down = True
        self.meter = self.new_meter(journal)
        with self.assertRaisesRegex(OSError, "down"):
            await self.use(1)

        journal.is_down = False
        async with self.meter.charge(self.wallet, 50) as charge:
            journal.is_down = True
            self.meter.add(charge, 7)

        for action in self.use(1), self.meter.flush():
            with self.assertRaisesRegex(OSError, "down"):
                await action

        journal.is_down = False
        await self.assert_spent(7)
        self.assertEqual(journal.entries, {})

    async def test_a_call_that_is_cancelled_before_its_hold_leaves_nothing(self) -> None:
        journal = RemoteJournal()
        self.meter = self.new_meter(journal)
        await self.meter.flush()

        journal.may_answer.clear()
        call = asyncio.ensure_future(self.use(7))
        while not journal.saves:
            await asyncio.sleep(0)
        call.cancel()
        await asyncio.wait([call])

        journal.may_answer.set()
        await self.assert_spent(0)
        self.assertEqual(journal.entries, {})

    async def test_a_process_opens_the_journal_while_another_drains(self) -> None:
        await self.grant(1000)
        for calls, journal in enumerate([self.path + "-shared", MemoryJournal()], 1):
            old = self.new_meter(journal)
            async with old.charge(self.wallet, 500) as charge:
                old.add(charge, 10)
                self.meter = self.new_meter(journal)
                await self.meter.flush()
                await self.use(5)
                old.add(charge, 390)
            await self.assert_spent(405 * calls)

    async def test_a_process_bills_what_two_have_left_at_its_path(self) -> None:
        meters = [self.meter, self.new_meter(self.path)]
        for meter in meters:
            async with meter.charge(self.wallet, 10) as charge:
                meter.add(charge, 7)
                kill(meter)

        self.meter = self.new_meter(self.path)
        await self.assert_spent(14)
        self.assertEqual(self.new_meter(self.path).unsettled(), {})

    async def test_closing_bills_a_running_call(self) -> None:
        meter = self.new_meter(MemoryJournal())
        async with meter.charge(self.wallet, 50) as charge:
            meter.add(charge, 7)
            await meter.close()
        await self.assert_spent(7)

    async def test_unsettled_calls_of_the_former_sample_are_not_ignored(self) -> None:
        path = self.path + "-old"
        with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as old:
            old.executescript("CREATE TABLE charges (id, cost, due); INSERT INTO charges VALUES ('c-1', 7, NULL)")
            with self.assertRaisesRegex(RuntimeError, "unsettled calls of the sample"):
                self.new_meter(path)
            old.execute("DELETE FROM charges")

        self.assertEqual(self.new_meter(path).unsettled(), {})

    async def test_mistakes_are_reported(self) -> None:
        with self.assertRaisesRegex(TypeError, "use AsyncMeter"):
            Meter(self.coffer, unit="CREDIT", journal=MemoryJournal())
        with self.assertRaisesRegex(TypeError, "use Meter"):
            AsyncMeter(Client(SERVER), unit="CREDIT", journal=MemoryJournal())
        with self.assertRaisesRegex(TypeError, "journal is 5"):
            self.new_meter(5)
        with self.assertRaisesRegex(ValueError, "unit is ''"):
            AsyncMeter(self.coffer, unit="", journal=MemoryJournal())


class Blocking(MeterCase):
    async def asyncSetUp(self) -> None:
        await super().asyncSetUp()
        self.client = Client(SERVER, token=os.environ["COFFER_TEST_TOKEN_SERVICE"], tenant=self.tenant)
        self.addCleanup(self.client.close)

    async def test_threads_share_a_meter(self) -> None:
        await self.grant(1000)

        with Meter(self.client, unit="CREDIT", journal=self.path + "-blocking") as meter:
            def call(_: int) -> None:
                with meter.charge(self.wallet, 10) as charge:
                    for _ in range(5):
                        meter.add(charge, 1)

            with ThreadPoolExecutor(8) as pool:
                list(pool.map(call, range(80)))

        self.assertEqual(meter.unsettled(), {})
        await self.assert_spent(400)

    async def test_a_block_is_billed_before_it_ends_and_while_it_runs(self) -> None:
        reported, settle = threading.Event(), self.client.credits.settle

        def settle_and_tell(**fields: object) -> object:
            response = settle(**fields)
            if fields["amount_minor"] == 7:
                reported.set()
            return response

        meter = Meter(self.client, unit="CREDIT")
        with mock.patch.object(self.client.credits, "settle", settle_and_tell), mock.patch("coffer._totals._REPORT_SECONDS", 0.01):
            with self.assertRaises(KeyError), meter.charge(self.wallet, 50) as charge:
                meter.add(charge, 7)
                self.assertTrue(reported.wait(60))
                meter.add(charge, 2)
                raise KeyError
        await self.assert_spent(9)

    async def test_a_call_takes_two_requests(self) -> None:
        meter = Meter(self.client, unit="CREDIT")
        with mock.patch.object(self.client._transport, "unary", wraps=self.client._transport.unary) as unary:
            for state in meter.add, meter.set_final_cost:
                with meter.charge(self.wallet, 50) as charge:
                    state(charge, 7)
                await self.assert_spent(7 * unary.call_count // 2)
            meter.close()
        self.assertEqual([call.args[0] for call in unary.call_args_list], ["CreditService/Hold", "CreditService/Settle"] * 2)

    async def test_flush_raises_while_a_bill_is_unsent(self) -> None:
        with Meter(self.client, unit="CREDIT") as meter:
            with mock.patch.object(self.client.credits, "settle", side_effect=NO_RESPONSE), self.assertLogs("coffer.meter"):
                with meter.charge(self.wallet, 50) as charge:
                    meter.add(charge, 7)
                self.assertRaises(CofferError, meter.flush)
            meter.flush()
        await self.assert_spent(7)

    async def test_unsent_bills_make_room_and_outlive_their_meter(self) -> None:
        journal = MemoryJournal()
        meter = Meter(self.client, unit="CREDIT", journal=journal)

        with mock.patch.object(Meter, "_wake"), self.assertLogs("coffer.meter"):
            for _ in range(5):
                with contextlib.ExitStack() as outage, meter.charge(self.wallet, 62) as charge:
                    meter.add(charge, 4)
                    outage.enter_context(mock.patch.object(self.client.credits, "settle", side_effect=NO_RESPONSE))
        kill(meter)

        Meter(self.client, unit="CREDIT", journal=journal).close()
        await self.assert_spent(20)
