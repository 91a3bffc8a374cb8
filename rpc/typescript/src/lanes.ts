import type { DescField, DescMethod, DescMethodUnary, Message } from "@bufbuild/protobuf";

import { CheckCodesRequestSchema, CouponService } from "../gen/coffer/v1/coupon_pb.js";
import { ExecuteRequestSchema, type ExecuteResponse, ReservationService } from "../gen/coffer/v1/reservation_pb.js";
import type { Result } from "./command.js";
import { newWorkOf } from "./throttle.js";

/** The maximum number of commands in a request, as on the server. */
const maxBatch = 1000;
/** The same for checks, carts and holds of orders. The server takes more holds for a bulk load, which it does not put behind paid orders. */
const maxCarts = 64;

/**
 * A class of calls that share requests. A response waits for its slowest command, and a busy server delays new holds, so
 * these do not travel with commits, releases and refunds. It delays views longer still.
 */
export interface Lane {
  /** The method of a shared request, the list that has its calls, and where the response has their results. */
  method: DescMethodUnary;
  list: DescField;
  resultsOf(response: Message): Result[];

  /** The maximum number of calls in a request. */
  size: number;
  /** Sends a full batch at once, so that a small size does not bound the client's throughput. */
  eager?: boolean;
  isNewWork?: boolean;
  /** Set for carts and checks. They have no order among each other, and their request has a timeout. */
  unordered?: boolean;
}

const settling: Lane = {
  method: ReservationService.method.execute,
  list: ExecuteRequestSchema.field.commands,
  resultsOf: (response) => (response as Message & { results: Result[] }).results,
  size: maxBatch,
};
const others: Lane = { ...settling, isNewWork: true };
const orderHolds: Lane = { ...others, size: maxCarts, eager: true };

const checks: Lane = { ...orderHolds, unordered: true, method: CouponService.method.checkCodes, list: CheckCodesRequestSchema.field.checks };

const cartHolds: Lane = {
  ...orderHolds,
  unordered: true,
  list: ExecuteRequestSchema.field.holdCarts,
  resultsOf: (response) => (response as ExecuteResponse).cartResults,
};
const cartViews: Lane = { ...cartHolds, list: ExecuteRequestSchema.field.priceCarts };

const lanesByMethod: ReadonlyMap<DescMethod, Lane> = new Map<DescMethod, Lane>([
  [CouponService.method.checkCode, checks],
  [ReservationService.method.holdOrder, orderHolds],
  [ReservationService.method.holdCart, cartHolds],
  [ReservationService.method.priceCart, cartViews],
]);

/** Returns the lane in which a call would share a request. */
export function laneOf(method: DescMethod, input: object): Lane {
  return lanesByMethod.get(method) ?? (newWorkOf(method, input) ? others : settling);
}
