/** Whole objects of Stripe's API, with defaults for the fields that a test does not state. The compiler checks them against Stripe's types. */
import Stripe from "stripe";

let count = 0;

function newId(prefix: string): string {
  return `${prefix}_${++count}`;
}

function nulls<Name extends string>(...names: Name[]): Record<Name, null> {
  return Object.fromEntries(names.map((name) => [name, null])) as Record<Name, null>;
}

export function list<Item>(data: Item[], hasMore = false): Stripe.ApiList<Item> {
  return { object: "list", data, has_more: hasMore, url: "" };
}

const common = { livemode: false, currency: "usd", created: 0, metadata: {} };

export function price(amount: number | null, fields: Partial<Stripe.Price>): Stripe.Price {
  return {
    ...common,
    ...nulls("custom_unit_amount", "lookup_key", "nickname", "recurring", "tax_behavior", "tiers_mode", "transform_quantity"),
    id: newId("price"), object: "price", active: true, billing_scheme: "per_unit", product: "prod_1", type: "one_time",
    unit_amount: amount, unit_amount_decimal: amount === null ? null : Stripe.Decimal.from(amount),
    ...fields,
  };
}

export function line({ id, currency }: Stripe.Price, amount: number, fields: Partial<Stripe.InvoiceLineItem>): Stripe.InvoiceLineItem {
  return {
    ...nulls("description", "invoice", "parent", "pretax_credit_amounts", "subscription"),
    id: newId("il"), object: "line_item", livemode: false, metadata: {}, currency, amount, subtotal: amount, period: { start: 0, end: 0 },
    discount_amounts: [], discountable: true, discounts: [], taxes: [], quantity: 1, quantity_decimal: Stripe.Decimal.from(1),
    pricing: { type: "price_details", price_details: { price: id, product: "prod_1" }, unit_amount_decimal: null },
    ...fields,
  };
}

export function tax(amount: number, tax_behavior: "inclusive" | "exclusive"): Stripe.InvoiceLineItem.Tax {
  return { amount, tax_behavior, tax_rate_details: null, taxability_reason: "standard_rated", taxable_amount: null, type: "tax_rate_details" };
}

export function invoice(total: number, fields: Partial<Stripe.Invoice>): Stripe.Invoice {
  return {
    ...common,
    ...nulls(
      "account_country", "account_name", "account_tax_ids", "application", "automatically_finalizes_at", "custom_fields", "customer",
      "customer_account", "customer_address", "customer_email", "customer_name", "customer_phone", "customer_shipping", "customer_tax_exempt",
      "default_payment_method", "default_source", "description", "due_date", "effective_at", "ending_balance", "footer", "from_invoice",
      "last_finalization_error", "latest_revision", "next_payment_attempt", "number", "on_behalf_of", "parent", "receipt_number", "rendering",
      "shipping_cost", "shipping_details", "statement_descriptor", "subtotal_excluding_tax", "test_clock", "total_discount_amounts",
      "total_excluding_tax", "total_pretax_credit_amounts", "total_taxes", "webhooks_delivered_at",
    ),
    id: newId("in"), object: "invoice", status: "open", billing_reason: "manual", collection_method: "charge_automatically",
    total, subtotal: total, amount_due: Math.max(total, 0), amount_remaining: Math.max(total, 0), amount_paid: 0, amount_overpaid: 0,
    amount_shipping: 0, starting_balance: 0, post_payment_credit_notes_amount: 0, pre_payment_credit_notes_amount: 0,
    attempt_count: 0, attempted: false, default_tax_rates: [], discounts: [], issuer: { type: "self" }, lines: list([]), period_start: 0, period_end: 0,
    automatic_tax: { ...nulls("disabled_reason", "liability", "provider", "status"), enabled: false },
    payment_settings: nulls("default_mandate", "payment_method_options", "payment_method_types"),
    status_transitions: nulls("finalized_at", "marked_uncollectible_at", "paid_at", "voided_at"),
    ...fields,
  };
}

export function invoicePayment(invoice: string, amount: number, time: number): Stripe.InvoicePayment {
  return {
    id: newId("inpay"), object: "invoice_payment", livemode: false, currency: "usd", created: time, invoice, is_default: true,
    amount_paid: amount, amount_requested: amount, status: "paid", status_transitions: { canceled_at: null, paid_at: time },
    payment: { type: "payment_intent", payment_intent: newId("pi") },
  };
}

export function refund(payment_intent: string, amount: number): Stripe.Refund {
  return {
    ...common,
    ...nulls(
      "application", "balance_transaction", "charge", "customer", "customer_account", "payment_method", "reason", "receipt_number",
      "source_transfer_reversal", "transfer_reversal",
    ),
    id: newId("re"), object: "refund", status: "succeeded", payment_intent, amount,
  };
}

export function dispute(payment_intent: string, amount: number, status: Stripe.Dispute.Status): Stripe.Dispute {
  const evidence = nulls(
    "access_activity_log", "appeal", "billing_address", "cancellation_policy", "cancellation_policy_disclosure", "cancellation_rebuttal",
    "customer_communication", "customer_email_address", "customer_name", "customer_purchase_ip", "customer_signature",
    "duplicate_charge_documentation", "duplicate_charge_explanation", "duplicate_charge_id", "product_description", "receipt", "refund_policy",
    "refund_policy_disclosure", "refund_refusal_explanation", "service_date", "service_documentation", "shipping_address", "shipping_carrier",
    "shipping_date", "shipping_documentation", "shipping_tracking_number", "uncategorized_file", "uncategorized_text",
  );
  return {
    ...common,
    id: newId("du"), object: "dispute", status, payment_intent, amount, charge: "ch_1", reason: "general", balance_transactions: [],
    enhanced_eligibility_types: [], intended_submission_method: null, is_charge_refundable: false, evidence: { ...evidence, enhanced_evidence: {} },
    evidence_details: { due_by: null, enhanced_eligibility: {}, has_evidence: false, past_due: false, submission_count: 0, submission_method: "not_submitted" },
  };
}

export function creditNote(invoice: string, total: number, fields: Partial<Stripe.CreditNote>): Stripe.CreditNote {
  return {
    ...common,
    ...nulls(
      "customer_account", "customer_balance_transaction", "effective_at", "memo", "out_of_band_amount", "reason", "shipping_cost",
      "subtotal_excluding_tax", "total_excluding_tax", "total_taxes", "voided_at",
    ),
    id: newId("cn"), object: "credit_note", status: "issued", type: "post_payment", invoice, customer: "cus_1", number: "1", pdf: "",
    total, amount: total, subtotal: total, post_payment_amount: total, pre_payment_amount: 0, amount_shipping: 0, discount_amount: 0,
    discount_amounts: [], pretax_credit_amounts: [], refunds: [], lines: list([]),
    ...fields,
  };
}

export function creditNoteLine(amount: number, invoice_line_item?: string): Stripe.CreditNoteLineItem {
  return {
    ...nulls("description", "metadata", "quantity", "unit_amount", "unit_amount_decimal"),
    id: newId("cnli"), object: "credit_note_line_item", livemode: false, type: invoice_line_item ? "invoice_line_item" : "custom_line_item",
    amount, invoice_line_item, discount_amount: 0, discount_amounts: [], pretax_credit_amounts: [], tax_rates: [], taxes: [],
  };
}
