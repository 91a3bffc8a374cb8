/**
 * Meters calls against prepaid wallets.
 *
 * Each call is held in Coffer before it starts. What it owes is written to a journal as it runs, and `run` settles it
 * from there. So neither an aborted request, nor an outage of Coffer, nor a crash of the process loses a charge.
 */
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";

import { type Bill, Bills } from "./bills.js";
import type { Coffer } from "./client.js";
import { CofferError, isRejected } from "./error.js";
import { FileJournal, type Journal } from "./journal.js";
import { Payer } from "./payer.js";
import { modelOf, sendable } from "./usage.js";
import type { UsageInput } from "./wallets.js";

const defaultTtl = "900s";
const flushMs = 100;
const failedFlushMs = 1_000;
const retryMs = 30_000;
const maxRetryMs = 24 * 3_600_000;
const concurrentBills = 50;

/** The rejections of a hold for which the holds of ended calls may be to blame. */
const noRoom = ["DEBT_CAP", "INSUFFICIENT_BUDGET", "LIMIT_REACHED"];

export interface MeterOptions {
  /** The unit of your wallets, such as "CREDIT" or "USD/6". */
  unit: string;
  /** The path of this process's own file, on a disk that outlives the process, or another journal. */
  journal: string | Journal;
}

export interface MeteredCall {
  wallet: string;
  /** The most that the call can cost, including its prompt. */
  atMost: number;
  attributes?: Record<string, string>;
  /** How long the hold lasts, which must be longer than the call. Defaults to 15 minutes. */
  ttl?: `${number}s`;
  /**
   * If Coffer does not answer, the call runs without a hold, as long as the wallet's unheld, unbilled calls in this process
   * fit this amount. Running calls, also this one, count their maximum. Defaults to 0.
   */
  outageAllowance?: number;
}

/** Holds and settles the charges of one process. Keep `run` running, and await `close` before the process ends. */
export class Meter {
  private readonly unit: string;
  private readonly payer: Payer;
  private readonly bills: Bills;
  private readonly file?: FileJournal;

  // The rest is not in the journal, because the calls of the previous process have ended.
  private readonly running = new Set<string>();
  /** The running calls that end by webhook. */
  private readonly kept = new Set<string>();
  /** The maximums of the unheld calls whose cost is still open. */
  private readonly maximums = new Map<string, number>();
  /** For each bill that has failed, the time of its next try, and the pause after that try. */
  private retries = new WeakMap<Bill, { due: number; pauseMs: number }>();
  /** The number of bills that Coffer has taken. */
  private finished = 0;

  private flushing: Promise<unknown> = Promise.resolve();
  private closing?: Promise<void>;

  constructor(
    private readonly coffer: Coffer,
    { unit, journal }: MeterOptions,
  ) {
    if (!unit || typeof unit !== "string") {
      throw new TypeError(`unit is ${unit} (allowed: the unit of your wallets, such as "CREDIT")`);
    }
    const isJournal = typeof journal === "object" && [journal?.load, journal?.save, journal?.remove].every((method) => typeof method === "function");
    if (!journal || (typeof journal !== "string" && !isJournal)) {
      throw new TypeError(`journal is ${journal} (allowed: a path, new MemoryJournal(), or an object with load, save and remove)`);
    }

    this.unit = unit;
    this.payer = new Payer(coffer, unit);
    this.file = typeof journal === "string" ? new FileJournal(journal) : undefined;
    this.bills = new Bills(this.file ?? (journal as Journal));
  }

  /**
   * Holds the most that a call can cost, and runs the work with the charge's ID. Throws a `CofferError` if the work must
   * not start. However the work ends, the meter bills the final cost, or else the count. Without either, it releases the hold.
   */
  async charge<Result>(call: MeteredCall, work: (id: string) => Promise<Result> | Result): Promise<Result> {
    checkAmount("atMost", call.atMost, 1);
    checkAmount("outageAllowance", call.outageAllowance ?? 0);
    await this.bills.load();

    const id = await this.holdMakingRoom(call).catch((error) => {
      // An overloaded server has answered, and work without a hold would defeat its refusal.
      const isOutage = error instanceof CofferError && error.unanswered && error.reason !== "OVERLOADED";
      if (!isOutage || !this.fitsAllowance(call)) {
        throw error;
      }

      // The unanswered hold may have arrived, and would refuse a charge under its ID.
      return this.open(call, { isHeld: false });
    });

    try {
      return await work(id);
    } finally {
      this.end(id);
    }
  }

  /** Adds to the count of a running call. Do so before you pass its output on. */
  add(id: string, cost: number): void {
    checkAmount("cost", cost);

    const bill = this.counting(id);
    if (!bill.final) {
      this.bills.set(id, { ...bill, cost: bill.cost + cost });
    }
  }

  /** Replaces the count of a running call, and its tokens. Use it for a provider that reports usage during a stream. */
  setCount(id: string, cost: number, usage?: UsageInput): void {
    checkAmount("cost", cost);

    const bill = this.counting(id);
    if (!bill.final) {
      this.bills.set(id, { ...bill, cost, usage: updated(bill.usage, usage ?? {}) });
    }
  }

  /**
   * States what a call has cost in all, which ends its count. Any process may do so, at any time and repeatedly.
   *
   * If the call is settled, the meter charges or refunds the difference. It does so once, and only logs a later cost.
   * `usage` has the call's model and tokens. The first tokens to reach Coffer stand.
   */
  setFinalCost(id: string, cost: number, usage?: UsageInput): void {
    checkAmount("cost", cost);
    if (!id || typeof id !== "string") {
      throw new TypeError(`id is ${id} (allowed: an ID that charge has passed to its work)`);
    }
    this.checkOpen();

    if (!this.running.has(id)) {
      this.maximums.delete(id);
    }
    const bill = this.bills.get(id);
    this.bills.set(id, { cost, usage: usage ? updated(bill?.usage, usage) : bill?.usage, final: true, unheld: bill?.unheld });
  }

  /**
   * Keeps a running call's hold until its final cost or the end of its `ttl`, beyond its work and any restart. Call this
   * once the provider has accepted a task that ends by webhook. Only `setFinalCost` bills that task.
   */
  keepHold(id: string): void {
    const bill = this.counting(id);
    if (bill.final) {
      return; // the webhook has already come
    }
    if (bill.cost > 0) {
      throw new Error(`charge ${id} has a count`);
    }

    // An unheld task keeps its bill of 0, which tells Coffer the wallet that its final cost corrects.
    this.kept.add(id);
    if (!bill.unheld) {
      this.bills.delete(id);
    }
  }

  /** Settles charges until the meter is closed, or the signal aborts. */
  async run(signal?: AbortSignal): Promise<void> {
    while (!this.closing && !signal?.aborted) {
      try {
        await this.flush();
        await sleep(flushMs);
      } catch (error) {
        console.error("the meter cannot flush:", error);
        await sleep(failedFlushMs);
      }
    }
  }

  /** Tries once to send each bill that is due, and stops early in an outage. Waits for the journal, and throws only if that fails. */
  async flush(): Promise<void> {
    this.checkOpen();
    await this.flushInTurn();
  }

  private flushInTurn(): Promise<void> {
    // One flush at a time, so that an earlier cost cannot overtake the one that has replaced it.
    const flush = this.flushing.then(() => this.sendDue());
    this.flushing = flush.catch(() => {});
    return flush;
  }

  /** Returns the cost of each call that has ended and that Coffer has yet to take, by charge ID. */
  unsettled(): Map<string, number> {
    const owing = this.ended().filter(([, bill]) => bill.cost > 0 || bill.final);
    return new Map(owing.map(([id, bill]) => [id, bill.cost]));
  }

  /** Ends `run` and all calls, and tries each bill once more. The next process settles what is left in the journal. */
  close(): Promise<void> {
    this.closing ??= this.shut();
    return this.closing;
  }

  private async shut(): Promise<void> {
    this.running.clear();
    await this.flushing;
    this.retries = new WeakMap();

    try {
      await this.flushInTurn();
    } finally {
      this.file?.close();

      const left = this.unsettled().size;
      if (left > 0) {
        console.warn(`the meter closes with ${left} unsettled calls, which stay in its journal`);
      }
    }
  }

  private async holdMakingRoom(call: MeteredCall): Promise<string> {
    const { finished } = this;
    try {
      return await this.hold(call);
    } catch (error) {
      // A flush may have made room between the refusal and its response.
      const mayHaveRoom = isRejected(error, ...noRoom) && (this.finished > finished || this.due().length > 0);
      if (!mayHaveRoom) {
        throw error;
      }
    }

    // Of 1,100 credits, the last call still holds 620, although it cost 40. Its settlement makes room for this one.
    await this.flush();
    return this.hold(call);
  }

  private async hold(call: MeteredCall): Promise<string> {
    const { wallet, atMost, attributes, ttl = defaultTtl } = call;
    const id = await this.open(call, { isHeld: true });

    try {
      await this.coffer.wallets.hold({ jobId: id, wallet, amountMinor: atMost, currency: this.unit, ttl, attributes });
      return id;
    } catch (error) {
      this.end(id);

      // Releases are never throttled, so 1,000 refused holds must not become 1,000 releases of nothing.
      const nothingHeld = error instanceof CofferError && !error.unknown;
      if (nothingHeld) {
        this.forget(id);
      }
      throw error;
    }
  }

  /** The allowance is 500. One call has cost 40, and another runs with a maximum of 300. So this one may cost up to 160. */
  private fitsAllowance({ wallet, atMost, outageAllowance = 0 }: MeteredCall): boolean {
    const owed = this.bills.unheldOf(wallet).reduce((sum, [id, bill]) => sum + Math.max(bill.cost, this.maximums.get(id) ?? 0), 0);
    return owed + atMost <= outageAllowance;
  }

  /** Starts a call, and returns its ID once the journal has it. */
  private async open({ wallet, atMost, attributes = {} }: MeteredCall, { isHeld }: { isHeld: boolean }): Promise<string> {
    this.checkOpen();

    // The ID is never the caller's: repeating one would replay its hold, and the second call would be free.
    const id = randomUUID();
    this.running.add(id);
    if (!isHeld) {
      this.maximums.set(id, atMost);
    }

    try {
      // An erasure removes a call's attributes, but not its usage.
      this.bills.set(id, { cost: 0, usage: modelOf(attributes), unheld: isHeld ? undefined : { wallet, attributes: { ...attributes } } });
      await this.bills.saved(id);
      return id;
    } catch (error) {
      this.end(id);
      this.forget(id);
      throw error;
    }
  }

  private end(id: string): void {
    const costIsOpen = this.kept.has(id) && !this.bills.get(id)?.final;
    if (!costIsOpen) {
      this.maximums.delete(id);
    }

    this.running.delete(id);
    this.kept.delete(id);
  }

  private forget(id: string): void {
    this.maximums.delete(id);
    try {
      this.bills.delete(id);
    } catch {
      // The next flush writes the journal again, and reports its error.
    }
  }

  private checkOpen(): void {
    if (this.closing) {
      throw new Error("the meter is closed");
    }
  }

  private counting(id: string): Bill {
    this.checkOpen();

    const bill = this.bills.get(id);
    if (!bill || !this.running.has(id) || this.kept.has(id)) {
      throw new Error(`charge ${id} is not running`);
    }
    return bill;
  }

  private ended(): [string, Bill][] {
    return this.bills.entries().filter(([id]) => !this.running.has(id));
  }

  /** Returns the IDs of the bills to send: first the new ones, and then those that have waited longest. */
  private due(): string[] {
    const now = Date.now();
    const bills = this.ended().map(([id, bill]) => ({ id, due: this.retries.get(bill)?.due ?? 0 }));
    return bills.filter(({ due }) => due <= now).sort((a, b) => a.due - b.due).map(({ id }) => id);
  }

  private async sendDue(): Promise<void> {
    await this.bills.load();

    for (const ids = this.due(); ids.length > 0; ) {
      const answered = await Promise.all(ids.splice(0, concurrentBills).map((id) => this.send(id)));
      if (!answered.includes(true)) {
        break;
      }
    }

    this.bills.retry();
    await this.bills.saved();
  }

  /** Tries once to send a bill, and returns whether Coffer has answered. */
  private async send(id: string): Promise<boolean> {
    const bill = this.bills.get(id);
    if (!bill) {
      return true;
    }

    try {
      await this.payer.pay(id, bill);
    } catch (error) {
      console.warn(`charge ${id} of ${bill.cost} failed: ${error}`);

      // Coffer stores each rejection, so a rejected bill is tried less and less often.
      const pauseMs = this.retries.get(bill)?.pauseMs ?? retryMs;
      const nextPauseMs = isRejected(error) ? Math.min(2 * pauseMs, maxRetryMs) : pauseMs;
      this.retries.set(bill, { due: Date.now() + pauseMs, pauseMs: nextPauseMs });
      return isRejected(error);
    }

    // A final cost may have replaced the bill meanwhile, and is still to be sent.
    this.finished++;
    if (this.bills.get(id) === bill) {
      this.forget(id);
    }
    return true;
  }
}

/** Returns a newly stated usage, with the earlier model if it names none. */
function updated(earlier: UsageInput | undefined, stated: UsageInput): UsageInput {
  return { ...modelOf(earlier), ...sendable(stated) };
}

function checkAmount(name: string, amount: number, least = 0): void {
  if (!Number.isSafeInteger(amount) || amount < least) {
    throw new RangeError(`${name} is ${amount} (allowed: an integer from ${least}, in minor units)`);
  }
}
