// Package approval implements the four-eyes principle: a tenant's policy selects commands that take effect only after
// other users approve them. The package is pure, and imports ledger and ledger/casefile.
//
// A request has these states:
//
//	(none) ── Admit ──▶ OPEN ── enough votes ──▶ APPROVED ── Admit ──▶ DONE
//	                     ├── rejecting vote ──▶ REJECTED
//	                     └── timeout ─────────▶ EXPIRED
//
// The command takes effect when the request becomes DONE. If the amount or the subject of an open request changes,
// its approvals are void. No request may lose another change of the same settings; see overwrite.go. Nor may two
// people ask for the same return; see returns.go.
//
// A rejected request can be resubmitted immediately with changes, or unchanged once it has expired or its proposer has
// withdrawn it.
//
// The store calls [Admit] in the transaction that would write a command, after the ledger has accepted the command.
// Every path to the ledger therefore gets the same check, and requesting, approving and executing cannot race.
//
// # Design decisions
//
//   - A request is identified by the idempotency key of its command. Sending the same command again refers to the
//     same request, and sending a different amount under the same key changes the request.
//   - A rejection is remembered, so that retries of the command do not ask the approvers again. It applies only to
//     the rejected version of the request. Blocking other versions would not help, since the same action can be
//     requested under another key.
//   - A token does not say whether a program or a person repeats a command, so a proposer asks again by withdrawing the
//     rejected request. Another person need not do that where Coffer derives the key.
//   - An approval covers a digest of the command, the version of its subject (the reservation or the budget's
//     definition) and the rule. Balances are excluded, because they change constantly on a busy budget.
//   - Approvers refer to a request by its version number rather than its digest. A full digest is too long to type,
//     and with a shortened one, an attacker could try amounts until two requests had the same digest.
//   - A user who created or changed a request cannot approve it. If the command has no known sender, as when a
//     payment channel reports a refund, one more approval is required, so that two people are always involved.
//   - Names are stored as they were given, and compared at each vote, with their [Aliases]. A pending request is therefore
//     safe from a change of its proposer's name, or of the claim that names people.
//   - Rules apply to cumulative amounts, so splitting an amount does not evade them. A refund is added to the
//     benefit's earlier refunds. A fund or defund is added to the user's other ones within the rule's validity period.
//   - A write-off and the acceptance of a shortfall count as refunds of their order.
//   - Rules on FUND apply to every command that creates value, as [ledger.CreatedValue] computes it.
//   - An action that is not a ledger command, such as a change to a limit, is checked in the transaction that would
//     write it. The request holds the encoded new value, which is shown to approvers with any secrets removed.
//   - Changing the policy requires as many approvals as its strictest rule. Otherwise a single user could turn it off.
package approval
