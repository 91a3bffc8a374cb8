package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// MaxRows is the largest number of rows in a [Report]. An export has no such limit.
const MaxRows = 10_000

// Kind classifies a budget for accounting.
type Kind string

// Kinds of budget.
const (
	Promotion Kind = "PROMOTION"
	Wallet    Kind = "WALLET"
	GiftCard  Kind = "GIFT_CARD" // a wallet that is redeemed with a code
)

// Figures is a roll-forward in minor units.
type Figures struct {
	// Funded is net of defunding and transfers, and Refunded is net of refunds that were undone.
	Opening, Funded, Spent, Refunded, Expired, Closing int64
	// Reserved is the part of Closing that is in open holds.
	Reserved int64
	// Outstanding is what is unspent or held, and Debt is what wallets owe. Closing is their difference.
	Outstanding, Debt int64
	// Imported is the part of Opening that came from another system during the period.
	Imported int64
}

// RollForward returns the figures of one budget from its balances at the start and the end of a period. The argument
// expired is the sum of [Expired] over the period's entries.
func RollForward(opening, closing ledger.Balances, expired int64) Figures {
	balance := closing.Available + closing.Reserved
	return Figures{
		Opening: opening.Available + opening.Reserved, Funded: closing.Funded - opening.Funded + expired,
		Spent: closing.Committed - opening.Committed, Refunded: closing.Reversed - opening.Reversed, Expired: expired,
		Closing: balance, Reserved: closing.Reserved, Outstanding: max(0, balance), Debt: max(0, -balance),
	}
}

// Expired returns the credits that an entry wrote off as expired. It is negative if the entry restored them.
func Expired(e *ledger.Entry) int64 {
	if e.Type != ledger.EntryBreakage {
		return 0
	}
	return -e.Delta.Funded
}

// Imported returns the change in opening balances that an entry records.
func Imported(e *ledger.Entry) int64 {
	if (e.Type == ledger.EntryFund || e.Type == ledger.EntryVoid) && ledger.IsOpeningKey(e.Cause) {
		return e.Delta.Funded
	}
	return 0
}

// StoreCredit returns the store credit that an entry grants for a return, which reports count as refunded and not as funded.
// It is negative for a void.
func StoreCredit(e *ledger.Entry) int64 {
	if e.OfStoreCredit() {
		return e.Delta.Funded
	}
	return 0
}

// WithImported returns the figures with the sum of [Imported] moved from Funded to Opening.
func (f Figures) WithImported(sum int64) Figures {
	f.Imported = sum
	f.Opening += sum
	f.Funded -= sum
	return f
}

func (f *Figures) fields() [10]*int64 {
	return [...]*int64{&f.Opening, &f.Funded, &f.Spent, &f.Refunded, &f.Expired, &f.Closing, &f.Reserved, &f.Outstanding, &f.Debt, &f.Imported}
}

// add adds g to f. It returns false if a sum overflows.
func (f *Figures) add(g *Figures) bool {
	sums := f.fields()
	for i, v := range g.fields() {
		sum := *sums[i] + *v
		if (sum > *sums[i]) != (*v > 0) {
			return false
		}
		*sums[i] = sum
	}
	return true
}

// Group identifies the budgets that a row covers, and its month.
type Group struct {
	Month, Funder string
	// Budget is the budget's full name, or empty in a row of totals.
	Budget   string
	Kind     Kind
	Currency string
	// Origin is Bought, Free or Overdraft in a row of a split liability.
	Origin string
}

// Row is the roll-forward of one or more budgets over one month.
type Row struct {
	Group
	Period Period
	// Count is the number of budgets in the row.
	Count int64
	Figures
}

// Report summarizes per-budget rows. A store can have millions of wallets, so by default only their totals are kept.
type Report struct {
	// Budgets has the rows of promotion budgets, and Funders the totals per funder and kind.
	Budgets, Funders []Row
	// Liabilities has the totals of wallets and of gift cards.
	Liabilities []Row
	// ListWallets adds the rows of wallets to Budgets.
	ListWallets bool
	// OmitBudgets leaves Budgets empty.
	OmitBudgets bool

	funders, liabilities map[Group]int // indexes into Funders and Liabilities
}

// Add adds the row of one budget. It returns a *ledger.Rejection if the report becomes too large.
func (r *Report) Add(row *Row) error {
	if r.funders == nil {
		r.funders, r.liabilities = map[Group]int{}, map[Group]int{}
	}

	listed := row.Budget != "" && (row.Kind == Promotion || r.ListWallets)
	if listed && !r.OmitBudgets {
		r.Budgets = append(r.Budgets, *row)
	}
	total := *row
	total.Budget = ""
	ok := addTotal(&r.Funders, r.funders, &total)
	if total.Funder = ""; ok && row.Kind != Promotion {
		ok = addTotal(&r.Liabilities, r.liabilities, &total)
	}
	tooLarge := func(message, limit string) error {
		return &ledger.Rejection{
			Code: ledger.InvalidArgument, Message: message, Limit: limit,
			Instead: "select fewer months, one funder or one budget, or export the report (coffer export report)",
		}
	}
	switch {
	case !ok:
		return tooLarge("a total in "+row.Currency+" is too large", fmt.Sprintf("%d minor units", int64(math.MaxInt64)))
	case len(r.Budgets)+len(r.Funders)+len(r.Liabilities) > MaxRows:
		return tooLarge("the report has too many rows", fmt.Sprintf("%d rows", MaxRows))
	}
	return nil
}

// addTotal adds row to the total of its group, which it creates if necessary. It returns false if a sum overflows.
func addTotal(totals *[]Row, index map[Group]int, row *Row) bool {
	i, ok := index[row.Group]
	if !ok {
		index[row.Group], *totals = len(*totals), append(*totals, *row)
		return true
	}
	(*totals)[i].Count += row.Count
	return (*totals)[i].add(&row.Figures)
}

// Sort orders each list by budget or funder, kind, currency and month. Add must not be called afterwards.
func (r *Report) Sort() {
	for _, rows := range [][]Row{r.Budgets, r.Funders, r.Liabilities} {
		slices.SortFunc(rows, func(a, b Row) int {
			return cmp.Or(cmp.Compare(a.Funder, b.Funder), cmp.Compare(a.Budget, b.Budget), cmp.Compare(a.Kind, b.Kind),
				cmp.Compare(a.Currency, b.Currency), cmp.Compare(a.Month, b.Month), cmp.Compare(a.Origin, b.Origin))
		})
	}
}
