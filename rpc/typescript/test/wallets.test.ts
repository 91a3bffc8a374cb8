import assert from "node:assert/strict";
import { test } from "node:test";

import { create, type DescMethod } from "@bufbuild/protobuf";
import type { Transport } from "@connectrpc/connect";

import { type ChargeRequest, CreditService, JobState, type SellGiftCardRequest } from "../src/index.js";
import { Wallets } from "../src/wallets.js";

/** Returns calls that all get this response, and what they have sent. */
function answering(response: object) {
  const sent: { name: string; timeoutMs: number; input: object }[] = [];
  const unary = async (method: DescMethod, _: unknown, timeoutMs: number, _headers: unknown, input: object): Promise<object> => {
    sent.push({ name: method.name, timeoutMs, input });
    return { message: create(method.output, { ...response }) };
  };
  return { wallets: new Wallets({ unary } as unknown as Transport), sent };
}

test("the calls of wallets have the API's names and a default deadline", async () => {
  const { wallets, sent } = answering({});
  const grant = { wallet: "acme", grant: "g-1", idempotencyKey: "k-1" };
  const charge = { jobId: "j-1", wallet: "acme", amountMinor: 5, currency: "CREDIT" };

  await wallets.createWallet({ wallet: "acme", currency: "CREDIT", policy: { debtCapMinor: 500 } });
  await wallets.getWallet({ wallet: "acme" });
  await wallets.statement({ wallet: "acme" });
  await wallets.grant({ wallet: "acme", amountMinor: 5, currency: "CREDIT", idempotencyKey: "g-1" });
  await wallets.updateGrant(grant);
  await wallets.voidGrant(grant);
  await wallets.undoVoid(grant);
  await wallets.hold({ ...charge, ttl: "900s" });
  await wallets.settle({ jobId: "j-1", amountMinor: 0 });
  await wallets.releaseHold({ jobId: "j-1" });
  await wallets.charge(charge);
  await wallets.refund({ jobId: "j-1" });
  await wallets.reclaim({ jobId: "j-1" });
  await wallets.getJob({ jobId: "j-1" });
  await wallets.updateWallet({ wallet: "acme", idempotencyKey: "k-1", moreAlerts: { belowMinor: [500] } });
  await wallets.sellGiftCard({ amountMinor: 5000, currency: "USD", idempotencyKey: "k-1" });
  await wallets.extendGiftCard({ wallet: "card-1", idempotencyKey: "k-1", neverExpires: true });
  await wallets.replaceGiftCard({ wallet: "card-1", idempotencyKey: "k-1" });

  const names = "CreateWallet GetWallet Statement Grant UpdateGrant VoidGrant UndoVoid Hold Settle ReleaseHold Charge Refund Reclaim GetJob"
    + " UpdateWallet SellGiftCard ExtendGiftCard ReplaceGiftCard";
  assert.deepEqual(sent.map(({ name, timeoutMs }) => [name, timeoutMs]), names.split(" ").map((name) => [name, 5000]));
});

test("wallets has every call of its service", () => {
  const missing = CreditService.methods.filter(({ localName }) => !(localName in Wallets.prototype));
  assert.deepEqual(missing.map(({ name }) => name), []);
});

test("a delivered charge states its usage in numbers", async () => {
  const { wallets, sent } = answering({ outcome: { replayed: true } });
  const usage = { model: "small", inputTokens: 1200 };
  const outcome = await wallets.charge({ jobId: "j-1", wallet: "acme", amountMinor: 80, currency: "CREDIT", delivered: true, usage });

  const request = sent[0]!.input as ChargeRequest;
  assert.deepEqual([request.amountMinor, request.delivered, request.usage?.inputTokens], [80n, true, 1200n]);
  assert.equal(outcome.replayed, true);
});

test("a charge's attempts are plain", async () => {
  const { wallets } = answering({ attempts: [{ state: JobState.CHARGED, chargedMinor: 40n }] });
  const [job] = (await wallets.getJob({ jobId: "j-1" })).attempts;

  assert.ok(job?.state === "JOB_STATE_CHARGED");
  assert.equal(job.chargedMinor, 40);
});

test("a gift card is sold with plain objects", async () => {
  const { wallets, sent } = answering({ code: "GIFT-1", wallet: { balanceMinor: 5000n } });
  const card = await wallets.sellGiftCard({ amountMinor: 5000, currency: "USD", idempotencyKey: "sale-1", expiresIn: "60s" });

  assert.equal((sent[0]!.input as SellGiftCardRequest).expiresIn?.seconds, 60n);
  assert.equal(card.code, "GIFT-1");
  assert.equal(card.wallet.balanceMinor, 5000);
});

test("an amount that is missing or no integer is not sent", async () => {
  const { wallets, sent } = answering({});
  for (const amountMinor of [undefined, null, Number.NaN, 12.5] as number[]) {
    await assert.rejects(wallets.settle({ jobId: "j-1", amountMinor }), { attempts: 0, unanswered: false });
    await assert.rejects(wallets.refund({ jobId: "j-1", amountMinor }), { attempts: 0, unanswered: false });
    await assert.rejects(wallets.voidGrant({ wallet: "acme", grant: "g-1", idempotencyKey: "k-1", totalMinor: amountMinor }), { attempts: 0 });
  }
  assert.deepEqual(sent, []);
});
