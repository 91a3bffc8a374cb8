/**
 * A small shop whose coupons are funded by Coffer budgets. It keeps its own books and compares them with
 * the ledger at the end. Exit code 1 means that they differ.
 *
 *     npm run shop [URL] [ORDERS]
 */
import { randomUUID } from "node:crypto";

import { Coffer, CofferError, Operation, Resolution } from "@coffer-ledger/client";

const [url = "http://127.0.0.1:7420", orders = "50"] = process.argv.slice(2);
const { budgets, reservations } = new Coffer({ baseUrl: url });

/**
 * Reports whether a command took effect. If its outcome is unknown, `resolve` returns the recorded outcome
 * or voids the command.
 */
async function applied(command: Promise<unknown>, key: { orderId: string; benefitKey: string; operation: Operation; id?: string }): Promise<boolean> {
  try {
    await command;
    return true;
  } catch (error) {
    if (!(error instanceof CofferError)) {
      throw error;
    }
    if (error.reason === "INSUFFICIENT_BUDGET") {
      return false;
    }
    if (!error.unknown) {
      throw error;
    }
    const { resolution } = await reservations.resolve(key);
    return resolution === Resolution.APPLIED;
  }
}

const run = randomUUID().slice(0, 8);
const currency = "BRL";
const books = [`SPRING-${run}`, `WELCOME-${run}`].map((budget) => ({ budget, reserved: 0n, committed: 0n, refunded: 0n }));
for (const { budget } of books) {
  await budgets.createBudget({ budget, currency });
  await budgets.fundBudget({ budget, currency, amountMinor: 200n * BigInt(orders), idempotencyKey: budget });
}

for (let number = 1; number <= Number(orders); number++) {
  const own = books[number % 2]!;
  const order = { orderId: `${run}-${number}`, benefitKey: "coupon" };
  const amount = 500n + 25n * BigInt(number % 10); // in cents
  const hold = { ...order, budget: own.budget, amountMinor: amount, currency, ttl: { seconds: 900n } };
  if (!(await applied(reservations.reserve(hold), { ...order, operation: Operation.RESERVE }))) {
    continue; // sold without the coupon
  }
  own.reserved += amount;
  if (number % 8 === 0) {
    continue; // the customer has not decided yet
  }
  if (number % 5 === 0) { // the customer leaves
    if (await applied(reservations.release(order), { ...order, operation: Operation.RELEASE })) {
      own.reserved -= amount;
    }
  } else if (await applied(reservations.commit(order), { ...order, operation: Operation.COMMIT })) {
    own.reserved -= amount;
    own.committed += amount;
    const refund = { ...order, refundId: "r-1", amountMinor: 200n };
    if (number % 7 === 0 && (await applied(reservations.refund(refund), { ...order, operation: Operation.REFUND, id: "r-1" }))) {
      own.refunded += 200n;
    }
  }
}

for (const { budget, reserved, committed, refunded } of books) {
  const ledger = (await budgets.getBudget({ budget })).budget!.balances!;
  console.log(`${budget}: reserved ${ledger.reservedMinor}, committed ${ledger.committedMinor}, refunded ${ledger.reversedMinor}`);
  if (reserved !== ledger.reservedMinor || committed !== ledger.committedMinor || refunded !== ledger.reversedMinor) {
    console.log(`  but the shop's records show reserved ${reserved}, committed ${committed}, refunded ${refunded}`);
    process.exitCode = 1;
  }
}
