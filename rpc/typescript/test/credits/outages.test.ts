import assert from "node:assert/strict";
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { after, mock, test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";

import type { Journal } from "@coffer-ledger/client";

import { FileJournal } from "../../src/journal.js";
import { Dev } from "../dev.js";
import { Link } from "../link.js";
import { kill, newMeter, Team } from "./team.fixture.js";

const dev = await Dev.start({ faults: false });
const link = new Link();
const baseUrl = await link.start(dev.baseUrl);
after(() => Promise.all([link.stop(), dev.stop()]));
mock.method(console, "warn", () => {});

async function newTeam(): Promise<Team> {
  link.restore();
  const team = await Team.create(dev, {}, baseUrl);
  await team.buy();
  return team;
}

function charge<Result>({ meter, wallet }: Team, atMost: number, work: (id: string) => Result | Promise<Result>): Promise<Result> {
  return meter.charge({ wallet, atMost, attributes: { member: "ann" }, outageAllowance: 500 }, work);
}

function assertRefused(team: Team, atMost: number): Promise<void> {
  return assert.rejects(charge(team, atMost, () => assert.fail("the call has started")), { name: "CofferError" });
}

/** An asynchronous journal, which can fail. */
class RemoteJournal implements Journal {
  readonly entries: Record<string, string> = {};
  saves = 0;
  isDown = false;

  async load(): Promise<Record<string, string>> {
    await this.answer();
    return { ...this.entries };
  }

  async save(id: string, entry: string): Promise<void> {
    this.saves++;
    await this.answer();
    this.entries[id] = entry;
  }

  async remove(id: string): Promise<void> {
    await this.answer();
    delete this.entries[id];
  }

  private async answer(): Promise<void> {
    await nextTurn();
    assert.ok(!this.isDown, "the journal is down");
  }
}

test("in an outage, unbilled and running calls must fit the allowance", async () => {
  const team = await newTeam();

  link.cut(0, "response");
  await charge(team, 500, (id) => team.meter.add(id, 40));
  await charge(team, 300, async (running) => {
    await assertRefused(team, 161);
    await charge(team, 160, (id) => team.meter.add(id, 7));
    team.meter.add(running, 100);
  });
  team.restart();
  await assertRefused(team, 354);

  link.restore();
  await team.meter.flush();
  assert.equal(await team.balance(), 853); // so the first hold, which had arrived, is released
  assert.deepEqual((await team.rows()).slice(1).map((row) => row.attributes.member), ["ann", "ann", "ann"]);

  link.cut();
  await charge(team, 500, () => {});
});

test("a refusal or an overload is no outage", async () => {
  const team = await newTeam();
  await team.spend(1000);
  await assertRefused(team, 1);

  link.overloaded = /Hold/;
  await assertRefused(team, 1);
});

test("a task without a hold counts its maximum, and its final cost is billed after a restart", async () => {
  const team = await newTeam();

  link.cut();
  const task = await charge(team, 400, (id) => {
    team.meter.keepHold(id);
    return id;
  });
  await assertRefused(team, 101);

  link.restore();
  await team.meter.flush();
  team.restart();
  await team.state(task, 300);
  assert.equal(await team.balance(), 700);
});

test("an asynchronous journal gets the latest count", async () => {
  const [team, journal] = [await newTeam(), new RemoteJournal()];
  team.meter = newMeter(team.coffer, journal);

  await charge(team, 100, async (id) => {
    for (let i = 0; i < 40; i++) {
      team.meter.add(id, 1);
    }
    await team.meter.flush();
    kill(team.meter);
  });
  assert.equal(journal.saves, 3);

  await newMeter(team.coffer, journal).close();
  assert.equal(await team.balance(), 960);
  assert.deepEqual(journal.entries, {});
});

test("a final cost replaces a count that is still being loaded", async () => {
  const [team, journal] = [await newTeam(), new RemoteJournal()];
  team.meter = newMeter(team.coffer, journal);

  link.cut();
  const id = await charge(team, 100, (id) => id);
  link.restore();

  team.meter = newMeter(team.coffer, journal);
  await team.state(id, 30);
  assert.equal(await team.balance(), 970);
});

test("a journal that fails starts no call, and loses no bill", async () => {
  const [team, journal] = [await newTeam(), new RemoteJournal()];
  journal.isDown = true;
  team.meter = newMeter(team.coffer, journal);
  await assert.rejects(team.use(1), /the journal is down/);

  journal.isDown = false;
  await charge(team, 100, (id) => {
    journal.isDown = true;
    team.meter.add(id, 7);
  });
  await assert.rejects(team.use(1), /the journal is down/);
  await assert.rejects(team.meter.flush(), /the journal is down/);

  journal.isDown = false;
  await team.meter.flush();
  assert.equal(await team.balance(), 993);
  assert.deepEqual(journal.entries, {});
});

test("the file drops outdated lines, and survives an incomplete one", async () => {
  const path = `${(await newTeam()).path}-other`;
  const journal = new FileJournal(path);
  for (let cost = 1; cost <= 10_001; cost++) {
    journal.save("a", JSON.stringify({ cost }));
  }
  assert.equal(readFileSync(path, "utf8"), '\n["a",{"cost":10000}]\n["a",{"cost":10001}]');

  appendFileSync(path, '\n["a",{"co\n["b",{"cost":2}]');
  assert.deepEqual([...new FileJournal(path).load()], [["a", '{"cost":10001}'], ["b", '{"cost":2}']]);
});

test("a process opens the journal while another drains", async () => {
  const team = await newTeam();
  const old = team.meter;

  for (const isKilled of [false, true]) {
    await old.charge({ wallet: team.wallet, atMost: 400 }, async (id) => {
      old.add(id, 10);
      await newMeter(team.coffer, team.path).flush();
      old.add(id, 390);
      if (isKilled) {
        kill(old);
      }
    });
  }
  assert.equal(await team.balance(), 590);

  await newMeter(team.coffer, team.path).flush();
  assert.equal(await team.balance(), 200);
});

test("an unsent bill makes room for the next call", async () => {
  const team = await newTeam();
  for (let i = 0; i < 5; i++) {
    await team.meter.charge({ wallet: team.wallet, atMost: 620 }, (id) => {
      team.meter.add(id, 40);
      link.cut();
    });
    link.restore();
  }

  await team.meter.flush();
  assert.equal(await team.balance(), 800);
});

test("another file is not overwritten", async () => {
  const path = `${(await newTeam()).path}-other`;
  writeFileSync(path, "notes");

  assert.throws(() => new FileJournal(path), /is not a meter's journal/);
  assert.equal(readFileSync(path, "utf8"), "notes");
});

test("the file of the sample of release 0.9.0 is settled", async () => {
  const team = await newTeam();
  const [counted, split] = [await team.use(0), await team.use(100)];
  appendFileSync(team.path, `\n["${counted}",{"cost":7}]\n["${split}",{"cost":130,"final":true,"split":true}]`);

  team.restart();
  await team.meter.flush();
  assert.equal(await team.balance(), 863);
});
