package ingest

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/files/table"
)

// MaxShown limits the rejected rows printed on screen and in JSON. The --rejects file contains all of them.
const MaxShown = 20

// Summary is the result of an import.
type Summary struct {
	Rows      int `json:"rows"`
	Reserved  int `json:"reserved"`
	Committed int `json:"committed"`
	Replayed  int `json:"replayed"`
	// Doubles counts replayed rows that duplicate an earlier row of the file. They are not included in Totals.
	Doubles  int `json:"doubles"`
	Skipped  int `json:"skipped"` // rows not reserved because the store was unavailable (SKIP_BENEFIT)
	Rejected int `json:"rejected"`
	// NotData counts title, comment and summary rows by kind. They are not included in Rows.
	NotData map[string]int `json:"not_data,omitempty"`
	// Reasons counts all rejected rows by reason. Rejects lists only the first MaxShown.
	Reasons []Reason `json:"rejected_by_reason,omitempty"`
	// Unanswered and Unsent are set if the import stopped early. They count the rows that got no response and the
	// rows that were not sent.
	Unanswered int              `json:"unanswered"`
	Unsent     int              `json:"unsent"`
	Totals     map[string]int64 `json:"totals_minor"` // amounts of the accepted rows by currency, in minor units
	Rejects    []Reject         `json:"rejects,omitempty"`
	Truncated  bool             `json:"rejects_truncated,omitempty"` // Rejects omits some rejected rows
	Seconds    float64          `json:"seconds"`
	// DryRun is set if nothing was sent. Columns then says how the file was read.
	DryRun  bool          `json:"dry_run,omitempty"`
	Columns table.Mapping `json:"columns,omitempty"`
	// Error describes why the import stopped early.
	Error map[string]any `json:"error,omitempty"`
}

// RejectedFor returns the number of rows rejected with code.
func (s *Summary) RejectedFor(code ledger.Code) (rows int) {
	for _, r := range s.Reasons {
		if r.Code == string(code) {
			rows += r.Rows
		}
	}
	return rows
}
