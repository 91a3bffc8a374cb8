# Generated from the schema by proto/generate; do not edit.
components:
  responses:
    Error:
      content:
        application/json:
          schema:
            $ref: '#/components/schemas/ErrorResponse'
      description: An error. Handle it by its reason.
  schemas:
    AppliedBenefit:
      additionalProperties: true
      description: AppliedBenefit is a discount, gift card or store credit that a cart uses.
      properties:
        amount_minor:
          description: What it takes off, or pays. It is 0 for a gift card that the cart does not need.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        benefit_key:
          description: Its name within the order, such as coupon:SPRING.
          type: string
        code_index:
          description: Its position in the request's codes, from 0. Unset if it has no code.
          type: integer
        held_elsewhere_minor:
          description: What other orders hold of a gift card. It returns to the card unless those orders are paid.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        kind:
          $ref: '#/components/schemas/BenefitKind'
        label:
          description: 'A text to show: a shared code, the end of any other code, or the campaign of a discount without a code. For an automatic campaign, that is its display name if it has one.'
          type: string
      type: object
    Availability:
      description: |-
        Availability says whether a campaign, a code or a gift card pays for a new cart in this region now, and otherwise why not. It does as OPEN, ACTIVE or IN_STOCK, if the cart and its customer meet the terms.

        A code that could otherwise be redeemed has the value of its campaign or wallet, such as ENDED.
      enum:
        - AVAILABILITY_UNSPECIFIED
        - AVAILABILITY_OPEN
        - AVAILABILITY_ACTIVE
        - AVAILABILITY_IN_STOCK
        - AVAILABILITY_SCHEDULED
        - AVAILABILITY_NOT_FUNDED
        - AVAILABILITY_SOLD_OUT
        - AVAILABILITY_FROZEN
        - AVAILABILITY_ENDED
        - AVAILABILITY_CLOSED
        - AVAILABILITY_PAUSED
        - AVAILABILITY_USED
        - AVAILABILITY_EXPIRED
        - AVAILABILITY_REVOKED
        - AVAILABILITY_REPLACED
        - AVAILABILITY_HELD
        - AVAILABILITY_AWAITING_APPROVAL
      type: string
    Balances:
      additionalProperties: true
      description: Balances contains the totals of a bucket or budget. They always satisfy available + reserved + committed - reversed = funded.
      properties:
        available_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        committed_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        funded_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        reserved_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        reversed_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    BenefitError:
      additionalProperties: true
      description: BenefitError is the rejection of one benefit of an order.
      properties:
        benefit_key:
          type: string
        detail:
          $ref: '#/components/schemas/ErrorDetail'
      type: object
    BenefitKind:
      enum:
        - BENEFIT_KIND_UNSPECIFIED
        - BENEFIT_KIND_DISCOUNT
        - BENEFIT_KIND_COUPON
        - BENEFIT_KIND_GIFT_CARD
        - BENEFIT_KIND_WALLET
      type: string
    BenefitState:
      additionalProperties: true
      description: BenefitState is the state of one benefit of an order.
      properties:
        amount_minor:
          description: The amount of the benefit. With up_to, it may be less than was requested.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        attempt:
          description: The attempt, which Commit, Extend, Release and Reclaim of a reservation take. Refunds do not need it.
          type: integer
        benefit_key:
          type: string
        budget:
          description: The budget or wallet that pays.
          type: string
        committed_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        currency:
          type: string
        expire_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        held_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        reversed_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        state:
          $ref: '#/components/schemas/ReservationState'
      type: object
    Budget:
      additionalProperties: true
      properties:
        alerts:
          $ref: '#/components/schemas/BudgetAlerts'
        availability:
          $ref: '#/components/schemas/Availability'
        availability_note:
          description: An English sentence that says what the campaign lacks, such as funds, uses or codes. An open campaign has one if it cannot pay a tier of its discount.
          type: string
        balances:
          $ref: '#/components/schemas/Balances'
        buckets:
          type: integer
        budget:
          type: string
        create_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        currency:
          type: string
        discount:
          $ref: '#/components/schemas/Discount'
        display_name:
          description: A human-readable name.
          type: string
        end_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        kind:
          $ref: '#/components/schemas/BudgetKind'
        limits:
          description: The names of the limits that apply to spending from this budget.
          items:
            type: string
          type: array
        policy:
          $ref: '#/components/schemas/BudgetPolicy'
        routing_epoch:
          type: integer
        start_time:
          description: New reservations are accepted from start_time (inclusive) until end_time (exclusive). An unset time means no bound. Existing reservations are not affected.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        state:
          $ref: '#/components/schemas/BudgetState'
        total_uses:
          $ref: '#/components/schemas/TotalUses'
        version:
          description: Increases with every change to the budget other than its balances.
          example: "42"
          pattern: ^[0-9]+$
          type: string
      type: object
    BudgetAlerts:
      additionalProperties: true
      description: BudgetAlerts configures the events that warn that a budget is running low. Each alert fires once for a given funded total. A shared budget has them for this region's share, and for all regions together.
      properties:
        dry_within:
          description: Alert when the budget would be exhausted within this time at the current spending rate. 0s disables the alert.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        spent_percent:
          description: Alert when this percentage of the funds is spent or held. 0 disables the alert.
          type: integer
      type: object
    BudgetKind:
      description: BudgetKind distinguishes promotion budgets from wallets.
      enum:
        - BUDGET_KIND_UNSPECIFIED
        - BUDGET_KIND_PROMOTION
        - BUDGET_KIND_WALLET
      type: string
    BudgetPolicy:
      additionalProperties: true
      properties:
        exhaustion:
          $ref: '#/components/schemas/Exhaustion'
        late_commit:
          $ref: '#/components/schemas/LateCommit'
        max_lifetime:
          description: The maximum lifetime of a hold, including extensions. Defaults to 7 days.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        on_unavailable:
          $ref: '#/components/schemas/OnUnavailable'
        over_commit:
          $ref: '#/components/schemas/OverCommit'
        region:
          description: For a budget shared by several regions, the region that owns this share. Each region has a budget with the same name and its own funds. The field can be set only once.
          maxLength: 32
          type: string
        retention:
          description: How long entries and settled orders stay in the store before they are archived. If 0s, the server's archive.retention setting applies.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        reversal_sink:
          description: The budget that receives refunds after this budget is closed. If empty, they go to this budget's unallocated bucket.
          maxLength: 257
          type: string
        risk:
          $ref: '#/components/schemas/RiskClass'
      type: object
    BudgetState:
      description: BudgetState is the lifecycle state of a budget.
      enum:
        - BUDGET_STATE_UNSPECIFIED
        - BUDGET_STATE_OPEN
        - BUDGET_STATE_FROZEN
        - BUDGET_STATE_CLOSED
      type: string
    CampaignRemark:
      additionalProperties: true
      description: CampaignRemark says why a campaign has given a cart nothing, or why it could not pay what it would give.
      properties:
        campaign:
          description: Empty for a draft that replaces no campaign.
          type: string
        message:
          description: An English sentence for staff, such as "POST did not apply, because the cart has no shipping."
          type: string
      type: object
    CartBenefit:
      additionalProperties: true
      description: CartBenefit is one benefit that an order should hold.
      properties:
        amount_minor:
          description: 'What the benefit is to have cost in the end: including what is already paid, and excluding what was refunded. It must be positive unless zero_cost is set. To go below what is paid, refund the difference.'
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        benefit_key:
          description: The benefit's name within the order, such as coupon:SPRING.
          maxLength: 128
          type: string
        budget:
          description: |-
            The budget that pays. Required unless wallet or code is set.

            A wallet's name is rejected here, so a name that a shopper types cannot spend someone's credit.
          maxLength: 257
          type: string
        code:
          description: The coupon code or gift card to redeem, as in ReserveRequest. Send it with every revision that keeps the benefit; it counts as one use. A different code replaces the hold.
          maxLength: 128
          type: string
        code_type:
          $ref: '#/components/schemas/CodeType'
        currency:
          description: Must match the budget's currency. Defaults to the currency of the request.
          maxLength: 12
          type: string
        line_ids:
          description: 'The priced lines that the benefit pays for. They must have room for amount_minor, unless up_to is set: such benefits share what the others leave of their lines, in the order listed. By default, a discount pays for the goods, and a wallet for all that the discounts leave. It excludes a quote with lines.'
          items:
            type: string
          type: array
        quote:
          $ref: '#/components/schemas/Quote'
        up_to:
          description: 'If true, amount_minor is a maximum: the benefit takes as much of it as the budget and its limits allow. A new benefit is rejected if nothing is left.'
          type: boolean
        wallet:
          description: The wallet that pays, such as store credit or a gift card, as an alternative to budget.
          maxLength: 257
          type: string
        zero_cost:
          description: If true, the benefit costs nothing but counts as a use in limits. amount_minor must be 0.
          type: boolean
      required:
        - benefit_key
      type: object
    CartDiscount:
      description: CartDiscount is a discount that the shop has computed itself. It is given whole or not at all.
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        campaign:
          description: The campaign that pays.
          maxLength: 257
          type: string
        exclusive:
          description: If true, no campaign lowers these lines further, as for an outlet price.
          type: boolean
        line_ids:
          description: The lines that it lowers. Defaults to all goods.
          items:
            type: string
          type: array
      required:
        - campaign
        - amount_minor
      type: object
    CartLine:
      description: CartLine is goods or shipping in a cart.
      properties:
        gift_card:
          description: Marks a gift card that is being bought. Only money can pay for it.
          type: boolean
        line_id:
          maxLength: 128
          type: string
        no_discount:
          description: If true, the line gets no discount, and does not count towards a minimum.
          type: boolean
        price_minor:
          description: The price of all units together, before any discount. Required. A price of 0 makes the line free.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        quantity:
          description: The number of units. Defaults to 1.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        shipping:
          description: Marks a charge for shipping. Of the campaigns' discounts, only free shipping lowers it.
          type: boolean
        tags:
          description: The line's categories, such as shoes or sale, by which a campaign selects or excludes it. Each has up to 64 bytes, and its case and Unicode form are ignored. They are not stored.
          items:
            type: string
          type: array
        tax_percent:
          description: A tax on top of the discounted price, with up to four decimals, such as 8.875. The tax is rounded half up. Leave it 0 if the price includes tax.
          type: number
      required:
        - line_id
      type: object
    CartLinePrice:
      additionalProperties: true
      description: 'CartLinePrice says what a line costs: its price, less discount_minor, plus tax_minor.'
      properties:
        discount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        labels:
          description: With each_line, the labels of the line's discounts.
          items:
            type: string
          type: array
        line_id:
          type: string
        tax_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    ChargeStage:
      description: ChargeStage says how far the work was when its total was taken. The total of the highest stage stands, whichever arrives last.
      enum:
        - CHARGE_STAGE_UNSPECIFIED
        - CHARGE_STAGE_RUNNING
        - CHARGE_STAGE_ENDED
        - CHARGE_STAGE_FINAL
      type: string
    CheckCodeRequest:
      properties:
        attributes:
          additionalProperties:
            type: string
          description: The attributes that the order would have. Failed guesses are counted by customer and by address, unless the server is configured otherwise.
          type: object
        budget:
          description: If set, a code of another budget is refused.
          maxLength: 257
          type: string
        code:
          description: The code as the customer typed it.
          maxLength: 128
          type: string
        code_type:
          $ref: '#/components/schemas/CodeType'
        order_id:
          description: The order that would redeem the code, or a session. If no attribute identifies the customer, guesses are counted by it, and also for all such calls together. A request with neither is rejected, except from operators and proposers.
          maxLength: 128
          type: string
      required:
        - code
      type: object
    CheckCodeResponse:
      additionalProperties: true
      properties:
        balance_minor:
          description: The available balance of a gift card.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        budget:
          description: The budget or wallet that pays, and its currency.
          type: string
        code_id:
          type: string
        currency:
          type: string
        decimals:
          description: The decimal places of the currency's minor unit, such as 2 for BRL and 0 for JPY.
          type: integer
        discount:
          $ref: '#/components/schemas/Discount'
        expire_time:
          description: When the code ends. If only some credits of a gift card expire, it is when the last of those do.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        expiring:
          description: The parts of a gift card's balance that expire, the earliest first.
          items:
            $ref: '#/components/schemas/ExpiringCredits'
          type: array
        held_minor:
          description: What other orders hold of a gift card, beside balance_minor. It returns to the card unless those orders are paid.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        kind:
          $ref: '#/components/schemas/CodeKind'
        payload:
          description: The code's data for the pricing engine. For a code without a payload, it is the discount of the campaign, if a payload can express that.
          type: string
        payload_inherited:
          description: Set if payload comes from the campaign.
          type: boolean
        rejection:
          $ref: '#/components/schemas/ErrorDetail'
        uses_left:
          description: The uses left in this region. Unset if they are unlimited.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        valid:
          type: boolean
      type: object
    CodeKind:
      description: CodeKind says who may know a code.
      enum:
        - CODE_KIND_UNSPECIFIED
        - CODE_KIND_SHARED
        - CODE_KIND_UNIQUE
        - CODE_KIND_GIFT_CARD
      type: string
    CodeState:
      description: CodeState is the state of the code itself. Availability also covers its campaign or wallet.
      enum:
        - CODE_STATE_UNSPECIFIED
        - CODE_STATE_IN_STOCK
        - CODE_STATE_ACTIVE
        - CODE_STATE_USED
        - CODE_STATE_EXPIRED
        - CODE_STATE_REVOKED
        - CODE_STATE_PAUSED
      type: string
    CodeTerms:
      additionalProperties: true
      description: CodeTerms are the conditions of a code.
      properties:
        claims_per_customer:
          description: A customer who has claimed this many of the budget's codes cannot claim this one. Defaults to 1.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        end_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        events:
          description: Publishes a note whenever a code of a batch is claimed, is issued or expires.
          type: boolean
        fold:
          description: Makes uses_per_customer compare customers without regard to case, surrounding space or Unicode form, as in a limit.
          type: boolean
        no_claims:
          description: Keeps the codes of a batch out of the stock, so that no claim hands them out. It is the default, unless the request is claimable.
          type: boolean
        notice:
          description: Publishes the note code.expiring this long before the end, unless the code is in stock or has no uses left.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        payload:
          description: |-
            How the code's discount differs from that of its campaign, as JSON text such as {"percent": 20}.

            The keys percent, amount_minor and free_shipping replace what the campaign gives. All its other terms stay, unless the keys minimum_minor and cap_minor replace them. A minimum of 0 and a cap of null remove them. While an approval rule for UPDATE or LIMIT exists, only UpdateCode can set such a payload.

            Coffer also stores any other text. HoldCart refuses such a coupon, but your shop can price it and call HoldOrder.
          maxLength: 1024
          type: string
        payload_inherited:
          description: Set in a response if the code has no payload of its own, and payload shows its campaign's discount. A request that sets it stores no payload.
          type: boolean
        start_time:
          description: The code is valid from start_time until end_time. An unset time means no bound.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        uses:
          description: The maximum number of uses, or -1 for unlimited. Defaults to 1 for a unique code, and otherwise to unlimited. A shared code may start with 0 in a region that is to receive its uses from other regions.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        uses_per_customer:
          description: The maximum number of uses by each customer. 0 means no maximum.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        valid_for:
          description: Ends the code this long after a customer gets it, unless end_time is earlier. If the code or its campaign has not started by then, the time runs from that start.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
      type: object
    CodeType:
      description: CodeType is what a checkout takes a code for.
      enum:
        - CODE_TYPE_UNSPECIFIED
        - CODE_TYPE_COUPON
        - CODE_TYPE_GIFT_CARD
      type: string
    CommitOrderRequest:
      properties:
        amount_minor:
          description: |-
            The amount that your provider has charged. Required for an order.

            A higher amount for the same payment replaces the earlier amount. Without paid, less than is due is rejected with PAYMENT_TOO_LOW.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        channel:
          description: |-
            The payment provider whose statements must list the payment, if you import statements. It requires payment_id.

            Closing a statement opens a case for a payment that the channel lacks. A payment keeps the first channel that you name.
          maxLength: 128
          type: string
        collect_by_time:
          description: |-
            The date by which you collect the rest, as with cash on delivery or an invoice. The order then ships without a payment. Send it with revision and with amount_minor 0, and without paid and payment_id. Commit each collection later, under its own payment_id.

            If the revision is paid already, the call only sets the date. The furthest date counts, and may be up to a year ahead. An edit needs its own date.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        correlation_id:
          description: An id for tracing. It does not affect the result.
          maxLength: 128
          type: string
        currency:
          description: The currency of amount_minor. Defaults to the order's currency. Any other currency gives the verdict REVIEW.
          maxLength: 12
          type: string
        expected_due_minor:
          description: If set, a new payment is rejected with ILLEGAL_STATE unless the order's due_minor is exactly this amount, so that two people cannot both enter the same collection. A repeat is not checked. Leave it out of a provider's report.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        order_id:
          description: Your own id for the order.
          maxLength: 128
          type: string
        paid:
          description: |-
            True if the customer has already paid. Coffer then records the payment even if it does not match the order.

            The call spends what is held for the revision, even an older revision. If a hold has expired, the campaign's late_commit policy decides whether the call may still spend that amount. If anything is missing, a case opens, and Order.note says why. The request must have no quotes.
          type: boolean
        payment_id:
          description: |-
            Your provider's id for the payment, by which Coffer recognizes a repeat. Required for an order, unless amount_minor is 0.

            A payment buys one revision, so a repeated commit spends nothing that was added since. If you edit a paid order and its payment also covers the edit, call CommitOrder again with the edit's revision and with paid set to false.
          maxLength: 128
          type: string
        quotes:
          additionalProperties:
            $ref: '#/components/schemas/Quote'
          description: 'Only for orders from HoldOrder: new quotes by benefit key. The lines of each quote must add up to the benefit''s amount.'
          type: object
        revision:
          description: |-
            The revision that the customer has paid for. Take it from the payment, because the cart may have changed since. Required for an order.

            Without paid, an older revision is rejected with STALE_REVISION, unless Coffer already knows this payment as an unfinished payment of that revision.

            If a later revision only adds to the paid revision, the addition stays held until it is paid or expires. If the later revision lowers or removes anything, the payment discards that revision. The campaign's late_commit policy then decides whether the payment may spend the money that the revision had released. With REJECT, an order from HoldOrder is then underpaid although no hold has expired.

            An order remembers its last eight revisions, and those of its known payments. A payment for an older or skipped revision spends nothing and opens a case. A payment for a revision that has yet to arrive waits, and opens a case after facts.deadline.
          example: "42"
          pattern: ^[0-9]+$
          type: string
      required:
        - order_id
      type: object
    CommitOrderResponse:
      additionalProperties: true
      properties:
        order:
          $ref: '#/components/schemas/Order'
      type: object
    Coupon:
      additionalProperties: true
      description: Coupon is a code with its terms and state.
      properties:
        all_regions:
          description: Whether the code was created for all regions, and whether this is the copy of another region's code.
          type: boolean
        assign_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        availability:
          $ref: '#/components/schemas/Availability'
        batch_id:
          type: string
        batch_paused:
          type: boolean
        budget:
          description: The budget or wallet that pays.
          type: string
        claim_key:
          description: The idempotency key and the eligibility of the claim, if the code was claimed.
          type: string
        code:
          description: The code as created or, if masked is true, its last characters.
          type: string
        code_id:
          description: |-
            Identifies the code in reservations, entries and events without revealing it.

            The id ends in up to four of the code's last characters. If you send a code in the wrong field, Coffer masks it in logs and errors only if it looks like a generated code.
          type: string
        copied:
          type: boolean
        create_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        customer:
          description: The only customer who may redeem the code, if any, and when they got it. If valid_for has had to wait for the start of the code or its campaign, assign_time is that start.
          type: string
        discount:
          $ref: '#/components/schemas/Discount'
        eligibility:
          $ref: '#/components/schemas/Eligibility'
        exceptions:
          description: The customers whose maximum differs from uses_per_customer.
          items:
            $ref: '#/components/schemas/LimitException'
          type: array
        expire_time:
          description: When the code ends, from end_time, valid_for and the current end of its campaign.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        kind:
          $ref: '#/components/schemas/CodeKind'
        masked:
          type: boolean
        paused:
          description: Whether the code itself is paused, and whether its batch is.
          type: boolean
        reason:
          description: Why the code was revoked.
          type: string
        state:
          $ref: '#/components/schemas/CodeState'
        successor_id:
          description: The ID of a later code with the same text, if there is one.
          type: string
        terms:
          $ref: '#/components/schemas/CodeTerms'
        used:
          description: The number of uses that are held or committed.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    CreateBudgetRequest:
      properties:
        alerts:
          $ref: '#/components/schemas/BudgetAlerts'
        buckets:
          description: The number of parts into which the money is split, so that orders can spend it in parallel. Defaults to 1, and can be up to 256.
          type: integer
        budget:
          description: The campaign's name, such as SUMMER.
          maxLength: 257
          type: string
        currency:
          description: The campaign's currency, such as USD.
          maxLength: 12
          type: string
        discount:
          $ref: '#/components/schemas/Discount'
        display_name:
          description: A human-readable name.
          maxLength: 128
          type: string
        end_time:
          description: When the campaign stops accepting new holds. By default, it never ends.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        limits:
          description: The names of the limits that apply to spending from this budget.
          items:
            type: string
          type: array
        policy:
          $ref: '#/components/schemas/BudgetPolicy'
        start_time:
          description: When the campaign starts to accept new holds. By default, it starts at once.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
      required:
        - budget
        - currency
      type: object
    CreateBudgetResponse:
      additionalProperties: true
      properties:
        budget:
          $ref: '#/components/schemas/Budget'
        replayed:
          description: True if the request had already taken effect.
          type: boolean
      type: object
    CreateCodeRequest:
      properties:
        all_regions:
          description: If true, the other regions of the budget create a copy of this shared code, and terms.uses is the total of all regions. It cannot be set later.
          type: boolean
        budget:
          description: The campaign that pays for the discount, or the wallet of a gift card.
          maxLength: 257
          type: string
        code:
          description: The code. Leave it empty to generate one.
          maxLength: 128
          type: string
        customer:
          description: The only customer who may redeem the code.
          maxLength: 128
          type: string
        idempotency_key:
          description: 'Required to generate a code: the same key, budget and pattern give the same code. Each service has its own keys.'
          maxLength: 128
          type: string
        kind:
          $ref: '#/components/schemas/CodeKind'
        pattern:
          description: 'The pattern of a generated code, with a # for each of at least 12 random characters. Defaults to ####-####-####.'
          maxLength: 128
          type: string
        terms:
          $ref: '#/components/schemas/CodeTerms'
      required:
        - budget
      type: object
    CreateCodeResponse:
      additionalProperties: true
      properties:
        coupon:
          $ref: '#/components/schemas/Coupon'
        problem:
          description: Set if the code was created, but cannot be redeemed in this region as it is.
          type: string
        regions:
          $ref: '#/components/schemas/RegionConfirmations'
        replayed:
          description: True if the request had already taken effect.
          type: boolean
      type: object
    CreateWalletRequest:
      properties:
        currency:
          description: 'An ISO 4217 code or a custom unit, such as CREDIT. A custom unit can end in a slash and its number of decimals, from 0 to 9: the minor unit of USD/6 is a millionth of a dollar.'
          maxLength: 12
          type: string
        limits:
          description: The names of the limits that apply to spending from this wallet.
          items:
            type: string
          type: array
        of_customer:
          description: If true, the response is the wallet that use_wallet spends for that customer in this currency. If there is none, the call creates it under a random name.
          type: boolean
        policy:
          $ref: '#/components/schemas/WalletPolicy'
        wallet:
          description: The wallet's name, or with of_customer, a customer's id.
          maxLength: 257
          type: string
      required:
        - wallet
        - currency
      type: object
    CreateWalletResponse:
      additionalProperties: true
      properties:
        replayed:
          description: True if the request had already taken effect.
          type: boolean
        wallet:
          $ref: '#/components/schemas/Wallet'
      type: object
    Discount:
      additionalProperties: true
      description: |-
        Discount is what a campaign takes off a cart in HoldCart. It is a percentage, an amount, a fixed price, a bundle, a gift or free shipping, and free shipping can accompany each of the others.

        A tag has up to 64 bytes, and its case and Unicode form are ignored.
      properties:
        after_discounts:
          description: If true, the minimums count what all other discounts have left of the goods, and this discount applies after them. Bundles and gifts cannot have it.
          type: boolean
        amount_minor:
          description: The amount off the selected goods.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        automatic:
          description: If true, the discount needs no code, and applies to every cart that it fits. A tenant can have 25 such campaigns that have not ended.
          type: boolean
        buy:
          description: 'A bundle: for every buy + get selected units, the cheapest get units are free. Three for two is buy 2, get 1.'
          type: integer
        cap_minor:
          description: The most that is taken off the goods, or off the shipping if the discount is only for shipping. 0 means no cap.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        combines:
          description: If true, the discount applies on top of others. Otherwise it takes its lines, and a line gets at most one such discount. A line also gets at most one bundle or gift.
          type: boolean
        except:
          description: Excludes the lines that have any of these tags, including shipping.
          items:
            type: string
          type: array
        exclusive:
          description: If true, the lines that this discount lowers get no discount of another campaign. It cannot be combined with combines.
          type: boolean
        free_shipping:
          description: Pays for the shipping lines. If some of them have a tag of only, it pays just for those.
          type: boolean
        funders:
          description: The parties that share the cost of the discount, in proportion to their weights. If empty, the campaign is the only funder. A paid order keeps the funders that it had.
          items:
            $ref: '#/components/schemas/QuoteFunder'
          type: array
        get:
          type: integer
        gift_tags:
          description: |-
            Makes a bundle a gift: it lowers the cheapest get units that have one of these tags, for every buy units of the other selected goods, or once if buy is 0. The shopper must put the gift into the cart.

            The discount stays on the gift's line. A free gift counts towards no minimum, has no tax, and its return owes nothing.
          items:
            type: string
          type: array
        max_units:
          description: The most units that the discount lowers in one cart. It picks the cheapest ones. 0 means all.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        minimum_minor:
          description: The least that the selected goods must cost, after the shop's own discounts and before all others.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        minimum_units:
          description: The least number of selected units. Units that cost nothing do not count. With minimum_minor, both must be reached.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        only:
          description: Selects the goods that have any of these tags. By default, all goods are selected.
          items:
            type: string
          type: array
        per_unit:
          description: If true, amount_minor is taken off each selected unit, up to the unit's price.
          type: boolean
        percent:
          description: The percentage off the selected goods, with up to four decimals. In a bundle, it is the percentage off the units that would otherwise be free.
          type: number
        price_minor:
          description: |-
            A fixed price. With buy, each full group of that many selected units costs at most this much, as in "3 for 25". Without buy, each selected unit does.

            It cannot be combined with percent, amount_minor, get or tiers.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        requires:
          description: The tags that the cart itself must have, such as first-order.
          items:
            type: string
          type: array
        tiers:
          description: Further steps, whose minimums and benefits must rise. The highest tier that the selected goods reach applies instead of percent or amount_minor. A bundle has no tiers.
          items:
            $ref: '#/components/schemas/DiscountTier'
          type: array
      type: object
    DiscountTier:
      additionalProperties: true
      description: DiscountTier is a step of a discount. It has a percentage if the discount has one, and otherwise an amount.
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        minimum_minor:
          description: The least that the selected goods must cost.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        minimum_units:
          description: The least number of selected units. From one tier to the next, neither minimum falls, and one rises.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        percent:
          type: number
      type: object
    Eligibility:
      additionalProperties: true
      description: Eligibility is the caller's record of why a customer may claim a code. Coffer stores it and does not interpret it.
      properties:
        inputs:
          description: The inputs of the decision, such as a JSON object.
          maxLength: 2048
          type: string
        rule_version:
          maxLength: 128
          type: string
      type: object
    ErrorDetail:
      additionalProperties: true
      description: ErrorDetail describes why a call or command was rejected. It is attached to every Connect error as a detail, and included in each failed result of a batch.
      properties:
        address:
          description: For WRONG_REGION, the base URL of the region that owns the order. The value field contains the region's name.
          type: string
        approval_id:
          description: The id of the pending (APPROVAL_REQUIRED) or rejected approval request.
          type: string
        attempt:
          type: integer
        available_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        benefits:
          description: For a command on a whole order, each benefit that was rejected. The reason and the amounts of this error are those of the first.
          items:
            $ref: '#/components/schemas/BenefitError'
          type: array
        code_reason:
          description: The true reason for CODE_REFUSED, such as EXPIRED or USED_UP. It reveals which codes exist, so only CheckCode returns it, and not to the service role.
          type: string
        currency:
          description: The currency of the amounts in this error, if there are any and it is known.
          type: string
        differing_fields:
          description: The fields that differ from the original request with the same idempotency key.
          items:
            type: string
          type: array
        field:
          description: For an invalid request, field, value and limit contain the offending field, its value and the allowed values. Long values are truncated.
          type: string
        flood:
          description: For OVERLOADED, true if more new work keeps arriving than the node can serve. Send less of it, because a retry only takes the place of another call. Otherwise the load is a burst, and a retry should succeed.
          type: boolean
        limit:
          type: string
        limits:
          description: For LIMIT_REACHED, the limits that the command would exceed.
          items:
            $ref: '#/components/schemas/LimitUsage'
          type: array
        message:
          description: A human-readable description. It does not repeat field, value or limit.
          type: string
        next:
          description: The suggested next step.
          type: string
        paid_revision:
          description: For ORDER_PAID, the revision that is paid.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        reason:
          description: A machine-readable reason code, such as INSUFFICIENT_BUDGET. Branch on this field, because several reasons share the same Connect code and HTTP status.
          type: string
        region:
          description: The other region that has the order, wallet or code. With WRONG_REGION, send the call there. With another reason, the order belongs here, and cannot use what that region has.
          type: string
        replayed:
          description: True if this is a replay of a recorded rejection.
          type: boolean
        requested_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        retry_after_ms:
          description: The suggested delay before a retry, in milliseconds, or 0 if there is none.
          type: integer
        spent:
          $ref: '#/components/schemas/Outcome'
        state:
          description: The current state of the reservation or budget, if it caused the rejection.
          type: string
        value:
          type: string
      type: object
    ErrorResponse:
      additionalProperties: true
      description: An error. Handle it by its reason, not by its code or HTTP status, which several reasons share.
      properties:
        address:
          description: The base URL of the region where the order belongs (WRONG_REGION).
          type: string
        approval_id:
          description: The approval request that is pending (APPROVAL_REQUIRED) or was rejected.
          type: string
        code:
          description: The Connect status code, such as "failed_precondition".
          type: string
        currency:
          description: The currency of the amounts in this error, if known.
          type: string
        details:
          description: The full error details. The debug field of each is its readable form.
          items:
            type: object
          type: array
        differing_fields:
          description: The fields in which the command differs from the first command with the same key.
          items:
            type: string
          type: array
        field:
          description: The invalid field, or empty.
          type: string
        flood:
          description: Present and true if more new work keeps arriving than the node can serve (OVERLOADED).
          type: boolean
        limit:
          description: The allowed values.
          type: string
        limits:
          description: The limits that the command would exceed (LIMIT_REACHED), each a LimitUsage.
          items:
            type: object
          type: array
        message:
          description: A human-readable description of the error.
          type: string
        next:
          description: What to do next.
          type: string
        reason:
          description: The machine-readable error code, such as "INSUFFICIENT_BUDGET".
          type: string
        region:
          description: The other region that has the order, wallet or code. With WRONG_REGION, send the call there.
          type: string
        retry_after_ms:
          description: The suggested delay before a retry, in milliseconds, or 0 for none.
          format: int64
          type: integer
        state:
          description: The state of the reservation or budget, if it caused the error.
          type: string
        value:
          description: The invalid value.
          type: string
      required:
        - code
        - message
        - reason
        - next
        - field
        - value
        - limit
        - state
        - approval_id
        - address
        - region
        - currency
        - retry_after_ms
        - differing_fields
        - limits
      type: object
    Exhaustion:
      description: Exhaustion determines when Reserve is rejected for insufficient funds.
      enum:
        - EXHAUSTION_UNSPECIFIED
        - EXHAUSTION_EXACT
        - EXHAUSTION_STRICT
      type: string
    ExpiringCredits:
      additionalProperties: true
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        expire_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
      type: object
    FundBudgetRequest:
      properties:
        amount_minor:
          description: The amount to add.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        budget:
          description: The campaign's name, such as SUMMER.
          maxLength: 257
          type: string
        currency:
          description: The campaign's currency, such as USD.
          maxLength: 12
          type: string
        idempotency_key:
          description: 'Makes retries safe: requests with the same key move money only once.'
          maxLength: 128
          type: string
      required:
        - budget
        - amount_minor
        - currency
        - idempotency_key
      type: object
    FundBudgetResponse:
      additionalProperties: true
      properties:
        budget:
          $ref: '#/components/schemas/Budget'
        replayed:
          description: True if the request had already taken effect.
          type: boolean
      type: object
    GetOrderRequest:
      properties:
        order_id:
          description: Your own id for the order.
          maxLength: 128
          type: string
      required:
        - order_id
      type: object
    GetOrderResponse:
      additionalProperties: true
      properties:
        archived:
          description: True if benefits were read from the archive. Once all are archived, revisions, payments and refunds are omitted.
          type: boolean
        changing:
          description: True while a command or a payment is changing the order. The amounts may then show part of the change.
          type: boolean
        fees_minor:
          description: What returns have kept as fees, which is part of the total.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        last_revision:
          description: The highest revision that was accepted, rejected, released or is in progress. The next one must be higher.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        lines:
          description: The priced lines of the paid revision, or else of the current one, less returns and goodwill.
          items:
            $ref: '#/components/schemas/PricedLineShares'
          type: array
        order:
          $ref: '#/components/schemas/Order'
        paid_revision:
          description: The latest revision that is paid, or 0.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        payment_ids:
          description: The payments that have paid for the order.
          items:
            type: string
          type: array
        payments:
          description: The payments that have succeeded, oldest first, including those that have gone back or bought nothing.
          items:
            $ref: '#/components/schemas/OrderPayment'
          type: array
        refunds:
          description: The refunds and reversals, oldest first.
          items:
            $ref: '#/components/schemas/OrderRefund'
          type: array
        status:
          $ref: '#/components/schemas/OrderStatus'
        store_credits:
          description: The grants that have paid what the order owed.
          items:
            $ref: '#/components/schemas/StoreCredit'
          type: array
        waived_minor:
          description: The shortfalls of priced lines that a person has accepted or written off. An accepted excess is negative.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    GetWalletRequest:
      properties:
        currency:
          description: Selects among a customer's wallets, and is not found if none has it. Defaults to that of the customer's first wallet.
          maxLength: 12
          type: string
        include_lifetime:
          description: If true, the response has the wallet's lifetime totals, which take further reads.
          type: boolean
        of_customer:
          description: If true, wallet is a customer's id, and the response is the wallet that use_wallet spends for that customer. Another person's gift card of that name is then not found.
          type: boolean
        wallet:
          description: The wallet's name. For store credit that the console has created, the customer's id works too.
          maxLength: 257
          type: string
      required:
        - wallet
      type: object
    GetWalletResponse:
      additionalProperties: true
      properties:
        lifetime:
          $ref: '#/components/schemas/WalletLifetime'
        wallet:
          $ref: '#/components/schemas/Wallet'
      type: object
    GrantRequest:
      properties:
        amount_minor:
          description: The credits to add.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        attributes:
          additionalProperties:
            type: string
          description: 'The attributes by which the campaign''s limits are counted, such as customer: c-17. They require campaign.'
          type: object
        campaign:
          description: |-
            The campaign that pays for the credits, as for cashback or a referral. To take them back, refund the response's order.

            It requires the role service, and excludes free, a price, start_time, order_id, replaces, overage and custom units. After a rejection such as INSUFFICIENT_BUDGET, the same idempotency key can be tried again.
          maxLength: 257
          type: string
        carry_up_to_minor:
          description: The most unspent credits of the replaced grants that carry over. They take the terms of this grant, keep their price, and are spent first.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        currency:
          description: Must match the wallet's currency.
          maxLength: 12
          type: string
        expire_time:
          description: When the credits expire. It must be in the future, and excludes expires_in.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        expires_in:
          description: How long the credits remain spendable, up to ten years. If unset or 0, they never expire.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        free:
          description: Marks credits that the customer has not paid for, such as goodwill. Reports count all others as bought.
          type: boolean
        idempotency_key:
          description: 'Makes retries safe: requests with the same key grant credits only once.'
          maxLength: 128
          type: string
        kinds:
          description: Restricts the grant to jobs whose "kind" attribute is one of these values (up to 4). If empty, the grant pays for any job.
          items:
            type: string
          type: array
        notice:
          description: Publishes the note grant.expiring this long before the credits expire, if any are unspent. It requires an expiry.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        order_id:
          description: |-
            The order whose returns you pay out as store credit with this grant.

            More than the order owes is rejected with REFUND_EXCEEDS_PAID. What VoidGrant takes back is owed again. The field cannot be combined with free or start_time.
          maxLength: 128
          type: string
        overage:
          description: If true, the grant bills the wallet's debt. At its start, it grants the debt less the held credits, up to amount_minor, and sells that share of its price. It requires a price, and has no terms but start_time.
          type: boolean
        price_currency:
          description: The ISO 4217 code of the price, which is the same for all grants of a wallet. Defaults to currency.
          maxLength: 12
          type: string
        price_minor:
          description: |-
            What the customer has paid for these credits, without tax. You earn the price as the credits are spent.

            The price does not change which credits pay first. Without a price, credits in a currency count at face value. A price cannot be combined with free or order_id.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        priority:
          description: Grants with lower values are spent first.
          type: integer
        replaces:
          description: |-
            The grants of this wallet that a renewal ends, such as that of the last period. It excludes a future start_time.

            A grant that is unknown, has ended, is void, belongs to a plan or never expires is skipped, with a warning.
          items:
            type: string
          type: array
        start_time:
          description: When the credits join the balance. Defaults to now. If it is set, expires_in counts from it.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        wallet:
          description: The wallet's name.
          maxLength: 257
          type: string
      required:
        - wallet
        - amount_minor
        - currency
        - idempotency_key
      type: object
    GrantResponse:
      additionalProperties: true
      properties:
        carried_minor:
          description: The credits that have carried over from the replaced grants.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        order_id:
          description: For a grant that a campaign has paid, the order under which the campaign lists it, with the benefit key "credits".
          type: string
        overage_minor:
          description: For an overage grant that has started, the credits to invoice, and their price.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        overage_price_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        replayed:
          description: True if the request had already taken effect.
          type: boolean
        wallet:
          $ref: '#/components/schemas/Wallet'
        warning:
          description: Set if the request has a price and repeats one that had none, so that the price is ignored. Also set if a grant in replaces was skipped.
          type: string
      type: object
    HoldCartRequest:
      description: HoldCartRequest is a cart, for PriceCart and HoldCart.
      properties:
        address:
          description: The shopper's IP address. Wrong codes are counted by customer and by address. A port is ignored, and IPv6 counts by /64. Carts that have neither field share one count, beyond which their unique codes and gift cards are refused.
          maxLength: 128
          type: string
        attributes:
          additionalProperties:
            type: string
          description: Further values by which to find or limit orders, such as a guest's email. HoldOrder has the details.
          type: object
        automatic:
          description: Whether the cart gets the discounts of automatic campaigns. Defaults to true. State false to record a payment of the full price.
          type: boolean
        codes:
          description: Coupon codes and gift cards, as the shopper typed them. A repeated code counts once. Every coupon that combines applies, and so does the other one that lowers the total most. Gift cards pay in the order listed.
          items:
            type: string
          type: array
        correlation_id:
          description: An id for tracing. It does not affect the result, and is stored only if the call changes or renews a hold.
          maxLength: 128
          type: string
        currency:
          description: The currency of all amounts, such as BRL.
          maxLength: 12
          type: string
        customer:
          description: The customer, who must have logged in. Leave it empty for a guest.
          maxLength: 128
          type: string
        discounts:
          description: The shop's own discounts, which need no code. They apply before all others.
          items:
            $ref: '#/components/schemas/CartDiscount'
          type: array
        each_line:
          description: |-
            Makes PriceCart price each line as a cart of its own, as for a list of products. HoldCart rejects it.

            Amounts off the order, gifts, free shipping and near misses are left out. It cannot be combined with order_id, codes, use_wallet or discounts.
          type: boolean
        lines:
          description: The goods and shipping.
          items:
            $ref: '#/components/schemas/CartLine'
          type: array
        minimum_charge_minor:
          description: The least that your payment provider can charge. Gift cards and store credit pay everything, or leave this much.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        order_id:
          description: Your own id for the order. Keep it while the cart changes. HoldCart requires it.
          maxLength: 128
          type: string
        tags:
          description: What you know about the cart or its customer, such as first-order. A campaign can require these tags. They are not stored.
          items:
            type: string
          type: array
        ttl:
          description: |-
            How long the holds last from now. A call never shortens a hold.

            Without it, they last 14 to 15 minutes: a hold is renewed only if that gains a minute, so that most reloads of a cart write nothing.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        use_wallet:
          description: If true, the customer's store credit pays what the gift cards leave. That is the wallet which GetWallet finds under the customer's id, unless it is a gift card whose code does not name this customer. It has no effect for a guest.
          type: boolean
        what_if:
          $ref: '#/components/schemas/WhatIf'
      required:
        - currency
      type: object
    HoldCartResponse:
      additionalProperties: true
      properties:
        applied:
          description: The discounts, gift cards and store credit that the cart uses.
          items:
            $ref: '#/components/schemas/AppliedBenefit'
          type: array
        currency:
          type: string
        discount_minor:
          description: The sum of the lines' discounts.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        due_minor:
          description: The amount to charge. If it is 0, commit the order with an amount of 0.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        expire_time:
          description: When the first hold ends. Unset if the cart holds nothing.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        hold:
          $ref: '#/components/schemas/HoldOrderRequest'
        lines:
          description: The discount and tax of each line.
          items:
            $ref: '#/components/schemas/CartLinePrice'
          type: array
        near_misses:
          description: Up to five automatic discounts that the cart would get with a little more, nearest first. Only PriceCart lists them.
          items:
            $ref: '#/components/schemas/NearMiss'
          type: array
        order_id:
          type: string
        refused:
          description: The codes and discounts that were left out, each with a message to show to the shopper.
          items:
            $ref: '#/components/schemas/RefusedBenefit'
          type: array
        region:
          description: Set if the order belongs to this other region. Send the call there.
          type: string
        remarks:
          description: With what_if, a remark for each coupon, and each automatic campaign of the currency, that did not apply or cannot pay.
          items:
            $ref: '#/components/schemas/CampaignRemark'
          type: array
        revision:
          description: The version of the cart. Store the lines under it, and keep it with the payment. Revisions may skip numbers. PriceCart returns none.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        tax_minor:
          description: The sum of the lines' taxes.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        total_minor:
          description: The price of all lines with tax, before the benefits.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    HoldOrderRequest:
      additionalProperties: true
      properties:
        attributes:
          additionalProperties:
            type: string
          description: |-
            The attributes by which limits are counted, such as customer: c-17. If one that a hold's limits or code read changes, the hold is replaced by a new one and checked again. Other changes are only recorded.

            If a new revision names another customer, as when a guest logs in, a code's use counts for that customer, even if an earlier revision is then paid. Swapping two coupons under one limit counts only the difference.
          type: object
        benefits:
          description: |-
            All benefits of the cart. Any other benefit is removed, unless it is paid. A code may appear only once.

            As an exception, one gift card may pay for several benefits. Send an empty list when the customer removes the last benefit.
          items:
            $ref: '#/components/schemas/CartBenefit'
          type: array
        correlation_id:
          description: An id for tracing. It does not affect the result.
          maxLength: 128
          type: string
        currency:
          description: The currency of the benefits that name none.
          maxLength: 12
          type: string
        from_cart:
          description: Marks a revision that HoldCart has made. Only a call that is resent after a restore may set it.
          type: boolean
        lines:
          description: |-
            The goods and shipping, without what was returned. Their prices must add up to total_minor, which defaults to their sum. Coffer divides the benefits over the lines, so that a return can say who gets what. In an edit, Coffer adds the fees of earlier returns to the total.

            In an exchange, the price of a paid line that you omit pays for the new goods, and the response has a note. If nothing is due, commit with an amount of 0.
          items:
            $ref: '#/components/schemas/PricedLine'
          type: array
        minimum_charge_minor:
          description: If positive, the up_to benefits pay all of the total, or leave at least this much due.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        net:
          description: |-
            Confirms that the amounts exclude what was refunded. Without it, an amount that equals what a partly refunded benefit cost before its refunds is rejected with AMBIGUOUS_AMOUNT, unless the cart adds or raises another benefit and has no new quote for this one. The benefit then stays as it is.

            To let a benefit pay for the new goods of an exchange, set net and list the benefit's new total: a coupon of 8.50 keeps 6.00 for the old goods and pays 2.50 for the new goods. That counts no second use of its code.
          type: boolean
        order_id:
          description: Your own id for the order.
          maxLength: 128
          type: string
        revision:
          description: The version of the cart, which must increase with each change. Required. The same revision again is a retry, and a lower revision is rejected with STALE_REVISION.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        total_minor:
          description: |-
            The order's price in currency, with tax and shipping, before the listed benefits and without what was refunded. The response says what is due, and up_to benefits take at most what the other benefits and the payments leave. A total below those is rejected with TOTAL_TOO_LOW. Benefits in another currency do not count towards it.

            Required unless lines is set. A total alone becomes one line with the id "order", which no quote can divide.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        ttl:
          description: |-
            How long the holds last from now, up to each budget's max_lifetime. A hold is never shortened. Required unless there are no benefits.

            An expired hold returns within a second, or within a hundredth of its ttl if that is longer.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        up_to_total_minor:
          description: If positive, the most that the up_to benefits take together, in the order listed. One whose share is 0 is left out.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      required:
        - order_id
      type: object
    HoldOrderResponse:
      additionalProperties: true
      properties:
        order:
          $ref: '#/components/schemas/Order'
      type: object
    HoldRequest:
      properties:
        amount_minor:
          description: The estimated cost.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        attempt:
          description: The attempt number. Defaults to 1. Raise it to try the same job_id again after a rejection.
          type: integer
        attributes:
          additionalProperties:
            type: string
          description: 'Labels by which you can sum or limit usage, such as model: large. The attribute "kind" determines which grants may pay. A retry must send the same attributes.'
          type: object
        correlation_id:
          description: An id for tracing. It does not affect the result.
          maxLength: 128
          type: string
        currency:
          description: Must match the wallet's currency.
          maxLength: 12
          type: string
        job_id:
          description: A new id for this charge. Generate it on your server, because Coffer treats a repeated id as a retry.
          maxLength: 128
          type: string
        ttl:
          description: How long the hold lasts, up to the wallet's max_lifetime.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        wallet:
          description: The wallet that pays.
          maxLength: 257
          type: string
      required:
        - job_id
        - wallet
        - amount_minor
        - currency
        - ttl
      type: object
    HoldResponse:
      additionalProperties: true
      properties:
        outcome:
          $ref: '#/components/schemas/Outcome'
      type: object
    LateCommit:
      description: |-
        LateCommit determines how a commit is handled after the hold has expired.

        The payment of a revision that HoldCart has made treats REJECT as RECLAIM, because the customer has already had the discount. CASE still opens a case.
      enum:
        - LATE_COMMIT_UNSPECIFIED
        - LATE_COMMIT_REJECT
        - LATE_COMMIT_RECLAIM
        - LATE_COMMIT_CASE
      type: string
    LimitException:
      additionalProperties: true
      description: LimitException overrides the maximum for one subject.
      properties:
        attributes:
          additionalProperties:
            type: string
          description: |-
            The subject: a value for each attribute in the limit's "by" list. One of several values may be "*", which matches any.

            Each subject that matches has this maximum and its own usage. A subject's own exception comes first, and then the lowest one with "*".
          type: object
        end_time:
          description: |-
            When the limit's own maximum applies again. If unset, a new exception does not end. A code's exceptions have no end.

            An ended exception stays listed until you remove it, or attribute retention does. In Python, pass a datetime with a time zone.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        max:
          description: The subject's maximum. Required. A maximum of 0 blocks the subject.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    LimitUsage:
      additionalProperties: true
      description: LimitUsage is a subject's remaining allowance under a limit.
      properties:
        attributes:
          additionalProperties:
            type: string
          description: The attributes that identify the subject. Empty for a global limit.
          type: object
        currency:
          type: string
        left:
          description: The remaining allowance, in uses or minor units. It is negative if the maximum was lowered below the usage.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        limit:
          type: string
        max:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        renew_time:
          description: When the limit resets. Unset if it never does.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
      type: object
    ModelUsage:
      description: ModelUsage is what a call to a model has used. Coffer adds the tokens up, and prices nothing. Each count is from 0 to a trillion.
      properties:
        cache_read_tokens:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        cache_write_tokens:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        cost_micros:
          description: What the provider charges you for the call, in millionths of your currency.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        input_tokens:
          description: The input, without the tokens that were read from the cache or written to it.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        model:
          description: Up to 128 bytes. Defaults to the job's attribute "model". It is never erased, so keep personal data out of it.
          type: string
        output_tokens:
          description: The output, with the tokens of reasoning.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    NearMiss:
      additionalProperties: true
      description: NearMiss is an automatic discount that a cart would get with a little more. Its campaign is running, has the funds, and has no limits.
      properties:
        benefit_key:
          type: string
        gift_tags:
          description: If the discount is a gift, the tags of the goods that it gives.
          items:
            type: string
          type: array
        label:
          description: As in AppliedBenefit.
          type: string
        message:
          description: An English sentence for the shopper, such as "Add 8.00 USD for free shipping."
          type: string
        missing_minor:
          description: What the selected goods lack. It is 0 if the cart only lacks a line for shipping, or for the gift.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        missing_units:
          description: How many selected units the cart lacks.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        tier:
          $ref: '#/components/schemas/DiscountTier'
      type: object
    OnUnavailable:
      description: OnUnavailable determines the response to Reserve when the store is unavailable and the reservation is known not to have been written.
      enum:
        - ON_UNAVAILABLE_UNSPECIFIED
        - ON_UNAVAILABLE_FAIL_CLOSED
        - ON_UNAVAILABLE_SKIP_BENEFIT
      type: string
    Order:
      additionalProperties: true
      description: Order is the state of an order after a command on the whole order.
      properties:
        benefits:
          description: The benefits of that revision, sorted by key. What is held only for a payment in flight is not shown.
          items:
            $ref: '#/components/schemas/BenefitState'
          type: array
        collect_by_time:
          description: That date. Unset if nothing is to collect.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        currency:
          type: string
        difference_minor:
          description: How much is missing if the order is underpaid, or too much if it is overpaid. Otherwise 0.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        due_minor:
          description: 'The amount to charge: the total, less the benefits and the payments that stand. It is never negative, and expiry does not change it. Unset without total_minor, or if the amount of a payment or a refund is unknown.'
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        holds_ended:
          description: True if the revision's holds have expired or returned. Hold a new revision before you charge the customer.
          type: boolean
        note:
          description: Why a payment did not spend all of its revision, which amounts of a HoldOrder were taken to include refunds, or which reservation shares the order's id. Empty otherwise.
          type: string
        order_id:
          type: string
        owed_minor:
          description: What the customer is still owed for returns and goodwill.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        refund:
          $ref: '#/components/schemas/OrderRefund'
        region:
          description: Set if a hold or release has changed no benefit, because the order is in this other region. Send the call there.
          type: string
        replayed:
          description: True if the command had already taken effect. The response still shows the order's current state, so its benefits and verdict may differ from those of the first response. A commit of a known payment is replayed even if it raises the payment's amount.
          type: boolean
        revision:
          description: The current revision, or 0. It is the last one that was accepted, unless the payment of an earlier one voided it.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        to_collect_minor:
          description: What you have yet to collect, if a commit has named a date for that. It leaves the verdict SHIP.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        total_minor:
          description: The total of the revision, less later refunds, and its currency. Reservations need none.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        verdict:
          $ref: '#/components/schemas/OrderVerdict'
        verdict_revision:
          description: The revision that the verdict is about, which may be older than revision. 0 if nothing is paid.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        written_off_minor:
          description: What a person has given up collecting of such an order, if anything. The total is lower by that amount.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    OrderPayment:
      additionalProperties: true
      description: OrderPayment is a successful payment of an order.
      properties:
        amount_minor:
          description: Its amount, and what is left of it after refunds and reversals. Unset if the amount is unknown.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        collection:
          description: 'True if ReversePayment can undo it with never_received: it has followed the commit that bought the order''s priced lines, nothing of it has gone back, and neither its provider nor a statement has confirmed it.'
          type: boolean
        currency:
          type: string
        payment_id:
          description: Empty for a commit without a payment id.
          type: string
        returned:
          description: True if all of it has gone back.
          type: boolean
        revision:
          description: The revision that it was made for.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        standing_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        uncaptured_minor:
          description: If the imported statements have only a part of the payment, the rest. It may not be captured yet, so check that at your provider before you ask the customer for it.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    OrderRefund:
      additionalProperties: true
      description: OrderRefund is a refund made with RefundOrder, or a reversal made with ReversePayment.
      properties:
        never_received:
          description: True if this reversal has undone a mistaken collection.
          type: boolean
        note:
          description: Why the refund or its undo has moved less than was asked, which benefits it has left out for lack of a quote, which shares cannot be spent, and which free goods a return has left alone in the order. Empty otherwise.
          type: string
        other_payment_ids:
          description: The other payments that stood when this refund of everything named one. The whole order is refunded, so refund them too.
          items:
            type: string
          type: array
        payment_amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        payment_id:
          description: The payment that the request named, and the amount that it stated for it.
          type: string
        refund_id:
          type: string
        returned:
          $ref: '#/components/schemas/OrderReturn'
        reversal:
          description: True if only the payment has gone back, so that the order's total stays.
          type: boolean
        shares:
          description: What each benefit returned, sorted by key. An undone refund still lists them.
          items:
            $ref: '#/components/schemas/RefundShare'
          type: array
        spare_payment_id:
          description: 'The payment that this refund returns in full, if the order did not need it: another one has paid for the same cart, or this one has bought nothing. Empty otherwise.'
          type: string
        state:
          $ref: '#/components/schemas/OrderRefundState'
        unmatched_line_ids:
          description: The requested lines that no quote lists. They returned nothing.
          items:
            type: string
          type: array
      type: object
    OrderRefundState:
      description: OrderRefundState is the state of a refund of an order.
      enum:
        - ORDER_REFUND_STATE_UNSPECIFIED
        - ORDER_REFUND_STATE_APPLIED
        - ORDER_REFUND_STATE_WAITING
        - ORDER_REFUND_STATE_UNDONE
      type: string
    OrderReturn:
      additionalProperties: true
      description: OrderReturn says what a return or goodwill is worth.
      properties:
        fee_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        gift_cards_taken_minor:
          description: The part of price_minor for which gift cards were taken back, or were void already.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        goodwill_line_id:
          description: The line that the goodwill is for, if it names one.
          type: string
        lines:
          description: The units that came back. Empty for goodwill.
          items:
            $ref: '#/components/schemas/RefundLine'
          type: array
        owed_minor:
          description: 'What the return has added to Order.owed_minor: its price, less the fee, the benefits'' shares and any shortfall of the order. It never changes. Pay out this amount, but no more than the order still owes.'
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        paid_minor:
          description: What the customer had given for the units, in money and from wallets. Only GetOrder sets it.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        price_minor:
          description: Their price, or the amount of the goodwill.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    OrderStatus:
      description: OrderStatus summarizes an order. An unpaid edit does not change the state of a paid order.
      enum:
        - ORDER_STATUS_UNSPECIFIED
        - ORDER_STATUS_OPEN
        - ORDER_STATUS_EXPIRED
        - ORDER_STATUS_RELEASED
        - ORDER_STATUS_PAID
        - ORDER_STATUS_PARTLY_REFUNDED
        - ORDER_STATUS_REFUNDED
      type: string
    OrderVerdict:
      description: OrderVerdict says whether to ship an order. It compares the total of the paid revision with the benefits that are spent and the payments that stand.
      enum:
        - ORDER_VERDICT_UNSPECIFIED
        - ORDER_VERDICT_UNPAID
        - ORDER_VERDICT_SHIP
        - ORDER_VERDICT_UNDERPAID
        - ORDER_VERDICT_OVERPAID
        - ORDER_VERDICT_REFUNDED
        - ORDER_VERDICT_REVIEW
      type: string
    Outcome:
      additionalProperties: true
      description: Outcome is the result of an accepted command on an order's benefit. It shows the reservation immediately after that command.
      properties:
        amount_minor:
          description: The amount that this command moved.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        attempt:
          type: integer
        benefit_key:
          type: string
        bucket:
          description: bucket and entry_seq identify the ledger entry that the command wrote. entry_seq is 0 if it wrote none.
          type: integer
        budget:
          type: string
        committed_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        entry_seq:
          example: "42"
          pattern: ^[0-9]+$
          type: string
        expire_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        expired_minor:
          description: The part of what returned to a wallet that had expired, and is therefore not in its balance.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        held_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        late:
          description: True if a commit was accepted after the hold had expired.
          type: boolean
        order_id:
          type: string
        region:
          description: Set if the command has moved nothing, because the order or charge is in this other region. Send the call there.
          type: string
        replayed:
          description: |-
            True if the command had already taken effect. This is its original result, and nothing was written.

            If you send the same command twice at once, at most one of the two responses has replayed set to false.
          type: boolean
        reversed_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        skipped:
          description: True if Reserve was skipped under the SKIP_BENEFIT policy because the store was unavailable. Nothing was reserved; continue without the benefit.
          type: boolean
        state:
          $ref: '#/components/schemas/ReservationState'
        time:
          description: When the command took effect.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        unpaid_minor:
          description: The part of a charge's total that did not fit the wallet. It has an UNPAID_WORK case. Repeating the total, or Reclaim, collects it.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        warning:
          description: Set if the usage of a charge or settlement was not recorded as you have stated it. The cost is billed regardless.
          type: string
      type: object
    OverCommit:
      additionalProperties: true
      description: OverCommit limits how far a commit may exceed the reserved amount. The larger of the two allowances applies. If both are zero, any excess is rejected.
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        percent:
          type: integer
      type: object
    PlanPeriod:
      enum:
        - PLAN_PERIOD_UNSPECIFIED
        - PLAN_PERIOD_DAY
        - PLAN_PERIOD_WEEK
        - PLAN_PERIOD_MONTH
        - PLAN_PERIOD_YEAR
      type: string
    PricedLine:
      additionalProperties: true
      description: PricedLine is a priced line of a cart.
      properties:
        gift_card:
          description: Marks a gift card that is being bought. Its return takes the card back, and a case opens if a reversal leaves it unpaid.
          type: boolean
        line_id:
          maxLength: 128
          type: string
        price_minor:
          description: The price of all units together, with tax and before the listed benefits. Required. A price of 0 makes the line free.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        quantity:
          description: The number of units, up to 1000000000. Defaults to 1.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        replaces:
          description: |-
            In the edit of a paid order, the paid lines whose units this line takes the place of. It inherits their discounts.

            Each paid line that loses units must be named by exactly one line.
          items:
            type: string
          type: array
        shipping:
          description: Marks a charge for shipping. Discounts go to the goods first, and an order with only shipping left is refunded.
          type: boolean
        tax_minor:
          description: The part of the price that is tax, for receipts. HoldCart sets it.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      required:
        - line_id
      type: object
    PricedLineShares:
      additionalProperties: true
      description: PricedLineShares says who has paid for a line, and so gets what if all its units come back.
      properties:
        line:
          $ref: '#/components/schemas/PricedLine'
        listed_price_minor:
          description: The price of these units and its tax before goodwill and write-offs, for receipts.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        listed_tax_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        money_minor:
          description: The rest of the price.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        shares_minor:
          additionalProperties:
            example: "1250"
            pattern: ^-?[0-9]+$
            type: string
          description: The shares by benefit key, each in its benefit's currency.
          type: object
      type: object
    Quote:
      additionalProperties: true
      description: Quote allocates a benefit to the lines of an order and to its funders.
      properties:
        funders:
          description: The parties that share the cost of each line, in proportion to their weights. If empty, the budget is the only funder.
          items:
            $ref: '#/components/schemas/QuoteFunder'
          type: array
        lines:
          description: The order lines. Their amounts must add up to the reserved amount or, in a Commit, to the committed amount. Required, except in HoldOrder.
          items:
            $ref: '#/components/schemas/QuoteLine'
          type: array
        quote_id:
          description: The quote's id in the pricing engine.
          maxLength: 128
          type: string
        rounding:
          $ref: '#/components/schemas/Rounding'
      type: object
    QuoteFunder:
      additionalProperties: true
      description: QuoteFunder is a party that bears a part of a benefit's cost.
      properties:
        funder_id:
          maxLength: 128
          type: string
        weight:
          description: The funder's relative share, 1 to 1000000000.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      required:
        - funder_id
        - weight
      type: object
    QuoteLine:
      additionalProperties: true
      properties:
        amount_minor:
          description: The total benefit for all units of the line.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        line_id:
          maxLength: 128
          type: string
        quantity:
          description: The number of units, 1 to 1000000000.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      required:
        - line_id
        - quantity
      type: object
    RefundLine:
      additionalProperties: true
      properties:
        line_id:
          maxLength: 128
          type: string
        quantity:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      required:
        - line_id
        - quantity
      type: object
    RefundOrderRequest:
      properties:
        amounts_minor:
          additionalProperties:
            example: "1250"
            pattern: ^-?[0-9]+$
            type: string
          description: |-
            Amounts to return to single benefits, by benefit key, such as to a gift card alone.

            They cannot be combined with lines, so send them under a refund id of their own. For a benefit that cost nothing, an amount of 0 makes the order no longer count toward its limits.
          type: object
        correlation_id:
          description: An id for tracing. It does not affect the result.
          maxLength: 128
          type: string
        everything:
          description: |-
            Returns the whole order, including shipping. It cannot be combined with lines, amounts_minor or payment_id.

            The call refunds all that is still spent, returns zero-cost uses and releases an unpaid edit. The order then owes the customer's money, so report the payout separately.

            While the whole order is refunded, its benefits stay refunded, even if you undo an earlier refund or report one late.
          type: boolean
        expected_owed_minor:
          description: |-
            If set, a new refund is rejected with ILLEGAL_STATE unless the order owes exactly this amount, so that two people cannot both enter the same payout. A repeat is not checked.

            A return or goodwill with this field is also rejected while another refund waits for approval, as a provisional one is.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        fee_minor:
          description: |-
            The part of the returned lines' price that you keep, such as a restocking fee.

            The fee comes from what the customer paid in money, and then from the shares of gift cards and store credit. It stays in the order's total.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        gift_card_not_issued:
          description: States that the returned gift_card lines have bought no cards but those in gift_card_wallets, as when an order is cancelled before its card is sold.
          type: boolean
        gift_card_override:
          description: |-
            Accepts the return although its gift cards are spent or unknown. It takes what the named cards have left, and what has expired of them. It is still refused while a cart holds a part that it needs.

            It requires a reason, and the role of a person: support, proposer or operator.
          type: boolean
        gift_card_wallets:
          description: |-
            The wallets of the gift cards that the returned gift_card lines have bought. The return takes their value back, and its undo restores it.

            The return is refused unless these cards cover the price of those lines, and still have that value. A card that was voided unspent counts as taken back, for one return. A card counts with the price of its sale, and is refused if that is more than the order has paid for it. A return that names a payment is never refused for its cards, and opens a case for the value that it could not take.
          items:
            type: string
          type: array
        goodwill_line_id:
          description: |-
            The line that the goodwill is for. A later return of that line owes that much less.

            The goodwill cannot exceed what the customer has paid for the line in money. By default, all lines bear the goodwill in proportion.
          maxLength: 128
          type: string
        goodwill_minor:
          description: |-
            An amount that you want to give back although no goods come back. The order then owes this amount.

            Goodwill lowers the order's total and the lines' money shares. It cannot be combined with lines, amounts_minor or everything. Goodwill for a gift_card line leaves the card valid, and opens a case.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        keep_wallets:
          description: A new refund that sets this field is rejected with INVALID_ARGUMENT, unless it is the repair of a case. If a payment has gone back and gift cards are to stay spent, call ReversePayment.
          type: boolean
        lines:
          description: The units that have come back. The order's total falls by their price, each benefit gets its share back, and the order owes the rest to the customer.
          items:
            $ref: '#/components/schemas/RefundLine'
          type: array
        order_id:
          description: Your own id for the order.
          maxLength: 128
          type: string
        payment_amount_minor:
          description: |-
            For a payout, the amount that your provider has refunded. Give the payout a refund_id of its own, so that you can undo the payout alone.

            An amount above 0 requires payment_id, and no amount can be combined with everything. A payout leaves the order's total as it is. It first pays back an overpayment, and then what the order owes. A payout beyond what is owed, or before its return, leaves the order UNDERPAID.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        payment_id:
          description: |-
            For a payout, the payment that your provider has refunded.

            A refund that names a payment is not rejected for arriving early. It waits for the payment's commit, and opens a case if it still does not fit after facts.deadline.
          maxLength: 128
          type: string
        provisional:
          description: |-
            Marks a return or goodwill that a person enters, and that the shop may report later under its own id.

            The first later call that is not provisional, and has the same units or goodwill, is answered as a repeat of this one. Either id then undoes it. A case asks a person to check that no second unit has come back.

            While another refund of the order waits for approval, a new provisional one is rejected with APPROVAL_ILLEGAL_STATE.
          type: boolean
        reason:
          description: |-
            Why you make the refund or its undo.

            Only ExplainOrder and the console show the reason, and the erasure of the order's customer removes it. A repeat does not change it.
          maxLength: 128
          type: string
        refund_id:
          description: |-
            Your id for the return, or your provider's id for the payout. It must be unique within the order.

            The same id with other lines or amounts is an IDEMPOTENCY_CONFLICT.
          maxLength: 128
          type: string
        undo:
          description: |-
            Takes back the refund with this refund_id, as after a mistaken return, a failed payout or a won dispute.

            Only the order and refund ids are read. If the undo arrives first, the refund never takes effect. Money that cannot be taken back opens a case; repeat the undo to collect that money.
          type: boolean
      required:
        - order_id
        - refund_id
      type: object
    RefundOrderResponse:
      additionalProperties: true
      properties:
        order:
          $ref: '#/components/schemas/Order'
      type: object
    RefundRequest:
      properties:
        amount_minor:
          description: The amount of a partial refund. It requires refund_id.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        attempt:
          description: The attempt number that the Hold or Charge had.
          type: integer
        correlation_id:
          description: An id for tracing. It does not affect the result.
          maxLength: 128
          type: string
        job_id:
          description: The id of the charge.
          maxLength: 128
          type: string
        refund_id:
          description: Identifies a partial refund of the job. Each id refunds once.
          maxLength: 128
          type: string
        wallet:
          description: Optional. Saves the server a lookup. Must match the job's wallet.
          maxLength: 257
          type: string
      required:
        - job_id
      type: object
    RefundResponse:
      additionalProperties: true
      properties:
        outcome:
          $ref: '#/components/schemas/Outcome'
      type: object
    RefundShare:
      additionalProperties: true
      description: RefundShare is one benefit's part of a refund.
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        benefit_key:
          type: string
        budget:
          description: The budget or wallet that paid.
          type: string
        currency:
          type: string
      type: object
    RefusalReason:
      enum:
        - REFUSAL_REASON_UNSPECIFIED
        - REFUSAL_REASON_INVALID
        - REFUSAL_REASON_TOO_MANY_GUESSES
        - REFUSAL_REASON_LOGIN_REQUIRED
        - REFUSAL_REASON_UNAVAILABLE
        - REFUSAL_REASON_BELOW_MINIMUM
        - REFUSAL_REASON_NOT_APPLICABLE
        - REFUSAL_REASON_OTHER_COUPON
        - REFUSAL_REASON_UNKNOWN_TERMS
        - REFUSAL_REASON_TTL_TOO_LONG
        - REFUSAL_REASON_TOO_MANY_DISCOUNTS
      type: string
    RefusedBenefit:
      additionalProperties: true
      description: RefusedBenefit is a code, a discount or store credit that a cart has left out. An automatic campaign is listed if the cart would otherwise have got its discount, unless the campaign is frozen or not funded.
      properties:
        code_index:
          description: As in AppliedBenefit. The label of an invalid code is its end, because it may be a mistyped gift card.
          type: integer
        label:
          type: string
        message:
          description: The reason as an English sentence for the shopper.
          type: string
        minimum_minor:
          description: For BELOW_MINIMUM, what the goods must cost.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        reason:
          $ref: '#/components/schemas/RefusalReason'
      type: object
    RegionConfirmations:
      additionalProperties: true
      description: RegionConfirmations lists which other regions have applied a change to a shared budget, its limits or codes.
      properties:
        confirmed:
          items:
            type: string
          type: array
        unconfirmed:
          description: These regions may still use the old value. They apply the change once they can reach a region that has it.
          items:
            type: string
          type: array
      type: object
    ReleaseHoldRequest:
      properties:
        attempt:
          description: The attempt number that the Hold or Charge had.
          type: integer
        correlation_id:
          description: An id for tracing. It does not affect the result.
          maxLength: 128
          type: string
        job_id:
          description: The id of the charge.
          maxLength: 128
          type: string
        operation_id:
          maxLength: 128
          type: string
        wallet:
          description: Optional. Saves the server a lookup. Must match the job's wallet.
          maxLength: 257
          type: string
      required:
        - job_id
      type: object
    ReleaseHoldResponse:
      additionalProperties: true
      properties:
        outcome:
          $ref: '#/components/schemas/Outcome'
      type: object
    ReleaseOrderRequest:
      properties:
        correlation_id:
          description: An id for tracing. It does not affect the result.
          maxLength: 128
          type: string
        order_id:
          description: Your own id for the order.
          maxLength: 128
          type: string
        revision:
          description: |-
            The last revision that you have sent or received. Defaults to the order's current revision.

            An order that holds a higher revision is not released. A HoldOrder up to this revision is rejected even if it arrives later.
          example: "42"
          pattern: ^[0-9]+$
          type: string
      required:
        - order_id
      type: object
    ReleaseOrderResponse:
      additionalProperties: true
      properties:
        order:
          $ref: '#/components/schemas/Order'
      type: object
    ReservationState:
      description: ReservationState is the state of one attempt of a reservation.
      enum:
        - RESERVATION_STATE_UNSPECIFIED
        - RESERVATION_STATE_NONE
        - RESERVATION_STATE_RESERVED
        - RESERVATION_STATE_COMMITTED
        - RESERVATION_STATE_PARTLY_REVERSED
        - RESERVATION_STATE_REVERSED
        - RESERVATION_STATE_RELEASED
        - RESERVATION_STATE_EXPIRED
        - RESERVATION_STATE_REJECTED
        - RESERVATION_STATE_CANCELLED
        - RESERVATION_STATE_VOID
      type: string
    ReversalWallets:
      description: ReversalWallets says what becomes of gift cards and store credit when a payment goes back.
      enum:
        - REVERSAL_WALLETS_UNSPECIFIED
        - REVERSAL_WALLETS_RETURN
        - REVERSAL_WALLETS_KEEP
      type: string
    ReversePaymentRequest:
      properties:
        amount_minor:
          description: |-
            The amount that has gone back. Defaults to the whole payment.

            A partial reversal returns no benefit until the parts add up to the whole payment. Together, reversals never count for more than the payment.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        correlation_id:
          description: An id for tracing. It does not affect the result.
          maxLength: 128
          type: string
        never_received:
          description: |-
            Undoes a collection that was recorded by mistake. Unlike after a chargeback, its amount is to collect again, and no benefit moves. Omit amount_minor and wallets, and record the right collection under a new payment id.

            The call is rejected unless the payment has OrderPayment.collection set.
          type: boolean
        order_id:
          description: Your own id for the order.
          maxLength: 128
          type: string
        payment_id:
          description: The payment that has gone back. Required unless undo is set.
          maxLength: 128
          type: string
        reason:
          description: As in RefundOrder.
          maxLength: 128
          type: string
        reversal_id:
          description: The reversal's id within the order, such as that of the dispute. It must differ from the ids of the order's refunds.
          maxLength: 128
          type: string
        undo:
          description: |-
            Takes the reversal back, as when you win a dispute.

            Only the order and reversal ids are read. The undo is final for this id, and spends the benefits again only if the paid revision lacks them.
          type: boolean
        wallets:
          $ref: '#/components/schemas/ReversalWallets'
      required:
        - order_id
        - reversal_id
      type: object
    ReversePaymentResponse:
      additionalProperties: true
      properties:
        order:
          $ref: '#/components/schemas/Order'
      type: object
    RiskClass:
      description: RiskClass determines which kinds of cases freeze a budget automatically. A frozen budget rejects new reservations but still accepts commits, releases and refunds.
      enum:
        - RISK_CLASS_UNSPECIFIED
        - RISK_CLASS_DEFAULT
        - RISK_CLASS_STRICT
      type: string
    Rounding:
      description: Rounding determines how a line's share of a refund is rounded to minor units.
      enum:
        - ROUNDING_UNSPECIFIED
        - ROUNDING_HALF_UP
        - ROUNDING_HALF_EVEN
        - ROUNDING_DOWN
        - ROUNDING_UP
      type: string
    ScheduledGrant:
      additionalProperties: true
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        expire_time:
          description: Unset if the grant never expires.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        free:
          description: See GrantRequest.free.
          type: boolean
        grant:
          description: The idempotency key of the request that created the grant.
          type: string
        kinds:
          items:
            type: string
          type: array
        overage:
          description: See GrantRequest.overage.
          type: boolean
        price_currency:
          type: string
        price_minor:
          description: The price of a grant. The currency is empty if there is none.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        priority:
          type: integer
        start_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
      type: object
    SellGiftCardRequest:
      properties:
        amount_minor:
          description: The value of the card.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        code:
          description: The text of a printed card. By default a code is generated.
          maxLength: 256
          type: string
        currency:
          maxLength: 12
          type: string
        customer:
          description: If set, only this customer can pay with the card.
          maxLength: 128
          type: string
        expire_time:
          description: When the card ends. Without this field or expires_in, the card never ends.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        expires_in:
          description: How long the card lasts. It cannot be combined with expire_time.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        free:
          description: Marks a card that you give away. Reports count all other cards as bought.
          type: boolean
        idempotency_key:
          description: Identifies the sale, and names the card's grant.
          maxLength: 128
          type: string
        notice:
          description: See GrantRequest.notice.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        order_id:
          description: |-
            The order that has bought the card. If its payment is reversed or paid out, the card is frozen until it is paid for again.

            The order must be SHIP with nothing to collect, and its gift_card lines must cover the prices of its cards.
          maxLength: 128
          type: string
        price_currency:
          maxLength: 12
          type: string
        price_minor:
          description: What the card sells for, if not its amount; see GrantRequest.price_minor.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        wallet:
          description: The name of the card's new wallet. By default it is derived from idempotency_key.
          maxLength: 257
          type: string
      required:
        - idempotency_key
        - amount_minor
        - currency
      type: object
    SellGiftCardResponse:
      additionalProperties: true
      properties:
        code:
          description: The card's code. Anyone who knows the code can spend the card, so do not log it.
          type: string
        code_id:
          description: The id under which events and logs name the code.
          type: string
        replayed:
          description: True if the request had already taken effect.
          type: boolean
        wallet:
          $ref: '#/components/schemas/Wallet'
        warning:
          description: See GrantResponse.warning.
          type: string
      type: object
    SettleRequest:
      properties:
        amount_minor:
          description: The actual cost. Required. 0 releases the hold and records that the job was delivered at no cost. A total of 0 without tokens counts as no charge.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        attempt:
          description: The attempt number that the Hold or Charge had.
          type: integer
        attributes:
          additionalProperties:
            type: string
          description: The attributes of a charge that the total opens; see HoldRequest.attributes. An existing charge keeps its own.
          type: object
        correlation_id:
          description: An id for tracing. It does not affect the result.
          maxLength: 128
          type: string
        currency:
          description: With a stage and a wallet, lets the total open the charge if nothing was held. Must match the wallet's currency.
          maxLength: 12
          type: string
        job_id:
          description: The id of the charge.
          maxLength: 128
          type: string
        operation_id:
          description: 'Distinguishes multiple settlements of one job. Settlements without an id share one idempotency key: the same values are a replay, and different values are a conflict.'
          maxLength: 128
          type: string
        partial:
          description: If true, the remainder stays held for further settlements. Requires operation_id. The charge then takes no total.
          type: boolean
        stage:
          $ref: '#/components/schemas/ChargeStage'
        usage:
          $ref: '#/components/schemas/ModelUsage'
        wallet:
          description: Optional. Saves the server a lookup. Must match the job's wallet. A total may name a wallet that was merged into it.
          maxLength: 257
          type: string
      required:
        - job_id
      type: object
    SettleResponse:
      additionalProperties: true
      properties:
        outcome:
          $ref: '#/components/schemas/Outcome'
      type: object
    StoreCredit:
      additionalProperties: true
      description: StoreCredit is a payout into a wallet.
      properties:
        amount_minor:
          description: |-
            The granted amount, less what was voided.

            A grant above what the order owes is rejected, and its wallet must be in the order's region. It needs the role and approvals of any grant, and reports count it as refunded. A void makes the order owe the amount again, and is impossible once the order is archived.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        grant:
          description: The idempotency key of the grant.
          type: string
        wallet:
          type: string
      type: object
    TotalUses:
      additionalProperties: true
      description: TotalUses counts the uses of a campaign against a limit.
      properties:
        left:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        used:
          description: The uses that are held or committed.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    Wallet:
      additionalProperties: true
      properties:
        availability:
          $ref: '#/components/schemas/Availability'
        balance_minor:
          description: The available balance, which is the sum of the wallet's entries. A negative balance is owed.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        bought_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        card:
          $ref: '#/components/schemas/WalletCard'
        create_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        currency:
          type: string
        debt_minor:
          description: The amount owed. Grants restricted to certain kinds of jobs do not repay debt, so a wallet can have debt and a positive balance at the same time.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        expire_time:
          description: When the last credits expire or have expired, which is the end of a gift card. Unset if some never do.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        expiring_minor:
          description: The available credits that expire, such as free trials and a plan's allowance.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        expiring_total_minor:
          description: What the current grants that expire have brought, spent or not. A usage page shows expiring_minor of this, as in "200 of 1,300". It includes credits that rolled over, and none that were voided or transferred away.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        free_minor:
          description: The available credits that were granted as free, and all others.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        granted_minor:
          description: The total granted, less withdrawn and expired credits.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        grants:
          description: The wallet's grants in spending order. Credits that belong to no grant are spent last.
          items:
            $ref: '#/components/schemas/WalletGrant'
          type: array
        held_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        limits:
          description: The names of the limits that apply to spending from this wallet.
          items:
            type: string
          type: array
        merged_into:
          description: The wallet that this one was merged into.
          type: string
        more_grants:
          description: True if grants lists only those that are spent next. GetWallet always lists all.
          type: boolean
        packs:
          description: The grants that have a price and unspent credits, oldest first, including those in the general balance. Only GetWallet lists them.
          items:
            $ref: '#/components/schemas/WalletPack'
          type: array
        permanent_minor:
          description: The available credits that never expire.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        plans:
          items:
            $ref: '#/components/schemas/WalletPlan'
          type: array
        policy:
          $ref: '#/components/schemas/WalletPolicy'
        scheduled_grants:
          description: Grants that have not started. They are not part of the balance.
          items:
            $ref: '#/components/schemas/ScheduledGrant'
          type: array
        spendable_minor:
          description: The most that a charge without a kind can spend now, including the overdraft. It is 0 unless the wallet is open.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        spent_minor:
          description: The total charged, less refunds.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        state:
          $ref: '#/components/schemas/BudgetState'
        top_up_due:
          description: True if the wallet is open, is below its lowest alert threshold, and has alerted for that threshold or for a refusal since its last grant. An automatic top-up should buy credits now.
          type: boolean
        wallet:
          type: string
      type: object
    WalletCard:
      additionalProperties: true
      description: WalletCard names a gift card by its code.
      properties:
        code_id:
          type: string
        customer:
          description: The only customer who may redeem the code, if any.
          type: string
        masked_code:
          description: The last characters of the code.
          type: string
      type: object
    WalletGrant:
      additionalProperties: true
      properties:
        entry_seq:
          description: The sequence number of the entry that created the grant. The grant's other entries refer to it.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        expire_time:
          description: Unset if the grant never expires.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        free:
          description: See GrantRequest.free.
          type: boolean
        grant:
          description: The idempotency key of the request that created the grant.
          type: string
        kinds:
          description: The grant pays only for jobs whose "kind" attribute is in this list. If empty, it pays for any job.
          items:
            type: string
          type: array
        left_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        priority:
          type: integer
      type: object
    WalletLifetime:
      additionalProperties: true
      description: WalletLifetime sums all entries of a wallet. An idle wallet's renewal or expiry counts once it is booked, within 15 minutes.
      properties:
        expired_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        face_value_minor:
          description: 'The credits that were granted to this wallet itself: face_value - removed - spent + refunded - expired = Wallet.balance_minor + Wallet.held_minor.'
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        granted_minor:
          description: The credits that the wallet has received, less those that were voided, withdrawn or transferred. Unlike Wallet.granted_minor, it includes those that have expired.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        price_currency:
          type: string
        price_minor:
          description: What the grants have sold for. The currency is empty if the wallet had credits before it recorded prices.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        refunded_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        removed_minor:
          description: What was voided, withdrawn or transferred, less what has come from other wallets.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        spent_minor:
          description: The total charged, before refunds.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    WalletPack:
      additionalProperties: true
      description: WalletPack is credits with their price. After a transfer, the amount and the price are those of the transferred part.
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        grant:
          description: Empty for the grants beyond 1,000 without terms, which share one average price.
          type: string
        left_minor:
          description: The credits that are neither spent nor held.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        price_currency:
          type: string
        price_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        start_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
      type: object
    WalletPlan:
      additionalProperties: true
      description: WalletPlan is a recurring grant. SetPlanRequest describes its terms.
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        anchor_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        end_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        free:
          description: See GrantRequest.free.
          type: boolean
        grant:
          description: 'The grant of the current period: the plan''s name and the local date on which it was granted, such as "pro/2026-03-03". Further grants of one date end in ".2", ".3" and so on. Empty before the first period.'
          type: string
        kinds:
          items:
            type: string
          type: array
        next_grant_time:
          description: Unset if the plan grants nothing more.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        period:
          $ref: '#/components/schemas/PlanPeriod'
        plan:
          type: string
        price_currency:
          type: string
        price_minor:
          description: The price of a grant. The currency is empty if there is none.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        priority:
          type: integer
        rollover_cap_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        short_period_end_time:
          description: Set if a change of the anchor or period has left a short period. The plan then grants its full amount at next_grant_time, and again at this time.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        time_zone:
          type: string
      type: object
    WalletPolicy:
      additionalProperties: true
      properties:
        alert_below_minor:
          description: Emits budget.threshold_reached when spending leaves the balance, with the held credits, below this amount, even if an expiry or a void has taken it there. That happens at most once between two grants. A wallet with a threshold also emits the event for its first refused hold or charge after a grant. 0 disables the alert.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        debt_cap_minor:
          description: |-
            How far below zero the cost of delivered work may take the balance. Must be at least overdraft_minor.

            If unset, a wallet in a currency owes at most its overdraft, and a wallet in a custom unit has no cap.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        late_settle:
          $ref: '#/components/schemas/LateCommit'
        max_lifetime:
          description: The maximum lifetime of a hold, including extensions. Defaults to 7 days.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        more_alerts_below_minor:
          description: Up to three further thresholds like alert_below_minor.
          items:
            example: "1250"
            pattern: ^-?[0-9]+$
            type: string
          type: array
        over_commit:
          $ref: '#/components/schemas/OverCommit'
        overdraft_minor:
          description: How far below zero new charges and holds may take the balance.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        refund_grace:
          description: How long credits refunded to an expired grant remain spendable. If unset or 0, money that an order returns is spendable for 30 days, and other credits expire immediately.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        settle_into_debt:
          description: Whether a settlement above its hold may take the balance down to the debt cap, while new work stays within overdraft_minor. A late settlement may then exceed its hold too. Defaults to true.
          type: boolean
      type: object
    WhatIf:
      description: WhatIf is the circumstances in which staff try a cart.
      properties:
        campaign:
          description: The campaign whose discount the draft replaces, if any. Its dates still apply.
          maxLength: 257
          type: string
        draft:
          $ref: '#/components/schemas/Discount'
        time:
          description: A time in the future. Defaults to now.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
      type: object
  securitySchemes:
    token:
      description: Required if the server has authentication enabled.
      scheme: bearer
      type: http
info:
  description: A ledger for promotion budgets, user credits and other money-like benefits. Each call is a POST of a JSON object. Amounts are in minor units, and 64-bit integers are strings. A retry with the same key and values takes effect once.
  license:
    name: Apache-2.0
    url: https://www.apache.org/licenses/LICENSE-2.0
  title: Coffer
  version: "1"
openapi: 3.0.3
paths:
  /coffer.v1.BudgetService/CreateBudget:
    post:
      description: |-
        CreateBudget creates a campaign, which pays for the discounts of one promotion. The campaign is empty until you call FundBudget.

        Repeating the call with the same values changes nothing. The same name with other values is an IDEMPOTENCY_CONFLICT.
      operationId: createBudget
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CreateBudgetRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CreateBudgetResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: CreateBudget
      tags:
        - Campaigns
  /coffer.v1.BudgetService/FundBudget:
    post:
      description: |-
        FundBudget adds money to a campaign. Orders get the campaign's discounts only while its money lasts.

        The money is spread evenly over the campaign's buckets.
      operationId: fundBudget
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/FundBudgetRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FundBudgetResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: FundBudget
      tags:
        - Campaigns
  /coffer.v1.CouponService/CheckCode:
    post:
      description: |-
        CheckCode reports whether an order could redeem a code now, and returns what a pricing engine needs. It writes nothing but a failed guess. It answers as the order's next revision would, so what the order holds is available.

        It also tells a shopper the balance of a gift card. A card is valid while other orders hold all of its balance, and is rejected with INSUFFICIENT_BUDGET once it is spent.

        CODE_REFUSED is the same for unknown, used, expired and other customers' codes, and for a missing customer. This call and ExplainOrder tell the true reason to every role but service and checkout. ListRefusals omits refused codes for the role service.
      operationId: checkCode
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CheckCodeRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CheckCodeResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: CheckCode
      tags:
        - Checkout
  /coffer.v1.CouponService/CreateCode:
    post:
      description: |-
        CreateCode creates a code that shoppers can type, such as SAVE10. It gives the discount of its campaign, unless terms.payload states another.

        Repeating the call with the same values returns the same code.

        A caller with the role service may create only generated codes for wallets. It may create any wallet's first code, and further codes for a wallet that it has created and that has no revoked or paused code.

        Once a shared code has ended or is revoked, you can create its text again with another budget or other terms. The new code has its own ID and counts.
      operationId: createCode
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CreateCodeRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CreateCodeResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: CreateCode
      tags:
        - Campaigns
  /coffer.v1.CreditService/CreateWallet:
    post:
      description: |-
        CreateWallet creates an empty wallet for one customer's usage credits or store credit. Add credits with Grant.

        Repeating the call with the same values changes nothing. The same name with other values is an IDEMPOTENCY_CONFLICT.
      operationId: createWallet
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CreateWalletRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CreateWalletResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: CreateWallet
      tags:
        - Credits
  /coffer.v1.CreditService/GetWallet:
    post:
      description: GetWallet returns the balance of a wallet or gift card, with its held credits, debt and grants.
      operationId: getWallet
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetWalletRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetWalletResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetWallet
      tags:
        - Credits
  /coffer.v1.CreditService/Grant:
    post:
      description: |-
        Grant adds credits to a wallet. Call it once the customer has paid, with the payment's id as idempotency_key. State the price too, because Coffer computes your revenue from it.

        Credits with an expiry, a priority or kinds are tracked as a separate grant. Such grants are spent before the wallet's general balance, by lowest priority value and then by earliest expiry. Refunds return to the grant that paid. When a grant expires, a BREAKAGE entry removes its remaining credits.

        To renew a subscription, name the last period's grant in replaces. To bill a debt, set overage.
      operationId: grant
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GrantRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GrantResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Grant
      tags:
        - Credits
  /coffer.v1.CreditService/Hold:
    post:
      description: |-
        Hold sets credits aside for a piece of work, so that other work cannot spend them. Hold the most that the work can cost, and start only if the call succeeds. Afterwards call Settle, or ReleaseHold if the work has failed.

        A hold that expires bills its running total or its rejected settlement, and otherwise nothing. A rejection for insufficient credit is final even after a top-up, so try again with a new job_id or the next attempt.

        Running totals keep a hold alive; see Settle. To extend it by a time of your choice, call ReservationService.Extend with the job's ID as order_id and the benefit key "$job".
      operationId: hold
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/HoldRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/HoldResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Hold
      tags:
        - Credits
  /coffer.v1.CreditService/Refund:
    post:
      description: |-
        Refund gives the credits of a charge back to the wallet. To refund work that was delivered, state an amount and a refund_id. Such a refund is final.

        Without an amount, the call reports that the work has failed, and returns the whole charge at most once. After Charge, send that call on every failure. It is rejected with JOB_DELIVERED if the work's success was reported first.
      operationId: refund
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RefundRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RefundResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Refund
      tags:
        - Credits
  /coffer.v1.CreditService/ReleaseHold:
    post:
      description: |-
        ReleaseHold returns held credits to the wallet, so that the customer pays nothing. Call it when the work has failed.

        The release drops a running total, but a later ended or final total still bills. If the release arrives before its Charge or Hold, that Charge or Hold is rejected.
      operationId: releaseHold
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReleaseHoldRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReleaseHoldResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ReleaseHold
      tags:
        - Credits
  /coffer.v1.CreditService/SellGiftCard:
    post:
      description: |-
        SellGiftCard creates a gift card, and returns its code. Call it once the buyer has paid, and name that order. To spend the card, send its code to HoldCart.

        The call creates a wallet, its grant and its code in one transaction. Repeating the call returns the code again, but only to the same caller. After APPROVAL_REQUIRED, the card is empty until the request is approved.
      operationId: sellGiftCard
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/SellGiftCardRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SellGiftCardResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: SellGiftCard
      tags:
        - Campaigns
  /coffer.v1.CreditService/Settle:
    post:
      description: |-
        Settle bills the actual cost of the work, and returns the rest of its hold to the wallet. Retry until Coffer answers: the customer pays only once.

        By default, the cost may exceed the hold and the wallet's limits by any amount, also after the hold has ended. What the wallet lacks becomes debt, up to its debt cap; see WalletPolicy. Held credits still pay if their grant has expired meanwhile.

        With a stage, the amount and the usage are the charge's totals so far. Send running totals during the work, an ended total when it stops, and a final total if you learn the true cost later. They may arrive in any order. An ended or final total bills or refunds the difference to what is billed, and a refund may need approval. It bills what fits the wallet. The rest is unpaid_minor and opens an UNPAID_WORK case, until a repeat or Reclaim collects it.

        Without a stage, a settlement is final, and is accepted or rejected whole. A rejected settlement keeps the hold and records its cost. Repeat it once there is room, or settle for less. If the hold expires first, it bills what fits of that cost. If it is released, the whole cost gets the case.
      operationId: settle
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/SettleRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SettleResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Settle
      tags:
        - Credits
  /coffer.v1.ReservationService/CommitOrder:
    post:
      description: |-
        CommitOrder reports an order's payment, and spends the discounts and gift cards that the order holds. Call it when your provider confirms the payment. The call succeeds even if the customer has paid too little, so ship only if the response's verdict is ORDER_VERDICT_SHIP.

        The request must have revision and amount_minor, and payment_id unless the amount is 0. After HoldCart, an amount above 0 also requires paid. Without paid, the call spends the whole revision or is rejected.

        If the holds have expired or were released, the call takes their money again if the funds allow. After HoldCart, only a budget with the late_commit policy CASE prevents that. After HoldOrder, the policy must be RECLAIM, which is the default. While a hold lasts, the order can spend a gift card or code that has since expired, or a coupon that was revoked.

        A repeat spends nothing more, and returns the order's current verdict.

        For an id with reservations, the call commits each of them. It compares no payment, and returns no verdict.
      operationId: commitOrder
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CommitOrderRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CommitOrderResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: CommitOrder
      tags:
        - Checkout
  /coffer.v1.ReservationService/GetOrder:
    post:
      description: |-
        GetOrder returns an order with its verdict, lines, benefits, payments and refunds. Use it to show the order, or to find out whether to ship and what you still owe. For an id with reservations, it lists them, and has no verdict.

        An unknown order is rejected with RESERVATION_NOT_FOUND.
      operationId: getOrder
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetOrderRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetOrderResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetOrder
      tags:
        - Checkout
  /coffer.v1.ReservationService/HoldCart:
    post:
      description: |-
        HoldCart sets aside the discounts and gift cards of a cart, and returns the amount to charge. Call it when the shopper goes to pay, with all lines and codes, and show the amount if it differs from that of PriceCart. A code or discount that cannot be used is left out, and listed in refused. Keep the response's revision with the payment, and pass both to CommitOrder.

        An overload, an outage or a payment in flight causes an error, and never a higher price. A paid order is rejected with ORDER_PAID.

        Each call renews the holds, as ttl describes. If the result has not changed, the cart keeps its revision. The call that arrives last sets the cart, so stop retrying a cart once you have sent a newer cart.

        A payment for an earlier revision, or after the holds have ended, still spends what that revision has promised, as far as the funds allow.
      operationId: holdCart
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/HoldCartRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/HoldCartResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: HoldCart
      tags:
        - Checkout
  /coffer.v1.ReservationService/HoldOrder:
    post:
      description: |-
        HoldOrder sets aside discounts and gift cards whose amounts you have computed yourself. Use it to edit a paid order, or in place of HoldCart if you price codes yourself. Send all benefits of the cart, with a higher revision after each change. The request must have lines or a total, and the response has the amount to charge.

        While a reservation under the same id has money held or spent, a new revision is rejected with ILLEGAL_STATE.

        If any benefit is rejected, the order keeps what it held before, and the error lists each benefit that failed. A rejected revision stays rejected even if its budget is funded later, so try again with a higher revision.

        Each revision renews the holds, and takes expired holds again. Lowering a benefit succeeds even if its budget is frozen or its code is revoked. The benefits that a payment in flight needs stay held. A revision that cannot be held beside those benefits is rejected with PAYMENT_IN_PROGRESS.

        In a cluster, the cart changes in one transaction if one node serves all its budgets; wallets do not matter. That is always the case if each budget's number of buckets is a multiple of the number of nodes, as in busy budgets. Otherwise, or if another transaction is using one of the budgets, the cart changes in steps. Increases come first, and each step has its own entry and event. Meanwhile, other orders cannot use the money that is about to return. After a crash, the order's next command completes the change, or the leader does after five seconds.
      operationId: holdOrder
      parameters:
        - description: Set it to true when you resend the hold of a HoldCart response after a restore. The other resent calls need this header too, so make it a default header of the client that resends them.
          in: header
          name: Coffer-Resent
          schema:
            type: boolean
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/HoldOrderRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/HoldOrderResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: HoldOrder
      tags:
        - Checkout
  /coffer.v1.ReservationService/PriceCart:
    post:
      description: |-
        PriceCart returns what HoldCart would charge for a cart, and holds nothing. Call it whenever you show a cart or a product's price. The response has no revision, hold and expire_time.

        The price is no promise, because others may take the last funds before the shopper goes to pay. A change of a shared code or of a campaign can take a second to show, and on a busy cluster that of a wallet a tenth of a second.

        The order_id is optional. With it, what the order holds counts as available, and support can see why a code was refused. Wrong codes count as guesses, as in HoldCart. In an overload, PriceCart is refused before HoldCart is.
      operationId: priceCart
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/HoldCartRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/HoldCartResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: PriceCart
      tags:
        - Checkout
  /coffer.v1.ReservationService/RefundOrder:
    post:
      description: |-
        RefundOrder reports that goods have come back, or that you have refunded money. First report the return, with its lines: campaigns and gift cards get their shares back, and the response says what you owe the customer. Refund that amount at your provider. Then report the payout in a second call, with payment_id and payment_amount_minor.

        Each refund id takes effect once, and a rejected refund moves nothing. Credits return to the grants that paid, the last grant first, and keep their expiry.

        An approval rule for refunds counts the whole value of a return, except money that the same call reports as paid out. An archived order answers GONE, and also gets a case if the call names a payment or is an undo.

        For an id with reservations, everything refunds each of them, and undo takes that refund back. Any other refund is rejected with ILLEGAL_STATE; call Reverse instead.
      operationId: refundOrder
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RefundOrderRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RefundOrderResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: RefundOrder
      tags:
        - Checkout
  /coffer.v1.ReservationService/ReleaseOrder:
    post:
      description: |-
        ReleaseOrder cancels an unpaid order, and returns the held money to its campaigns and gift cards. An abandoned cart or a declined bank card needs no call, because holds expire.

        The holds return even if a payment is in flight.

        The release of a paid order is rejected with ILLEGAL_STATE and changes nothing. To cancel a paid order, call RefundOrder and set everything.

        For an id with reservations, the call releases each of them.
      operationId: releaseOrder
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReleaseOrderRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReleaseOrderResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ReleaseOrder
      tags:
        - Checkout
  /coffer.v1.ReservationService/ReversePayment:
    post:
      description: |-
        ReversePayment reports that a payment has gone back, although no goods have. Call it after a chargeback, a cancelled authorization, a failed capture, or the refund of a duplicate payment. Once the whole payment is back, the discounts that it bought return to their campaigns, unless other payments cover the order. You decide whether gift cards and store credit return too.

        A reversal that arrives before its payment waits for that payment. If the payment bought an edit of the order, the earlier revision applies again.

        If the order has no other payment, its verdict is UNDERPAID while a gift card or store credit stays spent. Otherwise the verdict is UNPAID, which opens no case. If the customer then pays for an older revision, that revision's benefits are not spent: the payment is compared with the revision that was paid first.

        If the order owes money, a reversal lowers that debt first. Reversing a payment that you have paid out in full opens a case, because the customer has the money twice.

        If the reversal's approval is denied, or some benefits are archived, the verdict is REVIEW, and a case opens by facts.deadline. If the reversal was a mistake, undo it. Otherwise call ResolveFact: the payment then counts as gone, the benefits stay spent, and a new case shows what the order lacks. ResolveFact is rejected with FACT_ILLEGAL_STATE while the request for approval is open.

        Reservations have no payments, so the call is rejected for them with ILLEGAL_STATE.
      operationId: reversePayment
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReversePaymentRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReversePaymentResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ReversePayment
      tags:
        - Checkout
security:
  - token: []
servers:
  - description: coffer dev
    url: http://127.0.0.1:7420
tags:
  - description: Checkout
    name: Checkout
  - description: Campaigns and gift cards
    name: Campaigns
  - description: Usage credits
    name: Credits
