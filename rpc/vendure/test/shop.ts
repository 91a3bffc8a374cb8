/** A Vendure shop with the plugin, driven through its GraphQL APIs. */
import assert from "node:assert/strict";

import { type BenefitState, CodeType, OrderVerdict } from "@coffer-ledger/client";
import type { INestApplication } from "@nestjs/common";
import { bootstrap, JobQueueService, LanguageCode, mergeConfig, PaymentMethodHandler, Populator } from "@vendure/core";
import { SimpleGraphQLClient, testConfig } from "@vendure/testing";
import { parse } from "graphql";

import type { Dev } from "../../typescript/dist/test/dev.js";
import { giftCardPrefix } from "../src/benefits.js";
import { CofferPlugin, type CofferPluginOptions } from "../src/index.js";
import { Jobs } from "./jobs.js";

process.env.VENDURE_DISABLE_TELEMETRY = "true";

/** Returns the benefit of a HoldOrder that keeps what an order holds. The tests name each code like its budget. */
export function asHeld({ benefitKey, budget, amountMinor }: BenefitState) {
  const codeType = benefitKey.startsWith(giftCardPrefix) ? CodeType.GIFT_CARD : CodeType.COUPON;
  return { benefitKey, code: budget, codeType, amountMinor };
}

export interface OrderView {
  state: string;
  code: string;
  totalWithTax: number;
  discounts: { description: string; amountWithTax: number }[];
  lines: { id: string }[];
  payments: {
    id: string;
    method: string;
    transactionId: string | null;
    state: string;
    amount: number;
    metadata: { code?: string };
    refunds: { id: string; state: string; total: number }[];
  }[];
}

let charges = 0;

const bank = new PaymentMethodHandler({
  code: "bank",
  description: [],
  args: {},
  createPayment: (_ctx, _order, due, _args, { state, amount }) => ({ amount: amount ?? due, state, errorMessage: state, transactionId: `pi_${++charges}` }),
  settlePayment: () => ({ success: true }),
  createRefund: (_ctx, { reason }) => ({ state: reason === "Failed" ? reason : "Settled" }),
});

/** Hashing would take most of a login's time. */
class PlainPasswords {
  hash = async (password: string) => password;
  check = async (password: string, hash: string) => password === hash;
}

const outcome = "{ ... on Order { id state } ... on ErrorResult { error: errorCode } }";
const transition = "{ ... on Order { state } ... on OrderStateTransitionError { error: transitionError } }";
const named = (name: string, rest = "") => `translations: [{ languageCode: en, name: "${name}" ${rest} }]`;

/** Runs a mutation and returns its result. An error result is thrown. */
async function mutate(client: SimpleGraphQLClient, mutation: string) {
  const { result } = await client.query(parse(`mutation { result: ${mutation} }`));
  if (result.error) {
    throw new Error(result.detail ?? result.error);
  }
  return result;
}

/** With 20% tax, shoes cost 60.00 and socks 3.996. Shipping costs 5.00. */
export const shoes = 1;
export const socks = 2;

export class Shop {
  app!: INestApplication;
  url = "";
  admin!: SimpleGraphQLClient;
  shoppers = 0;
  readonly jobs = new Jobs();

  constructor(readonly dev: Dev) {}

  /** TestServer would listen on every interface, so this starts Vendure itself. */
  async start(baseUrl: string, retries: Partial<CofferPluginOptions>): Promise<void> {
    this.app = await bootstrap(
      mergeConfig(testConfig, {
        apiOptions: { hostname: "127.0.0.1", port: 0 },
        dbConnectionOptions: { synchronize: true },
        paymentOptions: { paymentMethodHandlers: [bank] },
        jobQueueOptions: { jobQueueStrategy: this.jobs },
        authOptions: { requireVerification: false, passwordHashingStrategy: new PlainPasswords() },
        plugins: [CofferPlugin.init({ baseUrl, token: this.dev.token, ...retries })],
      }),
    );
    await this.app.get(JobQueueService).start();
    await this.app.get(Populator).populateInitialData({
      defaultLanguage: LanguageCode.en,
      defaultZone: "World",
      countries: [{ code: "US", name: "United States", zone: "World" }],
      taxRates: [{ name: "Standard", percentage: 20 }],
      shippingMethods: [{ name: "Post", price: 500 }],
      paymentMethods: [
        { name: "bank", handler: { code: "bank", arguments: [] } },
        { name: "gift", handler: { code: "coffer-gift-card", arguments: [] } },
      ],
      collections: [],
    });
    this.url = await this.app.getUrl();
    this.admin = new SimpleGraphQLClient(testConfig, `${this.url}/admin-api`);
    await this.admin.asSuperAdmin();
    await this.mutate("updateChannel(input: { id: 1, availableCurrencyCodes: [USD, JPY] }) { __typename }");
    for (const [name, price] of Object.entries({ shoes: 5000, socks: 333 })) {
      const { id } = await this.mutate(`createProduct(input: {
        ${named(name, `slug: "${name}", description: ""`)} }) { id }`);
      await this.mutate(`createProductVariants(input: [{
        productId: "${id}", sku: "${name}", price: ${price}, trackInventory: FALSE, ${named(name)} }]) { id }`);
    }
    await this.mutate(`updateProductVariants(input: [{
      id: ${shoes}, prices: [{ currencyCode: JPY, price: 500000 }] }]) { id }`);
  }

  mutate(mutation: string) {
    return mutate(this.admin, mutation);
  }

  /** Creates a budget, a single-use code and a promotion, all with the same name. The default is 10% off the order. */
  async campaign(name: string, { funds = 10_000n, uses = 1n, currency = "USD", action = tenPercent } = {}): Promise<void> {
    await this.dev.budget(name, funds, currency);
    await this.dev.coffer.coupons.createCode({ budget: name, code: name, terms: { uses } });
    await this.mutate(`createPromotion(input: { enabled: true, ${named(name)}, actions: [{ ${action} }],
      conditions: [{ code: "coffer_code", arguments: [{ name: "budget", value: "${name}" }] }] }) { __typename }`);
  }

  /** Creates a wallet and a code with the same name. */
  async giftCard(name: string, balance: bigint, currency = "USD"): Promise<void> {
    await this.dev.wallet(name, balance, currency);
    await this.dev.coffer.coupons.createCode({ budget: name, code: name });
  }

  register(email: string) {
    const client = new SimpleGraphQLClient(testConfig, `${this.url}/shop-api`);
    return mutate(client, `registerCustomerAccount(input: { emailAddress: "${email}", password: "test-password" }) {
      ... on ErrorResult { error: errorCode } }`);
  }

  /** Returns a new guest with a pair of shoes in the cart. */
  async shopper(currency = "USD"): Promise<Shopper> {
    const client = new SimpleGraphQLClient(testConfig, `${this.url}/shop-api?currencyCode=${currency}`);
    const { id } = await mutate(client, `addItemToOrder(productVariantId: ${shoes}, quantity: 1) ${outcome}`);
    const customer = `emailAddress: "${++this.shoppers}@example.com", firstName: "A", lastName: "B"`;
    await mutate(client, `setCustomerForOrder(input: { ${customer} }) ${outcome}`);
    await mutate(client, `setOrderShippingMethod(shippingMethodId: [1]) ${outcome}`);
    return new Shopper(this, client, id);
  }
}

const tenPercent: string = 'code: "order_percentage_discount", arguments: [{ name: "discount", value: "10" }]';

/** One order, with the actions of its shopper and of the administrator. */
export class Shopper {
  constructor(
    private readonly shop: Shop,
    private readonly client: SimpleGraphQLClient,
    readonly id: string,
  ) {}

  add(variant: number, quantity: number) {
    return mutate(this.client, `addItemToOrder(productVariantId: ${variant}, quantity: ${quantity}) ${outcome}`);
  }

  logIn(email: string) {
    return mutate(this.client, `login(username: "${email}", password: "test-password") { ... on ErrorResult { error: errorCode } }`);
  }

  apply(code: string) {
    return mutate(this.client, `applyCofferCode(code: "${code}") { cofferCodes totalWithTax }`);
  }

  remove(code: string) {
    return mutate(this.client, `removeCofferCode(code: "${code}") { cofferCodes totalWithTax }`);
  }

  go(state: string) {
    return mutate(this.client, `transitionOrderToState(state: "${state}") ${transition}`);
  }

  /** An amount stands for a provider's page that was opened for an earlier cart. */
  payByBank(state = "Settled", amount: number | null = null) {
    return this.pay(`method: "bank", metadata: { state: "${state}", amount: ${amount} }`);
  }

  payByGiftCard(code: string) {
    return this.pay(`method: "gift", metadata: { code: "${code}" }`);
  }

  private pay(input: string) {
    return mutate(
      this.client,
      `addPaymentToOrder(input: { ${input} }) {
      ... ${outcome} ... on PaymentDeclinedError { detail: paymentErrorMessage } }`,
    );
  }

  move(state: string) {
    return this.shop.mutate(`transitionOrderToState(id: "${this.id}", state: "${state}") ${transition}`);
  }

  modify(input: string, dryRun = false) {
    return this.shop.mutate(`modifyOrder(input: { orderId: "${this.id}", dryRun: ${dryRun}, ${input} }) ${outcome}`);
  }

  /** Refunds of an unknown method stay pending until the staff settle them. */
  payManually(method = "bank", transactionId: string | null = null) {
    return this.shop.mutate(`addManualPaymentToOrder(input: {
      orderId: "${this.id}", method: "${method}", transactionId: ${JSON.stringify(transactionId)}, metadata: {} }) ${outcome}`);
  }

  cancel(input = "cancelShipping: true") {
    return this.shop.mutate(`cancelOrder(input: { orderId: "${this.id}", ${input} }) ${outcome}`);
  }

  /** Refunds the first payment with the method, and returns the refund's state. The bank fails a refund whose reason is `Failed`. */
  async refund(method: string, input: string): Promise<string> {
    const id = await this.payment(method);
    const { state } = await this.shop.mutate(`refundOrder(input: { paymentId: "${id}", ${input} }) {
      ... on Refund { state } ... on ErrorResult { error: errorCode } }`);
    return state;
  }

  async payment(method: string): Promise<string> {
    const { payments } = await this.view();
    return payments.find((payment) => payment.method === method)!.id;
  }

  async line(index: number, quantity: number): Promise<string> {
    const { lines } = await this.view();
    return `[{ orderLineId: "${lines[index]!.id}", quantity: ${quantity} }]`;
  }

  async notes(): Promise<string[]> {
    const { order } = await this.shop.admin.query(parse(`{ order(id: "${this.id}") { history(options: { sort: { id: ASC } }) { items { data } } } }`));
    return order.history.items.flatMap(({ data }: { data: { note?: string } }) => data.note ?? []);
  }

  async view(): Promise<OrderView> {
    const { order } = await this.shop.admin.query(
      parse(`{ order(id: "${this.id}") {
      state code totalWithTax lines { id } discounts { description amountWithTax }
      payments { id method transactionId state amount metadata refunds { id state total } } } }`),
    );
    return order;
  }

  /**
   * Asserts the order's state, that both systems have exactly these amounts, that nothing is still held, and that
   * Coffer's gift cards and the bank together pay Vendure's total.
   */
  async expect(state: string, { discount = 0, gift = 0, bank = 0 }): Promise<void> {
    const order = await this.view();
    const paid = (method: string) =>
      sum(
        order.payments.filter((p) => p.method === method && p.state === "Settled"),
        (p) => p.amount - sum(p.refunds, (r) => (r.state === "Settled" ? r.total : 0)),
      );
    const discounts = order.discounts.filter((d) => d.description !== "shipping cancellation");
    assert.deepEqual(
      {
        state: order.state,
        total: order.totalWithTax,
        discount: sum(discounts, (d) => -d.amountWithTax),
        gift: paid("gift"),
        bank: paid("bank"),
      },
      { state, total: gift + bank, discount, gift, bank },
    );
    assert.deepEqual(await this.ledger(), { held: 0, discount, gift });
    assert.deepEqual(
      order.payments.filter((p) => p.metadata.code),
      [],
      "gift card codes are erased",
    );

    if (discount + gift > 0) {
      const known = await this.shop.dev.coffer.reservations.getOrder({ orderId: order.code });
      assert.equal(known.order?.verdict, OrderVerdict.SHIP);
      assert.equal(sum(known.payments, (payment) => Number(payment.standingMinor)), bank);
      assert.equal(known.order?.owedMinor, 0n);
    }
  }

  async recorded() {
    const { code } = await this.view();
    return this.shop.dev.coffer.reservations.getOrder({ orderId: code });
  }

  /** Asserts what Coffer says the shopper is owed, and its verdict. */
  async expectOwed(owed: number, verdict = OrderVerdict.SHIP): Promise<void> {
    const { order } = await this.recorded();
    assert.deepEqual({ owed: Number(order!.owedMinor), verdict: OrderVerdict[order!.verdict] }, { owed, verdict: OrderVerdict[verdict] });
  }

  /** Returns what Coffer holds for the order, and what budgets and gift cards have spent on it. */
  async ledger(): Promise<{ held: number; discount: number; gift: number }> {
    const { code } = await this.view();
    const known = await this.shop.dev.coffer.reservations
      .getOrder({ orderId: code })
      .catch((error) => assert.equal(error.reason, "RESERVATION_NOT_FOUND"));
    const benefits = known?.order?.benefits ?? [];
    const spent = (gift: boolean) =>
      sum(
        benefits.filter((b) => b.budget.startsWith("GIFT") === gift),
        (b) => Number(b.committedMinor - b.reversedMinor),
      );
    return { held: sum(benefits, (b) => Number(b.heldMinor)), discount: spent(false), gift: spent(true) };
  }
}

function sum<T>(items: T[], value: (item: T) => number): number {
  return items.reduce((total, item) => total + value(item), 0);
}
