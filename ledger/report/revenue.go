package report

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
)

// Revenue is the roll-forward of the deferred revenue of wallets or gift cards, in minor units of a currency:
//
//	Opening + Sold + Imported + Issued + Transferred - TakenBack - Revenue - Redeemed - Breakage = Closing
type Revenue struct {
	Period   Period
	Kind     Kind
	Currency string

	Opening, Closing int64
	// Issued is store credit for returns. Transferred adds up to 0 over all wallets and gift cards.
	Sold, Imported, Issued, Transferred int64
	// Revenue is what charges have spent, and Redeemed what orders have.
	TakenBack, Revenue, Redeemed, Breakage int64

	// Discount is by how much the face value of the redeemed credits exceeds Redeemed.
	Discount int64
	// Unrecorded is the part of Imported that is the net change of bought balances before store format 7.
	Unrecorded int64

	// Ended is the part of Closing whose credits ended with the period, and are the next period's breakage. It is 0 until
	// expiry has passed the period's end, and EndedKnown is set.
	Ended      int64
	EndedKnown bool
}

// Unearned is usage without revenue, net of refunds, in minor units of the credits.
type Unearned struct {
	Period Period
	Unit   string
	// Unpaid is negative if more debt was repaid than arose.
	Free, Unpriced, Unpaid int64
}

// postingAccounts has the default name of each account of [Revenue.Postings].
var postingAccounts = Accounts{
	"deferred": "Deferred revenue", "revenue": "Revenue", "breakage": "Breakage",
	"discounts": "Discounts", "clearing": "Clearing", "opening": "Opening balances",
}

// Postings returns the row as balanced lines of a journal. An account is named by a key such as gift_card.deferred, or
// else by one such as deferred.
func (r *Revenue) Postings(names Accounts) (lines []Line) {
	debit := func(movement, account string, amount int64) {
		name := cmp.Or(names[strings.ToLower(string(r.Kind))+"."+account], names[account], postingAccounts[account])
		if amount != 0 {
			lines = append(lines, Line{movement, name, max(0, amount), max(0, -amount)})
		}
	}
	post := func(movement, debited, credited string, amount int64) {
		debit(movement, debited, amount)
		debit(movement, credited, -amount)
	}

	// The shop books payments, refunds and sales of goods itself, against the clearing account.
	post("sold", "clearing", "deferred", r.Sold)
	post("imported", "opening", "deferred", r.Imported)
	post("issued for returns", "clearing", "deferred", r.Issued)
	post("transferred", "clearing", "deferred", r.Transferred)
	post("taken back", "deferred", "clearing", r.TakenBack)
	post("spent", "deferred", "revenue", r.Revenue)
	post("expired", "deferred", "breakage", r.Breakage)

	// A card of 100.00 that sold for 80.00 pays 60.00 of an order: 48.00 of the liability, and 12.00 of discounts.
	debit("redeemed", "deferred", r.Redeemed)
	debit("redeemed", "discounts", r.Discount)
	debit("redeemed", "clearing", -r.Redeemed-r.Discount)
	return lines
}

// CheckPostings is like Check for the accounts of [Revenue.Postings].
func (a Accounts) CheckPostings() *ledger.Rejection {
	for _, key := range slices.Sorted(maps.Keys(a)) {
		account, ofWallets := strings.CutPrefix(key, "wallet.")
		if !ofWallets {
			account = strings.TrimPrefix(key, "gift_card.")
		}

		if postingAccounts[account] == "" {
			allowed := strings.Join(slices.Sorted(maps.Keys(postingAccounts)), ", ") + ", each also after wallet. or gift_card."
			return ledger.Invalid("accounts", ledger.Excerpt(key), allowed, "is not an account")
		}
		if r := ledger.CheckID("accounts."+key, a[key]); r != nil {
			return r
		}
	}
	return nil
}
