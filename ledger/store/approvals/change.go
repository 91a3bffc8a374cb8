package approvals

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Change applies a change that is not a ledger command but may require approval. decide runs in the transaction and
// returns the approval request and a function that writes the change; a nil request means that there is nothing to
// do. If approval is required, Change stores only the request and fails with APPROVAL_REQUIRED.
func (s *Approvals) Change(ctx context.Context, decide func(tx kv.Tx, a kv.Attempt) (proposed *approval.Request, write func() error, err error)) error {
	var rejection *ledger.Rejection
	err := s.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		rejection = nil
		proposed, write, err := decide(tx, a)
		if err != nil || proposed == nil {
			return err
		}
		if rejection, err = s.Admit(tx, proposed, ""); err != nil || rejection != nil {
			return err
		}
		return write()
	})
	if err == nil && rejection != nil {
		err = rejection
	}
	return err
}

// Admit stores any update to the request and returns a rejection if the change cannot proceed yet. The caller must commit
// tx even then. A new or changed request keeps reason in its history, where an erasure finds it.
func (s *Approvals) Admit(tx kv.Tx, proposed *approval.Request, reason string) (*ledger.Rejection, error) {
	now, policyRead, requestRead := s.db.Now(), tx.Get(s.keys.ApprovalPolicy(proposed.Tenant)), tx.Get(s.keys.Approval(proposed.Tenant, proposed.ID))
	p, err := AwaitPolicy(policyRead, proposed.Tenant)
	if err != nil {
		return nil, err
	}
	cur, err := AwaitRequest(requestRead, proposed.Tenant, proposed.ID)
	if err != nil {
		return nil, err
	}
	next, rejection := approval.Admit(now, p, cur, *proposed)
	if next != nil && next.State == approval.Open {
		next.Story[len(next.Story)-1].Text = ledger.Truncate(reason, approval.MaxReason)
	}
	if next != nil {
		err = s.Put(tx, now, cur, next)
	}
	return rejection, err
}
