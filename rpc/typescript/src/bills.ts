/** What each unbilled call owes. The bills are in memory, and each change goes on to the journal, if there is one. */
import { isDeepStrictEqual } from "node:util";

import type { Entries, Journal } from "./journal.js";
import type { UsageInput } from "./wallets.js";

/** What Coffer does not know of a call that has run without a hold. */
export interface Unheld {
  wallet: string;
  attributes: Record<string, string>;
}

export interface Total {
  readonly cost: number;
  readonly usage?: UsageInput;
}

export interface Bill extends Total {
  /** The cost is final, as opposed to a count. */
  readonly final?: boolean;
  readonly unheld?: Unheld;
  /** The unsent final costs that were stated before this one. Coffer needs them all: a final 0 does not replace a final 40. */
  readonly earlier?: Total[];
}

export function checkAmount(name: string, amount: number, least = 0): void {
  if (!Number.isSafeInteger(amount) || amount < least) {
    throw new RangeError(`${name} is ${amount} (allowed: an integer from ${least}, in minor units)`);
  }
}

/** Returns a bill with the final costs of a later one, which replace its count. */
export function followedBy(bill: Bill, later: Bill): Bill {
  return withFinals(bill, [...finalsOf(bill), ...finalsBeyond(later, bill)]);
}

/** Returns the total to send next. */
export function firstOf(bill: Bill): Bill {
  return bill.final ? withFinals(bill, finalsOf(bill).slice(0, 1)) : bill;
}

/** Returns what is left to send after a total. Final costs may have been stated while that total was on its way. */
export function without(bill: Bill, sent: Bill): Bill | undefined {
  const finals = finalsBeyond(bill, sent);
  return finals.length > 0 ? withFinals(bill, finals) : undefined;
}

function finalsOf({ cost, usage, final, earlier = [] }: Bill): Total[] {
  return final ? [...earlier, { cost, usage }] : [];
}

/** Returns the final costs of a bill that another lacks. */
function finalsBeyond(bill: Bill, other: Bill): Total[] {
  const known = finalsOf(other);
  return finalsOf(bill).filter(({ cost, usage = {} }) => !known.some((total) => total.cost === cost && isDeepStrictEqual(total.usage ?? {}, usage)));
}

function withFinals({ unheld }: Bill, finals: Total[]): Bill {
  return { ...finals.at(-1)!, final: true, unheld, earlier: finals.length > 1 ? finals.slice(0, -1) : undefined };
}

/**
 * The bills of one meter, by charge ID. A synchronous journal is written at once, and its errors reach the caller. An asynchronous
 * one is written in the background. In both cases, memory changes first, so a journal that fails loses no bill while the process lives.
 */
export class Bills {
  private readonly bills = new Map<string, Bill>();
  /** The IDs of the unheld calls, by wallet. */
  private readonly unheld = new Map<string, Set<string>>();
  private readonly unsaved = new Set<string>();
  private readonly writes = new Map<string, Promise<void>>();
  private failure: unknown;

  isLoaded = false;
  private loading?: Promise<void>;

  constructor(private readonly journal?: Journal) {
    this.startLoading();
  }

  /** Waits for the entries of an asynchronous journal. */
  async load(): Promise<void> {
    if (!this.isLoaded && !this.loading) {
      this.startLoading();
    }
    await this.loading;
  }

  private startLoading(): void {
    const entries = this.journal?.load() ?? {};
    if (!isPromise(entries)) {
      this.restore(entries);
      return;
    }

    this.loading = Promise.resolve(entries).then((loaded) => this.restore(loaded));
    this.loading.catch(() => {
      this.loading = undefined;
    });
  }

  private restore(entries: Entries): void {
    for (const [id, entry] of entries instanceof Map ? entries : Object.entries(entries)) {
      const stored: Bill = JSON.parse(entry);

      // A final cost may have been stated while the journal was read.
      const newer = this.bills.get(id);
      this.remember(id, newer ? followedBy(stored, newer) : stored);
    }
    this.isLoaded = true;
  }

  /** Whether nothing is left to load, to send or to write. */
  get isEmpty(): boolean {
    return this.isLoaded && this.bills.size + this.unsaved.size + this.writes.size === 0;
  }

  get(id: string): Bill | undefined {
    return this.bills.get(id);
  }

  entries(): [string, Bill][] {
    return [...this.bills];
  }

  unheldOf(wallet: string): [string, Bill][] {
    return [...(this.unheld.get(wallet) ?? [])].map((id) => [id, this.bills.get(id)!]);
  }

  set(id: string, bill: Bill): void {
    this.remember(id, bill);
    this.write(id);
  }

  private remember(id: string, bill: Bill): void {
    this.bills.set(id, bill);
    if (bill.unheld) {
      const { wallet } = bill.unheld;
      this.unheld.set(wallet, (this.unheld.get(wallet) ?? new Set<string>()).add(id));
    }
  }

  delete(id: string): void {
    const wallet = this.bills.get(id)?.unheld?.wallet ?? "";
    const ids = this.unheld.get(wallet);
    if (ids?.delete(id) && ids.size === 0) {
      this.unheld.delete(wallet);
    }

    this.bills.delete(id);
    this.write(id);
  }

  /** Starts the writes that have failed again. */
  retry(): void {
    for (const id of [...this.unsaved]) {
      this.write(id);
    }
  }

  /** Waits until the journal has the changes so far, of one call or of all. Throws the journal's error if it has not. */
  async saved(id?: string): Promise<void> {
    const ids = id ? [id] : [...this.writes.keys(), ...this.unsaved];

    // A write that is under way may lack the latest change, but the one after it has that change.
    await Promise.all(ids.map((id) => this.writes.get(id)));
    await Promise.all(ids.map((id) => this.writes.get(id)));

    this.check(ids);
  }

  /** Throws the journal's error if the last write of one of these calls has failed. */
  check(ids = [...this.unsaved]): void {
    if (ids.some((id) => this.unsaved.has(id) && !this.writes.has(id))) {
      throw this.failure;
    }
  }

  private write(id: string): void {
    if (!this.journal) {
      return;
    }

    this.unsaved.add(id);
    if (!this.isLoaded || this.writes.has(id)) {
      return;
    }

    let result: unknown;
    try {
      const bill = this.bills.get(id);
      result = bill ? this.journal.save(id, JSON.stringify(bill)) : this.journal.remove(id);
    } catch (error) {
      this.failure = error;
      throw error;
    }

    this.unsaved.delete(id);
    if (isPromise(result)) {
      this.writes.set(id, this.finishWrite(id, result));
    }
  }

  private async finishWrite(id: string, write: PromiseLike<unknown>): Promise<void> {
    try {
      await write;
      this.writes.delete(id);
      if (this.unsaved.has(id)) {
        this.write(id);
      }
    } catch (error) {
      this.writes.delete(id);
      this.unsaved.add(id);
      this.failure = error;
    }
  }
}

function isPromise<Value>(value: Value | PromiseLike<Value>): value is PromiseLike<Value> {
  return typeof (value as PromiseLike<Value> | undefined)?.then === "function";
}
