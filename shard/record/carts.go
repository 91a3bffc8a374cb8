package record

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/calls"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/shard/admission"
)

// cartKey identifies the buffered refusals of one benefit of an order for one reason.
type cartKey struct {
	order ledger.OrderKey
	// code is the canonical text. It may be a secret, and is never stored.
	code   string
	isCode bool
	budget ledger.BudgetID
	reason ledger.Code
	cause  ledger.CodeReason
	why    string
}

// cartRow is a buffered refusal, without its key in the store and its sentence. Those need the code's row.
type cartRow struct {
	cartKey
	calls schema.Calls
}

// cartBuffer holds what carts were refused until the next flush. It has a bound of its own, so that a sold-out sale
// crowds out neither the duplicates of payments nor the counts of campaigns.
type cartBuffer struct {
	store *store.Store

	mu      sync.Mutex
	pending map[cartKey]*pendingRow
	limit   *admission.Limit
}

func newCartBuffer(st *store.Store) *cartBuffer {
	limit := admission.New(admission.Config{Name: "recorded", Things: "refusals of carts", Slots: maxPending})
	return &cartBuffer{store: st, pending: map[cartKey]*pendingRow{}, limit: limit}
}

// RefusedInCart records that a cart was refused a benefit, for its order, its customer and its budget. c is the
// benefit as a reserve. If pricing has refused a code, rej is a CODE_REFUSED with a CodeReason that the ledger does not
// have, and with a clause for support staff as its Message. It does nothing without KeepRefusals.
func (r *Record) RefusedInCart(c *ledger.Command, rej *ledger.Rejection) {
	if r.refusals == nil || !hasValidIDs(c) {
		return
	}

	now := r.now()
	r.refusals.keep(c, rej, now)

	k := cartKey{order: c.Key, budget: c.Budget, reason: rej.Code, cause: rej.CodeReason, why: whyRefused(rej)}
	if c.Code != "" {
		k.code, _ = coupon.Canonical("", c.Code)
		k.isCode, k.order.Benefit = true, ""
	}

	row := schema.Calls{Count: 1, First: now, Last: now}
	if c.Correlation != "" {
		row.Correlations = []string{c.Correlation}
	}
	r.addDropped(r.carts.add(&k, &row))
}

// add buffers refusals. It returns their number if the tenant's share of the buffer is full.
func (b *cartBuffer) add(k *cartKey, c *schema.Calls) (dropped uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()

	row := b.pending[*k]
	if row == nil {
		share, rejection := b.limit.Acquire(k.order.Tenant, 1)
		if rejection != nil {
			return c.Count
		}
		row = &pendingRow{share: share}
		b.pending[*k] = row
	}

	row.Join(c)
	return 0
}

func (b *cartBuffer) hasOrder(tenant, order string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()

	for k := range b.pending {
		if k.order.Tenant == tenant && k.order.Order == order {
			return true
		}
	}
	return false
}

// take empties the buffer, and returns its rows by tenant.
func (b *cartBuffer) take() map[string][]cartRow {
	b.mu.Lock()
	defer b.mu.Unlock()

	rows := map[string][]cartRow{}
	for k, row := range b.pending {
		rows[k.order.Tenant] = append(rows[k.order.Tenant], cartRow{k, row.Calls})
		b.limit.Release(row.share, 1)
	}
	clear(b.pending)
	return rows
}

// flush writes the buffer to the store. From the first failure on, rows are buffered again.
func (b *cartBuffer) flush(ctx context.Context) (err error) {
	for tenant, rows := range b.take() {
		for part := range slices.Chunk(rows, calls.MaxAdded) {
			if err == nil {
				err = b.write(ctx, tenant, part)
			}
			for i := 0; err != nil && i < len(part); i++ {
				b.add(&part[i].cartKey, &part[i].calls)
			}
		}
	}
	return err
}

func (b *cartBuffer) write(ctx context.Context, tenant string, rows []cartRow) error {
	codes, err := b.lookUp(ctx, tenant, rows)
	if err != nil {
		return err
	}

	// Two rows can turn out to be the same, such as the refusals of one code by its check and by its hold.
	var merged []schema.Calls
	positions := map[schema.CallKey]int{}
	for i := range rows {
		row := rows[i].stored(codes[rows[i].code])
		if at, seen := positions[row.CallKey]; seen {
			merged[at].Join(&row)
			continue
		}
		positions[row.CallKey] = len(merged)
		merged = append(merged, row)
	}
	return b.store.Calls.Add(ctx, merged)
}

// lookUp returns the codes of rows by their texts. It reads nothing for guesses, which may come in floods.
func (b *cartBuffer) lookUp(ctx context.Context, tenant string, rows []cartRow) (map[string]*coupon.Code, error) {
	var texts []string
	for i := range rows {
		if k := &rows[i].cartKey; k.code != "" && !k.isGuess() {
			texts = append(texts, k.code)
		}
	}
	slices.Sort(texts)
	texts = slices.Compact(texts)

	found, err := b.store.Coupons.Lookup(ctx, tenant, texts...)
	codes := make(map[string]*coupon.Code, len(found))
	for i, code := range found {
		codes[texts[i]] = code
	}
	return codes, err
}

func (k *cartKey) isGuess() bool {
	return k.cause == ledger.CodeUnknown || k.reason == ledger.TooManyGuesses
}

// stored returns the row for the store. code may be nil.
func (r *cartRow) stored(code *coupon.Code) schema.Calls {
	if r.isGuess() {
		code = nil // another row has had it looked up
	}

	row := r.calls
	row.Detail = ledger.Truncate(r.sentence(code), maxExplanation)

	refusal := calls.CartRefusal{Order: r.order, Reason: r.reason, Cause: r.cause}

	// What follows a semicolon changes with the cart, as in "only 20.00 USD counted". The row keeps the latest.
	reason, _, _ := strings.Cut(row.Detail, "; ")
	refusal.Variant = uint32(ledger.Hash64(0, reason))
	if code != nil {
		refusal.CodeID = code.ID
	} else {
		// A typo may be close to a gift card. One byte of its hash tells it from another with the same end, and gives little away.
		refusal.Variant ^= uint32(uint8(ledger.Hash64(0, r.code)))
	}

	row.CallKey = refusal.Key()
	return row
}

func (k *cartKey) sentence(code *coupon.Code) string {
	return k.subject(code) + " was refused: " + k.why
}

// subject names what was refused. It leaves out the name of a wallet, which may be that of a person or of a card.
func (k *cartKey) subject(code *coupon.Code) string {
	switch {
	case code != nil && code.Kind == coupon.GiftCard:
		return "gift card " + code.Masked()
	case code != nil:
		return "code " + code.Masked() + " of campaign " + code.Budget.String()
	case k.isCode:
		return "code " + coupon.Mask(k.code)
	case strings.HasPrefix(k.order.Benefit, walletBenefit):
		return "store credit"
	}
	return "the discount of campaign " + k.budget.String()
}

// walletBenefit is the key under which HoldCart holds store credit.
const walletBenefit = "wallet"

// isCartRound reports whether a benefit has rejected one of the holds of a HoldCart. That call tries again without the
// benefit, and passes each refusal to RefusedInCart once it has ended.
func isCartRound(c *ledger.Command, rej *ledger.Rejection) bool {
	isHoldCart := c.Order != nil && c.Order.FromCart && c.Order.Revision == 0
	return isHoldCart && len(rej.Refusals) > 0
}
