/** Sends a call's bill to Coffer. Each step is safe to repeat, also from another process. */
import { type Reservation, ReservationSchema } from "../gen/coffer/v1/types_pb.js";
import type { Bill, Unheld } from "./bills.js";
import type { Coffer } from "./client.js";
import { isRejected } from "./error.js";
import { type Plain, toPlain } from "./plain.js";
import { hasTokens, modelOf } from "./usage.js";
import type { ChargeInput, UsageInput } from "./wallets.js";

type Charge = Plain<Reservation>;

const settledStates: Charge["state"][] = ["RESERVATION_STATE_COMMITTED", "RESERVATION_STATE_PARTLY_REVERSED", "RESERVATION_STATE_REVERSED"];

export class Payer {
  constructor(
    private readonly coffer: Coffer,
    private readonly unit: string,
  ) {}

  /** Returns once Coffer has the bill. Throws if the bill must be sent again. */
  async pay(id: string, bill: Bill): Promise<void> {
    try {
      await this.send(id, bill);
    } catch (error) {
      // Beyond the debt cap, Coffer has recorded the cost for a case. After a rejected approval, a person has decided.
      if (!isRejected(error, "DEBT_CAP", "APPROVAL_REJECTED")) {
        throw error;
      }
      console.warn(`charge ${id} of ${bill.cost} is left to Coffer: ${error.message}`);
    }
  }

  private async send(id: string, bill: Bill): Promise<void> {
    // Settling at 0 would use up the call's settlement. After a release, a late success can still have it.
    const hasFailed = bill.cost === 0 && !bill.final && !hasTokens(bill.usage);
    if (hasFailed && !bill.unheld) {
      return this.release(id);
    }

    const isNew = bill.unheld ? await this.deliver(id, bill.unheld, bill.cost, bill.usage) : await this.settle(id, bill);
    if (bill.final && !isNew) {
      await this.correct(id, bill);
    }
  }

  private async release(jobId: string): Promise<void> {
    try {
      await this.coffer.wallets.releaseHold({ jobId });
    } catch (error) {
      // After a rejection, the hold has ended already, or it will expire.
      if (!isRejected(error)) {
        throw error;
      }
    }
  }

  /** Settles a hold. Returns false if the call was billed before. */
  private async settle(jobId: string, bill: Bill): Promise<boolean> {
    try {
      const outcome = await withUsage(bill.usage, (usage) => this.coffer.wallets.settle({ jobId, amountMinor: bill.cost, usage }));
      return !outcome.replayed;
    } catch (error) {
      if (!isRejected(error) || error.reason === "DEBT_CAP") {
        throw error;
      }
      if (["RESERVATION_NOT_FOUND", "GONE"].includes(error.reason) && bill.cost === 0) {
        return true;
      }

      // Another cost came first, the repair of a case has billed the call, or the call had no hold.
      if (!(await this.readBilled(jobId))) {
        throw error;
      }
      return false;
    }
  }

  /** Bills work that has no hold. Returns false if it was billed before. */
  private async deliver(jobId: string, { wallet, attributes }: Unheld, amountMinor: number, usage?: UsageInput): Promise<boolean> {
    // A merge or an erasure changes the request, so only a read tells whether it was sent.
    const earlier = await this.read(jobId);
    if (earlier && isBilled(earlier)) {
      return false;
    }

    const attempt = (earlier?.attempt ?? 0) + 1;
    const charge = { jobId, attempt, wallet: await this.current(wallet), amountMinor, currency: this.unit, attributes, delivered: true };
    await withUsage(usage, (usage) => this.charge({ ...charge, usage }));
    return true;
  }

  /** Sends a charge, with a placeholder for each attribute that a limit needs and the call lacks, as after an erasure. */
  private async charge(charge: ChargeInput): Promise<void> {
    try {
      await this.coffer.wallets.charge(charge);
    } catch (error) {
      const name = isRejected(error) && /^attributes\.(.+)/.exec(error.detail.field)?.[1];
      if (!name || charge.attributes?.[name]) {
        throw error;
      }
      await this.charge({ ...charge, attributes: { ...charge.attributes, [name]: "unknown" } });
    }
  }

  /**
   * Charges or refunds the difference between a billed call and its final cost, once.
   * A call has paid 50, and its final cost is 90. Each process that learns this sends 40 under the same ID.
   */
  private async correct(id: string, bill: Bill): Promise<void> {
    const call = await this.readBilled(id);
    if (!call) {
      return;
    }

    const correctionId = `${id}-final-1`;
    const difference = bill.cost - billed(call);
    const increase = await this.readBilled(correctionId);
    const decrease = await this.requestedRefund(call, correctionId);

    const correctedBy = (increase ? billed(increase) : 0) - decrease;
    if ((increase || decrease) && correctedBy !== difference) {
      console.warn(`charge ${id} is corrected to ${billed(call) + correctedBy}, and is not corrected again to ${bill.cost}`);
      return;
    }

    // Support has given back 20 of 90. A final cost of 10 can return only the other 70.
    const refund = decrease || Math.min(-difference, billed(call) - call.reversedMinor);
    if (refund > 0) {
      await this.coffer.wallets.refund({ jobId: id, amountMinor: refund, refundId: correctionId });
    }

    // A call's tokens count once, and all of its credits count for their model.
    const stated = call.receipts.flatMap((receipt) => receipt.usage ?? []);
    const addsTokens = hasTokens(bill.usage) && !stated.some((usage) => hasTokens(usage));
    const usage = { ...modelOf(stated[0] ?? bill.usage), ...(addsTokens && bill.usage) };

    if (!increase && (difference > 0 || addsTokens)) {
      // With the call's attributes, the difference counts in the same limits, and the same grants may pay.
      await this.deliver(correctionId, { wallet: call.budget, attributes: call.attributes }, Math.max(difference, 0), usage);
    }
  }

  /** Returns the amount of a refund that is made or was sent for approval, or else 0. */
  private async requestedRefund(call: Charge, refundId: string): Promise<number> {
    const made = call.receipts.find((receipt) => receipt.id === refundId && !receipt.rejection && !receipt.void);
    if (made) {
      return made.outcome!.amountMinor;
    }

    const { timeline } = await this.coffer.ledger.explainOrder({ orderId: call.orderId });
    for (const approvalId of new Set(timeline.filter(({ about }) => about === "approval").map(({ aboutId }) => aboutId))) {
      const { approval } = await this.coffer.approvals.getApproval({ approvalId });
      if (approval?.id === refundId) {
        return Number(approval.amountMinor);
      }
    }
    return 0;
  }

  /** Returns the wallet that has this wallet's credits after all merges. */
  private async current(wallet: string): Promise<string> {
    const { mergedInto } = (await this.coffer.wallets.getWallet({ wallet })).wallet;
    return mergedInto ? this.current(mergedInto) : wallet;
  }

  private async read(id: string): Promise<Charge | undefined> {
    try {
      // Unlike `getJob`, this returns the attributes.
      const { attempts } = await this.coffer.reservations.getReservation({ orderId: id, benefitKey: "$job" });
      return toPlain(ReservationSchema, attempts.at(-1)!);
    } catch (error) {
      if (!isRejected(error, "RESERVATION_NOT_FOUND")) {
        throw error;
      }
      return undefined;
    }
  }

  private async readBilled(id: string): Promise<Charge | undefined> {
    const call = await this.read(id);
    return call && isBilled(call) ? call : undefined;
  }
}

/** Reports whether a delivered charge has exceeded the debt cap, and is still unpaid. */
function hasCase(call: Charge): boolean {
  const isCapped = call.receipts.some(({ operation, rejection }) => operation === "OPERATION_CHARGE" && rejection === "DEBT_CAP");
  return isCapped && !settledStates.includes(call.state);
}

function isBilled(call: Charge): boolean {
  return settledStates.includes(call.state) || hasCase(call);
}

/** Returns what a call has paid before refunds, or what its case will collect. */
function billed(call: Charge): number {
  return hasCase(call) ? call.amountMinor : call.committedMinor;
}

/** Sends a bill with its usage, or without it if the usage is rejected. */
async function withUsage<Result>(usage: UsageInput | undefined, send: (usage?: UsageInput) => Promise<Result>): Promise<Result> {
  if (usage && Object.keys(usage).length > 0) {
    try {
      return await send(usage);
    } catch (error) {
      const isInvalid = isRejected(error) && (error.reason === "INVALID_ARGUMENT" || error.attempts === 0);
      if (!isInvalid) {
        throw error;
      }
      console.warn(`billing without usage: ${error}`);
    }
  }
  return send();
}
