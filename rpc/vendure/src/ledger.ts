/**
 * The plugin's calls to Coffer. They cannot join Vendure's transaction, so each one reads Coffer's order and sends only
 * the difference. An operation that is repeated after a rollback or a lost response therefore moves its money once.
 */
import {
  type BenefitState, type CheckCodeResponse, Coffer, CofferError, type Options, type OrderPayment, OrderVerdict, ReversalWallets,
} from "@coffer-ledger/client";
import { type Order, UserInputError } from "@vendure/core";

import { type Benefit, bankShareOf, totalOf } from "./benefits.js";

/** The client's options, and the plugin's own. */
export interface CofferPluginOptions extends Options {
  /** How long discounts and gift cards stay held while the shopper pays. Defaults to 30 minutes. */
  holdSeconds?: number;
  /** The attributes by which limits are counted. Defaults to `customer`, with the customer's ID in Vendure. */
  attributes?: (order: Order) => Record<string, string>;
}

interface Recorded {
  benefits: BenefitState[];
  revision: bigint;
  refundIds: string[];
  paid: boolean;
  /** Absent until the order is paid, and if it was paid without a total. */
  bank?: OrderPayment;
  overpaidMinor: bigint;
}

/** Coffer knows an order's other payments as one, because a commit that it may still reject must cover all that is due. */
const paymentId = "vendure";

/** A refund that takes effect once it is approved in Coffer. */
export class PendingRefund extends Error {}

export class Ledger {
  private readonly coffer: Coffer;
  private readonly ttl: { seconds: bigint };
  private readonly attributes: (order: Order) => Record<string, string>;

  constructor({ holdSeconds = 1800, attributes = customerOf, ...client }: CofferPluginOptions) {
    if (!Number.isInteger(holdSeconds) || holdSeconds < 1) {
      throw new RangeError(`holdSeconds must be a positive integer, not ${holdSeconds}`);
    }
    this.coffer = new Coffer(client);
    this.ttl = { seconds: BigInt(holdSeconds) };
    this.attributes = attributes;
  }

  /** Returns the code's details, or throws the reason for refusing it. Wrong guesses are counted by `address` too. */
  async check(order: Order, code: string, address?: string): Promise<CheckCodeResponse> {
    const attributes = { ...(address ? { address } : {}), ...this.attributes(order) };
    const check = await this.coffer.coupons.checkCode({ orderId: order.code, code, attributes });
    if (check.rejection) {
      throw new UserInputError(check.rejection.reason);
    }
    if (check.currency !== order.currencyCode) {
      throw new UserInputError("CURRENCY_MISMATCH");
    }
    return check;
  }

  /** Holds what the benefits have not spent yet, and frees other holds. A modification gets its total with its commit. */
  async hold(order: Order, wanted: Benefit[]): Promise<void> {
    const recorded = await this.read(order);
    const benefits = unspent(recorded, wanted);
    const totalMinor = benefits.length > 0 && !recorded.paid ? totalOf(order, wanted) : undefined;
    if (recorded.revision > 0n || benefits.length > 0) {
      await this.revise(order, recorded.revision + 1n, benefits, totalMinor);
    }
  }

  /** Makes the order cost exactly these benefits, and throws unless they and the payments make up its total. */
  async commit(order: Order, wanted: Benefit[]): Promise<void> {
    await this.lowerBankShare(order);
    await this.spend(order, wanted);
    await this.refundTo(order, wanted);

    const { overpaidMinor } = await this.read(order);
    if (overpaidMinor > 0n) {
      throw new UserInputError("OVERPAID");
    }
  }

  /** Holds the benefits again, in case they have expired or changed, and commits them. Coffer rejects a short payment. */
  private async spend(order: Order, wanted: Benefit[]): Promise<void> {
    const recorded = await this.read(order);
    const { paid, bank } = recorded;
    const benefits = unspent(recorded, wanted);
    const added = bankShareOf(order) - (bank?.standingMinor ?? 0n);
    const usesExcess = recorded.overpaidMinor > 0n && totalOf(order, wanted) === acceptedFor(order, wanted); // as after a gift card is taken off
    const buysMore = benefits.length > 0 || (bank && added > 0n) || usesExcess;
    if (!buysMore) {
      return this.hold(order, wanted);
    }

    const revision = recorded.revision + 1n;
    const paidWithoutTotal = paid && !bank;
    const totalMinor = paidWithoutTotal ? undefined : totalToCommit(order, recorded, wanted);
    const { order: held } = await this.revise(order, revision, benefits, totalMinor);

    const payment = held?.totalMinor === undefined ? {} : { paymentId, amountMinor: (bank?.amountMinor ?? 0n) + added };
    await this.coffer.reservations.commitOrder({ orderId: order.code, revision, ...payment });
  }

  /** A store takes totals and types from format 6 on. Until then, the checks of Vendure and of `check`'s callers remain. */
  private async revise(order: Order, revision: bigint, benefits: Benefit[], totalMinor?: bigint) {
    const { reservations } = this.coffer;
    const cart = { orderId: order.code, revision, currency: order.currencyCode, attributes: this.attributes(order), ttl: this.ttl, net: true };
    try {
      return await reservations.holdOrder({ ...cart, benefits, totalMinor });
    } catch (error) {
      if (!(error instanceof CofferError && error.reason === "UPGRADE_REQUIRED")) {
        throw error;
      }
      return reservations.holdOrder({ ...cart, benefits: benefits.map((b) => ({ ...b, codeType: undefined })) });
    }
  }

  /** Reports what the other payments have given back: first any excess, and then a part of the price. */
  async lowerBankShare(order: Order): Promise<void> {
    const { bank, overpaidMinor } = await this.read(order);
    if (!bank?.amountMinor || !bank.standingMinor) {
      return;
    }

    const returned = bank.standingMinor - bankShareOf(order);
    const excess = min(returned, overpaidMinor);
    const call = { orderId: order.code, paymentId };

    // The IDs name what had gone back before, so of calls from the same state at most one takes effect.
    const before = bank.amountMinor - bank.standingMinor;
    if (excess > 0n) {
      const reversal = { reversalId: `bank-${before}`, amountMinor: excess, wallets: ReversalWallets.KEEP };
      await this.coffer.reservations.reversePayment({ ...call, ...reversal });
    }
    if (returned > excess) {
      const refund = { refundId: `bank-${before + excess}`, paymentAmountMinor: returned - excess };
      await this.coffer.reservations.refundOrder({ ...call, ...refund });
    }
  }

  /** Frees the order's holds. */
  async free(order: Pick<Order, "code">): Promise<void> {
    const { benefits, revision } = await this.read(order);
    if (benefits.some((benefit) => benefit.heldMinor > 0n)) {
      await this.coffer.reservations.releaseOrder({ orderId: order.code, revision });
    }
  }

  /** Frees the order's holds, and refunds what it has spent beyond `kept`. */
  async release(order: Order, kept: Benefit[]): Promise<void> {
    await this.free(order);
    await this.refundTo(order, kept);
  }

  /** Returns what the order holds or has spent beyond `kept`. It takes nothing, so no budget or code can refuse it. */
  async lowerTo(order: Order, kept: Benefit[]): Promise<void> {
    await this.refundTo(order, kept);

    const { benefits } = await this.read(order);
    const holdsTooMuch = benefits.some((b) => taken(b) > (find(kept, b)?.amountMinor ?? 0n));
    if (holdsTooMuch) {
      const lowered = kept.map((b) => ({ ...b, amountMinor: min(b.amountMinor, taken(find(benefits, b))) }));
      await this.hold(order, lowered);
    }
  }

  /** Returns what one benefit holds or has spent. If the `others` are rejected, the hold is left to expire. */
  async remove(order: Order, others: Benefit[], key: string): Promise<void> {
    const { benefits } = await this.read(order);
    const benefit = benefits.find((b) => b.benefitKey === key);
    if (spent(benefit) > 0n) {
      await this.refundTo(order, others, key);
    }
    if (benefit?.heldMinor) {
      await this.hold(order, others).catch((error) => rejectedKeys(error).length > 0 || Promise.reject(error));
    }
  }

  /** Refunds what the order has spent beyond `kept`: on all its benefits, or `only` on the one with that key. */
  async refundTo(order: Order, kept: Benefit[], only?: string): Promise<void> {
    const { benefits, refundIds } = await this.read(order);
    const affected = benefits.filter((benefit) => !only || benefit.benefitKey === only);
    if (only && affected.length === 0) {
      throw new UserInputError("NOT_CHARGED");
    }
    const amountsMinor: Record<string, bigint> = {};
    for (const benefit of affected) {
      const excess = surplus(benefit, kept);
      if (excess > 0n) {
        amountsMinor[benefit.benefitKey] = excess;
      }
    }
    if (Object.keys(amountsMinor).length > 0) {
      // Refunds computed from the same state share an ID, so at most one of them takes effect.
      const earlier = refundIds.filter((id) => !id.startsWith("bank-"));
      const refundId = `vendure-${earlier.length + 1}`;
      await this.coffer.reservations.refundOrder({ orderId: order.code, refundId, amountsMinor }).catch(markPending);
    }
  }

  /** Returns Coffer's record of the order, which is empty if it has none. */
  async read({ code }: Pick<Order, "code">): Promise<Recorded> {
    try {
      const { order, lastRevision, refunds, payments } = await this.coffer.reservations.getOrder({ orderId: code });
      return {
        benefits: order?.benefits ?? [],
        revision: lastRevision,
        refundIds: refunds.map(({ refundId }) => refundId),
        paid: payments.length > 0,
        bank: payments.find((payment) => payment.paymentId === paymentId),
        overpaidMinor: order?.verdict === OrderVerdict.OVERPAID ? order.differenceMinor : 0n,
      };
    } catch (error) {
      if (error instanceof CofferError && error.reason === "RESERVATION_NOT_FOUND") {
        return { benefits: [], revision: 0n, refundIds: [], paid: false, overpaidMinor: 0n };
      }
      throw error;
    }
  }
}

/** Returns the benefits that Coffer has rejected, if that is the error. */
export function rejectedKeys(error: unknown): string[] {
  return error instanceof CofferError && !error.unanswered ? error.detail.benefits.map((b) => b.benefitKey) : [];
}

function unspent({ benefits }: Recorded, wanted: Benefit[]): Benefit[] {
  return wanted.filter((b) => b.code && b.amountMinor > spent(find(benefits, b)));
}

/**
 * Once an order is placed, Vendure's total ignores goodwill and anticipates refunds, so the price is what Vendure has
 * accepted in payment. Benefits that are refunded after the commit still count.
 */
function totalToCommit(order: Order, { benefits }: Recorded, wanted: Benefit[]): bigint {
  const price = order.orderPlacedAt ? acceptedFor(order, wanted) : totalOf(order, wanted);
  return benefits.reduce((sum, benefit) => sum + surplus(benefit, wanted), price);
}

function acceptedFor(order: Order, wanted: Benefit[]): bigint {
  return wanted.reduce((sum, benefit) => sum + benefit.amountMinor, bankShareOf(order));
}

/** Returns what a benefit has spent beyond `kept`. */
function surplus(benefit: BenefitState, kept: Benefit[]): bigint {
  const keptMinor = find(kept, benefit)?.amountMinor ?? 0n;
  return spent(benefit) - min(spent(benefit), keptMinor);
}

function markPending(error: unknown): never {
  if (error instanceof CofferError && error.reason === "APPROVAL_REQUIRED") {
    throw new PendingRefund(`A refund awaits approval ${error.approvalId} in Coffer. Do not pay it in another way`);
  }
  throw error;
}

function customerOf({ customerId }: Order): Record<string, string> {
  return customerId ? { customer: String(customerId) } : {};
}

function find<T extends Benefit | BenefitState>(benefits: T[], { benefitKey }: Benefit | BenefitState): T | undefined {
  return benefits.find((benefit) => benefit.benefitKey === benefitKey);
}

function min(a: bigint, b: bigint): bigint {
  return a < b ? a : b;
}

function taken(benefit?: BenefitState): bigint {
  return spent(benefit) + (benefit?.heldMinor ?? 0n);
}

function spent(benefit?: BenefitState): bigint {
  return benefit ? benefit.committedMinor - benefit.reversedMinor : 0n;
}
