package payments

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// maxStatements limits lookups and coverage checks to a channel's most recent statements.
	maxStatements = 1000
	// missingPageSize is the number of payments that one MissingPayments call checks.
	missingPageSize = 200
)

// BookPayments applies, in one transaction, several bookings that all belong to the same payment; see
// [payment.View.Bookings]. Each booking is accepted or rejected individually.
func (s *Store) BookPayments(ctx context.Context, tenant, channel string, bookings []payment.Booking) (changes []payment.Change, rejections []*ledger.Rejection, err error) {
	return s.book(ctx, tenant, channel, bookings, false)
}

// TryBookings is a dry run of BookPayments.
func (s *Store) TryBookings(ctx context.Context, tenant, channel string, bookings []payment.Booking) (changes []payment.Change, rejections []*ledger.Rejection, err error) {
	return s.book(ctx, tenant, channel, bookings, true)
}

func (s *Store) book(ctx context.Context, tenant, channel string, bookings []payment.Booking, dryRun bool) (changes []payment.Change, rejections []*ledger.Rejection, err error) {
	d := s.newPaymentTxn(ctx, Key{tenant, bookings[0].Payment})
	d.guard = &undoGuard{}
	d.decide = func(view *payment.View, p *payment.Payment) (total payment.Change, _ *ledger.Rejection) {
		changes, rejections, total = d.guard.book(view, p, channel, bookings)
		total.Replayed = total.Replayed && !view.HasUntoldRows(p) || dryRun // a change marked as replayed is not written
		return total, nil
	}

	err = s.db.Transact(ctx, d.apply)
	for i := range changes {
		changes[i].Unsettled = d.result.Unsettled
	}
	return changes, rejections, err
}

// MarkPaymentMissing records that a payment is missing from the statements that cover its booking window.
func (s *Store) MarkPaymentMissing(ctx context.Context, k Key) (payment.Change, error) {
	return s.changePayment(ctx, k, func(view *payment.View, p *payment.Payment) (payment.Change, *ledger.Rejection) {
		return view.Missing(p), nil
	})
}

// PutStatement records an imported statement and opens a case if it has unknown bookings. It replaces any statement
// with the same ID, even one with a different date range.
func (s *Store) PutStatement(ctx context.Context, st payment.Statement) error {
	st.Taken = s.db.Now()
	const resolution = "the statement was imported again, and all of its bookings are known"
	_, err := s.changeStatement(ctx, st.Tenant, st.Channel, st.ID, resolution, func(old *payment.Statement) (payment.Statement, *ledger.Rejection) {
		if old != nil && st.Unknown <= old.Unknown { // keep the operator's resolution
			st.Resolution = old.Resolution
		}
		return st, nil
	})
	return err
}

// ResolveStatement records an operator's resolution of a statement's unknown bookings.
func (s *Store) ResolveStatement(ctx context.Context, tenant, channel, id, reason string) (payment.Statement, error) {
	return s.changeStatement(ctx, tenant, channel, id, reason, func(old *payment.Statement) (payment.Statement, *ledger.Rejection) {
		if old == nil {
			return payment.Statement{}, &ledger.Rejection{Code: ledger.StatementNotFound, Field: "statement_id", Value: id, Message: "is not a statement of channel " + channel}
		}
		st := *old
		st.Resolution = reason
		return st, nil
	})
}

// changeStatement writes a statement and updates its case. If the case closes, reason is its resolution.
func (s *Store) changeStatement(
	ctx context.Context, tenant, channel, id, reason string, change func(old *payment.Statement) (payment.Statement, *ledger.Rejection),
) (st payment.Statement, err error) {
	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		old, err := s.FindStatement(tx, tenant, channel, id)
		if err != nil {
			return err
		}
		var rej *ledger.Rejection
		if st, rej = change(old); rej != nil {
			return rej
		}
		var before []casefile.Case
		if old != nil {
			before = old.Cases()
			tx.Clear(s.keys.Statement(old))
		}
		tx.Set(s.keys.Statement(&st), schema.EncodeStatement(&st))
		return s.cases.Change(tx, s.db.Now(), before, st.Cases(), reason)
	})
	return st, err
}

// FindStatement returns the statement with the given ID, or nil if it is not among the channel's recent statements.
func (s *Store) FindStatement(r kv.Reader, tenant, channel, id string) (*payment.Statement, error) {
	rows, _, err := r.Range(s.keys.StatementsOf(tenant, channel).All(), kv.RangeOptions{Limit: maxStatements, Reverse: true}).Wait()
	if err != nil {
		return nil, err
	}
	for _, row := range rows {
		if st, err := s.keys.DecodeStatement(row); err != nil {
			return nil, schema.Corrupt("statement", err)
		} else if st.ID == id {
			return &st, nil
		}
	}
	return nil, nil
}

// Statements lists a channel's statements, newest first.
func (s *Store) Statements(ctx context.Context, tenant, channel string, page db.Page) (statements []payment.Statement, next string, err error) {
	return db.List[payment.Statement]{
		Name: "statements/" + tenant + "\x00" + channel, Range: s.keys.StatementsOf(tenant, channel).All(), Reverse: true,
		Read: func(_ kv.Reader, row kv.KeyValue) (payment.Statement, bool, error) {
			st, err := s.keys.DecodeStatement(row)
			return st, true, schema.CorruptIf("statement", err)
		},
	}.Page(ctx, s.db, page)
}

// MissingPayments returns a page of the payments that should have appeared in a statement but did not. It checks the
// payments that started in or near st's date range. A payment counts as missing only once statements cover its whole
// booking window. next is the token of the next page, or empty after the last page.
func (s *Store) MissingPayments(ctx context.Context, st *payment.Statement, token string) (missing []Key, next string, err error) {
	statements, ch, err := s.readCoverage(ctx, st)
	if err != nil {
		return nil, "", err
	}
	candidates, next, err := db.List[payment.Payment]{
		Name: "missing/" + st.Tenant + "\x00" + st.Channel + "\x00" + st.ID, Read: db.Rows(s.db, schema.Payments, nil),
		Group: s.keys.PaymentsOfChannel(st.Tenant, st.Channel),
		Range: s.keys.PaymentsVia(st.Tenant, st.Channel, st.From.Add(-ch.Within), st.To.Add(48*time.Hour)),
	}.Page(ctx, s.db, db.Page{Size: missingPageSize, Token: token})
	for i := range candidates {
		if p := &candidates[i]; len(p.Booked) == 0 && !p.Absent && payment.Covered(statements, p.Started, ch.Within) {
			missing = append(missing, Key{p.Tenant, p.ID})
		}
	}
	return missing, next, err
}

// readCoverage returns the recent statements and the settings of the channel of st.
func (s *Store) readCoverage(ctx context.Context, st *payment.Statement) (statements []payment.Statement, ch payment.Channel, err error) {
	statements, _, err = s.Statements(ctx, st.Tenant, st.Channel, db.Page{Size: maxStatements})
	if err != nil {
		return nil, ch, err
	}

	err = s.db.Read(ctx, func(r kv.Reader) (err error) {
		ch, err = s.readChannel(r, st.Tenant, st.Channel)
		return err
	})
	return statements, ch, err
}
