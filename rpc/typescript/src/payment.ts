/** A payment as its provider has it, and the adapters through which `Billing` asks for it. */

/**
 * A renewal is paid some time after its period has begun. The credits of the last period must bridge that time, or their
 * expiry would refuse work, and nothing would be left to carry over. Stripe retries a card for two weeks.
 */
export const renewalGraceSeconds = 15 * 86_400;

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
  /** Grants the credits before the money arrives, as for a contract. If you give the invoice up, add a dispute. */
  invoiced?: boolean;
  /** In any order. Never change the amount of one. */
  reversals: Reversal[];
  /** The period of a subscription's invoice, plus `renewalGraceSeconds`. It counts from `startTime`. */
  validForSeconds?: number;
  /** The start of the period that is paid for. Defaults to the time of the grant. */
  startTime?: Date;
  /** Divides the credits into this many monthly grants. It requires `startTime` and `validForSeconds`. */
  months?: number;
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

  const { invoiced = false, startTime } = payment;
  const isDate = startTime instanceof Date && !Number.isNaN(startTime.getTime());
  check(typeof invoiced === "boolean", "invoiced", invoiced, "true or false");
  check(startTime === undefined || isDate, "startTime", startTime, "a Date");

  const { credits, price, tax = 0, validForSeconds = 0, months = 0, carryUpTo = 0 } = payment;
  for (const [name, amount] of Object.entries({ credits, price, tax, validForSeconds, months, carryUpTo })) {
    check(Number.isSafeInteger(amount) && amount >= 0, name, amount, "an integer from 0");
  }

  for (const { amount, refund } of payment.reversals) {
    check(Number.isSafeInteger(amount), "a reversal's amount", amount, "an integer, in minor units");
    check(typeof refund === "boolean", "a reversal's refund", refund, "true for a refund, or false for a dispute");
  }
}
