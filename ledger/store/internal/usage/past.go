package usage

import (
	"cmp"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/cell"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Past is a cached row of imported usage.
type Past struct {
	*cell.Cell[schema.PastUse]
	counters *Counters
	tenant   string
	use      ledger.Use
	// subject is the one that the request names, which may differ from the stored one.
	subject string
	share   int
}

// Past issues the read of the imported usage with the given ID, which is to count for the subject that attributes
// identify. Pooled usage counts in the share of the budget's first bucket. For a limit, only the budget's tenant is set.
func (s *Counters) Past(budget ledger.BudgetID, u *ledger.Use, attributes []ledger.Attribute, id string) *Past {
	p := &Past{
		counters: s, tenant: budget.Tenant, use: *u, subject: u.Subject(attributes),
		share: schema.ShareOf(ledger.BucketID{Budget: budget}),
	}
	if u.Pooled() {
		p.subject = schema.ShareSubject(p.share)
	}
	key := s.keys.PastUse(p.tenant, u, id)
	p.Cell = s.past.Get(string(key), func() *cell.Cell[schema.PastUse] { return &cell.Cell[schema.PastUse]{Key: key} })
	p.Prefetch(s.tx, cell.Serializable)
	return p
}

// Wait completes the read.
func (p *Past) Wait() error { return p.Load(p.counters.tx, cell.Serializable, schema.DecodePastUse) }

// Moves reports whether Replace would move the stored usage to another subject or period. A request without a subject
// keeps the stored one.
func (p *Past) Moves() bool {
	otherSubject := p.subject != "" && p.subject != p.Value.Subject
	return p.Exists && (otherSubject || !p.use.Window.Equal(p.Value.Window))
}

// Replace sets the counts of the row, whose read must be complete, and changes the counters.
func (p *Past) Replace(next schema.PastUse) {
	if next.Stated == p.Value.Stated && next.Listed == p.Value.Listed && !p.Moves() {
		return
	}
	next.Window, next.Subject = p.use.Window, cmp.Or(p.subject, p.Value.Subject)
	p.add(-p.Value.Count())
	change := pastChange{row: p.Key, from: p.counter().Key}
	p.Set(next)
	p.add(next.Count())
	change.to = p.counter().Key
	p.counters.pastChanges = append(p.counters.pastChanges, change)
}

// pastChange holds the keys of a row of imported usage, and of its counter before and after a change.
type pastChange struct{ row, from, to []byte }

// FlushHints files imported usage and its counters, which no order leads to.
func (s *Counters) FlushHints() {
	for _, c := range s.pastChanges {
		terms := s.keys.CounterTerms(c.to)
		s.keys.Rehint(s.tx, c.row, s.keys.CounterTerms(c.from), terms)
		s.keys.Rehint(s.tx, c.to, nil, terms)
	}
}

// counter returns the counter that the row names.
func (p *Past) counter() *counter {
	u := p.use
	u.Window = p.Value.Window
	return p.counters.counter(p.tenant, &u, p.Value.Subject)
}

// add adds to the counter that the row names.
func (p *Past) add(n int64) {
	u := p.use
	u.Window = p.Value.Window
	p.counter().change += n
	if u.Pooled() {
		pool := p.counters.pool(p.tenant, &u)
		pool.imported += n
		pool.importShare = p.share
	}
}

// FlushPast writes the imported usage, apart from the counters, which Flush writes. The transaction must not have
// allocated shares in any other way.
func (s *Counters) FlushPast() error {
	for _, p := range s.past {
		p.Flush(s.tx, schema.EncodePastUse)
	}
	var changed []*pool
	for _, p := range s.pools {
		if p.imported != 0 {
			changed = append(changed, p)
		}
	}
	return db.Interleave(s.tx, len(changed), func(r kv.Reader, i int) error { return s.allocatePast(r, changed[i]) })
}

// allocatePast allocates a pool's imported usage. The shares may then add up to more than the maximum, so it marks
// them all as outdated, which has each checked against the total before its next use.
func (s *Counters) allocatePast(r kv.Reader, p *pool) error {
	sharesRead := r.Range(schema.Key(p.total.Key).All(), kv.RangeOptions{})
	total, err := schema.AwaitShare(r.Get(p.total.Key))
	if err != nil {
		return err
	}
	rows, _, err := sharesRead.Wait()
	if err != nil {
		return err
	}
	given := map[string]int64{string(s.keys.Share(p.tenant, &p.use, p.importShare)): p.imported}
	for _, row := range rows {
		stored, err := schema.DecodeShare(row.Value)
		if err != nil {
			return err
		}
		given[string(row.Key)] += stored.Given
	}
	for key, n := range given {
		s.tx.Set([]byte(key), schema.EncodeShare(&schema.Share{Given: n}))
	}
	total.Given += p.imported
	s.tx.Set(p.total.Key, schema.EncodeShare(&total))
	return nil
}
