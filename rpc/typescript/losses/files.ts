/** The two files of a reconciliation. Stripe writes one from its events, and the shop the other from its database. */
import type Stripe from "stripe";

import type { Sale } from "./sale.js";

type Transaction = { category: string; source: string; intent: string; gross: number; fee: number };

const disputeFee = 1500;
const created = new Date().toISOString().slice(0, 19).replace("T", " ");

/** Returns Stripe's itemized balance report. */
export function balanceReport(sales: Sale[]): string {
  const rows = ["balance_transaction_id,created_utc,currency,gross,fee,net,reporting_category,source_id,payment_intent_id,payment_metadata[coffer_order]"];

  for (const { purchase } of sales) {
    const transactions = purchase.events.flatMap((payload) => transactionOf(JSON.parse(payload)) ?? []);
    for (const { category, source, intent, gross, fee } of transactions) {
      const amounts = [gross, fee, gross - fee].map(dollars);
      const order = purchase.intents.get(intent)!.metadata.coffer_order;
      rows.push([`txn_${rows.length}`, created, "usd", ...amounts, category, source, intent, order].join());
    }
  }
  return `${rows.join("\n")}\n`;
}

export function orderFile(sales: Sale[]): string {
  const rows = sales.map(({ id, row }) => [id, row.state, dollars(row.paid), dollars(row.refunded), dollars(row.discount), "USD"].join());
  return `order_id,state,paid,refunded,benefit,currency\n${rows.join("\n")}\n`;
}

/** Returns how an event moves the balance, if it does. Stripe withdraws a disputed amount as soon as the dispute opens. */
function transactionOf({ data: { object } }: Stripe.Event): Transaction | undefined {
  if (object.object === "payment_intent" && object.status === "succeeded") {
    const gross = object.amount_received;
    return { category: "charge", source: object.id.replace("pi_", "ch_"), intent: object.id, gross, fee: 30 + Math.round(gross * 0.029) };
  }
  if (object.object !== "refund" && object.object !== "dispute") {
    return undefined;
  }

  const ids = { source: object.id, intent: String(object.payment_intent) };
  switch (object.status) {
    case "succeeded":
      return { ...ids, category: "refund", gross: -object.amount, fee: 0 };
    case "failed":
      return { ...ids, category: "refund_failure", gross: object.amount, fee: 0 };
    case "needs_response":
      return { ...ids, category: "dispute", gross: -object.amount, fee: disputeFee };
    case "won":
      return { ...ids, category: "dispute_reversal", gross: object.amount, fee: 0 };
    default:
      return undefined;
  }
}

function dollars(cents: number): string {
  return (cents / 100).toFixed(2);
}
