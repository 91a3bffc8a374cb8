/**
 * Reads how much of an invoice's price has gone back. Coffer remembers each reversal, so an amount must never change, and a
 * reversal that is undone gets a second one with the opposite amount.
 */
import type { Reversal } from "@coffer-ledger/client";
import type Stripe from "stripe";

import { idOf, sum, totalOf } from "./invoice.js";
import { claimsMoney } from "./money.js";

/** The part of an invoice that sells credits. */
export interface Sale {
  invoice: Stripe.Invoice;
  price: number;
  lineIds: string[];
}

const all = { limit: 1000 };

export async function readReversals(stripe: Stripe, sale: Sale): Promise<Reversal[]> {
  const invoice = sale.invoice.id;
  const payments = await stripe.invoicePayments.list({ invoice, status: "paid" }).autoPagingToArray(all);
  const notes = await stripe.creditNotes.list({ invoice }).autoPagingToArray(all);
  const reversals = ofUnpaid(sale, payments, notes);

  for (const note of notes) {
    const lines = await stripe.creditNotes.listLineItems(note.id).autoPagingToArray(all);
    reversals.push(...ofCreditNote(sale, note, lines));
  }

  // A payment outside Stripe has no intent, and only a credit note can give it back.
  for (const { payment } of payments.filter(({ payment }) => payment.payment_intent)) {
    const filter = { payment_intent: idOf(payment.payment_intent!) };
    const refunds = await stripe.refunds.list(filter).autoPagingToArray(all);
    const disputes = await stripe.disputes.list(filter).autoPagingToArray(all);
    reversals.push(...refunds.flatMap((refund) => ofRefund(sale, refund)), ...disputes.flatMap((dispute) => ofDispute(sale, dispute)));
  }
  return reversals.filter(({ amount }) => amount !== 0);
}

function ofRefund(sale: Sale, { id, amount, status }: Stripe.Refund): Reversal[] {
  const hasFailed = status === "failed" || status === "canceled";
  return undoneIf(hasFailed, { id, amount: shareOf(sale, amount), refund: true });
}

function ofDispute(sale: Sale, dispute: Stripe.Dispute): Reversal[] {
  // An inquiry takes no money.
  if (dispute.status.startsWith("warning_")) {
    return [];
  }

  const isKept = dispute.status === "won" || !claimsMoney(dispute);
  return undoneIf(isKept, { id: dispute.id, amount: shareOf(sale, dispute.amount), refund: false });
}

function ofCreditNote(sale: Sale, note: Stripe.CreditNote, lines: Stripe.CreditNoteLineItem[]): Reversal[] {
  const named = lines.filter((line) => line.invoice_line_item);
  const forCredits = named.filter((line) => sale.lineIds.includes(line.invoice_line_item!));
  const unnamed = note.total - sum(named.map(totalOf));
  const credited = sum(forCredits.map(totalOf)) + shareOf(sale, unnamed);

  // A note of 10.00 with a refund of 6.00 adds 4.00, because the refund counts by itself. A note for seats adds less than
  // 0, which returns the credits that its refund has taken.
  const refunded = sum(note.refunds.filter(({ type }) => type !== "payment_record_refund").map((refund) => shareOf(sale, refund.amount_refunded)));
  return undoneIf(note.status === "void", { id: note.id, amount: credited - refunded, refund: true });
}

/** A contract's credits are granted before its money arrives. Giving its invoice up loses what was unpaid at that time. */
function ofUnpaid(sale: Sale, payments: Stripe.InvoicePayment[], notes: Stripe.CreditNote[]): Reversal[] {
  const { id, total, status, collection_method, status_transitions } = sale.invoice;
  const givenUpAt = status_transitions.marked_uncollectible_at ?? status_transitions.voided_at;
  if (collection_method !== "send_invoice" || givenUpAt === null) {
    return [];
  }

  const paid = payments.filter((payment) => payment.status_transitions.paid_at! < givenUpAt).map((payment) => payment.amount_paid!);
  const credited = notes.filter((note) => note.status !== "void" && note.created < givenUpAt).map((note) => note.pre_payment_amount);
  const unpaid = Math.max(total - sum(paid) - sum(credited), 0);

  // An uncollectible invoice may still be paid.
  return undoneIf(status === "paid", { id: `${id}:unpaid`, amount: shareOf(sale, unpaid), refund: false });
}

/** If credits are 10.00 of an invoice of 50.00, then 1.00 of a refund of 5.00 is for them. */
function shareOf({ invoice, price }: Sale, amount: number): number {
  return invoice.total > price ? Math.round((amount * price) / invoice.total) : amount;
}

function undoneIf(isUndone: boolean, reversal: Reversal): Reversal[] {
  return isUndone ? [reversal, { ...reversal, amount: -reversal.amount }] : [reversal];
}
