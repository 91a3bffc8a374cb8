/** Plays rpc/testdata/credit-stories.txt with Billing and Meter. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { CofferError } from "@coffer-ledger/client";

import { Dev } from "../dev.js";
import { Link } from "../link.js";
import { month, reverse, Team } from "./team.fixture.js";

const stories = readFileSync(new URL("../../../../testdata/credit-stories.txt", import.meta.url), "utf8").split("\n").filter((line) => /^\d/.test(line));
const usage = { model: "small", outputTokens: 7 };

type Step = (first: number, second: number, third: number) => unknown;

/** Returns the steps of a story, which record the cost of each call that delivers. */
function stepsOf(team: Team, link: Link, costs: Map<string, number>, wait: Step): Record<string, Step> {
  const { wallet, payments } = team;
  let period: string[] = [];
  const counted: string[] = [];

  const unlessRefused = (error: unknown): undefined => {
    if ((error as CofferError).reason !== "INSUFFICIENT_BUDGET") {
      throw error;
    }
  };
  const count = (id: string, cost: number) => {
    team.meter.add(id, cost);
    costs.set(id, cost);
    return id;
  };
  const state = (id: string, cost: number) => {
    team.meter.setFinalCost(id, cost, usage);
    costs.set(id, cost);
  };
  const losingFrom = async (request: number | undefined, action: () => Promise<void>) => {
    link.cut((request ?? Infinity) - 1, "response");
    await action().catch((error) => assert.ok(link.down && error instanceof CofferError && error.unanswered, error));
    link.restore();
  };
  const call = async (atMost: number, cost: number, final?: number) => {
    const id = await team.meter.charge({ wallet, atMost, outageAllowance: 1000 }, (id) => count(id, cost)).catch(unlessRefused);
    if (id && final === undefined) {
      counted.push(id);
    } else if (id) {
      state(id, final!);
    }
  };

  return {
    uncapped: () => team.operator.wallets.updateWallet({ wallet, idempotencyKey: wallet, clearDebtCap: true }),
    pack: () => team.pay(),
    renew(carryUpTo) {
      period = [team.pay({ validForSeconds: month, replaces: period, carryUpTo }).id];
    },
    upgrade: () => period.push(team.pay({ validForSeconds: month }).id),
    refund: (payment, amount) => reverse(payments[payment]!, amount, true),
    dispute: (payment, amount) => reverse(payments[payment]!, amount),
    win: (payment, amount) => reverse(payments[payment]!, -amount),
    webhook: (payment, lastRequest) => losingFrom(lastRequest, () => team.billing.sync(payments[payment]!.id)),
    call,
    unheld: (atMost, cost, final) => losingFrom(1, () => call(atMost, cost, final)),
    late: (final) => counted.length > 0 && state(counted.pop()!, final),
    async killed(atMost, cost) {
      await new Promise((counted, failed) => {
        const neverEnds = (id: string) => new Promise(() => counted(count(id, cost)));
        team.meter.charge({ wallet, atMost }, neverEnds).catch(unlessRefused).then(counted, failed);
      });
      team.restart();
    },
    async task(atMost, final) {
      const submit = (id: string) => {
        team.meter.keepHold(id);
        return id;
      };
      const id = await team.meter.charge({ wallet, atMost, ttl: "7200s" }, submit).catch(unlessRefused);
      if (id) {
        team.restart();
        state(id, final);
      }
    },
    flush: (firstLost) => losingFrom(firstLost, () => team.meter.flush()),
    wait,
  };
}

/** Returns what each of the calls has paid. */
async function billedOf(team: Team, calls: Map<string, number>): Promise<Map<string, number>> {
  const rows = await team.rows();
  const billed = (id: string) => rows.filter((row) => row.jobId === id).reduce((sum, row) => sum - row.amountMinor, 0);
  return new Map([...calls.keys()].map((id) => [id, billed(id)]));
}

/** Makes room in the wallet, and collects its cases. */
async function repair(team: Team): Promise<void> {
  const { operator, wallet } = team;
  await operator.wallets.grant({ wallet, amountMinor: 100_000, currency: "CREDIT", free: true, idempotencyKey: `room/${wallet}` });

  for (const { orderId } of await team.cases()) {
    await operator.wallets.reclaim({ jobId: orderId });
  }
  await team.meter.flush();
}

test("each call is billed once, and the books match the cash", async (t) => {
  const dev = await Dev.start({ faults: false });
  const link = new Link();
  const baseUrl = await link.start(dev.baseUrl);
  t.after(() => Promise.all([link.stop(), dev.stop()]));
  t.mock.method(console, "warn", () => {});

  const wait = (hours: number) => dev.advance(BigInt(hours));

  const { ledgerTime } = await dev.coffer.operator.getClock({});
  const periodStart = new Date(Number(ledgerTime!.seconds) * 1000).toISOString().slice(0, 10);
  const outcomes = { billed: 0, withCase: 0 };
  const teams: Team[] = [];

  for (const story of stories) {
    const [seed, script] = story.split(": ");
    const team = await Team.create(dev, { debtCapMinor: 300 }, baseUrl);
    const costs = new Map<string, number>();
    const steps = stepsOf(team, link, costs, wait);
    const syncAll = async (payments = team.payments) => {
      for (const { id } of payments) {
        await team.billing.sync(id);
      }
    };

    await t.test(`story ${seed}`, async () => {
      for (const step of script!.split("; ")) {
        const numbers = step.match(/\d+/g)?.map(Number) ?? [];
        await steps[step.split(" ")[0]!]!(...(numbers as Parameters<Step>));
      }
      await syncAll();
      await wait(24);
      await team.meter.flush();
      await wait(24);

      const [billed, cases] = [await billedOf(team, costs), await team.cases()];
      for (const [id, cost] of costs) {
        const hasCase = cases.some(({ orderId }) => orderId === id);
        const paid = billed.get(id)!;

        assert.ok(paid === cost || (paid < cost && hasCase), `${id} has paid ${paid} of ${cost}`);
        outcomes[hasCase ? "withCase" : "billed"]++;
      }

      await repair(team);
      assert.deepEqual(await billedOf(team, costs), costs);
      assert.equal(team.meter.unsettled().size, 0);

      const rows = await team.rows();
      await syncAll([...team.payments].reverse());
      assert.deepEqual(await team.rows(), rows);
    });
    teams.push(team);
  }

  // A report waits for the current second to end, so all are read at once.
  const netSold = teams.map(async ({ wallet }) => {
    const { revenue } = await dev.coffer.reports.getReport({ scope: { budget: wallet, periodStart }, revenue: true });
    return revenue.reduce((sum, period) => sum + Number(period.soldMinor - period.takenBackMinor), 0);
  });
  const netCash = teams.map(({ payments }) => {
    const returned = payments.flatMap(({ reversals }) => reversals).reduce((sum, { amount }) => sum + amount, 0);
    return ((payments.length * 2400 - returned) * 2000) / 2400;
  });
  assert.deepEqual(await Promise.all(netSold), netCash);

  assert.ok(outcomes.billed > 100 && outcomes.withCase > 5, JSON.stringify(outcomes));
  await dev.assertAuditPasses();
});
