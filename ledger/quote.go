package ledger

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
)

// Bounds of a quote and of a refund by line. They keep rows well below the store's value size limit.
const (
	MaxQuoteLines  = 200
	MaxFunders     = 8
	MaxRefundLines = 50
	MaxWeight      = 1_000_000_000
	MaxQuantity    = 1_000_000_000
)

// Rounding selects how a line's share of a refund is rounded to minor units.
type Rounding uint8

// Rounding modes.
const (
	RoundHalfUp   Rounding = iota // to nearest, ties up
	RoundHalfEven                 // to nearest, ties to even
	RoundDown
	RoundUp
)

func (r Rounding) String() string {
	return [...]string{"HALF_UP", "HALF_EVEN", "DOWN", "UP"}[min(int(r), 3)]
}

// Quote is the pricing of an order's benefit. It is recorded with the Reserve or Commit and never recomputed. Amounts
// are in minor units of the reservation's currency.
type Quote struct {
	// ID is the pricing engine's optional ID for the quote.
	ID       string
	Rounding Rounding
	// Lines holds the benefit amount per order line. The amounts add up to the reserved amount.
	Lines []QuoteLine
	// Funders share each amount in proportion to their weights. If it is empty, the budget is the only payer.
	Funders []Funder
}

// QuoteLine is one line of the order.
type QuoteLine struct {
	ID string
	// Quantity is the number of units, at least 1. Amount is the benefit for all of them and may be 0.
	Quantity, Amount int64
}

// Funder bears a share of the benefit's cost. The share is for attribution only; all money comes from the
// reservation's budget.
type Funder struct {
	ID     string
	Weight int64
}

// RefundLine asks for the refund of some units of one line.
type RefundLine struct {
	ID       string
	Quantity int64
}

// validate checks that the quote is well formed and that its lines add up to amount.
func (q *Quote) validate(amount int64) *Rejection {
	if r := checkOptionalID("quote.id", q.ID); r != nil {
		return r
	}
	switch {
	case q.Rounding > RoundUp:
		return Invalid("quote.rounding", fmt.Sprint(uint8(q.Rounding)), "HALF_UP, HALF_EVEN, DOWN or UP", "is unknown")
	case len(q.Lines) == 0 || len(q.Lines) > MaxQuoteLines:
		return Invalid("quote.lines", fmt.Sprint(len(q.Lines)), fmt.Sprintf("1 to %d lines", MaxQuoteLines), "is not a valid number of lines")
	case len(q.Funders) > MaxFunders:
		return Invalid("quote.funders", fmt.Sprint(len(q.Funders)), fmt.Sprintf("up to %d funders", MaxFunders), "exceeds the maximum count")
	}
	sum := int64(0)
	ids := make(map[string]bool, len(q.Lines))
	for i, l := range q.Lines {
		r := l.check(ids)

		var fits bool
		if sum, fits = add(sum, l.Amount); r == nil && !fits {
			r = Invalid("amount_minor", itoa(l.Amount), itoa(amount)+" in total", "makes the sum of the lines overflow")
		}
		if r != nil {
			r.Field = fmt.Sprintf("quote.lines[%d].%s", i, r.Field)
			return r
		}
	}
	if sum != amount {
		return Invalid("quote.lines", itoa(sum), itoa(amount), "is the sum of the lines, which must equal amount_minor")
	}
	ids = map[string]bool{}
	for i := range q.Funders {
		f := &q.Funders[i]
		field := fmt.Sprintf("quote.funders[%d]", i)
		if r := checkUniqueID(field+".funder_id", f.ID, ids); r != nil {
			return r
		}
		if f.Weight < 1 || f.Weight > MaxWeight {
			return Invalid(field+".weight", itoa(f.Weight), fmt.Sprintf("1 to %d", MaxWeight), "is out of range")
		}
	}
	return nil
}

func (l QuoteLine) check(seen map[string]bool) *Rejection {
	if r := checkUniqueID("line_id", l.ID, seen); r != nil {
		return r
	}
	if l.Quantity < 1 || l.Quantity > MaxQuantity {
		return Invalid("quantity", itoa(l.Quantity), fmt.Sprintf("1 to %d", MaxQuantity), "is out of range")
	}
	if l.Amount < 0 {
		return Invalid("amount_minor", itoa(l.Amount), "0 or more minor units", "is negative")
	}
	return nil
}

func checkUniqueID(field, id string, seen map[string]bool) *Rejection {
	if r := checkID(field, id); r != nil {
		return r
	}
	if seen[id] {
		return Invalid(field, Excerpt(id), "each id once", "is repeated")
	}
	seen[id] = true
	return nil
}

// total is the sum of the lines. It is meaningful once the quote is validated.
func (q *Quote) total() (sum int64) {
	for i := range q.Lines {
		sum += q.Lines[i].Amount
	}
	return sum
}

// validateCommitQuote checks that a Commit's quote is well formed. It does not check the quote's total, which depends
// on the attempt; requote does that later.
func (c *Command) validateCommitQuote() *Rejection {
	if c.Quote == nil {
		return nil
	}
	return c.Quote.validate(c.Quote.total())
}

// validateReverse requires either an amount or lines.
func (c *Command) validateReverse() *Rejection {
	if len(c.Lines) == 0 {
		return c.checkCost()
	}
	if c.Amount != 0 {
		return Invalid("amount_minor", itoa(c.Amount), "0", "cannot be combined with lines, whose amounts come from the quote")
	}
	if len(c.Lines) > MaxRefundLines {
		return Invalid("lines", fmt.Sprint(len(c.Lines)), fmt.Sprintf("up to %d lines", MaxRefundLines), "exceeds the maximum count")
	}
	ids := map[string]bool{}
	for i := range c.Lines {
		l := &c.Lines[i]
		field := fmt.Sprintf("lines[%d]", i)
		if r := checkUniqueID(field+".line_id", l.ID, ids); r != nil {
			return r
		}
		if l.Quantity < 1 || l.Quantity > MaxQuantity {
			return Invalid(field+".quantity", itoa(l.Quantity), fmt.Sprintf("1 to %d", MaxQuantity), "is out of range")
		}
	}
	return nil
}

// canonical returns the quote's values for a canonical request. The lists are hashed to keep receipts small.
func (q *Quote) canonical() []string {
	if q == nil {
		return []string{"", "", "", ""}
	}
	var funders, lines []byte
	for i := range q.Funders {
		funders = appendInt(appendField(funders, q.Funders[i].ID), q.Funders[i].Weight)
	}
	for i := range q.Lines {
		l := &q.Lines[i]
		lines = appendInt(appendInt(appendField(lines, l.ID), l.Quantity), l.Amount)
	}
	return []string{q.ID, q.Rounding.String(), digest(funders), digest(lines)}
}

// canonicalLines returns an order-independent digest of a refund's lines.
func canonicalLines(lines []RefundLine) string {
	if len(lines) == 0 {
		return ""
	}
	sorted := slices.Clone(lines)
	slices.SortFunc(sorted, func(a, b RefundLine) int { return cmp.Compare(a.ID, b.ID) })
	var b []byte
	for _, l := range sorted {
		b = appendInt(appendField(b, l.ID), l.Quantity)
	}
	return digest(b)
}

// digest appends the length of b to b, and returns the SHA-256 hash of the result as a string of 32 bytes.
func digest(b []byte) string {
	h := sha256.Sum256(binary.AppendUvarint(b, uint64(len(b))))
	return string(h[:])
}

// Quoted reports whether the attempt was reserved or committed with a quote, and so has a stored Allocation.
func (a *Attempt) Quoted() bool { return a.QuotedBy() != nil }

// QuotedBy returns the receipt of the Reserve, Adjust or Commit that supplied the attempt's current quote, or nil.
func (a *Attempt) QuotedBy() *Receipt {
	for i := len(a.Receipts) - 1; i >= 0; i-- {
		rc := &a.Receipts[i]
		if rc.Op != OpReserve && rc.Op != OpCommit && rc.Op != OpAdjust || rc.Void || rc.Rejection != "" || len(rc.Request) == 0 || rc.Request[0] == canonicalVersion {
			continue
		}
		if requestField(rc.Op, rc.Request, "quote.lines") != "" {
			return rc
		}
	}
	return nil
}

// ByLines reports whether r is the receipt of a refund by line.
func (r *Receipt) ByLines() bool {
	return r.Op == OpReverse && requestField(r.Op, r.Request, "lines") != ""
}

// SameQuote reports whether two attempts were reserved with identical quotes that have a quote ID, and with the same
// attributes, UpTo flag and coupon code. If so, the same benefit is held twice: each quote covers a single benefit, so
// even two vouchers of equal amount have different quotes.
func SameQuote(a, b *Attempt) bool {
	quoteFields := func(a *Attempt) []string {
		rc := a.receipt(OpReserve, "")
		if rc == nil || rc.Void || rc.Rejection != "" {
			return nil
		}
		fields, _ := decodeFields(OpReserve, rc.Request)
		return fields[min(len(fields), len(canonicalFields[OpReserve])):]
	}
	x, y := quoteFields(a), quoteFields(b)
	return len(x) > 0 && x[0] != "" && slices.Equal(x, y)
}
