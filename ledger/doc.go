// Package ledger defines Coffer's commands, state machines and decision functions. It is pure: it has no clock, I/O
// or randomness, and imports no other Coffer package but lots and ownid in ledger/internal.
//
// Every change is a [Command]. [Decide] takes a command and the state it reads (a [View]) and returns its effect (a
// [Decision]). The store writes the decision in the transaction that read the state. Budget commands use
// [DecideBudget] in the same way.
//
// # Reservations
//
// Each attempt of a reservation follows this state machine:
//
//	          Reserve                Commit(final)             Reverse (part)          Reverse (rest)
//	(none) ───────────▶ RESERVED ─────────────────▶ COMMITTED ─────────────▶ PARTLY_REVERSED ─────▶ REVERSED
//	  │ │                │  │ ▲                      ▲   ▲                         │                    │
//	  │ │         Release│  │ └ Commit(part), Extend │   └─────── Reinstate ───────┴────────────────────┘
//	  │ │                ▼  ▼ Expire                 │ Reclaim, late Commit
//	  │ │           RELEASED  EXPIRED ───────────────┘
//	  │ ├─ Release first ───▶ CANCELLED   (tombstone: a Reserve that comes late is refused)
//	  │ └─ Resolve first ───▶ VOID        (a lost Reserve can never take effect)
//	  └─── refused Reserve ─▶ REJECTED    (stays refused)
//
// Options of [Command] let a Reserve treat its amount as a maximum, cost nothing, or be paid by a wallet, and let a
// further Commit add to the amount of a benefit that is already committed. These options add no states. An order that
// is paid by a wallet cannot use the wallet's debt cap; only charges can.
//
// # Charges
//
// A charge, called a job in the API, is the unit of usage billing. It is unrelated to the queue tasks of package
// work. A charge is stored as an order with the single benefit [ChargeBenefit] and a wallet as its budget, and uses the
// same states and the same Decide. The Charge command reserves and commits in one step, and Reclaim reports that the
// work succeeded:
//
//	          Charge                    Refund                  Reclaim
//	(none) ─────────────▶ COMMITTED ─────────────▶ REVERSED ─────────────▶ COMMITTED
//	  │                       │                                            delivered
//	  │                       └── Reclaim: no entry ──────────────────────▶ ▲  ▲
//	  │                                                                     │  │
//	  │ Hold                        Settle(final)                           │  │
//	  └───────▶ RESERVED ───────────────────────────────────────────────────┘  │
//	              │  │ ▲                                                        │
//	       Release│  │ └ Settle(part), Extend              Reclaim, late Settle │
//	              ▼  ▼ Expire                                                   │
//	        RELEASED  EXPIRED ──────────────────────────────────────────────────┘
//
//	  REJECTED, CANCELLED and VOID as above.
//
// "Delivered" is not a state. It is derived from the receipts and means that a reclaim or settlement was accepted.
// After that, Refund is rejected (JOB_DELIVERED). The net amount of a charge is therefore its cost or zero, and
// always its cost once delivered:
//
//   - The failure handler sends Refund and the success handler sends Reclaim, without checking the state. In any
//     order and with any duplicates, one success makes the net amount equal the cost. A retry of the work needs no
//     new charge: if it succeeds, its Reclaim undoes the refund.
//   - A job ID is charged once. A new attempt is allowed after a rejected, voided or cancelled charge, or after a
//     hold that ended unsettled, but not after a refund (JOB_CHARGED).
//   - Refund and Reclaim have no amount; they use the charge's net amount. A Refund with an ID and an amount is a
//     partial refund instead. It lowers the cost permanently, even of a delivered charge.
//   - A charge or a hold may overdraw the wallet by up to Policy.Overdraft. Delivered work (Settle, Reclaim) may exceed its
//     hold, and overdraw the wallet by up to its debt cap, so that its cost shows as debt instead of going unpaid. By
//     default, a wallet in a custom unit has no cap; see [Budget.CapsDebt].
//   - Limits stop new work, so a settlement passes them. Whatever rejects a settlement, its price is recorded. An expiry
//     bills what fits of that price. A case opens for what is unpaid once the hold has ended, and a Reclaim then charges
//     that, not the hold.
//   - A Settle with a [Stage] states the charge's total, and may be repeated and reordered. A running total is only recorded,
//     until the hold expires. Any other total bills or refunds the difference, as far as the wallet allows, and needs no
//     hold. The scripts totals*.txt of package lots have the examples.
//   - A Charge with Delivered is like a late settlement without a hold. Beyond the cap, its retry or a Reclaim bills it.
//   - A Charge or Settle may state its [ModelUsage], which never stops a bill.
//   - A wallet has one bucket and no reversal sink. A refund to a closed wallet stays there and can be defunded.
//
// # Grants
//
// Package ledger/internal/lots records which of a wallet's credits pay for which charge, and has the rules. A [Grant] is
// how balances, receipts and entries show the lots that have an expiry, a priority or kinds. The rest of the available
// balance is the general balance: the plain lots, less any debt.
//
//   - A grant's balance can be recomputed as the sum of the entries whose RefersTo is its Seq, less the amounts in
//     receipts.
//   - A [Plan] grants credits each period, or once at a later start. It lives in the wallet's bucket.
//   - [RefreshWallet] renews plans and writes off expired credits before any command on the wallet is decided, and
//     readers do so in memory. The expiry scanner is therefore needed only for idle wallets. It spreads their renewals
//     over [RenewalSpread].
//
// # Wallets from before lots
//
// Up to store format 4, a wallet had only its list of grants, and no charge recorded which credits had paid for it. The
// files prelots_*.go explain that history, and decide no command.
//
//   - The migration converts each such wallet once; see [Conversion]. The wallet keeps its lists of lapsed credits,
//     amendments, periods and repayments.
//   - An old charge gets its allocations from its receipts and from those lists, when a command first returns its credits
//     or takes them again. Tracing uses up repayments and room under rollover caps, so doing it for all charges in advance
//     would change balances.
//   - An old grant has a pooled lot, which does not count what was spent. A void works that out from the grant's receipt.
//
// # Design decisions
//
//   - Release or Expire after a partial Commit leads to COMMITTED. An expired remainder can still be committed late,
//     and a released or expired remainder can be reclaimed in whole or in parts; see [Attempt.Returned].
//   - Every command carries an attempt number (default 1), so a late duplicate Release cannot release a later attempt.
//   - Receipts store the canonical request itself, so comparison is exact. The request hash is computed on demand.
//   - A refund to a closed budget goes to its reversal sink. The refund writes a REVERSE entry that removes the funds
//     from the reservation's bucket, and a MOVE_IN entry that adds them to the sink.
//   - A reservation's row records its bucket, which does not change on a reshard. Duplicates are answered from the
//     row, so a budget needs to store only its current routing epoch.
//   - RESHARD rebalances in the decision that starts the epoch. Otherwise a STRICT budget would permanently reject
//     orders routed to a still empty bucket.
//   - A budget's policy, limits, name and schedule can change while it is in use. Existing reservations follow the
//     new settings, so a decision needs only the current budget. Each budget receipt stores the full response and
//     links to the previous change, so duplicates get the original policy and the history can be read without the
//     ledger.
//   - Surplus buckets are retired, never removed. Their reservations settle there, and returned funds still belong to
//     the budget.
//   - A benefit may be reserved with its quote. The amount is allocated to order lines and funders once. If a
//     different amount is committed without a new quote, the allocation is scaled. Commit does not read the
//     allocation; the first refund does the scaling.
//   - Each refund records its breakdown, so later pricing rules never change it. A refund that names a quantity of
//     a quote's line returns each item at its original price, up to the line's refundable amount. A refund that names
//     only an amount leaves the returned quantities unchanged.
//   - A budget is never oversold. A reserve takes at most its bucket's spendable balance, and [Balances.Check]
//     validates every change before it is written.
//   - Every refund is divided over lines and funders by [Apportion], weighted by the amounts not yet refunded. Thus
//     nothing is refunded twice, and the last refund takes the exact remainder. The value of returned units is
//     rounded by the quote's [Rounding].
//   - Orders are refunded with Reverse, and charges with Refund.
package ledger
