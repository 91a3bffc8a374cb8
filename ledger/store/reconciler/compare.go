package reconciler

import (
	"cmp"
	"reflect"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/difference"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// comparison is the result of comparing an order's records.
type comparison struct {
	// found lists the differences to report.
	found []casefile.Case
	// cases lists the cases that should be open.
	cases []casefile.Case
	// unsettled reports that the order changed within the grace period or is too large to compare.
	unsettled bool
	// reservations reports that the ID names reservations, which are not compared.
	reservations bool
	// postponed reports that a difference gets no case yet, because the order changed within the grace period.
	postponed bool
	// file is the line to store with the cases, or nil. newFile is set if it must be stored although they are the same.
	file    *difference.Line
	newFile bool
	// See [Result.OnlyWithWallets].
	onlyWithWallets, onlyWithoutWallets bool
}

func (v *comparison) report(res *Result) {
	res.Differences, res.Moving, res.Reservations = v.found, v.unsettled, v.reservations
	res.OnlyWithWallets, res.OnlyWithoutWallets = v.onlyWithWallets, v.onlyWithoutWallets
}

// compare compares an order's records. An order's history has no past states, so a new difference gets a case only if the
// order has not changed since the grace period before the cutoff. An existing case stays open while its difference persists.
func (o *order) compare(now time.Time, opts Look, fileLine *difference.Line) (v comparison) {
	if o.restore(opts.archived); o.lacksArchivedRows() { // only compareArchived can compare such an order
		return comparison{cases: o.Open}
	}
	if len(o.Reservations) > maxBenefits {
		return comparison{cases: o.Open, unsettled: true}
	}

	switch {
	case o.IsReservations(): // nothing can show that the difference of a stored case is gone
		return comparison{cases: o.Open, reservations: true}
	case fileLine != nil:
		return o.compareLine(now, opts, fileLine)
	case o.file != nil && o.file.Version == 0: // the order had no account then, so its cases may have other names now
		return o.withLine(*o.file)
	}

	o.File = nil
	current := o.differences()
	if v.unsettled = o.Changed().After(idleSince(now, opts)); !v.unsettled {
		v.found = current
	}
	if o.file != nil { // keep the cases from an earlier order file while they still apply
		o.File = o.file
		for _, c := range o.differences() {
			if containsCase(o.Open, &c) && !containsCase(current, &c) {
				current = append(current, c)
			}
		}
	}
	for _, c := range current {
		if containsCase(o.Open, &c) || containsCase(v.found, &c) {
			v.cases = append(v.cases, c)
		} else if v.unsettled {
			v.postponed = true
		}
	}
	return v
}

// idleSince returns the time after which a compared order must not have changed.
func idleSince(now time.Time, opts Look) time.Time { return cmp.Or(opts.Cutoff, now).Add(-opts.Grace) }

// differences returns the order's differences, as far as the store's format has cases for them. The migration to format 11
// opens the others.
func (o *order) differences() []casefile.Case {
	return slices.DeleteFunc(difference.Of(&o.Order), func(c casefile.Case) bool {
		return c.Kind == casefile.ForeignReservation && o.format < schema.Format11
	})
}

// needsWrite reports whether a difference was postponed, or v.cases differs from the cases that are open now.
func (v *comparison) needsWrite(open []casefile.Case) bool {
	return v.postponed || v.newFile || len(open) != len(v.cases) || slices.ContainsFunc(v.cases, func(c casefile.Case) bool {
		return !slices.ContainsFunc(open, func(o casefile.Case) bool {
			return o.Kind == c.Kind && o.Subject == c.Subject && o.Amount == c.Amount
		})
	})
}

func containsCase(list []casefile.Case, c *casefile.Case) bool {
	return slices.ContainsFunc(list, func(o casefile.Case) bool { return o.Kind.Is(c.Kind) && o.Subject == c.Subject })
}

// compareLine is like compare for an order and its line in a file. An order that has changed since the cutoff is left for
// the next file.
func (o *order) compareLine(now time.Time, opts Look, fileLine *difference.Line) comparison {
	changed := o.Changed()
	if o.History != nil {
		changed = ledger.Later(changed, o.History.Changed)
	}
	changing := slices.ContainsFunc(o.Reservations, func(r ledger.Reservation) bool { return r.Fence != 0 })

	if changing || changed.After(idleSince(now, opts)) {
		v := o.compare(now, opts, nil)
		v.found, v.unsettled = nil, true
		return v
	}

	if opts.MayIncludeWallets && len(o.Wallets) > 0 && o.History.IsOrder() {
		return o.compareBothWays(now, opts, *fileLine)
	}
	return o.withLine(*fileLine)
}

// compareBothWays compares a line whose amounts may or may not include wallets.
func (o *order) compareBothWays(now time.Time, opts Look, line difference.Line) comparison {
	including := line
	including.IncludesWallets = true
	agreesWith, agreesWithout := o.Agrees(&including), o.Agrees(&line)

	v := o.withLine(line)
	v.onlyWithoutWallets = agreesWithout && !agreesWith

	// The file's 40 fit a new cart that has 40 due. They are not explained away by an earlier payment of 40 that was reversed.
	missesCommit := slices.ContainsFunc(v.found, func(c casefile.Case) bool { return c.Kind == casefile.PaidNotCommitted })

	// A gift card has paid 50 and the bank 40, and the file says 90. That is either their sum or an overcharge of 50. Only
	// the rest of the file can tell, so the line neither opens nor closes a case.
	if agreesWith && !agreesWithout && !missesCommit {
		v = o.compare(now, opts, nil)
		v.onlyWithWallets = true
	}
	return v
}

// withLine returns the cases of an order, and records in the line which order it was compared with.
func (o *order) withLine(line difference.Line) comparison {
	line.Version = o.Version()
	o.File = &line

	found := o.differences()
	return comparison{found: found, cases: found, file: &line, newFile: len(found) > 0 && !reflect.DeepEqual(o.file, &line)}
}
