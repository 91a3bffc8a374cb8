package importer

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// unreadColumn counts what the cells of a column with an unknown heading look like. It covers only the rows that could be
// spent, because dropping a cell changes nothing for the others.
type unreadColumn struct {
	index int
	words string // of the heading
	// first is the first filled cell, and varies is set if another differs from it.
	first  string
	varies bool

	rows, filled int
	// claimable counts the filled cells whose code would go into the stock.
	addresses, claimable int
	// Each second count is a part of the first.
	dates, futureDates          int
	states, endingStates        int
	flags, yeses                int
	currencies, otherCurrencies int
	numbers, amounts            int
	zeros                       int
	// discountTypes counts the cells such as "percent" and "fixed".
	discountTypes int
	// conditions counts the cells that set a rule, unlike "no" and "all", and spendings those such as "withdrawal".
	conditions, spendings int
	// values lists the first maxValues different cells.
	values []string
}

const maxValues = 32

var (
	addressCell      = regexp.MustCompile(`[^\s@]@[^\s@]+\.\pL{2}`)
	numberCell       = regexp.MustCompile(`^[-+]?(\d{1,9}|\d{0,9}[.,]\d+)([eE][-+]\d\d?)?$`)
	zeroCell         = regexp.MustCompile(`^0([.,]0+)?$`)
	amountCell       = regexp.MustCompile(`^-?(\d[\d.,]* ?(%|\p{Sc})|\pL{0,2}\p{Sc} ?\d[\d.,]*|\d[\d.,]* [A-Z]{3}|\d+([.,]\d{3})*[.,]\d\d)( \pL+)?$`)
	discountTypeCell = regexp.MustCompile(`(?i)^(%|\p{Sc}|pct|fix[eo]?|fijo|fisso|fest|flat)$|p(er|or|our)cent|prozent|procent|^fixed|amount|absolut|betrag|montant`)
	// lossCell matches folded states that end a row, without saying whether its balance is still owed.
	lossCell = regexp.MustCompile(`^(stolen|lost|fraud(ulent)?|compromised|leaked|refunded|replaced|gestohlen|verloren|volée?|perdue?|robad[oa]|roubad[oa]|perdid[oa])$`)
	// spendingCell matches the folded types of rows that take money from a wallet.
	spendingCell = regexp.MustCompile(`^(debit(ed)?|withdrawal|deduct(ed|ion)?|spend|redeem|redemption|usage|abbuchung|belastung|einlösung)$`)
	// everything matches the cell of a condition that excludes nothing.
	everything = regexp.MustCompile(`(?i)^(\*|(all|any|every(one|thing)?)( (products?|items?|categories|customers?|countries|orders?))?)$`)
	// bareNumber matches what is more often an ID than a compact date or a Unix time.
	bareNumber = regexp.MustCompile(`^\d+$`)
)

// surveyUnread counts the row's cells in the unread columns.
func (r *row) surveyUnread() {
	if len(r.unread) == 0 || r.skipped != "" || len(r.items) == 0 {
		return
	}

	record := r.items[len(r.items)-1].ImportRecord
	if !canBeSpent(record) {
		return
	}
	for i := range r.unread {
		r.surveyCell(&r.unread[i], record)
	}
}

func canBeSpent(record *cofferv1.ImportRecord) bool {
	b := record.GetBalance()
	if b != nil && (b.GetBalanceMinor() == 0 || b.GetFrozen()) {
		return false
	}

	code := cmp.Or(record.GetCode(), b.GetCode())
	end := cmp.Or(code.GetTerms().GetEndTime(), b.GetExpireTime())
	hasEnded := end != nil && end.AsTime().Before(time.Now())
	isUsedUp := code.GetUsed() > 0 && code.GetUsed() == cmp.Or(code.GetTerms().GetUses(), 1)
	return isRedeemable(code.GetState()) && !hasEnded && !isUsedUp
}

func (r *row) surveyCell(c *unreadColumn, record *cofferv1.ImportRecord) {
	cell := r.in.Cells[c.index]
	c.rows++
	if len(c.values) < maxValues && !slices.Contains(c.values, cell) {
		c.values = append(c.values, strings.Clone(cell))
	}
	if table.IsNull(cell) {
		return
	}

	c.filled++
	c.first = cmp.Or(c.first, strings.Clone(cell))
	c.varies = c.varies || cell != c.first

	tally := func(all, part *int, is, isPart bool) {
		if is {
			*all++
		}
		if is && isPart {
			*part++
		}
	}

	date, isDate := c.anyDate(cell)
	tally(&c.dates, &c.futureDates, isDate, date.After(time.Now().AddDate(0, 0, 1)))

	isState, isEnding := r.anyState(cell)
	tally(&c.states, &c.endingStates, isState, isEnding)

	yes, isFlag := boolean(cell)
	tally(&c.flags, &c.yeses, isFlag, yes)

	isAmount := amountCell.MatchString(cell)
	tally(&c.numbers, &c.amounts, isAmount || numberCell.MatchString(cell), isAmount)

	if named := table.CurrencyIn(c.words, cell); named != "" {
		own := r.currencyOf(record)
		tally(&c.currencies, &c.otherCurrencies, true, own != "" && named != own)
	}

	if !noRestriction.MatchString(cell) && !everything.MatchString(cell) {
		c.conditions++
	}
	if spendingCell.MatchString(table.Fold(cell)) {
		c.spendings++
	}
	if zeroCell.MatchString(cell) {
		c.zeros++
	}
	if discountTypeCell.MatchString(cell) {
		c.discountTypes++
	}
	if addressCell.MatchString(cell) {
		c.addresses++
	}
	if r.goesIntoStock(record.GetCode()) {
		c.claimable++
	}
}

// anyDate reads a date in any order of day and month, and returns its earliest reading.
func (c *unreadColumn) anyDate(cell string) (earliest time.Time, ok bool) {
	mayBeID := bareNumber.MatchString(cell) && !endHeading.MatchString(c.words)
	if mayBeID || never.MatchString(cell) || !strings.ContainsAny(cell, "0123456789") {
		return earliest, false
	}

	for _, order := range []string{"dmy", "mdy"} {
		dates, _ := table.NewDates(order)
		t, _, err := dates.Time(cell, time.UTC)
		if err == nil && (!ok || t.Before(earliest)) {
			earliest, ok = t, true
		}
	}
	return earliest, ok
}

// anyState reports whether a cell names a state, and whether that would keep its row from counting.
func (r *row) anyState(cell string) (isState, isEnding bool) {
	word := table.Fold(cell)
	if r.opt.Kind == Usage {
		counts, known := orderWords[word]
		return known, !counts
	}

	if lossCell.MatchString(word) {
		return true, true
	}

	state, known := stateWords[word]
	return known, !isRedeemable(state)
}

// currencyOf returns the currency in which a record is spent, or "" if that is unknown.
func (r *row) currencyOf(record *cofferv1.ImportRecord) string {
	if r.opt.Kind != Codes {
		return r.currency()
	}

	campaign, _ := r.campaign(record.GetCode().GetBudget()) // the check of the records reports a missing budget
	return campaign.GetCurrency()
}

// goesIntoStock reports whether anybody could claim a code, which may be nil.
func (f *File) goesIntoStock(c *cofferv1.CodeRecord) bool {
	isFree := c != nil && c.GetCustomer() == "" && c.GetKind() != cofferv1.CodeKind_CODE_KIND_SHARED
	isOffered := c.GetState() == inStock || f.opt.Claimable && c.GetState() != active
	return isFree && isOffered && !c.GetTerms().GetNoClaims()
}

// mostly reports whether n is at least half of the filled cells.
func (c *unreadColumn) mostly(n int) bool { return n > 0 && 2*n >= c.filled }
