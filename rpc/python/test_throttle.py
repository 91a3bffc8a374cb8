"""Tests the throttle through both clients, in fake time. A model of the server replaces the network."""

from __future__ import annotations

import asyncio
import socket
import unittest
from typing import Any, Callable
from unittest import mock

from coffer import AsyncClient, Client, CofferError, Region
from coffer._call import Answer, UnaryCall
from coffer._options import Options
from coffer._throttle import Throttles
from test_asyncio import Blocking, needs_aiohttp

HOLD, VIEW, CHECK = "ReservationService/HoldCart", "ReservationService/PriceCart", "CouponService/CheckCode"
HOLDS = [HOLD, "ReservationService/HoldOrder", "ReservationService/Reserve", "CreditService/Hold", "CreditService/Charge"]
OTHERS = [
    "ReservationService/CommitOrder", "ReservationService/Commit", "ReservationService/RefundOrder", "ReservationService/ReleaseOrder",
    "ReservationService/GetOrder", "ReservationService/Execute", "CouponService/CheckCodes",
    "CreditService/Settle", "CreditService/Refund", "CreditService/ReleaseHold",
]


def error(code: str, reason: str, field: str = "", retry_after_ms: int = 0, flood: bool = False) -> Answer:
    advice = "wait for the retry delay, then send the same request"
    details = [{"type": "coffer.v1.ErrorDetail"}]
    fields = {"code": code, "reason": reason, "field": field, "next": advice, "retry_after_ms": retry_after_ms, "flood": flood}
    return Answer(False, {**fields, "details": details})


DONE = Answer(True, {})
BUSY = error("unavailable", "OVERLOADED", "queue", 6000, flood=True)
BRIEFLY_BUSY = error("unavailable", "OVERLOADED", "queue", 100)
REJECTED = error("failed_precondition", "INSUFFICIENT_BUDGET")
LOST = Answer(False, {"code": "unavailable", "message": "connection reset"})
TIMED_OUT = UnaryCall(Options("http://127.0.0.1:1", "", False, "", 1, 5, None), HOLD, {}).unanswered(socket.timeout())


class Throttling(unittest.TestCase):
    def setUp(self) -> None:
        self.now = 0.0
        self.sent = 0
        self.waits: list[float] = []
        self.on_wait: Callable[[float], None] = lambda _: None
        self.server: Callable[[], Answer] = lambda: DONE

        self.patch("coffer._throttle.monotonic", lambda: self.now)
        self.patch("coffer._call.monotonic", lambda: self.now)

    def patch(self, target: str, replacement: object) -> None:
        patcher = mock.patch(target, replacement)
        patcher.start()
        self.addCleanup(patcher.stop)

    def client(self, max_attempts: int = 1, **options: Any) -> Any:
        self.patch("coffer._transport.Transport._attempt", lambda _, call: self.attempt(call))
        return Client("http://127.0.0.1:1", sleep=self.wait, max_attempts=max_attempts, **options)

    def attempt(self, call: UnaryCall) -> Answer:
        call.sent = True
        self.sent += 1
        return self.server()

    def wait(self, seconds: float) -> None:
        self.waits.append(seconds)
        self.on_wait(seconds)

    def fail_with(self, client: Any, method: str = HOLD, **fields: Any) -> CofferError:
        with self.assertRaises(CofferError) as raised:
            client.call(method, **fields)
        return raised.exception

    def offer(self, client: Any, count: int, answer: Answer | None = None, method: str = HOLD, **fields: Any) -> int:
        """Makes calls one after another, and returns the number of attempts that reached the server."""
        if answer is not None:
            self.server = lambda: answer

        before = self.sent
        for _ in range(count):
            try:
                client.call(method, **fields)
            except CofferError:
                pass
        return self.sent - before

    def engaged(self, **options: Any) -> Any:
        """Returns a client whose holds are throttled, with nothing left to send."""
        client = self.client(**options)
        self.assertEqual(self.offer(client, 20, BUSY), 10)
        self.waits.clear()
        return client

    def test_nothing_changes_without_refusals(self) -> None:
        client = self.client()
        for answer in DONE, REJECTED, LOST, TIMED_OUT:
            self.assertEqual(self.offer(client, 200, answer), 200)
        self.assertEqual(self.waits, [])

    def test_sporadic_refusals_throttle_nothing(self) -> None:
        client = self.client()
        self.assertEqual(self.offer(client, 8, BUSY), 8)

        for _ in range(30):
            self.assertEqual(self.offer(client, 1, BUSY), 1)
            self.assertEqual(self.offer(client, 5, DONE), 5)
            self.assertEqual(self.offer(client, 5, REJECTED), 5)

    def test_the_refusals_of_a_burst_count_only_if_they_end_their_calls(self) -> None:
        burst = error("unavailable", "OVERLOADED", "queue", 5000)
        answers = iter([burst, burst, DONE] * 100)
        self.server = lambda: next(answers)
        self.assertEqual(self.offer(self.client(max_attempts=3), 100), 300)

        self.assertEqual(self.offer(self.client(max_attempts=3), 100, burst), 30)
        self.assertEqual(self.offer(self.client(max_attempts=3, deadline=5), 100, burst), 10)

    def test_timeouts_after_a_refusal_count_as_refusals(self) -> None:
        client = self.client()
        self.offer(client, 1, BUSY)
        self.assertEqual(self.offer(client, 50, TIMED_OUT), 9)

    def test_acceptances_are_not_saved_up_against_a_flood(self) -> None:
        client = self.client()
        self.offer(client, 1, BUSY)
        self.offer(client, 200, DONE)
        self.assertEqual(self.offer(client, 50, BUSY), 10)

    def test_a_flood_is_cut_to_the_capacity_and_the_client_recovers(self) -> None:
        client = self.client()
        room, accepted = 0, 0

        def serve() -> Answer:
            nonlocal room, accepted
            if room == 0:
                return BUSY
            room -= 1
            accepted += 1
            return DONE

        def run(seconds: int, offered: int) -> tuple[int, int]:
            """Offers calls in each eighth of a second. The server serves 10 in that time, and queues up to 50."""
            nonlocal room, accepted
            sent, accepted = 0, 0
            for _ in range(seconds * 8):
                room = min(room + 10, 50)
                sent += self.offer(client, offered)
                self.now += 1 / 8
            return sent, accepted

        self.server = serve
        run(10, 30)

        # 1.1 for each of 1,600 acceptances, and 2 for each of 20 seconds.
        self.assertEqual(run(20, 30), (1760 + 40, 1600))

        run(1, 8)
        self.assertEqual(run(10, 8), (640, 640))

    def test_a_client_that_is_always_refused_probes_twice_a_second(self) -> None:
        client = self.engaged()
        for _ in range(80):
            self.now += 1 / 8
            self.offer(client, 5)
        self.assertEqual(self.sent, 10 + 20)

    def test_the_throttle_is_forgotten_5_seconds_after_the_last_refusal(self) -> None:
        client = self.engaged()

        self.now = 4.75
        self.assertEqual(self.offer(client, 100, LOST), 9)
        self.now = 5
        self.assertEqual(self.offer(client, 100, LOST), 100)
        self.assertEqual(self.offer(client, 100, BUSY), 10)

    def test_retries_have_a_budget(self) -> None:
        throttles = Throttles()
        for _ in range(10):
            throttles.count_failure("hold", BUSY.body, timed_out=False, is_last=False)

        # Calls that were in flight are accepted. They earn 110 sends, of which 10 may be retries.
        for _ in range(100):
            throttles.count_acceptance("hold")

        self.assertEqual([throttles.refusal("hold", True) for _ in range(200)].count(None), 10)
        self.assertEqual([throttles.refusal("hold", False) for _ in range(200)].count(None), 100)

    def test_an_attempt_is_a_retry_only_if_its_call_was_sent_before(self) -> None:
        client = self.engaged(max_attempts=2)
        is_retry: list[bool] = []
        refusal = Throttles.refusal

        def spy(throttles: Throttles, work: str, retry: bool) -> Any:
            is_retry.append(retry)
            return refusal(throttles, work, retry)

        self.patch("coffer._throttle.Throttles.refusal", spy)
        self.offer(client, 1)
        self.now = 0.5
        self.offer(client, 1)
        self.assertEqual(is_retry, [False, False, False, True])

    def test_only_new_work_is_throttled(self) -> None:
        client = self.engaged()

        for method in OTHERS:
            self.assertEqual(self.offer(client, 20, DONE, method), 20, method)
        for method in HOLDS:
            self.assertEqual(self.offer(client, 20, DONE, method), 0, method)

    def test_a_delivered_charge_is_no_new_work(self) -> None:
        client = self.engaged()

        self.assertEqual(self.offer(client, 20, DONE, "CreditService/Charge", delivered=True), 20)
        self.assertEqual(self.offer(client, 20, DONE, "CreditService/Charge", delivered=False), 0)

    def test_the_refusals_of_other_calls_do_not_count(self) -> None:
        client = self.client()
        for method in OTHERS:
            self.assertEqual(self.offer(client, 20, BUSY, method), 20, method)
        self.assertEqual(self.offer(client, 20, DONE), 20)

    def test_resent_calls_are_not_throttled(self) -> None:
        client = self.client(resent=True, regions={"eu": Region("http://127.0.0.1:2")})
        self.assertEqual(self.offer(client, 50, BUSY), 50)
        self.assertEqual(self.offer(client, 50, BUSY, attributes={"home": "eu"}), 50)

    def test_checks_and_holds_are_throttled_apart(self) -> None:
        for method in VIEW, CHECK:
            client = self.client()
            self.assertEqual(self.offer(client, 50, BUSY, method), 10)
            self.assertEqual(self.offer(client, 50, DONE), 50)
            self.assertEqual(self.offer(client, 50, DONE, method), 0)

    def test_another_tenant_or_region_is_not_throttled(self) -> None:
        client = self.engaged(tenant="a", regions={"eu": Region("http://127.0.0.1:2")})
        self.assertEqual(self.offer(self.client(tenant="b"), 50, DONE), 50)
        self.assertEqual(self.offer(client, 50, DONE, attributes={"home": "eu"}), 50)
        self.assertEqual(self.offer(client, 50, BUSY, attributes={"home": "eu"}), 10)

    def test_orders_share_the_throttle(self) -> None:
        client = self.engaged()
        with self.assertRaisesRegex(CofferError, "this client did not send"):
            client.orders.hold_cart(order_id="o-1", currency="EUR", lines=[])

    def test_rate_limits_count_neither_way(self) -> None:
        for field in "key", "rate":
            limited = error("unavailable", "OVERLOADED", field, 100)
            client = self.client()

            self.assertEqual(self.offer(client, 9, BUSY), 9)
            self.assertEqual(self.offer(client, 100, limited), 100)
            self.assertEqual(self.offer(client, 9, BUSY), 1)

    def test_the_error_is_that_of_the_server(self) -> None:
        self.server = lambda: BUSY
        remote = self.fail_with(self.client())
        local = self.fail_with(self.engaged())

        for name in "reason", "next", "unanswered", "unknown":
            self.assertEqual(getattr(local, name), getattr(remote, name), name)
        self.assertFalse(local.unknown)
        self.assertEqual(local.attempts, 0)
        self.assertIn("this client did not send the request, because the server is refusing new work", str(local))

    def test_a_throttled_attempt_is_used_up_and_waits_for_the_last_delay(self) -> None:
        client = self.client(max_attempts=3)
        self.offer(client, 10, BRIEFLY_BUSY)
        self.waits.clear()

        self.assertEqual(self.fail_with(client).attempts, 0)
        self.assertEqual([0.1 <= wait <= 0.125 for wait in self.waits], [True, True])

    def test_a_throttled_call_is_sent_after_the_delay_if_its_deadline_allows(self) -> None:
        hurried, patient = self.engaged(max_attempts=2, deadline=5), self.engaged(max_attempts=2)
        self.on_wait = lambda seconds: setattr(self, "now", self.now + seconds)

        self.assertIn("the deadline of 5 s allows no retry", str(self.fail_with(hurried)))
        self.assertEqual(self.offer(patient, 1, DONE), 1)
        self.assertEqual(len(self.waits), 1)

    def test_an_earlier_lost_attempt_keeps_the_outcome_unknown(self) -> None:
        client = self.engaged(max_attempts=3)
        self.now = 0.5
        self.server = lambda: LOST

        failure = self.fail_with(client)
        self.assertEqual(failure.reason, "OVERLOADED")
        self.assertEqual(failure.attempts, 1)
        self.assertTrue(failure.unknown)


@needs_aiohttp
class AsyncThrottling(Throttling):
    def client(self, max_attempts: int = 1, **options: Any) -> Any:
        async def attempt(_: object, call: UnaryCall) -> Answer:
            return self.attempt(call)

        async def sleep(seconds: float) -> None:
            self.wait(seconds)

        self.patch("coffer._async_transport.AsyncTransport._attempt", attempt)
        loop = asyncio.new_event_loop()
        self.addCleanup(loop.close)
        return Blocking(loop, AsyncClient("http://127.0.0.1:1", sleep=sleep, max_attempts=max_attempts, **options))
