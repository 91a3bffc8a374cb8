package store

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/redeem"
)

// CodeQuery asks whether a code can be redeemed.
type CodeQuery struct {
	Tenant, Code string
	// Budget, if not zero, is the budget that the code must belong to.
	Budget ledger.BudgetID
	// Type, if not zero, is what the code must be.
	Type ledger.CodeType
	// Attributes are the attributes that the reserve would have. Failed guesses are rate limited per customer. The
	// customer is identified by one of the attributes or, failing that, by the order ID in Order.
	Attributes []ledger.Attribute
	Order      string
	// Anonymous permits a query that identifies no customer. Its failed guesses cannot be rate limited.
	Anonymous bool
	// Count says for which codes the caller needs [CodeCheck.Used].
	Count UseCount
}

// UseCount selects the codes whose uses a check counts. Counting those of a shared code takes a read for each bucket.
type UseCount uint8

// Values of UseCount.
const (
	CountAlways   UseCount = iota
	CountIfCapped          // only if the code has a maximum number of uses
	CountNever
)

func (c UseCount) includes(unlimited bool) bool {
	return c == CountAlways || c == CountIfCapped && !unlimited
}

// CodeCheck is the result of [Store.CheckCode].
type CodeCheck struct {
	// Refusal is the rejection that a reserve would get. If it is not nil, only NeedsLogin and Personal are valid
	// beside it.
	Refusal *ledger.Rejection
	// NeedsLogin is set if a shared code is refused because the query names no customer.
	NeedsLogin bool
	// Personal is set if a refused code has the query's customer as its holder.
	Personal bool
	Code     *coupon.Code
	// Currency is the currency of the code's budget, and Available its available balance.
	Currency  string
	Available int64
	// Held is what other orders hold of a gift card. If that is all of it, the card is valid with nothing available.
	Held int64
	// CampaignDiscount is the discount of the code's budget; see [ledger.Policy].
	CampaignDiscount string
	// CampaignEnds is when that budget ends, or zero.
	CampaignEnds time.Time
	// Used is the number of the code's uses, or 0 if [CodeQuery.Count] excludes the code.
	Used int64
	// CardEnds is when the credits of a gift card expire, or zero.
	CardEnds time.Time
	// Card is the wallet of a gift card as it stands, or nil.
	Card *ledger.Bucket
}

// checkBenefit is the benefit key of CheckCode's trial reserve. It is not a valid key, so no order has it.
const checkBenefit = "\x1fcheck"

// CheckCode reports whether the smallest amount could redeem a code now. For an order with revisions it tries the next
// revision, in which the order's own holds are available. It writes nothing except to record a failed guess.
//
// Concurrent checks of a tenant share a transaction.
func (s *Store) CheckCode(ctx context.Context, q CodeQuery) (check CodeCheck, err error) {
	checks, errs := s.CheckCodes(ctx, []CodeQuery{q})
	return checks[0], errs[0]
}

// CheckCodes is like CheckCode for each of a few queries. They fail independently, and their guesses count in order.
func (s *Store) CheckCodes(ctx context.Context, queries []CodeQuery) ([]CodeCheck, []error) {
	results, errs := make([]CodeCheck, len(queries)), make([]error, len(queries))

	var checks []*check
	for i := range queries {
		c := &check{index: i, guesser: guesserOf(ctx), codeType: queries[i].Type, count: queries[i].Count}
		c.trial, errs[i] = s.trialOf(ctx, &queries[i])
		if errs[i] == nil {
			checks = append(checks, c)
		}
	}
	if len(checks) == 0 {
		return results, errs
	}

	gone := s.awaitChecks(ctx, checks)
	for _, c := range checks {
		switch {
		case gone != nil:
			errs[c.index] = db.Rejection(kv.ContextError(ctx, "check"))
		case c.err != nil:
			errs[c.index] = db.Rejection(c.err)
		case rejectionOf(&c.reply) != nil:
			r, code := rejectionOf(&c.reply), c.result.Code
			isShared := code != nil && code.Kind == coupon.Shared
			results[c.index] = CodeCheck{Refusal: r, NeedsLogin: isShared && lacksCustomer(r), Personal: isHeldBy(code, &c.trial)}
		default:
			results[c.index] = c.result
		}
	}
	return results, errs
}

// isHeldBy reports whether the customer of c is the holder of a code, which may be nil.
func isHeldBy(code *coupon.Code, c *ledger.Command) bool {
	customer := ledger.AttributeValue(c.Attributes, ledger.CustomerAttribute)
	return code != nil && customer != "" && code.Holder == customer
}

// lacksCustomer reports whether a code, or a limit of its campaign, has rejected a guest.
func lacksCustomer(r *ledger.Rejection) bool {
	ofLimit := r.Code == ledger.InvalidArgument && r.Field == "attributes."+ledger.CustomerAttribute
	return ofLimit || r.CodeReason == ledger.CodeNeedsCustomer
}

// trialOf returns the trial reserve of a query.
func (s *Store) trialOf(ctx context.Context, q *CodeQuery) (ledger.Command, error) {
	c := ledger.Command{
		Op: ledger.OpReserve, Key: ledger.OrderKey{Tenant: q.Tenant, Order: q.Order, Benefit: checkBenefit}, Attempt: 1,
		Budget: q.Budget, Code: q.Code, Amount: 1, TTL: time.Second,
		Attributes: slices.Clone(q.Attributes), // the trial can outlast its caller
		By:         ledger.Caller{Resent: db.IsResent(ctx)},
	}
	if r := s.checkQuery(q, &c); r != nil {
		return c, r
	}

	err := s.IdentifyCode(ctx, &c)
	return c, err
}

// checkQuery validates q. c is the trial reserve that was built from q.
func (s *Store) checkQuery(q *CodeQuery, c *ledger.Command) *ledger.Rejection {
	if _, r := coupon.Canonical("code", q.Code); r != nil {
		return r
	}
	if r := ledger.CheckOptionalID("order_id", q.Order); r != nil {
		return r
	}
	if r := ledger.CheckAttributes(q.Attributes); r != nil {
		return r
	}
	if !q.Anonymous && len(s.guesses.Subjects(c)) == 0 {
		return &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: "attributes", Limit: "one of the attributes " + s.guesses.Attributes + ", or an order_id",
			Message: "must identify who entered the code, so that guessing can be limited",
		}
	}
	return nil
}

// checkCode runs the trial reserve c with the currency and bucket of its code's budget. Unless withOrder is set,
// it treats the order as new.
func (b *batch) checkCode(c ledger.Command, want ledger.CodeType, count UseCount, withOrder bool) (check CodeCheck, reply ledger.Reply, err error) {
	resume := ledger.ResumeOrder(c.Key.Tenant, c.Key.Order)
	var uses func() (int64, error)
	hint, shared := b.s.sharedCodes.Get(redeem.Key{Tenant: c.Key.Tenant, ID: c.CodeID})
	if count.includes(hint.Unlimited) && (shared || b.s.hints.remote()) { // saves a round trip
		hint.ID = cmp.Or(hint.ID, c.CodeID)
		uses = b.s.Limits.ReadCodeUses(b.tx, c.Key.Tenant, hint.ID, shared, b.s.hints.of(hint.Budget).budget)
	}
	check.Code, err = b.loadCheck(&c, &resume, withOrder)
	if err != nil {
		return check, reply, err
	}
	if isMistyped(check.Code, want) {
		c.CodeID = unknownCodeID(c.Key.Tenant, c.CodeID)
	}

	if err := b.resumeChecked(&resume); err != nil {
		return check, reply, err
	}

	before, err := b.view(c.Budget)
	if err != nil {
		return check, reply, err
	}
	if before != nil && before.Kind != ledger.KindWallet && before.Total == (ledger.Balances{}) {
		c.Amount, c.ZeroCost = 0, true // a budget that was never funded has only free benefits
	}
	if before != nil && before.Kind == ledger.KindWallet { // before the trial takes its unit
		wallet, err := b.books.Bucket(ledger.BucketID{Budget: before.ID})
		if err != nil {
			return check, reply, err
		}
		check.Card = new(wallet.Value.Current(b.now))
		check.CardEnds = check.Card.End()
	}
	held := int64(0)
	if a := b.attemptWithCode(&resume, c.CodeID); a != nil {
		held = a.Leg.Held
	}
	r, own, err := b.tryCode(&c, &resume)
	if err != nil {
		return check, reply, err
	}
	if check.Card != nil {
		// A card of 50.00 holds 30.00 for an order, and then loses 40.00. It owes 20.00, so only 10.00 can come back.
		owed := max(0, -(before.Total.Available + own))
		check.Held = max(0, check.Card.Reserved-own-owed)
	}
	isOnlyHeld := r != nil && r.Code == ledger.InsufficientBudget && check.Held > 0
	if r != nil && !isOnlyHeld {
		r.Attempt, reply.Err = 0, r // the trial's attempt number means nothing to the caller
		if r.Code != ledger.InsufficientBudget {
			return check, reply, nil
		}
		// Under the STRICT policy, the trial's bucket may be empty while the real order's bucket has funds. The check
		// therefore ignores INSUFFICIENT_BUDGET under that policy as long as the budget as a whole has funds.
		if before.Policy.Exhaustion != ledger.Strict || before.Total.Available <= 0 {
			r.Field, r.Value, r.Limit, r.Requested = "code", "", "", 0 // the caller named no amount
			r.Message, r.Instead = "has no funds available", "continue without the code, or fund its budget or wallet"
			return check, reply, nil
		}
	}
	check.Currency, check.Available = c.Currency, max(0, before.Total.Available+own)
	check.CampaignDiscount, check.CampaignEnds = before.Policy.Discount, before.Policy.Ends
	check.Code = check.Code.Following(&before.Budget)
	code := check.Code
	if !code.StateAt(b.now).Live() || code.Suspended() || before.State != ledger.BudgetOpen {
		check.Available = held // the order keeps its hold, but cannot raise it
	}

	if !count.includes(code.Uses == coupon.Unlimited) {
		return check, ledger.Reply{}, nil
	}
	if uses == nil || code.ID != hint.ID || shared != (code.Kind == coupon.Shared) {
		uses = b.s.Limits.ReadCodeUses(b.tx, c.Key.Tenant, code.ID, code.Kind == coupon.Shared, &before.Budget)
	}
	check.Used, err = uses()
	return check, ledger.Reply{}, err
}

// loadCheck reads what the trial reserve c needs, gives c the budget and currency of its code, and returns that code,
// which may be nil. resume stands for the order of c.
func (b *batch) loadCheck(c, resume *ledger.Command, withOrder bool) (*coupon.Code, error) {
	cmds := []*ledger.Command{c}
	if withOrder {
		cmds = append(cmds, resume)
	}
	if err := b.loadDryRun(cmds...); err != nil {
		return nil, err
	}
	code, err := b.presentedCode(resume, c.CodeID)
	if err != nil {
		return nil, err
	}
	if code != nil && (c.Budget.IsZero() || c.BudgetGuessed && c.Budget != code.Budget) {
		c.Budget = code.Budget
		b.books.PrefetchAll(c.Budget)
	}
	budget, err := b.books.Budget(c.Budget)
	if budget == nil {
		return code, err
	}
	c.Currency = budget.Currency
	return code, b.loadSteps([]ledger.Command{*c})
}

// resumeChecked completes the change that a checked order is in. If another tab's first revision has just taken a gift
// card's 50, those 50 are the order's own, and the card is not empty.
func (b *batch) resumeChecked(resume *ledger.Command) error {
	o := b.rows.Order(resume.Key)
	hasRevisions := o != nil && (o.Accepted > 0 || o.Pending != nil)
	if !hasRevisions {
		return nil
	}
	return b.run(resume, &Applied{})
}

// tryCode runs the trial reserve c, as the next revision of its order if that has any. own is how much the order holds
// in the code's budget and could use for it.
func (b *batch) tryCode(c, resume *ledger.Command) (r *ledger.Rejection, own int64, err error) {
	trial := c
	if o := b.rows.Order(resume.Key); o != nil && o.Accepted > 0 {
		trial, own = o.Trial(c)
		b.only = &c.Budget // the other benefits are removed last, which cannot fail
	}
	var out Applied
	if err := b.run(trial, &out); err != nil {
		return nil, 0, err
	}
	if r = rejectionOf(&out.Reply); r != nil && len(r.Refusals) > 0 {
		r = new(*r.Refusals[0].Rejection)
	}
	return r, own, nil
}
