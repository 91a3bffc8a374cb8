package report

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
)

// balance is the account that holds unspent money. Every movement is booked between it and the movement's own account.
const balance = "balance"

// Indexes of movements.
const (
	imported = iota
	funded
	grantedFree
	merged
	spent
	refunded
	expired
	expiredFree
)

var movements = [...]string{"imported", "funded", "granted_free", "merged", "spent", "refunded", "expired", "expired_free"}

// Day holds by how much each movement has changed a budget's unspent money.
type Day [len(movements)]int64

// Add adds an entry.
func (d *Day) Add(e *ledger.Entry) {
	movement := funded
	switch {
	case Imported(e) != 0:
		movement = imported
	case Expired(e) != 0 && e.OfFreeCredits():
		movement = expiredFree
	case Expired(e) != 0:
		movement = expired
	case e.Peer != nil && (e.Type == ledger.EntryFund || e.Type == ledger.EntryDefund):
		movement = merged
	case e.OfStoreCredit():
		movement = refunded
	case e.OfFreeCredits():
		movement = grantedFree
	}
	d[movement] += e.Delta.Funded
	d[spent] -= e.Delta.Committed
	d[refunded] += e.Delta.Reversed
}

// Line is a line of a journal.
type Line struct {
	Movement, Account string
	Debit, Credit     int64
}

// Lines returns a debit and an equal credit for each movement. More unspent money is a credit of the balance.
func (d *Day) Lines(kind Kind, names Accounts) (lines []Line) {
	for i, amount := range d {
		debit, credit := names.name(kind, movements[i]), names.name(kind, balance)
		if amount < 0 {
			debit, credit, amount = credit, debit, -amount
		}
		if amount != 0 {
			lines = append(lines, Line{movements[i], debit, amount, 0}, Line{movements[i], credit, 0, amount})
		}
	}
	return lines
}

// Accounts renames accounts. Their default names are a kind and a movement or "balance", such as gift_card.spent.
type Accounts map[string]string

func (a Accounts) name(kind Kind, account string) string {
	key := strings.ToLower(string(kind)) + "." + account
	return cmp.Or(a[key], key)
}

// Check rejects an unknown account and an invalid name.
func (a Accounts) Check() *ledger.Rejection {
	kinds, accounts := []string{"promotion", "wallet", "gift_card"}, append([]string{balance}, movements[:]...)
	for _, key := range slices.Sorted(maps.Keys(a)) {
		kind, account, _ := strings.Cut(key, ".")
		if !slices.Contains(kinds, kind) || !slices.Contains(accounts, account) {
			allowed := "one of " + strings.Join(kinds, ", ") + ", then a dot and one of " + strings.Join(accounts, ", ")
			return ledger.Invalid("accounts", ledger.Excerpt(key), allowed, "is not an account")
		}
		if r := ledger.CheckID("accounts."+key, a[key]); r != nil {
			return r
		}
	}
	return nil
}
