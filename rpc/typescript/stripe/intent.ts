/** Reads what a PaymentIntent buys, and how much of its money has gone back. */
import type Stripe from "stripe";

import type { Purchase } from "./cart.js";
import { claimsMoney } from "./money.js";

export type Payment = { intent: Stripe.PaymentIntent; repayments: Repayment[] };

/** Money that goes back to the shopper: a refund, a dispute, or what a capture has left out. */
export interface Repayment {
  id: string;
  state: "open" | "done" | "undone";
  /** Absent if it is all that remains of the payment. */
  amountMinor?: number;
  /** A "payout" is a refund that payOut has made. */
  kind: "payout" | "refund" | "dispute";
}

/** The statuses of an intent that the shopper has yet to pay. */
export const unpaid = ["requires_payment_method", "requires_confirmation", "requires_action"];

/** The final statuses of refunds and disputes. */
const outcomes: Record<string, Repayment["state"]> = { succeeded: "done", lost: "done", prevented: "done", failed: "undone", canceled: "undone", won: "undone" };

/** Exchange rates move a dispute's amount, so one for this share of a payment is for all of it. */
const nearlyAll = 0.95;

/** How long the holds wait for a payment that has begun, in seconds from now. */
export interface Wait {
  /** Differs between the debits and vouchers of an intent. */
  id: string;
  seconds: number;
  /** Your staff are told if the holds cannot last this long. */
  leastSeconds: number;
  /** Set if the cart must not change meanwhile. */
  fixesCart: boolean;
}

const day = 86_400;

/** A bank reports a paid slip on its next business day. A QR code is paid at once, so only its webhook takes time. */
const marginSeconds = { slip: 4 * day, code: 10 * 60 };

/** How long a QR code counts as payable if Stripe does not state its end, as for PayNow, PromptPay and WeChat Pay. */
const scanSeconds = 6 * 3600;

/** Returns undefined unless the intent awaits a bank debit, a bank transfer, a voucher such as Pix or Boleto, or a QR code. */
export function waitOf(intent: Stripe.PaymentIntent): Wait | undefined {
  const action = intent.status === "requires_action" ? intent.next_action : undefined;
  const awaitsBank = intent.status === "processing" || action?.verify_with_microdeposits || action?.display_bank_transfer_instructions;
  if (awaitsBank) {
    return { id: chargeOf(intent)?.id ?? intent.id, seconds: 20 * day, leastSeconds: 6 * day, fixesCart: true };
  }

  const slip = action?.boleto_display_details ?? action?.konbini_display_details ?? action?.multibanco_display_details;
  const slipEnd = slip?.expires_at ?? action?.oxxo_display_details?.expires_after;
  if (slipEnd) {
    return waitUntil(intent, slipEnd, marginSeconds.slip);
  }

  const pixEnd = action?.pix_display_qr_code?.expires_at;
  if (pixEnd) {
    return waitUntil(intent, pixEnd, marginSeconds.code);
  }

  // Other codes belong to the payment form, which the shopper may close to change the cart.
  const app = action?.upi_handle_redirect_or_display_qr_code ?? action?.cashapp_handle_redirect_or_display_qr_code;
  const scanEnd = app?.qr_code.expires_at ?? action?.klarna_display_qr_code?.expires_at;
  if (scanEnd) {
    return { ...waitUntil(intent, scanEnd, marginSeconds.code), fixesCart: false };
  }
  if (action?.type.endsWith("_qr_code")) {
    return { id: `${intent.id}:scan-${intent.metadata.coffer_revision}`, seconds: scanSeconds, leastSeconds: marginSeconds.code, fixesCart: false };
  }
  return undefined;
}

function waitUntil({ id }: Stripe.PaymentIntent, end: number, margin: number): Wait {
  const leastSeconds = Math.max(0, end - Math.floor(Date.now() / 1000));
  return { id: `${id}:${end}`, seconds: leastSeconds + margin, leastSeconds, fixesCart: true };
}

/** An empty value makes Stripe delete the key that an earlier offer has set. */
export function metadataOf({ orderId, revision, draftId }: Purchase): Stripe.Metadata {
  return { coffer_order: orderId, coffer_revision: String(revision ?? ""), coffer_draft: draftId ?? "" };
}

/** Returns what an intent or session buys, or undefined if it is not for one of Coffer's orders. */
export function purchaseOf({ metadata, currency }: Stripe.PaymentIntent | Stripe.Checkout.Session): Purchase | undefined {
  const { coffer_order, coffer_revision, coffer_draft } = metadata ?? {};
  if (!coffer_order || !(coffer_revision || coffer_draft) || !currency) {
    return undefined;
  }

  const cart = coffer_revision ? { revision: Number(coffer_revision) } : { draftId: coffer_draft };
  return { orderId: coffer_order, currency: currency.toUpperCase(), ...cart };
}

export async function readPayment(stripe: Stripe, id: string): Promise<Payment> {
  const intent = await stripe.paymentIntents.retrieve(id, { expand: ["latest_charge"] });
  if (intent.status !== "succeeded") {
    return { intent, repayments: [] };
  }

  const repayments: Repayment[] = [];
  const uncaptured = intent.amount - intent.amount_received;
  if (uncaptured > 0) {
    repayments.push({ id: `${id}:uncaptured`, state: "done", amountMinor: uncaptured, kind: "refund" });
  }

  // A pending refund counts as done, so that its money is not paid out a second time.
  const newestFirst = await stripe.refunds.list({ payment_intent: id }).autoPagingToArray({ limit: 1000 });
  for (const { id, status, amount, metadata } of newestFirst.reverse()) {
    repayments.push({ id, state: outcomes[status ?? ""] ?? "done", amountMinor: amount, kind: metadata?.coffer_payout ? "payout" : "refund" });
  }

  const remaining = intent.amount_received - chargeOf(intent).amount_refunded;
  const disputes = await stripe.disputes.list({ payment_intent: id, limit: 100 });
  for (const { id, status, amount } of disputes.data.filter(claimsMoney)) {
    const amountMinor = amount < nearlyAll * remaining ? amount : undefined;
    repayments.push({ id, state: outcomes[status] ?? "open", amountMinor, kind: "dispute" });
  }
  return { intent, repayments };
}

/** Returns the charge of a confirmed intent that readPayment has read. */
export function chargeOf(intent: Stripe.PaymentIntent): Stripe.Charge {
  return intent.latest_charge as Stripe.Charge;
}
