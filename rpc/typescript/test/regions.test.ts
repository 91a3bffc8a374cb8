import assert from "node:assert/strict";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type TestContext, test } from "node:test";

import { Code, ConnectError } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";

import { Coffer, ErrorDetailSchema, FactService, ReservationService } from "../src/index.js";

const rejection = (value: { reason: string; region?: string; field?: string; value?: string }) =>
  new ConnectError("no", Code.FailedPrecondition, undefined, [{ desc: ErrorDetailSchema, value }]);

/** Starts a region whose releases and carts fail, or name a region. Facts name it if their event is "astray". */
async function region(t: TestContext, name: string, answer: string | ConnectError) {
  const tokens: (string | undefined)[] = [];
  const cart = () => {
    if (answer instanceof Error) {
      throw answer;
    }
    return { orderId: name, region: answer };
  };
  const routes = connectNodeAdapter({
    routes: (router) => {
      router.service(ReservationService, {
        holdOrder: () => ({ order: { note: name } }),
        priceCart: cart,
        holdCart: cart,
        release: () => {
          if (answer instanceof Error) {
            throw answer;
          }
          return { outcome: { budget: name, region: answer } };
        },
      });
      router.service(FactService, {
        submitFacts: ({ facts }) => ({ results: facts.map(({ eventId }) => ({ region: eventId === "astray" ? String(answer) : "", replayed: name === "eu" })) }),
      });
    },
  });

  const http = createServer((request, response) => {
    tokens.push(request.headers.authorization);
    routes(request, response);
  });
  await new Promise<void>((listening) => http.listen(0, "127.0.0.1", listening));
  t.after(() => http.close());
  return { baseUrl: `http://127.0.0.1:${(http.address() as AddressInfo).port}`, tokens };
}

/** Returns a client of us that knows eu, and the tokens that eu sees. */
async function twoRegions(t: TestContext, answer: string | ConnectError) {
  const us = await region(t, "us", answer);
  const eu = await region(t, "eu", "eu");
  const coffer = new Coffer({ baseUrl: us.baseUrl, token: "of-us", batching: false, regions: { eu: { baseUrl: eu.baseUrl, token: "of-eu" } } });
  return { coffer, tokens: eu.tokens };
}

test("a redirect is followed once, with the token of its region", async (t) => {
  for (const answer of ["eu", rejection({ reason: "WRONG_REGION", region: "eu" }), rejection({ reason: "WRONG_REGION", field: "attributes.home", value: "eu" })]) {
    const { coffer, tokens } = await twoRegions(t, answer);
    const { outcome } = await coffer.reservations.release({ orderId: "o-1" });
    assert.equal(outcome?.budget, "eu");
    assert.deepEqual(tokens, ["Bearer of-eu"]);
  }
});

test("a cart goes home at once", async (t) => {
  const { coffer } = await twoRegions(t, "");
  for (const home of ["eu", "us"]) {
    const { order } = await coffer.reservations.holdOrder({ orderId: "o-1", attributes: { home } });
    assert.equal(order?.note, home);
  }
});

for (const method of ["priceCart", "holdCart"] as const) {
  test(`${method} goes home, or follows a response or a rejection`, async (t) => {
    const wrongRegion = rejection({ reason: "WRONG_REGION", region: "eu" });

    for (const [home, answer, want] of [["eu", "", "eu"], ["us", "", "us"], ["", "eu", "eu"], ["", wrongRegion, "eu"]] as const) {
      const { coffer, tokens } = await twoRegions(t, answer);
      const cart = await coffer.orders[method]({ orderId: "o-1", currency: "EUR", lines: [], attributes: { home } });
      assert.equal(cart.orderId, want);
      assert.deepEqual(tokens, want === "eu" ? ["Bearer of-eu"] : []);
    }
  });
}

test("other answers are not followed", async (t) => {
  for (const detail of [{ reason: "WRONG_REGION", region: "asia" }, { reason: "CODE_REFUSED", region: "eu" }]) {
    const { coffer, tokens } = await twoRegions(t, rejection(detail));
    await assert.rejects(coffer.reservations.release({ orderId: "o-1" }), detail);
    assert.deepEqual(tokens, []);
  }
});

test("only the misdirected facts are submitted again", async (t) => {
  const { coffer, tokens } = await twoRegions(t, "eu");
  const { results } = await coffer.facts.submitFacts({ facts: [{ eventId: "right" }, { eventId: "astray" }] });
  assert.deepEqual(results.map(({ replayed }) => replayed), [false, true]);
  assert.equal(tokens.length, 1);
});
