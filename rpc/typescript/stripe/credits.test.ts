/** Sells credits through a stand-in for Stripe. Each delivery repeats the webhooks, and begins with the newest. */
import assert from "node:assert/strict";
import { after, test } from "node:test";

import Stripe from "stripe";

import { Dev } from "../test/dev.js";
import { line, tax } from "./objects.fixture.js";
import { day, newPrice, prorated, Subscriber, subscribed } from "./subscriber.fixture.js";

const dev = await Dev.start({ faults: false });
after(() => dev.stop());

const basic = newPrice(500, { coffer_credits: "300" });
const pro = newPrice(1300, { coffer_credits: "900", coffer_trial_credits: "50" });
const team = newPrice(1000, { coffer_credits: "1000", coffer_carry: "500" });
const yearly = newPrice(12_000, { coffer_credits: "12000" });
const contract = newPrice(8000, { coffer_credits: "10000" });
const pack = newPrice(2000, { coffer_credits: "1000" });
const seats = newPrice(3000, {});

const sent = { collection_method: "send_invoice" } as const;

test("a subscriber of twelve months buys only what follows the cut-over", async () => {
  const s = await Subscriber.create(dev);
  const imported = await dev.run(["wallet", "import", "-"], `wallet,balance,currency\n${s.wallet},400,CREDIT\n`);
  assert.equal(imported.status, 0, imported.stderr);

  s.now -= 12 * 30 * day;
  for (let month = 0; month < 12; month++) {
    const invoice = s.charge(month === 0 ? "subscription_create" : "subscription_cycle", subscribed(team, s.period(30)));
    s.refund(invoice, 100);
    s.now += 30 * day;
  }
  assert.equal(await s.deliver(), 400);

  s.charge("subscription_cycle", subscribed(team, s.period(30)));
  assert.equal(await s.deliver(), 1400);
  assert.deepEqual(await s.books(), { sold: 1000, takenBack: 0 });
});

test("a renewal that is billed before the cut-over and paid after it buys its credits", async () => {
  const s = await Subscriber.create(dev);
  s.now -= 3 * day;
  const renewal = s.bill("subscription_cycle", [subscribed(team, s.period(30))]);

  s.now += 3 * day;
  s.pay(renewal);
  assert.equal(await s.deliver(), 1000);
});

test("a contract has its credits 30 days before it is paid, and is sold once", async () => {
  const s = await Subscriber.create(dev, { overdraftMinor: 20_000, debtCapMinor: 20_000 });
  const invoice = s.bill("subscription_create", [subscribed(contract, s.period(31))], sent);
  await s.deliver();
  await s.spend(8000);
  assert.equal(await s.wait(30), 2000);

  s.pay(invoice);
  assert.equal(await s.deliver(), 2000);
  assert.deepEqual(await s.books(), { sold: 8000, takenBack: 0 });
});

test("a contract that is given up loses its unpaid credits, until it is paid after all", async () => {
  const s = await Subscriber.create(dev);
  const invoice = s.bill("manual", [line(contract, 8000, {})], sent);
  s.pay(invoice, 2000);
  s.credit(invoice, 800);
  assert.equal(await s.deliver(), 9000);
  await s.spend(3000);

  await s.wait(1);
  s.giveUp(invoice, "uncollectible");
  assert.equal(await s.deliver(), -500);

  await s.wait(1);
  s.pay(invoice);
  assert.equal(await s.deliver(), 6000);
  assert.deepEqual(await s.books(), { sold: 8000, takenBack: 800 });
});

test("a void invoice leaves a contract's spent credits owed, and gives a card's subscriber none", async () => {
  const s = await Subscriber.create(dev);
  const invoices = [s.bill("manual", [line(contract, 8000, {})], sent), s.bill("subscription_create", [subscribed(team, s.period(30))])];
  assert.equal(await s.deliver(), 10_000);
  await s.spend(3000);

  for (const invoice of invoices) {
    s.giveUp(invoice, "void");
  }
  assert.equal(await s.deliver(), -3000);
});

test("a year that is paid in advance arrives month by month", async () => {
  const s = await Subscriber.create(dev);
  s.charge("subscription_create", subscribed(yearly, s.period(365)));
  assert.equal(await s.deliver(), 1000);
  assert.deepEqual(await s.books(), { sold: 12_000, takenBack: 0 });

  await s.wait(5);
  for (let month = 1; month < 12; month++) {
    await s.spend(300);
    assert.equal(await s.wait(31), 1000);
  }

  await s.wait(19);
  s.charge("subscription_cycle", subscribed(yearly, s.period(365)));
  await s.spend(300);
  assert.equal(await s.deliver(), 1000);
});

test("a renewal whose card works on the seventh day carries credits over, and ends with its own period", async () => {
  const s = await Subscriber.create(dev);
  s.charge("subscription_create", subscribed(team, s.period(30)));
  await s.deliver();
  await s.spend(600);

  await s.wait(30);
  const renewal = s.bill("subscription_cycle", [subscribed(team, s.period(30))]);
  await s.wait(7);
  assert.equal(await s.deliver(), 400);

  s.pay(renewal);
  assert.equal(await s.deliver(), 1400);
  assert.equal(await s.wait(37), 1400);
  assert.equal(await s.wait(2), 0);
});

test("an upgrade buys the difference, and a renewal ends both invoices but no pack", async () => {
  const s = await Subscriber.create(dev);
  s.charge("subscription_create", subscribed(basic, s.period(30)));
  s.charge("manual", line(pack, 2000, {}));
  await s.wait(15);

  // A discount of 20 % is included in the prorations' amounts.
  s.charge("subscription_update", prorated(basic, s.period(15), -200, { subtotal: -250 }), prorated(pro, s.period(15), 520, { subtotal: 650 }));
  assert.equal(await s.deliver(), 1600);

  await s.wait(15);
  s.charge("subscription_cycle", subscribed(pro, s.period(30)));
  assert.equal(await s.deliver(), 1900);
  assert.deepEqual(await s.books(), { sold: 500 + 2000 + 320 + 1300, takenBack: 0 });
  assert.equal(await s.wait(46), 1000);
});

test("prorations on a renewal's invoice join the new period", async () => {
  const s = await Subscriber.create(dev);
  const past = { start: s.now - 15 * day, end: s.now };
  s.charge("subscription_cycle", prorated(basic, past, -250), prorated(pro, past, 650), subscribed(pro, s.period(30)));

  assert.equal(await s.deliver(), 1200);
  assert.equal(await s.wait(29), 1200);
});

test("going down and up three times in flexible billing mode buys nothing", async () => {
  const s = await Subscriber.create(dev);
  s.charge("subscription_create", subscribed(pro, s.period(30)));
  await s.wait(15);

  // A downgrade without prorations has no invoice. The upgrade then credits the unused time at the price that was billed.
  for (let i = 0; i < 3; i++) {
    s.charge("subscription_update", prorated(pro, s.period(15), -650), prorated(pro, s.period(15), 650));
  }
  assert.equal(await s.deliver(), 900);

  await s.wait(15);
  s.charge("subscription_cycle", subscribed(basic, s.period(30)));
  assert.equal(await s.deliver(), 300);
});

test("a downgrade that gives money back is refused, and so is the upgrade that this money pays", async () => {
  const s = await Subscriber.create(dev);
  s.charge("subscription_create", subscribed(pro, s.period(30)));
  await s.deliver();
  await s.wait(15);

  for (let i = 0; i < 3; i++) {
    s.charge("subscription_update", prorated(pro, s.period(15), -650), prorated(basic, s.period(15), 250));
    await assert.rejects(s.deliver(), /add up to less than 0: schedule downgrades/);

    s.charge("subscription_update", prorated(basic, s.period(15), -250), prorated(pro, s.period(15), 650));
    await assert.rejects(s.deliver(), /follows the downgrade/);
  }
  assert.equal(await s.balance(), 900);

  await s.wait(15);
  s.charge("subscription_cycle", subscribed(basic, s.period(30)));
  assert.equal(await s.deliver(), 300);
});

test("a trial gets no grace", async () => {
  const s = await Subscriber.create(dev);
  s.charge("subscription_create", subscribed(pro, s.period(7), { amount: 0 }));

  assert.equal(await s.deliver(), 50);
  assert.equal(await s.wait(8), 0);
});

test("a free plan and a full discount buy their credits for nothing", async () => {
  const s = await Subscriber.create(dev);
  s.charge("subscription_create", subscribed(newPrice(0, { coffer_credits: "20" }), s.period(30), { quantity: 3 }));
  s.charge("manual", line(pack, 2000, { discount_amounts: [{ amount: 2000, discount: "di_1" }] }));

  assert.equal(await s.deliver(), 1060);
  assert.deepEqual(await s.books(), { sold: 0, takenBack: 0 });
});

test("discounts, taxes and other lines lower the revenue, but not the credits", async () => {
  const s = await Subscriber.create(dev);
  const discounted = line(pack, 4000, { quantity: 2, discount_amounts: [{ amount: 1000, discount: "di_1" }], taxes: [tax(600, "exclusive")] });
  s.charge("manual", line(seats, 3000, {}), line(pack, 2000, { taxes: [tax(400, "inclusive")] }), discounted);

  assert.equal(await s.deliver(), 3000);
  assert.deepEqual(await s.books(), { sold: 1600 + 3000, takenBack: 0 });
});

test("a price in a further currency buys the same credits", async () => {
  const s = await Subscriber.create(dev);
  const jpy = { custom_unit_amount: null, tax_behavior: null, unit_amount: 3000, unit_amount_decimal: Stripe.Decimal.from(3000) };
  s.charge("manual", line(newPrice(2000, { coffer_credits: "1000" }, { currency_options: { jpy } }), 3000, { currency: "jpy" }));

  assert.equal(await s.deliver(), 1000);
});

test("a credit note to the customer's balance voids credits", async () => {
  const s = await Subscriber.create(dev);
  const invoice = s.charge("manual", line(pack, 2000, {}));
  await s.deliver();

  s.credit(invoice, 500);
  assert.equal(await s.deliver(), 750);
  assert.deepEqual(await s.books(), { sold: 2000, takenBack: 500 });
});

test("money that a refund and a credit note both name counts once", async () => {
  const s = await Subscriber.create(dev);
  const invoice = s.charge("manual", line(pack, 2000, {}));
  const refund = s.refund(invoice, 600);
  assert.equal(await s.deliver(), 700);

  s.credit(invoice, 1000, { refund });
  assert.equal(await s.deliver(), 500);
});

test("a refund is divided among the lines, unless its credit note names one", async () => {
  const s = await Subscriber.create(dev);
  const [packLine, seatLine] = [line(pack, 2000, {}), line(seats, 3000, {})];
  const invoice = s.charge("manual", packLine, seatLine);

  const refund = s.refund(invoice, 1000);
  assert.equal(await s.deliver(), 800);
  s.credit(invoice, 1000, { refund, line: seatLine });
  assert.equal(await s.deliver(), 1000);

  s.credit(invoice, 1000, { refund: s.refund(invoice, 1000), line: packLine });
  assert.equal(await s.deliver(), 500);
});

test("a failed refund and a void credit note return their credits", async () => {
  const s = await Subscriber.create(dev);
  const refund = s.refund(s.charge("manual", line(pack, 2000, {})), 500);
  const note = s.credit(s.bill("manual", [line(pack, 2000, {})], sent), 200);
  assert.equal(await s.deliver(), 1650);

  s.announce(refund, { status: "failed" });
  s.announce(note, { status: "void" });
  assert.equal(await s.deliver(), 2000);
});

test("a dispute takes spent credits until it is won, and an inquiry takes none", async () => {
  const s = await Subscriber.create(dev);
  const dispute = s.dispute(s.charge("manual", line(pack, 2000, {})), 2000, "warning_needs_response");
  assert.equal(await s.deliver(), 1000);
  await s.spend(600);

  for (const [status, balance] of [["needs_response", -600], ["lost", -600], ["appeal_under_review", -600], ["won", 400]] as const) {
    s.announce(dispute, { status });
    assert.equal(await s.deliver(), balance);
  }
});

const refusals = [
  ["ISK", newPrice(150_000, { coffer_credits: "1000" }, { currency: "isk" }), /cannot charge ISK/],
  ["tiers", newPrice(null, { coffer_credits: "1000" }, { billing_scheme: "tiered" }), /needs a fixed amount/],
  ["a mistyped count", newPrice(2000, { coffer_credits: "1,000" }), /coffer_credits of price .* is "1,000"/],
] as const;

for (const [name, price, refusal] of refusals) {
  test(`a price with ${name} is refused`, async () => {
    const s = await Subscriber.create(dev);
    s.charge("manual", line(price, 150_000, {}));

    await assert.rejects(s.deliver(), refusal);
    assert.equal(await s.balance(), 0);
  });
}

test("an invoice with credits for a month and for a year is refused", async () => {
  const s = await Subscriber.create(dev);
  s.charge("subscription_create", subscribed(team, s.period(30)), subscribed(yearly, s.period(365)));
  await assert.rejects(s.deliver(), /end at different times/);
});

test("an invoice without credits needs no wallet, and a forged webhook is refused", async () => {
  const s = await Subscriber.create(dev);
  s.pay(s.bill("manual", [line(seats, 3000, {})], { customer: "cus_unknown" }));
  assert.equal(await s.deliver(), 0);

  await assert.rejects(s.credits.webhook("{}", "t=1,v1=00"), Stripe.errors.StripeSignatureVerificationError);
});

test("no case is open, and the audit passes", () => dev.assertSound());
