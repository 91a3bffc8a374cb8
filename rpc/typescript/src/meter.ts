/**
 * Meters calls against prepaid wallets.
 *
 * Each call is held in Coffer before it starts, states its count every 10 seconds, and is billed when it ends. If the process
 * dies, Coffer bills the last count that it has. With a journal, the next process bills the rest.
 */
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";

import { type Bill, Bills, checkAmount, followedBy } from "./bills.js";
import type { Coffer } from "./client.js";
import { CofferError, isRejected } from "./error.js";
import { FileJournal, type Journal } from "./journal.js";
import { type Failure, inBatches, isOutage, Outbox } from "./outbox.js";
import { Hold } from "./totals.js";
import { modelOf, updated } from "./usage.js";
import type { UsageInput } from "./wallets.js";

const defaultTtl = "900s";
const tickMs = 100;
const failedTickMs = 1_000;

/** The rejections of a hold for which the holds of ended calls may be to blame. */
const noRoom = ["DEBT_CAP", "INSUFFICIENT_BUDGET", "LIMIT_REACHED"];

export interface MeterOptions {
  /** The unit of your wallets, such as "CREDIT" or "USD/6". */
  unit: string;
  /** The path of this process's own file, on a disk that outlives the process, or another journal. Defaults to none. */
  journal?: string | Journal;
}

export interface MeteredCall {
  wallet: string;
  /** The most that the call can cost, including its prompt. */
  atMost: number;
  attributes?: Record<string, string>;
  /** How long the hold lasts without a sign of life. Defaults to 15 minutes. */
  ttl?: `${number}s`;
  /**
   * If Coffer does not answer, the call runs without a hold, as long as the wallet's unheld, unbilled calls in this process
   * fit this amount. Running calls, also this one, count their maximum. Defaults to 0.
   */
  outageAllowance?: number;
}

interface Running {
  /** Set while the call sends running totals. */
  hold?: Hold;
  isKept?: boolean;
  isFinal?: boolean;
}

/** Holds and settles the charges of one process. Its timer sends running totals and repeats unsent bills, but keeps no process alive. */
export class Meter {
  private readonly unit: string;
  private readonly hasJournal: boolean;
  private readonly bills: Bills;
  private readonly outbox: Outbox;

  // The rest is not in the journal, because the calls of the previous process have ended.
  private readonly running = new Map<string, Running>();
  /** The maximums of the unheld calls whose cost is still open. */
  private readonly maximums = new Map<string, number>();

  private timer?: Promise<void>;
  private closing?: Promise<void>;

  constructor(
    private readonly coffer: Coffer,
    { unit, journal }: MeterOptions,
  ) {
    if (!unit || typeof unit !== "string") {
      throw new TypeError(`unit is ${unit} (allowed: the unit of your wallets, such as "CREDIT")`);
    }
    const isJournal = typeof journal === "object" && [journal?.load, journal?.save, journal?.remove].every((method) => typeof method === "function");
    if (journal !== undefined && !isJournal && !(journal && typeof journal === "string")) {
      throw new TypeError(`journal is ${journal} (allowed: undefined, a path, or an object with load, save and remove)`);
    }

    this.unit = unit;
    this.hasJournal = journal !== undefined;
    this.bills = new Bills(typeof journal === "string" ? new FileJournal(journal) : journal);
    this.outbox = new Outbox(coffer, unit, this.bills, { isRunning: (id) => this.running.has(id), forget: (id) => this.forget(id) });
    this.wake();
  }

  /**
   * Holds the most that a call can cost, and runs the work with the charge's ID. Throws a `CofferError` if the work must not start.
   *
   * However the work ends, the meter bills the final cost, or else the count. Without either, it releases the hold. The
   * result waits for that unless Coffer is down. A bill that fails throws nothing, and is repeated.
   */
  async charge<Result>(call: MeteredCall, work: (id: string) => Promise<Result> | Result): Promise<Result> {
    checkAmount("atMost", call.atMost, 1);
    checkAmount("outageAllowance", call.outageAllowance ?? 0);
    await this.bills.load();

    const id = await this.holdMakingRoom(call).catch((error) => {
      if (!isOutage(error) || !this.fitsAllowance(call)) {
        throw error;
      }

      // The unanswered hold may have arrived, and would refuse a charge under its ID.
      return this.open(call, { isHeld: false });
    });

    try {
      return await work(id);
    } finally {
      this.end(id);
      if (!this.outbox.inOutage && !this.closing) {
        await this.outbox.send(id);
      }
    }
  }

  /** Adds to the count of a running call. Do so before you pass its output on. */
  add(id: string, cost: number): void {
    checkAmount("cost", cost);

    const bill = this.countOf(id);
    if (bill) {
      this.bills.set(id, { ...bill, cost: bill.cost + cost });
    }
  }

  /** Replaces the count of a running call, and its tokens. Use it for a provider that reports usage during a stream. */
  setCount(id: string, cost: number, usage?: UsageInput): void {
    checkAmount("cost", cost);

    const bill = this.countOf(id);
    if (bill) {
      this.bills.set(id, { ...bill, cost, usage: updated(bill.usage, usage ?? {}) });
    }
  }

  /**
   * States what a call has cost in all, with its model and tokens. Any process may do so, at any time and repeatedly.
   *
   * This ends the count, and Coffer bills or refunds the difference. The latest cost stands, but 0 yields to any other.
   * The meter starts sending at once. Await `flush` before you answer a webhook.
   */
  setFinalCost(id: string, cost: number, usage?: UsageInput): void {
    checkAmount("cost", cost);
    if (!id || typeof id !== "string") {
      throw new TypeError(`id is ${id} (allowed: an ID that charge has passed to its work)`);
    }
    this.checkOpen();

    const call = this.running.get(id);
    if (call) {
      call.isFinal = true;
    } else {
      this.maximums.delete(id);
    }

    const bill = this.bills.get(id) ?? { cost: 0 };
    this.outbox.reset(id);
    try {
      this.bills.set(id, followedBy(bill, { cost, usage: usage ? updated(bill.usage, usage) : bill.usage, final: true }));
    } finally {
      this.wake();
      if (this.bills.isLoaded) {
        void this.outbox.send(id);
      }
    }
  }

  /**
   * Keeps a running call's hold until its final cost or the end of its `ttl`, beyond its work and any restart. Call this
   * once the provider has accepted a task that ends by webhook. Only `setFinalCost` bills that task.
   */
  keepHold(id: string): void {
    const bill = this.countOf(id);
    if (!bill) {
      return; // the webhook has already come
    }
    if (bill.cost > 0) {
      throw new Error(`charge ${id} has a count`);
    }

    // An unheld task keeps its bill of 0, which tells Coffer the wallet that its final cost is for.
    this.running.set(id, { isKept: true });
    if (!bill.unheld) {
      this.bills.delete(id);
    }
  }

  /** Keeps the process alive until the meter is closed, or the signal aborts. The meter works without this call. */
  async run(signal?: AbortSignal): Promise<void> {
    while (!this.closing && !signal?.aborted) {
      await sleep(tickMs);
    }
  }

  /**
   * Tries to send every bill now, and stops early in an outage. Without a journal, it throws the error of a bill that stays
   * unsent, but a rejection only once. With a journal, it waits for the journal, and throws only if that fails.
   */
  async flush(): Promise<void> {
    this.checkOpen();

    const failure = await this.sendAll();
    if (failure && !this.hasJournal) {
      throw failure;
    }
  }

  private async sendAll(): Promise<Failure> {
    if (!this.bills.isLoaded) {
      await this.bills.load();
    }
    const failure = await this.outbox.sendAll();

    this.bills.retry();
    await this.bills.saved();
    return failure;
  }

  /** Returns the ended and final costs that Coffer has yet to take, by charge ID. */
  unsettled(): Map<string, number> {
    const owing = this.outbox.unsent().filter(([, bill]) => bill.cost > 0 || bill.final);
    return new Map(owing.map(([id, bill]) => [id, bill.cost]));
  }

  /** Ends all calls, and tries each bill once more. It logs the bills that are left. */
  close(): Promise<void> {
    this.closing ??= this.shut();
    return this.closing;
  }

  private async shut(): Promise<void> {
    this.running.clear();
    try {
      await this.sendAll();
    } finally {
      const left = this.unsettled();
      if (left.size > 0) {
        const fate = this.hasJournal ? "stay in its journal" : `are lost: ${JSON.stringify(Object.fromEntries(left))}`;
        console.warn(`the meter closes with ${left.size} unsettled calls, which ${fate}`);
      }
    }
  }

  /** Starts the timer unless it runs. It ends once the meter is idle. */
  private wake(): void {
    this.timer ??= this.tickUntilIdle();
  }

  private async tickUntilIdle(): Promise<void> {
    await sleep(tickMs, undefined, { ref: false });
    while (!this.closing && !this.bills.isEmpty) {
      let pauseMs = tickMs;
      try {
        await this.tick();
      } catch (error) {
        console.error("the meter cannot use its journal:", error);
        pauseMs = failedTickMs;
      }
      await sleep(pauseMs, undefined, { ref: false });
    }
    this.timer = undefined;
  }

  private async tick(): Promise<void> {
    await this.bills.load();

    const now = performance.now();
    const counts = [...this.running].flatMap(([id, { hold }]) => (hold && hold.due <= now ? [{ id, due: hold.due }] : []));
    await inBatches(counts.sort((a, b) => a.due - b.due).map(({ id }) => id), (id) => this.report(id));
    await this.outbox.sendEach(this.outbox.due(now));

    // A slow journal must not delay the running totals, so the timer does not wait for its writes.
    try {
      this.bills.check();
    } finally {
      this.bills.retry();
    }
  }

  /** Sends the running total of a call that still counts. */
  private async report(id: string): Promise<Failure> {
    const [call, count] = [this.running.get(id), this.bills.get(id)];
    if (!call?.hold || !count || call.isFinal) {
      return undefined;
    }

    return this.outbox.watch(call.hold.report(this.coffer, count)).catch((error) => {
      console.warn(`the running total of charge ${id} failed: ${error}`);
      return error;
    });
  }

  private async holdMakingRoom(call: MeteredCall): Promise<string> {
    const { finished } = this.outbox;
    try {
      return await this.hold(call);
    } catch (error) {
      // A bill may have made room between the refusal and its response.
      const mayHaveRoom = isRejected(error, ...noRoom) && (this.outbox.finished > finished || this.outbox.unrejected().length > 0);
      if (!mayHaveRoom) {
        throw error;
      }
    }

    // After an outage, the last call still holds 620 of 1,100 credits, although it cost 40. Its bill makes room for this one.
    await this.outbox.sendEach(this.outbox.unrejected());
    return this.hold(call);
  }

  private async hold(call: MeteredCall): Promise<string> {
    const { wallet, atMost, attributes, ttl = defaultTtl } = call;
    const id = await this.open(call, { isHeld: true });

    const start = performance.now();
    try {
      await this.outbox.watch(this.coffer.wallets.hold({ jobId: id, wallet, amountMinor: atMost, currency: this.unit, ttl, attributes }));
    } catch (error) {
      this.end(id);

      // Releases are never throttled, so 1,000 refused holds must not become 1,000 releases of nothing.
      const nothingHeld = error instanceof CofferError && !error.unknown;
      if (nothingHeld) {
        this.forget(id);
      }
      throw error;
    }

    this.checkOpen();
    this.running.set(id, { hold: new Hold(id, Number.parseFloat(ttl) * 1000, start) });
    return id;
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
    this.running.set(id, {});
    this.wake();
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
    const call = this.running.get(id);
    const costIsOpen = call?.isKept && !call.isFinal;
    if (!costIsOpen) {
      this.maximums.delete(id);
    }
    this.running.delete(id);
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

  /** Returns the count of a running call, or undefined if a final cost has ended it. */
  private countOf(id: string): Bill | undefined {
    this.checkOpen();

    const call = this.running.get(id);
    if (!call || call.isKept) {
      throw new Error(`charge ${id} is not running`);
    }
    return call.isFinal ? undefined : this.bills.get(id);
  }
}
