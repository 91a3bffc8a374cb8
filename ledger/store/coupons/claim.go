package coupons

import (
	"bytes"
	"crypto/rand"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// claimTx assigns codes to a group of claims on one budget in one transaction. It makes two round trips: the first
// reads the budget, the stock index and the customers' earlier claims, and the second reads the codes and their use
// counts.
type claimTx struct {
	s      *Store
	budget ledger.BudgetID
	claims []*claim
	cursor []byte // the key in the stock index after which to start reading
	spare  int    // the number of codes to read in addition to one per claim

	// The remaining fields are reset on each transaction attempt.
	now      time.Time
	campaign *ledger.Budget
	// stock holds the codes that can be assigned, in index order. more reports whether the index may have further
	// codes.
	stock []*coupon.Code
	more  bool
	// last is the index key of the last code assigned. skipped counts the codes removed from the stock because they
	// were already used.
	last    []byte
	skipped int
	// held maps each customer to the codes that they have claimed from the budget. Unless a code's row was read, only
	// the fields that appear in its index key are set.
	held map[string][]*View
	// first holds the budget and terms of the first code read from the index. If the transaction is retried, the next
	// attempt uses them to build a random cursor.
	first *coupon.Code
}

func (t *claimTx) run(tx kv.Tx, a kv.Attempt) error {
	if t.first != nil { // a retry usually means a conflict with another node, so move to a random part of the stock
		var random coupon.Secret
		rand.Read(random[:])
		t.first.ID = random.ID("", "")
		t.cursor = schema.CodeStock.Key(t.s.keys, t.first)
	}
	t.now, t.stock, t.last, t.skipped, t.first = t.s.db.Now(), nil, nil, 0, nil
	budgetRow := tx.Get(t.s.keys.Budget(t.budget))
	claimReads := t.startClaimReads(tx)
	entries, err := t.readStock(tx.Snapshot())
	if err != nil {
		return err
	}
	if t.campaign, err = awaitBudget(budgetRow, t.budget); err != nil {
		return err
	}
	duplicates, err := t.loadClaims(claimReads)
	if err != nil {
		return err
	}
	for _, v := range duplicates {
		db.Prefetch(tx, t.s.keys.Code(t.budget.Tenant, v.ID))
	}
	if err := t.loadStock(tx, entries); err != nil {
		return err
	}
	err = db.Interleave(tx, len(duplicates), func(r kv.Reader, i int) error {
		c, err := t.s.find(r, t.budget.Tenant, duplicates[i].ID)
		if err != nil {
			return err
		}
		v, err := t.s.viewUses(r, t.now, c)
		v.follow(t.campaign)
		*duplicates[i] = *v
		return err
	})
	if err != nil {
		return err
	}
	rejectAll := coupon.CheckClaimable(t.now, t.campaign)
	for _, c := range t.claims {
		t.decide(tx, c, rejectAll, a.MayHaveCommitted)
	}
	return nil
}

// startClaimReads issues a read of each customer's claims. The reads conflict with concurrent claims by the same
// customer, so the limit on claims per customer holds across nodes.
func (t *claimTx) startClaimReads(tx kv.Tx) map[string]kv.Rows {
	reads := make(map[string]kv.Rows, len(t.claims))
	for _, c := range t.claims {
		if reads[c.Customer] == nil {
			prefix := schema.CodesByHolder.Prefix(t.s.keys, t.budget.Tenant, c.Customer, t.budget.Funder, t.budget.Key)
			claimed := prefix.All()
			claimed.Begin = prefix.Str("").All().End // skip codes with an empty claim key, which were issued and not claimed
			reads[c.Customer] = tx.Range(claimed, kv.RangeOptions{})
		}
	}
	return reads
}

// loadClaims fills t.held and returns the codes that duplicate claims refer to.
func (t *claimTx) loadClaims(reads map[string]kv.Rows) (duplicates []*View, err error) {
	t.held = make(map[string][]*View, len(reads))
	for customer, read := range reads {
		entries, _, err := read.Wait()
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			c, err := schema.CodesByHolder.Parse(t.s.keys, e.Key)
			if err != nil {
				return nil, schema.Corrupt("holder index key", err)
			}
			t.held[customer] = append(t.held[customer], &View{Code: *c})
		}
	}
	for _, c := range t.claims {
		if v := t.previousClaim(c); v != nil && !slices.Contains(duplicates, v) {
			duplicates = append(duplicates, v)
		}
	}
	return duplicates, nil
}

// previousClaim returns the code that was claimed with c's key, or nil.
func (t *claimTx) previousClaim(c *claim) *View {
	for _, v := range t.held[c.Customer] {
		if v.Claim.Key == c.Key {
			return v
		}
	}
	return nil
}

// readStock returns an index entry for each claim, starting at the cursor and wrapping around. Starting at the cursor
// avoids conflicts with other nodes and skips the tombstones of claimed codes.
func (t *claimTx) readStock(r kv.Reader) ([]kv.KeyValue, error) {
	fromCursor, n := t.s.keys.StockAt(t.budget, t.now), len(t.claims)+t.spare
	toCursor := kv.Range{Begin: fromCursor.Begin}
	if bytes.Compare(t.cursor, fromCursor.Begin) > 0 {
		fromCursor.Begin = kv.After(t.cursor)
		toCursor.End = fromCursor.Begin
	}
	entries, more, err := r.Range(fromCursor, kv.RangeOptions{Limit: n}).Wait()
	if t.more = more; err != nil || len(entries) == n || toCursor.End == nil {
		return entries, err
	}
	wrapped, more, err := r.Range(toCursor, kv.RangeOptions{Limit: n - len(entries)}).Wait()
	t.more = more
	return slices.Concat(entries, wrapped), err
}

// loadStock fills t.stock from index entries. Codes that were redeemed without being claimed are removed from the
// stock.
func (t *claimTx) loadStock(tx kv.Tx, entries []kv.KeyValue) error {
	type pending struct {
		id   string
		row  kv.Value
		uses func() (int64, error)
	}
	reads, tenant := make([]pending, len(entries)), t.budget.Tenant
	for i, e := range entries {
		c, err := schema.CodeStock.Parse(t.s.keys, e.Key)
		if err != nil {
			return schema.Corrupt("stock index key", err)
		}
		reads[i] = pending{c.ID, tx.Get(t.s.keys.Code(tenant, c.ID)), t.s.limits.ReadUniqueCodeUses(tx, tenant, c.ID)}
	}
	for i, p := range reads {
		raw, err := db.RequireRow(p.row, "code in stock")
		if err != nil {
			return err
		}
		c, err := schema.DecodeCode(tenant, p.id, raw)
		if err == nil && c.State != coupon.InStock {
			err = schema.ErrValue
		}
		if err != nil {
			return schema.Corrupt("code "+p.id, err)
		}
		uses, err := p.uses()
		if err != nil {
			return err
		}
		if i == 0 {
			t.first = &coupon.Code{Budget: c.Budget, Terms: c.Terms}
		}
		if uses == 0 {
			t.stock = append(t.stock, c)
			continue
		}
		next := *c
		next.State = coupon.Active
		schema.Codes.Put(t.s.keys, tx, c, &next)
		t.skipped++
	}
	return nil
}

// decide sets a claim's result. If rejectAll is not nil, every claim that is not a duplicate fails with it. If the
// codes that were read have run out but the index may have more, the result stays empty and the claim is retried.
func (t *claimTx) decide(tx kv.Tx, c *claim, rejectAll *ledger.Rejection, mayHaveCommitted bool) {
	c.Claimed = Claimed{View: t.previousClaim(c)}
	var code *coupon.Code
	switch {
	case c.View != nil:
		c.Replayed = !mayHaveCommitted || c.assigned != c.View.ID
		return
	case rejectAll != nil:
		c.Err = rejectAll
		return
	case len(t.stock) > 0:
		code = t.stock[0]
	case t.more:
		return
	}
	next, rej := coupon.Assign(t.now, &c.ClaimRequest, code, t.campaign, len(t.held[c.Customer]))
	if rej != nil {
		c.Err = rej
		return
	}
	c.View, c.assigned = &View{Code: *next}, next.ID
	c.View.follow(t.campaign)
	t.held[c.Customer] = append(t.held[c.Customer], c.View)
	t.stock, t.last = t.stock[1:], schema.CodeStock.Key(t.s.keys, code)
	schema.Codes.Put(t.s.keys, tx, code, next)
	if next.Events {
		t.s.publish(tx, next.Note(t.now, coupon.NoteClaimed))
	}
}
