# Shopify: the exports of discounts, gift cards and orders.
codes:
  recognize: [[Name, Value Type, Times Used In Total], [Name, Value Type, Times Used]]
  columns:
    code: [Name]
    used: [Times Used In Total, Times Used]
    max_uses: [Usage Limit Per Code, Usage Limit]
    per_customer: [Applies Once Per Customer]
  unlimited: [""]
  titles: true
  only:
    Method: [Code, Discount code]
  require: # the export does not say which customers a discount is for
    Customer Selection: [all, ""]
    Context: [all, ""]
  payload: [
    Value, Value Type, Type, Discount Class, Minimum Purchase Requirements,
    Combines with Order Discounts, Combines with Product Discounts, Combines with Shipping Discounts]
wallets: # Shopify exports only the last characters of a card; add a column with the whole code
  recognize: [[Last Characters]]
  columns:
    customer: []
  ignored: [Masked Code]
usage:
  recognize: [[Name, Financial Status, Discount Code]]
  columns:
    order: [Name]
  only:
    Financial Status: [paid, partially_paid, partially_refunded, authorized, pending]
  ignored: [
    Fulfillment Status, Lineitem quantity, Lineitem fulfillment status, Cancelled at, Refunded Amount,
    Outstanding Balance, Tax 1 Value, Tax 2 Value, Tax 3 Value, Tax 4 Value, Tax 5 Value]
