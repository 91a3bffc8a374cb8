/** Reads what a PaymentIntent buys, and whether its money is still there. */
import type Stripe from "stripe";

import type { Offer } from "./cart.js";

/** `offeredMinor` is what the benefits took off the price. */
export type Purchase = Pick<Offer, "orderId" | "revision" | "unsent"> & { paymentId: string; offeredMinor: bigint };
export type Line = { lineId: string; quantity: bigint };

/** The statuses of an intent that the shopper has yet to pay. */
export const unpaid = ["requires_payment_method", "requires_confirmation", "requires_action"];

/** The statuses of a dispute that has ended and left you the money. */
const dismissed = ["won", "warning_closed"];

/** Returns an intent with its charge. Stripe's `disputed` stays true after a dispute is won, so this clears it. */
export async function retrieve(stripe: Stripe, intentId: string): Promise<Stripe.PaymentIntent> {
  const intent = await stripe.paymentIntents.retrieve(intentId, { expand: ["latest_charge"] });
  const charge = chargeOf(intent);
  if (charge?.disputed) {
    const { data } = await stripe.disputes.list({ payment_intent: intentId, limit: 100 });
    charge.disputed = data.length === 0 || data.some(({ status }) => !dismissed.includes(status));
  }
  return intent;
}

export function refundsOf(stripe: Stripe, intentId: string): Promise<Stripe.Refund[]> {
  return stripe.refunds.list({ payment_intent: intentId }).autoPagingToArray({ limit: 1000 });
}

/** Returns a note if the whole payment has gone back in parts, of which one has returned no benefit, or "". */
export async function partsNote(stripe: Stripe, intent: Stripe.PaymentIntent): Promise<string> {
  if (!chargeOf(intent)?.refunded) {
    return "";
  }

  const refunds = await refundsOf(stripe, intent.id);
  const parts = refunds.filter(({ status, amount }) => status === "succeeded" && amount < intent.amount_received);
  const unnamed = parts.find(({ metadata }) => parseLines(metadata?.coffer_lines)?.length === 0);
  return unnamed ? `the whole payment is refunded, but ${unnamed.id} names no units, so benefits may still be spent` : "";
}

export function isIntent(paymentId: string): boolean {
  return paymentId.startsWith("pi_");
}

/** Returns what an intent buys, or undefined if it is not for one of Coffer's orders. */
export function purchaseOf({ id, metadata }: Stripe.PaymentIntent): Purchase | undefined {
  const { coffer_order, coffer_revision, coffer_unsent, coffer_offered = "0" } = metadata;
  if (!coffer_order || !coffer_revision) {
    return undefined;
  }

  const offeredMinor = BigInt(coffer_offered);
  return { orderId: coffer_order, revision: BigInt(coffer_revision), paymentId: id, unsent: coffer_unsent === "true", offeredMinor };
}

export function requireUnpaid({ id, status }: Stripe.PaymentIntent): void {
  if (!unpaid.includes(status)) {
    throw new Error(`the cart cannot change, because payment ${id} has the status ${status}`);
  }
}

/** Returns a reason not to ship that only Stripe knows, or "". */
export function paymentNote(intent: Stripe.PaymentIntent): string {
  const charge = chargeOf(intent);
  if (charge?.refunded) {
    return "the payment was refunded";
  }
  if (charge?.disputed) {
    return "the payment was disputed";
  }

  const due = Number(intent.metadata.coffer_due ?? intent.amount);
  return intent.amount < due ? `the payment is for ${intent.amount}, but ${due} is due` : "";
}

export function chargeOf({ latest_charge }: Stripe.PaymentIntent): Stripe.Charge | null {
  return typeof latest_charge === "string" ? null : latest_charge;
}

export function stateOf(intent: Stripe.PaymentIntent): string {
  return `${intent.status} ${paymentNote(intent)}`;
}

/** Parses units by line, such as {"socks":2}. Returns undefined for anything else. */
export function parseLines(text = "{}"): Line[] | undefined {
  try {
    const units = Object.entries<number>(JSON.parse(text));
    const lines = units.map(([lineId, quantity]) => ({ lineId, quantity: BigInt(quantity) }));
    return text.trim().startsWith("{") ? lines : undefined;
  } catch {
    return undefined;
  }
}
