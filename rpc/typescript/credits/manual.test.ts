/** Runs the TypeScript of the recipes that use the samples, as a reader would: in a folder with copies of them. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

import { Dev } from "../test/dev.js";

const client = fileURLToPath(new URL("../../", import.meta.url));
const run = promisify(execFile);

function codeBlocks(page: string, language: string): string[] {
  return [...page.matchAll(/^```(\w+)\n(.*?)^```$/gms)].filter((block) => block[1] === language).map((block) => block[2]!);
}

/** Compiles a program beside the samples, and returns what it prints. */
async function outputOf(source: string, folder: string): Promise<string> {
  mkdirSync(join(folder, "node_modules/@coffer-ledger"), { recursive: true });
  symlinkSync(client, join(folder, "node_modules/@coffer-ledger/client"));
  writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
  writeFileSync(join(folder, "page.ts"), source);
  for (const sample of ["billing.ts", "journal.ts", "meter.ts", "voids.ts"]) {
    copyFileSync(join(client, "credits", sample), join(folder, sample));
  }

  const flags = ["--strict", "--skipLibCheck", "--module", "nodenext", "--lib", "es2022", "--types", "node"];
  await run(join(client, "node_modules/.bin/tsc"), [...flags, join(folder, "page.ts")], { cwd: client }).catch((error) => assert.fail(error.stdout));
  return (await run(process.execPath, ["page.js"], { cwd: folder })).stdout;
}

for (const name of ["model-calls.md", "selling-credits.md"]) {
  test(`the program of ${name} prints what its comments say`, async (t) => {
    const page = readFileSync(join(client, "../../docs/recipes", name), "utf8");
    const folder = mkdtempSync(join(tmpdir(), "coffer-page-"));
    const dev = await Dev.start({ faults: false });
    t.after(() => Promise.all([dev.stop(), rmSync(folder, { recursive: true })]));

    const commands = codeBlocks(page, "console")[0]!.replaceAll("\\\n", "");
    for (const [, command] of commands.matchAll(/^\$ coffer (.*)$/gm)) {
      await dev.mustRun(...command!.split(/ +/));
    }

    const options = `"${dev.baseUrl}", token: "${dev.operatorToken}", deadlineMs: 60_000`;
    const source = codeBlocks(page, "ts").join("").replace('"http://127.0.0.1:7420"', options);
    const documented = [...source.matchAll(/^console\.log\(.* \/\/ (.*)$/gm)].map((line) => line[1]);

    assert.deepEqual((await outputOf(source, folder)).trimEnd().split("\n"), documented);
  });
}
