# The headings that every file may use, including those of Coffer's own exports.
codes:
  columns:
    code: &code [code, coupon code, discount code, promo code, voucher code, coupon, voucher]
    customer: [customer, customer id, user id, holder]
    budget: [budget]
    kind: [kind]
    state: &state [state, status]
    active: &active [active, is active, enabled, is enabled, "enabled?"]
    disabled: &disabled [disabled, is disabled, disabled at, deactivated at, revoked, revoked at, deleted at]
    expired: &expired [expired, is expired, "expired?"]
    used: [times used, used, usage count, use count, used count, redemption count, times redeemed, redemptions]
    redeemed: [redeemed, is redeemed, is used, redeemed at, used at]
    max_uses: [max uses, usage limit, max redemptions, redemption limit, uses per coupon]
    per_customer: [per customer, uses per customer, usage per customer, usage limit per user, once per customer]
    starts: &starts [starts, start, start time, start date, starts at, valid from, from date]
    ends: &ends [
      ends, end, end time, end date, ends at, expires, expires at, expires on, expire time, expiry, expiry date,
      expiration, expiration date, date expires, valid until, valid to, to date]
    ends_utc: [date_expires_gmt] # the same end in UTC, which takes precedence
    percent: [percent, percentage, percent off, percentage off, discount percent, discount percentage]
    amount_off: [amount off, amount_minor]
    free_shipping: [free_shipping]
    minimum: [minimum, minimum_minor]
    cap: [cap, cap_minor]
    payload: [payload]
    payload_inherited: [payload_inherited]
    valid_for_ms: [valid_for_ms]
    notice_ms: [notice_ms]
    claims_per_customer: [claims_per_customer]
    claim_key: [claim_key]
    events: [events]
    fold: [fold]
  unlimited: ["-1", unlimited, ∞]
  ignored: [code_id]
wallets:
  columns:
    code: [code, gift card code, gift card, gift card number, card code, card number, voucher code]
    wallet: [wallet, wallet id]
    customer: [customer, customer id, user id] # names the wallet if there is no other column for it, and no code
    holder: [holder]
    balance: [balance, current balance, remaining balance, store credit, credit, amount, balance_minor, balance_cents]
    reserved: [reserved, reserved_minor]
    currency: &currency [currency, currency code]
    state: *state
    active: *active
    disabled: *disabled
    expired: *expired
    starts: *starts
    ends: *ends
    grant: [grant]
    priority: [priority]
    free: [free]
    price: [] # only if the user or a layout names the column, since a price changes the books
    price_currency: [price currency] # only with a price
    kinds: [kinds]
  minor: [balance_minor, balance_cents, reserved_minor]
  ignored: [initial balance, initial value, initial amount, original balance, original value, original amount]
usage:
  columns:
    code: *code
    limit: [limit]
    state: [status, order status]
    customer: [customer, customer id, user id, attribute.customer, customer email, email]
    customers: [used by]
    attributes: [attributes]
    order: [order id, order, order number, redemption id]
    cancels: [cancels, rolled back redemption] # the order that a rollback takes back
    time: [time, date, used at, redeemed at, order date, created at]
    uses: [uses, times used]
    amount: [amount, discount amount, amount_minor]
    currency: *currency
  minor: [amount_minor]
customers:
  columns:
    customer: [customer, customer id, user id]
