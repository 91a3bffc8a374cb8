/**
 * A small shop whose coupons are funded by Coffer budgets. It keeps its own books and compares them with
 * the ledger at the end. Exit code 1 means that they differ.
 *
 *     npm run shop [URL] [ORDERS]
 */
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";

import { Coffer, CofferError, type HeldCart, type HoldCartInput } from "@coffer-ledger/client";

const [url = "http://127.0.0.1:7420", count = "50"] = process.argv.slice(2);
// No shopper waits for this program. A page needs a deadline of a few seconds.
const { budgets, coupons, orders } = new Coffer({ baseUrl: url, deadlineMs: 60_000 });
const currency = "BRL";
/** How often a shopper tries a busy shop. */
const maxTries = 10;

/** The shop's record of a budget, whose name is also its coupon code. */
type Account = { budget: string; reserved: number; committed: number; refunded: number };

/** Returns the price to show, and holds nothing. If the call fails, that is the full price. */
function priceCart(request: HoldCartInput): Promise<{ dueMinor: number; discountMinor: number }> {
  const fullPrice = { dueMinor: request.lines.reduce((sum, line) => sum + line.priceMinor, 0), discountMinor: 0 };
  return orders.priceCart(request).catch(() => fullPrice);
}

/** Holds a cart. During a flood, the shopper keeps the codes, and is asked to try again. */
async function holdOrWait(request: HoldCartInput): Promise<HeldCart> {
  for (let tries = 1; ; tries++) {
    try {
      return await orders.holdCart(request);
    } catch (error) {
      if (!isBusy(error) || tries === maxTries) {
        throw error;
      }

      console.log("Many people are checking out. Please try again in a few seconds.");
      await sleep(error.detail.retryAfterMs);
    }
  }
}

function isBusy(error: unknown): error is CofferError {
  return error instanceof CofferError && error.reason === "OVERLOADED";
}

/** Returns the held cart. If no response arrives, it sells at the full price. */
async function holdCart(request: HoldCartInput): Promise<Omit<HeldCart, "hold">> {
  const atFullPrice = (error: unknown): Promise<HeldCart> => {
    const isOutage = error instanceof CofferError && error.unanswered && !isBusy(error);
    if (!isOutage) {
      throw error;
    }
    return holdOrWait({ ...request, codes: [], automatic: false });
  };

  // The hold has the codes' text. A shop with a database stores it apart, to resend it after a restore.
  const { hold, ...cart } = await holdOrWait(request).catch(atFullPrice);
  return cart;
}

/** Returns one line, and says what that return owes. If no response arrives, the order shows whether the return took effect. */
async function returnSocks(orderId: string): Promise<number> {
  try {
    const order = await orders.refundOrder({ orderId, refundId: "r-1", lines: [{ lineId: "socks", quantity: 1 }] });
    return order.refund!.returned!.owedMinor;
  } catch (error) {
    const unknown = error instanceof CofferError && error.unknown;
    const found = unknown ? await orders.getOrder({ orderId }) : undefined;
    const returned = found?.refunds.find(({ refundId }) => refundId === "r-1")?.returned;
    if (!returned) {
      throw error;
    }
    return returned.owedMinor;
  }
}

/** Reports the bank's refund, after which nothing is owed. */
async function payOut(orderId: string, amount: number): Promise<void> {
  const order = await orders.refundOrder({ orderId, refundId: "re_1", paymentId: `pay-${orderId}`, paymentAmountMinor: amount });
  if (order.owedMinor !== 0 || order.verdict !== "ORDER_VERDICT_SHIP") {
    throw new Error(`a payout of ${amount} does not settle ${orderId}`);
  }
}

/** Processes one order. Its number decides what the simulated customer does. */
async function sell(number: number, orderId: string, own: Account): Promise<void> {
  const lines = [{ lineId: "socks", priceMinor: 2000 }, { lineId: "shoes", priceMinor: 3000 + 250 * (number % 10) }];
  const request = { orderId, currency, lines, codes: [own.budget], customer: `c-${number}`, address: "203.0.113.7" };
  const shown = await priceCart(request); // at every view of the cart
  const cart = await holdCart(request); // when the customer goes to pay

  let declines = false;
  if (cart.dueMinor !== shown.dueMinor || cart.discountMinor !== shown.discountMinor) {
    console.log(`The price has changed from ${shown.dueMinor} to ${cart.dueMinor}. Do you still want to order?`);
    declines = number % 2 === 1;
  }

  if (number % 8 === 0) { // the customer closes the payment page, and may come back
    own.reserved += cart.discountMinor;
    return;
  }
  if (declines || number % 5 === 0) { // the customer cancels the order
    await orders.releaseOrder({ orderId });
    return;
  }

  const { verdict } = await orders.commitOrder({ orderId, revision: cart.revision, paymentId: `pay-${orderId}`, amountMinor: cart.dueMinor, paid: true });
  if (verdict !== "ORDER_VERDICT_SHIP") {
    throw new Error(`do not ship ${orderId}: ${verdict}`);
  }
  own.committed += cart.discountMinor;

  if (number % 7 === 0) {
    await payOut(orderId, await returnSocks(orderId));
    own.refunded += cart.lines[0]!.discountMinor;
  }
}

const run = randomUUID().slice(0, 8);
const books = [`SPRING-${run}`, `WELCOME-${run}`].map((budget) => ({ budget, reserved: 0, committed: 0, refunded: 0 }));
for (const { budget } of books) {
  await budgets.createBudget({ budget, currency });
  await budgets.fundBudget({ budget, currency, amountMinor: 200n * BigInt(count), idempotencyKey: budget });
  await coupons.createCode({ budget, code: budget, terms: { payload: '{"percent":10}' } });
}

for (let number = 1; number <= Number(count); number++) {
  await sell(number, `${run}-${number}`, books[number % 2]!);
}

for (const { budget, reserved, committed, refunded } of books) {
  const ledger = (await budgets.getBudget({ budget })).budget!.balances!;
  console.log(`${budget}: reserved ${ledger.reservedMinor}, committed ${ledger.committedMinor}, refunded ${ledger.reversedMinor}`);
  if (reserved !== Number(ledger.reservedMinor) || committed !== Number(ledger.committedMinor) || refunded !== Number(ledger.reversedMinor)) {
    console.log(`  but the shop's records show reserved ${reserved}, committed ${committed}, refunded ${refunded}`);
    process.exitCode = 1;
  }
}
