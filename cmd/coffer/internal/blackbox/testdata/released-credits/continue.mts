/** Does what a platform does after an upgrade: it gets every webhook again, and settles the journal of its last process. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { Billing, Coffer, CofferError, Meter, type ProviderPayment } from "@coffer-ledger/client";

const folder = "RELEASE";
const coffer = new Coffer({ baseUrl: "http://127.0.0.1:7420", deadlineMs: 60_000 });

const payments: ProviderPayment[] = JSON.parse(readFileSync(join(folder, "payments.json"), "utf8"));
const provider = { payment: async (id: string): Promise<ProviderPayment> => payments.find((payment) => payment.id === id)! };

const billing = new Billing(coffer, provider, { unit: "CREDIT" });
let refused = 0;
for (const { id } of payments) {
  try {
    await billing.sync(id);
  } catch (error) {
    if (!(error instanceof CofferError && error.reason === "UPGRADE_REQUIRED")) {
      throw error;
    }
    refused++;
  }
}

console.log("synced:", payments.length - refused);
console.log("refused:", refused);

const charges: Record<string, string> = JSON.parse(readFileSync(join(folder, "charges.json"), "utf8"));
const meter = new Meter(coffer, { unit: "CREDIT", journal: join(folder, "typescript.jsonl") });
for (const [name, cost] of Object.entries({ raised: 90, lowered: 50, kept: 80 })) {
  meter.setFinalCost(charges[`typescript-${name}`]!, cost);
}

await meter.flush();
console.log("unsettled:", meter.unsettled().size);
await meter.close();
