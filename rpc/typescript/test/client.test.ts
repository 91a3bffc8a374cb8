import assert from "node:assert/strict";
import { once } from "node:events";
import { readdirSync } from "node:fs";
import { createServer, type IncomingHttpHeaders } from "node:http";
import type { AddressInfo } from "node:net";
import { type TestContext, test } from "node:test";

import { Code, ConnectError } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";

import * as everything from "../src/index.js";
import { BudgetService, Coffer, CofferError, ErrorDetailSchema, type Options, ReservationService } from "../src/index.js";

type Reply = "done" | "lost" | "silence" | ConnectError;

const rejection = (code: Code, reason: string, retryAfterMs = 0) =>
  new ConnectError(`${reason}: no`, code, undefined, [{ desc: ErrorDetailSchema, value: { reason, retryAfterMs, field: "amount_minor", limit: "1250" } }]);

/** Starts a server that sends the responses in order and repeats the last one. */
async function server(t: TestContext, replies: Reply[], options: Partial<Options> = {}) {
  const waits: number[] = [];
  const seen: { headers: IncomingHttpHeaders; orderId: string }[] = [];
  let headers: IncomingHttpHeaders = {};
  const nextReply = (orderId = "") => {
    const next = replies[Math.min(seen.length, replies.length - 1)]!;
    seen.push({ headers, orderId });
    if (next instanceof Error) {
      throw next;
    }
    return next;
  };
  let lose = () => {};
  const routes = connectNodeAdapter({
    routes: (router) => {
      router.service(ReservationService, {
        reserve: async ({ orderId, amountMinor }, { signal }) => {
          const next = nextReply(orderId);
          if (next === "lost") {
            lose();
          } else if (next === "silence") {
            await once(signal, "abort");
          }
          return { outcome: { orderId, amountMinor } };
        },
      });
      router.service(BudgetService, { getBudget: () => {
        if (nextReply() === "lost") lose();
        return {};
      } });
    },
  });
  const http = createServer((request, response) => {
    headers = request.headers;
    lose = () => request.socket.destroy();
    routes(request, response);
  });
  await new Promise<void>((listening) => http.listen(0, "127.0.0.1", listening));
  t.after(() => http.close());
  const baseUrl = `http://127.0.0.1:${(http.address() as AddressInfo).port}`;
  const coffer = new Coffer({ baseUrl, wait: async (ms) => void waits.push(ms), ...options });
  return { coffer, seen, waits, http };
}

const hold = { orderId: "o-1", benefitKey: "coupon", budget: "SPRING", amountMinor: 9007199254740993n, currency: "BRL", ttl: { seconds: 900n } };

test("a lost response is retried with the same key", async (t) => {
  const { coffer, seen, waits } = await server(t, ["lost", "lost", "done"]);
  const { outcome } = await coffer.reservations.reserve(hold);
  assert.equal(outcome?.amountMinor, 9007199254740993n); // no double has this amount
  assert.deepEqual(seen.map((call) => call.orderId), ["o-1", "o-1", "o-1"]);
  assert.ok(waits[0]! >= 10 && waits[0]! <= 20 && waits[1]! >= 20 && waits[1]! <= 40, `waits are ${waits}`);
});

test("the retry delay is honored", async (t) => {
  const { coffer, waits } = await server(t, [rejection(Code.Unavailable, "OVERLOADED", 400), "done"]);
  await coffer.reservations.reserve(hold);
  assert.ok(waits.length === 1 && waits[0]! >= 400 && waits[0]! <= 500, `waits are ${waits}`);
});

for (const { name, replies, sent, reason, unknown } of [
  { name: "a rejection is not retried", replies: [rejection(Code.FailedPrecondition, "INSUFFICIENT_BUDGET")], sent: 1, reason: "INSUFFICIENT_BUDGET", unknown: false },
  { name: "an unknown reason is a plain rejection", replies: ["lost", rejection(Code.FailedPrecondition, "A_NEW_REASON")], sent: 2, reason: "A_NEW_REASON", unknown: false },
  { name: "a rejection settles a lost response", replies: ["lost", rejection(Code.AlreadyExists, "IDEMPOTENCY_CONFLICT")], sent: 2, reason: "IDEMPOTENCY_CONFLICT", unknown: false },
  { name: "an overloaded server leaves the outcome unknown", replies: ["lost", rejection(Code.Unavailable, "OVERLOADED")], sent: 8, reason: "OVERLOADED", unknown: true },
  { name: "a missing token leaves the outcome unknown", replies: ["lost", rejection(Code.Unauthenticated, "UNAUTHENTICATED")], sent: 2, reason: "UNAUTHENTICATED", unknown: true },
  { name: "an overloaded server applied nothing", replies: [rejection(Code.Unavailable, "OVERLOADED")], sent: 8, reason: "OVERLOADED", unknown: false },
  { name: "an internal error leaves the outcome unknown", replies: [rejection(Code.Internal, "INTERNAL")], sent: 1, reason: "INTERNAL", unknown: true },
  { name: "all responses are lost", replies: ["lost"], sent: 8, reason: "", unknown: true },
] satisfies { name: string; replies: Reply[]; sent: number; reason: string; unknown: boolean }[]) {
  test(name, async (t) => {
    const { coffer, seen } = await server(t, replies);
    await assert.rejects(coffer.reservations.reserve(hold), (error) => {
      assert.ok(error instanceof CofferError);
      assert.deepEqual({ sent: error.attempts, reason: error.reason, unknown: error.unknown }, { sent, reason, unknown });
      assert.equal(error.detail.limit, reason ? "1250" : "");
      return true;
    });
    assert.equal(seen.length, sent);
  });
}

test("a timeout is retried until the call's deadline", async (t) => {
  const { coffer, seen } = await server(t, ["silence", "done"], { attemptTimeoutMs: 300 });
  await coffer.reservations.reserve(hold);
  assert.ok(seen.length >= 2);
  const patient = await server(t, ["silence"], { attemptTimeoutMs: 60_000 });
  await assert.rejects(patient.coffer.reservations.reserve(hold, { timeoutMs: 300 }), { name: "CofferError", unknown: true, attempts: 1 });
});

for (const batching of [true, false]) {
  test(`the client's deadline ends a call to a silent server, batching ${batching}`, async (t) => {
    for (const attemptTimeoutMs of [3_600_000, 0, undefined]) {
      const { coffer } = await server(t, ["silence"], { batching, attemptTimeoutMs, deadlineMs: 50 });
      await assert.rejects(coffer.reservations.reserve(hold), { unanswered: true, attempts: 1 });
    }
  });

  for (const { name, input = hold, headers, options, message } of [
    { name: "a fraction", input: { ...hold, amountMinor: 12.5 }, message: /amount_minor/ },
    { name: "an amount above 64 bits", input: { ...hold, amountMinor: 1n << 70n }, message: /amount_minor/ },
    { name: "a duration as text", input: { ...hold, ttl: "15m" }, message: /not sent/ },
    { name: "a header with a line break", headers: { trace: "a\nb" }, message: /a header/ },
    { name: "a header with a control character", headers: { trace: "a\x01b" }, message: /a header/ },
    { name: "a token with a line break", options: { token: "a\nb" }, message: /the token/ },
    { name: "a tenant outside Latin-1", options: { tenant: "店" }, message: /the tenant/ },
    { name: "a URL of another scheme", options: { baseUrl: "htp://127.0.0.1:0" }, message: /baseUrl/ },
  ]) {
    test(`${name} fails without an attempt, batching ${batching}`, async (t) => {
      const { coffer, seen, waits } = await server(t, ["done"], { batching, ...options });
      const call = coffer.reservations.reserve(input as never, { headers });
      await assert.rejects(call, { name: "CofferError", unknown: false, unanswered: false, attempts: 0, message });
      assert.deepEqual(seen, []);
      assert.deepEqual(waits, []);
    });
  }
}

test("a call's own timeout replaces the client's deadline", async (t) => {
  const { coffer, seen } = await server(t, ["lost", "done"], { deadlineMs: 1 });
  await coffer.reservations.reserve(hold, { timeoutMs: 3_600_000 });
  assert.equal(seen.length, 2);
});

test("a pause that overruns the deadline does not lift it", async (t) => {
  let now = Date.now();
  t.mock.method(Date, "now", () => now);
  const wait = async () => {
    now += 120_000;
  };
  const { coffer } = await server(t, ["lost", "silence"], { deadlineMs: 60_000, wait });
  await assert.rejects(coffer.reservations.reserve(hold), { unknown: true, attempts: 2 });
});

test("a deadline must be positive", () => {
  for (const deadlineMs of [0, -1, Number.NaN]) {
    assert.throws(() => new Coffer({ baseUrl: "http://127.0.0.1:0", deadlineMs }), /deadlineMs must be a positive number/);
  }
});

test("reads and refused connections have a known outcome", async (t) => {
  const { coffer, http } = await server(t, ["lost"], { maxAttempts: 2 });
  await assert.rejects(coffer.budgets.getBudget({ budget: "SPRING" }), { name: "CofferError", unknown: false, attempts: 2 });
  await new Promise((closed) => http.close(closed));
  await assert.rejects(coffer.reservations.reserve(hold), { name: "CofferError", unknown: false, attempts: 2 });
});

test("calls carry the token and the tenant", async (t) => {
  const { coffer, seen } = await server(t, ["done"], { token: "coffer_t\n", tenant: "shop" });
  await coffer.reservations.reserve(hold);
  assert.equal(seen[0]?.headers.authorization, "Bearer coffer_t");
  assert.equal(seen[0]?.headers["coffer-tenant"], "shop");
  assert.equal(seen[0]?.headers["coffer-resent"], undefined);
});

test("calls can be marked as resent", async (t) => {
  const { coffer, seen } = await server(t, ["done"], { resent: true });
  await coffer.reservations.reserve(hold);
  assert.equal(seen[0]?.headers["coffer-resent"], "true");
});

test("a token is not sent to other hosts in plain text", () => {
  assert.throws(() => new Coffer({ baseUrl: "http://ledger.example.com", token: "t" }), /ledger\.example\.com in plain text/);
  new Coffer({ baseUrl: "https://ledger.example.com", token: "t" });
  new Coffer({ baseUrl: "http://ledger.example.com", token: "t", plainToken: true });
  new Coffer({ baseUrl: "http://[::1]:7420", token: "t" });
});

test("every service of the schema has a client, and its messages are exported", async () => {
  const generated = new URL("../gen/coffer/v1/", import.meta.url);
  const exported: Record<string, unknown> = everything;
  const clients = Object.values(new Coffer({ baseUrl: "http://127.0.0.1:7420" })).map((client) => Object.keys(client).join());
  for (const file of readdirSync(generated).filter((name) => name.endsWith("_pb.js"))) {
    for (const [name, value] of Object.entries<{ kind?: string; method?: object }>(await import(new URL(file, generated).href))) {
      assert.equal(exported[name], value, `${name} of ${file} is not exported`);
      assert.ok(value.kind !== "service" || clients.includes(Object.keys(value.method!).join()), `Coffer has no client of ${name}`);
    }
  }
});

test("a rejection names its approval, its region and its limits", async (t) => {
  const value = { reason: "LIMIT_REACHED", approvalId: "a1", address: "https://us.example", limits: [{ limit: "once", left: 0n, max: 1n }] };
  const { coffer } = await server(t, [new ConnectError("no", Code.FailedPrecondition, undefined, [{ desc: ErrorDetailSchema, value }])]);
  await assert.rejects(coffer.reservations.reserve(hold), (e: CofferError) => {
    assert.deepEqual([e.approvalId, e.address, e.limits.map((l) => [l.limit, l.left, l.max])], ["a1", "https://us.example", [["once", 0n, 1n]]]);
    return true;
  });
});
