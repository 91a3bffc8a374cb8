/** The requests that state a call's totals. Coffer decides which total stands, so each is safe to repeat, from any process. */
import { randomUUID } from "node:crypto";

import type { Bill } from "./bills.js";
import type { Coffer } from "./client.js";
import { isRejected } from "./error.js";
import { hasTokens } from "./usage.js";

const reportMs = 10_000;
const retryMs = 1_000;

/** Returns once Coffer has an ended or a final total. Throws if the total must be sent again. */
export async function sendBill(coffer: Coffer, unit: string, jobId: string, { cost, usage, final, unheld }: Bill): Promise<void> {
  if (!(cost > 0 || final || unheld || hasTokens(usage))) {
    return release(coffer, jobId);
  }

  const stage = final ? "CHARGE_STAGE_FINAL" : "CHARGE_STAGE_ENDED";
  try {
    await coffer.wallets.settle({ jobId, amountMinor: cost, usage: stated(usage), stage, ...(unheld && { ...unheld, currency: unit }) });
  } catch (error) {
    // Beyond the debt cap, Coffer has recorded the cost for a case. After a rejected approval, a person has decided.
    const isDecided = isRejected(error, "DEBT_CAP", "APPROVAL_REJECTED");
    const isWrittenOff = cost === 0 && isRejected(error, "RESERVATION_NOT_FOUND", "GONE");
    if (!isDecided && !isWrittenOff) {
      throw error;
    }
    console.warn(`charge ${jobId} of ${cost} is not sent again: ${error}`);
  }
}

async function release(coffer: Coffer, jobId: string): Promise<void> {
  try {
    await coffer.wallets.releaseHold({ jobId });
  } catch (error) {
    // After a rejection, the hold has ended already, or it will expire.
    if (!isRejected(error)) {
      throw error;
    }
  }
}

function stated(usage: Bill["usage"]): Bill["usage"] {
  return usage && Object.keys(usage).length > 0 ? usage : undefined;
}

/** The hold of a running call. Its running totals keep it alive, and are billed if the process dies. */
export class Hold {
  /** When the next running total is due. */
  due: number;
  private expiry: number;
  private readonly intervalMs: number;

  constructor(
    private readonly jobId: string,
    private readonly ttlMs: number,
    private readonly start: number,
  ) {
    this.expiry = start + ttlMs;
    this.intervalMs = Math.min(reportMs, ttlMs / 3);
    this.due = start + this.intervalMs;
  }

  /** Sends a running total. One that fails needs no repeat, because the next one replaces it. */
  async report(coffer: Coffer, { cost, usage }: Bill): Promise<void> {
    this.due = performance.now() + this.intervalMs;
    try {
      await coffer.wallets.settle({ jobId: this.jobId, amountMinor: cost, usage: stated(usage), stage: "CHARGE_STAGE_RUNNING" });
    } catch (error) {
      if (!isRejected(error)) {
        this.due = Math.min(this.due, performance.now() + retryMs);
      }
      if (!isRejected(error, "UPGRADE_REQUIRED")) {
        throw error;
      }
      await this.extend(coffer);
    }
  }

  /** Keeps the hold alive in a store that records no running totals. A hold has few extensions, so each doubles its age. */
  private async extend(coffer: Coffer): Promise<void> {
    const now = performance.now();
    if (this.expiry - now >= this.ttlMs / 2) {
      return;
    }

    const seconds = Math.ceil(Math.max(this.ttlMs, now - this.start) / 1000);
    await coffer.reservations.extend({ orderId: this.jobId, benefitKey: "$job", ttl: { seconds: BigInt(seconds) }, operationId: randomUUID() });
    this.expiry = now + seconds * 1000;
  }
}
