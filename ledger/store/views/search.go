package views

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// searchParts is the number of parts into which each search round divides the remaining entries. Compared with a
	// binary search, four parts need half the round trips and 1.5 times the reads.
	searchParts = 4
	// runsPerRound is the number of runs (stretches without a backward clock step) whose first blocks are read
	// together.
	runsPerRound = 16
)

// FirstSince returns the sequence number of a bucket's first entry at or after the time ms (in Unix milliseconds), or
// head+1 if there is none. The argument head is the sequence number of the bucket's last entry. Archived entries count
// as earlier than any time.
//
// Block times decrease where the clock was stepped back. Those steps divide the ledger into runs of blocks with
// nondecreasing times. FirstSince searches only the last run that starts before ms, and treats all blocks of earlier
// runs as earlier than ms, whatever their timestamps.
func (s *Views) FirstSince(r kv.Reader, bucket ledger.BucketID, head uint64, ms int64) (uint64, error) {
	if head == 0 {
		return 1, nil
	}
	search, err := s.newSearch(r, bucket, head)
	if err != nil {
		return 0, err
	}
	return search.firstSince(r, ms)
}

// timeSearch looks up entries by time in a bucket's ledger, within one transaction. It caches the blocks that it
// reads.
type timeSearch struct {
	views     *Views
	bucket    ledger.BucketID
	head      uint64             // sequence number of the bucket's last entry
	begin     schema.Begin       // where the unarchived part of the ledger starts
	runStarts []uint64           // sequence number of the first entry after each backward clock step, ascending
	blocks    map[uint64]kv.Rows // block reads, keyed by the requested sequence number
}

func (s *Views) newSearch(r kv.Reader, bucket ledger.BucketID, head uint64) (t *timeSearch, err error) {
	t = &timeSearch{views: s, bucket: bucket, head: head, blocks: map[uint64]kv.Rows{}}
	rewinds := r.Range(kv.Range{Begin: s.keys.Table(schema.TableRewind).Bucket(bucket).All().Begin, End: kv.After(s.keys.Rewind(bucket, head))}, kv.RangeOptions{})
	if t.begin, err = s.Begin(r, bucket); err != nil {
		return nil, err
	}
	rows, _, err := rewinds.Wait()
	for _, row := range rows {
		k := s.keys.Read(row.Key, schema.TableRewind)
		k.Bucket()
		if t.runStarts = append(t.runStarts, k.Uint()); k.End() != nil {
			return nil, schema.Corrupt("rewind marker key", schema.ErrKey)
		}
	}
	return t, err
}

// firstSince implements [Views.FirstSince].
func (t *timeSearch) firstSince(r kv.Reader, ms int64) (uint64, error) {
	lo, hi := t.begin.Seq+1, t.head+1
	for i := len(t.runStarts) - 1; i >= 0 && lo == t.begin.Seq+1; i-- {
		for _, first := range t.runStarts[max(0, i+1-runsPerRound) : i+1] {
			t.fetch(r, first)
		}
		b, err := t.header(r, t.runStarts[i])
		if err != nil {
			return 0, err
		}
		if b.Time < ms {
			lo = t.runStarts[i]
		} else {
			hi = t.runStarts[i]
		}
	}
	for lo < hi {
		var probes [searchParts - 1]uint64
		for i := range probes {
			probes[i] = lo + (hi-lo)*uint64(i+1)/searchParts
			t.fetch(r, probes[i])
		}
		for _, seq := range probes {
			if seq < lo || seq >= hi {
				continue
			}
			b, err := t.header(r, seq)
			if err != nil {
				return 0, err
			}
			if b.Time >= ms {
				hi = b.First
			} else {
				lo = b.First + b.Count
			}
		}
	}
	return lo, nil
}

// fetch starts a read of the block that contains entry seq, unless one was started before.
func (t *timeSearch) fetch(r kv.Reader, seq uint64) kv.Rows {
	if t.blocks[seq] == nil {
		t.blocks[seq] = t.views.LastBlock(r, t.bucket, seq)
	}
	return t.blocks[seq]
}

// header reads only the header of the block that contains entry seq, which is much cheaper than decoding the block.
func (t *timeSearch) header(r kv.Reader, seq uint64) (h schema.BlockHeader, err error) {
	rows, _, err := t.fetch(r, seq).Wait()
	if err != nil {
		return h, err
	}
	if len(rows) > 0 {
		if h, err = schema.ReadHeader(rows[0].Value); err != nil {
			return h, schema.Corrupt("ledger block", err)
		}
	}
	if seq-h.First >= h.Count {
		return h, missingEntry(t.bucket, seq)
	}
	return h, nil
}
