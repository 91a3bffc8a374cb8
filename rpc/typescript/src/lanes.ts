import { create, type DescMethod, type Message } from "@bufbuild/protobuf";
import { WireType } from "@bufbuild/protobuf/wire";
import { createContextValues, type Transport, type UnaryResponse } from "@connectrpc/connect";

import { CheckCodesRequestSchema, type CodeCheckResult, CouponService } from "../gen/coffer/v1/coupon_pb.js";
import { type CommandResult, ReservationService } from "../gen/coffer/v1/reservation_pb.js";
import { type EncodedCommand, mergeCommands } from "./command.js";
import { isNewWork } from "./handshakes.js";
import { newWorkOf } from "./throttle.js";

/** The maximum number of commands in a request, as on the server. */
const maxBatch = 1000;
/** The same for checks and for holds of carts. The server takes more holds for a bulk load, which it does not put behind paid orders. */
const maxCarts = 64;

type Results = Omit<UnaryResponse, "message"> & { message: Message & { results: (CommandResult | CodeCheckResult)[] } };

/**
 * A class of calls that share requests. A response waits for its slowest command, and a busy server delays new holds, so
 * these do not travel with commits, releases and refunds.
 */
export interface Lane {
  /** The maximum number of calls in a request. */
  size: number;
  /** Sends a full batch at once, so that a small size does not bound the client's throughput. */
  eager?: boolean;
  send(base: Transport, signal: AbortSignal, calls: EncodedCommand[]): Promise<Results>;
}

const execute: Lane["send"] = (base, signal, calls) => base.unary(ReservationService.method.execute, signal, undefined, undefined, mergeCommands(calls));

const asNewWork = createContextValues().set(isNewWork, true);

const executeNewWork: Lane["send"] = (base, signal, calls) =>
  base.unary(ReservationService.method.execute, signal, undefined, undefined, mergeCommands(calls), asNewWork);

const checkCodes: Lane["send"] = (base, signal, calls) => {
  const request = create(CheckCodesRequestSchema);
  request.$unknown = calls.map(({ wire }) => ({ no: CheckCodesRequestSchema.field.checks.number, wireType: WireType.LengthDelimited, data: wire }));
  return base.unary(CouponService.method.checkCodes, signal, undefined, undefined, request, asNewWork);
};

const checks: Lane = { size: maxCarts, eager: true, send: checkCodes };
const carts: Lane = { size: maxCarts, eager: true, send: executeNewWork };
const settling: Lane = { size: maxBatch, send: execute };
const others: Lane = { size: maxBatch, send: executeNewWork };

const lanesByMethod: Record<string, Lane> = { CheckCode: checks, HoldOrder: carts };

/** Returns the lane of a call that can share a request. */
export function laneOf(method: DescMethod, input: object): Lane {
  return lanesByMethod[method.name] ?? (newWorkOf(method, input) ? others : settling);
}
