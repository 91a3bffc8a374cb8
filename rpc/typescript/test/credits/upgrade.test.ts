/** Tests Billing on the histories that the sample of release 0.9.0, in the folder released, has written. */
import assert from "node:assert/strict";
import { createHash, randomUUID } from "node:crypto";
import { after, test } from "node:test";

import type { CofferError, ProviderPayment } from "@coffer-ledger/client";

import { Dev, seed } from "../dev.js";
import { Billing as ReleasedBilling } from "./released/billing.js";
import { month, reverse, Team } from "./team.fixture.js";

const dev = await Dev.start({ faults: false });
after(() => dev.stop());

function voidByHand({ operator, wallet }: Team, payment: ProviderPayment, amountMinor: number): Promise<unknown> {
  return operator.wallets.voidGrant({ wallet, grant: `payment/${payment.id}`, amountMinor, idempotencyKey: randomUUID() });
}

function unlessTooFew({ reason }: CofferError): void {
  assert.match(reason, /INSUFFICIENT_BUDGET|GRANT_NOT_FOUND|GRANT_ILLEGAL_STATE/);
}

async function writeHistory(team: Team, history: number): Promise<void> {
  let draws = 0;
  const pick = <Item>(items: readonly Item[]): Item => items[createHash("sha1").update(`${seed}/${history}/${draws++}`).digest()[0]! % items.length]!;

  const released = new ReleasedBilling(team.coffer, team);
  const disputes: [ProviderPayment, number][] = [];
  let period = team.pay({ validForSeconds: month });
  await released.sync(period.id);
  await released.sync(team.pay().id);

  for (let step = 0; step < 10; step++) {
    let [payment, amount] = [pick(team.payments), pick([1, 333, 600, 1200])];
    const action = pick(["spend", "void", "renew", "refund", "refund", "dispute", "dispute", "win", "win"] as const);

    if (action === "renew") {
      period = team.pay({ validForSeconds: month, replaces: [period.id], carryUpTo: 500 }); // the sample carries nothing
      payment = period;
    } else if (action === "refund") {
      reverse(payment, amount, true);
    } else if (action === "dispute") {
      reverse(payment, amount);
      disputes.push([payment, amount]);
    } else if (action === "win" && disputes.length > 0) {
      [payment, amount] = disputes.shift()!;
      reverse(payment, -amount);
    } else {
      await (action === "void" ? voidByHand(team, payment, amount) : team.spend(amount)).catch(unlessTooFew);
      continue;
    }

    await released.sync(payment.id);
    await dev.advance(1n);
  }
}

for (let history = 0; history < 20; history++) {
  test(`history ${history} is neither granted nor voided again`, async () => {
    const team = await Team.create(dev);
    await writeHistory(team, history);

    const rows = await team.rows();
    for (const { id } of team.payments) {
      await team.billing.sync(id);
    }
    assert.deepEqual(await team.rows(), rows);
  });
}

test("a refund that took nothing is not taken after a win", async () => {
  const team = await Team.create(dev);
  const released = new ReleasedBilling(team.coffer, team);
  const pack = team.pay();
  reverse(pack, 1200);
  await released.sync(pack.id);

  await voidByHand(team, pack, 200);
  reverse(pack, 480, true);
  reverse(pack, -1200);
  await released.sync(pack.id);

  await team.billing.sync(pack.id);
  assert.equal(await team.balance(), 800);
});
