import type { DescMethodUnary } from "@bufbuild/protobuf";
import { Code, ConnectError, createContextValues, type Transport, type UnaryResponse } from "@connectrpc/connect";

import { type EncodedCommand, encodeCommand, encodeUnordered, mergeCalls, responseOf } from "./command.js";
import { isNewWork } from "./handshakes.js";
import { type Lane, laneOf } from "./lanes.js";
import { isInvalidRequest, NotSentError } from "./retry.js";

/** The number of batches that a client may have in flight. */
const maxBatches = 3;
/** The maximum number of queued commands. */
const maxWaiting = 1 << 14;
/** The time after which a batch in flight counts as stuck and stops delaying queued commands. */
const slowAfterMs = 100;
/**
 * How far the deadlines in a request may differ, as a share of the time that is left. The server's gate leaves a fifth of
 * that time for the work, so its answer still reaches the first caller.
 */
const deadlineSlack = 0.1;

const asNewWork = createContextValues().set(isNewWork, true);

/** One attempt of a command. */
interface Call extends EncodedCommand {
  method: DescMethodUnary;
  input: Record<string, unknown>;
  /** In milliseconds since the epoch, or undefined for none. */
  deadline: number | undefined;
  /** Undefined until the call is sent. */
  batch?: Batch;
  /** Completes the call. Only the first result counts. */
  settle(result: UnaryResponse | ConnectError): void;
}

/** Calls that are sent together. The request is canceled when no caller waits for it. */
interface Batch {
  waiting: Set<Call>;
  abort: AbortController;
}

/**
 * Returns a transport that combines concurrent commands, carts and checks into batches, because HTTP costs many times more
 * than a command. Each caller keeps its own timeout, cancellation and result. A call with its own headers is sent
 * alone, because they could carry a tenant or credentials.
 */
export function withBatching(base: Transport): Transport {
  const batchers = new Map<Lane, Batcher>();

  /** Returns the batcher of a lane, or that in which an earlier call for the order is queued. */
  const batcherFor = (lane: Lane, { order }: EncodedCommand): Batcher => {
    const own = batchers.get(lane) ?? new Batcher(base, lane);
    batchers.set(lane, own);
    return [...batchers.values()].find((other) => order !== undefined && other.orders.has(order)) ?? own;
  };

  return {
    stream: base.stream.bind(base),
    unary(method, signal, timeoutMs, header, input, contextValues) {
      const lane = laneOf(method, input);
      const encode = lane.unordered ? encodeUnordered : encodeCommand;

      const command = header || contextValues || signal?.aborted ? undefined : encode(method, input);
      if (command === undefined) {
        return base.unary(method, signal, timeoutMs, header, input, contextValues);
      }
      return batcherFor(lane, command).send({ ...command, method, input }, signal, timeoutMs) as Promise<never>; // the response is of this method
    },
  };
}

/**
 * Queues commands and sends them in batches. An idle batcher sends at the end of the event loop's turn. While batches
 * are in flight, it sends the next when one returns or when as many commands are queued as are in flight; sending
 * earlier would split the callers into ever smaller batches.
 */
class Batcher {
  /** The number of queued calls of each order. */
  readonly orders = new Map<string | undefined, number>();

  private readonly queue = new Set<Call>();
  /** The batches that have been in flight for less than `slowAfterMs`, and their commands. */
  private batches = 0;
  private inFlight = 0;
  private scheduled = false;

  constructor(
    private readonly base: Transport,
    private readonly lane: Lane,
  ) {}

  send(command: Omit<Call, "deadline" | "settle">, signal: AbortSignal | undefined, timeoutMs = 0): Promise<UnaryResponse> {
    if (this.queue.size >= maxWaiting) {
      return Promise.reject(new ConnectError("too many commands are queued in this client", Code.Unavailable, undefined, undefined, new NotSentError()));
    }
    return new Promise((resolve, reject) => {
      const abandon = (message: string, code: Code): void => {
        const unsent = this.dequeue(call);
        call.settle(new ConnectError(message, code, undefined, undefined, unsent ? new NotSentError() : undefined));
        if (call.batch?.waiting.size === 0) {
          call.batch.abort.abort();
        }
      };
      const cancel = (): void => abandon("the call was canceled", Code.Canceled);
      const timer = timeoutMs > 0 ? setTimeout(abandon, timeoutMs, "the operation timed out", Code.DeadlineExceeded) : undefined;
      const call: Call = {
        ...command,
        deadline: timer && Date.now() + timeoutMs,
        settle(result) {
          clearTimeout(timer);
          signal?.removeEventListener("abort", cancel);
          call.batch?.waiting.delete(call);
          if (result instanceof ConnectError) {
            reject(result);
          } else {
            resolve(result);
          }
        },
      };
      signal?.addEventListener("abort", cancel);
      this.queue.add(call);
      this.orders.set(call.order, (this.orders.get(call.order) ?? 0) + 1);
      this.schedule();
    });
  }

  /** Removes a call from the queue, and reports whether it was there. */
  private dequeue(call: Call): boolean {
    if (!this.queue.has(call)) {
      return false;
    }
    this.queue.delete(call);

    const left = (this.orders.get(call.order) ?? 0) - 1;
    if (left > 0) {
      this.orders.set(call.order, left);
    } else {
      this.orders.delete(call.order);
    }
    return true;
  }

  private isDue(): boolean {
    const overflows = this.lane.eager === true && this.queue.size >= this.lane.size;
    return overflows || (this.batches < maxBatches && this.queue.size >= Math.max(1, this.inFlight));
  }

  private schedule(): void {
    if (this.scheduled || this.queue.size === 0) {
      return;
    }
    this.scheduled = true;
    setImmediate(() => {
      this.scheduled = false;
      while (this.isDue()) {
        void this.run();
      }
    });
  }

  /** Sends one batch, with at most one command for each key. */
  private async run(): Promise<void> {
    const batch: Batch = { waiting: new Set(), abort: new AbortController() };
    const keys = new Set<Call["key"]>();
    for (const call of this.queue) {
      if (keys.has(call.key)) {
        continue;
      }
      this.dequeue(call);
      call.batch = batch;
      batch.waiting.add(call);
      if (keys.add(call.key).size === this.lane.size) {
        break;
      }
    }
    this.batches++;
    this.inFlight += keys.size;

    const requests = this.lane.unordered ? groupByDeadline([...batch.waiting]) : [[...batch.waiting]];
    const delivered = Promise.all(requests.map((calls) => this.deliver(calls, batch)));

    let slow: NodeJS.Timeout | undefined;
    await Promise.race([delivered, new Promise((expire) => (slow = setTimeout(expire, slowAfterMs)))]);
    clearTimeout(slow);
    this.batches--;
    this.inFlight -= keys.size;
    this.schedule();
  }

  /**
   * Sends calls in one request and distributes the results. A single command uses its own method. If the whole request
   * is rejected, for example because one command is too large, each half is sent again, so that one bad call cannot
   * fail the others.
   */
  private async deliver(all: Call[], batch: Batch): Promise<void> {
    const calls = all.filter((call) => batch.waiting.has(call));
    const [first] = calls;
    if (first === undefined) {
      return;
    }
    try {
      if (calls.length === 1) {
        return first.settle(await this.base.unary(first.method, batch.abort.signal, timeLeft(first), undefined, first.input));
      }

      const { header, trailer, message } = await this.sendTogether(calls, batch.abort.signal);
      const results = this.lane.resultsOf(message);
      if (results.length !== calls.length) {
        throw new ConnectError(`${calls.length} commands returned ${results.length} results`, Code.Internal);
      }
      for (const [i, { method, settle }] of calls.entries()) {
        const response = responseOf(method, results[i]!);
        settle(response instanceof ConnectError ? response : { stream: false, service: method.parent, method, header, trailer, message: response });
      }
    } catch (reason) {
      const error = ConnectError.from(reason);
      if (calls.length > 1 && isInvalidRequest(error)) {
        await this.deliver(calls.slice(0, calls.length >> 1), batch);
        return this.deliver(calls.slice(calls.length >> 1), batch);
      }
      for (const call of calls) {
        call.settle(error);
      }
    }
  }

  private sendTogether(calls: Call[], signal: AbortSignal): Promise<UnaryResponse> {
    const { method, list, unordered, isNewWork } = this.lane;

    // The last call has the latest deadline, so no caller is cut short by another.
    const timeoutMs = unordered ? timeLeft(calls.at(-1)!) : undefined;
    return this.base.unary(method, signal, timeoutMs, undefined, mergeCalls(list, calls), isNewWork ? asNewWork : undefined);
  }
}

/** Returns the timeout of a request that ends at a call's deadline. */
function timeLeft({ deadline }: Call): number | undefined {
  return deadline && Math.max(1, deadline - Date.now());
}

/**
 * Sorts calls by deadline, and divides them into requests. A request has one timeout, which tells the server how long
 * its carts and checks may wait. So a caller with 300 ms does not travel with one who waits for 5 seconds.
 */
function groupByDeadline(calls: Call[]): Call[][] {
  const deadlineOf = (call: Call): number => call.deadline ?? Number.MAX_VALUE;
  const groups: Call[][] = [];
  let latest = 0;

  for (const call of calls.sort((a, b) => deadlineOf(a) - deadlineOf(b))) {
    const deadline = deadlineOf(call);
    if (deadline > latest) {
      groups.push([]);
      latest = deadline + Math.max(0, deadline - Date.now()) * deadlineSlack;
    }
    groups.at(-1)!.push(call);
  }
  return groups;
}
