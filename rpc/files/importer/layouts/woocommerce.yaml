# WooCommerce: coupons, under the names of their post fields and metadata or of the REST API.
codes:
  recognize: &coupons [[discount_type, coupon_amount], [discount_type, individual_use], [post_title, date_expires], [usage_count, date_expires]]
  columns:
    code: &code [post_title, code, coupon_code]
    state: [post_status, status]
    customer: [customer_email, email_restrictions]
  unlimited: ["", "0"]
  ends_at_day_start: true
  require: # store credit from an extension has a balance, and is no coupon
    discount_type: [
      percent, fixed_cart, fixed_product, percent_product, recurring_fee, recurring_percent, sign_up_fee, sign_up_fee_percent,
      Percentage discount, Fixed cart discount, Fixed basket discount, Fixed product discount,
      Cart Discount, Cart % Discount, Product Discount, Product % Discount,
      Recurring Product Discount, Recurring Product % Discount, Sign Up Fee Discount, Sign Up Fee % Discount]
  paused: [pending, Pending Review, private, future, scheduled, auto-draft] # only a published coupon is valid
  payload: [
    discount_type, coupon_amount, amount, free_shipping, individual_use, minimum_amount, maximum_amount,
    limit_usage_to_x_items, exclude_sale_items, product_ids, exclude_product_ids, excluded_product_ids,
    product_categories, exclude_product_categories, excluded_product_categories]
  ignored: [used_by, "meta:_used_by", comment_status, ping_status]
usage: # the same file says who has used each coupon
  recognize: *coupons
  columns:
    code: *code
    customers: [used_by, "meta:_used_by"]
    customer: []
  ignored: [
    post_status, status, comment_status, ping_status, coupon_amount, amount, individual_use, minimum_amount,
    maximum_amount, usage_count, usage_limit, usage_limit_per_user, limit_usage_to_x_items, date_expires,
    date_expires_gmt, expiry_date]
