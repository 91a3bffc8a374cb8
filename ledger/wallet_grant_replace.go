package ledger

import (
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// MaxReplaced is the maximum number of grants that one renewal replaces.
const MaxReplaced = 16

// Renewal says which grants a new one ends.
type Renewal struct {
	// Replaces holds their names, sorted.
	Replaces []string
	// CarryUpTo is the most of their unspent credits that take the new grant's terms.
	CarryUpTo int64
}

// canonical returns the canonical values of a renewal, which may be nil.
func (r *Renewal) canonical() (replaces, carryUpTo string) {
	if r == nil {
		return "", "0"
	}
	return strings.Join(r.Replaces, subjectSeparator), itoa(r.CarryUpTo)
}

func (c *Command) checkRenewal() *Rejection {
	switch r := c.Renewal(); {
	case r == nil:
		return nil
	case len(r.Replaces) == 0:
		return Invalid("carry_up_to_minor", itoa(r.CarryUpTo), "with replaces", "needs a grant to replace")
	case len(r.Replaces) > MaxReplaced:
		return Invalid("replaces", fmt.Sprint(len(r.Replaces)), fmt.Sprintf("up to %d", MaxReplaced), "exceeds the maximum count")
	case r.CarryUpTo < 0:
		return checkAmount("carry_up_to_minor", r.CarryUpTo)
	case c.terms().Order != "" || c.terms().PaidBy != "":
		return Invalid("replaces", Excerpt(r.Replaces[0]), "none", "cannot be combined with order_id or campaign")
	}

	for _, name := range c.Renewal().Replaces {
		if r := checkID("replaces", name); r != nil {
			return r
		}
	}
	return nil
}

// endReplaced ends the grants that a renewal replaces, and returns the lots that are to carry over.
//
// February has 1,250 of 2,000 left, and March carries up to 1,000. So 250 expire now, and are March's breakage.
func (w *walletTx) endReplaced(r *Renewal) (staying []*lots.Lot, effects GrantEffects) {
	// A plan ends its own periods, and a customer who has bought credits for good must not lose them to a wrong name.
	lasts := func(l *lots.Lot) bool { return l.OfPlan || l.Expires.IsZero() }

	var replaced []*lots.Lot
	for _, name := range slices.Compact(slices.Clone(r.Replaces)) {
		listed := slices.DeleteFunc(w.lots.ListedAs(w.home.name, name), lasts)
		if len(listed) == 0 {
			effects.Skipped = append(effects.Skipped, name)
		}
		replaced = append(replaced, listed...)
	}

	staying, effects.Ended = w.lots.Replace(w.home.name, replaced, r.CarryUpTo)
	w.book(EntryBreakage, "")

	for _, l := range staying {
		effects.Carried += l.Unspent
	}
	return staying, effects
}

// carryInto gives the lots that stay the terms and the listing of the renewal with the given key.
func (w *walletTx) carryInto(renewal *lots.Lot, staying []*lots.Lot, key string) {
	if len(staying) == 0 {
		return
	}

	// A renewal that has only repaid debt has no entry of its own.
	if renewal.Listing.Entry == 0 {
		renewal.Listing.Entry = w.home.Seq + 1
	}

	w.lots.Carry(staying, renewal)
	w.book(EntryRollover, key)
}
