# Magento: the export of a cart price rule's codes or the table salesrule_coupon, and the export of gift card accounts.
codes:
  recognize: [[Coupon Code, Used, Times Used], [Coupon Code, Uses, Times Used], [rule_id, code, times_used]]
  columns:
    redeemed: [Used, Uses]
  unlimited: ["", "0"]
wallets:
  recognize: [[Code, Website, Active, Status, Balance]]
  columns:
    ends: [End, Expiration Date, Expire]
