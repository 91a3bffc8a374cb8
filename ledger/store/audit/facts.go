package audit

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// readFacts cross-checks facts with the inbox, their indexes and the ledger.
func (a *audit) readFacts(ctx context.Context) error {
	if err := a.scanPages(ctx, "facts", a.s.keys.Table(schema.TableFact).All(), a.visitFacts); err != nil {
		return err
	}
	if err := a.scanPages(ctx, "inbox", a.s.keys.Table(schema.TableInbox).All(), a.visitInbox); err != nil {
		return err
	}
	return a.countFacts(ctx)
}

// storedFact is a fact with pending reads of its inbox and index rows.
type storedFact struct {
	fact.Row
	inbox, list, due kv.Value
}

// visitFacts checks a page of fact rows and state index rows.
func (a *audit) visitFacts(r kv.Reader, rows []kv.KeyValue, f *findings) error {
	var facts []storedFact
	var lists []kv.KeyValue
	for _, row := range rows {
		tenant, sub, err := a.s.keys.InFactTable(row.Key)
		if err == nil && tenant == "" {
			continue // a gauge
		}
		if err == nil && sub == schema.FactByState {
			lists = append(lists, row)
			continue
		}
		f.checked(checkReadable)
		f.checked(checkFacts)
		got, err := a.s.keys.DecodeFactRow(row)
		if err != nil {
			f.add(checkReadable, "fact row %q cannot be read: %v", row.Key, schema.Unwrapped(err))
			continue
		}
		if err := got.Check(); err != nil {
			f.add(checkFacts, "fact %s of tenant %s: %v", got.ID, got.Tenant, err)
		}
		st := storedFact{Row: got, inbox: r.Get(a.s.keys.Inbox(got.ID)), list: r.Get(a.s.keys.FactState(&got))}
		if !got.Due.IsZero() {
			st.due = r.Get(a.s.keys.FactDue(&got))
		}
		facts = append(facts, st)
	}
	cache := reservationCache{}
	for i := range facts {
		if err := a.checkFact(r, &facts[i], cache, f); err != nil {
			return err
		}
	}
	return a.visitFactStateIndex(r, lists, f)
}

func (a *audit) checkFact(r kv.Reader, st *storedFact, cache reservationCache, f *findings) error {
	if v, ok, err := st.inbox.Wait(); err != nil {
		return err
	} else if order, derr := schema.DecodeInbox(v); !ok || derr != nil || order != st.Order {
		f.add(checkFacts, "fact %s of tenant %s of order %s is not in the inbox: it may come again as a new one", st.ID, st.Tenant, st.Order)
	}
	if _, ok, err := st.list.Wait(); err != nil {
		return err
	} else if !ok {
		f.add(checkFacts, "fact %s of tenant %s is %s and not in that list", st.ID, st.Tenant, st.State)
	}
	if st.due != nil {
		if _, ok, err := st.due.Wait(); err != nil {
			return err
		} else if !ok {
			f.add(checkFacts, "fact %s of tenant %s is pending and missing from the due-index: it will not be retried", st.ID, st.Tenant)
		}
	}
	return a.checkFactEffects(r, &st.Row, cache, f)
}

// reservationCache holds the reservations referenced by a page of facts, so each is read and decoded only once.
type reservationCache map[ledger.OrderKey]*cachedReservation

type cachedReservation struct {
	row        kv.Value
	read       bool
	res        *ledger.Reservation // nil if absent
	unreadable bool
}

// get waits for and decodes a reservation whose read was already started.
func (b reservationCache) get(k ledger.OrderKey) (*cachedReservation, error) {
	p := b[k]
	if p.read {
		return p, nil
	}
	raw, ok, err := p.row.Wait()
	if err != nil {
		return nil, err
	}
	if p.read = true; ok {
		res, err := schema.DecodeReservation(k, raw)
		p.res, p.unreadable = res, err != nil
	}
	return p, nil
}

// checkFactEffects checks that each effect of a fact has a receipt. Receipts are append-only.
func (a *audit) checkFactEffects(r kv.Reader, row *fact.Row, cache reservationCache, f *findings) error {
	key := func(e *fact.Effect) ledger.OrderKey {
		return ledger.OrderKey{Tenant: row.Tenant, Order: row.Order, Benefit: e.Benefit}
	}
	for i := range row.Effects {
		if k := key(&row.Effects[i]); cache[k] == nil {
			cache[k] = &cachedReservation{row: r.Get(a.s.keys.Reservation(k))}
		}
	}
	for i := range row.Effects {
		e := &row.Effects[i]
		f.checked(checkEffects)
		p, err := cache.get(key(e))
		if err != nil {
			return err
		}
		if p.unreadable || p.res != nil && p.res.Archive != 0 {
			continue // reported by readReservations, or archived
		}
		var at *ledger.Attempt
		if p.res != nil {
			at = p.res.Attempt(e.Attempt)
		}
		if at == nil || !slices.ContainsFunc(at.Receipts, func(rc ledger.Receipt) bool { return rc.Op == e.Op && rc.Outcome == e.Outcome }) {
			f.add(checkEffects, "fact %s of tenant %s says that it did %s of %s/%s, attempt %d; the ledger has no such receipt",
				row.ID, row.Tenant, e.Op, row.Order, e.Benefit, e.Attempt)
		}
	}
	return nil
}

// visitFactStateIndex checks rows of the state index.
func (a *audit) visitFactStateIndex(r kv.Reader, rows []kv.KeyValue, f *findings) error {
	return a.visitFactIndex(r, rows, f, "list", func(k []byte) (string, fact.ID, error) {
		order, id, _, err := a.s.keys.ReadFactState(k)
		return order, id, err
	}, func(row *fact.Row) schema.Key { return a.s.keys.FactState(row) })
}

// visitDueFacts checks rows of the due index.
func (a *audit) visitDueFacts(r kv.Reader, rows []kv.KeyValue, f *findings) error {
	return a.visitFactIndex(r, rows, f, "due-index", func(k []byte) (string, fact.ID, error) {
		order, id, _, err := a.s.keys.ReadFactDue(k)
		return order, id, err
	}, func(row *fact.Row) schema.Key {
		if row.Due.IsZero() {
			return nil
		}
		return a.s.keys.FactDue(row)
	})
}

// visitFactIndex checks that each index row points to an existing fact and equals that fact's indexKey.
func (a *audit) visitFactIndex(
	r kv.Reader, rows []kv.KeyValue, f *findings, what string, read func([]byte) (string, fact.ID, error), indexKey func(*fact.Row) schema.Key,
) error {
	type indexRef struct {
		order string
		id    fact.ID
		row   kv.Value
		at    []byte
	}
	var all []indexRef
	for _, row := range rows {
		order, id, err := read(row.Key)
		f.checked(checkFacts)
		if err != nil {
			f.checked(checkReadable)
			f.add(checkReadable, "%s key %x cannot be read", what, row.Key)
			continue
		}
		all = append(all, indexRef{order, id, r.Get(a.s.keys.Fact(order, id)), row.Key})
	}
	for i := range all {
		n := &all[i]
		raw, ok, err := n.row.Wait()
		if err != nil {
			return err
		}
		if !ok {
			f.add(checkFacts, "the %s names fact %s of tenant %s, which does not exist", what, n.id, n.id.Tenant)
			continue
		}
		row, err := schema.DecodeFact(n.order, n.id, raw)
		if err != nil {
			continue // reported by visitFacts
		}
		if string(indexKey(&row)) != string(n.at) {
			f.add(checkFacts, "fact %s of tenant %s is %s and has a stale row in the %s", n.id, n.id.Tenant, row.State, what)
		}
	}
	return nil
}

// visitInbox checks that each inbox row has a fact.
func (a *audit) visitInbox(r kv.Reader, rows []kv.KeyValue, f *findings) error {
	for _, row := range rows {
		id, ok, err := a.s.keys.ReadInbox(row.Key)
		f.checked(checkReadable)
		if err != nil {
			f.add(checkReadable, "inbox key %x cannot be read", row.Key)
			continue
		}
		if !ok {
			continue // not a fact
		}
		f.checked(checkFacts)
		order, err := schema.DecodeInbox(row.Value)
		if err != nil {
			f.add(checkReadable, "inbox row of fact %s of tenant %s cannot be read: %v", id, id.Tenant, err)
			continue
		}
		if _, ok, err := r.Get(a.s.keys.Fact(order, id)).Wait(); err != nil {
			return err
		} else if !ok {
			f.add(checkFacts, "the inbox has fact %s of tenant %s, which is not stored: it was dropped", id, id.Tenant)
		}
	}
	return nil
}

// countFacts compares the gauges with the state index, if it fits in one transaction.
func (a *audit) countFacts(ctx context.Context) error {
	var f findings
	err := a.s.db.Read(ctx, func(r kv.Reader) error {
		f.reset()
		var gauges, counts [fact.Resolved + 1]int64
		for st := fact.Pending; st <= fact.Resolved; st++ {
			v, _, err := r.Get(a.s.keys.FactGauge(st)).Wait()
			if err != nil {
				return err
			}
			gauges[st] = schema.DecodeCount(v)
		}
		remaining := maxCounted
		rng := a.s.keys.Table(schema.TableFact).All()
		rng.Begin = a.s.keys.Table(schema.TableFact).Str("").All().End
		for {
			rows, _, err := r.Range(rng, kv.RangeOptions{Limit: 1}).Wait()
			if err != nil {
				return err
			}
			if len(rows) == 0 {
				break
			}
			tenant, _, err := a.s.keys.InFactTable(rows[0].Key)
			if err != nil {
				return nil //nolint:nilerr // reported as an audit problem
			}
			listed, _, err := r.Range(a.s.keys.FactLists(tenant).All(), kv.RangeOptions{Limit: remaining + 1}).Wait()
			if err != nil {
				return err
			}
			if remaining -= len(listed) + 1; remaining < 0 {
				return nil // too many to count in one transaction
			}
			for _, row := range listed {
				if st, ok := a.s.keys.ListState(row.Key); ok {
					counts[st]++
				}
			}
			rng.Begin = a.s.keys.Table(schema.TableFact).Str(tenant).All().End
		}
		for st := fact.Pending; st <= fact.Resolved; st++ {
			f.checked(checkCounters)
			if gauges[st] != counts[st] {
				f.add(checkCounters, "%d facts are counted as %s, the lists have %d", gauges[st], st, counts[st])
			}
		}
		return nil
	})
	if err == nil {
		a.flush(&f)
	}
	return err
}
