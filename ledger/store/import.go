package store

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/cell"
	"github.com/coffer-ledger/coffer/ledger/store/internal/sums"
	"github.com/coffer-ledger/coffer/ledger/store/internal/tally"
)

// Import is a request to take over records from another system.
type Import struct {
	Tenant  string
	By      ledger.Caller
	Records []ImportRecord
	// Update lets a record replace the one that was imported before. DryRun writes nothing.
	Update, DryRun bool
	// Keep names the fields that the records do not state. They keep their stored values.
	Keep []string
	// PayloadKeys, unless it is empty, names the members of JSON payloads that the records state.
	PayloadKeys []string
	// SkipUnknownCodes lets usage of a code that does not exist count in its limits alone.
	SkipUnknownCodes bool
}

// keepable lists the values of Import.Keep.
var keepable = []string{
	"state", "expired", "kind", "used", "customer", "max_uses", "per_customer", "starts", "ends", "valid_for_ms", "notice_ms",
	"claims_per_customer", "events", "fold", "no_claims", "payload", "priority", "kinds", "free", "uses",
}

func (m *importer) keeps(field string) bool {
	if member, ok := strings.CutPrefix(field, "payload."); ok {
		return len(m.req.PayloadKeys) > 0 && !slices.Contains(m.req.PayloadKeys, member)
	}
	return slices.Contains(m.req.Keep, field)
}

// ImportRecord is a code, a balance, both for a gift card, or past usage.
type ImportRecord struct {
	Code    *coupon.Record
	Balance *OpeningBalance
	Usage   *PastUsage
}

// Imported is the result of one record.
type Imported struct {
	// Changed is set if something was written, and Replaced if that replaced an earlier record.
	Changed, Replaced bool
	// Rejection is nil on success. After APPROVAL_REQUIRED, the wallet and its code exist.
	Rejection *ledger.Rejection
	// Wallet is the wallet of a balance. Ended is set if the balance has expired or its code is revoked.
	Wallet ledger.BudgetID
	Ended  bool
	// Debt is what the wallet owes after an update to less than it has held or spent here.
	Debt int64
	// Code is the record's code, if it has one, with the uses that the record states.
	Code *coupons.View

	// RecordID and Likeness are for a comparison with each [ImportTarget]. Only a new code or wallet has a likeness.
	RecordID, Likeness string
	// Kept names the fields that have other values than the record alone would give them, separated by spaces.
	Kept string
	// Change is the change of the wallet's balance.
	Change int64
	// Warning describes an effect that the sender may not expect.
	Warning string
	// CustomerLostZeros is set if the record replaces its customer with the same ID without its leading zeros.
	CustomerLostZeros bool
	// UnknownCode is set for usage whose code was skipped.
	UnknownCode bool
}

func (out *Imported) warn(text string) { out.Warning = strings.TrimPrefix(out.Warning+"; "+text, "; ") }

func (out *Imported) noteCustomer(old, next string) {
	if next != "" && next != old && next == strings.TrimLeft(old, "0") {
		out.CustomerLostZeros = true
	}
}

func (out *Imported) noteKept(fields ...string) {
	fields = append(strings.Fields(out.Kept), fields...)
	slices.Sort(fields)
	out.Kept = strings.Join(slices.Compact(fields), " ")
}

// errImportDryRun aborts the transaction of a dry run.
var errImportDryRun = errors.New("dry run aborted")

// Import stores records in one transaction, and returns a result for each. Money moves only through ordinary commands,
// so approval rules, events and the audit treat it like any other. The error is a *ledger.Rejection.
func (s *Store) Import(ctx context.Context, req Import) (results []Imported, err error) {
	for _, field := range req.Keep {
		if !slices.Contains(keepable, field) {
			return nil, ledger.Invalid("keep", ledger.Excerpt(field), strings.Join(keepable, ", "), "is unknown")
		}
	}

	var m *importer
	err = s.db.Run(ctx, func(tx kv.Tx, _ kv.Attempt) (err error) {
		m = &importer{
			batch: s.newBatch(tx, s.db.Now()), req: &req,
			seen: map[string]bool{}, cards: map[ledger.BudgetID]bool{}, newCards: map[ledger.BudgetID]int{},
		}
		if results, err = m.importAll(); err != nil {
			return err
		}
		if req.DryRun {
			return errImportDryRun
		}
		m.flush()
		if err := m.usage.FlushPast(); err != nil {
			return err
		}
		if err := sums.StartCards(tx, s.db, m.now, m.newCards); err != nil {
			return err
		}
		if err := coupons.MarkRevokedCards(tx, s.db, m.changedCards...); err != nil {
			return err
		}
		return tally.Update(tx, tx, s.keys, m.counted)
	})
	switch {
	case errors.Is(err, errImportDryRun):
		return results, nil
	case err != nil:
		return nil, db.Rejection(err)
	}
	s.Coupons.Totals.Created.Add(m.newCodes)

	for _, res := range results {
		if !res.revokesCard() {
			continue
		}
		if err := s.endRevokedHolds(ctx, res.Code.Budget); err != nil {
			return nil, db.Rejection(err)
		}
	}
	return results, nil
}

// revokesCard reports whether the record has left a gift card revoked that may have been in use.
func (out *Imported) revokesCard() bool {
	return out.Replaced && out.Code != nil && out.Code.Kind == coupon.GiftCard && out.Code.State == coupon.Revoked
}

// importer is the batch of an import.
type importer struct {
	*batch
	req    *Import
	secret *coupon.Secret
	// seen holds the identities of the records so far. A second record would be decided on outdated reads.
	seen map[string]bool
	// cards holds the wallets for which a record has a code.
	cards map[ledger.BudgetID]bool
	// commands lists every command that a record may run.
	commands    []*ledger.Command
	codeBatches cell.Map[string, cell.Cell[*coupon.Batch]]
	newCodes    int64
	// newCards counts the new codes of each wallet that existed before its record.
	newCards map[ledger.BudgetID]int
	// changedCards lists the wallets whose [ledger.Budget.Revoked] may change.
	changedCards []ledger.BudgetID
	// counted lists the codes whose uses may change.
	counted []tally.Code
}

// importStep decides and applies a record whose reads have been issued.
type importStep func(*Imported) error

func (m *importer) importAll() (results []Imported, err error) {
	if m.secret, err = m.s.Coupons.EnsureSecret(m.tx); err != nil {
		return nil, err
	}
	records := m.req.Records
	results = make([]Imported, len(records))
	steps := make([]importStep, len(records))
	err = db.Interleave(m.tx, len(records), func(r kv.Reader, i int) (err error) {
		switch rec := records[i]; {
		case rec.Balance != nil:
			steps[i], err = m.planBalance(r, *rec.Balance, rec.Code)
		case rec.Code != nil:
			steps[i], err = m.planCode(r, *rec.Code)
		default:
			steps[i], err = m.planUsage(r, rec.Usage)
		}
		return results[i].rejectOrAbort(err)
	})
	if err != nil {
		return nil, err
	}
	if err := m.load(nil, m.commands); err != nil {
		return nil, err
	}
	for i, step := range steps {
		if results[i].Rejection != nil {
			continue
		}
		err := step(&results[i])
		if m.applying || m.books.Applying || m.review.Applying || results[i].rejectOrAbort(err) != nil {
			return nil, err
		}
	}
	return results, nil
}

// rejectOrAbort stores a rejection and returns nil. It returns any other error, which aborts the attempt.
func (out *Imported) rejectOrAbort(err error) error {
	if errors.As(err, &out.Rejection) {
		return nil
	}
	return err
}

// once rejects the second record of a request with the same identity.
func (m *importer) once(field, identity string) error {
	if m.seen[field+identity] {
		return &ledger.Rejection{Code: ledger.DuplicateInBatch, Field: field, Message: "repeats an earlier record"}
	}
	m.seen[field+identity] = true
	return nil
}

// needsUpdate returns the rejection for a record that only an update may apply.
func needsUpdate(field, value, message string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.IdempotencyConflict, Field: field, Value: value, Message: message,
		Instead: "if this record is newer, import it as an update (--update)",
	}
}

// importedBefore is the message for a record that differs from its predecessor.
const importedBefore = "was imported before with other values"
