import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { appendFileSync, readFileSync } from "node:fs";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

import { ErasureState, type WalletPolicyInput } from "@coffer-ledger/client";

import { Dev } from "../test/dev.js";
import { Journal } from "./journal.js";
import { Meter } from "./meter.js";
import { Team } from "./team.fixture.js";

const dev = await Dev.start({ faults: false, restorable: true });
after(() => dev.stop());

const tenCalls = Array<number>(10).fill(-40);

async function teamWith(credits: number, policy?: WalletPolicyInput): Promise<Team> {
  const team = await Team.create(dev, policy);
  await team.buy({ credits });
  return team;
}

/** Starts a task that keeps its hold, and returns its ID. */
function startTask({ meter, wallet }: Team, atMost: number, attributes?: Record<string, string>): Promise<string> {
  return meter.charge({ wallet, atMost, attributes, ttl: "7200s" }, (id) => {
    meter.keepHold(id);
    return id;
  });
}

async function erase(member: string): Promise<void> {
  const erasureId = randomUUID();
  await dev.coffer.customers.eraseCustomer({ erasureId, customer: member, attribute: "member", ignoreBalances: true });
  while ((await dev.coffer.customers.getErasure({ erasureId })).erasure?.state !== ErasureState.COMPLETED) {
    await sleep(10);
  }
}

test("a gateway is killed during ten calls", async (t) => {
  const team = await teamWith(1000);
  team.meter.close();

  const program = fileURLToPath(new URL("gateway.fixture.js", import.meta.url));
  const env = { ...process.env, COFFER_TOKEN: dev.operatorToken };
  const gateway = spawn(process.execPath, [program, dev.baseUrl, team.wallet, team.path], { env, stdio: ["ignore", "pipe", "inherit"] });
  const exit = once(gateway, "close");
  t.after(() => gateway.kill());
  await Promise.race([once(gateway.stdout, "data"), exit]);

  assert.throws(() => new Meter(team.operator, team.path), /give each process its own journal/);
  gateway.kill("SIGKILL");
  await exit;

  const meter = new Meter(team.operator, team.path);
  assert.equal(meter.unsettled().size, 10);
  await meter.flush();

  assert.deepEqual(await team.amounts(), [1000, ...tenCalls]);
  assert.equal(meter.unsettled().size, 0);
});

test("Coffer is killed during ten calls", async (t) => {
  t.mock.method(console, "warn", () => {});
  const team = await teamWith(1000);
  const { meter, wallet } = team;

  const streams: (() => void)[] = [];
  const calls: Promise<void>[] = [];
  while (calls.length < 10) {
    await new Promise((started, failed) => {
      const call = meter.charge({ wallet, atMost: 100 }, async (id) => {
        await new Promise<void>((output) => started(streams.push(output)));
        meter.add(id, 40);
      });
      calls.push(call.catch(failed));
    });
  }

  await dev.whileKilled(async () => {
    for (const output of streams) {
      output();
    }
    await Promise.all(calls);
    await meter.flush();

    await assert.rejects(meter.charge({ wallet, atMost: 1 }, () => assert.fail("the call has started")), { unanswered: true });
  });
  assert.equal(meter.unsettled().size, 10);

  const realNow = Date.now;
  t.mock.method(Date, "now", () => realNow() + 30_000);
  await meter.flush();

  assert.deepEqual(await team.amounts(), [1000, ...tenCalls]);
  assert.equal(meter.unsettled().size, 0);
});

test("ended calls make room for the next one", async () => {
  const team = await teamWith(1100);
  for (let i = 0; i < 10; i++) {
    await team.meter.charge({ wallet: team.wallet, atMost: 620 }, (id) => team.meter.add(id, 40));
  }
  await team.meter.flush();

  assert.deepEqual(await team.amounts(), [1100, ...tenCalls]);
});

test("a task keeps its hold across a restart, until its final cost", async () => {
  const team = await teamWith(1000);
  const id = await startTask(team, 1000);
  team.restart();
  await team.meter.flush();
  await assert.rejects(startTask(team, 1000), { reason: "INSUFFICIENT_BUDGET" });

  team.meter.setFinalCost(id, 300);
  await team.meter.flush();
  assert.equal(await team.balance(), 700);
});

test("a failed call pays its count, or nothing", async () => {
  const team = await teamWith(1000);
  for (const cost of [0, 8]) {
    const call = team.meter.charge({ wallet: team.wallet, atMost: 100 }, (id) => {
      team.meter.add(id, cost);
      assert.throws(() => team.meter.add(id, 0.5), RangeError);
      throw new Error("aborted");
    });
    await assert.rejects(call, /aborted/);
  }
  await team.meter.flush();

  assert.equal(await team.balance(), 992);
});

test("a cost beyond the hold is billed as delivered, and its tokens count once", async () => {
  const team = await teamWith(100, { debtCapMinor: 50 });
  const { meter, wallet } = team;
  await meter.charge({ wallet, atMost: 100, attributes: { member: "ann" } }, (id) => {
    meter.add(id, 10);
    meter.setFinalCost(id, 130, { model: "small", inputTokens: 1200 });
  });
  await meter.flush();

  const rows = (await team.rows()).slice(1);
  assert.deepEqual(rows.map((row) => [row.amountMinor, row.attributes.member]), [[-100, "ann"], [-30, "ann"]]);

  const { totals } = await team.operator.wallets.statement({ wallet, totalBy: "model" });
  assert.deepEqual(totals.map((total) => [total.value, total.spentMinor, total.usage?.inputTokens]), [["small", 130, 1200]]);
});

test("a cost beyond the debt cap has a case, and is billed once when there is room", async (t) => {
  t.mock.method(console, "warn", () => {});
  const team = await teamWith(100);
  const id = await startTask(team, 100);
  team.meter.setFinalCost(id, 130);
  await team.meter.flush();

  assert.deepEqual((await team.cases()).map((open) => open.amountMinor), [30n]);
  assert.deepEqual([...team.meter.unsettled()], [[id, 30]]);

  await team.buy();
  team.restart();
  await team.meter.flush();
  assert.deepEqual(await team.amounts(), [100, -100, 1000, -30]);
  assert.equal(team.meter.unsettled().size, 0);
});

for (const hasCase of [false, true]) {
  test(`a cost beyond the hold follows a merge${hasCase ? " that comes after its case" : ""}`, async (t) => {
    t.mock.method(console, "warn", () => {});
    const [team, successor] = [await teamWith(100), await teamWith(1000)];
    team.meter.setFinalCost(await startTask(team, 100), 250);
    if (hasCase) {
      await team.meter.flush();
    }

    await dev.coffer.credits.mergeWallets({ wallet: team.wallet, into: successor.wallet, idempotencyKey: team.wallet });
    team.restart();
    await team.meter.flush();

    assert.deepEqual([await successor.balance(), team.meter.unsettled().size, await team.cases()], [850, 0, []]);
  });
}

test("calls are billed after an erasure, and keep their model", async () => {
  const team = await teamWith(1000);
  const { meter, wallet } = team;
  await dev.coffer.limits.createLimit({ limit: { limit: "cap", currency: "CREDIT", max: 500n, by: ["team", "member"] } });
  await dev.coffer.credits.updateWallet({ wallet, idempotencyKey: wallet, limits: { names: ["cap"] } });

  const attributes = { team: "acme", member: "bob", model: "small" };
  await meter.charge({ wallet, atMost: 100, attributes }, (id) => meter.add(id, 10));
  await meter.charge({ wallet, atMost: 100, attributes }, (id) => meter.setFinalCost(id, 20));
  await meter.flush();

  // The process dies after it has settled the hold of a split bill.
  const [id, usage] = [await startTask(team, 100, attributes), { model: "small" }];
  await team.operator.wallets.settle({ jobId: id, amountMinor: 100, usage });
  appendFileSync(team.path, `\n${JSON.stringify([id, { cost: 130, usage, final: true, split: true }])}`);
  await erase("bob");

  team.restart();
  await team.meter.flush();
  const last = (await team.rows()).at(-1);
  assert.deepEqual([last?.amountMinor, last?.attributes.member], [-30, "unknown"]);

  const { totals } = await team.operator.wallets.statement({ wallet, totalBy: "model" });
  assert.deepEqual(totals.map((total) => [total.value, total.spentMinor]), [["small", 160]]);
});

test("invalid usage does not stop a bill", async (t) => {
  t.mock.method(console, "warn", () => {});
  const team = await teamWith(1000);
  for (const inputTokens of [-1, 0.5]) {
    team.meter.setFinalCost(await startTask(team, 100), 40, { inputTokens });
  }
  await team.meter.flush();

  assert.deepEqual(await team.amounts(), [1000, -40, -40]);
});

test("a settled call is not corrected", async (t) => {
  const warn = t.mock.method(console, "warn", () => {});
  const team = await teamWith(1000);
  const id = await startTask(team, 100);
  for (const cost of [40, 40, 90]) {
    team.meter.setFinalCost(id, cost);
    await team.meter.flush();
  }

  assert.deepEqual(await team.amounts(), [1000, -40]);
  assert.deepEqual(warn.mock.calls.map((call) => call.arguments[0]), [`charge ${id} is settled for 40, and is not corrected to 90`]);
  assert.equal(team.meter.unsettled().size, 0);
});

test("the journal drops outdated lines, and survives an incomplete one", async (t) => {
  t.mock.method(console, "warn", () => {});
  const path = `${(await Team.create(dev)).path}-other`;
  const journal = new Journal<{ cost: number }>(path);
  for (let cost = 1; cost <= 10_001; cost++) {
    journal.set("a", { cost });
  }
  journal.close();
  assert.equal(readFileSync(path, "utf8"), '\n["a",{"cost":10000}]\n["a",{"cost":10001}]');

  appendFileSync(path, '\n["a",{"co\n["b",{"cost":2}]');
  assert.deepEqual(new Journal(path).entries(), [["a", { cost: 10_001 }], ["b", { cost: 2 }]]);
});
