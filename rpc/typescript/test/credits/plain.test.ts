/** Makes the recipes' less frequent calls with plain objects and numbers. */
import assert from "node:assert/strict";
import { after, test } from "node:test";

import { Dev } from "../dev.js";

const dev = await Dev.start({ faults: false });
after(() => dev.stop());

const { orders, wallets, plain } = dev.coffer;

test("a plan is set and ended, and its credits move", async () => {
  for (const wallet of ["acme", "beta"]) {
    await wallets.createWallet({ wallet, currency: "CREDIT" });
  }

  const plan = { wallet: "acme", plan: "pro" };
  const set = await wallets.setPlan({ ...plan, amountMinor: 500, currency: "CREDIT", period: "PLAN_PERIOD_MONTH", idempotencyKey: "set" });
  assert.equal(set.wallet.balanceMinor, 500);
  await wallets.endPlan({ ...plan, idempotencyKey: "end" });

  await wallets.transferCredits({ wallet: "acme", into: "beta", amountMinor: 200, currency: "CREDIT", idempotencyKey: "transfer" });
  assert.equal((await wallets.mergeWallets({ wallet: "acme", into: "beta", idempotencyKey: "merge" })).movedMinor, 300);
  assert.deepEqual((await wallets.listWallets({})).wallets.map(({ balanceMinor }) => balanceMinor), [0, 500]);
});

test("a coupon is claimed, and its order is listed", async () => {
  await plain.budgets.createBudget({ budget: "SPRING", currency: "USD", discount: { percent: 10 } });
  await plain.budgets.fundBudget({ budget: "SPRING", currency: "USD", amountMinor: 10_000, idempotencyKey: "fund" });
  await dev.mustRun("code", "generate", "SPRING", "--count", "2", "--id", "app", "--claims");

  const { coupon } = await plain.coupons.claimCode({ budget: "SPRING", customer: "c-17", idempotencyKey: "banner" });
  const { coupons } = await plain.coupons.listCustomerCodes({ customer: "c-17" });
  assert.deepEqual(coupons.map(({ code }) => code), [coupon!.code]);

  const lines = [{ lineId: "socks", priceMinor: 5000 }];
  const { revision } = await orders.holdCart({ orderId: "o-1", currency: "USD", customer: "c-17", lines, codes: [coupon!.code] });
  await orders.commitOrder({ orderId: "o-1", revision, paymentId: "pay-1", amountMinor: 4500, paid: true });

  const listed = await plain.reservations.listOrders({});
  const summaries = listed.orders.map(({ verdict, totalMinor, discountsMinor }) => [verdict, totalMinor, discountsMinor]);
  assert.deepEqual(summaries, [["ORDER_VERDICT_SHIP", 5000, 500]]);
});

test("the members of a oneof are fields", async () => {
  await wallets.createWallet({ wallet: "empty", currency: "CREDIT" });
  const grant = { wallet: "empty", amountMinor: 5, currency: "USD", idempotencyKey: "wrong-unit" };

  const { result } = await plain.reservations.preview({ grant });
  assert.equal(result?.error?.detail?.reason, "CURRENCY_MISMATCH");
});

test("an amount that is missing is not sent", async () => {
  const request = { budget: "SPRING", currency: "USD", amountMinor: undefined, idempotencyKey: "defund" };
  await assert.rejects(plain.budgets.defundBudget(request), { attempts: 0 });
});
