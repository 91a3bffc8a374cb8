/** Outages, and orders that do not get what they asked for. The only faults are those that a test makes. */
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";

import { Coffer } from "@coffer-ledger/client";

import { Dev } from "../test/dev.js";
import { Link } from "../test/link.js";
import { Purchase } from "./purchase.fixture.js";

const link = new Link();
let dev: Dev;
let coffer: Coffer;
before(async () => {
  dev = await Dev.start({ faults: false });
  coffer = new Coffer({ baseUrl: await link.start(dev.baseUrl), token: dev.token, deadlineMs: 120_000, maxAttempts: 1, attemptTimeoutMs: 60_000 });
});
afterEach(() => link.restore());
after(async () => {
  link.stop();
  await dev.stop();
});

const start = (id: string) => Purchase.start(dev, coffer, id);
const mayFail = (work: Promise<void>) => work.catch((error) => assert.ok(link.down, error));

/** Runs a job again once the outage is over. */
function retried(job: () => Promise<void>): Promise<void> {
  return job().catch((error) => {
    assert.ok(link.down, error);
    link.restore();
    return job();
  });
}

/** Asserts that nothing is held, and that the benefits and Stripe together pay the price. */
async function assertPaid(p: Purchase, price: number): Promise<void> {
  const [coupon, card] = await p.balances();
  const bank = p.intent.amount_received - p.intent.latest_charge.amount_refunded;
  assert.equal(coupon.held + card.held, 0);
  assert.equal(coupon.spent + card.spent + bank, price);

  const failed = p.refunds.filter(({ status }) => status === "failed");
  assert.deepEqual([...p.reviews], failed.map(({ id }) => `${id} has not reached the customer`));
}

/** Each story starts with two socks in the cart, and returns the price of what the shopper keeps. */
const stories: Record<string, (p: Purchase) => Promise<number>> = {
  async refund(p) {
    await p.cart(3);
    p.payment("succeeded");
    await retried(() => p.deliver());
    await retried(() => p.takeBack(1));
    p.failRefund(p.refund(100));
    await retried(() => p.payOut());
    return 2000;
  },
  async capture(p) {
    p.authorize();
    await retried(() => p.deliver());
    await retried(() => p.takeBack(1));
    p.capture(p.intent.amount / 2);
    return 1000;
  },
  async void(p) {
    p.authorize();
    await mayFail(p.deliver());
    p.payment("canceled");
    await retried(() => p.deliver());
    await retried(() => p.cancelOrder());
    return 0;
  },
  async cancel(p) {
    p.payment("canceled");
    await retried(() => p.deliver());
    await retried(() => p.cancelOrder());
    return 0;
  },
  async minimum(p) {
    await p.cart(1, { gift: 880 });
    p.payment("succeeded");
    return 1000;
  },
  async covered(p) {
    const offer = await p.cart(1, { gift: 900 });
    if (offer.next === "pay") {
      p.payment("succeeded");
      return 1000;
    }

    await retried(() => p.checkout.placeWithoutPayment(p.intent.id, offer));
    return 1000;
  },
};

for (const [name, story] of Object.entries(stories)) {
  test(`Coffer is cut off at each call: ${name}`, async (t) => {
    const calls = await link.sweep(async (cut) => {
      const p = await start(`${name}-${cut}`);
      await p.cart(2);
      assert.equal(p.intent.amount, link.down ? 2000 : 1400);
      const price = await story(p);
      await mayFail(p.deliver());

      link.restore();
      await p.deliver();
      await assertPaid(p, price);
      assert.equal(p.decision?.action, price > 0 ? "ship" : "do-not-ship");
    });
    t.diagnostic(calls.join(" "));
    await dev.advance(48n);
    await dev.assertSound();
  });
}

test("a second outage interrupts the webhook of a sale at full price", async () => {
  for (const [i, method] of [/HoldCart/, /CommitOrder/].entries()) {
    const p = await start(`again-${i}`);
    const offer = await link.losing(/HoldCart/, () => p.cart(3));
    assert.equal(offer.revision, undefined);
    p.payment("succeeded");
    await assert.rejects(link.losing(method, () => p.deliver()));
    assert.equal(p.decisions.length, 0);

    await p.deliver();
    await assertPaid(p, 3000);
  }
});

test("a sale at full price gets no automatic discount afterwards", async () => {
  const { budgets } = dev.coffer;
  await budgets.createBudget({ budget: "MEMBERS", currency: "USD", discount: { percent: 20, automatic: true, requires: ["member"] } });
  await budgets.fundBudget({ budget: "MEMBERS", currency: "USD", amountMinor: 10_000n, idempotencyKey: "members" });

  const p = await start("automatic");
  const cart = { ...(await p.cartOf([{ lineId: "socks", quantity: 3, priceMinor: 3000 }])), tags: ["member"] };
  const offer = () => p.checkout.setCart(p.intent.id, cart);
  assert.equal((await offer()).dueMinor, 2400);
  assert.equal((await link.losing(/HoldCart/, offer)).dueMinor, 3000);

  p.payment("succeeded");
  await p.deliver();
  await assertPaid(p, 3000);
  assert.equal((await budgets.getBudget({ budget: "MEMBERS" })).budget?.balances?.availableMinor, 10_000n);
});

test("a cart that is refused in a flood gets no offer, and keeps its codes for the next try", async () => {
  const p = await start("busy");
  await p.cart(2);

  link.overloaded = /HoldCart/;
  await assert.rejects(p.cart(3), { reason: "OVERLOADED" });
  assert.equal(p.intent.amount, 1400);

  link.restore();
  await p.cart(3);
  assert.equal(p.intent.amount, 2100);

  p.payment("succeeded");
  await p.deliver();
  await assertPaid(p, 3000);
});

test("a flood fails the webhook of a paid order, so that Stripe repeats it", async () => {
  for (const [i, method] of [/HoldCart/, /CommitOrder/].entries()) {
    const p = await start(`paid-in-flood-${i}`);
    await link.losing(/HoldCart/, () => p.cart(3));
    p.payment("succeeded");

    link.overloaded = method;
    await assert.rejects(p.deliver(), { reason: "OVERLOADED" });
    assert.equal(p.decisions.length, 0);

    link.restore();
    await p.deliver();
    await assertPaid(p, 3000);
    assert.equal(p.decision?.action, "ship");
  }
});

test("the full price is paid while another tab holds the cart again", async () => {
  const p = await start("overtaken");
  link.cut();
  await p.cart(3);
  link.restore();

  p.meanwhile = () => p.payment("succeeded");
  await assert.rejects(p.cart(3), /unexpected_state/);
  await p.deliver();
  assert.equal(p.decision?.action, "ship");

  await dev.advance(1n);
  await assertPaid(p, 3000);
});

test("a view that is refused in a flood has the full price, and the shopper still gets the discount", async () => {
  const p = await start("busy-view");
  const cart = await p.cartOf([{ lineId: "socks", priceMinor: 3000 }], { coupon: 300 });

  link.overloaded = /PriceCart/;
  const price = await p.checkout.priceCart(cart);
  assert.equal(price.dueMinor, 3000);
  assert.equal(price.unanswered, true);

  const offer = await p.checkout.setCart(p.intent.id, cart, price);
  assert.equal(offer.dueMinor, 2700);
  assert.equal(offer.next, "confirm");
  link.restore();
});

test("the full price has the tax that Coffer adds later", async () => {
  const p = await start("taxed");
  const lines = [{ lineId: "hat", priceMinor: 3000, taxPercent: 4.35 }, { lineId: "socks", priceMinor: 1000, taxPercent: 8.875 }];
  link.cut();
  await p.checkout.setCart(p.intent.id, await p.cartOf(lines, { coupon: 100 }));
  assert.equal(p.intent.amount, 4220);

  link.restore();
  p.payment("succeeded");
  await p.deliver();
  assert.equal(p.decision?.action, "ship");
  assert.deepEqual(p.carts.get(p.decision.revision), lines);
});

test("the full price is paid for an order that another page has paid", async () => {
  const p = await start("paid-meanwhile");
  await p.cart(3);
  p.payment("succeeded");
  await p.deliver();

  p.newIntent();
  await link.losing(/HoldCart/, () => p.cart(3));
  p.payment("succeeded");
  await p.expect({ spent: 3 });
  assert.equal(p.decision?.note, "OVERPAID by 3000");
});

test("the webhooks of a full price that was charged back leave the next cart alone", async () => {
  const p = await start("charged-back");
  await link.losing(/HoldCart/, () => p.cart(3));
  p.payment("succeeded");
  p.dispute("lost");
  await p.deliver();

  p.newIntent();
  await p.cart(2);
  await p.expect({ held: 2 });
});

test("only the stored hold has a gift card's code", async () => {
  const p = await start("secret");
  const { code } = await p.card(600);
  const holds: string[] = [];
  p.onHold = (json) => holds.push(json);

  const shown = JSON.stringify([await p.cart(3), p.intent, [...p.carts]]);
  assert.equal(shown.includes(code), false);
  assert.deepEqual(holds.map((json) => json.includes(code)), [true]);
});

test("what a gift card has lost since its check is due", async () => {
  const p = await start("drained");
  await p.spendCardElsewhere(600, 500);
  await p.cart(3);
  assert.equal(p.intent.amount, 2600);
});

test("rejected benefits are left out, with their reasons", async () => {
  const p = await start("rejected");
  await p.spendCardElsewhere(600);
  const offer = await p.cart(3);
  assert.deepEqual(offer.refused.map(({ codeIndex }) => codeIndex), [0]);
  assert.equal(p.intent.amount, 2700);

  const large = await p.cart(101, { gift: 0 });
  assert.equal(large.refused[0]?.reason, "REFUSAL_REASON_UNAVAILABLE");
  assert.equal(p.intent.amount, 101_000);
});

for (const { coupon, gift, due, held, next } of [
  { coupon: 100, gift: 850, due: 50, held: 850, next: "pay" },
  { coupon: 100, gift: 899, due: 50, held: 850, next: "pay" },
  { coupon: 950, gift: 20, due: 50, held: 0, next: "pay" },
  { coupon: 970, gift: 10, due: 30, held: 0, next: "below-minimum" },
  { coupon: 100, gift: 5000, due: 0, held: 900, next: "place-without-payment" },
  { coupon: 1000, gift: 200, due: 0, held: 0, next: "place-without-payment" },
]) {
  test(`a coupon of ${coupon} and a card of ${gift} leave ${due} of 1000`, async () => {
    const p = await start(`small-${coupon}-${gift}`);
    const offer = await p.cart(1, { coupon, gift });
    assert.equal(offer.dueMinor, due);
    assert.equal(offer.next, next);
    assert.equal((await p.balances())[1].held, held);
  });
}

test("an order is not placed without a payment if anything is due, or its card is spent", async () => {
  const p = await start("uncovered");
  assert.equal((await p.cart(1, { coupon: 1001 })).refused[0]?.reason, "REFUSAL_REASON_NOT_APPLICABLE");
  await assert.rejects(p.checkout.placeWithoutPayment(p.intent.id, await p.cart(1)), /700 left to pay/);

  const offer = await p.cart(1, { gift: 900 });
  await dev.advance(1n);
  await p.spendCardElsewhere(900);
  await p.checkout.placeWithoutPayment(p.intent.id, offer);
  assert.deepEqual(p.decisions.map(({ action }) => action), ["do-not-ship"]);
  assert.deepEqual((await p.balances())[0], { held: 0, spent: 0 });
});

test("a payment in progress keeps its cart", async () => {
  const p = await start("processing");
  await p.cart(3);
  p.payment("processing");
  await assert.rejects(p.cart(1), /the cart cannot change/);
  await p.expect({ held: 3 });
});

test("a cancellation overtakes the webhook of its authorization", async () => {
  const p = await start("overlap");
  await p.cart(3);
  p.authorize();
  p.meanwhile = async () => {
    p.payment("canceled");
    await p.cancelOrder();
    await p.deliver();
  };
  await p.deliver();
  await assertPaid(p, 0);
  assert.equal(p.decision?.action, "do-not-ship");
});

test("an order that is paid twice ships after one refund", async () => {
  const p = await start("twice");
  await p.cart(3);
  p.payment("succeeded");
  p.newIntent();
  await p.cart(3);
  await p.deliver();

  p.payment("succeeded");
  await p.expect({ spent: 3 });
  assert.match(p.decision!.note, /OVERPAID by 2100/);

  p.refund(2100);
  await p.expect({ spent: 3 });
  assert.equal(p.decision?.action, "ship");
});

const stops: [string, RegExp, (p: Purchase) => Promise<void>][] = [
  ["short", /UNDERPAID by 600/, async (p) => {
    p.payment("succeeded");
    await dev.advance(1n);
    await p.spendCardElsewhere(600);
  }],
  ["unexplained", /UNDERPAID by 700/, async (p) => p.capture(1400)],
  ["lowered", /UNDERPAID by 2000/, async (p) => {
    p.intent.amount = 100;
    p.payment("succeeded");
  }],
  ["euros", /REVIEW/, async (p) => {
    p.intent.currency = "eur";
    p.payment("succeeded");
  }],
  ["refunding", /UNDERPAID by 2100/, async (p) => {
    p.payment("succeeded");
    p.refund(2100, { status: "pending" });
  }],
  ["archived", /GONE/, async (p) => {
    link.gone = /CommitOrder/;
    p.payment("succeeded");
  }],
];

for (const [name, note, story] of stops) {
  test(`a payment does not ship: ${name}`, async () => {
    const p = await start(name);
    await p.cart(3);
    await story(p);
    await p.deliver();
    assert.equal(p.decision?.action, "do-not-ship");
    assert.match(p.decision.note, note);
  });
}

test("a refund that Coffer cannot book is acknowledged and reviewed", async () => {
  const p = await start("review");
  await p.cart(3);
  p.payment("succeeded");
  await p.deliver();

  link.gone = /RefundOrder/;
  p.refund(700, { id: "re_1" });
  await p.deliver();
  assert.deepEqual([...p.reviews], ["re_1: GONE"]);
});

test("a wrong token fails the webhook, so that Stripe repeats it", async () => {
  const p = await Purchase.start(dev, new Coffer({ baseUrl: dev.baseUrl, token: "expired" }), "token");
  p.intent.metadata = { coffer_order: p.id, coffer_revision: "1" };
  p.payment("succeeded");
  await assert.rejects(p.deliver(), { reason: "UNAUTHENTICATED" });
});

test("a revoked token sells at the full price, and tells the staff", async () => {
  const p = await start("revoked");
  link.revoked = /./;
  await p.cart(3);
  assert.equal(p.intent.amount, 3000);
  assert.equal(p.reviews.size, 1);

  link.restore();
  p.payment("succeeded");
  await p.expect({});
  assert.equal(p.decision?.action, "ship");
});

test("the intent still pays after a rejected order without a payment", async () => {
  const p = await start("reopened");
  const offer = await p.cart(1, { gift: 900 });
  await dev.coffer.reservations.releaseOrder({ orderId: p.id });
  await p.spendCardElsewhere(900);
  await p.checkout.placeWithoutPayment(p.intent.id, offer);

  await p.cart(1, { gift: 900 });
  p.payment("succeeded");
  await p.deliver();
  assert.equal(p.intent.amount, 900);
  assert.equal(p.decision?.action, "ship");
});

test("an open page pays while the order is placed without a payment", async () => {
  const p = await start("raced");
  await p.cart(1);
  const offer = await p.cart(1, { gift: 900 });
  p.meanwhile = () => p.payment("succeeded");
  await assert.rejects(p.checkout.placeWithoutPayment(p.intent.id, offer), /unexpected_state/);

  await p.checkout.placeWithoutPayment(p.intent.id, offer);
  await p.deliver();
  assert.equal(p.decision?.note, "OVERPAID by 700");
});

test("refunds that add up to the payment leave the order short of the goods that are kept", async () => {
  const p = await start("parts");
  await p.cart(3);
  p.payment("succeeded");
  p.refund(1400);
  await p.deliver();

  await p.takeBack(1);
  p.refund(700);
  await p.expect({ spent: 2 });
  assert.equal(p.decision?.note, "UNDERPAID by 1400");
});

const caseType = (case_type: string) => ({ payment_method_details: { card: { case_type } } });
const disputes: [status: string, fields: object, note: string][] = [
  ["won", {}, ""],
  ["warning_closed", {}, ""],
  ["under_review", {}, "du_1 is not decided yet"],
  ["lost", {}, "UNDERPAID by 2400"], // with the discount, which has returned
  ["lost", { amount: 2097 }, "UNDERPAID by 2400"],
  ["lost", { amount: 2103 }, "UNDERPAID by 2400"],
  ["lost", { amount: 700 }, "UNDERPAID by 700"],
  ["prevented", caseType("block"), ""],
  ["prevented", caseType("resolution"), "UNDERPAID by 2400"],
  ["prevented", { balance_transactions: [{ amount: -2100 }] }, "UNDERPAID by 2400"],
];

for (const [i, [status, fields, note]] of disputes.entries()) {
  test(`a dispute with the status ${status} and ${JSON.stringify(fields)}`, async () => {
    const p = await start(`dispute-${i}`);
    await p.cart(3);
    p.payment("succeeded");
    p.disputeWith(fields, status);
    await p.deliver();
    assert.equal(p.decision?.note, note);
    assert.equal(p.decision.action, note ? "do-not-ship" : "ship");
  });
}

const hat = [{ lineId: "hat", priceMinor: 1000 }];

test("a coupon pays only its discount", async () => {
  const p = await start("coupon");
  await dev.coffer.coupons.createCode({ budget: p.id, code: "SAVE10", terms: { payload: '{"percent":10}' } });
  const offer = await p.checkout.setCart(p.intent.id, { ...(await p.cartOf(hat)), codes: ["SAVE10"] });
  assert.equal(offer.dueMinor, 900);
});

for (const [i, code] of ["x".repeat(200), "é".repeat(100), "x".repeat(128), "", " ", "a\0b"].entries()) {
  test(`text that cannot be a code is refused: ${i}`, async () => {
    const p = await start(`typed-${i}`);
    const offer = await p.checkout.setCart(p.intent.id, { ...(await p.cartOf(hat, { coupon: 200 })), codes: [code] });
    assert.deepEqual(offer.refused.map(({ reason }) => reason), ["REFUSAL_REASON_INVALID"]);
    assert.equal(offer.dueMinor, 800);
  });
}
