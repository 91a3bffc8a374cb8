/** A gateway that runs the commands of meter_workers_test.go. Its arguments are Coffer's URL and any journal. */
import { createInterface } from "node:readline";

import { Coffer, CofferError, Meter } from "@coffer-ledger/client";

const realNow = performance.now.bind(performance);
performance.now = (): number => 100 * realNow();

const [baseUrl = "", journal = ""] = process.argv.slice(2);
const coffer = new Coffer({ baseUrl, maxAttempts: 3, attemptTimeoutMs: 60_000, deadlineMs: 60_000 });
const meter = new Meter(coffer, { unit: "CREDIT", journal: journal || undefined });
const ends = new Map<string, () => Promise<void>>();

function start(wallet: string, atMost: number): Promise<string> {
  return new Promise((started, failed) => {
    const call: Promise<void> = meter.charge({ wallet, atMost }, (id) => new Promise<void>((end) => {
      ends.set(id, () => {
        end();
        return call;
      });
      started(id);
    }));
    call.catch(failed);
  });
}

async function run(command = "", subject = "", amount = ""): Promise<string> {
  switch (command) {
    case "start":
      return start(subject, Number(amount));
    case "add":
      meter.add(subject, Number(amount));
      break;
    case "keep":
      meter.keepHold(subject);
      break;
    case "end":
      await ends.get(subject)!();
      break;
    case "final":
      meter.setFinalCost(subject, Number(amount));
      break;
    case "flush":
      await meter.flush();
      return meter.unsettled().size > 0 ? "failed" : "ok";
  }
  return "ok";
}

for await (const line of createInterface(process.stdin)) {
  console.log(await run(...line.split(" ")).catch((error) => (error instanceof CofferError ? "failed" : Promise.reject(error))));
}
