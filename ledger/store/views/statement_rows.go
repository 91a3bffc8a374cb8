package views

import (
	"context"
	"iter"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// minArchivedWindow is the fewest entries that one read of the archive covers, since many of them start no row.
const minArchivedWindow = 256

// statementPage collects the entries of a page. A transaction works on a copy, so that it can be retried.
type statementPage struct {
	// first and last are the statement's entries, and next is the entry to look at next.
	first, last, next uint64
	size              int
	rows              []Entry
	scanned           int
	// full is set if the page ends before the statement does.
	full bool
}

func (p *statementPage) finished() bool { return p.next < p.first || p.next > p.last }

func (p *statementPage) wantsMore() bool { return !p.full && !p.finished() }

// take adds the rows of a block, from the next entry on. It returns false if the block does not have that entry.
func (p *statementPage) take(b *ledger.Block, q *StatementQuery) bool {
	hasNext := func() bool { return p.next-b.First < uint64(len(b.Entries)) }
	if !hasNext() {
		return false
	}

	for hasNext() && !p.finished() {
		en := &b.Entries[p.next-b.First]
		if q.startsRow(en) {
			if len(p.rows) == p.size {
				p.full = true
				return true
			}
			p.rows = append(p.rows, Entry{Entry: *en, Bucket: b.Bucket, Time: b.Time})
		}

		p.scanned++
		if q.NewestFirst {
			p.next--
		} else {
			p.next++
		}
	}

	p.full = p.scanned >= maxListScan
	return true
}

// readRows reads the page's entries from the store and the archive. It omits those that move no funds, such as
// extensions and freezes.
func (st *statementReader) readRows(ctx context.Context) error {
	for st.wantsMore() {
		read := st.readStored
		if st.next <= st.archived {
			read = st.readArchived
		}
		if err := read(ctx); err != nil {
			return err
		}
	}

	st.view.Rows = st.rows
	return nil
}

// readStored adds entries until the page is complete, or the next entry is in the archive.
func (st *statementReader) readStored(ctx context.Context) error {
	var page statementPage
	var begin schema.Begin
	err := st.s.db.Read(ctx, func(r kv.Reader) (err error) {
		page = st.statementPage
		if err := st.takeStored(r, &page); err != nil {
			return err
		}

		if page.wantsMore() {
			begin, err = st.s.Begin(r, st.bucket)
		}
		return err
	})
	if err != nil {
		return err
	}

	st.statementPage = page
	st.archived = max(st.archived, begin.Seq)

	switch {
	case !st.wantsMore():
		return nil
	case st.next > begin.Seq:
		return missingEntry(st.bucket, st.next)
	case !st.q.WithArchive:
		return archivedMeanwhile(&begin)
	}
	return nil
}

func (st *statementReader) takeStored(r kv.Reader, page *statementPage) error {
	for row, err := range st.storedBlocks(r, page) {
		if err != nil {
			return err
		}
		b, err := st.s.keys.ReadBlock(row.Key, row.Value)
		if err != nil {
			return schema.Corrupt("ledger block", err)
		}

		continues := page.take(b, &st.q)
		if !continues || !page.wantsMore() {
			break
		}
	}
	return nil
}

// storedBlocks iterates over the blocks in the statement's order, from the one that has the page's next entry.
func (st *statementReader) storedBlocks(r kv.Reader, page *statementPage) iter.Seq2[kv.KeyValue, error] {
	if st.q.NewestFirst {
		return blockRowsBackwards(r, st.s.keys.BlocksUpTo(st.bucket, page.next), page)
	}

	rest := kv.Range{Begin: kv.After(st.s.keys.Block(st.bucket, page.next)), End: kv.After(st.s.keys.Block(st.bucket, page.last))}
	return blockRows(r, st.s.LastBlock(r, st.bucket, page.next), rest, page.size+1)
}

// blockRowsBackwards iterates over the blocks in rng from the last. One block may fill a page or have no row at all, so it
// reads one, and then as many as the page seems to need.
func blockRowsBackwards(r kv.Reader, rng kv.Range, page *statementPage) iter.Seq2[kv.KeyValue, error] {
	const growth, maxLimit = 3, 1024
	return func(yield func(kv.KeyValue, error) bool) {
		for limit := 1; ; {
			rows, more, err := r.Range(rng, kv.RangeOptions{Limit: limit, Reverse: true}).Wait()
			if err != nil {
				yield(kv.KeyValue{}, err)
				return
			}

			before := len(page.rows)
			for _, row := range rows {
				if !yield(row, nil) {
					return
				}
			}
			if !more {
				return
			}

			// The page needs one more row than it shows, to know that another page follows.
			missing, gained := page.size+1-len(page.rows), max(1, len(page.rows)-before)
			estimate := (missing*len(rows) + gained - 1) / gained

			// A limit that always grows bounds the rounds if the estimates are too low.
			limit = min(max(estimate, growth*limit), maxLimit)
			rng.End = rows[len(rows)-1].Key
		}
	}
}

// readArchived adds a window of entries from the archive. Its files can only be read forwards.
func (st *statementReader) readArchived(ctx context.Context) error {
	window := uint64(max(st.size+1, minArchivedWindow))
	from, to := st.next, min(st.next+window-1, st.last, st.archived)
	if st.q.NewestFirst {
		from, to = max(st.first, st.next+1-min(window, st.next)), st.next
	}

	blocks, err := st.archive.blocksBetween(ctx, st.bucket, from, to)
	if err != nil {
		return err
	}
	if st.q.NewestFirst {
		slices.Reverse(blocks)
	}

	for _, b := range blocks {
		if !st.wantsMore() {
			break
		}

		continues := st.take(b, &st.q)
		if !continues {
			return missingEntry(st.bucket, st.next)
		}
	}
	return nil
}

// blocksBetween returns the archived blocks that have a range of a bucket's entries, in order.
func (a *Reading) blocksBetween(ctx context.Context, id ledger.BucketID, from, to uint64) (blocks []*ledger.Block, err error) {
	for err == nil && from <= to {
		err = a.decodePart(ctx, place{id, from}, func(b *ledger.Block) error {
			blocks = append(blocks, b)
			from = b.First + uint64(len(b.Entries))
			if from > to {
				return errEnough
			}
			return nil
		})
	}
	return blocks, err
}
