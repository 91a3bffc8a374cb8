/** Messages as plain objects. They are the API's JSON with names in camel case, and with numbers for 64-bit integers. */
import { type DescField, type DescMessage, type DescMethodUnary, type DescService, fromJsonString, type JsonObject, type JsonValue, type MessageShape, ScalarType, toJson } from "@bufbuild/protobuf";
import type { Duration, Timestamp } from "@bufbuild/protobuf/wkt";
import type { CallOptions, Transport } from "@connectrpc/connect";

import type * as schema from "./schema.js";
import { invalidArgument } from "./arguments.js";
import { CofferError } from "./error.js";

/** The default is short because a customer is waiting. */
const defaultDeadlineMs = 5_000;

type Schema = typeof schema;

/** Turns "orderVerdict" into "ORDER_VERDICT". */
type UpperSnake<Name> = Name extends `${infer First}${infer Rest}`
  ? `${First extends Lowercase<First> ? Uppercase<First> : `_${First}`}${UpperSnake<Rest>}`
  : "";

/** The names of an enum's values, such as "ORDER_VERDICT_SHIP". */
type NamesOf<Enum> = {
  [Name in keyof Schema]: Schema[Name] extends { UNSPECIFIED: Enum } ? `${UpperSnake<Uncapitalize<Name>>}_${keyof Schema[Name] & string}` : never;
}[keyof Schema];

/** The plain form of a message, as in `Plain<Order>`. A duration is a string such as "900s", a time is in RFC 3339, and bytes are in base64. */
export type Plain<T> = T extends bigint ? number
  : T extends number ? (`${number}` extends `${T}` ? number : NamesOf<T>)
  : T extends Duration ? `${number}s`
  : T extends Timestamp | Uint8Array ? string
  : T extends (infer Item)[] ? Plain<Item>[]
  : T extends object ? ([Choices<T>] extends [never] ? PlainFields<T> : PlainFields<T> & PlainChoices<T>)
  : T;

type Choice = { case: string; value: unknown };

/** The members of a message's oneofs. JSON has each as a field of the message. */
type Choices<T> = Extract<T[keyof T], Choice>;
type PlainChoices<T> = { [Member in Choices<T> as Member["case"]]?: Plain<Member["value"]> };
type PlainFields<T> = {
  [Field in keyof T as [Extract<T[Field], Choice>] extends [never] ? Exclude<Field, "$typeName" | "$unknown"> : never]: Plain<T[Field]>;
};

/** T with every field optional, at any depth. */
type Sparse<T> = T extends (infer Item)[] ? Sparse<Item>[] : T extends object ? { [Field in keyof T]?: Sparse<T[Field]> } : T;

/** T with these fields always set. */
export type With<T, Fields extends keyof T> = T & { [Field in Fields]-?: NonNullable<T[Field]> };

/** A plain request, in which only these fields are required. */
export type Input<Request, Fields extends keyof Plain<Request>> = With<Partial<Plain<Request>>, Fields>;

export type Options = Pick<CallOptions, "signal" | "timeoutMs" | "headers">;

export type PlainCall = <Output extends DescMessage>(
  method: DescMethodUnary<DescMessage, Output>,
  request: object,
  options?: Options,
) => Promise<Plain<MessageShape<Output>>>;

/** Returns a function that calls a method with a plain request, and returns its plain response. */
export function plainCall(transport: Transport, deadlineMs = defaultDeadlineMs): PlainCall {
  return async (method, request, { signal, timeoutMs = deadlineMs, headers } = {}) => {
    const { message } = await transport.unary(method, signal, timeoutMs, headers, fromPlain(method.input, request));
    return toPlain(method.output, message);
  };
}

/** Rejects an amount that is null or undefined, as after a failed lookup. The API would read it as 0, which bills nothing or refunds everything. */
export function withAmountCheck(call: PlainCall): PlainCall {
  return async (method, request, options) => {
    for (const [name, amount] of Object.entries(request ?? {})) {
      const isAmount = /^(amount|total)(Minor|_minor)$/.test(name);
      if (isAmount && (amount === null || amount === undefined)) {
        throw new CofferError(invalidArgument(`${name} is ${amount} (allowed: an integer, in minor units)`), 0, false);
      }
    }
    return call(method, request, options);
  };
}

/** The calls of a service, without its streams, with plain requests and responses. */
export type PlainClient<Service extends DescService> = {
  [Name in keyof Service["method"] as Service["method"][Name] extends { methodKind: "unary" } ? Name : never]: (
    request: Sparse<Plain<MessageShape<Service["method"][Name]["input"]>>>,
    options?: Options,
  ) => Promise<Plain<MessageShape<Service["method"][Name]["output"]>>>;
};

export type PlainClients<Services extends Record<string, DescService>> = { readonly [Name in keyof Services]: PlainClient<Services[Name]> };

export function plainClients<Services extends Record<string, DescService>>(services: Services, call: PlainCall): PlainClients<Services> {
  const clientOf = ({ methods }: DescService): object => {
    const unary = methods.filter((method): method is DescMethodUnary => method.methodKind === "unary");
    return Object.fromEntries(unary.map((method) => [method.localName, (request: object, options?: Options) => call(method, request, options)]));
  };
  return Object.fromEntries(Object.entries(services).map(([name, service]) => [name, clientOf(service)])) as PlainClients<Services>;
}

/** Converts a request. One that cannot be sent throws a `CofferError` without attempts. */
export function fromPlain<Desc extends DescMessage>(schema: Desc, request: object): MessageShape<Desc> {
  // JSON.stringify alone would turn a price of NaN into null, which means 0.
  const checkNumber = (name: string, value: unknown): unknown => (typeof value === "number" ? exactNumber(name, value) : value);

  try {
    return fromJsonString(schema, JSON.stringify(request, checkNumber));
  } catch (error) {
    throw new CofferError(invalidArgument((error as Error).message), 0, false);
  }
}

/** Converts a response. An integer that a number cannot hold exactly throws a `RangeError`. */
export function toPlain<Desc extends DescMessage>(schema: Desc, response: MessageShape<Desc>): Plain<MessageShape<Desc>> {
  const json = toJson(schema, response, { alwaysEmitImplicit: true });
  return withNumbers(schema, json as JsonObject) as Plain<MessageShape<Desc>>;
}

/** Replaces the strings that stand for 64-bit integers in a message's JSON. */
function withNumbers(schema: DescMessage, json: JsonObject): JsonObject {
  for (const field of schema.fields) {
    const value = json[field.jsonName];
    if (value === undefined) {
      continue;
    }

    if (field.fieldKind === "map") {
      const entries = Object.entries(value as JsonObject);
      json[field.jsonName] = Object.fromEntries(entries.map(([key, item]) => [key, plainValue(field, item)]));
    } else {
      json[field.jsonName] = plainValue(field, value);
    }
  }
  return json;
}

function plainValue(field: DescField, value: JsonValue): JsonValue {
  if (Array.isArray(value)) {
    return value.map((item) => plainValue(field, item));
  }
  if (field.scalar === ScalarType.INT64 || field.scalar === ScalarType.UINT64) {
    return exactNumber(field.jsonName, value as string);
  }

  // Times and durations are messages too, but their JSON is a string.
  return field.message && typeof value === "object" ? withNumbers(field.message, value as JsonObject) : value;
}

function exactNumber(name: string, value: number | string): number {
  const number = Number(value);
  if (Number.isNaN(number) || Math.abs(number) > Number.MAX_SAFE_INTEGER) {
    throw new RangeError(`${name} is ${value} (allowed: a number below 2^53; the calls of reservations and credits use bigint)`);
  }
  return number;
}
