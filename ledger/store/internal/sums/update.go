package sums

import (
	"cmp"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Follow adds up to maxFollowedRows rows to its caller's transaction, or rowsPerBlock for each block if that is more. Only
// thousands of different funders in one page exceed that.
const (
	maxFollowedRows = 2000
	rowsPerBlock    = 3
)

// Follow adds new blocks from the outbox to the sums, reading their receipts with r. It queues the buckets whose blocks
// it cannot add.
func (s *Store) Follow(tx kv.Tx, r kv.Reader, blocks []*ledger.Block) error {
	var ids []ledger.BucketID
	var entries []*ledger.Block
	for _, b := range blocks {
		if b.First != 0 { // otherwise it stands for events without entries
			ids, entries = append(ids, b.Bucket), append(entries, b)
		}
	}

	u, known := s.newUpdate(tx), effects{}
	err := u.load(ids)
	if err != nil || u.state.build == 0 {
		return err
	}
	if err := s.readEffects(r, lookupsIn(entries), known); err != nil {
		return err
	}

	var refused []*ledger.Block
	for _, b := range entries {
		if !u.add(b, known) {
			refused = append(refused, b)
		}
	}
	if len(u.changes) > max(maxFollowedRows, rowsPerBlock*len(entries)) {
		refused = entries
	} else {
		err = u.flush()
	}

	for _, b := range refused {
		// The value differs each time, so that a worker that has not seen this block leaves the entry.
		tx.Set(s.key(queueBehind).Bucket(b.Bucket), schema.Plus(int64(b.First)))
		s.Mark(tx, b.Bucket)
	}
	return err
}

// An update collects one transaction's changes.
type update struct {
	s     *Store
	tx    kv.Tx
	state state
	// cursors is nil for a bucket whose cursor or budget is damaged.
	cursors  map[ledger.BucketID]*cursor
	modified map[ledger.BucketID]bool
	// toVerify holds the buckets with a block that calls for an integrity check.
	toVerify map[ledger.BucketID]bool
	// changes holds the rows of the finest level, from which flush derives the others.
	changes map[rowID]*figures
	// moves holds each tenant's change to the row of subMoves.
	moves map[string]*figures
}

// The figures of the row of subMoves.
const (
	moveSteps = iota
	movesUnfinished
	numMoveFigures
)

func (s *Store) newUpdate(tx kv.Tx) *update {
	return &update{
		s: s, tx: tx, cursors: map[ledger.BucketID]*cursor{}, modified: map[ledger.BucketID]bool{},
		changes: map[rowID]*figures{}, moves: map[string]*figures{}, toVerify: map[ledger.BucketID]bool{},
	}
}

// addTo adds f to the figures of a key.
func addTo[K comparable](m map[K]*figures, key K, f *figures) {
	if m[key] == nil {
		m[key] = &figures{}
	}
	m[key].add(f, 1)
}

// load reads the state and the cursors of buckets, and creates the cursors that are missing.
func (u *update) load(ids []ledger.BucketID) (err error) {
	stateRow, rows := u.tx.Get(u.s.key(subState)), map[ledger.BucketID]kv.Value{}
	for _, id := range ids {
		if rows[id] == nil {
			rows[id] = u.tx.Get(u.s.key(subCursors).Bucket(id))
		}
	}
	if u.state, err = awaitState(stateRow); err != nil || u.state.build == 0 {
		return err
	}

	var missing []ledger.BucketID
	for id, row := range rows {
		raw, ok, err := row.Wait()
		switch {
		case err != nil:
			return err
		case ok:
			u.cursors[id], _ = decodeCursor(id, raw) // the audit reports a damaged one
		default:
			missing = append(missing, id)
		}
	}
	return u.create(missing)
}

// create starts the cursors of buckets. A budget's kind and currency never change, but a new code must conflict.
func (u *update) create(ids []ledger.BucketID) error {
	budgets, codes := make([]kv.Value, len(ids)), make([]kv.Rows, len(ids))
	for i, id := range ids {
		budgets[i] = u.tx.Snapshot().Get(u.s.keys.Budget(id.Budget))
		codes[i] = u.s.firstCode(u.tx, id)
	}

	for i, id := range ids {
		raw, _, budgetErr := budgets[i].Wait()
		cards, _, codesErr := codes[i].Wait()
		if err := cmp.Or(budgetErr, codesErr); err != nil {
			return err
		}
		b, err := schema.DecodeBudget(id.Budget, raw)
		if err != nil {
			continue
		}

		u.cursors[id] = newCursor(b, len(cards) > 0)
		if len(cards) > 0 { // it has no history to move
			u.tx.Clear(u.s.key(queueCoded).Bucket(id))
		}
	}
	return nil
}

// firstCode reads the code that makes a wallet a gift card.
func (s *Store) firstCode(r kv.Reader, id ledger.BucketID) kv.Rows {
	return r.Range(s.keys.CodesOf(id.Budget, coupon.GiftCard).All(), kv.RangeOptions{Limit: 1})
}

func newCursor(b *ledger.Budget, hasCode bool) *cursor {
	c := &cursor{class: wallets, currency: b.Currency}
	switch {
	case b.Kind != ledger.KindWallet:
		c.class = campaigns
	case b.BecameCard != nil:
		c.await(b.BecameCard)
	case hasCode:
		c.class = giftCards
	}
	return c
}

// beginMove makes a wallet a gift card from its creation. Its blocks must then be added again.
func (u *update) beginMove(id ledger.BucketID) {
	old := u.cursors[id]
	u.cursors[id] = &cursor{class: giftCards, currency: old.currency, moveUntil: old.seq}
	u.modified[id] = true
	if old.seq > 0 {
		addTo(u.moves, id.Budget.Tenant, &figures{movesUnfinished: 1})
	}
}

// add adds a block if it continues its cursor. It reports whether the sums now contain the block.
func (u *update) add(b *ledger.Block, known effects) bool {
	c, tenant := u.cursors[b.Bucket], b.Bucket.Budget.Tenant
	switch {
	case c == nil, len(b.Entries) == 0:
		return false
	case int64(b.First) <= c.seq:
		return true
	case int64(b.First) > c.seq+1, !known.cover(b):
		return false
	}

	u.modified[b.Bucket] = true
	u.toVerify[b.Bucket] = u.toVerify[b.Bucket] || !onlyHolds(b)
	u.doubt(tenant, c.advance(b, known, u.emitter(tenant)))

	switch {
	case c.seq < c.moveUntil:
		addTo(u.moves, tenant, &figures{moveSteps: 1})
	case c.seq == c.moveUntil:
		addTo(u.moves, tenant, &figures{moveSteps: 1, movesUnfinished: -1})
		c.moveUntil = 0
	}
	return true
}

// emitter returns a function that collects a tenant's changes.
func (u *update) emitter(tenant string) func(*change) {
	return func(ch *change) {
		addTo(u.changes, rowID{tenant: tenant, start: ch.at, since: ch.since, group: ch.group}, &ch.figures)
	}
}

func (u *update) doubt(tenant string, doubts []interval) {
	for _, d := range doubts {
		u.tx.Set(u.s.key(subDoubts).Str(tenant).Uint(uint64(d[1])).Uint(uint64(d[0])), nil)
	}
}

func (u *update) flush() error {
	rows := map[rowID]*figures{}
	for id, f := range u.changes {
		c := change{group: id.group, at: id.start, since: id.since}
		c.eachRow(id.tenant, u.state.pruned, func(row rowID) { addTo(rows, row, f) })
	}
	u.s.putRows(u.tx, rows)
	for tenant, f := range u.moves {
		u.tx.Add(u.s.key(subMoves).Str(tenant), f.encode(numMoveFigures))
	}

	var changed []ledger.BucketID
	for id := range u.modified {
		c := u.cursors[id]
		u.tx.Set(u.s.key(subCursors).Bucket(id), c.encode())
		if u.toVerify[id] && c.class != campaigns { // the integrity scanner visits every campaign anyway
			changed = append(changed, id)
		}
	}
	return u.s.markAll(u.tx, changed)
}
