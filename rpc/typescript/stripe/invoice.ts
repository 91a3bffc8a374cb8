/** Reads what an invoice buys, and which invoices it replaces. */
import { type ProviderPayment, renewalGraceSeconds } from "@coffer-ledger/client";
import type Stripe from "stripe";

/** A line whose price sells credits. */
export interface Line {
  item: Stripe.InvoiceLineItem;
  /** A proration may have a fraction, or be negative. */
  credits: number;
  carry: number;
  kind: "whole" | "proration" | "trial";
}

export type Terms = Pick<ProviderPayment, "credits" | "price" | "tax" | "carryUpTo" | "startTime" | "validForSeconds" | "months">;

const averageMonthSeconds = (365.25 / 12) * 86_400;

/** The most that SyncPayment takes. Older invoices of a period last until they expire. */
const maxReplaced = 100;

const downgradeAdvice = "schedule downgrades and cancellations for the period's end, and correct this wallet by hand";

export function idOf(object: string | { id: string }): string {
  return typeof object === "string" ? object : object.id;
}

export function sum(amounts: number[]): number {
  return amounts.reduce((total, amount) => total + amount, 0);
}

/** Returns what a line comes to, after discounts and with tax. */
export function totalOf({ amount, discount_amounts, taxes }: Stripe.InvoiceLineItem | Stripe.CreditNoteLineItem): number {
  const discounts = (discount_amounts ?? []).map((discount) => discount.amount);
  const addedTaxes = (taxes ?? []).map((tax) => (tax.tax_behavior === "exclusive" ? tax.amount : 0));
  return amount - sum(discounts) + sum(addedTaxes);
}

export async function readLines(stripe: Stripe, invoice: Stripe.Invoice): Promise<Line[]> {
  const lines: Line[] = [];

  for await (const item of stripe.invoices.listLineItems(invoice.id, { limit: 100 })) {
    const details = item.pricing?.price_details;
    const price = details && (await stripe.prices.retrieve(idOf(details.price), { expand: ["currency_options"] }));
    if (price?.metadata.coffer_credits !== undefined) {
      lines.push(lineOf(item, price));
    }
  }
  return lines;
}

function lineOf(item: Stripe.InvoiceLineItem, price: Stripe.Price): Line {
  const unitAmount = unitAmountOf(price, item.currency);
  const unitCredits = countOf(price, "coffer_credits");
  const quantity = item.quantity ?? 1;

  // If 13.00 buy 900 credits, then -6.50 for an unused half month take 450 away. A proration's amount may be net of discounts.
  const { subscription_item_details: subscribed, invoice_item_details: added } = item.parent ?? {};
  if (subscribed?.proration || added?.proration) {
    return { item, kind: "proration", credits: unitAmount === 0 ? 0 : (item.subtotal * unitCredits) / unitAmount, carry: 0 };
  }

  const isTrial = subscribed && item.amount === 0 && unitAmount > 0;
  if (isTrial) {
    return { item, kind: "trial", credits: quantity * countOf(price, "coffer_trial_credits"), carry: 0 };
  }

  // A free plan has no amount to divide.
  const units = unitAmount === 0 ? quantity : item.amount / unitAmount;
  return { item, kind: "whole", credits: units * unitCredits, carry: units * countOf(price, "coffer_carry") };
}

function unitAmountOf(price: Stripe.Price, currency: string): number {
  const amount = (price.currency === currency ? price : price.currency_options?.[currency])?.unit_amount_decimal;
  if (!amount) {
    throw new RangeError(`price ${price.id} sells credits, so it needs a fixed amount for each unit in ${currency.toUpperCase()}`);
  }
  return Number(amount.toString());
}

function countOf(price: Stripe.Price, name: string): number {
  const text = price.metadata[name] ?? "0";
  if (!/^\d+$/.test(text)) {
    throw new RangeError(`${name} of price ${price.id} is ${JSON.stringify(text)} (allowed: digits, in the wallets' minor units)`);
  }
  return Number(text);
}

function sumsOf(lines: Line[]): { credits: number; price: number } {
  return { credits: Math.round(sum(lines.map(({ credits }) => credits))), price: sum(lines.map(({ item }) => totalOf(item))) };
}

function isDowngrade(lines: Line[]): boolean {
  const { credits, price } = sumsOf(lines);
  return credits < 0 || price < 0;
}

export function termsOf(invoice: Stripe.Invoice, lines: Line[]): Terms {
  if (isDowngrade(lines)) {
    throw new RangeError(`the lines of invoice ${invoice.id} add up to less than 0: ${downgradeAdvice}`);
  }

  const tax = sum(lines.flatMap(({ item }) => item.taxes ?? []).map(({ amount }) => amount));
  const carryUpTo = Math.round(sum(lines.map(({ carry }) => carry)));
  return { ...sumsOf(lines), tax, carryUpTo, ...validityOf(invoice, lines) };
}

/** An invoice's own period looks back at the last one, so the lines decide. */
function validityOf(invoice: Stripe.Invoice, lines: Line[]): Pick<Terms, "startTime" | "validForSeconds" | "months"> {
  // A pack's period is an instant.
  const lasting = lines.filter(({ item }) => item.period.end > item.period.start);

  // A renewal may also have the prorations of the last period. Their credits join the new one.
  const whole = lasting.filter(({ kind }) => kind !== "proration");
  const [line, ...others] = whole.length > 0 ? whole : lasting;
  if (!line) {
    return {};
  }

  const { start, end } = line.item.period;
  if (others.some(({ item }) => item.period.end !== end)) {
    throw new RangeError(`the credits of invoice ${invoice.id} end at different times: sell each period in a subscription of its own`);
  }

  const awaitsRenewal = invoice.parent?.subscription_details && line.kind !== "trial";
  const months = Math.round((end - start) / averageMonthSeconds);
  return {
    startTime: new Date(start * 1000),
    validForSeconds: end - start + (awaitsRenewal ? renewalGraceSeconds : 0),
    months: months > 1 ? months : 0,
  };
}

/** For a renewal, returns the IDs of the last period's invoices. */
export async function readReplaced(stripe: Stripe, invoice: Stripe.Invoice): Promise<string[]> {
  const replaced = invoice.billing_reason === "subscription_cycle" ? await readEarlier(stripe, invoice) : [];
  return replaced.map(({ id }) => id).reverse(); // only the first 16 end, and the oldest has most of the credits
}

/** A refused downgrade has put 4.00 on the customer's balance, and taken no credits. That money must not buy them again. */
export async function checkUpgrade(stripe: Stripe, invoice: Stripe.Invoice): Promise<void> {
  if (invoice.billing_reason !== "subscription_update") {
    return;
  }

  for (const earlier of await readEarlier(stripe, invoice)) {
    if (isDowngrade(await readLines(stripe, earlier))) {
      throw new RangeError(`invoice ${invoice.id} follows the downgrade ${earlier.id} in the same period: ${downgradeAdvice}`);
    }
  }
}

/** Returns a subscription's invoices before this one, newest first, back to the first that began a period. */
async function readEarlier(stripe: Stripe, invoice: Stripe.Invoice): Promise<Stripe.Invoice[]> {
  const subscription = idOf(invoice.parent!.subscription_details!.subscription);
  const earlier: Stripe.Invoice[] = [];

  for await (const other of stripe.invoices.list({ subscription, starting_after: invoice.id })) {
    earlier.push(other);

    const beganPeriod = other.billing_reason === "subscription_cycle" || other.billing_reason === "subscription_create";
    if (beganPeriod || earlier.length === maxReplaced) {
      break;
    }
  }
  return earlier;
}
