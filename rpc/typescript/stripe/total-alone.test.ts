/** Orders that the shop has held itself, with a total alone. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { Coffer, ReversalWallets } from "@coffer-ledger/client";

import { Dev } from "../test/dev.js";
import { Purchase } from "./purchase.fixture.js";

let dev: Dev;
before(async () => {
  dev = await Dev.start({ faults: false });
});
after(() => dev.stop());

/** Offers three socks for one total. An `unsent` order has no hold yet. */
async function offered(orderId: string, { unsent = false } = {}): Promise<Purchase> {
  const p = await Purchase.start(dev, new Coffer({ baseUrl: dev.baseUrl, token: dev.token, deadlineMs: 120_000 }), orderId);
  const benefits = [
    { benefitKey: "coupon", budget: orderId, amountMinor: 300n },
    { benefitKey: "gift", wallet: (await p.card(600)).wallet, amountMinor: 600n },
  ];

  const cart = { orderId, currency: "USD", totalMinor: 3000n, benefits, ttl: { seconds: 900n } };
  if (!unsent) {
    await dev.coffer.reservations.holdOrder({ ...cart, revision: 1n });
  }

  p.intent.amount = unsent ? 3000 : 2100;
  p.intent.metadata = { coffer_order: orderId, coffer_revision: "1" };
  return p;
}

async function pay(p: Purchase): Promise<Purchase> {
  p.payment("succeeded");
  await p.deliver();
  assert.equal(p.decision?.action, "ship");
  return p;
}

/** Pays for such a cart after the handler has set it again, with its own lines. */
async function repriced(orderId: string): Promise<Purchase> {
  const p = await offered(orderId);
  await p.cart(3);
  return pay(p);
}

test("a cart that was offered during an outage waits for its hold, and keeps its total", async () => {
  const p = await offered("unsent", { unsent: true });
  p.payment("succeeded");
  await p.deliver();
  assert.equal(p.decision?.action, "do-not-ship");

  await dev.coffer.reservations.holdOrder({ orderId: p.id, revision: 1n, currency: "USD", totalMinor: 3000n });
  await pay(p);
  p.refund(100);
  await p.deliver();
  assert.equal(p.decision?.note, "UNDERPAID by 100");
});

test("a refund in the dashboard does not pass for goodwill", async () => {
  const p = await pay(await offered("dashboard"));
  p.refund(700);
  await p.expect({ spent: 3 });
  assert.equal(p.decision?.note, "UNDERPAID by 700");

  p.failRefund();
  await p.expect({ spent: 3 });
  assert.equal(p.decision?.action, "ship");
});

test("a refund that a statement reports first still stops the order", async () => {
  const p = await pay(await offered("statement"));
  const { id } = p.refund(700);
  const created = new Date().toISOString().slice(0, 19).replace("T", " ");
  const report = [
    "balance_transaction_id,created_utc,currency,gross,fee,net,reporting_category,source_id,payment_intent_id",
    `txn_1,${created},usd,-7.00,0.00,-7.00,refund,${id},${p.intent.id}`,
  ];

  await dev.run(["statement", "import", "-", "--channel", "stripe"], report.join("\n"));
  const { order } = await dev.coffer.reservations.getOrder({ orderId: p.id });
  assert.equal(order!.differenceMinor, 700n);

  await p.deliver();
  assert.equal(p.decision?.note, "UNDERPAID by 700");
});

test("a partial capture stops the order", async () => {
  const p = await offered("captured");
  p.capture(1400);
  await p.deliver();
  assert.equal(p.decision?.note, "UNDERPAID by 700");
});

test("a new cart is rejected, and goodwill is paid out", async () => {
  const p = await pay(await offered("returned"));
  await dev.coffer.reservations.refundOrder({ orderId: p.id, refundId: "goodwill", goodwillMinor: 700n });
  await p.payOut();
  assert.equal(p.bank.refunded, 700);
  assert.equal(p.decision?.action, "ship");

  p.newIntent();
  await assert.rejects(p.cart(4), { reason: "ORDER_PAID" });
});

test("a refund is a payout that awaits its return", async () => {
  const p = await repriced("habit");
  p.refund(700);
  await p.deliver();
  assert.equal(p.decision?.note, "UNDERPAID by 700");

  await p.takeBack(1);
  await p.payOut();
  assert.equal(p.bank.refunded, 700);
  assert.equal(p.decision?.action, "ship");
});

test("a refund that the shop has booked as a reversal counts once", async () => {
  const p = await repriced("rollout");
  await p.takeBack(1);
  const { id } = p.refund(700);
  await dev.coffer.reservations.reversePayment({ orderId: p.id, reversalId: id, paymentId: p.intent.id, amountMinor: 700n, wallets: ReversalWallets.KEEP });

  await p.payOut();
  assert.equal(p.bank.refunded, 700);
  assert.equal(p.decision?.action, "ship");
});
