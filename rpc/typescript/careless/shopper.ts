/**
 * A seeded shopper who reloads, keeps several tabs, types a wrong code or none, pauses and pays twice.
 * Its checks read no order from Coffer: only what the bank took, and the balances of its own campaign and gift card.
 */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";

import { LateCommit } from "@coffer-ledger/client";

import { type Dev, seed } from "../test/dev.js";

/** What the shopper has entered. The campaign takes 12.50 off every total. */
export type Form = { total: bigint; giftCode: string };

/** A payment page, which stays open whatever happens in other tabs. */
export interface Tab {
  /** Shows a cart. The same form again is a reload. */
  show(form: Form): Promise<void>;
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
  bankTook(): bigint;
  /** Returns the total of the cart that the shop would now ship, if any. */
  ships(): bigint | undefined;
}

export type Pick = <T>(choices: readonly T[]) => T;
export type Outcome = "shipped" | "stopped" | "unpaid";

/** With a card of 50.00, these leave nothing, less than Stripe's minimum, and more. */
const totals = [4000n, 6270n, 10_000n, 12_000n];
const whims = ["reload", "new tab", "switch tab", "change cart", "wrong code", "pause", "spend card", "pay", "webhook"] as const;

export class Shopper {
  outcome?: Outcome;
  private readonly story: string[] = [];
  private readonly card: string;
  private draws = 0;
  private spentElsewhere = 0n;

  constructor(
    private readonly dev: Dev,
    private readonly id: string,
    private readonly store: Store,
  ) {
    this.card = `GIFT-CARD-${id}`;
  }

  /** Yields for each pause, in which the caller lets all holds expire. */
  async *shop(): AsyncGenerator<void> {
    try {
      await this.setUp();
      yield* this.browse();
      this.outcome = await this.deliverAll();

      const refunded = this.store.refundDuplicate?.(this.pick);
      if (refunded) {
        this.story.push("refund");
        this.outcome = await this.deliverAll();
      }
    } catch (cause) {
      throw new Error(`${this.id} with seed ${seed}: ${this.story.join(", ")}: ${cause}`, { cause });
    }
  }

  private async setUp(): Promise<void> {
    const { dev, id, card } = this;
    await dev.budget(id, 100_000n, "BRL", this.pick([LateCommit.RECLAIM, LateCommit.REJECT]));
    await dev.coffer.coupons.createCode({ budget: id, code: `SAVE-${id}` });
    await dev.wallet(card, 5000n, "BRL");
    await dev.coffer.coupons.createCode({ budget: card, code: card });
  }

  private async *browse(): AsyncGenerator<void> {
    let tab = this.store.newTab();
    let form = { total: this.pick(totals), giftCode: this.card };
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
          await this.show(tab, { ...form, giftCode: this.pick([`SAVE-${this.id}`, `${this.card}x`, ""]) });
          break;
        case "pause":
          yield;
          break;
        case "spend card":
          await this.spendElsewhere(3000n);
          break;
        case "pay":
          await tab.pay();
          break;
        case "webhook":
          await this.deliverOne();
      }
    }
  }

  private show(tab: Tab, form: Form): Promise<void> {
    this.story.push(`for ${form.total}`);
    return tab.show(form);
  }

  private async spendElsewhere(amountMinor: bigint): Promise<void> {
    const { reservations } = this.dev.coffer;
    const order = { orderId: `${this.id}-rival-${this.story.length}`, revision: 1n };
    const benefits = [{ benefitKey: "gift", wallet: this.card, amountMinor }];

    const hold = reservations.holdOrder({ ...order, benefits, currency: "BRL", ttl: { seconds: 900n } });
    const held = await hold.catch((error) => assert.equal(error.reason, "INSUFFICIENT_BUDGET"));
    if (held) {
      await reservations.commitOrder(order);
      this.spentElsewhere += amountMinor;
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
      return given > 0n ? "stopped" : "unpaid";
    }
    assert.equal(given, total, `a cart of ${total} ships for ${given}`);
    return "shipped";
  }

  private async given(): Promise<bigint> {
    const [campaign, card] = await Promise.all([this.dev.balance(this.id), this.dev.balance(this.card)]);
    assert.ok(campaign.spent <= 1250, `the campaign pays ${campaign.spent} for a discount of 1250`);
    return this.store.bankTook() + BigInt(campaign.spent + card.spent) - this.spentElsewhere;
  }

  private readonly pick: Pick = (choices) => {
    const random = createHash("sha256").update(`${seed} ${this.id} ${this.draws++}`).digest().readUInt32BE();
    return choices[random % choices.length]!;
  };
}
