package sums

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// maxReads is how often Read starts over because rows moved while it read them.
	maxReads = 8
	// maxDoubts is the number of doubtful intervals beyond which Read gives up.
	maxDoubts = 10_000
)

// errUnanswerable means that the caller must replay the ledger.
var errUnanswerable = errors.New("the sums cannot answer")

// Read returns the totals of consecutive months, or nil if the sums cannot give them. The last cutoff must be final, and the
// follower must have passed the end that the outbox had by then.
func (s *Store) Read(ctx context.Context, scope Scope, months []report.Period) (*Totals, error) {
	for range maxReads {
		totals := NewTotals(scope, months)
		consistent, err := s.read(ctx, totals)
		switch {
		case errors.Is(err, errUnanswerable), schema.IsCorrupt(err):
			return nil, nil
		case err != nil:
			return nil, err
		case consistent:
			return totals, nil
		}
	}
	return nil, nil
}

// version changes whenever the rows of a final period do.
type version struct {
	state state
	moves figures
}

// read fills in totals. The rows take many transactions, so it reports whether their version stayed the same.
func (s *Store) read(ctx context.Context, totals *Totals) (consistent bool, err error) {
	if err := s.drain(ctx, totals.scope.Tenant); err != nil {
		return false, err
	}
	before, err := s.readVersion(ctx, totals)
	if err != nil || before.moves[movesUnfinished] != 0 {
		return false, err
	}

	if err := s.readRows(ctx, totals, before.state.pruned); err != nil {
		return false, err
	}
	if totals.mayOverflow() {
		return false, errUnanswerable
	}

	after, err := s.readVersion(ctx, totals)
	return before == after, err
}

// drain brings each of a tenant's queued buckets up to date, or sets it aside.
func (s *Store) drain(ctx context.Context, tenant string) error {
	for _, queue := range []uint64{queueStuck, queueCoded, queueBehind} {
		for rest := s.key(queue).Str(tenant).All(); rest.Begin != nil; {
			var err error
			if rest.Begin, err = s.step(ctx, rest); err != nil {
				return err
			}
		}
	}
	return nil
}

// readVersion fails with errUnanswerable unless the sums are complete and free of doubt at the boundaries of totals.
func (s *Store) readVersion(ctx context.Context, totals *Totals) (v version, err error) {
	tenant := totals.scope.Tenant
	doubts := s.key(subDoubts).Str(tenant)
	later := kv.Range{Begin: slices.Clone(doubts).Uint(uint64(totals.ends[0])), End: doubts.All().End}

	usable := false
	err = s.db.Read(ctx, func(r kv.Reader) error {
		awaitBacklog, movesRow := s.ReadBacklog(r), r.Get(s.key(subMoves).Str(tenant))
		stuckRows := r.Range(s.key(queueStuck).Str(tenant).All(), kv.RangeOptions{Limit: 1})
		doubtRows, tooMany, doubtErr := r.Range(later, kv.RangeOptions{Limit: maxDoubts}).Wait()
		stuck, _, stuckErr := stuckRows.Wait()
		moves, _, movesErr := movesRow.Wait()
		backlog, backlogErr := awaitBacklog()

		containsBoundary := func(row kv.KeyValue) bool {
			k := schema.KeyReader{B: row.Key[len(doubts):]}
			until, from := int64(k.Uint()), int64(k.Uint())
			return totals.periodOf(from) != totals.periodOf(until)
		}
		usable = backlog.built() && len(stuck) == 0 && !tooMany && !slices.ContainsFunc(doubtRows, containsBoundary)
		v.state = backlog.state
		v.moves, _ = decodeFigures(moves, numMoveFigures) // absent until the first move
		return cmp.Or(doubtErr, stuckErr, movesErr, backlogErr)
	})
	if err == nil && !usable {
		err = errUnanswerable
	}
	return v, err
}

func (s *Store) readRows(ctx context.Context, totals *Totals, pruned int64) error {
	scope, ends := &totals.scope, totals.ends

	// A boundary can divide a quarter of an hour whose shorter spans are deleted only if nothing happened in it.
	var parts []part
	for _, end := range ends {
		if end < pruned && end%quarter != 0 {
			parts = append(parts, part{quarterLevel, floor(end, quarter), end})
		}
	}
	mustBeEmpty := len(parts)

	if !scope.OmitEarlier {
		parts = append(parts, cover(0, 0, ends[0])...)
	}
	for i, end := range ends[1:] {
		parts = append(parts, cover(0, ends[i], end)...)
	}
	if scope.Wallets {
		parts = append(parts, part{pairLevel, ends[0], ends[len(ends)-1]})
	}

	return s.scan(ctx, scope, parts, func(i int, rows []kv.KeyValue) error {
		if i < mustBeEmpty || totals.tooLarge() {
			return errUnanswerable
		}
		return s.addRows(totals, parts[i], rows)
	})
}

// part is the figures of one level that start in [from, until).
type part struct {
	level       int
	from, until int64
}

// rangeOf returns the rows that may have figures of p.
func (s *Store) rangeOf(tenant string, p part) kv.Range {
	if p.level == runLevel {
		p.from = runSpan(p.from)
	}
	return s.rowRange(tenant, p.level, p.from, p.until)
}

func (s *Store) addRows(totals *Totals, p part, rows []kv.KeyValue) error {
	return s.decodeRows(rows, func(id rowID, f figures) {
		if p.from <= id.start && id.start < p.until {
			totals.add(&change{group: id.group, figures: f, at: id.start, since: id.since})
		}
	})
}

// cover returns the fewest rows that make up the times in [from, until), which are multiples of the level's span.
func cover(level int, from, until int64) []part {
	whole := []part{{level, from, until}}
	if level+1 == len(spans) {
		return whole
	}

	longer := spans[level+1]
	innerFrom, innerUntil := floor(from+longer-1, longer), floor(until, longer)
	if innerFrom >= innerUntil {
		return whole
	}

	parts := cover(level+1, innerFrom, innerUntil)
	for _, edge := range []part{{level, from, innerFrom}, {level, innerUntil, until}} {
		if edge.from < edge.until {
			parts = append(parts, edge)
		}
	}
	return parts
}
