package store

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Subject is what an approval request is about, as it is now. A field is nil if there is no such row.
type Subject struct {
	// Budget is that of the request, or of its code.
	Budget *ledger.Budget
	Code   *coupon.Code
	// Corrupt is set in place of both if a row cannot be decoded. That must not hide the other requests of a list.
	Corrupt bool
}

// SubjectsOf returns the subject of each request, in two rounds of reads.
func (s *Store) SubjectsOf(ctx context.Context, requests []*approval.Request) ([]Subject, error) {
	return db.ReadEach(ctx, s.db, requests, db.MaxPageSize, func(r kv.Reader, request *approval.Request) (Subject, error) {
		subject, err := s.readSubject(r, request)
		if schema.IsCorrupt(err) {
			return Subject{Corrupt: true}, nil
		}
		return subject, err
	})
}

func (s *Store) readSubject(r kv.Reader, request *approval.Request) (subject Subject, err error) {
	id := request.Budget
	if p := coupons.ProposalOf(request); p != nil && p.CodeID != "" {
		subject.Code, err = schema.Codes.Get(s.keys, r, s.keys.Code(request.Tenant, p.CodeID))
		if subject.Code == nil {
			return subject, err
		}
		id = subject.Code.Budget
	}
	if id.IsZero() {
		return subject, nil
	}

	raw, exists, err := r.Get(s.keys.Budget(id)).Wait()
	if !exists {
		return subject, err
	}

	subject.Budget, err = schema.DecodeBudget(id, raw)
	return subject, schema.CorruptIf("budget "+id.String(), err)
}
