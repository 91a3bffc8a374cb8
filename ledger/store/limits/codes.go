package limits

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// CodeUses returns how many reservations hold or have spent a coupon code, not counting reservations that were
// refunded in full. It takes one read for a unique code or gift card, and two rounds of reads for a shared code.
func (s *Limits) CodeUses(r kv.Reader, tenant, id string, shared bool) (int64, error) {
	u := ledger.CodeUse(id, shared)
	if shared {
		return s.globalUsage(r, tenant, &u)
	}
	raw, _, err := r.Get(s.keys.Count(tenant, &u, "")).Wait()
	return schema.DecodeCount(raw), err
}
