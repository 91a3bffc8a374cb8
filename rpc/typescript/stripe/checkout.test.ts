import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { Coffer } from "@coffer-ledger/client";
import Stripe from "stripe";

import { Dev } from "../test/dev.js";
import { Purchase } from "./purchase.fixture.js";

const ordersPerTest = 8;

let dev: Dev;
let coffer: Coffer;
before(async () => {
  dev = await Dev.start();
  // Enough attempts that the faults never add up to an outage.
  coffer = new Coffer({ baseUrl: dev.baseUrl, token: dev.token, deadlineMs: 120_000, maxAttempts: 30 });
});
after(() => dev.stop());

/** Runs a story on several orders with three socks in the cart. Each gets its webhooks in another order. */
function each(name: string, story: (purchase: Purchase) => Promise<void>): Promise<Purchase[]> {
  const run = async (id: string) => {
    const purchase = await Purchase.start(dev, coffer, id);
    await purchase.cart(3);
    await story(purchase);
    return purchase;
  };
  return Promise.all(Array.from({ length: ordersPerTest }, (_, i) => run(`${name}-${i}`)));
}

/** Asserts that the order is underpaid with one case, and that it ships once a person accepts that. */
async function acceptShortfall(p: Purchase, amount: bigint): Promise<void> {
  assert.equal(p.decision?.note, `UNDERPAID by ${amount}`);
  await dev.acceptDifference(p.id, amount);
  await p.checkout.settle(p.intent.id);
  assert.equal(p.decision?.action, "ship");
}

/** Pays, returns a sock, and has the handler refund it. */
async function payAndReturnOne(p: Purchase): Promise<void> {
  p.payment("succeeded");
  await p.deliver();
  await p.takeBack(1);
  await p.payOut();
}

const stories: Record<string, (p: Purchase) => Promise<void>> = {
  async "a decline keeps the holds for the retry"(p) {
    p.payment("payment_failed", "requires_payment_method");
    await p.expect({ held: 3 });
    p.payment("succeeded");
    await p.expect({ spent: 3 });
  },
  async "the amount changes after a decline"(p) {
    p.payment("payment_failed", "requires_payment_method");
    await p.cart(5);
    assert.equal(p.intent.amount, 3500);
    p.payment("succeeded");
    await p.expect({ spent: 5 });
  },
  async "the cart shrinks in another tab after the payment"(p) {
    p.meanwhile = () => p.payment("succeeded");
    await assert.rejects(p.cart(1), /unexpected_state/);
    await p.expect({ spent: 3 });
  },
  async "a cancelled intent keeps the holds for another page with the same revision"(p) {
    const first = p.intent;
    p.payment("canceled");
    p.newIntent();
    await p.cart(3);
    assert.deepEqual(p.intent.metadata, first.metadata);
    await p.expect({ held: 3 });
    p.payment("succeeded");
    await p.expect({ spent: 3 });
  },
  async "a cancelled order frees its cart, but not the next one"(p) {
    p.payment("canceled");
    await p.cancelOrder();
    await p.expect({});
    p.newIntent();
    await p.cart(2);
    await p.expect({ held: 2 });
    p.payment("succeeded");
    await p.expect({ spent: 2 });
  },
  async "a second intent is cancelled because the first has paid"(p) {
    p.payment("succeeded");
    p.newIntent();
    await p.cart(3);
    p.payment("canceled");
    await p.expect({ spent: 3 });
  },
  async "a failed refund is owed again, and the benefits keep their shares"(p) {
    await payAndReturnOne(p);
    p.failRefund();
    await p.expect({ spent: 2 });
    assert.equal(await p.owed(), 700);

    await p.payOut();
    await p.expect({ spent: 2 });
    assert.equal(await p.owed(), 0);
    assert.equal(p.bank.refunded, 700);
  },
  async "goodwill returns no benefit, and the order still ships"(p) {
    p.payment("succeeded");
    await p.deliver();
    await coffer.reservations.refundOrder({ orderId: p.id, refundId: "sorry", goodwillMinor: 500n });
    await p.payOut();
    await p.expect({ spent: 3 });
    assert.equal(p.bank.refunded, 500);
    assert.equal(p.decision?.action, "ship");
  },
  async "a refund without a return leaves the order short"(p) {
    p.payment("succeeded");
    p.refund(500);
    await p.expect({ spent: 3 });
    await acceptShortfall(p, 500n);
  },
  async "a full refund moves no benefit until its return is entered"(p) {
    p.payment("succeeded");
    p.failRefund(p.refund(2100));
    p.refund(2100);
    await p.expect({ spent: 3 });
    assert.equal(p.decision?.note, "UNDERPAID by 2100");

    await p.takeBack(3);
    await p.expect({});
    assert.equal(p.decision?.note, "REFUNDED");
  },
  async "an authorization spends, and its partial capture pays for a return"(p) {
    p.authorize();
    await p.expect({ spent: 3 });
    assert.equal(p.decision?.action, "capture");

    await p.takeBack(1);
    p.capture(1400);
    await p.expect({ spent: 2 });
    assert.equal(await p.owed(), 0);
    assert.equal(p.decision?.action, "ship");
  },
  async "the return of everything refunds only what was captured"(p) {
    p.capture(1400);
    await p.deliver();
    await p.takeBack(3);
    await p.payOut();
    await p.expect({});
    assert.equal(p.bank.refunded, 1400);
  },
  async "a cancelled authorization returns everything, and the order is paid anew"(p) {
    p.authorize();
    await p.deliver();
    p.payment("canceled");
    await p.expect({});
    p.newIntent();
    await p.cart(2);
    assert.equal(p.intent.amount, 1400);
    p.payment("succeeded");
    await p.expect({ spent: 2 });
    assert.equal(p.decision?.action, "ship");
  },
  async "a won dispute returns nothing"(p) {
    p.payment("succeeded");
    p.dispute("won");
    await p.expect({ spent: 3 });
  },
  async "a lost dispute returns the discount, but not the gift card"(p) {
    await payAndReturnOne(p);
    p.dispute("lost");
    await p.expect({ spent: 0, gift: 2 });
    await acceptShortfall(p, 1600n);
  },
  async "a dispute is won on appeal, after a refund"(p) {
    await payAndReturnOne(p);
    p.dispute("lost");
    await p.deliver();
    p.dispute("won");
    await p.expect({ spent: 2 });
  },
  async "payments that are not for Coffer's orders are ignored"(p) {
    p.newIntent();
    p.payment("succeeded");
    p.refund(700);
    await p.expect({ held: 3 });
  },
};

test("webhooks, repeated and in random order", { concurrency: true }, async (t) => {
  const runs = Object.entries(stories).map(([name, story], i) =>
    t.test(name, async () => void (await each(`story${i}`, story))),
  );
  await Promise.all(runs);
  await dev.assertSound();
});

test("an abandoned page frees its holds, and can still be cancelled or paid", async () => {
  const purchases = await each("abandoned", (p) => p.expect({ held: 3 }));
  await dev.advance(24n * 30n); // also past the deadline of anything that the stories left waiting
  const comeBack = async (p: Purchase, i: number) => {
    await p.expect({});
    p.payment(i % 2 ? "canceled" : "succeeded");
    await p.expect({ spent: i % 2 ? 0 : 3 });
  };
  await Promise.all(purchases.map(comeBack));
  await dev.assertSound();
});

test("a wrong signature is rejected", async () => {
  const { checkout } = await Purchase.start(dev, coffer, "signature");
  const signature = Stripe.webhooks.generateTestHeaderString({ payload: "{}", secret: "whsec_other" });
  await assert.rejects(checkout.webhook("{}", signature), Stripe.errors.StripeSignatureVerificationError);
});
