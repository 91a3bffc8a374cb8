package approvals

import (
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Approvals stores the approval requests and policies of all tenants. It is safe for concurrent use.
type Approvals struct {
	db    *db.DB
	keys  *schema.Keys
	cases *cases.Cases
	// release is nil until [Approvals.OnEnd] sets it. It is a pointer, so that Approvals stays comparable.
	release *func(context.Context, []approval.Request) error
}

// New returns an Approvals backed by d.
func New(d *db.DB, c *cases.Cases) *Approvals { return &Approvals{db: d, keys: &d.Keys, cases: c} }

// AwaitPolicy waits for the read v and decodes it as a tenant's approval policy. An absent row yields an empty policy.
func AwaitPolicy(v kv.Value, tenant string) (*approval.Policy, error) {
	raw, ok, err := v.Wait()
	if err != nil || !ok {
		return &approval.Policy{Tenant: tenant}, err
	}
	p, err := schema.DecodeApprovalPolicy(tenant, raw)
	if err != nil {
		return nil, schema.Corrupt("approval policy of tenant "+tenant, err)
	}
	return p, nil
}

// AwaitRequest waits for the read v and decodes it as an approval request. It returns nil if the row is absent.
func AwaitRequest(v kv.Value, tenant, id string) (*approval.Request, error) {
	raw, ok, err := v.Wait()
	if err != nil || !ok {
		return nil, err
	}
	r, err := schema.DecodeApproval(tenant, id, raw)
	if err != nil {
		return nil, schema.Corrupt("approval request "+id, err)
	}
	return r, nil
}

// noteTypes maps a request's latest action to the note appended to its budget's ledger.
var noteTypes = map[approval.Act]string{
	approval.ActSubmitted: "approval.asked", approval.ActChanged: "approval.asked", approval.ActApproved: "approval.given", approval.ActRejected: "approval.rejected", approval.ActExecuted: "approval.done",
}

// Put writes r, updates its indexes and case, and queues a note for its budget's ledger. old is the stored request,
// or nil if r is new.
func (s *Approvals) Put(tx kv.Tx, now time.Time, old, r *approval.Request) error {
	schema.Approvals.Put(s.keys, tx, old, r)
	s.queueRelease(tx, now, old, r)
	if !r.Budget.IsZero() {
		latestAction := r.Story[len(r.Story)-1]
		tx.Set(s.keys.Note(&ledger.Noted{Budget: r.Budget, What: noteTypes[latestAction.Act], About: r.ID, At: latestAction.At}), nil)
	}
	oldCases := old.Cases()
	if r.State == approval.Open {
		oldCases = nil // treat the case as new, so that it is reopened if Expire closed it
	}
	return s.cases.Change(tx, now, oldCases, r.Cases(), "the request is "+r.State.String())
}

// Policy returns a tenant's policy, which is empty if none was set.
func (s *Approvals) Policy(ctx context.Context, tenant string) (p *approval.Policy, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		p, err = AwaitPolicy(r.Get(s.keys.ApprovalPolicy(tenant)), tenant)
		return err
	})
	return p, err
}

// SetPolicy replaces a tenant's policy and returns the active policy. If a policy is already active, the change needs
// approval: SetPolicy then stores a request and fails with APPROVAL_REQUIRED.
func (s *Approvals) SetPolicy(ctx context.Context, p approval.Policy, by ledger.Caller) (active *approval.Policy, err error) {
	now := s.db.Now()
	var rejection *ledger.Rejection
	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		requestRead := tx.Get(s.keys.Approval(p.Tenant, approval.PolicyID))
		active, err = AwaitPolicy(tx.Get(s.keys.ApprovalPolicy(p.Tenant)), p.Tenant)
		if err != nil {
			return err
		}
		request, err := AwaitRequest(requestRead, p.Tenant, approval.PolicyID)
		if err != nil {
			return err
		}
		active, rejection, err = s.setPolicy(tx, now, active, request, p, by)
		return err // a rejection is returned after the commit, so that the approval request is stored
	})
	if err == nil && rejection != nil {
		err = rejection
	}
	return active, err
}

// setPolicy tries to replace the active policy cur with p. request is the stored request to change the policy, or nil.
// setPolicy writes any update to that request and returns the policy that is active afterwards.
func (s *Approvals) setPolicy(tx kv.Tx, now time.Time, cur *approval.Policy, request *approval.Request, p approval.Policy, by ledger.Caller) (active *approval.Policy, rejection *ledger.Rejection, err error) {
	next, changed, rejection := approval.SetPolicy(now, cur, request, p, by)
	if changed != nil {
		if err := s.Put(tx, now, request, changed); err != nil {
			return nil, nil, err
		}
	}
	if next == nil {
		return cur, rejection, nil
	}
	tx.Set(s.keys.ApprovalPolicy(p.Tenant), schema.EncodeApprovalPolicy(next))
	return next, nil, nil
}

// Get returns the request with the given ID.
func (s *Approvals) Get(ctx context.Context, tenant, id string) (request *approval.Request, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		request, err = s.find(r, tenant, id)
		return err
	})
	return request, err
}

func (s *Approvals) find(r kv.Reader, tenant, id string) (*approval.Request, error) {
	request, err := AwaitRequest(r.Get(s.keys.Approval(tenant, id)), tenant, id)
	if err == nil && request == nil {
		return nil, &ledger.Rejection{Code: ledger.ApprovalNotFound, Field: "approval_id", Value: fmt.Sprintf("%.40q", id), Message: "is not a known request"}
	}
	return request, err
}

// Vote records a vote and returns the updated request. An approved policy takes effect immediately; an approved
// command must be run by the caller.
func (s *Approvals) Vote(ctx context.Context, tenant, id string, v *approval.Vote) (request *approval.Request, err error) {
	now := s.db.Now()
	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		cur, err := s.find(tx, tenant, id)
		if err != nil {
			return err
		}

		vote := *v
		vote.Aliases, err = s.aliasesOf(tx, cur, v.Person)
		if err != nil {
			return err
		}

		next, rejection := cur.Vote(now, &vote)
		if rejection != nil {
			return rejection
		}
		if request = cur; next == nil {
			return nil
		}
		if err := s.Put(tx, now, cur, next); err != nil {
			return err
		}
		if request = next; next.Policy == nil || next.Status(now) != approval.Approved {
			return nil
		}
		p, err := AwaitPolicy(tx.Get(s.keys.ApprovalPolicy(tenant)), tenant)
		if err != nil {
			return err
		}
		if _, rejection, err = s.setPolicy(tx, now, p, next, *next.Policy, next.Command.By); err != nil {
			return err
		}
		if rejection != nil {
			return rejection
		}
		request, err = s.find(tx, tenant, id)
		return err
	})

	if err == nil && v.Rejects && payingOrder(request) != "" {
		_, _ = s.Expire(ctx, tenant, maxReleasedByVote) // the vote stands if this fails, and the scanner tries again
	}
	return request, err
}

// End ends a request that is still waiting, because its reason is gone. It leaves any other request as it is.
func (s *Approvals) End(ctx context.Context, tenant, id, reason string) error {
	now := s.db.Now()
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		cur, err := s.find(tx, tenant, id)
		if err != nil || !cur.IsWaiting(now) {
			return err
		}
		return s.Put(tx, now, cur, cur.End(now, reason))
	})
}

// List returns a page of a tenant's requests with status st, ordered by expiry time. If st is zero, it lists all
// requests, ordered by ID. Open and Approved select the same list, which contains the requests of both statuses.
func (s *Approvals) List(ctx context.Context, tenant string, st approval.State, page db.Page) (all []*approval.Request, next string, err error) {
	l := db.List[approval.Request]{Name: "approvals/" + st.String() + "/" + tenant, Range: s.keys.Approvals(tenant).All(), Read: db.Rows(s.db, schema.Approvals, nil)}
	switch st {
	case 0:
	case approval.Open, approval.Approved, approval.Expired:
		l.Range, l.Parts = s.keys.ApprovalsIn(tenant, approval.Open).All(), []kv.Range{s.keys.OpenApprovals(tenant, s.db.Now(), st == approval.Expired)}
	default:
		l.Range = s.keys.ApprovalsIn(tenant, st).All()
	}
	return db.Pointers(l.Page(ctx, s.db, page))
}
