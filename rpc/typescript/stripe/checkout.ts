/**
 * A checkout with Stripe's PaymentIntents or Checkout Sessions. Copy it together with cart.ts, intent.ts and money.ts.
 *
 * It keeps no state: the intent's metadata says what it buys, and Stripe repeats a webhook that fails. Webhooks may
 * repeat, overlap and come in any order. It requires Stripe's API version 2025-03-31 or later, because earlier ones
 * report a partial capture as a refund.
 *
 * Carts: call priceCart at every view, and setCart or openSession when the shopper goes to pay. Only these two hold money.
 * setCart throws once the intent has a voucher or is processing, paid or cancelled, and with ORDER_PAID once the order is
 * paid. A cancelled intent or an expired session releases nothing, because another page may have the same revision. Call
 * ReleaseOrder when the order is cancelled. A refused token counts as an outage. If an outage outlasts Stripe's retries,
 * resend the failed events from Stripe.
 *
 * Floods: if setCart or openSession throws OVERLOADED, keep the cart and its codes, tell the shopper that the shop is
 * busy, and call again after the error's `detail.retryAfterMs`.
 *
 * Slow payments: the holds are extended to 20 days for a bank debit, its microdeposits or a transfer, and past the end of
 * a QR code or a voucher such as Pix or Boleto, but never beyond their max_lifetime. After a failed debit, they stay until
 * the shopper pays or you release the order.
 *
 * Captures: capture before you ship, because an expired authorization returns the gift cards. What a partial capture
 * leaves out is a payout, so return the missing goods, and capture `owedMinor` less.
 *
 * Refunds: every refund is a payout, so a refund without a return or an overpayment leaves the order underpaid. A
 * failed refund is owed again, and goes to `review`. Give store credit or finish an exchange before payOut, which calls
 * `review` if the order is disputed, overpaid or not captured, or if Stripe refuses the refund, as it does for a Boleto.
 * Stripe may repeat an error for 24 hours. A lost dispute is a reversal that keeps gift cards spent. payOut also calls
 * `review` if a refund was undone in Coffer, but not at Stripe. If Stripe refuses a refund, the order still owes the
 * money: send it by bank transfer, and report the payout under the transfer's ID.
 *
 * Gift cards that you sell: mark their lines as `giftCard`. When the order ships, call sellGiftCard with its `orderId`, so
 * that a lost dispute freezes the card.
 *
 * To run the tests, use `npm run test:stripe` in rpc/typescript.
 */
import { isDeepStrictEqual } from "node:util";

import { type BenefitState, type Coffer, CofferError, type OrderDetails, type Plain } from "@coffer-ledger/client";
import type Stripe from "stripe";

import {
  atFullPrice, type Bill, type Cart, type Carts, comparedWith, fullPrice, holdCart, type Offer, type Price, priceCart, type Purchase,
  type Shown, type View,
} from "./cart.js";
import { metadataOf, type Payment, purchaseOf, readPayment, type Repayment, unpaid, type Wait, waitOf } from "./intent.js";
import { checkCurrency } from "./money.js";

/** What to do about an order. */
export interface Decision {
  orderId: string;
  /** The cart that was paid, which may not be the latest. */
  revision: number;
  /** After you capture an authorized payment, another decision follows. */
  action: "capture" | "ship" | "do-not-ship";
  /** The intent to capture. */
  paymentId?: string;
  /** The reason for "do-not-ship", for people to read. */
  note: string;
}

/** Your side of the checkout. */
export interface Shop extends Carts {
  webhookSecret: string;
  /** Stores a decision in place of the order's earlier one. Decisions repeat, so ship an order only once. */
  decide(decision: Decision): Promise<void>;
  /** Tells your staff about a refused token, a failed debit, or a refund or extension that has not had its full effect. It may repeat. */
  review(orderId: string, note: string): Promise<void>;
}

/** Stripe keeps a session open for 30 minutes to 24 hours. Its holds last a margin longer, for the webhook. */
const sessionSeconds = { least: 31 * 60, most: 23 * 3600, margin: 10 * 60 };

export class StripeCheckout {
  constructor(
    private readonly coffer: Coffer,
    private readonly stripe: Stripe,
    private readonly shop: Shop,
  ) {}

  /** Call this whenever you show a cart or a product. In an outage or a flood, it returns the full price as `unanswered`. */
  async priceCart(cart: View): Promise<Price & { unanswered: boolean }> {
    try {
      return { ...(await priceCart(this.coffer, this.shop, cart)), unanswered: false };
    } catch (error) {
      if (!(error instanceof CofferError && mayPass(error))) {
        throw error;
      }
      return { ...fullPrice(cart), unanswered: true };
    }
  }

  /**
   * Call this when the shopper goes to pay, one call at a time for each intent, and follow the offer's `next`.
   * Omit `shown` only if the shopper has yet to see any price, and your payment form shows the offer.
   */
  async setCart(intentId: string, cart: Cart, shown?: Shown): Promise<Offer> {
    await this.requireStatus(intentId, unpaid);

    const offer = comparedWith(shown, await this.offer(cart));
    if (offer.next === "pay") {
      await this.setBill(intentId, offer);
    }
    return offer;
  }

  /** Says what an intent pays. Call it yourself only for an edit of a paid order, which you have held with HoldOrder. */
  async setBill(intentId: string, bill: Bill): Promise<void> {
    checkCurrency(bill.currency);

    // In one update, so that no payment has one cart's amount and another's revision.
    await this.stripe.paymentIntents.update(intentId, { amount: bill.dueMinor, currency: bill.currency.toLowerCase(), metadata: metadataOf(bill) });
  }

  /** Like setCart, but replaces the order's previous Checkout Session. `page` must add no tax, shipping or discount. */
  async openSession(previousId: string | undefined, cart: Cart, page: Stripe.Checkout.SessionCreateParams, shown?: Shown): Promise<Offer & { session?: Stripe.Checkout.Session }> {
    const { sessions } = this.stripe.checkout;
    const previous = previousId ? await sessions.retrieve(previousId) : undefined;
    if (previous?.status === "open") {
      await sessions.expire(previous.id); // which fails if the shopper has just paid
    } else if (typeof previous?.payment_intent === "string") {
      await this.requireStatus(previous.payment_intent, ["requires_payment_method", "canceled"]);
    }

    const { least, most, margin } = sessionSeconds;
    const seconds = Math.min(Math.max(Number.parseInt(cart.ttl ?? "0s", 10), least), most);
    const offer = comparedWith(shown, await this.offer({ ...cart, ttl: `${seconds + margin}s` }));
    if (offer.next !== "pay") {
      return offer;
    }

    // The intent exists only once the shopper confirms, and does not inherit the session's own metadata.
    const metadata = metadataOf(offer);
    const price = { unit_amount: offer.dueMinor, currency: cart.currency.toLowerCase() };
    const session = await sessions.create({
      ...page,
      mode: "payment",
      line_items: [{ quantity: 1, price_data: { ...price, product_data: { name: `Order ${cart.orderId}` } } }],
      expires_at: Math.floor(Date.now() / 1000) + seconds,
      metadata: { ...page.metadata, ...metadata },
      payment_intent_data: { ...page.payment_intent_data, metadata: { ...page.payment_intent_data?.metadata, ...metadata } },
    });
    return { ...offer, session };
  }

  /**
   * Places an order for which nothing is due. Take the offer from your database, never from the browser.
   * No webhook repeats this call, so run it from a job that retries it until it returns.
   */
  async placeWithoutPayment(intentId: string | undefined, offer: Bill): Promise<void> {
    const { orderId, dueMinor } = offer;
    if (dueMinor !== 0) {
      throw new RangeError(`order ${orderId} has ${dueMinor} left to pay`);
    }

    const intent = intentId ? await this.stripe.paymentIntents.retrieve(intentId) : undefined;
    const open = intent && unpaid.includes(intent.status);
    const intentPays = intent && !open && intent.status !== "canceled";
    if (intentPays) {
      return this.settleOrder(orderId, intentId);
    }

    // Without `paid`, Coffer spends everything or rejects the commit.
    const revision = offer.revision ?? (await this.holdDraft(offer));
    const commit = this.coffer.orders.commitOrder({ orderId, revision, paymentId: `without-payment-${revision}`, amountMinor: 0 });
    const rejected = await commit.then(() => "", rejectionNote);

    // An open page could still pay for an earlier cart. After a rejection, the shopper needs the intent for the next.
    if (open && !rejected) {
      await this.stripe.paymentIntents.cancel(intent.id);
    }
    await this.settleOrder(orderId);
  }

  /**
   * Refunds what Coffer says that the order owes for its returns, and tells your staff if it cannot. Calls may repeat
   * and overlap. No webhook repeats this call, so run it from a job that retries it until it returns.
   */
  async payOut(orderId: string): Promise<void> {
    let lastId = "";
    let refused: { refund: object; message: string } | undefined;
    for (;;) {
      const payments = await this.paymentsOf(orderId);
      const obstacle = await this.book(payments);
      const known = await this.coffer.orders.getOrder({ orderId });
      const { owedMinor, verdict } = known.order;
      if (known.changing) {
        throw new Error(`order ${orderId} is being changed; try again`);
      }

      // After a refund that fails at once, the next one would fail too.
      const payouts = payments.flatMap(({ repayments }) => repayments.filter(({ kind }) => kind === "payout"));
      const hasFailed = payouts.some(({ id, state }) => id === lastId && state === "undone");
      if (owedMinor === 0 || hasFailed) {
        return this.settleOrder(orderId);
      }

      const balanced = verdict === "ORDER_VERDICT_SHIP" || verdict === "ORDER_VERDICT_REFUNDED";
      const captured = payments.filter(({ intent }) => intent.status === "succeeded").map(({ intent }) => intent.id);
      const source = known.payments.find(({ paymentId, standingMinor }) => standingMinor && captured.includes(paymentId));
      const problem = obstacle || uncountedRepayment(payments, known);
      if (problem || !balanced || !source) {
        await this.shop.review(orderId, `cannot pay out: ${problem || "that takes a balanced order and a captured payment"}`);
        return this.settleOrder(orderId);
      }

      // Two calls that have seen the same payouts send the same key, so Stripe makes only one refund.
      const idempotencyKey = `${orderId}:payout-${payouts.length}`;
      const amount = Math.min(owedMinor, source.standingMinor!);
      const refund = { payment_intent: source.paymentId, amount, metadata: { coffer_payout: idempotencyKey } };
      if (refused && isDeepStrictEqual(refund, refused.refund)) {
        await this.shop.review(orderId, `cannot pay out: Stripe refuses to refund ${amount} of ${source.paymentId}: ${refused.message}`);
        return this.settleOrder(orderId);
      }

      try {
        lastId = (await this.stripe.refunds.create(refund, { idempotencyKey })).id;
      } catch (error) {
        // A refund in the dashboard may have come first, so the staff hear of a refusal only if the same is still owed.
        refused = { refund, message: refusalNote(error) };
      }
    }
  }

  /** Takes the raw body and the Stripe-Signature header. If it throws, respond with an error so that Stripe retries. */
  async webhook(body: string | Buffer, signature: string): Promise<void> {
    const event = this.stripe.webhooks.constructEvent(body, signature, this.shop.webhookSecret);
    const { object } = event.data;
    if (event.type === "checkout.session.async_payment_failed") {
      await this.reviewFailedDebit(purchaseOf(event.data.object));
    } else if (object.object === "payment_intent") {
      await this.settle(object.id);
    } else if ((object.object === "refund" || object.object === "dispute") && typeof object.payment_intent === "string") {
      await this.settle(object.payment_intent, object.id);
    }
  }

  /** Books an intent as it is now, since an event may be old. Call it for a new decision after you resolve a case. */
  async settle(intentId: string, repaymentId?: string): Promise<void> {
    const intent = await this.stripe.paymentIntents.retrieve(intentId);
    const orderId = purchaseOf(intent)?.orderId;
    const hasBegun = !unpaid.includes(intent.status) || waitOf(intent);
    if (!orderId || !hasBegun) {
      return; // after a decline, the holds stay, and the same intent can still succeed
    }

    // An archived order opens a case for each call, so it gets only the refund or dispute that is new.
    if (repaymentId && (await this.getOrder(orderId))?.archived) {
      const { repayments } = await readPayment(this.stripe, intentId);
      await this.bookRepayments(orderId, { intent, repayments: repayments.filter(({ id }) => id === repaymentId) });
    } else {
      await this.settleOrder(orderId, intentId);
    }
  }

  private async settleOrder(orderId: string, intentId?: string): Promise<void> {
    const stateOf = (all: Payment[]) => all.map(({ intent, repayments }) => [intent.id, intent.status, repayments]);
    let payments = await this.paymentsOf(orderId, intentId);
    let booked: Payment[];

    // If a payment changes meanwhile, this call may have overwritten the decision of a newer webhook.
    do {
      booked = payments;
      const obstacle = await this.book(booked);
      await this.decide(orderId, booked, obstacle);
      payments = await this.paymentsOf(orderId, intentId);
    } while (!isDeepStrictEqual(stateOf(payments), stateOf(booked)));
  }

  private async decide(orderId: string, payments: Payment[], obstacle: string): Promise<void> {
    const known = await this.getOrder(orderId);
    const { verdict = "ORDER_VERDICT_UNPAID", verdictRevision: revision = 0, differenceMinor } = known?.order ?? {};
    if (obstacle || verdict !== "ORDER_VERDICT_SHIP") {
      const note = obstacle || verdict.replace("ORDER_VERDICT_", "") + (differenceMinor ? ` by ${differenceMinor}` : "");
      return this.shop.decide({ orderId, revision, action: "do-not-ship", note });
    }

    const paymentId = payments.find(({ intent }) => intent.status === "requires_capture")?.intent.id;
    await this.shop.decide({ orderId, revision, action: paymentId ? "capture" : "ship", paymentId, note: "" });
  }

  private async offer(cart: Cart): Promise<Offer> {
    try {
      // The order takes carts again once its payment is cancelled, whose webhook may not have been delivered yet.
      await this.book(await this.paymentsOf(cart.orderId));
      return await holdCart(this.coffer, this.shop, cart);
    } catch (error) {
      if (!(error instanceof CofferError && mayPass(error))) {
        throw error;
      }

      // A flood passes, and its shoppers have come for the discount. They wait instead of paying the full price.
      if (error.reason === "OVERLOADED") {
        throw error;
      }

      if (!error.unanswered) {
        await this.shop.review(cart.orderId, `the order is offered at the full price: ${error.message}`);
      }
      return atFullPrice(this.shop, cart);
    }
  }

  /** Returns the revision to commit for a draft. The draft has no codes, so it frees what an unanswered call has held. */
  private async holdDraft({ orderId, draftId }: Purchase, paymentId?: string): Promise<number> {
    // After a chargeback the order takes carts again, and a repeated webhook must not replace the shopper's new cart.
    const counted = (await this.getOrder(orderId))?.payments.find((payment) => payment.paymentId === paymentId);
    if (counted?.revision) {
      return counted.revision;
    }

    try {
      // The shopper has paid the full 100.00, so an automatic 20 % would leave the order overpaid.
      const draft = { ...(await this.shop.draftOf(draftId!)), automatic: false };
      const offer = await holdCart(this.coffer, this.shop, draft);
      return offer.revision;
    } catch (error) {
      if (error instanceof CofferError && error.reason === "ORDER_PAID") {
        return error.paidRevision;
      }
      throw error;
    }
  }

  /** Tells Coffer what Stripe knows. Returns a reason not to ship that the verdict does not cover, or "". */
  private async book(payments: Payment[]): Promise<string> {
    const obstacles: string[] = [];
    for (const { intent, repayments } of payments) {
      const purchase = purchaseOf(intent);
      if (purchase) {
        obstacles.push(await this.bookIntent(purchase, intent).then(() => "", rejectionNote));
        obstacles.push(intent.status === "processing" ? `${intent.id} is processing` : ""); // as a capture can be
        obstacles.push(await this.bookRepayments(purchase.orderId, { intent, repayments }));
      }
    }
    return obstacles.find(Boolean) ?? "";
  }

  private async bookIntent(purchase: Purchase, intent: Stripe.PaymentIntent): Promise<void> {
    const { orders } = this.coffer;
    const { orderId, currency } = purchase;
    const { id: paymentId, status } = intent;

    // An authorization counts as paid, because the holds would expire long before its capture.
    if (status === "requires_capture" || status === "succeeded") {
      const amountMinor = Math.max(intent.amount, intent.amount_received);
      const revision = purchase.revision ?? (await this.holdDraft(purchase, paymentId));
      await orders.commitOrder({ orderId, revision, paymentId, amountMinor, currency, paid: true, channel: "stripe" });
      return;
    }

    const known = await this.getOrder(orderId);
    const counted = known?.payments.some((payment) => payment.paymentId === paymentId);
    const wait = waitOf(intent);
    if (status === "canceled" && counted) {
      await orders.reversePayment({ orderId, paymentId, reversalId: `${paymentId}:canceled`, wallets: "REVERSAL_WALLETS_RETURN" });
    } else if (wait && !purchase.draftId) {
      for (const benefit of known?.order.benefits.filter((b) => b.state === "RESERVATION_STATE_RESERVED") ?? []) {
        await this.extend(orderId, benefit, wait);
      }
    }
  }

  private async extend(orderId: string, { benefitKey, attempt }: Plain<BenefitState>, wait: Wait): Promise<void> {
    // A repeated webhook finds less time left, so a conflict means that the hold is already extended.
    const extendBy = (seconds: number, step: string): Promise<string> => {
      const extension = { orderId, benefitKey, attempt, ttl: { seconds: BigInt(seconds) }, operationId: `${wait.id}:${step}` };
      return this.coffer.reservations.extend(extension).catch(ignore("IDEMPOTENCY_CONFLICT")).then(() => "", rejectionNote);
    };

    const tooLong = await extendBy(wait.seconds, "all");
    if (!tooLong) {
      return;
    }

    const allowed = allowedSeconds(tooLong);
    const rejected = await extendBy(Math.max(allowed, wait.leastSeconds), "enough");
    if (!rejected) {
      return;
    }

    if (allowed > 0) {
      await extendBy(allowed, "part");
    }
    await this.shop.review(orderId, `${benefitKey} may expire before ${wait.id} is paid: ${rejected}`);
  }

  /** Returns a reason not to ship, or "". */
  private async bookRepayments(orderId: string, { intent, repayments }: Payment): Promise<string> {
    const open = repayments.find(({ state }) => state === "open");
    let obstacle = open ? `${open.id} is not decided yet` : "";

    for (const back of repayments.filter(({ state }) => state !== "open")) {
      const problem = await this.bookRepayment(orderId, intent.id, back).then(() => "", rejectionNote);
      if (problem) {
        obstacle = `${back.id}: ${problem}`;
        await this.shop.review(orderId, obstacle);
      }
    }
    return obstacle;
  }

  private async bookRepayment(orderId: string, paymentId: string, { id, state, amountMinor, kind }: Repayment): Promise<void> {
    const { orders } = this.coffer;
    const known = await this.getOrder(orderId);
    const booked = known?.refunds.find(({ refundId }) => refundId === id);
    const undo = state === "undone";

    if (kind !== "dispute" && undo && booked?.state !== "ORDER_REFUND_STATE_UNDONE") {
      await this.shop.review(orderId, `${id} has not reached the customer`);
    }

    // After a dispute, the shopper may have the goods, so gift cards stay spent.
    const isReversal = kind === "dispute" || booked?.reversal;
    const order = isReversal
      ? await orders.reversePayment({ orderId, paymentId, undo, reversalId: id, amountMinor, wallets: "REVERSAL_WALLETS_KEEP" })
      : await orders.refundOrder({ orderId, paymentId, undo, refundId: id, paymentAmountMinor: amountMinor });

    if (order.refund!.note) {
      await this.shop.review(orderId, `${id}: ${order.refund!.note}`);
    }
  }

  private async reviewFailedDebit(purchase: Purchase | undefined): Promise<void> {
    if (purchase) {
      await this.shop.review(purchase.orderId, "a debit has failed; unless the shopper pays again, release the order to free its holds");
    }
  }

  /** Reads the intents that Coffer has counted for an order, and one more. */
  private async paymentsOf(orderId: string, intentId = ""): Promise<Payment[]> {
    const counted = (await this.getOrder(orderId))?.payments.map(({ paymentId }) => paymentId) ?? [];
    const ids = [...new Set([...counted, intentId])].filter((id) => id.startsWith("pi_"));
    return Promise.all(ids.map((id) => readPayment(this.stripe, id)));
  }

  /** Keeps a new revision from freeing what a payment needs. */
  private async requireStatus(intentId: string, allowed: string[]): Promise<void> {
    const intent = await this.stripe.paymentIntents.retrieve(intentId);
    if (!allowed.includes(intent.status)) {
      throw new Error(`the cart cannot change, because payment ${intentId} has the status ${intent.status}`);
    }
    if (waitOf(intent)?.fixesCart) {
      throw new Error(`the cart cannot change, because the shopper can still pay the voucher, debit or transfer of ${intentId}`);
    }
  }

  private getOrder(orderId: string) {
    return this.coffer.orders.getOrder({ orderId }).catch(ignore("RESERVATION_NOT_FOUND", "GONE"));
  }
}

/**
 * Describes money that Stripe has given back and Coffer does not count, or returns "". If somebody undoes a payout of 7
 * whose refund has succeeded, the order owes 7 again, and another refund would give the customer 14.
 */
function uncountedRepayment(payments: Payment[], known: OrderDetails): string {
  for (const { intent, repayments } of payments) {
    const { amountMinor = 0, standingMinor = 0 } = known.payments.find(({ paymentId }) => paymentId === intent.id) ?? {};
    const done = repayments.filter(({ state }) => state === "done");
    const left = done.reduce((rest, back) => rest - (back.amountMinor ?? rest), amountMinor);

    if (standingMinor > 0 && standingMinor > left) {
      return `Stripe has given back ${standingMinor - left} more of ${intent.id} than Coffer counts; if a payout was undone by mistake, report it under a new ID`;
    }
  }
  return "";
}

/** Returns the message of a final rejection, such as GONE. Throws an error that may pass, so that the call is repeated. */
function rejectionNote(error: unknown): string {
  if (!(error instanceof CofferError) || mayPass(error)) {
    throw error;
  }
  return error.message;
}

/** Returns the message of an error that Stripe would repeat. Throws any other, such as an outage or a rate limit. */
function refusalNote(error: unknown): string {
  const { type, message } = error as Stripe.errors.StripeError;
  if (!["StripeInvalidRequestError", "StripeCardError", "StripePermissionError"].includes(type)) {
    throw error;
  }
  return message;
}

/** Returns the longest extension that a TTL_TOO_LONG allows, as in "0s to 167h59m58s", less a minute for the next call. */
function allowedSeconds(rejection: string): number {
  const [, hours = "0", minutes = "0"] = /0s to (?:(\d+)h)?(\d+)m\d/.exec(rejection) ?? [];
  return (Number(hours) * 60 + Number(minutes) - 1) * 60;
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
