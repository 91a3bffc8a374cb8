/**
 * Turns a payment provider's webhooks into usage credits, and tops wallets up.
 *
 * It keeps no state. A webhook only says which payment to look at, and each look repeats the payment's whole history under
 * the same idempotency keys. So webhooks may repeat, arrive in any order or run concurrently, and a crash loses nothing.
 */
import type { Coffer } from "./client.js";
import { isRejected } from "./error.js";
import { checkPayment, grantName, keyOf, type Provider, type ProviderPayment, type Step, stepsOf, type TopUpProvider } from "./payment.js";
import type { VoidGrantInput } from "./wallets.js";

const maxReplaced = 16;
const topUpMethods = ["lastTopUp", "topUpsToday", "hasReversal", "buyTopUp"] as const;

export interface BillingOptions {
  /** The unit of your wallets, such as "CREDIT" or "USD/6". */
  unit: string;
  /** The most top-ups of a wallet in 24 hours, so that a runaway client cannot drain a card. Defaults to 3. */
  dailyTopUps?: number;
}

/** A payment's grant, and the wallet that has received it. */
interface Grant {
  wallet: string;
  grant: string;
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
    await this.apply(await provider.buyTopUp(wallet, keyOf("top-up", wallet, last?.id ?? "")));
  }

  private async apply(payment: ProviderPayment): Promise<void> {
    checkPayment(payment);
    if (!payment.paid) {
      return;
    }

    await this.grantReplaced(payment);
    const wallet = await this.grant(payment);
    await this.reverse(payment, { wallet, grant: grantName(payment.id) });
  }

  /** Grants the payments that a renewal replaces, because a late webhook must not start them afterwards. */
  private async grantReplaced(renewal: ProviderPayment, later: string[] = []): Promise<void> {
    const chain = [...later, renewal.id];

    for (const id of renewal.replaces ?? []) {
      if (chain.includes(id)) {
        throw new Error(`payment ${id} replaces itself`);
      }

      // The search ends at the first period that is granted, so a renewal does not read all earlier ones.
      if (await this.isUsed(grantName(id), renewal.wallet)) {
        continue;
      }

      const replaced = await this.provider.payment(id);
      checkPayment(replaced);
      if (replaced.paid) {
        await this.grantReplaced(replaced, chain);
        await this.grant(replaced);
      }
    }
  }

  /** Grants a payment's credits to its wallet, or to the one that it was merged into before, and returns which. */
  private async grant(payment: ProviderPayment, wallet = payment.wallet): Promise<string> {
    const replaces = payment.replaces ?? [];

    try {
      const { replayed } = await this.coffer.wallets.grant({
        wallet,
        idempotencyKey: grantName(payment.id),
        amountMinor: payment.credits,
        currency: this.unit,
        priceMinor: payment.price - (payment.tax ?? 0),
        priceCurrency: payment.currency.toUpperCase(),
        // A duration, unlike a date, is still valid when the webhook is late.
        expiresIn: payment.validForSeconds ? `${payment.validForSeconds}s` : undefined,
        replaces: replaces.slice(0, maxReplaced).map(grantName),
        carryUpToMinor: replaces.length > 0 ? payment.carryUpTo : 0,
      });

      if (!replayed && replaces.length > maxReplaced) {
        console.warn(`payment ${payment.id} ends only the first ${maxReplaced} that it replaces; the others last until they expire`);
      }
      return wallet;
    } catch (error) {
      if (!isRejected(error, "IDEMPOTENCY_CONFLICT", "BUDGET_ILLEGAL_STATE")) {
        throw error;
      }
      if (error.reason === "IDEMPOTENCY_CONFLICT" && !error.detail.differingFields.includes("budget")) {
        return wallet; // the payment is granted, on the terms of its first webhook
      }

      // A merged wallet is closed, and the key conflicts once its successor has the grant.
      const { mergedInto } = (await this.coffer.wallets.getWallet({ wallet })).wallet;
      if (!mergedInto) {
        throw error;
      }
      return this.grant(payment, mergedInto);
    }
  }

  /** Sends one command for each reversal that changes what is paid for. */
  private async reverse(payment: ProviderPayment, grant: Grant): Promise<void> {
    const steps = stepsOf(payment);
    let byHand = 0;

    for (const [index, step] of steps.entries()) {
      if (step.total > step.before && step.refund) {
        // Support has voided 200 by hand, and refunds their price. The refund takes nothing more.
        if (!(await this.isOvertaken(steps.slice(index + 1), grant.wallet))) {
          await this.void(grant, step, { totalMinor: step.total, forgive: true });
        }
      } else if (step.total > step.before) {
        // A dispute of all 1,000 that takes only 999 shows that support has voided 1.
        const taken = await this.takeBack(grant, step);
        if (taken < step.total - step.before) {
          byHand = Math.max(byHand, step.total - taken);
        }
      } else if (step.before > Math.max(step.total, byHand)) {
        // The win of that dispute returns 999.
        const amountMinor = step.before - Math.max(step.total, byHand);
        const terms = { amountMinor, upTo: true, forgive: step.refund, intoDebt: !step.refund };
        await this.coffer.wallets.undoVoid({ ...terms, ...grant, ...idsOf(step) }).catch(doneIfConflict);
      }
    }
  }

  /** Reports whether a later win has returned credits, which a void to an earlier total would take again. */
  private async isOvertaken(later: Step[], wallet: string): Promise<boolean> {
    const wins = later.filter(({ total, before }) => total < before);
    return (await Promise.all(wins.map(({ key }) => this.isUsed(key, wallet)))).includes(true);
  }

  /** Voids the credits of a dispute, spent or not, and returns how many they were. */
  private async takeBack(grant: Grant, step: Step): Promise<number> {
    const due = step.total - step.before;
    const taken = await this.void(grant, step, { totalMinor: step.total });
    if (taken !== undefined) {
      return taken;
    }

    // The key belongs to a void that stated an amount. Only its replay tells what it took.
    return (await this.void(grant, step, { amountMinor: due, upTo: true, intoDebt: true })) ?? due;
  }

  /** Returns the credits that a void has taken, or undefined if it is done on other terms. */
  private async void(grant: Grant, step: Step, terms: Partial<VoidGrantInput>): Promise<number | undefined> {
    const voided = await this.coffer.wallets.voidGrant({ ...terms, ...grant, ...idsOf(step) }).catch(doneIfConflict);
    return voided && voided.removedMinor + voided.expiredMinor;
  }

  /** Reports whether a command has used a key. No payment is a free grant, so the preview of one conflicts. */
  private async isUsed(idempotencyKey: string, wallet: string): Promise<boolean> {
    const value = { wallet, amountMinor: 1n, currency: this.unit, free: true, idempotencyKey };
    const result = (await this.coffer.reservations.preview({ of: { case: "grant", value } })).result?.result;
    return result?.case === "error" && result.value.detail?.reason === "IDEMPOTENCY_CONFLICT";
  }
}

function idsOf({ key, reference }: Step): { idempotencyKey: string; correlationId: string } {
  return { idempotencyKey: key, correlationId: reference };
}

function doneIfConflict(error: unknown): undefined {
  if (!isRejected(error, "IDEMPOTENCY_CONFLICT")) {
    throw error;
  }
}
