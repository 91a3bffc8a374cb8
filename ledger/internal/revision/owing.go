package revision

import "github.com/coffer-ledger/coffer/ledger/internal/account"

// MaxCredits is the maximum number of grants of store credit for one order.
const MaxCredits = 32

// Owing holds what settles the returns of an order, apart from payouts. It requires priced lines.
type Owing struct {
	Credits []Credit
	// PaidElsewhere is what a person has declared to be settled outside Coffer.
	PaidElsewhere int64
	account.Concessions

	// Reported is the amount owed that the latest fact reports. Reports counts those facts.
	Reported int64
	Reports  uint32
}

// Credit is a grant of store credit. Amount is net of its voids.
type Credit struct {
	Wallet, Grant string
	Amount        int64
}

func (owing *Owing) credited() int64 {
	sum := owing.PaidElsewhere
	for _, c := range owing.Credits {
		sum += c.Amount
	}
	return sum
}

// Void makes the order owe again what a void has taken back of a grant.
func (owing *Owing) Void(grant string, amount int64) {
	for c := range each(owing.Credits) {
		if c.Grant == grant {
			c.Amount = max(0, c.Amount-amount)
		}
	}
}
