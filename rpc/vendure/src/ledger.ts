/**
 * The plugin's calls to Coffer. They cannot join Vendure's transaction, so each one reads Coffer's order and sends only
 * the difference. An operation that is repeated after a rollback or a lost response therefore moves its money once.
 */
import { type BenefitState, type CheckCodeResponse, Coffer, CofferError, type Options } from "@coffer-ledger/client";
import { type Order, UserInputError } from "@vendure/core";

import type { Benefit } from "./benefits.js";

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
  refunds: number;
}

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

  /** Holds what the benefits have not spent yet, and frees other holds. Returns the revision, if it holds anything. */
  async hold(order: Order, wanted: Benefit[]): Promise<bigint | undefined> {
    const recorded = await this.read(order);
    const benefits = wanted.filter((b) => b.code && b.amountMinor > spent(find(recorded.benefits, b)));
    const cart = { orderId: order.code, revision: recorded.revision + 1n, currency: order.currencyCode, benefits };
    if (recorded.revision > 0n || benefits.length > 0) {
      const attributes = this.attributes(order);
      await this.coffer.reservations.holdOrder({ ...cart, attributes, ttl: this.ttl, net: true });
    }
    return benefits.length > 0 ? cart.revision : undefined;
  }

  /** Makes the order cost exactly these benefits. It holds them again first, in case they have expired or changed. */
  async commit(order: Order, wanted: Benefit[]): Promise<void> {
    const revision = await this.hold(order, wanted);
    if (revision) {
      await this.coffer.reservations.commitOrder({ orderId: order.code, revision });
    }
    await this.refundTo(order, wanted);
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
    const { benefits, refunds } = await this.read(order);
    const affected = benefits.filter((benefit) => !only || benefit.benefitKey === only);
    if (only && affected.length === 0) {
      throw new UserInputError("NOT_CHARGED");
    }
    const amountsMinor: Record<string, bigint> = {};
    for (const benefit of affected) {
      const excess = spent(benefit) - (find(kept, benefit)?.amountMinor ?? 0n);
      if (excess > 0n) {
        amountsMinor[benefit.benefitKey] = excess;
      }
    }
    if (Object.keys(amountsMinor).length > 0) {
      // Refunds computed from the same state share an ID, so at most one of them takes effect.
      const refundId = `vendure-${refunds + 1}`;
      await this.coffer.reservations.refundOrder({ orderId: order.code, refundId, amountsMinor }).catch(markPending);
    }
  }

  /** Returns Coffer's record of the order, which is empty if it has none. */
  async read({ code }: Pick<Order, "code">): Promise<Recorded> {
    try {
      const { order, lastRevision, refunds } = await this.coffer.reservations.getOrder({ orderId: code });
      return { benefits: order?.benefits ?? [], revision: lastRevision, refunds: refunds.length };
    } catch (error) {
      if (error instanceof CofferError && error.reason === "RESERVATION_NOT_FOUND") {
        return { benefits: [], revision: 0n, refunds: 0 };
      }
      throw error;
    }
  }
}

/** Returns the benefits that Coffer has rejected, if that is the error. */
export function rejectedKeys(error: unknown): string[] {
  return error instanceof CofferError && !error.unanswered ? error.detail.benefits.map((b) => b.benefitKey) : [];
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

function find<T extends Benefit>(benefits: T[], { benefitKey }: Benefit): T | undefined {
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
