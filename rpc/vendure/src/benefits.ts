/** Derives what an order owes to Coffer from Vendure's own records. */
import { CodeType } from "@coffer-ledger/client";
import type { Order, Payment, Refund } from "@vendure/core";

import { min } from "./amounts.js";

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
  codeType: CodeType;
  amountMinor: bigint;
  /** As in Coupon. */
  unit: number;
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

function couponBenefit(order: Order, coupon: Coupon): Benefit {
  const { key, code, unit } = coupon;
  return { benefitKey: key, code, codeType: CodeType.COUPON, amountMinor: toMinor(discountOf(order, coupon), unit), unit };
}

/** Returns what a coupon takes off an order or a line, in Vendure's units. */
export function discountOf({ discounts }: Pick<Order, "discounts">, { promotions }: Coupon): number {
  const own = discounts.filter((discount) => promotions.includes(discount.adjustmentSource));
  return own.reduce((sum, discount) => sum - discount.amountWithTax, 0);
}

/** Returns what the card pays after its refunds. Refunds to other destinations do not count. */
function giftCardBenefit({ transactionId, amount, refunds, metadata }: Payment): Benefit {
  const returned = refunds.filter((refund) => refund.state === "Settled" && !refund.destination);
  const rest = returned.reduce((sum, refund) => sum - refund.total, amount);
  const { code, unit } = metadata;
  return { benefitKey: transactionId, code, codeType: CodeType.GIFT_CARD, amountMinor: toMinor(rest, unit), unit };
}

/** Returns the order's price before Coffer's discounts. */
export function totalOf(order: Order, benefits: Benefit[]): bigint {
  const coupons = benefits.filter(({ codeType }) => codeType === CodeType.COUPON);
  return coupons.reduce((sum, coupon) => sum + coupon.amountMinor, toMinor(order.totalWithTax, unitOf(order, benefits)));
}

/** Returns what all payments but gift cards pay after their refunds. */
export function bankShareOf(order: Order): bigint {
  return toMinor(netOf(order.payments.filter(isBankCharge)), unitOf(order));
}

/** Returns how much of the bank's share the shop may keep. Vendure's total ignores goodwill, and so can exceed the payments. */
export function bankPriceOf(order: Order): bigint {
  const price = toMinor(order.totalWithTax - netOf(giftCardsOf(order)), unitOf(order));
  return min(price, bankShareOf(order));
}

/** A refund that is pending or has failed has given nothing back. */
export function settledRefundsOf(payments: Payment[]): Refund[] {
  return payments.flatMap((payment) => payment.refunds).filter((refund) => refund.state === "Settled");
}

export function netOf(payments: Payment[]): number {
  const refunds = settledRefundsOf(payments);
  const paid = payments.reduce((sum, payment) => sum + payment.amount, 0);
  const refunded = refunds.reduce((sum, refund) => sum + refund.total, 0);
  return paid - refunded;
}

export function isBankCharge(payment: Payment): boolean {
  return !isGiftCard(payment) && (payment.state === "Authorized" || payment.state === "Settled");
}

/** An order that uses Coffer has a coupon or a gift card's payment, even after their removal. */
export function unitOf(order: Order, benefits: Benefit[] = []): number {
  return benefits[0]?.unit ?? couponsOf(order)[0]?.unit ?? order.payments.find(isGiftCard)?.metadata.unit;
}

export function toMinor(amount: number, unit: number): bigint {
  return BigInt(Math.max(0, Math.round(amount / unit)));
}
