package limits

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/approvals"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/exceptions"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Limits manages the limits of all tenants. It is safe for concurrent use.
type Limits struct {
	db        *db.DB
	keys      *schema.Keys
	approvals *approvals.Approvals
	sharing   Sharing // nil if no budget is shared
}

// New returns a Limits backed by d.
func New(d *db.DB, a *approvals.Approvals) *Limits {
	return &Limits{db: d, keys: &d.Keys, approvals: a}
}

// changeRequest returns the approval request for changing a limit. old and next are the limit before and after the
// change. old is nil for a creation, and next is nil for a deletion.
func changeRequest(tenant, name string, by ledger.Caller, old, next *ledger.Limit) *approval.Request {
	version, change := uint64(0), []byte(nil)
	if old != nil { // include the creation time, so that a recreated limit does not start again at the same version
		version = uint64(old.Created.UnixMilli()) + old.Version
	}
	if next != nil {
		n := *next
		n.Created, n.Version = time.Time{}, 0
		change = schema.EncodeLimit(&n)
	}
	return approval.NewAdministrative(ledger.OpLimit, tenant, "", name, by, version, change)
}

// notFound returns the rejection for a limit that does not exist.
func notFound(name string) *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.LimitNotFound, Field: "limit", Value: name, Message: "does not exist"}
}

// Find waits for a read of a limit and decodes it. It returns a rejection if the limit does not exist.
func Find(v kv.Value, tenant, name string) (*ledger.Limit, error) {
	raw, ok, err := v.Wait()
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, notFound(name)
	}
	return schema.DecodeLimit(tenant, name, raw)
}

// Create creates a limit on behalf of the given caller. If an identical limit exists, Create returns it and reports
// replayed as true. Creating or changing a limit may require approval.
func (s *Limits) Create(ctx context.Context, l *ledger.Limit, by ledger.Caller) (created *ledger.Limit, replayed bool, err error) {
	if r := ledger.CheckTenant("tenant", l.Tenant); r != nil {
		return nil, false, r
	}
	if r := normalized(l, false).Check(); r != nil {
		return nil, false, r
	}
	k := s.keys.Limit(l.Tenant, l.Name)
	wrote := false // an earlier attempt of the transaction created the limit
	err = s.approvals.Change(ctx, func(tx kv.Tx, a kv.Attempt) (*approval.Request, func() error, error) {
		limitRead, deletedRead := tx.Get(k), tx.Get(s.keys.Deleted(l.Tenant, l.Name))
		gate := s.db.AtLeast(tx, schema.Format11)
		raw, ok, err := limitRead.Wait()
		if err != nil {
			return nil, nil, err
		}
		foldAddresses, err := foldsAddresses(l, raw, gate)
		if err != nil {
			return nil, nil, err
		}
		l := normalized(l, foldAddresses)
		if err := check(l, l.Exceptions); err != nil {
			return nil, nil, err
		}
		deletedCreatedAt, _, err := deletedRead.Wait()
		if err != nil {
			return nil, nil, err
		}
		next := *l
		// Counters are keyed by the limit's creation time. Make that time later than the creation time of any deleted
		// limit with this name, so that the new limit does not inherit the old counters.
		next.Created, next.Version = ledger.Later(s.db.Now(), time.UnixMilli(schema.DecodeCount(deletedCreatedAt)+1)), 1
		if created, replayed = &next, ok && (!wrote || !a.MayHaveCommitted); !ok {
			if r := ledger.CheckPortableZone(l.Zone); r != nil {
				return nil, nil, r
			}
			if r := ledger.CheckAnyValues(l.Exceptions); r != nil && !l.Copied { // a copy follows its original
				return nil, nil, r
			}
			return changeRequest(l.Tenant, l.Name, by, nil, &next), func() error {
				wrote = true
				return exceptions.Put(tx, tx, s.keys, nil, &next)
			}, nil
		}
		if created, err = schema.DecodeLimit(l.Tenant, l.Name, raw); err != nil {
			return nil, nil, err
		}
		next.Created, next.Version = created.Created, created.Version
		if created.AllRegions && len(created.By) == 0 && created.Version > 1 {
			next.Max = created.Max // parts of it have moved between regions
		}
		same := bytes.Equal(schema.EncodeLimit(exceptions.Definition(&next)), raw)
		if same && next.ExceptionRows {
			if same, err = s.hasExactRows(tx, &next); err != nil {
				return nil, nil, err
			}
		}
		if !same {
			return nil, nil, &ledger.Rejection{
				Code: ledger.IdempotencyConflict, Field: "limit", Value: l.Name, Message: "exists with different values",
				Instead: "change it (coffer limit update), or use another name",
			}
		}
		return nil, nil, nil
	})
	if err == nil {
		created, err = s.withFirstExceptions(ctx, created)
	}
	return created, replayed, err
}

// normalized returns a new limit in the form in which it is stored.
func normalized(l *ledger.Limit, foldAddresses bool) *ledger.Limit {
	n := *l
	n.FoldAddresses = foldAddresses
	n.Exceptions, n.Anchor = n.Folded(l.Exceptions), l.Anchor.Truncate(time.Millisecond)
	n.ExceptionRows, n.MoreExceptions = false, false // the caller may have read the limit elsewhere
	n.ExceptionRows = n.NeedsExceptionRows()
	return &n
}

// foldsAddresses chooses [ledger.Limit.FoldAddresses] for the creation of l. stored is the row with its name, or empty.
func foldsAddresses(l *ledger.Limit, stored []byte, gate db.Gate) (bool, error) {
	// A script that creates its limits again after an upgrade gets no conflict.
	if len(stored) > 0 {
		existing, err := schema.DecodeLimit(l.Tenant, l.Name, stored)
		return err == nil && existing.FoldAddresses, err
	}

	raised, err := gate.Wait()
	if l.Copied { // a copy follows its original
		return raised && l.FoldAddresses, err
	}
	return raised && l.MayCountAddresses(), err
}

// Delete removes a limit, unless a budget or wallet that is not closed lists it. A tenant may have more budgets than
// one transaction can read, so Delete scans them first and starts over if the limit was attached to a budget in the
// meantime.
func (s *Limits) Delete(ctx context.Context, tenant, name string, by ledger.Caller) error {
	k, attachCountKey := s.keys.Limit(tenant, name), s.keys.Listed(tenant, name)
	for {
		var l *ledger.Limit
		var countBefore, countAfter int64
		err := s.db.Read(ctx, func(r kv.Reader) (err error) {
			if l, err = Find(r.Get(k), tenant, name); err != nil {
				return err
			}
			v, _, err := r.Get(attachCountKey).Wait()
			countBefore = schema.DecodeCount(v)
			return err
		})
		if err == nil {
			err = s.checkUnused(ctx, tenant, name)
		}
		if err != nil {
			return err
		}
		err = s.approvals.Change(ctx, func(tx kv.Tx, a kv.Attempt) (*approval.Request, func() error, error) {
			v, _, err := tx.Get(attachCountKey).Wait()
			if countAfter = schema.DecodeCount(v); err != nil || countAfter != countBefore {
				return nil, nil, err
			}
			if l, err = Find(tx.Get(k), tenant, name); err != nil {
				if a.MayHaveCommitted && errors.Is(err, &ledger.Rejection{Code: ledger.LimitNotFound}) {
					err = nil // the previous attempt deleted it
				}
				return nil, nil, err
			}
			return changeRequest(tenant, name, by, l, nil), func() error {
				tx.Clear(k)
				tx.Clear(s.keys.LimitSettings(tenant, name))
				tx.Clear(s.keys.LimitConfirmed(tenant, name))
				if l.ExceptionRows {
					tx.ClearRange(s.keys.Exceptions(tenant, name).All())
				}
				tx.Set(s.keys.Deleted(tenant, name), schema.Plus(schema.UnixMilli(l.Created)))
				return nil
			}, nil
		})
		if err != nil || countAfter == countBefore {
			return err
		}
	}
}

// checkUnused returns a rejection if a budget or wallet lists the limit.
func (s *Limits) checkUnused(ctx context.Context, tenant, name string) error {
	b, err := s.ListedBy(ctx, tenant, name, func(*ledger.Budget) bool { return true })
	if err != nil || b == nil {
		return err
	}
	return &ledger.Rejection{Code: ledger.LimitInUse, Field: "limit", Value: name, State: b.State.String(), Message: fmt.Sprintf("is listed by %s", b.ID)}
}

// Get returns a limit, with up to [ledger.MaxExceptions] of its exceptions.
func (s *Limits) Get(ctx context.Context, tenant, name string) (l *ledger.Limit, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		if l, err = Find(r.Get(s.keys.Limit(tenant, name)), tenant, name); err != nil {
			return err
		}
		return s.addFirstExceptions(r, l)
	})
	return l, err
}

// List returns one page of a tenant's limits, ordered by name. Their exceptions are as for [Limits.Get].
func (s *Limits) List(ctx context.Context, tenant string, p db.Page) (all []*ledger.Limit, next string, err error) {
	return db.List[*ledger.Limit]{
		Name: "limits/" + tenant, Range: s.keys.Limits(tenant).All(), Weight: weighExceptions,
		Read: func(r kv.Reader, row kv.KeyValue) (*ledger.Limit, bool, error) {
			k := s.keys.Read(row.Key, schema.TableLimit)
			k.Str() // the tenant
			l, err := schema.DecodeLimit(tenant, k.Str(), row.Value)
			if err != nil {
				return nil, false, err
			}
			return l, true, s.addFirstExceptions(r, l)
		},
	}.Page(ctx, s.db, p)
}

// Usage is a subject's usage of a limit in one period.
type Usage struct {
	Limit *ledger.Limit
	// Taken is the amount used and Max is the allowed maximum, both as a number of uses or in minor units.
	Taken, Max int64
	// Start and End delimit the period. They are zero if the limit never resets.
	Start, End time.Time
}

// Usage returns the usage of the subject identified by attributes, in the period that contains the given time. A zero
// time means now.
func (s *Limits) Usage(ctx context.Context, tenant, name string, attributes []ledger.Attribute, at time.Time) (*Usage, error) {
	if r := ledger.CheckAttributes(attributes); r != nil {
		return nil, r
	}
	if at.IsZero() {
		at = s.db.Now()
	}
	var u *Usage
	err := s.db.Read(ctx, func(r kv.Reader) error {
		l, err := Find(r.Get(s.keys.Limit(tenant, name)), tenant, name)
		if err != nil {
			return err
		}
		unconditional := *l // report usage even if the limit is currently inactive
		unconditional.Paused, unconditional.Starts, unconditional.Ends = false, time.Time{}, time.Time{}
		unconditional.SkipMissing = false // reject a query that lacks the subject's attributes
		views, rej := ledger.ViewOf([]*ledger.Limit{&unconditional}, attributes, at)
		if rej != nil {
			return rej
		}
		u, err = s.usageAt(r, l, &views[0].Use, attributes, at)
		return err
	})
	return u, err
}

// UsageIn returns the usage of limit l by the subject that attributes identify, in the period that use.Window names.
func (s *Limits) UsageIn(r kv.Reader, l *ledger.Limit, use *ledger.Use, attributes []ledger.Attribute) (u *Usage, err error) {
	return s.usageAt(r, l, use, attributes, s.db.Now())
}

// usageAt implements UsageIn. The maximum is that of the given time, because an exception may end.
func (s *Limits) usageAt(r kv.Reader, l *ledger.Limit, use *ledger.Use, attributes []ledger.Attribute, at time.Time) (u *Usage, err error) {
	u = &Usage{Limit: l, Max: l.Max}
	u.Start, u.End = l.Window(use.Window)
	if use.Of == 0 {
		u.Taken, err = s.readGlobalUsage(r, l.Tenant, use, nil)()
		return u, err
	}

	subject := use.Subject(attributes)
	awaitMax := s.readMax(r, l, subject, at)
	raw, _, err := r.Get(s.keys.Count(l.Tenant, use, subject)).Wait()
	if err != nil {
		return u, err
	}

	u.Taken = schema.DecodeCount(raw)
	u.Max, err = awaitMax()
	return u, err
}

// GlobalUsageAt returns the usage of a global limit in the period that contains the given time.
func (s *Limits) GlobalUsageAt(r kv.Reader, l *ledger.Limit, at time.Time) (int64, error) {
	start, _ := l.Window(at)
	use := &ledger.Use{Limit: l.Name, Created: l.Created, Window: start, Money: l.Currency != ""}
	return s.readGlobalUsage(r, l.Tenant, use, nil)()
}

// readGlobalUsage starts summing the usage of all shares of a global limit, and returns a function that waits for the
// sum. It reads the shares of the budget likely, which may be nil, in advance.
func (s *Limits) readGlobalUsage(r kv.Reader, tenant string, u *ledger.Use, likely *ledger.Budget) func() (int64, error) {
	sharesRead, counts := r.Range(s.keys.Shares(tenant, u).All(), kv.RangeOptions{}), map[int]kv.Value{}
	read := func(share int) {
		if counts[share] == nil {
			counts[share] = r.Get(s.keys.Count(tenant, u, schema.ShareSubject(share)))
		}
	}
	for i := 0; likely != nil && i < likely.TotalBuckets(); i++ {
		read(schema.ShareOf(ledger.BucketID{Budget: likely.ID, Index: uint16(i)}))
	}
	return func() (taken int64, err error) {
		rows, _, err := sharesRead.Wait()
		if err != nil {
			return 0, err
		}
		for _, row := range rows {
			_, _, share, err := s.keys.ReadShare(row.Key)
			if err != nil {
				return 0, schema.Corrupt("share key", err)
			}
			read(share)
		}
		for _, v := range counts {
			raw, _, err := v.Wait()
			if err != nil {
				return 0, err
			}
			taken += schema.DecodeCount(raw)
		}
		return taken, nil
	}
}
