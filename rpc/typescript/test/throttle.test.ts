import assert from "node:assert/strict";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type TestContext, test } from "node:test";

import type { DescMethodUnary } from "@bufbuild/protobuf";
import { Code, ConnectError, type Transport } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";

import { Coffer, CofferError, CouponService, CreditService, ErrorDetailSchema, type Options, ReservationService } from "../src/index.js";
import { laneOf } from "../src/lanes.js";
import { withRetries } from "../src/retry.js";
import { Throttles } from "../src/throttle.js";

const reservations = ReservationService.method;
const credits = CreditService.method;
const holds = [reservations.holdCart, reservations.holdOrder, reservations.reserve, credits.hold, credits.charge];
const others = [
  reservations.commitOrder, reservations.commit, reservations.refundOrder, reservations.releaseOrder, reservations.getOrder,
  reservations.execute, CouponService.method.checkCodes, credits.settle, credits.refund, credits.releaseHold,
];

const next = "wait for the retry delay, then send the same request";
const rejection = (code: Code, reason: string, field = "", retryAfterMs = 0, flood = false) =>
  new ConnectError(reason, code, undefined, [{ desc: ErrorDetailSchema, value: { reason, field, next, retryAfterMs, flood } }]);

type Answer = "done" | ConnectError;
const busy = rejection(Code.Unavailable, "OVERLOADED", "queue", 6000, true);
const rejected = rejection(Code.FailedPrecondition, "INSUFFICIENT_BUDGET");
const lost = new ConnectError("connection reset", Code.Aborted);
const timedOut = new ConnectError("timed out", Code.DeadlineExceeded);

interface Call {
  method?: DescMethodUnary;
  headers?: Record<string, string>;
  timeoutMs?: number;
  input?: Record<string, unknown>;
}

/** Stops the throttle's clock, and returns it for the test to move. */
function stopClock(t: TestContext): { now: number } {
  const clock = { now: 0 };
  const real = performance.now;
  performance.now = () => clock.now;
  t.after(() => {
    performance.now = real;
  });
  return clock;
}

/** A client's retries and throttles, over a model of the server. */
class Model {
  sent = 0;
  waits: number[] = [];
  onWait = (_ms: number): void => {};
  serve = (): Answer => "done";

  private readonly transport: Transport;

  constructor(options: Partial<Options> = {}) {
    const unary = async () => {
      this.sent++;
      const answer = this.serve();
      if (answer !== "done") {
        throw answer;
      }
      return {};
    };
    const wait = async (ms: number) => {
      this.waits.push(ms);
      this.onWait(ms);
    };
    this.transport = withRetries({ unary, stream: unary } as unknown as Transport, { maxAttempts: 1, wait, ...options });
  }

  /** Makes a call, and returns its error if it fails. */
  call({ method = reservations.holdCart, headers, timeoutMs, input = {} }: Call = {}): Promise<CofferError | undefined> {
    return this.transport.unary(method, undefined, timeoutMs, headers, input).then(() => undefined, (error) => error);
  }

  /** Makes calls one after another, and returns the number of attempts that reached the server. */
  async offer(count: number, answer?: Answer, call?: Call): Promise<number> {
    if (answer !== undefined) {
      this.serve = () => answer;
    }

    const before = this.sent;
    for (let i = 0; i < count; i++) {
      await this.call(call);
    }
    return this.sent - before;
  }
}

/** Returns a client whose holds are throttled, with nothing left to send. */
async function engaged(options: Partial<Options> = {}): Promise<Model> {
  const model = new Model(options);
  assert.equal(await model.offer(20, busy), 10);
  model.waits = [];
  return model;
}

test("nothing changes without refusals", async () => {
  const model = new Model();
  for (const answer of ["done", rejected, lost, timedOut] as const) {
    assert.equal(await model.offer(200, answer), 200);
  }
  assert.deepEqual(model.waits, []);
});

test("sporadic refusals throttle nothing", async (t) => {
  stopClock(t);
  const model = new Model();
  assert.equal(await model.offer(8, busy), 8);

  for (let i = 0; i < 30; i++) {
    assert.equal(await model.offer(1, busy), 1);
    assert.equal(await model.offer(5, "done"), 5);
    assert.equal(await model.offer(5, rejected), 5);
  }
});

test("the refusals of a burst count only if they end their calls", async (t) => {
  stopClock(t);
  const burst = rejection(Code.Unavailable, "OVERLOADED", "queue", 5000);

  const model = new Model({ maxAttempts: 3 });
  model.serve = () => (model.sent % 3 === 0 ? "done" : burst);
  assert.equal(await model.offer(100), 300);

  assert.equal(await new Model({ maxAttempts: 3 }).offer(100, burst), 30);
  assert.equal(await new Model({ maxAttempts: 3, deadlineMs: 5000 }).offer(100, burst), 10);
});

test("timeouts after a refusal count as refusals", async (t) => {
  stopClock(t);
  const model = new Model();
  await model.offer(1, busy);
  assert.equal(await model.offer(50, timedOut), 9);
});

test("acceptances are not saved up against a flood", async (t) => {
  stopClock(t);
  const model = new Model();
  await model.offer(1, busy);
  await model.offer(200, "done");
  assert.equal(await model.offer(50, busy), 10);
});

test("a flood is cut to the capacity, and the client recovers", async (t) => {
  const clock = stopClock(t);
  const model = new Model();

  let room = 0;
  model.serve = () => (room-- > 0 ? "done" : busy);

  /** Offers calls in each eighth of a second. The server serves 10 in that time, and queues up to 50. */
  const run = async (seconds: number, offered: number) => {
    const total = { sent: 0, accepted: 0 };
    for (let i = 0; i < seconds * 8; i++) {
      const free = Math.min(Math.max(room, 0) + 10, 50);
      room = free;
      const sent = await model.offer(offered);

      total.sent += sent;
      total.accepted += Math.min(sent, free);
      clock.now += 125;
    }
    return total;
  };
  await run(10, 30);

  // 1.1 for each of 1,600 acceptances, and 2 for each of 20 seconds.
  assert.deepEqual(await run(20, 30), { sent: 1760 + 40, accepted: 1600 });

  await run(1, 8);
  assert.deepEqual(await run(10, 8), { sent: 640, accepted: 640 });
});

test("a client that is always refused probes twice a second", async (t) => {
  const clock = stopClock(t);
  const model = await engaged();
  for (let i = 0; i < 80; i++) {
    clock.now += 125;
    await model.offer(5);
  }
  assert.equal(model.sent, 10 + 20);
});

test("the throttle is forgotten 5 seconds after the last refusal", async (t) => {
  const clock = stopClock(t);
  const model = await engaged();

  clock.now = 4999;
  assert.equal(await model.offer(100, lost), 9);
  clock.now = 5000;
  assert.equal(await model.offer(100, lost), 100);
  assert.equal(await model.offer(100, busy), 10);
});

test("retries have a budget", async (t) => {
  stopClock(t);
  const model = new Model({ maxAttempts: 2 });

  // Of 110 calls in flight, 10 are refused, and the 100 others earn 110 sends, of which 10 may be retries.
  let answered = 0;
  model.serve = () => (answered++ < 10 ? busy : "done");
  await Promise.all(Array.from({ length: 110 }, () => model.call({ timeoutMs: 1000 })));

  assert.equal(await model.offer(10, lost), 20);
  assert.equal(await model.offer(200, lost), 90);
});

test("only new work is throttled", async (t) => {
  stopClock(t);
  const model = await engaged();

  for (const method of others) {
    assert.equal(await model.offer(20, "done", { method }), 20, method.name);
  }
  for (const method of holds) {
    assert.equal(await model.offer(20, "done", { method }), 0, method.name);
  }
});

test("a delivered charge is not throttled, and travels with settlements", async (t) => {
  stopClock(t);
  const model = await engaged();

  assert.equal(await model.offer(20, "done", { method: credits.charge, input: { delivered: true } }), 20);
  assert.equal(await model.offer(20, "done", { method: credits.charge, input: { delivered: false } }), 0);

  assert.equal(laneOf(credits.charge, { delivered: true }), laneOf(credits.settle, {}));
  assert.equal(laneOf(credits.charge, {}), laneOf(credits.hold, {}));
  assert.notEqual(laneOf(credits.hold, {}), laneOf(credits.settle, {}));
});

test("the refusals of other calls do not count", async (t) => {
  stopClock(t);
  const model = new Model();
  for (const method of others) {
    assert.equal(await model.offer(20, busy, { method }), 20, method.name);
  }
  assert.equal(await model.offer(20, "done"), 20);
});

test("resent calls are neither throttled nor counted", async (t) => {
  stopClock(t);
  assert.equal(await new Model({ resent: true }).offer(50, busy), 50);

  const model = await engaged();
  assert.equal(await model.offer(50, "done", { headers: { "coffer-resent": "true" } }), 50);
  assert.equal(await model.offer(50, "done"), 0);
});

for (const method of [reservations.priceCart, CouponService.method.checkCode]) {
  test(`${method.name} and holds are throttled apart`, async (t) => {
    stopClock(t);
    const model = new Model();

    assert.equal(await model.offer(50, busy, { method }), 10);
    assert.equal(await model.offer(50, "done"), 50);
    assert.equal(await model.offer(50, "done", { method }), 0);
  });
}

test("a call's own tenant or token has its own throttle, unless the client's replaces it", async (t) => {
  stopClock(t);
  for (const [options, headers, sent] of [
    [{}, { "Coffer-Tenant": "b" }, 10],
    [{}, { Authorization: "Bearer b" }, 10],
    [{ token: "a" }, { "Coffer-Tenant": "b" }, 10],
    [{}, { trace: "1" }, 0],
    [{ tenant: "a" }, { "Coffer-Tenant": "b" }, 0],
    [{ token: "a" }, { Authorization: "Bearer b" }, 0],
  ] satisfies [Partial<Options>, Record<string, string>, number][]) {
    const model = await engaged(options);
    assert.equal(await model.offer(50, busy, { headers }), sent, JSON.stringify([options, headers]));
  }
});

test("the table of throttles is bounded", (t) => {
  stopClock(t);
  const throttles = new Throttles({});
  const keys = Array.from({ length: 1100 }, (_, i) => `hold tenant-${i}`);

  for (const key of keys) {
    for (let i = 0; i < 10; i++) {
      throttles.countFailure(key, busy, false);
    }
  }
  assert.deepEqual(keys.filter((key) => throttles.refusal(key, false)), keys.slice(-1024));
});

test("rate limits count neither way", async (t) => {
  stopClock(t);
  for (const field of ["key", "rate"]) {
    const model = new Model();
    assert.equal(await model.offer(9, busy), 9);
    assert.equal(await model.offer(100, rejection(Code.Unavailable, "OVERLOADED", field)), 100);
    assert.equal(await model.offer(9, busy), 1);
  }
});

test("the error is that of the server, and is known not to be applied", async (t) => {
  stopClock(t);
  const describe = ({ cause, reason, detail, unanswered, unknown }: CofferError) =>
    ({ code: cause.code, reason, next: detail.next, retryAfterMs: detail.retryAfterMs, unanswered, unknown });

  const local = await (await engaged()).call();
  assert.ok(local instanceof CofferError);
  assert.deepEqual(describe(local), describe(new CofferError(busy, 1, false)));
  assert.equal(local.attempts, 0);
  assert.match(local.message, /this client did not send the request, because the server is refusing new work/);
});

test("a throttled attempt is used up, and waits for the last delay", async (t) => {
  stopClock(t);
  const model = new Model({ maxAttempts: 3 });
  await model.offer(10, rejection(Code.Unavailable, "OVERLOADED", "queue", 100));
  model.waits = [];

  assert.equal((await model.call())?.attempts, 0);
  assert.deepEqual(model.waits.map((ms) => ms >= 100 && ms <= 125), [true, true]);
});

test("a throttled call is sent after the delay if its deadline allows", async (t) => {
  const clock = stopClock(t);
  const model = await engaged({ maxAttempts: 2 });
  model.onWait = (ms) => {
    clock.now += ms;
  };

  assert.equal(await model.offer(1, "done", { timeoutMs: 5000 }), 0);
  assert.equal(await model.offer(1, "done"), 1);
  assert.equal(model.waits.length, 1);
});

test("an earlier lost attempt keeps the outcome unknown", async (t) => {
  const clock = stopClock(t);
  const model = await engaged({ maxAttempts: 3 });
  clock.now = 500;
  model.serve = () => lost;

  const { reason, attempts, unknown } = (await model.call())!;
  assert.deepEqual({ reason, attempts, unknown }, { reason: "OVERLOADED", attempts: 1, unknown: true });
});

/** Starts a server that refuses every hold, and records the number of holds in each request. */
async function floodedServer(t: TestContext): Promise<{ baseUrl: string; requests: number[] }> {
  const requests: number[] = [];
  const refusal = { result: { case: "error" as const, value: { code: "unavailable", detail: { reason: "OVERLOADED" } } } };
  const http = createServer(connectNodeAdapter({
    routes: (router) => router.service(ReservationService, {
      commitOrder: () => ({ order: {} }),
      execute({ commands }) {
        requests.push(commands.length);
        return { results: commands.map(() => refusal) };
      },
    }),
  }));

  await new Promise<void>((listening) => http.listen(0, "127.0.0.1", listening));
  t.after(() => http.close());
  return { baseUrl: `http://127.0.0.1:${(http.address() as AddressInfo).port}`, requests };
}

test("batched calls count one by one, and each region has its own throttle", async (t) => {
  stopClock(t);
  const [us, eu] = [await floodedServer(t), await floodedServer(t)];
  const coffer = new Coffer({ baseUrl: us.baseUrl, regions: { eu }, maxAttempts: 1 });
  const hold = (count: number, home = "") =>
    Promise.allSettled(Array.from({ length: count }, (_, i) => coffer.reservations.holdOrder({ orderId: `o-${i}`, attributes: { home } })));

  for (const count of [8, 2, 30]) {
    await hold(count);
  }
  await hold(30, "eu");
  assert.deepEqual(us.requests, [8, 2]);
  assert.deepEqual(eu.requests, [30]);

  await assert.rejects(coffer.orders.holdCart({ orderId: "o-1", currency: "EUR", lines: [] }), { reason: "OVERLOADED", attempts: 0 });
  await coffer.orders.commitOrder({ orderId: "o-1", revision: 1, amountMinor: 0 });
});
