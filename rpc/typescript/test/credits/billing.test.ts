import assert from "node:assert/strict";
import { after, test } from "node:test";

import { ApprovalOperation, ApprovalState } from "@coffer-ledger/client";

import { Dev } from "../dev.js";
import { month, reverse, Team } from "./team.fixture.js";

const dev = await Dev.start({ faults: false });
after(() => dev.stop());

test("a renewal ends the last period and its upgrade, but an upgrade ends nothing", async () => {
  const team = await Team.create(dev);
  const first = await team.buy({ validForSeconds: month });
  const upgrade = await team.buy({ validForSeconds: month, credits: 300 });
  await team.spend(100);
  await dev.advance(1n);
  assert.equal(await team.balance(), 1200);

  const renewal = await team.buy({ validForSeconds: month, replaces: [first.id, upgrade.id] });
  await dev.advance(1n);
  await team.billing.sync(renewal.id);
  await team.billing.sync(first.id);
  assert.equal(await team.balance(), 1000);
});

for (const [name, isRefund, balance] of [["a refund leaves the pack alone", true, 1000], ["a chargeback takes back what was spent", false, 400]] as const) {
  test(name, async () => {
    const team = await Team.create(dev);
    const period = await team.buy({ validForSeconds: month });
    await team.buy();
    await team.spend(600);

    reverse(period, 2400, isRefund);
    await team.billing.sync(period.id);
    await team.billing.sync(period.id);
    await dev.advance(1n);
    assert.equal(await team.balance(), balance);
  });
}

test("unspent credits carry over, even if the third period's webhook comes first", async () => {
  const team = await Team.create(dev);
  const first = team.pay({ validForSeconds: month, credits: 3000 });
  const second = team.pay({ validForSeconds: month, credits: 200, replaces: [first.id], carryUpTo: 500 });
  await team.buy({ validForSeconds: month, credits: 10, replaces: [second.id], carryUpTo: 600 });

  await team.billing.sync(second.id);
  await team.billing.sync(first.id);
  assert.equal(await team.balance(), 610);
});

test("a refund forgives in each wallet that it reaches", async () => {
  const [team, other] = [await Team.create(dev), await Team.create(dev)];
  const period = await team.buy({ validForSeconds: month });
  await other.buy({ credits: 500 });
  await team.transfer(other, 400n);
  await other.spend(300);

  reverse(period, 2400, true);
  await team.billing.sync(period.id);
  assert.deepEqual([await team.balance(), await other.balance()], [0, 500]);
});

for (const crashes of [false, true]) {
  test(`held credits do not return after a refund${crashes ? " that has crashed after its void" : ""}`, async (t) => {
    const team = await Team.create(dev);
    const { wallet, operator } = team;
    const period = await team.buy({ validForSeconds: month });
    await operator.wallets.hold({ jobId: wallet, wallet, amountMinor: 620, currency: "CREDIT", ttl: "900s" });

    reverse(period, 2400, true);
    if (crashes) {
      const syncAndDie: typeof operator.wallets.syncPayment = (request) => operator.wallets.syncPayment(request).then(() => assert.fail("crash"));
      t.mock.method(team.coffer.wallets, "syncPayment", syncAndDie, { times: 1 });
      await assert.rejects(team.billing.sync(period.id), /crash/);
    }
    await team.billing.sync(period.id);
    assert.equal((await operator.wallets.getWallet({ wallet })).wallet.expiringTotalMinor, 0);

    await operator.wallets.settle({ jobId: wallet, amountMinor: 40 });
    assert.equal(await team.balance(), 0);
  });
}

test("a refund that needs approval waits", async (t) => {
  const strict = await Dev.start({ faults: false }); // a policy applies to all wallets
  t.after(() => strict.stop());

  const team = await Team.create(strict);
  const period = await team.buy({ validForSeconds: month });
  await team.spend(600);
  await strict.coffer.approvals.setApprovalPolicy({ policy: { rules: [{ operation: ApprovalOperation.DEFUND, aboveMinor: 999n, currency: "CREDIT" }] } });

  reverse(period, 2400, true);
  for (let i = 0; i < 2; i++) {
    await assert.rejects(team.billing.sync(period.id), { reason: "APPROVAL_REQUIRED" });
  }

  const { approvals } = await strict.coffer.approvals.listApprovals({ state: ApprovalState.OPEN });
  assert.equal(approvals.length, 1);
  assert.equal(await team.balance(), 400);
});

test("a won dispute returns only what it has taken", async () => {
  const team = await Team.create(dev);
  const pack = await team.buy();
  await team.operator.wallets.voidGrant({ wallet: team.wallet, grant: `payment/${pack.id}`, amountMinor: 1, idempotencyKey: pack.id });

  for (const [amount, balance] of [[2400, 0], [-2400, 999]] as const) {
    reverse(pack, amount);
    await team.billing.sync(pack.id);
    assert.equal(await team.balance(), balance);
  }
});

test("a payment with a mistake is reported", async () => {
  const team = await Team.create(dev);
  await assert.rejects(team.buy({ credits: "1000" as never }), /credits of payment .* is "1000"/);
  await assert.rejects(team.buy({ reversals: [{ id: "r-1", amount: 5 } as never] }), /refund of payment .* is undefined/);
  await assert.rejects(team.buy({ id: "loop", replaces: ["loop"] }), /replaces itself/);
  await assert.rejects(team.buy({ startTime: 1_800_000_000 as never }), /startTime of payment .* is 1800000000/);
  assert.equal(await team.balance(), 0);
});

test("credits that support has voided by hand are taken once", async () => {
  const team = await Team.create(dev);
  const pack = await team.buy();
  await team.operator.wallets.voidGrant({ wallet: team.wallet, grant: `payment/${pack.id}`, amountMinor: 200, idempotencyKey: "by-hand" });

  reverse(pack, 480, true);
  await team.billing.sync(pack.id);
  assert.equal(await team.balance(), 800);
});

test("a won dispute returns its credits beside another dispute and a void by hand", async () => {
  const team = await Team.create(dev);
  const pack = await team.buy();
  await team.operator.wallets.voidGrant({ wallet: team.wallet, grant: `payment/${pack.id}`, amountMinor: 200, idempotencyKey: `${pack.id}-by-hand` });

  reverse(pack, 720);
  reverse(pack, 720);
  await team.billing.sync(pack.id);
  assert.equal(await team.balance(), 400);

  reverse(pack, -720);
  await team.billing.sync(pack.id);
  assert.equal(await team.balance(), 700);
});

test("a refund that fails leaves the debt of a dispute", async () => {
  const team = await Team.create(dev);
  const pack = await team.buy();
  await team.spend(600);

  reverse(pack, 1440);
  reverse(pack, 720, true);
  reverse(pack, -720, true);
  await team.billing.sync(pack.id);
  assert.equal(await team.balance(), -200);
});

test("a payment to a merged wallet reaches its successor", async () => {
  const [team, successor] = [await Team.create(dev), await Team.create(dev)];
  await dev.coffer.credits.mergeWallets({ wallet: team.wallet, into: successor.wallet, idempotencyKey: team.wallet });

  const pack = await team.buy();
  await team.billing.sync(pack.id);
  assert.equal(await successor.balance(), 1000);
});

test("concurrent top-ups buy once, and stop at the daily ceiling", async () => {
  const team = await Team.create(dev, { alertBelowMinor: 100 });
  await assert.rejects(team.spend(1), { reason: "INSUFFICIENT_BUDGET" });
  await Promise.all([1, 2, 3].map(() => team.billing.topUp(team.wallet)));
  assert.equal(await team.balance(), 500);

  for (let i = 0; i < 3; i++) {
    await team.spend(500);
    await team.billing.topUp(team.wallet);
  }
  assert.equal(team.topUps.size, 3);
  assert.equal(await team.balance(), 0);
});

test("a void buys no top-up", async () => {
  const team = await Team.create(dev, { alertBelowMinor: 100 });
  const pack = await team.buy();
  await team.operator.wallets.voidGrant({ wallet: team.wallet, grant: `payment/${pack.id}`, idempotencyKey: "void" });

  await team.billing.topUp(team.wallet);
  assert.equal(team.topUps.size, 0);
});

test("an expiry buys no top-up", async () => {
  const team = await Team.create(dev, { alertBelowMinor: 100 });
  await team.buy({ validForSeconds: 60 });
  await dev.advance(1n);

  await team.billing.topUp(team.wallet);
  assert.equal(team.topUps.size, 0);
});

test("top-ups wait for the lowest alert", async () => {
  const team = await Team.create(dev, { alertBelowMinor: 500, moreAlertsBelowMinor: [100, 800] });
  await team.buy();

  for (const [cost, purchases] of [[900, 0], [1, 1]] as const) {
    await team.spend(cost);
    await team.billing.topUp(team.wallet);
    assert.equal(team.topUps.size, purchases);
  }
});

test("a void under the key that release 0.10.0 gave a reversal is not repeated", async () => {
  const team = await Team.create(dev);
  const { wallet, operator } = team;
  const pack = team.pay({ id: "paiement-é" });
  const grant = `payment/${pack.id}`;
  await operator.wallets.grant({ wallet, amountMinor: 1000, currency: "CREDIT", priceMinor: 2000, priceCurrency: "USD", idempotencyKey: grant });
  await operator.wallets.voidGrant({ wallet, grant, totalMinor: 200, idempotencyKey: "reversal/a0a54f11-9247-5210-8649-2638cbf46cdf" });

  // A void by hand would stay after the win.
  for (const [amount, balance] of [[480, 800], [-480, 1000]] as const) {
    reverse(pack, amount);
    await team.billing.sync(pack.id);
    assert.equal(await team.balance(), balance);
  }
});

test("a top-up has the key that the Python client gives it", async () => {
  const team = await Team.create(dev);
  await team.operator.wallets.createWallet({ wallet: "acme", currency: "CREDIT", policy: { alertBelowMinor: 100 } });
  Object.assign(team, { wallet: "acme" });
  team.topUps.set("last", await team.buy({ id: "top-up-é" }));
  await team.spend(1000);

  await team.billing.topUp("acme");
  assert.deepEqual([...team.topUps.keys()], ["last", "aec1f0e2-a05d-5abb-8c30-879aee9db78d"]);
});

test("other terms are logged, and change nothing", async (t) => {
  const warn = t.mock.method(console, "warn", () => {});
  const team = await Team.create(dev);
  const pack = await team.buy();
  assert.equal(warn.mock.callCount(), 0);

  pack.credits = 2000;
  await team.billing.sync(pack.id);
  assert.match(warn.mock.calls[0]!.arguments[0], new RegExp(`^payment ${pack.id}: `));
  assert.equal(await team.balance(), 1000);
});
