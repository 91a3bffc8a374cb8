package privacy

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/lists"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

const (
	// startDelay lets the nodes write the refusals that they have buffered.
	startDelay = 2 * time.Second
	// An erasure that waits checks again after a quarter of its age, within these bounds.
	minRetry, maxRetry = 10 * time.Second, time.Hour
)

// Store runs exports and erasures. It is safe for concurrent use.
type Store struct {
	db    *db.DB
	keys  *schema.Keys
	views *views.Views
	lists *lists.Lists
	keep  []string
}

// New returns a Store backed by d. keep names the attributes that are not personal.
func New(d *db.DB, v *views.Views, l *lists.Lists, keep []string) *Store {
	return &Store{db: d, keys: &d.Keys, views: v, lists: l, keep: keep}
}

// newTask validates a subject, whose name defaults to the customer attribute.
func (s *Store) newTask(tenant string, subject ledger.Attribute) (*schema.Erasure, error) {
	subject.Name = cmp.Or(subject.Name, ledger.CustomerAttribute)
	if r := ledger.CheckID("customer", subject.Value); r != nil {
		return nil, r
	}
	if r := ledger.CheckAttributes([]ledger.Attribute{subject}); r != nil {
		r.Field = "attribute"
		return nil, r
	}
	if !subject.Personal(s.keep) {
		const allowed = "any but kind, home, erased and those in privacy.keep_attributes"
		return nil, ledger.Invalid("attribute", subject.Name, allowed, "is not personal data")
	}
	return &schema.Erasure{
		Tenant: tenant, Values: []schema.PersonalValue{{Attribute: subject}}, Created: s.db.Now(),
		Check: uint16(ledger.Hash64(0, subject.Name, subject.Value)),
	}, nil
}

// Erase starts the erasure of a subject, or returns the one with that ID or the subject's unfinished one. The result
// says what delays it, as far as the indexes show.
func (s *Store) Erase(
	ctx context.Context, tenant, id string, subject ledger.Attribute, ignoreBalances bool,
) (task *schema.Erasure, err error) {
	fresh, err := s.newTask(tenant, subject)
	if err != nil {
		return nil, err
	}
	if r := ledger.CheckID("erasure_id", id); r != nil {
		return nil, r
	}
	if id == subject.Value || distinctive(subject.Value) && strings.Contains(id, subject.Value) {
		return nil, ledger.Invalid("erasure_id", "", "a reference such as a ticket number", "must not name the customer")
	}
	fresh.ID, fresh.IgnoreBalances = id, ignoreBalances
	if err := (&run{Store: s, task: fresh}).findOpenBusiness(ctx); err != nil {
		return nil, err
	}
	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		old, err := s.findSame(tx, fresh)
		task = new(*cmp.Or(old, fresh))
		if err != nil || !task.Ended.IsZero() {
			return err
		}
		if task.Stage == "" {
			task.Waiting = fresh.Waiting
		}
		task.IgnoreBalances = task.IgnoreBalances || ignoreBalances
		if soon := s.db.Now().Add(startDelay); old == nil || soon.Before(task.Due) {
			task.Due = soon
		}
		schema.Erasures.Put(s.keys, tx, old, task)
		return nil
	})
	return task, err
}

// findSame returns the stored erasure with the ID of task, or else the unfinished one of its subject, or nil.
func (s *Store) findSame(r kv.Reader, task *schema.Erasure) (*schema.Erasure, error) {
	similar := r.Range(schema.OpenErasures.Prefix(s.keys, task.Tenant, uint64(task.Check)).All(), kv.RangeOptions{})
	old, err := schema.Erasures.Get(s.keys, r, schema.Erasures.Key(s.keys, task))
	if old != nil && old.Check != task.Check {
		return nil, &ledger.Rejection{
			Code: ledger.IdempotencyConflict, Field: "erasure_id", Value: task.ID, Fields: []string{"customer"},
			Message: "was used for another customer", Instead: "use another erasure ID",
		}
	}
	if err != nil || old != nil {
		return old, err
	}
	entries, _, err := similar.Wait()
	if err != nil {
		return nil, err
	}
	open, err := schema.Erasures.ResolveAll(s.keys, r, entries)
	for i := range open {
		if open[i].Values[0].Attribute == task.Values[0].Attribute {
			return &open[i], nil
		}
	}
	return nil, err
}

// Erasure returns an erasure.
func (s *Store) Erasure(ctx context.Context, tenant, id string) (task *schema.Erasure, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		task, err = schema.Erasures.Get(s.keys, r, schema.Erasures.Prefix(s.keys, tenant, id))
		return err
	})
	if err == nil && task == nil {
		return nil, &ledger.Rejection{
			Code: ledger.ErasureNotFound, Field: "erasure_id", Value: ledger.Excerpt(id), Message: "does not exist",
		}
	}
	return task, err
}

// Unfinished returns up to limit of a tenant's erasures that have not ended, in no particular order.
func (s *Store) Unfinished(ctx context.Context, tenant string, limit int) (tasks []schema.Erasure, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		entries, _, err := r.Range(schema.OpenErasures.Prefix(s.keys, tenant).All(), kv.RangeOptions{Limit: limit}).Wait()
		if err == nil {
			tasks, err = schema.Erasures.ResolveAll(s.keys, r, entries)
		}
		return err
	})
	return tasks, err
}

// FoundNobody reports whether an erasure has ended without finding a record of its subject.
func FoundNobody(task *schema.Erasure) bool {
	foundWallet := slices.Contains(task.Remaining, walletNameRemains)
	return !task.Ended.IsZero() && task.Changed == 0 && !foundWallet
}

// Advance continues the most overdue erasure for one step, and reports whether there was one. A store in standby
// erases nothing, because it may share its archive with the original.
func (s *Store) Advance(ctx context.Context) (found bool, err error) {
	var task *schema.Erasure
	err = s.db.Read(ctx, func(r kv.Reader) error {
		due := schema.ErasuresDue.Prefix(s.keys).All()
		due.End = schema.ErasuresDue.Prefix(s.keys, s.db.Now()).All().End
		entries, _, err := r.Range(due, kv.RangeOptions{Limit: 1}).Wait()
		if err != nil || len(entries) == 0 {
			return err
		}
		if standby, err := s.db.InStandby(r); err != nil || standby {
			return err
		}
		task, err = schema.Erasures.Resolve(s.keys, r, entries[0])
		return err
	})
	if err != nil || task == nil {
		return false, err
	}

	wasRaised, err := s.PredatesAssignedWallets(ctx)
	if err != nil {
		return false, err
	}

	if task.Stage == "" {
		task.Waiting, task.Remaining = nil, nil
	}
	r := &run{Store: s, task: task}
	done, stepErr := r.step(ctx, erasureStages)
	now := s.db.Now()
	switch {
	case done:
		task.Ended, task.Due, task.Remaining = now, time.Time{}, r.unreached(wasRaised)
		task.Values, task.Wallets, task.Stage = nil, nil, ""
	case stepErr != nil:
		task.Due = now.Add(minRetry)
	case task.Stage == "":
		task.Due = now.Add(min(max(now.Sub(task.Created)/4, minRetry), maxRetry))
	default:
		task.Due = now
	}
	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error { return s.save(tx, *task, 0) })
	return true, errors.Join(stepErr, err)
}

// save stores the progress of an erasure, and publishes its end.
func (s *Store) save(tx kv.Tx, task schema.Erasure, changed uint64) error {
	old, err := schema.Erasures.Get(s.keys, tx, schema.Erasures.Key(s.keys, &task))
	if err != nil || old == nil || !old.Ended.IsZero() {
		return err
	}
	task.Changed, task.IgnoreBalances = old.Changed+changed, old.IgnoreBalances
	if bytes.Equal(schema.EncodeErasure(old), schema.EncodeErasure(&task)) {
		return nil // a repeated step commits nothing
	}

	schema.Erasures.Put(s.keys, tx, old, &task)
	if task.Ended.IsZero() {
		return nil
	}
	incarnation, err := s.db.Incarnation(tx)
	erased := event.Milestone{Kind: event.CustomerErased, Sequence: 1, Correlation: task.ID}
	s.keys.PutMilestones(tx, incarnation, 0, task.Ended, map[string][]event.Milestone{task.Tenant: {erased}})
	s.db.Signal(tx)
	return err
}

// Record is something that the store knows about a subject. Orders, codes and wallets have no text.
type Record struct{ Kind, ID, Text string }

// Kinds of records that the caller of Export looks up by their ID.
const (
	KindOrder  = "order"
	KindCode   = "code"
	KindWallet = "wallet"
)

// Export calls visit once for each record about a subject.
func (s *Store) Export(ctx context.Context, tenant string, subject ledger.Attribute, visit func(Record) error) error {
	task, err := s.newTask(tenant, subject)
	if err != nil {
		return err
	}
	r := &run{Store: s, task: task, export: visit, exported: map[Record]bool{}}
	for done := false; !done && err == nil; {
		done, err = r.step(ctx, erasureStages)
	}
	for i := 1; i < len(task.Values) && err == nil; i++ {
		err = visit(Record{"attribute", task.Values[i].Name, task.Values[i].Value})
	}
	for i := 0; i < len(task.Remaining) && err == nil; i++ {
		err = visit(Record{Kind: "not reached", Text: task.Remaining[i]})
	}
	return err
}
