/** Takes back the credits of refunds and disputes, for billing.ts. Copy this file with it. */
import { createHash, randomUUID } from "node:crypto";

import { BudgetState, type Coffer, CofferError, type PreviewResponse, type Wallet } from "@coffer-ledger/client";

export const currency = "CREDIT"; // the unit of your wallets

/** The longest life of the free credits that pay for the spent part of a refund. They expire first, so they are spent first. */
const forgivenSeconds = 120n;

/** A payment's grant, and the key of one change to it. */
export interface GrantChange {
  wallet: string;
  grant: string;
  idempotencyKey: string;
}

/** What a void would take from one wallet. */
interface Share {
  wallet: string;
  unspent: number;
  /** The spent credits for which the wallet has no free ones yet. */
  unforgiven: number;
}

export class Voids {
  constructor(private readonly coffer: Coffer) {}

  /**
   * Grants as many free credits as the void will find spent in each wallet, so that it takes nothing from other packs.
   * A month of 1,000 is refunded after 600 were used. The void takes the other 400, and 600 free credits.
   */
  async voidForgiving(change: GrantChange, due: number): Promise<void> {
    // A void that is already done changes no wallet.
    const preview = await this.preview(change, due, { intoDebt: true, upTo: true });
    const shares = await Promise.all(openWallets(preview).map(({ before, after }) => this.share(change, before, after)));
    const freeGrants = await Promise.all(shares.filter(({ unforgiven }) => unforgiven > 0).map((share) => this.freeGrant(change, share)));

    // An approval would come after the free credits' end.
    const previews = await Promise.all(freeGrants.map((value) => this.coffer.reservations.preview({ of: { case: "grant", value } })));
    if ([preview, ...previews].some(({ approvalsRequired }) => approvalsRequired > 0)) {
      await this.voidUnspent(change, shares, due);
      return;
    }

    for (const free of freeGrants) {
      await this.coffer.wallets.grant({ ...free, amountMinor: Number(free.amountMinor), expiresIn: `${forgivenSeconds}s` }).catch(doneIf("IDEMPOTENCY_CONFLICT"));
    }
    await this.takeBack(change, due);
  }

  private async share(change: GrantChange, before: Wallet, { wallet, balanceMinor }: Wallet): Promise<Share> {
    const taken = Number(before.balanceMinor - balanceMinor);
    const unspent = taken > 0 ? await this.voidable({ ...change, wallet }, taken, { intoDebt: false }) : 0;

    const isForgiven = before.grants.some(({ grant }) => grant.startsWith(forgivenPrefix(change)));
    return { wallet, unspent, unforgiven: isForgiven ? 0 : taken - unspent };
  }

  private async freeGrant(change: GrantChange, { wallet, unforgiven }: Share) {
    // Concurrent webhooks share the key. After a crash before the void, the credits expire, and a retry needs a new key.
    const minute = Math.floor((await now(this.coffer, wallet)) / 60_000);
    const idempotencyKey = forgivenPrefix(change) + keyOf(wallet, minute);
    return { wallet, amountMinor: BigInt(unforgiven), currency, free: true, expiresIn: { seconds: forgivenSeconds }, idempotencyKey };
  }

  /** Ends a refund's free grants after its void. If they have paid for a hold of 620 that costs 40, the other 580 lapse. */
  async endForgiving(change: GrantChange, credits: number): Promise<void> {
    // Wallets do not list used grants. An undo would refill them, so its preview finds them, also after a crash.
    const value = { ...change, idempotencyKey: randomUUID(), amountMinor: BigInt(credits), upTo: true };

    for (const { after } of openWallets(await this.coffer.reservations.preview({ of: { case: "undoVoid", value } }))) {
      const names = after.grants.map(({ grant }) => grant).filter((name) => name.startsWith("forgiven/"));

      // Concurrent refunds may use each other's free credits, which must then last until they expire.
      if (!names.every((name) => name.startsWith(forgivenPrefix(change)))) {
        continue;
      }

      for (const grant of names) {
        await this.coffer.wallets.voidGrant({ wallet: after.wallet, grant, keepSpent: true, idempotencyKey: `${grant}/end` });
      }
    }
  }

  /** Takes back only unspent credits. However late such a void is approved, it cannot reach other packs. */
  private async voidUnspent({ grant, idempotencyKey }: GrantChange, shares: Share[], due: number): Promise<void> {
    const kept = shares.reduce((rest, { unspent }) => rest - unspent, due);
    if (kept > 0) {
      console.warn(`${grant} is refunded, but ${kept} credits stay booked as revenue, because forgiving them needs approval`);
    }

    // The last void has the refund's own key, which tells a repetition that the refund is done.
    const holders = shares.filter(({ unspent }) => unspent > 0);
    for (const share of holders) {
      const key = share === holders.at(-1) ? idempotencyKey : `${idempotencyKey}/${keyOf(share.wallet)}`;
      await this.coffer.wallets.voidGrant({ wallet: share.wallet, grant, amountMinor: share.unspent, idempotencyKey: key }).catch(doneIf("IDEMPOTENCY_CONFLICT"));
    }
  }

  /** Takes back up to `due` credits of a grant, spent or not, and returns how many. */
  async takeBack(change: GrantChange, due: number): Promise<number> {
    const voided = await this.coffer.wallets
      .voidGrant({ ...change, amountMinor: due, upTo: true, intoDebt: true })
      .catch(doneIf("IDEMPOTENCY_CONFLICT")); // an earlier look has found another amount due
    return voided ? voided.removedMinor + voided.expiredMinor : due;
  }

  /** Returns how many credits a void could take, up to `most`. Without `intoDebt`, those are the wallet's unspent ones. */
  async voidable(change: GrantChange, most: number, options: { intoDebt: boolean }): Promise<number> {
    const preview = await this.preview({ ...change, idempotencyKey: randomUUID() }, most, options);
    const result = preview.result?.result;
    if (result?.case !== "error") {
      return most;
    }

    const { reason, message, availableMinor } = result.value.detail!;
    const hasTooFew = ["INSUFFICIENT_BUDGET", "GRANT_ILLEGAL_STATE", "GRANT_NOT_FOUND"].includes(reason);
    if (!hasTooFew) {
      throw new Error(`${reason}: cannot void ${change.grant}: ${message}`);
    }
    return Number(availableMinor);
  }

  preview(change: GrantChange, amount: number, options: { intoDebt: boolean; upTo?: boolean }): Promise<PreviewResponse> {
    return this.coffer.reservations.preview({ of: { case: "voidGrant", value: { ...change, ...options, amountMinor: BigInt(amount) } } });
  }
}

/** Returns Coffer's time in milliseconds, which may differ from this machine's. */
export async function now(coffer: Coffer, wallet: string): Promise<number> {
  const { cutoffTime } = await coffer.wallets.statement({ wallet, newestFirst: true, pageSize: 1 });
  return Date.parse(cutoffTime!);
}

export function hasReason(error: unknown, ...reasons: string[]): boolean {
  return error instanceof CofferError && reasons.includes(error.reason);
}

/** Returns a handler that ignores the rejections which mean that a command has nothing left to do. */
export function doneIf(...reasons: string[]): (error: unknown) => undefined {
  return (error) => {
    if (!hasReason(error, ...reasons)) {
      throw error;
    }
  };
}

/** Returns the changes of a preview, without those of closed wallets, which accept no commands. */
export function openWallets({ wallets }: PreviewResponse): { before: Wallet; after: Wallet }[] {
  return wallets.flatMap(({ before, after }) => (before && after && after.state !== BudgetState.CLOSED ? [{ before, after }] : []));
}

function forgivenPrefix({ idempotencyKey }: GrantChange): string {
  return `forgiven/${idempotencyKey}/`;
}

/** Returns a UUID that stands for the parts. It equals the key of billing.py, so that either sample can replay the other's payments. */
export function keyOf(...parts: (string | number)[]): string {
  const json = `[${parts.map((part) => JSON.stringify(part)).join(", ")}]`;
  const ascii = json.replace(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);

  // Version 5, in the namespace of OIDs.
  const hash = createHash("sha1").update("6ba7b8129dad11d180b400c04fd430c8", "hex").update(ascii).digest();
  hash[6] = (hash[6]! & 0x0f) | 0x50;
  hash[8] = (hash[8]! & 0x3f) | 0x80;
  return hash.toString("hex", 0, 16).replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}
