/** Nothing that the manual teaches ships an order for another amount than its total. */
import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";

import { Coffer } from "@coffer-ledger/client";

import { Purchase } from "../stripe/purchase.fixture.js";
import { Dev } from "../test/dev.js";
import { Program, ReadmeStore } from "./readme.js";
import { Shopper, type Store } from "./shopper.js";
import { StripeStore } from "./stripe.js";

const count = Number(process.env.COFFER_TEST_SHOPPERS ?? 1000);
const atOnce = 32;

/** The shoppers share the server's clock, so it advances only when all have paused or left. */
async function run(t: TestContext, dev: Dev, storeFor: (id: string, i: number) => Store): Promise<void> {
  const shoppers = Array.from({ length: count }, (_, i) => new Shopper(dev, `shopper-${i}`, storeFor(`shopper-${i}`, i)));
  const paused = shoppers.map((shopper) => shopper.shop());

  while (paused.length > 0) {
    const queue = paused.splice(0).values();
    const work = async () => {
      for (const visit of queue) {
        const { done } = await visit.next();
        if (!done) {
          paused.push(visit);
        }
      }
    };
    await Promise.all(Array.from({ length: atOnce }, work));
    await dev.advance(1n);
  }

  const outcomes = { shipped: 0, stopped: 0, unpaid: 0 };
  for (const { outcome } of shoppers) {
    outcomes[outcome!]++;
  }
  t.diagnostic(JSON.stringify(outcomes));
  assert.ok(outcomes.shipped > count / 2, `only ${outcomes.shipped} of ${count} orders ship`);
  assert.ok(outcomes.stopped > count / 50, `only ${outcomes.stopped} of ${count} shoppers pay a wrong amount`);
}

test("the README's program sells without a gift card, and after a mistyped one", async (t) => {
  const dev = await Dev.start({ faults: false });
  const program = new Program(dev);
  t.after(() => program.stop());
  t.after(() => dev.stop());

  const lines = [{ line_id: "shoes", price_minor: 10_000 }];
  for (const [i, code] of [null, "", "GIFT-MIST-YPED", " ", "é", "x".repeat(200)].entries()) {
    const id = `order-${i}`;
    const revision = code ? 2 : 1;
    await dev.budget(id, 1250n, "BRL");

    assert.deepEqual(await program.call("checkout", id, 1, lines, code), { result: [revision, 8750] });
    assert.deepEqual(await program.call("paid", id, revision, "pay-1", 8750), { result: revision });
  }

  // A double click repeats the first revision.
  await dev.budget("twice", 1250n, "BRL");
  await program.call("checkout", "twice", 1, lines, "GIFT-MIST-YPED");
  assert.deepEqual(await program.call("checkout", "twice", 1, lines, "GIFT-MIST-YPED"), { result: [4, 8750] });

  // The shopper reloads the page, and then corrects the code.
  await dev.budget("corrected", 1250n, "BRL");
  await dev.wallet("card", 5000n, "BRL");
  await dev.coffer.coupons.createCode({ budget: "card", code: "GIFT-3C5V-8W2Z-K7PA" });
  assert.deepEqual(await program.call("checkout", "corrected", 1, lines, "GIFT-3C5V-8W2Z-K7PB"), { result: [2, 8750] });
  assert.deepEqual(await program.call("checkout", "corrected", 2, lines, "GIFT-3C5V-8W2Z-K7PB"), { result: [4, 8750] });
  assert.deepEqual(await program.call("checkout", "corrected", 5, lines, "GIFT-3C5V-8W2Z-K7PA"), { result: [5, 3750] });
});

describe("careless shoppers", { concurrency: true }, () => {
  test("use the README's program", async (t) => {
    const dev = await Dev.start({ faults: false });
    const program = new Program(dev);
    t.after(() => program.stop());
    t.after(() => dev.stop());

    await run(t, dev, (id) => new ReadmeStore(program, id));
  });

  test("use the Stripe sample", async (t) => {
    const dev = await Dev.start({ faults: false });
    const coffer = new Coffer({ baseUrl: dev.baseUrl, token: dev.token, attemptTimeoutMs: 60_000 });
    t.after(() => dev.stop());

    await run(t, dev, (id, i) => new StripeStore(new Purchase(dev, coffer, id), i % 2 === 0));
  });
});
