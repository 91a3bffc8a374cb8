package migrate

import (
	"context"
	"errors"
	"maps"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/sums"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// restater makes the books of old wallets agree with reports; see [ledger.RestateBooks]. A wallet's history may be too long
// for a transaction, so a page first asks for surveys of its wallets.
type restater struct {
	*Migration
	// surveys holds those of the current page.
	surveys map[ledger.BucketID]*survey
}

func (m *Migration) newRestater() *restater {
	return &restater{Migration: m, surveys: map[ledger.BucketID]*survey{}}
}

// restateBooks must follow countHolds, which changes the figures that it compares. Its note is safe in standby too.
func (r *restater) restateBooks(tx kv.Tx, rows []kv.KeyValue) error {
	var unsurveyed []ledger.Bucket
	var differing []ledger.BucketID
	current := map[ledger.BucketID]*survey{}

	for _, wallet := range r.decodeBuckets(rows) {
		s := r.surveys[wallet.ID]
		switch {
		case !mayDifferFromReports(&wallet):
		case s == nil || !s.describes(&wallet):
			unsurveyed = append(unsurveyed, wallet)
		default:
			current[wallet.ID] = s
			if s.differsFrom(&wallet) {
				differing = append(differing, wallet.ID)
			}
		}
	}

	r.surveys = current
	if len(unsurveyed) > 0 {
		return preparation(func(ctx context.Context) error { return r.survey(ctx, unsurveyed) })
	}

	return r.changeWallets(tx, differing, func(budget *ledger.Budget, wallet *ledger.Bucket, apply func(*ledger.WalletChanges)) {
		s := r.surveys[wallet.ID]
		apply(ledger.RestateBooks(budget, wallet, s.reported, s.holds))
	})
}

// mayDifferFromReports is false if the wallet's books have opened, or will open, with what reports have.
func mayDifferFromReports(b *ledger.Bucket) bool {
	hasOldEntries := b.Lots != nil && b.Wallet.Conversion.Seq > 1 // the first one has created it
	opensWithLastBlock := b.Books().Currency == "" && b.WalletTotals().Known
	return hasOldEntries && !opensWithLastBlock
}

// survey is what a wallet's blocks before its books say.
type survey struct {
	// budget is nil if there is nothing to compare: the wallet's unit is no currency, or its rows are damaged.
	budget *ledger.Budget
	// seq is the wallet's last entry at the time. Later ones do not matter if hasBooks is set.
	seq      uint64
	hasBooks bool

	reported int64
	holds    []ledger.OldHold
}

func (s *survey) describes(b *ledger.Bucket) bool {
	return s.budget == nil || s.hasBooks || s.seq == b.Seq
}

func (s *survey) differsFrom(b *ledger.Bucket) bool {
	return s.budget != nil && b.BooksAtNextChange(s.budget).Opening != s.reported
}

// survey adds the surveys of some wallets. It also reads the archive.
func (r *restater) survey(ctx context.Context, wallets []ledger.Bucket) error {
	budgets, err := db.ReadEach(ctx, r.db, wallets, pageRows, func(tx kv.Reader, b ledger.Bucket) (*ledger.Budget, error) {
		raw, _, err := tx.Get(r.keys.Budget(b.ID.Budget)).Wait()
		budget, damage := schema.DecodeBudget(b.ID.Budget, raw)
		if usable := damage == nil && ledger.IsCurrency(budget.Currency); !usable {
			budget = nil
		}
		return budget, err
	})
	if err != nil {
		return err
	}

	found := map[ledger.BucketID]*survey{}
	var inMoney []*ledger.Bucket
	var spans []views.Span
	for i := range wallets {
		b := &wallets[i]
		found[b.ID] = &survey{budget: budgets[i], seq: b.Seq, hasBooks: b.Books().Currency != ""}
		if budgets[i] != nil {
			inMoney = append(inMoney, b)
			spans = append(spans, views.Span{Bucket: b.ID, To: views.Position{Seq: b.Seq}})
		}
	}

	err = r.views.ScanSpans(ctx, spans, func(i int, scan views.BlockScanner) error {
		s := found[inMoney[i].ID]
		err := r.replay(ctx, s, inMoney[i], scan)
		if schema.IsCorrupt(err) { // for the audit to report
			s.budget, err = nil, nil
		}
		return err
	})
	if err == nil {
		maps.Copy(r.surveys, found)
	}
	return err
}

// replay completes the survey of a wallet from its blocks.
func (r *restater) replay(ctx context.Context, s *survey, wallet *ledger.Bucket, scan views.BlockScanner) (err error) {
	open := holdTracker{}
	s.reported, err = sums.New(r.db, r.views).DeferredBeforeBooks(ctx, s.budget, scan, open.follow)
	if err != nil || !s.differsFrom(wallet) {
		return err
	}

	for id, amounts := range open {
		res, err := r.views.Reservation(ctx, id.benefit)
		if isMissing := errors.Is(err, &ledger.Rejection{Code: ledger.ReservationNotFound}); err != nil && !isMissing {
			return err
		}
		if a := res.Attempt(id.attempt); a != nil {
			s.holds = append(s.holds, ledger.OldHold{Key: id.benefit, Attempt: a, Overdrawn: amounts.overdrawn})
		}
	}
	return nil
}

type attemptID struct {
	benefit ledger.OrderKey
	attempt uint32
}

// holdTracker has the open holds of a wallet without lots.
type holdTracker map[attemptID]struct{ held, overdrawn int64 }

// follow adds a block from before the wallet's books.
func (t holdTracker) follow(b *ledger.Block) {
	if b.Wallet.Known { // from here on, reports have taken the old holds as bought, as the books do
		clear(t)
		return
	}

	for i := range b.Entries {
		e := &b.Entries[i]
		if e.Delta.Reserved == 0 {
			continue
		}

		id := attemptID{ledger.OrderKey{Tenant: b.Bucket.Budget.Tenant, Order: e.Order, Benefit: e.Benefit}, e.Attempt}
		hold := t[id]
		hold.held += e.Delta.Reserved

		// A hold of 13.00 that leaves -3.00 has overdrawn 3.00. What it returns cancels its overdraft first.
		debt := max(0, -e.After.Available)
		hold.overdrawn = max(0, hold.overdrawn+min(debt, -e.Delta.Available))

		t[id] = hold
		if hold.held <= 0 {
			delete(t, id)
		}
	}
}
