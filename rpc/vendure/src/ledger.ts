/**
 * The plugin's calls to Coffer. They cannot join Vendure's transaction, so each one reads Coffer's order and sends only
 * the difference. An operation that is repeated after a rollback or a lost response therefore moves its money once.
 */
import { type CheckCodeResponse, Coffer, CofferError, type Options } from "@coffer-ledger/client";
import { type Order, type OrderState, UserInputError } from "@vendure/core";

import { max, min, sum } from "./amounts.js";
import { type Benefit, bankPriceOf, bankShareOf, totalOf } from "./benefits.js";
import { addedPayment, commitsOf } from "./charges.js";
import { hasSameUnits, pricedCartOf, replacing } from "./lines.js";
import { find, type Recorded, read, spent, surplus, taken } from "./recorded.js";
import { Refunds } from "./refunds.js";

/** The client's options, and the plugin's own. */
export interface CofferPluginOptions extends Options {
  /** How long discounts and gift cards stay held while the shopper pays. Defaults to 30 minutes. */
  holdSeconds?: number;
  /** The attributes by which limits are counted. Defaults to `customer`, with the customer's ID in Vendure. */
  attributes?: (order: Order) => Record<string, string>;
}

/** The states of a placed order whose modification is not completed. */
export const editing: OrderState[] = ["Modifying", "ArrangingAdditionalPayment"];

export class Ledger {
  private readonly refunds: Refunds;
  private readonly coffer: Coffer;
  private readonly ttl: { seconds: bigint };
  private readonly attributes: (order: Order) => Record<string, string>;

  constructor({ holdSeconds = 1800, attributes = customerOf, ...client }: CofferPluginOptions) {
    if (!Number.isInteger(holdSeconds) || holdSeconds < 1) {
      throw new RangeError(`holdSeconds must be a positive integer, not ${holdSeconds}`);
    }
    this.coffer = new Coffer(client);
    this.refunds = new Refunds(this.coffer);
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

  /** Holds what the benefits have not spent yet, and frees other holds. A modification gets its final total with its commit. */
  async hold(order: Order, wanted: Benefit[]): Promise<void> {
    const recorded = await this.read(order);
    if (unspent(recorded, wanted).length > 0) {
      await this.revise(order, recorded, wanted, totalToHold(order, recorded, wanted));
    } else if (recorded.purchase) {
      await this.free(order);
    } else if (recorded.revision > 0n) {
      await this.revise(order, recorded, [], totalOf(order, []));
    }
  }

  /** Makes the order cost exactly these benefits, and throws unless they and the payments make up its total. */
  async commit(order: Order, wanted: Benefit[], to: OrderState): Promise<void> {
    let recorded = await this.returnGoods(order, wanted, to);
    recorded = await this.refunds.lowerBankShare(order, recorded, bankShareOf(order));
    await this.spend(order, recorded, wanted);

    recorded = await this.refunds.lowerBenefits(order, await this.read(order), wanted);
    if (recorded.overpaidMinor > 0n) {
      throw new UserInputError("OVERPAID");
    }
  }

  /** Holds the benefits again, in case they have expired or changed, and commits them. Coffer rejects a short payment. */
  private async spend(order: Order, recorded: Recorded, wanted: Benefit[]): Promise<void> {
    const usesExcess = recorded.overpaidMinor > 0n && totalOf(order, wanted) === acceptedFor(order, wanted); // as after a gift card is taken off
    const buysMore = unspent(recorded, wanted).length > 0 || (recorded.purchase && addedPayment(order, recorded) > 0n) || usesExcess;
    if (!buysMore) {
      return this.hold(order, wanted);
    }

    await this.buy(order, recorded, wanted, totalToCommit(order, recorded, wanted));
  }

  /** Holds the next revision, and commits it with all that the bank has paid. */
  private async buy(order: Order, recorded: Recorded, wanted: Benefit[], totalMinor: bigint): Promise<void> {
    const { order: held } = await this.revise(order, recorded, wanted, totalMinor);
    const commits = commitsOf(order, recorded);

    // If 50 are due, Coffer would reject the first of two payments of 30 and 20 as too low. So all but the last are
    // reported as paid, provided that together they are enough.
    const isCovered = addedPayment(order, recorded) >= (held?.dueMinor ?? 0n);
    for (const commit of commits) {
      const paid = isCovered && commit !== commits.at(-1);
      await this.coffer.reservations.commitOrder({ orderId: order.code, revision: recorded.revision + 1n, ...commit, paid });
    }
  }

  /** Holds the next revision. */
  private async revise(order: Order, recorded: Recorded, wanted: Benefit[], totalMinor: bigint) {
    const { reservations } = this.coffer;
    const revision = recorded.revision + 1n;
    const cart = { orderId: order.code, revision, currency: order.currencyCode, attributes: this.attributes(order), ttl: this.ttl, net: true };
    const benefits = unspent(recorded, wanted);

    const { lines, quotes } = pricedCartOf(order, wanted, totalMinor);
    const quoted = benefits.map((b) => ({ ...b, quote: quotes.get(b.benefitKey) }));
    return reservations.holdOrder({ ...cart, benefits: quoted, totalMinor, lines: replacing(lines, recorded.purchase?.lines ?? []) });
  }

  /** Reports what the shopper is owed, and what the bank has given back. `state` is the one that the order has or enters. */
  async settle(order: Order, kept: Benefit[], state = order.state): Promise<void> {
    // A modification refunds before it saves its lines, so its payouts wait for its completion.
    if (state === "Modifying") {
      return;
    }

    let recorded = await this.returnGoods(order, kept, state);
    if (hasFinalLines(order, state)) {
      recorded = await this.refunds.lowerBankShare(order, recorded, bankPriceOf(order));
      await this.restate(order, recorded, kept);
    } else {
      await this.refunds.lowerBankShare(order, recorded, bankShareOf(order));
    }
  }

  /**
   * Replaces the paid lines with the order's, where no return could make them equal. The edit spends no benefit, and uses
   * what is owed: if 54 are owed and the staff refund 20 to a gift card, the bank pays 20 more of the goods, and 34 stay owed.
   */
  private async restate(order: Order, recorded: Recorded, kept: Benefit[]): Promise<void> {
    const { purchase, benefits } = recorded;
    if (!purchase) {
      return;
    }

    // The additional payment of a cancelled modification joins the total first, so that it is then owed and not overpaid.
    const moneyMinor = addedPayment(order, recorded) > 0n ? bankShareOf(order) : bankPriceOf(order);
    if (moneyMinor === purchase.moneyMinor && hasSameUnits(order, purchase.lines)) {
      return;
    }

    const paid = kept.map((b) => ({ ...b, amountMinor: min(b.amountMinor, spent(find(benefits, b))) }));
    await this.buy(order, recorded, paid, sum(benefits.map(spent)) + moneyMinor);
    if (moneyMinor > bankPriceOf(order)) {
      await this.refunds.lowerBankShare(order, await this.read(order), bankPriceOf(order));
    }
  }

  /** Returns the cancelled units of a placed order. The result is Coffer's record afterwards. */
  private async returnGoods(order: Order, kept: Benefit[], state: OrderState): Promise<Recorded> {
    const recorded = await this.read(order);
    return hasFinalLines(order, state) ? this.refunds.returnGoods(order, recorded, kept) : recorded;
  }

  /** Refunds what the order has spent beyond `kept`, as far as possible by returning its cancelled units. */
  async refundTo(order: Order, kept: Benefit[], state = order.state): Promise<void> {
    const recorded = await this.returnGoods(order, kept, state);
    await this.refunds.lowerBenefits(order, recorded, kept);
  }

  /** Refunds what the benefit with this key has spent beyond `kept`. */
  async refundBenefit(order: Order, kept: Benefit[], key: string): Promise<void> {
    await this.refunds.lowerBenefits(order, await this.read(order), kept, key);
  }

  /** Frees the order's holds. */
  async free(order: Pick<Order, "code">): Promise<void> {
    const { benefits, revision } = await this.read(order);
    if (benefits.some((benefit) => benefit.heldMinor > 0n)) {
      await this.coffer.reservations.releaseOrder({ orderId: order.code, revision });
    }
  }

  /** Frees the order's holds, and refunds what it has spent beyond `kept`. */
  async release(order: Order, kept: Benefit[], state = order.state): Promise<void> {
    await this.free(order);
    await this.refundTo(order, kept, state);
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
      await this.refundBenefit(order, others, key);
    }
    if (benefit?.heldMinor) {
      await this.hold(order, others).catch((error) => rejectedKeys(error).length > 0 || Promise.reject(error));
    }
  }

  read(order: Pick<Order, "code">): Promise<Recorded> {
    return read(this.coffer, order);
  }
}

/** Returns the benefits that Coffer has rejected, if that is the error. */
export function rejectedKeys(error: unknown): string[] {
  return error instanceof CofferError && !error.unanswered ? error.detail.benefits.map((b) => b.benefitKey) : [];
}

function unspent({ benefits }: Recorded, wanted: Benefit[]): Benefit[] {
  return wanted.filter((b) => b.code && b.amountMinor > spent(find(benefits, b)));
}

function hasFinalLines(order: Order, state: OrderState): boolean {
  return Boolean(order.orderPlacedAt) && !editing.includes(state);
}

/** The total of an edit cannot be less than what is paid. */
function totalToHold(order: Order, { purchase, payments, benefits }: Recorded, wanted: Benefit[]): bigint {
  if (!purchase) {
    return totalOf(order, wanted);
  }

  const benefitsMinor = sum(wanted.map((b) => b.amountMinor)) + sum(benefits.map((b) => surplus(b, wanted)));
  return max(totalOf(order, wanted), benefitsMinor + sum(payments.map((p) => p.standingMinor ?? 0n)));
}

/**
 * Once an order is placed, Vendure's total ignores goodwill and anticipates refunds, so the price is what Vendure has
 * accepted in payment. Benefits that are refunded after the commit still count.
 */
function totalToCommit(order: Order, { benefits }: Recorded, wanted: Benefit[]): bigint {
  const price = order.orderPlacedAt ? acceptedFor(order, wanted) : totalOf(order, wanted);
  return price + sum(benefits.map((b) => surplus(b, wanted)));
}

function acceptedFor(order: Order, wanted: Benefit[]): bigint {
  return bankShareOf(order) + sum(wanted.map((b) => b.amountMinor));
}

function customerOf({ customerId }: Order): Record<string, string> {
  return customerId ? { customer: String(customerId) } : {};
}
