import assert from "node:assert/strict";
import { after, test } from "node:test";

import { ApprovalOperation, ApprovalState } from "@coffer-ledger/client";

import { Dev } from "../test/dev.js";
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

test("a renewal ends transferred credits", async () => {
  const [team, other] = [await Team.create(dev), await Team.create(dev)];
  const first = await team.buy({ validForSeconds: month });
  await team.transfer(other, 400n);

  await team.buy({ validForSeconds: month, replaces: [first.id] });
  await dev.advance(1n);
  assert.deepEqual([await team.balance(), await other.balance()], [1000, 0]);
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
      const voidAndDie: typeof operator.wallets.voidGrant = (request) => operator.wallets.voidGrant(request).then(() => assert.fail("crash"));
      t.mock.method(team.coffer.wallets, "voidGrant", voidAndDie, { times: 1 });
      await assert.rejects(team.billing.sync(period.id), /crash/);
    }
    await team.billing.sync(period.id);
    assert.equal((await operator.wallets.getWallet({ wallet })).wallet.expiringTotalMinor, 0);

    await operator.wallets.settle({ jobId: wallet, amountMinor: 40 });
    assert.equal(await team.balance(), 0);
  });
}

test("no step that needs approval is requested, except a void of unspent credits", async (t) => {
  const warn = t.mock.method(console, "warn", () => {});
  const strict = await Dev.start({ faults: false }); // a policy applies to all wallets
  t.after(() => strict.stop());

  const [team, other] = [await Team.create(strict), await Team.create(strict)];
  const [first, second] = [await team.buy({ validForSeconds: month }), await team.buy({ validForSeconds: month })];
  await team.spend(600);
  await team.transfer(other, 100n);

  const rules = [
    { operation: ApprovalOperation.FUND, aboveMinor: 400n, currency: "CREDIT" },
    { operation: ApprovalOperation.UPDATE_GRANT },
    { operation: ApprovalOperation.DEFUND, aboveMinor: 999n, currency: "CREDIT" },
  ];
  await strict.coffer.approvals.setApprovalPolicy({ policy: { rules } });
  const requested = async () => (await strict.coffer.approvals.listApprovals({ state: ApprovalState.OPEN })).approvals.map((request) => request.amountMinor);

  await t.test("a refund takes only unspent credits", async () => {
    reverse(first, 2160, true);
    await team.billing.sync(first.id);
    await team.billing.sync(first.id);

    assert.deepEqual([await team.balance(), await other.balance(), await requested()], [1000, 0, []]);
    assert.match(warn.mock.calls[0]?.arguments[0], /500 credits stay booked as revenue/);
  });

  await t.test("a renewal leaves the last period", async () => {
    await team.buy({ validForSeconds: month, credits: 300, replaces: [second.id] });
    await strict.advance(1n);
    assert.deepEqual([await team.balance(), await requested()], [1300, []]);
  });

  await t.test("a void waits", async () => {
    reverse(second, 2400, true);
    await assert.rejects(team.billing.sync(second.id), { reason: "APPROVAL_REQUIRED" });
    assert.deepEqual([await team.balance(), await requested()], [1300, [1000n]]);
  });
});

test("credits that support has voided by hand are taken once", async () => {
  const team = await Team.create(dev);
  const pack = await team.buy();
  await team.operator.wallets.voidGrant({ wallet: team.wallet, grant: `payment/${pack.id}`, amountMinor: 200, idempotencyKey: "by-hand" });

  reverse(pack, 480, true);
  await team.billing.sync(pack.id);
  assert.equal(await team.balance(), 800);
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

test("a reversal has the key that billing.py gives it", async () => {
  const team = await Team.create(dev);
  const pack = await team.buy({ id: "paiement-é" });
  reverse(pack, 480);
  await team.billing.sync(pack.id);

  const idempotencyKey = "reversal/a0a54f11-9247-5210-8649-2638cbf46cdf";
  const request = { wallet: team.wallet, grant: "payment/paiement-é", amountMinor: 200, upTo: true, intoDebt: true, idempotencyKey };
  assert.equal((await team.operator.wallets.voidGrant(request)).replayed, true);
});
