import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";

import { OrderService, RequestContextService } from "@vendure/core";

import { Checkout } from "../src/checkout.js";
import { Shop, type Shopper, shoes, socks } from "./shop.js";

// The compiled test runs one folder deeper.
const { Dev }: typeof import("../../typescript/dist/test/dev.js") = require("../../../typescript/dist/test/dev.js");
const { Link }: typeof import("../../typescript/dist/test/link.js") = require("../../../typescript/dist/test/link.js");

const link = new Link();
let shop: Shop;
before(async () => {
  shop = new Shop(await Dev.start());
  // A delayed response counts as lost, which keeps the tests short.
  await shop.start(await link.start(shop.dev.baseUrl), { attemptTimeoutMs: 300, maxAttempts: 30, wait: async () => {} });
});
afterEach(async () => {
  assert.equal(await shop.jobs.run(), 0, "jobs remain");
  await shop.dev.assertSound();
});
after(async () => {
  await shop.app?.close();
  link.stop();
  await shop.dev.stop();
});

/** Returns an order that holds a new 10% code and a gift card of 20.00, and waits for the rest of its payment. */
async function paying(name: string, { pairsOfSocks = 0, funds = 10_000n } = {}): Promise<Shopper> {
  await Promise.all([shop.campaign(name, { funds }), shop.giftCard(`GIFT-CARD-${name}`, 2000n)]);
  const shopper = await shop.shopper();
  if (pairsOfSocks > 0) {
    await shopper.add(socks, pairsOfSocks);
  }
  await shopper.apply(name);
  await shopper.go("ArrangingPayment");
  await shopper.payByGiftCard(`GIFT-CARD-${name}`);
  return shopper;
}

test("the cart and its codes change", async () => {
  const ann = await paying("CART");
  assert.deepEqual(await ann.ledger(), { held: 2600, discount: 0, gift: 0 });
  await assert.rejects(ann.remove("CART"), /ORDER_MODIFICATION_ERROR/);
  await ann.go("AddingItems");
  assert.deepEqual(await ann.ledger(), { held: 0, discount: 0, gift: 0 });

  await shop.campaign("POST", { action: 'code: "free_shipping", arguments: []' });
  assert.deepEqual(await ann.remove("CART"), { cofferCodes: [], totalWithTax: 6500 });
  await ann.apply("POST");
  await ann.apply("CART");
  assert.deepEqual(await ann.apply("ca-rt"), { cofferCodes: ["POST", "ca-rt"], totalWithTax: 5400 });
  await ann.add(shoes, 1);
  await ann.go("ArrangingPayment");
  await ann.payByGiftCard("GIFT-CARD-CART");
  await ann.payByBank();
  await ann.expect("PaymentSettled", { discount: 1700, gift: 2000, bank: 8800 });
  assert.deepEqual(await shop.dev.balance("POST"), { held: 0, spent: 500 });
});

test("two gift cards pay for all, and the second keeps its rest", async () => {
  const ann = await paying("SPLIT");
  await shop.giftCard("GIFT-CARD-LARGE", 10_000n);
  await assert.rejects(ann.payByGiftCard("gift card split"), /ALREADY_APPLIED/);
  await ann.payByGiftCard("GIFT-CARD-LARGE");
  await ann.expect("PaymentSettled", { discount: 600, gift: 5900 });
  assert.deepEqual(await shop.dev.balance("GIFT-CARD-LARGE"), { held: 0, spent: 3900 });
});

test("the bank declines, then authorizes and settles", async () => {
  const ann = await paying("DECLINE");
  await assert.rejects(ann.payByBank("Declined"), /Declined/);
  assert.deepEqual(await ann.ledger(), { held: 2600, discount: 0, gift: 0 });
  await ann.payByBank("Authorized");
  assert.deepEqual(await ann.ledger(), { held: 0, discount: 600, gift: 2000 });
  const { id } = (await ann.view()).payments.find((payment) => payment.state === "Authorized")!;
  await shop.mutate(`settlePayment(id: "${id}") { __typename }`);
  await ann.expect("PaymentSettled", { discount: 600, gift: 2000, bank: 3900 });
});

test("cancellation frees the code and the gift card, before and after the payment", async () => {
  const ann = await paying("CANCEL");
  await ann.cancel();
  assert.deepEqual(await ann.ledger(), { held: 0, discount: 0, gift: 0 });
  assert.deepEqual(
    (await ann.view()).payments.map((payment) => payment.state),
    ["Cancelled"],
  );
  assert.equal(await ann.refund("gift", "amount: 2000"), "Failed");

  const bob = await shop.shopper();
  await bob.apply("CANCEL");
  await bob.go("ArrangingPayment");
  await bob.payByGiftCard("GIFT-CARD-CANCEL");
  await bob.payByBank();
  await bob.cancel();
  assert.deepEqual(await bob.ledger(), { held: 0, discount: 0, gift: 2000 });
  await bob.refund("bank", "amount: 3900");
  await shop.mutate(`cancelPayment(id: "${await bob.payment("gift")}") { __typename }`);
  await bob.expect("Cancelled", {});
  await ann.apply("CANCEL");
});

test("a paid order grows as far as its budget allows, and shrinks", async () => {
  const ann = await paying("MODIFY", { funds: 1500n });
  await ann.payByBank();
  await ann.move("Modifying");
  await ann.modify(`adjustOrderLines: ${await ann.line(0, 0)}`, true);
  await assert.rejects(ann.modify(`adjustOrderLines: ${await ann.line(0, 3)}`), /INSUFFICIENT_BUDGET/);
  await ann.expect("Modifying", { discount: 600, gift: 2000, bank: 3900 });

  await ann.modify(`adjustOrderLines: ${await ann.line(0, 2)}`);
  assert.deepEqual(await ann.ledger(), { held: 600, discount: 600, gift: 2000 });
  await ann.move("ArrangingAdditionalPayment");
  await ann.payManually();
  await ann.move("PaymentSettled");
  await ann.expect("PaymentSettled", { discount: 1200, gift: 2000, bank: 9300 });

  await ann.move("Modifying");
  await ann.modify(`adjustOrderLines: ${await ann.line(0, 1)}, refunds: [
    { paymentId: "${await ann.payment("gift")}", amount: 1500 },
    { paymentId: "${await ann.payment("bank")}", amount: 3900 }]`);
  await ann.move("PaymentSettled");
  await ann.expect("PaymentSettled", { discount: 600, gift: 500, bank: 5400 });

  await ann.move("Modifying");
  await ann.modify(`adjustOrderLines: ${await ann.line(0, 2)}`);
  await ann.move("ArrangingAdditionalPayment");
  await ann.cancel();
  assert.deepEqual(await ann.ledger(), { held: 0, discount: 0, gift: 500 });
});

test("lines are refunded, with Vendure's rounding", async () => {
  const ann = await paying("LINES", { pairsOfSocks: 3 });
  await ann.payByBank();
  await ann.expect("PaymentSettled", { discount: 720, gift: 2000, bank: 4979 });

  const oneSock = `lines: ${await ann.line(1, 1)}`;
  await ann.cancel(oneSock);
  await ann.refund("gift", oneSock);
  await ann.expect("PaymentSettled", { discount: 680, gift: 1640, bank: 4979 });

  const theShoes = `lines: ${await ann.line(0, 1)}`;
  await ann.refund("bank", theShoes); // more than the bank paid, so the gift card gets the rest
  await ann.cancel(theShoes);
  await ann.expect("PaymentSettled", { discount: 80, gift: 1219 });
});

test("two shoppers race for one code", async () => {
  await shop.campaign("RACE");
  const both = [await shop.shopper(), await shop.shopper()];
  for (const shopper of both) {
    await shopper.apply("RACE");
  }
  const results = await Promise.all(
    both.map((s) =>
      s.go("ArrangingPayment").then(
        () => "won",
        (error) => error.message,
      ),
    ),
  );
  assert.deepEqual([...results].sort(), ["CODE_REFUSED", "won"]);
  const [winner, loser] = results[0] === "won" ? both : both.reverse();
  await loser!.go("ArrangingPayment");
  await loser!.payByBank();
  await winner!.payByBank();
  await winner!.expect("PaymentSettled", { discount: 600, bank: 5900 });
  await loser!.expect("PaymentSettled", { bank: 6500 });
});

test("expired holds are taken again, or fall due if another order has spent them", async () => {
  const slow = await paying("SLOW");
  const ann = await paying("TWICE");
  await shop.dev.advance(1n);
  await slow.payByBank();
  await slow.expect("PaymentSettled", { discount: 600, gift: 2000, bank: 3900 });

  const bob = await shop.shopper();
  await bob.apply("TWICE");
  await bob.go("ArrangingPayment");
  await bob.payByGiftCard("GIFT-CARD-TWICE");
  await bob.payByBank();
  assert.equal((await ann.payByBank()).state, "ArrangingPayment");
  await ann.payByBank();
  await ann.expect("PaymentSettled", { bank: 6500 });
  await bob.expect("PaymentSettled", { discount: 600, gift: 2000, bank: 3900 });
});

test("a commit and a refund whose outcome stays unknown take effect once", async () => {
  const ann = await paying("OUTAGE");
  assert.equal((await link.losing(/CommitOrder/, () => ann.payByBank())).state, "ArrangingPayment");
  await ann.move("PaymentSettled");
  await ann.expect("PaymentSettled", { discount: 600, gift: 2000, bank: 3900 });
  assert.equal(await link.losing(/RefundOrder/, () => ann.refund("gift", "amount: 500")), "Settled");
  assert.equal(await shop.jobs.run(), 0);
  assert.deepEqual(await ann.ledger(), { held: 0, discount: 600, gift: 1500 });
});

test("the shopper returns to the cart after a commit that Vendure never heard of", async () => {
  const ann = await paying("RETURN");
  await link.losing(/CommitOrder/, () => ann.payByBank());
  await ann.go("AddingItems");
  assert.deepEqual(await ann.ledger(), { held: 0, discount: 0, gift: 0 });
  await ann.go("ArrangingPayment");
  await ann.payByGiftCard("GIFT-CARD-RETURN");
  await ann.expect("PaymentSettled", { discount: 600, gift: 2000, bank: 3900 });
});

// sql.js has one connection, so this test plays the request that was overtaken.
test("a transition that another request has overtaken moves no money", async () => {
  const ann = await paying("STALE");
  const ctx = await shop.app.get(RequestContextService).create({ apiType: "admin" });
  const stale = await shop.app.get(OrderService).findOneByCode(ctx, (await ann.view()).code, ["payments"]);
  await shop.mutate(`cancelPayment(id: "${await ann.payment("gift")}") { __typename }`);
  assert.equal(await shop.app.get(Checkout).transition(ctx, stale!, "PaymentSettled"), "ORDER_CHANGED");
  assert.deepEqual(await ann.ledger(), { held: 600, discount: 0, gift: 0 });
  await ann.payByBank();
  assert.equal(await shop.app.get(Checkout).transition(ctx, stale!, "AddingItems"), "ORDER_CHANGED");
  await ann.expect("PaymentSettled", { discount: 600, bank: 5900 });
});

test("an order without codes does not need Coffer", async () => {
  await link.losing(/./, async () => {
    const ann = await shop.shopper();
    await assert.rejects(ann.apply("ANYTHING"), /UNAVAILABLE/);
    await ann.go("ArrangingPayment");
    assert.equal((await ann.payByBank()).state, "PaymentSettled");
  });
});

test("yen have two decimals in Vendure and none in Coffer", async () => {
  await Promise.all([shop.campaign("TOKYO", { currency: "JPY" }), shop.giftCard("GIFT-CARD-TOKYO", 2000n, "JPY")]);
  await assert.rejects((await shop.shopper()).apply("TOKYO"), /CURRENCY_MISMATCH/);
  const ann = await shop.shopper("JPY");
  await ann.apply("TOKYO");
  await ann.go("ArrangingPayment");
  await ann.payByGiftCard("GIFT-CARD-TOKYO");
  await ann.payByBank();
  assert.deepEqual(
    (await ann.view()).payments.map((payment) => payment.amount).sort(),
    [200_000, 340_500],
  );
  assert.deepEqual(await ann.ledger(), { held: 0, discount: 600, gift: 2000 });
});

test("wrong codes are refused by name", async () => {
  await Promise.all([shop.dev.budget("UNLISTED", 100n), shop.giftCard("GIFT-CARD-WRONG", 100n)]);
  await shop.dev.coffer.coupons.createCode({ budget: "UNLISTED", code: "UNLISTED" });
  const ann = await shop.shopper();
  await assert.rejects(ann.apply("NO-SUCH-CODE"), /CODE_REFUSED/);
  await assert.rejects(ann.apply("UNLISTED"), /NO_PROMOTION/);
  await assert.rejects(ann.apply("GIFT-CARD-WRONG"), /NOT_A_COUPON/);
  await ann.go("ArrangingPayment");
  await assert.rejects(ann.payByGiftCard("UNLISTED"), /NOT_A_GIFT_CARD/);
  await assert.rejects(ann.payByGiftCard(""), /INVALID/);
});

test("a careless shopper reloads every page", async () => {
  const ann = await paying("RELOAD");
  await assert.rejects(ann.go("ArrangingPayment"), /Cannot transition/);
  await assert.rejects(ann.payByGiftCard("GIFT-CARD-RELOAD"), /ALREADY_APPLIED/);
  await ann.payByBank();
  await assert.rejects(ann.payByBank(), /NO_ACTIVE_ORDER/);
  await ann.expect("PaymentSettled", { discount: 600, gift: 2000, bank: 3900 });
});

test("a careless shopper adds to the cart in one tab, and pays the old amount in another", async () => {
  const ann = await paying("TABS");
  await ann.go("AddingItems");
  await ann.add(shoes, 1);
  await ann.go("ArrangingPayment");
  assert.equal((await ann.payByBank("Settled", 3900)).state, "ArrangingPayment");
  await ann.payByBank();
  await ann.expect("PaymentSettled", { discount: 1200, bank: 11_300 });
});

test("a careless shopper types the coupon as a gift card", async () => {
  const ann = await paying("FIELD");
  await shop.campaign("OTHER");
  await assert.rejects(ann.payByGiftCard("OTHER"), /NOT_A_GIFT_CARD/);
  await ann.payByBank();
  await ann.expect("PaymentSettled", { discount: 600, gift: 2000, bank: 3900 });
  assert.deepEqual(await shop.dev.balance("OTHER"), { held: 0, spent: 0 });
});

test("a careless shopper pauses, and then pays a page from before the gift card", async () => {
  const ann = await paying("PAUSE");
  await shop.dev.advance(24n);
  assert.equal((await ann.payByBank("Settled", 5900)).state, "ArrangingPayment");

  // Vendure refunds only placed orders.
  await shop.dev.acceptDifference((await ann.view()).code, 2000n);
  await ann.move("PaymentSettled");
  await ann.refund("bank", "amount: 2000");
  await ann.expect("PaymentSettled", { discount: 600, gift: 2000, bank: 3900 });
});

test("a careless shopper pays twice, and the order waits until one payment is cancelled", async () => {
  const ann = await paying("DOUBLE");
  await link.losing(/./, () => ann.payByBank());
  assert.equal((await ann.payByBank("Settled", 3900)).state, "ArrangingPayment");
  assert.equal(await shop.jobs.run(), 0);
  await assert.rejects(ann.move("PaymentSettled"), /OVERPAID/);

  await shop.mutate(`cancelPayment(id: "${await ann.payment("bank")}") { __typename }`);
  await ann.expect("PaymentSettled", { discount: 600, gift: 2000, bank: 3900 });
});

test("the gift card of an overpaid order is cancelled instead", async () => {
  const ann = await paying("INSTEAD");
  await ann.payByBank("Settled", 5900);
  await shop.mutate(`cancelPayment(id: "${await ann.payment("gift")}") { __typename }`);
  await ann.expect("PaymentSettled", { discount: 600, bank: 5900 });
});
