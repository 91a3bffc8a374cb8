import { create } from "@bufbuild/protobuf";
import { Code, type ConnectError } from "@connectrpc/connect";

import { type ErrorDetail, ErrorDetailSchema, type LimitUsage } from "../gen/coffer/v1/types_pb.js";

/** The status codes of calls that were not applied and that a retry cannot fix. */
const rejections = new Set([
  Code.InvalidArgument, Code.NotFound, Code.AlreadyExists, Code.FailedPrecondition, Code.OutOfRange, Code.ResourceExhausted,
  Code.Unimplemented, Code.Unauthenticated, Code.PermissionDenied, Code.DataLoss,
]);

/** Reports whether a request was not applied, and would be rejected again. */
export function isRejection({ code }: ConnectError): boolean {
  return rejections.has(code);
}

/** The error of a call that failed after all its attempts. */
export class CofferError extends Error {
  /**
   * A program can load this package twice, as when it mixes CommonJS with ES modules. `instanceof` must still recognize the
   * errors of the other copy, or a handler would mistake a rejection for a crash.
   */
  static override [Symbol.hasInstance](value: unknown): boolean {
    // biome-ignore lint/complexity/noThisInStatic: a subclass inherits this method, and has only its own instances
    const [isOwn, isSubclass] = [Function.prototype[Symbol.hasInstance].call(this, value), this !== CofferError];
    const isOfCopy = value instanceof Error && value.name === "CofferError" && "detail" in value;

    return isOwn || (isOfCopy && !isSubclass);
  }

  override readonly name = "CofferError";

  /** The field, value, limit, state and advice. Empty if no Coffer server responded. */
  readonly detail: ErrorDetail;

  constructor(
    /** The error of the last attempt. */
    override readonly cause: ConnectError,
    /** The number of times that the call was sent. */
    readonly attempts: number,
    /** True if the command may have taken effect. Retry it, or call `resolve` to determine its outcome. */
    readonly unknown: boolean,
  ) {
    super(cause.rawMessage + (attempts > 1 ? ` (sent ${attempts} times)` : "") + (unknown ? "; the outcome is unknown" : ""));
    this.detail = cause.findDetails(ErrorDetailSchema)[0] ?? create(ErrorDetailSchema);
  }

  /** True if Coffer has neither accepted nor rejected the call, as in an outage or under overload. */
  get unanswered(): boolean {
    return this.unknown || !isRejection(this.cause);
  }

  /** The machine-readable error code, such as "INSUFFICIENT_BUDGET". */
  get reason(): string {
    return this.detail.reason;
  }

  /** The approval request that is pending (APPROVAL_REQUIRED) or was rejected. */
  get approvalId(): string {
    return this.detail.approvalId;
  }

  /** The base URL of the region where the order belongs (WRONG_REGION). */
  get address(): string {
    return this.detail.address;
  }

  /** The name of the other region that has the call's order, wallet or code. */
  get region(): string {
    return this.detail.region;
  }

  /** The revision that is paid (ORDER_PAID). */
  get paidRevision(): number {
    return Number(this.detail.paidRevision);
  }

  /** The limits that the command would exceed (LIMIT_REACHED). */
  get limits(): LimitUsage[] {
    return this.detail.limits;
  }
}

/** Reports whether Coffer has rejected a call. With reasons, it must have given one of them. */
export function isRejected(error: unknown, ...reasons: string[]): error is CofferError {
  return error instanceof CofferError && !error.unanswered && (reasons.length === 0 || reasons.includes(error.reason));
}
