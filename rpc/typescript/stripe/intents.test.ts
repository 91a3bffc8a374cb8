/** Orders that have more than one PaymentIntent. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { Coffer } from "@coffer-ledger/client";

import { Dev } from "../test/dev.js";
import { Purchase } from "./purchase.fixture.js";

let dev: Dev;
before(async () => {
  dev = await Dev.start({ faults: false });
});
after(() => dev.stop());

/** Authorizes the payment of three socks, and delivers no webhook yet. */
async function authorized(id: string): Promise<Purchase> {
  const p = await Purchase.start(dev, new Coffer({ baseUrl: dev.baseUrl, token: dev.token, deadlineMs: 120_000 }), id);
  await p.cart(3);
  p.authorize();
  return p;
}

for (const end of ["cancellation", "refund"]) {
  for (const when of ["before", "after"]) {
    test(`the webhook of a ${end} arrives ${when} the next intent's payment`, async () => {
      const p = await authorized(`${end}-${when}`);
      await p.deliver();
      if (end === "refund") {
        p.capture(2100);
        await p.takeBack(3);
        p.refund(2100);
      } else {
        p.payment("canceled");
      }

      p.newIntent();
      await (end === "refund" ? p.editSocks(3) : p.cart(3));
      if (when === "before") {
        await p.deliver();
      }
      p.payment("succeeded");
      await p.deliver();
      await p.expect({ spent: 3 });
      assert.equal(p.decision?.action, "ship");

      await p.takeBack(1, "return-2");
      await p.payOut();
      await p.expect({ spent: 2 });
      assert.equal(p.decision?.action, "ship");
    });
  }
}

test("a paid order takes no cart, and only the rest is due for its edit", async () => {
  const p = await authorized("stands");
  await p.deliver();
  p.newIntent();
  await assert.rejects(p.cart(4), { reason: "ORDER_PAID", paidRevision: 1 });
  assert.equal((await p.editSocks(4)).dueMinor, 700);
  await assert.rejects(p.edit([{ lineId: "socks", quantity: 2, priceMinor: 2000 }]), { reason: "TOTAL_TOO_LOW" });
});

for (const socks of [2, 3, 5]) {
  for (const steps of ["cancel deliver pay", "cancel pay", "pay deliver cancel", "authorize deliver withdraw"]) {
    test(`${socks} socks are offered before Coffer hears of the first intent: ${steps}`, async () => {
      const p = await authorized(`${socks}-${steps.replaceAll(" ", "-")}`);
      const first = p.intent;
      p.newIntent();
      const second = p.intent;
      await p.cart(socks);
      await p.deliver();

      const statuses: Record<string, string> = { cancel: "canceled", pay: "succeeded", authorize: "requires_capture", withdraw: "canceled" };
      for (const step of steps.split(" ")) {
        p.intent = step === "cancel" ? first : second;
        await (step === "deliver" ? p.deliver() : p.payment(statuses[step]!));
      }
      await p.deliver();

      const [intent, price] = second.status === "canceled" ? [first, 3000] : [second, 1000 * socks];
      await p.checkout.settle(intent.id);
      const [coupon, card] = await p.balances();
      const paid = coupon.spent + card.spent + intent.amount;
      assert.ok(paid === price || p.decision?.action === "do-not-ship", `it ships for ${paid} of ${price}`);
    });
  }
}
