/** Tests the totals of a meter that has no journal. */
import assert from "node:assert/strict";
import { after, mock, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import { Meter } from "@coffer-ledger/client";

import { Dev } from "../dev.js";
import { Link } from "../link.js";
import { kill, newMeter, Team, tick } from "./team.fixture.js";

const dev = await Dev.start({ faults: false });
const link = new Link();
const baseUrl = await link.start(dev.baseUrl);
after(() => Promise.all([link.stop(), dev.stop()]));
mock.method(console, "warn", () => {});

async function newTeam(): Promise<Team> {
  link.restore();
  const team = await Team.create(dev, {}, baseUrl);
  await team.buy({ credits: 1100 });

  team.meter = newMeter(team.coffer);
  link.cut(Infinity);
  return team;
}

function startVideo({ meter, wallet }: Team): Promise<string> {
  return meter.charge({ wallet, atMost: 40 }, (id) => {
    meter.keepHold(id);
    return id;
  });
}

test("a call is billed before it returns, with two requests", async () => {
  const team = await newTeam();
  await team.use(120, 200);

  assert.deepEqual(link.calls, ["Hold", "Settle"]);
  assert.deepEqual(await dev.balance(team.wallet), { held: 0, spent: 120 });
});

test("a killed container is billed its running total", async () => {
  const { meter, wallet } = await newTeam();
  await meter.charge({ wallet, atMost: 500 }, async (id) => {
    meter.add(id, 300);
    await tick(meter, 10);
    await tick(meter, 10);
    kill(meter);
  });
  assert.deepEqual(link.calls, ["Hold", "Settle"]);

  await dev.advance(1n);
  assert.deepEqual(await dev.balance(wallet), { held: 0, spent: 300 });
});

test("two workers take turns", async () => {
  const team = await newTeam();
  const meters = [team.meter, newMeter(team.coffer)];
  for (let i = 0; i < 10; i++) {
    team.meter = meters[i % 2]!;
    await team.use(20, 620);
  }
  assert.equal(await team.balance(), 900);
});

test("a time-out yields to the final cost in every order", async () => {
  const team = await newTeam();
  const troubles = [() => {}, () => link.cut(), () => Object.assign(link, { unraised: /Settle/ })];
  let spent = 0;

  for (const costs of [[40, 0], [40, 0, 40], [40, 40, 0], [0, 40, 40]]) {
    for (const begin of troubles) {
      const video = await startVideo(team);
      begin();
      for (const cost of costs) {
        await team.state(video, cost).catch(() => {});
      }

      link.restore();
      await team.meter.flush();
      spent += 40;
      assert.deepEqual(await dev.balance(team.wallet), { held: 0, spent });
    }
  }
});

test("an unsent bill is repeated after a pause that doubles", async (t) => {
  const team = await newTeam();
  t.mock.method(performance, "now", () => 0);

  link.cut(1);
  await team.use(7);
  const times = [];
  for (let second = 0; second < 100; second++) {
    link.cut();
    await tick(team.meter, second);
    times.push(...link.calls.map(() => second));
  }
  assert.deepEqual(times, [1, 3, 7, 15, 31, 61, 91]);
});

test("the timer starts by itself", async () => {
  const team = await newTeam();
  team.meter = new Meter(team.coffer, { unit: "CREDIT" });

  link.cut(1);
  await team.use(7);
  link.restore();
  while (team.meter.unsettled().size > 0) {
    await sleep(10);
  }
  assert.equal(await team.balance(), 1093);
});

test("in an outage, a call does not wait for its bill, and flush throws", async () => {
  const team = await newTeam();
  const { meter, wallet } = team;

  link.cut(2);
  await meter.charge({ wallet, atMost: 50 }, async (id) => {
    meter.add(id, 3);
    await team.use(4);
  });
  assert.deepEqual(link.calls, ["Hold", "Hold", "Settle"]);
  await assert.rejects(meter.flush(), { unanswered: true });
  await assert.rejects(meter.flush(), { unanswered: true });

  link.restore();
  await meter.flush();
  assert.equal(await team.balance(), 1093);
});

test("a rejected bill fails only the flush of its webhook, and can be written off", async () => {
  const team = await newTeam();
  for (let i = 0; i < 2; i++) {
    await assert.rejects(team.state("unknown", 5), { reason: "RESERVATION_NOT_FOUND" });
    await team.meter.flush();
  }
  assert.deepEqual([...team.meter.unsettled()], [["unknown", 5]]);

  await team.state("unknown", 0);
  assert.equal(team.meter.unsettled().size, 0);
});

for (const isRaised of [true, false]) {
  test(`a long call keeps its hold ${isRaised ? "after" : "before"} the raise`, async () => {
    const { meter, wallet } = await newTeam();
    await meter.charge({ wallet, atMost: 500, ttl: "6000s" }, async (id) => {
      meter.add(id, 7);
      link.unraised = isRaised ? undefined : /Settle/;
      for (let hours = 1; hours <= 6; hours++) {
        await dev.advance(1n);
        await tick(meter, hours * 3600);
      }

      link.restore();
      assert.deepEqual(await dev.balance(wallet), { held: 500, spent: 0 });
    });
    assert.deepEqual(await dev.balance(wallet), { held: 0, spent: 7 });
  });
}
