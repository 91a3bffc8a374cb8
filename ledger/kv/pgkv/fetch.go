package pgkv

import (
	"bytes"
	"slices"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

// cell is the value of one key in the snapshot.
type cell struct {
	key, value []byte
	fetched    bool
	conflicts  bool // the key is among the read conflicts
}

// pageID describes a range read. A negative limit reads in reverse.
type pageID struct {
	begin, end string
	limit      int64
}

// page holds the result of a range read in the snapshot. Its rows are not ordered, and may exceed the limit.
type page struct {
	pageID
	rows    []kv.KeyValue
	fetched bool
}

func (p *page) full() bool { return int64(len(p.rows)) >= max(p.limit, -p.limit) }

// covered returns the keys on which the page's rows depend. Before the page is fetched, that is its whole range.
func (p *page) covered() kv.Range {
	r := kv.Range{Begin: []byte(p.begin), End: []byte(p.end)}
	if !p.full() {
		return r
	}

	byKey := func(a, b kv.KeyValue) int { return bytes.Compare(a.Key, b.Key) }
	if p.limit < 0 {
		r.Begin = slices.MinFunc(p.rows, byKey).Key
	} else {
		r.End = kv.After(slices.MaxFunc(p.rows, byKey).Key)
	}
	return r
}

// cell returns the cell of key, which is fetched in the next round trip if it is new.
func (t *tx) cell(key []byte) *cell {
	c := t.cells[string(key)]
	if c == nil {
		c = &cell{key: clone(key)}
		t.cells[string(key)] = c
		t.pendingCells = append(t.pendingCells, c)
	}
	return c
}

// page is like cell, for a range.
func (t *tx) page(r kv.Range, limit int64) *page {
	id := pageID{string(r.Begin), string(r.End), limit}
	p := t.pages[id]
	if p == nil {
		p = &page{pageID: id}
		t.pages[id] = p
		t.pendingPages = append(t.pendingPages, p)
	}
	return p
}

func (t *tx) expired() bool { return t.version != 0 && t.s.now().Sub(t.began) > kv.MaxTxAge }

func (t *tx) readable() error {
	switch {
	case t.ended:
		return &kv.Error{Code: kv.CodeUsedTx, Op: "read"}
	case t.lost != nil:
		return t.lost
	case t.expired():
		return &kv.Error{Code: kv.CodeTooOld, Op: "read"}
	}
	return t.s.usable(t.ctx, "read")
}

// fetch takes the snapshot if there is none yet, and reads all pending cells and pages, in one round trip.
func (t *tx) fetch() error {
	t.lost = t.readable()
	if t.lost == nil {
		t.lost = t.roundTrip()
	}
	t.accept(t.lost)
	return t.lost
}

func (t *tx) roundTrip() error {
	var b pgconn.Batch
	first := t.version == 0
	if first {
		if err := t.queueSnapshot(&b); err != nil {
			return err
		}
	}
	compared := t.queueComparison(&b)
	t.queueReads(&b)

	t.s.trips.Add(1)
	rows, err := t.conn.send(t.ctx, &b)
	if err != nil {
		return t.s.failure(t.ctx, "read", kv.CodeProcessBehind, err)
	}

	if first {
		if err := t.acceptSnapshot(rows[0]); err != nil {
			return err
		}
		rows = rows[1:]
	}

	if compared {
		t.doubtful = parseBigint(rows[0][0]) != t.version-t.base
		rows = rows[1:]
	} else if !t.s.replicated(t.version) {
		t.doubtful = true
	}

	t.fill(rows)
	return nil
}

const primarySnapshot = "SELECT coffer.snapshot($1), current_setting('synchronous_standby_names') <> ''"

// queueSnapshot takes a connection, and adds the statements that begin the snapshot. They return one row.
func (t *tx) queueSnapshot(b *pgconn.Batch) (err error) {
	t.conn, err = t.s.acquire(t.ctx)
	if err != nil {
		return t.s.failure(t.ctx, "read", kv.CodeProcessBehind, err)
	}
	t.began = t.s.now()
	t.base = t.s.seen.Load()

	snapshot := primarySnapshot
	if t.s.replica {
		snapshot = replicaSnapshot
	}
	queue(b, "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY")
	queue(b, t.s.qualify(snapshot), t.s.witness(t.ctx))
	return nil
}

func (t *tx) acceptSnapshot(row [][]byte) error {
	version, synchronous := parseBigint(row[0]), row[1][0] != 0
	if version == resultAdopt {
		return t.adoptAndRetry(t.ctx, "read")
	}
	if era := t.s.eras.advance(version); era != t.era {
		return serverChanged("read")
	}
	t.version = version

	t.s.synchronous.Store(synchronous)
	if !synchronous { // a visible commit is as durable as it will ever be
		t.s.observe(version)
	}
	return nil
}

func (t *tx) queueReads(b *pgconn.Batch) {
	if len(t.pendingCells)+len(t.pendingPages) == 0 {
		return
	}
	var keys, begins, ends, limits array
	for _, c := range t.pendingCells {
		keys.add(c.key)
	}
	for _, p := range t.pendingPages {
		begins.add([]byte(p.begin))
		ends.add([]byte(p.end))
		limits.add(bigint(p.limit))
	}
	queue(b, t.s.qualify("SELECT * FROM coffer.read($1, $2, $3, $4)"),
		keys.encode(byteaOID), begins.encode(byteaOID), ends.encode(byteaOID), limits.encode(bigintOID))
}

// fill completes the pending cells and pages. The rows of pages also answer later point reads.
func (t *tx) fill(rows [][][]byte) {
	if len(rows) > 0 && !t.doubtful {
		t.s.hadRows.Store(true)
	}
	for _, row := range rows {
		part, key, value := parseBigint(row[0]), row[1], row[2]
		t.cell(key).value = value
		if part > 0 {
			p := t.pendingPages[part-1]
			p.rows = append(p.rows, kv.KeyValue{Key: key, Value: value})
		}
	}
	for _, c := range t.pendingCells {
		c.fetched = true
	}
	for _, p := range t.pendingPages {
		p.fetched = true
	}
	t.pendingCells, t.pendingPages = nil, nil
}
