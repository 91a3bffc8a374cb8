package ledger

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// reserve opens an attempt in state RESERVED, for Reserve or Hold. Rejections with [CodeInfo.Recorded] are stored as
// state REJECTED, so that a stale duplicate cannot succeed after the caller saw a rejection.
func reserve(v *View, c *Command) Decision {
	a := v.Row.Attempt(c.Attempt)
	if d, done := checkOpening(v, c, a); done {
		return d
	}

	amount := v.openingAmount(c)
	if v.ChecksOnly && !v.maySpanTooManyGrants() {
		return Decision{Result: Result{Outcome: Outcome{Held: amount}}}
	}

	next := newAttempt(v, c, a)
	next.State = StateReserved
	next.Leg.Amount, next.Leg.Held = amount, amount
	next.Expires = v.Now.Add(c.TTL)

	entry := EntryReserve
	if c.Op == OpHold {
		entry = EntryHold
	}
	d := accept(v, c, change{
		attempt: next, entry: entry, amount: amount,
		delta: Balances{Available: -amount, Reserved: amount},
	})

	// The quote is for the requested amount, of which an UpTo command may get only a part.
	if d.Rejection == nil && c.Quote != nil {
		d.Allocation = allocate(c.Quote, c.Amount)
		d.Allocation.resize(amount)
	}
	return d
}

// checkOpening runs the checks for a command that opens an attempt. If the command cannot proceed, done is true and d
// is its decision. The argument a is the stored attempt with the command's attempt number. That attempt is usually nil,
// but exists if an earlier Resolve left a receipt on it.
func checkOpening(v *View, c *Command, a *Attempt) (d Decision, done bool) {
	if rc := a.receipt(c.Op, ""); rc != nil {
		return replay(c, a, rc), true
	}

	if r := checkRowAdmits(v.Row, c, a); r != nil {
		return reject(r), true
	}
	if d, done := checkCode(v, c, a); done {
		return d, true
	}
	if r := checkFitsBudget(v, c); r != nil {
		return reject(r), true
	}

	if c.Delivered {
		return checkDelivered(v, c, a)
	}
	return checkBudgetPays(v, c, a)
}

// checkRowAdmits rejects a new attempt that earlier commands on the benefit rule out.
func checkRowAdmits(row *Reservation, c *Command, a *Attempt) *Rejection {
	if a != nil && a.State == StateCancelled {
		return &Rejection{
			Code: CancelledBeforeReserve, State: a.State.String(), Attempt: a.Number,
			Message: fmt.Sprintf("attempt %d was released before this %s arrived", a.Number, strings.ToLower(c.Op.String())),
		}
	}

	if c.Key.IsCharge() {
		if r := checkNotCharged(row, c); r != nil {
			return r
		}
	}
	return checkAttempts(row, c.Attempt)
}

// checkFitsBudget rejects a request that does not match its budget's definition. These rejections are not recorded, so
// the caller can correct the request and keep its attempt number.
func checkFitsBudget(v *View, c *Command) *Rejection {
	b := v.Budget
	if b == nil || v.Bucket == nil {
		return BudgetMissing(c.Budget)
	}

	if r := checkKind(b, c); r != nil {
		return r
	}
	if r := b.checkHomeRegion(c.Attributes); r != nil {
		return r
	}
	if r := b.checkCurrency(c); r != nil {
		return r
	}
	if c.TTL > b.Policy.MaxLifetime {
		return ttlTooLong("ttl", c.TTL, b.Policy.MaxLifetime, "1ms")
	}
	return nil
}

// checkBudgetPays is the part of [checkOpening] whose answer changes over time: the budget's state, limits and funds.
func checkBudgetPays(v *View, c *Command, a *Attempt) (d Decision, done bool) {
	if r := v.checkOpen(); r != nil {
		return recordRejection(v, c, a, r), true
	}
	if len(v.Budget.Limits) > 0 && v.Limits == nil {
		return Decision{Need: NeedLimits}, true
	}

	amount := c.Amount
	if c.UpTo {
		amount = v.withinLimits(amount)
	}
	if r := checkLimits(v, c, amount); r != nil {
		return recordRejection(v, c, a, r), true
	}

	short := checkFunds(v, amount, c.UpTo)
	switch {
	case short == nil:
		return Decision{}, false
	case short.Need != NeedNothing:
		return *short, true
	default:
		return recordRejection(v, c, a, short.Rejection), true
	}
}

// checkLimits rejects a new attempt with the given amount if it would exceed any of the budget's limits.
func checkLimits(v *View, c *Command, amount int64) *Rejection {
	additional := make([]int64, len(v.Limits))
	for i := range v.Limits {
		additional[i] = v.Limits[i].Use.Opening(amount)
	}
	return checkUsage(v.Limits, additional, c.Attributes, v.Now)
}

// BudgetMissing returns the rejection for a budget that does not exist or belongs to another tenant.
func BudgetMissing(id BudgetID) *Rejection {
	return &Rejection{Code: BudgetNotFound, Field: "budget", Value: id.String(), Message: "does not exist"}
}

func ttlTooLong(field string, v, limit time.Duration, from string) *Rejection {
	return &Rejection{
		Code: TTLTooLong, Field: field, Value: v.String(), Limit: from + " to " + limit.String(),
		Message: "exceeds the budget's maximum lifetime",
	}
}

// checkAttempts prevents an order from holding a benefit twice. Attempt numbers must increase, and no other attempt
// may hold money.
func checkAttempts(row *Reservation, n uint32) *Rejection {
	if h := row.holder(n); h != nil {
		return holdsMoneyRejection(h)
	}

	for i := range row.Attempts {
		if m := row.Attempts[i].Number; m > n {
			return &Rejection{
				Code: AttemptSuperseded, Field: "attempt", Value: fmt.Sprint(n), Limit: fmt.Sprintf("above %d", m), Attempt: m,
				State: row.Attempts[i].State.String(), Message: fmt.Sprintf("is lower than the existing attempt %d", m),
			}
		}
	}
	return checkRowSize(row, n)
}

// checkRowSize rejects a new attempt if the row already has too many receipts or bytes to leave room for settling and
// refunding it.
func checkRowSize(row *Reservation, n uint32) *Rejection {
	if row.Attempt(n) != nil {
		return nil
	}

	var limit, message string
	receipts, size := row.receipts(), row.size()
	switch {
	case receipts > MaxReceipts:
		limit = fmt.Sprintf("%d earlier operations", MaxReceipts)
		message = fmt.Sprintf("exceeds the limit of operations: %d are already recorded for this benefit", receipts)
	case size > MaxEarlierBytes:
		limit = fmt.Sprintf("%d bytes in earlier attempts", MaxEarlierBytes)
		message = fmt.Sprintf("exceeds the limit: the ids, attributes, limits and grants of earlier attempts take %d bytes", size)
	default:
		return nil
	}

	return &Rejection{
		Code: OperationLimit, Field: "attempt", Value: fmt.Sprint(n), Limit: limit, Message: message,
		Instead: "continue without the benefit",
	}
}

func holdsMoneyRejection(h *Attempt) *Rejection {
	return &Rejection{
		Code: AttemptHoldsMoney, State: h.State.String(), Attempt: h.Number,
		Message: fmt.Sprintf("attempt %d is %s and holds the benefit", h.Number, h.State),
	}
}

// newAttempt returns an attempt initialized from the request. The argument a is the stored attempt with the same
// number, or nil; its VOID receipts are carried over.
func newAttempt(v *View, c *Command, a *Attempt) Attempt {
	n := Attempt{
		Number: c.Attempt, Created: v.Now, Correlation: c.Correlation,
		Leg: Leg{Bucket: v.Bucket.ID, Currency: c.Currency, Amount: c.Amount}, Attributes: c.Attributes,
	}

	n.Uses = slices.Grow(n.Uses, len(v.Limits))
	for i := range v.Limits {
		n.Uses = append(n.Uses, v.Limits[i].Use)
	}
	if v.Code != nil {
		n.Uses = append(n.Uses, v.Code.Uses...)
	}

	if a != nil {
		n.Receipts = a.Receipts
	}
	return n
}

// recordRejection rejects a command that opens an attempt. If the rejection's code has [CodeInfo.Recorded] set, it also
// stores the rejection in the row. It writes no entry or event.
func recordRejection(v *View, c *Command, a *Attempt, r *Rejection) Decision {
	// A reward's key is usually the ID of the order that has earned it. If the campaign has 3.00 for a cashback of 5.00, that
	// key must work after a top-up. A delayed duplicate does no harm, since it grants what is owed.
	if !r.Code.Info().Recorded || c.IsReward() {
		return reject(r)
	}

	n := newAttempt(v, c, a)
	n.State = StateRejected
	n.Receipts = append(slices.Clip(n.Receipts), Receipt{
		Op: c.Op, Request: c.Canonical(), Rejection: r.Code, Requested: r.Requested, Available: r.Available, Limits: r.Limits, CodeReason: r.CodeReason,
		Outcome: Outcome{State: StateRejected, At: Later(v.Now, v.Bucket.Time), Bucket: v.Bucket.ID},
	})

	r.Attempt = c.Attempt
	return Decision{Rejection: r, Attempt: &n}
}
