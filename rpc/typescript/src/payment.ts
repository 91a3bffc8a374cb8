/** A payment as its provider has it, the adapters through which `Billing` asks for it, and the keys of its commands. */
import { createHash } from "node:crypto";

const maxKeyBytes = 128;

/**
 * A renewal is paid some time after its period has begun. The credits of the last period must bridge that time, or their
 * expiry would refuse work, and nothing would be left to carry over.
 */
export const renewalGraceSeconds = 4 * 86_400;

/** Money that has gone back to the payer, by a refund or a dispute. A won dispute or a failed refund adds a negative one. */
export interface Reversal {
  /** The provider's ID. A dispute and its win may share one. */
  id: string;
  amount: number;
  /** True if you chose to pay the money back, so that spent credits are forgiven. A dispute takes them back. */
  refund: boolean;
}

/** A payment as your provider has it now. Store what it buys in its metadata when you create it, and never change that. */
export interface ProviderPayment {
  id: string;
  wallet: string;
  credits: number;
  /** In the minor units of the reversals. */
  price: number;
  /** The price's currency, such as USD. */
  currency: string;
  /** The part of the price that is no revenue. */
  tax?: number;
  /** Whether the money has arrived. It stays true after a reversal. */
  paid: boolean;
  /** Oldest first. Only ever append to them. */
  reversals: Reversal[];
  /** The period of a subscription's invoice, plus `renewalGraceSeconds`. */
  validForSeconds?: number;
  /** For a renewal, the IDs of the last period's invoice and its upgrades. */
  replaces?: string[];
  /** The most unspent credits of those payments that carry over. */
  carryUpTo?: number;
}

/** Your adapter to the payment provider. Each method asks the provider, and never answers from a cache. */
export interface Provider {
  /** Returns a payment with all of its reversals. */
  payment(id: string): Promise<ProviderPayment>;
}

/** An adapter that also supports `Billing.topUp`. */
export interface TopUpProvider extends Provider {
  /** Returns the latest payment that `buyTopUp` has created for the wallet, in any state. */
  lastTopUp(wallet: string): Promise<ProviderPayment | undefined>;
  /** Counts the payments that `buyTopUp` has created for the wallet in the last 24 hours. */
  topUpsToday(wallet: string): Promise<number>;
  /** Reports whether the wallet has had a refund, or a dispute that you have not won, since its customer last agreed to top-ups. */
  hasReversal(wallet: string): Promise<boolean>;
  /** Charges the customer's saved card for a pack. A repeated key must return the first payment. */
  buyTopUp(wallet: string, idempotencyKey: string): Promise<ProviderPayment>;
}

/** What one reversal does to its payment's grant. */
export interface Step {
  key: string;
  reference: string;
  refund: boolean;
  /** The credits that were not paid for before the reversal. */
  before: number;
  /** Those that are not paid for after it. */
  total: number;
}

/** Rejects what the types cannot, such as a number that has come from a provider's metadata as a string. */
export function checkPayment(payment: ProviderPayment): void {
  const check = (isValid: boolean, name: string, value: unknown, allowed: string): void => {
    if (!isValid) {
      throw new TypeError(`${name} of payment ${payment?.id} is ${JSON.stringify(value)} (allowed: ${allowed})`);
    }
  };

  check(typeof payment?.id === "string" && payment.id !== "", "id", payment?.id, "the provider's ID");
  check(typeof payment.currency === "string" && payment.currency !== "", "currency", payment.currency, 'a code such as "USD"');
  check(typeof payment.paid === "boolean", "paid", payment.paid, "true or false");
  check(Array.isArray(payment.replaces ?? []), "replaces", payment.replaces, "a list of IDs");
  check(Array.isArray(payment.reversals), "reversals", payment.reversals, "a list, which may be empty");

  const { credits, price, tax = 0, validForSeconds = 0, carryUpTo = 0 } = payment;
  for (const [name, amount] of Object.entries({ credits, price, tax, validForSeconds, carryUpTo })) {
    check(Number.isSafeInteger(amount) && amount >= 0, name, amount, "an integer from 0");
  }

  for (const { amount, refund } of payment.reversals) {
    check(Number.isSafeInteger(amount), "a reversal's amount", amount, "an integer, in minor units");
    check(typeof refund === "boolean", "a reversal's refund", refund, "true for a refund, or false for a dispute");
  }
}

export function stepsOf(payment: ProviderPayment): Step[] {
  let returned = 0;

  return payment.reversals.map(({ id, amount, refund }, index) => {
    const usesOfId = payment.reversals.slice(0, index + 1).filter((earlier) => earlier.id === id).length;
    const key = `reversal/${keyOf(payment.id, id, usesOfId)}`;
    const reference = id.slice(0, new TextEncoder().encodeInto(id, new Uint8Array(maxKeyBytes)).read);

    const before = creditsReversed(payment, returned);
    returned += amount;
    return { key, reference, refund, before, total: creditsReversed(payment, returned) };
  });
}

/** Returns the credits that are not paid for once some money has gone back, rounded up: 0.01 of 20.00 is 1 of 1,000. */
function creditsReversed({ credits, price }: ProviderPayment, returned: number): number {
  if (returned <= 0) {
    return 0;
  }

  // A refund and a dispute can together exceed the price.
  if (returned >= price) {
    return credits;
  }

  // The product can exceed what a number holds exactly.
  return Number((BigInt(credits) * BigInt(returned) + BigInt(price - 1)) / BigInt(price));
}

export function grantName(paymentId: string): string {
  const name = `payment/${paymentId}`;
  return Buffer.byteLength(name) <= maxKeyBytes ? name : `payment/${keyOf(paymentId)}`;
}

/** Returns a UUID that stands for the parts. Stored grants and voids have these keys, and so does the Python client, so they must never change. */
export function keyOf(...parts: (string | number)[]): string {
  const json = `[${parts.map((part) => JSON.stringify(part)).join(", ")}]`;
  const ascii = json.replace(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);

  // Version 5, in the namespace of OIDs.
  const hash = createHash("sha1").update("6ba7b8129dad11d180b400c04fd430c8", "hex").update(ascii).digest();
  hash[6] = (hash[6]! & 0x0f) | 0x50;
  hash[8] = (hash[8]! & 0x3f) | 0x80;
  return hash.toString("hex", 0, 16).replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}
