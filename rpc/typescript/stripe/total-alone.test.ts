/** Orders and refunds from the handler's earlier version, whose carts had a total and quotes instead of priced lines. */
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

const oneSock = { metadata: { coffer_lines: '{"socks":1}' } };

/** Offers three socks as that version did. */
async function offered(orderId: string, { unsent = false } = {}): Promise<Purchase> {
  const p = await Purchase.start(dev, new Coffer({ baseUrl: dev.baseUrl, token: dev.token, deadlineMs: 120_000 }), orderId);
  const quoted = (amountMinor: bigint) => ({ amountMinor, quote: { lines: [{ lineId: "socks", quantity: 3n, amountMinor }] } });
  const benefits = [
    { benefitKey: "coupon", budget: orderId, ...quoted(300n) },
    { benefitKey: "gift", wallet: (await p.card(600)).wallet, ...quoted(600n) },
  ];

  const cart = { orderId, currency: "USD", totalMinor: 3000n, benefits, ttl: { seconds: 900n } };
  if (!unsent) {
    await dev.coffer.reservations.holdOrder({ ...cart, revision: 1n });
  }

  p.intent.amount = unsent ? 3000 : 2100;
  p.intent.metadata = { coffer_order: orderId, coffer_revision: "1", coffer_total: "3000", coffer_unsent: String(unsent) };
  return p;
}

async function pay(p: Purchase): Promise<Purchase> {
  p.payment("succeeded");
  await p.deliver();
  assert.equal(p.decision?.action, "ship");
  return p;
}

/** Pays for an old cart that this version has set again, with priced lines. */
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

for (const [name, fields] of Object.entries({ plain: {}, units: oneSock })) {
  test(`a refund that a statement reports first still stops the order: ${name}`, async () => {
    const p = await pay(await offered(`statement-${name}`));
    const { id } = p.refund(700, fields);
    const created = new Date().toISOString().slice(0, 19).replace("T", " ");
    const report = [
      "balance_transaction_id,created_utc,currency,gross,fee,net,reporting_category,source_id,payment_intent_id",
      `txn_${name},${created},usd,-7.00,0.00,-7.00,refund,${id},${p.intent.id}`,
    ];

    await dev.run(["statement", "import", "-", "--channel", "stripe"], report.join("\n"));
    const { order } = await dev.coffer.reservations.getOrder({ orderId: p.id });
    assert.equal(order!.differenceMinor, 700n);

    await p.deliver();
    assert.match(p.decision!.note, name === "plain" ? /UNDERPAID by 700/ : /call RefundOrder/);
  });
}

test("a refund with units stops the order until it is booked, counts once, and can still fail", async () => {
  const p = await pay(await offered("itemized"));
  const { id } = p.refund(700, oneSock);
  await p.expect({ spent: 3 });
  assert.equal(p.decision?.action, "do-not-ship");
  assert.match([...p.reviews].join(), /call RefundOrder/);

  const lines = [{ lineId: "socks", quantity: 1n }];
  await dev.coffer.reservations.refundOrder({ orderId: p.id, refundId: id, paymentId: p.intent.id, lines, paymentAmountMinor: 700n });
  await p.expect({ spent: 2 });
  assert.equal(p.decision?.action, "ship");

  p.failRefund();
  await p.expect({ spent: 3 });
  assert.match([...p.reviews].join(), /has not reached the customer/);
});

test("a partial capture with units stops the order", async () => {
  const p = await offered("captured");
  p.intent.metadata.coffer_uncaptured = '{"socks":1}';
  p.capture(1400);
  await p.deliver();
  assert.match(p.decision!.note, /uncaptured: .* call RefundOrder/);
});

test("an edit is rejected, and a payout is left to the staff", async () => {
  const p = await pay(await offered("returned"));
  p.newIntent();
  await assert.rejects(p.cart(4), { reason: "ORDER_PAID" });

  await p.takeBack(1);
  await p.payOut();
  assert.deepEqual(p.refunds, []);
  assert.match([...p.reviews].join(), /cannot pay out/);
});

test("with priced lines, a refund with units is a payout that awaits its return", async () => {
  const p = await repriced("habit");
  p.refund(700, oneSock);
  await p.deliver();
  assert.equal(p.decision?.note, "UNDERPAID by 700");

  await p.takeBack(1);
  await p.payOut();
  assert.equal(p.bank.refunded, 700);
  assert.equal(p.decision?.action, "ship");
});

test("a refund that a server with the earlier version has booked counts once", async () => {
  const p = await repriced("rollout");
  await p.takeBack(1);
  const { id } = p.refund(700);
  await dev.coffer.reservations.reversePayment({ orderId: p.id, reversalId: id, paymentId: p.intent.id, amountMinor: 700n, wallets: ReversalWallets.KEEP });

  await p.payOut();
  assert.equal(p.bank.refunded, 700);
  assert.equal(p.decision?.action, "ship");
});
