/**
 * A shop runs 1,000 orders through the Stripe sample. A second run loses one of their events in twenty, and Stripe's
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
  "full refund": "refundOrder",
};

const withoutLosses = plannedOrders.map((order) => ({ ...order, loses: () => false }));
const intact = await Shop.run(await Dev.start({ faults: false }), withoutLosses);
const right = await intact.accounts();

const withLosses = plannedOrders.filter(({ id, loses }) => intact.sale(id).purchase.events.some((_, i) => loses(i + 1)));
const lossy = await Shop.run(await Dev.start({ faults: false }), process.env.COFFER_TEST_FULL ? plannedOrders : withLosses);

let repairs: Repair[] = [];
after(() => Promise.all([intact.dev.stop(), lossy.dev.stop()]));

test("with nothing lost, each order costs what its customer has kept, and only disputes leave cases", () => {
  assert.equal(right.size, 1000);

  for (const { id, quantity, perUnit, chargedBack } of intact.sales) {
    const { coupon, gift, bank, cases } = right.get(id)!;

    // A chargeback takes the money and returns the coupon. If a gift card stays spent, the order is underpaid.
    const paidUnits = chargedBack ? 0 : quantity;
    const want = {
      id,
      coupon: { held: 0, spent: paidUnits * perUnit.coupon },
      gift: { held: 0, spent: quantity * perUnit.gift },
      bank: paidUnits * perUnit.bank,
      cases: chargedBack && perUnit.gift > 0 ? [`UNDERPAID ${quantity * (perUnit.coupon + perUnit.bank)}`] : [],
    };
    assert.deepEqual({ id, coupon, gift, bank, cases }, want);
  }
});

test("with nothing lost, the two files change no order and open no case", async () => {
  assert.deepEqual(describe(await reconcile(intact)), []);
  assertRight(intact.sales, await intact.accounts());
  await intact.dev.assertAuditPasses();
});

test("one event in twenty is lost, which changes orders but neither file", async (t) => {
  const events = intact.sales.flatMap(({ purchase }) => purchase.events);
  const lost = lossy.sales.flatMap((sale) => sale.lost.map(({ news }) => news));
  assert.equal(events.length, 2440);
  assert.equal(lost.length, 122);
  assert.equal(new Set(lost).size, 12, "every kind of event is lost");

  const originals = lossy.sales.map(({ id }) => intact.sale(id));
  assert.equal(balanceReport(lossy.sales), balanceReport(originals));
  assert.equal(orderFile(lossy.sales), orderFile(originals));

  const harmful = wrong(lossy.sales, await lossy.accounts()).map(({ missed }) => String(missed));
  t.diagnostic(`orders that are wrong, by loss: ${tally(harmful)}`);
  for (const news of [...Object.keys(missedCalls), "partial refund", "failed refund", "lost dispute"]) {
    assert.ok(harmful.includes(news), `no order is wrong for lack of a ${news}`);
  }
});

test("repairs make up for lost payments, cancellations and full refunds, and any other wrong order has a case", async (t) => {
  repairs = await reconcile(lossy, { reportDiffers: true });
  const accounts = await lossy.accounts();

  const isLeftToPerson = ({ id, missed }: Sale) => missed && !missedCalls[missed] && accounts.get(id)!.cases.length > 0;
  const settled = lossy.sales.filter((sale) => !isLeftToPerson(sale));
  assertRight(settled, accounts);

  const left = wrong(lossy.sales, accounts).map(({ missed }) => String(missed));
  t.diagnostic(`orders that are left with a case, by loss: ${tally(left)}`);
  assert.ok(left.includes("partial refund"), "no file says which goods have come back");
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
  assertRight(lossy.sales, await lossy.accounts());
  await lossy.dev.assertAuditPasses();

  for (const { id, purchase } of lossy.sales) {
    assert.deepEqual(purchase.decision, intact.sale(id).purchase.decision);
  }
});

/** Returns the account that an order must have once it is repaired. */
function wanted({ id, lost, missed, perUnit, row, purchase }: Sale): Account {
  const account = right.get(id)!;
  const hasBenefits = perUnit.coupon + perUnit.gift > 0;

  // A cancelled cart that holds nothing needs no repair.
  if (missed === "cancellation" && !hasBenefits) {
    return { ...account, status: "OPEN" };
  }

  // Without benefits, a refund of all lines leaves the status PAID, unlike the refund of everything that repairs its loss.
  const lostLastEvent = lost.at(-1)?.payload === purchase.events.at(-1);
  if (row.state === "refunded" && lostLastEvent && !hasBenefits) {
    return { ...account, status: "REFUNDED" };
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
