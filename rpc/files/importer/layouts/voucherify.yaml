# Voucherify: the exports of vouchers and of redemptions. One file of vouchers holds both coupons and gift cards.
codes:
  recognize: &vouchers [[code, voucher_type]]
  columns:
    max_uses: [redemption_quantity, Redemption Limit]
    used: [redemption_count, Redeemed Quantity]
    customer: [customer_source_id]
  unlimited: [""]
  only:
    voucher_type: [DISCOUNT_VOUCHER]
  payload: [value, discount_type, discount_amount_limit, discount_effect, discount_unit_type, formula]
  ignored: [is_referral_code, gift_balance, loyalty_balance, Redeemed Amount, category, category_id] # a category is only a label
wallets:
  recognize: *vouchers
  columns:
    balance: [gift_balance]
  hundredths: [gift_balance]
  only:
    voucher_type: [GIFT_VOUCHER]
  ignored: [value, is_referral_code, loyalty_balance, redemption_count]
usage:
  recognize: [[voucher_code, result]]
  columns:
    order: [id]
    cancels: [redemption, redemption_id, related_redemption_id, parent_redemption_id, cancels]
    customer: [customer_source_id, tracking_id]
  only:
    result: [SUCCESS]
    object: [redemption]
  ignored: [order_amount, gift_amount, failure_code]
