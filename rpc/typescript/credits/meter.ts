/**
 * Meters streamed model calls against prepaid wallets. Copy this file and journal.ts into your service.
 *
 * Each call is held in Coffer before it starts. What it owes is appended to a plain file as it runs, and `run` settles it
 * from there. So neither an aborted request, nor an outage of Coffer, nor a crash of the process loses a charge.
 *
 * This meter does not correct a settled call: the first cost to reach Coffer stands.
 *
 * To run the tests, use `npm run test:credits` in rpc/typescript.
 */
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";

import { type ChargeInput, type Coffer, CofferError, type Reservation, type UsageInput } from "@coffer-ledger/client";

import { Journal } from "./journal.js";

const currency = "CREDIT"; // the unit of your wallets
const defaultTtl = "900s"; // longer than your longest call, unless that call sets its own
const retryMs = 30_000;
const maxRetryMs = 24 * 3_600_000;
const concurrentBills = 50;

/** The rejections of a hold for which the holds of ended calls may be to blame. */
const noRoom = ["DEBT_CAP", "INSUFFICIENT_BUDGET", "LIMIT_REACHED"];
/** The rejections of a settlement that may concern only what it takes beyond its hold. */
const tooMuch = [...noRoom, "OVER_COMMIT"];

export interface Call {
  wallet: string;
  /** The most that the call can cost, including its prompt. */
  atMost: number;
  attributes?: Record<string, string>;
  ttl?: `${number}s`;
}

/** What a call owes. */
interface Bill {
  cost: number;
  usage?: UsageInput;
  /** The cost is final, as opposed to a count. */
  final?: boolean;
  /** Coffer has rejected the cost, so the hold pays what it can, and a second charge pays the rest. */
  split?: boolean;
  /** What the hold of a split bill is known to have paid. */
  paid?: number;
}

/** Holds and settles the charges of one process. Give each process its own file, on a disk that outlives it. */
export class Meter {
  private readonly bills: Journal<Bill>;
  /** This is not in the journal, because the calls of the previous process have ended. */
  private readonly running = new Set<string>();
  /** For each bill that has failed, the time of its next try, and the pause after that try. */
  private readonly retries = new WeakMap<Bill, { due: number; pauseMs: number }>();
  private flushing: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly coffer: Coffer,
    path: string,
  ) {
    this.bills = new Journal(path);
  }

  /**
   * Holds the most that a call can cost, and runs the work with the charge's ID. Throws a `CofferError` if the work must
   * not start. However the work ends, the meter bills its cost, or releases the hold if it has none.
   */
  async charge<Result>(call: Call, work: (id: string) => Promise<Result> | Result): Promise<Result> {
    const hadEndedCalls = this.due().length > 0; // `run` may settle them between a refusal and its response

    const id = await this.hold(call).catch(async (error) => {
      const mayMakeRoom = hasReason(error, ...noRoom) && (hadEndedCalls || this.due().length > 0);
      if (!mayMakeRoom) {
        throw error;
      }

      // Of 1,100 credits, the last call still holds 620, although it cost 40. Its settlement makes room for this one.
      await this.flush();
      return this.hold(call);
    });

    try {
      return await work(id);
    } finally {
      this.running.delete(id);
    }
  }

  /** Adds to the cost of a running call. Do so before you pass its output on. */
  add(id: string, cost: number): void {
    checkCost(cost);

    const bill = this.runningBill(id);
    if (!bill.final) {
      this.bills.set(id, { cost: bill.cost + cost, usage: bill.usage });
    }
  }

  /**
   * States what a call cost in all, which replaces its count. Do so before the call's work returns: the meter then settles
   * the count, and only logs a later cost. A call without a count may state its cost at any time, from any process.
   */
  setFinalCost(id: string, cost: number, usage?: UsageInput): void {
    checkCost(cost);

    const bill = this.bills.get(id);
    if (!bill?.split) {
      this.bills.set(id, { cost, usage: usage ?? bill?.usage, final: true });
    } else if (cost !== bill.cost) {
      console.warn(`charge ${id} is billed ${bill.cost}, and is not corrected to ${cost}`);
    }
  }

  /**
   * Keeps a running call's hold until its final cost or the end of its `ttl`, beyond its work and any restart. Call this
   * once the provider has accepted a task that ends by webhook. Only `setFinalCost` bills that task.
   */
  keepHold(id: string): void {
    const bill = this.runningBill(id);
    if (bill.final) {
      return; // the webhook has already come
    }
    if (bill.cost > 0) {
      throw new Error(`charge ${id} has a count`);
    }
    this.bills.delete(id);
  }

  /** Settles charges until the signal aborts. Keep it running for the life of the process. */
  async run(signal?: AbortSignal): Promise<void> {
    while (!signal?.aborted) {
      await this.flush().catch((error) => console.error("cannot update the unsettled charges:", error));
      await sleep(100);
    }
  }

  /** Tries once to settle each charge that is due. */
  flush(): Promise<void> {
    // One flush at a time, so that an earlier cost cannot overtake the one that has replaced it.
    const flush = this.flushing.then(() => this.sendDue());
    this.flushing = flush.catch(() => {});
    return flush;
  }

  /** Returns what the calls that have ended still owe, by charge ID. A cost is listed in full until the meter has read its call. */
  unsettled(): Map<string, number> {
    const owing = this.ended().filter(([, bill]) => bill.cost > 0);
    return new Map(owing.map(([id, bill]) => [id, bill.cost - (bill.paid ?? 0)]));
  }

  /** Stops billing an unsettled call. If it has a case, close that too. */
  writeOff(id: string): void {
    this.bills.delete(id);
  }

  /** Closes the file. Call this after `run` has returned. The next process settles what is left. */
  close(): void {
    this.bills.close();
  }

  private async hold({ wallet, atMost, attributes, ttl = defaultTtl }: Call): Promise<string> {
    // The ID is never the caller's: repeating one would replay its hold, and the second call would be free.
    const id = randomUUID();

    // An erasure removes a call's attributes, but not its usage.
    this.bills.set(id, { cost: 0, usage: modelOf(attributes) });
    this.running.add(id);

    try {
      await this.coffer.wallets.hold({ jobId: id, wallet, amountMinor: atMost, currency, ttl, attributes });
      return id;
    } catch (error) {
      this.running.delete(id);

      // Releases are never throttled, so 1,000 refused holds must not become 1,000 releases of nothing.
      const nothingHeld = error instanceof CofferError && !error.unknown;
      if (nothingHeld) {
        this.bills.delete(id);
      }
      throw error;
    }
  }

  private runningBill(id: string): Bill {
    const bill = this.bills.get(id);
    if (!bill || !this.running.has(id)) {
      throw new Error(`charge ${id} is not running`);
    }
    return bill;
  }

  private ended(): [string, Bill][] {
    return this.bills.entries().filter(([id]) => !this.running.has(id));
  }

  private due(): [string, Bill][] {
    return this.ended().filter(([, bill]) => (this.retries.get(bill)?.due ?? 0) <= Date.now());
  }

  private async sendDue(): Promise<void> {
    const ids = this.due().map(([id]) => id);

    while (ids.length > 0) {
      await Promise.all(ids.splice(0, concurrentBills).map((id) => this.send(id)));
    }
  }

  private async send(id: string): Promise<void> {
    const bill = this.bills.get(id);
    if (!bill) {
      return;
    }

    let isPaid: boolean;
    try {
      isPaid = await this.pay(id, bill);
    } catch (error) {
      console.warn(`charge ${id} of ${bill.cost} failed: ${error}`);
      this.postpone(bill, error);
      return;
    }

    // A final cost may have replaced the bill meanwhile, and is still to be sent.
    if (this.bills.get(id) !== bill) {
      return;
    }

    if (isPaid) {
      this.bills.delete(id);
    } else {
      this.bills.set(id, { ...bill, split: true });
      await this.send(id);
    }
  }

  private postpone(bill: Bill, error: unknown): void {
    const pauseMs = this.retries.get(bill)?.pauseMs ?? retryMs;

    // Coffer stores each rejected charge, so an empty wallet is tried less and less often.
    const growth = isRejection(error) ? 2 : 1;
    this.retries.set(bill, { due: Date.now() + pauseMs, pauseMs: Math.min(pauseMs * growth, maxRetryMs) });
  }

  /** Sends a bill to Coffer. Returns false if it must be split. */
  private async pay(id: string, bill: Bill): Promise<boolean> {
    if (bill.split) {
      await this.payInTwo(id, bill);
      return true;
    }

    // Settling at 0 would be final. After a release, a late success can still be billed.
    if (bill.cost === 0 && !bill.final) {
      await this.release(id);
      return true;
    }

    try {
      await this.settle(id, bill.cost, bill.usage);
      return true;
    } catch (error) {
      if (!isRejection(error)) {
        throw error;
      }

      const call = await this.read(id);
      if (hasReason(error, "IDEMPOTENCY_CONFLICT") || call.committedMinor > 0) {
        console.warn(`charge ${id} is settled for ${call.committedMinor}, and is not corrected to ${bill.cost}`);
        return true;
      }

      if (hasReason(error, ...tooMuch) && bill.cost > call.amountMinor) {
        return false;
      }
      throw error;
    }
  }

  /** A cost of 130 does not fit, so the 100 that were held pay now. The other 30 are delivered work, which only the debt cap stops. */
  private async payInTwo(id: string, bill: Bill): Promise<void> {
    const call = await this.read(id);

    // An earlier try, or the repair of a case, may have settled the call.
    if (call.committedMinor === 0n) {
      await this.settle(id, Number(call.amountMinor), bill.usage);
    }

    bill.paid = Number(call.committedMinor || call.amountMinor);
    if (bill.paid < bill.cost) {
      await this.payRest(call, bill.cost - bill.paid, modelOf(bill.usage));
    }
  }

  /** Bills the rest of a cost once. A merge or an erasure changes the request, so an ID that Coffer has seen is not sent again. */
  private async payRest(call: Reservation, amountMinor: number, model?: UsageInput, number = 1): Promise<void> {
    const jobId = `${call.orderId}-final-${number}`;
    const earlier = await this.read(jobId).catch((error) => (hasReason(error, "RESERVATION_NOT_FOUND") ? undefined : Promise.reject(error)));

    if (!earlier) {
      // With the call's attributes and model, the rest counts against the same limits and in the same total.
      const rest = { jobId, wallet: await this.current(call.budget), amountMinor, currency, attributes: call.attributes, delivered: true };
      return sendWithUsage(model, (usage) => this.chargeWithPlaceholders({ ...rest, usage }));
    }
    if (earlier.committedMinor > 0) {
      return;
    }

    const hasCase = earlier.receipts.some(({ rejection }) => rejection === "DEBT_CAP");
    if (hasCase) {
      await this.coffer.wallets.reclaim({ jobId });
    } else {
      await this.payRest(call, amountMinor, model, number + 1);
    }
  }

  /** Sends a charge, with a placeholder for each attribute that a limit needs and the call lacks, as after an erasure. */
  private async chargeWithPlaceholders(charge: ChargeInput): Promise<void> {
    try {
      await this.coffer.wallets.charge(charge);
    } catch (error) {
      const name = isRejection(error) && /^attributes\.(.+)/.exec(error.detail.field)?.[1];
      if (!name || charge.attributes?.[name]) {
        throw error;
      }
      await this.chargeWithPlaceholders({ ...charge, attributes: { ...charge.attributes, [name]: "unknown" } });
    }
  }

  /** Returns the wallet that has this wallet's credits after all merges. */
  private async current(wallet: string): Promise<string> {
    const { mergedInto } = (await this.coffer.wallets.getWallet({ wallet })).wallet;
    return mergedInto ? this.current(mergedInto) : wallet;
  }

  private settle(jobId: string, amountMinor: number, usage?: UsageInput): Promise<void> {
    return sendWithUsage(usage, (usage) => this.coffer.wallets.settle({ jobId, amountMinor, usage }));
  }

  private async release(jobId: string): Promise<void> {
    try {
      await this.coffer.wallets.releaseHold({ jobId });
    } catch (error) {
      // After a rejection, the hold has ended already, or it will expire.
      if (!isRejection(error)) {
        throw error;
      }
    }
  }

  /** Returns a hold or a charge. Unlike `getJob`, this includes its attributes. */
  private async read(id: string): Promise<Reservation> {
    const { attempts } = await this.coffer.reservations.getReservation({ orderId: id, benefitKey: "$job" }, { timeoutMs: 5_000 });
    return attempts.at(-1)!;
  }
}

/** Sends a bill with its usage, or without it if the usage is invalid. */
async function sendWithUsage(usage: UsageInput | undefined, send: (usage?: UsageInput) => Promise<unknown>): Promise<void> {
  try {
    await send(usage);
  } catch (error) {
    const isInvalid = isRejection(error) && (error.reason === "INVALID_ARGUMENT" || error.attempts === 0);
    if (!usage || !isInvalid) {
      throw error;
    }

    console.warn(`billing without usage: ${error}`);
    await send();
  }
}

function modelOf(source?: { model?: string }): UsageInput | undefined {
  return source?.model ? { model: source.model } : undefined;
}

function isRejection(error: unknown): error is CofferError {
  return error instanceof CofferError && !error.unanswered;
}

function hasReason(error: unknown, ...reasons: string[]): boolean {
  return isRejection(error) && reasons.includes(error.reason);
}

function checkCost(cost: number): void {
  if (!Number.isSafeInteger(cost) || cost < 0) {
    throw new RangeError(`cost is ${cost} (allowed: an integer from 0, in minor units)`);
  }
}
