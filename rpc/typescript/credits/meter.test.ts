import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, readFileSync } from "node:fs";
import { after, test } from "node:test";
import { fileURLToPath } from "node:url";

import type { WalletPolicyInput } from "@coffer-ledger/client";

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
function startTask({ meter, wallet }: Team, atMost: number): Promise<string> {
  return meter.charge({ wallet, atMost, ttl: "7200s" }, (id) => {
    meter.keepHold(id);
    return id;
  });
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
  assert.deepEqual([...team.meter.unsettled()], [[id, 130]]);

  await team.buy();
  team.restart();
  await team.meter.flush();
  assert.deepEqual(await team.amounts(), [100, -100, 1000, -30]);
  assert.equal(team.meter.unsettled().size, 0);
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
