package limits

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// CodeUses returns how many reservations hold or have spent a coupon code, not counting reservations that were
// refunded in full. It takes one read for a unique code or gift card, and two rounds of reads for a shared code.
func (s *Limits) CodeUses(r kv.Reader, tenant, id string, shared bool) (int64, error) {
	if shared {
		return s.globalUsage(r, tenant, new(ledger.CodeUse(id, true)))
	}
	raw, _, err := r.Get(s.keys.UniqueCodeUses(tenant, id)).Wait()
	return schema.DecodeCount(raw), err
}
