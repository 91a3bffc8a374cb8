/**
 * A shop runs 1,300 orders through the Stripe sample. A second run loses one of their events in twenty, and Stripe's
 * report and the order file must repair each loss or show it in a case. The tests build on each other.
 *
 * Orders share no budget or gift card, so the second run repeats only those that lose an event. COFFER_TEST_FULL=1 repeats all.
 */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { isDeepStrictEqual } from "node:util";

import { Dev } from "../test/dev.js";
import { balanceReport, orderFile } from "./files.js";
import { type Repair, reconcile } from "./finance.js";
import type { News, Sale } from "./sale.js";
import { type Account, Shop } from "./shop.js";
import { plannedOrders } from "./stories.js";

/** The losses that a repair must make up for, with the call that was missed. */
const missedCalls: Partial<Record<News, string>> = {
  payment: "commitOrder",
  "payment of an exchange": "commitOrder",
  cancellation: "releaseOrder",
  "cancelled authorization": "reversePayment",
  "full return": "refundOrder",
};

const withoutLosses = plannedOrders.map((order) => ({ ...order, loses: () => false }));
const intact = await Shop.run(await Dev.start({ faults: false }), withoutLosses);
const right = await intact.accounts();

const withLosses = plannedOrders.filter(({ id, loses }) => intact.sale(id).events.some((_, i) => loses(i + 1)));
const lossy = await Shop.run(await Dev.start({ faults: false }), process.env.COFFER_TEST_FULL ? plannedOrders : withLosses);

let repairs: Repair[] = [];
after(() => Promise.all([intact.dev.stop(), lossy.dev.stop()]));

test("with nothing lost, each order costs what its customer has kept, and only disputes leave cases", () => {
  assert.equal(right.size, 1300);

  for (const sale of intact.sales) {
    const { id, quantity, perUnit, chargedBack, row, purchase } = sale;
    const { coupon, gift, bank, credit, owed, cases } = right.get(id)!;
    const price = sale.sum(sale.unitPrices) + sale.fees;
    const lastRefund = purchase.refunds.at(-1);

    // A chargeback takes the money and returns the coupon. If a gift card stays spent, the order is underpaid.
    const discount = quantity * perUnit.coupon;
    const debt = lastRefund?.status === "failed" ? lastRefund.amount - credit : 0;
    const money = row.paid - row.refunded;
    const want = {
      id,
      coupon: { held: 0, spent: chargedBack ? 0 : discount },
      gift: { held: 0, spent: price - discount - (money - credit - debt) },
      bank: chargedBack ? 0 : money,
      owed: debt,
      cases: chargedBack && perUnit.gift > 0 ? [`UNDERPAID ${discount + money}`] : [],
    };
    assert.deepEqual({ id, coupon, gift, bank, owed, cases }, want);

    // The division and a partial return each round by up to half a cent.
    const share = sale.sum(sale.giftShares);
    assert.ok(Math.abs(gift.spent - share) < 1, `the gift card pays ${gift.spent} of ${id}, and its share is ${share}`);
  }
});

test("once all goods are back and nothing is owed, the customer has all they gave, less fees and kept shipping", (t) => {
  const checked = assertMadeWhole(intact.sales, right);
  t.diagnostic(`orders: ${checked.length}`);
  assert.ok(checked.length >= 500, `only ${checked.length} orders have come back`);

  const kinds: Record<string, (sale: Sale) => boolean> = {
    "a fee": ({ fees }) => fees > 0,
    "kept shipping": ({ units }) => units.shipping > 0,
    "refunded shipping": ({ units, purchase }) => units.shipping === 0 && purchase.carts.get(1)!.some((line) => line.shipping),
    "a gift card": ({ perUnit }) => perUnit.gift > 0,
    "a failed payout": ({ purchase }) => purchase.refunds.some(({ status }) => status === "failed"),
    "a refund in the dashboard": ({ purchase }) => purchase.refunds.some(({ metadata }) => !metadata.coffer_payout),
    "a refund before its return": ({ events }) => events.includes("full return"),
    "refunds of two payments": ({ purchase }) => new Set(purchase.refunds.map((refund) => refund.payment_intent)).size > 1,
    "store credit alone": ({ id, row }) => right.get(id)!.credit > 0 && row.refunded === 0,
    "store credit and a refund": ({ id, row }) => right.get(id)!.credit > 0 && row.refunded > 0,
    "a won dispute": ({ events }) => events.includes("won dispute"),
  };
  for (const [kind, has] of Object.entries(kinds)) {
    t.diagnostic(`with ${kind}: ${checked.filter(has).length}`);
    assert.ok(checked.some(has), `no order has ${kind}`);
  }
});

test("with nothing lost, the two files change no order and open no case", async () => {
  assert.deepEqual(describe(await reconcile(intact)), []);
  assertRight(intact.sales, await intact.accounts());
  await intact.dev.assertAuditPasses();
});

test("one event in twenty is lost, which changes orders but neither file", async (t) => {
  const events = intact.sales.flatMap((sale) => sale.events);
  const lost = lossy.sales.flatMap((sale) => sale.lost.map(({ news }) => news));
  assert.equal(events.length, 3160);
  assert.equal(lost.length, 158);
  assert.equal(new Set(lost).size, 15, "every kind of event is lost");

  const originals = lossy.sales.map(({ id }) => intact.sale(id));
  assert.equal(balanceReport(lossy.sales), balanceReport(originals));
  assert.equal(orderFile(lossy.sales), orderFile(originals));

  const harmful = wrong(lossy.sales, await lossy.accounts()).map(({ missed }) => String(missed));
  t.diagnostic(`orders that are wrong, by loss: ${tally(harmful)}`);
  for (const news of [...Object.keys(missedCalls), "partial return", "partial refund", "full refund", "failed refund", "lost dispute"]) {
    assert.ok(harmful.includes(news), `no order is wrong for lack of a ${news}`);
  }
});

test("repairs make up for lost payments, cancellations and full refunds, and any other wrong order has a case", async (t) => {
  repairs = await reconcile(lossy, { reportDiffers: true });
  const accounts = await lossy.accounts();

  const isLeftToPerson = ({ id, missed }: Sale) => missed && !missedCalls[missed] && missed !== "full refund" && accounts.get(id)!.cases.length > 0;
  const settled = lossy.sales.filter((sale) => !isLeftToPerson(sale));
  assertRight(settled, accounts);

  const left = wrong(lossy.sales, accounts).map(({ missed }) => String(missed));
  t.diagnostic(`orders that are left with a case, by loss: ${tally(left)}`);
  assert.ok(left.includes("partial return"), "no file says which goods have come back");
});

test("each missed call was a repair, and no order was repaired without a loss", (t) => {
  const applied = repairs.map(({ sale, command }) => `${sale.missed}: ${command}`);
  t.diagnostic(`repairs: ${tally(applied)}`);

  for (const [news, command] of Object.entries(missedCalls)) {
    assert.ok(applied.includes(`${news}: ${command}`), `no ${news} was repaired by ${command}`);
  }
  assert.deepEqual(describe(repairs.filter(({ sale }) => !sale.missed)), []);
});

test("once the lost events arrive, all orders are as if nothing had been lost", async () => {
  for (const sale of lossy.sales) {
    await sale.deliverLost();
  }

  assert.deepEqual(describe(await reconcile(lossy)), []);
  const accounts = await lossy.accounts();
  assertRight(lossy.sales, accounts);
  assertMadeWhole(lossy.sales, accounts);
  await lossy.dev.assertAuditPasses();

  for (const { id, purchase } of lossy.sales) {
    assert.deepEqual(purchase.decision, intact.sale(id).purchase.decision);
  }
});

/** Checks the orders that have come back and owe nothing, and returns them. The amounts are Stripe's and the wallets' own. */
function assertMadeWhole(sales: Sale[], accounts: Map<string, Account>): Sale[] {
  const returned = sales.filter(({ id, row, quantity }) => row.paid > 0 && quantity === 0 && accounts.get(id)!.owed === 0);

  for (const { id, purchase, fees, units, unitPrices } of returned) {
    const { gift, credit } = accounts.get(id)!;
    const cost = purchase.bank.paid - purchase.bank.refunded + gift.spent + gift.held - credit;
    assert.deepEqual({ id, cost }, { id, cost: fees + units.shipping * unitPrices.shipping });
  }
  return returned;
}

/** Returns the account that an order must have once it is repaired. */
function wanted({ id, lost, missed, perUnit, row, purchase }: Sale): Account {
  const account = right.get(id)!;
  const hasBenefits = perUnit.coupon + perUnit.gift > 0;

  // A cancelled cart that holds nothing needs no repair.
  if (missed === "cancellation" && !hasBenefits) {
    return { ...account, status: "OPEN" };
  }

  // Neither a cancelled intent nor a file shows that it was once authorized, so its cart ends like any unpaid one.
  const neverCounted = row.state === "cancelled" && lost.some(({ news }) => news === "authorization");
  return neverCounted ? { ...account, status: "RELEASED", due: purchase.intent.amount } : account;
}

function wrong(sales: Sale[], accounts: Map<string, Account>): Sale[] {
  return sales.filter((sale) => !isDeepStrictEqual(accounts.get(sale.id), wanted(sale)));
}

function assertRight(sales: Sale[], accounts: Map<string, Account>): void {
  const faults = wrong(sales, accounts).map((sale) => {
    const { id, lost } = sale;
    const losses = lost.map(({ news }) => news).join(", ") || "nothing";
    return `${id}, which has lost ${losses}\n  got  ${JSON.stringify(accounts.get(id))}\n  want ${JSON.stringify(wanted(sale))}`;
  });
  assert.equal(faults.length, 0, faults.join("\n"));
}

function describe(applied: Repair[]): string[] {
  return applied.map(({ sale, command }) => `${sale.id}: ${command}`);
}

function tally(words: string[]): string {
  return [...new Set(words)].map((word) => `${word} ${words.filter((other) => other === word).length}`).join(", ");
}
