import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

import { ApprovalOperation, Coffer, ErasureState, MemoryJournal, Meter, type WalletPolicyInput } from "@coffer-ledger/client";

import { Dev } from "../dev.js";
import { Link } from "../link.js";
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

async function totals({ operator, wallet }: Team): Promise<unknown[]> {
  const { totals } = await operator.wallets.statement({ wallet, totalBy: "model" });
  return totals.map((total) => [total.value, total.spentMinor, total.usage?.inputTokens]);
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

  const program = fileURLToPath(new URL("gateway.fixture.js", import.meta.url));
  const env = { ...process.env, COFFER_TOKEN: dev.operatorToken };
  const gateway = spawn(process.execPath, [program, dev.baseUrl, team.wallet, team.path], { env, stdio: ["ignore", "pipe", "inherit"] });
  const exit = once(gateway, "close");
  t.after(() => gateway.kill());
  await Promise.race([once(gateway.stdout, "data"), exit]);

  gateway.kill("SIGKILL");
  await exit;

  const meter = new Meter(team.operator, { unit: "CREDIT", journal: team.path });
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

  await meter.flush();

  assert.deepEqual(await team.amounts(), [1000, ...tenCalls]);
  assert.equal(meter.unsettled().size, 0);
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

test("a wallet without a policy pays a cost beyond the hold, with one hold and one settlement", async (t) => {
  const team = await teamWith(100);
  const link = new Link();
  const coffer = new Coffer({ baseUrl: await link.start(dev.baseUrl), token: dev.operatorToken, deadlineMs: 60_000 });
  t.after(() => link.stop());

  const meter = new Meter(coffer, { unit: "CREDIT" });
  await meter.charge({ wallet: team.wallet, atMost: 100 }, (id) => {
    meter.add(id, 10);
    meter.setFinalCost(id, 5000, { model: "small", inputTokens: 1200 });
    meter.add(id, 10);
  });
  await meter.close();

  assert.deepEqual(link.calls, ["Hold", "Settle"]);
  assert.deepEqual(await totals(team), [["small", 5000, 1200]]);
});

test("a cost beyond the debt cap leaves the rest to its case", async () => {
  const team = await teamWith(100, { debtCapMinor: 0 });
  const jobId = await team.use(130);
  assert.equal(team.meter.unsettled().size, 0);
  assert.deepEqual((await team.cases()).map((open) => open.amountMinor), [30n]);

  await team.buy();
  await team.operator.wallets.reclaim({ jobId });
  await team.state(jobId, 130);
  assert.equal(await team.balance(), 970);
});

test("a difference follows a merge", async () => {
  const [team, successor] = [await teamWith(100), await teamWith(1000)];
  const id = await team.use(100);
  await dev.coffer.credits.mergeWallets({ wallet: team.wallet, into: successor.wallet, idempotencyKey: team.wallet });

  await team.state(id, 250);
  assert.equal(await successor.balance(), 850);
});

test("calls are billed after an erasure, and keep their model", async () => {
  const team = await teamWith(1000);
  const { meter, wallet } = team;
  await dev.coffer.limits.createLimit({ limit: { limit: "cap", currency: "CREDIT", max: 500n, by: ["team", "member"] } });
  await dev.coffer.credits.updateWallet({ wallet, idempotencyKey: wallet, limits: { names: ["cap"] } });

  const attributes = { team: "acme", member: "bob", model: "small" };
  await meter.charge({ wallet, atMost: 100, attributes }, (id) => meter.add(id, 10));
  await meter.charge({ wallet, atMost: 100, attributes }, (id) => meter.setFinalCost(id, 20));
  await meter.flush();

  const id = await startTask(team, 100, attributes);
  await team.state(id, 100, { model: "small" });
  await erase("bob");

  await team.state(id, 130);
  const last = (await team.rows()).at(-1);
  assert.deepEqual([last?.amountMinor, last?.attributes.member], [-130, undefined]);

  const { totals } = await team.operator.wallets.statement({ wallet, totalBy: "model" });
  assert.deepEqual(totals.map((total) => [total.value, total.spentMinor]), [["small", 160]]);
});

test("an invalid field of a usage stops no bill, and costs no other field", async (t) => {
  t.mock.method(console, "warn", () => {});
  const team = await teamWith(1000);
  for (const invalid of [{ outputTokens: -1 }, { outputTokens: 0.5 }, { outputTokens: 5n }, { reasoningTokens: 5 }]) {
    await team.state(await startTask(team, 100), 40, { model: "small", inputTokens: 100, ...(invalid as object) });
  }

  assert.deepEqual(await totals(team), [["small", 160, 400]]);
});

for (const cost of [90, 40, 10, 0]) {
  test(`a call that has paid 40 is corrected to ${cost}, and then to 70, in one charge`, async () => {
    const team = await teamWith(1000);
    const other = new Meter(team.operator, { unit: "CREDIT", journal: new MemoryJournal() });
    const usage = { model: "small", inputTokens: 1200 };

    const id = await team.meter.charge({ wallet: team.wallet, atMost: 100, attributes: { model: "small" } }, (id) => {
      team.meter.add(id, 40);
      return id;
    });
    await team.meter.flush();

    other.setFinalCost(id, cost, usage);
    await Promise.all([team.state(id, cost, usage), other.flush()]);
    await team.state(id, cost, usage);
    assert.deepEqual(await totals(team), [["small", cost, 1200]]);

    await team.state(id, 70, { ...usage, inputTokens: 900 });
    assert.deepEqual(await totals(team), [["small", 70, 900]]);
    assert.deepEqual((await team.rows()).slice(1).map((row) => row.jobId), [id]);
    assert.equal(team.meter.unsettled().size, 0);
  });
}

test("a later cost replaces one that awaits approval", async (t) => {
  t.mock.method(console, "warn", () => {});
  const strict = await Dev.start({ faults: false }); // a policy applies to all wallets
  t.after(() => strict.stop());

  const team = await Team.create(strict);
  await team.buy();
  await strict.coffer.approvals.setApprovalPolicy({ policy: { rules: [{ operation: ApprovalOperation.JOB_REFUND }] } });

  const id = await team.use(50);
  await team.state(id, 20);
  assert.deepEqual([...team.meter.unsettled()], [[id, 20]]);

  await team.state(id, 90);
  assert.equal(team.meter.unsettled().size, 0);
  assert.equal(await team.balance(), 910);
});

test("closing ends run, and bills a running call", async () => {
  const team = await teamWith(1000);
  const { meter, wallet } = team;
  const running = meter.run();

  await meter.charge({ wallet, atMost: 100 }, async (id) => {
    meter.add(id, 7);
    await meter.close();
    assert.throws(() => meter.add(id, 1), /closed/);
  });
  await running;

  assert.equal(await team.balance(), 993);
  await assert.rejects(team.use(1), /closed/);
});
