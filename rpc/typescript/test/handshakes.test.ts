import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { EventEmitter, once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import https from "node:https";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";

import { connectNodeAdapter } from "@connectrpc/connect-node";

import { Coffer, ReservationService } from "../src/index.js";

/** Returns a key and a certificate for the loopback address, in one PEM text. */
function selfSigned(): string {
  const folder = mkdtempSync(join(tmpdir(), "coffer-tls-"));
  try {
    const request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1";
    execFileSync("openssl", [...request.split(" "), "-keyout", "key.pem", "-out", "cert.pem"], { cwd: folder, stdio: "ignore" });
    return readFileSync(join(folder, "key.pem"), "utf8") + readFileSync(join(folder, "cert.pem"), "utf8");
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const pem = selfSigned();

/** Starts a TLS server that handshakes, and answers holds, only when it is told to. The global agent trusts it. */
async function server(t: TestContext) {
  const events = new EventEmitter();
  const holdsAllowed = once(events, "answer holds");
  const sockets: Socket[] = [];
  const state = { allowed: 0, begun: 0 };

  const secure = https.createServer({ key: pem, cert: pem }, connectNodeAdapter({
    routes: (router) => router.service(ReservationService, {
      commitOrder: () => ({ order: {} }),
      holdCart: () => holdsAllowed.then(() => ({})),
      async execute({ commands }) {
        if (commands[0]?.command.case === "holdOrder") {
          await holdsAllowed;
        }
        return { results: commands.map(() => ({ result: { case: "order" as const, value: {} } })) };
      },
    }),
  }));

  /** Lets more connections handshake, in the order of their arrival. */
  const allowHandshakes = (count: number): void => {
    state.allowed += count;
    while (state.begun < Math.min(state.allowed, sockets.length)) {
      secure.emit("connection", sockets[state.begun++]);
    }
  };
  const tcp = createServer({ pauseOnConnect: true, noDelay: true }, (socket) => {
    sockets.push(socket);
    allowHandshakes(0);
    events.emit("connection");
  });
  await new Promise<void>((listening) => tcp.listen(0, "127.0.0.1", listening));

  const original = https.globalAgent;
  const agent = new https.Agent({ keepAlive: true, ca: pem });
  https.globalAgent = agent;
  t.after(() => {
    https.globalAgent = original;
    agent.destroy();
    tcp.close();
    for (const socket of sockets) {
      socket.destroy();
    }
  });

  /** Waits until the server has accepted so many connections, and returns the number that the client has open. */
  const accepted = async (count: number): Promise<number> => {
    while (sockets.length < count) {
      await once(events, "connection");
    }
    return [...Object.values(agent.sockets), ...Object.values(agent.freeSockets)].flat().length;
  };
  const answerHolds = () => events.emit("answer holds");
  const letAllThrough = (): void => {
    allowHandshakes(Infinity);
    answerHolds();
  };

  const coffer = new Coffer({ baseUrl: `https://127.0.0.1:${(tcp.address() as AddressInfo).port}`, maxAttempts: 1, attemptTimeoutMs: 60_000 });
  // A call with its own headers shares no request, so each of these needs a connection.
  const holds = (count: number, timeoutMs?: number) => Array.from({ length: count }, () => coffer.reservations.holdCart({}, { timeoutMs, headers: {} }));
  const commit = (orderId = "paid") => coffer.reservations.commitOrder({ orderId });
  return { coffer, holds, commit, sockets, accepted, allowHandshakes, answerHolds, letAllThrough };
}

test("at most 16 handshakes run at once, and waiting calls take the connections that become free", async (t) => {
  const { holds, sockets, accepted, allowHandshakes, answerHolds } = await server(t);
  const calls = holds(1000);
  assert.equal(await accepted(16), 16);

  allowHandshakes(4);
  assert.equal(await accepted(20), 20);

  // The four open connections serve all calls but the 16 whose handshakes are stuck.
  answerHolds();
  await Promise.all(calls.slice(20));
  assert.equal(sockets.length, 20);

  allowHandshakes(16);
  await Promise.all(calls);
});

test("a call with a free connection does not wait", async (t) => {
  const { holds, commit, sockets, accepted, allowHandshakes, answerHolds, letAllThrough } = await server(t);
  const calls = holds(17);
  allowHandshakes(1);
  answerHolds();
  await Promise.any(calls);
  await accepted(17);

  await commit();
  assert.equal(sockets.length, 17);

  letAllThrough();
  await Promise.all(calls);
});

for (const batched of [false, true]) {
  test(`commits connect before waiting holds, batched ${batched}`, async (t) => {
    const { coffer, holds, commit, accepted, allowHandshakes, letAllThrough } = await server(t);
    const calls = batched ? Array.from({ length: 64 * 40 }, (_, i) => coffer.reservations.holdOrder({ orderId: `o-${i}` })) : holds(200);
    await accepted(16);

    const commits = batched ? [commit("a"), commit("b")] : [commit()];
    await nextTurn();
    allowHandshakes(17);
    await Promise.all(commits);

    letAllThrough();
    await Promise.all(calls as Promise<unknown>[]);
  });
}

test("the deadline holds while a call waits, and the call opens no connection afterwards", async (t) => {
  const { coffer, holds, commit, sockets, accepted, letAllThrough } = await server(t);
  const patient = holds(16);
  await accepted(16);

  await assert.rejects(coffer.reservations.commitOrder({}, { timeoutMs: 50 }), { name: "CofferError", unanswered: true });
  await Promise.all(holds(200, 50).map((call) => assert.rejects(call, { name: "CofferError", unanswered: true })));

  // A hold gives up before its time is over, and so is known not to have been sent.
  await assert.rejects(holds(1, 2000)[0]!, { message: "no connection became free in time", unknown: false });

  letAllThrough();
  await Promise.all(patient);
  await commit();
  assert.equal(sockets.length, 16);
});

test("handshakes that time out or fail free their slots", async (t) => {
  const { holds, commit, letAllThrough } = await server(t);
  await Promise.all(holds(50, 50).map((call) => assert.rejects(call, { unanswered: true })));
  letAllThrough();

  const trusting = https.globalAgent;
  https.globalAgent = new https.Agent();
  await Promise.all(holds(50).map((call) => assert.rejects(call, { message: /self-signed/, unknown: false })));

  https.globalAgent = trusting;
  await commit();
});
