import { create, type DescField, type DescMethod, type Message, toBinary } from "@bufbuild/protobuf";
import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { Code, ConnectError } from "@connectrpc/connect";

import type { CodeCheckResult } from "../gen/coffer/v1/coupon_pb.js";
import { type CartResult, type CommandError, type CommandResult, CommandSchema } from "../gen/coffer/v1/reservation_pb.js";
import { ErrorDetailSchema } from "../gen/coffer/v1/types_pb.js";

/** The largest cart or check that shares a request, about 100 lines. A larger one costs far more than its HTTP request, and would delay the others. */
const maxSharedBytes = 4096;

/** A command, cart or check that can share a request with others. */
export interface EncodedCommand {
  /** Identifies the benefit, whole order or charge that the command affects. */
  key: string | symbol;
  /** The ID of the order or charge. A cart or check has none. */
  order?: string | undefined;
  /** The encoded message, with its length prefix. */
  wire: Uint8Array;
}

/** Maps the name of a request message to its case in `Command`. */
const commandCases = new Map(CommandSchema.fields.map((field) => [field.message?.typeName, field.localName]));

/**
 * Encodes a call for `Execute`. It returns undefined if the call is not a command whose whole response is an outcome
 * or an order, or if the input cannot be encoded, which would fail the whole batch.
 */
export function encodeCommand(method: DescMethod, input: object): EncodedCommand | undefined {
  const name = commandCases.get(method.input.typeName);
  const [result, ...others] = method.output.fields;
  if (name === undefined || others.length > 0 || (result?.name !== "outcome" && result?.name !== "order")) {
    return undefined;
  }
  const { orderId, benefitKey, jobId }: { orderId?: string; benefitKey?: string; jobId?: string } = input;
  try {
    const command = create(CommandSchema, { command: { case: name, value: input } as never });
    const wire = new BinaryWriter().bytes(toBinary(CommandSchema, command)).finish();
    return { key: JSON.stringify([orderId, benefitKey, jobId]), order: orderId ?? jobId, wire };
  } catch {
    return undefined;
  }
}

/** Is like `encodeCommand` for a cart or a check, which has no order among the others of its request. */
export function encodeUnordered(method: DescMethod, input: object): EncodedCommand | undefined {
  try {
    const wire = new BinaryWriter().bytes(toBinary(method.input, create(method.input, input as never))).finish();
    return wire.length > maxSharedBytes ? undefined : { key: Symbol(), wire };
  } catch {
    return undefined;
  }
}

/** Returns a request that has the calls in one of its lists. They are not encoded again: unknown fields are written verbatim. */
export function mergeCalls(list: DescField, calls: EncodedCommand[]): Message {
  const request = create(list.parent);
  request.$unknown = calls.map(({ wire }) => ({ no: list.number, wireType: WireType.LengthDelimited, data: wire }));
  return request;
}

/** The result of one call in a shared request. */
export type Result = CommandResult | CodeCheckResult | CartResult;

/** Returns the response or the error that the command would have had as a single call. */
export function responseOf(method: DescMethod, { result }: Result): Message | ConnectError {
  if (result.case === "error") {
    return rejectionOf(result.value);
  }
  if (result.case === "check" || result.case === "cart") {
    return result.value;
  }
  if (result.case === undefined || result.case !== method.output.fields[0]?.name) {
    return new ConnectError(`the response has no result of ${method.name}`, Code.Internal);
  }
  return create(method.output, { [result.case]: result.value });
}

function rejectionOf({ code, detail = create(ErrorDetailSchema) }: CommandError): ConnectError {
  detail.field = detail.field.replace(/^commands\[\d+\]\.?/, "");
  const { reason, field, value, message, limit, next } = detail;
  const text = [`${reason}:`, field, field && value, message, limit && `(allowed: ${limit})`].filter(Boolean).join(" ") + (next && `; ${next}`);
  const name = code.replace(/(?:^|_)(.)/g, (_, letter: string) => letter.toUpperCase()) as keyof typeof Code;
  return new ConnectError(text, Code[name] ?? Code.Unknown, undefined, [{ desc: ErrorDetailSchema, value: detail }]);
}
