/** A customer and a stand-in for Stripe's Billing API, without a network, for the tests of credits.ts. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";

import { Coffer, type WalletPolicyInput } from "@coffer-ledger/client";
import Stripe from "stripe";

import type { Dev } from "../test/dev.js";
import { StripeCredits } from "./credits.js";
import * as objects from "./objects.fixture.js";

type Line = Stripe.InvoiceLineItem;
type Period = Stripe.InvoiceLineItem.Period;
type Announced = Stripe.Invoice | Stripe.CreditNote | Stripe.Refund | Stripe.Dispute;

export const day = 86_400;

const secret = "whsec_test";

/** Small, so that the sample must read further pages. */
const pageSize = 2;

const prices: Stripe.Price[] = [];

export function newPrice(amount: number | null, metadata: Stripe.Metadata, fields: Partial<Stripe.Price> = {}): Stripe.Price {
  prices.push(objects.price(amount, { metadata, ...fields }));
  return prices.at(-1)!;
}

/** A line of a subscription. */
export function subscribed(price: Stripe.Price, period: Period, fields: Partial<Line> = {}, proration = false): Line {
  const details = { invoice_item: null, proration, proration_details: null, subscription: "sub_1", subscription_item: "si_1" };
  const parent = { type: "subscription_item_details", subscription_item_details: details, invoice_item_details: null } as const;
  return objects.line(price, fields.amount ?? price.unit_amount!, { period, parent, ...fields });
}

/** A proration, whose amount is negative for unused time. */
export function prorated(price: Stripe.Price, period: Period, amount: number, fields: Partial<Line> = {}): Line {
  return subscribed(price, period, { amount, ...fields }, true);
}

export class Subscriber {
  readonly wallet = randomUUID();
  readonly credits: StripeCredits;

  private readonly stripe: Stripe;
  private readonly invoices: Stripe.Invoice[] = [];
  private readonly payments: Stripe.InvoicePayment[] = [];
  private readonly notes: Stripe.CreditNote[] = [];
  private readonly refunds: Stripe.Refund[] = [];
  private readonly disputes: Stripe.Dispute[] = [];
  private readonly events: string[] = [];

  /** `now` is Stripe's time, in seconds, and begins at the cut-over. */
  private constructor(private readonly dev: Dev, public now: number) {
    const httpClient = Stripe.createFetchHttpClient(async (url: unknown) => Response.json(this.answer(new URL(String(url)))));
    this.stripe = new Stripe("sk_test_offline", { host: "127.0.0.1", httpClient, telemetry: false, maxNetworkRetries: 0 });

    const coffer = new Coffer({ baseUrl: dev.baseUrl, token: dev.operatorToken, deadlineMs: 120_000 });
    const walletOf = async (customer: string) => customer.replace("cus_", "");
    this.credits = new StripeCredits(coffer, this.stripe, { webhookSecret: secret, unit: "CREDIT", cutOver: new Date(now * 1000), walletOf });
  }

  static async create(dev: Dev, policy: WalletPolicyInput = {}): Promise<Subscriber> {
    const { ledgerTime } = await dev.coffer.operator.getClock({});
    const subscriber = new Subscriber(dev, Number(ledgerTime!.seconds));
    await dev.coffer.wallets.createWallet({ wallet: subscriber.wallet, currency: "CREDIT", policy });
    return subscriber;
  }

  private answer({ pathname, searchParams: query }: URL): object {
    const [resource, id, part] = pathname.split("/").slice(2);
    const page = (items: { id: string }[]) => {
      const start = items.findIndex((item) => item.id === query.get("starting_after")) + 1;
      return objects.list(items.slice(start, start + pageSize), start + pageSize < items.length);
    };

    if (id) {
      const object = [...prices, ...this.invoices, ...this.notes].find((object) => object.id === id)!;
      if (!("lines" in object)) {
        return object;
      }
      return part === "lines" ? page(object.lines.data) : { ...object, lines: page(object.lines.data) };
    }

    const invoice = query.get("invoice");
    const intent = query.get("payment_intent") ?? query.get("payment[payment_intent]");
    const lists: Record<string, { id: string }[]> = {
      invoices: this.invoices.filter(({ parent }) => parent?.subscription_details?.subscription === query.get("subscription")),
      invoice_payments: this.payments.filter((payment) => payment.invoice === invoice || payment.payment.payment_intent === intent),
      credit_notes: this.notes.filter((note) => note.invoice === invoice),
      refunds: this.refunds.filter((refund) => refund.payment_intent === intent),
      disputes: this.disputes.filter((dispute) => dispute.payment_intent === intent),
    };
    return page((lists[resource!] ?? assert.fail(`unexpected request ${pathname}`)).reverse());
  }

  /** Changes an object, and queues its webhook. */
  announce<Subject extends Announced>(object: Subject, changes: Partial<Subject> = {}): Subject {
    this.events.push(JSON.stringify({ object: "event", data: { object: Object.assign(object, changes) } }));
    return object;
  }

  /** Delivers each webhook twice, the newest first, and returns the balance. If one fails, the rest are dropped. */
  async deliver(): Promise<number> {
    const events = this.events.splice(0).reverse();
    for (const payload of [...events, ...events]) {
      await this.credits.webhook(payload, this.stripe.webhooks.generateTestHeaderString({ payload, secret }));
    }
    return this.balance();
  }

  /** Returns a period from now. */
  period(days: number): Period {
    return { start: this.now, end: this.now + days * day };
  }

  /** Finalizes an invoice. */
  bill(billing_reason: Stripe.Invoice.BillingReason, lines: Line[], fields: Partial<Stripe.Invoice> = {}): Stripe.Invoice {
    const additions = lines.flatMap((line) => [
      line.amount,
      ...line.discount_amounts!.map(({ amount }) => -amount),
      ...line.taxes!.map(({ amount, tax_behavior }) => (tax_behavior === "exclusive" ? amount : 0)),
    ]);
    const parent = { type: "subscription_details", subscription_details: { subscription: "sub_1", metadata: {} }, quote_details: null } as const;

    const invoice = objects.invoice(additions.reduce((total, amount) => total + amount), {
      billing_reason, customer: `cus_${this.wallet}`, currency: lines[0]!.currency, created: this.now, lines: objects.list(lines),
      parent: billing_reason === "manual" ? null : parent,
      ...fields,
    });
    invoice.status_transitions.finalized_at = this.now;
    this.invoices.push(invoice);
    return this.announce(invoice);
  }

  pay(invoice: Stripe.Invoice, amount = invoice.amount_remaining): Stripe.Invoice {
    if (amount > 0) {
      this.payments.push(objects.invoicePayment(invoice.id, amount, this.now));
    }
    invoice.amount_paid += amount;
    invoice.amount_remaining -= amount;

    if (invoice.amount_remaining === 0) {
      invoice.status = "paid";
      invoice.status_transitions.paid_at = this.now;
    }
    return this.announce(invoice);
  }

  /** Finalizes an invoice, whose card works at once. */
  charge(reason: Stripe.Invoice.BillingReason, ...lines: Line[]): Stripe.Invoice {
    return this.pay(this.bill(reason, lines));
  }

  giveUp(invoice: Stripe.Invoice, status: "void" | "uncollectible"): void {
    invoice.status_transitions[status === "void" ? "voided_at" : "marked_uncollectible_at"] = this.now;
    this.announce(invoice, { status });
  }

  refund(invoice: Stripe.Invoice, amount: number): Stripe.Refund {
    this.refunds.push(objects.refund(this.intentOf(invoice), amount));
    return this.announce(this.refunds.at(-1)!);
  }

  dispute(invoice: Stripe.Invoice, amount: number, status: Stripe.Dispute.Status): Stripe.Dispute {
    this.disputes.push(objects.dispute(this.intentOf(invoice), amount, status));
    return this.announce(this.disputes.at(-1)!);
  }

  /** Issues a credit note. On a paid invoice, what its refund leaves goes to the customer's balance. */
  credit(invoice: Stripe.Invoice, amount: number, { refund, line }: { refund?: Stripe.Refund; line?: Line } = {}): Stripe.CreditNote {
    const prePayment = Math.min(amount, invoice.amount_remaining);
    invoice.amount_remaining -= prePayment;

    this.notes.push(objects.creditNote(invoice.id, amount, {
      created: this.now, lines: objects.list([objects.creditNoteLine(amount, line?.id)]),
      type: prePayment > 0 ? "pre_payment" : "post_payment", pre_payment_amount: prePayment, post_payment_amount: amount - prePayment,
      refunds: refund ? [{ type: "refund", refund: refund.id, amount_refunded: refund.amount, payment_record_refund: null }] : [],
    }));
    return this.announce(this.notes.at(-1)!);
  }

  private intentOf({ id }: Stripe.Invoice): string {
    return this.payments.find(({ invoice }) => invoice === id)!.payment.payment_intent as string;
  }

  /** Lets time pass for Stripe and Coffer, and returns the balance. */
  async wait(days: number): Promise<number> {
    this.now += days * day;
    await this.dev.advance(BigInt(days * 24));
    return this.balance();
  }

  async spend(amountMinor: number): Promise<void> {
    await this.dev.coffer.wallets.charge({ jobId: randomUUID(), wallet: this.wallet, amountMinor, currency: "CREDIT" });
  }

  async balance(): Promise<number> {
    return (await this.dev.coffer.wallets.getWallet({ wallet: this.wallet })).wallet.balanceMinor;
  }

  /** Returns the totals of the revenue report. */
  async books(): Promise<{ sold: number; takenBack: number }> {
    const periodStart = new Date((this.now - 700 * day) * 1000).toISOString().slice(0, 10);
    const { revenue } = await this.dev.coffer.plain.reports.getReport({ scope: { budget: this.wallet, periodStart }, revenue: true });
    return {
      sold: revenue.reduce((total, month) => total + month.soldMinor, 0),
      takenBack: revenue.reduce((total, month) => total + month.takenBackMinor, 0),
    };
  }
}
