/**
 * A seeded shopper who reloads, keeps several tabs, types a wrong code or none, pauses and pays twice, on a bad network.
 * Its shop also makes calls that lack a field.
 * Its checks of money read no order: only what the bank took, and the balances of its own campaign and gift card.
 */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";

import { type Coffer, type CofferError, LateCommit } from "@coffer-ledger/client";

import { type Dev, seed } from "../test/dev.js";
import type { Fault, Traffic } from "./network.js";

/** What the shopper has entered. The coupon takes 12.50 off every total. */
export type Form = { total: number; codes: string[] };
export type Refusal = { reason: string; label: string };

/** A payment page, which stays open whatever happens in other tabs. */
export interface Tab {
  /** Shows a cart, and returns what was left out. The same form again is a reload. */
  show(form: Form): Promise<Refusal[]>;
  /** Pays what the page shows, if it can still be paid. */
  pay(): Promise<void>;
}

/** A shop and its bank, for one order. The order and its campaign have the shopper's ID. */
export interface Store {
  newTab(): Tab;
  /** Returns a function for each webhook that has yet to be delivered. */
  webhooks(): (() => Promise<void>)[];
  /** Has the staff refund one payment if there are several, and reports whether they did. */
  refundDuplicate?(pick: Pick): boolean;
  bankTook(): number;
  /** Returns the total of the cart that the shop would now ship, if any. */
  ships(): number | undefined;
}

export type Pick = <T>(choices: readonly T[]) => T;
export type Outcome = "shipped" | "stopped" | "unpaid";
type Standing = { given: number; paidState: string };

/** With a card of 50.00, these leave nothing, less than Stripe's minimum, and more. */
const totals = [4000, 6270, 10_000, 12_000];
const whims = [
  "reload", "new tab", "switch tab", "change cart", "wrong code", "pause", "spend card", "pay", "webhook",
  "race", "delay", "lose response", "drain campaign", "spend card later", "edit coupon",
] as const;

export const incidents = [
  "two tabs race",
  "a delayed attempt replaces a later cart",
  "a retry follows a lost response",
  "a cart is held and never answered",
  "the campaign runs out",
  "a call lacks a field",
  "a restore loses a sale",
  "a restore loses a cart that is still open",
] as const;

export class Shopper {
  outcome?: Outcome;
  /** What has really happened, as Coffer's responses show. */
  readonly met = new Set<(typeof incidents)[number]>();

  private readonly story: string[] = [];
  private readonly visit = this.shop();
  private readonly coupon: string;
  private readonly card: string;
  private draws = 0;
  private readonly spentElsewhere = { campaign: 0, card: 0 };
  private spentSoFar = 0;
  private atPause?: Standing;
  private cardSpentAtPause = 0;
  private revisionAtPause = 0;

  constructor(
    private readonly dev: Dev,
    /** The client of the orders that compete for the campaign and the card. */
    private readonly rival: Coffer,
    private readonly traffic: Traffic,
    private readonly id: string,
    private readonly store: Store,
  ) {
    this.coupon = `SAVE-${id}`;
    this.card = `GIFT-CARD-${id}`;
  }

  toString(): string {
    return `${this.id} with seed ${seed}: ${this.story.join(", ")}`;
  }

  async setUp(): Promise<void> {
    const { dev, id, card } = this;
    await dev.budget(id, this.pick([2000n, 2000n, 100_000n]), "BRL", this.pick([LateCommit.RECLAIM, LateCommit.REJECT]));
    await dev.coffer.coupons.createCode({ budget: id, code: this.coupon, terms: { payload: '{"amount_minor":1250}' } });
    await dev.wallet(card, 5000n, "BRL");
    await dev.coffer.coupons.createCode({ budget: card, code: card });
  }

  /** Returns at the end of the visit, or at a pause, in which the caller lets all holds expire. */
  async shopUntilPause(): Promise<void> {
    await this.visit.next();
    this.atPause = { given: await this.given(), paidState: await this.paidState() };
    this.cardSpentAtPause = (await this.dev.balance(this.card)).spent;
    this.revisionAtPause = (await this.dev.coffer.orders.getOrder({ orderId: this.id })).order.revision;
  }

  /** Resends what a restore has lost, after which the order must stand as it did. */
  async recover(): Promise<void> {
    this.story.push("restore");
    const restored = await this.paidState();
    if (restored !== this.atPause!.paidState) {
      this.met.add(this.atPause!.paidState.includes("UNPAID") ? "a restore loses a cart that is still open" : "a restore loses a sale");
    }

    for (const { resend } of this.traffic.journal.splice(0)) {
      await resend();
    }

    const { paidState, given } = this.atPause!;

    // Nobody can resend a hold without its response.
    const lacksHold = this.met.has("a cart is held and never answered") || this.met.has("a delayed attempt replaces a later cart");

    // An order remembers 8 revisions. With fewer holds, it may remember one that it had forgotten, and accept its payment.
    const mayHaveForgotten = this.revisionAtPause > 8;
    if (lacksHold && mayHaveForgotten && (await this.paidState()) !== paidState) {
      this.spentSoFar = 0;
      return;
    }

    // If the missing hold had the last 20.00 of a card that was to pay 50.00, the order was underpaid by 30.00, and is now
    // underpaid by 50.00. If a second payment has overpaid it, the customer keeps exactly those 20.00 on the card.
    const cardChange = (await this.dev.balance(this.card)).spent - this.cardSpentAtPause;
    if (lacksHold && paidState.includes("OVERPAID") && cardChange !== 0) {
      this.spentSoFar -= 2000;
      assert.equal(await this.given(), given - 2000);
      return;
    }

    assert.equal(await this.paidState(), paidState);
    if (lacksHold && paidState.includes("UNDERPAID")) {
      this.spentSoFar = 0;
      return;
    }
    assert.equal(await this.given(), given);
  }

  private paidState(): Promise<string> {
    return this.dev.coffer.orders.getOrder({ orderId: this.id }).then(
      ({ order, paidRevision }) => `${order.verdict} for revision ${paidRevision}`,
      (error) => error.reason,
    );
  }

  private async *shop(): AsyncGenerator<void> {
    yield* this.browse();
    this.outcome = await this.deliverAll();

    const refunded = this.store.refundDuplicate?.(this.pick);
    if (refunded) {
      this.story.push("refund");
      this.outcome = await this.deliverAll();
    }
  }

  private async *browse(): AsyncGenerator<void> {
    let tab = this.store.newTab();
    // Coffer prices a cart from its memory of the coupon only if that is the only code.
    const cards = this.pick([[this.card], [this.card], []]);
    let form = { total: this.pick(totals), codes: [this.coupon, ...cards] };
    const tabs = [tab];
    const steps = Array.from({ length: this.pick([2, 4, 6, 8]) }, () => this.pick(whims));

    for (const step of ["reload", ...steps, "pay"] as const) {
      this.story.push(step);
      switch (step) {
        case "reload":
          await this.show(tab, form);
          break;
        case "new tab":
          tab = this.store.newTab();
          tabs.push(tab);
          await this.show(tab, form);
          break;
        case "switch tab":
          tab = this.pick(tabs);
          this.story.push(`to ${tabs.indexOf(tab)}`);
          break;
        case "change cart":
          form = { ...form, total: this.pick(totals) };
          await this.show(tab, form);
          break;
        case "wrong code":
          await this.show(tab, { ...form, codes: [this.coupon, this.pick([this.coupon, `${this.card}x`, ""])] });
          break;
        case "pause":
          yield;
          break;
        case "spend card":
          await this.spendElsewhere("card", 3000);
          break;
        case "spend card later":
          yield;
          await this.spendElsewhere("card", 3000);
          break;
        case "drain campaign":
          await this.show(tab, { ...form, codes: [this.card] });
          await this.spendElsewhere("campaign", 1250);
          await this.show(tab, form);
          break;
        case "edit coupon":
          await this.editCoupon();
          await this.show(tab, form);
          break;
        case "race":
          tabs.push(...(await this.race(form)));
          tab = this.pick(tabs.slice(-2));
          break;
        case "delay":
          await this.delay(tab, form);
          break;
        case "lose response":
          await this.loseResponses(tab, this.another(form));
          break;
        case "pay":
          await tab.pay();
          break;
        case "webhook":
          await this.deliverOne();
      }
      await this.leaveOutField();
    }
  }

  /** Sometimes makes a call that lacks a field. It must be refused by that name, and the later checks find no money moved. */
  private async leaveOutField(): Promise<void> {
    const { reservations } = this.dev.coffer;
    const order = { orderId: this.id, currency: "BRL" };
    const cart = { ...order, revision: 1000n, totalMinor: 4000n, ttl: { seconds: 900n } };
    const report = { orderId: this.id, revision: 1n, paymentId: "careless", paid: true };
    const payment = { ...report, amountMinor: 100_000n };
    const coupon = { benefitKey: "card", code: this.coupon, amountMinor: 4000n, upTo: true };

    const calls: [string, () => Promise<unknown>][] = [
      ["lines[0].price_minor", () => reservations.holdCart({ ...order, lines: [{ lineId: "tv", priceMinor: undefined }] })],
      ["revision", () => reservations.holdOrder({ ...cart, revision: undefined })],
      ["benefits[0].code_type", () => reservations.holdOrder({ ...cart, benefits: [coupon] })],
      ["revision", () => reservations.commitOrder({ ...payment, revision: undefined })],
      ["amount_minor", () => reservations.commitOrder(report)],
      ["payment_id", () => reservations.commitOrder({ ...payment, paymentId: undefined })],
    ];

    // This draw is not one of `pick`, so that it does not change the shopper's other choices.
    const chosen = calls[this.draw(`careless ${this.story.length}`) % (4 * calls.length)];
    if (chosen) {
      const [field, call] = chosen;
      await assert.rejects(call, (error: CofferError) => error.reason === "INVALID_ARGUMENT" && error.detail.field === field, `a call lacks ${field}`);
      this.met.add("a call lacks a field");
    }
  }

  private async show(tab: Tab, form: Form): Promise<void> {
    this.story.push(`for ${form.total}`);
    const refused = await tab.show(form);
    this.traffic.faults.length = 0; // a page that is already paid makes no call

    if (refused.some(({ reason, label }) => reason === "REFUSAL_REASON_UNAVAILABLE" && label.startsWith("SAVE"))) {
      this.met.add("the campaign runs out");
    }
  }

  /** Outdates what Coffer remembers of the coupon, with a minimum that every cart reaches. */
  private async editCoupon(): Promise<void> {
    const payload = JSON.stringify({ amount_minor: 1250, minimum_minor: this.story.length });
    await this.dev.coffer.coupons.updateCode({ code: this.coupon, payload });
  }

  private another(form: Form): Form {
    return { ...form, total: this.pick(totals.filter((total) => total !== form.total)) };
  }

  /** Opens two tabs, whose calls reach Coffer together. */
  private async race(form: Form): Promise<Tab[]> {
    const waiting: (() => void)[] = [];
    let accepted = 0;

    const together: Fault = async (send) => {
      await new Promise<void>((go) => {
        waiting.push(go);
        if (waiting.length === 2) {
          waiting[0]!();
          go();
        }
      });

      const reply = await send();
      accepted += reply.status === 200 ? 1 : 0;
      return reply;
    };
    this.traffic.faults.push(together, together);

    const [left, right] = [this.store.newTab(), this.store.newTab()];
    await Promise.all([this.show(left, form), this.show(right, { ...form, total: this.pick(totals) })]);
    if (accepted === 2) {
      this.met.add("two tabs race");
    }
    return [left, right];
  }

  /** Shows another cart first. Its first attempt arrives only after its retry, and after this cart. */
  private async delay(tab: Tab, form: Form): Promise<void> {
    let late: Parameters<Fault>[0] | undefined;
    this.traffic.faults.push(async (send) => {
      late = send;
      return undefined;
    });

    await this.show(tab, this.another(form));
    await this.show(tab, form);

    const reply = await late?.();
    if (reply?.status === 200) {
      this.met.add("a delayed attempt replaces a later cart");
    }
  }

  /** Loses the response to the first attempt, or to both. */
  private async loseResponses(tab: Tab, form: Form): Promise<void> {
    const both = this.pick([true, false]);
    const lose: Fault = async (send) => {
      const reply = await send();
      if (reply.status === 200) {
        this.met.add(both ? "a cart is held and never answered" : "a retry follows a lost response");
      }
      return undefined;
    };

    this.story.push(both ? "twice" : "once");
    this.traffic.faults.push(...(both ? [lose, lose] : [lose]));
    await this.show(tab, form);
  }

  private async spendElsewhere(source: "campaign" | "card", amount: number): Promise<void> {
    const { reservations } = this.rival;
    const order = { orderId: `${this.id}-rival-${this.story.length}`, revision: 1n };
    const payer = source === "card" ? { wallet: this.card } : { budget: this.id };
    const benefits = [{ ...payer, benefitKey: source, amountMinor: BigInt(amount) }];

    const hold = reservations.holdOrder({ ...order, benefits, totalMinor: BigInt(amount), currency: "BRL", ttl: { seconds: 900n } });
    const held = await hold.catch((error) => assert.equal(error.reason, "INSUFFICIENT_BUDGET"));
    if (held) {
      await reservations.commitOrder({ ...order, amountMinor: 0n });
      this.spentElsewhere[source] += amount;
    }
  }

  /** The shop cannot know of a payment whose webhook is still to come, so until then only a shortfall is its fault. */
  private async deliverOne(): Promise<void> {
    const webhooks = this.store.webhooks();
    if (webhooks.length === 0) {
      return;
    }

    const before = this.store.ships();
    const deliver = this.pick(webhooks);
    await deliver();
    if (this.pick([true, false, false, false])) {
      await deliver();
    }

    const total = this.store.ships();
    if (total !== undefined && total !== before) {
      const given = await this.given();
      assert.ok(given >= total, `a cart of ${total} ships for ${given}`);
    }
  }

  private async deliverAll(): Promise<Outcome> {
    while (this.store.webhooks().length > 0) {
      await this.deliverOne();
    }

    const total = this.store.ships();
    const given = await this.given();
    if (total === undefined) {
      return given > 0 ? "stopped" : "unpaid";
    }
    assert.equal(given, total, `a cart of ${total} ships for ${given}`);
    return "shipped";
  }

  private async given(): Promise<number> {
    const [campaign, card] = await Promise.all([this.dev.balance(this.id), this.dev.balance(this.card)]);
    const discount = campaign.spent - this.spentElsewhere.campaign;
    assert.ok(discount <= 1250, `the campaign pays ${discount} for a discount of 1250`);

    // No goods come back, so what a payment has bought stays spent.
    const spent = discount + card.spent - this.spentElsewhere.card;
    assert.ok(spent >= this.spentSoFar, `the benefits have paid ${this.spentSoFar}, and now pay ${spent}`);
    this.spentSoFar = spent;

    return this.store.bankTook() + spent;
  }

  private draw(name: string | number): number {
    return createHash("sha256").update(`${seed} ${this.id} ${name}`).digest().readUInt32BE();
  }

  private readonly pick: Pick = (choices) => choices[this.draw(this.draws++) % choices.length]!;
}
