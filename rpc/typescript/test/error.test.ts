import assert from "node:assert/strict";
import { test } from "node:test";

import { Code, ConnectError } from "@connectrpc/connect";

import { CofferError } from "../src/error.js";

test("instanceof recognizes the error of a second copy of the package", async () => {
  const copy = (await import(new URL("../src/error.js?copy", import.meta.url).href)) as { CofferError: typeof CofferError };
  const error = new copy.CofferError(new ConnectError("rejected", Code.FailedPrecondition), 1, false);
  class Subclass extends CofferError {}

  assert.notEqual(copy.CofferError, CofferError);
  assert.equal(error instanceof CofferError, true);
  assert.equal(error instanceof Subclass, false);
  assert.equal(new Error("other") instanceof CofferError, false);
});
