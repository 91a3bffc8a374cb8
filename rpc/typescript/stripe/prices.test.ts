/** Views of a cart, and holds whose price differs from the one that was shown. */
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

const coat = [{ lineId: "coat", priceMinor: 10_000 }];
const nothing = { held: 0, spent: 0 };

function start(id: string): Promise<Purchase> {
  return Purchase.start(dev, new Coffer({ baseUrl: dev.baseUrl, token: dev.token, deadlineMs: 120_000 }), id);
}

/** Lets another shopper hold the whole campaign of 100.00. */
async function sellOut({ id }: Purchase): Promise<void> {
  await dev.coffer.orders.holdCart({ orderId: `rival-${id}`, currency: "USD", lines: coat, discounts: [{ campaign: id, amountMinor: 10_000 }] });
}

test("a view holds nothing, and its price can be paid", async () => {
  const p = await start("viewed");
  const cart = await p.cartOf(coat, { coupon: 1000, gift: 2000 });

  const price = await p.checkout.priceCart(cart);
  assert.equal(price.dueMinor, 7000);
  assert.equal(price.unanswered, false);
  assert.deepEqual(await p.balances(), [nothing, nothing]);

  const offer = await p.checkout.setCart(p.intent.id, cart, price);
  assert.equal(offer.next, "pay");
  assert.equal(p.intent.amount, 7000);
});

test("a product page needs no order", async () => {
  const p = await start("product");
  const { orderId, ...product } = await p.cartOf(coat, { coupon: 1000 });
  assert.equal((await p.checkout.priceCart(product)).dueMinor, 9000);
});

test("a higher price reaches Stripe only once the shopper has confirmed it", async () => {
  const p = await start("sold-out");
  const cart = await p.cartOf(coat, { coupon: 1000 });
  const price = await p.checkout.priceCart(cart);
  await sellOut(p);

  const offer = await p.checkout.setCart(p.intent.id, cart, price);
  assert.equal(offer.next, "confirm");
  assert.equal(offer.dueMinor, 10_000);
  assert.equal(p.intent.amount, 0);

  const opened = await p.checkout.openSession(undefined, cart, {}, price);
  assert.equal(opened.next, "confirm");
  assert.equal(p.sessions.size, 0);

  const confirmed = await p.checkout.setCart(p.intent.id, cart, offer);
  assert.equal(confirmed.next, "pay");
  assert.equal(p.intent.amount, 10_000);
});

test("a gift card does not replace a lost discount unasked", async () => {
  const p = await start("covered");
  const cart = await p.cartOf(coat, { coupon: 1000, gift: 10_000 });
  const price = await p.checkout.priceCart(cart);
  assert.equal(price.dueMinor, 0);
  await sellOut(p);

  const offer = await p.checkout.setCart(p.intent.id, cart, price);
  assert.equal(offer.dueMinor, 0);
  assert.equal(offer.next, "confirm");
});

for (const currency of ["ISK", "UGX", "MGA", "KWD"]) {
  test(`a cart in ${currency} is refused before it reaches Stripe`, async () => {
    const p = await start(`in-${currency}`);
    const cart = { ...(await p.cartOf(coat)), currency };
    const refusal = new RegExp(`cannot charge ${currency}`);

    await assert.rejects(p.checkout.priceCart(cart), refusal);
    await assert.rejects(p.checkout.setCart(p.intent.id, cart), refusal);
    await assert.rejects(p.checkout.openSession(undefined, cart, {}), refusal);
    await assert.rejects(p.checkout.setBill(p.intent.id, { orderId: p.id, currency, revision: 1, dueMinor: 10_000 }), refusal);
    assert.equal(p.intent.amount, 0);
    assert.equal(p.sessions.size, 0);
  });
}

test("a cart in yen is charged as it is", async () => {
  const p = await start("in-JPY");
  await p.checkout.setCart(p.intent.id, { ...(await p.cartOf(coat)), currency: "JPY" });
  assert.equal(p.intent.amount, 10_000);
});
