package sums

import (
	"context"
	"hash/maphash"
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Audit recomputes the sums from the stored blocks and receipts, and calls report for each difference. It calls
// onMismatch for each wallet whose books differ from reports, and progress with the number of buckets in each page. It
// writes nothing, and runs beside the follower and the backfill.
//
// It adds each bucket up to its cursor, and compares fingerprints for each span of time, so its memory does not grow with
// the wallets. It reads the rows before and after, and leaves a span that has changed meanwhile to the next audit.
//
// It does not read archived blocks. What depends on them is checked against its copies: every span must be the sum of
// its parts.
func (s *Store) Audit(ctx context.Context, report func(format string, args ...any), onMismatch func(BooksMismatch), progress func(buckets int)) error {
	if st, err := s.readState(ctx); err != nil || st.build == 0 {
		return err
	}

	withRows, err := s.db.Tenants(ctx, s.key(subRows))
	if err != nil {
		return err
	}
	withCursors, err := s.db.Tenants(ctx, s.key(subCursors))
	if err != nil {
		return err
	}

	tenants := slices.Concat(withRows, withCursors)
	slices.Sort(tenants)
	for _, tenant := range slices.Compact(tenants) {
		a := audit{s: s, tenant: tenant, report: report, onMismatch: onMismatch, progress: progress, seed: maphash.MakeSeed(), computed: prints{}}
		err := a.run(ctx)
		if schema.IsCorrupt(err) {
			report("the report sums of tenant %s cannot be checked: %v", tenant, err)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// audit checks one tenant.
type audit struct {
	s          *Store
	tenant     string
	report     func(format string, args ...any)
	onMismatch func(BooksMismatch)
	progress   func(buckets int)
	seed       maphash.Seed
	state      state
	computed   prints
	// archived is the time of the latest archived block, or 0.
	archived int64
}

// shard is the rows of one level in one span of time, which is at least a quarter of an hour.
type shard struct {
	level int
	start int64
}

func (id *rowID) shard() shard { return shard{id.level, floor(id.start, quarter)} }

// whole returns the shard of the next level that contains sh, or the zero shard.
func (sh shard) whole() shard {
	if sh.level+1 >= len(spans) {
		return shard{}
	}
	return shard{sh.level + 1, floor(sh.start, spans[sh.level+1])}
}

// hasParts reports whether the level below a shard has the same changes.
func (a *audit) hasParts(sh shard) bool {
	if sh.level <= quarterLevel {
		return sh.level > 0 && sh.start >= a.state.pruned
	}
	return sh.level != pairLevel
}

// fingerprint is linear in the figures, so that of a row is the sum of those of its changes.
type fingerprint struct {
	// entries covers the figures that a block has by itself, and all covers every figure. Both depend on the rows' times.
	entries, all uint64
	// timeless does not, so it is the same for a span and its parts.
	timeless uint64
}

type prints map[shard]fingerprint

// fingerprintOf returns a change's fingerprint before the time of a row is mixed in.
func (a *audit) fingerprintOf(g *group, f *figures) (p fingerprint) {
	// Whether a wallet has books when it becomes a gift card, and what it then transfers, depends on its earlier blocks.
	weight := maphash.Comparable(a.seed, g.withoutBooks())
	for i, figure := range f[:g.width()] {
		if i == debt {
			weight += maphash.String(a.seed, g.payer)
		}
		weight = maphash.Comparable(a.seed, weight)

		term := (weight | 1) * uint64(figure)
		p.all += term
		if ofBlockAlone := i < debt || i >= firstFlow && i != transferred; ofBlockAlone {
			p.entries += term
		}
	}
	return p
}

func (a *audit) add(to prints, id *rowID, p fingerprint) {
	weight := maphash.Comparable(a.seed, [2]int64{id.start, id.since}) | 1
	sum := to[id.shard()]
	to[id.shard()] = fingerprint{sum.entries + weight*p.entries, sum.all + weight*p.all, sum.timeless + p.all}
}

func (a *audit) run(ctx context.Context) (err error) {
	if a.state, err = a.s.readState(ctx); err != nil || a.state.build == 0 {
		return err
	}
	before, err := a.readRows(ctx)
	if err != nil {
		return err
	}

	cursors := a.s.key(subCursors).Str(a.tenant).All()
	if err := a.s.db.Scan(ctx, cursors, func(page []kv.KeyValue) error { return a.recompute(ctx, page) }); err != nil {
		return err
	}

	after, err := a.readRows(ctx)
	if err != nil {
		return err
	}
	now, err := a.s.readState(ctx)
	if err != nil || now.build != a.state.build {
		return err
	}

	a.state = now
	if first, wrong := a.compare(before, after); wrong {
		a.report("the report sums of tenant %s differ from its ledger, first in the span from %s",
			a.tenant, time.UnixMilli(first).UTC().Format(time.RFC3339))
	}
	return nil
}

func (a *audit) readRows(ctx context.Context) (prints, error) {
	stored := prints{}
	return stored, a.s.db.Scan(ctx, a.s.key(subRows).Str(a.tenant).All(), func(rows []kv.KeyValue) error {
		return a.s.decodeRows(rows, func(id rowID, f figures) { a.add(stored, &id, a.fingerprintOf(&id.group, &f)) })
	})
}

// compare returns the start of the first span whose rows are wrong.
func (a *audit) compare(before, after prints) (first int64, wrong bool) {
	busy := map[shard]bool{}
	excess := map[shard]uint64{} // by how much a span exceeds its parts
	for sh, p := range after {
		changed := p != before[sh]
		busy[sh] = busy[sh] || changed
		if sh.level == quarterLevel { // a pair can change and change back, but not without its quarter
			pairs := shard{pairLevel, sh.start}
			busy[pairs] = busy[pairs] || changed
		}

		if a.hasParts(sh) {
			excess[sh] += p.timeless
		}
		if whole := sh.whole(); a.hasParts(whole) {
			excess[whole] -= p.timeless
			busy[whole] = busy[whole] || changed
		}
	}

	var starts []int64
	for _, shards := range [...]func(func(shard) bool){maps.Keys(after), maps.Keys(a.computed), maps.Keys(excess)} {
		for sh := range shards {
			if !busy[sh] && (excess[sh] != 0 || a.differs(sh, after[sh])) {
				starts = append(starts, sh.start)
			}
		}
	}
	if len(starts) == 0 {
		return 0, false
	}
	return slices.Min(starts), true
}

func (a *audit) differs(sh shard, stored fingerprint) bool {
	switch {
	case sh.level < quarterLevel && sh.start < a.state.pruned:
		return false
	case a.archived == 0:
		return stored.all != a.computed[sh].all
	}
	return sh.start > a.archived && stored.entries != a.computed[sh].entries
}
