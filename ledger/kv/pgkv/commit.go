package pgkv

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

const commitSQL = "CALL coffer.commit(NULL, $1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16)"

func (t *tx) Commit(ctx context.Context) (stamp kv.Stamp, err error) {
	if t.ended {
		return stamp, &kv.Error{Code: kv.CodeUsedTx, Op: "commit"}
	}
	defer t.Cancel()
	if t.err != nil {
		return stamp, t.err
	}
	if len(t.writes)+len(t.stampedKeys)+t.writeConflicts.n == 0 {
		return stamp, t.ConfirmReads(ctx)
	}

	if err := t.committable(ctx); err != nil {
		return stamp, err
	}
	result, err := t.send(ctx)
	if err != nil {
		return stamp, err
	}
	switch result {
	case resultConflict:
		t.s.conflicts.Add(1)
		return stamp, &kv.Error{Code: kv.CodeConflict, Op: "commit"}
	case resultTooOld:
		return stamp, t.tooOld()
	case resultAdopt:
		return stamp, t.adoptAndRetry(ctx, "commit")
	}
	t.s.commits.Add(1)
	copy(stamp[:], bigint(result))
	return stamp, nil
}

func (t *tx) tooOld() error {
	t.s.tooOld.Add(1)
	return &kv.Error{Code: kv.CodeTooOld, Op: "commit"}
}

// committable completes the read conflicts, and checks the transaction's limits.
func (t *tx) committable(ctx context.Context) error {
	for _, s := range t.scans {
		if !s.done { // nobody waited for it; a round trip would only narrow its conflict
			t.addConflict(&t.readConflicts, s.bounds)
		}
	}
	if t.readConflicts.n > 0 && t.version == 0 {
		t.accept(t.fetch())
	}
	if t.size > kv.MaxTxBytes {
		detail := fmt.Sprintf("%d bytes, at most %d allowed", t.size, kv.MaxTxBytes)
		return &kv.Error{Code: kv.CodeTxTooLarge, Op: "commit", Detail: detail}
	}
	if t.readConflicts.n > 0 && t.expired() {
		return t.tooOld()
	}
	return cmp.Or(t.err, t.s.usable(ctx, "commit"))
}

// send ends the snapshot and calls the commit procedure, in one round trip.
func (t *tx) send(ctx context.Context) (result int64, err error) {
	var b pgconn.Batch
	if t.conn != nil {
		queue(&b, "ROLLBACK")
	} else if t.conn, err = t.s.acquire(ctx); err != nil {
		return 0, t.s.failure(ctx, "commit", kv.CodeProcessBehind, err)
	}
	queue(&b, t.s.qualify(commitSQL), t.commitParams()...)

	t.s.trips.Add(1)
	rows, err := t.conn.send(ctx, &b)
	if sqlState(err) == stateLockTimeout {
		return 0, t.s.failure(ctx, "commit", kv.CodeProcessBehind, err)
	}
	if err != nil {
		t.s.unknown.Add(1)
		return 0, t.s.failure(ctx, "commit", kv.CodeCommitUnknown, err)
	}

	result = parseBigint(rows[0][0])
	if result > 0 {
		t.s.observe(result)
		t.s.blocked.Store(false)
	}
	return result, nil
}

// commitParams returns the parameters of the commit procedure.
func (t *tx) commitParams() [][]byte {
	var clears, inserts, sets, stamps, offsets, adds pairs
	for _, r := range t.clears {
		clears.add(r.Begin, r.End)
	}
	for _, k := range t.stampedKeys {
		stamps.add(k.key, k.value)
		offsets.add(bigint(int64(k.offset)), bigint(-1))
	}
	for _, name := range slices.Sorted(maps.Keys(t.writes)) { // neighbors share index pages
		key, w, stored := []byte(name), t.writes[name], t.cells[name]
		t.writeConflicts.add(kv.KeyRange(key))
		if w.stamped {
			stamps.add(key, w.value)
			offsets.add(bigint(-1), bigint(int64(w.offset)))
		}
		switch value := w.over(nil); {
		case w.stamped || !w.replaces:
			for _, operand := range w.adds {
				adds.add(key, operand)
			}
		case value == nil:
			clears.add(key, kv.After(key))
		case stored != nil && stored.fetched && stored.conflicts && stored.value == nil:
			inserts.add(key, value) // cheaper than an upsert, and the conflict check proves that the key is still absent
		default:
			sets.add(key, value)
		}
	}
	return slices.Concat(
		[][]byte{t.s.witness(t.ctx), bigint(t.version), t.readConflicts.encode(), t.writeConflicts.encode()},
		clears.encode(byteaOID), inserts.encode(byteaOID), sets.encode(byteaOID),
		stamps.encode(byteaOID), offsets.encode(bigintOID), adds.encode(byteaOID),
	)
}
