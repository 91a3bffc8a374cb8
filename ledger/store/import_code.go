package store

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/internal/cell"
	"github.com/coffer-ledger/coffer/ledger/store/internal/tally"
	"github.com/coffer-ledger/coffer/ledger/store/internal/usage"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// codeImport is a code's record with the rows that it changes.
type codeImport struct {
	coupon.Record
	// stated is the record as it arrived. The embedded one is normalized, and keepCodeFields adds the kept fields to it.
	stated    coupon.Record
	id        string
	old, next *coupon.Code
	// total is nil for a new code without uses, batch if the record names none, and claims if it has no claim.
	total  *usage.Past
	batch  *cell.Cell[*coupon.Batch]
	claims kv.Rows
}

func (m *importer) planCode(r kv.Reader, record coupon.Record) (importStep, error) {
	m.books.PrefetchBudget(record.Budget)
	c, err := m.readCodeRecord(r, record)
	return func(out *Imported) error {
		budget, err := m.books.Budget(c.Budget)
		if err != nil {
			return err
		}
		if budget == nil {
			return ledger.BudgetMissing(c.Budget)
		}
		if err := m.keepCodeFields(c, c.old); err != nil {
			return err
		}
		if err := m.decideCode(c, budget); err != nil {
			return err
		}
		if err := m.checkPayload(c, budget); err != nil {
			return err
		}
		m.putCode(c, out)
		m.countNewCard(c)

		out.RecordID = c.id
		if c.old == nil {
			out.Likeness = likeness(m.secret, m.req.Tenant, canonicalText(c.Text))
		}
		out.noteKept(m.keptOfCode(c)...)
		return nil
	}, err
}

// checkPayload rejects a record that would change the discount of a coupon without the approval that this needs.
func (m *importer) checkPayload(c *codeImport, campaign *ledger.Budget) error {
	keepsPayload := c.next.Payload == "" || c.old != nil && c.old.Payload == c.next.Payload
	if keepsPayload || c.next.Kind == coupon.GiftCard {
		return nil
	}

	policy, err := m.review.LoadPolicy(m.req.Tenant)
	if err != nil {
		return err
	}
	return coupons.CheckNewPayload(policy, campaign, c.next.Payload)
}

// countNewCard notes a code that may make an existing wallet a gift card.
func (m *importer) countNewCard(c *codeImport) {
	if c.old == nil && c.next.Kind == coupon.GiftCard {
		m.newCards[c.next.Budget]++
	}
}

// noteChangedCard notes a code that may stop its gift card, or revive it.
func (m *importer) noteChangedCard(code *coupon.Code) {
	if code.Kind != coupon.GiftCard {
		return
	}

	wallet, _ := m.books.Cached(code.Budget)
	if wallet != nil && wallet.Revoked != code.IsWithdrawn() {
		m.changedCards = append(m.changedCards, code.Budget)
	}
}

// readCode returns the ID of a code's text, and the stored code or nil.
func (m *importer) readCode(r kv.Reader, text string) (id string, c *coupon.Code, err error) {
	canonical, rej := coupon.Canonical("code", text)
	if rej != nil {
		return "", nil, rej
	}
	id = m.secret.ID(m.req.Tenant, canonical)
	c, err = schema.LatestCode(m.s.keys, r, m.req.Tenant, id)
	if c != nil {
		id = c.ID
	}
	return id, c, err
}

// pastTotal issues the read of the imported uses of a code by all customers.
func (m *importer) pastTotal(budget ledger.BudgetID, id string, kind coupon.Kind) *usage.Past {
	m.counted = append(m.counted, tally.Code{Tenant: budget.Tenant, ID: id})
	return m.usage.Past(budget, new(ledger.CodeUse(id, kind == coupon.Shared)), nil, "")
}

// readCodeRecord validates a record, reads its code, and issues the other reads of decideCode.
func (m *importer) readCodeRecord(r kv.Reader, record coupon.Record) (c *codeImport, err error) {
	c = &codeImport{Record: record, stated: record}
	if rej := c.Normalize(); rej != nil {
		return nil, rej
	}
	if c.id, c.old, err = m.readCode(r, c.Text); err != nil {
		return nil, err
	}
	if c.old != nil && m.keeps("kind") {
		c.Kind = c.old.Kind
	}
	if c.old != nil || c.Used > 0 {
		c.total = m.pastTotal(c.Budget, c.id, c.Kind)
	}
	if c.old == nil && c.Batch != "" {
		c.batch = m.codeBatches.Get(c.Batch, func() *cell.Cell[*coupon.Batch] {
			return &cell.Cell[*coupon.Batch]{Key: m.s.keys.CodeBatch(m.req.Tenant, c.Batch)}
		})
		c.batch.Prefetch(m.tx, cell.Serializable)
	}
	if b := c.Budget; c.ClaimKey != "" && (c.old == nil || c.old.Claim.Key == "") {
		prefix := schema.CodesByHolder.Prefix(m.s.keys, b.Tenant, c.Holder, b.Funder, b.Key, c.ClaimKey)
		if err := m.once("claim_key", string(prefix)); err != nil {
			return nil, err
		}
		c.claims = m.tx.Range(prefix.All(), kv.RangeOptions{Limit: 1})
	}
	return c, m.once("code", c.id)
}

// keepCodeFields completes the record with the fields that it keeps of a code, which may be nil.
func (m *importer) keepCodeFields(c *codeImport, old *coupon.Code) error {
	if c.total == nil {
		return nil
	}
	if err := c.total.Wait(); err != nil || old == nil {
		return err
	}

	record := c.stated
	record.Budget, record.Kind = c.Budget, c.Kind
	c.Record = record.Keeping(m.now, old, c.total.Value.Stated, m.keeps)
	if rej := c.Normalize(); rej != nil {
		return rej
	}
	return nil
}

func (m *importer) keptOfCode(c *codeImport) []string {
	if c.old == nil {
		return nil
	}

	// Uses that were imported one by one count until they are withdrawn.
	return c.stated.Differences(m.now, c.next, max(c.Used, c.total.Value.Listed))
}

// repeatsRevocation reports whether the code was last imported as revoked, from a record that differs in nothing but
// another way of being unusable. Release 0.4.0 revoked every code that was inactive or disabled.
func (c *codeImport) repeatsRevocation(now time.Time, budget *ledger.Budget) bool {
	isUnusable := c.stated.Paused || c.stated.UsedUp || c.stated.State == coupon.Expired
	if c.old == nil || c.old.State != coupon.Revoked || !isUnusable {
		return false
	}

	record := c.stated
	record.Budget, record.Kind = c.Budget, c.Kind
	record.State, record.Paused, record.UsedUp = coupon.Revoked, false, false
	if record.Normalize() != nil {
		return false
	}

	next, _ := record.Apply(now, c.id, budget, c.old)
	return next == c.old
}

// decideCode sets c.next. It writes nothing.
func (m *importer) decideCode(c *codeImport, budget *ledger.Budget) error {
	if c.repeatsRevocation(m.now, budget) {
		c.next = c.old
		return nil
	}

	var rej *ledger.Rejection
	c.next, rej = c.Apply(m.now, c.id, budget, c.old)
	switch {
	case rej != nil:
		return rej
	case c.old != nil && c.next != c.old && !m.req.Update:
		return needsUpdate("code", c.old.Masked(), importedBefore)
	}
	if c.claims != nil {
		others, _, err := c.claims.Wait()
		if err != nil {
			return err
		}
		if len(others) > 0 {
			return ledger.Invalid("claim_key", ledger.Excerpt(c.ClaimKey), "one code per claim", "belongs to another code")
		}
	}
	if c.batch == nil {
		return nil
	}
	err := c.batch.Load(m.tx, cell.Serializable, func(raw []byte) (*coupon.Batch, error) {
		return schema.CodeBatches.Decode(m.s.keys, kv.KeyValue{Key: c.batch.Key, Value: raw})
	})
	if b := c.batch.Value; b != nil && (b.Budget != c.Budget || b.Kind != coupon.Import || b.State != coupon.Completed) {
		return b.Conflict("rows")
	}
	return err
}

// putCode writes the result of decideCode. It publishes no note, which would cost a ledger entry for each code.
func (m *importer) putCode(c *codeImport, out *Imported) {
	out.Code = &coupons.View{Code: *c.next, Used: c.Used}
	out.Code.State = c.next.StateAt(m.now)
	if c.next == c.old {
		return
	}
	out.Changed = true
	if c.old == nil {
		m.newCodes++
	} else {
		out.Replaced = true
		out.noteCustomer(c.old.Holder, c.next.Holder)
	}
	if c.batch != nil && c.batch.Exists {
		c.next.BatchPaused = c.batch.Value.Paused
		if c.batch.Value.NoClaims {
			c.next = c.batch.Value.Conform(*c.next)
		}
	}
	schema.Codes.Put(m.s.keys, m.tx, c.old, c.next)
	m.noteChangedCard(c.next)
	if c.total != nil {
		c.total.Replace(schema.PastUse{Stated: c.Used, Listed: c.total.Value.Listed})
	}
	if c.batch == nil {
		return
	}
	b := coupon.Batch{BatchSpec: coupon.BatchSpec{Budget: c.Budget, ID: c.Batch, Kind: coupon.Import}, Created: m.now}
	b.NoClaims = c.Terms.NoClaims
	if c.batch.Exists {
		b = *c.batch.Value
	}
	b.Count++
	b.State, b.Uploaded, b.Done, b.Ended = coupon.Completed, b.Count, b.Count, m.now
	schema.CodeBatches.Put(m.s.keys, m.tx, c.batch.Value, &b)
	c.batch.Set(&b)
}
