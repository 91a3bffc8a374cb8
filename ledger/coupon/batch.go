package coupon

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Bounds of batches.
const (
	// MaxBatchCodes is the maximum number of codes in a batch. MaxUploadRows is the maximum number of rows per call.
	MaxBatchCodes = 100_000_000
	MaxUploadRows = 1000
	// UploadTimeout is how long an incomplete upload may be idle before its batch is cancelled.
	UploadTimeout = 24 * time.Hour
)

// BatchKind is the source of a batch's codes.
type BatchKind uint8

// Kinds of batches.
const (
	Generate BatchKind = iota + 1 // random codes, added to the stock
	Import                        // uploaded codes, added to the stock or assigned to customers
	Issue                         // a random code for each uploaded customer
)

// BatchState is the state of a batch.
type BatchState uint8

// Batch states. A batch can be cancelled in any state.
const (
	Uploading  BatchState = iota + 1 // the upload is incomplete; its codes are pending
	Running                          // codes are being generated or activated
	Completed                        // all codes exist
	Cancelling                       // unused codes are being revoked
	Cancelled
	Failed // the pattern has no room for more codes; those generated so far remain
)

func (s BatchState) String() string {
	return enumName(s, "UPLOADING", "RUNNING", "COMPLETED", "CANCELLING", "CANCELLED", "FAILED")
}

// BatchSpec defines a batch. Reusing its ID with other values is a conflict.
type BatchSpec struct {
	Budget ledger.BudgetID
	ID     string
	Kind   BatchKind
	// Count is the number of codes.
	Count int64
	// Pattern is empty for an import.
	Pattern string
	Terms   Terms
}

// Batch is the stored state of a batch of unique codes.
type Batch struct {
	BatchSpec
	State BatchState
	// Uploaded counts the rows received, Done the codes activated, and Revoked the codes revoked by a cancellation.
	Uploaded, Done, Revoked int64
	// Cursor is the ID of the last code that the current pass over the batch has processed.
	Cursor string
	// Due is when the batch must be processed next, or zero if no work remains. Ended is when the batch reached a final
	// state, or zero.
	Created, Due, Ended time.Time
	// Reason is why the batch was cancelled or failed.
	Reason string
	// Paused and NoClaims are what the batch's codes are to be; Terms stay as they were submitted. Updating is set until
	// every code has them.
	Paused, NoClaims, Updating bool
}

// Row is a row of an uploaded list. In an Import batch, it has a code and optionally a customer. In an Issue batch, it
// has only a customer.
type Row struct {
	Text, Customer string
	// Line identifies the row in errors.
	Line uint32
}

// Normalize fills in defaults and validates the fields other than the budget.
func (s *BatchSpec) Normalize() *ledger.Rejection {
	s.Terms = s.Terms.withDefaults(Unique)
	var rej *ledger.Rejection
	if s.Kind != Import {
		s.Pattern = cmp.Or(s.Pattern, DefaultPattern)
		_, rej = ParsePattern(s.Pattern)
	}
	if s.Count < 1 || s.Count > MaxBatchCodes {
		rej = ledger.Invalid("count", fmt.Sprint(s.Count), fmt.Sprintf("1 to %d", MaxBatchCodes), "is out of range")
	}
	return cmp.Or(ledger.CheckID("batch_id", s.ID), rej, s.Terms.check(), s.Terms.checkNotice())
}

// ParsedPattern returns the pattern of a normalized spec. For an import, it returns a pattern that matches nothing.
func (s *BatchSpec) ParsedPattern() Pattern {
	p, _ := ParsePattern(s.Pattern)
	return p
}

// CheckRows validates uploaded rows and rejects duplicates among them. The argument offset is the number of rows
// uploaded earlier.
func (s *BatchSpec) CheckRows(offset int64, rows []Row) *ledger.Rejection {
	switch n := int64(len(rows)); {
	case s.Kind == Generate:
		return nil
	case n < 1 || n > MaxUploadRows:
		return ledger.Invalid("rows", fmt.Sprint(n), fmt.Sprintf("1 to %d per call", MaxUploadRows), "is out of range")
	case offset < 0 || offset > s.Count-n:
		return ledger.Invalid("offset", fmt.Sprint(offset), fmt.Sprintf("offset and rows that add up to at most count, %d", s.Count), "is out of range")
	}
	seen := RowSet{}
	for _, row := range rows {
		if rej := seen.Add(s.Kind, row); rej != nil {
			return rej
		}
	}
	return nil
}

// RowSet detects duplicate rows. It maps each row's identity to its line number. The identity is the canonical code in
// an Import batch, and the customer in an Issue batch.
type RowSet map[string]uint32

// Add validates a row and rejects it if it repeats an earlier one.
func (s RowSet) Add(kind BatchKind, row Row) *ledger.Rejection {
	identity, rej := row.Customer, ledger.CheckID("customer", row.Customer)
	if kind == Import {
		identity, rej = Canonical("code", row.Text)
		rej = cmp.Or(rej, ledger.CheckOptionalID("customer", row.Customer))
	} else if row.Text != "" {
		rej = &ledger.Rejection{Code: ledger.InvalidArgument, Field: "code", Message: "cannot be given, because the batch generates its codes"}
	}
	if rej != nil {
		return row.Reject(rej)
	}
	if line, ok := s[identity]; ok {
		return row.Repeats(kind, line)
	}
	s[identity] = row.Line
	return nil
}

// Reject adds the row's line to rej and returns it.
func (r Row) Reject(rej *ledger.Rejection) *ledger.Rejection {
	rej.Message += fmt.Sprintf(" (line %d)", r.Line)
	return rej
}

// Repeats returns the rejection for a row that duplicates the given line.
func (r Row) Repeats(kind BatchKind, line uint32) *ledger.Rejection {
	rej := &ledger.Rejection{Code: ledger.DuplicateInBatch, Field: "customer", Value: r.Customer, Instead: "remove one of the two rows"}
	if kind == Import {
		rej.Field, rej.Value = "code", Mask(r.Text)
	}
	rej.Message = fmt.Sprintf("on line %d repeats line %d", r.Line, line)
	return rej
}

// Start returns a new batch for a normalized spec. The argument existing is the stored batch with the same ID, or nil.
// If there is such a batch, Start returns a copy of it, or a conflict if the specs differ.
func Start(now time.Time, s *BatchSpec, b *ledger.Budget, existing *Batch) (*Batch, *ledger.Rejection) {
	if existing == nil {
		batch := &Batch{BatchSpec: *s, Created: now, NoClaims: s.Terms.NoClaims}
		batch.Received(now, 0) // sets the initial State and Due
		return batch, cmp.Or(s.Terms.checkNew(now), checkBudget(now, b, Unique))
	}
	var diff ledger.Diff
	diff.Add("budget", s.Budget == existing.Budget)
	diff.Add("kind", s.Kind == existing.Kind)
	diff.Add("count", s.Count == existing.Count)
	diff.Add("pattern", s.Pattern == existing.Pattern)
	diff.Add("terms", s.Terms == existing.Terms)
	if len(diff) > 0 {
		return nil, existing.Conflict(diff...)
	}
	batch := *existing
	return &batch, nil
}

// Conflict returns the rejection for a request that reuses the batch's ID with different values.
func (b *Batch) Conflict(fields ...string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.IdempotencyConflict, Field: "batch_id", Value: b.ID, Fields: fields, State: b.State.String(),
		Message: "was used with different values for " + strings.Join(fields, ", "), Instead: "send the same values, or use another batch ID",
	}
}

// CheckUpload checks an upload of n rows at the given offset, and reports whether the rows were already received. It
// rejects the upload if the batch is cancelled, or if new rows do not directly follow those received so far.
func (b *Batch) CheckUpload(offset, n int64) (received bool, rej *ledger.Rejection) {
	switch {
	case b.State == Cancelling || b.State == Cancelled:
		return false, &ledger.Rejection{
			Code: ledger.CodeIllegalState, Field: "batch_id", Value: b.ID, State: b.State.String(), Message: strings.TrimSuffix("was cancelled: "+b.Reason, ": "),
			Instead: "use another batch ID",
		}
	case offset+n <= b.Uploaded:
		return true, nil
	case offset != b.Uploaded:
		return false, ledger.Invalid("offset", fmt.Sprint(offset), fmt.Sprintf("%d, the number of rows received", b.Uploaded), "does not continue the upload")
	}
	return false, nil
}

// Received records n more uploaded rows, and starts the batch once the upload is complete.
func (b *Batch) Received(now time.Time, n int64) {
	b.State, b.Due = Running, now
	if b.Uploaded += n; b.Kind != Generate && b.Uploaded < b.Count {
		b.State, b.Due = Uploading, now.Add(UploadTimeout)
	}
}

// Cancel starts revoking the batch's codes. It returns false if the batch was already cancelled.
func (b *Batch) Cancel(now time.Time, reason string) bool {
	if b.State == Cancelling || b.State == Cancelled {
		return false
	}
	b.State, b.Cursor, b.Due, b.Ended, b.Reason = Cancelling, "", now, time.Time{}, reason
	b.Updating = false
	return true
}

// End moves the batch to a final state and returns the note that reports it.
func (b *Batch) End(now time.Time, state BatchState) *ledger.Noted {
	b.State, b.Cursor, b.Due, b.Ended = state, "", time.Time{}, now
	noteType := map[BatchState]string{Completed: NoteBatchCompleted, Cancelled: NoteBatchCancelled, Failed: NoteBatchFailed}[state]
	return &ledger.Noted{Budget: b.Budget, What: noteType, About: b.ID, At: now}
}

// Outstanding returns the number of random codes that the batch has yet to generate.
func (b *Batch) Outstanding() int64 {
	if b.Kind == Import || b.State != Uploading && b.State != Running {
		return 0
	}
	return b.Count - max(b.Uploaded, b.Done)
}

// NewCode returns a pending code of the batch.
func (b *Batch) NewCode(now time.Time, id string, row Row) *Code {
	return &Code{Budget: b.Budget, ID: id, Text: row.Text, Kind: Unique, State: Pending, Terms: b.Terms, Holder: row.Customer, Batch: b.ID, Line: row.Line, Created: now, Version: 1}
}

// Activate returns a copy of the pending code c in state IN_STOCK, or ACTIVE if it cannot be claimed. Only a code with a
// holder needs its budget.
func Activate(now time.Time, c Code, budget *ledger.Budget) *Code {
	if c.State = InStock; c.Holder != "" {
		c.State = Active
		c.assignAt(now, budget)
	}
	c.restock(c.NoClaims)
	return &c
}

// Check returns an error if the stored batch violates an invariant.
func (b *Batch) Check() error {
	if b.Done > b.Count || b.Uploaded > b.Count || b.Revoked > b.Done || b.State == Completed && b.Done != b.Count {
		return fmt.Errorf("it is %s with %d uploaded, %d done and %d revoked of %d codes", b.State, b.Uploaded, b.Done, b.Revoked, b.Count)
	}
	return nil
}
