/**
 * The calls that give value back. Those from the same state share an ID, so at most one of them takes effect. Each method
 * takes Coffer's record of the order, and returns the record that it leaves.
 */
import { type Coffer, CofferError, ReversalWallets } from "@coffer-ledger/client";
import { type Order, UserInputError } from "@vendure/core";

import { max, min, sum } from "./amounts.js";
import { type Benefit, bankPriceOf } from "./benefits.js";
import { chargesOf } from "./charges.js";
import { removedUnits } from "./lines.js";
import { find, type Recorded, read, surplus } from "./recorded.js";

/** A refund that takes effect once it is approved in Coffer. */
export class PendingRefund extends Error {}

export class Refunds {
  constructor(private readonly coffer: Coffer) {}

  /**
   * Returns the units that the order no longer has, unless a payer would get more for them than in Vendure. There, the
   * staff choose which payment to refund. If a return of 54 gave 18 to a gift card, and they refunded 54 to the bank,
   * the shopper would get 72. Such units are refunded by amount instead.
   */
  async returnGoods(order: Order, recorded: Recorded, kept: Benefit[]): Promise<Recorded> {
    const { purchase, benefits } = recorded;
    const lines = removedUnits(order, purchase?.lines ?? []);
    if (!purchase || lines.length === 0) {
      return recorded;
    }

    const request = { orderId: order.code, refundId: nextId(recorded, "vendure"), lines };
    const { result } = await this.coffer.reservations.preview({ of: { case: "command", value: { command: { case: "refundOrder", value: request } } } });
    const refund = result?.result.case === "order" ? result.result.value.refund : undefined;
    if (!refund?.returned) {
      return recorded;
    }

    const benefitsAgree = benefits.every((benefit) => (find(refund.shares, benefit)?.amountMinor ?? 0n) <= surplus(benefit, kept));
    const moneyAgrees = refund.returned.owedMinor <= purchase.moneyMinor - bankPriceOf(order);
    if (!benefitsAgree || !moneyAgrees) {
      return recorded;
    }

    await this.coffer.reservations.refundOrder(request).catch(markPending);
    return read(this.coffer, order);
  }

  /** Refunds what the order has spent beyond `kept`: on all its benefits, or `only` on the one with that key. */
  async lowerBenefits(order: Order, recorded: Recorded, kept: Benefit[], only?: string): Promise<Recorded> {
    const affected = recorded.benefits.filter((benefit) => !only || benefit.benefitKey === only);
    if (only && affected.length === 0) {
      throw new UserInputError("NOT_CHARGED");
    }

    const overspent = affected.filter((benefit) => surplus(benefit, kept) > 0n);
    if (overspent.length === 0) {
      return recorded;
    }

    const amountsMinor = Object.fromEntries(overspent.map((benefit) => [benefit.benefitKey, surplus(benefit, kept)]));
    await this.coffer.reservations.refundOrder({ orderId: order.code, refundId: nextId(recorded, "vendure"), amountsMinor }).catch(markPending);
    return read(this.coffer, order);
  }

  /** Makes the order owe what the bank has paid beyond `priceMinor`, and reports what the bank has given back. */
  async lowerBankShare(order: Order, recorded: Recorded, priceMinor: bigint): Promise<Recorded> {
    const { purchase, overpaidMinor } = recorded;
    const charges = chargesOf(order, recorded);
    if (!purchase || charges.every((charge) => charge.committedMinor === charge.returnedMinor)) {
      return recorded;
    }

    const { reservations } = this.coffer;
    const orderId = order.code;
    const returned = sum(charges.flatMap((charge) => charge.unreported));

    // Goodwill that the bank has paid already goes with its payouts, and so needs no approval.
    const goodwillMinor = max(0n, purchase.moneyMinor - priceMinor);
    const isPaidOut = goodwillMinor <= returned - overpaidMinor;
    if (goodwillMinor > 0n && !isPaidOut) {
      await reservations.refundOrder({ orderId, refundId: nextId(recorded, "goodwill"), goodwillMinor }).catch(markPending);
    }

    let before = sum(charges.map((charge) => charge.returnedMinor));
    let excessLeft = overpaidMinor;
    let goodwillLeft = isPaidOut ? goodwillMinor : 0n;

    for (const { paymentId, unreported } of charges) {
      for (const amount of unreported) {
        // Any excess goes back first. The IDs name what had gone back before.
        const excess = min(amount, excessLeft);
        if (excess > 0n) {
          await reservations.reversePayment({ orderId, paymentId, reversalId: `bank-${before}`, amountMinor: excess, wallets: ReversalWallets.KEEP });
        }

        // The rest is a payout.
        const payout = amount - excess;
        const goodwill = min(payout, goodwillLeft);
        if (payout > 0n) {
          await reservations.refundOrder({ orderId, paymentId, refundId: `bank-${before + excess}`, paymentAmountMinor: payout, goodwillMinor: goodwill });
        }

        before += amount;
        excessLeft -= excess;
        goodwillLeft -= goodwill;
      }
    }
    return goodwillMinor > 0n || returned > 0n ? read(this.coffer, order) : recorded;
  }
}

/** Goodwill and payouts do not count towards `vendure`, so that a refund keeps its ID while it awaits approval. */
function nextId({ refundIds }: Recorded, series: "vendure" | "goodwill"): string {
  const earlier = series === "goodwill" ? refundIds : refundIds.filter((id) => !/^(bank|goodwill)-/.test(id));
  return `${series}-${earlier.length + 1}`;
}

function markPending(error: unknown): never {
  if (error instanceof CofferError && error.reason === "APPROVAL_REQUIRED") {
    throw new PendingRefund(`A refund awaits approval ${error.approvalId} in Coffer. Do not pay it in another way`);
  }
  throw error;
}
