# Stripe: an itemized balance or payout report, or the export of the balance history.
# The payment's id is in its metadata, under payment_id, or else it is the PaymentIntent's.
# The source is the charge, refund or dispute of the row.
# Types: https://docs.stripe.com/reports/reporting-categories and https://docs.stripe.com/reports/balance-transaction-types
kind: statement
columns:
  payment: ["payment_metadata[payment_id]", payment_id (metadata), payment_intent_id]
  payment_fallback: payment_intent_id
  order: ["payment_metadata[coffer_order]", coffer_order (metadata)]
  reference: [source_id, Source]
  amount: [gross, Amount]
  currency: currency
  date: [created_utc, created, Created (UTC)]
  type: [reporting_category, Type]
  original_amount: customer_facing_amount
  original_currency: customer_facing_currency
optional: [payment_fallback, order, original_amount, original_currency]
types:
  paid: [charge, payment]
  returned: [refund, dispute, charge_failure, partial_capture_reversal, payment_refund, payment_failure_refund, payment_reversal]
  reversed: [dispute_reversal, refund_failure]
  review: [adjustment, other_adjustment, payment_unreconciled, unreconciled_customer_funds]
  # These move the shop's own money. A reserve may name a payment, but the customer gets nothing back.
  ignored: [
    fee, stripe_fee, stripe_fx_fee, tax, tax_fee, network_cost, contribution, climate_order_purchase, climate_order_refund, currency_conversion,
    payout, payout_reversal, payout_cancel, payout_failure, payout_minimum_balance_hold, payout_minimum_balance_release, topup, topup_reversal,
    transfer, transfer_reversal, transfer_cancel, transfer_failure, transfer_refund,
    application_fee, application_fee_refund, platform_earning, platform_earning_refund, connect_collection_transfer, connect_reserved_funds,
    reserve_transaction, reserved_funds, risk_reserved_funds, payment_network_reserve_hold, payment_network_reserve_release,
    reserve_hold, reserve_release, tax_fund, fee_credit_funding, inbound_transfer, inbound_transfer_reversal,
    advance, advance_funding, anticipation_repayment, financing_paydown, financing_paydown_reversal, financing_payout, financing_payout_reversal,
    issuing_authorization_hold, issuing_authorization_release, issuing_dispute, issuing_transaction,
    issuing_dispute_provisional_credit, issuing_dispute_provisional_credit_reversal,
    obligation_outbound, obligation_reversal_inbound, stripe_balance_payment_debit, stripe_balance_payment_debit_reversal]
