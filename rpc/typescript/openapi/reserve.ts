/**
 * Reserves with a third-party client: openapi-fetch, with types that openapi-typescript generates from
 * the OpenAPI document. `npm run openapi URL` generates the types and runs this program.
 */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";

import createClient from "openapi-fetch";

import type { paths } from "../dist/openapi/schema.js";

const { POST } = createClient<paths>({ baseUrl: process.argv[2] });
const budget = `OPENAPI-${randomUUID()}`;
const order = { order_id: budget, benefit_key: "coupon" };

await POST("/coffer.v1.BudgetService/CreateBudget", { body: { budget, currency: "BRL" } });
await POST("/coffer.v1.BudgetService/FundBudget", { body: { budget, currency: "BRL", amount_minor: "1250", idempotency_key: budget } });
const hold = { ...order, budget, amount_minor: "1250", currency: "BRL", ttl: "900s", attributes: { customer: "c-17" } };
const { data } = await POST("/coffer.v1.ReservationService/Reserve", { body: hold });
assert.equal(data?.outcome?.state, "RESERVATION_STATE_RESERVED");
assert.equal(data.outcome.held_minor, "1250");

const { error } = await POST("/coffer.v1.ReservationService/Reserve", { body: { ...hold, amount_minor: "1300" } });
assert.equal(error?.reason, "IDEMPOTENCY_CONFLICT");
assert.deepEqual(error.differing_fields, ["amount_minor"]);
console.log(`reserved ${data.outcome.held_minor} of ${budget}`);
