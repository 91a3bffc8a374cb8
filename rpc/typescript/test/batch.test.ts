import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type TestContext, test } from "node:test";

import type { MessageInitShape } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";

import { encodeCommand } from "../src/command.js";
import { Coffer, type CofferError, type CommandResultSchema, CouponService, CreditService, type Options, ReservationService } from "../src/index.js";

const errors: Record<string, { code: string; detail: object }> = {
  poor: { code: "failed_precondition", detail: { reason: "INSUFFICIENT_BUDGET", field: "commands[1].amount_minor", value: "9", message: "is too much", limit: "5", next: "fund it" } },
  busy: { code: "unavailable", detail: { reason: "OVERLOADED" } },
};

/**
 * Starts a server that records the IDs in each request. The ID selects the behavior: "poor" is rejected, "busy" is
 * overloaded in a batch, "huge" and "denied" fail the whole request, "lost" drops the first response, "short" omits
 * its result, and "held" waits for the event "release".
 */
async function server(t: TestContext, options: Partial<Options> = {}) {
  const requests: string[][] = [];
  /** Those of the requests with several carts. */
  const timeouts: (number | undefined)[] = [];
  const events = new EventEmitter();
  let lose = (): void => {};
  const receive = async (ids: string[], signal: AbortSignal): Promise<void> => {
    requests.push(ids);
    if (ids.includes("huge") || ids.includes("denied")) {
      throw new ConnectError("no", ids.includes("huge") ? Code.InvalidArgument : Code.PermissionDenied);
    }
    if (ids.includes("lost") && requests.length === 1) {
      lose();
    }
    if (ids.includes("held")) {
      signal.addEventListener("abort", () => events.emit("closed"));
      const released = once(events, "release");
      events.emit("held");
      await released;
    }
  };
  const routes = connectNodeAdapter({
    routes: (router) =>
      router.service(ReservationService, {
        async reserve({ orderId }, { signal }) {
          await receive([orderId], signal);
          return { outcome: { orderId } };
        },
        async priceCart({ orderId }, { signal }) {
          await receive([`view ${orderId}`], signal);
          return { orderId };
        },
        async holdCart({ orderId }, { signal }) {
          await receive([orderId], signal);
          return { orderId };
        },
        async execute({ commands, priceCarts, holdCarts }, { signal, timeoutMs }) {
          if (commands.length === 0) {
            timeouts.push(timeoutMs());
            await receive([...priceCarts.map(({ orderId }) => `view ${orderId}`), ...holdCarts.map(({ orderId }) => orderId)], signal);
            const cartResults = [...priceCarts, ...holdCarts].map(({ orderId }) => {
              const error = errors[orderId];
              return { result: error ? { case: "error" as const, value: error } : { case: "cart" as const, value: { orderId } } };
            });
            return { cartResults };
          }

          const ids = commands.map(({ command: { value } }) => (value && "jobId" in value ? value.jobId : value!.orderId));
          await receive(ids, signal);
          const results = ids.filter((id) => id !== "short").map((orderId, i): MessageInitShape<typeof CommandResultSchema> => {
            const error = errors[orderId];
            const kind = commands[i]!.command.case?.endsWith("Order") ? "order" : "outcome";
            return { result: error ? { case: "error", value: error } : { case: kind, value: { orderId } } };
          });
          return { results };
        },
      }).service(CouponService, {
        async checkCode({ code }, { signal }) {
          await receive([code], signal);
          return { codeId: code };
        },
        async checkCodes({ checks }, { signal }) {
          const codes = checks.map(({ code }) => code);
          await receive(codes, signal);
          const results = codes.map((codeId) => {
            const error = errors[codeId];
            return { result: error ? { case: "error" as const, value: error } : { case: "check" as const, value: { codeId } } };
          });
          return { results };
        },
      }),
  });
  const http = createServer((request, response) => {
    lose = () => request.socket.destroy();
    routes(request, response);
  });
  await new Promise<void>((listening) => http.listen(0, "127.0.0.1", listening));
  t.after(() => {
    events.emit("release");
    http.close();
  });
  const coffer = new Coffer({ baseUrl: `http://127.0.0.1:${(http.address() as AddressInfo).port}`, wait: async () => {}, ...options });
  const reserve = async (orderId: string, call?: { signal?: AbortSignal; timeoutMs?: number; headers?: Record<string, string> }) =>
    (await coffer.reservations.reserve({ orderId, benefitKey: "coupon" }, call)).outcome?.orderId;
  return { coffer, reserve, requests, timeouts, events };
}

test("concurrent commands share a request and get their own results", async (t) => {
  const { coffer, reserve, requests } = await server(t);
  const hold = (orderId: string) => coffer.reservations.holdOrder({ orderId });
  const [a, b, c] = await Promise.all([reserve("a"), hold("b"), coffer.credits.charge({ jobId: "c" }), hold("d")]);
  assert.deepEqual([a, b.$typeName, b.order?.orderId, c.$typeName, c.outcome?.orderId], ["a", "coffer.v1.HoldOrderResponse", "b", "coffer.v1.ChargeResponse", "c"]);
  assert.deepEqual(requests.sort(), [["a", "c"], ["b", "d"]]);
});

test("all commands on orders and charges can be batched, except resolve", () => {
  const batched = (service: typeof ReservationService | typeof CreditService) => service.methods.filter((m) => encodeCommand(m, {})).map((m) => m.name).join(" ");
  assert.equal(batched(ReservationService), "HoldOrder CommitOrder ReleaseOrder RefundOrder ReversePayment Reserve Commit Extend Release Reclaim Reverse Reinstate");
  assert.equal(batched(CreditService), "Charge Refund Reclaim Hold Settle ReleaseHold");
});

test("a batch has at most 1,000 commands", async (t) => {
  const { reserve, requests } = await server(t);
  const ids = Array.from({ length: 1002 }, (_, i) => `o-${i}`);
  assert.deepEqual(await Promise.all(ids.map((id) => reserve(id))), ids);
  assert.deepEqual(requests.map((r) => r.length).sort((a, b) => a - b), [2, 1000]);
});

test("a rejection reads like that of a single call, and only an overloaded command is retried", async (t) => {
  const { reserve, requests } = await server(t);
  const [a, poor, busy] = [reserve("a"), reserve("poor"), reserve("busy")];
  await assert.rejects(poor, (e: CofferError) => {
    assert.equal(e.message, "INSUFFICIENT_BUDGET: amount_minor 9 is too much (allowed: 5); fund it");
    assert.deepEqual([e.reason, e.detail.field, e.cause.code, e.unknown, e.attempts], ["INSUFFICIENT_BUDGET", "amount_minor", Code.FailedPrecondition, false, 1]);
    return true;
  });
  assert.deepEqual([await a, await busy, requests], ["a", "busy", [["a", "poor", "busy"], ["busy"]]]);
});

test("commands on one benefit, calls with headers and clients without batching send separate requests", async (t) => {
  const { reserve, requests } = await server(t);
  await Promise.all([reserve("a"), reserve("a"), reserve("b"), reserve("c", { headers: { "Coffer-Tenant": "other" } })]);
  assert.deepEqual(requests.sort(), [["a"], ["a", "b"], ["c"]]);
  const single = await server(t, { batching: false });
  await Promise.all([single.reserve("a"), single.reserve("b")]);
  assert.deepEqual(single.requests.sort(), [["a"], ["b"]]);
});

test("a bad command does not fail the others", async (t) => {
  const { coffer, reserve, requests } = await server(t, { maxAttempts: 1 });
  const results = await Promise.allSettled([reserve("a"), reserve("b"), reserve("c"), reserve("huge"), coffer.reservations.reserve({ attempt: -1 })]);
  assert.deepEqual(results.map((r) => r.status), ["fulfilled", "fulfilled", "fulfilled", "rejected", "rejected"]);
  assert.deepEqual(requests, [["a", "b", "c", "huge"], ["a", "b"], ["c", "huge"], ["c"], ["huge"]]);
});

test("a denied batch is not split, and missing results leave all outcomes unknown", async (t) => {
  const { reserve, requests } = await server(t, { maxAttempts: 1 });
  await Promise.all(["a", "denied"].map((id) => assert.rejects(reserve(id), { unknown: false })));
  await Promise.all(["a", "short"].map((id) => assert.rejects(reserve(id), { unknown: true, message: /2 commands returned 1 results/ })));
  assert.equal(requests.length, 2);
});

test("a lost batch is retried", async (t) => {
  const { reserve, requests } = await server(t);
  assert.deepEqual(await Promise.all([reserve("a"), reserve("lost")]), ["a", "lost"]);
  assert.deepEqual(requests, [["a", "lost"], ["a", "lost"]]);
});

test("each caller keeps its own cancellation and timeout", async (t) => {
  const { reserve, requests, events } = await server(t);
  const [early, late] = [new AbortController(), new AbortController()];
  const held = reserve("held");
  const unsent = assert.rejects(reserve("unsent", early), { unknown: false, attempts: 1 });
  const sent = assert.rejects(reserve("sent", late), { unknown: true, attempts: 1 });
  early.abort();
  await once(events, "held");
  late.abort();
  await Promise.all([unsent, sent]);
  events.emit("release");
  assert.deepEqual([await held, requests], ["held", [["held", "sent"]]]);

  const [patient, arrived] = [reserve("held"), once(events, "held")];
  await assert.rejects(reserve("hasty", { timeoutMs: 20 }), (e: CofferError) => e.cause.code === Code.DeadlineExceeded);
  await arrived;
  events.emit("release");
  assert.equal(await patient, "held");
});

test("a stuck batch does not block later commands, and ends when its callers give up", async (t) => {
  const { reserve, events } = await server(t);
  const stop = new AbortController();
  const stuck = ["held", "a"].map((id) => assert.rejects(reserve(id, stop), { unknown: true }));
  await once(events, "held");
  assert.equal(await reserve("b"), "b");
  const closed = once(events, "closed");
  stop.abort();
  await Promise.all([closed, ...stuck]);
});

test("commits wait only for the holds of their own order", async (t) => {
  const { coffer, requests, events } = await server(t);
  const { holdOrder, commitOrder, commit } = coffer.reservations;
  const arrived = once(events, "held");
  const slow = Promise.all([holdOrder({ orderId: "held" }), commit({ orderId: "held", benefitKey: "coupon" })]);
  await Promise.all([commitOrder({ orderId: "a" }), commitOrder({ orderId: "b" }), arrived]);
  events.emit("release");
  await slow;
  assert.deepEqual(requests.sort(), [["a", "b"], ["held", "held"]]);
});

test("concurrent checks share a request and get their own results", async (t) => {
  const { coffer, requests } = await server(t);
  const check = (code: string) => coffer.coupons.checkCode({ code }).then(({ codeId }) => codeId, (e: CofferError) => e.reason);
  assert.deepEqual(await Promise.all(["a", "a", "poor", "busy"].map(check)), ["a", "a", "INSUFFICIENT_BUDGET", "busy"]);
  assert.deepEqual(requests, [["a", "a", "poor", "busy"], ["busy"]]);
});

test("views, holds of carts and commits each share their own request", async (t) => {
  const { coffer, requests, events } = await server(t);
  const { priceCart, holdCart, commitOrder } = coffer.reservations;

  const arrived = once(events, "held");
  const holds = Promise.all(["held", "a"].map((orderId) => holdCart({ orderId })));
  const views = await Promise.all(["a", "a", "b"].map((orderId) => priceCart({ orderId })));
  await Promise.all([arrived, ...["a", "c"].map((orderId) => commitOrder({ orderId }))]);
  events.emit("release");

  assert.deepEqual([...views, ...(await holds)].map(({ orderId }) => orderId), ["a", "a", "b", "held", "a"]);
  assert.deepEqual(requests.sort(), [["a", "c"], ["held", "a"], ["view a", "view a", "view b"]]);
});

test("a cart's rejection and its retry are only its own", async (t) => {
  const { coffer, requests } = await server(t);
  const hold = (orderId: string): Promise<string> => coffer.reservations.holdCart({ orderId }).then((cart) => cart.orderId, (error: CofferError) => error.reason);

  assert.deepEqual(await Promise.all(["a", "poor", "busy", "b"].map(hold)), ["a", "INSUFFICIENT_BUDGET", "busy", "b"]);
  assert.deepEqual(requests, [["a", "poor", "busy", "b"], ["busy"]]);
});

test("carts share a request only with those of about the same timeout, and the server learns it", async (t) => {
  const { coffer, requests, timeouts } = await server(t, { attemptTimeoutMs: 0 });
  const calls = { a: 100_000, b: 1_000_000, c: 105_000, d: 1_000_000, e: 0, f: 0 };
  await Promise.all(Object.entries(calls).map(([orderId, timeoutMs]) => coffer.reservations.holdCart({ orderId }, { timeoutMs })));

  assert.deepEqual(requests.sort(), [["a", "c"], ["b", "d"], ["e", "f"]]);
  assert.deepEqual(timeouts.map((ms) => Math.round((ms ?? 0) / 100_000)).sort(), [0, 1, 10]);
});

test("a large cart is sent alone", async (t) => {
  const { coffer, requests } = await server(t);
  const lines = Array.from({ length: 200 }, (_, i) => ({ lineId: `a line with a long name ${i}` }));
  await Promise.all([{ orderId: "a" }, { orderId: "large", lines }, { orderId: "b" }].map((cart) => coffer.reservations.holdCart(cart)));

  assert.deepEqual(requests.sort(), [["a", "b"], ["large"]]);
});
