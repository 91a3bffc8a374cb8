package cases

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Dismiss closes a case on behalf of an operator, with the reason why no action is needed. digest identifies the
// version that the operator reviewed; it is optional except for tampering cases. A dismissed case stays closed if the
// same discrepancy is found again. Dismiss is idempotent. Kinds of case that close automatically when their subject is
// settled cannot be dismissed.
func (s *Cases) Dismiss(ctx context.Context, tenant, id, digest, reason string) (c casefile.Case, replayed bool, err error) {
	now := s.db.Now()
	wrote := false // an earlier attempt of the transaction closed the case
	err = s.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		cur, err := s.Find(tx, tenant, id)
		if err != nil {
			return err
		}
		if cur == nil {
			return caseNotFound(id)
		}
		if cur.State == casefile.Closed {
			c, replayed = *cur, !wrote || !a.MayHaveCommitted
			if cur.Resolution != reason {
				return &ledger.Rejection{Code: ledger.CaseIllegalState, State: cur.State.String(), Message: "the case is already closed: " + cur.Resolution}
			}
			return nil
		}
		if settleCommand := cur.Kind.Settle(); settleCommand != "" {
			return &ledger.Rejection{
				Code: ledger.CaseIllegalState, State: cur.State.String(),
				Message: fmt.Sprintf("a case of kind %s closes automatically when its subject is settled (%s)", cur.Kind, settleCommand),
			}
		}
		if r := cur.CheckDigest(digest); r != nil {
			return r
		}
		c, wrote = cur.Close(now, reason), true
		c.Dismissed = true
		schema.Cases.Put(s.keys, tx, cur, &c)
		s.queueNote(tx, &c, casefile.NoteClosed, now)
		return nil
	})
	return c, replayed, err
}
