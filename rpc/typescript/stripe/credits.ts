/**
 * Sells usage credits through Stripe's invoices. Copy it together with invoice.ts, reversals.ts and money.ts.
 *
 * It keeps no state, so webhooks may repeat, overlap and come in any order. It requires Stripe's API version 2025-12-15 or
 * later. It is tested against a stand-in, and has not run against Stripe itself.
 *
 * Setup: Coffer's client needs a token with the role service.
 *
 *     const credits = new StripeCredits(coffer, new Stripe(secretKey), { webhookSecret, unit: "CREDIT", cutOver, walletOf });
 *
 * Events: send it invoice.finalized, invoice.paid, invoice.voided and invoice.marked_uncollectible, and all events of credit
 * notes, refunds and disputes.
 *
 * Prices: a price's metadata says what one unit of it buys. Never change it; create another price instead. Lines of other
 * prices, such as seats or overage, count neither as credits nor as revenue.
 *
 *     coffer_credits        the credits of a pack or of a whole period; a year of 1,000 a month has 12000
 *     coffer_carry          the most unspent credits that a renewal carries over
 *     coffer_trial_credits  the credits of a trial, which otherwise has none
 *
 * Periods: an invoice's credits last for the period of its lines, and a period of several months arrives month by month. A
 * pack never expires if it has an invoice of its own, so enable invoice_creation for its Checkout Session.
 *
 * Changes: upgrade with proration_behavior "always_invoice", or the added credits arrive only with the next renewal.
 * Schedule a downgrade or a cancellation for the period's end. The customer keeps the period's credits, so an invoice that
 * gives their price back is refused, and so are the later upgrades of that period.
 *
 * Contracts: an invoice with the collection_method "send_invoice" buys its credits once it is finalized. If you void it or
 * mark it uncollectible, its unpaid part counts as a lost dispute.
 *
 * Refunds: a credit note counts as a refund of the lines that it names, and any other refund is divided among all lines. If
 * you write a credit note for a refund that you have made, link the two, or the money counts twice.
 *
 * To run the tests, use `npm run test:stripe` in rpc/typescript.
 */
import { Billing, type Coffer, type ProviderPayment } from "@coffer-ledger/client";
import type Stripe from "stripe";

import { checkUpgrade, idOf, readLines, readReplaced, termsOf } from "./invoice.js";
import { checkCurrency } from "./money.js";
import { readReversals } from "./reversals.js";

/** Your side of the sale. */
export interface Platform {
  webhookSecret: string;
  /** The unit of your wallets, such as "CREDIT". */
  unit: string;
  /**
   * Invoices that bought their credits before this time are left alone, and so are their refunds. Never change it. If you
   * have imported no balances, pass `new Date(0)`.
   */
  cutOver: Date;
  /** Returns the wallet of a Stripe customer. The wallet must exist. */
  walletOf(customerId: string): Promise<string>;
}

export class StripeCredits {
  constructor(
    private readonly coffer: Coffer,
    private readonly stripe: Stripe,
    private readonly platform: Platform,
  ) {}

  /** Call this with the raw body of each webhook, and its header Stripe-Signature. If it throws, fail the webhook. */
  async webhook(body: string | Buffer, signature: string): Promise<void> {
    const event = this.stripe.webhooks.constructEvent(body, signature, this.platform.webhookSecret);
    for (const invoiceId of await this.invoicesOf(event)) {
      await this.sync(invoiceId);
    }
  }

  /** Books an invoice as it is now, since an event may be old. Call it yourself for webhooks that Stripe has given up. */
  async sync(invoiceId: string): Promise<void> {
    const payment = await this.read(invoiceId);
    if (payment) {
      await new Billing(this.coffer, { payment: async () => payment }, { unit: this.platform.unit }).sync(invoiceId);
    }
  }

  private async invoicesOf({ data: { object } }: Stripe.Event): Promise<string[]> {
    // A draft buys nothing, and may be deleted by now.
    if (object.object === "invoice" && object.status !== "draft") {
      return [object.id];
    }
    if (object.object === "credit_note") {
      return [idOf(object.invoice)];
    }
    if ((object.object === "refund" || object.object === "dispute") && object.payment_intent) {
      const payment = { type: "payment_intent", payment_intent: idOf(object.payment_intent) } as const;
      const { data } = await this.stripe.invoicePayments.list({ payment, status: "paid" });
      return data.map(({ invoice }) => idOf(invoice));
    }
    return [];
  }

  /** Returns undefined unless the invoice has bought credits since the cut-over. */
  private async read(id: string): Promise<ProviderPayment | undefined> {
    const invoice = await this.stripe.invoices.retrieve(id);
    const isContract = invoice.collection_method === "send_invoice";

    // A renewal whose card fails before the cut-over and works after it is in no imported balance.
    const boughtAt = isContract ? invoice.status_transitions.finalized_at : invoice.status_transitions.paid_at;
    if (boughtAt === null || boughtAt * 1000 < this.platform.cutOver.getTime()) {
      return undefined;
    }

    const lines = await readLines(this.stripe, invoice);
    if (lines.length === 0) {
      return undefined;
    }
    checkCurrency(invoice.currency.toUpperCase());

    const terms = termsOf(invoice, lines);
    if (terms.credits === 0) {
      return undefined;
    }
    await checkUpgrade(this.stripe, invoice);

    return {
      ...terms,
      id,
      wallet: await this.platform.walletOf(invoice.customer ? idOf(invoice.customer) : invoice.customer_account!),
      currency: invoice.currency,
      paid: invoice.status === "paid",
      invoiced: isContract,
      replaces: await readReplaced(this.stripe, invoice),
      reversals: await readReversals(this.stripe, { invoice, price: terms.price, lineIds: lines.map(({ item }) => item.id) }),
    };
  }
}
