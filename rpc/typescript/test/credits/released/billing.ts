/**
 * Turns a payment provider's webhooks into usage credits, and tops wallets up. Copy this file and voids.ts into your service.
 *
 * It keeps no state. A webhook only says which payment to look at, and each look repeats the payment's whole history under
 * the same idempotency keys. So webhooks may repeat, arrive in any order or run concurrently, and a crash loses nothing.
 *
 * To run the tests, use `npm run test:credits` in rpc/typescript.
 */
import { randomUUID } from "node:crypto";

import type { Coffer } from "@coffer-ledger/client";

import { currency, doneIf, type GrantChange, hasReason, keyOf, now, openWallets, Voids } from "./voids.js";

const maxKeyBytes = 128; // of a grant's name

/**
 * A renewal is paid some time after its period has begun. The credits of the last period must bridge that time, or their
 * expiry would refuse work and buy a top-up.
 */
export const renewalGraceSeconds = 4 * 86_400;

/** A renewal ends the credits that it replaces after this time, because a new expiry must be in the future when it arrives. */
const renewalOverlapMs = 3_000;

/** Money that has gone back to the payer, by a refund or a dispute. A dispute that you win adds a negative one. */
export interface Reversal {
  /** A dispute and its win may share an ID. */
  id: string;
  amount: number;
  /** You chose to pay the money back, so spent credits are forgiven. A dispute takes them back. */
  refund?: boolean;
}

/** A payment as your provider has it now. Store `wallet`, `credits`, `validForSeconds` and `replaces` in its metadata when you create it. */
export interface Payment {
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
  /** Oldest first. */
  reversals: Reversal[];
  /** The period of a subscription's invoice, plus `renewalGraceSeconds`. */
  validForSeconds?: number;
  /** For a renewal, the IDs of the last period's invoice and its upgrades. */
  replaces?: string[];
}

/** Your adapter to the payment provider. Each method asks the provider, and never answers from a cache. */
export interface Provider {
  /** Returns a payment with all of its reversals. */
  payment(id: string): Promise<Payment>;
  /** Returns the latest payment that `buyTopUp` has created for the wallet, in any state. */
  lastTopUp(wallet: string): Promise<Payment | undefined>;
  /** Counts the payments that `buyTopUp` has created for the wallet in the last 24 hours. */
  topUpsToday(wallet: string): Promise<number>;
  /** Reports whether the wallet has had a refund, or a dispute that you have not won, since its customer last agreed to top-ups. */
  hasReversal(wallet: string): Promise<boolean>;
  /** Charges the customer's saved card for a pack. A repeated key must return the first payment. */
  buyTopUp(wallet: string, idempotencyKey: string): Promise<Payment>;
}

/** Keeps wallets in step with their payments. If a method throws, fail the webhook, so that it is sent again. */
export class Billing {
  private readonly voids: Voids;

  constructor(
    private readonly coffer: Coffer,
    private readonly provider: Provider,
    /** The ceiling for each wallet, so that a runaway client cannot drain a card. */
    private readonly dailyTopUps = 3,
  ) {
    this.voids = new Voids(coffer);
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
   * Buys a pack if the wallet is below its alert. Call this for every alert, and when work lacks credits.
   *
   * To resume after a declined top-up, have the customer pay a top-up themselves, and return that payment from
   * `lastTopUp`. A frozen wallet gets no top-up, and neither does a wallet that a void has left below its alert.
   */
  async topUp(wallet: string): Promise<void> {
    const last = await this.provider.lastTopUp(wallet);
    if (last) {
      // A purchase that is pending may still arrive, and one that was declined is not to be repeated.
      if (!last.paid) {
        return;
      }
      await this.apply(last); // its webhook may be late, and the balance must include it
    }

    if ((await this.provider.hasReversal(wallet)) || !(await this.hasRunLow(wallet))) {
      return;
    }
    if ((await this.provider.topUpsToday(wallet)) >= this.dailyTopUps) {
      return;
    }

    // Whoever has seen the same last top-up sends the same key, so concurrent calls buy once.
    await this.apply(await this.provider.buyTopUp(wallet, keyOf("top-up", wallet, last?.id ?? "")));
  }

  /** Reports whether the wallet is below its alert, and no void has a part in that. */
  private async hasRunLow(wallet: string): Promise<boolean> {
    const { state, policy, balanceMinor, heldMinor } = (await this.coffer.wallets.getWallet({ wallet })).wallet;
    const alert = policy.alertBelowMinor;

    // Held credits count, because most of a hold usually returns.
    if (state !== "BUDGET_STATE_OPEN" || alert === 0 || balanceMinor + heldMinor >= alert) {
      return false;
    }

    // The provider knows neither of voids by hand, nor of those that reach transferred credits.
    let pageToken = "";
    do {
      const page = await this.coffer.wallets.statement({ wallet, byJob: true, newestFirst: true, pageToken });
      for (const row of page.rows) {
        if (row.balanceMinor >= alert) {
          return true;
        }
        if (row.kind === "STATEMENT_ROW_KIND_VOID") {
          return false;
        }
      }
      pageToken = page.nextPageToken;
    } while (pageToken);
    return true;
  }

  private async apply(payment: Payment): Promise<void> {
    if (!payment.paid) {
      return;
    }

    const wallet = await this.grant(payment);
    for (const replaced of payment.replaces ?? []) {
      await this.end(await this.provider.payment(replaced));
    }

    // A void takes less than it asks for if somebody has taken credits by hand. Its replay reports the same amount.
    let taken = 0;
    for (const [index, reversal] of payment.reversals.entries()) {
      const soFar = payment.reversals.slice(0, index + 1);
      const usesOfId = soFar.filter(({ id }) => id === reversal.id).length;
      const change = { wallet, grant: grantOf(payment), idempotencyKey: `reversal/${keyOf(payment.id, reversal.id, usesOfId)}` };
      const due = creditsReversed(payment, soFar) - taken;

      if (reversal.refund && reversal.amount > 0) {
        taken += await this.refund(change, payment, soFar);
      } else if (due > 0) {
        taken += await this.voids.takeBack(change, due);
      } else if (due < 0) {
        await this.coffer.wallets.undoVoid({ ...change, amountMinor: -due, upTo: true }).catch(doneIf("IDEMPOTENCY_CONFLICT"));
        taken += due;
      }
    }
  }

  /** Grants a payment's credits to its wallet, or to the one that it was merged into before, and returns which. */
  private async grant(payment: Payment, wallet = payment.wallet): Promise<string> {
    try {
      await this.coffer.wallets.grant({
        wallet,
        idempotencyKey: grantOf(payment),
        amountMinor: payment.credits,
        currency,
        priceMinor: payment.price - (payment.tax ?? 0),
        priceCurrency: payment.currency.toUpperCase(),
        // A duration, unlike a date, is still valid when the webhook is late.
        expiresIn: payment.validForSeconds ? `${payment.validForSeconds}s` : undefined,
      });
      return wallet;
    } catch (error) {
      // A merged wallet is closed, and the key conflicts once its successor has the grant.
      const mayBeMerged = hasReason(error, "BUDGET_ILLEGAL_STATE", "IDEMPOTENCY_CONFLICT");
      const successor = mayBeMerged && (await this.mergedInto(wallet));
      if (!successor) {
        throw error;
      }
      return this.grant(payment, successor);
    }
  }

  /** Lets the credits of a period expire, because the next period is paid. */
  private async end(payment: Payment): Promise<void> {
    if (!payment.paid) {
      return;
    }

    // The period's own webhook may be late, and must not start it afterwards.
    const [home, grant] = [await this.grant(payment), grantOf(payment)];

    // Transferred credits have an expiry of their own. They are in the wallets that a void would reach.
    const whole = await this.voids.preview({ wallet: home, grant, idempotencyKey: randomUUID() }, payment.credits, { intoDebt: true, upTo: true });
    const reached = openWallets(whole).map(({ after }) => after.wallet);

    for (const wallet of new Set([await this.current(home), ...reached])) {
      const end = (await now(this.coffer, wallet)) + renewalOverlapMs;
      const expireTime = { seconds: BigInt(Math.ceil(end / 1000)) };
      const update = { wallet, grant, idempotencyKey: `renewal/${keyOf(payment.id, wallet)}` };

      // An approval would come after the new expiry.
      const preview = await this.coffer.reservations.preview({ of: { case: "updateGrant", value: { ...update, expireTime } } });
      if (preview.approvalsRequired > 0) {
        console.warn(`${grant} lasts through its grace period in wallet ${wallet}, because ending it needs approval`);
        continue;
      }

      // A repetition has another time, or finds that the grant has expired.
      await this.coffer.wallets.updateGrant({ ...update, expireTime: new Date(end).toISOString() }).catch(doneIf("IDEMPOTENCY_CONFLICT", "GRANT_NOT_FOUND"));
    }
  }

  /** Takes back the credits of the last of these reversals, which is a refund, and returns how many they are. */
  private async refund(change: GrantChange, payment: Payment, reversals: Reversal[]): Promise<number> {
    const reversed = creditsReversed(payment, reversals);
    const refunded = reversed - creditsReversed(payment, reversals.slice(0, -1));
    const paidFor = payment.credits - reversed;

    // Support has voided 200 of 1,000 by hand, and refunds their price. The 800 that are left are paid for, so none is due.
    const left = await this.voids.voidable(change, payment.credits, { intoDebt: true });
    const due = Math.min(refunded, left - paidFor);

    if (due > 0) {
      await this.voids.voidForgiving(change, due);
    }
    await this.voids.endForgiving(change, payment.credits);
    return refunded;
  }

  /** Returns the wallet that has this wallet's credits after all merges. */
  private async current(wallet: string): Promise<string> {
    const successor = await this.mergedInto(wallet);
    return successor ? this.current(successor) : wallet;
  }

  private async mergedInto(wallet: string): Promise<string> {
    return (await this.coffer.wallets.getWallet({ wallet })).wallet.mergedInto;
  }
}

function grantOf({ id }: Payment): string {
  const name = `payment/${id}`;
  return Buffer.byteLength(name) <= maxKeyBytes ? name : `payment/${keyOf(id)}`;
}

/** Returns the credits that are not paid for after these reversals, rounded up. */
function creditsReversed({ credits, price }: Payment, reversals: Reversal[]): number {
  const returned = reversals.reduce((sum, { amount }) => sum + amount, 0);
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
