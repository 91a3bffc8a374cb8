package schema

// PaymentCommits is the sub-table of TablePayment that holds [Commits] (format 7).
const PaymentCommits = 17

// MetaCommits is the cursor with which releases 0.7.0 to 0.9.0 added older payments to [Commits]. It is empty if they
// have finished.
const MetaCommits = "commits"

// Commit leads a statement from a payment that is not registered to its order.
type Commit struct {
	Tenant string
	// Channel is set only until the channel's statements have listed the payment, or are known to lack it. One key thus
	// serves both lookups, and closing a statement reads no payment twice that it has dealt with.
	Channel        string
	Payment, Order string
}

// Commits is the layout of those keys. The value is the time at which the key was written, as by [EncodeOpened]. Like
// registered payments, they outlast the archiving of their orders.
var Commits = layout[Commit](
	TablePayment, func(c *Commit) *string { return &c.Tenant }, PaymentCommits, func(c *Commit) *string { return &c.Channel },
	func(c *Commit) *string { return &c.Payment }, func(c *Commit) *string { return &c.Order },
)
