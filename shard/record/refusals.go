package record

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/money"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/calls"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/shard/admission"
)

const (
	// maxRefusals bounds the buffered per-budget counts and, separately, the buffered per-customer rejections.
	maxRefusals = 1024
	// maxExplanation is the maximum stored length of a refusal's explanation, in bytes.
	maxExplanation = 500
)

// refusalKey identifies a buffered rejection. The field code holds the command's coupon code, from which flush looks up
// the code's ID and, if the command named none, the budget.
type refusalKey struct {
	schema.RefusalKey
	code string
}

// pendingRefusal is a buffered refusal and its admission slot.
type pendingRefusal struct {
	schema.Calls
	share *admission.Share
}

// refusalBuffer holds rejections until the next flush. Per-budget counts and per-customer rows have separate bounds, so
// that a sold-out sale with many customers does not crowd out the counts.
type refusalBuffer struct {
	store *store.Store

	mu                sync.Mutex
	pending           map[refusalKey]*pendingRefusal
	counts, customers *admission.Limit // limit the per-budget counts and the per-customer rows in pending
	addresses         *admission.Limit // limits the rows of recordAddress
}

// KeepRefusals makes r also store rejected orders by customer and count them by budget. It must be called before the
// first command.
func (r *Record) KeepRefusals(st *store.Store) {
	cfg := admission.Config{Name: "recorded", Things: "refusals", Slots: maxRefusals}
	r.refusals = &refusalBuffer{store: st, pending: map[refusalKey]*pendingRefusal{}, counts: admission.New(cfg), customers: admission.New(cfg), addresses: admission.New(cfg)}
	r.carts, r.missed = newCartBuffer(st), newMissedBuffer(r.store)
}

// RefusedCheck records that a check of a code was refused, like the refusal of an order.
func (r *Record) RefusedCheck(q store.CodeQuery, rej *ledger.Rejection) {
	c := ledger.Command{
		Key: ledger.OrderKey{Tenant: q.Tenant, Order: q.Order}, Budget: q.Budget, Code: q.Code, Attributes: q.Attributes,
	}
	if r.refusals != nil {
		r.refusals.recordBenefit(&c, rej, r.now())
	}
}

// record buffers the rejections of a reserve, hold, charge or cart. It ignores replayed rejections.
func (b *refusalBuffer) record(c *ledger.Command, err error, now time.Time) {
	var rej *ledger.Rejection
	if !c.Op.Opens() && c.Op != ledger.OpHoldOrder || !errors.As(err, &rej) || rej.Replayed {
		return
	}
	if c.Order == nil {
		b.recordBenefit(c, rej, now)
		return
	}
	for _, refusal := range rej.Refusals {
		if i := slices.IndexFunc(c.Order.Benefits, func(cb ledger.CartBenefit) bool { return cb.Key == refusal.Benefit }); i >= 0 {
			b.recordBenefit(new(c.Order.Benefits[i].Reserve(c)), refusal.Rejection, now)
		}
	}
}

// recordBenefit buffers the rejection of one benefit, unless it is for an invalid request or an error of the server.
func (b *refusalBuffer) recordBenefit(c *ledger.Command, rej *ledger.Rejection, now time.Time) {
	if rej.Code.Info().Recorded || rej.Code == ledger.TooManyGuesses {
		b.keep(c, rej, now)
	}
}

// keep buffers a rejection as a count for its budget, if the budget is known or can be looked up, and as a row for its
// customer, if the command names one.
func (b *refusalBuffer) keep(c *ledger.Command, rej *ledger.Rejection, now time.Time) {
	k := refusalKey{RefusalKey: schema.RefusalKey{Budget: c.Budget, Reason: rej.Code, Cause: string(rej.CodeReason)}}
	if k.Budget.Tenant = c.Key.Tenant; len(rej.Limits) > 0 {
		k.Cause = rej.Limits[0].Limit
	}
	if missingAttribute(rej) == ledger.CustomerAttribute {
		k.Cause = string(ledger.CodeNeedsCustomer)
	}
	if rej.CodeReason != ledger.CodeUnknown && rej.Code != ledger.TooManyGuesses {
		k.code = c.Code
	}
	if !c.Budget.IsZero() {
		b.add(refusalKey{RefusalKey: k.RefusalKey}, &schema.Calls{Count: 1, First: now, Last: now})
	} else if k.code != "" {
		b.add(k, &schema.Calls{Count: 1, First: now, Last: now})
	}
	if k.Customer = ledger.AttributeValue(c.Attributes, ledger.CustomerAttribute); k.Customer != "" {
		k.Order, k.Benefit = c.Key.Order, c.Key.Benefit
		b.add(k, &schema.Calls{Count: 1, First: now, Last: now, Detail: ledger.Truncate(explainRefusal(c, rej), maxExplanation)})
	}
	b.recordAddress(c, now)
}

// recordAddress files a refused order under its e-mail address, because a rejected cart stores no attributes.
func (b *refusalBuffer) recordAddress(c *ledger.Command, now time.Time) {
	if c.Key.Benefit == "" { // the check of a code makes no order
		return
	}

	for _, a := range c.Attributes {
		k := schema.RefusalKey{Budget: ledger.BudgetID{Tenant: c.Key.Tenant}, Customer: calls.AddressKey(a), Order: c.Key.Order}
		if k.Customer == "" {
			continue
		}

		// An erasure deletes the rows whose text names its subject, which may be either of these.
		text := fmt.Sprintf("%s %s, customer %s", a.Name, a.Value, ledger.AttributeValue(c.Attributes, ledger.CustomerAttribute))
		b.add(refusalKey{RefusalKey: k}, &schema.Calls{Count: 1, First: now, Last: now, Detail: text})
	}
}

// explainRefusal returns a sentence for support staff.
func explainRefusal(c *ledger.Command, rej *ledger.Rejection) string {
	switch {
	case len(rej.Limits) > 0:
		return calls.DescribeLimits(rej.Limits)
	case rej.CodeReason != "" && c.Code == "" && codeClauses[rej.CodeReason] == "": // pricing has left an automatic campaign out
		return rej.Message
	case rej.CodeReason != "" && codeClauses[rej.CodeReason] == "": // pricing has refused the code
		return "code " + coupon.Mask(c.Code) + " was refused: " + rej.Message
	case rej.CodeReason != "":
		return rej.CodeReason.Describe(coupon.Mask(c.Code))
	case rej.Code == ledger.InsufficientBudget && c.Currency != "": // a check has no amount
		return fmt.Sprintf("%s was requested, but only %s was available", money.Text(rej.Requested, c.Currency), money.Text(rej.Available, c.Currency))
	}
	return money.Reword(rej.Reason(), c.Currency)
}

func (b *refusalBuffer) limitFor(k *refusalKey) *admission.Limit {
	switch {
	case k.Customer == "":
		return b.counts
	case k.Reason == "":
		return b.addresses
	}
	return b.customers
}

// add buffers a refusal, or drops it if the tenant's share of the buffer is full.
func (b *refusalBuffer) add(k refusalKey, c *schema.Calls) {
	b.mu.Lock()
	defer b.mu.Unlock()
	p := b.pending[k]
	if p == nil {
		share, rejection := b.limitFor(&k).Acquire(k.Budget.Tenant, 1)
		if rejection != nil {
			return
		}
		p = &pendingRefusal{share: share}
		b.pending[k] = p
	}
	p.Join(c)
}

// take empties the buffer.
func (b *refusalBuffer) take() (keys []refusalKey, rows []calls.Refusal) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for k, p := range b.pending {
		keys, rows = append(keys, k), append(rows, calls.Refusal{RefusalKey: k.RefusalKey, Calls: p.Calls})
		b.limitFor(&k).Release(p.share, 1)
	}
	clear(b.pending)
	return keys, rows
}

// flush writes the buffer to the store. Rows that fail are buffered again.
func (b *refusalBuffer) flush(ctx context.Context) error {
	keys, rows := b.take()
	b.resolveCodes(ctx, keys, rows)
	for done := 0; done < len(rows); done += calls.MaxAdded {
		if err := b.store.Calls.AddRefusals(ctx, rows[done:min(done+calls.MaxAdded, len(rows))]); err != nil {
			for i := done; i < len(rows); i++ {
				b.add(keys[i], &rows[i].Calls)
			}
			return err
		}
	}
	return nil
}

// resolveCodes fills in the budgets of rows that have only a coupon code, and stores the code's ID as the correlation ID
// of a customer's row. If a code cannot be read, both stay empty.
func (b *refusalBuffer) resolveCodes(ctx context.Context, keys []refusalKey, rows []calls.Refusal) {
	texts, targets := map[string][]string{}, map[string][]*calls.Refusal{}
	for i, k := range keys {
		if tenant := k.Budget.Tenant; k.code != "" {
			texts[tenant], targets[tenant] = append(texts[tenant], k.code), append(targets[tenant], &rows[i])
		}
	}
	for tenant := range texts {
		codes, _ := b.store.Coupons.Lookup(ctx, tenant, texts[tenant]...)
		for i, code := range codes {
			row := targets[tenant][i]
			if code != nil && row.Budget.IsZero() {
				row.Budget = code.Budget
			}
			if code != nil && row.Customer != "" {
				row.Calls.Correlations = []string{code.ID}
			}
		}
	}
}
