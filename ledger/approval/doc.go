// Package approval implements the four-eyes principle: a tenant's policy selects commands that take effect only after
// other users approve them. The package is pure, and imports ledger and ledger/casefile.
//
//	              the amount or the subject changed: approvals are void
//	               ┌──────────┐
//	   Admit       ▼          │     Vote                          Admit
//	(none) ─────▶ OPEN ───────┴──▶ … ──▶ enough approvals ──────▶ DONE, with the command
//	               │  │
//	    rejection  ▼  ▼ timeout
//	        REJECTED  EXPIRED
//
// A rejected request can be resubmitted immediately with changes, or unchanged once it has expired.
//
// The store calls [Admit] in the transaction that would write a command, after the ledger has accepted it. Every path
// to the ledger therefore gets the same check, and requesting, approving and executing cannot race.
//
// # Design decisions
//
//   - A request has the key of its command. Sending the same command joins the request, and sending a different
//     amount under the same key changes it.
//   - A rejection applies to one version of a request, so that retries do not ask the approvers again. Remembering
//     all rejections would not help, since the same action can be requested under another key.
//   - An approval covers a digest of the command, the version of its subject (the reservation or the budget's
//     definition) and the rule. Balances are excluded, because they change constantly on a busy budget.
//   - Approvers refer to a request by its version number. A digest would have to be long, or an attacker could try
//     amounts until two requests looked the same.
//   - A user who created or changed a request cannot approve it. If the last sender is unknown, as when a payment
//     channel reports a refund, one more approval is required, so that two people are always involved.
//   - Rules apply to cumulative amounts, so splitting an amount does not evade them. For refunds, that is the
//     benefit's total refunds. For funding and defunding, it is the user's total within the validity period of a
//     request.
//   - An action that is not a ledger command, such as a change to a limit, is checked in the transaction that would
//     write it. The request holds its stored form, and approvers see that without secrets.
//   - Changing the policy requires as many approvals as its strictest rule. Otherwise a single user could turn it off.
package approval
