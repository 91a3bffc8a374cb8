import assert from "node:assert/strict";
import { test } from "node:test";

import type { Order } from "@vendure/core";

import { sum } from "../src/amounts.js";
import { benefitsOf } from "../src/benefits.js";
import { pricedCartOf, replacing } from "../src/lines.js";

/** Prices an order whose lines each cost 950 of Vendure's units, after a discount of 50. */
function cartOf(length: number, unit: number, totalMinor: bigint) {
  const discounts = [{ adjustmentSource: "promotion", amountWithTax: -50 }];
  const lines = Array.from({ length }, (_, id) => ({ id, quantity: 1, proratedLinePriceWithTax: 950, discounts }));
  const customFields = { cofferCoupons: JSON.stringify([{ key: "coupon", unit, promotions: ["promotion"] }]) };
  const order = { lines, customFields, discounts: lines.flatMap(() => discounts), shippingLines: [], payments: [] } as unknown as Order;
  return pricedCartOf(order, benefitsOf(order), totalMinor);
}

test("the last line of a large order stands for all further ones", () => {
  const { lines, quotes } = cartOf(300, 1, 300_000n);
  assert.equal(lines.length, 50);
  assert.deepEqual(lines.at(-1), { lineId: "more", quantity: 1n, shipping: false, priceMinor: 251_000n });
  assert.equal(quotes.get("coupon")!.lines.at(-1)!.amountMinor, 12_550n);
});

test("fractions of a yen add up to the total and the discount", () => {
  const { lines, quotes } = cartOf(4, 100, 40n);
  assert.equal(lines.length, 4);
  assert.equal(sum(lines.map((line) => line.priceMinor)), 40n);
  assert.equal(sum(quotes.get("coupon")!.lines.map((line) => line.amountMinor)), 2n);
});

test("a lower total leaves each line its discount", () => {
  assert.deepEqual(cartOf(2, 1, 101n).lines.map((line) => line.priceMinor), [50n, 51n]);
});

test("new goods replace the paid lines that lose units, and otherwise the dearest goods do", () => {
  const line = (lineId: string, quantity: bigint, priceMinor: bigint) => ({ lineId, quantity, priceMinor, shipping: lineId === "shipping" });
  const [shipping, socks, coat] = [line("shipping", 1n, 900n), line("socks", 2n, 200n), line("coat", 1n, 800n)];
  const paid = [shipping, line("socks", 3n, 300n), coat, line("shoes", 1n, 600n)];
  const named = (lines: typeof paid) => replacing(lines, paid).flatMap(({ lineId, replaces }) => (replaces ? `${lineId}=${replaces}` : []));

  assert.deepEqual(named(paid), []);
  assert.deepEqual(named([shipping, socks, coat, line("boots", 1n, 600n)]), ["boots=socks,shoes"]);
  assert.deepEqual(named([shipping, socks, coat]), ["coat=socks,shoes"]);
  assert.deepEqual(named([shipping]), ["shipping=socks,coat,shoes"]);
});
