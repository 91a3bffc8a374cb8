import assert from "node:assert/strict";
import { test } from "node:test";

import { create, type DescMethod } from "@bufbuild/protobuf";
import type { Transport } from "@connectrpc/connect";

import { CheckCodeRequestSchema, type CheckCodeResponse, CodeType, type HeldCart, HoldOrderRequestSchema, type OrderDetails, OrderVerdict, type Plain, RefusalReason, toHoldOrderRequest } from "../src/index.js";
import { Orders } from "../src/orders.js";

const cart = { orderId: "o-1", currency: "BRL", lines: [{ lineId: "shoes", priceMinor: 10_000, taxPercent: 8.875 }] };

/** Returns calls that all get this response, and what they have sent. */
function answering(response: object, deadlineMs?: number) {
  const sent: { name: string; timeoutMs: number }[] = [];
  const unary = async (method: DescMethod, _: unknown, timeoutMs: number): Promise<object> => {
    sent.push({ name: method.name, timeoutMs });
    return { message: create(method.output, { ...response }) };
  };
  return { orders: new Orders({ unary } as unknown as Transport, deadlineMs), sent };
}

test("a cart is plain, and its hold survives JSON", async () => {
  const hold = create(HoldOrderRequestSchema, {
    orderId: "o-1", revision: 3n, totalMinor: 0n, ttl: { seconds: 900n }, attributes: { customer: "17" }, fromCart: true,
    benefits: [{ code: "TEN", codeType: CodeType.COUPON, quote: { lines: [{ lineId: "shoes", amountMinor: 1000n }] } }],
  });
  const { orders } = answering({ dueMinor: 9000n, refused: [{ reason: RefusalReason.INVALID }], expireTime: { seconds: 60n }, hold });

  const held = await orders.holdCart({ ...cart, customer: undefined });
  assert.equal(held.dueMinor, 9000);
  assert.equal(held.taxMinor, 0);
  assert.equal(held.refused[0]?.reason, "REFUSAL_REASON_INVALID");
  assert.equal(held.expireTime, "1970-01-01T00:01:00Z");
  assert.equal(held.hold.benefits[0]?.quote?.lines[0]?.amountMinor, 1000);

  const stored: HeldCart = JSON.parse(JSON.stringify(held));
  assert.deepEqual(stored, held);
  assert.deepEqual(toHoldOrderRequest(stored.hold), hold);
});

test("the calls have the API's names and a default deadline", async () => {
  const { orders, sent } = answering({ order: { verdict: OrderVerdict.SHIP } });
  await orders.priceCart(cart);
  await orders.holdCart(cart);
  const paid = await orders.commitOrder({ orderId: "o-1", revision: 1, amountMinor: 0 });
  await orders.releaseOrder({ orderId: "o-1" });
  await orders.refundOrder({ orderId: "o-1", refundId: "r-1", amountsMinor: { coupon: 5 } });
  await orders.reversePayment({ orderId: "o-1", reversalId: "d-1", undo: true });
  await orders.getOrder({ orderId: "o-1" });
  await orders.checkGiftCard({ code: "GIFT", customer: "c-17" });

  const names = ["PriceCart", "HoldCart", "CommitOrder", "ReleaseOrder", "RefundOrder", "ReversePayment", "GetOrder", "CheckCode"];
  assert.deepEqual(sent, names.map((name) => ({ name, timeoutMs: 5000 })));
  assert.equal(paid.verdict, "ORDER_VERDICT_SHIP");
});

test("a view needs prices but no order, and has no revision", async () => {
  const { orders } = answering({ dueMinor: 9000n });
  const price = await orders.priceCart({ currency: "BRL", lines: cart.lines });
  assert.equal(price.dueMinor, 9000);
  assert.equal("revision" in price, false);

  const lines = [{ lineId: "shoes", priceMinor: null as unknown as number }];
  await assert.rejects(orders.priceCart({ currency: "BRL", lines }), { attempts: 0, message: /lines\[0\].priceMinor is/ });
});

test("a gift card is checked as a guess of its shopper", async () => {
  let request: unknown;
  const unary = async (method: DescMethod, _signal: unknown, _timeoutMs: number, _headers: unknown, input: unknown): Promise<object> => {
    request = input;
    return { message: create(method.output, { valid: true, balanceMinor: 2000n, heldMinor: 3000n }) };
  };

  const card = await new Orders({ unary } as unknown as Transport).checkGiftCard({ code: "GIFT", customer: "", address: "203.0.113.7" });
  assert.equal(card.balanceMinor, 2000);
  assert.equal(card.heldMinor, 3000);
  assert.deepEqual(request, create(CheckCodeRequestSchema, { code: "GIFT", codeType: CodeType.GIFT_CARD, attributes: { address: "203.0.113.7" } }));
});

test("the client and the call can set another deadline", async () => {
  const { orders, sent } = answering({}, 20_000);
  await orders.holdCart(cart);
  await orders.holdCart(cart, { timeoutMs: 100 });
  assert.deepEqual(sent.map(({ timeoutMs }) => timeoutMs), [20_000, 100]);
});

test("an inexact amount is neither sent nor returned", async () => {
  const { orders, sent } = answering({ dueMinor: 2n ** 53n });
  for (const priceMinor of [2 ** 53, -(2 ** 53), 12.5, NaN, Infinity]) {
    const call = orders.holdCart({ ...cart, lines: [{ lineId: "shoes", priceMinor }] });
    await assert.rejects(call, { name: "CofferError", attempts: 0, unanswered: false, message: /price_?minor/i });
  }
  assert.deepEqual(sent, []);

  await assert.rejects(orders.holdCart(cart), { name: "RangeError", message: /dueMinor is 9007199254740992/ });
  const largest = await answering({ dueMinor: 2n ** 53n - 1n }).orders.holdCart(cart);
  assert.equal(largest.dueMinor, Number.MAX_SAFE_INTEGER);
});

test("a price that is null or undefined is not sent, and an omitted one is", async () => {
  const { orders, sent } = answering({});
  const hold = (line: object) => orders.holdCart({ ...cart, lines: [{ lineId: "shoes", ...line }] as typeof cart.lines });

  for (const priceMinor of [null, undefined]) {
    await assert.rejects(hold({ priceMinor }), { name: "CofferError", attempts: 0, unanswered: false, message: /lines\[0\].priceMinor is/ });
  }
  assert.equal(sent.length, 0);

  await hold({});
  assert.equal(sent.length, 1);
});

/** The fields that have no type, as an enum would whose file plain.ts does not import. */
type Untyped<T> = T extends (infer Item)[] ? Untyped<Item>
  : T extends object ? { [Field in keyof T]-?: [T[Field]] extends [undefined] ? Field : Untyped<T[Field]> }[keyof T]
  : never;

/** Only the compiler checks this function. */
export function typeErrors(orders: Orders, untyped: Untyped<HeldCart | OrderDetails | Omit<Plain<CheckCodeResponse>, "rejection">>): void {
  untyped satisfies never;

  // @ts-expect-error: no order
  orders.holdCart({ currency: "BRL", lines: [] });
  // @ts-expect-error: no currency
  orders.holdCart({ orderId: "o-1", lines: [] });
  // @ts-expect-error: no lines
  orders.holdCart({ orderId: "o-1", currency: "BRL" });
  // @ts-expect-error: no price
  orders.holdCart({ ...cart, lines: [{ lineId: "shoes" }] });
  // @ts-expect-error: no campaign
  orders.holdCart({ ...cart, discounts: [{ amountMinor: 100 }] });
  // @ts-expect-error: no revision
  orders.commitOrder({ orderId: "o-1", amountMinor: 100, paid: true });
  // @ts-expect-error: no amount
  orders.commitOrder({ orderId: "o-1", revision: 1, amountMinor: undefined, paid: true });
  // @ts-expect-error: no order
  orders.releaseOrder({});
  // @ts-expect-error: no refund id
  orders.refundOrder({ orderId: "o-1", everything: true });
  // @ts-expect-error: no quantity
  orders.refundOrder({ orderId: "o-1", refundId: "r-1", lines: [{ lineId: "shoes" }] });
  // @ts-expect-error: no wallets
  orders.reversePayment({ orderId: "o-1", reversalId: "d-1", paymentId: "p-1" });
  // @ts-expect-error: a value of another enum
  orders.reversePayment({ orderId: "o-1", reversalId: "d-1", paymentId: "p-1", wallets: "ORDER_VERDICT_SHIP" });
  // @ts-expect-error: no order
  orders.getOrder({});
}
