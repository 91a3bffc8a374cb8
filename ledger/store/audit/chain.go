package audit

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// ValidChain reports whether blocks, which are rows of the store, continue a bucket's ledger from begin. If they reach
// the bucket's last entry, they must also agree with its row. floor is as for [Auditor.VerifyNext].
func (s *Auditor) ValidChain(b *ledger.Bucket, begin *schema.Begin, floor int64, blocks []kv.KeyValue) bool {
	valid := true
	w := s.newWalker(b.ID, func(checkID, string, ...any) { valid = false })
	w.floor = b.Floor(floor)
	w.begin(begin)

	for _, row := range blocks {
		w.block(row.Key, row.Value)
	}
	if w.seq >= b.Seq {
		w.finish(b)
	}
	return valid
}
