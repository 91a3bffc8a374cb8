/** A team's wallet, with the payment provider and the gateway that the tests drive. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { mock } from "node:test";

import { Billing, CaseState, Coffer, type Journal, Meter, type ProviderPayment as Payment, type TopUpProvider, type UsageInput, type WalletPolicyInput } from "@coffer-ledger/client";

import type { Dev } from "../dev.js";

const folder = mkdtempSync(join(tmpdir(), "coffer-meter-"));
process.once("exit", () => rmSync(folder, { recursive: true }));

export const month = 35 * 86_400;

/** A meter whose timer runs only in `tick`. */
class SteppedMeter extends (Meter as new (...options: ConstructorParameters<typeof Meter>) => object) {
  wake(): void {}
}

export function newMeter(coffer: Coffer, journal?: string | Journal): Meter {
  return new SteppedMeter(coffer, { unit: "CREDIT", journal }) as unknown as Meter;
}

/** Runs a meter's timer once, at a later time. */
export async function tick(meter: Meter, seconds: number): Promise<void> {
  const realNow = performance.now.bind(performance);
  const clock = mock.method(performance, "now", () => realNow() + seconds * 1000);
  await (meter as unknown as { tick(): Promise<void> }).tick().finally(() => clock.mock.restore());
}

/** Ends a meter as the death of its process would. A request that is under way may still arrive. */
export function kill(meter: Meter): void {
  Object.assign(meter, { closing: Promise.resolve() });
  Object.assign((meter as unknown as { bills: object }).bills, { journal: undefined, bills: new Map() });
}

export class Team implements TopUpProvider {
  readonly wallet = randomUUID();
  readonly path = join(folder, this.wallet);
  readonly payments: Payment[] = [];
  readonly topUps = new Map<string, Payment>();
  /** Its calls bypass the link of `coffer`. */
  readonly operator: Coffer;
  readonly billing: Billing;
  meter: Meter;

  /** The client of the meter and the billing. */
  readonly coffer: Coffer;

  private constructor(dev: Dev, baseUrl: string) {
    this.operator = new Coffer({ baseUrl: dev.baseUrl, token: dev.operatorToken, deadlineMs: 120_000 });
    this.coffer = new Coffer({ baseUrl, token: dev.operatorToken, maxAttempts: 1, attemptTimeoutMs: 60_000, deadlineMs: 60_000 });
    this.billing = new Billing(this.coffer, this, { unit: "CREDIT" });
    this.meter = newMeter(this.coffer, this.path);
  }

  static async create(dev: Dev, policy: WalletPolicyInput = {}, baseUrl = dev.baseUrl): Promise<Team> {
    const team = new Team(dev, baseUrl);
    await team.operator.wallets.createWallet({ wallet: team.wallet, currency: "CREDIT", policy });
    return team;
  }

  /** Records a payment of 24.00, including 4.00 of tax, for 1,000 credits. */
  pay(fields: Partial<Payment> = {}): Payment {
    const payment = { id: randomUUID(), wallet: this.wallet, credits: 1000, price: 2400, tax: 400, currency: "usd", paid: true, reversals: [], ...fields };
    this.payments.push(payment);
    return payment;
  }

  /** Records a payment, and handles its webhook. */
  async buy(fields: Partial<Payment> = {}): Promise<Payment> {
    const payment = this.pay(fields);
    await this.billing.sync(payment.id);
    return payment;
  }

  async spend(amountMinor: number): Promise<void> {
    await this.operator.wallets.charge({ jobId: randomUUID(), wallet: this.wallet, amountMinor, currency: "CREDIT" });
  }

  /** Runs a call with a count, tries to settle it, and returns its ID. */
  async use(cost: number, atMost = 100): Promise<string> {
    return this.meter.charge({ wallet: this.wallet, atMost }, (id) => {
      this.meter.add(id, cost);
      return id;
    });
  }

  async state(id: string, cost: number, usage?: UsageInput): Promise<void> {
    this.meter.setFinalCost(id, cost, usage);
    await this.meter.flush();
  }

  async transfer(into: Team, amountMinor: bigint): Promise<void> {
    await this.operator.credits.transferCredits({ wallet: this.wallet, into: into.wallet, amountMinor, currency: "CREDIT", idempotencyKey: randomUUID() });
  }

  /** Replaces the meter as after the death of its process, without a last flush. */
  restart(): void {
    kill(this.meter);
    this.meter = newMeter(this.coffer, this.path);
  }

  async balance(): Promise<number> {
    return (await this.operator.wallets.getWallet({ wallet: this.wallet })).wallet.balanceMinor;
  }

  async rows() {
    return (await this.operator.wallets.statement({ wallet: this.wallet, byJob: true, pageSize: 1000 })).rows;
  }

  async amounts(): Promise<number[]> {
    return (await this.rows()).map((row) => row.amountMinor);
  }

  async cases() {
    return (await this.operator.cases.listCases({ state: CaseState.OPEN, budget: this.wallet, kind: "UNPAID_WORK" })).cases;
  }

  async payment(id: string): Promise<Payment> {
    return this.payments.find((payment) => payment.id === id) ?? assert.fail(`no payment ${id}`);
  }

  async lastTopUp(): Promise<Payment | undefined> {
    return [...this.topUps.values()].at(-1);
  }

  async topUpsToday(): Promise<number> {
    return this.topUps.size;
  }

  async hasReversal(): Promise<boolean> {
    return this.payments.some((payment) => payment.reversals.length > 0);
  }

  async buyTopUp(_: string, key: string): Promise<Payment> {
    const payment = this.topUps.get(key) ?? this.pay({ credits: 500 });
    this.topUps.set(key, payment);
    return payment;
  }
}

export function reverse(payment: Payment, amount: number, refund = false): void {
  payment.reversals.push({ id: `r-${payment.reversals.length}`, amount, refund });
}
