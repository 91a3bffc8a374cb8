# Shopify: the order export. The order's id is its name, such as #1001, and its discount is the sum of its benefits.
kind: orders
columns:
  order: Name
  state: Financial Status
  paid: Total
  refunded: Refunded Amount
  amount: Discount Amount
  currency: Currency
includes_gift_cards: true
states:
  paid: [paid, partially_refunded]
  refunded: [refunded]
  cancelled: [voided, expired]
  open: [pending, authorized, partially_paid, unpaid, due]
