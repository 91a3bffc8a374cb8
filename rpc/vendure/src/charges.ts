/** Pairs Vendure's payments, other than gift cards, with Coffer's. */
import type { Order, Payment } from "@vendure/core";

import { max, sum } from "./amounts.js";
import { isBankCharge, isGiftCard, netOf, settledRefundsOf, toMinor, unitOf } from "./benefits.js";
import type { Recorded } from "./recorded.js";

/** Releases up to 0.7 sent all of an order's payments as one, with this ID. Such an order keeps it. */
const combinedId = "vendure";

/** Payments without an ID from their provider count as one. */
const otherId = "vendure-other";

const maxIdBytes = 128;

/** One payment in Coffer, or one that it has yet to hear of. */
export interface Charge {
  paymentId: string;
  /** What the plugin has committed, and how much of that it has reported as gone back. */
  committedMinor: bigint;
  returnedMinor: bigint;
  /** What Vendure has received beyond that. */
  addedMinor: bigint;
  /** What else Vendure has given back: an amount for each refund, as the provider's statement will list them. */
  unreported: bigint[];
}

/** A payment with all that it has ever paid. */
export interface Commit {
  paymentId: string;
  amountMinor: bigint;
}

export function chargesOf(order: Order, recorded: Recorded): Charge[] {
  const payments = order.payments.filter((payment) => !isGiftCard(payment));
  if (isCombined(recorded)) {
    return [chargeOf(order, recorded, combinedId, payments)];
  }

  const ids = idsOf(order, recorded, payments);
  return [...new Set(ids)].map((id) => chargeOf(order, recorded, id, payments.filter((_, i) => ids[i] === id)));
}

/** Returns the commits for the next revision. The last one is able to buy it. */
export function commitsOf(order: Order, recorded: Recorded): Commit[] {
  const charges = chargesOf(order, recorded).filter(({ addedMinor }) => addedMinor > 0n);
  const raised = charges.filter(({ committedMinor }) => committedMinor > 0n).map(commitOf);
  const added = charges.filter(({ committedMinor }) => committedMinor === 0n).map(commitOf);
  if (added.length > 0) {
    return [...raised, ...added];
  }

  // An order's only payment also buys its edits. The second part of a split payment cannot, so a payment of 0 does.
  const [first, second] = recorded.payments;
  if (first && !second) {
    return [raised[0] ?? { paymentId: first.paymentId, amountMinor: first.amountMinor ?? 0n }];
  }
  return [...raised, { paymentId: `without-payment-${recorded.revision + 1n}`, amountMinor: 0n }];
}

function commitOf({ paymentId, committedMinor, addedMinor }: Charge): Commit {
  return { paymentId, amountMinor: committedMinor + addedMinor };
}

/** Returns what the bank has paid since the last commit. */
export function addedPayment(order: Order, recorded: Recorded): bigint {
  return sum(chargesOf(order, recorded).map(({ addedMinor }) => addedMinor));
}

function isCombined({ payments }: Recorded): boolean {
  return payments.some(({ paymentId }) => paymentId === combinedId);
}

/** A payment plugin may replace the ID of a placed order's payment when it captures. That is no second payment. */
function idsOf(order: Order, recorded: Recorded, payments: Payment[]): string[] {
  const current = payments.map(providerIdOf);
  const replaced = order.orderPlacedAt ? recorded.payments.filter(({ paymentId }) => !current.includes(paymentId)) : [];

  return payments.map((payment) => {
    const id = providerIdOf(payment);
    const isKnown = recorded.payments.some(({ paymentId }) => paymentId === id);
    const earlier = replaced.find(({ amountMinor }) => amountMinor === toMinor(payment.amount, unitOf(order)));
    return earlier && !isKnown && isBankCharge(payment) ? earlier.paymentId : id;
  });
}

/** The staff can type anything into a manual payment, and an ID that Coffer refuses would block the order. */
function providerIdOf({ transactionId }: Payment): string {
  const id = transactionId?.trim() ?? "";
  const isValid = id !== "" && Buffer.byteLength(id) <= maxIdBytes && !/^\$|[\p{C}\p{Zl}\p{Zp}]/u.test(id);
  return isValid && id !== combinedId ? id : otherId;
}

function chargeOf(order: Order, recorded: Recorded, paymentId: string, payments: Payment[]): Charge {
  const unit = unitOf(order);
  const { amountMinor: committedMinor = 0n, standingMinor = 0n } = recorded.payments.find((p) => p.paymentId === paymentId) ?? {};

  // A statement may have taken a chargeback of 20 off a payment of 50. Vendure still has 50, which is no new payment of 20.
  const reported = recorded.payouts.filter((payout) => payout.paymentId === paymentId).map((payout) => payout.paymentAmountMinor ?? 0n);
  const returnedMinor = paymentId === combinedId ? committedMinor - standingMinor : sum(reported);
  const change = toMinor(netOf(payments.filter(isBankCharge)), unit) - (committedMinor - returnedMinor);

  const refunds = settledRefundsOf(payments).map(({ total }) => toMinor(total, unit));
  const newRefunds = without(refunds, reported);
  const unreported = sum(newRefunds) === -change ? newRefunds : [-change];
  return { paymentId, committedMinor, returnedMinor, addedMinor: max(0n, change), unreported: unreported.filter((amount) => amount > 0n) };
}

/** Removes one equal amount for each of `others`. */
function without(amounts: bigint[], others: bigint[]): bigint[] {
  return others.reduce((rest, other) => rest.filter((_, i) => i !== rest.indexOf(other)), amounts);
}
