/** A real `coffer dev --faults`, for the tests of the samples and the Vendure plugin. */
import assert from "node:assert/strict";
import { execFile, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";

import { CaseState, Coffer, LateCommit } from "../src/index.js";

export const seed = Number(process.env.COFFER_TEST_SEED ?? 7);

/** Returns the path of COFFER_TEST_BINARY, or builds the server. Test files run at once, so each has its own folder. */
function binary(folder: string): string {
  if (process.env.COFFER_TEST_BINARY) {
    return process.env.COFFER_TEST_BINARY;
  }
  const root = fileURLToPath(new URL("../../../../", import.meta.url));
  const path = join(folder, "coffer");
  execFileSync("go", ["build", "-o", path, "./cmd/coffer"], { cwd: root });
  return path;
}

type Server = { baseUrl: string; stop(signal?: NodeJS.Signals): Promise<unknown> };

async function serve(program: string, flags: string[], address: string): Promise<Server> {
  const server = spawn(program, ["dev", ...flags, "--listen", address], { stdio: ["ignore", "ignore", "pipe"] });
  const exit = once(server, "close");
  const kill = (): void => void server.kill();
  process.once("exit", kill);

  let log = "";
  const listening = new Promise<string>((resolve) => {
    createInterface(server.stderr).on("line", (line) => {
      log += `${line}\n`;
      const url = /listening at (http:\/\/[\d.:]+\d)/.exec(line)?.[1];
      if (url) resolve(url);
    });
  });

  const baseUrl = await Promise.race([listening, exit.then(() => assert.fail(`coffer dev has exited:\n${log}`))]);
  const stop = (signal?: NodeJS.Signals): Promise<unknown> => {
    process.off("exit", kill);
    server.kill(signal);
    return exit;
  };
  return { baseUrl, stop };
}

export class Dev {
  /** An operator's client, for setting up and checking. */
  readonly coffer: Coffer;
  private advances = 0;

  private constructor(
    readonly baseUrl: string,
    private readonly program: string,
    readonly operatorToken: string,
    /** The token for the code under test, with only the role `checkout`. */
    readonly token: string,
    private readonly flags: string[],
    private server: Server,
  ) {
    this.coffer = new Coffer({ baseUrl, token: operatorToken, deadlineMs: 120_000 });
  }

  static async start({ faults = true, restorable = false } = {}): Promise<Dev> {
    console.log(`COFFER_TEST_SEED=${seed}`);
    const folder = mkdtempSync(join(tmpdir(), "coffer-test-"));
    process.once("exit", () => rmSync(folder, { recursive: true }));
    const coffer = binary(folder);
    const tokens = join(folder, "tokens.yaml");
    const token = (role: string, tenant: string): string => {
      const flags = ["--id", role, "--person", role, "--role", role, "--tenant", tenant, "--file", tokens];
      return execFileSync(coffer, ["token", "new", ...flags], { encoding: "utf8", stdio: "pipe" }).trim();
    };
    const [operator, checkout] = [token("operator", "*"), token("checkout", "default")];
    token("approver", "default"); // an approval rule needs a second person

    const store = restorable ? ["--dir", join(folder, "store")] : ["--temp"];
    const flags = [...store, "--tokens", tokens, ...(faults ? ["--faults", String(seed)] : [])];
    const server = await serve(coffer, flags, "127.0.0.1:0");
    return new Dev(server.baseUrl, coffer, operator, checkout, flags, server);
  }

  stop(): Promise<unknown> {
    return this.server.stop();
  }

  /** Kills the server of a restorable store, runs the action, and starts the server again at the same address. */
  async whileKilled(action: () => Promise<void>): Promise<void> {
    await this.server.stop("SIGKILL");
    try {
      await action();
    } finally {
      this.server = await serve(this.program, this.flags, new URL(this.baseUrl).host);
    }
  }

  /** Backs up a restorable store, and returns the snapshot's path. */
  async snapshot(): Promise<string> {
    return JSON.parse(await this.mustRun("store", "snapshot", "--json")).path;
  }

  /** Replaces the store with a snapshot, and serves it in standby at the same address. */
  async restore(snapshot: string): Promise<void> {
    const directory = this.flags[this.flags.indexOf("--dir") + 1]!;
    await this.stop();
    await this.mustRun("store", "restore", snapshot, directory, "--replace");
    this.server = await serve(this.program, this.flags, new URL(this.baseUrl).host);
  }

  /** Returns the output of a command that must succeed. */
  async mustRun(...args: string[]): Promise<string> {
    const { status, stdout, stderr } = await this.run(args);
    assert.equal(status, 0, stderr);
    return stdout;
  }

  /** Runs the command line as the operator. The file "-" has the input. */
  run(args: string[], input = ""): Promise<{ status: number | null; stdout: string; stderr: string }> {
    const env = { ...process.env, COFFER_SERVER: this.baseUrl, COFFER_TOKEN: this.operatorToken };
    return new Promise((resolve) => {
      const child = execFile(this.program, args, { env }, (_, stdout, stderr) => resolve({ status: child.exitCode, stdout, stderr }));
      child.stdin!.on("error", () => {}).end(input); // a command that fails early closes its input
    });
  }

  async budget(budget: string, amountMinor: bigint, currency = "USD", lateCommit = LateCommit.REJECT): Promise<void> {
    await this.coffer.budgets.createBudget({ budget, currency, policy: { lateCommit } });
    await this.coffer.budgets.fundBudget({ budget, currency, amountMinor, idempotencyKey: budget });
  }

  async wallet(wallet: string, amountMinor: bigint, currency = "USD"): Promise<void> {
    await this.coffer.credits.createWallet({ wallet, currency });
    await this.coffer.credits.grant({ wallet, currency, amountMinor, idempotencyKey: wallet });
  }

  /** Returns what a budget or wallet holds, and what it has spent net of refunds. */
  async balance(budget: string): Promise<{ held: number; spent: number }> {
    const { reservedMinor, committedMinor, reversedMinor } = (await this.coffer.budgets.getBudget({ budget })).budget!
      .balances!;
    return { held: Number(reservedMinor), spent: Number(committedMinor - reversedMinor) };
  }

  async advance(hours: bigint): Promise<void> {
    await this.coffer.operator.advanceClock({
      duration: { seconds: hours * 3600n },
      idempotencyKey: String(++this.advances),
    });
  }

  /** Asserts that an order has one open case, for this amount, and accepts the difference. */
  async acceptDifference(orderId: string, amountMinor: bigint): Promise<void> {
    const { cases } = await this.coffer.cases.listCases({ orderId, state: CaseState.OPEN });
    assert.deepEqual(cases.map((c) => c.amountMinor), [amountMinor]);

    const [source, eventId] = cases[0]!.subject.split("/");
    await this.coffer.facts.resolveFact({ source, eventId, reason: "accepted" });
  }

  /** Asserts that no case is open and that the audit passes. */
  async assertSound(): Promise<void> {
    const { cases } = await this.coffer.cases.listCases({ state: CaseState.OPEN });
    assert.deepEqual(cases, []);
    await this.assertAuditPasses();
  }

  async assertAuditPasses(): Promise<void> {
    let ok = false;
    for await (const { event } of this.coffer.operator.audit({})) {
      ok = event.case === "report" && event.value.ok;
    }
    assert.ok(ok, "the audit passes");
  }
}
