/** Runs the TypeScript of the recipes of credits, as a reader would: in an empty folder, with only the packed client. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

import { Dev } from "../dev.js";

const client = fileURLToPath(new URL("../../../", import.meta.url));
const run = promisify(execFile);

function codeBlocks(page: string, language: string): string[] {
  return [...page.matchAll(/^```(\w+)\n(.*?)^```$/gms)].filter((block) => block[1] === language).map((block) => block[2]!);
}

/** Installs the files of the client's package, and links their dependencies. */
async function install(folder: string): Promise<void> {
  const { stdout } = await run("npm", ["pack", "--dry-run", "--ignore-scripts", "--json"], { cwd: client });
  for (const { path } of JSON.parse(stdout.slice(stdout.indexOf("[")))[0].files) {
    cpSync(join(client, path), join(folder, "node_modules/@coffer-ledger/client", path));
  }

  for (const scope of ["@bufbuild", "@connectrpc"]) {
    symlinkSync(join(client, "node_modules", scope), join(folder, "node_modules", scope));
  }
}

/** Runs the first commands of a page on a new server, and then a program, which must print what its comments say. */
async function check(t: TestContext, name: string, program: (blocks: string[]) => string): Promise<void> {
  const page = readFileSync(join(client, "../../docs/recipes", name), "utf8");
  const folder = mkdtempSync(join(tmpdir(), "coffer-page-"));
  const dev = await Dev.start({ faults: false });
  t.after(() => Promise.all([dev.stop(), rmSync(folder, { recursive: true })]));

  for (const [, command] of codeBlocks(page, "console")[0]!.matchAll(/^\$ coffer (.*)$/gm)) {
    await dev.mustRun(...command!.split(/ +/));
  }

  const options = `"${dev.baseUrl}", token: "${dev.operatorToken}", deadlineMs: 60_000`;
  const source = program(codeBlocks(page, "ts")).replace('"http://127.0.0.1:7420"', options);
  await install(folder);
  writeFileSync(join(folder, "page.mts"), source);

  const flags = ["--strict", "--skipLibCheck", "--module", "nodenext", "--lib", "es2022", "--types", "node"];
  await run(join(client, "node_modules/.bin/tsc"), [...flags, join(folder, "page.mts")], { cwd: client }).catch((error) => assert.fail(error.stdout));
  const { stdout } = await run(process.execPath, ["page.mjs"], { cwd: folder });

  const documented = [...source.matchAll(/^console\.log\(.* \/\/ (.*)$/gm)].map((line) => line[1]);
  assert.deepEqual(stdout.trimEnd().split("\n"), documented);
}

for (const name of ["model-calls.md", "selling-credits.md"]) {
  test(`the program of ${name} prints what its comments say`, (t) => check(t, name, (blocks) => blocks.join("")));
}

/** Streams for the page's `answer`, with a prompt of 1,000 tokens. The customer pays 2 for input, 0.2 and 2.5 for the cache, and 8 for output. */
const streams = `
import { openaiUsage } from "@coffer-ledger/client";

const balance = async () => (await coffer.wallets.getWallet({ wallet: "acme" })).wallet.balanceMinor;

/** Returns what a call is billed. An error ends the stream, and with "leave", it is the caller's doing. */
async function billed(...pieces: ([string, UsageInput] | "leave" | "fail")[]): Promise<number> {
  await meter.flush();
  const [before, caller] = [await balance(), new AbortController()];

  function end(how: string): never {
    if (how === "leave") caller.abort();
    throw new Error("ended");
  }
  async function* stream() {
    for (const piece of pieces) yield typeof piece === "string" ? end(piece) : piece;
  }

  const open = async () => (typeof pieces[0] === "string" ? end(pieces[0]) : stream());
  await answer("small", "four".repeat(1000), open, () => {}, caller.signal).catch(({ message }) => message === "ended" || console.log(message));
  await meter.flush();
  return before - (await balance());
}

const cached = openaiUsage({ prompt_tokens: 1000, completion_tokens: 10, prompt_tokens_details: { cached_tokens: 800 } });
console.log("cached tokens count once", await billed(["Hello", {}], ["", cached])); // cached tokens count once 640

const start = anthropicUsage({ input_tokens: 200, cache_creation_input_tokens: 800, output_tokens: 1 });
const delta = anthropicUsage({ input_tokens: null, cache_creation_input_tokens: null, output_tokens: 10 });
console.log("cache writes count", await billed(["", start], ["Hello", {}], ["", delta])); // cache writes count 2480

console.log("early usage is not final", await billed(["", start], ["four".repeat(499), {}], "leave")); // early usage is not final 6400
console.log("the prompt counts", await billed("leave"), await billed(["", {}], "leave")); // the prompt counts 2000 2000
console.log("a refusal is free", await billed("fail")); // a refusal is free 0
await meter.close();
`;

test("the recipe bills the streams of real providers", (t) => check(t, "model-calls.md", (blocks) => blocks.slice(0, 3).join("") + streams));
