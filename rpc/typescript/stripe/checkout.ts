/**
 * A checkout in which one Stripe PaymentIntent pays for an order. Copy it together with cart.ts and intent.ts.
 *
 * It keeps no state: the intent's metadata says what it buys, and Stripe repeats a webhook that fails. Webhooks may
 * repeat, overlap and come in any order. It requires Stripe's API version 2025-03-31 or later, because earlier ones
 * report a partial capture as a refund.
 */
import { type Coffer, CofferError, OrderRefundState } from "@coffer-ledger/client";
import type Stripe from "stripe";

import { atFullPrice, type Cart, type Carts, holdCart, type Offer, sum } from "./cart.js";
import {
  chargeOf, isIntent, type Line, parseLines, partsNote, paymentNote, type Purchase, purchaseOf, refundsOf, requireUnpaid,
  retrieve, stateOf, unpaid,
} from "./intent.js";

/** What to do about one payment. */
export interface Decision {
  orderId: string;
  paymentId: string;
  /** The cart that was paid, which may not be the latest. */
  revision: bigint;
  /** After you capture an authorized payment, another decision follows. */
  action: "capture" | "ship" | "do-not-ship";
  /** The reason for "do-not-ship". */
  note: string;
}

/** Your side of the checkout. */
export interface Shop extends Carts {
  webhookSecret: string;
  /** Stores a decision in place of the same payment's earlier one. Decisions repeat, so ship an order only once. */
  decide(decision: Decision): Promise<void>;
  /** Tells your staff about a refused token, or a refund that has not had its full effect in Coffer. It may repeat. */
  review(orderId: string, note: string): Promise<void>;
}

type Refund = { refundId: string; lines?: Line[]; everything?: boolean; keepWallets?: boolean; undo?: boolean };

export class StripeCheckout {
  constructor(
    private readonly coffer: Coffer,
    private readonly stripe: Stripe,
    private readonly shop: Shop,
  ) {}

  /** Call this whenever the cart changes, one call at a time for each order, and show the shopper the offer. */
  async setCart(intentId: string, cart: Cart): Promise<Offer> {
    const intent = await retrieve(this.stripe, intentId);
    requireUnpaid(intent); // a new revision would free what the payment needs

    const offer = await this.offer(intent, cart);
    if (offer.next !== "pay") {
      return offer;
    }

    // In one update, so that no payment has one cart's amount and another's revision.
    await this.stripe.paymentIntents.update(intentId, {
      amount: Number(offer.dueMinor),
      currency: cart.currency.toLowerCase(),
      metadata: {
        coffer_order: offer.orderId,
        coffer_revision: String(offer.revision),
        coffer_due: String(offer.dueMinor),
        coffer_offered: String(sum(offer.benefits)),
        coffer_unsent: String(offer.unsent),
      },
    });
    return offer;
  }

  /**
   * Places an order that its benefits pay in full. Take the offer from your database, never from the browser.
   * No webhook repeats this call, so run it from a job that retries it until it returns.
   */
  async placeWithoutPayment(intentId: string, offer: Offer): Promise<void> {
    if (offer.dueMinor !== 0n) {
      throw new RangeError(`order ${offer.orderId} has ${offer.dueMinor} left to pay`);
    }
    const { orderId, revision } = offer;
    const purchase = { ...offer, paymentId: `without-payment-${revision}`, offeredMinor: sum(offer.benefits) };

    // If an earlier try has committed, the intent is the second payment, and gets that decision itself.
    const { status } = await retrieve(this.stripe, intentId);
    const known = await this.getOrder(orderId);
    const intentPays = !unpaid.includes(status) && status !== "canceled";
    if (intentPays && !known?.paymentIds.includes(purchase.paymentId)) {
      return this.decide(purchase, "do-not-ship", `payment ${intentId} pays for the order`);
    }

    // Without `paid`, Coffer spends everything or rejects the commit.
    await this.sendRevision(purchase);
    const commit = this.coffer.reservations.commitOrder({ orderId, revision, paymentId: purchase.paymentId });
    const commitNote = await commit.then(({ order }) => order!.note, rejectionNote);
    const note = commitNote || (await this.earlierPaymentsNote(purchase));

    // An open page could still pay for an earlier cart. After a rejection, the shopper needs the intent for the next.
    if (!note && unpaid.includes(status)) {
      await this.stripe.paymentIntents.cancel(intentId);
    }
    await this.decide(purchase, note ? "do-not-ship" : "ship", note);
  }

  /** Takes the raw body and the Stripe-Signature header. If it throws, respond with an error so that Stripe retries. */
  async webhook(body: string | Buffer, signature: string): Promise<void> {
    const { object } = this.stripe.webhooks.constructEvent(body, signature, this.shop.webhookSecret).data;
    if (object.object === "payment_intent") {
      await this.settle(object.id);
    } else if (object.object === "refund" || object.object === "dispute") {
      await this.reverse(object);
    }
  }

  /** Books an intent as it is now, since an event may be old. Call it for a new decision after you resolve a case. */
  async settle(intentId: string): Promise<void> {
    let intent = await retrieve(this.stripe, intentId);
    let booked: string;

    // If the intent changes meanwhile, this call may have overwritten the work of a newer webhook.
    do {
      await this.book(intent);
      booked = stateOf(intent);
      intent = await retrieve(this.stripe, intentId);
    } while (stateOf(intent) !== booked);
  }

  private async offer(intent: Stripe.PaymentIntent, cart: Cart): Promise<Offer> {
    try {
      // The intent's revision can still be paid, and Coffer would not accept it after a higher one.
      await this.sendRevision(purchaseOf(intent));

      // A hold counts what the order has already spent, which an earlier payment's late webhook would then return.
      const earlier = await this.paymentsBefore(cart.orderId, intent.id);
      const standing = await this.bookEnded(earlier);
      if (standing) {
        throw new Error(`the cart cannot change, because payment ${standing} pays for the order`);
      }
      return await holdCart(this.coffer, this.shop, cart);
    } catch (error) {
      if (!(error instanceof CofferError && mayPass(error))) {
        throw error;
      }
      if (!error.unanswered) {
        await this.shop.review(cart.orderId, `the order is offered at the full price: ${error.message}`);
      }
      return atFullPrice(this.shop, cart);
    }
  }

  /** Returns the payments that Coffer has heard of before this one. */
  private async paymentsBefore(orderId: string, paymentId: string): Promise<string[]> {
    const ids = (await this.getOrder(orderId))?.paymentIds ?? [];
    return ids.includes(paymentId) ? ids.slice(0, ids.indexOf(paymentId)) : ids;
  }

  /** Books the cancellation or full refund of each payment, ahead of its webhook. Returns the first that stands, or "". */
  private async bookEnded(paymentIds: string[]): Promise<string> {
    for (const id of paymentIds) {
      const intent = isIntent(id) ? await retrieve(this.stripe, id) : undefined;
      const purchase = intent && purchaseOf(intent);

      if (purchase && intent.status === "canceled") {
        await this.refund(purchase, { refundId: `${id}:canceled`, everything: true });
      } else if (purchase && chargeOf(intent)?.refunded) {
        const refunds = await refundsOf(this.stripe, id);
        if (refunds.some(({ status }) => status === "pending" || status === "requires_action")) {
          return id;
        }
        for (const refund of refunds) {
          await this.bookReversal(purchase, intent, refund);
        }
      } else {
        return id;
      }
    }
    return "";
  }

  /** Returns a note if an earlier payment can take away what a purchase was offered, or has done so. Otherwise "". */
  private async earlierPaymentsNote({ orderId, paymentId, offeredMinor }: Purchase): Promise<string> {
    const earlier = await this.paymentsBefore(orderId, paymentId);
    if (earlier.length === 0) {
      return ""; // the commit's note says all
    }

    const standing = await this.bookEnded(earlier);
    if (standing) {
      return `payment ${standing} also pays for the order`;
    }

    // What this payment's own refunds have returned is not missing, because those goods do not ship.
    const { order, refunds } = await this.coffer.reservations.getOrder({ orderId });
    const inStripe = isIntent(paymentId) ? await refundsOf(this.stripe, paymentId) : [];
    const ownIds = [`${paymentId}:uncaptured`, ...inStripe.map(({ id }) => id)];
    const own = refunds.filter(({ refundId, state }) => ownIds.includes(refundId) && state !== OrderRefundState.UNDONE);

    const spent = order!.benefits.reduce((total, b) => total + b.committedMinor - b.reversedMinor, 0n);
    const covered = spent + sum(own.flatMap(({ shares }) => shares));
    return covered < offeredMinor ? `the benefits pay ${covered}, but ${offeredMinor} was offered` : "";
  }

  /** Sends a revision that was offered during an outage. It has no benefits, so it frees the order's holds. */
  private async sendRevision(purchase: Purchase | undefined): Promise<void> {
    if (purchase?.unsent) {
      const { orderId, revision } = purchase;
      await this.coffer.reservations.holdOrder({ orderId, revision }).catch(ignore("STALE_REVISION", "GONE"));
    }
  }

  /** A decline needs no call: the holds stay, and the same intent can still succeed. */
  private async book(intent: Stripe.PaymentIntent): Promise<void> {
    const purchase = purchaseOf(intent);
    if (!purchase) {
      return;
    }

    if (intent.status === "requires_capture" || intent.status === "succeeded") {
      await this.commit(purchase, intent);
    } else if (intent.status === "canceled") {
      await this.cancel(purchase);
    }
  }

  /** An authorization counts as paid, because the holds would expire long before its capture. */
  private async commit(purchase: Purchase, intent: Stripe.PaymentIntent): Promise<void> {
    const { orderId, revision, paymentId } = purchase;
    await this.sendRevision(purchase);

    const commit = this.coffer.reservations.commitOrder({ orderId, revision, paymentId, paid: true });
    let note = await commit.then(({ order }) => order!.note, rejectionNote);
    note ||= await this.earlierPaymentsNote(purchase);
    note ||= await this.returnUncaptured(purchase, intent);
    note ||= paymentNote(intent);

    const next = intent.status === "succeeded" ? "ship" : "capture";
    await this.decide(purchase, note ? "do-not-ship" : next, note);
  }

  /** Refunds the units that a partial capture names, as in coffer_uncaptured: '{"socks":1}'. Returns any problem. */
  private async returnUncaptured(purchase: Purchase, intent: Stripe.PaymentIntent): Promise<string> {
    const partial = intent.status === "succeeded" && intent.amount_received < intent.amount;
    if (!partial) {
      return "";
    }

    const lines = parseLines(intent.metadata.coffer_uncaptured);
    if (!lines?.length) {
      return `${intent.amount_received} of ${intent.amount} was captured, and coffer_uncaptured names no units`;
    }
    return this.refund(purchase, { refundId: `${intent.id}:uncaptured`, lines });
  }

  /** Frees a cancelled intent's holds, or returns what its authorization has spent. */
  private async cancel(purchase: Purchase): Promise<void> {
    const { reservations } = this.coffer;
    const { orderId, revision, paymentId } = purchase;
    await this.decide(purchase, "do-not-ship", "the payment was cancelled");

    const known = await this.getOrder(orderId);
    if (known?.paymentIds.includes(paymentId)) {
      // Plain `everything` would also return what an earlier payment has bought.
      const earlier = await this.paymentsBefore(orderId, paymentId);
      const standing = await this.bookEnded(earlier);
      const note = await this.refund(purchase, { refundId: `${paymentId}:canceled`, everything: true, keepWallets: standing !== "" });
      return this.review(purchase, paymentId, standing ? `gift cards stay spent, because payment ${standing} stands` : note);
    }

    // The order may have a newer cart, be paid by another intent, or be archived.
    await reservations.releaseOrder({ orderId, revision }).catch(ignore("STALE_REVISION", "ILLEGAL_STATE", "GONE"));
  }

  /** Books a refund or dispute. Coffer's undo is final, so the order of their events does not matter. */
  private async reverse(reversal: Stripe.Refund | Stripe.Dispute): Promise<void> {
    if (typeof reversal.payment_intent !== "string") {
      return;
    }
    const intent = await retrieve(this.stripe, reversal.payment_intent);
    const purchase = purchaseOf(intent);
    if (!purchase) {
      return;
    }

    // The event may have overtaken its payment's, and may change the decision. An archived order takes no commit.
    const { orderId } = purchase;
    const known = await this.getOrder(orderId);
    if (!known?.archived) {
      await this.settle(intent.id);
    }

    const note = await this.bookReversal(purchase, intent, reversal);
    await this.review(purchase, reversal.id, note);
    await this.review(purchase, intent.id, await partsNote(this.stripe, intent));
  }

  /** A refund names the returned units in its metadata, as in coffer_lines: '{"socks":2}'. Returns any problem. */
  private async bookReversal(purchase: Purchase, intent: Stripe.PaymentIntent, reversal: Stripe.Refund | Stripe.Dispute): Promise<string> {
    const { id: refundId, status, amount, metadata } = reversal;
    if (status === "failed" || status === "canceled" || status === "won") {
      return this.refund(purchase, { refundId, undo: true });
    }
    if (status !== "succeeded" && status !== "lost") {
      return "";
    }

    const lines = parseLines(metadata?.coffer_lines);
    if (!lines) {
      return 'coffer_lines is not of the form {"socks":2}';
    }
    if (lines.length > 0) {
      return this.refund(purchase, { refundId, lines });
    }

    const refundedBefore = status === "lost" ? (chargeOf(intent)?.amount_refunded ?? 0) : 0;
    const whole = amount + refundedBefore >= intent.amount_received;
    return whole ? this.refund(purchase, { refundId, everything: true, keepWallets: true }) : "";
  }

  /** Returns the reason why the refund has not had its full effect, or "". */
  private async refund({ orderId, paymentId }: Purchase, request: Refund): Promise<string> {
    try {
      const { order } = await this.coffer.reservations.refundOrder({ orderId, paymentId, ...request });
      const { state, note, unmatchedLineIds } = order!.refund!;
      if (state === OrderRefundState.WAITING) {
        return ""; // Coffer applies it once it fits, or opens a case
      }

      const unmatched = unmatchedLineIds.length > 0 && order!.benefits.length > 0;
      return note || (unmatched ? `no quote lists ${unmatchedLineIds.join(", ")}` : "");
    } catch (error) {
      return rejectionNote(error);
    }
  }

  private getOrder(orderId: string) {
    return this.coffer.reservations.getOrder({ orderId }).catch(ignore("RESERVATION_NOT_FOUND", "GONE"));
  }

  private decide({ orderId, paymentId, revision }: Purchase, action: Decision["action"], note: string): Promise<void> {
    return this.shop.decide({ orderId, paymentId, revision, action, note });
  }

  private async review({ orderId }: Purchase, stripeId: string, note: string): Promise<void> {
    if (note) {
      await this.shop.review(orderId, `${stripeId}: ${note}`);
    }
  }
}

/** Returns the message of a final rejection, such as GONE. Throws an error that may pass, so that the call is repeated. */
function rejectionNote(error: unknown): string {
  if (!(error instanceof CofferError) || mayPass(error)) {
    throw error;
  }
  return error.message;
}

function mayPass({ unanswered, reason }: CofferError): boolean {
  return unanswered || ["", "UNAUTHENTICATED", "PERMISSION_DENIED", "APPROVAL_REQUIRED"].includes(reason); // a proxy gives no reason
}

function ignore(...reasons: string[]): (error: unknown) => undefined {
  return (error) => {
    if (!(error instanceof CofferError && reasons.includes(error.reason))) {
      throw error;
    }
  };
}
