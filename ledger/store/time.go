package store

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/db"
)

// setMinTimestamp saves the time of a bucket's last block in st.last, and sets st.Time to the earliest timestamp that
// the next block may have. The bucket's budget must be loaded.
func (b *batch) setMinTimestamp(st *bucketState) {
	st.last = st.Time
	var created, final time.Time
	if bs := b.budgets[st.ID.Budget]; bs != nil && bs.budget != nil {
		created, final = bs.budget.Created, bs.budget.Final
	}
	// If the last block is far ahead of this node's clock, assume that the node that wrote the block had a wrong clock,
	// and ignore the block's time. The exception is when this node's clock shows a time before the budget was created,
	// which suggests that this node's clock is the wrong one.
	if st.Time.Sub(b.now) > db.MaxClockLead && !b.now.Before(created) {
		st.Time = b.now
	}
	if !final.IsZero() && final.Sub(b.now) <= db.MaxFinalLead {
		st.Time = ledger.Later(st.Time, final.Add(time.Millisecond))
	}
}

// commitTimestamp returns the timestamp for the transaction's blocks. They all share one timestamp, so that a cutoff
// cannot split a move. It starts at the batch's time and moves forward to the last block of each modified bucket, in
// steps of at most db.MaxClockLead. A block that is further ahead is ignored.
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
