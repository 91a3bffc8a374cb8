/** The person who reconciles the shop with the command line, and applies every repair that a case offers. */
import assert from "node:assert/strict";

import { balanceReport, orderFile } from "./files.js";
import type { Sale } from "./sale.js";
import type { Shop } from "./shop.js";

const maxRounds = 4;

export type Repair = { sale: Sale; command: string };

/** Imports the report, and then compares the order file and repairs until no repair is offered. */
export async function reconcile(shop: Shop, { reportDiffers = false } = {}): Promise<Repair[]> {
  await importReport(shop, reportDiffers);

  const repairs: Repair[] = [];
  for (let round = 0; round < maxRounds; round++) {
    await compareOrders(shop);

    const applied = await repairAll(shop);
    if (applied.length === 0) {
      return repairs;
    }
    repairs.push(...applied);
  }
  assert.fail(`the repairs of ${repairs.at(-1)?.sale.id} do not end`);
}

async function importReport({ dev, sales }: Shop, differs: boolean): Promise<void> {
  const { status, stdout, stderr } = await dev.run(["statement", "import", "-", "--channel", "stripe"], balanceReport(sales));
  assert.equal(status, differs ? 1 : 0, stdout + stderr);
}

async function compareOrders({ dev, sales }: Shop): Promise<void> {
  const { stdout, stderr } = await dev.run(["reconcile", "--orders", "-", "--grace", "0s", "--json"], orderFile(sales));
  assert.ok(stdout, stderr);

  const { orders, moving = 0, unreadable = [] } = JSON.parse(stdout);
  assert.deepEqual({ orders, moving, unreadable }, { orders: sales.length, moving: 0, unreadable: [] });
}

async function repairAll(shop: Shop): Promise<Repair[]> {
  const repairs: Repair[] = [];
  for (const { caseId, orderId } of await shop.openCases()) {
    assert.ok(orderId, `${caseId} is about no order`);

    const sale = shop.sale(orderId);
    const { repair } = await shop.dev.coffer.cases.getCase({ caseId });
    const command = repair?.command.case;
    if (!command) {
      continue;
    }

    // A customer who has goods does not get the gift card back.
    const flags = command === "reversePayment" ? ["--wallets", sale.quantity > 0 ? "keep" : "return"] : [];
    const { status, stdout, stderr } = await shop.dev.run(["case", "repair", caseId, ...flags]);
    assert.equal(status, 0, `${caseId}: ${stdout}${stderr}`);

    repairs.push({ sale, command });
  }
  return repairs;
}
