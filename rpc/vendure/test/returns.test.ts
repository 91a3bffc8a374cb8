/** Priced lines, returns and payouts. The only faults are those that a test makes. */
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";

import { ApprovalOperation, ApprovalState, OrderVerdict } from "@coffer-ledger/client";
import { Payment, TransactionalConnection } from "@vendure/core";

import { asHeld, Shop, type Shopper, socks } from "./shop.js";

// The compiled test runs one folder deeper.
const { Dev, seed }: typeof import("../../typescript/dist/test/dev.js") = require("../../../typescript/dist/test/dev.js");
const { Link }: typeof import("../../typescript/dist/test/link.js") = require("../../../typescript/dist/test/link.js");

const link = new Link();
let shop: Shop;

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

async function recover(): Promise<void> {
  link.restore();
  assert.equal(await shop.jobs.run(), 0, "jobs remain");
}

/** Takes shoes for 60.00, three pairs of socks for 11.99 and shipping for 5.00 to their bank payment. SAVE takes 7.20 off. */
async function paying({ gift = 0n, code = "SAVE" } = {}): Promise<Shopper> {
  const ann = await shop.shopper();
  await ann.add(socks, 3);
  await ann.apply(code);
  await ann.go("ArrangingPayment");
  if (gift > 0n) {
    const card = `GIFT-CARD-NO-${shop.shoppers}`;
    await shop.giftCard(card, gift);
    await ann.payByGiftCard(card);
  }
  return ann;
}

async function paid(options: Parameters<typeof paying>[0] = {}): Promise<Shopper> {
  const ann = await paying(options);
  await ann.payByBank();
  return ann;
}

/** Holds the order with a total alone. */
async function holdTotal(ann: Shopper) {
  const { order, lastRevision } = await ann.recorded();
  const cart = { orderId: order!.orderId, revision: lastRevision + 1n };
  const benefits = order!.benefits.map(asHeld);
  await shop.dev.coffer.reservations.holdOrder({ ...cart, benefits, totalMinor: 7699n, currency: "USD", ttl: { seconds: 900n } });
}

async function cancelShoes(ann: Shopper): Promise<void> {
  await ann.cancel(`lines: ${await ann.line(0, 1)}`);
}

async function linesOf(ann: Shopper): Promise<string[]> {
  const { lines } = await ann.recorded();
  return lines.map(({ line }) => `${line!.shipping ? line!.lineId : line!.quantity} for ${line!.priceMinor}`);
}

async function refundsOf(ann: Shopper): Promise<string[]> {
  const { refunds } = await ann.recorded();
  return refunds.map(({ returned, paymentAmountMinor }) => {
    if (returned) {
      return `${returned.lines.length > 0 ? "return" : "goodwill"} ${returned.priceMinor}`;
    }
    return paymentAmountMinor ? `payout ${paymentAmountMinor}` : "benefits";
  });
}

test("the lines have Vendure's discounts, and Coffer divides the gift card", async () => {
  const ann = await paid({ gift: 2000n });
  assert.deepEqual(await linesOf(ann), ["shipping for 500", "1 for 6000", "3 for 1199"]);

  const { order, lines } = await ann.recorded();
  const shares = order!.benefits.map(({ benefitKey }) => lines.map((line) => line.sharesMinor[benefitKey] ?? 0n));
  assert.deepEqual(shares, [[143n, 1548n, 309n], [0n, 600n, 120n]]);
});

test("a cancelled line stays owed if its refund fails", async () => {
  const ann = await paid();
  await cancelShoes(ann);
  await ann.expectOwed(5400);

  assert.equal(await ann.refund("bank", 'amount: 5400, reason: "Failed"'), "Failed");
  await ann.expectOwed(5400);

  await ann.refund("bank", "amount: 5400");
  await ann.expect("PaymentSettled", { discount: 120, bank: 1579 });
  assert.deepEqual(await refundsOf(ann), ["return 6000", "payout 5400"]);
});

test("a pending refund is no payout yet", async () => {
  const ann = await paying();
  await ann.payManually("cheque");
  await cancelShoes(ann);
  assert.equal(await ann.refund("cheque", "amount: 5400"), "Pending");
  await ann.expectOwed(5400);

  const { id } = (await ann.view()).payments[0]!.refunds[0]!;
  await shop.mutate(`settleRefund(input: { id: "${id}", transactionId: "re_1" }) { __typename }`);
  await ann.expectOwed(0);
});

test("a refund before its cancellation counts once", async () => {
  const ann = await paid();
  await ann.refund("bank", "amount: 5400");
  await ann.expectOwed(0);

  await cancelShoes(ann);
  await ann.expect("PaymentSettled", { discount: 120, bank: 1579 });
  assert.deepEqual(await linesOf(ann), ["shipping for 500", "3 for 1199"]);
});

test("units that come back one by one owe what Vendure shows", async () => {
  const ann = await paid();
  for (let i = 0; i < 3; i++) {
    await ann.cancel(`lines: ${await ann.line(1, 1)}`);
    await ann.expectOwed(6979 - (await ann.view()).totalWithTax);
  }
  await ann.cancel();
  await ann.expectOwed(6979, OrderVerdict.REFUNDED);

  await ann.refund("bank", "amount: 6979");
  await ann.expectOwed(0, OrderVerdict.REFUNDED);
  await ann.expect("Cancelled", {});
});

test("the shopper gets a line's price once, however the staff divide it", async () => {
  for (const toCard of [0, 300, 1000]) {
    const ann = await paid({ gift: 1000n });
    await cancelShoes(ann);
    await ann.expectOwed(5400);

    if (toCard > 0) {
      await ann.refund("gift", `amount: ${toCard}`);
    }
    await ann.refund("bank", `amount: ${5400 - toCard}, reason: "Failed"`);
    await ann.expectOwed(5400 - toCard);

    await ann.refund("bank", `amount: ${5400 - toCard}`);
    await ann.expect("PaymentSettled", { discount: 120, gift: 1000 - toCard, bank: 579 + toCard });
    assert.deepEqual(await linesOf(ann), ["shipping for 500", "3 for 1199"]);
  }
});

test("a cancelled order keeps its gift card until the staff refund it", async () => {
  for (const gift of [2000, 6979]) {
    const bank = 6979 - gift;
    const ann = await (bank > 0 ? paid : paying)({ gift: BigInt(gift) });
    await ann.cancel();
    await ann.expectOwed(bank, OrderVerdict.REFUNDED);
    assert.deepEqual(await linesOf(ann), [`other for ${gift}`]);

    await ann.refund("gift", `amount: ${gift}`);
    await ann.expectOwed(bank, OrderVerdict.REFUNDED);
    assert.deepEqual(await ann.ledger(), { held: 0, discount: 0, gift: 0 });
  }
});

test("cancelling the gift card of an order without a code lowers what is owed", async () => {
  await shop.giftCard("GIFT-CARD-ALONE", 2000n);
  const ann = await shop.shopper();
  await ann.add(socks, 3);
  await ann.go("ArrangingPayment");
  await ann.payByGiftCard("GIFT-CARD-ALONE");
  await ann.payByBank();

  await cancelShoes(ann);
  await ann.expectOwed(5699);
  await shop.mutate(`cancelPayment(id: "${await ann.payment("gift")}") { __typename }`);
  await ann.expectOwed(4000);
});

test("a modification returns its lines, and owes a refund that fails", async () => {
  for (const [reason, owed, refunds] of [["Settled", 0, ["return 6000", "payout 5400"]], ["Failed", 5400, ["return 6000"]]] as const) {
    const ann = await paid();
    await ann.move("Modifying");
    await ann.modify(`adjustOrderLines: ${await ann.line(0, 0)},
      refunds: [{ paymentId: "${await ann.payment("bank")}", amount: 5400, reason: "${reason}" }]`);
    await ann.move("PaymentSettled");
    await ann.expectOwed(owed);
    assert.deepEqual(await refundsOf(ann), refunds);
  }
});

test("an exchange with a surcharge keeps a fixed discount", async () => {
  await shop.campaign("FIXED", { action: 'code: "order_fixed_discount", arguments: [{ name: "discount", value: "500" }]' });
  const ann = await paid({ code: "FIXED" });
  await ann.move("Modifying");
  await ann.modify(`adjustOrderLines: ${await ann.line(1, 0)}, surcharges: [{ description: "Polish", price: 2000, priceIncludesTax: true }]`);
  await ann.move("ArrangingAdditionalPayment");
  await ann.payManually();
  await ann.move("PaymentSettled");
  await ann.expect("PaymentSettled", { discount: 600, bank: 7900 });
  assert.deepEqual(await linesOf(ann), ["shipping for 500", "1 for 6000", "other for 2000"]);
});

test("the additional payment of a cancelled order is owed too", async () => {
  const ann = await paid();
  await ann.move("Modifying");
  await ann.modify(`adjustOrderLines: ${await ann.line(0, 2)}`);
  await ann.move("ArrangingAdditionalPayment");
  await ann.payManually();
  await ann.cancel();
  await ann.expectOwed(6979 + 5400, OrderVerdict.REFUNDED);
});

test("after any cancellations and refunds, the order owes what Vendure's payments exceed", async () => {
  let state = seed + 1;
  const below = (n: number) => {
    state = (state * 48_271) % 2_147_483_647;
    return state % n;
  };

  for (const card of [0, 777, 3333, 6900]) {
    const ann = await paid({ gift: BigInt(card) });
    const left = { gift: card, bank: 6979 - card };
    const steps: (number | "gift" | "bank")[] = [0, 1, 1, 1, "gift", "gift", "bank", "bank"];

    while (steps.length > 0) {
      const step = steps.splice(below(steps.length), 1)[0]!;
      if (below(4) === 0) {
        link.cut(below(8), "response");
      }
      if (typeof step === "number") {
        await ann.cancel(`lines: ${await ann.line(step, 1)}`);
      } else if (left[step] > 0) {
        const amount = Math.min(left[step], 1 + below(4000));
        await ann.refund(step, `amount: ${amount}`);
        left[step] -= amount;
      }
      await recover();

      const order = await ann.view();
      const excess = Math.max(0, left.gift + left.bank - order.totalWithTax);
      const discount = Math.abs(order.discounts[0]?.amountWithTax ?? 0);
      await ann.expectOwed(Math.min(excess, left.bank), order.state === "Cancelled" ? OrderVerdict.REFUNDED : OrderVerdict.SHIP);
      assert.deepEqual(await ann.ledger(), { held: 0, discount, gift: left.gift });
    }
  }
});

test("Coffer is cut off at each call of a return and its payout", async () => {
  await link.sweep(async () => {
    const ann = await link.spared(paid);
    await cancelShoes(ann);
    await ann.refund("bank", "amount: 5000");

    await recover();
    await ann.expectOwed(400);
    assert.deepEqual(await refundsOf(ann), ["return 6000", "payout 5000"]);
  });
});

test("an order whose payments release 0.7.0 has sent as one is modified and refunded, also from the backlog", async () => {
  const ann = await paying({ gift: 2000n });
  const { reservations } = shop.dev.coffer;
  const { order } = await ann.recorded();
  await reservations.commitOrder({ orderId: order!.orderId, revision: order!.revision, paymentId: "vendure", amountMinor: 4979n });
  await link.losing(/./, () => ann.payByBank());
  await recover();

  await ann.move("Modifying");
  await ann.modify(`adjustOrderLines: ${await ann.line(0, 2)}`);
  await ann.move("ArrangingAdditionalPayment");
  await ann.payManually("bank", "pi_later");
  await ann.move("PaymentSettled");
  await ann.expect("PaymentSettled", { discount: 1320, gift: 2000, bank: 10_379 });

  link.cut();
  await ann.cancel(`lines: ${await ann.line(1, 3)}`);
  await ann.refund("gift", "amount: 500");
  await ann.refund("bank", "amount: 579");
  await recover();
  await ann.expect("PaymentSettled", { discount: 1200, gift: 1500, bank: 9800 });
  assert.deepEqual(await paymentsOf(ann), ["vendure 9800"]);
  assert.deepEqual(await linesOf(ann), ["shipping for 500", "2 for 12000"]);
});

test("an order that is held with a total alone gets its lines from the backlog's commit", async () => {
  const ann = await paying();
  await holdTotal(ann);
  await link.losing(/./, () => ann.payByBank());
  await recover();

  await cancelShoes(ann);
  await ann.expectOwed(5400);
});

/** Lists what stands of each payment that has brought money. */
async function paymentsOf(ann: Shopper): Promise<string[]> {
  const { payments } = await ann.recorded();
  return payments.filter((p) => p.amountMinor).map((p) => `${p.paymentId} ${p.standingMinor}`);
}

async function providerIdsOf(ann: Shopper): Promise<(string | null)[]> {
  const { payments } = await ann.view();
  return payments.filter((p) => p.method === "bank").map((p) => p.transactionId);
}

/** Adds a pair of shoes, for 54.00 after the discount. */
async function buySecondPair(ann: Shopper, transactionId: string | null): Promise<void> {
  await ann.move("Modifying");
  await ann.modify(`adjustOrderLines: ${await ann.line(0, 2)}`);
  await ann.move("ArrangingAdditionalPayment");
  await ann.payManually("bank", transactionId);
  await ann.move("PaymentSettled");
}

/** Imports a statement, and returns how many of its rows agree. */
async function importRows(...rows: string[]): Promise<number> {
  const dated = rows.map((row, i) => `${new Date().toISOString()},usd,row_${i},${row}\n`);
  const report = `created_utc,currency,source_id,payment_intent_id,reporting_category,gross\n${dated.join("")}`;
  const { stdout } = await shop.dev.run(["statement", "import", "-", "--channel", "stripe", "--json"], report);
  return JSON.parse(stdout).agree;
}

test("provider IDs: a statement matches each payment, and each refund of an outage", async () => {
  const ann = await paid();
  await buySecondPair(ann, "pi_edit");
  const [first] = await providerIdsOf(ann);

  link.cut();
  await ann.refund("bank", "amount: 300");
  await ann.refund("bank", "amount: 200");
  await shop.mutate(`refundOrder(input: { paymentId: "${(await ann.view()).payments[1]!.id}", amount: 400 }) { __typename }`);
  await recover();
  assert.deepEqual(await paymentsOf(ann), [`${first} 6479`, "pi_edit 5000"]);

  const rows = [`${first},charge,69.79`, `${first},refund,-3.00`, `${first},refund,-2.00`, "pi_edit,charge,54.00", "pi_edit,refund,-4.00"];
  assert.equal(await importRows(...rows), 5);
  await ann.expectOwed(0);
});

test("provider IDs: a statement has a refund before Vendure does", async () => {
  const ann = await paid();
  const [id] = await providerIdsOf(ann);
  await importRows(`${id},charge,69.79`, `${id},refund,-54.00`);

  await cancelShoes(ann);
  await ann.refund("bank", "amount: 5400");
  await ann.expect("PaymentSettled", { discount: 120, bank: 1579 });
  assert.deepEqual(await refundsOf(ann), ["return 6000", "payout 5400"]);
});

test("provider IDs: Coffer is cut off at each call of a purchase with two payments", async () => {
  await link.sweep(async () => {
    const ann = await link.spared(() => paying({ gift: 1000n }));
    await ann.payByBank("Settled", 5500);
    await ann.payByBank();
    await recover();
    await ann.expect("PaymentSettled", { discount: 720, gift: 1000, bank: 5979 });

    await cancelShoes(ann);
    await ann.refund("bank", "amount: 5400");
    const [first, second] = await providerIdsOf(ann);
    assert.deepEqual(await paymentsOf(ann), [`${first} 100`, `${second} 479`]);
    await ann.expect("PaymentSettled", { discount: 120, gift: 1000, bank: 579 });
  });
});

test("provider IDs: payments without a usable ID share one", async () => {
  const ann = await paying();
  await ann.payByBank("Settled", 5000);
  await ann.payManually();
  await buySecondPair(ann, "x".repeat(129));

  const [first] = await providerIdsOf(ann);
  assert.deepEqual(await paymentsOf(ann), [`${first} 5000`, "vendure-other 7379"]);
  await ann.expect("PaymentSettled", { discount: 1320, bank: 12_379 });
});

test("provider IDs: an order that a gift card has paid gets its first payment with an edit", async () => {
  const ann = await paying({ gift: 6979n });
  await buySecondPair(ann, "pi_first");
  assert.deepEqual(await paymentsOf(ann), ["pi_first 5400"]);
  await ann.expect("PaymentSettled", { discount: 1320, gift: 6979, bank: 5400 });
});

test("provider IDs: a payment keeps the ID of its commit", async () => {
  const ann = await paid();
  const [id] = await providerIdsOf(ann);
  await shop.app.get(TransactionalConnection).rawConnection.getRepository(Payment).update({ transactionId: id! }, { transactionId: "capture_1" });

  await ann.refund("bank", "amount: 979");
  assert.deepEqual(await paymentsOf(ann), [`${id} 6000`]);
  await ann.expectOwed(0);
});

// This test is the last, because removing its rule would need approval too.
test("a payout waits for the approval of its return", async () => {
  const { approvals } = shop.dev.coffer;
  await approvals.setApprovalPolicy({ policy: { rules: [{ operation: ApprovalOperation.REFUND }] } });
  const ann = await paid();
  await cancelShoes(ann);
  await ann.refund("bank", "amount: 5400");
  assert.deepEqual(await refundsOf(ann), []);

  const open = (await approvals.listApprovals({})).approvals.filter(({ state }) => state === ApprovalState.OPEN);
  assert.equal(open.length, 1);
  await approvals.approve({ approvalId: open[0]!.approvalId, version: open[0]!.version, reason: "checked" });
  await recover();
  assert.deepEqual(await refundsOf(ann), ["return 6000", "payout 5400"]);
});
