/** Pix, Boleto and other payments that the shopper makes hours or days after the checkout. */
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";

import { Coffer } from "@coffer-ledger/client";

import { Dev } from "../test/dev.js";
import { Purchase } from "./purchase.fixture.js";

let dev: Dev;
before(async () => {
  dev = await Dev.start({ faults: false });
});
afterEach(() => dev.assertSound());
after(() => dev.stop());

function start(id: string): Promise<Purchase> {
  return Purchase.start(dev, new Coffer({ baseUrl: dev.baseUrl, token: dev.token, deadlineMs: 120_000 }), id);
}

/** Holds three socks, and lets Stripe ask for another step. */
async function awaiting(id: string, action: string, details: object): Promise<Purchase> {
  const p = await start(id);
  await p.cart(3);
  p.requireAction(action, details);
  await p.deliver();
  return p;
}

function inHours(hours: number): number {
  return Math.floor(Date.now() / 1000) + hours * 3600;
}

/** Lets time pass, and has another order try to spend the gift card. Returns whether the card was still held. */
async function isHeldAfter(p: Purchase, hours: bigint): Promise<boolean> {
  await dev.advance(hours);
  const { code } = await p.card(600);
  const rival = { orderId: `rival-${p.id}`, currency: "USD", lines: [{ lineId: "hat", priceMinor: 600 }], codes: [code] };
  const { order } = await dev.coffer.reservations.getOrder({ orderId: p.id });
  if (order!.holdsEnded) {
    return false;
  }
  return (await dev.coffer.orders.holdCart(rival)).dueMinor === 600;
}

for (const [action, details, paidAfter] of [
  ["pix_display_qr_code", { expires_at: inHours(24) }, 23n],
  ["boleto_display_details", { expires_at: inHours(48) }, 96n], // paid on a Friday, and reported after the weekend
  ["oxxo_display_details", { expires_after: inHours(48) }, 47n],
  ["konbini_display_details", { expires_at: inHours(48) }, 47n],
  ["multibanco_display_details", { expires_at: inHours(48) }, 47n],
  ["display_bank_transfer_instructions", {}, 120n],
  ["verify_with_microdeposits", { arrival_date: inHours(48) }, 120n],
  ["upi_handle_redirect_or_display_qr_code", { qr_code: { expires_at: inHours(2) } }, 1n],
  ["paynow_display_qr_code", {}, 1n],
  ["wechat_pay_display_qr_code", {}, 5n],
] as const) {
  test(`the holds wait for ${action}`, async () => {
    const p = await awaiting(action, action, details);
    assert.equal(p.decision?.action, "do-not-ship");
    assert.equal(await isHeldAfter(p, paidAfter), true);

    p.payment("succeeded");
    await p.expect({ spent: 3 });
    assert.equal(p.decision?.action, "ship");
    assert.deepEqual([...p.reviews], []);
  });
}

test("the holds wait for the voucher of a session", async () => {
  const p = await start("session");
  await p.openSession(3);
  p.confirm("requires_action");
  p.requireAction("boleto_display_details", { expires_at: inHours(72) });
  await p.expect({ held: 3 });

  assert.equal(await isHeldAfter(p, 71n), true);
  assert.deepEqual([...p.reviews], []);
});

test("the holds end after an unpaid Pix, although its webhook repeats", async (t) => {
  const p = await awaiting("unpaid", "pix_display_qr_code", { expires_at: inHours(4) });
  await dev.advance(3n);
  const later = Date.now() + 3 * 3_600_000;
  t.mock.method(Date, "now", () => later);
  await p.expect({ held: 3 });
  t.mock.restoreAll();

  assert.deepEqual([...p.reviews], []);
  assert.equal(await isHeldAfter(p, 2n), false);
});

test("the holds last to their limit of 7 days, and the staff hear that the voucher lasts longer", async () => {
  const p = await awaiting("long", "boleto_display_details", { expires_at: inHours(30 * 24) });
  await p.expect({ held: 3 });
  assert.match([...p.reviews].join(), /may expire before .* is paid: .*TTL_TOO_LONG/);
  assert.equal(await isHeldAfter(p, 167n), true);
});

test("a card's authentication extends nothing", async () => {
  const p = await awaiting("authentication", "use_stripe_sdk", {});
  assert.equal(await isHeldAfter(p, 1n), false);
});

test("the cart cannot change until its voucher has expired", async () => {
  const p = await awaiting("fixed", "pix_display_qr_code", { expires_at: inHours(4) });
  await assert.rejects(p.cart(1), /can still pay the voucher/);
  await p.expect({ held: 3 });

  p.payment("payment_failed", "requires_payment_method");
  await p.cart(1);
  await p.expect({ held: 1 });
});

test("the cart can change after a QR code in the payment form", async () => {
  const p = await awaiting("scan", "paynow_display_qr_code", {});
  await p.cart(1);
  await p.expect({ held: 1 });
});
