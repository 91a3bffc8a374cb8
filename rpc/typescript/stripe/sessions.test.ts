/** Checkout Sessions, and bank debits that take days. */
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";

import { Coffer } from "@coffer-ledger/client";

import { Dev } from "../test/dev.js";
import { Purchase } from "./purchase.fixture.js";

let dev: Dev;
before(async () => {
  dev = await Dev.start({ faults: false });
});
afterEach(() => dev.assertSound());
after(() => dev.stop());

/** Opens a session for three socks. */
async function opened(id: string): Promise<Purchase> {
  const p = await Purchase.start(dev, new Coffer({ baseUrl: dev.baseUrl, token: dev.token, deadlineMs: 120_000 }), id);
  await p.openSession(3);
  return p;
}

test("a new cart replaces the session, whose expiry frees nothing", async () => {
  const p = await opened("replaced");
  const first = p.session!;
  await p.openSession(2);
  assert.equal(first.status, "expired");
  await p.expect({ held: 2 });

  p.confirm("succeeded");
  await p.expect({ spent: 2 });
  assert.equal(p.intent.amount, 1400);
  assert.equal(p.decision?.action, "ship");
});

test("the holds outlast a session, and then expire", async () => {
  const p = await opened("expired");
  const { order } = await dev.coffer.reservations.getOrder({ orderId: p.id });
  assert.ok(order!.benefits[0]!.expireTime!.seconds > BigInt(p.session!.fields.get("expires_at")!));

  p.expire();
  await p.expect({ held: 3 });
  await dev.advance(1n);
  await p.expect({});
});

test("a session that is paid just before its replacement keeps its cart", async () => {
  const p = await opened("raced");
  p.meanwhile = () => p.confirm("succeeded");
  await assert.rejects(p.openSession(1), /not open/);
  await assert.rejects(p.openSession(1), /the cart cannot change/);
  await p.expect({ spent: 3 });
});

test("a cart that its benefits cover needs no session", async () => {
  const p = await opened("covered");
  const offer = await p.openSession(1, { gift: 900 });
  assert.equal(p.session?.status, "expired");

  await p.checkout.placeWithoutPayment(undefined, offer);
  assert.equal(p.decision?.action, "ship");
});

test("the holds last while a debit is processing", async () => {
  const p = await opened("debit");
  p.confirm("processing");
  await p.deliver();
  await dev.advance(5n * 24n);
  await p.expect({ held: 3 });
  assert.deepEqual([...p.reviews], []);
  assert.equal(p.decision?.action, "do-not-ship");

  p.payment("succeeded");
  await p.expect({ spent: 3 });
  assert.equal(p.decision?.action, "ship");
});

test("the staff hear of a failed debit and free its holds, and another session pays", async () => {
  const p = await opened("bounced");
  p.confirm("processing");
  await p.deliver();
  p.payment("payment_failed", "requires_payment_method");
  p.emit("checkout.session.async_payment_failed", p.session!);
  await p.expect({ held: 3 });
  assert.match([...p.reviews].join(), /a debit has failed/);

  await p.cancelOrder();
  await p.expect({});

  await p.openSession(3);
  p.confirm("succeeded");
  await p.expect({ spent: 3 });
  assert.equal(p.decision?.action, "ship");
});
