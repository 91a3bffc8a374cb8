package importer

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// Some exports of usage are logs: a use keeps its row, and a later row takes it back. That row names the same order, or
// the use that it cancels, or, as a rollback with an ID of its own, only the code and the customer.

var (
	// rollbackWords are the folded states of a row that is no order of its own.
	rollbackWords = []string{"rollback", "redemptionrollback", "reversal"}
	// failureWords are those of an attempt that did nothing, and so undoes nothing.
	failureWords = []string{"failed", "failure", "expired"}
)

// useKey selects the uses of an order or of a customer. An empty field matches all.
type useKey struct{ code, order, customer string }

// moment orders the rows of a log. time is 0 if the row has none.
type moment struct {
	time int64
	line int
}

func (m moment) compare(other moment) int {
	return cmp.Or(cmp.Compare(m.time, other.time), cmp.Compare(m.line, other.line))
}

// cancellation is a row that may take back a use.
type cancellation struct {
	moment
	// key has the row's own order, or the one that it names. fallback is set for a rollback that names none.
	key, fallback useKey
	isRollback    bool
}

// stateCells returns the folded cells that say whether a row counts.
func (r *row) stateCells() []string {
	words := []string{strings.TrimPrefix(table.Fold(r.text("state")), "wc")}
	for _, i := range r.filters {
		words = append(words, table.Fold(r.in.Cells[i]))
	}
	return words
}

// cancels reports whether a row takes a use back, and whether it is a rollback.
func (r *row) cancels() (cancels, isRollback bool) {
	for _, word := range r.stateCells() {
		if slices.Contains(failureWords, word) {
			return false, false
		}

		counts, known := orderWords[word]
		cancels = cancels || known && !counts
		isRollback = isRollback || slices.Contains(rollbackWords, word)
	}
	return cancels, isRollback
}

// order returns the order of a row's use. That of a rollback is the one that it names, if any.
func (r *row) order() string {
	if named := r.id("cancels"); named != "" {
		if cancels, _ := r.cancels(); cancels {
			return named
		}
	}
	return r.id("order")
}

func (r *row) useKey() useKey {
	code, _ := coupon.Canonical("code", r.id("code"))
	return useKey{code: code, order: r.order(), customer: foldEmail(r.id("customer"))}
}

func (r *row) moment() moment { return moment{r.time("time", noon).GetSeconds(), r.in.Line} }

// findCancellations sets f.cancelled and f.unmatched.
func (f *File) findCancellations(ctx context.Context) error {
	if f.opt.Kind != Usage || !f.has("state") && len(f.filters) == 0 {
		return nil
	}

	all, err := f.readCancellations(ctx)
	if err != nil || len(all) == 0 {
		return err
	}
	uses, err := f.readUses(ctx, all)
	if err != nil {
		return err
	}

	// Rows that name their order come first, so that a rollback which does not takes another.
	f.cancelled = map[int]bool{}
	all = slices.DeleteFunc(all, func(c cancellation) bool {
		for _, use := range uses[c.key] {
			if c.isRollback || c.time == 0 && use.line < c.line || use.compare(c.moment) < 0 {
				f.cancelled[use.line] = true
			}
		}

		namesItsUse := c.fallback == useKey{}
		if c.isRollback && namesItsUse && len(uses[c.key]) == 0 && !f.opt.Update {
			f.unmatched.add(c.line)
		}
		return len(uses[c.key]) > 0 || namesItsUse
	})

	slices.SortFunc(all, func(a, b cancellation) int { return a.compare(b.moment) })
	for _, c := range all {
		uses[c.fallback] = f.cancelLatest(uses[c.fallback], c)
	}
	return nil
}

func (f *File) readCancellations(ctx context.Context) (all []cancellation, err error) {
	err = f.eachRow(ctx, nil, func(in *table.Row) error {
		if in.Err != nil {
			return nil //nolint:nilerr // the check reports it
		}

		r := &row{File: f, in: in}
		cancels, isRollback := r.cancels()
		if !cancels {
			return nil
		}

		key := r.useKey()
		c := cancellation{moment: r.moment(), isRollback: isRollback}
		if key.order != "" {
			c.key = useKey{code: key.code, order: strings.Clone(key.order)}
		}
		if isRollback && r.id("cancels") == "" {
			c.fallback = useKey{code: key.code, customer: strings.Clone(key.customer)}
		}
		all = append(all, c)
		return nil
	})
	return all, err
}

// readUses returns the rows that count under each key of the cancellations, in order.
func (f *File) readUses(ctx context.Context, all []cancellation) (map[useKey][]moment, error) {
	uses := map[useKey][]moment{}
	for _, c := range all {
		uses[c.key], uses[c.fallback] = nil, nil
	}
	delete(uses, useKey{})

	err := f.eachRow(ctx, nil, func(in *table.Row) error {
		r := &row{File: f, in: in}
		if in.Err != nil || !r.passesFilters() || !r.orderCounts() {
			return nil //nolint:nilerr // the check reports it
		}

		k := r.useKey()
		for _, key := range []useKey{{k.code, k.order, ""}, {"", k.order, ""}, {k.code, "", k.customer}, {k.code, "", ""}} {
			rows, isWanted := uses[key]
			if isWanted && (len(rows) == 0 || rows[len(rows)-1].line != in.Line) {
				uses[key] = append(rows, r.moment())
			}
		}
		return nil
	})

	for _, rows := range uses {
		slices.SortFunc(rows, moment.compare)
	}
	return uses, err
}

// cancelLatest cancels the last of the uses that is not later than a rollback, and returns the others.
func (f *File) cancelLatest(uses []moment, c cancellation) []moment {
	end := len(uses)
	if c.time != 0 {
		end, _ = slices.BinarySearchFunc(uses, moment{time: c.time + 1}, moment.compare)
	}

	for i := end - 1; i >= 0; i-- {
		if !f.cancelled[uses[i].line] {
			f.cancelled[uses[i].line] = true
			return slices.Delete(uses, i, i+1)
		}
	}

	f.unmatched.add(c.line)
	return uses
}

func (f *File) cancellationWarnings() []string {
	if f.unmatched.Count == 0 {
		return nil
	}
	return []string{fmt.Sprintf("rollbacks find no use in this file, and take nothing back (%s); "+
		"export them together with their uses, or name those in a column cancels and pass --update", &f.unmatched)}
}
