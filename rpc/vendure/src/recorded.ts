/** Reads what Coffer knows of an order. */
import { type BenefitState, type Coffer, CofferError, type OrderPayment, type OrderRefund, OrderVerdict, type PricedLine } from "@coffer-ledger/client";
import type { Order } from "@vendure/core";

import { max, sum } from "./amounts.js";
import type { Benefit } from "./benefits.js";

export interface Recorded {
  benefits: BenefitState[];
  revision: bigint;
  refundIds: string[];
  /** Empty until the order is paid. */
  payments: OrderPayment[];
  /** The payouts and reversals that the plugin has reported. */
  payouts: OrderRefund[];
  /** Absent until the order is paid. Reservations have none. */
  purchase?: Purchase;
  overpaidMinor: bigint;
}

/** What is left of the paid lines after returns and goodwill. */
export interface Purchase {
  lines: PricedLine[];
  /** The part of their price that no benefit pays. */
  moneyMinor: bigint;
}

/** Returns Coffer's record of the order, which is empty if it has none. */
export async function read(coffer: Coffer, { code }: Pick<Order, "code">): Promise<Recorded> {
  try {
    const { order, lastRevision, refunds, payments, lines } = await coffer.reservations.getOrder({ orderId: code });
    const paid = payments.length > 0;
    const priced = lines.length > 0 || refunds.some((refund) => refund.returned);
    const purchase = { lines: lines.flatMap(({ line }) => line ?? []), moneyMinor: sum(lines.map((line) => line.moneyMinor)) };
    return {
      benefits: order?.benefits ?? [],
      revision: lastRevision,
      refundIds: refunds.map(({ refundId }) => refundId),
      payments: payments.filter(({ paymentId }) => paymentId),
      payouts: refunds.filter(({ refundId }) => refundId.startsWith("bank-")),
      purchase: paid && priced ? purchase : undefined,
      overpaidMinor: order?.verdict === OrderVerdict.OVERPAID ? order.differenceMinor : 0n,
    };
  } catch (error) {
    if (error instanceof CofferError && error.reason === "RESERVATION_NOT_FOUND") {
      return { benefits: [], revision: 0n, refundIds: [], payments: [], payouts: [], overpaidMinor: 0n };
    }
    throw error;
  }
}

export function find<T extends { benefitKey: string }>(benefits: T[], { benefitKey }: { benefitKey: string }): T | undefined {
  return benefits.find((benefit) => benefit.benefitKey === benefitKey);
}

export function spent(benefit?: BenefitState): bigint {
  return benefit ? benefit.committedMinor - benefit.reversedMinor : 0n;
}

export function taken(benefit?: BenefitState): bigint {
  return spent(benefit) + (benefit?.heldMinor ?? 0n);
}

/** Returns what a benefit has spent beyond `kept`. */
export function surplus(benefit: BenefitState, kept: Benefit[]): bigint {
  return max(0n, spent(benefit) - (find(kept, benefit)?.amountMinor ?? 0n));
}
