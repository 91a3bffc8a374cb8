/** Outages and logins. The only faults are those that a test makes. */
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";

import { ApprovalOperation, ApprovalState } from "@coffer-ledger/client";
import { OrderService, RequestContextService } from "@vendure/core";

import { Shop, type Shopper } from "./shop.js";

// The compiled test runs one folder deeper.
const { Dev }: typeof import("../../typescript/dist/test/dev.js") = require("../../../typescript/dist/test/dev.js");
const { Link }: typeof import("../../typescript/dist/test/link.js") = require("../../../typescript/dist/test/link.js");

const link = new Link();
const nothing = { held: 0, discount: 0, gift: 0 };
let shop: Shop;
let cards = 0;

before(async () => {
  shop = new Shop(await Dev.start({ faults: false }));
  await shop.start(await link.start(shop.dev.baseUrl), { maxAttempts: 1, attemptTimeoutMs: 60_000 });
  await shop.campaign("SAVE", { funds: 1_000_000n, uses: 1000n });
});
afterEach(async () => {
  await recover();
  await shop.dev.assertSound();
});
after(async () => {
  await shop.app?.close();
  link.stop();
  await shop.dev.stop();
});

/** Lets the jobs fail while the outage lasts, then ends it and runs them again. */
async function recover(): Promise<void> {
  await shop.jobs.run();
  link.restore();
  assert.equal(await shop.jobs.run(), 0, "jobs remain");
}

/** Reports whether an action succeeds. Only an outage may fail it. */
async function succeeds(action: Promise<unknown>): Promise<boolean> {
  try {
    await action;
    return true;
  } catch (error) {
    assert.match(String(error), /UNAVAILABLE/);
    return false;
  }
}

/** Takes an order of 65.00 to its bank payment, with as much of a 10% code and a new card of 20.00 as it can get. */
async function paying() {
  const card = `GIFT-CARD-NO-${++cards}`;
  await shop.giftCard(card, 2000n);
  const ann = await shop.shopper();

  const discounted = (await succeeds(ann.apply("SAVE"))) && (await succeeds(ann.go("ArrangingPayment")));
  if (!discounted) {
    await toFullPrice(ann);
  }
  const discount = discounted ? 600 : 0;
  const gift = (await succeeds(ann.payByGiftCard(card))) ? 2000 : 0;
  return { ann, card, amounts: { discount, gift, bank: 6500 - discount - gift } };
}

async function toFullPrice(ann: Shopper): Promise<void> {
  await ann.remove("SAVE");
  await ann.go("ArrangingPayment");
}

test("Coffer is cut off at each call of a purchase", async (t) => {
  const calls = await link.sweep(async () => {
    const { ann, amounts } = await paying();
    const { state } = await ann.payByBank();
    const waits = link.down && amounts.bank < 6500;
    assert.equal(state, waits ? "ArrangingPayment" : "PaymentSettled");

    await recover();
    await ann.expect("PaymentSettled", amounts);
  });
  t.diagnostic(calls.join(" "));
});

test("Coffer is cut off at each call of a return to the full price", async (t) => {
  const calls = await link.sweep(async () => {
    const { ann } = await link.spared(paying);
    await ann.go("AddingItems");
    await toFullPrice(ann);
    assert.equal((await ann.payByBank()).state, "PaymentSettled");

    await recover();
    await ann.expect("PaymentSettled", { bank: 6500 });
  });
  t.diagnostic(calls.join(" "));
});

test("Coffer is cut off at each call of a refund and a cancellation", async (t) => {
  const calls = await link.sweep(async () => {
    const { ann } = await link.spared(paying);
    await link.spared(() => ann.payByBank());
    assert.equal(await ann.refund("gift", "amount: 500"), "Settled");
    assert.equal(await ann.refund("bank", "amount: 900"), "Settled");
    await ann.cancel();

    await recover();
    const { payments } = await shop.dev.coffer.reservations.getOrder({ orderId: (await ann.view()).code });
    assert.equal(payments[0]?.standingMinor, 3000n);
    assert.deepEqual(await ann.ledger(), { held: 0, discount: 0, gift: 1500 });
  });
  t.diagnostic(calls.join(" "));
});

test("Coffer is cut off again at each call of the job", async (t) => {
  const calls = await link.sweep(async () => {
    const { ann, amounts } = await link.spared(paying);
    await link.spared(() => link.losing(/./, () => ann.payByBank()));

    await recover();
    await ann.expect("PaymentSettled", amounts);
  });
  t.diagnostic(calls.join(" "));
});

test("an additional payment during an outage is committed", async () => {
  const { ann } = await paying();
  await ann.payByBank();
  await ann.move("Modifying");
  await ann.modify(`adjustOrderLines: ${await ann.line(0, 2)}`);
  await ann.move("ArrangingAdditionalPayment");

  link.cut();
  await ann.payManually();
  await assert.rejects(ann.move("PaymentSettled"), /UNAVAILABLE/);
  await recover();
  await ann.expect("PaymentSettled", { discount: 1200, gift: 2000, bank: 9300 });

  link.cut();
  await shop.mutate(`cancelPayment(id: "${await ann.payment("gift")}") { __typename }`);
  await recover();
  assert.deepEqual(await ann.ledger(), { held: 0, discount: 1200, gift: 0 });
});

test("a shopper who is refused in a flood keeps the code, and leaves no job", async () => {
  await shop.giftCard("GIFT-CARD-BUSY", 2000n);
  const ann = await shop.shopper();
  await ann.apply("SAVE");

  link.overloaded = /./;
  await assert.rejects(ann.go("ArrangingPayment"), /OVERLOADED/);
  assert.equal(await shop.jobs.run(), 0);

  link.restore();
  await ann.go("ArrangingPayment");

  link.overloaded = /HoldOrder/;
  await assert.rejects(ann.payByGiftCard("GIFT-CARD-BUSY"), /OVERLOADED/);
  link.overloaded = /./;
  assert.equal(await shop.jobs.run(), 0);

  link.restore();
  await ann.payByGiftCard("GIFT-CARD-BUSY");
  await ann.payByBank();
  await ann.expect("PaymentSettled", { discount: 600, gift: 2000, bank: 3900 });
});

test("a payment, a refund and a release that are refused in a flood are repeated", async () => {
  const { ann, amounts } = await paying();
  link.overloaded = /HoldOrder/;
  assert.equal((await ann.payByBank()).state, "ArrangingPayment");
  await recover();
  await ann.expect("PaymentSettled", amounts);

  link.overloaded = /Refund/;
  assert.equal(await ann.refund("gift", "amount: 500"), "Settled");
  await recover();
  assert.deepEqual(await ann.ledger(), { held: 0, discount: 600, gift: 1500 });

  const { ann: bob } = await paying();
  link.overloaded = /HoldOrder|ReleaseOrder/;
  await bob.go("AddingItems");
  await toFullPrice(bob);
  await recover();
  assert.deepEqual(await bob.ledger(), nothing);
});

test("a gift card whose hold went unanswered is freed, and the code stays held", async () => {
  const { ann } = await paying();
  await shop.giftCard("GIFT-CARD-SECOND", 1000n);
  await assert.rejects(link.losing(/HoldOrder/, () => ann.payByGiftCard("GIFT-CARD-SECOND")), /UNAVAILABLE/);
  await recover();
  assert.equal((await ann.ledger()).held, 2600);
});

test("an order whose gift card is spent before its job runs is not placed", async () => {
  const { ann, card } = await paying();
  await link.losing(/./, () => ann.payByBank());
  await shop.dev.advance(1n);
  const bob = await shop.shopper();
  await bob.go("ArrangingPayment");
  await bob.payByGiftCard(card);

  await recover();
  assert.equal((await ann.view()).state, "ArrangingPayment");
  assert.match((await ann.notes()).at(-1)!, /Coffer prevented PaymentSettled: (INSUFFICIENT|CODE_REFUSED)/);
  await ann.payByBank();
  await ann.expect("PaymentSettled", { discount: 600, bank: 5900 });
});

test("a kept refund of an archived order leaves a note", async () => {
  const { ann } = await paying();
  await ann.payByBank();
  await link.losing(/./, () => ann.refund("gift", "amount: 500"));
  link.gone = /RefundOrder/;
  assert.equal(await shop.jobs.run(), 0);
  assert.deepEqual(await ann.notes(), ["Coffer could not refund this order: GONE"]);
});

test("a guest who logs in gets their holds back, wherever Coffer is cut off", async () => {
  await shop.register("ann@example.com");
  await link.sweep(async () => {
    const { ann } = await link.spared(paying);
    await ann.logIn("ann@example.com");
    await recover();
    assert.deepEqual(await ann.ledger(), nothing);
  });
});

test("a payment that arrives after the login still buys the guest's order", async () => {
  await shop.register("late@example.com");
  const { ann, amounts } = await paying();
  await ann.logIn("late@example.com");
  await ann.payManually();
  await ann.expect("PaymentSettled", amounts);
});

test("an order that follows its guest into the account keeps its holds", async () => {
  const { ann, amounts } = await paying();
  await shop.register(`${shop.shoppers}@example.com`);
  await ann.logIn(`${shop.shoppers}@example.com`);
  assert.equal((await ann.ledger()).held, 2600);
  await ann.payByBank();
  await ann.expect("PaymentSettled", amounts);
});

test("a deleted order frees its holds, wherever Coffer is cut off", async () => {
  const ctx = await shop.app.get(RequestContextService).create({ apiType: "admin" });
  const orders = shop.app.get(OrderService);
  await shop.campaign("MERGED");

  await link.sweep(async () => {
    const ann = await shop.shopper();
    await link.spared(() => ann.apply("MERGED").then(() => ann.go("ArrangingPayment")));
    const order = await orders.findOneByCode(ctx, (await ann.view()).code);
    await orders.deleteOrder(ctx, order!);
    await recover();
    assert.deepEqual(await shop.dev.balance("MERGED"), { held: 0, spent: 0 });
  });
});

test("an order that is paid while the token is refused is placed afterwards", async () => {
  for (const calls of [/./, /HoldOrder|CommitOrder/]) {
    const { ann, amounts } = await paying();
    link.revoked = calls;
    assert.equal((await ann.payByBank()).state, "ArrangingPayment");

    await recover();
    await ann.expect("PaymentSettled", amounts);
    assert.deepEqual(await ann.notes(), ["Coffer prevented PaymentSettled: UNAUTHENTICATED"]);
  }
});

// This test is the last, because removing its rule would need approval too.
test("a refund that awaits approval is recorded, so that nobody pays it again", async () => {
  const { approvals } = shop.dev.coffer;
  await approvals.setApprovalPolicy({ policy: { rules: [{ operation: ApprovalOperation.REFUND }] } });

  for (const [verdict, gift, note] of [["approve", 1200, /awaits approval/], ["reject", 2000, /APPROVAL_REJECTED/]] as const) {
    const { ann } = await paying();
    await ann.payByBank();
    assert.equal(await ann.refund("gift", "amount: 500"), "Settled");
    assert.equal(await ann.refund("bank", "amount: 100"), "Settled");
    assert.equal(await ann.refund("gift", "amount: 300"), "Settled");
    assert.equal(await shop.jobs.run(), 2);
    assert.equal((await ann.ledger()).gift, 2000);

    const open = (await approvals.listApprovals({})).approvals.filter(({ state }) => state === ApprovalState.OPEN);
    assert.equal(open.length, 1);
    await approvals[verdict]({ approvalId: open[0]!.approvalId, version: open[0]!.version, reason: "checked" });
    await recover();
    assert.equal((await ann.ledger()).gift, gift);
    assert.match((await ann.notes()).at(-1)!, note);
  }
});
