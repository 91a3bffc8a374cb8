package outbox

import (
	"bytes"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// sharePartitionRows returns a reader that fetches the adjacent rows of all partitions with the first that it is asked for.
// It is for snapshots, in a transaction that does not write these rows.
func sharePartitionRows(r kv.Reader, key func(partition uint64) schema.Key) kv.Reader {
	if kv.IsSynchronous(r) {
		return r
	}
	return &partitionRows{Reader: r, span: kv.Range{Begin: key(0), End: key(schema.Partitions)}}
}

func (s *Outbox) shareTrimPoints(r kv.Reader) kv.Reader { return sharePartitionRows(r, s.keys.Trimmed) }

type partitionRows struct {
	kv.Reader
	span kv.Range
	all  kv.Rows // nil until a row is read
}

// Get implements kv.Reader.
func (r *partitionRows) Get(key []byte) kv.Value {
	inSpan := bytes.Compare(r.span.Begin, key) <= 0 && bytes.Compare(key, r.span.End) < 0
	if !inSpan {
		return r.Reader.Get(key)
	}

	if r.all == nil {
		r.all = r.Range(r.span, kv.RangeOptions{})
	}
	return rowIn{r.all, key}
}
