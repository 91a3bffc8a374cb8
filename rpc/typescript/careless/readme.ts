/** A shop that is made of the README's own program. Its bank takes every payment, however old the page. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";

import type { Dev } from "../test/dev.js";
import type { Form, Store, Tab } from "./shopper.js";

export class Program {
  private readonly python;
  private readonly answers;

  constructor({ baseUrl, token }: Dev) {
    const cwd = fileURLToPath(new URL("../../../../", import.meta.url));
    const env = { ...process.env, PYTHONPATH: "rpc/python" };
    this.python = spawn("python3", ["rpc/typescript/careless/readme.py", "README.md", baseUrl, token], { cwd, env, stdio: ["pipe", "pipe", "inherit"] });
    this.answers = createInterface(this.python.stdout)[Symbol.asyncIterator]();
  }

  async call<T>(...call: unknown[]): Promise<{ result: T; rejected?: string }> {
    this.python.stdin.write(`${JSON.stringify(call)}\n`);
    const { value, done } = await this.answers.next();
    assert.ok(!done, "the README's program has crashed");
    return JSON.parse(value);
  }

  stop(): void {
    this.python.stdin.end();
  }
}

type Page = [revision: number, due: number];

export class ReadmeStore implements Store {
  private readonly totals = new Map<number, bigint>();
  private readonly pending = new Set<() => Promise<void>>();
  private readonly payments: number[] = [];
  private revision = 0;
  private form?: Form;
  private shipping?: bigint;

  constructor(
    private readonly program: Program,
    private readonly id: string,
  ) {}

  newTab(): Tab {
    let page: Page | undefined;
    return {
      show: async (form) => {
        page = (await this.checkout(form)) ?? page;
      },
      pay: async () => page && this.charge(page),
    };
  }

  /** An unchanged cart keeps its revision, so a reload repeats the hold. */
  private async checkout(form: Form): Promise<Page | undefined> {
    this.revision += form === this.form ? 0 : 1;
    this.form = form;

    const lines = [
      { line_id: "socks", quantity: 3, price_minor: Number(form.total) - 500 },
      { line_id: "post", price_minor: 500, shipping: true },
    ];
    const { result, rejected } = await this.program.call<Page>("checkout", this.id, this.revision, lines, form.giftCode);
    if (rejected) {
      assert.match(rejected, /^(TOTAL_TOO_LOW|ILLEGAL_STATE|STALE_REVISION)$/);
      this.revision++; // the program may have tried that one too
      this.form = undefined;
      return undefined;
    }

    this.revision = result[0];
    this.totals.set(this.revision, form.total);
    return result;
  }

  private charge([revision, due]: Page): void {
    this.payments.push(due);
    const paymentId = `pay-${this.payments.length}`;

    const webhook = async () => {
      const { result, rejected } = await this.program.call<number | null>("paid", this.id, revision, paymentId, due);
      assert.equal(rejected, undefined);
      assert.ok(result === null || this.totals.has(result), `revision ${result} was never shown`);
      this.shipping = result === null ? undefined : this.totals.get(result);
      this.pending.delete(webhook);
    };
    this.pending.add(webhook);
  }

  webhooks() {
    return [...this.pending];
  }

  bankTook(): bigint {
    return BigInt(this.payments.reduce((sum, amount) => sum + amount, 0));
  }

  ships(): bigint | undefined {
    return this.shipping;
  }
}
