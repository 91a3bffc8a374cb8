package sums

import (
	"bytes"
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// The rows of one span of time are adjacent, and ordered by group. Most spans have few, so one read returns many spans,
// and a seek in each would only add round trips. But if 10,000 campaigns were funded in a month, a read for one of them
// must not pass all the others. So a scan reads straight on, until it finds a span to be crowded. Of that span, it reads
// only the groups that it needs.

const (
	// crowdedRows is the number of rows from which a span is crowded, and the size of a first page.
	crowdedRows = 128
	// pagesPerTx is the number of pages that a transaction reads together, each of about [db.ScanBytes] at most.
	pagesPerTx = 32
)

// A stretch is a range of a part that has yet to be read.
type stretch struct {
	kv.Range
	// part is the index of the part.
	part int
	// limit is the number of rows in the next page.
	limit int
}

// A page is the first rows of a stretch.
type page struct {
	rows  []kv.KeyValue
	bytes int
	more  bool
}

// scan calls visit with pages of the parts' rows, in no order. It visits each row of the scope once, and some others.
func (s *Store) scan(ctx context.Context, scope *Scope, parts []part, visit func(part int, rows []kv.KeyValue) error) error {
	var unread []stretch
	for i, p := range parts {
		unread = appendStretch(unread, stretch{s.rangeOf(scope.Tenant, p), i, crowdedRows})
	}

	groups := scope.groupRanges()
	for len(unread) > 0 {
		batch := unread[:min(len(unread), pagesPerTx)]
		unread = unread[len(batch):]
		pages, err := db.ReadEach(ctx, s.db, batch, pagesPerTx, readPage)
		if err != nil {
			return err
		}

		for i, p := range pages {
			if len(p.rows) == 0 {
				continue
			}
			if err := visit(batch[i].part, p.rows); err != nil {
				return err
			}
			if p.more {
				unread = append(unread, s.remainder(batch[i], p, groups)...)
			}
		}
	}
	return nil
}

func readPage(r kv.Reader, of stretch) (page, error) {
	rows, more, err := r.Range(of.Range, kv.RangeOptions{Limit: of.limit}).Wait()
	p := page{rows: make([]kv.KeyValue, len(rows)), more: more}
	for i, row := range rows {
		p.rows[i] = kv.KeyValue{Key: slices.Clone(row.Key), Value: slices.Clone(row.Value)}
		p.bytes += len(row.Key) + len(row.Value)
	}
	return p, err
}

// remainder returns what must be read of a stretch after its first page.
func (s *Store) remainder(of stretch, p page, groups []kv.Range) (left []stretch) {
	last := p.rows[len(p.rows)-1].Key
	rest := of
	rest.Begin = kv.After(last)
	rest.limit = min(2*of.limit, max(1, len(p.rows)*db.ScanBytes/p.bytes))

	span := s.spanOf(last)
	crowded := len(p.rows) >= crowdedRows && bytes.HasPrefix(p.rows[len(p.rows)-crowdedRows].Key, span)
	if !crowded {
		return appendStretch(left, rest)
	}

	for _, g := range groups {
		left = appendStretch(left, rest.within(below(span, g)))
	}
	laterSpans := stretch{kv.Range{Begin: span.All().End, End: of.End}, of.part, crowdedRows}
	return appendStretch(left, laterSpans)
}

// spanOf returns the part of a row's key that precedes the group.
func (s *Store) spanOf(key []byte) schema.Key {
	k := schema.KeyReader{B: key[len(s.key(subRows)):]}
	k.Str()  // tenant
	k.Uint() // level
	k.Uint() // start
	k.Uint() // since
	return key[:len(key)-len(k.B)]
}

// within returns the part of the stretch that lies in r.
func (st stretch) within(r kv.Range) stretch {
	if bytes.Compare(r.Begin, st.Begin) > 0 {
		st.Begin = r.Begin
	}
	if bytes.Compare(r.End, st.End) < 0 {
		st.End = r.End
	}
	return st
}

// appendStretch appends a stretch unless it is empty.
func appendStretch(all []stretch, st stretch) []stretch {
	if bytes.Compare(st.Begin, st.End) >= 0 {
		return all
	}
	return append(all, st)
}
