/**
 * Turns a payment provider's webhooks into usage credits, and tops wallets up.
 *
 * It keeps no state. A webhook only says which payment to look at, and SyncPayment applies what Coffer has missed of it. So
 * webhooks may repeat, arrive in any order or run concurrently, and a crash loses nothing.
 */
import { createHash } from "node:crypto";

import type { Coffer } from "./client.js";
import { checkPayment, type Provider, type ProviderPayment, type TopUpProvider } from "./payment.js";

const topUpMethods = ["lastTopUp", "topUpsToday", "hasReversal", "buyTopUp"] as const;

export interface BillingOptions {
  /** The unit of your wallets, such as "CREDIT" or "USD/6". */
  unit: string;
  /** The most top-ups of a wallet in 24 hours, so that a runaway client cannot drain a card. Defaults to 3. */
  dailyTopUps?: number;
}

/** Keeps wallets in step with their payments. If a method throws, fail the webhook, so that it is sent again. */
export class Billing {
  private readonly unit: string;
  private readonly dailyTopUps: number;

  constructor(
    private readonly coffer: Coffer,
    private readonly provider: Provider | TopUpProvider,
    options: BillingOptions,
  ) {
    if (!options?.unit) {
      throw new TypeError(`unit is ${options?.unit} (allowed: the unit of your wallets, such as "CREDIT")`);
    }
    this.unit = options.unit;
    this.dailyTopUps = options.dailyTopUps ?? 3;
  }

  /**
   * Call this for every webhook about a payment, its refunds or its disputes.
   *
   * It throws APPROVAL_REQUIRED while a grant or void waits, and the payment's later steps wait too. It also throws for a
   * new payment to a wallet that was closed without a merge: refund that payment, and cancel the subscription.
   */
  async sync(paymentId: string): Promise<void> {
    await this.apply(await this.provider.payment(paymentId));
  }

  /**
   * Buys a pack if the wallet has `topUpDue`. Call this for every alert.
   *
   * It needs a `TopUpProvider`. A frozen wallet gets no top-up, and a wallet that a void or an expiry has left low gets
   * none until it is used again. To resume after a declined top-up, have the customer pay one, and return that from `lastTopUp`.
   */
  async topUp(wallet: string): Promise<void> {
    const provider = this.provider as TopUpProvider;
    const missing = topUpMethods.filter((name) => !provider[name]);
    if (missing.length > 0) {
      throw new TypeError(`top-ups need these methods of the provider's adapter: ${missing.join(", ")}`);
    }

    const last = await provider.lastTopUp(wallet);
    if (last) {
      // A purchase that is pending may still arrive, and one that was declined is not to be repeated.
      if (!last.paid) {
        return;
      }
      await this.apply(last); // its webhook may be late, and the balance must include it
    }

    if (await provider.hasReversal(wallet)) {
      return;
    }
    if (!(await this.coffer.wallets.getWallet({ wallet })).wallet.topUpDue) {
      return;
    }
    if ((await provider.topUpsToday(wallet)) >= this.dailyTopUps) {
      return;
    }

    // Whoever has seen the same last top-up sends the same key, so concurrent calls buy once.
    await this.apply(await provider.buyTopUp(wallet, topUpKey(wallet, last?.id ?? "")));
  }

  private async apply(payment: ProviderPayment): Promise<void> {
    checkPayment(payment);

    const { warning } = await this.coffer.wallets.syncPayment({
      paymentId: payment.id,
      wallet: payment.wallet,
      amountMinor: payment.credits,
      currency: this.unit,
      priceMinor: payment.price,
      priceCurrency: payment.currency.toUpperCase(),
      taxMinor: payment.tax,
      paid: payment.paid,
      invoiced: payment.invoiced,
      reversals: payment.reversals.map(({ id, amount, refund }) => ({ id, amountMinor: amount, refund })),
      validFor: payment.validForSeconds ? `${payment.validForSeconds}s` : undefined,
      startTime: payment.startTime?.toISOString(),
      months: payment.months,
      replaces: payment.replaces,
      carryUpToMinor: payment.carryUpTo,
    });
    if (warning) {
      console.warn(`payment ${payment.id}: ${warning}`);
    }
  }
}

/** Returns a UUID. Providers remember it, and the Python client sends the same, so it must never change. */
function topUpKey(wallet: string, lastId: string): string {
  const json = `["top-up", ${JSON.stringify(wallet)}, ${JSON.stringify(lastId)}]`;
  const ascii = json.replace(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);

  // Version 5, in the namespace of OIDs.
  const hash = createHash("sha1").update("6ba7b8129dad11d180b400c04fd430c8", "hex").update(ascii).digest();
  hash[6] = (hash[6]! & 0x0f) | 0x50;
  hash[8] = (hash[8]! & 0x3f) | 0x80;
  return hash.toString("hex", 0, 16).replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}
