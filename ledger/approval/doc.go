// Package approval is the domain of four eyes, pure: which commands of a tenant take effect only once other
// people have agreed, and what asking, changing, approving and rejecting does. It imports ledger alone.
//
//	              another amount, or what it is about has changed: approvals are void
//	               ┌──────────┐
//	   Admit       ▼          │     Vote                          Admit
//	(none) ─────▶ OPEN ───────┴──▶ … ──▶ enough have approved ──▶ DONE, with the command
//	               │  │
//	       a "no"  ▼  ▼ its time is over
//	        REJECTED  EXPIRED     it can be asked for again: at once where something else is wanted,
//	                              after its time where it is the same
//
// The store asks [Admit] in the transaction that would write a command, once the ledger has accepted it: so
// every way to the ledger meets the same answer, and asking, approving and taking effect cannot race.
//
// Decisions of weight:
//
//   - A request has the key of its command. Whoever sends the same command joins it; another amount under the
//     same key changes it.
//   - A rejection holds for one version of a request, so that retries do not ask people again. Remembering all that was
//     ever rejected would stop nobody, since the same can be asked for under another key.
//   - What people agree to is the command, the version of what it is about (the reservation, or the budget's
//     definition) and the rule that asked for them, all in one digest. Balances are no part of it: those of a
//     hot budget change all the time.
//   - People see a request's version, a number that grows with each change, and their approval names it. A
//     digest in its place would have to be long, or could be forged by somebody who tries amounts until two
//     requests look the same.
//   - Whoever asked for a request, or changed it, cannot approve it. Where nobody is known to have asked, or to
//     have changed it last, as when a payment channel reports a refund, one person more has to approve: four eyes
//     are always two people.
//   - What counts of a refund is all that the benefit of the order gives back with it, so that nothing is gained by
//     refunding in small parts. Of money that a person puts into a budget, or takes out, it is all that he has moved so for
//     as long as a request is good: the ledger of a budget has no other end at which to begin.
//   - What is no command of the ledger, such as a change of a limit, asks in the transaction that would write it, and the
//     request has its stored form. Only what people can read of that is shown: a secret is not.
//   - A policy is changed by approval as well, by as many people as its strictest rule asks for. Otherwise
//     whoever may change it could switch it off.
package approval
