// The drill's TypeScript caller; see foreignCaller in callers.go. Usage: node caller.mjs URL
import { createInterface } from "node:readline";

import { Coffer } from "../../rpc/typescript/dist/src/index.js";

const { reservations } = new Coffer({ baseUrl: process.argv[2] });
const benefits = [{ benefitKey: "coupon", budget: "SALE", amountMinor: 1n }];

createInterface({ input: process.stdin }).on("line", async (orderId) => {
  try {
    await reservations.holdOrder({ orderId, revision: 1n, currency: "USD", ttl: { seconds: 900n }, benefits });
    await reservations.commitOrder({ orderId, revision: 1n, paymentId: orderId, paid: true });
    console.log(orderId, "paid");
  } catch {
    console.log(orderId, "failed");
  }
});
