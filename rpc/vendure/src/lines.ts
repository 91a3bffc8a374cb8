/** States Vendure's order as priced lines. Vendure has divided the discounts, and Coffer divides the gift cards. */
import type { Order } from "@vendure/core";

import { min, scale, sum } from "./amounts.js";
import { type Benefit, couponsOf, discountOf, toMinor, unitOf } from "./benefits.js";

export interface Units {
  lineId: string;
  quantity: bigint;
}

interface Line extends Units {
  shipping: boolean;
  /** In Vendure's units, with tax and after all discounts. */
  price: number;
  discounts: Order["discounts"];
}

interface PricedLine extends Units {
  priceMinor: bigint;
  shipping: boolean;
  replaces?: string[];
}

export interface PricedCart {
  lines: PricedLine[];
  /** Each coupon's amounts by line, under its benefit key. */
  quotes: Map<string, { lines: (Units & { amountMinor: bigint })[] }>;
}

/** As many as one return can name. */
const maxLines = 50;

/** The line for what is paid beyond goods and shipping: surcharges, and a gift card that awaits its refund. */
const otherLineId = "other";

/** Returns lines that add up to the total. Goodwill and negative surcharges lower all of them in proportion. */
export function pricedCartOf(order: Order, benefits: Benefit[], totalMinor: bigint): PricedCart {
  const listed = linesOf(order);

  const quotes: PricedCart["quotes"] = new Map();
  for (const coupon of couponsOf(order)) {
    const amountMinor = benefits.find(({ benefitKey }) => benefitKey === coupon.key)?.amountMinor ?? 0n;
    const amounts = scale(listed.map((line) => discountOf(line, coupon)), amountMinor);
    quotes.set(coupon.key, { lines: listed.map(({ lineId, quantity }, i) => ({ lineId, quantity, amountMinor: amounts[i]! })) });
  }
  const discounts = listed.map((_, i) => sum([...quotes.values()].map((quote) => quote.lines[i]!.amountMinor)));

  const payable = totalMinor - sum(discounts);
  const listedMinor = toMinor(priceOf(listed), unitOf(order, benefits));
  const prices = scale(listed.map((line) => line.price), min(payable, listedMinor));
  const lines = listed.map(({ lineId, quantity, shipping }, i) => ({ lineId, quantity, shipping, priceMinor: prices[i]! + discounts[i]! }));

  // Like shipping, the rest is no reason to ship an order.
  const rest = payable - sum(prices);
  if (rest > 0n || lines.length === 0) {
    lines.push({ lineId: otherLineId, quantity: 1n, shipping: true, priceMinor: rest });
  }
  return { lines, quotes };
}

/**
 * Returns the lines of an edit, one of which replaces all paid lines that lose units. That is the first with new goods, or
 * else the dearest, which has the most room for the shares that it inherits.
 */
export function replacing(lines: PricedLine[], paid: Units[]): PricedLine[] {
  const replaces = subtract(paid, lines).map(({ lineId }) => lineId);
  if (replaces.length === 0) {
    return lines;
  }

  const goods = lines.filter(({ shipping }) => !shipping);
  const [added] = subtract(goods, paid);
  const heir = added ?? dearestOf(goods.length > 0 ? goods : lines);
  return lines.map((line) => (line.lineId === heir.lineId ? { ...line, replaces } : line));
}

function dearestOf(lines: PricedLine[]): PricedLine {
  return lines.reduce((dearest, line) => (line.priceMinor > dearest.priceMinor ? line : dearest));
}

/** Returns the paid units that the order no longer has. */
export function removedUnits(order: Order, paid: Units[]): Units[] {
  return subtract(paid, linesOf(order)).filter(({ lineId }) => lineId !== otherLineId);
}

export function hasSameUnits(order: Order, paid: Units[]): boolean {
  return removedUnits(order, paid).length === 0 && subtract(linesOf(order), paid).length === 0;
}

function subtract(units: Units[], others: Units[]): Units[] {
  const quantities = new Map(others.map(({ lineId, quantity }) => [lineId, quantity]));
  const rest = units.map(({ lineId, quantity }) => ({ lineId, quantity: quantity - (quantities.get(lineId) ?? 0n) }));
  return rest.filter(({ quantity }) => quantity > 0n);
}

function linesOf(order: Order): Line[] {
  const goods = order.lines.map(({ id, quantity, proratedLinePriceWithTax: price, discounts }) => {
    return { lineId: String(id), quantity: BigInt(quantity), shipping: false, price, discounts };
  });
  goods.sort((a, b) => a.lineId.localeCompare(b.lineId, "en", { numeric: true }));

  const lines = [...shippingOf(order), ...goods.filter(({ quantity }) => quantity > 0n)];
  if (lines.length > maxLines) {
    const more = lines.splice(maxLines - 1);
    lines.push({ lineId: "more", quantity: 1n, shipping: false, price: priceOf(more), discounts: more.flatMap((line) => line.discounts) });
  }
  return lines;
}

/** Returns all shipping as one line, if the shopper or a coupon pays for it. */
function shippingOf(order: Order): Line[] {
  const discounts = order.shippingLines.flatMap((line) => line.discounts);
  const line = { lineId: "shipping", quantity: 1n, shipping: true, price: order.shippingWithTax, discounts };
  const isCharged = line.price > 0 || couponsOf(order).some((coupon) => discountOf(line, coupon) > 0);
  return isCharged ? [line] : [];
}

function priceOf(lines: Line[]): number {
  return lines.reduce((total, line) => total + line.price, 0);
}
