/** Sends the bills of a meter, and decides when one that has failed is sent again. */
import { type Bill, type Bills, firstOf, without } from "./bills.js";
import type { Coffer } from "./client.js";
import { CofferError, isRejected } from "./error.js";
import { sendBill } from "./totals.js";

const firstPauseMs = 1_000;
const retryMs = 30_000;
/** Coffer stores each rejection, so a rejected bill is tried less and less often. */
const maxRetryMs = 24 * 3_600_000;
const concurrentRequests = 50;

/** The error of a request, or undefined if it has succeeded. */
export type Failure = unknown;

interface Retry {
  due: number;
  pauseMs: number;
  isRejected: boolean;
  /** `flush` has thrown the rejection. */
  isThrown?: boolean;
}

export class Outbox {
  /** Coffer has not answered the last request. */
  inOutage = false;
  /** The number of bills that Coffer has taken. */
  finished = 0;

  private readonly retries = new Map<string, Retry>();
  private readonly sending = new Map<string, Promise<Failure>>();

  constructor(
    private readonly coffer: Coffer,
    private readonly unit: string,
    private readonly bills: Bills,
    private readonly calls: { isRunning(id: string): boolean; forget(id: string): void },
  ) {}

  /** Returns the ended and final costs. */
  unsent(): [string, Bill][] {
    return this.bills.entries().filter(([id]) => this.isUnsent(id));
  }

  private isUnsent(id: string): boolean {
    const bill = this.bills.get(id);
    return bill !== undefined && (bill.final || !this.calls.isRunning(id));
  }

  /** Returns the IDs of the bills that are due by a time: first the new ones, and then those that have waited longest. */
  due(until = Infinity): string[] {
    const bills = this.unsent().map(([id]) => ({ id, due: this.retries.get(id)?.due ?? 0 }));
    return bills.filter(({ due }) => due <= until).sort((a, b) => a.due - b.due).map(({ id }) => id);
  }

  /** Returns the IDs of the bills that Coffer has not rejected. */
  unrejected(): string[] {
    return this.due().filter((id) => !this.retries.get(id)?.isRejected);
  }

  /** Treats a bill as new. */
  reset(id: string): void {
    this.retries.delete(id);
  }

  /** Tries every bill, and returns the error that `flush` may throw. That is a rejection only once, or one bill would fail every webhook. */
  async sendAll(): Promise<Failure> {
    const thrown = new Set([...this.retries].filter(([, retry]) => retry.isThrown).map(([id]) => id));
    const failures = [...(await this.sendEach(this.due()))].filter(([id, failure]) => isUnanswered(failure) || !thrown.has(id));

    for (const retry of failures.flatMap(([id]) => this.retries.get(id) ?? [])) {
      retry.isThrown = retry.isRejected;
    }
    return failures[0]?.[1];
  }

  sendEach(ids: string[]): Promise<Map<string, Failure>> {
    return inBatches(ids, (id) => this.send(id));
  }

  /** Sends a bill's totals in their order, up to the first that fails. Callers share a request that is under way. */
  async send(id: string): Promise<Failure> {
    let failure: Failure;
    while (!failure && this.isUnsent(id)) {
      const request = this.sending.get(id) ?? this.sendFirst(id).finally(() => this.sending.delete(id));
      this.sending.set(id, request);
      failure = await request;
    }
    return failure;
  }

  private async sendFirst(id: string): Promise<Failure> {
    const total = firstOf(this.bills.get(id)!);
    const failure = await this.watch(sendBill(this.coffer, this.unit, id, total)).catch((error) => {
      console.warn(`charge ${id} of ${total.cost} failed: ${error}`);
      return error;
    });

    // A later cost takes the place of one that Coffer rejects.
    const rest = without(this.bills.get(id) ?? total, total);
    if (failure && (isTemporary(failure) || !rest)) {
      this.postpone(id, failure);
      return failure;
    }

    this.finished++;
    this.reset(id);
    try {
      if (rest) {
        this.bills.set(id, rest);
      } else {
        this.calls.forget(id);
      }
    } catch {
      // The next flush writes the journal again, and reports its error.
    }
    return undefined;
  }

  private postpone(id: string, failure: Failure): void {
    const last = this.retries.get(id);
    const longestMs = isTemporary(failure) ? retryMs : maxRetryMs;

    const pauseMs = Math.min(last ? 2 * last.pauseMs : firstPauseMs, longestMs);
    this.retries.set(id, { ...last, pauseMs, due: performance.now() + pauseMs, isRejected: !isUnanswered(failure) });
  }

  /** Notes whether Coffer answers a request. */
  async watch<Response>(request: Promise<Response>): Promise<Response> {
    try {
      const response = await request;
      this.inOutage = false;
      return response;
    } catch (error) {
      this.inOutage = isOutage(error);
      throw error;
    }
  }
}

/** Sends in batches, up to one that gets no answer at all. Returns the errors by charge ID. */
export async function inBatches(ids: string[], send: (id: string) => Promise<Failure>): Promise<Map<string, Failure>> {
  const failures = new Map<string, Failure>();

  for (let start = 0; start < ids.length; start += concurrentRequests) {
    const batch = ids.slice(start, start + concurrentRequests);
    const results = await Promise.all(batch.map(send));

    for (const [i, id] of batch.entries()) {
      if (results[i]) {
        failures.set(id, results[i]);
      }
    }
    if (results.every(isUnanswered)) {
      break;
    }
  }
  return failures;
}

/** An overloaded server has answered, and work without a hold would defeat its refusal. */
export function isOutage(error: unknown): boolean {
  return error instanceof CofferError && error.unanswered && error.reason !== "OVERLOADED";
}

function isUnanswered(failure: Failure): boolean {
  return failure instanceof CofferError && failure.unanswered;
}

/** Reports whether an error says nothing against the bill itself. */
function isTemporary(failure: Failure): boolean {
  return isUnanswered(failure) || isRejected(failure, "UPGRADE_REQUIRED", "UNAUTHENTICATED");
}
