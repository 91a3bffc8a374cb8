/** Runs the planned orders against a server of their own, and reads what Coffer makes of them. */
import assert from "node:assert/strict";

import { type Case, CaseState, Coffer, OrderRefundState, OrderStatus, OrderVerdict } from "@coffer-ledger/client";

import { Purchase } from "../stripe/purchase.fixture.js";
import type { Dev } from "../test/dev.js";
import { Sale } from "./sale.js";
import type { PlannedOrder } from "./stories.js";

const ordersAtOnce = 32;

/** An order's money and cases. It has no IDs of payments and refunds, which a repair may not know. */
export type Account = Awaited<ReturnType<typeof accountOf>>;

export class Shop {
  private constructor(
    readonly dev: Dev,
    readonly sales: Sale[],
  ) {}

  static async run(dev: Dev, orders: PlannedOrder[]): Promise<Shop> {
    const coffer = new Coffer({ baseUrl: dev.baseUrl, token: dev.token, deadlineMs: 120_000 });
    const sales = await mapConcurrently(orders, async (order) => {
      const sale = new Sale(await Purchase.start(dev, coffer, order.id), dev.coffer, order);
      await sale.fillCart();
      await order.story(sale);
      return sale;
    });
    return new Shop(dev, sales);
  }

  sale(orderId: string): Sale {
    return this.sales.find(({ id }) => id === orderId) ?? assert.fail(`the shop has no order "${orderId}"`);
  }

  async openCases(): Promise<Case[]> {
    const cases: Case[] = [];
    let pageToken = "";
    do {
      const page = await this.dev.coffer.cases.listCases({ state: CaseState.OPEN, pageToken });
      cases.push(...page.cases);
      pageToken = page.nextPageToken;
    } while (pageToken);
    return cases;
  }

  /** Returns the account of each order, by its ID. */
  async accounts(): Promise<Map<string, Account>> {
    const cases = await this.openCases();
    return new Map(await mapConcurrently(this.sales, async (sale) => [sale.id, await accountOf(this.dev, sale, cases)] as const));
  }
}

async function accountOf(dev: Dev, { id, purchase, hasCreditWallet }: Sale, cases: Case[]) {
  const { order, status, payments, refunds } = await dev.coffer.reservations.getOrder({ orderId: id });
  const [coupon, gift] = await purchase.balances();
  const credit = hasCreditWallet ? await dev.coffer.budgets.getBudget({ budget: `credit-${id}` }) : undefined;

  return {
    status: OrderStatus[status],
    verdict: OrderVerdict[order!.verdict],
    revision: Number(order!.verdictRevision),
    total: Number(order!.totalMinor),
    due: Number(order!.dueMinor),
    difference: Number(order!.differenceMinor),
    owed: Number(order!.owedMinor),
    coupon,
    gift,
    credit: Number(credit?.budget?.balances?.availableMinor ?? 0),
    bank: payments.reduce((sum, { standingMinor }) => sum + Number(standingMinor), 0),
    waitingRefunds: refunds.filter(({ state }) => state === OrderRefundState.WAITING).length,
    cases: cases.filter(({ orderId }) => orderId === id).map(({ kind, amountMinor }) => `${kind} ${amountMinor}`),
  };
}

async function mapConcurrently<T, R>(items: T[], work: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  const queue = items.entries();
  const worker = async () => {
    for (const [i, item] of queue) {
      results[i] = await work(item);
    }
  };

  await Promise.all(Array.from({ length: ordersAtOnce }, worker));
  return results;
}
