# Generated from the schema by proto/generate; do not edit.
components:
  parameters:
    tenant:
      description: The tenant. Defaults to the token's tenant or the server's default tenant.
      in: header
      name: Coffer-Tenant
      schema:
        type: string
  responses:
    Error:
      content:
        application/json:
          schema:
            $ref: '#/components/schemas/Error'
      description: An error. Handle it by its reason.
  schemas:
    AdvanceClockRequest:
      properties:
        duration:
          description: How far to move the clock, from one second to ten years.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        idempotency_key:
          description: A repeated request with the same key does not move the clock again.
          maxLength: 128
          type: string
      required:
        - duration
        - idempotency_key
      type: object
    AdvanceClockResponse:
      properties:
        ahead:
          description: The sum of all advances.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        ledger_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        replayed:
          description: True if an earlier request with this key had already moved the clock.
          type: boolean
      type: object
    Allocation:
      description: Allocation breaks down the paid and refunded amounts of a quoted benefit by order line and funder.
      properties:
        lines:
          items:
            $ref: '#/components/schemas/AllocationLine'
          type: array
        quote_id:
          type: string
        refunds:
          description: All refunds, including undone ones, ordered by id.
          items:
            $ref: '#/components/schemas/AllocationRefund'
          type: array
        rounding:
          enum:
            - ROUNDING_UNSPECIFIED
            - ROUNDING_HALF_UP
            - ROUNDING_HALF_EVEN
            - ROUNDING_DOWN
            - ROUNDING_UP
          type: string
        total_minor:
          description: 'The amount allocated to the lines: the reserved amount until the first refund, and the committed amount afterwards.'
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    AllocationLine:
      properties:
        funders:
          description: The funders' shares. Has a single element if the quote names no funders.
          items:
            $ref: '#/components/schemas/FunderShare'
          type: array
        line_id:
          type: string
        paid_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        quantity:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        refunded_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        refunded_quantity:
          description: The number of units refunded through refunds by line.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    AllocationRefund:
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        lines:
          items:
            $ref: '#/components/schemas/AllocationRefundLine'
          type: array
        refund_id:
          type: string
        undone:
          type: boolean
      type: object
    AllocationRefundLine:
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        funder_amounts_minor:
          description: The amount per funder, in the same order as the line's funders.
          items:
            example: "1250"
            pattern: ^-?[0-9]+$
            type: string
          type: array
        line_id:
          type: string
        quantity:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    ApiKey:
      properties:
        budgets:
          items:
            type: string
          type: array
        create_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        expire_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        funders:
          items:
            type: string
          type: array
        key_id:
          description: The public part of the key's tokens, coffer_ID_SECRET, which logs and errors show.
          type: string
        last_use_time:
          description: When the key was last used, to within a minute. Unset if it was never used.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        name:
          type: string
        person:
          description: Who obtained the newest token.
          type: string
        rate:
          type: integer
        revoke_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        roles:
          items:
            type: string
          type: array
        state:
          enum:
            - API_KEY_STATE_UNSPECIFIED
            - API_KEY_STATE_ACTIVE
            - API_KEY_STATE_EXPIRED
            - API_KEY_STATE_REVOKED
          type: string
      type: object
    AppliedBenefit:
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
          enum:
            - BENEFIT_KIND_UNSPECIFIED
            - BENEFIT_KIND_DISCOUNT
            - BENEFIT_KIND_COUPON
            - BENEFIT_KIND_GIFT_CARD
            - BENEFIT_KIND_WALLET
          type: string
        label:
          description: 'A text to show: a shared code, the end of any other code, or the campaign of a discount without a code. For an automatic campaign, that is its display name if it has one.'
          type: string
      type: object
    Approval:
      description: Approval is a request for other users to approve a command.
      properties:
        amount_minor:
          description: The amount that the command moves.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        approval_id:
          type: string
        approvers:
          items:
            type: string
          type: array
        attempt:
          type: integer
        benefit_key:
          type: string
        budget:
          type: string
        currency:
          type: string
        expire_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        id:
          description: The command's refund id, operation id or idempotency key. For limits, channels and payments, the limit name, channel name or payment id.
          type: string
        new_offer:
          description: The offer once the request is approved. Empty unless the request changes it.
          type: string
        offer:
          description: For a request about a campaign or a code, the offer as an English sentence, as it is now. Empty if there is none.
          type: string
        operation:
          description: The requested operation. Unspecified for a policy change, which sets policy instead.
          enum:
            - APPROVAL_OPERATION_UNSPECIFIED
            - APPROVAL_OPERATION_REFUND
            - APPROVAL_OPERATION_RECLAIM
            - APPROVAL_OPERATION_JOB_REFUND
            - APPROVAL_OPERATION_FUND
            - APPROVAL_OPERATION_DEFUND
            - APPROVAL_OPERATION_UPDATE
            - APPROVAL_OPERATION_RESHARD
            - APPROVAL_OPERATION_UNFREEZE
            - APPROVAL_OPERATION_CLOSE
            - APPROVAL_OPERATION_ACKNOWLEDGE
            - APPROVAL_OPERATION_UNDO_REFUND
            - APPROVAL_OPERATION_LIMIT
            - APPROVAL_OPERATION_CHANNEL
            - APPROVAL_OPERATION_SETTLE_PAYMENT
            - APPROVAL_OPERATION_COMMIT
            - APPROVAL_OPERATION_RELEASE
            - APPROVAL_OPERATION_JOB_RECLAIM
            - APPROVAL_OPERATION_VOID_GRANT
            - APPROVAL_OPERATION_UPDATE_GRANT
            - APPROVAL_OPERATION_SET_PLAN
            - APPROVAL_OPERATION_CREATE_WALLET
            - APPROVAL_OPERATION_TRANSFER_CREDITS
            - APPROVAL_OPERATION_UNDO_VOID
          type: string
        order_id:
          type: string
        people:
          description: The total number of approvers required. The approvers field lists the users who have approved the request in its current form.
          type: integer
        policy:
          $ref: '#/components/schemas/ApprovalPolicy'
        proposers:
          description: The users who created or changed the request. They cannot approve it.
          items:
            type: string
          type: array
        state:
          enum:
            - APPROVAL_STATE_UNSPECIFIED
            - APPROVAL_STATE_OPEN
            - APPROVAL_STATE_APPROVED
            - APPROVAL_STATE_DONE
            - APPROVAL_STATE_REJECTED
            - APPROVAL_STATE_EXPIRED
          type: string
        story:
          items:
            $ref: '#/components/schemas/ApprovalEvent'
          type: array
        total_minor:
          description: The amount that is compared with the rule's threshold. For refunds and reclaims, it includes earlier ones of the same benefit.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        values:
          description: The command's remaining parameters. For a limit or channel, the new settings, or empty if it is being deleted.
          items:
            $ref: '#/components/schemas/ApprovalValue'
          type: array
        version:
          description: Increases with every change. Pass the reviewed version to Approve.
          example: "42"
          pattern: ^[0-9]+$
          type: string
      type: object
    ApprovalEvent:
      properties:
        act:
          enum:
            - APPROVAL_ACT_UNSPECIFIED
            - APPROVAL_ACT_ASKED
            - APPROVAL_ACT_CHANGED
            - APPROVAL_ACT_APPROVED
            - APPROVAL_ACT_REJECTED
            - APPROVAL_ACT_DONE
          type: string
        amount_minor:
          description: The amount of the request at the time of the event.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        person:
          description: The user who acted. Empty if there is no known user, for example when a payment channel reports a refund or when approvals execute the command.
          type: string
        reason:
          type: string
        time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
      type: object
    ApprovalPolicy:
      properties:
        rules:
          items:
            $ref: '#/components/schemas/ApprovalRule'
          type: array
        version:
          description: Increases with every change.
          example: "42"
          pattern: ^[0-9]+$
          type: string
      type: object
    ApprovalRule:
      properties:
        above_minor:
          description: The largest amount that does not require approval. All refunds of one benefit are added together.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        ceiling_minor:
          description: 'For FUND in one currency: a command that creates more is rejected, and cannot be approved. 0 means no ceiling.'
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        currency:
          description: The currency that the rule applies to. Empty matches all currencies.
          maxLength: 12
          type: string
        daily_cap_minor:
          description: 'For FUND in one currency: the most that one person may create without approval within 24 hours, over all budgets and wallets. 0 means no cap.'
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        operation:
          enum:
            - APPROVAL_OPERATION_UNSPECIFIED
            - APPROVAL_OPERATION_REFUND
            - APPROVAL_OPERATION_RECLAIM
            - APPROVAL_OPERATION_JOB_REFUND
            - APPROVAL_OPERATION_FUND
            - APPROVAL_OPERATION_DEFUND
            - APPROVAL_OPERATION_UPDATE
            - APPROVAL_OPERATION_RESHARD
            - APPROVAL_OPERATION_UNFREEZE
            - APPROVAL_OPERATION_CLOSE
            - APPROVAL_OPERATION_ACKNOWLEDGE
            - APPROVAL_OPERATION_UNDO_REFUND
            - APPROVAL_OPERATION_LIMIT
            - APPROVAL_OPERATION_CHANNEL
            - APPROVAL_OPERATION_SETTLE_PAYMENT
            - APPROVAL_OPERATION_COMMIT
            - APPROVAL_OPERATION_RELEASE
            - APPROVAL_OPERATION_JOB_RECLAIM
            - APPROVAL_OPERATION_VOID_GRANT
            - APPROVAL_OPERATION_UPDATE_GRANT
            - APPROVAL_OPERATION_SET_PLAN
            - APPROVAL_OPERATION_CREATE_WALLET
            - APPROVAL_OPERATION_TRANSFER_CREDITS
            - APPROVAL_OPERATION_UNDO_VOID
          type: string
        people:
          description: The number of approvers required. Defaults to 1.
          type: integer
        roles:
          description: 'The roles that may approve: "approver", "operator". Defaults to both.'
          items:
            type: string
          type: array
        valid:
          description: How long a request and its approvals remain valid. Defaults to 3 days.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
      type: object
    ApprovalValue:
      properties:
        field:
          type: string
        value:
          type: string
      type: object
    ApproveRequest:
      properties:
        approval_id:
          maxLength: 64
          type: string
        reason:
          maxLength: 200
          type: string
        version:
          description: The version of the request that you reviewed. If the request has changed since, the call fails and you must review it again.
          example: "42"
          pattern: ^[0-9]+$
          type: string
      required:
        - approval_id
      type: object
    ApproveResponse:
      properties:
        approval:
          $ref: '#/components/schemas/Approval'
        budget:
          $ref: '#/components/schemas/Budget'
        order:
          allOf:
            - $ref: '#/components/schemas/Order'
          description: The result of a RefundOrder.
        outcome:
          allOf:
            - $ref: '#/components/schemas/Outcome'
          description: The result, once the command has taken effect. Commands on an order or job set outcome; commands on a budget set budget.
        regions:
          allOf:
            - $ref: '#/components/schemas/RegionConfirmations'
          description: Set if the change applies to other regions too.
        replayed:
          description: True if the command had already taken effect with the listed approvals.
          type: boolean
      type: object
    ArchivePlan:
      description: ArchivePlan describes the next archive file of a budget.
      properties:
        budget:
          type: string
        entries:
          example: "42"
          pattern: ^[0-9]+$
          type: string
        retention:
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        tenant:
          type: string
        until_time:
          description: Entries written before this time will be archived.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        waits_for:
          description: Why newer entries that are past the retention period cannot be archived yet. Empty if nothing blocks them.
          type: string
      type: object
    AttributeColumn:
      properties:
        values:
          description: One value per row. A row with an empty value does not have the attribute.
          items:
            type: string
          type: array
      type: object
    BalanceRecord:
      description: BalanceRecord is the opening balance of a gift card or of store credit. Wallet and grant identify it. It creates the wallet if necessary, and a grant to which the approval rules on funding apply.
      properties:
        balance_minor:
          description: What is left to spend. Required, even if it is 0.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        code:
          allOf:
            - $ref: '#/components/schemas/CodeRecord'
          description: The code of a gift card. A card that is revoked or has expired gets no funds.
        currency:
          type: string
        disabled:
          description: The other system has switched the balance off, or marked it as expired. It gets no funds until an update says otherwise.
          type: boolean
        expire_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        expired:
          type: boolean
        free:
          description: See GrantRequest.free.
          type: boolean
        frozen:
          description: Freezes the wallet. An update without it lifts that freeze, unless the balance has a grant name.
          type: boolean
        gift_card:
          description: States that a record without a code is the balance of its wallet's gift card. Otherwise it counts as store credit, which a gift card refuses.
          type: boolean
        grant:
          description: Distinguishes several balances of one wallet.
          type: string
        kinds:
          items:
            type: string
          type: array
        price_currency:
          type: string
        price_minor:
          description: The deferred revenue of the balance; see GrantRequest.price_minor. An update without it keeps the price of each credit.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        priority:
          type: integer
        start_time:
          description: The terms of the grant. Priority defaults to 0 for a balance that expires, and otherwise to 1000.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        wallet:
          description: Defaults to a name derived from the code's ID.
          type: string
      type: object
    Balances:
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
      description: BenefitError is the rejection of one benefit of an order.
      properties:
        benefit_key:
          type: string
        detail:
          $ref: '#/components/schemas/ErrorDetail'
      type: object
    BenefitState:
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
      type: object
    BookStatementRequest:
      properties:
        bookings:
          description: The bookings to import. Each is validated independently.
          items:
            $ref: '#/components/schemas/StatementBooking'
          type: array
        channel:
          maxLength: 128
          type: string
        dry_run:
          description: If true, the results are computed but nothing is written.
          type: boolean
      required:
        - channel
        - bookings
      type: object
    BookStatementResponse:
      properties:
        results:
          items:
            $ref: '#/components/schemas/BookingResult'
          type: array
      type: object
    BookingResult:
      properties:
        error:
          allOf:
            - $ref: '#/components/schemas/ErrorDetail'
          description: Set if the booking was rejected.
        replayed:
          description: True if the booking had already been imported.
          type: boolean
        standing:
          description: How the booking relates to the known state of the payment.
          enum:
            - PAYMENT_STANDING_UNSPECIFIED
            - PAYMENT_STANDING_APPLIED
            - PAYMENT_STANDING_AGREES
            - PAYMENT_STANDING_IDLE
            - PAYMENT_STANDING_LATE
            - PAYMENT_STANDING_CONTRARY
            - PAYMENT_STANDING_DEFERRED
          type: string
        state:
          description: The payment's state after the booking. Unset if it is not registered.
          enum:
            - PAYMENT_STATE_UNSPECIFIED
            - PAYMENT_STATE_CREATED
            - PAYMENT_STATE_PROCESSING
            - PAYMENT_STATE_UNKNOWN
            - PAYMENT_STATE_SUCCEEDED
            - PAYMENT_STATE_FAILED
            - PAYMENT_STATE_CLOSED
            - PAYMENT_STATE_REFUNDING
            - PAYMENT_STATE_REFUND_UNKNOWN
            - PAYMENT_STATE_REFUNDED
            - PAYMENT_STATE_REVOKED
          type: string
      type: object
    BucketBalances:
      properties:
        balances:
          $ref: '#/components/schemas/Balances'
        bucket:
          type: integer
        last_seq:
          example: "42"
          pattern: ^[0-9]+$
          type: string
        retired:
          description: True if resharding took the bucket out of use. It accepts no new reservations but still settles its existing ones.
          type: boolean
        unallocated:
          description: True for the bucket that receives refunds after the budget is closed.
          type: boolean
      type: object
    BucketChain:
      properties:
        blocks:
          example: "42"
          pattern: ^[0-9]+$
          type: string
        bucket:
          type: integer
        entries:
          example: "42"
          pattern: ^[0-9]+$
          type: string
        head_hash:
          format: byte
          type: string
        missing:
          description: The archive file that could not be read, if any. If set, the archived entries were not verified.
          type: string
        problem:
          description: A description of the inconsistency, or empty if there is none.
          type: string
        unallocated:
          type: boolean
      type: object
    BucketReplay:
      properties:
        blocks:
          description: The number of blocks replayed. head_hash is the hash of the last one, and covers all entries up to the cutoff.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        bucket:
          type: integer
        entries:
          example: "42"
          pattern: ^[0-9]+$
          type: string
        head_hash:
          format: byte
          type: string
        kind:
          description: CHAIN_BREAK or BALANCE_DRIFT, if problem is set. off_minor is the amount by which the balances are wrong.
          type: string
        off_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        problem:
          description: A description of the inconsistency, or empty if there is none.
          type: string
        replayed:
          $ref: '#/components/schemas/Balances'
        seq:
          description: The sequence number of the last entry included.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        stored:
          allOf:
            - $ref: '#/components/schemas/Balances'
          description: The stored balances at the cutoff.
        unallocated:
          type: boolean
      type: object
    BucketStatus:
      description: BucketStatus contains a bucket's balances and the load statistics of the node that serves the request.
      properties:
        balances:
          $ref: '#/components/schemas/BucketBalances'
        batches:
          example: "42"
          pattern: ^[0-9]+$
          type: string
        commands:
          example: "42"
          pattern: ^[0-9]+$
          type: string
        conflicts:
          description: The number of batches that conflicted with another writer. The retries field counts the resulting retries.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        queued:
          description: The number of commands currently queued.
          type: integer
        rate_per_second:
          description: Commands per second, averaged over about ten seconds.
          type: number
        retries:
          example: "42"
          pattern: ^[0-9]+$
          type: string
        share:
          description: The bucket's fraction of the budget's available funds, from 0 to 1.
          type: number
      type: object
    Budget:
      properties:
        alerts:
          $ref: '#/components/schemas/BudgetAlerts'
        availability:
          description: What a new cart gets from the campaign, by its state, dates, funds and limits. Unset for a wallet.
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
        availability_note:
          description: An English sentence that says what the campaign lacks, such as funds, uses or codes. An open campaign has one if it cannot pay a tier of its discount.
          type: string
        balances:
          allOf:
            - $ref: '#/components/schemas/Balances'
          description: The totals over all buckets.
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
          allOf:
            - $ref: '#/components/schemas/Discount'
          description: The campaign's discount, if it has one.
        display_name:
          description: A human-readable name.
          type: string
        end_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        kind:
          enum:
            - BUDGET_KIND_UNSPECIFIED
            - BUDGET_KIND_PROMOTION
            - BUDGET_KIND_WALLET
          type: string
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
          enum:
            - BUDGET_STATE_UNSPECIFIED
            - BUDGET_STATE_OPEN
            - BUDGET_STATE_FROZEN
            - BUDGET_STATE_CLOSED
          type: string
        total_uses:
          allOf:
            - $ref: '#/components/schemas/TotalUses'
          description: Set if a limit caps the uses of the whole campaign, and never resets. Of several, it is the one with the fewest left.
        version:
          description: Increases with every change to the budget other than its balances.
          example: "42"
          pattern: ^[0-9]+$
          type: string
      type: object
    BudgetAlerts:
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
    BudgetChange:
      description: BudgetChange describes one change to a budget's settings or state.
      properties:
        actor:
          description: The token holder who made the change; see Entry.actor.
          type: string
        fields:
          items:
            $ref: '#/components/schemas/FieldChange'
          type: array
        idempotency_key:
          description: Keys that start with "integrity:" or "adapt:" mark changes made automatically by the server.
          type: string
        time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        type:
          description: FREEZE, UNFREEZE, CLOSE, RESHARD or UPDATE.
          enum:
            - ENTRY_TYPE_UNSPECIFIED
            - ENTRY_TYPE_RESERVE
            - ENTRY_TYPE_COMMIT
            - ENTRY_TYPE_EXTEND
            - ENTRY_TYPE_RELEASE
            - ENTRY_TYPE_EXPIRE
            - ENTRY_TYPE_RECLAIM
            - ENTRY_TYPE_REVERSE
            - ENTRY_TYPE_REINSTATE
            - ENTRY_TYPE_CREATE
            - ENTRY_TYPE_FUND
            - ENTRY_TYPE_DEFUND
            - ENTRY_TYPE_FREEZE
            - ENTRY_TYPE_UNFREEZE
            - ENTRY_TYPE_CLOSE
            - ENTRY_TYPE_MOVE_OUT
            - ENTRY_TYPE_MOVE_IN
            - ENTRY_TYPE_RESHARD
            - ENTRY_TYPE_UPDATE
            - ENTRY_TYPE_THRESHOLD
            - ENTRY_TYPE_NOTE
            - ENTRY_TYPE_CHECKPOINT
            - ENTRY_TYPE_ADJUST
            - ENTRY_TYPE_CHARGE
            - ENTRY_TYPE_REFUND
            - ENTRY_TYPE_HOLD
            - ENTRY_TYPE_SETTLE
            - ENTRY_TYPE_BREAKAGE
            - ENTRY_TYPE_ISSUE
            - ENTRY_TYPE_ROLLOVER
            - ENTRY_TYPE_VOID
            - ENTRY_TYPE_SCHEDULE
            - ENTRY_TYPE_UNDO_VOID
          type: string
        version:
          description: The budget's version after the change.
          example: "42"
          pattern: ^[0-9]+$
          type: string
      type: object
    BudgetLimits:
      properties:
        names:
          items:
            type: string
          type: array
      type: object
    BudgetPolicy:
      properties:
        exhaustion:
          enum:
            - EXHAUSTION_UNSPECIFIED
            - EXHAUSTION_EXACT
            - EXHAUSTION_STRICT
          type: string
        late_commit:
          enum:
            - LATE_COMMIT_UNSPECIFIED
            - LATE_COMMIT_REJECT
            - LATE_COMMIT_RECLAIM
            - LATE_COMMIT_CASE
          type: string
        max_lifetime:
          description: The maximum lifetime of a hold, including extensions. Defaults to 7 days.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        on_unavailable:
          enum:
            - ON_UNAVAILABLE_UNSPECIFIED
            - ON_UNAVAILABLE_FAIL_CLOSED
            - ON_UNAVAILABLE_SKIP_BENEFIT
          type: string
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
          description: Which cases freeze the budget. The freeze follows shortly after the case opens, even if the case has closed meanwhile. After UnfreezeBudget, the same open case does not freeze the budget again. A case that a statement opens freezes no budget.
          enum:
            - RISK_CLASS_UNSPECIFIED
            - RISK_CLASS_DEFAULT
            - RISK_CLASS_STRICT
          type: string
      type: object
    CampaignRemark:
      description: CampaignRemark says why a campaign has given a cart nothing, or why it could not pay what it would give.
      properties:
        campaign:
          description: Empty for a draft that replaces no campaign.
          type: string
        message:
          description: An English sentence for staff, such as "POST did not apply, because the cart has no shipping."
          type: string
      type: object
    CampaignTerms:
      description: CampaignTerms has the discount and schedule of a shared campaign in one region.
      properties:
        automatic:
          type: boolean
        discount:
          description: The discount as the ledger stores it, or empty.
          type: string
        end_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        start_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
      type: object
    CancelCodeBatchRequest:
      properties:
        batch_id:
          maxLength: 128
          type: string
        reason:
          maxLength: 256
          type: string
      required:
        - batch_id
      type: object
    CancelCodeBatchResponse:
      properties:
        batch:
          $ref: '#/components/schemas/CodeBatch'
        replayed:
          type: boolean
      type: object
    CartBenefit:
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
          description: What the code must be. Any other is rejected like an unknown code. Required if code is set.
          enum:
            - CODE_TYPE_UNSPECIFIED
            - CODE_TYPE_COUPON
            - CODE_TYPE_GIFT_CARD
          type: string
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
          allOf:
            - $ref: '#/components/schemas/Quote'
          description: The pricing of the benefit by order line, without refunded lines. It applies once the revision is paid. If unset, an earlier quote is kept and scaled to the amount. You need a quote only to name funders, or to divide a discount yourself. If the request has a total alone, the quote can have only an id and funders.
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
    CartResult:
      description: CartResult is what PriceCart or HoldCart would have returned as a single call.
      properties:
        cart:
          $ref: '#/components/schemas/HoldCartResponse'
        error:
          $ref: '#/components/schemas/CommandError'
      type: object
    Case:
      description: Case is a discrepancy or stalled operation that needs manual review.
      properties:
        amount_minor:
          description: The amount in question.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        budget:
          type: string
        case_id:
          description: The id, in the form KIND/SUBJECT. A discrepancy has the same id each time it is detected.
          type: string
        close_time:
          description: Set together with resolution when the case is closed.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        currency:
          type: string
        digest:
          description: A fingerprint of the case's current content. Pass it to CloseCase to detect changes made since you read the case.
          type: string
        dismissed:
          description: True if an operator closed the case. The same discrepancy does not reopen it.
          type: boolean
        evidence:
          description: A human-readable description of the problem.
          type: string
        kind:
          description: The kind of problem, such as HELD_TWICE.
          type: string
        open_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        order_id:
          description: The affected order and budget. Either may be empty.
          type: string
        resolution:
          type: string
        settle_command:
          description: The command that resolves the cause and thereby closes the case. Empty if the case can be closed with CloseCase.
          type: string
        severity:
          enum:
            - CASE_SEVERITY_UNSPECIFIED
            - CASE_SEVERITY_NOTICE
            - CASE_SEVERITY_WARNING
            - CASE_SEVERITY_CRITICAL
          type: string
        subject:
          description: 'The affected object: a payment, PAYMENT/REFUND, ORDER/BENEFIT, a bucket, a queue or a sink.'
          type: string
      type: object
    CaseCount:
      description: CaseCount is the number of cases of one kind.
      properties:
        count:
          description: Counts up to 1000. If there are further cases, more is true.
          type: integer
        kind:
          type: string
        more:
          type: boolean
      type: object
    CaseEnding:
      description: CaseEnding counts the recent cases of one kind that had the same resolution.
      properties:
        count:
          description: The number of cases with this resolution among the last 100.
          type: integer
        resolution:
          type: string
      type: object
    Channel:
      description: Channel is the configuration of a payment channel, such as a payment provider or a bank.
      properties:
        channel:
          maxLength: 128
          type: string
        idempotent:
          description: True if the channel charges only once when a payment is resent with the same id.
          type: boolean
        in_statements_within:
          description: 'The booking window: the maximum time from a payment''s start until it appears in the channel''s statements. Defaults to 7 days.'
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        insecure:
          type: boolean
        key_id:
          maxLength: 64
          type: string
        ladder:
          description: |-
            The schedule of status queries for an unresolved payment, measured from its start or from the loss of its response. After the last step, the channel is queried daily. Defaults to 30s, 1m, 5m, 30m, 4h.

            Coffer backs off after five inconclusive responses in a row.
          items:
            example: 900s
            pattern: ^-?[0-9]+(\.[0-9]+)?s$
            type: string
          type: array
        not_found_window:
          description: The time after a payment's start from which a NOT_FOUND result is final. If unset, NOT_FOUND is never final.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        not_paid_after:
          description: The time after its start at which an unresolved payment is shown to the customer as NOT_PAID. If unset, it stays PENDING.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        paused:
          description: 'If true, the channel is under maintenance: it is not queried, and its payments do not change.'
          type: boolean
        questions_per_second:
          description: The rate limit for status queries. Defaults to 10.
          type: integer
        queue:
          description: A queue that receives status queries as tasks, as an alternative to url.
          maxLength: 128
          type: string
        secret:
          maxLength: 512
          type: string
        statements:
          description: True if the channel provides statements. An unknown payment that is missing from the statements covering its booking window is treated as failed.
          type: boolean
        take_late_success:
          description: If true, a success reported for a failed payment is applied. Otherwise it opens a case.
          type: boolean
        url:
          description: The endpoint for status queries. Queries are signed like webhooks, using key_id and secret. The secret is never returned. If it is omitted and url and key_id are unchanged, the stored secret is kept. Responses show the path and query values as "***", and a url that is sent back in that form stays unchanged.
          maxLength: 2048
          type: string
      required:
        - channel
      type: object
    ChargeRequest:
      properties:
        amount_minor:
          description: The cost. Required. It can be 0 only with delivered.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        attempt:
          description: The attempt number. Defaults to 1. A job is charged only once; use a new attempt only after the previous one was rejected, voided or abandoned.
          type: integer
        attributes:
          additionalProperties:
            type: string
          description: 'The attributes by which limits are counted, such as customer: c-17. The "kind" attribute, such as kind: gpu, determines which grants may pay. A retry must send the same attributes.'
          type: object
        correlation_id:
          description: An id for tracing. It does not affect the result.
          maxLength: 128
          type: string
        currency:
          description: Must match the wallet's currency.
          maxLength: 12
          type: string
        delivered:
          description: |-
            Set this if the work is done, so that it must be paid. The charge then passes limits and a freeze, may use the wallet's debt cap, and is not refunded for a failure.

            Beyond the cap it bills nothing, and opens a case. Once there is room, repeat it or call Reclaim.
          type: boolean
        job_id:
          description: A new id for this charge. Generate it on your server, because Coffer treats a repeated id as a retry.
          maxLength: 128
          type: string
        usage:
          allOf:
            - $ref: '#/components/schemas/ModelUsage'
          description: The model and its tokens, for statements and exports. The usage of the first request stands.
        wallet:
          description: The wallet that pays.
          maxLength: 257
          type: string
      required:
        - job_id
        - wallet
        - currency
      type: object
    ChargeResponse:
      properties:
        outcome:
          allOf:
            - $ref: '#/components/schemas/Outcome'
          description: The charge after this call. Its order_id is the job_id, and its budget is the wallet.
      type: object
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
          description: If set, a code of the other type is refused like an unknown one.
          enum:
            - CODE_TYPE_UNSPECIFIED
            - CODE_TYPE_COUPON
            - CODE_TYPE_GIFT_CARD
          type: string
        order_id:
          description: The order that would redeem the code, or a session. If no attribute identifies the customer, guesses are counted by it, and also for all such calls together. A request with neither is rejected, except from operators and proposers.
          maxLength: 128
          type: string
      required:
        - code
      type: object
    CheckCodeResponse:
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
          allOf:
            - $ref: '#/components/schemas/Discount'
          description: What HoldCart takes off for the code. Unset if HoldCart finds no discount.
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
          enum:
            - CODE_KIND_UNSPECIFIED
            - CODE_KIND_SHARED
            - CODE_KIND_UNIQUE
            - CODE_KIND_GIFT_CARD
          type: string
        payload:
          description: The code's data for the pricing engine. For a code without a payload, it is the discount of the campaign, if a payload can express that.
          type: string
        payload_inherited:
          description: Set if payload comes from the campaign.
          type: boolean
        rejection:
          allOf:
            - $ref: '#/components/schemas/ErrorDetail'
          description: The rejection that a reserve would get, such as CODE_REFUSED, TOO_MANY_GUESSES or BUDGET_FROZEN. If it is set, no other field is.
        uses_left:
          description: The uses left in this region. Unset if they are unlimited.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        valid:
          type: boolean
      type: object
    CheckCodesRequest:
      properties:
        checks:
          items:
            $ref: '#/components/schemas/CheckCodeRequest'
          type: array
      required:
        - checks
      type: object
    CheckCodesResponse:
      properties:
        results:
          description: One result for each check, in order.
          items:
            $ref: '#/components/schemas/CodeCheckResult'
          type: array
      type: object
    ClaimCodeRequest:
      properties:
        budget:
          maxLength: 257
          type: string
        customer:
          maxLength: 128
          type: string
        eligibility:
          $ref: '#/components/schemas/Eligibility'
        idempotency_key:
          description: Scoped to budget and customer. A repeated key returns the same code.
          maxLength: 128
          type: string
      required:
        - budget
        - customer
        - idempotency_key
      type: object
    ClaimCodeResponse:
      properties:
        coupon:
          $ref: '#/components/schemas/Coupon'
        replayed:
          type: boolean
      type: object
    ClaimCodesRequest:
      properties:
        claims:
          items:
            $ref: '#/components/schemas/ClaimCodeRequest'
          type: array
      required:
        - claims
      type: object
    ClaimCodesResponse:
      properties:
        results:
          description: One result for each claim, in order.
          items:
            $ref: '#/components/schemas/ClaimResult'
          type: array
      type: object
    ClaimResult:
      properties:
        claim:
          $ref: '#/components/schemas/ClaimCodeResponse'
        error:
          $ref: '#/components/schemas/CommandError'
      type: object
    CloseBudgetRequest:
      properties:
        budget:
          maxLength: 257
          type: string
        idempotency_key:
          maxLength: 128
          type: string
      required:
        - budget
        - idempotency_key
      type: object
    CloseBudgetResponse:
      properties:
        budget:
          $ref: '#/components/schemas/Budget'
        regions:
          allOf:
            - $ref: '#/components/schemas/RegionConfirmations'
          description: Set if the budget is shared with other regions.
        replayed:
          type: boolean
      type: object
    CloseCaseRequest:
      properties:
        case_id:
          maxLength: 512
          type: string
        digest:
          description: The digest of the case as you reviewed it. If the case has changed since, it stays open. Required for ledger inconsistencies and optional otherwise.
          maxLength: 64
          type: string
        reason:
          description: Why the case requires no action.
          maxLength: 1024
          type: string
      required:
        - case_id
        - reason
      type: object
    CloseCaseResponse:
      properties:
        case:
          $ref: '#/components/schemas/Case'
        replayed:
          type: boolean
      type: object
    CloseStatementRequest:
      properties:
        page_token:
          maxLength: 2048
          type: string
        statement:
          $ref: '#/components/schemas/Statement'
      required:
        - statement
      type: object
    CloseStatementResponse:
      properties:
        missing:
          description: The number of payments in this page that are missing from the statements covering their booking window.
          type: integer
        next_page_token:
          type: string
      type: object
    ClusterNode:
      description: ClusterNode is the status of a node, as seen by the serving node.
      properties:
        address:
          type: string
        buckets:
          description: The number of buckets that the node worked on in about the last minute.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        draining:
          type: boolean
        format:
          description: The highest store format version that the node can read.
          type: integer
        last_seen_seconds:
          description: Seconds since the node's heartbeat last changed.
          type: number
        leads_term:
          description: The term in which the node claims to be the leader, or 0 if it does not.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        live:
          description: True if the node sent a heartbeat recently.
          type: boolean
        node_id:
          type: string
        withdrawn:
          description: True if the node has given up its work, because its commits fail while those of its peers succeed.
          type: boolean
      type: object
    CodeBatch:
      description: CodeBatch creates many unique codes in the background, and resumes after a crash.
      properties:
        availability:
          description: What a new cart gets for an unused code of a completed batch. Set by GetCodeBatch and ListCodeBatches.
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
        batch_id:
          type: string
        budget:
          type: string
        count:
          description: The number of codes in the completed batch.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        create_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        done:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        end_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        kind:
          enum:
            - CODE_BATCH_KIND_UNSPECIFIED
            - CODE_BATCH_KIND_GENERATE
            - CODE_BATCH_KIND_IMPORT
            - CODE_BATCH_KIND_ISSUE
          type: string
        pattern:
          type: string
        paused:
          type: boolean
        reason:
          description: Why the batch was cancelled or failed.
          type: string
        redeemed:
          description: The codes that have a held or committed use, as of a second or two ago. Set by GetCodeBatch and ListCodeBatches.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        revoked:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        state:
          enum:
            - CODE_BATCH_STATE_UNSPECIFIED
            - CODE_BATCH_STATE_UPLOADING
            - CODE_BATCH_STATE_RUNNING
            - CODE_BATCH_STATE_COMPLETED
            - CODE_BATCH_STATE_CANCELLING
            - CODE_BATCH_STATE_CANCELLED
            - CODE_BATCH_STATE_FAILED
          type: string
        terms:
          $ref: '#/components/schemas/CodeTerms'
        uploaded:
          description: The rows received, the codes made usable, and those revoked by a cancellation.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    CodeCheckResult:
      properties:
        check:
          allOf:
            - $ref: '#/components/schemas/CheckCodeResponse'
          description: The response of CheckCode, also for a refused code.
        error:
          $ref: '#/components/schemas/CommandError'
      type: object
    CodeDefinition:
      description: CodeDefinition has the terms of a shared code in one region; see CodeTerms.
      properties:
        all_regions:
          description: As in Coupon.
          type: boolean
        code:
          description: The code as created.
          type: string
        copied:
          type: boolean
        end_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        events:
          type: boolean
        fold:
          type: boolean
        notice:
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        paused:
          type: boolean
        payload:
          description: Set only for a code that is to be copied. The hash is always set.
          type: string
        payload_hash:
          example: "42"
          pattern: ^[0-9]+$
          type: string
        start_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        uses:
          description: The region's part of the maximum, or -1 for unlimited.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        uses_per_customer:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    CodeHistoryEvent:
      description: CodeHistoryEvent says that a code or its batch was paused, resumed, changed or ended, or that the code was replaced.
      properties:
        actor:
          description: Who did it, if that is known.
          type: string
        text:
          description: What was done, as a sentence.
          type: string
        time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
      type: object
    CodeRecord:
      description: CodeRecord is a code with its state in another system. Its text identifies it.
      properties:
        batch_id:
          description: If set, a new unique code joins this batch, and can be listed and cancelled with it.
          type: string
        budget:
          description: The budget or wallet that pays. It is ignored in a BalanceRecord.
          type: string
        claim_key:
          type: string
        code:
          type: string
        customer:
          description: The only customer who may redeem the code, and the idempotency key of the claim if they claimed it.
          type: string
        kind:
          description: Defaults to unique, and in a BalanceRecord to gift card.
          enum:
            - CODE_KIND_UNSPECIFIED
            - CODE_KIND_SHARED
            - CODE_KIND_UNIQUE
            - CODE_KIND_GIFT_CARD
          type: string
        state:
          description: Defaults to ACTIVE. Claims hand out a code that is IN_STOCK; see ImportRecordsRequest.claimable.
          enum:
            - CODE_STATE_UNSPECIFIED
            - CODE_STATE_IN_STOCK
            - CODE_STATE_ACTIVE
            - CODE_STATE_USED
            - CODE_STATE_EXPIRED
            - CODE_STATE_REVOKED
            - CODE_STATE_PAUSED
          type: string
        terms:
          allOf:
            - $ref: '#/components/schemas/CodeTerms'
          description: The end may have passed.
        used:
          description: The uses so far, including those that UsageRecords list.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    CodeRow:
      description: CodeRow is a row of an uploaded list.
      properties:
        code:
          description: The code to import. Must be empty in IssueCodes.
          maxLength: 4096
          type: string
        customer:
          description: The code's holder. A claimable import puts a code without one into the stock.
          maxLength: 4096
          type: string
        line:
          description: The row's line in its file, for errors. Defaults to its position in the list, counted from 1.
          type: integer
      type: object
    CodeSalesRow:
      description: CodeSalesRow is what some codes of a campaign have sold in one currency. Its figures are those of SalesRow.
      properties:
        batch_id:
          description: Set for a batch.
          type: string
        code:
          description: Set for a shared code. If its text was reused, the row has all codes with that text, and the id of the latest.
          type: string
        code_id:
          type: string
        cost_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        currency:
          type: string
        kind:
          enum:
            - CODE_SALES_KIND_UNSPECIFIED
            - CODE_SALES_KIND_SHARED_CODE
            - CODE_SALES_KIND_BATCH
            - CODE_SALES_KIND_OTHER_CODES
            - CODE_SALES_KIND_NO_CODE
          type: string
        orders:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        sales_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        shared_orders:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        shared_sales_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    CodeTerms:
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
    Command:
      properties:
        charge:
          allOf:
            - $ref: '#/components/schemas/ChargeRequest'
          description: This command and the following ones belong to CreditService.
        commit:
          $ref: '#/components/schemas/CommitRequest'
        commit_order:
          $ref: '#/components/schemas/CommitOrderRequest'
        extend:
          $ref: '#/components/schemas/ExtendRequest'
        hold:
          $ref: '#/components/schemas/HoldRequest'
        hold_order:
          $ref: '#/components/schemas/HoldOrderRequest'
        reclaim:
          $ref: '#/components/schemas/ReclaimRequest'
        reclaim_charge:
          $ref: '#/components/schemas/CreditServiceReclaimRequest'
        refund:
          $ref: '#/components/schemas/RefundRequest'
        refund_order:
          $ref: '#/components/schemas/RefundOrderRequest'
        reinstate:
          $ref: '#/components/schemas/ReinstateRequest'
        release:
          $ref: '#/components/schemas/ReleaseRequest'
        release_hold:
          $ref: '#/components/schemas/ReleaseHoldRequest'
        release_order:
          $ref: '#/components/schemas/ReleaseOrderRequest'
        repair_version:
          description: Set by GetCase in the repair of a whole order; pass it on unchanged. The repair is rejected with CASE_ILLEGAL_STATE once the order has changed.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        reserve:
          $ref: '#/components/schemas/ReserveRequest'
        resolve:
          $ref: '#/components/schemas/ResolveRequest'
        reverse:
          $ref: '#/components/schemas/ReverseRequest'
        reverse_payment:
          $ref: '#/components/schemas/ReversePaymentRequest'
        settle:
          $ref: '#/components/schemas/SettleRequest'
      type: object
    CommandError:
      properties:
        code:
          description: The Connect code that the command would have failed with as a single call, such as "failed_precondition".
          type: string
        detail:
          $ref: '#/components/schemas/ErrorDetail'
      type: object
    CommandResult:
      properties:
        error:
          $ref: '#/components/schemas/CommandError'
        order:
          allOf:
            - $ref: '#/components/schemas/Order'
          description: The result of a command on a whole order, other than a repair.
        outcome:
          $ref: '#/components/schemas/Outcome'
        repaired_order:
          allOf:
            - $ref: '#/components/schemas/Order'
          description: The order after a command with repair_version. Its result is the outcome for the benefit of its case, or else for the first benefit that it has moved. Without such a benefit, the outcome has only order_id and replayed.
        resolution:
          $ref: '#/components/schemas/ResolveResponse'
      type: object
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
      properties:
        order:
          allOf:
            - $ref: '#/components/schemas/Order'
          description: The order. Its verdict says whether to ship, and verdict_revision says which cart.
      type: object
    CommitRequest:
      properties:
        amount_minor:
          description: The amount to commit. Without it, the entire hold is committed. 0 is refused, unless the benefit has no cost.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        attempt:
          description: The attempt number for this benefit. Defaults to 1.
          type: integer
        benefit_key:
          maxLength: 128
          type: string
        budget:
          description: Optional. Saves the server a lookup. Must match the reservation's budget.
          maxLength: 257
          type: string
        correlation_id:
          description: An id for tracing. It does not affect the result.
          maxLength: 128
          type: string
        increase:
          description: If true, amount_minor is spent in addition on a benefit that is already committed, for an order that grew after it was paid. It counts no second use. The budget must be open, and it and its limits must cover the amount. payment_id is required.
          type: boolean
        order_id:
          maxLength: 128
          type: string
        partial:
          description: If true, the remainder stays held for further commits, and amount_minor is required. Otherwise the remainder returns to the budget.
          type: boolean
        payment_id:
          description: 'Distinguishes multiple commits of one reservation. Commits without an id share one idempotency key: the same values are a replay and commit nothing more, and different values are a conflict.'
          maxLength: 128
          type: string
        quote:
          allOf:
            - $ref: '#/components/schemas/Quote'
          description: The quote for the items actually bought. It replaces the reservation's quote for refunds by line. Its lines must add up to the total committed, including this commit. A quote is rejected after the first refund. A retry must send the same quote.
      required:
        - order_id
        - benefit_key
      type: object
    CommitResponse:
      properties:
        outcome:
          $ref: '#/components/schemas/Outcome'
      type: object
    CompensateSagaRequest:
      properties:
        reason:
          description: The reason, which is recorded in the saga's history.
          maxLength: 200
          type: string
        saga_id:
          maxLength: 80
          type: string
      required:
        - saga_id
        - reason
      type: object
    CompensateSagaResponse:
      properties:
        saga:
          $ref: '#/components/schemas/Saga'
      type: object
    CompleteRequest:
      properties:
        job_id:
          maxLength: 128
          type: string
        lease_token:
          maxLength: 64
          type: string
        queue:
          maxLength: 128
          type: string
      required:
        - queue
        - job_id
        - lease_token
      type: object
    CompleteResponse:
      properties:
        job:
          $ref: '#/components/schemas/QueueJob'
        replayed:
          type: boolean
      type: object
    Coupon:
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
          description: What a new cart gets for the code. Unlike state, it includes the campaign or wallet. Claims leave it unset.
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
          allOf:
            - $ref: '#/components/schemas/Discount'
          description: What HoldCart takes off for the code, from its payload or its campaign. Unset if HoldCart finds no discount.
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
          enum:
            - CODE_KIND_UNSPECIFIED
            - CODE_KIND_SHARED
            - CODE_KIND_UNIQUE
            - CODE_KIND_GIFT_CARD
          type: string
        masked:
          type: boolean
        paused:
          description: Whether the code itself is paused, and whether its batch is.
          type: boolean
        reason:
          description: Why the code was revoked.
          type: string
        state:
          enum:
            - CODE_STATE_UNSPECIFIED
            - CODE_STATE_IN_STOCK
            - CODE_STATE_ACTIVE
            - CODE_STATE_USED
            - CODE_STATE_EXPIRED
            - CODE_STATE_REVOKED
            - CODE_STATE_PAUSED
          type: string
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
          allOf:
            - $ref: '#/components/schemas/BudgetAlerts'
          description: When to publish an event that the money is running out.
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
          allOf:
            - $ref: '#/components/schemas/Discount'
          description: What the campaign takes off a cart, with any of its codes that has no payload, or automatically.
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
          allOf:
            - $ref: '#/components/schemas/BudgetPolicy'
          description: The rules for special situations, such as a late commit or an outage.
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
          enum:
            - CODE_KIND_UNSPECIFIED
            - CODE_KIND_SHARED
            - CODE_KIND_UNIQUE
            - CODE_KIND_GIFT_CARD
          type: string
        pattern:
          description: 'The pattern of a generated code, with a # for each of at least 12 random characters. Defaults to ####-####-####.'
          maxLength: 128
          type: string
        terms:
          allOf:
            - $ref: '#/components/schemas/CodeTerms'
          description: The discount, and how often and when the code can be used.
      required:
        - budget
      type: object
    CreateCodeResponse:
      properties:
        coupon:
          $ref: '#/components/schemas/Coupon'
        problem:
          description: Set if the code was created, but cannot be redeemed in this region as it is.
          type: string
        regions:
          allOf:
            - $ref: '#/components/schemas/RegionConfirmations'
          description: For all_regions, the regions that have the code with the same terms, and those that do not yet.
        replayed:
          description: True if the request had already taken effect.
          type: boolean
      type: object
    CreateKeyRequest:
      properties:
        budgets:
          description: If budgets or funders is set, the key is restricted to these budgets and wallets and to those of these funders. It may then make only the calls that can be checked against them.
          items:
            type: string
          type: array
        funders:
          items:
            type: string
          type: array
        name:
          description: Lowercase letters, digits and hyphens.
          maxLength: 48
          type: string
        rate:
          description: The maximum calls per second on each node, with bursts of twice that. Each item of a batch counts as a call. Zero means unlimited.
          type: integer
        roles:
          description: Any roles except "approver".
          items:
            type: string
          type: array
        ttl:
          description: How long the key is valid. By default it does not expire.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
      required:
        - name
        - roles
      type: object
    CreateKeyResponse:
      properties:
        key:
          $ref: '#/components/schemas/ApiKey'
        token:
          type: string
      type: object
    CreateLimitRequest:
      properties:
        limit:
          allOf:
            - $ref: '#/components/schemas/Limit'
          description: The limit to create. Its create_time, version and exceptions_truncated are ignored.
      required:
        - limit
      type: object
    CreateLimitResponse:
      properties:
        limit:
          $ref: '#/components/schemas/Limit'
        replayed:
          type: boolean
      type: object
    CreateSinkRequest:
      properties:
        config:
          $ref: '#/components/schemas/SinkConfig'
        filter:
          $ref: '#/components/schemas/EventFilter'
        name:
          maxLength: 128
          type: string
        start:
          $ref: '#/components/schemas/EventStart'
      required:
        - name
        - config
      type: object
    CreateSinkResponse:
      properties:
        replayed:
          description: True if the sink already existed. The response shows its current state.
          type: boolean
        sink:
          $ref: '#/components/schemas/Sink'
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
          allOf:
            - $ref: '#/components/schemas/WalletPolicy'
          description: The rules for debt and settlements. By default, a wallet in a custom unit bills all finished work.
        wallet:
          description: The wallet's name, or with of_customer, a customer's id.
          maxLength: 257
          type: string
      required:
        - wallet
        - currency
      type: object
    CreateWalletResponse:
      properties:
        replayed:
          description: True if the request had already taken effect.
          type: boolean
        wallet:
          $ref: '#/components/schemas/Wallet'
      type: object
    CreditReversal:
      description: CreditReversal is money that has gone back to the payer, or that has returned to you since.
      properties:
        amount_minor:
          description: The money, including tax and without fees. It is negative for a dispute that you have won, or a refund that has failed. Another amount for a known reversal is an IDEMPOTENCY_CONFLICT.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        id:
          description: The provider's id, which exports show as the reference. A dispute and its win may share one.
          maxLength: 512
          type: string
        refund:
          description: True if you chose to pay the money back, and false for a dispute.
          type: boolean
      required:
        - id
      type: object
    CreditServiceReclaimRequest:
      properties:
        attempt:
          type: integer
        correlation_id:
          description: An id for tracing. It does not affect the result.
          maxLength: 128
          type: string
        job_id:
          maxLength: 128
          type: string
        wallet:
          description: Optional. Saves the server a lookup. Must match the job's wallet.
          maxLength: 257
          type: string
      required:
        - job_id
      type: object
    CreditServiceReclaimResponse:
      properties:
        outcome:
          allOf:
            - $ref: '#/components/schemas/Outcome'
          description: Its entry_seq is 0 if no credits have moved. If it has collected rejected settlements, it has their sum and the last of their entries.
      type: object
    CreditsRow:
      description: CreditsRow is one day of all wallets, or of all gift cards. Credits in a custom unit that are sold for money have their amounts in the row of that unit, and their prices in the row of the currency.
      properties:
        currency:
          type: string
        day:
          type: string
        deferred_minor:
          description: The price of the outstanding credits.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        earned_minor:
          description: 'The price of the credits that were used: the sum of revenue_minor and redeemed_minor in a RevenueRow.'
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        funded_minor:
          description: Bought and free credits that were added, less those withdrawn.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        kind:
          description: WALLET or GIFT_CARD.
          type: string
        outstanding_minor:
          description: Credits that are unspent or held at the end of the day.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        sold_minor:
          description: The price of the credits that were sold.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        used_minor:
          description: Credits that were spent, less refunds.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    DefundBudgetRequest:
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        budget:
          maxLength: 257
          type: string
        currency:
          maxLength: 12
          type: string
        forfeit:
          description: If true, the customer gets no money back for the wallet's credits, so their price is breakage instead of taken back. A later void of a whole grant reverses its breakage.
          type: boolean
        idempotency_key:
          maxLength: 128
          type: string
      required:
        - budget
        - amount_minor
        - currency
        - idempotency_key
      type: object
    DefundBudgetResponse:
      properties:
        budget:
          $ref: '#/components/schemas/Budget'
        replayed:
          type: boolean
      type: object
    DeleteChannelRequest:
      properties:
        channel:
          maxLength: 128
          type: string
      required:
        - channel
      type: object
    DeleteChannelResponse:
      type: object
    DeleteLimitRequest:
      properties:
        limit:
          maxLength: 128
          type: string
      required:
        - limit
      type: object
    DeleteLimitResponse:
      type: object
    DeleteSinkRequest:
      properties:
        name:
          maxLength: 128
          type: string
      required:
        - name
      type: object
    DeleteSinkResponse:
      type: object
    Difference:
      description: Difference is a discrepancy between the ledger and other records of an order.
      properties:
        amount_minor:
          description: The amount in question.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        budget:
          type: string
        case_id:
          description: The id of the case for this discrepancy.
          type: string
        currency:
          type: string
        evidence:
          description: A human-readable description of the discrepancy.
          type: string
        kind:
          description: The kind of discrepancy, such as PAID_NOT_COMMITTED.
          type: string
        order_id:
          type: string
      type: object
    DiscardDeadLetterRequest:
      properties:
        job_id:
          maxLength: 128
          type: string
        queue:
          maxLength: 128
          type: string
        reason:
          maxLength: 512
          type: string
      required:
        - queue
        - job_id
        - reason
      type: object
    DiscardDeadLetterResponse:
      properties:
        job:
          $ref: '#/components/schemas/QueueJob'
        replayed:
          type: boolean
      type: object
    Discount:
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
    DrainNodeRequest:
      properties:
        node_id:
          type: string
        undo:
          description: If true, cancels an earlier drain request.
          type: boolean
      type: object
    DrainNodeResponse:
      properties:
        node:
          allOf:
            - $ref: '#/components/schemas/ClusterNode'
          description: The node's status at the time of the request.
      type: object
    DrainRegionRequest:
      properties:
        region:
          maxLength: 32
          type: string
        undo:
          description: If true, cancels an earlier drain request.
          type: boolean
      required:
        - region
      type: object
    DrainRegionResponse:
      properties:
        region:
          $ref: '#/components/schemas/Region'
      type: object
    Eligibility:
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
    EndPlanRequest:
      properties:
        idempotency_key:
          description: 'Makes retries safe: requests with the same key take effect only once.'
          maxLength: 128
          type: string
        plan:
          maxLength: 64
          type: string
        wallet:
          maxLength: 257
          type: string
      required:
        - wallet
        - idempotency_key
        - plan
      type: object
    EndPlanResponse:
      properties:
        replayed:
          type: boolean
        wallet:
          $ref: '#/components/schemas/Wallet'
      type: object
    EnqueueRequest:
      properties:
        jobs:
          description: The tasks, with up to 512 KiB of payload in total. Each is validated independently.
          items:
            $ref: '#/components/schemas/NewJob'
          type: array
        queue:
          maxLength: 128
          type: string
      required:
        - queue
        - jobs
      type: object
    EnqueueResponse:
      properties:
        results:
          items:
            $ref: '#/components/schemas/EnqueueResult'
          type: array
      type: object
    EnqueueResult:
      properties:
        error:
          $ref: '#/components/schemas/ErrorDetail'
        job:
          $ref: '#/components/schemas/QueueJob'
        replayed:
          description: True if the task is a duplicate. The result shows its current state.
          type: boolean
      type: object
    Entry:
      description: Entry is one immutable ledger row.
      properties:
        actor:
          description: The token holder who sent the command. Empty for automatic changes, and if the server has no tokens.
          type: string
        after:
          $ref: '#/components/schemas/Balances'
        attempt:
          type: integer
        benefit_key:
          type: string
        bucket:
          type: integer
        budget:
          type: string
        cause:
          type: string
        code_id:
          description: The id of the coupon code that the reservation redeems.
          type: string
        correlation_id:
          type: string
        delta:
          $ref: '#/components/schemas/Balances'
        digest:
          description: The entry's fingerprint, which is also included in its event.
          type: string
        event_seq:
          description: The entry's sequence number within its reservation, starting at 1.
          type: integer
        order_id:
          type: string
        peer:
          description: For a move, the other bucket, as "budget#index".
          type: string
        refers_to:
          description: The sequence number of the entry that this entry undoes, or 0. For an entry that adds or removes a grant's credits, the entry that created the grant.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        seq:
          description: The entry's sequence number within its bucket, starting at 1, without gaps.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        type:
          enum:
            - ENTRY_TYPE_UNSPECIFIED
            - ENTRY_TYPE_RESERVE
            - ENTRY_TYPE_COMMIT
            - ENTRY_TYPE_EXTEND
            - ENTRY_TYPE_RELEASE
            - ENTRY_TYPE_EXPIRE
            - ENTRY_TYPE_RECLAIM
            - ENTRY_TYPE_REVERSE
            - ENTRY_TYPE_REINSTATE
            - ENTRY_TYPE_CREATE
            - ENTRY_TYPE_FUND
            - ENTRY_TYPE_DEFUND
            - ENTRY_TYPE_FREEZE
            - ENTRY_TYPE_UNFREEZE
            - ENTRY_TYPE_CLOSE
            - ENTRY_TYPE_MOVE_OUT
            - ENTRY_TYPE_MOVE_IN
            - ENTRY_TYPE_RESHARD
            - ENTRY_TYPE_UPDATE
            - ENTRY_TYPE_THRESHOLD
            - ENTRY_TYPE_NOTE
            - ENTRY_TYPE_CHECKPOINT
            - ENTRY_TYPE_ADJUST
            - ENTRY_TYPE_CHARGE
            - ENTRY_TYPE_REFUND
            - ENTRY_TYPE_HOLD
            - ENTRY_TYPE_SETTLE
            - ENTRY_TYPE_BREAKAGE
            - ENTRY_TYPE_ISSUE
            - ENTRY_TYPE_ROLLOVER
            - ENTRY_TYPE_VOID
            - ENTRY_TYPE_SCHEDULE
            - ENTRY_TYPE_UNDO_VOID
          type: string
      type: object
    EraseCustomerRequest:
      properties:
        attribute:
          description: The attribute that has the value in customer, such as email for a guest. Defaults to customer.
          maxLength: 64
          type: string
        customer:
          maxLength: 128
          type: string
        erasure_id:
          description: Your reference for the request, such as a ticket number. It stays for good, so it must not name the customer.
          maxLength: 64
          type: string
        ignore_balances:
          description: If true, money in the customer's wallets does not delay the erasure. It stays in them.
          type: boolean
        this_region:
          description: Confirms that the erasure covers only the region that gets this call. A store that has other regions rejects an erasure without it, and names them. Send the same request to each.
          type: boolean
      type: object
    EraseCustomerResponse:
      properties:
        erasure:
          $ref: '#/components/schemas/Erasure'
      type: object
    Erasure:
      description: Erasure is the task that erases one customer. It does not name the customer.
      properties:
        changed_records:
          description: The number of records that were rewritten or deleted.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        create_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        end_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        erasure_id:
          type: string
        nobody_found:
          description: True if the erasure has ended without finding a record of the customer, and so has erased nothing. Check the spelling and the attribute, and start another erasure with a new ID.
          type: boolean
        not_reached:
          description: Where personal data may remain, including each other region and each old copy of an embedded store.
          items:
            type: string
          type: array
        state:
          enum:
            - ERASURE_STATE_UNSPECIFIED
            - ERASURE_STATE_RUNNING
            - ERASURE_STATE_WAITING
            - ERASURE_STATE_COMPLETED
          type: string
        waiting_for:
          description: What delays the erasure, such as open holds and money in wallets.
          items:
            type: string
          type: array
      type: object
    Error:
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
    ErrorDetail:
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
          allOf:
            - $ref: '#/components/schemas/Outcome'
          description: 'The outcome that already spent the hold, if that is why the command was rejected: for example, the commit that preceded a release.'
        state:
          description: The current state of the reservation or budget, if it caused the rejection.
          type: string
        value:
          type: string
      type: object
    Event:
      description: Event is a ledger entry as published to other systems.
      properties:
        attributes:
          additionalProperties:
            type: string
          description: The attributes of the order or charge. Empty unless the filter asks for them.
          type: object
        currency:
          type: string
        entry:
          allOf:
            - $ref: '#/components/schemas/Entry'
          description: 'In the threshold entry of a shared budget, correlation_id says what has reached it: "share:" and the region, or "all_regions", followed by a colon and the unreachable regions if there are any.'
        id:
          description: The event's id, which is the same on every delivery. It also works as a cursor to resume after this event.
          type: string
        key:
          description: The ordering key. Events with the same key are delivered in order.
          type: string
        milestone:
          allOf:
            - $ref: '#/components/schemas/Milestone'
          description: Set instead of entry for the types coffer.order.*, coffer.payment.* and coffer.limit.*.
        next_sequence:
          description: The sequence number of the key's next event, or 0 if unknown.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        resent:
          description: True if the event comes from a call that was resent after a restore. The original call's event had another id, and may or may not have been delivered.
          type: boolean
        sequence:
          description: Increases with each event of the key.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        type:
          description: The event type, such as coffer.reservation.committed.v1.
          type: string
      type: object
    EventFilter:
      description: 'EventFilter selects the events that match every non-empty list. Each name is validated: budgets by the usual naming rules, and types against the event schema.'
      properties:
        attributes:
          description: If true, events carry the attributes of their order or charge, which may be personal data.
          type: boolean
        budgets:
          items:
            type: string
          type: array
        internal:
          description: If true, control plane events are included.
          type: boolean
        types:
          description: Event types, or type prefixes that end in ".*". The types coffer.order.*, coffer.payment.* and coffer.limit.* are delivered only if they are listed here; "coffer.*" does not include them.
          items:
            type: string
          type: array
      type: object
    EventStart:
      description: EventStart specifies where reading starts. If unset, only new events are read.
      properties:
        beginning:
          description: Start at the oldest retained event.
          type: boolean
        cursors:
          description: Start after these event ids or cursors, at most one per partition. Partitions without a cursor start as the other fields specify. If no other field is set, Subscribe starts them at the commit of the oldest cursor, or at their oldest retained event, and a sink starts them with new events. Only the cursors of a heartbeat rule out gaps.
          items:
            type: string
          type: array
        time:
          description: Start with the events written at or after this time, subject to clock skew between nodes.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
      type: object
    ExecuteBulkRequest:
      description: ExecuteBulkRequest describes one command per order id. Every other column is empty or has one value per order id. A field is set in the template or in a column, not in both. Each row is validated independently, and a row with the same idempotency key as an earlier one is rejected with DUPLICATE_IN_BATCH.
      properties:
        amounts_minor:
          description: The amount_minor of each reserve or commit.
          items:
            example: "1250"
            pattern: ^-?[0-9]+$
            type: string
          type: array
        attributes:
          additionalProperties:
            $ref: '#/components/schemas/AttributeColumn'
          description: The attributes of each reserve by name, in addition to those of the template.
          type: object
        benefit_keys:
          items:
            type: string
          type: array
        ids:
          description: The payment_id of each commit, or the operation_id of each release.
          items:
            type: string
          type: array
        order_ids:
          items:
            type: string
          type: array
        template:
          allOf:
            - $ref: '#/components/schemas/Command'
          description: A reserve, commit or release with the fields that all rows share. It has no order_id and no quote.
      required:
        - order_ids
      type: object
    ExecuteBulkResponse:
      properties:
        amounts_minor:
          description: The amount that each row moved, or 0 if it was skipped or rejected.
          items:
            example: "1250"
            pattern: ^-?[0-9]+$
            type: string
          type: array
        errors:
          description: The errors of the rejected rows, in row order.
          items:
            $ref: '#/components/schemas/RowError'
          type: array
        statuses:
          description: One status per row.
          items:
            enum:
              - ROW_STATUS_UNSPECIFIED
              - ROW_STATUS_APPLIED
              - ROW_STATUS_REPLAYED
              - ROW_STATUS_SKIPPED
              - ROW_STATUS_REJECTED
            type: string
          type: array
      type: object
    ExecuteRequest:
      description: ExecuteRequest has exactly one of its three lists, because its response waits for the slowest item. A cart may wait during an overload, and must not delay a payment.
      properties:
        commands:
          description: The commands to run. Each is validated independently, so an invalid command does not affect the others. A command with the same idempotency key as an earlier one in the batch is rejected with DUPLICATE_IN_BATCH.
          items:
            $ref: '#/components/schemas/Command'
          type: array
        hold_carts:
          description: Requests of HoldCart, which run in the same way.
          items:
            $ref: '#/components/schemas/HoldCartRequest'
          type: array
        price_carts:
          description: Requests of PriceCart. Each runs as a call of its own, with this request's headers and timeout, in any order.
          items:
            $ref: '#/components/schemas/HoldCartRequest'
          type: array
      type: object
    ExecuteResponse:
      properties:
        cart_results:
          description: One result for each cart, in order.
          items:
            $ref: '#/components/schemas/CartResult'
          type: array
        results:
          description: One result for each command, in order.
          items:
            $ref: '#/components/schemas/CommandResult'
          type: array
      type: object
    ExpiringCredits:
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
    ExplainOrderRequest:
      properties:
        benefit_key:
          description: If set, returns only this benefit.
          maxLength: 128
          type: string
        order_id:
          maxLength: 128
          type: string
      required:
        - order_id
      type: object
    ExplainOrderResponse:
      properties:
        attributes:
          additionalProperties:
            type: string
          description: The order's attributes, such as its customer.
          type: object
        history:
          description: The order's first payment, and its refunds, payouts, reversals and undos, oldest first, even if they have moved no benefit. Empty if a benefit is selected, and once the order is archived.
          items:
            $ref: '#/components/schemas/OrderHistoryEvent'
          type: array
        open_case_ids:
          description: The ids of the order's open cases.
          items:
            type: string
          type: array
        order_id:
          type: string
        reservations:
          items:
            $ref: '#/components/schemas/Reservation'
          type: array
        timeline:
          items:
            $ref: '#/components/schemas/TimelineEvent'
          type: array
      type: object
    ExtendGiftCardRequest:
      properties:
        expire_time:
          description: The new end, in the future. Set either this field or never_expires.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        idempotency_key:
          description: 'Makes retries safe: requests with the same key take effect only once.'
          maxLength: 128
          type: string
        never_expires:
          type: boolean
        wallet:
          description: The card's wallet.
          maxLength: 257
          type: string
      required:
        - wallet
        - idempotency_key
      type: object
    ExtendGiftCardResponse:
      properties:
        replayed:
          type: boolean
        wallet:
          $ref: '#/components/schemas/Wallet'
      type: object
    ExtendLeaseRequest:
      properties:
        job_id:
          maxLength: 128
          type: string
        lease:
          description: The new lease duration, measured from now. A lease is never shortened.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        lease_token:
          maxLength: 64
          type: string
        queue:
          maxLength: 128
          type: string
      required:
        - queue
        - job_id
        - lease_token
      type: object
    ExtendLeaseResponse:
      properties:
        job:
          $ref: '#/components/schemas/QueueJob'
      type: object
    ExtendRequest:
      properties:
        attempt:
          description: The attempt number for this benefit. Defaults to 1.
          type: integer
        benefit_key:
          maxLength: 128
          type: string
        budget:
          description: Optional. Saves the server a lookup. Must match the reservation's budget.
          maxLength: 257
          type: string
        correlation_id:
          description: An id for tracing. It does not affect the result.
          maxLength: 128
          type: string
        operation_id:
          description: 'Distinguishes multiple extensions. Extensions without an id share one idempotency key: the same ttl is a replay and extends nothing, and a different ttl is a conflict. For the hold of a charge, they are never a replay.'
          maxLength: 128
          type: string
        order_id:
          maxLength: 128
          type: string
        ttl:
          description: The new time to live, measured from now. A hold is never shortened.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
      required:
        - order_id
        - benefit_key
        - ttl
      type: object
    ExtendResponse:
      properties:
        outcome:
          $ref: '#/components/schemas/Outcome'
      type: object
    Fact:
      properties:
        code:
          description: The reason code of the ledger's rejection, if any.
          type: string
        deadline_time:
          description: When the fact becomes an exception if it is still pending.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        due_time:
          description: When the fact is next retried.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        effects:
          description: The commands that the fact resulted in.
          items:
            $ref: '#/components/schemas/FactEffect'
          type: array
        fact:
          $ref: '#/components/schemas/NewFact'
        reason:
          description: Why the fact is pending, why it cannot be applied, or why it was applied without a command.
          type: string
        receive_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        resolution:
          description: The reason passed to ResolveFact.
          type: string
        settle_time:
          description: When the fact was applied, became an exception, or was resolved.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        state:
          enum:
            - FACT_STATE_UNSPECIFIED
            - FACT_STATE_PENDING
            - FACT_STATE_APPLIED
            - FACT_STATE_EXCEPTION
            - FACT_STATE_RESOLVED
          type: string
        tries:
          description: The number of unsuccessful tries to apply the fact.
          type: integer
      type: object
    FactEffect:
      properties:
        operation:
          enum:
            - OPERATION_UNSPECIFIED
            - OPERATION_RESERVE
            - OPERATION_COMMIT
            - OPERATION_EXTEND
            - OPERATION_RELEASE
            - OPERATION_RECLAIM
            - OPERATION_REVERSE
            - OPERATION_REINSTATE
            - OPERATION_EXPIRE
            - OPERATION_RESOLVE
            - OPERATION_CHARGE
            - OPERATION_REFUND
            - OPERATION_RECLAIM_CHARGE
            - OPERATION_HOLD
            - OPERATION_SETTLE
            - OPERATION_HOLD_ORDER
            - OPERATION_COMMIT_ORDER
            - OPERATION_RELEASE_ORDER
            - OPERATION_ADJUST
            - OPERATION_REFUND_ORDER
            - OPERATION_UNDO_REFUND
          type: string
        outcome:
          allOf:
            - $ref: '#/components/schemas/Outcome'
          description: If replayed is set, the command had already taken effect at the outcome's time, and the fact moved no money.
      type: object
    FactLine:
      description: A benefit that a fact or a registered refund has listed before release 0.11.0.
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        attempt:
          type: integer
        benefit_key:
          type: string
      type: object
    FailRequest:
      properties:
        error:
          description: A human-readable error message. It is truncated to 1 KiB.
          maxLength: 16384
          type: string
        job_id:
          maxLength: 128
          type: string
        lease_token:
          maxLength: 64
          type: string
        permanent:
          description: If true, the task becomes a dead letter immediately, without retries.
          type: boolean
        queue:
          maxLength: 128
          type: string
      required:
        - queue
        - job_id
        - lease_token
      type: object
    FailResponse:
      properties:
        job:
          $ref: '#/components/schemas/QueueJob'
        replayed:
          type: boolean
      type: object
    FieldChange:
      properties:
        field:
          type: string
        from:
          type: string
        to:
          type: string
      type: object
    FindGiftCardsRequest:
      properties:
        all:
          description: If true, lists the codes of all gift cards, sorted by their last characters. Then suffix and sale_key are ignored.
          type: boolean
        page_size:
          description: Maximum number of results, up to 1000. Defaults to 100.
          type: integer
        page_token:
          maxLength: 2048
          type: string
        sale_key:
          description: The idempotency key of a card's sale or top-up. If it is set, suffix is ignored.
          maxLength: 128
          type: string
        suffix:
          description: The characters that the masked code shows, normally the last four.
          maxLength: 128
          type: string
      type: object
    FindGiftCardsResponse:
      properties:
        coupons:
          items:
            $ref: '#/components/schemas/Coupon'
          type: array
        next_page_token:
          description: Empty on the last page.
          type: string
        wallets:
          description: The wallets of these cards, as in ListWallets.
          items:
            $ref: '#/components/schemas/Wallet'
          type: array
      type: object
    FindReservationsRequest:
      properties:
        attribute:
          description: If set, id is a value of this attribute, such as email, in any case. The result is a single page, newest first, and includes rejected reservations.
          maxLength: 128
          type: string
        id:
          maxLength: 128
          type: string
        page_size:
          description: Maximum number of results, up to 1000. Defaults to 100.
          type: integer
        page_token:
          maxLength: 2048
          type: string
      required:
        - id
      type: object
    FindReservationsResponse:
      properties:
        archive_omitted:
          description: True if the tenant has archived orders. They can be found only by order id or by the id of a registered payment.
          type: boolean
        jobs:
          items:
            $ref: '#/components/schemas/Job'
          type: array
        next_page_token:
          description: Empty on the last page.
          type: string
        order_ids:
          description: Further orders that match although none of their benefits does, such as those without a benefit.
          items:
            type: string
          type: array
        refused_order_ids:
          description: The orders and jobs that match only through rejected commands and never reserved the benefit in question, or through a payment or refund that could not be applied. Use ExplainOrder to see the reasons.
          items:
            type: string
          type: array
        reservations:
          description: All attempts of the matching reservations, without receipts.
          items:
            $ref: '#/components/schemas/Reservation'
          type: array
      type: object
    FreezeBudgetRequest:
      properties:
        budget:
          maxLength: 257
          type: string
        idempotency_key:
          maxLength: 128
          type: string
      required:
        - budget
        - idempotency_key
      type: object
    FreezeBudgetResponse:
      properties:
        budget:
          $ref: '#/components/schemas/Budget'
        regions:
          allOf:
            - $ref: '#/components/schemas/RegionConfirmations'
          description: Set if the budget is shared with other regions.
        replayed:
          type: boolean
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
      properties:
        budget:
          $ref: '#/components/schemas/Budget'
        replayed:
          description: True if the request had already taken effect.
          type: boolean
      type: object
    FunderShare:
      properties:
        funder_id:
          type: string
        paid_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        refunded_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        weight:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    FundingQuestion:
      description: FundingQuestion asks whether a region has used an idempotency key for a campaign or a wallet.
      properties:
        budget:
          maxLength: 257
          type: string
        idempotency_key:
          maxLength: 128
          type: string
      required:
        - budget
        - idempotency_key
      type: object
    GenerateCodesRequest:
      properties:
        batch_id:
          description: Identifies the batch within the tenant, and is its idempotency key.
          maxLength: 128
          type: string
        budget:
          maxLength: 257
          type: string
        claimable:
          description: Puts the codes into the stock, from which ClaimCode hands them out. Do not set it for codes that you print or mail.
          type: boolean
        count:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        pattern:
          description: 'Each # stands for one of 31 characters that do not look alike. Defaults to ####-####-####. A tenant''s codes may take up half of a pattern''s combinations.'
          maxLength: 128
          type: string
        terms:
          $ref: '#/components/schemas/CodeTerms'
      required:
        - budget
        - batch_id
      type: object
    GenerateCodesResponse:
      properties:
        batch:
          $ref: '#/components/schemas/CodeBatch'
        replayed:
          type: boolean
      type: object
    GetApprovalPolicyRequest:
      type: object
    GetApprovalPolicyResponse:
      properties:
        policy:
          $ref: '#/components/schemas/ApprovalPolicy'
      type: object
    GetApprovalRequest:
      properties:
        approval_id:
          maxLength: 64
          type: string
      required:
        - approval_id
      type: object
    GetApprovalResponse:
      properties:
        approval:
          $ref: '#/components/schemas/Approval'
        approve_denied:
          description: True if the request's rule does not let the caller approve it, for example because the caller has proposed it.
          type: boolean
        blocks_caller:
          description: True if the caller has proposed the request, and must withdraw it with Reject in order to ask for the same again.
          type: boolean
        customer:
          description: For goodwill that the console has asked for, the customer whose wallet would get it.
          type: string
        reject_denied:
          description: True if the rule does not let the caller reject it.
          type: boolean
      type: object
    GetBucketsRequest:
      properties:
        budget:
          maxLength: 257
          type: string
      required:
        - budget
      type: object
    GetBucketsResponse:
      properties:
        buckets:
          items:
            $ref: '#/components/schemas/BucketStatus'
          type: array
        budget:
          $ref: '#/components/schemas/Budget'
        skew:
          description: The difference between the highest and lowest available balance of the active buckets, divided by their mean. 0 means perfectly balanced.
          type: number
      type: object
    GetBudgetRequest:
      properties:
        budget:
          maxLength: 257
          type: string
      required:
        - budget
      type: object
    GetBudgetResponse:
      properties:
        buckets:
          items:
            $ref: '#/components/schemas/BucketBalances'
          type: array
        budget:
          $ref: '#/components/schemas/Budget'
      type: object
    GetCaseRequest:
      properties:
        case_id:
          maxLength: 512
          type: string
      required:
        - case_id
      type: object
    GetCaseResponse:
      properties:
        approval_differs:
          description: True if that request has other terms than the suggested repair, such as another revision.
          type: boolean
        approval_id:
          description: The request to run the repair or to resolve the fact, if one was made. It may have been rejected, or have expired.
          type: string
        case:
          $ref: '#/components/schemas/Case'
        fact_event_id:
          type: string
        fact_source:
          description: The fact of an open case, for RetryFact and ResolveFact. Empty if the case is about no fact.
          type: string
        payments:
          items:
            $ref: '#/components/schemas/Payment'
          type: array
        repair:
          allOf:
            - $ref: '#/components/schemas/Command'
          description: |-
            A command that repairs the case, described in repair_text. Unset if there is none. It is an ordinary command: pass it to Preview to see its effect, or to Execute to run it. It may require approval. The case closes once its cause is gone. You may change the revision of a commit_order. In a reverse_payment, set wallets once you have made sure that the money has gone back.

            If the missed call arrives later, it takes the repair's place. A repair that reversed more than the real call is undone first.

            An order file changes no verdict. Its money is compared after refunds, and its discount may agree before or after refunds. A dispute that only the order knows is no difference. If the file has other amounts than the order, the case has no repair. If the file has no payment for a cancelled order, wallets return by default.

            A file's state refunded with a refunded amount of 0 means that the payout is still to come. If Coffer has missed that return, there is no repair: call RefundOrder with everything. An empty amount means that all the money is back.

            The repair of an order is always a call on the whole order. Of the cases of reservations, only LATE_COMMIT has one.
        repair_text:
          type: string
        reservations:
          description: The affected order's reservations and timeline, as returned by ExplainOrder, followed by its payments.
          items:
            $ref: '#/components/schemas/Reservation'
          type: array
        resolve_approvals_required:
          description: How many approvals ResolveFact would wait for, because it writes money off or accepts a shortfall.
          type: integer
        similar:
          description: The resolutions of recent cases of the same kind, most frequent first.
          items:
            $ref: '#/components/schemas/CaseEnding'
          type: array
        timeline:
          items:
            $ref: '#/components/schemas/TimelineEvent'
          type: array
      type: object
    GetChannelRequest:
      properties:
        channel:
          maxLength: 128
          type: string
      required:
        - channel
      type: object
    GetChannelResponse:
      properties:
        brier:
          type: number
        config:
          $ref: '#/components/schemas/Channel'
        foretold:
          description: The number of past payments used to backtest PaymentAdvice, each predicted from the payments before it. brier is the mean squared error (Brier score) of the advice, and plain_brier is that of the overall success rate. Lower is better.
          type: integer
        plain_brier:
          type: number
      type: object
    GetClockRequest:
      type: object
    GetClockResponse:
      properties:
        ahead:
          description: The sum of all advances.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        ledger_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
      type: object
    GetClusterRequest:
      type: object
    GetClusterResponse:
      properties:
        format:
          description: The format version of the store.
          type: integer
        format_steps:
          description: The steps an operator must take before the format can be upgraded, such as the nodes to upgrade. Empty if the format is current or about to be upgraded.
          type: string
        leader:
          type: string
        node_id:
          description: The node that served the request.
          type: string
        nodes:
          description: Empty if the serving node has no cluster.advertise setting.
          items:
            $ref: '#/components/schemas/ClusterNode'
          type: array
        oldest_overdue_seconds:
          description: The time in seconds for which the oldest overdue hold has been waiting to be expired.
          type: number
        quiet:
          description: True if the store is a copy in standby. It contacts no external system until GoLive is called.
          type: boolean
        refuses_spending:
          description: True if the serving node refuses new spending, because the store is in standby and restore.wait is set.
          type: boolean
        term:
          description: The leader's term as recorded in the store, or 0 if there is no leader. The leader field is its node id.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        voters:
          description: The ids in the serving node's cluster.peers. These nodes elect the leader, and the others serve without a vote.
          items:
            type: string
          type: array
        warnings:
          description: Faults that the other fields do not show, such as a certificate that the serving node rejects.
          items:
            type: string
          type: array
      type: object
    GetCodeBatchRequest:
      properties:
        batch_id:
          maxLength: 128
          type: string
      required:
        - batch_id
      type: object
    GetCodeBatchResponse:
      properties:
        batch:
          $ref: '#/components/schemas/CodeBatch'
      type: object
    GetCodeRedemptionsRequest:
      properties:
        budget:
          maxLength: 257
          type: string
      required:
        - budget
      type: object
    GetCodeRedemptionsResponse:
      properties:
        incomplete:
          description: Set until the uses of unique codes from before an upgrade have been counted.
          type: boolean
        redemptions:
          description: The uses that are held, committed or imported. Those of unique codes are as of a second or two ago.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        top:
          description: Up to eight shared codes, most used first.
          items:
            $ref: '#/components/schemas/Coupon'
          type: array
      type: object
    GetCodeRequest:
      properties:
        code:
          maxLength: 128
          type: string
        code_id:
          description: Set either code_id or code.
          maxLength: 128
          type: string
        customer:
          description: If set, the response has this customer's usage.
          maxLength: 128
          type: string
        history:
          description: If true, the response has the code's history.
          type: boolean
      type: object
    GetCodeResponse:
      properties:
        coupon:
          $ref: '#/components/schemas/Coupon'
        history:
          description: The latest 100 changes of this code and of its batch, oldest first, if the request asks for them.
          items:
            $ref: '#/components/schemas/CodeHistoryEvent'
          type: array
        usage:
          allOf:
            - $ref: '#/components/schemas/LimitUsage'
          description: What the request's customer has left of uses_per_customer. Unset if the code does not count by customer.
      type: object
    GetCodeSalesRequest:
      properties:
        budget:
          description: The campaign.
          maxLength: 257
          type: string
        period_end:
          maxLength: 10
          type: string
        period_start:
          description: The first and the last month (2026-04) or day (2026-04-15), for up to 366 days. Defaults to the last 30 days.
          maxLength: 10
          type: string
        time_zone:
          description: The IANA time zone of the days. Defaults to UTC.
          maxLength: 64
          type: string
      required:
        - budget
      type: object
    GetCodeSalesResponse:
      properties:
        first_day:
          description: The days that the response covers, such as 2026-04-15.
          type: string
        last_day:
          type: string
        rows:
          description: The shared codes and batches with the 1,000 largest sales, largest first, then the other codes, and then the orders without a code. They add up to the totals of GetSales. Rows whose figures are all zero are omitted.
          items:
            $ref: '#/components/schemas/CodeSalesRow'
          type: array
      type: object
    GetCodeStockRequest:
      properties:
        budget:
          maxLength: 257
          type: string
      required:
        - budget
      type: object
    GetCodeStockResponse:
      properties:
        active:
          description: The codes that are shared or have left the stock, whether used or not, and have not expired or been revoked.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        claimed:
          description: The codes that were ever claimed, in any state.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        expired:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        in_stock:
          description: The unclaimed codes. One that its bearer has used is counted until a claim skips it.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        revoked:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    GetErasureRequest:
      properties:
        erasure_id:
          maxLength: 64
          type: string
        unfinished:
          description: If true, the response lists the unfinished erasures instead of one.
          type: boolean
      type: object
    GetErasureResponse:
      properties:
        erasure:
          $ref: '#/components/schemas/Erasure'
        more_unfinished:
          type: boolean
        other_regions:
          description: Describes each region that an erasure in this region does not reach.
          items:
            type: string
          type: array
        unfinished:
          description: Up to 50 erasures that have not ended, oldest first, and whether there are others.
          items:
            $ref: '#/components/schemas/Erasure'
          type: array
      type: object
    GetFactRequest:
      properties:
        event_id:
          maxLength: 128
          type: string
        source:
          maxLength: 128
          type: string
      required:
        - source
        - event_id
      type: object
    GetFactResponse:
      properties:
        fact:
          $ref: '#/components/schemas/Fact'
      type: object
    GetJobRequest:
      properties:
        job_id:
          maxLength: 128
          type: string
      required:
        - job_id
      type: object
    GetJobResponse:
      properties:
        attempts:
          description: All attempts, in ascending order.
          items:
            $ref: '#/components/schemas/Job'
          type: array
        timeline:
          description: The job's history, oldest first.
          items:
            $ref: '#/components/schemas/TimelineEvent'
          type: array
      type: object
    GetLimitRequest:
      properties:
        limit:
          maxLength: 128
          type: string
      required:
        - limit
      type: object
    GetLimitResponse:
      properties:
        limit:
          $ref: '#/components/schemas/Limit'
      type: object
    GetLimitUsageRequest:
      properties:
        attributes:
          additionalProperties:
            type: string
          description: 'The subject: a value for each attribute in the limit''s "by" list.'
          type: object
        limit:
          maxLength: 128
          type: string
        time:
          description: Any time in the requested period. Defaults to now.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
      required:
        - limit
      type: object
    GetLimitUsageResponse:
      properties:
        usage:
          $ref: '#/components/schemas/LimitUsage'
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
          enum:
            - ORDER_STATUS_UNSPECIFIED
            - ORDER_STATUS_OPEN
            - ORDER_STATUS_EXPIRED
            - ORDER_STATUS_RELEASED
            - ORDER_STATUS_PAID
            - ORDER_STATUS_PARTLY_REFUNDED
            - ORDER_STATUS_REFUNDED
          type: string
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
    GetParkedRequest:
      properties:
        key:
          maxLength: 2048
          type: string
        sink:
          maxLength: 128
          type: string
      required:
        - sink
        - key
      type: object
    GetParkedResponse:
      properties:
        events:
          description: The first 100 events of each element of keys.
          items:
            $ref: '#/components/schemas/Event'
          type: array
        keys:
          description: Has several elements if an order's attempts used different budgets.
          items:
            $ref: '#/components/schemas/ParkedKey'
          type: array
      type: object
    GetPaymentRequest:
      properties:
        payment_id:
          maxLength: 128
          type: string
      required:
        - payment_id
      type: object
    GetPaymentResponse:
      properties:
        advice:
          allOf:
            - $ref: '#/components/schemas/PaymentAdvice'
          description: The success rate of similar payments. Set while the outcome is unknown.
        may_be_repeated:
          description: True if it is safe to resend the payment with the same id, because it is still pending and the channel is idempotent.
          type: boolean
        payment:
          $ref: '#/components/schemas/Payment'
        shown:
          description: The status to show to the customer now.
          enum:
            - SHOWN_STATE_UNSPECIFIED
            - SHOWN_STATE_PENDING
            - SHOWN_STATE_PAID
            - SHOWN_STATE_NOT_PAID
          type: string
      type: object
    GetQueueJobRequest:
      properties:
        job_id:
          maxLength: 128
          type: string
        queue:
          maxLength: 128
          type: string
      required:
        - queue
        - job_id
      type: object
    GetQueueJobResponse:
      properties:
        job:
          $ref: '#/components/schemas/QueueJob'
      type: object
    GetReportRequest:
      properties:
        all_regions:
          description: If true, the server asks the other regions for their shares of its shared budgets at the same cutoffs. The response then has regions, all_regions and missing_regions.
          type: boolean
        omit_budgets:
          description: If true, the response has no budgets, so their number does not count towards the limit of 10,000 rows. The totals still include them.
          type: boolean
        origins:
          description: If true, the response has origins.
          type: boolean
        revenue:
          description: If true, the response has revenue and unearned.
          type: boolean
        scope:
          $ref: '#/components/schemas/ReportScope'
        shares:
          description: If true, the response has shares.
          type: boolean
      type: object
    GetReportResponse:
      description: GetReportResponse has at most 10,000 rows. Months in which all figures of a budget are zero are omitted.
      properties:
        all_regions:
          description: One row per shared budget and month, for all regions and the funds in transit together.
          items:
            $ref: '#/components/schemas/ReportRow'
          type: array
        budgets:
          description: One row per promotion budget and month. A wallet is listed only if the scope names it.
          items:
            $ref: '#/components/schemas/ReportRow'
          type: array
        cutoff_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        funders:
          description: Totals per funder, kind, currency and month.
          items:
            $ref: '#/components/schemas/ReportRow'
          type: array
        liabilities:
          description: Totals of wallets and of gift cards per currency and month.
          items:
            $ref: '#/components/schemas/ReportRow'
          type: array
        missing_regions:
          description: The regions that did not report, because they are unreachable. The rows lack their shares, and funds that are not known to have reached them count as in transit.
          items:
            type: string
          type: array
        origins:
          description: The liabilities by origin; only spent_minor, refunded_minor and outstanding_minor are set.
          items:
            $ref: '#/components/schemas/ReportRow'
          type: array
        regions:
          description: One row per shared budget, month and region.
          items:
            $ref: '#/components/schemas/ReportRow'
          type: array
        revenue:
          description: The deferred revenue of wallets and of gift cards, per month and currency.
          items:
            $ref: '#/components/schemas/RevenueRow'
          type: array
        shares:
          description: What each funder bears, per kind, currency and month; only spent_minor and refunded_minor are set. A quote's funders share its benefit, and the budget's funder bears any other. The scope's funder selects among these funders.
          items:
            $ref: '#/components/schemas/ReportRow'
          type: array
        time_zone:
          type: string
        unearned:
          description: The usage that has brought no revenue, per month and unit.
          items:
            $ref: '#/components/schemas/UnearnedRow'
          type: array
      type: object
    GetReservationRequest:
      properties:
        benefit_key:
          maxLength: 128
          type: string
        order_id:
          maxLength: 128
          type: string
      required:
        - order_id
        - benefit_key
      type: object
    GetReservationResponse:
      properties:
        attempts:
          description: All attempts, in ascending order.
          items:
            $ref: '#/components/schemas/Reservation'
          type: array
      type: object
    GetSagaRequest:
      properties:
        saga_id:
          maxLength: 80
          type: string
      required:
        - saga_id
      type: object
    GetSagaResponse:
      properties:
        saga:
          $ref: '#/components/schemas/Saga'
      type: object
    GetSalesRequest:
      properties:
        budget:
          description: If set, includes only this campaign.
          maxLength: 257
          type: string
        budgets:
          description: If set, includes only these campaigns, such as those of a page of ListBudgets. An unknown name has no rows. It excludes budget and credits.
          items:
            type: string
          type: array
        credits:
          description: If true, the response has credits instead of the rows of campaigns. It excludes budget, and the marketing role may not set it.
          type: boolean
        omit_lifetime:
          description: If true, the response has no lifetime, so the call reads nothing from before the period.
          type: boolean
        period_end:
          maxLength: 10
          type: string
        period_start:
          description: The first and the last month (2026-04) or day (2026-04-15), for up to 366 days. Defaults to the last 30 days.
          maxLength: 10
          type: string
        time_zone:
          description: The IANA time zone of the days. Defaults to UTC.
          maxLength: 64
          type: string
      type: object
    GetSalesResponse:
      description: GetSalesResponse has one row per campaign and currency in each list. Rows whose figures are all zero are omitted.
      properties:
        credits:
          description: The figures of all wallets and gift cards, per day, kind and currency, oldest first.
          items:
            $ref: '#/components/schemas/CreditsRow'
          type: array
        days:
          description: The rows of each day, oldest first.
          items:
            $ref: '#/components/schemas/SalesRow'
          type: array
        first_day:
          description: The days that the response covers, such as 2026-04-15.
          type: string
        last_day:
          type: string
        lifetime:
          description: The totals from the start of each campaign through the last day.
          items:
            $ref: '#/components/schemas/SalesRow'
          type: array
        totals:
          description: Their totals.
          items:
            $ref: '#/components/schemas/SalesRow'
          type: array
        unavailable:
          description: True if there are no rows because the order index is off or is being built, or because there would be too many.
          type: boolean
      type: object
    GetSharesRequest:
      properties:
        budget:
          maxLength: 257
          type: string
        cutoff_times:
          description: If set, the response has the serving region's share at each of these times, which must be in ascending order and in the past. Requires the region or operator role.
          items:
            example: "2026-05-31T12:00:00Z"
            format: date-time
            type: string
          type: array
        sync_region:
          description: If set, the server fetches this region's changes before it responds, instead of waiting for its next poll. Requires the region or operator role.
          maxLength: 32
          type: string
      required:
        - budget
      type: object
    GetSharesResponse:
      properties:
        currency:
          type: string
        funded_minor:
          description: 'The total funding across regions: the funds of all shares plus the amounts in transit.'
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        history:
          description: The serving region's share at each of the request's cutoff_times, with only its balances and its amounts sent and received.
          items:
            $ref: '#/components/schemas/Share'
          type: array
        in_transit:
          items:
            $ref: '#/components/schemas/MoneyInTransit'
          type: array
        missing_regions:
          description: The regions that do not respond. The totals have their last reported shares, if any.
          items:
            type: string
          type: array
        region:
          description: The region that served the request.
          type: string
        shares:
          items:
            $ref: '#/components/schemas/Share'
          type: array
        total:
          allOf:
            - $ref: '#/components/schemas/Balances'
          description: The balances of all regions together. Amounts in transit count as available.
      type: object
    GetSinkRequest:
      properties:
        name:
          maxLength: 128
          type: string
      required:
        - name
      type: object
    GetSinkResponse:
      properties:
        cursors:
          items:
            $ref: '#/components/schemas/SinkCursor'
          type: array
        sink:
          $ref: '#/components/schemas/Sink'
      type: object
    GetSpendingRequest:
      properties:
        budget:
          maxLength: 257
          type: string
        orders:
          description: The most order_times to return, up to 100. Defaults to none.
          type: integer
        period:
          description: The time between the first point and now.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        points:
          description: The number of points, 2 to 100. Defaults to 25.
          type: integer
      required:
        - budget
        - period
      type: object
    GetSpendingResponse:
      properties:
        currency:
          type: string
        order_times:
          description: When the period's latest orders began to hold funds, newest first. It requires the order index.
          items:
            example: "2026-05-31T12:00:00Z"
            format: date-time
            type: string
          type: array
        points:
          description: The points, oldest first.
          items:
            $ref: '#/components/schemas/SpendingPoint'
          type: array
      type: object
    GetStatusRequest:
      type: object
    GetStatusResponse:
      properties:
        draining:
          type: boolean
        last_expiry_pass_seconds:
          description: Seconds since the expiry scanner last finished a pass.
          type: number
        node_id:
          type: string
        oldest_overdue_seconds:
          description: The time in seconds for which the oldest overdue hold has been waiting to be expired.
          type: number
        queued_commands:
          example: "42"
          pattern: ^[0-9]+$
          type: string
        store:
          description: '"embedded" or "fdb".'
          type: string
        version:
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
      properties:
        lifetime:
          allOf:
            - $ref: '#/components/schemas/WalletLifetime'
          description: Set if the request has include_lifetime, except for a long history that the report sums have not reached yet.
        wallet:
          $ref: '#/components/schemas/Wallet'
      type: object
    GoLiveRequest:
      properties:
        accept_loss:
          description: Go live even if the location in the setting backup.files has commits that this store lacks, or cannot be read. Whatever those commits have spent can be spent again, unless their calls were resent.
          type: boolean
      type: object
    GoLiveResponse:
      properties:
        was_quiet:
          description: True if the store was in standby, false if it was already live.
          type: boolean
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
    GrantShare:
      description: GrantShare is the effect of an entry on one grant of a wallet.
      properties:
        amount_minor:
          description: Negative if the grant paid the amount, positive if it was refunded.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        grant:
          description: The idempotency key of the request that created the grant.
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
          allOf:
            - $ref: '#/components/schemas/WhatIf'
          description: |-
            Makes PriceCart try the cart at another time or with a draft, and explain each automatic campaign. HoldCart rejects it.

            It is for operators, approvers and marketing, and the last two roles must send it. It ignores funds, limits and freezes, and cannot be combined with order_id, customer, use_wallet or each_line. A coupon counts as unused, and as the shopper's own. The code of a gift card is INVALID.
      required:
        - currency
      type: object
    HoldCartResponse:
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
          allOf:
            - $ref: '#/components/schemas/HoldOrderRequest'
          description: The request to resend to HoldOrder if Coffer is restored from a backup. It has the text of the codes, so neither show nor log it.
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
      properties:
        outcome:
          allOf:
            - $ref: '#/components/schemas/Outcome'
          description: The charge after this call. Its order_id is the job_id, and its budget is the wallet.
      type: object
    ImportCodesRequest:
      properties:
        batch_id:
          description: Identifies the batch within the tenant, and is its idempotency key.
          maxLength: 128
          type: string
        budget:
          maxLength: 257
          type: string
        claimable:
          description: Puts the codes without a customer into the stock, from which ClaimCode hands them out. Set it only if nobody has them yet.
          type: boolean
        count:
          description: The number of rows in the whole list. Defaults to the number in this call.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        dry_run:
          description: Checks the batch without its rows, and writes nothing. Send count, and no rows.
          type: boolean
        offset:
          description: The number of rows that earlier calls have sent.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        rows:
          description: Required, except in a dry run.
          items:
            $ref: '#/components/schemas/CodeRow'
          type: array
        terms:
          $ref: '#/components/schemas/CodeTerms'
      required:
        - budget
        - batch_id
      type: object
    ImportCodesResponse:
      properties:
        batch:
          $ref: '#/components/schemas/CodeBatch'
        replayed:
          type: boolean
      type: object
    ImportRecord:
      properties:
        balance:
          $ref: '#/components/schemas/BalanceRecord'
        code:
          $ref: '#/components/schemas/CodeRecord'
        usage:
          $ref: '#/components/schemas/UsageRecord'
      type: object
    ImportRecordsRequest:
      properties:
        claimable:
          description: Puts the unused unique codes without a state or a customer into the stock, from which ClaimCode hands them out. Set it only if nobody has them yet. Without it, a code that is in the stock already stays there.
          type: boolean
        dry_run:
          description: If true, the results are computed but nothing is written.
          type: boolean
        keep:
          description: 'The fields that the records do not state, and that keep their stored values: state, expired, kind, used, customer, max_uses, per_customer, starts, ends, valid_for_ms, notice_ms, claims_per_customer, events, fold, no_claims, payload, priority, kinds, free and uses.'
          items:
            type: string
          type: array
        payload_keys:
          description: If set, payloads are JSON objects of which the records state only these members. Others keep their stored values.
          items:
            type: string
          type: array
        reason:
          description: Recorded in the activity log.
          maxLength: 512
          type: string
        records:
          description: Each record is validated independently.
          items:
            $ref: '#/components/schemas/ImportRecord'
          type: array
        skip_unknown_codes:
          description: Accepts usage of a code that does not exist. It then counts only in its limits.
          type: boolean
        update:
          description: Lets a record replace the one imported before, and add a balance to a wallet that has other funds. Uses and spending here still count, and a revoked code stays revoked.
          type: boolean
      required:
        - records
      type: object
    ImportRecordsResponse:
      properties:
        results:
          description: One result for each record, in order.
          items:
            $ref: '#/components/schemas/ImportResult'
          type: array
      type: object
    ImportResult:
      properties:
        change_minor:
          description: By how much the record changes the balance of its wallet.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        code_state:
          description: The state of the record's code, by the uses that the record states.
          enum:
            - CODE_STATE_UNSPECIFIED
            - CODE_STATE_IN_STOCK
            - CODE_STATE_ACTIVE
            - CODE_STATE_USED
            - CODE_STATE_EXPIRED
            - CODE_STATE_REVOKED
            - CODE_STATE_PAUSED
          type: string
        customer_lost_zeros:
          description: True if the record replaces its customer with the same ID without its leading zeros.
          type: boolean
        debt_minor:
          description: What the wallet owes after an update to less than it has held or spent here.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        ended:
          description: True for a balance that cannot be spent, because it has expired or its code is revoked.
          type: boolean
        error:
          allOf:
            - $ref: '#/components/schemas/ErrorDetail'
          description: Why the record was rejected or is pending.
        kept:
          description: The fields, named as in ImportRecordsRequest.keep, that have other values than the record alone would give them.
          items:
            type: string
          type: array
        likeness:
          description: Set for a new code or wallet; see ImportTarget.lookalikes.
          type: string
        outcome:
          enum:
            - IMPORT_OUTCOME_UNSPECIFIED
            - IMPORT_OUTCOME_UNCHANGED
            - IMPORT_OUTCOME_CREATED
            - IMPORT_OUTCOME_UPDATED
            - IMPORT_OUTCOME_PENDING
          type: string
        record_id:
          description: Identifies the record in ImportTarget.record_ids. There, a slash and the name of the limit follow for usage of a limit.
          type: string
        unknown_code:
          description: True for usage whose code was skipped.
          type: boolean
        wallet:
          description: The wallet of a balance.
          type: string
        warning:
          description: Describes an effect that the sender may not expect.
          type: string
      type: object
    ImportTarget:
      description: ImportTarget is a wallet, a coupon code, or an imported use.
      properties:
        balance_minor:
          description: What a wallet holds, including open holds.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        currency:
          type: string
        gift_card:
          description: True for the wallet of a gift card.
          type: boolean
        id:
          description: The name of the wallet, or the ID of the code or use.
          type: string
        label:
          description: Describes it to a person, without revealing a code.
          type: string
        lookalikes:
          description: A new record has one of these as its likeness if its ID differs only in case or leading zeros.
          items:
            type: string
          type: array
        record_ids:
          description: The imported records that still have an effect on it.
          items:
            type: string
          type: array
        rounded:
          description: The same for an ID that a spreadsheet has cut to 15 digits.
          items:
            type: string
          type: array
      type: object
    IssueCodesRequest:
      properties:
        batch_id:
          description: Identifies the batch within the tenant, and is its idempotency key.
          maxLength: 128
          type: string
        budget:
          maxLength: 257
          type: string
        count:
          description: The number of rows in the whole list. Defaults to the number in this call.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        dry_run:
          description: As in ImportCodesRequest.
          type: boolean
        offset:
          description: The number of rows that earlier calls have sent.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        pattern:
          description: As in GenerateCodesRequest.
          maxLength: 128
          type: string
        rows:
          description: Required, except in a dry run.
          items:
            $ref: '#/components/schemas/CodeRow'
          type: array
        terms:
          $ref: '#/components/schemas/CodeTerms'
      required:
        - budget
        - batch_id
      type: object
    IssueCodesResponse:
      properties:
        batch:
          $ref: '#/components/schemas/CodeBatch'
        replayed:
          type: boolean
      type: object
    Job:
      description: Job is the billing state of one attempt of a job.
      properties:
        amount_minor:
          description: The amount requested by Charge or Hold.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        attempt:
          type: integer
        charged_minor:
          description: The total charged or settled, including the part that was later refunded.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        create_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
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
        job_id:
          type: string
        overdue:
          description: True if the hold is past its expire_time and is about to be expired. A settlement that arrives before then is still accepted.
          type: boolean
        receipts:
          items:
            $ref: '#/components/schemas/Receipt'
          type: array
        refunded_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        running_minor:
          description: The running total that is billed if the hold expires.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        stage:
          description: The stage of the total that stands, if the charge has one.
          enum:
            - CHARGE_STAGE_UNSPECIFIED
            - CHARGE_STAGE_RUNNING
            - CHARGE_STAGE_ENDED
            - CHARGE_STAGE_FINAL
          type: string
        state:
          enum:
            - JOB_STATE_UNSPECIFIED
            - JOB_STATE_NONE
            - JOB_STATE_HELD
            - JOB_STATE_CHARGED
            - JOB_STATE_REFUNDED
            - JOB_STATE_DELIVERED
            - JOB_STATE_RELEASED
            - JOB_STATE_EXPIRED
            - JOB_STATE_REJECTED
            - JOB_STATE_CANCELLED
            - JOB_STATE_VOID
          type: string
        unpaid_minor:
          description: The part of the cost that did not fit the wallet. Repeating the total, or Reclaim, collects it.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        wallet:
          type: string
      type: object
    JobPolicy:
      description: JobPolicy is the retry policy of a task. An invalid policy causes only that task to be rejected.
      properties:
        backoff_base:
          description: The delay after attempt n, counted from 0, is between 50% and 100% of min(backoff_base * 2^n, backoff_max). Both values range from 1ms to 24h. If unset or 0, they default to 1s and 5m.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        backoff_max:
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        keep:
          description: How long a finished task is retained and duplicates of it are detected, from 1 minute to 90 days. If unset or 0, defaults to 7 days.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        max_attempts:
          description: The maximum number of failed attempts, up to 1000. Defaults to 10.
          type: integer
      type: object
    KafkaSink:
      description: KafkaSink produces one record per event, keyed by the event's key.
      properties:
        brokers:
          description: Bootstrap brokers, as host:port.
          items:
            type: string
          type: array
        mechanism:
          description: 'The SASL mechanism: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512. Empty disables SASL.'
          maxLength: 32
          type: string
        password:
          maxLength: 4096
          type: string
        plaintext:
          description: If true, the sink connects without TLS.
          type: boolean
        timeout:
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        tls:
          $ref: '#/components/schemas/SinkTls'
        topic:
          maxLength: 249
          type: string
        user:
          maxLength: 255
          type: string
      type: object
    LeaseRequest:
      properties:
        lease:
          description: The lease duration. Defaults to 30s.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        max_jobs:
          description: The maximum number of tasks to lease. Defaults to 1.
          type: integer
        queue:
          maxLength: 128
          type: string
        worker:
          description: A name that identifies the worker to operators.
          maxLength: 128
          type: string
      required:
        - queue
        - worker
      type: object
    LeaseResponse:
      properties:
        jobs:
          items:
            $ref: '#/components/schemas/QueueJob'
          type: array
      type: object
    Limit:
      properties:
        alert_on_spend:
          description: If true, a hold causes no alert; a settlement, a charge or a commit does. The open holds of other calls still count toward the percentage. Defaults to true.
          type: boolean
        alert_percents:
          description: |-
            Up to 8 percentages, from 1 to 100. When a subject's usage, holds included, reaches one of them, the event coffer.limit.threshold_reached.v1 is published, once per period. It requires an attribute in "by".

            An alert does not fire again if the usage falls and rises, or if the maximum is raised.
          items:
            type: integer
          type: array
        all_regions:
          description: If true, once a shared budget lists the limit, its other regions create a copy and list that, under their own approval rules. The maximum of a global limit is then the total of all regions. It cannot be set later.
          type: boolean
        anchor_time:
          description: The start of one period. The others start on the same weekday or day of the month, at the same local time in time_zone, or on the last day of a shorter month. If unset, periods follow the calendar.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        availability:
          description: ACTIVE if the limit applies now, and otherwise PAUSED, SCHEDULED or ENDED. CreateLimit ignores it.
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
        by:
          description: The attributes whose values identify a subject, such as "customer". Usage is counted per subject. If empty, the limit is global.
          items:
            type: string
          type: array
        copied:
          description: True for such a copy. CreateLimit ignores it.
          type: boolean
        create_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        currency:
          description: The currency of a limit on amounts. If empty, the limit counts uses.
          type: string
        end_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        exceptions:
          description: The subjects with a maximum of their own. CreateLimit takes up to 1000, and UpdateLimit adds any number. A response has at most 256; see exceptions_truncated.
          items:
            $ref: '#/components/schemas/LimitException'
          type: array
        exceptions_truncated:
          description: If true, the limit has more exceptions than this response. ListLimitExceptions returns them all.
          type: boolean
        fold:
          description: If true, attribute values that differ only in case, surrounding white space or Unicode form identify the same subject, and exceptions are stored in that folded form. Otherwise only e-mail addresses are compared so; see fold_addresses.
          type: boolean
        fold_addresses:
          description: True if values with an "@" are compared as with fold, except those of the attribute "customer". The server sets it for each new limit that could count such values, and CreateLimit ignores it.
          type: boolean
        limit:
          type: string
        max:
          description: |-
            The maximum per subject and period, in uses or minor units. Required.

            A settlement within its hold passes the limit even if it is late, and counts in the period of its hold, so usage can exceed the maximum.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        paused:
          description: If true, the limit does not count usage.
          type: boolean
        per:
          enum:
            - LIMIT_PERIOD_UNSPECIFIED
            - LIMIT_PERIOD_HOUR
            - LIMIT_PERIOD_DAY
            - LIMIT_PERIOD_WEEK
            - LIMIT_PERIOD_MONTH
            - LIMIT_PERIOD_YEAR
          type: string
        per_count:
          description: |-
            If above 1, a period lasts that many times "per", such as 5 hours, up to a year. It requires anchor_time.

            Periods are the same for all subjects, and do not slide. Hours always have 60 minutes, and days keep the anchor's local time when the clocks change.
          type: integer
        skip_missing:
          description: If true, the limit does not apply to orders that lack an attribute in "by", such as those of guests. Otherwise such orders are rejected.
          type: boolean
        start_time:
          description: The limit applies from start_time until end_time. An unset time means no bound.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        time_zone:
          description: The time zone of period boundaries, such as America/Sao_Paulo. Defaults to UTC.
          type: string
        version:
          description: Increases with every change.
          example: "42"
          pattern: ^[0-9]+$
          type: string
      type: object
    LimitAlert:
      description: LimitAlert says that a subject has reached a percentage of its maximum. The event's attributes identify the subject, if the filter asks for them.
      properties:
        currency:
          description: The currency of a limit on amounts.
          type: string
        limit:
          type: string
        max:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        percent:
          type: integer
        renew_time:
          description: When the limit resets. Unset if it never does.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        used:
          description: The subject's usage in the period, holds included, and its maximum, in uses or minor units.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    LimitAlerts:
      description: LimitAlerts holds the value of Limit.alert_percents.
      properties:
        percents:
          items:
            type: integer
          type: array
      type: object
    LimitChange:
      description: LimitChange is a limit's remaining allowance before and after a command, in the period to which the order or job belongs.
      properties:
        after:
          $ref: '#/components/schemas/LimitUsage'
        before:
          $ref: '#/components/schemas/LimitUsage'
      type: object
    LimitException:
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
    LimitShare:
      description: LimitShare is one region's part of a global limit. Global limits are divided between regions in the same way as funds.
      properties:
        demand:
          $ref: '#/components/schemas/ShareDemand'
        given:
          additionalProperties:
            example: "1250"
            pattern: ^-?[0-9]+$
            type: string
          description: The cumulative allowance given to and received from other regions, by region.
          type: object
        got:
          additionalProperties:
            example: "1250"
            pattern: ^-?[0-9]+$
            type: string
          type: object
        left:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        limit:
          type: string
        max:
          description: The region's maximum and its remaining allowance, in uses or minor units.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        used_per_hour:
          description: The region's hourly usage over the last few minutes, and the orders that its part could not admit. Both are set only for the serving region.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    LimitUsage:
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
    ListApprovalsRequest:
      properties:
        page_size:
          description: Maximum number of results, up to 1000. Defaults to 100.
          type: integer
        page_token:
          maxLength: 2048
          type: string
        state:
          description: Returns only requests in this state. OPEN includes APPROVED requests. If unset, all requests are returned, ordered by id.
          enum:
            - APPROVAL_STATE_UNSPECIFIED
            - APPROVAL_STATE_OPEN
            - APPROVAL_STATE_APPROVED
            - APPROVAL_STATE_DONE
            - APPROVAL_STATE_REJECTED
            - APPROVAL_STATE_EXPIRED
          type: string
      type: object
    ListApprovalsResponse:
      properties:
        approvals:
          items:
            $ref: '#/components/schemas/Approval'
          type: array
        next_page_token:
          description: Empty on the last page.
          type: string
      type: object
    ListBudgetChangesRequest:
      properties:
        budget:
          maxLength: 257
          type: string
        page_size:
          description: Maximum number of results, up to 1000. Defaults to 100.
          type: integer
        page_token:
          maxLength: 2048
          type: string
      required:
        - budget
      type: object
    ListBudgetChangesResponse:
      properties:
        changes:
          items:
            $ref: '#/components/schemas/BudgetChange'
          type: array
        next_page_token:
          description: Empty on the last page.
          type: string
      type: object
    ListBudgetsRequest:
      properties:
        automatic:
          description: If true, lists only the automatic campaigns that are not closed and have not ended.
          type: boolean
        page_size:
          description: Maximum number of results, up to 1000. Defaults to 100.
          type: integer
        page_token:
          maxLength: 2048
          type: string
      type: object
    ListBudgetsResponse:
      properties:
        budgets:
          items:
            $ref: '#/components/schemas/Budget'
          type: array
        next_page_token:
          type: string
      type: object
    ListCasesRequest:
      properties:
        budget:
          maxLength: 257
          type: string
        count_open:
          description: If true, the response has open_counts instead of cases, and the other fields are ignored.
          type: boolean
        kind:
          description: Returns only cases of this kind, such as HELD_TWICE.
          maxLength: 64
          type: string
        open_before:
          description: Returns only cases opened before this time.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        order_id:
          description: Returns only this order's cases, in chronological order.
          maxLength: 128
          type: string
        page_size:
          description: Maximum number of results, up to 1000. Defaults to 100.
          type: integer
        page_token:
          maxLength: 2048
          type: string
        severity:
          enum:
            - CASE_SEVERITY_UNSPECIFIED
            - CASE_SEVERITY_NOTICE
            - CASE_SEVERITY_WARNING
            - CASE_SEVERITY_CRITICAL
          type: string
        state:
          description: Returns only cases in this state. If unset, all cases are returned.
          enum:
            - CASE_STATE_UNSPECIFIED
            - CASE_STATE_OPEN
            - CASE_STATE_CLOSED
          type: string
      type: object
    ListCasesResponse:
      properties:
        cases:
          items:
            $ref: '#/components/schemas/Case'
          type: array
        next_page_token:
          type: string
        open_counts:
          description: The kinds that have open cases, most severe first.
          items:
            $ref: '#/components/schemas/CaseCount'
          type: array
      type: object
    ListChannelsRequest:
      properties:
        page_size:
          description: Maximum number of results, up to 1000. Defaults to 100.
          type: integer
        page_token:
          maxLength: 2048
          type: string
      type: object
    ListChannelsResponse:
      properties:
        channels:
          items:
            $ref: '#/components/schemas/Channel'
          type: array
        next_page_token:
          description: Empty on the last page.
          type: string
      type: object
    ListCodeBatchesRequest:
      properties:
        budget:
          description: If set, lists only the batches of this budget.
          maxLength: 257
          type: string
        page_size:
          description: Maximum number of results, up to 1000. Defaults to 100.
          type: integer
        page_token:
          maxLength: 2048
          type: string
      type: object
    ListCodeBatchesResponse:
      properties:
        batches:
          items:
            $ref: '#/components/schemas/CodeBatch'
          type: array
        next_page_token:
          description: Empty on the last page.
          type: string
      type: object
    ListCodesRequest:
      properties:
        batch_id:
          description: If set, lists only the codes of this batch.
          maxLength: 128
          type: string
        budget:
          maxLength: 257
          type: string
        complete:
          description: If true, the first page is rejected while a batch is still adding codes to the list.
          type: boolean
        page_size:
          description: Maximum number of results, up to 1000. Defaults to 100.
          type: integer
        page_token:
          maxLength: 2048
          type: string
        state:
          description: If set, lists only the codes in this state.
          enum:
            - CODE_STATE_UNSPECIFIED
            - CODE_STATE_IN_STOCK
            - CODE_STATE_ACTIVE
            - CODE_STATE_USED
            - CODE_STATE_EXPIRED
            - CODE_STATE_REVOKED
            - CODE_STATE_PAUSED
          type: string
      required:
        - budget
      type: object
    ListCodesResponse:
      properties:
        coupons:
          items:
            $ref: '#/components/schemas/Coupon'
          type: array
        next_page_token:
          description: Empty on the last page.
          type: string
      type: object
    ListCustomerCodesRequest:
      properties:
        customer:
          maxLength: 128
          type: string
        page_size:
          description: Maximum number of results, up to 1000. Defaults to 100.
          type: integer
        page_token:
          maxLength: 2048
          type: string
        state:
          description: If set, lists only the codes in this state.
          enum:
            - CODE_STATE_UNSPECIFIED
            - CODE_STATE_IN_STOCK
            - CODE_STATE_ACTIVE
            - CODE_STATE_USED
            - CODE_STATE_EXPIRED
            - CODE_STATE_REVOKED
            - CODE_STATE_PAUSED
          type: string
      required:
        - customer
      type: object
    ListCustomerCodesResponse:
      properties:
        coupons:
          items:
            $ref: '#/components/schemas/Coupon'
          type: array
        next_page_token:
          description: Empty on the last page.
          type: string
      type: object
    ListDeadLettersRequest:
      properties:
        page_size:
          type: integer
        page_token:
          maxLength: 2048
          type: string
        queue:
          maxLength: 128
          type: string
      required:
        - queue
      type: object
    ListDeadLettersResponse:
      properties:
        jobs:
          items:
            $ref: '#/components/schemas/QueueJob'
          type: array
        next_page_token:
          type: string
      type: object
    ListEntriesRequest:
      properties:
        bucket:
          description: If set, returns only this bucket's entries. The request is rejected if the budget never had this bucket.
          type: integer
        budget:
          maxLength: 257
          type: string
        page_size:
          description: Maximum number of results, up to 1000. Defaults to 100.
          type: integer
        page_token:
          maxLength: 2048
          type: string
      required:
        - budget
      type: object
    ListEntriesResponse:
      properties:
        entries:
          items:
            $ref: '#/components/schemas/Entry'
          type: array
        next_page_token:
          type: string
      type: object
    ListFactsRequest:
      properties:
        page_size:
          description: Maximum number of results, up to 1000. Defaults to 100.
          type: integer
        page_token:
          maxLength: 2048
          type: string
        state:
          description: Returns only facts in this state. If unset, all facts are returned.
          enum:
            - FACT_STATE_UNSPECIFIED
            - FACT_STATE_PENDING
            - FACT_STATE_APPLIED
            - FACT_STATE_EXCEPTION
            - FACT_STATE_RESOLVED
          type: string
      type: object
    ListFactsResponse:
      properties:
        facts:
          items:
            $ref: '#/components/schemas/Fact'
          type: array
        next_page_token:
          description: Empty on the last page.
          type: string
      type: object
    ListImportTargetsRequest:
      properties:
        budget:
          description: Restricts codes to those of one budget.
          maxLength: 1024
          type: string
        kind:
          enum:
            - IMPORT_KIND_UNSPECIFIED
            - IMPORT_KIND_WALLETS
            - IMPORT_KIND_CODES
            - IMPORT_KIND_USAGE
          type: string
        page_size:
          type: integer
        page_token:
          maxLength: 2048
          type: string
      type: object
    ListImportTargetsResponse:
      properties:
        next_page_token:
          type: string
        targets:
          items:
            $ref: '#/components/schemas/ImportTarget'
          type: array
      type: object
    ListJobsRequest:
      properties:
        page_size:
          description: Maximum number of results, up to 1000. Defaults to 100.
          type: integer
        page_token:
          maxLength: 2048
          type: string
        queue:
          maxLength: 128
          type: string
        state:
          description: Returns only tasks in this state. If unset, all tasks are returned.
          enum:
            - QUEUE_JOB_STATE_UNSPECIFIED
            - QUEUE_JOB_STATE_READY
            - QUEUE_JOB_STATE_LEASED
            - QUEUE_JOB_STATE_DONE
            - QUEUE_JOB_STATE_DEAD
            - QUEUE_JOB_STATE_DISCARDED
          type: string
      required:
        - queue
      type: object
    ListJobsResponse:
      properties:
        jobs:
          description: A page may be shorter than page_size even if more pages follow.
          items:
            $ref: '#/components/schemas/QueueJob'
          type: array
        next_page_token:
          description: Empty on the last page.
          type: string
      type: object
    ListKeysRequest:
      type: object
    ListKeysResponse:
      properties:
        keys:
          items:
            $ref: '#/components/schemas/ApiKey'
          type: array
      type: object
    ListLimitExceptionsRequest:
      properties:
        limit:
          maxLength: 128
          type: string
        page_size:
          description: Maximum number of results, up to 1000. Defaults to 100.
          type: integer
        page_token:
          maxLength: 2048
          type: string
      required:
        - limit
      type: object
    ListLimitExceptionsResponse:
      properties:
        exceptions:
          items:
            $ref: '#/components/schemas/LimitException'
          type: array
        next_page_token:
          description: Empty on the last page.
          type: string
      type: object
    ListLimitsRequest:
      properties:
        page_size:
          description: Maximum number of results, up to 1000. Defaults to 100.
          type: integer
        page_token:
          maxLength: 2048
          type: string
      type: object
    ListLimitsResponse:
      properties:
        limits:
          items:
            $ref: '#/components/schemas/Limit'
          type: array
        next_page_token:
          description: Empty on the last page.
          type: string
      type: object
    ListOrdersRequest:
      properties:
        customer:
          description: If set, lists only this customer's orders. Those from the last two seconds may be missing.
          maxLength: 128
          type: string
        oldest_first:
          description: If true, the list begins with the earliest payment.
          type: boolean
        page_size:
          description: Maximum number of results, up to 1000. Defaults to 100. A page may have fewer.
          type: integer
        page_token:
          maxLength: 2048
          type: string
        period_end:
          maxLength: 40
          type: string
        period_start:
          description: The first and the last month (2026-04), day (2026-04-15) or RFC 3339 time at which the orders were first paid.
          maxLength: 40
          type: string
        time_zone:
          description: The IANA time zone of months and days. Defaults to UTC.
          maxLength: 64
          type: string
        with_campaign:
          description: If true, lists only the orders that have spent funds or a use of a campaign, even if they have returned since.
          type: boolean
      type: object
    ListOrdersResponse:
      properties:
        next_page_token:
          description: Empty on the last page.
          type: string
        orders:
          items:
            $ref: '#/components/schemas/PaidOrder'
          type: array
      type: object
    ListOrdersToCollectRequest:
      properties:
        page_size:
          description: Maximum number of results, up to 1000. Defaults to 100.
          type: integer
        page_token:
          maxLength: 2048
          type: string
      type: object
    ListOrdersToCollectResponse:
      properties:
        next_page_token:
          description: Empty on the last page.
          type: string
        orders:
          items:
            $ref: '#/components/schemas/OrderToCollect'
          type: array
      type: object
    ListOwingOrdersRequest:
      properties:
        page_size:
          description: Maximum number of results, up to 1000. Defaults to 100.
          type: integer
        page_token:
          maxLength: 2048
          type: string
      type: object
    ListOwingOrdersResponse:
      properties:
        next_page_token:
          description: Empty on the last page.
          type: string
        orders:
          items:
            $ref: '#/components/schemas/OwingOrder'
          type: array
      type: object
    ListParkedRequest:
      properties:
        page_size:
          type: integer
        page_token:
          maxLength: 4096
          type: string
        sink:
          maxLength: 128
          type: string
      required:
        - sink
      type: object
    ListParkedResponse:
      properties:
        keys:
          items:
            $ref: '#/components/schemas/ParkedKey'
          type: array
        next_page_token:
          type: string
      type: object
    ListPaymentsRequest:
      properties:
        order_id:
          description: Returns only this order's payments.
          maxLength: 128
          type: string
        page_size:
          description: Maximum number of results, up to 1000. Defaults to 100.
          type: integer
        page_token:
          maxLength: 2048
          type: string
        state:
          description: Returns only payments in this state.
          enum:
            - PAYMENT_STATE_UNSPECIFIED
            - PAYMENT_STATE_CREATED
            - PAYMENT_STATE_PROCESSING
            - PAYMENT_STATE_UNKNOWN
            - PAYMENT_STATE_SUCCEEDED
            - PAYMENT_STATE_FAILED
            - PAYMENT_STATE_CLOSED
            - PAYMENT_STATE_REFUNDING
            - PAYMENT_STATE_REFUND_UNKNOWN
            - PAYMENT_STATE_REFUNDED
            - PAYMENT_STATE_REVOKED
          type: string
      type: object
    ListPaymentsResponse:
      properties:
        next_page_token:
          description: Empty on the last page.
          type: string
        payments:
          items:
            $ref: '#/components/schemas/Payment'
          type: array
      type: object
    ListQueuesRequest:
      properties:
        page_size:
          type: integer
        page_token:
          maxLength: 2048
          type: string
      type: object
    ListQueuesResponse:
      properties:
        next_page_token:
          type: string
        queues:
          items:
            $ref: '#/components/schemas/QueueStats'
          type: array
      type: object
    ListRefusalsRequest:
      description: ListRefusalsRequest requires customer, budget or both.
      properties:
        budget:
          description: Returns the counts of this budget or wallet.
          maxLength: 257
          type: string
        customer:
          description: Returns the refusals of the orders whose "customer" attribute has this value.
          maxLength: 128
          type: string
      type: object
    ListRefusalsResponse:
      properties:
        counts:
          description: One element for each reason and cause of the budget's refusals, without order_id, benefit_key and text.
          items:
            $ref: '#/components/schemas/Refusal'
          type: array
        refusals:
          description: The customer's latest 50 refusals in all budgets, newest first.
          items:
            $ref: '#/components/schemas/Refusal'
          type: array
      type: object
    ListRegionsRequest:
      type: object
    ListRegionsResponse:
      properties:
        regions:
          items:
            $ref: '#/components/schemas/Region'
          type: array
      type: object
    ListReservationsRequest:
      properties:
        attributes:
          additionalProperties:
            type: string
          description: 'Returns only reservations with these attributes, such as customer: c-17.'
          type: object
        budget:
          description: The budget or wallet. Optional if attributes or code_id is set.
          maxLength: 257
          type: string
        code_id:
          description: Returns only reservations that have redeemed the code with this ID.
          maxLength: 128
          type: string
        newer_than:
          description: Returns only reservations no older than this.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        newest_first:
          description: If true, results are sorted newest first instead of oldest first.
          type: boolean
        older_than:
          description: Returns only reservations older than this.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        page_size:
          description: Maximum number of results, up to 1000. Defaults to 100.
          type: integer
        page_token:
          maxLength: 2048
          type: string
        state:
          description: Returns only reservations in this state, which must be RESERVED, COMMITTED, PARTLY_REVERSED, REVERSED, RELEASED or EXPIRED. Defaults to all of these.
          enum:
            - RESERVATION_STATE_UNSPECIFIED
            - RESERVATION_STATE_RESERVED
            - RESERVATION_STATE_COMMITTED
            - RESERVATION_STATE_PARTLY_REVERSED
            - RESERVATION_STATE_REVERSED
            - RESERVATION_STATE_RELEASED
            - RESERVATION_STATE_EXPIRED
          type: string
      type: object
    ListReservationsResponse:
      properties:
        archive_omitted:
          description: True if older orders have been archived and are not listed.
          type: boolean
        incomplete:
          description: True while the index is being built after an upgrade. Older orders are missing until it is complete.
          type: boolean
        jobs:
          description: The results for a wallet.
          items:
            $ref: '#/components/schemas/Job'
          type: array
        next_page_token:
          description: Empty on the last page.
          type: string
        reservations:
          description: The results for a budget, in their current state and without receipts. A page may be shorter than page_size even if more pages follow.
          items:
            $ref: '#/components/schemas/Reservation'
          type: array
      type: object
    ListSagasRequest:
      properties:
        page_size:
          description: Maximum number of results, up to 1000. Defaults to 100.
          type: integer
        page_token:
          maxLength: 2048
          type: string
        state:
          description: Returns only sagas in this state, oldest first. If unset, all sagas are returned, ordered by id.
          enum:
            - SAGA_STATE_UNSPECIFIED
            - SAGA_STATE_RUNNING
            - SAGA_STATE_COMPENSATING
            - SAGA_STATE_STUCK
            - SAGA_STATE_STOPPED
            - SAGA_STATE_COMPLETED
            - SAGA_STATE_COMPENSATED
          type: string
      type: object
    ListSagasResponse:
      properties:
        next_page_token:
          description: Empty on the last page.
          type: string
        sagas:
          items:
            $ref: '#/components/schemas/Saga'
          type: array
      type: object
    ListSinksRequest:
      type: object
    ListSinksResponse:
      properties:
        sinks:
          description: All sinks of the tenant, at most 16.
          items:
            $ref: '#/components/schemas/Sink'
          type: array
      type: object
    ListSkippedRequest:
      properties:
        page_size:
          type: integer
        page_token:
          maxLength: 4096
          type: string
        sink:
          maxLength: 128
          type: string
      required:
        - sink
      type: object
    ListSkippedResponse:
      properties:
        events:
          items:
            $ref: '#/components/schemas/SkippedEvent'
          type: array
        next_page_token:
          type: string
      type: object
    ListStatementsRequest:
      properties:
        channel:
          maxLength: 128
          type: string
        page_size:
          description: Maximum number of results, up to 1000. Defaults to 100.
          type: integer
        page_token:
          maxLength: 2048
          type: string
      required:
        - channel
      type: object
    ListStatementsResponse:
      properties:
        next_page_token:
          description: Empty on the last page.
          type: string
        statements:
          items:
            $ref: '#/components/schemas/Statement'
          type: array
      type: object
    ListWalletsRequest:
      properties:
        customer:
          description: If set, lists the wallets with random names that were created for this customer, on one page.
          maxLength: 256
          type: string
        page_size:
          description: Maximum number of results, up to 1000. Defaults to 100. A page may be shorter even if more pages follow.
          type: integer
        page_token:
          maxLength: 2048
          type: string
      type: object
    ListWalletsResponse:
      properties:
        next_page_token:
          type: string
        wallets:
          items:
            $ref: '#/components/schemas/Wallet'
          type: array
      type: object
    LocateRequest:
      properties:
        codes:
          items:
            type: string
          type: array
        fundings:
          items:
            $ref: '#/components/schemas/FundingQuestion'
          type: array
        orders:
          items:
            $ref: '#/components/schemas/OrderQuestion'
          type: array
        wallets:
          items:
            type: string
          type: array
      type: object
    LocateResponse:
      description: LocateResponse has one entry for each of the request.
      properties:
        codes:
          items:
            enum:
              - CODE_ANSWER_UNSPECIFIED
              - CODE_ANSWER_UNKNOWN
              - CODE_ANSWER_USABLE
              - CODE_ANSWER_ENDED
            type: string
          type: array
        fundings:
          items:
            type: boolean
          type: array
        orders:
          items:
            $ref: '#/components/schemas/OrderAnswer'
          type: array
        wallets:
          items:
            type: boolean
          type: array
      type: object
    MergeWalletsRequest:
      properties:
        idempotency_key:
          description: 'Makes retries safe: requests with the same key take effect only once.'
          maxLength: 128
          type: string
        into:
          description: An open wallet of the same currency. Its policy and limits apply from now on.
          maxLength: 257
          type: string
        wallet:
          description: The wallet to close. It must be open, and have no debt, running plan or scheduled grant.
          maxLength: 257
          type: string
      required:
        - wallet
        - idempotency_key
        - into
      type: object
    MergeWalletsResponse:
      properties:
        moved_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        replayed:
          type: boolean
        wallet:
          allOf:
            - $ref: '#/components/schemas/Wallet'
          description: The current state of the wallet that received the credits.
      type: object
    Milestone:
      description: Milestone describes a paid, released or refunded order, a decided payment, or the alert of a limit.
      properties:
        amount_minor:
          description: For a payment, its amount in the event's currency.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        benefits:
          description: For an order, what each benefit of the revision costs, or its share of the refund.
          items:
            $ref: '#/components/schemas/MilestoneBenefit'
          type: array
        correlation_id:
          type: string
        limit_alert:
          allOf:
            - $ref: '#/components/schemas/LimitAlert'
          description: Set for coffer.limit.threshold_reached.v1. order_id is then the order or job that raised the usage.
        order_id:
          type: string
        payment_id:
          type: string
        refund_id:
          type: string
        revision:
          example: "42"
          pattern: ^[0-9]+$
          type: string
        time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        total_minor:
          description: The total of the revision that was paid, if it states one. amount_minor is then that of its payment.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        verdict:
          description: For coffer.order.paid.v1, the order's verdict at that moment. Ship only if it is SHIP.
          enum:
            - ORDER_VERDICT_UNSPECIFIED
            - ORDER_VERDICT_UNPAID
            - ORDER_VERDICT_SHIP
            - ORDER_VERDICT_UNDERPAID
            - ORDER_VERDICT_OVERPAID
            - ORDER_VERDICT_REFUNDED
            - ORDER_VERDICT_REVIEW
          type: string
      type: object
    MilestoneBenefit:
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        benefit_key:
          type: string
        budget:
          description: The budget or wallet that pays.
          type: string
        currency:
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
    MoneyInTransit:
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        from_region:
          type: string
        to_region:
          type: string
      type: object
    NatsSink:
      description: NatsSink publishes events to NATS JetStream. The subjects must belong to a stream.
      properties:
        nkey_seed:
          maxLength: 4096
          type: string
        password:
          maxLength: 4096
          type: string
        servers:
          description: Server URLs, as nats://host:port or tls://host:port.
          items:
            type: string
          type: array
        subject:
          description: The subject template, in which {tenant} and {type} are substituted. Defaults to "coffer.{tenant}.{type}".
          maxLength: 255
          type: string
        timeout:
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        tls:
          $ref: '#/components/schemas/SinkTls'
        token:
          maxLength: 4096
          type: string
        user:
          description: 'Optional credentials: user and password, token, or a user''s nkey_seed.'
          maxLength: 255
          type: string
      type: object
    NearMiss:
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
          allOf:
            - $ref: '#/components/schemas/DiscountTier'
          description: The step that the cart would reach. A discount's own terms are its first tier.
      type: object
    NewFact:
      properties:
        amount_minor:
          description: The amount of a payment that has succeeded, or what a refund or a reversal gives back of payment_id. A success with an amount requires reference_id.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        attempt:
          description: For a job, the attempt number, which defaults to 1.
          type: integer
        correlation_id:
          description: An id for tracing. It does not affect the result.
          type: string
        currency:
          description: The currency of amount_minor, or of the charge.
          type: string
        event_id:
          type: string
        kind:
          enum:
            - FACT_KIND_UNSPECIFIED
            - FACT_KIND_PAYMENT_SUCCEEDED
            - FACT_KIND_PAYMENT_FAILED
            - FACT_KIND_ORDER_CANCELLED
            - FACT_KIND_REFUND_SUCCEEDED
            - FACT_KIND_REFUND_CANCELLED
            - FACT_KIND_JOB_SUCCEEDED
            - FACT_KIND_JOB_FAILED
            - FACT_KIND_ORDER_COMPLETED
            - FACT_KIND_PAYMENT_DECLINED
            - FACT_KIND_PAYMENT_REVERSED
            - FACT_KIND_ORDER_UNBALANCED
            - FACT_KIND_ORDER_OWES
            - FACT_KIND_ORDER_TO_COLLECT
          type: string
        lines:
          description: Must be empty, except in the duplicate of a stored fact that has lines.
          items:
            $ref: '#/components/schemas/FactLine'
          type: array
        order_id:
          description: The order id or job id.
          type: string
        payment_id:
          description: The payment that a refund or a reversal gives back.
          type: string
        reference_id:
          description: The payment id or refund id.
          type: string
        revision:
          description: For the success, failure or decline of a payment, the revision of the order that it is for. A success requires it. Otherwise 0 means the one that was current when the server first heard of the payment. The fact waits for a revision that has not arrived yet.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        source:
          description: The reporting system. Together, source and event_id identify the fact.
          type: string
        wallets:
          description: For a reversal, whether gift cards and store credit return.
          enum:
            - REVERSAL_WALLETS_UNSPECIFIED
            - REVERSAL_WALLETS_RETURN
            - REVERSAL_WALLETS_KEEP
          type: string
      type: object
    NewJob:
      properties:
        charge_attempt:
          description: The attempt number of that charge. Defaults to 1.
          type: integer
        charge_job_id:
          description: The job_id of the CreditService Charge or Hold that pays for this task. When the task completes, the charge is reclaimed and becomes final. When the task becomes a dead letter, the charge is refunded or the hold is released.
          type: string
        correlation_id:
          description: An id for tracing. It does not affect the result.
          type: string
        delay:
          description: How long after being enqueued the task becomes due.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        job_id:
          type: string
        payload:
          description: The task's data, up to 64 KiB.
          format: byte
          type: string
        policy:
          $ref: '#/components/schemas/JobPolicy'
      type: object
    Order:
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
          allOf:
            - $ref: '#/components/schemas/OrderRefund'
          description: The refund, in the response to RefundOrder or ReversePayment.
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
          description: Whether to ship. An unpaid edit does not change it.
          enum:
            - ORDER_VERDICT_UNSPECIFIED
            - ORDER_VERDICT_UNPAID
            - ORDER_VERDICT_SHIP
            - ORDER_VERDICT_UNDERPAID
            - ORDER_VERDICT_OVERPAID
            - ORDER_VERDICT_REFUNDED
            - ORDER_VERDICT_REVIEW
          type: string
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
    OrderAnswer:
      description: OrderAnswer is what a region has of an order. A misdirected call can leave a revision or an ended hold behind, so the fields are in the order in which they decide whose order it is.
      properties:
        has_benefits:
          description: True if the order has accepted a benefit, and has not released it as a single benefit.
          type: boolean
        has_facts:
          description: For each fact of the question, whether the region has heard of the same event.
          items:
            type: boolean
          type: array
        has_released_holds:
          type: boolean
        revision:
          description: The last revision that the order has accepted, or 0.
          example: "42"
          pattern: ^[0-9]+$
          type: string
      type: object
    OrderBenefit:
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        benefit_key:
          maxLength: 128
          type: string
      type: object
    OrderHistoryEvent:
      description: OrderHistoryEvent is something that was done to an order as a whole.
      properties:
        actor:
          description: Who did it and why, if that is known.
          type: string
        reason:
          type: string
        refund_id:
          description: The refund, payout or reversal, and whether this is its undo. Empty for other events.
          type: string
        text:
          description: What was done, as a sentence.
          type: string
        time:
          description: Unset if an older release has recorded the refund without it.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        undo:
          type: boolean
      type: object
    OrderLine:
      description: OrderLine is an order as recorded in an order file.
      properties:
        benefits:
          description: The order's benefits. An element without a benefit_key is the total of all benefits.
          items:
            $ref: '#/components/schemas/OrderBenefit'
          type: array
        currency:
          maxLength: 12
          type: string
        fully_refunded:
          description: True if the order's state says that all of it was refunded.
          type: boolean
        includes_wallets:
          description: True if paid_minor and refunded_minor include what gift cards and store credit have paid.
          type: boolean
        order_id:
          maxLength: 128
          type: string
        paid_minor:
          description: The amounts that the customer paid and was refunded. Unset if the file does not include them.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        payout_pending:
          description: True if all goods are back, but not all money is paid out. With fully_refunded, nothing is paid out yet. Without it, only refunded_minor is.
          type: boolean
        refunded_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        state:
          enum:
            - ORDER_STATE_UNSPECIFIED
            - ORDER_STATE_PAID
            - ORDER_STATE_CANCELLED
          type: string
      required:
        - order_id
      type: object
    OrderPayment:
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
    OrderQuestion:
      description: OrderQuestion asks about an order or a charge.
      properties:
        facts:
          description: The facts about it that the asking region could not apply.
          items:
            $ref: '#/components/schemas/NewFact'
          type: array
        order_id:
          maxLength: 128
          type: string
      required:
        - order_id
      type: object
    OrderRefund:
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
          allOf:
            - $ref: '#/components/schemas/OrderReturn'
          description: Set for a return or goodwill.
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
          enum:
            - ORDER_REFUND_STATE_UNSPECIFIED
            - ORDER_REFUND_STATE_APPLIED
            - ORDER_REFUND_STATE_WAITING
            - ORDER_REFUND_STATE_UNDONE
          type: string
        unmatched_line_ids:
          description: The requested lines that no quote lists. They returned nothing.
          items:
            type: string
          type: array
      type: object
    OrderReturn:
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
    OrderToCollect:
      description: OrderToCollect is an order whose money you have yet to collect.
      properties:
        collect_by_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        currency:
          type: string
        customer:
          description: The order's attributes of these names, if it has them.
          type: string
        email:
          type: string
        order_id:
          type: string
        overdue:
          description: True once that date has passed, and the order has a case.
          type: boolean
        start_time:
          description: Since when the order has had money to collect without a break.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        to_collect_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    Outcome:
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
      description: OverCommit limits how far a commit may exceed the reserved amount. The larger of the two allowances applies. If both are zero, any excess is rejected.
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        percent:
          type: integer
      type: object
    OwingOrder:
      description: OwingOrder is an order that owes its customer money.
      properties:
        currency:
          type: string
        customer:
          description: The order's attributes of these names, if it has them.
          type: string
        email:
          type: string
        order_id:
          type: string
        overdue:
          description: True once the debt has outlasted facts.payout_deadline, and so has a case.
          type: boolean
        owed_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        start_time:
          description: Since when the order has owed money without a break.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
      type: object
    PaidOrder:
      description: PaidOrder is the current state of an order that has been paid. Reservations that were committed together may be listed too, without a verdict.
      properties:
        currency:
          type: string
        customer:
          description: Empty for a guest, and after an erasure.
          type: string
        discounts_minor:
          description: What campaigns have paid, and what gift cards and store credit have, less what has returned to them.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        email:
          description: The order's attribute email, if it has one.
          type: string
        goods_minor:
          description: What the goods that the customer has kept cost after discounts, without stated tax, shipping and bought gift cards. Unset if the order has no priced lines.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        order_id:
          type: string
        owed_minor:
          description: What the customer is still owed for returns and goodwill.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        pay_time:
          description: The time of its first payment.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        sales_minor:
          description: The price before discounts, and what is left of it after returns.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        to_collect_minor:
          description: What you have yet to collect.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        total_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        verdict:
          enum:
            - ORDER_VERDICT_UNSPECIFIED
            - ORDER_VERDICT_UNPAID
            - ORDER_VERDICT_SHIP
            - ORDER_VERDICT_UNDERPAID
            - ORDER_VERDICT_OVERPAID
            - ORDER_VERDICT_REFUNDED
            - ORDER_VERDICT_REVIEW
          type: string
        wallets_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        written_off_minor:
          description: What a person has given up collecting.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    ParkedKey:
      description: ParkedKey is a key whose events are set aside after a delivery failure, so that other keys are not blocked.
      properties:
        events:
          example: "42"
          pattern: ^[0-9]+$
          type: string
        key:
          type: string
        partition:
          type: integer
        reason:
          description: Why delivery of the first event failed. The tries field counts the attempts.
          type: string
        retrying:
          description: True if delivery is retried automatically. Otherwise an operator must retry or skip the event.
          type: boolean
        since_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        tries:
          type: integer
      type: object
    PauseSinkRequest:
      properties:
        name:
          maxLength: 128
          type: string
        reason:
          maxLength: 512
          type: string
      required:
        - name
      type: object
    PauseSinkResponse:
      properties:
        sink:
          $ref: '#/components/schemas/Sink'
      type: object
    Payment:
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        attempt:
          type: integer
        channel:
          type: string
        channel_reference:
          description: The channel's reference for the payment.
          type: string
        correlation_id:
          type: string
        currency:
          type: string
        due_time:
          description: When the channel is next queried, while the payment or a refund is pending.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        order_id:
          type: string
        part:
          type: string
        parts:
          type: integer
        payment_id:
          type: string
        refunds:
          items:
            $ref: '#/components/schemas/PaymentRefund'
          type: array
        reports:
          description: The reports received, oldest first.
          items:
            $ref: '#/components/schemas/PaymentReport'
          type: array
        rest_minor:
          description: The amount that is neither refunded nor being refunded.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        revision:
          description: The revision of the order that the payment was last registered for, or 0.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        settle_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        start_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        state:
          enum:
            - PAYMENT_STATE_UNSPECIFIED
            - PAYMENT_STATE_CREATED
            - PAYMENT_STATE_PROCESSING
            - PAYMENT_STATE_UNKNOWN
            - PAYMENT_STATE_SUCCEEDED
            - PAYMENT_STATE_FAILED
            - PAYMENT_STATE_CLOSED
            - PAYMENT_STATE_REFUNDING
            - PAYMENT_STATE_REFUND_UNKNOWN
            - PAYMENT_STATE_REFUNDED
            - PAYMENT_STATE_REVOKED
          type: string
        supersedes:
          type: string
      type: object
    PaymentAdvice:
      description: PaymentAdvice estimates how likely an unknown payment is to have succeeded, based on similar payments. It is informational and affects no decisions.
      properties:
        count:
          description: The sample size. Estimates from fewer than 20 payments are unreliable.
          type: integer
        high:
          type: number
        like:
          description: The properties that the sampled payments share with this payment.
          type: string
        low:
          description: low and high bound the 95% confidence interval of the rate.
          type: number
        rate:
          type: number
      type: object
    PaymentRefund:
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        channel_reference:
          type: string
        chargeback:
          description: True if the channel initiated the refund as a chargeback.
          type: boolean
        lines:
          items:
            $ref: '#/components/schemas/FactLine'
          type: array
        refund_id:
          type: string
        settle_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        start_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        state:
          enum:
            - PAYMENT_STATE_UNSPECIFIED
            - PAYMENT_STATE_CREATED
            - PAYMENT_STATE_PROCESSING
            - PAYMENT_STATE_UNKNOWN
            - PAYMENT_STATE_SUCCEEDED
            - PAYMENT_STATE_FAILED
            - PAYMENT_STATE_CLOSED
            - PAYMENT_STATE_REFUNDING
            - PAYMENT_STATE_REFUND_UNKNOWN
            - PAYMENT_STATE_REFUNDED
            - PAYMENT_STATE_REVOKED
          type: string
      type: object
    PaymentReport:
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        channel_reference:
          type: string
        code:
          type: string
        count:
          type: integer
        last_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        message:
          type: string
        refund_id:
          description: The refund that the report is about. Empty for the payment itself.
          type: string
        result:
          enum:
            - PAYMENT_RESULT_UNSPECIFIED
            - PAYMENT_RESULT_ACCEPTED
            - PAYMENT_RESULT_SUCCEEDED
            - PAYMENT_RESULT_FAILED
            - PAYMENT_RESULT_UNKNOWN
            - PAYMENT_RESULT_NOT_FOUND
            - PAYMENT_RESULT_NOTHING
            - PAYMENT_RESULT_CLOSED
            - PAYMENT_RESULT_DECLINED
          type: string
        source:
          enum:
            - PAYMENT_SOURCE_UNSPECIFIED
            - PAYMENT_SOURCE_CALLER
            - PAYMENT_SOURCE_QUERY
            - PAYMENT_SOURCE_STATEMENT
            - PAYMENT_SOURCE_SILENCE
            - PAYMENT_SOURCE_PERSON
          type: string
        standing:
          enum:
            - PAYMENT_STANDING_UNSPECIFIED
            - PAYMENT_STANDING_APPLIED
            - PAYMENT_STANDING_AGREES
            - PAYMENT_STANDING_IDLE
            - PAYMENT_STANDING_LATE
            - PAYMENT_STANDING_CONTRARY
            - PAYMENT_STANDING_DEFERRED
          type: string
        time:
          description: When the report was first received. It was received count times, most recently at last_time.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
      type: object
    PingSinkRequest:
      properties:
        name:
          maxLength: 128
          type: string
      required:
        - name
      type: object
    PingSinkResponse:
      properties:
        ok:
          type: boolean
        problem:
          description: The error, if ok is false.
          type: string
      type: object
    PlanArchiveRequest:
      type: object
    PlanArchiveResponse:
      properties:
        enabled:
          description: False if archive.files is not set, in which case nothing is archived.
          type: boolean
        oldest_repeat:
          description: The age of the oldest command that was retried since this node started. A retry is rejected once its order has been archived.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        plans:
          description: The next archive file of each budget that has entries to archive.
          items:
            $ref: '#/components/schemas/ArchivePlan'
          type: array
      type: object
    PreviewRequest:
      properties:
        approval_id:
          description: Previews the command of this approval request.
          maxLength: 64
          type: string
        close:
          $ref: '#/components/schemas/CloseBudgetRequest'
        command:
          allOf:
            - $ref: '#/components/schemas/Command'
          description: A command on an order or job.
        defund:
          $ref: '#/components/schemas/DefundBudgetRequest'
        end_plan:
          $ref: '#/components/schemas/EndPlanRequest'
        extend_gift_card:
          $ref: '#/components/schemas/ExtendGiftCardRequest'
        first_funds:
          description: If true, fund or grant brings the first funds of a campaign or wallet that does not exist yet. Only its amount and currency count, and the response has only approvals_required.
          type: boolean
        freeze:
          $ref: '#/components/schemas/FreezeBudgetRequest'
        fund:
          allOf:
            - $ref: '#/components/schemas/FundBudgetRequest'
          description: The fields from fund to update are commands on a budget.
        grant:
          allOf:
            - $ref: '#/components/schemas/GrantRequest'
          description: The fields from grant to undo_void are commands on a wallet.
        merge_wallets:
          $ref: '#/components/schemas/MergeWalletsRequest'
        reshard:
          $ref: '#/components/schemas/ReshardBudgetRequest'
        set_plan:
          $ref: '#/components/schemas/SetPlanRequest'
        transfer_credits:
          $ref: '#/components/schemas/TransferCreditsRequest'
        undo_void:
          $ref: '#/components/schemas/UndoVoidRequest'
        unfreeze:
          $ref: '#/components/schemas/UnfreezeBudgetRequest'
        update:
          $ref: '#/components/schemas/UpdateBudgetRequest'
        update_grant:
          $ref: '#/components/schemas/UpdateGrantRequest'
        update_wallet:
          $ref: '#/components/schemas/UpdateWalletRequest'
        void_grant:
          $ref: '#/components/schemas/VoidGrantRequest'
      type: object
    PreviewResponse:
      properties:
        after:
          $ref: '#/components/schemas/Budget'
        approvals_required:
          description: How many approvals the command would wait for if the caller sent it.
          type: integer
        before:
          allOf:
            - $ref: '#/components/schemas/Budget'
          description: The affected budget or wallet before and after the command. Unset if there is none.
        events:
          description: The events that the command would produce, excluding internal events. They have no ids.
          items:
            $ref: '#/components/schemas/Event'
          type: array
        limits:
          description: The limits whose usage the command would change.
          items:
            $ref: '#/components/schemas/LimitChange'
          type: array
        result:
          allOf:
            - $ref: '#/components/schemas/CommandResult'
          description: The result that the command would have. Unset for a budget command that would succeed.
        wallets:
          description: Every wallet that the command would change, sorted by name.
          items:
            $ref: '#/components/schemas/WalletChange'
          type: array
      type: object
    PricedLine:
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
    QueueJob:
      properties:
        attempt:
          description: The number of failed attempts since the task was enqueued or replayed.
          type: integer
        charge_attempt:
          type: integer
        charge_job_id:
          description: The job_id of the CreditService Charge or Hold that pays for this task.
          type: string
        correlation_id:
          type: string
        create_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        deaths:
          type: integer
        delay:
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        discard_reason:
          description: Why the task was discarded.
          type: string
        due_time:
          description: When the task is due (READY), when its lease expires (LEASED), or when it is deleted (DONE, DISCARDED).
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        end_time:
          description: When the task became DONE, DEAD or DISCARDED.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        job_id:
          type: string
        last_error:
          type: string
        lease_token:
          description: The token that proves ownership of the lease. Returned only by Lease and Work.
          type: string
        leases:
          description: leases, deaths and replays count how often the task has been leased, dead-lettered and replayed over its lifetime.
          type: integer
        payload:
          format: byte
          type: string
        policy:
          $ref: '#/components/schemas/JobPolicy'
        queue:
          type: string
        replays:
          type: integer
        state:
          enum:
            - QUEUE_JOB_STATE_UNSPECIFIED
            - QUEUE_JOB_STATE_READY
            - QUEUE_JOB_STATE_LEASED
            - QUEUE_JOB_STATE_DONE
            - QUEUE_JOB_STATE_DEAD
            - QUEUE_JOB_STATE_DISCARDED
          type: string
        worker:
          type: string
      type: object
    QueueStats:
      description: QueueStats contains the number of tasks in a queue, by state.
      properties:
        dead:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        discarded:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        done:
          description: The number of completed tasks that are still retained.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        leased:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        oldest_due_time:
          description: The earliest due time of any ready task.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        queue:
          type: string
        ready:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    Quote:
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
          enum:
            - ROUNDING_UNSPECIFIED
            - ROUNDING_HALF_UP
            - ROUNDING_HALF_EVEN
            - ROUNDING_DOWN
            - ROUNDING_UP
          type: string
      type: object
    QuoteFunder:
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
    Receipt:
      description: Receipt is the stored outcome of one command.
      properties:
        grants:
          description: For a job, the amounts that individual grants paid or were refunded. Any remainder applies to the wallet's general balance.
          items:
            $ref: '#/components/schemas/GrantShare'
          type: array
        id:
          description: The command's payment, refund or operation id.
          type: string
        operation:
          enum:
            - OPERATION_UNSPECIFIED
            - OPERATION_RESERVE
            - OPERATION_COMMIT
            - OPERATION_EXTEND
            - OPERATION_RELEASE
            - OPERATION_RECLAIM
            - OPERATION_REVERSE
            - OPERATION_REINSTATE
            - OPERATION_EXPIRE
            - OPERATION_RESOLVE
            - OPERATION_CHARGE
            - OPERATION_REFUND
            - OPERATION_RECLAIM_CHARGE
            - OPERATION_HOLD
            - OPERATION_SETTLE
            - OPERATION_HOLD_ORDER
            - OPERATION_COMMIT_ORDER
            - OPERATION_RELEASE_ORDER
            - OPERATION_ADJUST
            - OPERATION_REFUND_ORDER
            - OPERATION_UNDO_REFUND
          type: string
        outcome:
          $ref: '#/components/schemas/Outcome'
        rejection:
          description: The reason code if the command was rejected. Empty if it was accepted.
          type: string
        request_hash:
          description: The SHA-256 hash of the canonical request.
          format: byte
          type: string
        usage:
          allOf:
            - $ref: '#/components/schemas/ModelUsage'
          description: What a charge or a settlement has stated, if anything.
        void:
          description: True if Resolve voided the command.
          type: boolean
      type: object
    ReceiveShareRequest:
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        budget:
          maxLength: 257
          type: string
        currency:
          maxLength: 12
          type: string
        from_region:
          maxLength: 32
          type: string
        idempotency_key:
          maxLength: 128
          type: string
        to_region:
          maxLength: 32
          type: string
      required:
        - budget
        - from_region
        - to_region
        - amount_minor
        - currency
        - idempotency_key
      type: object
    ReceiveShareResponse:
      properties:
        replayed:
          type: boolean
      type: object
    ReclaimRequest:
      properties:
        amount_minor:
          description: The amount to spend, up to the released or expired amount that has not been reclaimed yet. Without it, all of that is reclaimed. 0 is refused, unless the benefit has no cost.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        attempt:
          description: The attempt number for this benefit. Defaults to 1.
          type: integer
        benefit_key:
          maxLength: 128
          type: string
        budget:
          description: Optional. Saves the server a lookup. Must match the reservation's budget.
          maxLength: 257
          type: string
        correlation_id:
          description: An id for tracing. It does not affect the result.
          maxLength: 128
          type: string
        operation_id:
          description: Distinguishes multiple reclaims. For an order that is paid in parts, use the payment id. Reclaims without an id share one idempotency key.
          maxLength: 128
          type: string
        order_id:
          maxLength: 128
          type: string
      required:
        - order_id
        - benefit_key
      type: object
    ReclaimResponse:
      properties:
        outcome:
          $ref: '#/components/schemas/Outcome'
      type: object
    ReconcileRequest:
      properties:
        cutoff_time:
          description: The time of the comparison, such as when the order file was exported. An order that has changed since counts as moving. Defaults to now. Pass the cutoff_time of the first response in the requests for later pages.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        grace:
          description: How long an order must have been unchanged before the cutoff for a discrepancy to count. Defaults to 15 minutes.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        may_include_wallets:
          description: True if you do not know whether the file's amounts include gift cards and store credit. A line that agrees with its order only if they do is then counted in only_with_wallets, and neither opens nor closes a case.
          type: boolean
        orders:
          description: Orders from an order file. If set, only these orders are compared. If empty, all orders of the tenant are compared, page by page.
          items:
            $ref: '#/components/schemas/OrderLine'
          type: array
        page_token:
          maxLength: 2048
          type: string
      type: object
    ReconcileResponse:
      properties:
        cutoff_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        differences:
          items:
            $ref: '#/components/schemas/Difference'
          type: array
        moving:
          type: integer
        next_page_token:
          type: string
        only_with_wallets:
          description: With may_include_wallets, the numbers of lines that agree only if they include wallets, and only if they do not. If a file has both kinds, the former may be overcharges, so compare the file again without may_include_wallets.
          type: integer
        only_without_wallets:
          type: integer
        orders:
          description: The number of orders compared. The moving field counts those that changed within the grace period; reconcile them again later.
          type: integer
        reservations:
          description: The IDs that were skipped, because they name reservations and no order. The orders field does not count them.
          items:
            type: string
          type: array
        unreadable:
          description: The orders that have unreadable rows.
          items:
            type: string
          type: array
      type: object
    RecoverShareRequest:
      properties:
        all:
          description: If true, also takes the funds of the region's open holds, and the rest of its parts of codes and global limits. Those parts stay behind if changing a limit would require the caller to get approval.
          type: boolean
        budget:
          maxLength: 257
          type: string
        from_region:
          description: The lost region.
          maxLength: 32
          type: string
      required:
        - budget
        - from_region
      type: object
    RecoverShareResponse:
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        budget:
          $ref: '#/components/schemas/Budget'
        held_minor:
          description: The funds that stay behind in the lost region's open holds.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        limits:
          description: What the lost region had left of each code and global limit.
          items:
            $ref: '#/components/schemas/RecoveredLimit'
          type: array
      type: object
    RecoveredLimit:
      properties:
        amount:
          description: In uses or minor units.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        limit:
          description: The name of a limit, or "code," and a code.
          type: string
        taken:
          description: False if the amount stays behind.
          type: boolean
      type: object
    RedeemCodeRequest:
      properties:
        amount_minor:
          description: What the code is worth, as your service computes it, for example from CheckCodeResponse.payload.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        attributes:
          additionalProperties:
            type: string
          description: 'The attributes by which uses, limits and failed guesses are counted, such as customer: c-17.'
          type: object
        code:
          description: The code as the customer typed it. It must not be a gift card.
          maxLength: 128
          type: string
        currency:
          description: Must match the currency of the wallet and of the code's budget.
          maxLength: 12
          type: string
        expire_time:
          description: The terms of the credits; see GrantRequest.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        expires_in:
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        idempotency_key:
          description: Identifies the redemption, and names its grant. A refusal of the code, or for lack of funds, is final for the key.
          maxLength: 128
          type: string
        kinds:
          items:
            type: string
          type: array
        notice:
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        wallet:
          maxLength: 257
          type: string
      required:
        - wallet
        - idempotency_key
        - code
        - amount_minor
        - currency
      type: object
    RedeemCodeResponse:
      properties:
        budget:
          description: The budget that has paid, and the order under which it lists the redemption, with the benefit key "credits".
          type: string
        order_id:
          type: string
        replayed:
          type: boolean
        wallet:
          allOf:
            - $ref: '#/components/schemas/Wallet'
          description: The current state of the wallet.
      type: object
    RefundLine:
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
      properties:
        order:
          allOf:
            - $ref: '#/components/schemas/Order'
          description: The order, with this refund in its refund field. Its owed_minor is what you still owe the customer for all returns.
      type: object
    RefundPaymentRequest:
      properties:
        amount_minor:
          description: The amount to refund. It must be positive. Without it, the entire remaining amount is refunded.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        chargeback:
          description: True for a chargeback, where the channel has already taken the money back.
          type: boolean
        lines:
          description: Must be empty, except in the retry of a stored refund that has lines.
          items:
            $ref: '#/components/schemas/FactLine'
          type: array
        payment_id:
          maxLength: 128
          type: string
        refund_id:
          maxLength: 128
          type: string
      required:
        - payment_id
        - refund_id
      type: object
    RefundPaymentResponse:
      properties:
        deferred:
          description: True if the payment has not succeeded yet. The refund is stored and applied when it does. A case stays open until then.
          type: boolean
        payment:
          allOf:
            - $ref: '#/components/schemas/Payment'
          description: If the payment is not registered yet, only payment_id is set.
        replayed:
          type: boolean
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
      properties:
        outcome:
          allOf:
            - $ref: '#/components/schemas/Outcome'
          description: The charge after this call. Its order_id is the job_id, and its budget is the wallet.
      type: object
    RefundShare:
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
    Refusal:
      description: Refusal is a rejected reserve, hold, charge or cart benefit, or a group of them.
      properties:
        benefit_key:
          type: string
        budget:
          description: Empty if the order named no budget and its code was not found.
          type: string
        cause:
          description: The limit's name for LIMIT_REACHED. For CODE_REFUSED, the true reason, such as EXPIRED or BELOW_MINIMUM; do not show it to shoppers.
          type: string
        code_id:
          description: The code that was refused, if it exists.
          type: string
        count:
          example: "42"
          pattern: ^[0-9]+$
          type: string
        last_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        order_id:
          type: string
        reason:
          description: The reason code, such as LIMIT_REACHED.
          type: string
        text:
          description: An explanation for support staff.
          type: string
      type: object
    RefusedAmount:
      properties:
        amount:
          description: What the order needed, in uses or minor units.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        time:
          description: When the order was last refused.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        up_to:
          description: Set if the order would take less.
          type: boolean
      type: object
    RefusedBenefit:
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
      type: object
    Region:
      description: Region is a remote region, which runs its own cluster.
      properties:
        address:
          description: The base URL of the region's nodes. It is used for calls between regions and returned to clients whose orders belong to that region.
          maxLength: 256
          type: string
        drained:
          description: True if no more funds are sent to the region.
          type: boolean
        error:
          description: Why the region is currently unreachable. Empty if it is reachable.
          type: string
        region:
          maxLength: 32
          type: string
        seen_time:
          description: When one of the region's nodes last responded. Unset if none ever has.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
      required:
        - region
        - address
      type: object
    RegionConfirmations:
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
    ReinstateRequest:
      properties:
        attempt:
          description: The attempt number for this benefit. Defaults to 1.
          type: integer
        benefit_key:
          maxLength: 128
          type: string
        budget:
          description: Optional. Saves the server a lookup. Must match the reservation's budget.
          maxLength: 257
          type: string
        correlation_id:
          description: An id for tracing. It does not affect the result.
          maxLength: 128
          type: string
        order_id:
          maxLength: 128
          type: string
        refund_id:
          description: The id of the refund to undo.
          maxLength: 128
          type: string
      required:
        - order_id
        - benefit_key
        - refund_id
      type: object
    ReinstateResponse:
      properties:
        outcome:
          $ref: '#/components/schemas/Outcome'
      type: object
    RejectRequest:
      properties:
        approval_id:
          maxLength: 64
          type: string
        reason:
          maxLength: 200
          type: string
        version:
          example: "42"
          pattern: ^[0-9]+$
          type: string
      required:
        - approval_id
        - reason
      type: object
    RejectResponse:
      properties:
        approval:
          $ref: '#/components/schemas/Approval'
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
      properties:
        outcome:
          allOf:
            - $ref: '#/components/schemas/Outcome'
          description: The charge after this call. Its order_id is the job_id, and its budget is the wallet.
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
      properties:
        order:
          $ref: '#/components/schemas/Order'
      type: object
    ReleaseRequest:
      properties:
        attempt:
          description: The attempt number for this benefit. Defaults to 1.
          type: integer
        benefit_key:
          maxLength: 128
          type: string
        budget:
          description: Optional. Saves the server a lookup. Must match the reservation's budget.
          maxLength: 257
          type: string
        correlation_id:
          description: An id for tracing. It does not affect the result.
          maxLength: 128
          type: string
        operation_id:
          maxLength: 128
          type: string
        order_id:
          maxLength: 128
          type: string
      required:
        - order_id
        - benefit_key
      type: object
    ReleaseResponse:
      properties:
        outcome:
          $ref: '#/components/schemas/Outcome'
      type: object
    ReplaceGiftCardRequest:
      properties:
        code:
          description: The text of a printed card. By default a code is generated.
          maxLength: 256
          type: string
        expected_code_id:
          description: If set, the call is rejected with CODE_ILLEGAL_STATE unless this is the ID of the card's current code, so that it cannot revoke a code that somebody has just handed out. A repeat is not checked.
          maxLength: 128
          type: string
        idempotency_key:
          description: 'Makes retries safe: requests with the same key take effect only once.'
          maxLength: 128
          type: string
        reason:
          description: Recorded with the revoked codes.
          maxLength: 256
          type: string
        wallet:
          description: The card's wallet.
          maxLength: 257
          type: string
      required:
        - wallet
        - idempotency_key
      type: object
    ReplaceGiftCardResponse:
      properties:
        code:
          description: The card's code, which is a bearer secret, and its ID.
          type: string
        code_id:
          type: string
        replayed:
          type: boolean
        wallet:
          $ref: '#/components/schemas/Wallet'
      type: object
    ReplayDeadLetterRequest:
      properties:
        job_id:
          maxLength: 128
          type: string
        queue:
          maxLength: 128
          type: string
      required:
        - queue
        - job_id
      type: object
    ReplayDeadLetterResponse:
      properties:
        job:
          $ref: '#/components/schemas/QueueJob'
        replayed:
          type: boolean
      type: object
    ReplayRequest:
      properties:
        budget:
          maxLength: 257
          type: string
        cutoff_time:
          description: 'Includes entries up to and including this time. A result with a cutoff is final: repeating the request returns the same result. If the cutoff is in the current second, the call waits for up to two seconds. If unset, the call uses a snapshot of the current state.'
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
      required:
        - budget
      type: object
    ReplayResponse:
      properties:
        buckets:
          items:
            $ref: '#/components/schemas/BucketReplay'
          type: array
        budget:
          type: string
        currency:
          type: string
        cutoff_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        ok:
          type: boolean
        snapshot:
          description: True if the request had no cutoff. The result shows the ledger as it was when read, and more entries with the same timestamp may follow.
          type: boolean
        total:
          $ref: '#/components/schemas/Balances'
      type: object
    ReportPaymentRequest:
      properties:
        amount_minor:
          description: The amount paid, if reported. An amount that differs from the payment's is not applied and opens a case.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        channel_reference:
          maxLength: 128
          type: string
        code:
          description: The channel's reason code, such as TIMEOUT. It is an input to PaymentAdvice.
          maxLength: 128
          type: string
        message:
          description: The channel's message. Only the first 256 bytes are stored.
          maxLength: 4096
          type: string
        payment_id:
          maxLength: 128
          type: string
        refund_id:
          description: If set, the report is about this refund instead of the payment.
          maxLength: 128
          type: string
        result:
          enum:
            - PAYMENT_RESULT_UNSPECIFIED
            - PAYMENT_RESULT_ACCEPTED
            - PAYMENT_RESULT_SUCCEEDED
            - PAYMENT_RESULT_FAILED
            - PAYMENT_RESULT_UNKNOWN
            - PAYMENT_RESULT_NOT_FOUND
            - PAYMENT_RESULT_NOTHING
            - PAYMENT_RESULT_CLOSED
            - PAYMENT_RESULT_DECLINED
          type: string
      required:
        - payment_id
      type: object
    ReportPaymentResponse:
      properties:
        payment:
          allOf:
            - $ref: '#/components/schemas/Payment'
          description: If the payment is not registered yet, only payment_id is set.
        standing:
          enum:
            - PAYMENT_STANDING_UNSPECIFIED
            - PAYMENT_STANDING_APPLIED
            - PAYMENT_STANDING_AGREES
            - PAYMENT_STANDING_IDLE
            - PAYMENT_STANDING_LATE
            - PAYMENT_STANDING_CONTRARY
            - PAYMENT_STANDING_DEFERRED
          type: string
      type: object
    ReportRow:
      description: 'ReportRow is the roll-forward of one or more budgets over one month: opening + funded - spent + refunded - expired = closing.'
      properties:
        budget:
          description: The budget's full name. Empty in a row of totals.
          type: string
        closing_minor:
          description: The unspent balance at the cutoff, including reserved funds.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        count:
          description: The number of budgets or wallets in the row.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        currency:
          type: string
        cutoff_time:
          description: The last millisecond of the row. LedgerService.Replay with this cutoff returns the closing balance as the sum of available_minor and reserved_minor.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        debt_minor:
          description: The amount that overdrawn wallets owe. It equals outstanding_minor - closing_minor.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        decimals:
          description: The number of decimal places of the currency.
          type: integer
        expired_minor:
          description: Credits that expired unspent.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        from_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        funded_minor:
          description: Funds added, less funds withdrawn or transferred.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        funder:
          description: Empty for the tenant's own budgets, and in liabilities.
          type: string
        imported_minor:
          description: The part of opening_minor that was imported from another system during the month.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        in_transit_minor:
          description: In a row of all_regions, the part of closing_minor that was between two regions at the cutoff.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        kind:
          description: PROMOTION, WALLET or GIFT_CARD. A wallet is a gift card from its first code on, and earlier months keep their figures. Its balance then moves between the two kinds in funded_minor.
          type: string
        month:
          description: The month, such as 2026-04. The first and last month of a report may be partial.
          type: string
        opening_minor:
          description: The unspent balance at the start, including reserved funds and imported_minor.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        origin:
          description: BOUGHT, FREE or OVERDRAFT in a row of origins. Credits that repay a debt move its spending to their own origin.
          type: string
        outstanding_minor:
          description: What is unspent or held, without deducting debt. For wallets and gift cards, this is the liability to customers.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        refunded_minor:
          description: Refunds, less refunds that were undone.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        region:
          description: Set in a row of regions.
          type: string
        reserved_minor:
          description: The part of closing_minor that is reserved.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        spent_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    ReportScope:
      description: ReportScope selects a period and the budgets to include. By default it includes all budgets and wallets.
      properties:
        budget:
          description: If set, includes only this budget or wallet.
          maxLength: 257
          type: string
        funder:
          description: If set, includes only the budgets named FUNDER/KEY with this funder.
          maxLength: 128
          type: string
        kind:
          description: If set, includes only promotion budgets, or only wallets and gift cards.
          enum:
            - BUDGET_KIND_UNSPECIFIED
            - BUDGET_KIND_PROMOTION
            - BUDGET_KIND_WALLET
          type: string
        period_end:
          description: The last month, day or time of the period, inclusive. Defaults to now. A month or day that is not over ends now.
          maxLength: 40
          type: string
        period_start:
          description: The first month (2026-04), day (2026-04-15) or RFC 3339 time of the period. A report defaults to the month in which the period ends, and other exports to the beginning of the ledger.
          maxLength: 40
          type: string
        time_zone:
          description: The IANA time zone of months and days, and of the times in CSV files. Defaults to UTC.
          maxLength: 64
          type: string
      type: object
    Reservation:
      description: Reservation is the current state of one attempt to reserve a benefit.
      properties:
        allocation:
          allOf:
            - $ref: '#/components/schemas/Allocation'
          description: The paid and refunded amounts by line and funder. Set if the benefit has a quote.
        amount_minor:
          description: The amount requested by Reserve.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        attempt:
          type: integer
        attributes:
          additionalProperties:
            type: string
          type: object
        benefit_key:
          type: string
        bucket:
          type: integer
        budget:
          type: string
        code_id:
          description: The id of the coupon code that the attempt redeems.
          type: string
        committed_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        correlation_id:
          type: string
        create_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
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
        order_id:
          type: string
        overdue:
          description: True if the hold is past its expire_time and is about to be expired. A commit that arrives before then is still accepted.
          type: boolean
        receipts:
          items:
            $ref: '#/components/schemas/Receipt'
          type: array
        reversed_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        state:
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
      type: object
    ReserveRequest:
      properties:
        amount_minor:
          description: The amount to hold. It must be positive unless zero_cost is set.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        attempt:
          description: The attempt number for this benefit. Defaults to 1.
          type: integer
        attributes:
          additionalProperties:
            type: string
          description: 'The attributes by which limits are counted, such as customer: c-17. A retry must send the same attributes.'
          type: object
        benefit_key:
          maxLength: 128
          type: string
        budget:
          description: The budget that pays. Required unless wallet or code is set.
          maxLength: 257
          type: string
        code:
          description: The coupon code or gift card to redeem, as the customer typed it. Case, spaces and dashes are ignored. The code's use is taken with the money, and returns with it on release, expiry or full refund. The code implies the budget; if a budget is given, a code of another one is refused. Send the attribute customer or address, so that guessing is limited.
          maxLength: 128
          type: string
        code_type:
          description: What the code must be. Any other is rejected like an unknown code. Required unless budget or wallet is set.
          enum:
            - CODE_TYPE_UNSPECIFIED
            - CODE_TYPE_COUPON
            - CODE_TYPE_GIFT_CARD
          type: string
        correlation_id:
          description: An id for tracing. It does not affect the result.
          maxLength: 128
          type: string
        currency:
          description: Must match the budget's currency.
          maxLength: 12
          type: string
        order_id:
          maxLength: 128
          type: string
        quote:
          allOf:
            - $ref: '#/components/schemas/Quote'
          description: The pricing of the benefit by order line. It is stored to allow refunds by line. A retry must send the same quote.
        ttl:
          description: How long the hold lasts, up to the budget's max_lifetime.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        up_to:
          description: 'If true, amount_minor is a maximum: the hold takes as much of it as the budget and its limits allow, and the outcome has the amount. It never overdraws a wallet, and is rejected if nothing is left. A quote is scaled to the amount.'
          type: boolean
        wallet:
          description: The wallet that pays, such as store credit or a gift card, as an alternative to budget. Refunds return to the grants that paid. Later commands may name the wallet in their budget field.
          maxLength: 257
          type: string
        zero_cost:
          description: If true, the benefit costs nothing but counts as a use in limits. amount_minor must be 0.
          type: boolean
      required:
        - order_id
        - benefit_key
        - currency
        - ttl
      type: object
    ReserveResponse:
      properties:
        outcome:
          $ref: '#/components/schemas/Outcome'
      type: object
    ReshardBudgetRequest:
      properties:
        buckets:
          description: The new number of buckets, 1 to 256. Must differ from the current number.
          type: integer
        budget:
          maxLength: 257
          type: string
        idempotency_key:
          maxLength: 128
          type: string
      required:
        - budget
        - buckets
        - idempotency_key
      type: object
    ReshardBudgetResponse:
      properties:
        budget:
          $ref: '#/components/schemas/Budget'
        replayed:
          type: boolean
      type: object
    ResolveFactRequest:
      properties:
        event_id:
          maxLength: 128
          type: string
        reason:
          description: How the exception was handled.
          maxLength: 512
          type: string
        source:
          maxLength: 128
          type: string
      required:
        - source
        - event_id
        - reason
      type: object
    ResolveFactResponse:
      properties:
        fact:
          $ref: '#/components/schemas/Fact'
        replayed:
          type: boolean
      type: object
    ResolveRequest:
      properties:
        attempt:
          description: The attempt number for this benefit. Defaults to 1.
          type: integer
        benefit_key:
          maxLength: 128
          type: string
        budget:
          description: Optional. Saves the server a lookup. Must match the reservation's budget.
          maxLength: 257
          type: string
        id:
          maxLength: 128
          type: string
        operation:
          description: The operation of the command whose response was lost. Set id to the command's payment, refund or operation id, if it had one. For a refund of an order, REFUND and REVERSE are equivalent.
          enum:
            - OPERATION_RESERVE
            - OPERATION_COMMIT
            - OPERATION_EXTEND
            - OPERATION_RELEASE
            - OPERATION_RECLAIM
            - OPERATION_REVERSE
            - OPERATION_REINSTATE
            - OPERATION_CHARGE
            - OPERATION_REFUND
            - OPERATION_RECLAIM_CHARGE
            - OPERATION_HOLD
            - OPERATION_SETTLE
          type: string
        order_id:
          maxLength: 128
          type: string
      required:
        - order_id
        - benefit_key
        - operation
      type: object
    ResolveResponse:
      properties:
        outcome:
          $ref: '#/components/schemas/Outcome'
        rejection:
          $ref: '#/components/schemas/ErrorDetail'
        resolution:
          enum:
            - RESOLUTION_UNSPECIFIED
            - RESOLUTION_APPLIED
            - RESOLUTION_REJECTED
            - RESOLUTION_VOID
          type: string
      type: object
    ResolveStatementRequest:
      properties:
        channel:
          maxLength: 128
          type: string
        reason:
          maxLength: 512
          type: string
        statement_id:
          maxLength: 128
          type: string
      required:
        - channel
        - statement_id
        - reason
      type: object
    ResolveStatementResponse:
      properties:
        statement:
          $ref: '#/components/schemas/Statement'
      type: object
    RestoreEventsRequest:
      properties:
        case_id:
          maxLength: 512
          type: string
      required:
        - case_id
      type: object
    RestoreEventsResponse:
      properties:
        case:
          $ref: '#/components/schemas/Case'
        events:
          description: The number of events recreated, or 0 if none were missing.
          type: integer
      type: object
    ResumeSagaRequest:
      properties:
        saga_id:
          maxLength: 80
          type: string
      required:
        - saga_id
      type: object
    ResumeSagaResponse:
      properties:
        saga:
          $ref: '#/components/schemas/Saga'
      type: object
    ResumeSinkRequest:
      properties:
        name:
          maxLength: 128
          type: string
      required:
        - name
      type: object
    ResumeSinkResponse:
      properties:
        sink:
          $ref: '#/components/schemas/Sink'
      type: object
    RetryFactRequest:
      properties:
        event_id:
          maxLength: 128
          type: string
        source:
          maxLength: 128
          type: string
      required:
        - source
        - event_id
      type: object
    RetryFactResponse:
      properties:
        fact:
          $ref: '#/components/schemas/Fact'
      type: object
    RetryParkedRequest:
      properties:
        key:
          maxLength: 2048
          type: string
        sink:
          maxLength: 128
          type: string
      required:
        - sink
        - key
      type: object
    RetryParkedResponse:
      type: object
    RetrySagaRequest:
      properties:
        saga_id:
          maxLength: 80
          type: string
      required:
        - saga_id
      type: object
    RetrySagaResponse:
      properties:
        saga:
          $ref: '#/components/schemas/Saga'
      type: object
    ReturnLeaseRequest:
      properties:
        job_id:
          maxLength: 128
          type: string
        lease_token:
          maxLength: 64
          type: string
        queue:
          maxLength: 128
          type: string
      required:
        - queue
        - job_id
        - lease_token
      type: object
    ReturnLeaseResponse:
      properties:
        job:
          $ref: '#/components/schemas/QueueJob'
        replayed:
          type: boolean
      type: object
    RevenueRow:
      description: |-
        RevenueRow is the roll-forward of deferred revenue over one month: opening + sold + imported + issued + transferred - taken_back - revenue - redeemed - breakage = closing.

        A grant's deferred revenue is its price times its unspent part, rounded up, so 3 credits for 1.00 earn 0.33, 0.33 and 0.34. Beyond 1,000 unspent grants without terms, a wallet's further grants share one average price. Credits that repay a debt count as spent at once, even if the debt is that of an open hold; its release reverses that.

        A grant with a price counts as sold when it is recorded, even if it starts later. A plan's periods, and scheduled grants without a price, count as sold when they start. Credits are written off just after their end, so those that last through 31 January are February's breakage. A void of spent or expired credits reverses their revenue or breakage. Every correction counts in its own month, where a figure can therefore be negative. Each region reports its own wallets.
      properties:
        breakage_minor:
          description: The price of the credits that have expired or were forfeited.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        closing_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        currency:
          description: The currency of the prices, and its number of decimal places.
          type: string
        decimals:
          type: integer
        discount_minor:
          description: By how much the face value of the redeemed credits exceeds redeemed_minor.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        ended_minor:
          description: The part of closing_minor whose credits ended with the month. They are no longer owed, and are the next month's breakage. Unset until expiry has passed the month's end, which takes about 15 minutes. It stays unset if the period does not end on a quarter of an hour, or ended under a release that did not record this.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        imported_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        issued_minor:
          description: Store credit for returns.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        kind:
          description: WALLET or GIFT_CARD.
          type: string
        month:
          type: string
        opening_minor:
          description: The price of the credits that were unspent or held at the start.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        redeemed_minor:
          description: The same for orders, whose sale the shop has booked itself.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        revenue_minor:
          description: The price of the credits that have paid for charges, less refunds.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        sold_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        taken_back_minor:
          description: Voids and defunds, less their undos.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        transferred_minor:
          description: What has come from wallets outside this row, less what has gone to them.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        unrecorded_minor:
          description: The part of imported_minor that is the net change of bought balances under a release that recorded no revenue.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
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
          description: Whether gift cards and store credit return with the other benefits. Required unless undo or never_received is set.
          enum:
            - REVERSAL_WALLETS_UNSPECIFIED
            - REVERSAL_WALLETS_RETURN
            - REVERSAL_WALLETS_KEEP
          type: string
      required:
        - order_id
        - reversal_id
      type: object
    ReversePaymentResponse:
      properties:
        order:
          allOf:
            - $ref: '#/components/schemas/Order'
          description: The order, with this reversal in its refund field.
      type: object
    ReverseRequest:
      properties:
        amount_minor:
          description: The amount to refund. Must be 0 if lines is set. For a benefit with a quote, the amount is divided over the unrefunded amounts of its lines.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        attempt:
          description: The attempt number for this benefit. Defaults to 1.
          type: integer
        benefit_key:
          maxLength: 128
          type: string
        budget:
          description: Optional. Saves the server a lookup. Must match the reservation's budget.
          maxLength: 257
          type: string
        correlation_id:
          description: An id for tracing. It does not affect the result.
          maxLength: 128
          type: string
        lines:
          description: The units of the quote's lines to refund, as an alternative to amount_minor. Each unit refunds the amount paid for it, up to the amount that earlier refunds by amount have left on its line.
          items:
            $ref: '#/components/schemas/RefundLine'
          type: array
        order_id:
          maxLength: 128
          type: string
        refund_id:
          maxLength: 128
          type: string
        zero_cost:
          description: If true, refunds a zero-cost benefit, which returns its use to the limits. amount_minor must be 0.
          type: boolean
      required:
        - order_id
        - benefit_key
        - refund_id
      type: object
    ReverseResponse:
      properties:
        outcome:
          $ref: '#/components/schemas/Outcome'
      type: object
    RevokeCodeRequest:
      properties:
        code:
          maxLength: 128
          type: string
        code_id:
          description: Set either code_id or code.
          maxLength: 128
          type: string
        reason:
          maxLength: 256
          type: string
      type: object
    RevokeCodeResponse:
      properties:
        coupon:
          $ref: '#/components/schemas/Coupon'
        regions:
          allOf:
            - $ref: '#/components/schemas/RegionConfirmations'
          description: For a shared code of a shared budget, which other regions refuse it. Repeat the call to ask them again.
        replayed:
          type: boolean
      type: object
    RevokeKeyRequest:
      properties:
        name:
          maxLength: 48
          type: string
        reason:
          description: Recorded in the activity log.
          maxLength: 512
          type: string
      required:
        - name
      type: object
    RevokeKeyResponse:
      properties:
        key:
          $ref: '#/components/schemas/ApiKey'
      type: object
    RewindSinkRequest:
      properties:
        name:
          maxLength: 128
          type: string
        start:
          allOf:
            - $ref: '#/components/schemas/EventStart'
          description: The new position. If only cursors are set, other partitions do not move.
      required:
        - name
        - start
      type: object
    RewindSinkResponse:
      type: object
    RotateKeyRequest:
      properties:
        idempotency_key:
          description: If set, repeating the latest rotation changes nothing and is rejected with API_KEY_EXISTS.
          maxLength: 128
          type: string
        name:
          maxLength: 48
          type: string
        overlap:
          description: How long the earlier tokens remain valid. By default they end immediately.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        ttl:
          description: How long the key is valid from now. By default it keeps its expiry. Required to rotate a key that has expired. An earlier token never outlasts its own expiry or the new one.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
      required:
        - name
      type: object
    RotateKeyResponse:
      properties:
        key:
          $ref: '#/components/schemas/ApiKey'
        token:
          type: string
      type: object
    RowError:
      properties:
        error:
          $ref: '#/components/schemas/CommandError'
        row:
          description: The index of the row, from 0.
          type: integer
      type: object
    Saga:
      properties:
        create_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        definition:
          description: The saga's definition as JSON, with defaults filled in. The paths and query values of its URLs are "***". ListSagas omits it.
          type: string
        due_time:
          description: The time of the next retry or response timeout.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        end_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        input:
          additionalProperties:
            type: string
          type: object
        name:
          description: The name of the saga's definition.
          type: string
        reason:
          description: Why the saga is being, or was, compensated.
          type: string
        saga_id:
          type: string
        state:
          enum:
            - SAGA_STATE_UNSPECIFIED
            - SAGA_STATE_RUNNING
            - SAGA_STATE_COMPENSATING
            - SAGA_STATE_STUCK
            - SAGA_STATE_STOPPED
            - SAGA_STATE_COMPLETED
            - SAGA_STATE_COMPENSATED
          type: string
        steps:
          items:
            $ref: '#/components/schemas/SagaStep'
          type: array
        story:
          description: The saga's human-readable history. ListSagas omits it.
          items:
            $ref: '#/components/schemas/SagaEvent'
          type: array
      type: object
    SagaEvent:
      properties:
        step:
          description: The step that the event belongs to. Empty for the saga as a whole.
          type: string
        text:
          type: string
        time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
      type: object
    SagaStep:
      properties:
        error:
          type: string
        result:
          description: The participant's response to the try message, as JSON.
          type: string
        state:
          enum:
            - SAGA_STEP_STATE_UNSPECIFIED
            - SAGA_STEP_STATE_WAITING
            - SAGA_STEP_STATE_TRYING
            - SAGA_STEP_STATE_DONE
            - SAGA_STEP_STATE_REFUSED
            - SAGA_STEP_STATE_UNCERTAIN
            - SAGA_STEP_STATE_CONFIRMING
            - SAGA_STEP_STATE_CONFIRMED
            - SAGA_STEP_STATE_CANCELLING
            - SAGA_STEP_STATE_CANCELLED
            - SAGA_STEP_STATE_SKIPPED
            - SAGA_STEP_STATE_STUCK
          type: string
        step:
          type: string
        tries:
          description: The number of times the message for the current state was sent.
          type: integer
      type: object
    SalesRow:
      description: SalesRow is what a campaign has sold. An order counts once, on the day on which it first spends the campaign, if it has a total. An order with two campaigns counts for both.
      properties:
        budget:
          type: string
        cost_minor:
          description: What the campaign has spent on any order, less what refunds have returned to it.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        currency:
          type: string
        day:
          description: Empty in a row of totals.
          type: string
        orders:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        sales_minor:
          description: 'The totals of those orders. The figure is gross: discounts and returns are not deducted. The export of sales has both.'
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        shared_orders:
          description: The part of orders and sales_minor that another campaign has counted first. Subtract it when you add up campaigns.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        shared_sales_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    ScheduledGrant:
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
    SendShareRequest:
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        budget:
          maxLength: 257
          type: string
        idempotency_key:
          description: 'Makes retries safe: requests with the same key move money only once.'
          maxLength: 53
          type: string
        to_region:
          maxLength: 32
          type: string
      required:
        - budget
        - to_region
        - amount_minor
        - idempotency_key
      type: object
    SendShareResponse:
      properties:
        budget:
          $ref: '#/components/schemas/Budget'
        in_transit_minor:
          description: The amount sent to the destination region whose arrival is not yet confirmed, including earlier transfers of this budget.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        replayed:
          type: boolean
      type: object
    SetApprovalPolicyRequest:
      properties:
        policy:
          allOf:
            - $ref: '#/components/schemas/ApprovalPolicy'
          description: The new policy. Its version is ignored.
      required:
        - policy
      type: object
    SetApprovalPolicyResponse:
      properties:
        policy:
          $ref: '#/components/schemas/ApprovalPolicy'
      type: object
    SetChannelRequest:
      properties:
        config:
          $ref: '#/components/schemas/Channel'
      required:
        - config
      type: object
    SetChannelResponse:
      properties:
        config:
          $ref: '#/components/schemas/Channel'
      type: object
    SetPlanRequest:
      description: SetPlanRequest creates a plan, or changes it from its next period on. The terms that it leaves out stay as they are.
      properties:
        all_kinds:
          description: If true, the plan loses its kinds, and pays for any charge.
          type: boolean
        amount_minor:
          description: The credits granted each period.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        anchor_time:
          description: The start of one period. All periods start at its local time of day, and on its day, or the last day of a shorter month. A new plan with an anchor in the future starts then. Defaults to the plan's current anchor, or to now. If the period becomes longer and the anchor stays, the first longer period becomes the anchor. If a change leaves less than a tenth of a period before the next boundary, that time joins the next period.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        currency:
          maxLength: 12
          type: string
        end_time:
          description: No period starts at or after this time. A new plan runs until EndPlan. An end that has passed does not stay, so setting an ended plan resumes it.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        free:
          description: See GrantRequest.free. If true, the plan loses its price.
          type: boolean
        idempotency_key:
          description: 'Makes retries safe: requests with the same key take effect only once.'
          maxLength: 128
          type: string
        immediate:
          description: If true, an existing plan's current credits roll over or expire now, and the new amount is granted now.
          type: boolean
        kinds:
          description: See GrantRequest.kinds.
          items:
            type: string
          type: array
        never_ends:
          description: If true, the plan loses its end.
          type: boolean
        period:
          description: Required for a new plan.
          enum:
            - PLAN_PERIOD_UNSPECIFIED
            - PLAN_PERIOD_DAY
            - PLAN_PERIOD_WEEK
            - PLAN_PERIOD_MONTH
            - PLAN_PERIOD_YEAR
          type: string
        plan:
          description: The plan's name, unique within the wallet.
          maxLength: 64
          type: string
        price_currency:
          maxLength: 12
          type: string
        price_minor:
          description: The price of each period; see GrantRequest.price_minor.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        priority:
          description: See GrantRequest.priority.
          type: integer
        rollover_cap_minor:
          description: The most unspent credits that pass from one period to the next. The rest expire.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        time_zone:
          description: The IANA time zone of the periods, such as Asia/Seoul. A new plan defaults to UTC.
          maxLength: 64
          type: string
        wallet:
          maxLength: 257
          type: string
      required:
        - wallet
        - idempotency_key
        - plan
        - amount_minor
        - currency
      type: object
    SetPlanResponse:
      properties:
        replayed:
          type: boolean
        wallet:
          $ref: '#/components/schemas/Wallet'
        warning:
          description: See GrantResponse.warning.
          type: string
      type: object
    SetRegionRequest:
      properties:
        address:
          maxLength: 256
          type: string
        region:
          maxLength: 32
          type: string
      required:
        - region
        - address
      type: object
    SetRegionResponse:
      properties:
        region:
          $ref: '#/components/schemas/Region'
      type: object
    SettlePaymentRequest:
      properties:
        payment_id:
          maxLength: 128
          type: string
        reason:
          description: How the outcome was determined. The reason is stored with the payment.
          maxLength: 256
          type: string
        refund_id:
          description: If set, this refund is settled instead of the payment.
          maxLength: 128
          type: string
        result:
          description: SUCCEEDED, FAILED or CLOSED. To confirm an outcome that is already recorded, pass that outcome.
          enum:
            - PAYMENT_RESULT_UNSPECIFIED
            - PAYMENT_RESULT_ACCEPTED
            - PAYMENT_RESULT_SUCCEEDED
            - PAYMENT_RESULT_FAILED
            - PAYMENT_RESULT_UNKNOWN
            - PAYMENT_RESULT_NOT_FOUND
            - PAYMENT_RESULT_NOTHING
            - PAYMENT_RESULT_CLOSED
            - PAYMENT_RESULT_DECLINED
          type: string
      required:
        - payment_id
        - reason
      type: object
    SettlePaymentResponse:
      properties:
        payment:
          $ref: '#/components/schemas/Payment'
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
          description: If set, amount_minor and usage are the charge's totals so far. Totals may be repeated, and may arrive in any order. They exclude partial and operation_id.
          enum:
            - CHARGE_STAGE_UNSPECIFIED
            - CHARGE_STAGE_RUNNING
            - CHARGE_STAGE_ENDED
            - CHARGE_STAGE_FINAL
          type: string
        usage:
          allOf:
            - $ref: '#/components/schemas/ModelUsage'
          description: The model and its tokens, for statements and exports. With a stage, it replaces the usage of earlier totals, but a cost without tokens keeps theirs. Without a stage, the usage of the first request stands, and a job's tokens add up over its settlements, each of which counts for its own model.
        wallet:
          description: Optional. Saves the server a lookup. Must match the job's wallet. A total may name a wallet that was merged into it.
          maxLength: 257
          type: string
      required:
        - job_id
      type: object
    SettleResponse:
      properties:
        outcome:
          allOf:
            - $ref: '#/components/schemas/Outcome'
          description: The charge after this call. Its order_id is the job_id, and its budget is the wallet.
      type: object
    SettleSagaStepRequest:
      properties:
        reason:
          description: A description of the manual action, which is recorded in the saga's history.
          maxLength: 200
          type: string
        saga_id:
          maxLength: 80
          type: string
        step:
          maxLength: 32
          type: string
      required:
        - saga_id
        - step
        - reason
      type: object
    SettleSagaStepResponse:
      properties:
        saga:
          $ref: '#/components/schemas/Saga'
      type: object
    Share:
      description: Share is one region's part of a shared budget.
      properties:
        balances:
          allOf:
            - $ref: '#/components/schemas/Balances'
          description: The region's balances, less any amounts it is known to have sent since.
        codes:
          allOf:
            - $ref: '#/components/schemas/SharedCodes'
          description: The budget's shared coupon codes. Set only for the serving region.
        definitions:
          allOf:
            - $ref: '#/components/schemas/ShareDefinitions'
          description: The budget's shared codes and limits. Set only for the serving region.
        demand:
          allOf:
            - $ref: '#/components/schemas/ShareDemand'
          description: The orders that the share could not pay for. Set only for the serving region.
        drained:
          description: The regions to which this region sends no funds.
          items:
            type: string
          type: array
        limits:
          description: The region's shares of the budget's global limits (limits without attributes).
          items:
            $ref: '#/components/schemas/LimitShare'
          type: array
        received_minor:
          additionalProperties:
            example: "1250"
            pattern: ^-?[0-9]+$
            type: string
          type: object
        region:
          type: string
        sent_minor:
          additionalProperties:
            example: "1250"
            pattern: ^-?[0-9]+$
            type: string
          description: The cumulative amounts sent to and received from other regions, by region.
          type: object
        settings:
          description: The changes to the budget and its limits that apply to all regions. Set only for the serving region.
          items:
            $ref: '#/components/schemas/SharedSetting'
          type: array
        spent_per_hour_minor:
          description: The region's hourly spending rate, measured over the last few minutes.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        state:
          enum:
            - BUDGET_STATE_UNSPECIFIED
            - BUDGET_STATE_OPEN
            - BUDGET_STATE_FROZEN
            - BUDGET_STATE_CLOSED
          type: string
        time:
          description: When the share was last reported. For the serving region, the current time.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
      type: object
    ShareDefinitions:
      description: ShareDefinitions lets regions copy and compare their codes and limits.
      properties:
        approvals:
          description: The number of approvals that the region requires to change a code or limit.
          type: integer
        codes:
          description: The shared codes that have not ended.
          items:
            $ref: '#/components/schemas/CodeDefinition'
          type: array
        limits:
          description: The limits that the budget lists. Only one that is to be copied has its exceptions.
          items:
            $ref: '#/components/schemas/Limit'
          type: array
        terms:
          allOf:
            - $ref: '#/components/schemas/CampaignTerms'
          description: Unset if the region does not share a campaign's terms, because its upgrade is not finished.
      type: object
    ShareDemand:
      description: ShareDemand lists the orders that a region has refused in the last five minutes because its part was too small.
      properties:
        refusals:
          items:
            $ref: '#/components/schemas/RefusedAmount'
          type: array
      type: object
    SharedCodes:
      description: SharedCodes lists a region's shared coupon codes of one budget, in canonical form and without the expired ones. A region revokes each of its codes that another region lists as revoked.
      properties:
        expired:
          items:
            type: string
          type: array
        partial:
          description: Set if the budget has more than 1,000 shared codes, of which only 1,000 are listed.
          type: boolean
        revoked:
          items:
            type: string
          type: array
        usable:
          items:
            type: string
          type: array
      type: object
    SharedSetting:
      description: SharedSetting is the most recent value of a setting across all regions.
      properties:
        attributes:
          additionalProperties:
            type: string
          description: For an exception, the attributes that identify its subject.
          type: object
        end_time:
          description: The end of an "ending_exception".
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        limit:
          description: The limit that the setting belongs to. Empty for a budget setting.
          type: string
        name:
          description: '"state", "discount", "start_time" or "end_time" for the budget; "max", "paused", "start_time", "end_time", "exception" or "ending_exception" for a limit.'
          type: string
        region:
          type: string
        text:
          description: The text of "payload" or of "discount", whose value says whether it is automatic. A shared code has "payload", "per_customer" and the settings of a limit.
          type: string
        time:
          description: When and in which region the value was set.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        value:
          description: 'Depending on name: a BudgetState, a maximum (-1 removes an exception), a boolean as 0 or 1, or a time in Unix milliseconds.'
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    Sink:
      properties:
        change_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        config:
          $ref: '#/components/schemas/SinkConfig'
        create_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        filter:
          $ref: '#/components/schemas/EventFilter'
        name:
          type: string
        reason:
          description: Why the sink was paused.
          type: string
        state:
          enum:
            - SINK_STATE_UNSPECIFIED
            - SINK_STATE_RUNNING
            - SINK_STATE_PAUSED
          type: string
        version:
          description: Increases with every change.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        warning:
          description: Why no event can be delivered, such as a private address that the server does not allow. Only CreateSink and UpdateSink set it.
          type: string
      type: object
    SinkConfig:
      description: SinkConfig specifies the receiver of a sink and how to connect to it. Responses show secrets as "***".
      properties:
        kafka:
          $ref: '#/components/schemas/KafkaSink'
        nats:
          $ref: '#/components/schemas/NatsSink'
        webhook:
          $ref: '#/components/schemas/WebhookSink'
      type: object
    SinkCursor:
      description: SinkCursor is a sink's progress in one partition.
      properties:
        behind_blocks:
          description: The number of ledger blocks that the sink has yet to process, capped at 1000. The count may include other tenants' blocks. The oldest block was written at oldest_time.
          type: integer
        cursor:
          type: string
        delivered:
          description: The number of events delivered, including redeliveries.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        oldest_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        parked:
          description: The number of parked events.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        partition:
          type: integer
        trouble:
          description: The error that blocks delivery, if any. It began at trouble_time.
          type: string
        trouble_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
      type: object
    SinkTls:
      description: SinkTls configures TLS for connections to the receiver. By default, a sink uses the system's root certificates and no client certificate.
      properties:
        ca:
          description: PEM certificates to trust instead of the system's root certificates.
          maxLength: 65536
          type: string
        cert:
          description: The client certificate and its private key, in PEM format.
          maxLength: 65536
          type: string
        key:
          maxLength: 65536
          type: string
        server_name:
          description: The name to verify in the receiver's certificate instead of the host name.
          maxLength: 255
          type: string
      type: object
    SkipParkedRequest:
      properties:
        all:
          description: If true, skips up to 256 events instead of only the first.
          type: boolean
        event_id:
          description: If set, only the event with this id is skipped, which makes the call safe to retry. Cannot be combined with all.
          maxLength: 128
          type: string
        key:
          maxLength: 2048
          type: string
        reason:
          maxLength: 512
          type: string
        sink:
          maxLength: 128
          type: string
      required:
        - sink
        - key
        - reason
      type: object
    SkipParkedResponse:
      properties:
        event_ids:
          items:
            type: string
          type: array
      type: object
    SkippedEvent:
      properties:
        event_id:
          type: string
        key:
          type: string
        reason:
          type: string
        time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
      type: object
    SpendingPoint:
      description: SpendingPoint contains a budget's balances at one point in time.
      properties:
        balances:
          $ref: '#/components/schemas/Balances'
        time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
      type: object
    StartPaymentRequest:
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        attempt:
          description: Leave it out. It has no effect, except that a retry must have the same value.
          type: integer
        channel:
          description: The payment channel. A channel that is not configured uses the default settings and cannot be queried.
          maxLength: 128
          type: string
        correlation_id:
          description: An id for tracing. It does not affect the result.
          maxLength: 128
          type: string
        currency:
          maxLength: 12
          type: string
        not_sent:
          description: True if the payment is not being sent yet because the customer must act first.
          type: boolean
        order_id:
          maxLength: 128
          type: string
        part:
          description: |-
            For an order that is paid in parts, such as card and store balance, the name of this part. The parts field is the number of parts and defaults to 1. The benefits are committed once all parts have succeeded.

            If the other parts never arrive, the order stays UNPAID, and its holds expire. After facts.deadline, each paid part has a case until the rest is paid or the part is refunded.
          maxLength: 128
          type: string
        parts:
          type: integer
        payment_id:
          description: The merchant's reference. Send it to the channel with every try, because status queries identify the payment by this id.
          maxLength: 128
          type: string
        revision:
          description: The revision of the order that the payment buys. Required once the order is held; until then, 0 means the first. A revision below the payment's, or an earlier one that is no longer held, is rejected with STALE_REVISION.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        supersedes:
          description: |-
            The id of an earlier payment that this payment replaces. It must be for the same part and have an unknown outcome.

            Without it, a second payment of an undecided part is rejected with PAYMENT_UNKNOWN.
          maxLength: 128
          type: string
      required:
        - payment_id
        - order_id
        - amount_minor
        - currency
        - channel
      type: object
    StartPaymentResponse:
      properties:
        payment:
          $ref: '#/components/schemas/Payment'
        replayed:
          type: boolean
      type: object
    StartSagaRequest:
      properties:
        definition:
          description: The saga's definition as JSON. "coffer saga schema" prints its JSON schema.
          maxLength: 16384
          type: string
        input:
          additionalProperties:
            type: string
          description: Values that the definition refers to as ${input.NAME}.
          type: object
        saga_id:
          description: The saga's id, which is also its idempotency key. The order id is a good choice.
          maxLength: 80
          type: string
        signing_key:
          allOf:
            - $ref: '#/components/schemas/WebhookKey'
          description: |-
            The key that signs requests to HTTP participants, which need it to verify them. It is never returned, and is deleted when the saga ends.

            A participant should answer a bad signature with status 401.
      required:
        - saga_id
        - definition
      type: object
    StartSagaResponse:
      properties:
        replayed:
          type: boolean
        saga:
          $ref: '#/components/schemas/Saga'
      type: object
    Statement:
      properties:
        bookings:
          type: integer
        channel:
          type: string
        currency:
          type: string
        from_date:
          description: The statement covers from_date through to_date, inclusive.
          type: string
        name:
          type: string
        resolution:
          description: How the unmatched bookings were handled.
          type: string
        statement_id:
          description: The fingerprint of the statement file.
          type: string
        take_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        to_date:
          type: string
        unknown:
          description: The number of bookings that match no registered payment. unknown_minor is their total, if they are all in one currency.
          type: integer
        unknown_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    StatementBooking:
      description: StatementBooking is one transaction in a channel's statement.
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        channel_reference:
          type: string
        currency:
          type: string
        date:
          description: The booking date, such as 2026-03-01.
          type: string
        nearby_occurrence:
          description: Like occurrence, but it also counts the statement's otherwise identical bookings of the three days before and after. Bookings of different statements that have the same reference and amount, and are this close, count once. If it is 0, the bookings of this request are counted.
          type: integer
        occurrence:
          description: Numbers otherwise identical bookings within a statement, starting at 1, so that they are not mistaken for duplicates.
          type: integer
        order_id:
          description: The payment's order, if the statement includes it. It finds a payment that is not registered, even if several orders have its id or its commit was lost.
          type: string
        original_amount_minor:
          description: The amount before the channel converted it. It is booked instead if the payment is in this currency.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        original_currency:
          type: string
        payment_id:
          description: The merchant's reference for the payment.
          type: string
        refund_id:
          description: The merchant's reference for a refund, if the statement includes it.
          type: string
        returned:
          description: True if the money was returned to the customer.
          type: boolean
        reversal:
          description: True for a credit that takes back a debit, such as a failed refund or a dispute that was won.
          type: boolean
      type: object
    StatementDay:
      description: StatementDay sums the entries of one calendar day, as far as it lies in the period. Its balance is that of the day before, plus funded_minor and refunded_minor, less spent_minor and expired_minor.
      properties:
        balance_minor:
          description: The balance at the end of the day, including held credits.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        date:
          description: Such as 2026-04-15.
          type: string
        expired_minor:
          description: The credits that expired, less those that were restored. Set if the request has include_expired.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        funded_minor:
          description: The credits that arrived, less those that were voided, withdrawn or transferred. Without include_expired, those that expired are deducted here too.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        refunded_minor:
          description: Refunds, less those that were undone. A refund counts on its own day, not on that of its charge.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        spent_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    StatementRequest:
      properties:
        by_day:
          description: If true, the response has up to 100 days instead of rows, and its balances are those of by_job. With total_by, it has a total for each day and value instead, and a job counts with its net cost on the day of its row.
          type: boolean
        by_job:
          description: 'If true, the statement is meant for the customer: each job or order has one row, of type CHARGE with its net cost in the period, or of type REFUND if more was refunded. Holds are left out, so the balances include held credits. The rows have no cost_micros, but totals do.'
          type: boolean
        cutoff_time:
          description: 'The end of the period, inclusive. A statement with a cutoff is final: repeating the request returns the same result. If the cutoff is in the current second, the call waits for up to two seconds. If unset, the first page takes a snapshot, and later pages use the same snapshot.'
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        from_time:
          description: The start of the period, inclusive. Defaults to the wallet's creation.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        include_archive:
          description: Whether the statement covers archived entries. Defaults to true, which newest_first and by_day imply. If false, the statement starts after them and sets archive_omitted, and a from_time or cutoff_time among them is rejected with GONE.
          type: boolean
        include_expired:
          description: If true, each day has expired_minor. The call then reads all entries of its days. It requires by_day, and excludes total_by.
          type: boolean
        newest_first:
          description: If true, the rows or days run from the newest backwards. A page costs the same however long the history is.
          type: boolean
        page_size:
          description: Maximum number of results, up to 1000. Defaults to 100.
          type: integer
        page_token:
          maxLength: 2048
          type: string
        time_zone:
          description: The IANA time zone of the days, such as Asia/Seoul. Defaults to UTC. It requires by_day.
          maxLength: 64
          type: string
        total_by:
          description: The name of an attribute, such as "model". If set, the response has totals instead of rows, and its balances are those of by_job. One response visits up to 10 times page_size entries, by default 10,000. If it has a next_page_token, add the totals of the following pages. For "model", each settlement counts for the model of its usage, or else for the job's attribute, and a refund lowers the latest settlement first.
          maxLength: 128
          type: string
        wallet:
          maxLength: 257
          type: string
        where:
          additionalProperties:
            type: string
          description: 'If set, the totals count only the jobs and orders that have this value of one attribute, such as member: ann. It requires total_by. The call then reads every charge, so expect several pages.'
          type: object
      required:
        - wallet
      type: object
    StatementResponse:
      properties:
        archive_omitted:
          description: True if the statement starts at from_time because earlier entries are archived. See include_archive.
          type: boolean
        closing_balance_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        currency:
          type: string
        cutoff_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        days:
          description: Set if the request has by_day without total_by. Lists each day of the period from the wallet's creation on, also those without entries.
          items:
            $ref: '#/components/schemas/StatementDay'
          type: array
        from_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        next_page_token:
          type: string
        opening_balance_minor:
          description: The opening and closing balances cover the whole statement and are repeated on every page.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        rows:
          items:
            $ref: '#/components/schemas/StatementRow'
          type: array
        snapshot:
          description: True if the request had no cutoff. The statement shows the ledger as it was when read, and more entries with the same timestamp may follow.
          type: boolean
        totals:
          description: Set if the request has total_by. Sorted by date and value.
          items:
            $ref: '#/components/schemas/StatementTotal'
          type: array
        wallet:
          type: string
      type: object
    StatementRow:
      properties:
        amount_minor:
          description: The change to the balance, negative for a debit.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        attempt:
          type: integer
        attributes:
          additionalProperties:
            type: string
          description: The current attributes of the job or order.
          type: object
        balance_minor:
          description: The balance after this row.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        cause:
          description: For a grant or its expiry, the grant's idempotency key. For an internal command, its reason.
          type: string
        entry_seq:
          example: "42"
          pattern: ^[0-9]+$
          type: string
        grants:
          description: The amounts that individual grants paid for the job or order, or were refunded.
          items:
            $ref: '#/components/schemas/GrantShare'
          type: array
        job_id:
          description: Empty for grants.
          type: string
        kind:
          description: What the row means. The type does not tell a transfer from a grant or a withdrawal.
          enum:
            - STATEMENT_ROW_KIND_UNSPECIFIED
            - STATEMENT_ROW_KIND_GRANT
            - STATEMENT_ROW_KIND_CHARGE
            - STATEMENT_ROW_KIND_REFUND
            - STATEMENT_ROW_KIND_HOLD
            - STATEMENT_ROW_KIND_RELEASE
            - STATEMENT_ROW_KIND_EXPIRY
            - STATEMENT_ROW_KIND_RESTORED
            - STATEMENT_ROW_KIND_ROLLOVER
            - STATEMENT_ROW_KIND_TRANSFER
            - STATEMENT_ROW_KIND_MERGE
            - STATEMENT_ROW_KIND_VOID
            - STATEMENT_ROW_KIND_VOID_UNDONE
            - STATEMENT_ROW_KIND_WITHDRAWAL
            - STATEMENT_ROW_KIND_IMPORT
            - STATEMENT_ROW_KIND_OVERAGE
          type: string
        other_wallet:
          description: The wallet that the credits came from or went to, if any.
          type: string
        refers_to:
          description: The sequence number of the entry that this entry undoes, or 0.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        type:
          enum:
            - ENTRY_TYPE_UNSPECIFIED
            - ENTRY_TYPE_RESERVE
            - ENTRY_TYPE_COMMIT
            - ENTRY_TYPE_EXTEND
            - ENTRY_TYPE_RELEASE
            - ENTRY_TYPE_EXPIRE
            - ENTRY_TYPE_RECLAIM
            - ENTRY_TYPE_REVERSE
            - ENTRY_TYPE_REINSTATE
            - ENTRY_TYPE_CREATE
            - ENTRY_TYPE_FUND
            - ENTRY_TYPE_DEFUND
            - ENTRY_TYPE_FREEZE
            - ENTRY_TYPE_UNFREEZE
            - ENTRY_TYPE_CLOSE
            - ENTRY_TYPE_MOVE_OUT
            - ENTRY_TYPE_MOVE_IN
            - ENTRY_TYPE_RESHARD
            - ENTRY_TYPE_UPDATE
            - ENTRY_TYPE_THRESHOLD
            - ENTRY_TYPE_NOTE
            - ENTRY_TYPE_CHECKPOINT
            - ENTRY_TYPE_ADJUST
            - ENTRY_TYPE_CHARGE
            - ENTRY_TYPE_REFUND
            - ENTRY_TYPE_HOLD
            - ENTRY_TYPE_SETTLE
            - ENTRY_TYPE_BREAKAGE
            - ENTRY_TYPE_ISSUE
            - ENTRY_TYPE_ROLLOVER
            - ENTRY_TYPE_VOID
            - ENTRY_TYPE_SCHEDULE
            - ENTRY_TYPE_UNDO_VOID
          type: string
        usage:
          allOf:
            - $ref: '#/components/schemas/ModelUsage'
          description: The row's model and tokens, if the job has stated its usage. A row with several models lists them, as in "large, small".
      type: object
    StatementTotal:
      description: StatementTotal sums the jobs and orders that have the same value of an attribute.
      properties:
        count:
          description: The number of rows that they have with by_job. A job with several models counts once for each.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        date:
          description: Set if the request has by_day, such as 2026-04-15.
          type: string
        spent_minor:
          description: What they cost in the period, less refunds.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        usage:
          allOf:
            - $ref: '#/components/schemas/ModelUsage'
          description: The tokens and costs that they have stated in the period, if any. It has no model, and no refund lowers it.
        value:
          description: Empty for those that lack the attribute.
          type: string
      type: object
    StopSagaRequest:
      properties:
        reason:
          description: The reason, which is recorded in the saga's history.
          maxLength: 200
          type: string
        saga_id:
          maxLength: 80
          type: string
      required:
        - saga_id
        - reason
      type: object
    StopSagaResponse:
      properties:
        saga:
          $ref: '#/components/schemas/Saga'
      type: object
    StoreCredit:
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
    SubmitFactsRequest:
      properties:
        facts:
          description: The facts to submit. Each is validated independently.
          items:
            $ref: '#/components/schemas/NewFact'
          type: array
      required:
        - facts
      type: object
    SubmitFactsResponse:
      properties:
        results:
          items:
            $ref: '#/components/schemas/SubmitFactsResult'
          type: array
      type: object
    SubmitFactsResult:
      properties:
        error:
          $ref: '#/components/schemas/ErrorDetail'
        fact:
          $ref: '#/components/schemas/Fact'
        region:
          description: Set if the fact cannot be applied, because its order is in this other region. Submit it there too.
          type: string
        replayed:
          description: True if the fact is a duplicate. The result shows its current state.
          type: boolean
      type: object
    SyncPaymentRequest:
      description: SyncPaymentRequest is a payment for credits, such as a pack or the invoice of a subscription.
      properties:
        amount_minor:
          description: The credits that the payment buys. If it is 0, nothing is granted.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        carry_up_to_minor:
          description: The most unspent credits of the replaced payments that carry over.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        currency:
          description: Must match the wallet's currency.
          maxLength: 12
          type: string
        invoiced:
          description: Grants the credits before the money arrives, as for a contract that is payable in 30 days. If you give the invoice up, add a reversal.
          type: boolean
        months:
          description: |-
            Divides the credits into this many monthly grants, with the remainder in the last. It requires start_time and valid_for.

            The second month's grant is named "payment-2/" and the id. Each month's credits end when the next month begins, in UTC, and those of the last month end with valid_for. Reversals take the last month first.
          type: integer
        paid:
          description: Whether the money has arrived. It stays true after a reversal.
          type: boolean
        payment_id:
          description: The provider's id. The payment's grant is named "payment/" and this id.
          maxLength: 512
          type: string
        price_currency:
          description: The ISO 4217 code of the price and of the reversals.
          maxLength: 12
          type: string
        price_minor:
          description: What the customer pays, including tax.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        replaces:
          description: |-
            For a renewal, the ids of the last period's payments, whose credits it ends. Only the first 16 count.

            A payment that Coffer does not know yet is marked as replaced. If it arrives later, it is sold and ends at once. A payment for several months ends only in its last month; before that, refund what is left of it.
          items:
            type: string
          type: array
        reversals:
          description: The payment's refunds and disputes, in any order. Coffer remembers them, so a call that lacks one undoes nothing.
          items:
            $ref: '#/components/schemas/CreditReversal'
          type: array
        start_time:
          description: |-
            The start of the period that is paid for. Defaults to now.

            The credits of a later period arrive at its start, but those of a renewal arrive at once. The credits of a period that is over are sold, repay debt, and expire.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        tax_minor:
          description: The part of the price that is no revenue.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        valid_for:
          description: How long the credits last, counted from start_time. If unset or 0, they never expire.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        wallet:
          description: The wallet's name.
          maxLength: 257
          type: string
      required:
        - payment_id
        - wallet
        - currency
        - price_currency
      type: object
    SyncPaymentResponse:
      properties:
        granted_minor:
          description: The credits that the payment has bought, including those of later months. It is 0 until it is paid or invoiced.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        replayed:
          description: True if the call has found nothing to do.
          type: boolean
        reversed_minor:
          description: How many of those are void because of its refunds and disputes.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        wallet:
          allOf:
            - $ref: '#/components/schemas/Wallet'
          description: The wallet that has the credits, which is the successor of a merged wallet.
        warning:
          description: Set if the request's terms differ from those that stand, or if replaces lists more than 16 payments or a year that is still running.
          type: string
      type: object
    TimelineEvent:
      description: 'TimelineEvent is one item in an order''s history: a command that took effect, a group of duplicate commands, a group of commands rejected for the same reason, or another event such as a payment report.'
      properties:
        about:
          description: For events other than commands on a benefit, the type of their subject, such as "payment". about_id is the subject's id. A "refusal" is a code or a discount that HoldCart has left out, with one event for each exact reason. Its about_id is the code's id, if the code exists. A "campaign" is an automatic one that the latest cart has missed by its terms or dates. Such a campaign, or a code, is no longer listed once the order has got it.
          type: string
        about_id:
          type: string
        attempt:
          type: integer
        benefit_key:
          type: string
        cause:
          description: For the refusal of a code, its exact reason, such as BELOW_MINIMUM. Empty if the caller may not know it.
          type: string
        correlation_ids:
          description: The most recent correlation ids of the group's commands, newest first.
          items:
            type: string
          type: array
        count:
          description: The number of commands in a group, or 0 for a command that took effect.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        entry:
          allOf:
            - $ref: '#/components/schemas/Entry'
          description: The ledger entry. Unset for rejected and voided commands, which move no money.
        last_time:
          description: For a group, the time of its last command.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        operation:
          enum:
            - OPERATION_UNSPECIFIED
            - OPERATION_RESERVE
            - OPERATION_COMMIT
            - OPERATION_EXTEND
            - OPERATION_RELEASE
            - OPERATION_RECLAIM
            - OPERATION_REVERSE
            - OPERATION_REINSTATE
            - OPERATION_EXPIRE
            - OPERATION_RESOLVE
            - OPERATION_CHARGE
            - OPERATION_REFUND
            - OPERATION_RECLAIM_CHARGE
            - OPERATION_HOLD
            - OPERATION_SETTLE
            - OPERATION_HOLD_ORDER
            - OPERATION_COMMIT_ORDER
            - OPERATION_RELEASE_ORDER
            - OPERATION_ADJUST
            - OPERATION_REFUND_ORDER
            - OPERATION_UNDO_REFUND
          type: string
        reason:
          description: For a group of rejected commands, the reason code, such as REFUND_EXCEEDS_COMMITTED. Empty for a group of duplicates.
          type: string
        refused:
          description: True if the event is the rejection of a command, or of a benefit of a cart.
          type: boolean
        text:
          description: A human-readable description of the event and its cause.
          type: string
        time:
          description: When the event happened. For a group, the time of its first command.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
      type: object
    TotalUses:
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
    TransferCreditsRequest:
      properties:
        amount_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        currency:
          maxLength: 12
          type: string
        grant:
          description: If set, the credits come only from this grant. Otherwise they are taken in spending order, whatever their kinds.
          maxLength: 128
          type: string
        idempotency_key:
          description: 'Makes retries safe: requests with the same key take effect only once.'
          maxLength: 128
          type: string
        into:
          description: An open wallet of the same currency.
          maxLength: 257
          type: string
        wallet:
          description: The wallet that gives. It must be open and have no debt.
          maxLength: 257
          type: string
      required:
        - wallet
        - idempotency_key
        - into
        - amount_minor
        - currency
      type: object
    TransferCreditsResponse:
      properties:
        replayed:
          type: boolean
        wallet:
          allOf:
            - $ref: '#/components/schemas/Wallet'
          description: The wallet that gave the credits.
      type: object
    UndoVoidRequest:
      properties:
        amount_minor:
          description: If set, gives back this much of what partial voids have taken. It must be positive. Without it, the grant must be void as a whole, and its partial voids stand. A void with total_minor is partial, even for the whole amount.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        correlation_id:
          description: Your reference, such as the id of a refund. Exports show it. It does not affect the result.
          maxLength: 128
          type: string
        forgive:
          description: See into_debt.
          type: boolean
        grant:
          description: The grant that was voided; see VoidGrantRequest.grant.
          maxLength: 128
          type: string
        idempotency_key:
          description: 'Makes retries safe: requests with the same key take effect only once.'
          maxLength: 128
          type: string
        into_debt:
          description: Set into_debt or forgive as in the void. If one void of the grant has caused a debt and another has forgiven credits, the call is rejected without either.
          type: boolean
        up_to:
          description: Makes amount_minor a maximum, so the call gives back what partial voids still have, which may be nothing.
          type: boolean
        wallet:
          maxLength: 257
          type: string
      required:
        - wallet
        - idempotency_key
        - grant
      type: object
    UndoVoidResponse:
      properties:
        expired_minor:
          description: The credits that returned as expired or forfeited. They are not part of restored_minor.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        replayed:
          type: boolean
        restored_minor:
          description: The amount by which the balances of all affected wallets increased, apart from a scheduled grant that starts late.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        wallet:
          $ref: '#/components/schemas/Wallet'
      type: object
    UnearnedRow:
      description: UnearnedRow is the usage of one month that has brought no revenue, net of refunds.
      properties:
        currency:
          description: The unit of the credits, and its number of decimal places.
          type: string
        decimals:
          type: integer
        free_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        month:
          type: string
        unpaid_minor:
          description: Spending into debt, less what credits have repaid.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        unpriced_minor:
          description: Bought credits in a custom unit that have no price.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    UnfreezeBudgetRequest:
      properties:
        budget:
          maxLength: 257
          type: string
        idempotency_key:
          maxLength: 128
          type: string
      required:
        - budget
        - idempotency_key
      type: object
    UnfreezeBudgetResponse:
      properties:
        budget:
          $ref: '#/components/schemas/Budget'
        regions:
          allOf:
            - $ref: '#/components/schemas/RegionConfirmations'
          description: Set if the budget is shared with other regions.
        replayed:
          type: boolean
      type: object
    UpdateBudgetRequest:
      properties:
        alerts:
          allOf:
            - $ref: '#/components/schemas/BudgetAlerts'
          description: If set, replaces both alerts.
        budget:
          maxLength: 257
          type: string
        discount:
          allOf:
            - $ref: '#/components/schemas/Discount'
          description: If set, replaces the whole discount in this region. An empty one removes it. A code with its own payload keeps that payload. Approval rules for LIMIT also apply.
        display_name:
          maxLength: 128
          type: string
        end_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        idempotency_key:
          maxLength: 128
          type: string
        limits:
          allOf:
            - $ref: '#/components/schemas/BudgetLimits'
          description: If set, replaces the whole list of limits that apply to the budget.
        policy:
          allOf:
            - $ref: '#/components/schemas/BudgetPolicy'
          description: Unset policy fields are left unchanged. over_commit is replaced as a whole. To send refunds to the budget's unallocated bucket, set reversal_sink to the budget's own name.
        start_time:
          description: Set start_time or end_time to 1970-01-01T00:00:00Z to remove that bound.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        version:
          description: If nonzero, the update is rejected unless this is the current version.
          example: "42"
          pattern: ^[0-9]+$
          type: string
      required:
        - budget
        - idempotency_key
      type: object
    UpdateBudgetResponse:
      properties:
        budget:
          $ref: '#/components/schemas/Budget'
        regions:
          allOf:
            - $ref: '#/components/schemas/RegionConfirmations'
          description: Set if the call names the discount, start or end of a budget that is shared with other regions.
        replayed:
          type: boolean
      type: object
    UpdateCodeBatchRequest:
      properties:
        batch_id:
          maxLength: 128
          type: string
        no_claims:
          type: boolean
        paused:
          description: Each is left unchanged if unset.
          type: boolean
      required:
        - batch_id
      type: object
    UpdateCodeBatchResponse:
      properties:
        batch:
          $ref: '#/components/schemas/CodeBatch'
      type: object
    UpdateCodeRequest:
      properties:
        code:
          maxLength: 128
          type: string
        code_id:
          description: Set either code_id or code. Every other field is left unchanged if unset.
          maxLength: 128
          type: string
        end_time:
          description: Also replaces valid_for, if the code has a holder.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        exceptions:
          description: Maximums of single customers, as in UpdateLimit. A max of -1 removes the exception.
          items:
            $ref: '#/components/schemas/LimitException'
          type: array
        expected_payload:
          description: If set, the update is rejected with CODE_ILLEGAL_STATE unless the code's own payload is this one, or already the new one. Set it if you derive the new payload from one that you have read.
          maxLength: 1024
          type: string
        forever:
          description: Removes the end.
          type: boolean
        paused:
          type: boolean
        payload:
          description: An empty payload gives the code the discount of its campaign.
          maxLength: 1024
          type: string
        start_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        uses:
          description: The maximum number of uses, including those so far and those of all regions, or -1 for unlimited.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        uses_per_customer:
          description: 0 means no maximum. A customer's uses are counted only while there is one.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    UpdateCodeResponse:
      properties:
        coupon:
          $ref: '#/components/schemas/Coupon'
        regions:
          allOf:
            - $ref: '#/components/schemas/RegionConfirmations'
          description: For a shared code of a shared budget, which other regions have the change. Repeat the call to ask them again.
      type: object
    UpdateGrantRequest:
      properties:
        expire_time:
          description: The new expiry, in the future. Set either this field or never_expires.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        grant:
          description: The idempotency key of the request that created the grant.
          maxLength: 128
          type: string
        idempotency_key:
          description: 'Makes retries safe: requests with the same key take effect only once.'
          maxLength: 128
          type: string
        never_expires:
          type: boolean
        wallet:
          maxLength: 257
          type: string
      required:
        - wallet
        - idempotency_key
        - grant
      type: object
    UpdateGrantResponse:
      properties:
        replayed:
          type: boolean
        wallet:
          $ref: '#/components/schemas/Wallet'
      type: object
    UpdateLimitRequest:
      properties:
        alert_on_spend:
          description: Sets Limit.alert_on_spend in this region, for later holds.
          type: boolean
        alerts:
          allOf:
            - $ref: '#/components/schemas/LimitAlerts'
          description: Replaces the limit's alerts in this region. An empty list removes them.
        end_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        exceptions:
          description: Exceptions to add or change. A max of -1 removes the exception. Without end_time, an exception that has not ended keeps its end, and 1970-01-01T00:00:00Z removes the end.
          items:
            $ref: '#/components/schemas/LimitException'
          type: array
        expected_version:
          description: If set, the update is rejected with ILLEGAL_STATE unless the limit has this version, or already has the new values.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        limit:
          maxLength: 128
          type: string
        max:
          description: The new maximum. Like all fields of this request, it is left unchanged if unset.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        paused:
          type: boolean
        start_time:
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
      required:
        - limit
      type: object
    UpdateLimitResponse:
      properties:
        limit:
          $ref: '#/components/schemas/Limit'
        regions:
          allOf:
            - $ref: '#/components/schemas/RegionConfirmations'
          description: Set if the limit applies to a budget that is shared with other regions.
      type: object
    UpdateSinkRequest:
      properties:
        config:
          allOf:
            - $ref: '#/components/schemas/SinkConfig'
          description: The new configuration. If unset, it is left unchanged. A secret given as "***" keeps its value, except that a password or token must be sent again when the servers change.
        filter:
          allOf:
            - $ref: '#/components/schemas/EventFilter'
          description: The new filter. If unset, it is left unchanged.
        name:
          maxLength: 128
          type: string
        version:
          description: If nonzero, the update is rejected unless this is the current version.
          example: "42"
          pattern: ^[0-9]+$
          type: string
      required:
        - name
      type: object
    UpdateSinkResponse:
      properties:
        sink:
          $ref: '#/components/schemas/Sink'
      type: object
    UpdateWalletRequest:
      description: UpdateWalletRequest leaves unset fields unchanged. WalletPolicy describes the fields.
      properties:
        alert_below_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        clear_debt_cap:
          description: If true, the wallet has the default debt cap again. It excludes debt_cap_minor.
          type: boolean
        debt_cap_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        expected_version:
          description: If set, the update is rejected with BUDGET_CHANGED unless the wallet has this version, which GetBudget returns. A repeat is not checked.
          example: "42"
          pattern: ^[0-9]+$
          type: string
        idempotency_key:
          description: 'Makes retries safe: requests with the same key take effect only once.'
          maxLength: 128
          type: string
        late_settle:
          enum:
            - LATE_COMMIT_UNSPECIFIED
            - LATE_COMMIT_REJECT
            - LATE_COMMIT_RECLAIM
            - LATE_COMMIT_CASE
          type: string
        limits:
          allOf:
            - $ref: '#/components/schemas/BudgetLimits'
          description: Replaces the whole list of limits.
        max_lifetime:
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        more_alerts:
          allOf:
            - $ref: '#/components/schemas/WalletAlerts'
          description: Replaces the further thresholds. An empty list removes them.
        over_commit:
          allOf:
            - $ref: '#/components/schemas/OverCommit'
          description: Replaced as a whole.
        overdraft_minor:
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        refund_grace:
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        settle_into_debt:
          type: boolean
        wallet:
          maxLength: 257
          type: string
      required:
        - wallet
        - idempotency_key
      type: object
    UpdateWalletResponse:
      properties:
        replayed:
          type: boolean
        wallet:
          $ref: '#/components/schemas/Wallet'
      type: object
    UsageRecord:
      description: UsageRecord is a past use of a code, of limits, or of both. It moves no money, and counts even beyond a maximum.
      properties:
        amount_minor:
          description: Required if a limit counts money.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        attributes:
          additionalProperties:
            type: string
          description: Identify the subject. A code counts by the attribute customer.
          type: object
        code:
          type: string
        currency:
          type: string
        limits:
          items:
            type: string
          type: array
        usage_id:
          description: Identifies the use within its code or limit, such as an order ID. An update can correct its subject and time.
          type: string
        use_time:
          description: Selects the period of a limit. Required if a limit has periods.
          example: "2026-05-31T12:00:00Z"
          format: date-time
          type: string
        uses:
          description: Defaults to 1.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
      type: object
    VerifyChainRequest:
      properties:
        budget:
          maxLength: 257
          type: string
      required:
        - budget
      type: object
    VerifyChainResponse:
      properties:
        buckets:
          items:
            $ref: '#/components/schemas/BucketChain'
          type: array
        budget:
          type: string
        ok:
          description: True if every entry was read and verified. False if verification failed or an archive file is missing.
          type: boolean
      type: object
    VoidGrantRequest:
      properties:
        amount_minor:
          description: If set, takes back only this much of the unspent credits, and the grant stays valid. It must be positive.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        correlation_id:
          description: Your reference, such as the id of a refund. Exports show it. It does not affect the result.
          maxLength: 128
          type: string
        forgive:
          description: If true, the void reaches what into_debt does and takes back that price, but the customer owes nothing for the credits that are spent or held. Set it for a refund. It excludes keep_spent and into_debt.
          type: boolean
        grant:
          description: The idempotency key of the request that created the grant, or WalletPlan.grant.
          maxLength: 128
          type: string
        idempotency_key:
          description: 'Makes retries safe: requests with the same key take effect only once.'
          maxLength: 128
          type: string
        into_debt:
          description: 'Lets amount_minor reach all that a whole void would take, in any wallet: unspent credits first, then expired credits, then forfeited credits, and then spent credits, which become debt. It excludes keep_spent, but reaches what a void with keep_spent has left.'
          type: boolean
        keep_spent:
          description: If true, only the unspent credits are removed. The grant must have an expiry, a start, a priority or kinds.
          type: boolean
        total_minor:
          description: How much of the grant shall be gone in all, from 1 to its amount. The call takes this total less what earlier voids have taken, which may be nothing. It excludes amount_minor, and acts as into_debt unless forgive is set.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        up_to:
          description: Makes amount_minor a maximum, so the call takes what is left of the grant, which may be nothing. It requires into_debt or forgive.
          type: boolean
        wallet:
          maxLength: 257
          type: string
      required:
        - wallet
        - idempotency_key
        - grant
      type: object
    VoidGrantResponse:
      properties:
        expired_minor:
          description: The credits that had expired or were forfeited, and no longer count as breakage. They are not part of removed_minor.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        forgiven_minor:
          description: The spent or held credits that the customer does not owe, because of forgive. They are not part of removed_minor.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        removed_minor:
          description: The amount by which the balances of all affected wallets decreased.
          example: "1250"
          pattern: ^-?[0-9]+$
          type: string
        replayed:
          type: boolean
        wallet:
          $ref: '#/components/schemas/Wallet'
      type: object
    Wallet:
      properties:
        availability:
          description: For a gift card, what a new cart gets for its current code. For any other wallet, OPEN, FROZEN or CLOSED. Only GetWallet and ListWallets set it.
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
          allOf:
            - $ref: '#/components/schemas/WalletCard'
          description: The current code, if the wallet is a gift card. Only GetWallet and ListWallets set it.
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
          enum:
            - BUDGET_STATE_UNSPECIFIED
            - BUDGET_STATE_OPEN
            - BUDGET_STATE_FROZEN
            - BUDGET_STATE_CLOSED
          type: string
        top_up_due:
          description: True if the wallet is open, is below its lowest alert threshold, and has alerted for that threshold or for a refusal since its last grant. An automatic top-up should buy credits now.
          type: boolean
        wallet:
          type: string
      type: object
    WalletAlerts:
      description: WalletAlerts holds the value of WalletPolicy.more_alerts_below_minor.
      properties:
        below_minor:
          items:
            example: "1250"
            pattern: ^-?[0-9]+$
            type: string
          type: array
      type: object
    WalletCard:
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
    WalletChange:
      description: WalletChange is a wallet before and after a command.
      properties:
        after:
          $ref: '#/components/schemas/Wallet'
        before:
          allOf:
            - $ref: '#/components/schemas/Wallet'
          description: Unset if the command creates the wallet.
      type: object
    WalletGrant:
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
          enum:
            - PLAN_PERIOD_UNSPECIFIED
            - PLAN_PERIOD_DAY
            - PLAN_PERIOD_WEEK
            - PLAN_PERIOD_MONTH
            - PLAN_PERIOD_YEAR
          type: string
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
          description: How a settlement is handled after the hold has expired. Defaults to RECLAIM, because the work has already been done. RECLAIM also accepts a settlement after the hold was released.
          enum:
            - LATE_COMMIT_UNSPECIFIED
            - LATE_COMMIT_REJECT
            - LATE_COMMIT_RECLAIM
            - LATE_COMMIT_CASE
          type: string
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
          allOf:
            - $ref: '#/components/schemas/OverCommit'
          description: How far a settlement may exceed its hold. If unset, it may do so by any amount.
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
    WebhookCircuit:
      description: WebhookCircuit configures the circuit breaker, which suspends delivery to a failing receiver.
      properties:
        failures:
          description: The circuit opens after this many consecutive keys fail. Defaults to 5.
          type: integer
        open:
          description: The maximum time the circuit stays open. Defaults to the server's setting.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
      type: object
    WebhookKey:
      description: WebhookKey is a signing key in the Standard Webhooks format.
      properties:
        id:
          maxLength: 128
          type: string
        secret:
          description: '"whsec_" followed by the base64-encoded key.'
          maxLength: 4096
          type: string
      type: object
    WebhookSink:
      description: WebhookSink posts each event to a URL.
      properties:
        circuit:
          $ref: '#/components/schemas/WebhookCircuit'
        concurrency:
          description: The maximum number of requests in flight per node, each for a different event key. Defaults to 64.
          type: integer
        insecure:
          type: boolean
        keys:
          description: The signing keys. Each request is signed with every key. To rotate, add the new key after the old one, give it to the receiver, then remove the old key.
          items:
            $ref: '#/components/schemas/WebhookKey'
          type: array
        timeout:
          description: The timeout per request. Defaults to 10s.
          example: 900s
          pattern: ^-?[0-9]+(\.[0-9]+)?s$
          type: string
        tls:
          $ref: '#/components/schemas/SinkTls'
        url:
          description: An https URL. An http URL is allowed only if insecure is set. Responses show its path and query values as "***".
          maxLength: 2048
          type: string
      type: object
    WhatIf:
      description: WhatIf is the circumstances in which staff try a cart.
      properties:
        campaign:
          description: The campaign whose discount the draft replaces, if any. Its dates still apply.
          maxLength: 257
          type: string
        draft:
          allOf:
            - $ref: '#/components/schemas/Discount'
          description: A discount that no campaign has yet. It applies as if an automatic campaign had it.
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
  /coffer.v1.ApprovalService/Approve:
    post:
      description: |-
        Approve approves a request. The last required approval executes the command, and the response contains its result. Approving a request that has already taken effect sets replayed.

        Earlier approvals are void if the amount, the benefit or the budget's definition changes. The same command reopens an expired request. A request is rejected if Resolve voids its command, or if at its last approval the budget is closed, the order archived or the benefit spent. So is an update of a budget's discount, limits, alerts or over-commit after any change.
      operationId: ApprovalApprove
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ApproveRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ApproveResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Approve
      tags:
        - ApprovalService
  /coffer.v1.ApprovalService/GetApproval:
    post:
      description: GetApproval returns a request with the last 64 steps of its history.
      operationId: ApprovalGetApproval
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetApprovalRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetApprovalResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetApproval
      tags:
        - ApprovalService
  /coffer.v1.ApprovalService/GetApprovalPolicy:
    post:
      description: GetApprovalPolicy returns the rules that determine which commands require approval.
      operationId: ApprovalGetApprovalPolicy
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetApprovalPolicyRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetApprovalPolicyResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetApprovalPolicy
      tags:
        - ApprovalService
  /coffer.v1.ApprovalService/ListApprovals:
    post:
      operationId: ApprovalListApprovals
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListApprovalsRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListApprovalsResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListApprovals
      tags:
        - ApprovalService
  /coffer.v1.ApprovalService/Reject:
    post:
      description: |-
        Reject rejects a request. The same command then gets APPROVAL_REJECTED until the request expires.

        A proposer who rejects their own request withdraws it, also after its rejection, and can then send the command again.
      operationId: ApprovalReject
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RejectRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RejectResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Reject
      tags:
        - ApprovalService
  /coffer.v1.ApprovalService/SetApprovalPolicy:
    post:
      description: SetApprovalPolicy replaces all rules. If the current policy has any rules, the change itself requires approval.
      operationId: ApprovalSetApprovalPolicy
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/SetApprovalPolicyRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SetApprovalPolicyResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: SetApprovalPolicy
      tags:
        - ApprovalService
  /coffer.v1.BudgetService/CloseBudget:
    post:
      description: CloseBudget makes a budget reject new reservations permanently. Existing reservations can still be committed, released and refunded.
      operationId: BudgetCloseBudget
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CloseBudgetRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CloseBudgetResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: CloseBudget
      tags:
        - BudgetService
  /coffer.v1.BudgetService/CreateBudget:
    post:
      description: |-
        CreateBudget creates a campaign, which pays for the discounts of one promotion. The campaign is empty until you call FundBudget.

        Repeating the call with the same values changes nothing. The same name with other values is an IDEMPOTENCY_CONFLICT.
      operationId: BudgetCreateBudget
      parameters:
        - $ref: '#/components/parameters/tenant'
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
        - BudgetService
  /coffer.v1.BudgetService/DefundBudget:
    post:
      description: DefundBudget withdraws available funds from a campaign, or the credits that a wallet would spend last.
      operationId: BudgetDefundBudget
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/DefundBudgetRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DefundBudgetResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: DefundBudget
      tags:
        - BudgetService
  /coffer.v1.BudgetService/FreezeBudget:
    post:
      description: FreezeBudget makes a budget reject new reservations until UnfreezeBudget is called. Freezing, unfreezing or closing a shared budget applies to all of its regions.
      operationId: BudgetFreezeBudget
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/FreezeBudgetRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FreezeBudgetResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: FreezeBudget
      tags:
        - BudgetService
  /coffer.v1.BudgetService/FundBudget:
    post:
      description: |-
        FundBudget adds money to a campaign. Orders get the campaign's discounts only while its money lasts.

        The money is spread evenly over the campaign's buckets.
      operationId: BudgetFundBudget
      parameters:
        - $ref: '#/components/parameters/tenant'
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
        - BudgetService
  /coffer.v1.BudgetService/GetBuckets:
    post:
      description: GetBuckets returns the funds and load of each bucket of a budget. Rates and counters cover only the node that serves the request.
      operationId: BudgetGetBuckets
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetBucketsRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetBucketsResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetBuckets
      tags:
        - BudgetService
  /coffer.v1.BudgetService/GetBudget:
    post:
      operationId: BudgetGetBudget
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetBudgetRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetBudgetResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetBudget
      tags:
        - BudgetService
  /coffer.v1.BudgetService/GetShares:
    post:
      description: GetShares returns each region's share of a shared budget and the amounts in transit between regions.
      operationId: BudgetGetShares
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetSharesRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetSharesResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetShares
      tags:
        - BudgetService
  /coffer.v1.BudgetService/GetSpending:
    post:
      description: GetSpending returns the balances of a budget or wallet at evenly spaced times, ending now. Use it to estimate the spending rate and when the funds will be exhausted.
      operationId: BudgetGetSpending
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetSpendingRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetSpendingResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetSpending
      tags:
        - BudgetService
  /coffer.v1.BudgetService/ListBudgetChanges:
    post:
      description: ListBudgetChanges lists the changes to a budget's settings and state with their old and new values, newest first.
      operationId: BudgetListBudgetChanges
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListBudgetChangesRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListBudgetChangesResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListBudgetChanges
      tags:
        - BudgetService
  /coffer.v1.BudgetService/ListBudgets:
    post:
      description: ListBudgets lists promotion budgets. Use CreditService to list wallets.
      operationId: BudgetListBudgets
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListBudgetsRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListBudgetsResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListBudgets
      tags:
        - BudgetService
  /coffer.v1.BudgetService/ReceiveShare:
    post:
      description: ReceiveShare credits funds sent by another region. It is called by the nodes of the sending region.
      operationId: BudgetReceiveShare
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReceiveShareRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReceiveShareResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ReceiveShare
      tags:
        - BudgetService
  /coffer.v1.BudgetService/RecoverShare:
    post:
      description: RecoverShare takes over the last known remaining funds of a permanently lost region. The region must be drained first, and the call may require approval. It takes effect only once.
      operationId: BudgetRecoverShare
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RecoverShareRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RecoverShareResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: RecoverShare
      tags:
        - BudgetService
  /coffer.v1.BudgetService/ReshardBudget:
    post:
      description: ReshardBudget changes the number of buckets of a live budget. Existing reservations stay in their buckets. The available funds are spread evenly over the new buckets in the same transaction.
      operationId: BudgetReshardBudget
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReshardBudgetRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReshardBudgetResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ReshardBudget
      tags:
        - BudgetService
  /coffer.v1.BudgetService/SendShare:
    post:
      description: SendShare transfers funds of a shared budget to another region. The funds leave this region immediately and are credited to the other region exactly once, as soon as it is reachable.
      operationId: BudgetSendShare
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/SendShareRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SendShareResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: SendShare
      tags:
        - BudgetService
  /coffer.v1.BudgetService/UnfreezeBudget:
    post:
      operationId: BudgetUnfreezeBudget
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/UnfreezeBudgetRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/UnfreezeBudgetResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: UnfreezeBudget
      tags:
        - BudgetService
  /coffer.v1.BudgetService/UpdateBudget:
    post:
      description: |-
        UpdateBudget changes the discount, policy, display name, validity period, alerts or limits of a live budget. Unset fields are left unchanged. Existing reservations are kept and follow the new policy.

        The discount, start and end of a shared budget change in all of its regions, and need approval only in the region that takes the call. The other fields change in that region alone.
      operationId: BudgetUpdateBudget
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/UpdateBudgetRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/UpdateBudgetResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: UpdateBudget
      tags:
        - BudgetService
  /coffer.v1.CaseService/CloseCase:
    post:
      description: |-
        CloseCase dismisses a case that requires no action. The same discrepancy does not reopen it. A case with a settle_command cannot be dismissed; run that command instead. An open request to repair the case ends with it.

        An altered ledger is never repaired. Once its case is closed, the audit lists the fault as known, and any other fault opens a new case. The approval rule for APPROVAL_OPERATION_ACKNOWLEDGE applies to closing such a case.
      operationId: CaseCloseCase
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CloseCaseRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CloseCaseResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: CloseCase
      tags:
        - CaseService
  /coffer.v1.CaseService/GetCase:
    post:
      description: GetCase returns a case with its order's history, the resolutions of recent cases of the same kind, and a suggested repair command.
      operationId: CaseGetCase
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetCaseRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetCaseResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetCase
      tags:
        - CaseService
  /coffer.v1.CaseService/ListCases:
    post:
      description: ListCases lists cases, open ones first, then by descending severity of their kind, and oldest first within a kind.
      operationId: CaseListCases
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListCasesRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListCasesResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListCases
      tags:
        - CaseService
  /coffer.v1.CaseService/RestoreEvents:
    post:
      description: RestoreEvents recreates the missing events of an EVENT_GAP case at their original positions, delivers them to sinks that have already passed the gap, and closes the case. It is subject to the approval rule for APPROVAL_OPERATION_ACKNOWLEDGE.
      operationId: CaseRestoreEvents
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RestoreEventsRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RestoreEventsResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: RestoreEvents
      tags:
        - CaseService
  /coffer.v1.CouponService/CancelCodeBatch:
    post:
      description: CancelCodeBatch stops a batch, even a completed one, and revokes its codes, used or not, in the background. Uploaded codes that never became usable are deleted.
      operationId: CouponCancelCodeBatch
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CancelCodeBatchRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CancelCodeBatchResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: CancelCodeBatch
      tags:
        - CouponService
  /coffer.v1.CouponService/CheckCode:
    post:
      description: |-
        CheckCode reports whether an order could redeem a code now, and returns what a pricing engine needs. It writes nothing but a failed guess. It answers as the order's next revision would, so what the order holds is available.

        It also tells a shopper the balance of a gift card. A card is valid while other orders hold all of its balance, and is rejected with INSUFFICIENT_BUDGET once it is spent.

        CODE_REFUSED is the same for unknown, used, expired and other customers' codes, and for a missing customer. This call and ExplainOrder tell the true reason to every role but service and checkout. ListRefusals omits refused codes for the role service.
      operationId: CouponCheckCode
      parameters:
        - $ref: '#/components/parameters/tenant'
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
        - CouponService
  /coffer.v1.CouponService/CheckCodes:
    post:
      description: CheckCodes makes several checks in one call. Each succeeds or fails on its own, and their guesses count in order.
      operationId: CouponCheckCodes
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CheckCodesRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CheckCodesResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: CheckCodes
      tags:
        - CouponService
  /coffer.v1.CouponService/ClaimCode:
    post:
      description: |-
        ClaimCode takes one code from a budget's stock and assigns it to a customer. It reserves no money. A rejected claim is not recorded, so its key can be sent again.

        Claims take from all batches of the budget, and skip used codes. Fund the budget for the share of claimed codes that you expect to be redeemed. A budget that was never funded, or has spent all its funds, rejects claims with INSUFFICIENT_BUDGET.
      operationId: CouponClaimCode
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ClaimCodeRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ClaimCodeResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ClaimCode
      tags:
        - CouponService
  /coffer.v1.CouponService/ClaimCodes:
    post:
      description: ClaimCodes makes several claims in one call. Each succeeds or is rejected on its own.
      operationId: CouponClaimCodes
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ClaimCodesRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ClaimCodesResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ClaimCodes
      tags:
        - CouponService
  /coffer.v1.CouponService/CreateCode:
    post:
      description: |-
        CreateCode creates a code that shoppers can type, such as SAVE10. It gives the discount of its campaign, unless terms.payload states another.

        Repeating the call with the same values returns the same code.

        A caller with the role service may create only generated codes for wallets. It may create any wallet's first code, and further codes for a wallet that it has created and that has no revoked or paused code.

        Once a shared code has ended or is revoked, you can create its text again with another budget or other terms. The new code has its own ID and counts.
      operationId: CouponCreateCode
      parameters:
        - $ref: '#/components/parameters/tenant'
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
        - CouponService
  /coffer.v1.CouponService/FindGiftCards:
    post:
      description: FindGiftCards lists the gift cards whose codes end in the given characters, or all of them. The codes are masked.
      operationId: CouponFindGiftCards
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/FindGiftCardsRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FindGiftCardsResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: FindGiftCards
      tags:
        - CouponService
  /coffer.v1.CouponService/GenerateCodes:
    post:
      description: |-
        GenerateCodes starts a batch that adds random unique codes to a budget.

        While orders or claims arrive, batches slow down to at most 2,000 codes per second.
      operationId: CouponGenerateCodes
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GenerateCodesRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GenerateCodesResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GenerateCodes
      tags:
        - CouponService
  /coffer.v1.CouponService/GetCode:
    post:
      description: GetCode returns a code by its ID or, for operators and proposers, by its text.
      operationId: CouponGetCode
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetCodeRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetCodeResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetCode
      tags:
        - CouponService
  /coffer.v1.CouponService/GetCodeBatch:
    post:
      description: GetCodeBatch returns a batch and its progress.
      operationId: CouponGetCodeBatch
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetCodeBatchRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetCodeBatchResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetCodeBatch
      tags:
        - CouponService
  /coffer.v1.CouponService/GetCodeRedemptions:
    post:
      description: GetCodeRedemptions counts the uses of all codes of a budget in this region.
      operationId: CouponGetCodeRedemptions
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetCodeRedemptionsRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetCodeRedemptionsResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetCodeRedemptions
      tags:
        - CouponService
  /coffer.v1.CouponService/GetCodeStock:
    post:
      description: GetCodeStock counts a budget's codes.
      operationId: CouponGetCodeStock
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetCodeStockRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetCodeStockResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetCodeStock
      tags:
        - CouponService
  /coffer.v1.CouponService/ImportCodes:
    post:
      description: ImportCodes uploads unique codes. Send a long list in several calls that differ only in offset and rows. A call with a bad or duplicate row is rejected whole, and no code is usable until all rows have arrived.
      operationId: CouponImportCodes
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ImportCodesRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ImportCodesResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ImportCodes
      tags:
        - CouponService
  /coffer.v1.CouponService/IssueCodes:
    post:
      description: IssueCodes uploads a list of customers, each of whom gets one random unique code. Long lists are sent as for ImportCodes.
      operationId: CouponIssueCodes
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/IssueCodesRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/IssueCodesResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: IssueCodes
      tags:
        - CouponService
  /coffer.v1.CouponService/ListCodeBatches:
    post:
      description: ListCodeBatches lists batches by ID.
      operationId: CouponListCodeBatches
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListCodeBatchesRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListCodeBatchesResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListCodeBatches
      tags:
        - CouponService
  /coffer.v1.CouponService/ListCodes:
    post:
      description: ListCodes lists the codes of a budget or of one of its batches. A page may be short and still have a next token.
      operationId: CouponListCodes
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListCodesRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListCodesResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListCodes
      tags:
        - CouponService
  /coffer.v1.CouponService/ListCustomerCodes:
    post:
      description: ListCustomerCodes lists the codes that a customer has claimed or was issued. The role checkout gets whole coupons, and no gift cards.
      operationId: CouponListCustomerCodes
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListCustomerCodesRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListCustomerCodesResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListCustomerCodes
      tags:
        - CouponService
  /coffer.v1.CouponService/RevokeCode:
    post:
      description: |-
        RevokeCode ends a code, even one that an order holds or has spent. An order that holds a coupon keeps its amount and can commit it. A gift card pays nothing more, and its holds end. A shared code of a shared budget is revoked in all regions.

        A usable code is never deleted.
      operationId: CouponRevokeCode
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RevokeCodeRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RevokeCodeResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: RevokeCode
      tags:
        - CouponService
  /coffer.v1.CouponService/UpdateCode:
    post:
      description: UpdateCode changes, pauses or resumes a code, and keeps its counts. A later end revives an expired code. Approval rules for LIMIT apply, except to a pause, and those for UPDATE apply to the payload. A shared code of a shared budget changes in all regions.
      operationId: CouponUpdateCode
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/UpdateCodeRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/UpdateCodeResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: UpdateCode
      tags:
        - CouponService
  /coffer.v1.CouponService/UpdateCodeBatch:
    post:
      description: |-
        UpdateCodeBatch pauses or resumes the codes of a finished batch, or excludes them from claims. The batch is RUNNING until the change has reached every code. Approval rules for LIMIT apply, except to a pause or an exclusion.

        To change other terms, such as the end, call UpdateCode for each code.
      operationId: CouponUpdateCodeBatch
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/UpdateCodeBatchRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/UpdateCodeBatchResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: UpdateCodeBatch
      tags:
        - CouponService
  /coffer.v1.CreditService/Charge:
    post:
      description: |-
        Charge takes a known price from a wallet before the work starts. Call Refund if the work fails, and Reclaim if it succeeds.

        A charge takes its whole amount or nothing. A rejection for insufficient credit is final for that attempt, so try again with the next attempt number. Pass the same attempt to Refund and Reclaim.
      operationId: CreditCharge
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ChargeRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ChargeResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Charge
      tags:
        - CreditService
  /coffer.v1.CreditService/CreateWallet:
    post:
      description: |-
        CreateWallet creates an empty wallet for one customer's usage credits or store credit. Add credits with Grant.

        Repeating the call with the same values changes nothing. The same name with other values is an IDEMPOTENCY_CONFLICT.
      operationId: CreditCreateWallet
      parameters:
        - $ref: '#/components/parameters/tenant'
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
        - CreditService
  /coffer.v1.CreditService/EndPlan:
    post:
      description: EndPlan stops a recurring grant. The credits of the current period remain spendable until it ends.
      operationId: CreditEndPlan
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/EndPlanRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/EndPlanResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: EndPlan
      tags:
        - CreditService
  /coffer.v1.CreditService/ExtendGiftCard:
    post:
      description: ExtendGiftCard gives a gift card a later end. If the card has ended, its expired credits return. Grants that last longer keep their end, and if all of them do, the call is rejected with GRANT_ILLEGAL_STATE.
      operationId: CreditExtendGiftCard
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ExtendGiftCardRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ExtendGiftCardResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ExtendGiftCard
      tags:
        - CreditService
  /coffer.v1.CreditService/GetJob:
    post:
      operationId: CreditGetJob
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetJobRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetJobResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetJob
      tags:
        - CreditService
  /coffer.v1.CreditService/GetWallet:
    post:
      description: GetWallet returns the balance of a wallet or gift card, with its held credits, debt and grants.
      operationId: CreditGetWallet
      parameters:
        - $ref: '#/components/parameters/tenant'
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
        - CreditService
  /coffer.v1.CreditService/Grant:
    post:
      description: |-
        Grant adds credits to a wallet. Call it once the customer has paid, with the payment's id as idempotency_key. State the price too, because Coffer computes your revenue from it.

        Credits with an expiry, a priority or kinds are tracked as a separate grant. Such grants are spent before the wallet's general balance, by lowest priority value and then by earliest expiry. Refunds return to the grant that paid. When a grant expires, a BREAKAGE entry removes its remaining credits.

        To renew a subscription, name the last period's grant in replaces. To bill a debt, set overage.
      operationId: CreditGrant
      parameters:
        - $ref: '#/components/parameters/tenant'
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
        - CreditService
  /coffer.v1.CreditService/Hold:
    post:
      description: |-
        Hold sets credits aside for a piece of work, so that other work cannot spend them. Hold the most that the work can cost, and start only if the call succeeds. Afterwards call Settle, or ReleaseHold if the work has failed.

        A hold that expires bills its running total or its rejected settlement, and otherwise nothing. A rejection for insufficient credit is final even after a top-up, so try again with a new job_id or the next attempt.

        Running totals keep a hold alive; see Settle. To extend it by a time of your choice, call ReservationService.Extend with the job's ID as order_id and the benefit key "$job".
      operationId: CreditHold
      parameters:
        - $ref: '#/components/parameters/tenant'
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
        - CreditService
  /coffer.v1.CreditService/ListWallets:
    post:
      operationId: CreditListWallets
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListWalletsRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListWalletsResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListWallets
      tags:
        - CreditService
  /coffer.v1.CreditService/MergeWallets:
    post:
      description: MergeWallets closes a wallet and moves its credits, with their terms, to another. Later refunds and releases follow.
      operationId: CreditMergeWallets
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/MergeWalletsRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/MergeWalletsResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: MergeWallets
      tags:
        - CreditService
  /coffer.v1.CreditService/Reclaim:
    post:
      description: |-
        Reclaim records that a job succeeded. Call it on every success. If the job was refunded, it is charged again, even if that puts the wallet into debt. Otherwise no credits move. In both cases, later failures are not refunded.

        A reclaim takes the same credits that the refund returned, even if they have expired since. Beyond the debt cap, it is rejected with DEBT_CAP and opens an UNPAID_WORK case. Send it again once the wallet has credits.

        If the charge has a total, a reclaim only collects its unpaid rest.
      operationId: CreditReclaim
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CreditServiceReclaimRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CreditServiceReclaimResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Reclaim
      tags:
        - CreditService
  /coffer.v1.CreditService/RedeemCode:
    post:
      description: |-
        RedeemCode uses a coupon code once, has its budget spend an amount, and grants that amount to a wallet as free credits, in one transaction. After APPROVAL_REQUIRED the budget has paid, and the credits follow with the approval. If the request is rejected or expires, the money and the code's use return.

        To take a redemption back, refund its order. The wallet loses as many credits, and spent credits become debt. Voiding the grant alone returns nothing to the budget. After both a refund and a void, the wallet has lost the larger amount, and the void cannot be undone while the refund stands.
      operationId: CreditRedeemCode
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RedeemCodeRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RedeemCodeResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: RedeemCode
      tags:
        - CreditService
  /coffer.v1.CreditService/Refund:
    post:
      description: |-
        Refund gives the credits of a charge back to the wallet. To refund work that was delivered, state an amount and a refund_id. Such a refund is final.

        Without an amount, the call reports that the work has failed, and returns the whole charge at most once. After Charge, send that call on every failure. It is rejected with JOB_DELIVERED if the work's success was reported first.
      operationId: CreditRefund
      parameters:
        - $ref: '#/components/parameters/tenant'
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
        - CreditService
  /coffer.v1.CreditService/ReleaseHold:
    post:
      description: |-
        ReleaseHold returns held credits to the wallet, so that the customer pays nothing. Call it when the work has failed.

        The release drops a running total, but a later ended or final total still bills. If the release arrives before its Charge or Hold, that Charge or Hold is rejected.
      operationId: CreditReleaseHold
      parameters:
        - $ref: '#/components/parameters/tenant'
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
        - CreditService
  /coffer.v1.CreditService/ReplaceGiftCard:
    post:
      description: ReplaceGiftCard revokes the codes of a gift card, ends their holds, and gives the card a new code. The balance and the end stay. A card that was revoked, or whose customer was erased, pays again.
      operationId: CreditReplaceGiftCard
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReplaceGiftCardRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReplaceGiftCardResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ReplaceGiftCard
      tags:
        - CreditService
  /coffer.v1.CreditService/SellGiftCard:
    post:
      description: |-
        SellGiftCard creates a gift card, and returns its code. Call it once the buyer has paid, and name that order. To spend the card, send its code to HoldCart.

        The call creates a wallet, its grant and its code in one transaction. Repeating the call returns the code again, but only to the same caller. After APPROVAL_REQUIRED, the card is empty until the request is approved.
      operationId: CreditSellGiftCard
      parameters:
        - $ref: '#/components/parameters/tenant'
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
        - CreditService
  /coffer.v1.CreditService/SetPlan:
    post:
      description: |-
        SetPlan creates a recurring grant, or changes the terms that it states. A new plan grants the current period in full. A change applies from the next period, unless it is immediate.

        Credits that have rolled over are spent first, and the oldest credits expire beyond the rollover cap. A charge just after a renewal already has the new credits, and periods missed in an outage are caught up.
      operationId: CreditSetPlan
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/SetPlanRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SetPlanResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: SetPlan
      tags:
        - CreditService
  /coffer.v1.CreditService/Settle:
    post:
      description: |-
        Settle bills the actual cost of the work, and returns the rest of its hold to the wallet. Retry until Coffer answers: the customer pays only once.

        By default, the cost may exceed the hold and the wallet's limits by any amount, also after the hold has ended. What the wallet lacks becomes debt, up to its debt cap; see WalletPolicy. Held credits still pay if their grant has expired meanwhile.

        With a stage, the amount and the usage are the charge's totals so far. Send running totals during the work, an ended total when it stops, and a final total if you learn the true cost later. They may arrive in any order. An ended or final total bills or refunds the difference to what is billed, and a refund may need approval. It bills what fits the wallet. The rest is unpaid_minor and opens an UNPAID_WORK case, until a repeat or Reclaim collects it.

        Without a stage, a settlement is final, and is accepted or rejected whole. A rejected settlement keeps the hold and records its cost. Repeat it once there is room, or settle for less. If the hold expires first, it bills what fits of that cost. If it is released, the whole cost gets the case.
      operationId: CreditSettle
      parameters:
        - $ref: '#/components/parameters/tenant'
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
        - CreditService
  /coffer.v1.CreditService/Statement:
    post:
      description: 'Statement returns a page of a wallet''s account statement up to a cutoff: its rows in either order, or its totals by day or by attribute.'
      operationId: CreditStatement
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/StatementRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/StatementResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Statement
      tags:
        - CreditService
  /coffer.v1.CreditService/SyncPayment:
    post:
      description: |-
        SyncPayment turns a payment into credits, and its refunds and disputes into voids. Send the payment as your provider has it now, on every webhook. Calls may repeat, run at the same time and arrive in any order.

        The credits are granted once, when the payment is first paid or invoiced, and the terms of that call stand. Refunds void their share of the credits, and forgive what is spent. Open and lost disputes void further credits, and what is spent of those becomes debt. Credits that you have voided by hand count towards both, and never return.

        If the wallet was merged, its successor gets the credits. If a grant or a void needs approval, the call fails with APPROVAL_REQUIRED. Repeat it after the approval.
      operationId: CreditSyncPayment
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/SyncPaymentRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SyncPaymentResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: SyncPayment
      tags:
        - CreditService
  /coffer.v1.CreditService/TransferCredits:
    post:
      description: |-
        TransferCredits moves unspent credits to another wallet. They keep their name, terms and origin, but those of a plan no longer roll over. Voiding their grant takes them back from the other wallet too.

        Approval rules for both funding and defunding apply. Credits cannot move to a wallet whose prices are in another currency.
      operationId: CreditTransferCredits
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/TransferCreditsRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/TransferCreditsResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: TransferCredits
      tags:
        - CreditService
  /coffer.v1.CreditService/UndoVoid:
    post:
      description: |-
        UndoVoid reverses a VoidGrant with the same grant and amount. The credits return with their terms, the void's debt is cancelled, and credits that have repaid it return too. What would have expired in the meantime expires at once.

        Charges made during the void keep the credits that paid for them. A partial undo cancels debts first, and serves other wallets before the grant's own. Approval rules for funding apply. The void of an import has no undo; grant the amount again. If a return has counted the void of a gift card, undo that return first.
      operationId: CreditUndoVoid
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/UndoVoidRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/UndoVoidResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: UndoVoid
      tags:
        - CreditService
  /coffer.v1.CreditService/UpdateGrant:
    post:
      description: |-
        UpdateGrant changes the expiry of a grant that has not expired.

        Spent credits return with the new expiry if they are refunded. Credits that were transferred to another wallet keep the old expiry. The grant "$card" stands for all of the wallet's grants.
      operationId: CreditUpdateGrant
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/UpdateGrantRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/UpdateGrantResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: UpdateGrant
      tags:
        - CreditService
  /coffer.v1.CreditService/UpdateWallet:
    post:
      description: UpdateWallet changes a wallet's policy or limits. Lowering the overdraft or debt cap does not affect existing debt.
      operationId: CreditUpdateWallet
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/UpdateWalletRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/UpdateWalletResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: UpdateWallet
      tags:
        - CreditService
  /coffer.v1.CreditService/VoidGrant:
    post:
      description: |-
        VoidGrant takes back one grant, at any age, and also from the wallets that its credits have moved to. What was spent of it is collected from the wallet's other credits, and the rest becomes debt, even beyond the debt cap. Credits that expired or were defunded are not collected, but the expired ones no longer count as breakage. For a refund, set forgive, so that the customer owes nothing.

        A void also takes held credits. After a transfer, each wallet owes what it has spent itself. Voided credits pay for nothing later, so a late settlement takes other credits or becomes debt.
      operationId: CreditVoidGrant
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/VoidGrantRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/VoidGrantResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: VoidGrant
      tags:
        - CreditService
  /coffer.v1.CustomerService/EraseCustomer:
    post:
      description: |-
        EraseCustomer starts a task that removes a customer's personal data, and cannot be undone. If the customer has an unfinished erasure, it returns that one, which then checks again what it waits for.

        An e-mail address matches in any case, unless it is the customer's ID. Any other value must match exactly. In orders that a limit with --fold has counted by that attribute, every spelling that the limit treats as the same is erased. If nothing matches, the erasure ends with nobody_found.

        An erasure is WAITING while the customer has holds. Unless it ignores balances, it also waits for money in the wallets and gift cards that they hold or have used, and for open requests to change those. It lists what it could not reach, and publishes coffer.customer.erased.v1. Balances do not change, and refunds still work.

        It erases the attributes of the customer's orders, including benefits that left the cart before the customer logged in, and the usage totals that include the customer's charges. It erases the customer's counters, exceptions and failed guesses, and the holder of their codes. It erases the values of those attributes in reasons, messages, tasks and sagas, unless another order has the same value. A value of under 8 bytes is recognized only after its attribute's name, as in "customer 42". Regions keep the subject of a removed exception among the latest changes that they exchange, and the result says so.

        It erases the customer's imported uses, also under limits that count by another attribute. The use's ID links those, so give each use an ID of its own in all files. A use is not found if neither its code nor a limit counts by the attribute that you erase. If usage import --update replaces an attribute such as an e-mail address, the earlier value stays in its emptied counter, and no longer belongs to the customer. Erase it with --by.

        A reason typed into the console stays out of the hash chain. The entry holds a reference such as reason:K7PA3C5VW2ZQM, and the API, exports and events show the text in its place. Archive files that you read directly, and the entries of a case's evidence, show the reference.

        An erasure replaces the whole text with "erased" if it mentions the customer, or was given for one of their orders or wallets, including a shared wallet that paid for them and one into which they redeemed a code. The author's name stays. The digest of an entry or event covers the text as shown, so it changes then. The hash chain does not. The reasons of refunds, of votes, and of closed cases and facts about the customer's orders are erased likewise.
      operationId: CustomerEraseCustomer
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/EraseCustomerRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/EraseCustomerResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: EraseCustomer
      tags:
        - CustomerService
  /coffer.v1.CustomerService/GetErasure:
    post:
      description: GetErasure returns the progress of an erasure.
      operationId: CustomerGetErasure
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetErasureRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetErasureResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetErasure
      tags:
        - CustomerService
  /coffer.v1.FactService/GetFact:
    post:
      operationId: FactGetFact
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetFactRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetFactResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetFact
      tags:
        - FactService
  /coffer.v1.FactService/ListFacts:
    post:
      description: ListFacts lists the facts in one state, oldest first, or all facts, sorted by order id.
      operationId: FactListFacts
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListFactsRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListFactsResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListFacts
      tags:
        - FactService
  /coffer.v1.FactService/ResolveFact:
    post:
      description: |-
        ResolveFact closes an exception that an operator has handled manually.

        If that writes money off or accepts a shortfall, the approval rules for refunds apply.
      operationId: FactResolveFact
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ResolveFactRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ResolveFactResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ResolveFact
      tags:
        - FactService
  /coffer.v1.FactService/RetryFact:
    post:
      description: |-
        RetryFact tries to apply a pending fact or an exception immediately.

        Repairing the order also retries the fact: at once, or with the order's next reconciliation if the node fails in between.
      operationId: FactRetryFact
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RetryFactRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RetryFactResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: RetryFact
      tags:
        - FactService
  /coffer.v1.FactService/SubmitFacts:
    post:
      description: SubmitFacts submits up to 100 facts. Each is accepted or rejected independently. Submitting a duplicate returns the fact's current state.
      operationId: FactSubmitFacts
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/SubmitFactsRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SubmitFactsResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: SubmitFacts
      tags:
        - FactService
  /coffer.v1.ImportService/ImportRecords:
    post:
      description: ImportRecords stores records in one transaction. Each succeeds or is rejected on its own. A record states what the other system knows, so sending it again changes nothing, even after its code or wallet has been used here.
      operationId: ImportImportRecords
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ImportRecordsRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ImportRecordsResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ImportRecords
      tags:
        - ImportService
  /coffer.v1.ImportService/ListImportTargets:
    post:
      description: ListImportTargets lists what imports can change, so that a caller can find what an export leaves out or misspells.
      operationId: ImportListImportTargets
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListImportTargetsRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListImportTargetsResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListImportTargets
      tags:
        - ImportService
  /coffer.v1.KeyService/CreateKey:
    post:
      description: CreateKey creates a key and returns its token once. If the response is lost, rotate the key.
      operationId: KeyCreateKey
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CreateKeyRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CreateKeyResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: CreateKey
      tags:
        - KeyService
  /coffer.v1.KeyService/ListKeys:
    post:
      description: ListKeys returns all of the tenant's keys, ordered by name.
      operationId: KeyListKeys
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListKeysRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListKeysResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListKeys
      tags:
        - KeyService
  /coffer.v1.KeyService/RevokeKey:
    post:
      description: RevokeKey ends a key's tokens, streams and console sessions on all nodes. Its name can then be used again.
      operationId: KeyRevokeKey
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RevokeKeyRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RevokeKeyResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: RevokeKey
      tags:
        - KeyService
  /coffer.v1.KeyService/RotateKey:
    post:
      description: RotateKey gives a key a new token and returns it once.
      operationId: KeyRotateKey
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RotateKeyRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RotateKeyResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: RotateKey
      tags:
        - KeyService
  /coffer.v1.LedgerService/ExplainOrder:
    post:
      description: ExplainOrder returns a timeline of an order's state transitions, including duplicate and rejected commands. Duplicates and rejections from the last second may be missing.
      operationId: LedgerExplainOrder
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ExplainOrderRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ExplainOrderResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ExplainOrder
      tags:
        - LedgerService
  /coffer.v1.LedgerService/ListEntries:
    post:
      description: ListEntries lists the entries of a budget, bucket by bucket.
      operationId: LedgerListEntries
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListEntriesRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListEntriesResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListEntries
      tags:
        - LedgerService
  /coffer.v1.LedgerService/ListRefusals:
    post:
      description: 'ListRefusals returns a customer''s latest refused orders, or counts a budget''s refused orders by reason. Refusals write no entries and come from a best-effort log: those from the last second, a crash or an overload may be missing.'
      operationId: LedgerListRefusals
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListRefusalsRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListRefusalsResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListRefusals
      tags:
        - LedgerService
  /coffer.v1.LedgerService/Locate:
    post:
      description: |-
        Locate says which of the given orders, wallets, codes and fundings this region has. The nodes of other regions call it after they have missed one, and before a call that may be a retry. Questions about unknown codes are limited, and are left unanswered beyond that.

        A region waits up to a second for the answer. Without an answer, the misdirected call gets the response that it would get without regions, such as RESERVATION_NOT_FOUND.

        A cart whose home names another region gets WRONG_REGION without a question. But a cart with no benefits, or only with this region's own, succeeds and is a separate order here. An order without benefits whose first revision is 1 counts as local, so its payment asks nobody, and no case opens if another region has the same order. That is why each cart must go to its home.

        A commit, refund, settlement or read of another region's order or charge gets WRONG_REGION. So does a call with another region's wallet or code, unless the order's home is this region or the order already has benefits here. A release, a Resolve or a later revision without benefits succeeds and changes no benefit, and a fact is stored. Their results name the region. GetCode, UpdateCode and RevokeCode get CODE_NOT_FOUND with the region. Clients do not follow that error, because the same text may belong to another campaign there.

        Paid commits and facts are recorded before anyone is asked, and the question is repeated for as long as they are open. If your client has meanwhile reached the right region, they count as applied. Otherwise a FACT_EXCEPTION case opens, once the regions can reach each other. A provider's refund, which names its payment, a ReversePayment and an undo are recorded once another region says that it has the order, and then open the same case.

        An unknown code counts as a failed guess, also if another region has it. Each node asks about at most 10 wrong codes of a tenant a second, and the others are just refused. The question has the code's text, so connect regions with TLS.

        The sale of a card asks first. It gets WRONG_REGION if another region has its given code or, for a generated code, its wallet, whose default name follows from the idempotency key. A retry of the sale therefore sells one card. If the two calls overlap, or the regions are apart, both sell one, and a CARD_SOLD_TWICE case opens once they can reach each other.

        The funding of a shared campaign asks first too, and so do grants and plans for a wallet that has no credits yet. Such a call gets WRONG_REGION if another region has used its idempotency key for the budget of the same name. An approval that would repeat it gets IDEMPOTENCY_CONFLICT. Without an answer the call succeeds, and a FUNDED_TWICE case opens if the key later turns up in another region. The keys of all other calls count in one region.
      operationId: LedgerLocate
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/LocateRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/LocateResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Locate
      tags:
        - LedgerService
  /coffer.v1.LedgerService/Reconcile:
    post:
      description: |-
        Reconcile compares a page of orders with their payments and with data from other systems. Repeat the call until next_page_token is empty. Each discrepancy opens a case, which closes automatically once the discrepancy is gone. An ID that has only reservations is skipped.

        "coffer reconcile" replays each wallet in a call of its own, and writes its cutoff to it unless a report has made that time final.
      operationId: LedgerReconcile
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReconcileRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReconcileResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Reconcile
      tags:
        - LedgerService
  /coffer.v1.LedgerService/Replay:
    post:
      description: Replay recomputes a budget's balances from its entries up to a cutoff. Without a cutoff, it compares the result with the current stored balances.
      operationId: LedgerReplay
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReplayRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReplayResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Replay
      tags:
        - LedgerService
  /coffer.v1.LedgerService/VerifyChain:
    post:
      description: VerifyChain recomputes the hash chain of every bucket of a budget.
      operationId: LedgerVerifyChain
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/VerifyChainRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/VerifyChainResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: VerifyChain
      tags:
        - LedgerService
  /coffer.v1.LimitService/CreateLimit:
    post:
      description: CreateLimit creates a limit. Repeating the call with the limit's current values changes nothing, and returns the limit.
      operationId: LimitCreateLimit
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CreateLimitRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CreateLimitResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: CreateLimit
      tags:
        - LimitService
  /coffer.v1.LimitService/DeleteLimit:
    post:
      description: DeleteLimit deletes a limit. No budget or wallet may still list it.
      operationId: LimitDeleteLimit
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/DeleteLimitRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DeleteLimitResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: DeleteLimit
      tags:
        - LimitService
  /coffer.v1.LimitService/GetLimit:
    post:
      operationId: LimitGetLimit
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetLimitRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetLimitResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetLimit
      tags:
        - LimitService
  /coffer.v1.LimitService/GetLimitUsage:
    post:
      description: GetLimitUsage returns a subject's usage and remaining allowance in a period.
      operationId: LimitGetLimitUsage
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetLimitUsageRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetLimitUsageResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetLimitUsage
      tags:
        - LimitService
  /coffer.v1.LimitService/ListLimitExceptions:
    post:
      description: ListLimitExceptions lists all exceptions of a limit, ordered by subject. It includes those that have ended.
      operationId: LimitListLimitExceptions
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListLimitExceptionsRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListLimitExceptionsResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListLimitExceptions
      tags:
        - LimitService
  /coffer.v1.LimitService/ListLimits:
    post:
      operationId: LimitListLimits
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListLimitsRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListLimitsResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListLimits
      tags:
        - LimitService
  /coffer.v1.LimitService/UpdateLimit:
    post:
      description: |-
        UpdateLimit changes a limit for all subsequent orders. Existing holds are kept even if they exceed a lowered maximum. If a shared budget lists the limit, the change applies to all of its regions, and the maximum of a limit without attributes is the total across regions.

        Each call makes the transactions that are reading the limit run again, so combine many exceptions in one call. The number of exceptions adds no round trips to a hold.
      operationId: LimitUpdateLimit
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/UpdateLimitRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/UpdateLimitResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: UpdateLimit
      tags:
        - LimitService
  /coffer.v1.OperatorService/AdvanceClock:
    post:
      description: AdvanceClock moves the ledger's time forward for all tenants, for tests. It returns once holds, grants and codes have expired, plans have renewed and due payments have been checked. The clock keeps running, and never goes back. Only "coffer dev" on an embedded store accepts the call.
      operationId: OperatorAdvanceClock
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/AdvanceClockRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/AdvanceClockResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: AdvanceClock
      tags:
        - OperatorService
  /coffer.v1.OperatorService/DrainNode:
    post:
      description: DrainNode makes a node hand its buckets over to the other nodes, or cancels that. A draining node keeps serving requests by forwarding them until it is stopped.
      operationId: OperatorDrainNode
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/DrainNodeRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DrainNodeResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: DrainNode
      tags:
        - OperatorService
  /coffer.v1.OperatorService/DrainRegion:
    post:
      description: |-
        DrainRegion stops transfers of shared budget funds to another region, or resumes them.

        Only one region may take over a lost region's share, and any others must name that region. What a periodic limit had used in its last period stays behind. A payment for a lost order opens a case after facts.deadline.
      operationId: OperatorDrainRegion
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/DrainRegionRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DrainRegionResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: DrainRegion
      tags:
        - OperatorService
  /coffer.v1.OperatorService/GetClock:
    post:
      description: GetClock returns the ledger's time.
      operationId: OperatorGetClock
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetClockRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetClockResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetClock
      tags:
        - OperatorService
  /coffer.v1.OperatorService/GetCluster:
    post:
      description: GetCluster returns the cluster's nodes and leader, as seen by the serving node.
      operationId: OperatorGetCluster
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetClusterRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetClusterResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetCluster
      tags:
        - OperatorService
  /coffer.v1.OperatorService/GetStatus:
    post:
      description: GetStatus returns the identity and health of the serving node.
      operationId: OperatorGetStatus
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetStatusRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetStatusResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetStatus
      tags:
        - OperatorService
  /coffer.v1.OperatorService/GoLive:
    post:
      description: 'GoLive marks this store as the live one. A restored or copied store is in standby until then: it does not deliver events to sinks, query payment channels or run saga steps.'
      operationId: OperatorGoLive
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GoLiveRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GoLiveResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GoLive
      tags:
        - OperatorService
  /coffer.v1.OperatorService/ListRegions:
    post:
      description: ListRegions lists the other regions.
      operationId: OperatorListRegions
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListRegionsRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListRegionsResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListRegions
      tags:
        - OperatorService
  /coffer.v1.OperatorService/PlanArchive:
    post:
      description: PlanArchive reports which entries would be archived now. It changes nothing.
      operationId: OperatorPlanArchive
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/PlanArchiveRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PlanArchiveResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: PlanArchive
      tags:
        - OperatorService
  /coffer.v1.OperatorService/SetRegion:
    post:
      description: |-
        SetRegion registers another region with which budgets are shared, or changes its address.

        A code or limit for all regions is copied once a region can reach the region of the original, and a limit once a shared budget lists it. Copies follow each region's approval rules. To share an existing code or limit, create it in the other region too, with the same terms and 0 uses. Such a code receives its part of the uses, or becomes unlimited if the original is. If another code or limit has the name of a copy, a TERMS_DIFFER case opens: revoke that code, or delete that limit. The case also opens if the whole maximum was created in two regions: set the total again. Regions exchange the uses of up to 64 valid codes of a budget, and know up to 1,000 of its shared codes. Further codes for all regions are rejected. To remove a limit from a budget, begin in the region where you created it, or the others list it again.

        A change of a shared setting waits up to three seconds, and then names the unconfirmed regions. The later change wins, except that closing and revoking always win. A global limit's maximum is the total of all regions. A decrease applies as each region learns of it; an increase waits for all undrained regions. An automatic freeze stays in its region, and must be lifted there. Deleting a limit and changing its alerts apply to one region. A budget's region cannot change.

        If a limit has more than 256 exceptions, or one that ends, the regions together may have 500 unconfirmed changes of its exceptions. Each region has an equal part, so each of two regions may make 250 changes, or fewer if the subjects are long. A call beyond a region's part is rejected with OPERATION_LIMIT, so all changes arrive after a partition. Other limits reject nothing, so make fewer than 500 changes to their exceptions during one. A region that is added later, or that is drained and cut off, gets only the latest 500 changes of a limit's exceptions, and a copy starts with the first 256 of them. Set the others there yourself, from "coffer limit exceptions". An erasure likewise withdraws only the latest 500 from other regions, so erase in each.

        Each region sends the alerts that were set in it, with the scope "share" or "all_regions". In a total, an unreachable region counts with its last report, and is listed in missing_regions. A report on all regions leaves such a region out. Funds that are in transit for ten minutes open a TRANSFER_LATE case.
      operationId: OperatorSetRegion
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/SetRegionRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SetRegionResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: SetRegion
      tags:
        - OperatorService
  /coffer.v1.PaymentService/BookStatement:
    post:
      description: |-
        BookStatement imports up to 200 bookings from a channel's statement, each independently. A booking that was already imported, even from an overlapping statement, has no effect.

        A booking for an unregistered payment can change its order's verdict, but never moves a benefit. Use the provider's ids for refunds and disputes, because bookings are otherwise matched by amount.

        An unreported refund of what the order owes counts as the payout, and its failure makes the money owed again. Any other unreported refund or dispute opens UNDERPAID. If it takes all that is left of the payment, the repair is ReversePayment. For a part, send the return or goodwill yourself. The repair of another failed refund, or of a won dispute, is the undo, if the call had the provider's id. A different amount has no repair.

        A payment that was never committed opens PAID_NOT_COMMITTED if the booking names its order. A booking counts as MISSING_HERE if no order or several orders have its payment, or if the order is archived or already has 96 bookings. Import it again later, or call ResolveStatement.
      operationId: PaymentBookStatement
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/BookStatementRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/BookStatementResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: BookStatement
      tags:
        - PaymentService
  /coffer.v1.PaymentService/CloseStatement:
    post:
      description: |-
        CloseStatement marks a statement as fully imported and records the days that it covers. It then searches for payments that are missing from the statements covering their booking window. Repeat the call until next_page_token is empty.

        Do not close a statement if any of its bookings was rejected, because that booking's payment could be reported as missing.

        A booking window starts on the day before the payment. Days without bookings, such as a weekend, must be covered too: include them with from_date (--from on the command line).
      operationId: PaymentCloseStatement
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CloseStatementRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CloseStatementResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: CloseStatement
      tags:
        - PaymentService
  /coffer.v1.PaymentService/DeleteChannel:
    post:
      description: DeleteChannel deletes a channel's configuration. Its payments continue with the default settings.
      operationId: PaymentDeleteChannel
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/DeleteChannelRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DeleteChannelResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: DeleteChannel
      tags:
        - PaymentService
  /coffer.v1.PaymentService/GetChannel:
    post:
      operationId: PaymentGetChannel
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetChannelRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetChannelResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetChannel
      tags:
        - PaymentService
  /coffer.v1.PaymentService/GetPayment:
    post:
      operationId: PaymentGetPayment
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetPaymentRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetPaymentResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetPayment
      tags:
        - PaymentService
  /coffer.v1.PaymentService/ListChannels:
    post:
      operationId: PaymentListChannels
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListChannelsRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListChannelsResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListChannels
      tags:
        - PaymentService
  /coffer.v1.PaymentService/ListPayments:
    post:
      description: ListPayments lists the payments of one order, the payments in one state (oldest first), or all payments sorted by order id.
      operationId: PaymentListPayments
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListPaymentsRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListPaymentsResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListPayments
      tags:
        - PaymentService
  /coffer.v1.PaymentService/ListStatements:
    post:
      description: ListStatements lists a channel's statements, newest first.
      operationId: PaymentListStatements
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListStatementsRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListStatementsResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListStatements
      tags:
        - PaymentService
  /coffer.v1.PaymentService/RefundPayment:
    post:
      description: |-
        RefundPayment registers a refund before it is sent to the channel, or records a chargeback.

        It moves only money, so report returned goods with ReservationService.RefundOrder. The refund of a failed payment is rejected.

        A refund or chargeback can arrive before the payment's success. Unless the order is cancelled, the payment still spends its benefits, and the refund applies afterwards.

        If you refund a duplicate payment, use the same id here and in ReversePayment, and report the result, so that statements match the refund. The case PART_PAID_TWICE closes with the order's next reconciliation.
      operationId: PaymentRefundPayment
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RefundPaymentRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RefundPaymentResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: RefundPayment
      tags:
        - PaymentService
  /coffer.v1.PaymentService/ReportPayment:
    post:
      description: |-
        ReportPayment records a report about a payment or one of its refunds: a response, a callback, or a lost response. Reports may be duplicated, late or out of order. The standing field of the response shows how the report was handled.

        A case opens for a success after a failure, a part paid twice, a different amount, a contradicting report, or refunds above the payment. After a failure, hold the cart again before the next payment.
      operationId: PaymentReportPayment
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReportPaymentRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReportPaymentResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ReportPayment
      tags:
        - PaymentService
  /coffer.v1.PaymentService/ResolveStatement:
    post:
      description: ResolveStatement records how a statement's unmatched bookings were handled, and closes their case. Until then, the statement is not used as evidence that a payment is missing. Call CloseStatement again afterwards to search for missing payments.
      operationId: PaymentResolveStatement
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ResolveStatementRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ResolveStatementResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ResolveStatement
      tags:
        - PaymentService
  /coffer.v1.PaymentService/SetChannel:
    post:
      description: SetChannel configures a channel's capabilities and how to query it. It replaces the entire previous configuration.
      operationId: PaymentSetChannel
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/SetChannelRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SetChannelResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: SetChannel
      tags:
        - PaymentService
  /coffer.v1.PaymentService/SettlePayment:
    post:
      description: |-
        SettlePayment records an outcome that an operator determined manually, and closes the cases that this resolves.

        It accepts all current discrepancies of the payment.
      operationId: PaymentSettlePayment
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/SettlePaymentRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SettlePaymentResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: SettlePayment
      tags:
        - PaymentService
  /coffer.v1.PaymentService/StartPayment:
    post:
      description: |-
        StartPayment registers a payment for one revision of an order. Call it before sending the payment to its channel. While the payment is in flight, that revision stays held. Repeating the call returns the payment's current state.

        A call with a higher revision moves a payment that has no outcome yet. If the payment waits for the customer, that call may also change amount_minor and not_sent.

        Nothing stays held for a payment until it is registered, so repeat an unanswered call. An id that has reservations in place of an order is rejected with ILLEGAL_STATE.
      operationId: PaymentStartPayment
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/StartPaymentRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/StartPaymentResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: StartPayment
      tags:
        - PaymentService
  /coffer.v1.QueueService/Complete:
    post:
      description: Complete marks a task as done.
      operationId: QueueComplete
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CompleteRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CompleteResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Complete
      tags:
        - QueueService
  /coffer.v1.QueueService/DiscardDeadLetter:
    post:
      description: DiscardDeadLetter discards a dead letter and records the reason.
      operationId: QueueDiscardDeadLetter
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/DiscardDeadLetterRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DiscardDeadLetterResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: DiscardDeadLetter
      tags:
        - QueueService
  /coffer.v1.QueueService/Enqueue:
    post:
      description: Enqueue adds up to 100 tasks. Each is accepted or rejected independently. Enqueuing a duplicate returns the task's current state.
      operationId: QueueEnqueue
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/EnqueueRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/EnqueueResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Enqueue
      tags:
        - QueueService
  /coffer.v1.QueueService/ExtendLease:
    post:
      description: ExtendLease extends the lease on a task.
      operationId: QueueExtendLease
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ExtendLeaseRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ExtendLeaseResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ExtendLease
      tags:
        - QueueService
  /coffer.v1.QueueService/Fail:
    post:
      description: Fail records a failed attempt. The task is retried after its backoff or becomes a dead letter.
      operationId: QueueFail
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/FailRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FailResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Fail
      tags:
        - QueueService
  /coffer.v1.QueueService/GetQueueJob:
    post:
      operationId: QueueGetQueueJob
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetQueueJobRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetQueueJobResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetQueueJob
      tags:
        - QueueService
  /coffer.v1.QueueService/Lease:
    post:
      description: Lease leases up to 100 due tasks to a worker for a limited time.
      operationId: QueueLease
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/LeaseRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/LeaseResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Lease
      tags:
        - QueueService
  /coffer.v1.QueueService/ListDeadLetters:
    post:
      description: ListDeadLetters lists a queue's dead letters, oldest first.
      operationId: QueueListDeadLetters
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListDeadLettersRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListDeadLettersResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListDeadLetters
      tags:
        - QueueService
  /coffer.v1.QueueService/ListJobs:
    post:
      description: ListJobs lists a queue's tasks, ordered by id.
      operationId: QueueListJobs
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListJobsRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListJobsResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListJobs
      tags:
        - QueueService
  /coffer.v1.QueueService/ListQueues:
    post:
      description: ListQueues lists the tenant's queues with their statistics.
      operationId: QueueListQueues
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListQueuesRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListQueuesResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListQueues
      tags:
        - QueueService
  /coffer.v1.QueueService/ReplayDeadLetter:
    post:
      description: ReplayDeadLetter requeues a dead letter under the same id and resets its attempt count.
      operationId: QueueReplayDeadLetter
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReplayDeadLetterRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReplayDeadLetterResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ReplayDeadLetter
      tags:
        - QueueService
  /coffer.v1.QueueService/ReturnLease:
    post:
      description: ReturnLease returns a task to the queue without counting an attempt.
      operationId: QueueReturnLease
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReturnLeaseRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReturnLeaseResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ReturnLease
      tags:
        - QueueService
  /coffer.v1.ReportService/GetCodeSales:
    post:
      description: GetCodeSales divides what one campaign has sold and cost in this region by code. It reads the campaign's entries of the period, so it takes longer than GetSales. Today's figures are not final.
      operationId: ReportGetCodeSales
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetCodeSalesRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetCodeSalesResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetCodeSales
      tags:
        - ReportService
  /coffer.v1.ReportService/GetReport:
    post:
      description: GetReport returns the monthly roll-forward of budgets and funders, and the liability of wallets and gift cards.
      operationId: ReportGetReport
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetReportRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetReportResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetReport
      tags:
        - ReportService
  /coffer.v1.ReportService/GetSales:
    post:
      description: GetSales returns what campaigns have sold and cost in this region, by day. It does not wait, so today's figures are not final.
      operationId: ReportGetSales
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetSalesRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetSalesResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetSales
      tags:
        - ReportService
  /coffer.v1.ReservationService/Commit:
    post:
      description: Commit spends all or part of a reservation's hold. For an order, call CommitOrder.
      operationId: ReservationCommit
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CommitRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CommitResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Commit
      tags:
        - ReservationService
  /coffer.v1.ReservationService/CommitOrder:
    post:
      description: |-
        CommitOrder reports an order's payment, and spends the discounts and gift cards that the order holds. Call it when your provider confirms the payment. The call succeeds even if the customer has paid too little, so ship only if the response's verdict is ORDER_VERDICT_SHIP.

        The request must have revision and amount_minor, and payment_id unless the amount is 0. After HoldCart, an amount above 0 also requires paid. Without paid, the call spends the whole revision or is rejected.

        If the holds have expired or were released, the call takes their money again if the funds allow. After HoldCart, only a budget with the late_commit policy CASE prevents that. After HoldOrder, the policy must be RECLAIM, which is the default. While a hold lasts, the order can spend a gift card or code that has since expired, or a coupon that was revoked.

        A repeat spends nothing more, and returns the order's current verdict.

        For an id with reservations, the call commits each of them. It compares no payment, and returns no verdict.
      operationId: ReservationCommitOrder
      parameters:
        - $ref: '#/components/parameters/tenant'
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
        - ReservationService
  /coffer.v1.ReservationService/Execute:
    post:
      description: |-
        Execute runs up to 1000 commands and returns one result per command, in order. A rejected command does not affect the others. Commands on the same benefit of an order run in the order given, and a command on a whole order counts for each of its benefits. If one of them fails with a retryable error, the later ones do not run and must be retried with it.

        Instead of commands, a request can have up to 64 calls of PriceCart, or of HoldCart. The Go and TypeScript clients combine concurrent carts in that way.
      operationId: ReservationExecute
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ExecuteRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ExecuteResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Execute
      tags:
        - ReservationService
  /coffer.v1.ReservationService/ExecuteBulk:
    post:
      description: |-
        ExecuteBulk is a compact form of Execute for up to 1000 reserves, commits or releases. The request has the common fields once and a column for each field that varies. The response has a status per row, and details only for rejected rows.

        Only the Go client retries single rows.
      operationId: ReservationExecuteBulk
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ExecuteBulkRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ExecuteBulkResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ExecuteBulk
      tags:
        - ReservationService
  /coffer.v1.ReservationService/Extend:
    post:
      description: Extend postpones the expiry of one hold. It moves no money, and so also works for a benefit of an order.
      operationId: ReservationExtend
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ExtendRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ExtendResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Extend
      tags:
        - ReservationService
  /coffer.v1.ReservationService/FindReservations:
    post:
      description: FindReservations finds orders and jobs by their own id, or by the payment, refund, operation or correlation id of any of their commands, including duplicate and rejected commands.
      operationId: ReservationFindReservations
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/FindReservationsRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FindReservationsResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: FindReservations
      tags:
        - ReservationService
  /coffer.v1.ReservationService/GetOrder:
    post:
      description: |-
        GetOrder returns an order with its verdict, lines, benefits, payments and refunds. Use it to show the order, or to find out whether to ship and what you still owe. For an id with reservations, it lists them, and has no verdict.

        An unknown order is rejected with RESERVATION_NOT_FOUND.
      operationId: ReservationGetOrder
      parameters:
        - $ref: '#/components/parameters/tenant'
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
        - ReservationService
  /coffer.v1.ReservationService/GetReservation:
    post:
      operationId: ReservationGetReservation
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetReservationRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetReservationResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetReservation
      tags:
        - ReservationService
  /coffer.v1.ReservationService/HoldCart:
    post:
      description: |-
        HoldCart sets aside the discounts and gift cards of a cart, and returns the amount to charge. Call it when the shopper goes to pay, with all lines and codes, and show the amount if it differs from that of PriceCart. A code or discount that cannot be used is left out, and listed in refused. Keep the response's revision with the payment, and pass both to CommitOrder.

        An overload, an outage or a payment in flight causes an error, and never a higher price. A paid order is rejected with ORDER_PAID.

        Each call renews the holds, as ttl describes. If the result has not changed, the cart keeps its revision. The call that arrives last sets the cart, so stop retrying a cart once you have sent a newer cart.

        A payment for an earlier revision, or after the holds have ended, still spends what that revision has promised, as far as the funds allow.
      operationId: ReservationHoldCart
      parameters:
        - $ref: '#/components/parameters/tenant'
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
        - ReservationService
  /coffer.v1.ReservationService/HoldOrder:
    post:
      description: |-
        HoldOrder sets aside discounts and gift cards whose amounts you have computed yourself. Use it to edit a paid order, or in place of HoldCart if you price codes yourself. Send all benefits of the cart, with a higher revision after each change. The request must have lines or a total, and the response has the amount to charge.

        While a reservation under the same id has money held or spent, a new revision is rejected with ILLEGAL_STATE.

        If any benefit is rejected, the order keeps what it held before, and the error lists each benefit that failed. A rejected revision stays rejected even if its budget is funded later, so try again with a higher revision.

        Each revision renews the holds, and takes expired holds again. Lowering a benefit succeeds even if its budget is frozen or its code is revoked. The benefits that a payment in flight needs stay held. A revision that cannot be held beside those benefits is rejected with PAYMENT_IN_PROGRESS.

        In a cluster, the cart changes in one transaction if one node serves all its budgets; wallets do not matter. That is always the case if each budget's number of buckets is a multiple of the number of nodes, as in busy budgets. Otherwise, or if another transaction is using one of the budgets, the cart changes in steps. Increases come first, and each step has its own entry and event. Meanwhile, other orders cannot use the money that is about to return. After a crash, the order's next command completes the change, or the leader does after five seconds.
      operationId: ReservationHoldOrder
      parameters:
        - $ref: '#/components/parameters/tenant'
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
        - ReservationService
  /coffer.v1.ReservationService/ListOrders:
    post:
      description: ListOrders lists the orders that have been paid, newest first, until they are archived.
      operationId: ReservationListOrders
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListOrdersRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListOrdersResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListOrders
      tags:
        - ReservationService
  /coffer.v1.ReservationService/ListOrdersToCollect:
    post:
      description: ListOrdersToCollect lists the orders that have a date by which you collect their money, oldest first.
      operationId: ReservationListOrdersToCollect
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListOrdersToCollectRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListOrdersToCollectResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListOrdersToCollect
      tags:
        - ReservationService
  /coffer.v1.ReservationService/ListOwingOrders:
    post:
      description: ListOwingOrders lists the orders that owe their customers money, oldest debt first.
      operationId: ReservationListOwingOrders
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListOwingOrdersRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListOwingOrdersResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListOwingOrders
      tags:
        - ReservationService
  /coffer.v1.ReservationService/ListReservations:
    post:
      description: ListReservations lists the reservations of a budget or the jobs of a wallet, ordered by age. Changes from the last two seconds may be missing.
      operationId: ReservationListReservations
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListReservationsRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListReservationsResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListReservations
      tags:
        - ReservationService
  /coffer.v1.ReservationService/Preview:
    post:
      description: Preview returns the result that a command would have now, without writing anything. Use it for carts, price quotes and dry runs.
      operationId: ReservationPreview
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/PreviewRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PreviewResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Preview
      tags:
        - ReservationService
  /coffer.v1.ReservationService/PriceCart:
    post:
      description: |-
        PriceCart returns what HoldCart would charge for a cart, and holds nothing. Call it whenever you show a cart or a product's price. The response has no revision, hold and expire_time.

        The price is no promise, because others may take the last funds before the shopper goes to pay. A change of a shared code or of a campaign can take a second to show, and on a busy cluster that of a wallet a tenth of a second.

        The order_id is optional. With it, what the order holds counts as available, and support can see why a code was refused. Wrong codes count as guesses, as in HoldCart. In an overload, PriceCart is refused before HoldCart is.
      operationId: ReservationPriceCart
      parameters:
        - $ref: '#/components/parameters/tenant'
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
        - ReservationService
  /coffer.v1.ReservationService/Reclaim:
    post:
      description: |-
        Reclaim spends all or part of a released or expired hold, including the remainder of a partly committed one. Use it when a purchase is paid after its reservation's hold has ended. For an order, call CommitOrder.

        If the benefit has a LATE_COMMIT case, a reclaim of the amount under the commit's payment id, or without an id, counts as the repair. After the repair, that reclaim is rejected with ILLEGAL_STATE. A reclaim under another id leaves the case open while a part of the hold is left. If it was for the same payment, reclaim any rest and close the case without a repair.
      operationId: ReservationReclaim
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReclaimRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReclaimResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Reclaim
      tags:
        - ReservationService
  /coffer.v1.ReservationService/RefundOrder:
    post:
      description: |-
        RefundOrder reports that goods have come back, or that you have refunded money. First report the return, with its lines: campaigns and gift cards get their shares back, and the response says what you owe the customer. Refund that amount at your provider. Then report the payout in a second call, with payment_id and payment_amount_minor.

        Each refund id takes effect once, and a rejected refund moves nothing. Credits return to the grants that paid, the last grant first, and keep their expiry.

        An approval rule for refunds counts the whole value of a return, except money that the same call reports as paid out. An archived order answers GONE, and also gets a case if the call names a payment or is an undo.

        For an id with reservations, everything refunds each of them, and undo takes that refund back. Any other refund is rejected with ILLEGAL_STATE; call Reverse instead.
      operationId: ReservationRefundOrder
      parameters:
        - $ref: '#/components/parameters/tenant'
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
        - ReservationService
  /coffer.v1.ReservationService/Reinstate:
    post:
      description: Reinstate undoes a reservation's refund that was cancelled. For an order, call RefundOrder and set undo.
      operationId: ReservationReinstate
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReinstateRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReinstateResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Reinstate
      tags:
        - ReservationService
  /coffer.v1.ReservationService/Release:
    post:
      description: Release returns a reservation's hold to its budget. If Release arrives before Reserve, the Reserve is rejected. For an order, hold the cart again without the benefit, or call ReleaseOrder.
      operationId: ReservationRelease
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReleaseRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReleaseResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Release
      tags:
        - ReservationService
  /coffer.v1.ReservationService/ReleaseOrder:
    post:
      description: |-
        ReleaseOrder cancels an unpaid order, and returns the held money to its campaigns and gift cards. An abandoned cart or a declined bank card needs no call, because holds expire.

        The holds return even if a payment is in flight.

        The release of a paid order is rejected with ILLEGAL_STATE and changes nothing. To cancel a paid order, call RefundOrder and set everything.

        For an id with reservations, the call releases each of them.
      operationId: ReservationReleaseOrder
      parameters:
        - $ref: '#/components/parameters/tenant'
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
        - ReservationService
  /coffer.v1.ReservationService/Reserve:
    post:
      description: |-
        Reserve holds an amount of a budget or wallet, for a caller that keeps its own orders. It is the fastest way to hold money. A reservation has no verdict, payments, facts or reconciliation.

        A coupon gives one id one discount, so a code that the id uses under another benefit key is rejected.

        Do not reserve under the id of an order. The order takes no part of the reservation, and its verdict is REVIEW while the reservation has money held or spent.
      operationId: ReservationReserve
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReserveRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReserveResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Reserve
      tags:
        - ReservationService
  /coffer.v1.ReservationService/Resolve:
    post:
      description: Resolve determines the outcome of a command whose response was lost. It returns the recorded outcome, or voids the command so that it can never take effect.
      operationId: ReservationResolve
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ResolveRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ResolveResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Resolve
      tags:
        - ReservationService
  /coffer.v1.ReservationService/Reverse:
    post:
      description: Reverse refunds all or part of what a reservation has spent. For an order, call RefundOrder.
      operationId: ReservationReverse
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ReverseRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ReverseResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: Reverse
      tags:
        - ReservationService
  /coffer.v1.ReservationService/ReversePayment:
    post:
      description: |-
        ReversePayment reports that a payment has gone back, although no goods have. Call it after a chargeback, a cancelled authorization, a failed capture, or the refund of a duplicate payment. Once the whole payment is back, the discounts that it bought return to their campaigns, unless other payments cover the order. You decide whether gift cards and store credit return too.

        A reversal that arrives before its payment waits for that payment. If the payment bought an edit of the order, the earlier revision applies again.

        If the order has no other payment, its verdict is UNDERPAID while a gift card or store credit stays spent. Otherwise the verdict is UNPAID, which opens no case. If the customer then pays for an older revision, that revision's benefits are not spent: the payment is compared with the revision that was paid first.

        If the order owes money, a reversal lowers that debt first. Reversing a payment that you have paid out in full opens a case, because the customer has the money twice.

        If the reversal's approval is denied, or some benefits are archived, the verdict is REVIEW, and a case opens by facts.deadline. If the reversal was a mistake, undo it. Otherwise call ResolveFact: the payment then counts as gone, the benefits stay spent, and a new case shows what the order lacks. ResolveFact is rejected with FACT_ILLEGAL_STATE while the request for approval is open.

        Reservations have no payments, so the call is rejected for them with ILLEGAL_STATE.
      operationId: ReservationReversePayment
      parameters:
        - $ref: '#/components/parameters/tenant'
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
        - ReservationService
  /coffer.v1.SagaService/CompensateSaga:
    post:
      description: CompensateSaga rolls back a saga that has not completed.
      operationId: SagaCompensateSaga
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CompensateSagaRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CompensateSagaResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: CompensateSaga
      tags:
        - SagaService
  /coffer.v1.SagaService/GetSaga:
    post:
      operationId: SagaGetSaga
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetSagaRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetSagaResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetSaga
      tags:
        - SagaService
  /coffer.v1.SagaService/ListSagas:
    post:
      operationId: SagaListSagas
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListSagasRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListSagasResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListSagas
      tags:
        - SagaService
  /coffer.v1.SagaService/ResumeSaga:
    post:
      description: ResumeSaga resumes a stopped saga.
      operationId: SagaResumeSaga
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ResumeSagaRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ResumeSagaResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ResumeSaga
      tags:
        - SagaService
  /coffer.v1.SagaService/RetrySaga:
    post:
      description: RetrySaga immediately retries the steps that are stuck or waiting for a retry.
      operationId: SagaRetrySaga
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RetrySagaRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RetrySagaResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: RetrySaga
      tags:
        - SagaService
  /coffer.v1.SagaService/SettleSagaStep:
    post:
      description: SettleSagaStep marks a stuck step as finished after an operator has completed it manually.
      operationId: SagaSettleSagaStep
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/SettleSagaStepRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SettleSagaStepResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: SettleSagaStep
      tags:
        - SagaService
  /coffer.v1.SagaService/StartSaga:
    post:
      description: |-
        StartSaga starts a saga and returns immediately; the steps run in the background. Repeating the call with the same values returns the saga's current state.

        A saga keeps the definition that it started with. Steps run in order, unless "after" lists other dependencies. "timeout" and "retry" bound each try, and "final" marks a step that cannot be undone. "with" can refer to the saga's id, its input and the results of earlier steps. In YAML, 01310 and 2026-03-04 are strings, and numbers keep their digits.

        The commands hold_order and reserve commit on confirm, and release on cancel. Their ttl must outlast the saga, unless the budget accepts late commits. The commands commit_order, commit and charge refund on cancel. The command release_order must be final.

        hold_order makes reservations, all or none, which have no verdict. It takes the fields of HoldOrder, with revision 1 by default, but no lines, total or codes, because a saga stores its inputs. For a verdict, hold the cart before the saga starts, and commit it with commit_order. The result has the sum in amount_minor, and each amount in benefits. reserve also takes wallet, up_to and zero_cost, but no code. A quote may come from an earlier step, as in ${price.quote}.

        commit_order takes revision. With paid, commit_order or the confirm of hold_order is never rejected. On an order, the step counts as the payment of what its revision had due, so do not report that payment again. It then requires revision, unless HoldOrder has made the order's only one. Its cancel reverses the payment. While the order is underpaid or needs a review, commit_order counts as a step that does not respond, so no later step ships it.

        If a step is rejected, running steps finish before earlier steps are cancelled. A step that never responds is cancelled too. If that step is final, the other steps are cancelled, and the saga is STUCK.

        A step that repeats a refunded, released or expired charge or hold is rejected, so use another job_id or attempt. A step that repeats another saga's charge or hold is rejected unless that saga is COMPLETED, and its cancel leaves the original in place. A saga takes over a charge or hold that was made outside any saga, and its cancel undoes it, so start only one saga for it. If another caller has committed, released or refunded a benefit, the saga does only what remains.
      operationId: SagaStartSaga
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/StartSagaRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/StartSagaResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: StartSaga
      tags:
        - SagaService
  /coffer.v1.SagaService/StopSaga:
    post:
      description: |-
        StopSaga stops sending a saga's messages. Responses to messages in flight are still recorded.

        The saga's timeout keeps running.
      operationId: SagaStopSaga
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/StopSagaRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/StopSagaResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: StopSaga
      tags:
        - SagaService
  /coffer.v1.SinkService/CreateSink:
    post:
      description: CreateSink creates and starts a sink. Repeating the call has no effect.
      operationId: SinkCreateSink
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/CreateSinkRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/CreateSinkResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: CreateSink
      tags:
        - SinkService
  /coffer.v1.SinkService/DeleteSink:
    post:
      description: DeleteSink deletes a sink, its cursors and its parked events.
      operationId: SinkDeleteSink
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/DeleteSinkRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DeleteSinkResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: DeleteSink
      tags:
        - SinkService
  /coffer.v1.SinkService/GetParked:
    post:
      description: GetParked returns a parked key and its oldest events.
      operationId: SinkGetParked
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetParkedRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetParkedResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetParked
      tags:
        - SinkService
  /coffer.v1.SinkService/GetSink:
    post:
      description: GetSink returns a sink and its progress in each partition.
      operationId: SinkGetSink
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GetSinkRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GetSinkResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: GetSink
      tags:
        - SinkService
  /coffer.v1.SinkService/ListParked:
    post:
      description: ListParked lists the keys that are parked because the receiver did not accept one of their events.
      operationId: SinkListParked
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListParkedRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListParkedResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListParked
      tags:
        - SinkService
  /coffer.v1.SinkService/ListSinks:
    post:
      operationId: SinkListSinks
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListSinksRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListSinksResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListSinks
      tags:
        - SinkService
  /coffer.v1.SinkService/ListSkipped:
    post:
      description: ListSkipped lists the skipped events.
      operationId: SinkListSkipped
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ListSkippedRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ListSkippedResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ListSkipped
      tags:
        - SinkService
  /coffer.v1.SinkService/PauseSink:
    post:
      description: PauseSink stops deliveries. Undelivered events are retained indefinitely.
      operationId: SinkPauseSink
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/PauseSinkRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PauseSinkResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: PauseSink
      tags:
        - SinkService
  /coffer.v1.SinkService/PingSink:
    post:
      description: PingSink checks that the receiver is reachable from the serving node.
      operationId: SinkPingSink
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/PingSinkRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/PingSinkResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: PingSink
      tags:
        - SinkService
  /coffer.v1.SinkService/ResumeSink:
    post:
      operationId: SinkResumeSink
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ResumeSinkRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ResumeSinkResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: ResumeSink
      tags:
        - SinkService
  /coffer.v1.SinkService/RetryParked:
    post:
      description: RetryParked retries delivery of a parked key's events, in order.
      operationId: SinkRetryParked
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RetryParkedRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RetryParkedResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: RetryParked
      tags:
        - SinkService
  /coffer.v1.SinkService/RewindSink:
    post:
      description: RewindSink moves a sink's cursors backward or forward. Redelivered events keep their ids.
      operationId: SinkRewindSink
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RewindSinkRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RewindSinkResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: RewindSink
      tags:
        - SinkService
  /coffer.v1.SinkService/SkipParked:
    post:
      description: SkipParked skips the first event of a parked key, or up to 256 events, and records them as skipped. Delivery of the remaining events is retried.
      operationId: SinkSkipParked
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/SkipParkedRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/SkipParkedResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: SkipParked
      tags:
        - SinkService
  /coffer.v1.SinkService/UpdateSink:
    post:
      description: UpdateSink replaces a sink's configuration and filter.
      operationId: SinkUpdateSink
      parameters:
        - $ref: '#/components/parameters/tenant'
      requestBody:
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/UpdateSinkRequest'
        required: true
      responses:
        "200":
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/UpdateSinkResponse'
          description: The response.
        default:
          $ref: '#/components/responses/Error'
      summary: UpdateSink
      tags:
        - SinkService
security:
  - {}
  - token: []
servers:
  - description: the server that serves this document
    url: /
tags:
  - description: 'LimitService manages limits, which cap the number of uses or the amount spent in a period: per customer, per code, or globally. Each budget and wallet lists the limits that apply to it, and several can share one limit. A reservation, charge or hold counts immediately. Released, expired and refunded usage is credited back to the period in which it was counted.'
    name: LimitService
  - description: BudgetService creates, funds and manages budgets.
    name: BudgetService
  - description: |-
      CreditService bills usage against wallets. A job is a unit of billable work. It is charged before the work starts, refunded if the work fails, and charged again if the work later turns out to have succeeded.

      A job is billed at most once, however many signals arrive: call Refund on every failure and Reclaim on every success, without checking its state first. Every command of this service is safe to retry, and can be batched with Execute.

      A wallet is a budget of kind WALLET; use BudgetService to freeze, close or defund it. In ReservationService.Resolve and Extend, in events and in ListEntries, a job appears as an order with the benefit key "$job".
    name: CreditService
  - description: |-
      EventService streams an event for each committed ledger entry of the tenant. Subscribers store their own cursors. For delivery that the server tracks, see SinkService.

      Cursors stay valid across restarts, nodes and restores. Events can arrive out of order when a benefit changes its budget, across a reshard, and for a refund into another budget. Commands on single benefits produce no coffer.order.* events. An event's digest does not cover the order's attributes, code_id or actor.
    name: EventService
  - description: |-
      SinkService manages sinks, which deliver a tenant's events to webhooks, NATS JetStream or Kafka. Delivery is at least once and ordered per key. A redelivered event keeps its id.

      A sink that accepts nothing backs off and catches up later. While deliveries fail or take seconds, the nodes of a cluster also send a webhook signed coffer.sink.ping.v1 events without data, to learn whether another node should deliver.

      If damage to the store removes a ledger entry, its partition stops there, even after an operator has acknowledged the damage. An unreadable outbox row of a batch with many wallets stops all 16 partitions.
    name: SinkService
  - description: |-
      ReservationService spends budgets on the benefits of orders, such as coupons. PriceCart shows what a cart costs. HoldCart holds its benefits, which are then committed, released or left to expire. RefundOrder returns what was spent.

      An order has priced lines. Only an order has a verdict, payments, facts and reconciliation. If you keep your own orders, use reservations instead: Reserve, Commit, Release and Reverse each move one amount. Use an id for an order or for reservations, not for both. An order rejects a new command that moves one of its benefits with ILLEGAL_STATE.

      Coffer recognizes a repeated command on a whole order by its revision, or by its payment, refund or reversal id. The repeat moves no more money, and returns the order's current state, which may differ from the first response. HoldCart has no such key: each call replaces the cart, even if it arrives late.

      The key of a command on one benefit consists of the tenant, order, benefit, attempt, operation and, if present, the payment, refund or operation id. A retry with the same key and values takes effect once, and returns the original outcome.
    name: ReservationService
  - description: |-
      ApprovalService manages approval of sensitive commands by other users. A command that requires approval fails with APPROVAL_REQUIRED and the id of an approval request, regardless of how it was submitted. The command takes effect when the request receives its last required approval. The server must be configured with tokens, which identify the users.

      Holds, commits and releases wait only if a proposer sends them. Freezing needs no approval, nor does an import that only lowers a balance. Refunds, unfreezing and resuming a code create no value, so the rule for funding does not cover them. The refunds of an order are added up, including undone refunds, write-offs and accepted shortfalls.

      Facts and sagas wait indefinitely, and continue once approved. Their sender counts as the requester. If there is no sender, as when a channel reports a refund, one more person must approve.

      Sending funds to another region counts as defunding, and recovering a lost region's funds as funding. Automatic and incoming transfers need no approval, nor does adding, readdressing or draining a region. The copy of a limit for all regions falls under the receiving region's rules "limit" and "update". Such a limit or code cannot be changed in a region whose rule "limit" asks for fewer people than another region's, except to pause or revoke a code.
    name: ApprovalService
  - description: |-
      FactService ingests facts, which are events reported by other systems: payments, refunds, cancellations and job results. Facts may be duplicated, late or out of order. Each fact is stored first and then translated into commands. A fact that cannot be applied yet stays pending, and becomes an exception if it is still pending at its deadline.

      A fact applies to a whole order, or to a charge. A fact about reservations moves nothing, and becomes an exception at once.
    name: FactService
  - description: |-
      PaymentService tracks payments, including those whose outcome is unknown. It does not charge customers: the caller registers each payment that it sends to a payment channel and reports the channel's responses. Once an outcome is known, the server commits or releases the order.

      ReportPayment, RefundPayment and SettlePayment reject a payment that only CommitOrder or a fact has reported, with PAYMENT_ILLEGAL_STATE. Send its refund to ReservationService.RefundOrder, and its chargeback to ReversePayment.
    name: PaymentService
  - description: 'CaseService manages cases, which are problems that need manual review: discrepancies between the ledger, orders, payments and refunds, and work that could not be completed automatically. A case closes automatically once its cause is gone.'
    name: CaseService
  - description: 'CouponService manages coupon codes and gift cards. A code belongs to one budget or wallet, and is redeemed by a reservation. Case, spaces and dashes in a code are ignored, and codes are unique within a tenant. Unique codes and gift cards are bearer secrets: operators see them in full, services only when they create or claim them and in ListCustomerCodes, and other roles see their last four characters.'
    name: CouponService
  - description: LedgerService reads and verifies the ledger.
    name: LedgerService
  - description: CustomerService exports and erases the personal data of one customer. Both cover all of the tenant's orders, including the archive.
    name: CustomerService
  - description: ImportService takes over codes, balances and past usage from another system.
    name: ImportService
  - description: KeyService manages a tenant's API keys. The store holds only the hashes of their tokens. A key acts as PERSON/NAME, where PERSON obtained the token and cannot approve the key's requests. Keys can neither approve nor change keys.
    name: KeyService
  - description: OperatorService administers the cluster. It spans all tenants, so a server with authentication requires a token that is valid for all tenants.
    name: OperatorService
  - description: |-
      QueueService provides durable task queues. Tasks (called jobs in field and method names) are delivered at least once and retried with capped backoff. A task that fails too often becomes a dead letter for manual review. A queue belongs to a tenant and is created when its first task is enqueued.

      Each queue is one key range, which bounds its rate on FoundationDB.
    name: QueueService
  - description: ReportService produces reports and data files for a period, from the store and the archive. All figures of one call have the same cutoff and are final. If the cutoff is in the current second, the call waits for up to two seconds.
    name: ReportService
  - description: 'SagaService coordinates an order across several participants: the ledger, HTTP services and queue workers. If a step fails, the earlier steps are compensated, even after a crash. All participants receive the same message types (try, confirm, cancel). Each step has one idempotency key, which stays the same across retries.'
    name: SagaService
