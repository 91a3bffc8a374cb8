package sums

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

const (
	// ordersPerTx is the number of reservations that one transaction of loadEffects reads.
	ordersPerTx = 64
	// effectReaders is the number of those transactions that overlap. The reservations of a block are scattered, so in a
	// large store each read waits for the disk.
	effectReaders = 8
)

// effect is what only a receipt knows about its entry.
type effect struct {
	shares                          []report.Part
	freeRefunded, overdraftRefunded int64
	// freeSpent and freeUsed matter only for blocks without [ledger.WalletTotals].
	freeSpent, freeUsed int64
	sale                *ledger.OrderTotal
	// code is the ID of the code that the attempt has redeemed, or "".
	code string
}

// effects holds the effect of entries that need their receipts.
type effects map[*ledger.Entry]effect

// isPlainCharge reports whether an entry is a charge, which has no quote, in a block that records what paid for it.
func isPlainCharge(b *ledger.Block, e *ledger.Entry) bool {
	return e.Type == ledger.EntryCharge && b.Wallet.Known
}

func needsReceipt(b *ledger.Block, e *ledger.Entry) bool {
	switch {
	case e.Order == "", isPlainCharge(b, e):
		return false
	case e.Type == ledger.EntryCommit, e.Delta.Committed != 0, e.Delta.Reversed != 0:
		return true
	}
	return !b.Wallet.Known && !e.Type.Opens()
}

func (known effects) of(b *ledger.Block, e *ledger.Entry) effect {
	if isPlainCharge(b, e) && e.Delta.Committed != 0 {
		return effect{shares: []report.Part{{Name: b.Bucket.Budget.Funder, Spent: e.Delta.Committed}}}
	}
	return known[e]
}

// cover reports whether all effects of a block are known.
func (known effects) cover(b *ledger.Block) bool {
	for i := range b.Entries {
		if _, ok := known[&b.Entries[i]]; !ok && needsReceipt(b, &b.Entries[i]) {
			return false
		}
	}
	return true
}

// lookup is an entry that needs its receipt.
type lookup struct {
	block *ledger.Block
	entry *ledger.Entry
	// file is the archive file that has the receipt, if the store does not.
	file uint64
}

func (l *lookup) key() ledger.OrderKey {
	return ledger.OrderKey{Tenant: l.block.Bucket.Budget.Tenant, Order: l.entry.Order, Benefit: l.entry.Benefit}
}

func lookupsIn(blocks []*ledger.Block) (lookups []lookup) {
	for _, b := range blocks {
		for i := range b.Entries {
			if needsReceipt(b, &b.Entries[i]) {
				lookups = append(lookups, lookup{block: b, entry: &b.Entries[i]})
			}
		}
	}
	return lookups
}

// readEffects adds the effects of entries to known, in two rounds of reads. It omits those whose rows are archived or
// damaged.
func (s *Store) readEffects(r kv.Reader, lookups []lookup, known effects) error {
	rows := make([]kv.Value, len(lookups))
	for i := range lookups {
		rows[i] = r.Get(s.keys.Reservation(lookups[i].key()))
	}

	var cofunded []func(kv.Reader) error
	names := schema.Names{}
	for i := range lookups {
		l := &lookups[i]
		raw, ok, err := rows[i].Wait()
		if err != nil {
			return err
		}
		res := ledger.Reservation{Key: l.key()}
		if !ok || schema.ReadReservationValue(raw, names, &res) != nil {
			continue
		}

		l.file = res.Archive
		a := res.Attempt(l.entry.Attempt)
		if a == nil || a.Leg.Committed == 0 || !a.NamesFunders() {
			known.derive(l, a, nil)
			continue
		}
		cofunded = append(cofunded, func(r kv.Reader) error {
			allocations, err := s.views.AllocationsOf(r, res.Key)
			if err == nil {
				known.derive(l, a, allocations)
			}
			return unlessCorrupt(err)
		})
	}
	return db.Steps(r, cofunded...)
}

func unlessCorrupt(err error) error {
	if schema.IsCorrupt(err) {
		return nil
	}
	return err
}

// loadEffects is like readEffects in transactions of its own, and also reads the archive.
func (s *Store) loadEffects(ctx context.Context, blocks []*ledger.Block) (effects, error) {
	lookups := lookupsIn(blocks)
	known, err := s.loadStoredEffects(ctx, lookups)
	if err != nil {
		return nil, err
	}

	archive := s.views.ReadArchive()
	defer archive.Close()
	for i := range lookups {
		l := &lookups[i]
		if l.file != 0 {
			if err := known.deriveArchived(ctx, archive, l); err != nil {
				return nil, err
			}
		}
		if _, ok := known[l.entry]; !ok {
			return nil, schema.Corrupt("reservation "+l.key().String(), errors.New("it does not explain its ledger entries"))
		}
	}
	return known, nil
}

func (s *Store) loadStoredEffects(ctx context.Context, lookups []lookup) (effects, error) {
	parts := slices.Collect(slices.Chunk(lookups, ordersPerTx))
	found := make([]effects, len(parts))
	err := db.Overlap(ctx, len(parts), effectReaders, func(i int) error {
		found[i] = effects{}
		return s.db.Read(ctx, func(r kv.Reader) error { return s.readEffects(r, parts[i], found[i]) })
	})

	known := make(effects, len(lookups))
	for _, part := range found {
		maps.Copy(known, part)
	}
	return known, err
}

func (known effects) deriveArchived(ctx context.Context, archive *views.Reading, l *lookup) error {
	key := l.key()
	reservations, allocations, err := archive.Order(ctx, l.file, key.Tenant, key.Order)
	for i := range reservations {
		if reservations[i].Key == key {
			known.derive(l, reservations[i].Attempt(l.entry.Attempt), allocations)
		}
	}
	return err
}

// derive adds the effect of an entry, unless its attempt is nil or a refund lacks its split.
func (known effects) derive(l *lookup, a *ledger.Attempt, allocations []views.Allocation) {
	if a == nil {
		return
	}
	if a.Leg.Bucket != l.block.Bucket { // the other end of a refund to a closed budget
		known[l.entry] = effect{}
		return
	}

	var allocation *views.Allocation
	for i := range allocations {
		if allocations[i].Key == l.key() && allocations[i].Attempt == a.Number {
			allocation = &allocations[i]
		}
	}

	e := effect{code: a.RedeemedCode()}
	seq, fromGrants := l.entry.Seq, a.DrawsOnUnbought()
	if fromGrants {
		e.freeUsed = report.FreeUsed(a, seq) - report.FreeUsed(a, seq-1)
	}
	for _, step := range report.Steps(a) {
		if step.Outcome.Seq != seq {
			continue
		}

		shares, err := Shares(step, allocation)
		if err != nil {
			return
		}
		e.shares = append(e.shares, shares...)
		if fromGrants {
			e.addOrigins(step.ByGrant())
		}
	}
	for i := range a.Receipts {
		if rc := &a.Receipts[i]; rc.Sale != nil && rc.Outcome.Seq == seq {
			e.sale = rc.Sale
		}
	}
	known[l.entry] = e
}

func (e *effect) addOrigins(parts []report.Part) {
	for _, p := range parts {
		switch p.Origin {
		case report.Free:
			e.freeSpent += p.Spent
			e.freeRefunded += p.Refunded
		case report.Overdraft:
			e.overdraftRefunded += p.Refunded
		}
	}
}

// Shares divides a step among the funders of its attempt's allocation, which may be nil.
func Shares(s report.Step, a *views.Allocation) ([]report.Part, error) {
	if a == nil {
		return s.ByFunder(nil, nil), nil
	}
	if s.Refunded == 0 {
		return s.ByFunder(&a.Allocation, nil), nil
	}

	i := slices.IndexFunc(a.Refunds, func(r views.Refund) bool { return r.ID == s.ID })
	if i < 0 {
		return nil, schema.Corrupt("allocation of "+a.Key.String(), errors.New("a refund has no split"))
	}
	return s.ByFunder(&a.Allocation, &a.Refunds[i].Split), nil
}

// pipelineEntries is the number of entries at which a pipeline loads their effects.
const pipelineEntries = 2048

// A pipeline passes blocks on in order, together with their effects, which it loads for many blocks at once.
type pipeline struct {
	s       *Store
	blocks  []*ledger.Block
	visits  []func(effects)
	entries int
}

func (p *pipeline) push(ctx context.Context, b *ledger.Block, visit func(effects)) error {
	p.blocks, p.visits = append(p.blocks, b), append(p.visits, visit)
	p.entries += len(b.Entries)
	if p.entries < pipelineEntries {
		return nil
	}
	return p.flush(ctx)
}

func (p *pipeline) flush(ctx context.Context) error {
	if len(p.blocks) == 0 {
		return nil
	}

	known, err := p.s.loadEffects(ctx, p.blocks)
	if err != nil {
		return err
	}

	for _, visit := range p.visits {
		visit(known)
	}
	*p = pipeline{s: p.s}
	return nil
}
