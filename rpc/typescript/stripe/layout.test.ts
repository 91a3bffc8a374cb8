/** An unknown type stops the import of a statement, so the layout must keep up with Stripe's library. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

/** Reads a file by its path from the package's folder. */
function read(path: string): string {
  return readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
}

test("the statement layout classifies every type of balance transaction", () => {
  const declarations = read("node_modules/stripe/esm/resources/BalanceTransactions.d.ts");
  const union = /type Type =([^;]+);/.exec(declarations)![1]!;
  const types: string[] = union.match(/(?<=')\w+(?=')/g) ?? [];
  assert.ok(types.includes("charge"), "the library's list is found");

  const layout = read("../../cmd/coffer/internal/ingest/layouts/stripe.yaml").replace(/#.*/g, "");
  const classified = new Set(layout.split("\ntypes:")[1]!.match(/\w+/g));
  assert.deepEqual(types.filter((type) => !classified.has(type)), []);
});
