/** One order of a shop that is made of the Stripe sample: what happens to it, and what the shop's database records. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";

import type { Coffer } from "@coffer-ledger/client";

import type { Purchase } from "../stripe/purchase.fixture.js";
import { seed } from "../test/dev.js";

/** What an event reports. Returns come from the warehouse, and all others from Stripe. */
export type News =
  | "decline"
  | "authorization"
  | "payment"
  | "payment of an exchange"
  | "cancellation"
  | "cancelled authorization"
  | "partial return"
  | "full return"
  | "payout"
  | "partial refund"
  | "full refund"
  | "failed refund"
  | "opened dispute"
  | "lost dispute"
  | "won dispute";

type Units = { socks: number; hats: number; shipping: number };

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
  readonly events: News[] = [];
  readonly lost: { news: News; deliver(): Promise<void> }[] = [];
  /** The last event, if it is lost. Any later one makes up for a loss, because the sample reads the whole payment. */
  missed?: News;
  chargedBack = false;

  /** The goods in the cart, or those that the customer has kept. */
  readonly units = { socks: 0, hats: 0, shipping: 0 };
  readonly unitPrices: Units;
  /** What each unit of goods adds to the coupon and to the amount of the gift card. */
  readonly perUnit: { coupon: number; gift: number };
  /** The gift card's share of each unit, before rounding. */
  readonly giftShares = { socks: 0, hats: 0, shipping: 0 };
  fees = 0;
  hasCreditWallet = false;

  private discount = 0;
  private returns = 0;
  private draws = 0;

  constructor(
    readonly purchase: Purchase,
    private readonly staff: Coffer,
    private readonly plan: Plan,
  ) {
    this.perUnit = {
      coupon: plan.coupon ? this.between(50, 300) : 0,
      gift: plan.giftCard ? this.between(100, 900) : 0,
    };

    const price = this.perUnit.coupon + this.perUnit.gift + this.between(200, 2000);
    this.unitPrices = { socks: price, hats: price, shipping: this.between(100, 500) };
  }

  get id(): string {
    return this.purchase.id;
  }

  get quantity(): number {
    return this.units.socks + this.units.hats;
  }

  /** The order in the shop's database. The payment page and the staff write it, so it needs no webhook and knows no dispute. */
  get row() {
    const { paid, refunded } = this.purchase.bank;
    const amounts = { paid, refunded, discount: this.discount };
    if (refunded > 0) {
      return { ...amounts, state: refunded < paid ? "partially_refunded" : "refunded" };
    }
    return { ...amounts, state: paid > 0 ? "paid" : "cancelled" };
  }

  /** Adds up an amount for each unit that is kept. */
  sum({ socks, hats, shipping }: Units): number {
    return this.units.socks * socks + this.units.hats * hats + this.units.shipping * shipping;
  }

  between(least: number, most: number): number {
    return least + draw(most - least + 1, this.id, this.draws++);
  }

  async fillCart(): Promise<void> {
    const { units, unitPrices, perUnit, giftShares } = this;
    units.socks = this.between(2, 5);
    units.shipping = this.between(1, 4) > 1 ? 1 : 0;

    // The gift card pays the same part of all that the coupon leaves.
    const gift = units.socks * perUnit.gift;
    const part = gift / (this.sum(unitPrices) - units.socks * perUnit.coupon);
    giftShares.socks = part * (unitPrices.socks - perUnit.coupon);
    giftShares.shipping = part * unitPrices.shipping;

    await this.setCart(gift);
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
    this.purchase.payment("succeeded");
    await this.notify(this.units.hats > 0 ? "payment of an exchange" : "payment");
  }

  async cancel(): Promise<void> {
    const authorized = this.purchase.intent.status === "requires_capture";
    this.units.shipping = 0;
    this.units.socks = 0;

    this.purchase.payment("canceled");
    const webhook = this.newestWebhook();
    await this.notify(authorized ? "cancelled authorization" : "cancellation", async () => {
      await webhook();
      await this.purchase.cancelOrder();
    });
  }

  someSocks(): Partial<Units> {
    return { socks: this.between(1, this.units.socks - 1) };
  }

  allGoods(): Partial<Units> {
    return { ...this.units, shipping: 0 };
  }

  everything(): Units {
    return { ...this.units };
  }

  async takeBack(units: Partial<Units>, fee = 0): Promise<void> {
    await this.catchUp();
    await this.staff.reservations.refundOrder(this.receive(units, fee));
  }

  async payOut(): Promise<void> {
    const { purchase } = this;
    const before = purchase.events.length;
    await purchase.payOut();

    for (const payload of purchase.events.slice(before)) {
      await this.notify("payout", () => purchase.post(payload));
    }
  }

  async refundInDashboard(amount?: number): Promise<void> {
    this.purchase.refund(amount ?? (await this.purchase.owed()));
    await this.notify(this.quantity > 0 ? "partial refund" : "full refund");
  }

  /** Support refunds in the dashboard, and the warehouse reports the return afterwards. */
  async refundAhead(units: Partial<Units>): Promise<void> {
    await this.catchUp();
    const request = this.receive(units, 0);
    const { result } = await this.staff.reservations.preview({ of: { case: "command", value: { command: { case: "refundOrder", value: request } } } });
    assert.ok(result?.result.case === "order", `the return of ${this.id} has no preview`);
    await this.refundInDashboard(Number(result.result.value.owedMinor));

    await this.notify(this.quantity > 0 ? "partial return" : "full return", async () => {
      await this.staff.reservations.refundOrder(request);
      await this.purchase.payOut();
    });
  }

  async failRefund(): Promise<void> {
    this.purchase.failRefund();
    await this.notify("failed refund");
  }

  /** Pays a part of what is owed into a new wallet. */
  async giveCredit(part = 1): Promise<void> {
    await this.catchUp();
    const wallet = { wallet: `credit-${this.id}`, currency: "USD" };
    const amountMinor = BigInt(Math.ceil(part * (await this.purchase.owed())));

    await this.staff.credits.createWallet(wallet);
    await this.staff.credits.grant({ ...wallet, amountMinor, orderId: this.id, idempotencyKey: wallet.wallet });
    this.hasCreditWallet = true;

    await this.purchase.checkout.settle(this.purchase.intent.id); // no webhook brings a new decision
  }

  /** Adds hats to a paid order, for a new intent to pay. */
  async addHats(hats: number): Promise<void> {
    const [, card] = await this.purchase.balances();
    this.units.hats = hats;
    this.giftShares.hats = this.perUnit.gift;

    this.purchase.newIntent();
    await this.setCart(card.spent + hats * this.perUnit.gift);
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
    for (const { deliver } of this.lost) {
      await deliver();
    }
    this.missed = undefined;
  }

  /** The staff find that Coffer lacks the payment or the failed refund that they are dealing with. */
  private async catchUp(): Promise<void> {
    if (this.missed) {
      await this.purchase.checkout.settle(this.purchase.intent.id);
      this.missed = undefined;
    }
  }

  /** Records a return in the shop, and returns the request that tells Coffer. */
  private receive(units: Partial<Units>, fee: number) {
    const lines = linesOf(units);
    for (const { lineId, quantity } of lines) {
      this.units[lineId] -= Number(quantity);
    }
    this.fees += fee;

    const everything = this.sum(this.unitPrices) === 0 && this.between(0, 1) === 1;
    return { orderId: this.id, refundId: `return-${++this.returns}`, feeMinor: BigInt(fee), everything, lines: everything ? [] : lines };
  }

  private async setCart(gift: number): Promise<void> {
    const { id, purchase, row, unitPrices } = this;
    this.discount = this.quantity * this.perUnit.coupon;

    const amounts = { coupon: this.discount, gift };
    const lines = linesOf(this.units).map(({ lineId }) => {
      const quantity = this.units[lineId];
      return { lineId, quantity, priceMinor: quantity * unitPrices[lineId], shipping: lineId === "shipping" };
    });

    const { dueMinor } = row.paid > 0
      ? await purchase.edit(lines, amounts)
      : await purchase.checkout.setCart(purchase.intent.id, { ...(await purchase.cartOf(lines, amounts)), ttl: "3600s" });

    const covered = this.discount + gift + row.paid - row.refunded;
    assert.equal(dueMinor, this.sum(unitPrices) + this.fees - covered, `the amount due for ${id}`);
  }

  private newestWebhook(): () => Promise<void> {
    const payload = this.purchase.events.at(-1)!;
    return () => this.purchase.post(payload);
  }

  /** Delivers an event, one time in ten twice, unless it is lost. */
  private async notify(news: News, deliver = this.newestWebhook()): Promise<void> {
    const repeats = this.between(1, 10) === 1;
    this.events.push(news);

    if (this.plan.loses(this.events.length)) {
      this.lost.push({ news, deliver });
      this.missed = news;
      return;
    }

    this.missed = undefined;
    await deliver();
    if (repeats) {
      await deliver();
    }
  }
}

function linesOf(units: Partial<Units>) {
  const present = Object.entries(units).filter(([, quantity]) => quantity > 0);
  return present.map(([lineId, quantity]) => ({ lineId: lineId as keyof Units, quantity: BigInt(quantity) }));
}
