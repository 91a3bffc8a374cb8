import assert from "node:assert/strict";
import { test } from "node:test";

import { verifyWebhook } from "../src/index.js";

// The example of the reference libraries of Standard Webhooks.
const keys = { k: "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw" };
const body = '{"test": 2432232314}';
const at = new Date(1614265330_000);
const headers = {
  "webhook-id": "msg_p5jXN8AQM9LWM0D4loKWxJek",
  "webhook-timestamp": "1614265330",
  "webhook-key-id": "k",
  "webhook-signature": "v9,AAAA v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=",
};

test("a signed request gives the event's id", () => {
  assert.equal(verifyWebhook(headers, body, keys, at), "msg_p5jXN8AQM9LWM0D4loKWxJek");
  assert.equal(verifyWebhook(headers, Buffer.from(body), keys, new Date(at.getTime() + 300_000)), headers["webhook-id"]);
});

test("either key of a rotation verifies", () => {
  const both: Record<string, string> = { ...headers, "webhook-key-id": "new", "webhook-signature": `v1,AAAA ${headers["webhook-signature"]}` };
  assert.equal(verifyWebhook(both, body, keys, at), headers["webhook-id"]);
  assert.throws(() => verifyWebhook(both, `${body} `, keys, at), /does not verify/);
});

test("invalid requests are rejected", () => {
  const rejected = (change: object, words: RegExp, text = body, now = at) =>
    assert.throws(() => verifyWebhook({ ...headers, ...change }, text, keys, now), words);
  rejected({}, /does not verify/, `${body} `);
  rejected({ "webhook-id": "msg_2" }, /does not verify/);
  rejected({ "webhook-timestamp": "1614265331" }, /does not verify/);
  rejected({ "webhook-signature": "v1,AAAA" }, /does not verify/);
  rejected({ "webhook-signature": undefined }, /does not verify/);
  rejected({ "webhook-key-id": "constructor" }, /"constructor", which is not an active key/);
  rejected({}, /more than 300 seconds/, body, new Date(at.getTime() + 301_000));
  rejected({}, /more than 300 seconds/, body, new Date(at.getTime() - 301_000));
});
