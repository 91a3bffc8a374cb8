/** The way from the shops to Coffer. It disturbs their HoldCart calls, and records what they resend after a restore. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type IncomingHttpHeaders, type IncomingMessage, request } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";

import type { Dev } from "../test/dev.js";

type Reply = { status: number; headers: IncomingHttpHeaders; body: Buffer };
type Send = (headers?: IncomingHttpHeaders) => Promise<Reply>;

/** Decides what happens to one attempt. Without a reply, its connection breaks. */
export type Fault = (send: Send) => Promise<Reply | undefined>;

/** The calls of one shopper's orders. */
export class Traffic {
  /** The faults of the next attempts of HoldCart. */
  readonly faults: Fault[] = [];
  /** The accepted calls since the last backup. Only holds have a revision. */
  readonly journal: { revision?: number; resend(): Promise<unknown> }[] = [];

  /** Racing tabs may store their holds in either order, but Coffer takes no revision after a higher one. */
  recordHold(revision: number, resend: () => Promise<unknown>): void {
    const higher = this.journal.findIndex((call) => (call.revision ?? 0) > revision);
    this.journal.splice(higher < 0 ? this.journal.length : higher, 0, { revision, resend });
  }
}

export class Network {
  private readonly traffic = new Map<string, Traffic>();
  private readonly server = createServer({ keepAliveTimeout: 0 }, async (incoming, outgoing) => {
    const reply = await this.serve(incoming);
    if (reply) {
      outgoing.writeHead(reply.status, reply.headers).end(reply.body);
    } else {
      outgoing.destroy();
    }
  });

  constructor(private readonly dev: Dev) {}

  /** Returns the URL for the shops, whose clients must not batch. */
  async start(): Promise<string> {
    await once(this.server.listen(0, "127.0.0.1"), "listening");
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  stop(): void {
    this.server.close();
  }

  of(shopper: string): Traffic {
    const traffic = this.traffic.get(shopper) ?? new Traffic();
    this.traffic.set(shopper, traffic);
    return traffic;
  }

  private async serve(incoming: IncomingMessage): Promise<Reply | undefined> {
    const path = incoming.url!;
    const body = await buffer(incoming);
    const { faults, journal } = this.of(/shopper-\d+/.exec(String(body))![0]);
    const send: Send = (headers) => this.forward(path, { ...incoming.headers, ...headers }, body);

    // After a restore, a shop resends the hold that it has stored instead.
    if (path.endsWith("/HoldCart")) {
      const fault = faults.shift();
      return fault ? fault(send) : send();
    }

    const resend = async (): Promise<void> => {
      const again = await send({ "coffer-resent": "true", authorization: `Bearer ${this.dev.operatorToken}` });
      assert.equal(again.status, 200, `${path} is rejected when it is resent: ${again.body}`);
    };

    const reply = await send();
    if (reply.status === 200 && !path.endsWith("/GetOrder")) {
      journal.push({ resend });
    }
    return reply;
  }

  private async forward(path: string, headers: IncomingHttpHeaders, body: Buffer): Promise<Reply> {
    const sent = request(this.dev.baseUrl + path, { method: "POST", headers: { ...headers, "accept-encoding": "identity" } }).end(body);
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    return { status: response.statusCode!, headers: response.headers, body: await buffer(response) };
  }
}
