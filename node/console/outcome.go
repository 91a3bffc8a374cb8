package console

// The values of the parameter done for a form that did something else than its action's message says.
const (
	repeatedRefund  = "repeated-refund"
	repeatedPayment = "repeated-payment"
	repeatedRepair  = "repeated-repair"
	repairsPending  = "repairs-pending"
	undoneInPart    = "undone-in-part"
	gaveGoodwill    = "gave-goodwill"

	repeatedCode       = "repeated-code"
	addedOnlySingleUse = "added-only-single-use"
	awaitsResume       = "awaits-resume"
)

// otherOutcomes holds their messages.
var otherOutcomes = map[string]string{
	repeatedRefund:  "The order already has this refund ID, so nothing was added.",
	repeatedPayment: "The order already has this payment ID, so nothing was added.",
	repeatedRepair:  "The discrepancy is gone, so nothing is left to repair.",
	repairsPending:  "The repairs that need approval are waiting for it. Their cases stay open until then.",
	undoneInPart:    "It is undone only in part: some of its value could not be taken back.",
	gaveGoodwill:    "The goodwill was recorded.",

	repeatedCode:       "The campaign already has this code, so nothing was added.",
	addedOnlySingleUse: "The single-use codes were added. The campaign already has the shared code.",
	awaitsResume:       "The sink is paused, so nothing is delivered yet. The events follow once it is resumed.",
}
