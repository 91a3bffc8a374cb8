package schema

import (
	"math"

	"github.com/coffer-ledger/coffer/ledger"
)

func (e *enc) strs(list []string) {
	e.uvarint(uint64(len(list)))
	for _, s := range list {
		e.str(s)
	}
}

func (d *dec) strs(limit uint64) []string {
	var out []string
	for range d.bounded(limit) {
		out = append(out, d.internedStr())
	}
	return out
}

// Flags of an encoded ledger.Use. useFold requires format 3, useAlertOnSpend format 9, and useFoldAddresses format 11.
const (
	useMoney = 1 << iota
	useFold
	useAlertOnSpend
	useFoldAddresses
)

func useFlags(u *ledger.Use) (flags uint64) {
	if u.Money {
		flags |= useMoney
	}
	if u.Fold {
		flags |= useFold
	}
	if u.AlertOnSpend {
		flags |= useAlertOnSpend
	}
	if u.FoldAddresses {
		flags |= useFoldAddresses
	}
	return flags
}

// uses writes an attempt's attributes and limit usage.
func (e *enc) uses(a *ledger.Attempt) {
	e.attributes(a.Attributes)
	e.uvarint(uint64(len(a.Uses)))
	for i := range a.Uses {
		u := &a.Uses[i]
		e.str(u.Limit)
		e.timeFrom(a.Created, u.Created)
		e.timeFrom(a.Created, u.Window)
		e.uvarint(uint64(u.Of))
		e.uvarint(useFlags(u))
	}
}

func (d *dec) uses(a *ledger.Attempt) {
	a.Attributes = d.attributes()
	a.Uses = make([]ledger.Use, d.bounded(ledger.MaxUses))
	for i := range a.Uses {
		a.Uses[i] = ledger.Use{Limit: d.internedStr(), Created: d.timeFrom(a.Created), Window: d.timeFrom(a.Created), Of: uint8(d.bounded(255))}
		flags := d.bounded(useMoney | useFold | useAlertOnSpend | useFoldAddresses)
		a.Uses[i].Money, a.Uses[i].Fold = flags&useMoney != 0, flags&useFold != 0
		a.Uses[i].AlertOnSpend, a.Uses[i].FoldAddresses = flags&useAlertOnSpend != 0, flags&useFoldAddresses != 0
	}
}

func (e *enc) attributes(all []ledger.Attribute) {
	e.uvarint(uint64(len(all)))
	for _, at := range all {
		e.str(at.Name)
		e.str(at.Value)
	}
}

func (d *dec) attributes() []ledger.Attribute {
	all := make([]ledger.Attribute, d.bounded(ledger.MaxAttributes))
	for i := range all {
		all[i] = ledger.Attribute{Name: d.internedStr(), Value: d.str()}
	}
	return all
}

// limitsReached writes the limits that a rejection reported.
func (e *enc) limitsReached(list []ledger.LimitReached) {
	e.uvarint(uint64(len(list)))
	for i := range list {
		r := &list[i]
		e.str(r.Limit)
		e.uvarint(uint64(len(r.Subject)))
		for _, a := range r.Subject {
			e.str(a.Name)
			e.str(a.Value)
		}
		e.svarint(r.Left)
		e.svarint(r.Max)
		e.str(r.Currency)
		e.time(r.Renews)
	}
}

func (d *dec) limitsReached() []ledger.LimitReached {
	list := make([]ledger.LimitReached, d.bounded(ledger.MaxLimits))
	for i := range list {
		r := &list[i]
		r.Limit = d.str()
		for range d.bounded(ledger.MaxAttributes) {
			r.Subject = append(r.Subject, ledger.Attribute{Name: d.str(), Value: d.str()})
		}
		r.Left, r.Max, r.Currency, r.Renews = d.svarint(), d.svarint(), d.str(), d.time()
	}
	return list
}

// limitWithOptions is the encoding version of a limit that sets Fold, SkipMissing or Anchor (format 3).
const limitWithOptions = 2

// Tags of a limit. All require format 6, limitAlertOnSpend format 9, limitAlertOnHold format 10, and
// limitFoldAddresses format 11.
const (
	limitPerCount tag = iota + 1
	limitAlerts
	// limitExceptionRows has a list of exceptions with their ends. It is empty except in an approval request.
	limitExceptionRows
	limitAllRegions
	limitCopied
	limitAlertOnSpend
	limitAlertOnHold
	limitFoldAddresses
)

func (e *enc) exception(x *ledger.Exception) {
	e.uvarint(uint64(len(x.Subject)))
	for _, a := range x.Subject { // the names are in Limit.By
		e.str(a.Value)
	}
	e.svarint(x.Max)
}

func (d *dec) exception(by []string) (x ledger.Exception) {
	for i := range d.bounded(uint64(len(by))) {
		x.Subject = append(x.Subject, ledger.Attribute{Name: by[i], Value: d.str()})
	}
	x.Max = d.svarint()
	return x
}

func (e *enc) limitTags(l *ledger.Limit) {
	e.tagged(limitPerCount, l.PerCount > 1, func() { e.uvarint(uint64(l.PerCount)) })
	e.tagged(limitAlerts, len(l.AlertPercents) > 0, func() {
		e.uvarint(uint64(len(l.AlertPercents)))
		for _, percent := range l.AlertPercents {
			e.uvarint(uint64(percent))
		}
	})
	e.tagged(limitExceptionRows, l.ExceptionRows, func() {
		e.uvarint(uint64(len(l.Exceptions)))
		for i := range l.Exceptions {
			e.exception(&l.Exceptions[i])
			e.time(l.Exceptions[i].Ends)
		}
	})
	e.mark(limitAllRegions, l.AllRegions)
	e.mark(limitCopied, l.Copied)
	e.mark(limitAlertOnSpend, l.AlertOnSpend)
	e.mark(limitAlertOnHold, l.AlertOnHold)
	e.mark(limitFoldAddresses, l.FoldAddresses)
}

func (d *dec) limitTags(l *ledger.Limit) {
	d.tagged(limitPerCount, func() { l.PerCount = int(d.bounded(math.MaxInt16)) })
	d.tagged(limitAlerts, func() {
		for range d.bounded(ledger.MaxLimitAlerts) {
			l.AlertPercents = append(l.AlertPercents, int(d.bounded(100)))
		}
	})
	d.tagged(limitExceptionRows, func() {
		l.ExceptionRows = true
		for range d.bounded(ledger.MaxExceptionChanges) {
			x := d.exception(l.By)
			x.Ends = d.time()
			l.Exceptions = append(l.Exceptions, x)
		}
	})
	l.AllRegions, l.Copied = d.mark(limitAllRegions), d.mark(limitCopied)
	l.AlertOnSpend, l.AlertOnHold = d.mark(limitAlertOnSpend), d.mark(limitAlertOnHold)
	l.FoldAddresses = d.mark(limitFoldAddresses)
}

// hasLimitOptions reports whether a limit needs the encoding limitWithOptions.
func hasLimitOptions(l *ledger.Limit) bool { return l.Fold || l.SkipMissing || !l.Anchor.IsZero() }

// EncodeLimit encodes a limit.
func EncodeLimit(l *ledger.Limit) []byte {
	var e enc
	version := uint64(CodecVersion)
	if hasLimitOptions(l) {
		version = limitWithOptions
	}
	e.uvarint(version)
	e.time(l.Created)
	e.uvarint(l.Version)
	e.str(l.Currency)
	e.strs(l.By)
	e.svarint(l.Max)
	inline := l.Exceptions
	if l.ExceptionRows {
		inline = nil
	}
	e.uvarint(uint64(len(inline)))
	for i := range inline {
		e.exception(&inline[i])
	}
	e.uvarint(uint64(l.Per))
	e.str(l.Zone)
	e.time(l.Starts)
	e.time(l.Ends)
	e.flag(l.Paused)
	if version == limitWithOptions {
		e.flag(l.Fold)
		e.flag(l.SkipMissing)
		e.time(l.Anchor)
	}
	e.limitTags(l)
	return e
}

// DecodeLimit decodes a limit.
func DecodeLimit(tenant, name string, v []byte) (*ledger.Limit, error) {
	d, version := newVersionedDec(v, limitWithOptions)
	l := &ledger.Limit{Tenant: tenant, Name: name, Created: d.time(), Version: d.uvarint(), Currency: d.str(), By: d.strs(ledger.MaxAttributes), Max: d.svarint()}
	l.Exceptions = make([]ledger.Exception, d.bounded(ledger.MaxExceptions))
	for i := range l.Exceptions {
		l.Exceptions[i] = d.exception(l.By)
	}
	l.Per = ledger.Period(d.bounded(uint64(ledger.PerYear)))
	l.Zone, l.Starts, l.Ends, l.Paused = d.str(), d.time(), d.time(), d.flag()
	if version == limitWithOptions {
		l.Fold, l.SkipMissing, l.Anchor = d.flag(), d.flag(), d.time()
		if !hasLimitOptions(l) {
			d.fail(ErrValue)
		}
	}
	d.limitTags(l)
	if err := d.end(); err != nil {
		return nil, Corrupt("limit "+name, err)
	}
	return l, nil
}
