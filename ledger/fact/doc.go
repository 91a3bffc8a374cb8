// Package fact turns events that other systems report about an order into ledger commands. It is pure, and imports
// ledger, ledger/casefile, ledger/money, ledger/queue, ledger/internal/ownid and ledger/internal/revision.
//
// A fact is identified by (tenant, source, event ID). Facts arrive at least once, possibly late and in any order.
// Each is stored before it is processed and is never dropped:
//
//	           the effect is in the ledger
//	PENDING ─────────────────────────────────▶ APPLIED
//	   │ deadline passed, or permanent failure       ▲
//	   ▼                                             │ became applicable
//	EXCEPTION ───────────────────────────────────────┘
//	   │ Resolve(reason): an operator settled it elsewhere
//	   ▼
//	RESOLVED
//
// [Plan] examines all facts and reservations of an order. For each open fact it returns a command to send, or reports
// that the fact is applied, is waiting, or can never apply. Plan relies only on the reservations and their receipts,
// not on a record of sent commands. After a crash or a lost response, or when two planners run concurrently, Plan
// therefore produces the same command with the same key. The ledger replays the command's first result, and the next
// plan marks the fact as applied.
//
// rules.go maps kinds of facts to commands, and refusals.go classifies rejections as transient or permanent. An
// order's facts are planned by the rank of their kind and then by arrival, so a payment precedes its refund and a
// refund precedes its cancellation.
//
// The next table shows the effect of each fact on a benefit with 40 reserved. Where it names a command, the fact is
// APPLIED once the ledger accepts that command. "-" means APPLIED with nothing to do, and "waits" means PENDING.
// "paid 15" is a payment with an amount, and "paid" is one without. A test checks the code against this table.
//
//	the benefit is            paid       paid 15    failed   completed  cancelled       refunded 5  refund undone
//	not reserved              waits      waits      release  waits      release         waits       waits
//	reserved                  commit     commit     release  waits      release         waits       waits
//	paid in part              commit     commit     -        release    release, waits  waits       waits
//	paid in part, released    reclaim*   reclaim*   -        -          waits           reverse     waits
//	paid in part, expired     commit*    commit*    -        -          waits           reverse     waits
//	paid                      -          exception  -        -          waits           reverse     waits
//	refunded in part          -          exception  -        -          waits           reverse     reinstate
//	refunded                  -          exception  -        -          -               waits       reinstate
//	released                  reclaim*   reclaim*   -        -          -               waits       waits
//	expired                   commit*    commit*    -        -          -               waits       waits
//	refused                   exception  exception  -        -          -               exception   exception
//	cancelled                 exception  exception  -        -          -               exception   exception
//	void                      exception  exception  -        -          -               exception   exception
//
//	* where the budget's late_commit is RECLAIM, otherwise an exception
//
// A payment without an amount commits the whole hold. A payment with an amount commits that amount, and the remainder
// stays held until the order is completed or cancelled or the hold expires. A fact is APPLIED only if the ledger agrees
// with it. The next table shows the outcome of repeated and contradictory facts:
//
//	the same payment or refund again, under any event ID  -
//	the same payment or refund with a different amount    exception
//	a payment above the reserved amount                   commits the remainder, exception
//	a failure of a payment that was committed             exception
//	a payment after the order's cancellation was applied  reclaim*, waits for its refund
//	a payment of 40 after a commit without a payment ID   -, but a further payment is an exception
//	a payment of 15 after a case's repair has spent 15    -, but a larger payment is an exception
//
// A zero-cost benefit never receives a refund, so a cancellation reverses it directly instead of waiting.
//
// A fact may list the benefits it concerns (lines). Only a fact with lines can cancel a benefit before it is reserved,
// because that requires the benefit's key. Lines are applied independently, and the fact is applied once all of them
// are.
//
// A fact without lines about a payment of an order that has revisions is decided by package
// revision: the payment buys one revision, and the fact reports the outcome. The rest of this comment concerns orders of
// single benefits, and payments that began before store format 4.
//
// Attempts are numbered per benefit, but a fact without lines has one attempt number for the whole order, and clients
// send 1 by default. [View.Select] therefore chooses the attempt of each benefit:
//
//   - The success of a registered payment applies to the [Cart] recorded when the payment started, and to holds added
//     later. A hold in that cart may since have been replaced by one with a different amount or budget, or swapped for
//     another benefit. Then only the holds that are in both the recorded and the current cart are committed, and the
//     fact becomes an exception that shows both carts.
//   - Any other success applies to the current cart. If the caller released a benefit, the success applies to it only
//     if that release cancelled the whole order.
//   - A failure releases only holds that existed when the fact was received. The failure of a registered payment
//     releases only that payment's cart. A cancellation waits for a delayed reserve, but a failure does not. Neither
//     releases a hold that an open or succeeded payment covers.
//   - A refund applies to the attempt that was paid.
//   - An attempt number above 1 is taken literally, and applies only to the benefits that have such an attempt.
//   - If a revision of the order changed the amount of a hold, the hold counts as replaced. A pending revision is
//     completed before any fact is planned.
//   - If a paid benefit was edited, only a new payment commits the edit; see [View.ExcludesEdit]. If the benefit was
//     committed without a payment ID, that commit is attributed to the first payment reported, so that payment does
//     not count as new.
//   - A fully refunded payment commits nothing further.
//
// Facts also come from settled payments (package payment), and from finished queue tasks that a wallet charge paid
// for ([OfWork]).
//
// Facts about a charge have no lines, and facts about orders do not affect charges. A success sends RECLAIM_CHARGE. A
// failure sends REFUND, or RELEASE for a hold. The ledger itself rejects refunds of delivered work, so a failure that
// follows a success is applied without moving money: the planner finds the delivery in the receipts, either
// immediately or after a JOB_DELIVERED rejection. A success that exceeds the wallet's debt cap (DEBT_CAP) waits until
// the wallet is funded.
package fact
