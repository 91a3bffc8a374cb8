package console

import (
	"cmp"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
)

// A batch has no name but its ID, which is also its idempotency key. The console puts the name in front of the form's key, so
// that two batches may have the same name.

const (
	batchKeyPrefix = "console-"
	maxBatchName   = 60
)

func batchNameField() field {
	return field{Name: "batch_name", Label: "Name of the single-use codes", Hint: "Such as Newsletter in March", Max: maxBatchName, Optional: true}
}

// newBatchID returns the ID of the batch that the form creates.
func (v *visit) newBatchID() string {
	return strings.TrimSpace(ledger.Truncate(v.arg("batch_name"), maxBatchName) + " " + batchKeyPrefix + v.key)
}

// batchName returns the name in a batch's ID, which is empty if the console has chosen all of it.
func batchName(id string) string {
	key := strings.LastIndex(id, batchKeyPrefix)
	if key < 0 || len(id)-key != len(batchKeyPrefix)+keyLength {
		return id
	}
	return strings.TrimSpace(id[:key])
}

// Name returns what the page calls the batch.
func (b batchRow) Name() string { return cmp.Or(batchName(b.GetBatchId()), "Single-use codes") }
