import { once } from "node:events";
import { createServer, type IncomingMessage, request, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";

import { create, toBinary } from "@bufbuild/protobuf";

import { ErrorDetailSchema } from "../src/index.js";

/** What the first call of an outage loses. Without its response, it still takes effect. */
const losses = ["request", "response"] as const;
export type Loss = (typeof losses)[number];

/** A proxy in front of Coffer, for outages that outlast the client's retries. */
export class Link {
  /** The methods that were called since the last `cut`. */
  calls: string[] = [];
  /** The calls that are rejected as if their order were archived. */
  gone?: RegExp;
  /** The calls that are rejected as if the store's format were not raised. */
  unraised?: RegExp;
  /** The calls that reach Coffer with a token that it does not know. */
  revoked?: RegExp;
  /** The calls that are refused as in a flood. */
  overloaded?: RegExp;

  private outage?: { from: number; loss: Loss };
  private lost?: RegExp;
  private target = "";
  private readonly server = createServer({ keepAliveTimeout: 0 }, (incoming, outgoing) => this.serve(incoming, outgoing));

  /** Returns the proxy's URL. */
  async start(target: string): Promise<string> {
    this.target = target;
    await once(this.server.listen(0, "127.0.0.1"), "listening");
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  /** Lets a number of calls pass, and then fails all until `restore`. */
  cut(from = 0, loss: Loss = "request"): void {
    this.calls = [];
    this.outage = { from, loss };
  }

  /** Whether the outage has begun. */
  get down(): boolean {
    return this.outage !== undefined && this.calls.length > this.outage.from;
  }

  restore(): void {
    this.outage = undefined;
    this.gone = undefined;
    this.unraised = undefined;
    this.revoked = undefined;
    this.overloaded = undefined;
  }

  /** Runs a story without an outage, and then with one from each of its calls on. Returns those calls. */
  async sweep(story: (name: string) => Promise<void>): Promise<string[]> {
    this.cut(Infinity);
    await story("uncut");
    const calls = [...this.calls];

    for (const [i, method] of calls.entries()) {
      const isRead = /^(Get|Check)/.test(method); // to which both losses are the same
      for (const loss of isRead ? losses.slice(0, 1) : losses) {
        this.cut(i, loss);
        await story(`${i}-${loss}`).catch((error: Error) => {
          throw new Error(`without the ${loss} of call ${i}, ${method}: ${error.stack}`);
        });
      }
    }
    return calls;
  }

  /** Runs an action whose calls are neither counted nor cut off. */
  async spared<T>(action: () => Promise<T>): Promise<T> {
    const { calls, outage } = this;
    this.cut(Infinity);
    try {
      return await action();
    } finally {
      this.calls = calls;
      this.outage = outage;
    }
  }

  /** Runs the action while the matching calls take effect but lose every response. */
  async losing<T>(calls: RegExp, action: () => Promise<T>): Promise<T> {
    this.lost = calls;
    try {
      return await action();
    } finally {
      this.lost = undefined;
    }
  }

  stop(): void {
    this.server.close();
  }

  private serve(incoming: IncomingMessage, outgoing: ServerResponse): void {
    const { url = "", method, headers } = incoming;
    const landsUnanswered = this.outage?.from === this.calls.length && this.outage.loss === "response";
    this.calls.push(url.slice(url.lastIndexOf("/") + 1));

    if (this.down && !landsUnanswered) {
      outgoing.destroy();
      return;
    }
    if (this.gone?.test(url)) {
      reject(outgoing, 400, "failed_precondition", { reason: "GONE" });
      return;
    }
    if (this.unraised?.test(url)) {
      reject(outgoing, 400, "failed_precondition", { reason: "UPGRADE_REQUIRED" });
      return;
    }
    if (this.overloaded?.test(url)) {
      reject(outgoing, 503, "unavailable", { reason: "OVERLOADED", retryAfterMs: 6000, flood: true });
      return;
    }
    if (this.revoked?.test(url)) {
      headers.authorization = "Bearer revoked";
    }

    const forwarded = request(this.target + url, { method, headers }, (response) => {
      if (landsUnanswered || this.lost?.test(url)) {
        response.resume();
        outgoing.destroy();
      } else {
        response.pipe(outgoing.writeHead(response.statusCode!, response.headers));
      }
    });
    incoming.pipe(forwarded).on("error", () => outgoing.destroy());
  }
}

function reject(outgoing: ServerResponse, status: number, code: string, fields: { reason: string; retryAfterMs?: number; flood?: boolean }): void {
  const detail = toBinary(ErrorDetailSchema, create(ErrorDetailSchema, fields));
  const details = [{ type: ErrorDetailSchema.typeName, value: Buffer.from(detail).toString("base64") }];
  outgoing.writeHead(status, { "Content-Type": "application/json" });
  outgoing.end(JSON.stringify({ code, message: fields.reason, details }));
}
