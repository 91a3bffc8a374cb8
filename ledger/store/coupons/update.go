package coupons

import (
	"bytes"
	"context"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/approvals"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// A code's terms are limits, so the approval rules for limits govern their changes. The ID of such a request starts with
// one of these prefixes, which no limit's name can.
const (
	codeRequestPrefix  = "code,"
	batchRequestPrefix = "batch,"
)

// UseApprovals provides the approvals that updates need. It must be called before any of them.
func (s *Store) UseApprovals(a *approvals.Approvals) { s.approvals = a }

// Proposal is an update that waits for approval. Either CodeID or BatchID is set.
type Proposal struct {
	CodeID, BatchID string
	coupon.Change
}

// ProposalOf returns the update in an approval request, or nil if it is about something else.
func ProposalOf(r *approval.Request) *Proposal {
	settings, err := schema.DecodeSettings("", r.Change)
	if err != nil || r.Command.Op != ledger.OpLimit {
		return nil
	}
	if id, ok := strings.CutPrefix(r.Command.ID, codeRequestPrefix); ok {
		return &Proposal{CodeID: id, Change: settings.CodeChange()}
	}
	if id, ok := strings.CutPrefix(r.Command.ID, batchRequestPrefix); ok {
		return &Proposal{BatchID: id, Change: settings.CodeChange()}
	}
	return nil
}

// decidedUpdate is an update of a code or a batch that is ready to be written.
type decidedUpdate struct {
	// version is that of the code or batch.
	version uint64
	// discounted is the campaign of a code whose payload changes, or nil.
	discounted *ledger.Budget
	write      func()
}

// update runs an update under the approval rules. decide returns nil if there is nothing to change.
func (s *Store) update(
	ctx context.Context, tenant, name string, ch *coupon.Change, by ledger.Caller, decide func(kv.Tx) (*decidedUpdate, error),
) error {
	return s.approvals.Change(ctx, func(tx kv.Tx, _ kv.Attempt) (*approval.Request, func() error, error) {
		u, err := decide(tx)
		if err != nil || u == nil {
			return nil, nil, err
		}
		if ch.Protective() && !by.Proposes {
			u.write()
			return nil, nil, nil
		}

		change := schema.EncodeSettings(region.CodeSettings("", ch))
		request := approval.NewAdministrative(ledger.OpLimit, tenant, "", name, by, u.version, change)
		if u.discounted != nil {
			request.Command.Changes, request.Currency = ledger.ChangeDiscount, u.discounted.Currency
		}
		return request, func() error { u.write(); return nil }, nil
	})
}

// Update changes a code. Orders keep what they hold, even beyond a lowered maximum. Every redemption reads the code's row
// with a conflict, so none commits under the old terms after Update has returned.
func (s *Store) Update(ctx context.Context, tenant, id string, ch coupon.Change, by ledger.Caller) error {
	return s.update(ctx, tenant, codeRequestPrefix+id, &ch, by, func(tx kv.Tx) (*decidedUpdate, error) {
		now := s.db.Now()
		old, err := s.find(tx, tenant, id)
		if err != nil {
			return nil, err
		}
		next, rej := ch.Apply(now, old)
		if rej != nil {
			return nil, rej
		}
		settings, err := s.shareChange(tx, ch, old, next)
		if err != nil || settings == nil && bytes.Equal(schema.EncodeCode(old), schema.EncodeCode(next)) {
			return nil, err
		}
		if old.AllRegions && !ch.Protective() {
			if err := s.limits.CheckOtherRegions(tx.Snapshot(), tenant); err != nil {
				return nil, err
			}
		}

		u := &decidedUpdate{version: old.Changes + 1}
		u.write = func() {
			s.putUpdate(tx, old, next, settings)
			s.Log(tx, next.Act(now, next.KindOfUpdate(old), by.Person))
		}
		if inherits(old) && next.Payload != old.Payload {
			u.discounted, err = s.readBudget(tx.Snapshot(), old.Budget)
		}
		return u, err
	})
}

// putUpdate stores an update of a code and, unless they are nil, the settings that other regions fetch.
func (s *Store) putUpdate(tx kv.Tx, old, next *coupon.Code, settings region.Settings) {
	s.publish(tx, next.Revised(s.db.Now(), old))
	schema.Codes.Put(s.keys, tx, old, next)
	if settings != nil {
		tx.Set(s.keys.LimitSettings(old.Budget.Tenant, region.CodeName(old)), schema.EncodeSettings(settings))
	}
}

// UpdateBatch changes a batch. Its codes follow in the background.
func (s *Store) UpdateBatch(ctx context.Context, tenant, id string, ch coupon.Change, by ledger.Caller) error {
	return s.update(ctx, tenant, batchRequestPrefix+id, &ch, by, func(tx kv.Tx) (*decidedUpdate, error) {
		old, err := s.findBatch(tx, tenant, id)
		if err != nil {
			return nil, err
		}
		next := *old
		if rej := next.Update(s.db.Now(), &ch); rej != nil {
			return nil, rej
		}
		if next == *old {
			return nil, nil
		}

		act, err := s.batchAct(tx, old, next.KindOfUpdate(old), by.Person)
		write := func() {
			schema.CodeBatches.Put(s.keys, tx, old, &next)
			s.Log(tx, act)
		}
		return &decidedUpdate{version: 1, write: write}, err
	})
}
