package reference

import "github.com/coffer-ledger/coffer/ledger"

// errorDetails describes, in Markdown, the edge cases of error codes that do not fit into the table of codes.
var errorDetails = map[ledger.Code]string{
	ledger.CodeRefused: "A retry of a refused revision gets this error even if it names another budget, because a " +
		"conflict would reveal the code's budget. A `Reserve` in the right currency whose code is used up or not " +
		"valid yet leaves a rejected attempt, which shows that the code exists. Its other refusals leave none, nor " +
		"may `coffer order reserve` without a currency or budget, so a repeat can succeed later.",
	ledger.Gone: "A saga or paid task that would refund an archived order opens a case. So does a chargeback that " +
		"names benefits or reverses the whole payment. If an earlier refund of the benefit has its own case, the " +
		"chargeback's case has only the rest.",
	ledger.InsufficientBudget: "With `up_to`, nothing is left in this region's share or, under the `STRICT` " +
		"policy, in the order's bucket.",
	ledger.InvalidArgument: "Idempotency keys must not start with `integrity:`, `rebalance:` or `adapt:`. A key in " +
		"the exact form of an internal one, such as `transfer:eu>us:7`, works but appears in entries as " +
		"`caller:KEY#HASH`.",
	ledger.LimitReachedCode: "A late commit also gets this error if its code was revoked, or if another order has " +
		"taken the last use. An increase of a paid benefit counts in the period of the original reserve. Its " +
		"rejection is not recorded, so repeat it later or resolve it.",
	ledger.OperationLimit: "A cart's benefit takes a new attempt after its hold has ended, and when its budget, " +
		"its code or an attribute that a limit or code reads changes. Very long IDs, attributes and grants leave " +
		"room for fewer attempts. Once a benefit has used all its attempts, hold it under a new benefit key.",
	ledger.OutcomeUnknown: "In a cluster, a forwarded command that times out may run on two nodes. It takes effect " +
		"once, but its first response may say `replayed`.",
	ledger.QuoteMissing: "After a refund, a benefit cannot get its first quote or other funders; the late commit " +
		"of such an edit keeps the old quote.",
	ledger.StaleRevision: "A hold without a revision becomes the next one when it arrives, so a delayed call can " +
		"undo a later one. A commit without a revision or a payment cannot be told from the commit of a later edit. " +
		"A commit without a payment counts as the first payment that is reported afterwards, unless that names " +
		"another revision.",
	ledger.TooManyGuesses: "The wait cannot be lifted. This error is not recorded, so a delayed duplicate can " +
		"succeed afterwards. Concurrent guesses are decided in any order, so a valid code can overtake those that " +
		"would have blocked it. Checks and previews count as guesses too, and all nodes of a region share the counts. " +
		"An address never locks out a customer who has made no wrong guess. A guesser who can change the attributes " +
		"starts from zero. Calls with none of the attributes also share one count with ten times the limit, beyond which " +
		"only their valid shared codes are accepted.",
	ledger.Unavailable: "The policy `SKIP_BENEFIT` replaces this error only for a `Reserve` that names its budget, " +
		"and never for `HoldOrder`.",
	ledger.WrongRegion: "The error's `region` and `address` say where to send the call, and the " +
		"[clients can follow](../operate/misdirected.md). A paid commit is recorded even so, and opens a case unless its region spends it.",
}
