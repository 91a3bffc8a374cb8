/**
 * Holds back new work while a server refuses it. A refusal costs the server up to two fifths of a checkout, so a flood
 * that reaches it leaves little time for sales. A client that is being refused therefore sends about as many calls as
 * the server accepts, and a tenth more to find out whether there is room again. It refuses the rest itself.
 */
import type { DescMethod } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";

import { CouponService } from "../gen/coffer/v1/coupon_pb.js";
import { CreditService } from "../gen/coffer/v1/credit_pb.js";
import { ReservationService } from "../gen/coffer/v1/reservation_pb.js";
import { type ErrorDetail, ErrorDetailSchema } from "../gen/coffer/v1/types_pb.js";
import { areValid, type HeadersInit } from "./arguments.js";

/** The class of each method that starts new work. Each class has its own throttle, so that refused views and checks stop no hold. */
const newWork: ReadonlyMap<DescMethod, string> = new Map<DescMethod, string>([
  [ReservationService.method.holdCart, "hold"],
  [ReservationService.method.holdOrder, "hold"],
  [ReservationService.method.reserve, "hold"],
  [CreditService.method.hold, "hold"],
  [CreditService.method.charge, "hold"],
  [ReservationService.method.priceCart, "check"],
  [CouponService.method.checkCode, "check"],
]);

/** Returns the class of a call that starts new work, or undefined. A delivered charge bills work that is done. */
export function newWorkOf(method: DescMethod, input: object): string | undefined {
  const isDelivered = method === CreditService.method.charge && (input as { delivered?: boolean } | undefined)?.delivered;
  return isDelivered ? undefined : newWork.get(method);
}

// Counts are in tenths of a call, so that they add up exactly.
const call = 10;
const tenth = 1;
const engageAt = 10 * call;
const probesPerSecond = 2 * call;

/** How long a throttle lasts after its last refusal. */
const memoryMs = 5_000;
/** The maximum number of throttles for one server. Calls can name any tenant in their headers. */
const maxThrottles = 1024;
/** The fields that name a configured rate limit. Such a limit says nothing about the server's load. */
const rateLimits = new Set(["key", "rate"]);

/** The client's options that replace a call's own headers. */
export interface Identity {
  token?: string;
  tenant?: string;
  resent?: boolean;
}

/** The throttles of a client at one server, by tenant and class. */
export class Throttles {
  /** In the order of their last refusals. */
  private readonly byKey = new Map<string, Throttle>();

  constructor(private readonly client: Identity) {}

  /** Returns the key of a call's throttle, or undefined if the call is never throttled. */
  keyOf(method: DescMethod, header: HeadersInit, input: object = {}): string | undefined {
    const work = newWorkOf(method, input);
    if (work === undefined || this.client.resent) {
      return undefined;
    }
    if (header === undefined) {
      return work;
    }

    // A call with invalid headers fails on its arguments.
    const own = areValid(header) ? new Headers(header) : undefined;
    if (own === undefined || own.get("Coffer-Resent") === "true") {
      return undefined;
    }

    // Unless a tenant is named, the token decides it.
    const ownToken = this.client.token ? null : own.get("Authorization");
    const otherTenant = this.client.tenant ? null : own.get("Coffer-Tenant") || ownToken;
    return otherTenant ? `${work} ${otherTenant}` : work;
  }

  /** Returns undefined if an attempt may be sent, and otherwise the error that takes its place. */
  refusal(key: string | undefined, isRetry: boolean): ConnectError | undefined {
    const throttle = this.find(key);
    if (throttle === undefined || throttle.admit(performance.now(), isRetry)) {
      return undefined;
    }

    return notSent(throttle.last);
  }

  /** Counts an attempt that the server has evaluated. */
  countAcceptance(key: string | undefined): void {
    this.find(key)?.countAcceptance();
  }

  /** Counts an attempt that was sent and has failed. `isLast` is set if its call ends with it. */
  countFailure(key: string | undefined, error: ConnectError, isLast: boolean): void {
    if (key === undefined) {
      return;
    }

    const [detail] = error.findDetails(ErrorDetailSchema);
    const fromServer = detail !== undefined; // as opposed to a proxy or the network

    if (detail?.reason === "OVERLOADED") {
      if (needsThrottle(detail, isLast)) {
        this.countRefusal(key, detail);
      }
    } else if (error.code === Code.DeadlineExceeded) {
      this.countTimeout(key);
    } else if (fromServer) {
      this.countAcceptance(key);
    }
  }

  /** Counts a timeout that follows a refusal as another one. At ten times its capacity, a server cannot even refuse in time. */
  private countTimeout(key: string): void {
    const throttle = this.find(key);
    if (throttle !== undefined) {
      this.countRefusal(key, throttle.last);
    }
  }

  private countRefusal(key: string, refusal: Refusal): void {
    const throttle = this.find(key) ?? new Throttle();
    throttle.countRefusal(performance.now(), refusal);

    this.byKey.delete(key);
    this.byKey.set(key, throttle);

    if (this.byKey.size > maxThrottles) {
      const [oldest] = this.byKey.keys();
      this.byKey.delete(oldest!);
    }
  }

  /** Returns a throttle, unless its last refusal is forgotten. */
  private find(key: string | undefined): Throttle | undefined {
    const throttle = key === undefined ? undefined : this.byKey.get(key);
    const remembered = throttle !== undefined && performance.now() - throttle.refusedAt < memoryMs;
    return remembered ? throttle : undefined;
  }
}

/** What the client's own refusals repeat of the server's. */
type Refusal = Pick<ErrorDetail, "retryAfterMs" | "flood">;

/** The state of one tenant and class, from its first refusal until that is forgotten. Times are in milliseconds. */
class Throttle {
  refusedAt = 0;
  last: Refusal = { retryAfterMs: 0, flood: false };

  private refusals = 0;
  private engagedAt: number | undefined;
  private sends = 0;
  private retries = 0;
  /** What time has added to each allowance. */
  private probes = 0;

  countRefusal(now: number, refusal: Refusal): void {
    this.refusedAt = now;
    this.last = refusal;
    this.refusals += call;

    if (this.refusals >= engageAt) {
      this.engagedAt ??= now;
    }
  }

  countAcceptance(): void {
    // Ten acceptances cancel a refusal, so a server that refuses 1 call in 20 never engages the throttle.
    if (this.engagedAt === undefined) {
      this.refusals = Math.max(0, this.refusals - tenth);
      return;
    }

    // 100 acceptances allow 110 more attempts, of which 10 may be retries.
    this.sends += call + tenth;
    this.retries += tenth;
  }

  /** Reports whether an attempt may be sent, and if so takes it from the allowances. */
  admit(now: number, isRetry: boolean): boolean {
    if (this.engagedAt === undefined) {
      return true;
    }

    // A client whose calls were all refused earns no acceptances. It still sends 2 calls a second.
    const probes = Math.floor(((now - this.engagedAt) * probesPerSecond) / 1000);
    this.sends += probes - this.probes;
    this.retries += probes - this.probes;
    this.probes = probes;

    const maySend = this.sends >= call;
    const mayRetry = this.retries >= call;
    if (!maySend || (isRetry && !mayRetry)) {
      return false;
    }

    this.sends -= call;
    if (isRetry) {
      this.retries -= call;
    }
    return true;
  }
}

function needsThrottle(refusal: ErrorDetail, isLast: boolean): boolean {
  if (rateLimits.has(refusal.field)) {
    return false;
  }

  // An import with 3,000 callers is refused now and then, and its retries get every call through. A throttle would give
  // their turns to newer calls.
  return refusal.flood || isLast;
}

function notSent({ retryAfterMs, flood }: Refusal): ConnectError {
  const message = "this client did not send the request, because the server is refusing new work";
  const next = "wait for the retry delay, then send the same request";
  const detail = { desc: ErrorDetailSchema, value: { reason: "OVERLOADED", message, next, retryAfterMs, flood } };
  return new ConnectError(`OVERLOADED: ${message}; ${next}`, Code.Unavailable, undefined, [detail]);
}
