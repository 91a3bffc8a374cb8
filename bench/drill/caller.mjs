// The drill's TypeScript caller; see foreignCaller in callers.go. Usage: node caller.mjs URL
import { createInterface } from "node:readline";

import { Coffer } from "../../rpc/typescript/dist/src/index.js";

const { orders } = new Coffer({ baseUrl: process.argv[2] });
const lines = [{ lineId: "socks", priceMinor: 100 }];

createInterface({ input: process.stdin }).on("line", async (orderId) => {
  try {
    const { revision, dueMinor } = await orders.holdCart({ orderId, currency: "USD", lines, codes: ["SALE"] });
    console.log(orderId, "held");
    await orders.commitOrder({ orderId, revision, paymentId: orderId, amountMinor: dueMinor, paid: true });
    console.log(orderId, "paid");
  } catch {
    console.log(orderId, "failed");
  }
});
