package reconciler

import (
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/difference"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Reconciler compares orders and maintains their cases. It is safe for concurrent use.
type Reconciler struct {
	db     *db.DB
	keys   *schema.Keys
	cases  *cases.Cases
	outbox *outbox.Outbox
	views  *views.Views // nil until UseArchive
	seen   *seenEntries
}

// New returns a Reconciler for the given store components.
func New(d *db.DB, c *cases.Cases, o *outbox.Outbox) *Reconciler {
	return &Reconciler{db: d, keys: &d.Keys, cases: c, outbox: o, seen: new(seenEntries)}
}

// Now returns the ledger's current time.
func (r *Reconciler) Now() time.Time { return r.db.Now() }

const (
	// MaxOrders is the maximum number of orders that one call of [Reconciler.Orders] compares.
	MaxOrders = 64
	// maxBenefits is the maximum number of benefits in a compared order. Larger orders are skipped, with
	// Result.Moving set.
	maxBenefits = 1024
)

// Key identifies an order.
type Key struct{ Tenant, Order string }

// Look holds the options of one comparison of orders; see [Reconciler.Orders].
type Look struct {
	// Cutoff is the time of the other records. An order that has changed since is skipped. Zero means now.
	Cutoff time.Time
	// Grace is how long an order must be unchanged before a difference is reported.
	Grace time.Duration
	// Files holds each order's line from an imported order file. It is nil when comparing without a file.
	Files map[Key]*difference.Line
	// MayIncludeWallets sets a line aside if it agrees with its order only by including gift cards and store credit.
	MayIncludeWallets bool
	// archived holds the archived rows when a single order is compared.
	archived *archivedRows
	// causes is set by [Part.Look], and the others by dueOrders.
	causes       map[Key][]entryID
	reservations map[Key]kv.Rows
	inline       map[Key]bool // a reservation carries the order's row
}

// Result is the outcome of comparing one order.
type Result struct {
	Key
	// Differences lists the differences. Each has an open case, unless an operator dismissed that
	// case. Opened lists the newly opened cases.
	Differences, Opened []casefile.Case
	// Moving reports that the order was skipped, because it changed within the grace period or has too many benefits.
	Moving bool
	// Reservations reports that the ID was skipped, because it names reservations. Its open cases stay until a person
	// closes them.
	Reservations bool
	// OnlyWithWallets and OnlyWithoutWallets report that the order's line agrees in just one of these readings. They
	// require [Look.MayIncludeWallets].
	OnlyWithWallets, OnlyWithoutWallets bool
	// HasExceptions reports that one of the order's facts is in state EXCEPTION.
	HasExceptions bool
	// Err is set if a row of the order is unreadable.
	Err error
}

// Orders reconciles the given orders: it compares each order's records, opens cases for new differences and closes the
// cases of differences that are gone. All orders are compared as of the same time, the returned cutoff. An order that
// changed within the grace period gets no new case; if it has a new difference, [Reconciler.Changed] returns it later.
func (r *Reconciler) Orders(ctx context.Context, orders []Key, opts Look) (results []Result, cutoff time.Time, err error) {
	results = make([]Result, len(orders))
	casesChanged, archived := make([]bool, len(orders)), make([]*order, len(orders))
	if now := r.db.Now(); opts.Cutoff.After(now) {
		return nil, now, &ledger.Rejection{
			Code: ledger.CutoffInFuture, Field: "cutoff_time", Value: opts.Cutoff.UTC().Format(time.RFC3339Nano), Limit: "up to " + now.Format(time.RFC3339Nano),
			Message: "is in the future",
		}
	}
	err = r.db.Read(ctx, func(tx kv.Reader) error {
		cutoff = r.db.Now()
		due, withReads, err := r.dueOrders(tx, opts, orders)
		if err != nil {
			return err
		}

		results = results[:len(due)]
		clear(casesChanged)
		stored, err := r.readOrders(tx, withReads, due, results, archived)
		if err != nil {
			return err
		}
		for i, k := range due {
			o := stored[i]
			if o == nil {
				continue
			}
			v := o.compare(cutoff, opts, opts.Files[k])
			v.report(&results[i])
			results[i].HasExceptions = slices.ContainsFunc(o.Facts, func(f fact.Row) bool { return f.State == fact.Exception })
			closing, reopening := o.lateCommits()
			changesLateCommits := len(closing)+len(reopening)+len(o.replacedLateCommits()) > 0
			casesChanged[i] = v.needsWrite(o.Open) || changesLateCommits || len(o.settledDuplicates()) > 0
		}
		return nil
	})
	if err != nil {
		return nil, cutoff, err
	}
	var g errgroup.Group
	g.SetLimit(db.MaxParallel)
	for i := range results {
		if archived[i] != nil {
			g.Go(func() error { return r.compareArchived(ctx, archived[i], opts, &results[i]) })
		} else if casesChanged[i] {
			g.Go(func() (err error) {
				results[i].Opened, err = r.changeCases(ctx, results[i].Key, opts)
				return err
			})
		}
	}
	if err := g.Wait(); err != nil {
		return nil, cutoff, err
	}
	if !opts.Cutoff.IsZero() {
		cutoff = opts.Cutoff
	}
	return results, cutoff, nil
}

// changeCases updates an order's cases in one transaction and returns those newly opened.
func (r *Reconciler) changeCases(ctx context.Context, k Key, opts Look) (opened []casefile.Case, err error) {
	err = r.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		pending, err := r.startReads(tx, opts, k)
		if err != nil {
			return err
		}
		stored, err := r.awaitOrder(k, pending[0])
		if err != nil {
			return err
		}
		if err := r.loadCases(tx, stored); err != nil {
			return err
		}
		fileLine, now := opts.Files[k], r.db.Now()
		stored.restore(opts.archived)
		if err := r.loadWallets(tx, stored, fileLine); err != nil {
			return err
		}
		v := stored.compare(now, opts, fileLine)
		if v.postponed { // the order's last change, such as a rejected command, may have left neither an entry nor a marker
			r.db.MarkChanged(tx, stored.Changed(), k.Tenant, k.Order)
		}
		switch {
		case len(v.cases) == 0:
			tx.Clear(r.keys.OrderFile(k.Tenant, k.Order))
		case v.file != nil:
			tx.Set(r.keys.OrderFile(k.Tenant, k.Order), schema.EncodeOrderFile(v.file))
		}
		current, err := r.storedCases(tx, slices.Concat(v.cases, stored.Open, stored.lateCommitCases))
		if err != nil {
			return err
		}
		opened = nil
		for i, c := range v.cases {
			if !containsCase(stored.Open, &c) && !c.Settled(current[i]) {
				opened = append(opened, c)
			}
		}
		for i := range stored.Open {
			if c := stored.Open[i : i+1]; !containsCase(v.cases, &c[0]) {
				if err := r.cases.Change(tx, now, c, nil, stored.resolution(&c[0])); err != nil {
					return err
				}
			}
		}
		if err := r.changeLateCommits(tx, now, stored); err != nil {
			return err
		}
		if err := r.closeDuplicates(tx, now, stored); err != nil {
			return err
		}
		return r.cases.Change(tx, now, nil, v.cases, "")
	})
	return opened, err
}

// storedCases returns the stored version of each case, or nil. The transaction caches these reads, so changing the
// cases afterwards takes no further round trips.
func (r *Reconciler) storedCases(tx kv.Reader, wanted []casefile.Case) ([]*casefile.Case, error) {
	return db.Gather(tx, wanted, func(tx kv.Reader, c casefile.Case) (*casefile.Case, error) {
		return r.cases.Find(tx, c.Tenant, c.ID())
	})
}

// order holds all stored records of an order.
type order struct {
	difference.Order
	// file is the order's line in the imported order file that led to its open cases, or nil.
	file *difference.Line
	// lateCommitCases lists the order's LATE_COMMIT cases, open or closed.
	lateCommitCases []casefile.Case
	// caseIndex holds the index rows of the order's cases.
	caseIndex []kv.KeyValue
	// format is the store format that the order's cases may use.
	format uint64
}

// resolution returns the reason for closing c.
func (o *order) resolution(c *casefile.Case) string {
	if c.Kind == casefile.PaidNotCommitted && o.RefundedInFull() {
		return refundedInFull
	}
	return c.DescribeResolution(o.Reservations)
}
