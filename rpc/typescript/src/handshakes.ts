/**
 * Bounds the connections that are being opened. Node opens one for each request that finds none free, and a TLS handshake
 * costs a server more than a checkout. Unbounded, 2,000 calls that time out together would start 2,000 more.
 */
import type { ClientRequest, Agent as HttpAgent } from "node:http";
import https from "node:https";
import type { Socket } from "node:net";

import { Code, ConnectError, createContextKey, type Transport } from "@connectrpc/connect";

import { NotSentError } from "./retry.js";
import { newWorkOf } from "./throttle.js";

const maxHandshakes = 16;

/**
 * New work waits for at most this share of its time: 4 seconds of 5. Otherwise a flood would give each connection to a
 * call with milliseconds left, which would time out and close it, so that no call succeeds.
 */
const patienceOfNewWork = 0.8;

/** Marks a batch of new work, whose method does not show it. */
export const isNewWork = createContextKey(false);

/** The method by which a request asks its agent for a connection. Node's type declarations omit it. */
interface Pool extends HttpAgent {
  addRequest(request: ClientRequest, options: object): void;
}

/** Returns a transport to an https server, which `connect` builds on an agent. New work waits behind all other calls. */
export function withBoundedHandshakes(connect: (agent: https.Agent) => Transport): Transport {
  const handshakes = new Handshakes();
  const first = connect(new QueueingAgent((request, options) => handshakes.add(request, options)));
  const last = connect(new QueueingAgent((request, options) => handshakes.addNewWork(request, options)));

  return {
    stream: first.stream.bind(first),
    unary(method, signal, timeoutMs, header, input, contextValues) {
      const transport = newWorkOf(method, input) || contextValues?.get(isNewWork) ? last : first;
      return transport.unary(method, signal, timeoutMs, header, input, contextValues);
    },
  };
}

/** Requests in the order of their arrival, with their options. */
type Queue = Map<ClientRequest, object>;

/** An agent without connections of its own. */
class QueueingAgent extends https.Agent {
  constructor(readonly addRequest: Pool["addRequest"]) {
    super({ keepAlive: true });
  }
}

/** Passes requests on to Node's global agent, so that the program's certificates and proxy apply. */
class Handshakes {
  private readonly waiting: Queue = new Map();
  private readonly waitingNewWork: Queue = new Map();

  /** The requests whose connections are being opened. */
  private readonly running = new Set<ClientRequest>();
  /** The connections that this client has used. The global agent also has those to other servers. */
  private readonly known = new WeakSet<Socket>();

  add(request: ClientRequest, options: object): void {
    this.waiting.set(request, options);
    this.advance();
  }

  addNewWork(request: ClientRequest, options: object): void {
    this.waitingNewWork.set(request, options);
    this.advance();

    // A batch of commands has no timeout of its own.
    const timeoutMs = Number(request.getHeader("Connect-Timeout-Ms"));
    if (this.waitingNewWork.has(request) && timeoutMs > 0) {
      setTimeout(() => this.giveUp(request), timeoutMs * patienceOfNewWork).unref();
    }
  }

  private giveUp(request: ClientRequest): void {
    const stillWaits = this.waitingNewWork.delete(request) && !request.destroyed;
    if (stillWaits) {
      request.emit("error", new ConnectError("no connection became free in time", Code.DeadlineExceeded, undefined, undefined, new NotSentError()));
    }
  }

  /** Starts each waiting request that can have a free connection or open a new one. */
  private advance(): void {
    for (const queue of [this.waiting, this.waitingNewWork]) {
      for (const [request, options] of queue) {
        const abandoned = request.destroyed; // by its timeout or its caller
        if (abandoned) {
          queue.delete(request);
          continue;
        }

        const mayStart = this.running.size < maxHandshakes || this.hasFreeConnection();
        if (!mayStart) {
          break;
        }

        queue.delete(request);
        this.start(request, options);
      }
    }
  }

  private hasFreeConnection(): boolean {
    const pools = Object.values(https.globalAgent.freeSockets ?? {});
    return pools.some((free) => free?.some((socket) => this.known.has(socket) && !socket.destroyed));
  }

  private start(request: ClientRequest, options: object): void {
    (https.globalAgent as HttpAgent as Pool).addRequest(request, options);
    request.once("socket", (socket) => this.watch(socket));
    if (request.reusedSocket) {
      return;
    }

    const end = (): void => {
      this.running.delete(request);
      this.advance();
    };
    this.running.add(request);
    request.once("close", end);

    // Node finishes writing a request only after the handshake.
    request.once("finish", end);
  }

  private watch(socket: Socket): void {
    if (!this.known.has(socket)) {
      this.known.add(socket);
      socket.on("free", () => this.advance());

      // Node 20 ignores the agent's noDelay under TLS, so each body would wait 40 ms for the acknowledgment of its headers.
      socket.setNoDelay(true);
    }
  }
}
