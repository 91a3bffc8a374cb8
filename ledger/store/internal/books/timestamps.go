package books

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
)

type tenantCutoff struct {
	tenant string
	row    kv.Value
}

// readCutoff issues the read of a tenant's final cutoff on first use. A report that moves the cutoff makes the
// transaction retry.
func (b *Books) readCutoff(tenant string) kv.Value {
	for _, c := range b.cutoffs {
		if c.tenant == tenant {
			return c.row
		}
	}

	if b.Undated {
		return kv.Absent{}
	}

	row := b.tx.Get(b.keys.TenantCutoff(tenant))
	b.cutoffs = append(b.cutoffs, tenantCutoff{tenant, row})
	return row
}

// setMinTimestamp saves the time of a bucket's last block in k.last, and sets the bucket's time to the earliest
// timestamp that the next block may have.
func (k *Bucket) setMinTimestamp(budget *budgetRow, now time.Time) {
	k.last = k.Value.Time
	var created, final time.Time
	if budget.Value != nil {
		created, final = budget.Value.Created, budget.Value.Final
	}
	// If the last block is far ahead of this node's clock, assume that the node that wrote the block had a wrong clock,
	// and ignore the block's time. The exception is when this node's clock shows a time before the budget was created,
	// which suggests that this node's clock is the wrong one.
	if k.last.Sub(now) > db.MaxClockLead && !now.Before(created) {
		k.Value.Time = now
	}
	for _, cutoff := range [...]time.Time{final, budget.final} {
		if !cutoff.IsZero() && cutoff.Sub(now) <= db.MaxFinalLead {
			k.Value.Time = ledger.Later(k.Value.Time, cutoff.Add(time.Millisecond))
		}
	}
}

// commitTimestamp returns the timestamp for the transaction's blocks. They all share one timestamp, so that a cutoff
// cannot split a move. It starts at the batch's time and moves forward to the last block of each modified bucket, in
// steps of at most db.MaxClockLead. A block that is further ahead is ignored.
func (b *Books) commitTimestamp() time.Time {
	at := b.now
	for _, k := range b.modified {
		at = ledger.Later(at, k.Value.Time)
	}
	for i := 0; i < len(b.modified); i++ {
		if lead := b.modified[i].last.Sub(at); lead > 0 && lead <= db.MaxClockLead {
			at, i = b.modified[i].last, -1 // restart, since other buckets may be slightly ahead of the new time
		}
	}
	return at
}
