/** Reads what a PaymentIntent buys, and how much of its money has gone back. */
import type Stripe from "stripe";

import type { Offer } from "./cart.js";

export type Purchase = Pick<Offer, "orderId" | "revision" | "currency" | "unsent"> & { totalMinor?: bigint };
export type Payment = { intent: Stripe.PaymentIntent; returns: Return[] };

/** Money that goes back to the shopper: a refund, a dispute, or what a capture has left out. */
export interface Return {
  id: string;
  state: "open" | "done" | "undone";
  /** Absent if it is all that remains of the payment. */
  amountMinor?: bigint;
  /** The goods that go back with it, such as {"socks":2}, or {} for goodwill. Absent if the price stays. */
  units?: string;
}

/** The statuses of an intent that the shopper has yet to pay. */
export const unpaid = ["requires_payment_method", "requires_confirmation", "requires_action"];

/** The final statuses of refunds and disputes. */
const outcomes: Record<string, Return["state"]> = { succeeded: "done", lost: "done", prevented: "done", failed: "undone", canceled: "undone", won: "undone" };

/** Exchange rates move a dispute's amount, so one for this share of a payment is for all of it. */
const nearlyAll = 0.95;

export function metadataOf({ orderId, revision, totalMinor, unsent }: Offer): Stripe.Metadata {
  return { coffer_order: orderId, coffer_revision: String(revision), coffer_total: String(totalMinor), coffer_unsent: String(unsent) };
}

/** Returns what an intent or session buys, or undefined if it is not for one of Coffer's orders. */
export function purchaseOf({ metadata, currency }: Stripe.PaymentIntent | Stripe.Checkout.Session): Purchase | undefined {
  const { coffer_order, coffer_revision, coffer_total, coffer_unsent } = metadata ?? {};
  if (!coffer_order || !coffer_revision || !currency) {
    return undefined;
  }

  const totalMinor = coffer_total ? BigInt(coffer_total) : undefined;
  return { orderId: coffer_order, revision: BigInt(coffer_revision), totalMinor, currency: currency.toUpperCase(), unsent: coffer_unsent === "true" };
}

export async function readPayment(stripe: Stripe, id: string): Promise<Payment> {
  const intent = await stripe.paymentIntents.retrieve(id, { expand: ["latest_charge"] });
  if (intent.status !== "succeeded") {
    return { intent, returns: [] };
  }

  const returns: Return[] = [];
  const uncaptured = BigInt(intent.amount - intent.amount_received);
  if (uncaptured > 0n) {
    returns.push({ id: `${id}:uncaptured`, state: "done", amountMinor: uncaptured, units: intent.metadata.coffer_uncaptured });
  }

  const newestFirst = await stripe.refunds.list({ payment_intent: id }).autoPagingToArray({ limit: 1000 });
  for (const { id, status, amount, metadata } of newestFirst.reverse()) {
    returns.push({ id, state: outcomes[status ?? ""] ?? "open", amountMinor: BigInt(amount), units: metadata?.coffer_lines });
  }

  const remaining = intent.amount_received - chargeOf(intent).amount_refunded;
  const disputes = await stripe.disputes.list({ payment_intent: id, limit: 100 });
  for (const { id, status, amount } of disputes.data.filter(claimsMoney)) {
    const amountMinor = amount < nearlyAll * remaining ? BigInt(amount) : undefined;
    returns.push({ id, state: outcomes[status] ?? "open", amountMinor });
  }
  return { intent, returns };
}

/** A dispute is prevented either by blocking it, which leaves you the money, or by paying the shopper back. */
function claimsMoney({ status, payment_method_details, balance_transactions }: Stripe.Dispute): boolean {
  if (status !== "prevented") {
    return status !== "warning_closed";
  }

  const withdrawn = balance_transactions.reduce((sum, { amount }) => sum - amount, 0);
  return withdrawn > 0 || payment_method_details?.card?.case_type === "resolution";
}

/** Returns the charge of a confirmed intent that readPayment has read. */
export function chargeOf(intent: Stripe.PaymentIntent): Stripe.Charge {
  return intent.latest_charge as Stripe.Charge;
}

/** Parses units by line, such as {"socks":2}. Returns undefined for anything else. */
export function parseLines(text: string): { lineId: string; quantity: bigint }[] | undefined {
  try {
    const units = Object.entries<number>(JSON.parse(text));
    const lines = units.map(([lineId, quantity]) => ({ lineId, quantity: BigInt(quantity) }));
    return text.trim().startsWith("{") ? lines : undefined;
  } catch {
    return undefined;
  }
}
