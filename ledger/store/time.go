package store

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/db"
)

// setMinTimestamp sets the earliest timestamp for a bucket's next block. The bucket's budget must be loaded.
func (b *batch) setMinTimestamp(st *bucketState) {
	st.last = st.Time
	var created, final time.Time
	if bs := b.budgets[st.ID.Budget]; bs != nil && bs.budget != nil {
		created, final = bs.budget.Created, bs.budget.Final
	}
	// Ignore the time of a last block that is too far ahead, unless the local clock is evidently the wrong one because
	// it shows a time before the budget's creation.
	if st.Time.Sub(b.now) > db.MaxClockLead && !b.now.Before(created) {
		st.Time = b.now
	}
	if !final.IsZero() && final.Sub(b.now) <= db.MaxFinalLead {
		st.Time = ledger.Later(st.Time, final.Add(time.Millisecond))
	}
}

// commitTimestamp returns the timestamp for the transaction's blocks. They all share one timestamp, so that a cutoff
// cannot split a move. The timestamp is no earlier than the last block of any modified bucket, unless that block is
// more than MaxClockLead ahead.
func (b *batch) commitTimestamp() time.Time {
	at := b.now
	for _, st := range b.modified {
		at = ledger.Later(at, st.Time)
	}
	for i := 0; i < len(b.modified); i++ {
		if lead := b.modified[i].last.Sub(at); lead > 0 && lead <= db.MaxClockLead {
			at, i = b.modified[i].last, -1 // restart, since other buckets may be slightly ahead of the new time
		}
	}
	return at
}
