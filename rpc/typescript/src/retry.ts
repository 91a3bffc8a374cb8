import { setTimeout as sleep } from "node:timers/promises";

import { MethodOptions_IdempotencyLevel } from "@bufbuild/protobuf/wkt";
import { Code, ConnectError, type Transport } from "@connectrpc/connect";

import { argumentFault } from "./arguments.js";
import { CofferError, isRejection } from "./error.js";
import { type Identity, Throttles } from "./throttle.js";

/** Controls how calls are retried. */
export interface RetryOptions {
  /** The longest that a call may take with all its attempts, unless it has its own `timeoutMs`. Defaults to 5 seconds for `orders` and `wallets`, and otherwise to no limit. */
  deadlineMs: number;
  /** The maximum number of attempts per call. Defaults to 8. */
  maxAttempts: number;
  /** The timeout of one attempt. Defaults to 5 seconds. */
  attemptTimeoutMs: number;
  /** Waits between attempts. Tests can replace it. */
  wait(ms: number, signal?: AbortSignal): Promise<void>;
}

const sleepUnlessAborted: RetryOptions["wait"] = (ms, signal) => sleep(ms, undefined, { signal });

const firstDelayMs = 20;
const maxDelayMs = 2_000;
/** To Connect, a timeout that is not positive means none. */
const noTimeout = 0;

/**
 * Returns a transport that retries a call while that may help. Each attempt is the same request, so a command takes
 * effect once for its key. A call's `timeoutMs` covers all its attempts.
 * An attempt that the throttle refuses is handled like the server's refusal.
 * Streams are not retried, because only the caller knows where to resume.
 */
export function withRetries(base: Transport, options: Partial<RetryOptions> & Identity): Transport {
  const { deadlineMs = Infinity, maxAttempts = 8, attemptTimeoutMs = 5_000, wait = sleepUnlessAborted } = options;
  if (typeof deadlineMs !== "number" || !(deadlineMs > 0)) {
    throw new RangeError(`deadlineMs must be a positive number, not ${deadlineMs}`);
  }

  const throttles = new Throttles(options);

  return {
    stream: base.stream.bind(base),
    async unary(method, signal, timeoutMs, header, input, contextValues) {
      const allowedMs = timeoutMs ?? deadlineMs;
      const end = Date.now() + allowedMs;
      const command = method.idempotency !== MethodOptions_IdempotencyLevel.NO_SIDE_EFFECTS;
      const throttleKey = signal?.aborted ? undefined : throttles.keyOf(method, header, input);
      let lost = false;
      let sent = 0;

      for (let attempt = 1; ; attempt++) {
        const throttled = throttles.refusal(throttleKey, sent > 0);
        let cause = throttled;
        if (cause === undefined) {
          try {
            const time = allowedMs > 0 ? attemptTime(attemptTimeoutMs, end) : noTimeout;
            const response = await base.unary(method, signal, time, header, input, contextValues);
            throttles.countAcceptance(throttleKey);
            return response;
          } catch (reason) {
            cause = ConnectError.from(reason);
          }

          const fault = argumentFault(cause, method, header, input);
          if (fault) {
            throw new CofferError(fault, sent, lost);
          }
          sent++;
        }

        const result = classify(cause);
        lost ||= command && result.lost;
        const error = new CofferError(cause, sent, lost && !result.settled);

        const pause = backoff(attempt, error.detail.retryAfterMs);
        const isLast = !result.retry || signal?.aborted || attempt >= maxAttempts || Date.now() + pause >= end;
        if (!throttled) {
          throttles.countFailure(throttleKey, cause, isLast);
        }

        if (isLast) {
          throw error;
        }
        await wait(pause, signal).catch(() => {
          throw error;
        });
      }
    },
  };
}

/** Returns the timeout of the next attempt. It stays positive even if a pause has overrun the call's end. */
function attemptTime(attemptTimeoutMs: number, end: number): number {
  const left = Math.max(1, end - Date.now());
  const time = attemptTimeoutMs > 0 ? Math.min(attemptTimeoutMs, left) : left;
  return time === Infinity ? noTimeout : Math.ceil(time);
}

/** Reports whether a request was rejected for its content, as opposed to its credentials. */
export function isInvalidRequest(error: ConnectError): boolean {
  return isRejection(error) && error.code !== Code.Unauthenticated && error.code !== Code.PermissionDenied;
}

/** The cause of an error whose command never left the client. */
export class NotSentError extends Error {
  override readonly message = "the command was not sent";
}

/**
 * Classifies the error of one attempt. `retry`: another attempt may succeed. `lost`: this attempt
 * may have taken effect. `settled`: the server checked the command's key, so this response also
 * applies to earlier attempts.
 */
function classify(error: ConnectError): { retry: boolean; lost: boolean; settled: boolean } {
  const fromServer = error.details.length > 0; // as opposed to a proxy or the network
  if (isRejection(error)) {
    return { retry: false, lost: false, settled: fromServer && isInvalidRequest(error) };
  }
  return {
    retry: !(fromServer && error.code === Code.Internal),
    lost: fromServer ? error.code !== Code.Unavailable : !neverSent(error),
    settled: false,
  };
}

/** Reports whether the call failed before its request was sent, including on an untrusted certificate. */
function neverSent(error: unknown): boolean {
  for (let e = error; e instanceof Error; e = e.cause) {
    if (e instanceof NotSentError || ("code" in e && /^(ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UNABLE_TO_VERIFY.*|.*CERT.*)$/.test(String(e.code)))) {
      return true;
    }
  }
  return false;
}

/** Returns the milliseconds to wait: exponential backoff with jitter, and at least the server's retry delay. */
function backoff(attempt: number, retryAfterMs: number): number {
  const ceiling = Math.min(firstDelayMs * 2 ** (attempt - 1), maxDelayMs);
  return Math.max((ceiling * (1 + Math.random())) / 2, retryAfterMs * (1 + Math.random() / 4));
}
