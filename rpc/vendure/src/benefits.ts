/** Derives what an order owes to Coffer from Vendure's own records. */
import type { Order, Payment } from "@vendure/core";

declare module "@vendure/core/dist/entity/custom-entity-fields" {
  interface CustomOrderFields {
    /** The order's coupons, as JSON. */
    cofferCoupons?: string | null;
  }
}

/** A code that a shopper has applied to an order. */
export interface Coupon {
  key: string;
  code: string;
  budget: string;
  /** Vendure's amount for one minor unit: 1 for cents, and 100 for yen. */
  unit: number;
  /** The adjustment sources of the promotions that the code unlocks. */
  promotions: string[];
  /** A removed coupon stays listed, so that it pays for a discount that a concurrent request leaves on the order. */
  removed?: boolean;
}

/** What one coupon or gift card pays, net of refunds. */
export interface Benefit {
  benefitKey: string;
  /** Absent once a gift card is charged. */
  code?: string;
  amountMinor: bigint;
}

/** Starts a gift card's benefit key, which is also its payment's transaction ID. */
export const giftCardPrefix = "coffer-gift-card:";

export function couponsOf(order: Order): Coupon[] {
  return JSON.parse(order.customFields?.cofferCoupons ?? "[]");
}

/** Returns the gift card payments that count towards the order's total. */
export function giftCardsOf(order: Order): Payment[] {
  return order.payments.filter((payment) => isGiftCard(payment) && payment.state === "Settled");
}

export function isGiftCard(payment: Payment): boolean {
  return payment.transactionId?.startsWith(giftCardPrefix) ?? false;
}

export function benefitsOf(order: Order): Benefit[] {
  const coupons = couponsOf(order).map((coupon) => couponBenefit(order, coupon));
  return [...coupons, ...giftCardsOf(order).map((payment) => giftCardBenefit(payment))];
}

/** The gift cards of a placed order stay charged until they are refunded, like any other payment. */
export function keptOnRelease(order: Order): Benefit[] {
  return order.orderPlacedAt ? giftCardsOf(order).map((card) => giftCardBenefit(card)) : [];
}

function couponBenefit(order: Order, { key, code, unit, promotions }: Coupon): Benefit {
  const discounts = order.discounts.filter((discount) => promotions.includes(discount.adjustmentSource));
  const amount = discounts.reduce((sum, discount) => sum - discount.amountWithTax, 0);
  return { benefitKey: key, code, amountMinor: toMinor(amount, unit) };
}

/** Returns what the card pays after its refunds and a further one. Refunds to other destinations do not count. */
export function giftCardBenefit({ transactionId, amount, refunds, metadata }: Payment, further = 0): Benefit {
  const returned = refunds.filter((refund) => refund.state === "Settled" && !refund.destination);
  const rest = returned.reduce((sum, refund) => sum - refund.total, amount - further);
  return { benefitKey: transactionId, code: metadata.code, amountMinor: toMinor(rest, metadata.unit) };
}

export function toMinor(amount: number, unit: number): bigint {
  return BigInt(Math.max(0, Math.round(amount / unit)));
}
