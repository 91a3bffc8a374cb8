/** A shop and a stand-in for Stripe's API, without a network, for the tests of the handler. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";

import { type CartLineInput, CodeType, type Coffer, type HeldCart, LateCommit } from "@coffer-ledger/client";
import Stripe from "stripe";

import { type Dev, seed } from "../test/dev.js";
import type { Bill, Cart, Offer } from "./cart.js";
import { type Decision, StripeCheckout } from "./checkout.js";

interface Intent {
  object: "payment_intent";
  id: string;
  status: string;
  amount: number;
  amount_received: number;
  currency: string;
  latest_charge: { id: string; amount_refunded: number };
  metadata: Record<string, string>;
  next_action?: object;
}

export interface Session {
  object: "checkout.session";
  id: string;
  status: "open" | "complete" | "expired";
  currency: string;
  payment_intent: string | null;
  metadata: Record<string, string>;
  /** The request that created it. */
  fields: URLSearchParams;
}

type Refund = { object: "refund"; id: string; amount: number; status: string; payment_intent: string; metadata: Record<string, string> };
type Balance = { held: number; spent: number };
type Amounts = { coupon?: number; gift?: number };

const secret = "whsec_test";
let shoppers = 0;
const open = "requires_payment_method";

/** An order of socks at 10.00 each, of which a budget pays 1.00 and a gift card 2.00. Each cart has a card of just that value. */
export class Purchase {
  intent!: Intent;
  readonly checkout: StripeCheckout;
  session?: Session;
  readonly decisions: Decision[] = [];
  /** The lines of each revision. */
  readonly carts = new Map<number, CartLineInput[]>();
  readonly address = `2001:db8:${(++shoppers).toString(16)}::1`;
  /** Gets each hold that the shop stores, as JSON. */
  onHold?: (json: string) => void;
  private lastHold?: HeldCart["hold"];
  private readonly drafts: Cart[] = [];
  /** The codes of the shopper's gift cards, by wallet. */
  private readonly cards = new Map<string, string>();
  readonly reviews = new Set<string>();
  /** Runs once, after Stripe has answered the next request. */
  meanwhile?: () => void | Promise<void>;
  /** Runs once, before Stripe gets the next request for a refund. */
  beforeRefund?: () => void | Promise<void>;
  /** The first status of the refunds that the handler makes. */
  refundStatus = "succeeded";
  /** Stripe's answer to each request for a refund, instead of a refund. */
  refundError?: { status: number; type: string; message: string };

  readonly refunds: Refund[] = [];
  readonly idempotencyKeys = new Map<string, { request: string; response: Response }>();
  readonly intents = new Map<string, Intent>();
  readonly sessions = new Map<string, Session>();
  /** Every object as its latest event has it. */
  private readonly objects = new Map<string, Record<string, unknown>>();
  readonly events: string[] = [];
  readonly unacknowledged = new Set<string>();

  constructor(
    private readonly dev: Dev,
    private readonly coffer: Coffer,
    readonly id: string,
  ) {
    const api: typeof fetch = async (url, request) => {
      const fields = new URLSearchParams(String(request?.body ?? ""));
      const key = new Headers(request?.headers).get("Idempotency-Key")!;
      const response = String(url).endsWith("/refunds") ? await this.refundOnce(key, fields) : this.answer(new URL(String(url)), fields);

      const { meanwhile } = this;
      this.meanwhile = undefined;
      await meanwhile?.();
      return response;
    };
    const httpClient = Stripe.createFetchHttpClient(api);

    this.checkout = new StripeCheckout(coffer, new Stripe("sk_test_offline", { host: "127.0.0.1", httpClient, telemetry: false }), {
      webhookSecret: secret,
      minimumMinor: { USD: 50, BRL: 50, JPY: 50, ISK: 50, UGX: 50, MGA: 50, KWD: 50 },
      saveLines: async (_, revision, lines) => void this.carts.set(revision, lines),
      saveHold: async (hold) => {
        this.lastHold = hold;
        this.onHold?.(JSON.stringify(hold));
      },
      saveDraft: async (cart) => String(this.drafts.push(cart) - 1),
      draftOf: async (id) => this.drafts[Number(id)]!,
      decide: async (decision) => void this.decisions.push(decision),
      review: async (_, note) => void this.reviews.add(note),
    });
    this.newIntent();
  }

  /** Creates the budget with 100.00. */
  static async start(dev: Dev, coffer: Coffer, id: string): Promise<Purchase> {
    await dev.budget(id, 10_000n, "USD", LateCommit.RECLAIM);
    return new Purchase(dev, coffer, id);
  }

  private answer(url: URL, fields: URLSearchParams): Response {
    const [kind, id = "", action] = url.pathname.replace("/checkout", "").split("/").slice(2);
    if (kind === "sessions") {
      return id ? this.answerForSession(this.sessions.get(id)!, action) : this.createSession(fields);
    }
    if (!id) {
      const ofIntent = [...this.objects.values()].filter((o) => o.payment_intent === url.searchParams.get("payment_intent"));
      return Response.json({ object: "list", has_more: false, data: ofIntent.filter((o) => `${o.object}s` === kind).reverse() });
    }

    const intent = this.intents.get(id)!;
    if ((action || fields.has("amount")) && ![open, "requires_action"].includes(intent.status)) {
      return refuse("payment_intent_unexpected_state");
    }
    if (fields.has("amount") && Number(fields.get("amount")) < 50) {
      return refuse("amount_too_small");
    }
    if (action === "cancel") {
      intent.status = "canceled";
      this.emit("payment_intent.canceled", intent);
    }

    intent.amount = Number(fields.get("amount") ?? intent.amount);
    intent.currency = fields.get("currency") ?? intent.currency;
    Object.assign(intent.metadata, nested(fields, "metadata"));
    return Response.json(url.search.includes("latest_charge") ? intent : { ...intent, latest_charge: "ch_1" });
  }

  /** Like Stripe, it repeats the first response to a key, even an error, and refuses the key with other fields. */
  private async refundOnce(key: string, fields: URLSearchParams): Promise<Response> {
    const { beforeRefund } = this;
    this.beforeRefund = undefined;
    await beforeRefund?.();

    const first = this.idempotencyKeys.get(key) ?? { request: String(fields), response: this.createRefund(fields) };
    this.idempotencyKeys.set(key, first);
    return first.request === String(fields) ? first.response.clone() : refuse("the key was used with other parameters", "idempotency_error");
  }

  private createRefund(fields: URLSearchParams): Response {
    if (this.refundError) {
      const { message, type, status } = this.refundError;
      return refuse(message, type, status);
    }

    const intent = this.intents.get(fields.get("payment_intent")!)!;
    const amount = Number(fields.get("amount"));
    if (amount < 1 || amount > intent.amount_received - intent.latest_charge.amount_refunded) {
      return refuse("the amount cannot be refunded");
    }
    return Response.json(this.refund(amount, { status: this.refundStatus, payment_intent: intent.id, metadata: nested(fields, "metadata") }));
  }

  private createSession(fields: URLSearchParams): Response {
    const minutes = (Number(fields.get("expires_at")) - Date.now() / 1000) / 60;
    if (minutes < 30 || minutes > 24 * 60) {
      return refuse("expires_at is out of range");
    }

    const id = `cs_${this.sessions.size}`;
    const currency = fields.get("line_items[0][price_data][currency]")!;
    this.session = { object: "checkout.session", id, status: "open", currency, payment_intent: null, metadata: nested(fields, "metadata"), fields };
    this.sessions.set(id, this.session);
    return Response.json(this.session);
  }

  private answerForSession(session: Session, action?: string): Response {
    if (action === "expire") {
      if (session.status !== "open") {
        return refuse("the session is not open");
      }
      this.expire(session);
    }
    return Response.json(session);
  }

  expire(session = this.session!): void {
    session.status = "expired";
    this.emit("checkout.session.expired", session);
  }

  /** Confirms a session, which creates its intent. */
  confirm(status: string, session = this.session!): void {
    this.newIntent();
    this.intent.amount = Number(session.fields.get("line_items[0][price_data][unit_amount]"));
    this.intent.currency = session.currency;
    this.intent.metadata = nested(session.fields, "payment_intent_data[metadata]");
    this.payment(status);

    session.status = "complete";
    session.payment_intent = this.intent.id;
    this.emit("checkout.session.completed", session);
  }

  get decision(): Decision | undefined {
    return this.decisions.at(-1);
  }

  newIntent(): void {
    const id = `pi_${this.id}_${this.intents.size}`;
    const latest_charge = { id: `ch_${this.intents.size}`, amount_refunded: 0 };
    this.intent = { object: "payment_intent", id, status: open, amount: 0, amount_received: 0, currency: "usd", latest_charge, metadata: {} };
    this.intents.set(id, this.intent);
  }

  async cart(quantity: number, perUnit: Amounts = {}): Promise<Offer> {
    return this.checkout.setCart(this.intent.id, await this.socks(quantity, perUnit));
  }

  async openSession(quantity: number, perUnit: Amounts = {}): Promise<Offer> {
    return this.checkout.openSession(this.session?.id, await this.socks(quantity, perUnit), {});
  }

  private socks(quantity: number, { coupon = 100, gift = 200 }: Amounts): Promise<Cart> {
    return this.cartOf(socks(quantity), { coupon: coupon * quantity, gift: gift * quantity });
  }

  async cartOf(lines: CartLineInput[], { coupon, gift }: Amounts = {}): Promise<Cart> {
    const discounts = coupon ? [{ campaign: this.id, amountMinor: coupon }] : [];
    const codes = gift ? [(await this.card(gift)).code] : [];
    return { orderId: this.id, customer: this.id, address: this.address, currency: "USD", lines, discounts, codes };
  }

  /** Returns the shopper's gift card of this value. The key of its sale is the name of its wallet, and orderId has bought it. */
  async card(value: number, orderId?: string): Promise<{ wallet: string; code: string }> {
    const wallet = `card-${this.id}-${value}`;
    if (!this.cards.has(wallet)) {
      const sale = { wallet, orderId, idempotencyKey: wallet, amountMinor: BigInt(value), currency: "USD" };
      const { code } = await this.dev.coffer.credits.sellGiftCard(sale);
      this.cards.set(wallet, code);
    }
    return { wallet, code: this.cards.get(wallet)! };
  }

  /** Edits the paid order with HoldOrder, for the current intent to pay. It tops up the gift cards for that. */
  async edit(lines: CartLineInput[], { coupon = 0, gift = 0 }: Amounts = {}): Promise<Bill> {
    const { id: orderId, coffer } = this;
    const currency = "USD";
    for (const wallet of this.cards.keys()) {
      await this.dev.coffer.credits.grant({ wallet, currency, amountMinor: 10_000n, idempotencyKey: `${wallet}:top-up` });
    }

    const { paymentIds, lastRevision } = await coffer.orders.getOrder({ orderId });
    await this.checkout.settle(paymentIds[0]!);

    const revision = lastRevision + 1;
    const benefits = this.lastHold!.benefits.map(({ benefitKey, budget, code }) => ({
      benefitKey, budget, code, codeType: code ? CodeType.GIFT_CARD : undefined, amountMinor: BigInt(code ? gift : coupon),
    }));
    const { order } = await coffer.reservations.holdOrder({
      orderId, currency, revision: BigInt(revision), ttl: { seconds: 3600n }, net: true,
      lines: lines.map(({ lineId, shipping, quantity = 1, priceMinor }) => ({ lineId, shipping, quantity: BigInt(quantity), priceMinor: BigInt(priceMinor) })),
      benefits: benefits.filter(({ amountMinor }) => amountMinor > 0n),
    });

    const bill = { orderId, currency, revision, dueMinor: Number(order!.dueMinor) };
    if (bill.dueMinor > 0) {
      await this.checkout.setBill(this.intent.id, bill);
    }
    return bill;
  }

  editSocks(quantity: number): Promise<Bill> {
    return this.edit(socks(quantity), { coupon: 100 * quantity, gift: 200 * quantity });
  }

  async cancelOrder(): Promise<void> {
    await this.coffer.orders.releaseOrder({ orderId: this.id });
  }

  /** Spends from the gift card of this value, by default all of it. */
  async spendCardElsewhere(value: number, priceMinor = value): Promise<void> {
    const { orders } = this.dev.coffer;
    const orderId = `rival-${this.id}`;
    const { code } = await this.card(value);

    const { revision } = await orders.holdCart({ orderId, currency: "USD", lines: [{ lineId: "hat", priceMinor }], codes: [code] });
    await orders.commitOrder({ orderId, revision, amountMinor: 0 });
  }

  payment(type: string, status = type, received = this.intent.amount): void {
    this.intent.status = status;
    this.intent.next_action = status === "requires_action" ? this.intent.next_action : undefined;
    this.intent.amount_received = status === "succeeded" ? received : 0;
    this.emit(`payment_intent.${type}`, this.intent);
  }

  /** Asks the shopper for another step, such as paying a voucher. */
  requireAction(type: string, details: object): void {
    this.intent.next_action = { type, [type]: details };
    this.payment("requires_action");
  }

  authorize(): void {
    this.payment("amount_capturable_updated", "requires_capture");
  }

  capture(amount: number): void {
    this.payment("succeeded", "succeeded", amount);
  }

  /** Enters a return in Coffer, which must know of the payment by then. */
  async takeBack(quantity: number, refundId = "return-1"): Promise<void> {
    await this.coffer.orders.refundOrder({ orderId: this.id, refundId, lines: [{ lineId: "socks", quantity }] });
  }

  payOut(): Promise<void> {
    return this.checkout.payOut(this.id);
  }

  async owed(): Promise<number> {
    const { order } = await this.dev.coffer.reservations.getOrder({ orderId: this.id });
    return Number(order!.owedMinor);
  }

  /** Makes a refund, as Stripe's dashboard does. */
  refund(amount: number, fields: Partial<Refund> = {}): Refund {
    const id = `re_${this.id}_${this.refunds.length}`;
    const refund: Refund = { object: "refund", id, amount, status: "succeeded", metadata: {}, payment_intent: this.intent.id, ...fields };
    this.refunds.push(refund);

    this.intents.get(refund.payment_intent)!.latest_charge.amount_refunded += refund.status === "failed" ? 0 : amount;
    this.emit("refund.created", refund);
    return refund;
  }

  failRefund(refund = this.refunds.at(-1)!): void {
    refund.status = "failed";
    this.intents.get(refund.payment_intent)!.latest_charge.amount_refunded -= refund.amount;
    this.emit("refund.failed", refund);
  }

  /** What Stripe has collected and refunded over all intents, without disputes. */
  get bank(): { paid: number; refunded: number } {
    const intents = [...this.intents.values()];
    return {
      paid: intents.reduce((sum, intent) => sum + intent.amount_received, 0),
      refunded: intents.reduce((sum, intent) => sum + intent.latest_charge.amount_refunded, 0),
    };
  }

  /** Disputes what has not been refunded. */
  dispute(...outcomes: string[]): void {
    this.disputeWith({}, ...outcomes);
  }

  disputeWith(fields: object, ...outcomes: string[]): void {
    const { id, amount_received, latest_charge } = this.intent;
    const amount = amount_received - latest_charge.amount_refunded;
    const dispute = { object: "dispute", id: "du_1", amount, balance_transactions: [], payment_intent: id, ...fields };

    this.emit("charge.dispute.created", { ...dispute, status: "needs_response" });
    for (const status of outcomes) {
      this.emit("charge.dispute.closed", { ...dispute, status });
    }
  }

  emit<T extends { id: string }>(type: string, object: T): void {
    this.objects.set(object.id, object);
    const payload = JSON.stringify({ object: "event", id: `evt_${this.events.length}`, type, data: { object } });
    this.events.push(payload);
    this.unacknowledged.add(payload);
  }

  async post(payload: string): Promise<void> {
    await this.checkout.webhook(payload, Stripe.webhooks.generateTestHeaderString({ payload, secret }));
    this.unacknowledged.delete(payload);
  }

  /** Delivers only the events that have not been acknowledged, newest first. */
  async deliver(): Promise<void> {
    for (const payload of [...this.unacknowledged].reverse()) {
      await this.post(payload);
    }
  }

  /** Returns the balances of the budget, and of the gift cards together. */
  async balances(): Promise<[Balance, Balance]> {
    const [budget, ...cards] = await Promise.all([this.id, ...this.cards.keys()].map((name) => this.dev.balance(name)));
    const add = (a: Balance, b: Balance): Balance => ({ held: a.held + b.held, spent: a.spent + b.spent });
    return [budget!, cards.reduce(add, { held: 0, spent: 0 })];
  }

  /** Delivers every event so far twice, in a seeded order, and checks the units that both benefits then pay for. */
  async expect({ held = 0, spent = 0, gift = spent }: { held?: number; spent?: number; gift?: number }): Promise<void> {
    const rank = (i: number) => createHash("sha256").update(`${seed} ${this.id} ${i}`).digest().readUInt32BE();
    const deliveries = [...this.events, ...this.events].map((payload, i) => ({ payload, rank: rank(i) }));
    const payloads = deliveries.sort((a, b) => a.rank - b.rank).map(({ payload }) => payload);
    for (const payload of payloads) {
      await this.post(payload);
    }

    const got = await this.balances();
    const want = [
      { held: 100 * held, spent: 100 * spent },
      { held: 200 * held, spent: 200 * gift },
    ];
    assert.deepEqual(got, want, `${this.id} has ${JSON.stringify(got)} after\n${payloads.join("\n")}`);
  }
}

function socks(quantity: number): CartLineInput[] {
  return [{ lineId: "socks", quantity, priceMinor: 1000 * quantity }];
}

function refuse(message: string, type = "invalid_request_error", status = 400): Response {
  return Response.json({ error: { type, message } }, { status, headers: { "Stripe-Should-Retry": "false" } });
}

/** Returns the form's fields that are named like parent[key], by key. */
function nested(fields: URLSearchParams, parent: string): Record<string, string> {
  const children = [...fields].filter(([name]) => name.startsWith(`${parent}[`));
  return Object.fromEntries(children.map(([name, value]) => [name.slice(parent.length + 1, -1), value]));
}
