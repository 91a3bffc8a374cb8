/** Nothing that the manual teaches ships an order for another amount than its total. */
import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";

import { Coffer } from "@coffer-ledger/client";

import { Purchase } from "../stripe/purchase.fixture.js";
import { Dev } from "../test/dev.js";
import { Network } from "./network.js";
import { Program, ReadmeStore } from "./readme.js";
import { incidents, Shopper, type Store } from "./shopper.js";
import { StripeStore } from "./stripe.js";

const count = Number(process.env.COFFER_TEST_SHOPPERS ?? 1000);
const atOnce = 32;

/** The first backup has no orders, and the second has some whose holds have expired. */
const roundsWithRestore = 2;

/** A server, the network in front of it, and a client that uses this network. */
type Site = { dev: Dev; network: Network; url: string; coffer: Coffer };

async function openSite(t: TestContext): Promise<Site> {
  const dev = await Dev.start({ faults: false, restorable: true });
  const network = new Network(dev);
  const url = await network.start();
  t.after(() => network.stop());
  t.after(() => dev.stop());

  const coffer = new Coffer({ baseUrl: url, token: dev.token, deadlineMs: 120_000, attemptTimeoutMs: 60_000, maxAttempts: 2, batching: false });
  return { dev, network, url, coffer };
}

async function each(shoppers: Shopper[], step: (shopper: Shopper) => Promise<void>): Promise<void> {
  const queue = shoppers.values();
  const failures: string[] = [];
  const work = async (): Promise<void> => {
    for (const shopper of queue) {
      await step(shopper).catch((error) => failures.push(`${shopper}: ${error}`));
    }
  };

  await Promise.all(Array.from({ length: atOnce }, work));
  assert.equal(failures.length, 0, failures.join("\n"));
}

/** The shoppers share the server's clock, so it advances only when all have paused or left. */
async function run(t: TestContext, { dev, network, coffer }: Site, storeFor: (id: string, i: number) => Store): Promise<void> {
  const ids = Array.from({ length: count }, (_, i) => `shopper-${i}`);
  const shoppers = ids.map((id, i) => new Shopper(dev, coffer, network.of(id), id, storeFor(id, i)));
  await each(shoppers, (shopper) => shopper.setUp());

  for (let round = 0, active = shoppers; active.length > 0; round++) {
    const backup = round < roundsWithRestore ? await dev.snapshot() : undefined;
    await each(active, (shopper) => shopper.shopUntilPause());

    if (backup) {
      await dev.restore(backup);
      await each(active, (shopper) => shopper.recover());
      await dev.mustRun("cluster", "live");
    }

    await dev.advance(1n);
    active = active.filter(({ outcome }) => !outcome);
  }
  await dev.assertAuditPasses();

  const outcomes = { shipped: 0, stopped: 0, unpaid: 0 };
  for (const { outcome } of shoppers) {
    outcomes[outcome!]++;
  }
  t.diagnostic(JSON.stringify(outcomes));
  assert.ok(outcomes.shipped > count / 2, `only ${outcomes.shipped} of ${count} orders ship`);
  assert.ok(outcomes.stopped > count / 50, `only ${outcomes.stopped} of ${count} shoppers pay a wrong amount`);

  for (const incident of incidents) {
    const affected = shoppers.filter(({ met }) => met.has(incident)).length;
    t.diagnostic(`${incident}: ${affected}`);
    assert.ok(affected > count / 50, `only ${affected} of ${count} shoppers meet this: ${incident}`);
  }
}

test("the README's program sells with an empty campaign, a mistyped code or an empty card, and after reloads", async (t) => {
  const dev = await Dev.start({ faults: false });
  const program = new Program(dev, dev.baseUrl);
  t.after(() => program.stop());
  t.after(() => dev.stop());

  const card = "GIFT-3C5V-8W2Z-K7PA";
  await dev.budget("SPRING", 7000n, "BRL");
  await dev.coffer.coupons.createCode({ budget: "SPRING", code: "SPRING10", terms: { payload: '{"percent":10}' } });
  await dev.wallet("card", 5000n, "BRL");
  await dev.coffer.coupons.createCode({ budget: "card", code: card });

  // The sixth sale empties the card, and the seventh the campaign.
  const mistyped = ["", "GIFT-MIST-YPED", " ", "é", "x".repeat(200)].map((code) => [code, 9000] as const);
  for (const [i, [code, due]] of ([...mistyped, [card, 4000], [card, 9000], [card, 10_000]] as const).entries()) {
    const store = new ReadmeStore(program, `order-${i}`, `192.0.2.${i}`);
    const form = { total: 10_500, codes: ["SPRING10", code] };
    const first = store.newTab();
    await first.show({ ...form, codes: ["SPRING10", `${card}x`] });
    await first.show(form);
    for (let reload = 0; reload < 12; reload++) {
      await store.newTab().show(form);
    }

    await first.pay();
    await store.webhooks()[0]!();
    assert.equal(store.bankTook(), due + 500, `order ${i}, with its shipping`);
    assert.equal(store.ships(), form.total);
  }
});

describe("careless shoppers", { concurrency: true }, () => {
  test("use the README's program", async (t) => {
    const site = await openSite(t);
    const program = new Program(site.dev, site.url);
    t.after(() => program.stop());

    await run(t, site, (id, i) => new ReadmeStore(program, id, `2001:db8:${i.toString(16)}::1`, site.network.of(id)));
  });

  test("use the Stripe sample", async (t) => {
    const site = await openSite(t);
    const { dev, network, coffer } = site;
    const resender = new Coffer({ baseUrl: dev.baseUrl, token: dev.operatorToken, resent: true });

    await run(t, site, (id, i) => new StripeStore(new Purchase(dev, coffer, id), i % 2 === 0, network.of(id), resender));
  });
});
