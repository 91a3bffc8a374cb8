package scan

import (
	"errors"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

const (
	// maxHalvings is the most times that a batch is halved. It is enough to reduce the largest batch, 1,024 items, to
	// one item.
	maxHalvings = 10
	// growAfter is the number of consecutive completed passes after which a reduced batch doubles.
	growAfter = 4
)

// batchSizer adapts a scanner's batch size to the results of its passes.
type batchSizer struct {
	halvings  int // number of times that the batch is currently halved; see db.WithSmallerBatches
	completed int // passes completed since the last failure or change of size
}

// observe adjusts the batch size after a pass that ended with err.
func (b *batchSizer) observe(err error) {
	switch {
	case batchTooLarge(err):
		b.halvings, b.completed = min(b.halvings+1, maxHalvings), 0
	case err != nil:
		b.completed = 0
	case b.halvings > 0:
		if b.completed++; b.completed == growAfter {
			b.halvings, b.completed = b.halvings-1, 0
		}
	}
}

// batchTooLarge reports whether a smaller batch might have avoided err. It is false for failures such as a corrupt row,
// after which smaller batches would only slow down the remaining work.
func batchTooLarge(err error) bool {
	return errors.Is(err, kv.ErrTimedOut) || errors.Is(err, kv.ErrTooOld) || errors.Is(err, kv.ErrTxTooLarge) || errors.Is(err, kv.ErrRetriesExhausted)
}
