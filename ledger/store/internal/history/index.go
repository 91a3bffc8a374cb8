package history

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// IndexPayments brings the keys of h in [schema.Commits] up to date. Call it before Write.
func (s *Rows) IndexPayments(tx kv.Tx, now time.Time, h *revision.History) {
	if !h.Format7 {
		return
	}

	for i := range h.Payments {
		p := &h.Payments[i]
		needsKey := p.Outcome == revision.Succeeded && !p.Anonymous && !p.IsRegistered()
		if p.Indexed || !needsKey || !h.Funding().HasAccount() {
			continue
		}

		key := func(channel string) []byte {
			return schema.Commits.Key(s.keys, &schema.Commit{Tenant: s.tenant, Channel: channel, Payment: p.ID, Order: s.id})
		}

		awaited := p.AwaitedChannel(h.Rows)
		if awaited != p.Channel {
			tx.Clear(key(p.Channel))
		}

		tx.Set(key(awaited), schema.EncodeOpened(now))
		p.Indexed = true
	}
}
