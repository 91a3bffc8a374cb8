# The events that Coffer sends. Tests in ledger/event and node/relay/sink check
# every type, field and header in this file against the code.
asyncapi: 3.0.0
info:
  title: Coffer events
  version: 1.0.0
  license:
    name: Apache-2.0
  description: |
    Every ledger entry is one event in the CloudEvents 1.0 format, delivered at least
    once. An event exists if and only if its transaction committed. A duplicate
    command emits no event.

    **Identity.** `id` is unique and is the same on every delivery. Use it to
    deduplicate. A call that is resent after a restore emits its events again, with
    new ids and with `data.resent`. Recognize those by your own ids, such as
    `order_id` and `payment_id`. Do not just skip them, because the first
    delivery may have been lost too.

    **Order.** Events with the same `partitionkey` are delivered one at a time, in
    order of `data.sequence`. If `data.next_sequence` is set, it is the sequence of
    the key's next event, and a higher one indicates a gap. When a store is restored
    from a copy, the first part of `id` (the store's incarnation) changes, and
    sequences may repeat.

    **Versions.** Fields may be added to a type. Removing a field or changing its
    meaning creates a new version, with a new `type`. Acknowledge unknown types.

    **Amounts** are integers in minor units of `currency`. Amounts and sequences are
    strings, because many languages round 64-bit numbers.

    **Verification.** `data.digest` is the hash of the ledger entry. The API returns
    it with each entry, so a consumer can compare its records with the ledger.
defaultContentType: application/json

channels:
  webhook:
    title: A signed POST for each event
    description: |
      Events are sent as JSON in structured mode. Any 2xx status acknowledges the event.
      A 4xx status rejects it, except for 401, 403, 404, 405, 407, 408, 421, 425, 426
      and 429, which are retried like all other failures. Retry-After is honored.
      Redirects are not followed.
    address: null
    messages:
      event:
        $ref: '#/components/messages/Webhook'
  nats:
    title: A JetStream subject for each tenant and type
    description: The template is configured with the sink; this is the default. Characters that are not valid in a token are percent-encoded.
    address: coffer.{tenant}.{type}
    parameters:
      tenant:
        description: The tenant, one token.
      type:
        description: The event's type without its first part, such as reservation.committed.v1.
    messages:
      event:
        $ref: '#/components/messages/NATS'
  kafka:
    title: One topic; the record's key is the partitionkey
    address: '{topic}'
    parameters:
      topic:
        description: Configured with the sink.
    messages:
      event:
        $ref: '#/components/messages/Kafka'

operations:
  postWebhook:
    action: send
    channel:
      $ref: '#/channels/webhook'
    bindings:
      http:
        method: POST
        bindingVersion: 0.3.0
  publishNATS:
    action: send
    channel:
      $ref: '#/channels/nats'
  produceKafka:
    action: send
    channel:
      $ref: '#/channels/kafka'

components:
  messages:
    Webhook:
      title: An event, signed in the form of Standard Webhooks
      contentType: application/cloudevents+json
      headers:
        type: object
        required: [webhook-id, webhook-timestamp, webhook-signature, webhook-key-id]
        properties:
          webhook-id:
            description: The event's id.
            type: string
          webhook-timestamp:
            description: The time of this request, in seconds since 1970. Reject requests that are more than a few minutes off.
            type: string
          webhook-signature:
            description: '"v1," and the base64 of HMAC-SHA256(secret, id "." timestamp "." body), once for each key of the sink, separated by spaces.'
            type: string
          webhook-key-id:
            description: The id of the first signature's key.
            type: string
      payload:
        $ref: '#/components/schemas/Event'
    NATS:
      title: An event in binary mode
      contentType: application/json
      headers:
        type: object
        description: Values are percent-encoded as in the HTTP binding of CloudEvents.
        required: [Nats-Msg-Id, ce-specversion, ce-id, ce-source, ce-type, ce-subject, ce-time, ce-datacontenttype, ce-partitionkey, ce-sequence]
        properties:
          Nats-Msg-Id:
            description: The id by which the server deduplicates messages. It differs between installations, between sinks and after a rewind. The event's id is in ce-id.
            type: string
          ce-specversion: {$ref: '#/components/schemas/Event/properties/specversion'}
          ce-id: {$ref: '#/components/schemas/Event/properties/id'}
          ce-source: {$ref: '#/components/schemas/Event/properties/source'}
          ce-type: {$ref: '#/components/schemas/Type'}
          ce-subject: {$ref: '#/components/schemas/Event/properties/subject'}
          ce-time: {$ref: '#/components/schemas/Event/properties/time'}
          ce-datacontenttype: {$ref: '#/components/schemas/Event/properties/datacontenttype'}
          ce-partitionkey: {$ref: '#/components/schemas/Event/properties/partitionkey'}
          ce-sequence: {$ref: '#/components/schemas/Event/properties/sequence'}
          ce-correlationid: {$ref: '#/components/schemas/Event/properties/correlationid'}
          ce-traceparent: {$ref: '#/components/schemas/Event/properties/traceparent'}
      payload:
        $ref: '#/components/schemas/Payload'
    Kafka:
      title: An event in binary mode
      contentType: application/json
      headers:
        type: object
        required: [content-type, ce_specversion, ce_id, ce_source, ce_type, ce_subject, ce_time, ce_partitionkey, ce_sequence]
        properties:
          content-type: {$ref: '#/components/schemas/Event/properties/datacontenttype'}
          ce_specversion: {$ref: '#/components/schemas/Event/properties/specversion'}
          ce_id: {$ref: '#/components/schemas/Event/properties/id'}
          ce_source: {$ref: '#/components/schemas/Event/properties/source'}
          ce_type: {$ref: '#/components/schemas/Type'}
          ce_subject: {$ref: '#/components/schemas/Event/properties/subject'}
          ce_time: {$ref: '#/components/schemas/Event/properties/time'}
          ce_partitionkey: {$ref: '#/components/schemas/Event/properties/partitionkey'}
          ce_sequence: {$ref: '#/components/schemas/Event/properties/sequence'}
          ce_correlationid: {$ref: '#/components/schemas/Event/properties/correlationid'}
          ce_traceparent: {$ref: '#/components/schemas/Event/properties/traceparent'}
      payload:
        $ref: '#/components/schemas/Payload'

  schemas:
    Type:
      description: Types have the form coffer.SUBJECT.ACTION.VERSION. Internal types are sent only to sinks that request them, and the types coffer.order.*, coffer.payment.*, coffer.limit.* and coffer.customer.* only to those that list them.
      type: string
      oneOf:
        - {const: coffer.budget.archived.v1, description: "Older entries of the budget were moved to the archive. data.correlation_id is the name of their file."}
        - {const: coffer.budget.breakage.v1, description: "A wallet grant expired with unspent credits. A positive amount restores expired credits to pay for a late success."}
        - {const: coffer.budget.closed.v1, description: "The budget was closed and accepts no more reservations."}
        - {const: coffer.budget.created.v1, description: "The budget was created."}
        - {const: coffer.budget.defunded.v1, description: "Funds were withdrawn. There is one event per bucket."}
        - {const: coffer.budget.frozen.v1, description: "The budget was frozen and accepts no reservations until it is unfrozen."}
        - {const: coffer.budget.funded.v1, description: "Funds were added. There is one event per bucket."}
        - {const: coffer.budget.grant_issued.v1, description: "A plan, a scheduled grant or an overage grant added credits to a wallet. data.cause is the grant's name. For an overage, data.correlation_id is $overage, and data.delta.funded_minor is the credits to invoice, which may be 0."}
        - {const: coffer.budget.grant_restored.v1, description: "The void of a grant was undone. There is one event for each grant, and for the general balance, to which credits returned."}
        - {const: coffer.budget.grant_rolled_over.v1, description: "Unspent credits passed to a plan's next period, or to a renewal. One event debits the old grant, and the next credits the new one."}
        - {const: coffer.budget.grant_scheduled.v1, description: "A plan was set or ended, a grant was scheduled, or a grant's expiry changed. No credits moved."}
        - {const: coffer.budget.grant_voided.v1, description: "A grant was voided. There is one event for each grant, and for the general balance, from which credits were taken."}
        - {const: coffer.budget.noted.v1, description: "An event that moves no money was recorded, such as the opening of a case. data.note is its kind, and data.correlation_id its subject."}
        - {const: coffer.budget.resharded.v1, description: "The number of buckets for new reservations changed."}
        - {const: coffer.budget.threshold_reached.v1, description: "The budget reached the alert threshold in data.threshold, or a wallet with a threshold refused a hold or a charge."}
        - {const: coffer.budget.unfrozen.v1, description: "The budget was unfrozen and accepts reservations again."}
        - {const: coffer.budget.updated.v1, description: "The budget's policy, name or period changed. ListBudgetChanges returns the details."}
        - {const: coffer.customer.erased.v1, description: "An erasure was completed. This Milestone has no order, and its correlation_id is the erasure's ID. The customer's orders in the store now have that ID in the attribute erased."}
        - {const: coffer.internal.moved_in.v1, description: "Funds arrived from the bucket in data.peer."}
        - {const: coffer.internal.moved_out.v1, description: "Funds were moved to the bucket in data.peer."}
        - {const: coffer.job.charged.v1, description: "The job was charged to its wallet."}
        - {const: coffer.job.expired.v1, description: "The hold expired and returned to the wallet."}
        - {const: coffer.job.extended.v1, description: "The hold was extended."}
        - {const: coffer.job.held.v1, description: "An estimated amount was held for the job."}
        - {const: coffer.job.reclaimed.v1, description: "The job's work was delivered after its money had been returned, and was charged again."}
        - {const: coffer.job.refunded.v1, description: "The job's charge was refunded."}
        - {const: coffer.job.released.v1, description: "The hold was released."}
        - {const: coffer.job.settled.v1, description: "The job's actual cost was paid from its hold."}
        - {const: coffer.limit.threshold_reached.v1, description: "A subject reached one of a limit's alert percentages for the first time in a period. The Milestone names the order or job that raised the usage, whose attributes identify the subject."}
        - {const: coffer.order.owed.v1, description: "What an order owes its customer has changed. amount_minor is the new amount, and is absent once nothing is owed."}
        - {const: coffer.order.paid.v1, description: "A commit of the whole order, a payment or a fact bought a revision, perhaps with too little money, so read its verdict. A paid edit is another event."}
        - {const: coffer.order.refund_undone.v1, description: "A RefundOrder was undone. A share that can be taken back only later follows in an event of its own."}
        - {const: coffer.order.refunded.v1, description: "A RefundOrder other than a payout was applied. A share that can return only later follows in an event of its own."}
        - {const: coffer.order.released.v1, description: "ReleaseOrder ended an unpaid order. Expiry and the release of an edit have only reservation events."}
        - {const: coffer.payment.failed.v1, description: "A registered payment failed or was closed. A decline is not final, and has no event."}
        - {const: coffer.payment.succeeded.v1, description: "A registered payment succeeded."}
        - {const: coffer.reservation.adjusted.v1, description: "A revision of the order raised, lowered, removed or restored the hold, or renewed its expiry or quote."}
        - {const: coffer.reservation.committed.v1, description: "The benefit was committed, in whole or in part."}
        - {const: coffer.reservation.expired.v1, description: "The hold expired and returned to the budget."}
        - {const: coffer.reservation.extended.v1, description: "The hold was extended."}
        - {const: coffer.reservation.reclaimed.v1, description: "The benefit was committed after its hold had ended."}
        - {const: coffer.reservation.reinstated.v1, description: "A refund was undone."}
        - {const: coffer.reservation.released.v1, description: "The hold was released."}
        - {const: coffer.reservation.reserved.v1, description: "An amount was held for the benefit."}
        - {const: coffer.reservation.reversed.v1, description: "All or part of the committed amount was refunded."}

    Event:
      description: A CloudEvent in the JSON format.
      type: object
      required: [specversion, id, source, type, subject, time, datacontenttype, partitionkey, sequence, data]
      properties:
        specversion:
          description: The CloudEvents version, 1.0.
          type: string
          const: '1.0'
        id:
          description: The event's position in the outbox (incarnation, partition, stamp and index). It is also the cursor from which a subscription resumes.
          type: string
          examples: [1-03-000000000000000700000002-4]
        source:
          description: The setting events.source, a slash and the percent-encoded tenant. Ids are unique within one installation, so a consumer of several should deduplicate by source and id.
          type: string
          format: uri-reference
          examples: [/coffer/shop, 'https://ledger.example.com/eu/shop']
        type:
          description: The event's type.
          $ref: '#/components/schemas/Type'
        subject:
          description: reservations/ORDER/BENEFIT, jobs/JOB, orders/ORDER, payments/PAYMENT or budgets/[FUNDER/]KEY/BUCKET; each part is percent-encoded.
          type: string
        time:
          description: The time of the ledger entry, in RFC 3339 format.
          type: string
          format: date-time
        datacontenttype:
          description: Always application/json.
          type: string
          const: application/json
        partitionkey:
          description: The ordering key, which consists of the tenant and the subject.
          type: string
        sequence:
          description: data.sequence, padded to 20 digits.
          type: string
        correlationid:
          description: The command's correlation id.
          type: string
        traceparent:
          description: The command's correlation id, if it is a W3C Trace Context traceparent.
          type: string
        data:
          description: A Milestone for the types coffer.order.*, coffer.payment.*, coffer.limit.* and coffer.customer.*, and otherwise Data.
          $ref: '#/components/schemas/Payload'

    Payload:
      oneOf:
        - $ref: '#/components/schemas/Data'
        - $ref: '#/components/schemas/Milestone'

    Milestone:
      description: What has happened to a whole order, a payment or a limit.
      type: object
      required: [tenant, order_id, sequence, revision, benefits]
      properties:
        tenant: {type: string, description: "The tenant."}
        order_id: {type: string, description: "The order or, for the alert of a limit, the order or job."}
        sequence: {type: string, description: "A number that increases, with gaps, with the events of one partitionkey."}
        revision: {type: string, description: "The revision that was paid, released or refunded, or that the payment is for; 0 if there is none."}
        payment_id: {type: string, description: "The payment, if it is known."}
        refund_id: {type: string, description: "The refund."}
        amount_minor: {type: string, description: "The amount of a payment, also of the one that has paid an order, or what an order owes."}
        currency: {type: string, description: "The currency of amount_minor and total_minor."}
        total_minor: {type: string, description: "The total of the revision that was paid, if it states one."}
        verdict:
          description: For the type coffer.order.paid.v1, the order's verdict at that moment. Ship only if it is SHIP. Reservations have none.
          type: string
          enum: [UNPAID, SHIP, UNDERPAID, OVERPAID, REFUNDED, REVIEW]
        benefits:
          description: Each Benefit with the amount that the revision states, or that the refund or its undo has moved. A sink's budgets select by this list, which is empty for a payment.
          type: array
          items: {$ref: '#/components/schemas/Benefit'}
        correlation_id: {type: string, description: "The command's correlation id."}
        resent: {type: boolean, description: "Present if the event comes from a call that was resent after a restore."}
        order:
          description: Present only if the sink asks for attributes and the first benefit has some.
          $ref: '#/components/schemas/Order'
        limit_alert:
          description: Present for the type coffer.limit.threshold_reached.v1.
          $ref: '#/components/schemas/LimitAlert'

    LimitAlert:
      description: The usage of a subject that has reached a percentage of its maximum.
      type: object
      required: [limit, percent, used, max]
      properties:
        limit: {type: string, description: "The limit."}
        percent: {type: integer, description: "The percentage that was reached."}
        used: {type: string, description: "The subject's usage in the period, holds included, in uses or minor units."}
        max: {type: string, description: "The subject's maximum."}
        currency: {type: string, description: "The currency of a limit on amounts."}
        renew_time: {type: string, description: "The end of the period, in RFC 3339; absent if the limit never resets."}

    Benefit:
      description: An amount of one benefit of an order.
      type: object
      required: [benefit_key, budget, currency, amount_minor]
      properties:
        benefit_key: {type: string, description: "The benefit."}
        budget: {type: string, description: "The budget or wallet that pays."}
        currency: {type: string, description: "The budget's currency."}
        amount_minor: {type: string, description: "The amount in minor units."}

    Data:
      description: The ledger entry.
      type: object
      required: [tenant, budget, bucket, currency, sequence, entry_seq, delta, after, digest]
      properties:
        tenant:
          description: The tenant.
          type: string
        budget:
          description: The budget or wallet, as KEY or FUNDER/KEY.
          type: string
        bucket:
          description: The budget's bucket. Bucket 256 receives the refunds of a closed budget.
          type: integer
        currency:
          description: An ISO 4217 code, or a unit of 4 to 12 characters.
          type: string
        order_id:
          description: The reservation's order; absent for jobs and budgets.
          type: string
        benefit_key:
          description: The reservation's benefit.
          type: string
        job_id:
          description: The job; absent for reservations and budgets.
          type: string
        attempt:
          description: The attempt number of the reservation or job.
          type: integer
        sequence:
          description: A number that increases with the events of one partitionkey.
          type: string
        next_sequence:
          description: The sequence of the key's next event; absent if it is not known.
          type: string
        entry_seq:
          description: The entry's number in its bucket, starting at 1.
          type: string
        event_seq:
          description: The entry's number in its reservation or job, starting at 1.
          type: integer
        delta:
          description: The change in the bucket's balances.
          $ref: '#/components/schemas/Balances'
        after:
          description: The bucket's balances after the entry.
          $ref: '#/components/schemas/Balances'
        refers_to:
          description: The entry_seq of the entry that this one undoes or, for a grant's credits, of the entry that granted them.
          type: string
        cause:
          description: The command's payment id, refund id or idempotency key, or the reason for an internal command.
          type: string
        code_id:
          description: The id of the coupon code that the reservation redeems.
          type: string
        correlation_id:
          description: The command's correlation id.
          type: string
        actor:
          description: The token holder who sent the command. Absent for automatic changes, and if the server has no tokens.
          type: string
        resent: {type: boolean, description: "Present if the event comes from a call that was resent after a restore."}
        order:
          description: Present only if the sink asks for attributes and the order or charge has some.
          $ref: '#/components/schemas/Order'
        peer:
          description: The other bucket of a move or, for a reshard, the last active bucket.
          $ref: '#/components/schemas/Peer'
        threshold:
          description: The threshold that was reached, such as "spent:80" (percent of the funds), "balance:2000" (a wallet fell below that many minor units) or "dry:2h0m0s" (the time until the budget is exhausted at its current rate).
          type: string
        reached_by:
          description: For a wallet, "spending" if it is below the threshold, or "refusal", without a threshold, if it has refused a hold or a charge. Each threshold, and a refusal, is sent at most once between two grants. Events from before 0.10.0 may have "holds".
          type: string
        scope:
          description: For the threshold of a shared budget, "share" if one region's share has reached it, and "all_regions" if their total has.
          type: string
        region:
          description: The region of the scope "share".
          type: string
        missing_regions:
          description: For the scope "all_regions", the unreachable regions, separated by commas. They count with their last reported shares.
          type: string
        note:
          description: The kind of note, such as "case.opened". correlation_id identifies its subject.
          type: string
        digest:
          description: The entry's SHA-256 hash, in hex.
          type: string

    Balances:
      description: Amounts in minor units. available + reserved + committed - reversed = funded.
      type: object
      required: [funded_minor, available_minor, reserved_minor, committed_minor, reversed_minor]
      properties:
        funded_minor: {type: string, pattern: '^-?[0-9]+$', description: "The funds added, less those withdrawn."}
        available_minor: {type: string, pattern: '^-?[0-9]+$', description: "The amount that can be reserved."}
        reserved_minor: {type: string, pattern: '^-?[0-9]+$', description: "The amount currently held."}
        committed_minor: {type: string, pattern: '^-?[0-9]+$', description: "The amount committed, before refunds."}
        reversed_minor: {type: string, pattern: '^-?[0-9]+$', description: "The amount refunded."}

    Order:
      description: Data of the order or charge that is not part of the entry.
      type: object
      required: [attributes]
      properties:
        attributes:
          description: The attributes that the attempt was reserved with, by name. They may be personal data.
          type: object
          additionalProperties: {type: string}
    Peer:
      description: Another bucket that the entry refers to.
      type: object
      required: [budget, bucket]
      properties:
        budget: {type: string, description: "The other bucket's budget."}
        bucket: {type: integer, description: "The other bucket's number."}
