/** The handler refunds what an order owes, exactly once. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { Coffer } from "@coffer-ledger/client";

import { Dev } from "../test/dev.js";
import { Purchase } from "./purchase.fixture.js";

let dev: Dev;
before(async () => {
  dev = await Dev.start({ faults: false });
});
after(() => dev.stop());

/** Pays for three socks and returns one, so that 7.00 are owed. */
async function owing(id: string, status = "succeeded"): Promise<Purchase> {
  const p = await Purchase.start(dev, new Coffer({ baseUrl: dev.baseUrl, token: dev.token, deadlineMs: 120_000 }), id);
  await p.cart(3);
  p.payment(status);
  await p.deliver();
  await p.takeBack(1);
  return p;
}

async function assertRefunds(p: Purchase, amounts: number[], owed = 0): Promise<void> {
  assert.deepEqual(p.refunds.map(({ amount }) => amount), amounts);
  assert.equal(await p.owed(), owed);
}

/** Repeats a job that has met another one. */
async function retried(job: () => Promise<void>, attempts = 20): Promise<void> {
  await job().catch((error) => {
    assert.match(error.message, /other parameters|being changed/);
    assert.ok(attempts > 1, error);
    return retried(job, attempts - 1);
  });
}

test("a pending refund is not made again, even once Stripe has forgotten its key", async () => {
  const p = await owing("pending");
  p.refundStatus = "pending";
  await p.payOut();

  p.idempotencyKeys.clear();
  await p.payOut();
  await assertRefunds(p, [700]);
});

test("the process dies once Stripe has made the refund", async () => {
  const p = await owing("crash");
  await new Promise<void>((died) => {
    p.beforeRefund = () => {
      p.meanwhile = () => new Promise(() => died());
    };
    void p.payOut();
  });
  await assertRefunds(p, [700], 700);

  p.idempotencyKeys.clear();
  await p.payOut();
  await assertRefunds(p, [700]);
});

const rivals: [string, number[], (p: Purchase) => unknown][] = [
  ["nothing", [700], () => {}],
  ["return", [1400], (p) => p.takeBack(1, "return-2")],
  ["dashboard", [100, 600], (p) => p.refund(100)],
];

for (const [name, amounts, change] of rivals) {
  test(`a second call overtakes the first, after a change: ${name}`, async () => {
    const p = await owing(`overtaken-${name}`);
    p.beforeRefund = async () => {
      await change(p);
      await p.payOut();
    };
    await retried(() => p.payOut());
    await assertRefunds(p, amounts);
  });
}

test("concurrent returns are refunded over two payments", async () => {
  for (let i = 0; i < 10; i++) {
    const p = await owing(`concurrent-${i}`);
    p.newIntent();
    await p.editSocks(6);
    p.payment("succeeded");
    await p.deliver();

    const returnOne = async (id: string) => {
      await p.takeBack(1, id);
      await retried(() => p.payOut());
    };
    await Promise.all(["a", "b", "c", "d", "a", "b"].map(returnOne));
    assert.deepEqual(p.bank, { paid: 4200, refunded: 2800 });
    assert.deepEqual([...p.reviews], []);
    await p.expect({ spent: 2 });
    assert.equal(p.decision?.action, "ship");
  }
});

test("a refund in the dashboard counts before its webhook arrives", async () => {
  const p = await owing("dashboard");
  p.refund(500);
  await p.payOut();
  await assertRefunds(p, [500, 200]);
});

test("a refund in the dashboard at the same moment leaves the order short", async () => {
  const p = await owing("both");
  p.beforeRefund = () => void p.refund(700);
  await p.payOut();
  assert.equal(p.decision?.note, "UNDERPAID by 700");
});

test("a refund that fails at once stays owed, and the staff hear of it", async () => {
  const p = await owing("failing");
  p.refundStatus = "failed";
  await p.payOut();
  await p.deliver();
  await assertRefunds(p, [700], 700);
  assert.deepEqual([...p.reviews], ["re_failing_0 has not reached the customer"]);
});

for (const [status, type] of [[400, "invalid_request_error"], [402, "card_error"], [403, "invalid_request_error"]] as const) {
  test(`a refund that Stripe refuses with ${status} goes to the staff, who pay by transfer`, async () => {
    const p = await owing(`refused-${status}`);
    p.refundError = { status, type, message: "this payment cannot be refunded" };
    await p.payOut();
    await assertRefunds(p, [], 700);
    assert.deepEqual([...p.reviews], [`cannot pay out: Stripe refuses to refund 700 of ${p.intent.id}: this payment cannot be refunded`]);

    p.reviews.clear();
    await dev.coffer.orders.refundOrder({ orderId: p.id, refundId: "transfer-1", paymentId: p.intent.id, paymentAmountMinor: 700 });
    await p.payOut();
    await assertRefunds(p, []);
    assert.deepEqual([...p.reviews], []);
    assert.equal(p.decision?.action, "ship");
  });
}

for (const [status, type] of [[429, "invalid_request_error"], [409, "idempotency_error"], [500, "api_error"]] as const) {
  test(`a refund that gets ${status} is left to the next attempt`, async () => {
    const p = await owing(`passing-${status}`);
    p.refundError = { status, type, message: "try again" };
    await assert.rejects(p.payOut(), /try again/);
    assert.deepEqual([...p.reviews], []);
  });
}

test("a refusal needs no staff if the dashboard has refunded the order first", async () => {
  const p = await owing("too-late");
  await p.takeBack(2, "return-2");
  p.beforeRefund = () => void p.refund(2100);
  await p.payOut();
  await assertRefunds(p, [2100]);
  assert.deepEqual([...p.reviews], []);
});

test("a dispute delays the refund until it is won", async () => {
  const p = await owing("disputed");
  p.dispute();
  await p.payOut();
  await assertRefunds(p, [], 700);
  assert.deepEqual([...p.reviews], ["cannot pay out: du_1 is not decided yet"]);

  p.dispute("won");
  await p.payOut();
  await assertRefunds(p, [700]);
});

test("a chargeback pays what is owed", async () => {
  const p = await owing("charged-back");
  p.dispute("lost");
  await p.payOut();
  await assertRefunds(p, []);
});

test("an authorization is refunded only after its capture", async () => {
  const p = await owing("authorized", "requires_capture");
  await p.payOut();
  assert.match([...p.reviews].join(), /cannot pay out/);

  p.capture(2100);
  await p.payOut();
  await assertRefunds(p, [700]);
});

test("an overpaid order waits for the refund of its duplicate", async () => {
  const p = await owing("overpaid");
  const { amount, metadata } = p.intent;
  p.newIntent();
  Object.assign(p.intent, { amount, metadata });
  p.payment("succeeded");
  await p.deliver();
  await p.payOut();
  assert.match([...p.reviews].join(), /cannot pay out/);

  p.refund(2100);
  await p.payOut();
  await assertRefunds(p, [2100, 700]);
});

test("an exchange for cheaper goods refunds the difference", async () => {
  const p = await owing("cheaper");
  const lines = [{ lineId: "socks", quantity: 2, priceMinor: 2000 }, { lineId: "hat", priceMinor: 400 }];
  p.newIntent();
  const offer = await p.edit(lines);
  await p.checkout.placeWithoutPayment(p.intent.id, offer);

  await p.payOut();
  await assertRefunds(p, [300]);
  assert.equal(p.decision?.action, "ship");
});

/** Pays for a gift card of 50.00. The function that it returns reports the card's return. */
async function boughtCard(orderId: string): Promise<[Purchase, () => Promise<unknown>]> {
  const p = await Purchase.start(dev, new Coffer({ baseUrl: dev.baseUrl, token: dev.token, deadlineMs: 120_000 }), orderId);
  await p.checkout.setCart(p.intent.id, await p.cartOf([{ lineId: "card", priceMinor: 5000, giftCard: true }]));
  p.payment("succeeded");
  await p.deliver();

  const { wallet } = await p.card(5000, orderId);
  const lines = [{ lineId: "card", quantity: 1 }];
  return [p, () => dev.coffer.orders.refundOrder({ orderId, refundId: "return", lines, giftCardWallets: [wallet] })];
}

test("a returned gift card is refunded once, and pays for nothing", async () => {
  const [p, returnCard] = await boughtCard("unused");
  await returnCard();
  await returnCard();
  await p.payOut();
  await assertRefunds(p, [5000]);
  await assert.rejects(p.spendCardElsewhere(5000, 1), { reason: "PAYMENT_TOO_LOW" });
});

test("a lost dispute freezes a bought gift card until it is won", async () => {
  const [p] = await boughtCard("disputed-card");
  const { wallet } = await p.card(5000);
  const charge = (jobId: string) => dev.coffer.credits.charge({ wallet, jobId, amountMinor: 100n, currency: "USD" });

  p.dispute("lost");
  await p.deliver();
  await assert.rejects(charge("while-lost"), { reason: "BUDGET_FROZEN" });

  p.dispute("won");
  await p.deliver();
  await charge("after-appeal");
  assert.equal((await dev.coffer.credits.getWallet({ wallet })).wallet?.balanceMinor, 4900n);
});

for (const use of ["spent", "held"]) {
  test(`a gift card that is partly ${use} is not taken back`, async () => {
    const [p, returnCard] = await boughtCard(use);
    if (use === "spent") {
      await p.spendCardElsewhere(5000, 3000);
    } else {
      const cart = await p.cartOf([{ lineId: "hat", priceMinor: 3000 }], { gift: 5000 });
      await dev.coffer.orders.holdCart({ ...cart, orderId: "holder" });
    }

    await assert.rejects(returnCard(), { reason: "ILLEGAL_STATE" });
    await assertRefunds(p, []);
  });
}

for (const status of ["succeeded", "pending"]) {
  test(`a refund that is undone only in Coffer is not made again: ${status}`, async () => {
    const p = await owing(`undone-${status}`);
    const { reservations } = dev.coffer;
    p.refundStatus = status;
    await p.payOut();

    await reservations.refundOrder({ orderId: p.id, refundId: p.refunds[0]!.id, undo: true });
    await p.payOut();
    await assertRefunds(p, [700], 700);
    assert.match([...p.reviews].join(), /cannot pay out: Stripe has given back 700 more/);

    await reservations.refundOrder({ orderId: p.id, refundId: "again", paymentId: p.intent.id, paymentAmountMinor: 700n });
    await p.takeBack(1, "return-2");
    await p.payOut();
    await assertRefunds(p, [700, 700]);
  });
}

test("a refund that has failed only in a statement is not made again", async () => {
  const p = await owing("misstated");
  await p.payOut();

  const common = `${new Date().toISOString()},usd,${p.intent.id},${p.refunds[0]!.id}`;
  const report = `created_utc,currency,payment_intent_id,source_id,reporting_category,gross\n${common},refund,-7.00\n${common},refund_failure,7.00\n`;
  const { stdout } = await dev.run(["statement", "import", "-", "--channel", "stripe", "--json"], report);
  assert.equal(JSON.parse(stdout).bookings, 2);

  await p.payOut();
  assert.equal(p.refunds.length, 1);
});
