/** A shop that is made of the README's own program. Its bank takes every payment, however old the page. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";

import type { Dev } from "../test/dev.js";
import type { Traffic } from "./network.js";
import type { Form, Refusal, Store, Tab } from "./shopper.js";

type Answer<T> = { result: T; rejected?: string };

export class Program {
  private readonly python;
  private readonly callers: ((answer: Answer<never>) => void)[] = [];

  constructor({ baseUrl, token, operatorToken }: Dev, url: string) {
    const cwd = fileURLToPath(new URL("../../../../", import.meta.url));
    const env = { ...process.env, PYTHONPATH: "rpc/python" };
    const args = ["rpc/typescript/careless/readme.py", "README.md", url, token, baseUrl, operatorToken];
    this.python = spawn("python3", args, { cwd, env, stdio: ["pipe", "pipe", "inherit"] });
    this.python.on("exit", (status) => assert.equal(status, 0, "the README's program has crashed"));

    createInterface(this.python.stdout).on("line", (line) => {
      const [number, answer] = JSON.parse(line);
      this.callers[number]!(answer);
    });
  }

  call<T>(name: string, values: object): Promise<Answer<T>> {
    this.python.stdin.write(`${JSON.stringify([this.callers.length, name, values])}\n`);
    return new Promise((resolve) => this.callers.push(resolve));
  }

  stop(): void {
    this.python.stdin.end();
  }
}

type Page = { revision: number; due_minor: number; refused: Refusal[]; hold: object };

export class ReadmeStore implements Store {
  private readonly totals = new Map<number, number>();
  private readonly pending = new Set<() => Promise<void>>();
  private readonly payments: number[] = [];
  private shipping?: number;

  constructor(
    private readonly program: Program,
    private readonly id: string,
    private readonly address: string,
    private readonly traffic?: Traffic,
  ) {}

  newTab(): Tab {
    let page: Page | undefined;
    return {
      show: async (form) => {
        page = (await this.checkout(form)) ?? page;
        return page?.refused ?? [];
      },
      pay: async () => page && this.charge(page),
    };
  }

  private async checkout({ total, codes }: Form): Promise<Page | undefined> {
    const { id, address } = this;
    const lines = [
      { line_id: "socks", quantity: 3, price_minor: total - 500 },
      { line_id: "post", price_minor: 500, shipping: true },
    ];
    const { result, rejected } = await this.program.call<Page>("hold_cart", { order_id: id, customer: id, address, lines, codes });
    if (rejected) {
      assert.match(rejected, /^(ORDER_PAID|unanswered)/);
      return undefined;
    }

    assert.equal(this.totals.get(result.revision) ?? total, total, `two carts have revision ${result.revision}`);
    this.totals.set(result.revision, total);
    this.traffic?.recordHold(result.revision, () => this.resend(result.hold));
    return result;
  }

  private async resend(hold: object): Promise<void> {
    const { rejected } = await this.program.call("resend", hold);
    assert.equal(rejected, undefined);
  }

  private charge({ revision, due_minor: due }: Page): void {
    this.payments.push(due);
    const paymentId = `pay-${this.payments.length}`;

    const webhook = async () => {
      const payment = { order_id: this.id, revision, payment_id: paymentId, amount_minor: due };
      const { result, rejected } = await this.program.call<{ verdict: string; verdict_revision: number }>("commit_order", payment);
      assert.equal(rejected, undefined);

      const ships = result.verdict === "ORDER_VERDICT_SHIP";
      assert.ok(!ships || this.totals.has(result.verdict_revision), `revision ${result.verdict_revision} was never shown`);
      this.shipping = ships ? this.totals.get(result.verdict_revision) : undefined;
      this.pending.delete(webhook);
    };
    this.pending.add(webhook);
  }

  webhooks() {
    return [...this.pending];
  }

  bankTook(): number {
    return this.payments.reduce((sum, amount) => sum + amount, 0);
  }

  ships(): number | undefined {
    return this.shipping;
  }
}
