import contextlib
import functools
import json
import struct
import threading
import time
import typing
import unittest
from datetime import datetime, timedelta, timezone
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from unittest import mock

from coffer import Client, CofferError, Region, verify_webhook
from coffer.v1 import messages, services


def rejection(status, code, reason, retry_after_ms=0):
    """Returns an error response in the server's format."""
    return status, {"code": code, "message": f"{reason}: no", "reason": reason, "next": "do this", "field": "amount_minor", "value": "9",
                    "limit": "5", "state": "COMMITTED", "retry_after_ms": retry_after_ms, "differing_fields": [], "details": [{"type": "coffer.v1.ErrorDetail"}]}


def frame(flags: int, message: dict) -> bytes:
    """Returns one message of a Connect stream."""
    raw = json.dumps(message).encode()
    return struct.pack(">BI", flags, len(raw)) + raw


BUSY = rejection(503, "unavailable", "OVERLOADED", 400)
DONE = 200, {"outcome": {"amount_minor": "9007199254740993", "entry_seq": "7"}}
LOST, SILENCE = None, "silence"
# The beginnings of responses that go on for ever, a byte at a time.
SLOW_HEADER, SLOW_BODY = b"HTTP/1.1 200 OK\r\nServer: ", b"HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\n"
LONG = 3600  # seconds; a timeout that no test reaches


class Calls(unittest.TestCase):
    REFUSED = "refused"  # how the HTTP library describes a closed port

    def client(self, url, **options):
        """Returns a client that records its waits instead of sleeping."""
        client = Client(url, sleep=self.waits.append, **options)
        self.addCleanup(client.close)
        return client

    def server(self, *responses, **options):
        """Returns a client of a server that sends the responses in order and repeats the last one."""
        seen = []  # a late request to an earlier server does not count for this one
        self.seen, self.waits = seen, []

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_POST(handler):
                response = responses[min(len(seen), len(responses) - 1)]
                request = handler.rfile.read(int(handler.headers["Content-Length"]))
                streaming = handler.headers["Content-Type"] == "application/connect+json"
                seen.append((handler.path, json.loads(request[5:] if streaming else request), handler.headers))
                if response is LOST:
                    handler.close_connection = True
                    return
                if response is SILENCE:
                    handler.rfile.read(1)  # until the client disconnects
                    return
                if response in (SLOW_HEADER, SLOW_BODY):
                    handler.trickle(response)
                    return
                status, body, *headers = response
                raw = body if isinstance(body, bytes) else json.dumps(body).encode()
                handler.send_response(status)
                handler.send_header("Content-Type", handler.headers["Content-Type"])
                handler.send_header("Content-Length", str(len(raw)))
                for header in headers:
                    handler.send_header(*header)
                handler.end_headers()
                handler.wfile.write(raw)

            def trickle(handler, beginning):
                handler.close_connection = True
                with contextlib.suppress(OSError):  # until the client disconnects
                    handler.wfile.write(beginning)
                    while True:
                        time.sleep(0.01)
                        handler.wfile.write(b"x")

            def log_message(self, *_):
                pass

        http = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        http.daemon_threads = True
        threading.Thread(target=http.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(http.server_close)
        self.addCleanup(http.shutdown)
        self.url = f"http://127.0.0.1:{http.server_port}"
        return self.client(self.url, **options)

    def clock_that_jumps_to(self, seconds):
        """Returns a clock that stands at 0 until the client's first wait, and runs on from the given time after it."""
        start = time.monotonic()
        return lambda: seconds + time.monotonic() - start if self.waits else 0

    def two_regions(self, first, second):
        """Returns a client of us that knows eu, which send the given responses, and the requests that eu sees."""
        self.server(second)
        eu, seen = Region(self.url, "of-eu"), self.seen
        return self.server(first, token="of-us", regions={"eu": eu}), seen

    def test_a_redirect_is_followed_once_with_the_token_of_its_region(self):
        status, wrong = rejection(400, "failed_precondition", "WRONG_REGION")
        for answer in ((status, {**wrong, "region": "eu"}), (status, {**wrong, "field": "attributes.home", "value": "eu"}),
                       (200, {"outcome": {"region": "eu"}})):
            coffer, seen = self.two_regions(answer, (200, {"outcome": {"order_id": "o-1", "region": "eu"}}))
            self.assertEqual(coffer.call("ReservationService/Release", order_id="o-1")["outcome"]["order_id"], "o-1")
            self.assertEqual([headers["Authorization"] for _, _, headers in seen], ["Bearer of-eu"])

    def test_a_cart_goes_home_at_once(self):
        coffer, seen = self.two_regions(DONE, (200, {"order": {"order_id": "o-1"}}))
        coffer.call("ReservationService/HoldOrder", order_id="o-1", attributes={"home": "eu"})
        self.assertEqual((len(seen), self.seen), (1, []))

    def test_a_view_or_hold_goes_home_or_follows_a_response_or_a_rejection(self) -> None:
        status, wrong = rejection(400, "failed_precondition", "WRONG_REGION")
        for method in "price_cart", "hold_cart":
            for home, answer, calls_of_us in ("eu", DONE, 0), ("", (200, {"region": "eu"}), 1), ("", (status, {**wrong, "region": "eu"}), 1):
                coffer, seen = self.two_regions(answer, (200, {"due_minor": "900"}))
                cart = getattr(coffer.orders, method)(order_id="o-1", currency="EUR", lines=[], attributes={"home": home})
                self.assertEqual(cart, {"due_minor": 900})
                self.assertEqual([headers["Authorization"] for _, _, headers in seen], ["Bearer of-eu"])
                self.assertEqual(len(self.seen), calls_of_us)

    def test_a_view_needs_prices_but_no_order(self) -> None:
        orders = self.server((200, {"due_minor": "900"})).orders
        with self.assertRaisesRegex(TypeError, r"lines\[0\].price_minor is None"):
            orders.price_cart(currency="USD", lines=[{"line_id": "shoes", "price_minor": None}])

        lines = [{"line_id": "shoes", "price_minor": 1000}]
        self.assertEqual(orders.price_cart(currency="USD", lines=lines), {"due_minor": 900})
        self.assertEqual([body for _, body, _ in self.seen], [{"currency": "USD", "lines": lines}])

    def test_a_gift_card_is_checked_as_a_guess_of_its_shopper(self) -> None:
        orders = self.server((200, {"valid": True, "balance_minor": "2000", "held_minor": "3000"})).orders
        card = orders.check_gift_card(code="GIFT", customer="", address="203.0.113.7")
        self.assertEqual(card, {"valid": True, "balance_minor": 2000, "held_minor": 3000})
        self.assertEqual(self.seen[0][1], {"code": "GIFT", "code_type": "CODE_TYPE_GIFT_CARD", "attributes": {"address": "203.0.113.7"}})

    def test_only_orders_have_a_default_deadline(self) -> None:
        responses = rejection(503, "unavailable", "OVERLOADED", 6000), (200, {"order": {"revision": "2"}})
        with self.assertRaisesRegex(CofferError, "the deadline of 5 s"):
            self.server(*responses).orders.release_order(order_id="o-1")

        self.assertEqual(self.server(*responses, deadline=LONG).orders.release_order(order_id="o-1"), {"revision": 2})
        self.assertEqual(self.server(*responses).reservations.release_order(order_id="o-1"), {"order": {"revision": 2}})

    def test_the_hold_of_a_cart_can_be_stored_and_resent(self) -> None:
        hold = {"order_id": "o-1", "revision": "3", "ttl": "900s", "from_cart": True, "benefits": [{"code": "TEN", "amount_minor": "10"}]}
        coffer = self.server((200, {"hold": hold}))
        stored = json.dumps(coffer.orders.hold_cart(order_id="o-1", currency="BRL", lines=[])["hold"])

        coffer.reservations.hold_order(**json.loads(stored))
        self.assertEqual(self.seen[-1][1], {**hold, "revision": 3, "benefits": [{"code": "TEN", "amount_minor": 10}]})

    def test_a_tax_rate_may_be_a_float_but_a_price_may_not(self) -> None:
        orders = self.server(DONE).orders
        line = {"line_id": "shoes", "price_minor": 100, "tax_percent": 8.875}
        orders.hold_cart(order_id="o-1", currency="USD", lines=[line])
        self.assertEqual(self.seen[-1][1]["lines"], [line])

        with self.assertRaisesRegex(TypeError, "99.5 is not an integer"):
            orders.hold_cart(order_id="o-1", currency="USD", lines=[{**line, "price_minor": 99.5}])

    def test_a_price_of_none_is_not_sent(self) -> None:
        client = self.server((200, {}))
        with self.assertRaisesRegex(TypeError, r"lines\[1\].price_minor is None"):
            client.orders.hold_cart(order_id="o-1", currency="USD", lines=[{"line_id": "gift"}, {"line_id": "shoes", "price_minor": None}])
        self.assertEqual(self.seen, [])

        client.orders.hold_cart(order_id="o-1", currency="USD", lines=[{"line_id": "gift"}])
        self.assertEqual(self.seen[0][1]["lines"], [{"line_id": "gift"}])

    def test_a_discount_may_have_a_fractional_percentage(self) -> None:
        discount = {"percent": 12.5, "except": ["sale"]}
        self.server((200, {})).budgets.create_budget(budget="SALE", currency="USD", discount=discount)
        self.assertEqual(self.seen[0][1]["discount"], discount)

    def test_a_paid_order_names_its_revision(self) -> None:
        orders = self.server(rejection(400, "failed_precondition", "ORDER_PAID")).orders
        with self.assertRaises(CofferError) as raised:
            orders.hold_cart(order_id="o-1", currency="BRL", lines=[])
        self.assertEqual(raised.exception.paid_revision, 9)

    def test_other_answers_are_not_followed(self):
        for reason, region in ("WRONG_REGION", "asia"), ("CODE_REFUSED", "eu"):
            status, error = rejection(400, "failed_precondition", reason)
            coffer, seen = self.two_regions((status, {**error, "region": region}), DONE)
            with self.assertRaises(CofferError) as raised:
                coffer.call("ReservationService/Release", order_id="o-1")
            self.assertEqual((raised.exception.region, seen), (region, []))

    def test_only_the_misdirected_facts_are_submitted_again(self):
        coffer, seen = self.two_regions((200, {"results": [{"region": ""}, {"region": "eu"}]}), (200, {"results": [{"replayed": True}]}))
        response = coffer.call("FactService/SubmitFacts", facts=[{"event_id": "1"}, {"event_id": "2"}])
        self.assertEqual(response["results"], [{"region": ""}, {"replayed": True}])
        self.assertEqual([request for _, request, _ in seen], [{"facts": [{"event_id": "2"}]}])

    def test_a_lost_response_is_retried_with_the_same_key(self):
        outcome = self.server(LOST, LOST, DONE).call("ReservationService/Reserve", order_id="o-1", amount_minor=9007199254740993)["outcome"]
        self.assertEqual(outcome, {"amount_minor": 9007199254740993, "entry_seq": "7"})  # no float has this amount
        self.assertEqual([call[:2] for call in self.seen], [("/coffer.v1.ReservationService/Reserve", {"order_id": "o-1", "amount_minor": 9007199254740993})] * 3)
        self.assertTrue(0.01 <= self.waits[0] <= 0.02 <= self.waits[1] <= 0.04, self.waits)

    def test_a_timeout_is_retried(self):
        self.server(SILENCE, DONE, attempt_timeout=0.3).call("ReservationService/Reserve", order_id="o-1")
        self.assertGreaterEqual(len(self.seen), 2)

    def test_the_deadline_ends_a_call_to_a_silent_or_slow_server(self):
        for response in SILENCE, SLOW_HEADER, SLOW_BODY:
            with self.subTest(response):
                # The lost attempt makes the outcome unknown on a machine of any speed. Then 0.1 s are left.
                client = self.server(LOST, response, deadline=LONG, attempt_timeout=LONG)
                with mock.patch("coffer._call.monotonic", self.clock_that_jumps_to(LONG - 0.1)):
                    with self.assertRaisesRegex(CofferError, "the deadline of 3600 s") as raised:
                        client.call("ReservationService/Commit", order_id="o-1")
                self.assertTrue(raised.exception.unknown)

    def test_the_deadline_covers_the_lookup_of_a_name(self):
        over = threading.Event()

        def look_up(*_, **__):
            over.wait()
            raise OSError("no such name")

        self.waits = []
        client = self.client("http://localhost:1", deadline=0.05, attempt_timeout=LONG)
        self.addCleanup(over.set)
        with mock.patch("socket.getaddrinfo", look_up), self.assertRaisesRegex(CofferError, "the deadline") as raised:
            client.call("ReservationService/Commit", order_id="o-1")
        self.assertFalse(raised.exception.unknown)

    def test_a_retry_that_would_miss_the_deadline_is_not_awaited(self):
        client = self.server(rejection(503, "unavailable", "OVERLOADED", 40_000), deadline=60)
        with mock.patch("coffer._call.monotonic", lambda: sum(self.waits)):
            for _ in range(2):  # each call has a deadline of its own
                with self.assertRaises(CofferError) as raised:
                    client.call("ReservationService/Commit", order_id="o-1")
                self.assertEqual(raised.exception.attempts, 2)
                self.assertEqual(raised.exception.reason, "OVERLOADED")
                self.assertFalse(raised.exception.unknown)
        self.assertEqual(len(self.waits), 2)

    def test_a_large_exchange_on_a_closing_connection_works_with_a_deadline(self):
        large = {"text": "x" * 1_000_000}
        client = self.server((200, large, ("Connection", "close")), deadline=LONG, attempt_timeout=LONG)
        for _ in range(2):
            self.assertEqual(client.call("QueueService/Enqueue", **large), large)
        self.assertEqual(len(self.seen), 2)

    def test_the_retry_delay_is_honored(self):
        self.server(BUSY, DONE).call("ReservationService/Commit", order_id="o-1")
        self.assertEqual(len(self.waits), 1)
        self.assertTrue(0.4 <= self.waits[0] <= 0.5, self.waits)

    def test_a_rejection_names_its_approval_its_region_and_its_limits(self) -> None:
        status, body = rejection(400, "failed_precondition", "LIMIT_REACHED")
        body.update(approval_id="a1", address="https://us.example", limits=[{"limit": "once", "left": "0", "max": "1"}])
        with self.assertRaises(CofferError) as raised:
            self.server((status, body)).call("ReservationService/Reserve", order_id="o-1")
        e = raised.exception
        self.assertEqual((e.approval_id, e.address, e.limits), ("a1", "https://us.example", [{"limit": "once", "left": 0, "max": 1}]))

    def test_a_rejected_cart_names_its_benefits(self) -> None:
        status, body = rejection(400, "failed_precondition", "CODE_REFUSED")
        body["details"][0]["debug"] = {"benefits": [{"benefit_key": "coupon", "detail": {"reason": "CODE_REFUSED"}}]}
        with self.assertRaises(CofferError) as raised:
            self.server((status, body)).call("ReservationService/HoldOrder", order_id="o-1")
        self.assertEqual(raised.exception.benefits, {"coupon": "CODE_REFUSED"})

    def test_a_reversal_is_repeated_and_an_absent_due_stays_absent(self) -> None:
        client = self.server(rejection(503, "unavailable", "OVERLOADED"), (200, {"order": {"total_minor": "0"}}))
        self.assertEqual(client.call("ReservationService/ReversePayment", order_id="o-1", reversal_id="d-1", undo=True), {"order": {"total_minor": 0}})
        self.assertEqual([seen[1] for seen in self.seen], 2 * [{"order_id": "o-1", "reversal_id": "d-1", "undo": True}])
        self.assertNotIn("due_minor", client.reservations.reverse_payment(order_id="o-1", reversal_id="d-1")["order"])

    def test_durations_are_sent_as_seconds(self) -> None:
        client = self.server((200, {"order": {}}))
        for ttl, sent in [("5m", "300s"), ("1h30m", "5400s"), ("7d", "604800s"), ("250ms", "0.25s"), ("900s", "900s"),
                          (timedelta(minutes=15), "900s"), (timedelta(), "0s")]:
            for hold in client.reservations.hold_order, functools.partial(client.call, "ReservationService/HoldOrder"):
                hold(order_id="5m", ttl=ttl, attributes={"ttl": "5m"})
                self.assertEqual(self.seen[-1][1], {"order_id": "5m", "ttl": sent, "attributes": {"ttl": "5m"}})
        commands = [{"reserve": {"ttl": "2m"}}]
        client.reservations.execute(commands=commands)
        self.assertEqual(self.seen[-1][1], {"commands": [{"reserve": {"ttl": "120s"}}]})
        self.assertEqual(commands, [{"reserve": {"ttl": "2m"}}])

    def test_a_bad_duration_is_not_sent(self) -> None:
        client = self.server(DONE)
        for ttl, error in [("5", ValueError), ("5 minutes", ValueError), ("", ValueError), (300, TypeError)]:
            with self.assertRaisesRegex(error, "^ttl is"):
                client.reservations.hold_order(order_id="o", ttl=ttl)
        self.assertEqual(self.seen, [])

    def test_a_datetime_needs_a_time_zone(self) -> None:
        client, noon = self.server((200, {})), datetime(2026, 5, 31, 12)
        client.credits.statement(wallet="w", cutoff_time=noon.replace(tzinfo=timezone(timedelta(hours=-3))))
        self.assertEqual(self.seen[0][1]["cutoff_time"], "2026-05-31T15:00:00Z")
        with self.assertRaisesRegex(ValueError, "no time zone"):
            client.credits.statement(wallet="w", cutoff_time=noon)

    def test_errors(self):
        for name, responses, sent, reason, unknown in [
            ("a rejection is not retried", [rejection(400, "failed_precondition", "INSUFFICIENT_BUDGET")], 1, "INSUFFICIENT_BUDGET", False),
            ("an unknown reason is a plain rejection", [LOST, rejection(400, "failed_precondition", "A_NEW_REASON")], 2, "A_NEW_REASON", False),
            ("a rejection settles a lost response", [LOST, rejection(409, "already_exists", "IDEMPOTENCY_CONFLICT")], 2, "IDEMPOTENCY_CONFLICT", False),
            ("an overloaded server leaves the outcome unknown", [LOST, BUSY], 8, "OVERLOADED", True),
            ("a missing token leaves the outcome unknown", [LOST, rejection(401, "unauthenticated", "UNAUTHENTICATED")], 2, "UNAUTHENTICATED", True),
            ("an overloaded server applied nothing", [BUSY], 8, "OVERLOADED", False),
            ("an internal error leaves the outcome unknown", [rejection(500, "internal", "INTERNAL")], 1, "INTERNAL", True),
            ("all responses are lost", [LOST], 8, "", True),
            ("a proxy has no backend", [(502, b"<html>"), (503, {"message": "no"})], 8, "", True),
            ("not a Coffer server", [(404, b"<html>")], 1, "", False),
        ]:
            with self.subTest(name), self.assertRaises(CofferError) as raised:
                self.server(*responses).call("ReservationService/Release", order_id="o-1")
            error = raised.exception
            self.assertEqual((error.attempts, len(self.seen), error.reason, error.unknown), (sent, sent, reason, unknown), name)
            if reason:
                self.assertEqual((error.field, error.value, error.limit, error.state, error.next), ("amount_minor", "9", "5", "COMMITTED", "do this"))

    def test_only_a_rejection_is_an_answer(self):
        for response, unanswered in (LOST, True), (BUSY, True), ((502, b"<html>"), True), (rejection(404, "not_found", "NOT_FOUND"), False):
            with self.assertRaises(CofferError) as raised:
                self.server(response, max_attempts=1).reservations.get_order(order_id="o-1")
            self.assertEqual(raised.exception.unanswered, unanswered, response)

    def test_reads_and_refused_connections_have_a_known_outcome(self):
        with self.assertRaises(CofferError) as raised:
            self.server(LOST).budgets.get_budget(budget="SPRING")
        self.assertFalse(raised.exception.unknown)
        with self.assertRaisesRegex(CofferError, self.REFUSED) as raised:
            self.client("http://127.0.0.1:1").call("ReservationService/Release", order_id="o-1")
        self.assertEqual((raised.exception.attempts, raised.exception.unknown), (8, False))

    def test_every_read_has_a_known_outcome(self) -> None:
        for method in ("ReservationService/Preview", "ReservationService/FindReservations", "CaseService/ExportCase"):
            with self.subTest(method), self.assertRaises(CofferError) as raised:
                self.server(LOST, max_attempts=1).call(method)
            self.assertFalse(raised.exception.unknown, method)

    def test_call_converts_maps_of_amounts_and_leaves_attributes_alone(self) -> None:
        body = {"share": {"sent_minor": {"us": "5"}}, "attributes": {"is_minor": "yes"}}
        self.assertEqual(self.server((200, body)).call("BudgetService/GetShares"), {"share": {"sent_minor": {"us": 5}}, "attributes": {"is_minor": "yes"}})

    def test_typed_methods_convert_integers_and_keep_unknown_fields(self) -> None:
        client = self.server((200, {"outcome": {"amount_minor": "9007199254740993", "entry_seq": "7", "added_later": {"n": "1"}}}))
        response = client.reservations.commit(order_id="o-1", benefit_key="coupon", partial=False)
        self.assertEqual(response, {"outcome": {"amount_minor": 9007199254740993, "entry_seq": 7, "added_later": {"n": "1"}}})
        self.assertEqual(self.seen[0][:2], ("/coffer.v1.ReservationService/Commit", {"order_id": "o-1", "benefit_key": "coupon", "partial": False}))

    def test_typed_methods_convert_bytes(self) -> None:
        response = self.server((200, {"job": {"payload": "/wA="}})).queue.get_queue_job(queue="q", job_id="j")
        self.assertEqual(response["job"]["payload"], b"\xff\x00")
        self.server((200, {})).queue.enqueue(queue="q", jobs=[{"job_id": "j", "payload": b"\xff\x00"}])
        self.assertEqual(self.seen[0][1]["jobs"], [{"job_id": "j", "payload": "/wA="}])

    def test_a_stream_yields_its_messages_and_then_its_error(self) -> None:
        error = {"code": "unavailable", "message": "no", "details": [{"type": "coffer.v1.ErrorDetail", "debug": {"reason": "DRAINING", "approvalId": "a1"}}]}
        for name, end, want in [("error", frame(2, {"error": error}), ("DRAINING", "a1")), ("cut off", b"\0\0", ("", ""))]:
            stream = self.server((200, frame(0, {"n": 1}) + end)).events.subscribe()
            self.assertEqual(next(stream), {"n": 1})
            with self.subTest(name), self.assertRaises(CofferError) as raised:
                next(stream)
            self.assertEqual((raised.exception.reason, raised.exception.approval_id), want)
        self.assertEqual(list(self.server((200, frame(0, {}) + frame(2, {}))).events.subscribe()), [{}])

    def test_every_service_has_an_attribute_and_every_annotation_resolves(self) -> None:
        attributes = {type(value).__name__ for value in vars(Client("http://127.0.0.1:7420")).values()}
        self.assertEqual({name for name in vars(services) if name.endswith("Service")} - attributes, {"Service"})
        for message in vars(messages).values():
            if isinstance(message, type) and issubclass(message, dict):
                self.assertEqual(typing.get_type_hints(message).keys(), message.__annotations__.keys())

    def test_calls_carry_token_and_tenant(self):
        self.server(DONE, token="coffer_t\n", tenant="shop").call("ReservationService/Commit", order_id="o-1")
        headers = self.seen[0][2]
        self.assertEqual((headers["Authorization"], headers["Coffer-Tenant"]), ("Bearer coffer_t", "shop"))
        self.assertNotIn("Coffer-Resent", headers)

    def test_calls_can_be_marked_as_resent(self):
        self.server(DONE, resent=True).call("ReservationService/Commit", order_id="o-1")
        self.assertEqual(self.seen[0][2]["Coffer-Resent"], "true")

    def test_an_argument_that_cannot_be_sent_is_not_attempted(self):
        client = self.server(DONE)
        with self.assertRaisesRegex(ValueError, "^method is"):
            client.call("Reservation Service/Commit")
        for amount in float("nan"), float("inf"), {1}:
            with self.subTest(amount), self.assertRaises(TypeError):
                client.call("ReservationService/Reserve", amount_minor=amount)
        self.assertEqual(self.seen, [])
        self.assertEqual(self.waits, [])

    def test_an_option_that_cannot_work_is_rejected(self):
        self.waits = []
        for url in "http://127.0.0.1:7420/my ledger", "http://127.0.0.1:port", "http://127.0.0.1:74200", "http://me@127.0.0.1":
            with self.subTest(url), self.assertRaises(ValueError):
                self.client(url)
        for option, value in ("tenant", "shop\n"), ("tenant", "商店"), ("token", "a\nb"), ("deadline", 0), ("deadline", float("nan")):
            with self.subTest(option, value=value), self.assertRaisesRegex(ValueError, "^" + option):
                self.client("http://127.0.0.1:7420", **{option: value})

    def test_invalid_input_is_rejected_locally(self):
        with self.assertRaisesRegex(TypeError, "12.5 is not an integer"):
            self.server(DONE).call("ReservationService/Reserve", amount_minor=12.5)
        self.assertEqual(self.seen, [])
        with self.assertRaisesRegex(ValueError, "ledger.example.com in plain text"):
            Client("http://ledger.example.com", token="t")
        with self.assertRaisesRegex(ValueError, "allowed: a URL"):
            Client("127.0.0.1:7420")
        for url, plain in [("https://ledger.example.com", False), ("http://ledger.example.com", True), ("http://[::1]:7420", False)]:
            Client(url, token="t", plain_token=plain)


class Webhooks(unittest.TestCase):
    # The example of the reference libraries of Standard Webhooks.
    KEYS = {"k": "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"}
    BODY, AT = b'{"test": 2432232314}', 1614265330
    HEADERS = {"Webhook-Id": "msg_p5jXN8AQM9LWM0D4loKWxJek", "Webhook-Timestamp": "1614265330", "Webhook-Key-Id": "k",
               "Webhook-Signature": "v9,AAAA v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="}

    def test_a_signed_request_gives_the_events_id(self):
        for now in (self.AT, self.AT - 300, self.AT + 300):
            self.assertEqual(verify_webhook(self.HEADERS, self.BODY, self.KEYS, now), "msg_p5jXN8AQM9LWM0D4loKWxJek")

    def test_either_key_of_a_rotation_verifies(self) -> None:
        both: dict[str, str] = {**self.HEADERS, "Webhook-Key-Id": "new", "Webhook-Signature": "v1,AAAA " + self.HEADERS["Webhook-Signature"]}
        self.assertEqual(verify_webhook(both, self.BODY, self.KEYS, self.AT), self.HEADERS["Webhook-Id"])
        with self.assertRaisesRegex(ValueError, "does not verify"):
            verify_webhook(both, self.BODY + b" ", self.KEYS, self.AT)

    def test_invalid_requests_are_rejected(self):
        for change, body, now, words in [
            ({}, self.BODY + b" ", self.AT, "does not verify"),
            ({"Webhook-Id": "msg_2"}, self.BODY, self.AT, "does not verify"),
            ({"Webhook-Timestamp": "1614265331"}, self.BODY, self.AT, "does not verify"),
            ({"Webhook-Signature": "v1,AAAA"}, self.BODY, self.AT, "does not verify"),
            ({"Webhook-Signature": ""}, self.BODY, self.AT, "does not verify"),
            ({"Webhook-Key-Id": "other"}, self.BODY, self.AT, "'other', which is not an active key"),
            ({}, self.BODY, self.AT + 301, "more than 300 seconds"),
            ({}, self.BODY, self.AT - 301, "more than 300 seconds"),
        ]:
            with self.subTest(words, change=change), self.assertRaisesRegex(ValueError, words):
                verify_webhook({**self.HEADERS, **change}, body, self.KEYS, now)


if __name__ == "__main__":
    unittest.main()
