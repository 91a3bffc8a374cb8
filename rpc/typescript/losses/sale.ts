/** One order of a shop that is made of the Stripe sample: what happens to it, and what the shop's database records. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";

import type { Purchase } from "../stripe/purchase.fixture.js";
import { seed } from "../test/dev.js";

/** What an event of Stripe reports. */
export type News =
  | "decline"
  | "authorization"
  | "payment"
  | "payment of an exchange"
  | "cancellation"
  | "cancelled authorization"
  | "partial refund"
  | "full refund"
  | "failed refund"
  | "opened dispute"
  | "lost dispute"
  | "won dispute";

export interface Plan {
  coupon: boolean;
  giftCard: boolean;
  /** Reports whether every delivery of the order's nth event is lost. */
  loses(nth: number): boolean;
}

/** Returns a number below the bound that depends only on the seed and the key. */
export function draw(bound: number, ...key: (string | number)[]): number {
  return createHash("sha256").update([seed, ...key].join(" ")).digest().readUInt32BE() % bound;
}

export class Sale {
  /** The order in the shop's database. The payment page and the staff write it, so it needs no webhook and knows no dispute. */
  readonly row = { state: "open", paid: 0, refunded: 0, discount: 0 };
  readonly lost: { news: News; payload: string }[] = [];
  /** The last event, if it is lost. Any later one makes up for a loss, because the sample reads the whole payment. */
  missed?: News;
  chargedBack = false;

  /** The goods in the cart, or those that the customer has kept. */
  readonly units = { socks: 0, hats: 0 };
  /** Who pays how much of each unit. */
  readonly perUnit: { coupon: number; gift: number; bank: number };

  private readonly refunds: { id: string; amount: number; socks: number }[] = [];
  private draws = 0;

  constructor(
    readonly purchase: Purchase,
    private readonly plan: Plan,
  ) {
    this.perUnit = {
      coupon: plan.coupon ? this.between(50, 300) : 0,
      gift: plan.giftCard ? this.between(100, 900) : 0,
      bank: this.between(200, 2000),
    };
  }

  get id(): string {
    return this.purchase.id;
  }

  get quantity(): number {
    return this.units.socks + this.units.hats;
  }

  between(least: number, most: number): number {
    return least + draw(most - least + 1, this.id, this.draws++);
  }

  async fillCart(): Promise<void> {
    this.units.socks = this.between(2, 5);
    await this.setCart();
  }

  async decline(): Promise<void> {
    this.purchase.payment("payment_failed", "requires_payment_method");
    await this.notify("decline");
  }

  async authorize(): Promise<void> {
    this.purchase.authorize();
    await this.notify("authorization");
  }

  async pay(): Promise<void> {
    this.row.state = "paid";
    this.row.paid += this.purchase.intent.amount;

    this.purchase.payment("succeeded");
    await this.notify(this.units.hats > 0 ? "payment of an exchange" : "payment");
  }

  async cancel(): Promise<void> {
    const authorized = this.purchase.intent.status === "requires_capture";
    this.row.state = "cancelled";
    this.units.socks = 0;

    this.purchase.payment("canceled");
    await this.notify(authorized ? "cancelled authorization" : "cancellation");
  }

  async returnSome(): Promise<void> {
    await this.refund(this.between(1, this.units.socks - 1));
  }

  async returnAll(): Promise<void> {
    await this.refund(this.units.socks);
  }

  async refund(socks: number): Promise<void> {
    const id = `re_${this.id}_${this.refunds.length}`;
    const amount = socks * this.perUnit.bank;
    this.refunds.push({ id, amount, socks });

    this.units.socks -= socks;
    this.row.refunded += amount;
    this.row.state = this.quantity > 0 ? "partially_refunded" : "refunded";

    this.purchase.refund(id, amount, socks, "succeeded");
    await this.notify(this.quantity > 0 ? "partial refund" : "full refund");
  }

  async failRefund(): Promise<void> {
    const { id, amount, socks } = this.refunds.at(-1)!;
    this.units.socks += socks;
    this.row.refunded -= amount;
    this.row.state = this.row.refunded > 0 ? "partially_refunded" : "paid";

    this.purchase.refund(id, amount, socks, "failed");
    await this.notify("failed refund");
  }

  /** Adds hats to a paid order, for a new intent to pay. */
  async addHats(hats: number): Promise<void> {
    const { purchase } = this;

    // If no webhook has come at all, the customer would be asked to pay for the socks again.
    if (!purchase.decision) {
      await purchase.checkout.settle(purchase.intent.id);
    }

    this.units.hats = hats;
    purchase.newIntent();
    await this.setCart();
  }

  async dispute(outcome: "lost" | "won"): Promise<void> {
    const { purchase, row } = this;
    const dispute = { object: "dispute", id: `du_${this.id}`, amount: row.paid - row.refunded, payment_intent: purchase.intent.id };

    purchase.emit("charge.dispute.created", { ...dispute, status: "needs_response" });
    await this.notify("opened dispute");

    this.chargedBack = outcome === "lost";
    purchase.emit("charge.dispute.closed", { ...dispute, status: outcome });
    await this.notify(`${outcome} dispute`);
  }

  async deliverLost(): Promise<void> {
    for (const { payload } of this.lost) {
      await this.purchase.post(payload);
    }
    this.missed = undefined;
  }

  private async setCart(): Promise<void> {
    const { id, purchase, quantity, row } = this;
    const { coupon, gift, bank } = this.perUnit;
    const benefits = [
      { benefitKey: "coupon", budget: id, ...this.priced(coupon) },
      { benefitKey: "gift", wallet: `card-${id}`, upTo: true, ...this.priced(gift) },
    ];

    const offer = await purchase.checkout.setCart(purchase.intent.id, {
      orderId: id,
      currency: "USD",
      totalMinor: BigInt(quantity * (coupon + gift + bank)),
      benefits: benefits.filter(({ amountMinor }) => amountMinor > 0n),
      ttl: { seconds: 3600n },
      net: row.refunded > 0,
    });
    assert.deepEqual(offer.dropped, {});
    assert.equal(Number(offer.dueMinor), quantity * bank - row.paid + row.refunded, `the amount due for ${id}`);

    row.discount = quantity * coupon;
  }

  private priced(perUnit: number) {
    const goods = Object.entries(this.units).filter(([, units]) => units > 0);
    const lines = goods.map(([lineId, units]) => ({ lineId, quantity: BigInt(units), amountMinor: BigInt(units * perUnit) }));
    return { amountMinor: BigInt(this.quantity * perUnit), quote: { lines } };
  }

  /** Delivers the newest event, one time in ten twice, unless it is lost. */
  private async notify(news: News): Promise<void> {
    const { events } = this.purchase;
    const payload = events.at(-1)!;
    const repeats = this.between(1, 10) === 1;

    if (this.plan.loses(events.length)) {
      this.lost.push({ news, payload });
      this.missed = news;
      return;
    }

    this.missed = undefined;
    await this.purchase.post(payload);
    if (repeats) {
      await this.purchase.post(payload);
    }
  }
}
