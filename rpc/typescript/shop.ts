/**
 * A small shop whose coupons are funded by Coffer budgets. It keeps its own books and compares them with
 * the ledger at the end. Exit code 1 means that they differ.
 *
 *     npm run shop [URL] [ORDERS]
 */
import { randomUUID } from "node:crypto";

import { CodeType, Coffer, CofferError, OrderVerdict } from "@coffer-ledger/client";

const [url = "http://127.0.0.1:7420", orders = "50"] = process.argv.slice(2);
// No shopper waits for this program. A page needs a deadline of a few seconds.
const { budgets, coupons, reservations } = new Coffer({ baseUrl: url, deadlineMs: 60_000 });
const currency = "BRL";
const socks = 2000n; // the price of a pair, in cents

/** The shop's record of a budget, whose name is also its coupon code. */
type Account = { budget: string; reserved: bigint; committed: bigint; refunded: bigint };

/** Sends the whole cart with a discount of 10%, and returns what is due if it is held. */
async function hold(orderId: string, revision: bigint, code: string, cart: Record<string, bigint>): Promise<bigint | undefined> {
  const lines = Object.entries(cart).map(([lineId, priceMinor]) => ({ lineId, priceMinor }));
  const amountMinor = lines.reduce((sum, line) => sum + line.priceMinor, 0n) / 10n;
  const benefits = [{ benefitKey: "coupon", code, codeType: CodeType.COUPON, amountMinor }];
  try {
    const { order } = await reservations.holdOrder({ orderId, revision, lines, benefits, currency, ttl: { seconds: 900n } });
    return order?.dueMinor;
  } catch (error) {
    if (!(error instanceof CofferError) || (error.reason !== "INSUFFICIENT_BUDGET" && !error.unknown)) {
      throw error;
    }
  }
  // This returns the earlier revision's hold, and blocks this one if it is still in flight.
  await reservations.releaseOrder({ orderId, revision });
  return undefined;
}

/** Returns one line, and says what is owed. If no response arrives, the order shows whether the return took effect. */
async function returnSocks(orderId: string): Promise<bigint> {
  try {
    const { order } = await reservations.refundOrder({ orderId, refundId: "r-1", lines: [{ lineId: "socks", quantity: 1n }] });
    return order!.owedMinor;
  } catch (error) {
    const unknown = error instanceof CofferError && error.unknown;
    const found = unknown ? await reservations.getOrder({ orderId }) : undefined;
    if (!found?.refunds.length) {
      throw error;
    }
    return found.order!.owedMinor;
  }
}

/** Reports the bank's refund, after which nothing is owed. */
async function payOut(orderId: string, amount: bigint): Promise<void> {
  const { order } = await reservations.refundOrder({ orderId, refundId: "re_1", paymentId: `pay-${orderId}`, paymentAmountMinor: amount });
  if (order?.owedMinor !== 0n || order.verdict !== OrderVerdict.SHIP) {
    throw new Error(`a payout of ${amount} does not settle ${orderId}`);
  }
}

/** Processes one order. Its number decides what the simulated customer does. */
async function sell(number: number, orderId: string, own: Account): Promise<void> {
  const code = own.budget;
  const shoes = 3000n + 250n * BigInt(number % 10);
  const discount = (socks + shoes) / 10n;
  const { valid } = await coupons.checkCode({ code, codeType: CodeType.COUPON, orderId });
  const held = valid && (await hold(orderId, 1n, code, { socks })) !== undefined;
  const due = held ? await hold(orderId, 2n, code, { socks, shoes }) : undefined;
  if (due === undefined) {
    return; // sold without the coupon
  }
  if (number % 8 === 0) { // the card is declined, and the customer may try again
    own.reserved += discount;
    return;
  }
  if (number % 5 === 0) { // the customer cancels
    await reservations.releaseOrder({ orderId, revision: 2n });
    return;
  }
  const { order } = await reservations.commitOrder({ orderId, revision: 2n, paymentId: `pay-${orderId}`, amountMinor: due, paid: true });
  if (order?.verdict !== OrderVerdict.SHIP) {
    throw new Error(`do not ship ${orderId}: ${OrderVerdict[order!.verdict]}`);
  }
  own.committed += discount;
  if (number % 7 === 0) {
    await payOut(orderId, await returnSocks(orderId));
    own.refunded += socks / 10n;
  }
}

const run = randomUUID().slice(0, 8);
const books = [`SPRING-${run}`, `WELCOME-${run}`].map((budget) => ({ budget, reserved: 0n, committed: 0n, refunded: 0n }));
for (const { budget } of books) {
  await budgets.createBudget({ budget, currency });
  await budgets.fundBudget({ budget, currency, amountMinor: 200n * BigInt(orders), idempotencyKey: budget });
  await coupons.createCode({ budget, code: budget });
}

for (let number = 1; number <= Number(orders); number++) {
  await sell(number, `${run}-${number}`, books[number % 2]!);
}

for (const { budget, reserved, committed, refunded } of books) {
  const ledger = (await budgets.getBudget({ budget })).budget!.balances!;
  console.log(`${budget}: reserved ${ledger.reservedMinor}, committed ${ledger.committedMinor}, refunded ${ledger.reversedMinor}`);
  if (reserved !== ledger.reservedMinor || committed !== ledger.committedMinor || refunded !== ledger.reversedMinor) {
    console.log(`  but the shop's records show reserved ${reserved}, committed ${committed}, refunded ${refunded}`);
    process.exitCode = 1;
  }
}
