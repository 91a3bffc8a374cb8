import assert from "node:assert/strict";
import { test } from "node:test";

import { pages } from "../src/index.js";

test("pages are read one at a time, also past an empty one", async () => {
  const book: Record<string, { rows: number[]; nextPageToken: string }> = {
    "": { rows: [1, 2], nextPageToken: "a" },
    a: { rows: [], nextPageToken: "b" },
    b: { rows: [3], nextPageToken: "" },
  };
  const log: unknown[] = [];
  const read = async (token: string) => {
    log.push(token);
    return book[token]!;
  };

  for await (const { rows } of pages(read)) {
    log.push(rows);
  }
  assert.deepEqual(log, ["", [1, 2], "a", [], "b", [3]]);
});

test("a call that ignores its token is reported", async () => {
  const endless = pages(async () => ({ nextPageToken: "a" }));
  await endless.next();
  await assert.rejects(endless.next(), /pass pageToken/);
});
