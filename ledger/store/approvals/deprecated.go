package approvals

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// PolicyIn is the former name of [AwaitPolicy].
//
// Deprecated: Use AwaitPolicy.
func PolicyIn(v kv.Value, tenant string) (*approval.Policy, error) { return AwaitPolicy(v, tenant) }

// RequestIn is the former name of [AwaitRequest].
//
// Deprecated: Use AwaitRequest.
func RequestIn(v kv.Value, tenant string, id string) (*approval.Request, error) {
	return AwaitRequest(v, tenant, id)
}

// Lapse is the former name of [Approvals.Expire].
//
// Deprecated: Use Expire.
func (s *Approvals) Lapse(ctx context.Context, tenant string, n int) (int, error) {
	return s.Expire(ctx, tenant, n)
}
