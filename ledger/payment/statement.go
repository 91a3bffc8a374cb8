package payment

import (
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
)

const (
	// MaxBooked is the maximum number of bookings per payment.
	MaxBooked = 48
	// DefaultWithin is the default of Channel.Within.
	DefaultWithin = 7 * 24 * time.Hour
	// MaxDays is the maximum number of days that a statement may cover.
	MaxDays = 400
)

// Statement is the record of an imported channel statement.
type Statement struct {
	Tenant, Channel string
	// ID is the fingerprint of the statement file.
	ID, Name string
	// From and To are the first and last day covered.
	From, To time.Time
	Bookings uint32
	// Unknown counts the bookings that match no payment, and UnknownAmount is the sum of their absolute amounts.
	Unknown       uint32
	UnknownAmount int64
	Currency      string
	// Taken is the time at which the statement was imported.
	Taken time.Time
	// Resolution is an operator's explanation of the unmatched bookings.
	Resolution string
}

// Validate checks the statement's IDs and date range.
func (s *Statement) Validate() *ledger.Rejection {
	for _, f := range [][2]string{{"tenant", s.Tenant}, {"channel", s.Channel}, {"statement_id", s.ID}} {
		if rej := ledger.CheckID(f[0], f[1]); rej != nil {
			return rej
		}
	}
	if s.To.Before(s.From) || s.To.Sub(s.From) > MaxDays*24*time.Hour {
		return invalid("to_date", s.To.Format(time.DateOnly), fmt.Sprintf("%s and up to %d days later", s.From.Format(time.DateOnly), MaxDays), "is out of range")
	}
	return ledger.CheckOptionalID("name", s.Name)
}

// Cases returns a case if the statement has unresolved unmatched bookings.
func (s *Statement) Cases() []casefile.Case {
	if s.reconciled() {
		return nil
	}

	const format = "%d of %d bookings in statement %s of channel %s match no registered payment"
	return []casefile.Case{{
		Tenant: s.Tenant, Kind: casefile.MissingHere, Subject: s.Channel + "/" + s.ID, Amount: s.UnknownAmount, Currency: s.Currency,
		Evidence: fmt.Sprintf(format, s.Unknown, s.Bookings, excerpt(s.Name), excerpt(s.Channel)),
	}}
}

// reconciled reports whether every booking has a payment or an operator's explanation.
func (s *Statement) reconciled() bool { return s.Unknown == 0 || s.Resolution != "" }

// Day returns the start of t's day in UTC.
func Day(t time.Time) time.Time { return t.UTC().Truncate(24 * time.Hour) }

// Covered reports whether statements cover the whole booking window of a payment that started at the given time. The
// window begins one day earlier, to allow for time zones, and ends at start.Add(within). A statement with unresolved
// unmatched bookings does not count, because one of those bookings may be the payment.
func Covered(statements []Statement, start time.Time, within time.Duration) bool {
	first := Day(start).AddDate(0, 0, -1)
	last := Day(start.Add(within))

	for day := first; !day.After(last); day = day.AddDate(0, 0, 1) {
		coversDay := func(s Statement) bool { return s.reconciled() && !day.Before(s.From) && !day.After(s.To) }
		if !slices.ContainsFunc(statements, coversDay) {
			return false
		}
	}
	return true
}
