# The everyday calls, which open the API reference and make up everyday.yaml. A call's last example is its typical
# error, and "given" prepares its examples. A test records each status and response:
#
#   COFFER_TEST_REFERENCE=write go test ./node -run TestAPIExamples && proto/generate
---
- tag: Checkout
  title: Checkout
  text: Your shop sends the cart and charges the customer. Price the cart at every view, and hold it when the shopper goes to pay. Coffer says what to charge, whether to ship and what to refund. A discount, gift card or store credit on an order is a benefit. To follow these examples, first run those under Campaigns and gift cards, which create the two codes.
  calls:
    - path: /coffer.v1.ReservationService/PriceCart
      examples:
        - text: A shopper looks at a cart of 100.00, with a coupon for 10% and a gift card of 50.00. Nothing is held.
          request: |-
            {
              "order_id": "o-1",
              "currency": "USD",
              "customer": "c-17",
              "address": "203.0.113.7",
              "lines": [
                {"line_id": "shoes", "price_minor": "6000"},
                {"line_id": "socks", "price_minor": "4000"}
              ],
              "codes": ["SAVE10", "GIFT-3C5V-8W2Z-K7PA"]
            }
          status: 200
          response: |-
            {
              "order_id": "o-1",
              "revision": "0",
              "due_minor": "4000",
              "currency": "USD",
              "total_minor": "10000",
              "discount_minor": "1000",
              "tax_minor": "0",
              "applied": [
                {
                  "kind": "BENEFIT_KIND_COUPON",
                  "amount_minor": "1000",
                  "code_index": 0,
                  "label": "SAVE10",
                  "benefit_key": "coupon:SUMMER",
                  "held_elsewhere_minor": "0"
                },
                {
                  "kind": "BENEFIT_KIND_GIFT_CARD",
                  "amount_minor": "5000",
                  "code_index": 1,
                  "label": "…K7PA",
                  "benefit_key": "card:card-1",
                  "held_elsewhere_minor": "0"
                }
              ],
              "lines": [
                {
                  "line_id": "shoes",
                  "discount_minor": "600",
                  "tax_minor": "0"
                },
                {
                  "line_id": "socks",
                  "discount_minor": "400",
                  "tax_minor": "0"
                }
              ]
            }
        - text: A product page has no order. No automatic campaign is running, so the shoes cost their full price.
          request: |-
            {
              "currency": "USD",
              "lines": [{"line_id": "shoes", "price_minor": "6000"}]
            }
          status: 200
          response: |-
            {
              "revision": "0",
              "due_minor": "6000",
              "currency": "USD",
              "total_minor": "6000",
              "discount_minor": "0",
              "tax_minor": "0",
              "lines": [
                {
                  "line_id": "shoes",
                  "discount_minor": "0",
                  "tax_minor": "0"
                }
              ]
            }
        - text: The line has no price.
          request: |-
            {
              "currency": "USD",
              "lines": [{"line_id": "shoes"}]
            }
          status: 400
          response: |-
            {
              "code": "invalid_argument",
              "message": "INVALID_ARGUMENT: lines[0].price_minor unset is required (allowed: the price of the line, or 0 if it is free); look up the price, and send the whole cart again",
              "reason": "INVALID_ARGUMENT",
              "next": "look up the price, and send the whole cart again",
              "field": "lines[0].price_minor",
              "value": "unset",
              "limit": "the price of the line, or 0 if it is free",
              "retry_after_ms": 0
            }
    - path: /coffer.v1.ReservationService/HoldCart
      given:
        - path: /coffer.v1.ReservationService/HoldCart
          request: '{"order_id": "o-0", "currency": "USD", "lines": [{"line_id": "shoes", "price_minor": "6000"}]}'
        - path: /coffer.v1.ReservationService/CommitOrder
          request: '{"order_id": "o-0", "revision": "1", "payment_id": "pay-0", "amount_minor": "6000", "paid": true}'
      examples:
        - text: The shopper goes to pay. The coupon and the gift card are held, and 40.00 are due, as the cart has shown.
          request: |-
            {
              "order_id": "o-1",
              "currency": "USD",
              "customer": "c-17",
              "address": "203.0.113.7",
              "lines": [
                {"line_id": "shoes", "price_minor": "6000"},
                {"line_id": "socks", "price_minor": "4000"}
              ],
              "codes": ["SAVE10", "GIFT-3C5V-8W2Z-K7PA"]
            }
          status: 200
          response: |-
            {
              "order_id": "o-1",
              "revision": "1",
              "due_minor": "4000",
              "currency": "USD",
              "total_minor": "10000",
              "discount_minor": "1000",
              "tax_minor": "0",
              "applied": [
                {
                  "kind": "BENEFIT_KIND_COUPON",
                  "amount_minor": "1000",
                  "code_index": 0,
                  "label": "SAVE10",
                  "benefit_key": "coupon:SUMMER",
                  "held_elsewhere_minor": "0"
                },
                {
                  "kind": "BENEFIT_KIND_GIFT_CARD",
                  "amount_minor": "5000",
                  "code_index": 1,
                  "label": "…K7PA",
                  "benefit_key": "card:card-1",
                  "held_elsewhere_minor": "0"
                }
              ],
              "lines": [
                {
                  "line_id": "shoes",
                  "discount_minor": "600",
                  "tax_minor": "0"
                },
                {
                  "line_id": "socks",
                  "discount_minor": "400",
                  "tax_minor": "0"
                }
              ],
              "expire_time": "2030-01-01T12:15:00Z",
              "hold": {
                "order_id": "o-1",
                "revision": "1",
                "benefits": [
                  {
                    "benefit_key": "coupon:SUMMER",
                    "budget": "SUMMER",
                    "amount_minor": "1000",
                    "quote": {
                      "rounding": "ROUNDING_UNSPECIFIED",
                      "lines": [
                        {
                          "line_id": "shoes",
                          "quantity": "1",
                          "amount_minor": "600"
                        },
                        {
                          "line_id": "socks",
                          "quantity": "1",
                          "amount_minor": "400"
                        }
                      ]
                    },
                    "code": "SAVE10",
                    "code_type": "CODE_TYPE_UNSPECIFIED"
                  },
                  {
                    "benefit_key": "card:card-1",
                    "wallet": "card-1",
                    "amount_minor": "5000",
                    "code": "GIFT-3C5V-8W2Z-K7PA",
                    "code_type": "CODE_TYPE_UNSPECIFIED"
                  }
                ],
                "ttl": "900s",
                "currency": "USD",
                "attributes": {"address": "203.0.113.7", "customer": "c-17"},
                "up_to_total_minor": "0",
                "total_minor": "10000",
                "lines": [
                  {
                    "line_id": "shoes",
                    "quantity": "0",
                    "price_minor": "6000",
                    "tax_minor": "0"
                  },
                  {
                    "line_id": "socks",
                    "quantity": "0",
                    "price_minor": "4000",
                    "tax_minor": "0"
                  }
                ],
                "minimum_charge_minor": "0",
                "from_cart": true
              }
            }
        - text: The order o-0 was held and committed earlier, so its cart cannot change.
          request: |-
            {
              "order_id": "o-0",
              "currency": "USD",
              "lines": [{"line_id": "shoes", "price_minor": "6000"}]
            }
          status: 400
          response: |-
            {
              "code": "failed_precondition",
              "message": "ORDER_PAID: revision 1 of order \"o-0\" is paid; show the paid order, or use a new order id for a new cart",
              "reason": "ORDER_PAID",
              "next": "show the paid order, or use a new order id for a new cart",
              "field": "revision",
              "value": "1",
              "retry_after_ms": 0
            }
    - path: /coffer.v1.CouponService/CheckCode
      examples:
        - text: A shopper asks for the balance of the gift card. The unpaid order o-1 holds all 50.00.
          request: |-
            {
              "code": "GIFT-3C5V-8W2Z-K7PA",
              "code_type": "CODE_TYPE_GIFT_CARD",
              "attributes": {"customer": "c-17", "address": "203.0.113.7"}
            }
          status: 200
          response: |-
            {
              "valid": true,
              "code_id": "cd_3b768a67f69f4c2d6890c9c4_K7PA",
              "kind": "CODE_KIND_GIFT_CARD",
              "budget": "card-1",
              "currency": "USD",
              "balance_minor": "0",
              "decimals": 2,
              "held_minor": "5000"
            }
        - text: A mistyped code is not valid, and counts as a guess of that address.
          request: |-
            {
              "code": "GIFT-3C5V-8W2Z-K7PB",
              "code_type": "CODE_TYPE_GIFT_CARD",
              "attributes": {"address": "203.0.113.7"}
            }
          status: 200
          response: |-
            {
              "rejection": {
                "reason": "CODE_REFUSED",
                "message": "is not valid for this order",
                "next": "continue without it, or send the next attempt with another code",
                "field": "code",
                "attempt": 0,
                "requested_minor": "0",
                "available_minor": "0",
                "retry_after_ms": 0,
                "code_reason": "UNKNOWN",
                "paid_revision": "0"
              },
              "kind": "CODE_KIND_UNSPECIFIED",
              "balance_minor": "0",
              "decimals": 0,
              "held_minor": "0"
            }
        - text: The name of an attribute is not allowed.
          request: |-
            {
              "code": "GIFT-3C5V-8W2Z-K7PA",
              "code_type": "CODE_TYPE_GIFT_CARD",
              "attributes": {"IP address": "203.0.113.7"}
            }
          status: 400
          response: |-
            {
              "code": "invalid_argument",
              "message": "INVALID_ARGUMENT: attributes \"IP address\" is not a valid attribute name (allowed: a name of 1 to 64 of the characters a-z, 0-9, _ and -); correct the named field",
              "reason": "INVALID_ARGUMENT",
              "next": "correct the named field",
              "field": "attributes",
              "value": "\"IP address\"",
              "limit": "a name of 1 to 64 of the characters a-z, 0-9, _ and -",
              "retry_after_ms": 0
            }
    - path: /coffer.v1.ReservationService/CommitOrder
      given:
        - path: /coffer.v1.ReservationService/HoldCart
          request: '{"order_id": "o-8", "currency": "USD", "lines": [{"line_id": "shoes", "price_minor": "6000"}]}'
      examples:
        - text: The customer has paid the 40.00, and the verdict says to ship.
          request: |-
            {
              "order_id": "o-1",
              "revision": "1",
              "payment_id": "pay-1",
              "amount_minor": "4000",
              "paid": true
            }
          status: 200
          response: |-
            {
              "order": {
                "order_id": "o-1",
                "revision": "1",
                "benefits": [
                  {
                    "benefit_key": "card:card-1",
                    "budget": "card-1",
                    "state": "RESERVATION_STATE_COMMITTED",
                    "currency": "USD",
                    "amount_minor": "5000",
                    "held_minor": "0",
                    "committed_minor": "5000",
                    "reversed_minor": "0",
                    "expire_time": "2030-01-01T12:15:00Z",
                    "attempt": 1
                  },
                  {
                    "benefit_key": "coupon:SUMMER",
                    "budget": "SUMMER",
                    "state": "RESERVATION_STATE_COMMITTED",
                    "currency": "USD",
                    "amount_minor": "1000",
                    "held_minor": "0",
                    "committed_minor": "1000",
                    "reversed_minor": "0",
                    "expire_time": "2030-01-01T12:15:00Z",
                    "attempt": 1
                  }
                ],
                "total_minor": "10000",
                "currency": "USD",
                "due_minor": "0",
                "verdict": "ORDER_VERDICT_SHIP",
                "verdict_revision": "1",
                "difference_minor": "0",
                "owed_minor": "0",
                "to_collect_minor": "0"
              }
            }
        - text: Another order ships now, and a courier is to collect its 60.00 within two weeks.
          request: |-
            {
              "order_id": "o-8",
              "revision": "1",
              "amount_minor": "0",
              "collect_by_time": "2030-01-15T12:00:00Z"
            }
          status: 200
          response: |-
            {
              "order": {
                "order_id": "o-8",
                "revision": "1",
                "total_minor": "6000",
                "currency": "USD",
                "due_minor": "6000",
                "verdict": "ORDER_VERDICT_SHIP",
                "verdict_revision": "1",
                "difference_minor": "0",
                "owed_minor": "0",
                "to_collect_minor": "6000",
                "collect_by_time": "2030-01-15T12:00:00Z"
              }
            }
        - text: The request does not say which revision was paid.
          request: |-
            {
              "order_id": "o-1",
              "payment_id": "pay-1",
              "amount_minor": "4000",
              "paid": true
            }
          status: 400
          response: |-
            {
              "code": "invalid_argument",
              "message": "INVALID_ARGUMENT: revision unset is required, because HoldCart has made the order's revision (allowed: the revision that the customer has paid for); correct the named field",
              "reason": "INVALID_ARGUMENT",
              "next": "correct the named field",
              "field": "revision",
              "value": "unset",
              "limit": "the revision that the customer has paid for",
              "retry_after_ms": 0
            }
    - path: /coffer.v1.ReservationService/ReleaseOrder
      given:
        - path: /coffer.v1.ReservationService/HoldCart
          request: '{"order_id": "o-2", "currency": "USD", "customer": "c-18", "lines": [{"line_id": "shoes", "price_minor": "6000"}], "codes": ["SAVE10"]}'
      examples:
        - text: The customer cancels o-2, which an earlier HoldCart has held with the coupon.
          request: '{"order_id": "o-2"}'
          status: 200
          response: |-
            {
              "order": {
                "order_id": "o-2",
                "revision": "1",
                "total_minor": "6000",
                "currency": "USD",
                "due_minor": "5400",
                "holds_ended": true,
                "verdict": "ORDER_VERDICT_UNPAID",
                "verdict_revision": "0",
                "difference_minor": "0",
                "owed_minor": "0",
                "to_collect_minor": "0"
              }
            }
        - text: The order is already paid.
          request: '{"order_id": "o-1"}'
          status: 400
          response: |-
            {
              "code": "failed_precondition",
              "message": "ILLEGAL_STATE: order_id \"o-1\" is committed and holds nothing; refund it (coffer order refund --all)",
              "reason": "ILLEGAL_STATE",
              "next": "refund it (coffer order refund --all)",
              "field": "order_id",
              "value": "\"o-1\"",
              "state": "COMMITTED",
              "retry_after_ms": 0
            }
    - path: /coffer.v1.ReservationService/RefundOrder
      examples:
        - text: The socks come back. The campaign gets 4.00, the gift card gets 20.00, and you owe the customer 16.00.
          request: |-
            {
              "order_id": "o-1",
              "refund_id": "return-1",
              "lines": [{"line_id": "socks", "quantity": "1"}]
            }
          status: 200
          response: |-
            {
              "order": {
                "order_id": "o-1",
                "revision": "1",
                "benefits": [
                  {
                    "benefit_key": "card:card-1",
                    "budget": "card-1",
                    "state": "RESERVATION_STATE_PARTLY_REVERSED",
                    "currency": "USD",
                    "amount_minor": "5000",
                    "held_minor": "0",
                    "committed_minor": "5000",
                    "reversed_minor": "2000",
                    "expire_time": "2030-01-01T12:15:00Z",
                    "attempt": 1
                  },
                  {
                    "benefit_key": "coupon:SUMMER",
                    "budget": "SUMMER",
                    "state": "RESERVATION_STATE_PARTLY_REVERSED",
                    "currency": "USD",
                    "amount_minor": "1000",
                    "held_minor": "0",
                    "committed_minor": "1000",
                    "reversed_minor": "400",
                    "expire_time": "2030-01-01T12:15:00Z",
                    "attempt": 1
                  }
                ],
                "refund": {
                  "refund_id": "return-1",
                  "state": "ORDER_REFUND_STATE_APPLIED",
                  "shares": [
                    {
                      "benefit_key": "card:card-1",
                      "budget": "card-1",
                      "currency": "USD",
                      "amount_minor": "2000"
                    },
                    {
                      "benefit_key": "coupon:SUMMER",
                      "budget": "SUMMER",
                      "currency": "USD",
                      "amount_minor": "400"
                    }
                  ],
                  "returned": {
                    "lines": [{"line_id": "socks", "quantity": "1"}],
                    "price_minor": "4000",
                    "fee_minor": "0",
                    "owed_minor": "1600",
                    "gift_cards_taken_minor": "0",
                    "paid_minor": "0"
                  }
                },
                "total_minor": "6000",
                "currency": "USD",
                "due_minor": "0",
                "verdict": "ORDER_VERDICT_SHIP",
                "verdict_revision": "1",
                "difference_minor": "0",
                "owed_minor": "1600",
                "to_collect_minor": "0"
              }
            }
        - text: Your provider has refunded the 16.00. After this payout, the order owes nothing.
          request: |-
            {
              "order_id": "o-1",
              "refund_id": "re-1",
              "payment_id": "pay-1",
              "payment_amount_minor": "1600"
            }
          status: 200
          response: |-
            {
              "order": {
                "order_id": "o-1",
                "revision": "1",
                "benefits": [
                  {
                    "benefit_key": "card:card-1",
                    "budget": "card-1",
                    "state": "RESERVATION_STATE_PARTLY_REVERSED",
                    "currency": "USD",
                    "amount_minor": "5000",
                    "held_minor": "0",
                    "committed_minor": "5000",
                    "reversed_minor": "2000",
                    "expire_time": "2030-01-01T12:15:00Z",
                    "attempt": 1
                  },
                  {
                    "benefit_key": "coupon:SUMMER",
                    "budget": "SUMMER",
                    "state": "RESERVATION_STATE_PARTLY_REVERSED",
                    "currency": "USD",
                    "amount_minor": "1000",
                    "held_minor": "0",
                    "committed_minor": "1000",
                    "reversed_minor": "400",
                    "expire_time": "2030-01-01T12:15:00Z",
                    "attempt": 1
                  }
                ],
                "refund": {
                  "refund_id": "re-1",
                  "state": "ORDER_REFUND_STATE_APPLIED",
                  "payment_id": "pay-1",
                  "payment_amount_minor": "1600"
                },
                "total_minor": "6000",
                "currency": "USD",
                "due_minor": "0",
                "verdict": "ORDER_VERDICT_SHIP",
                "verdict_revision": "1",
                "difference_minor": "0",
                "owed_minor": "0",
                "to_collect_minor": "0"
              }
            }
        - text: More units come back than the customer has bought.
          request: |-
            {
              "order_id": "o-1",
              "refund_id": "return-2",
              "lines": [{"line_id": "shoes", "quantity": "2"}]
            }
          status: 400
          response: |-
            {
              "code": "failed_precondition",
              "message": "REFUND_EXCEEDS_COMMITTED: lines[0].quantity 2 exceeds the units of line \"shoes\" that have not come back (allowed: up to 1); list its lines (coffer order get)",
              "reason": "REFUND_EXCEEDS_COMMITTED",
              "next": "list its lines (coffer order get)",
              "field": "lines[0].quantity",
              "value": "2",
              "limit": "up to 1",
              "retry_after_ms": 0
            }
    - path: /coffer.v1.ReservationService/GetOrder
      examples:
        - text: The order after the return and its payout.
          request: '{"order_id": "o-1"}'
          status: 200
          response: |-
            {
              "order": {
                "order_id": "o-1",
                "revision": "1",
                "benefits": [
                  {
                    "benefit_key": "card:card-1",
                    "budget": "card-1",
                    "state": "RESERVATION_STATE_PARTLY_REVERSED",
                    "currency": "USD",
                    "amount_minor": "5000",
                    "held_minor": "0",
                    "committed_minor": "5000",
                    "reversed_minor": "2000",
                    "expire_time": "2030-01-01T12:15:00Z",
                    "attempt": 1
                  },
                  {
                    "benefit_key": "coupon:SUMMER",
                    "budget": "SUMMER",
                    "state": "RESERVATION_STATE_PARTLY_REVERSED",
                    "currency": "USD",
                    "amount_minor": "1000",
                    "held_minor": "0",
                    "committed_minor": "1000",
                    "reversed_minor": "400",
                    "expire_time": "2030-01-01T12:15:00Z",
                    "attempt": 1
                  }
                ],
                "total_minor": "6000",
                "currency": "USD",
                "due_minor": "0",
                "verdict": "ORDER_VERDICT_SHIP",
                "verdict_revision": "1",
                "difference_minor": "0",
                "owed_minor": "0",
                "to_collect_minor": "0"
              },
              "status": "ORDER_STATUS_PARTLY_REFUNDED",
              "paid_revision": "1",
              "last_revision": "1",
              "payment_ids": ["pay-1"],
              "refunds": [
                {
                  "refund_id": "return-1",
                  "state": "ORDER_REFUND_STATE_APPLIED",
                  "shares": [
                    {
                      "benefit_key": "card:card-1",
                      "budget": "card-1",
                      "currency": "USD",
                      "amount_minor": "2000"
                    },
                    {
                      "benefit_key": "coupon:SUMMER",
                      "budget": "SUMMER",
                      "currency": "USD",
                      "amount_minor": "400"
                    }
                  ],
                  "returned": {
                    "lines": [{"line_id": "socks", "quantity": "1"}],
                    "price_minor": "4000",
                    "fee_minor": "0",
                    "owed_minor": "1600",
                    "gift_cards_taken_minor": "0",
                    "paid_minor": "3600"
                  }
                },
                {
                  "refund_id": "re-1",
                  "state": "ORDER_REFUND_STATE_APPLIED",
                  "payment_id": "pay-1",
                  "payment_amount_minor": "1600"
                }
              ],
              "payments": [
                {
                  "payment_id": "pay-1",
                  "revision": "1",
                  "amount_minor": "4000",
                  "standing_minor": "2400",
                  "currency": "USD",
                  "uncaptured_minor": "0"
                }
              ],
              "lines": [
                {
                  "line": {
                    "line_id": "shoes",
                    "quantity": "1",
                    "price_minor": "6000",
                    "tax_minor": "0"
                  },
                  "shares_minor": {
                    "card:card-1": "3000",
                    "coupon:SUMMER": "600"
                  },
                  "money_minor": "2400",
                  "listed_price_minor": "6000",
                  "listed_tax_minor": "0"
                }
              ],
              "fees_minor": "0",
              "waived_minor": "0"
            }
        - text: The order does not exist.
          request: '{"order_id": "o-9"}'
          status: 404
          response: |-
            {
              "code": "not_found",
              "message": "RESERVATION_NOT_FOUND: order_id \"o-9\" is not a known order; check the ID, the tenant and the region",
              "reason": "RESERVATION_NOT_FOUND",
              "next": "check the ID, the tenant and the region",
              "field": "order_id",
              "value": "\"o-9\"",
              "retry_after_ms": 0
            }
    - path: /coffer.v1.ReservationService/ReversePayment
      examples:
        - text: A chargeback takes the rest of the payment. The customer has the shoes, so the gift card stays spent.
          request: |-
            {
              "order_id": "o-1",
              "reversal_id": "dispute-1",
              "payment_id": "pay-1",
              "wallets": "REVERSAL_WALLETS_KEEP"
            }
          status: 200
          response: |-
            {
              "order": {
                "order_id": "o-1",
                "revision": "1",
                "benefits": [
                  {
                    "benefit_key": "card:card-1",
                    "budget": "card-1",
                    "state": "RESERVATION_STATE_PARTLY_REVERSED",
                    "currency": "USD",
                    "amount_minor": "5000",
                    "held_minor": "0",
                    "committed_minor": "5000",
                    "reversed_minor": "2000",
                    "expire_time": "2030-01-01T12:15:00Z",
                    "attempt": 1
                  },
                  {
                    "benefit_key": "coupon:SUMMER",
                    "budget": "SUMMER",
                    "state": "RESERVATION_STATE_REVERSED",
                    "currency": "USD",
                    "amount_minor": "1000",
                    "held_minor": "0",
                    "committed_minor": "1000",
                    "reversed_minor": "1000",
                    "expire_time": "2030-01-01T12:15:00Z",
                    "attempt": 1
                  }
                ],
                "refund": {
                  "refund_id": "dispute-1",
                  "state": "ORDER_REFUND_STATE_APPLIED",
                  "shares": [
                    {
                      "benefit_key": "coupon:SUMMER",
                      "budget": "SUMMER",
                      "currency": "USD",
                      "amount_minor": "600"
                    }
                  ],
                  "payment_id": "pay-1",
                  "reversal": true
                },
                "total_minor": "6000",
                "currency": "USD",
                "due_minor": "3000",
                "verdict": "ORDER_VERDICT_UNDERPAID",
                "verdict_revision": "1",
                "difference_minor": "3000",
                "owed_minor": "0",
                "to_collect_minor": "0"
              }
            }
        - text: The request does not say what happens to gift cards.
          request: |-
            {
              "order_id": "o-1",
              "reversal_id": "dispute-2",
              "payment_id": "pay-1"
            }
          status: 400
          response: |-
            {
              "code": "invalid_argument",
              "message": "INVALID_ARGUMENT: wallets unset must say whether gift cards and store credit return (allowed: REVERSAL_WALLETS_RETURN or REVERSAL_WALLETS_KEEP); correct the named field",
              "reason": "INVALID_ARGUMENT",
              "next": "correct the named field",
              "field": "wallets",
              "value": "unset",
              "limit": "REVERSAL_WALLETS_RETURN or REVERSAL_WALLETS_KEEP",
              "retry_after_ms": 0
            }
    - path: /coffer.v1.ReservationService/HoldOrder
      given:
        - path: /coffer.v1.ReservationService/HoldOrder
          request: '{"order_id": "o-4", "revision": "2", "currency": "USD", "ttl": "900s", "lines": [{"line_id": "socks", "price_minor": "4000"}], "from_cart": true}'
      examples:
        - text: A restore has lost the cart of o-3. Send the stored hold of its HoldCart response unchanged, with the header Coffer-Resent set to true.
          request: |-
            {
              "order_id": "o-3",
              "revision": "1",
              "benefits": [
                {
                  "benefit_key": "coupon:SUMMER",
                  "budget": "SUMMER",
                  "amount_minor": "600",
                  "quote": {
                    "lines": [
                      {
                        "line_id": "shoes",
                        "quantity": "1",
                        "amount_minor": "600"
                      }
                    ]
                  },
                  "code": "SAVE10"
                }
              ],
              "ttl": "900s",
              "currency": "USD",
              "attributes": {"customer": "c-19"},
              "total_minor": "6000",
              "lines": [{"line_id": "shoes", "price_minor": "6000"}],
              "from_cart": true
            }
          status: 200
          response: |-
            {
              "order": {
                "order_id": "o-3",
                "revision": "1",
                "benefits": [
                  {
                    "benefit_key": "coupon:SUMMER",
                    "budget": "SUMMER",
                    "state": "RESERVATION_STATE_RESERVED",
                    "currency": "USD",
                    "amount_minor": "600",
                    "held_minor": "600",
                    "committed_minor": "0",
                    "reversed_minor": "0",
                    "expire_time": "2030-01-01T12:15:00Z",
                    "attempt": 1
                  }
                ],
                "total_minor": "6000",
                "currency": "USD",
                "due_minor": "5400",
                "verdict": "ORDER_VERDICT_UNPAID",
                "verdict_revision": "0",
                "difference_minor": "0",
                "owed_minor": "0",
                "to_collect_minor": "0"
              }
            }
        - text: The backup has a later revision of o-4, so ignore this error.
          request: |-
            {
              "order_id": "o-4",
              "revision": "1",
              "ttl": "900s",
              "currency": "USD",
              "lines": [{"line_id": "shoes", "price_minor": "6000"}],
              "from_cart": true
            }
          status: 400
          response: |-
            {
              "code": "failed_precondition",
              "message": "STALE_REVISION: revision 1 is older than the order's current revision (allowed: above 2); ignore it if a newer cart was sent since; otherwise send a higher revision",
              "reason": "STALE_REVISION",
              "next": "ignore it if a newer cart was sent since; otherwise send a higher revision",
              "field": "revision",
              "value": "1",
              "limit": "above 2",
              "retry_after_ms": 0
            }
- tag: Campaigns
  title: Campaigns and gift cards
  text: A campaign is the money for one promotion, and the API calls it a budget. Create the campaign, fund it, and give it a code. A gift card is a wallet with a code.
  calls:
    - path: /coffer.v1.BudgetService/CreateBudget
      examples:
        - text: A campaign whose codes give 10% off, except on goods with the tag sale.
          request: |-
            {
              "budget": "SUMMER",
              "currency": "USD",
              "discount": {"percent": 10, "except": ["sale"]}
            }
          status: 200
          response: |-
            {
              "budget": {
                "budget": "SUMMER",
                "currency": "USD",
                "state": "BUDGET_STATE_OPEN",
                "policy": {
                  "late_commit": "LATE_COMMIT_RECLAIM",
                  "exhaustion": "EXHAUSTION_EXACT",
                  "on_unavailable": "ON_UNAVAILABLE_FAIL_CLOSED",
                  "over_commit": {"percent": 0, "amount_minor": "0"},
                  "max_lifetime": "604800s",
                  "risk": "RISK_CLASS_DEFAULT"
                },
                "buckets": 1,
                "routing_epoch": 1,
                "create_time": "2030-01-01T12:00:00Z",
                "balances": {
                  "funded_minor": "0",
                  "available_minor": "0",
                  "reserved_minor": "0",
                  "committed_minor": "0",
                  "reversed_minor": "0"
                },
                "kind": "BUDGET_KIND_PROMOTION",
                "alerts": {"spent_percent": 0, "dry_within": "0s"},
                "version": "0",
                "discount": {
                  "percent": 10,
                  "amount_minor": "0",
                  "minimum_minor": "0",
                  "cap_minor": "0",
                  "buy": 0,
                  "get": 0,
                  "except": ["sale"],
                  "minimum_units": "0",
                  "max_units": "0",
                  "price_minor": "0"
                },
                "availability": "AVAILABILITY_NOT_FUNDED"
              }
            }
        - text: The name is taken by a campaign in another currency.
          request: '{"budget": "SUMMER", "currency": "EUR"}'
          status: 409
          response: |-
            {
              "code": "already_exists",
              "message": "IDEMPOTENCY_CONFLICT: budget SUMMER exists with different values for currency, discount; send the same values, or use another key, name or attempt",
              "reason": "IDEMPOTENCY_CONFLICT",
              "next": "send the same values, or use another key, name or attempt",
              "field": "budget",
              "value": "SUMMER",
              "state": "OPEN",
              "retry_after_ms": 0,
              "differing_fields": ["currency", "discount"]
            }
    - path: /coffer.v1.BudgetService/FundBudget
      examples:
        - text: The campaign may give 5,000.00 in discounts.
          request: |-
            {
              "budget": "SUMMER",
              "amount_minor": "500000",
              "currency": "USD",
              "idempotency_key": "summer-1"
            }
          status: 200
          response: |-
            {
              "budget": {
                "budget": "SUMMER",
                "currency": "USD",
                "state": "BUDGET_STATE_OPEN",
                "policy": {
                  "late_commit": "LATE_COMMIT_RECLAIM",
                  "exhaustion": "EXHAUSTION_EXACT",
                  "on_unavailable": "ON_UNAVAILABLE_FAIL_CLOSED",
                  "over_commit": {"percent": 0, "amount_minor": "0"},
                  "max_lifetime": "604800s",
                  "risk": "RISK_CLASS_DEFAULT"
                },
                "buckets": 1,
                "routing_epoch": 1,
                "create_time": "2030-01-01T12:00:00Z",
                "balances": {
                  "funded_minor": "500000",
                  "available_minor": "500000",
                  "reserved_minor": "0",
                  "committed_minor": "0",
                  "reversed_minor": "0"
                },
                "kind": "BUDGET_KIND_PROMOTION",
                "alerts": {"spent_percent": 0, "dry_within": "0s"},
                "version": "0",
                "discount": {
                  "percent": 10,
                  "amount_minor": "0",
                  "minimum_minor": "0",
                  "cap_minor": "0",
                  "buy": 0,
                  "get": 0,
                  "except": ["sale"],
                  "minimum_units": "0",
                  "max_units": "0",
                  "price_minor": "0"
                },
                "availability": "AVAILABILITY_OPEN"
              }
            }
        - text: A second funding reuses the key of the first.
          request: |-
            {
              "budget": "SUMMER",
              "amount_minor": "100000",
              "currency": "USD",
              "idempotency_key": "summer-1"
            }
          status: 409
          response: |-
            {
              "code": "already_exists",
              "message": "IDEMPOTENCY_CONFLICT: idempotency_key \"summer-1\" was first used for FUND of budget SUMMER with different values for amount_minor (500000); send the same values, or use another key, name or attempt",
              "reason": "IDEMPOTENCY_CONFLICT",
              "next": "send the same values, or use another key, name or attempt",
              "field": "idempotency_key",
              "value": "\"summer-1\"",
              "retry_after_ms": 0,
              "differing_fields": ["amount_minor"]
            }
    - path: /coffer.v1.CouponService/CreateCode
      examples:
        - text: A code for the campaign's discount, which each customer can use once.
          request: |-
            {
              "budget": "SUMMER",
              "code": "SAVE10",
              "terms": {"uses_per_customer": "1"}
            }
          status: 200
          response: |-
            {
              "coupon": {
                "code_id": "cd_3b768a67f69f4c2d6890c9c4_E10",
                "code": "SAVE10",
                "budget": "SUMMER",
                "kind": "CODE_KIND_SHARED",
                "state": "CODE_STATE_ACTIVE",
                "terms": {
                  "uses": "-1",
                  "uses_per_customer": "1",
                  "claims_per_customer": "1"
                },
                "used": "0",
                "create_time": "2030-01-01T12:00:00Z",
                "discount": {
                  "percent": 10,
                  "amount_minor": "0",
                  "minimum_minor": "0",
                  "cap_minor": "0",
                  "buy": 0,
                  "get": 0,
                  "except": ["sale"],
                  "minimum_units": "0",
                  "max_units": "0",
                  "price_minor": "0"
                },
                "availability": "AVAILABILITY_ACTIVE"
              }
            }
        - text: The code exists with another discount.
          request: |-
            {
              "budget": "SUMMER",
              "code": "SAVE10",
              "terms": {"payload": "{\"percent\":20}"}
            }
          status: 409
          response: |-
            {
              "code": "already_exists",
              "message": "CODE_EXISTS: code SAVE10 already belongs to budget SUMMER; use another code; case, spaces and dashes are ignored",
              "reason": "CODE_EXISTS",
              "next": "use another code; case, spaces and dashes are ignored",
              "field": "code",
              "value": "SAVE10",
              "state": "ACTIVE",
              "retry_after_ms": 0
            }
    - path: /coffer.v1.CreditService/SellGiftCard
      examples:
        - text: A printed card of 50.00. Omit the code to have Coffer generate it.
          request: |-
            {
              "idempotency_key": "sale-1",
              "wallet": "card-1",
              "amount_minor": "5000",
              "currency": "USD",
              "code": "GIFT-3C5V-8W2Z-K7PA"
            }
          status: 200
          response: |-
            {
              "wallet": {
                "wallet": "card-1",
                "currency": "USD",
                "state": "BUDGET_STATE_OPEN",
                "policy": {
                  "overdraft_minor": "0",
                  "debt_cap_minor": "0",
                  "late_settle": "LATE_COMMIT_RECLAIM",
                  "max_lifetime": "604800s",
                  "refund_grace": "0s",
                  "alert_below_minor": "0",
                  "settle_into_debt": true
                },
                "create_time": "2030-01-01T12:00:00Z",
                "balance_minor": "5000",
                "debt_minor": "0",
                "spendable_minor": "5000",
                "held_minor": "0",
                "spent_minor": "0",
                "granted_minor": "5000",
                "grants": [
                  {
                    "grant": "sale-1",
                    "left_minor": "5000",
                    "priority": 1000,
                    "entry_seq": "2"
                  }
                ],
                "permanent_minor": "5000",
                "expiring_minor": "0",
                "free_minor": "0",
                "bought_minor": "5000",
                "expiring_total_minor": "0",
                "availability": "AVAILABILITY_UNSPECIFIED"
              },
              "code": "GIFT-3C5V-8W2Z-K7PA",
              "code_id": "cd_3b768a67f69f4c2d6890c9c4_K7PA"
            }
        - text: The printed card is already sold.
          request: |-
            {
              "idempotency_key": "sale-2",
              "amount_minor": "5000",
              "currency": "USD",
              "code": "GIFT-3C5V-8W2Z-K7PA"
            }
          status: 409
          response: |-
            {
              "code": "already_exists",
              "message": "CODE_EXISTS: code …K7PA already belongs to budget card-1; use another code; case, spaces and dashes are ignored",
              "reason": "CODE_EXISTS",
              "next": "use another code; case, spaces and dashes are ignored",
              "field": "code",
              "value": "…K7PA",
              "state": "ACTIVE",
              "retry_after_ms": 0
            }
- tag: Credits
  title: Usage credits
  text: A wallet has one customer's prepaid credits. A charge is the bill for one piece of work, and the API calls it a job. Hold credits before the work starts, and settle the cost when it ends.
  calls:
    - path: /coffer.v1.CreditService/CreateWallet
      examples:
        - text: A wallet for the customer acme.
          request: '{"wallet": "acme", "currency": "CREDIT"}'
          status: 200
          response: |-
            {
              "wallet": {
                "wallet": "acme",
                "currency": "CREDIT",
                "state": "BUDGET_STATE_OPEN",
                "policy": {
                  "overdraft_minor": "0",
                  "late_settle": "LATE_COMMIT_RECLAIM",
                  "max_lifetime": "604800s",
                  "refund_grace": "0s",
                  "alert_below_minor": "0",
                  "settle_into_debt": true
                },
                "create_time": "2030-01-01T12:00:00Z",
                "balance_minor": "0",
                "debt_minor": "0",
                "spendable_minor": "0",
                "held_minor": "0",
                "spent_minor": "0",
                "granted_minor": "0",
                "permanent_minor": "0",
                "expiring_minor": "0",
                "free_minor": "0",
                "bought_minor": "0",
                "expiring_total_minor": "0",
                "availability": "AVAILABILITY_UNSPECIFIED"
              }
            }
        - text: The wallet exists with another unit.
          request: '{"wallet": "acme", "currency": "TOKEN"}'
          status: 409
          response: |-
            {
              "code": "already_exists",
              "message": "IDEMPOTENCY_CONFLICT: budget acme exists with different values for currency (CREDIT); send the same values, or use another key, name or attempt",
              "reason": "IDEMPOTENCY_CONFLICT",
              "next": "send the same values, or use another key, name or attempt",
              "field": "budget",
              "value": "acme",
              "state": "OPEN",
              "retry_after_ms": 0,
              "differing_fields": ["currency"]
            }
    - path: /coffer.v1.CreditService/Grant
      examples:
        - text: The customer has bought 1,000 credits for 10.00 USD.
          request: |-
            {
              "wallet": "acme",
              "amount_minor": "1000",
              "currency": "CREDIT",
              "price_minor": "1000",
              "price_currency": "USD",
              "idempotency_key": "pay-7"
            }
          status: 200
          response: |-
            {
              "wallet": {
                "wallet": "acme",
                "currency": "CREDIT",
                "state": "BUDGET_STATE_OPEN",
                "policy": {
                  "overdraft_minor": "0",
                  "late_settle": "LATE_COMMIT_RECLAIM",
                  "max_lifetime": "604800s",
                  "refund_grace": "0s",
                  "alert_below_minor": "0",
                  "settle_into_debt": true
                },
                "create_time": "2030-01-01T12:00:00Z",
                "balance_minor": "1000",
                "debt_minor": "0",
                "spendable_minor": "1000",
                "held_minor": "0",
                "spent_minor": "0",
                "granted_minor": "1000",
                "permanent_minor": "1000",
                "expiring_minor": "0",
                "free_minor": "0",
                "bought_minor": "1000",
                "expiring_total_minor": "0",
                "availability": "AVAILABILITY_UNSPECIFIED"
              },
              "carried_minor": "0",
              "overage_minor": "0",
              "overage_price_minor": "0"
            }
        - text: The wallet has not been created.
          request: |-
            {
              "wallet": "globex",
              "amount_minor": "1000",
              "currency": "CREDIT",
              "idempotency_key": "pay-8"
            }
          status: 404
          response: |-
            {
              "code": "not_found",
              "message": "BUDGET_NOT_FOUND: budget globex does not exist; create the budget or wallet, or check its name and the tenant",
              "reason": "BUDGET_NOT_FOUND",
              "next": "create the budget or wallet, or check its name and the tenant",
              "field": "budget",
              "value": "globex",
              "retry_after_ms": 0
            }
    - path: /coffer.v1.CreditService/Hold
      examples:
        - text: A call may cost up to 200 credits.
          request: |-
            {
              "job_id": "call-1",
              "wallet": "acme",
              "amount_minor": "200",
              "currency": "CREDIT",
              "ttl": "900s"
            }
          status: 200
          response: |-
            {
              "outcome": {
                "order_id": "call-1",
                "benefit_key": "$job",
                "attempt": 1,
                "budget": "acme",
                "state": "RESERVATION_STATE_RESERVED",
                "amount_minor": "200",
                "held_minor": "200",
                "committed_minor": "0",
                "reversed_minor": "0",
                "expire_time": "2030-01-01T12:15:00Z",
                "time": "2030-01-01T12:00:00Z",
                "bucket": 0,
                "entry_seq": "3",
                "expired_minor": "0",
                "unpaid_minor": "0"
              }
            }
        - text: The wallet has too few credits.
          request: |-
            {
              "job_id": "call-2",
              "wallet": "acme",
              "amount_minor": "5000",
              "currency": "CREDIT",
              "ttl": "900s"
            }
          status: 400
          response: |-
            {
              "code": "failed_precondition",
              "message": "INSUFFICIENT_BUDGET: amount_minor 5000 exceeds what wallet acme has available (allowed: 800); continue without it, request less, or fund it first; a reserve, charge or hold then needs the next attempt",
              "reason": "INSUFFICIENT_BUDGET",
              "next": "continue without it, request less, or fund it first; a reserve, charge or hold then needs the next attempt",
              "field": "amount_minor",
              "value": "5000",
              "limit": "800",
              "retry_after_ms": 0,
              "currency": "CREDIT"
            }
    - path: /coffer.v1.CreditService/Settle
      examples:
        - text: The call has cost 120, so the other 80 return to the wallet.
          request: '{"job_id": "call-1", "amount_minor": "120"}'
          status: 200
          response: |-
            {
              "outcome": {
                "order_id": "call-1",
                "benefit_key": "$job",
                "attempt": 1,
                "budget": "acme",
                "state": "RESERVATION_STATE_COMMITTED",
                "amount_minor": "120",
                "held_minor": "0",
                "committed_minor": "120",
                "reversed_minor": "0",
                "expire_time": "2030-01-01T12:15:00Z",
                "time": "2030-01-01T12:00:00Z",
                "bucket": 0,
                "entry_seq": "4",
                "expired_minor": "0",
                "unpaid_minor": "0"
              }
            }
        - text: A retry states another cost.
          request: '{"job_id": "call-1", "amount_minor": "150"}'
          status: 409
          response: |-
            {
              "code": "already_exists",
              "message": "IDEMPOTENCY_CONFLICT: SETTLE with this key was first sent with different values for amount_minor (120); the original request took effect; send the same values, or use another key, name or attempt",
              "reason": "IDEMPOTENCY_CONFLICT",
              "next": "send the same values, or use another key, name or attempt",
              "state": "COMMITTED",
              "retry_after_ms": 0,
              "differing_fields": ["amount_minor"]
            }
    - path: /coffer.v1.CreditService/ReleaseHold
      given:
        - path: /coffer.v1.CreditService/Hold
          request: '{"job_id": "call-3", "wallet": "acme", "amount_minor": "200", "currency": "CREDIT", "ttl": "900s"}'
      examples:
        - text: An earlier Hold has reserved 200 credits for call-3. That call has failed, so they return.
          request: '{"job_id": "call-3"}'
          status: 200
          response: |-
            {
              "outcome": {
                "order_id": "call-3",
                "benefit_key": "$job",
                "attempt": 1,
                "budget": "acme",
                "state": "RESERVATION_STATE_RELEASED",
                "amount_minor": "200",
                "held_minor": "0",
                "committed_minor": "0",
                "reversed_minor": "0",
                "expire_time": "2030-01-01T12:15:00Z",
                "time": "2030-01-01T12:00:00Z",
                "bucket": 0,
                "entry_seq": "6",
                "expired_minor": "0",
                "unpaid_minor": "0"
              }
            }
        - text: The charge is already settled.
          request: '{"job_id": "call-1"}'
          status: 400
          response: |-
            {
              "code": "failed_precondition",
              "message": "ILLEGAL_STATE: RELEASE requires state RESERVED; attempt 1 is COMMITTED: SETTLE took 120 minor units at 2030-01-01T12:00:00.000Z; check the state of the reservation (coffer order get) or charge (coffer charge get)",
              "reason": "ILLEGAL_STATE",
              "next": "check the state of the reservation (coffer order get) or charge (coffer charge get)",
              "state": "COMMITTED",
              "retry_after_ms": 0,
              "currency": "CREDIT"
            }
    - path: /coffer.v1.CreditService/Refund
      examples:
        - text: Support gives back 20 of the 120 credits.
          request: |-
            {
              "job_id": "call-1",
              "amount_minor": "20",
              "refund_id": "ticket-81"
            }
          status: 200
          response: |-
            {
              "outcome": {
                "order_id": "call-1",
                "benefit_key": "$job",
                "attempt": 1,
                "budget": "acme",
                "state": "RESERVATION_STATE_PARTLY_REVERSED",
                "amount_minor": "20",
                "held_minor": "0",
                "committed_minor": "120",
                "reversed_minor": "20",
                "expire_time": "2030-01-01T12:15:00Z",
                "time": "2030-01-01T12:00:00Z",
                "bucket": 0,
                "entry_seq": "7",
                "expired_minor": "0",
                "unpaid_minor": "0"
              }
            }
        - text: The refund is more than the rest of the charge.
          request: |-
            {
              "job_id": "call-1",
              "amount_minor": "500",
              "refund_id": "ticket-82"
            }
          status: 400
          response: |-
            {
              "code": "failed_precondition",
              "message": "REFUND_EXCEEDS_COMMITTED: amount_minor 500 exceeds the amount charged and not yet refunded (allowed: 100); refund at most what is committed and not yet refunded",
              "reason": "REFUND_EXCEEDS_COMMITTED",
              "next": "refund at most what is committed and not yet refunded",
              "field": "amount_minor",
              "value": "500",
              "limit": "100",
              "state": "PARTLY_REVERSED",
              "retry_after_ms": 0,
              "currency": "CREDIT"
            }
    - path: /coffer.v1.CreditService/GetWallet
      examples:
        - text: The customer has spent 100 credits, and has 900 left.
          request: '{"wallet": "acme"}'
          status: 200
          response: |-
            {
              "wallet": {
                "wallet": "acme",
                "currency": "CREDIT",
                "state": "BUDGET_STATE_OPEN",
                "policy": {
                  "overdraft_minor": "0",
                  "late_settle": "LATE_COMMIT_RECLAIM",
                  "max_lifetime": "604800s",
                  "refund_grace": "0s",
                  "alert_below_minor": "0",
                  "settle_into_debt": true
                },
                "create_time": "2030-01-01T12:00:00Z",
                "balance_minor": "900",
                "debt_minor": "0",
                "spendable_minor": "900",
                "held_minor": "0",
                "spent_minor": "100",
                "granted_minor": "1000",
                "permanent_minor": "900",
                "expiring_minor": "0",
                "free_minor": "0",
                "bought_minor": "900",
                "packs": [
                  {
                    "grant": "pay-7",
                    "amount_minor": "1000",
                    "price_minor": "1000",
                    "price_currency": "USD",
                    "left_minor": "900",
                    "start_time": "2030-01-01T12:00:00Z"
                  }
                ],
                "expiring_total_minor": "0",
                "availability": "AVAILABILITY_OPEN"
              }
            }
        - text: The wallet does not exist.
          request: '{"wallet": "globex"}'
          status: 404
          response: |-
            {
              "code": "not_found",
              "message": "BUDGET_NOT_FOUND: budget globex does not exist; create the budget or wallet, or check its name and the tenant",
              "reason": "BUDGET_NOT_FOUND",
              "next": "create the budget or wallet, or check its name and the tenant",
              "field": "budget",
              "value": "globex",
              "retry_after_ms": 0
            }
