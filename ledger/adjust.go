package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Step holds the extra arguments of a command on one benefit that runs as part of a change to a whole order.
type Step struct {
	// Fence is a fencing token. The step is rejected unless it equals Reservation.Fence, so a delayed step from an
	// earlier phase or revision has no effect.
	Fence uint64
	// Revision is the revision of the order's cart that the step belongs to.
	Revision uint64
	// Expires is the expiry that an Adjust sets. It never shortens a hold, unless Undo is set.
	Expires time.Time
	// Credits lists the limit usage that other steps of the same change will release once all increases have succeeded.
	// A step that increases a hold may count this usage as already released.
	Credits []LimitCredit
	// Undo is set if the step rolls back an earlier step. If the rollback increases a hold, it is not checked against
	// the budget's state or limits. Discard is set if the attempt has never been part of an accepted cart.
	Undo, Discard bool
	// Swap is set if an earlier step in the same transaction returned money to the budget. That money may be in another
	// bucket, so this step may pull funds from other buckets even under the Strict exhaustion policy.
	Swap bool
	// Continues is the hold that this Reserve replaces in the same transaction. The new hold has different attributes
	// and the same or a lower amount. Because it takes no additional money, it is not checked against the state of the
	// budget or the coupon code, or against limit counters that the old hold already uses.
	Continues *Attempt
	// Retake makes an Adjust hold an ended amount again for a commit, if the budget's LateCommit policy allows it.
	// Reported is set if that commit is for a reported success, which has a case of its own if the step is rejected.
	Retake, Reported bool
	// Exact makes a Commit spend exactly its Amount, even if that is zero.
	Exact bool
	// Refunded is how much of the benefit was refunded when the quote of a Commit was made. The quote omits that part.
	Refunded int64
	// Relabel makes an Adjust replace the attempt's attributes with those of the command. They may differ only in names
	// that no limit or code reads.
	Relabel bool
}

// LimitCredit is an amount of usage to be released from one limit counter. The limit's name, the subject and the start
// of the window identify the counter.
type LimitCredit struct {
	Limit, Subject string
	Window         time.Time
	Amount         int64
}

// Credit returns how much usage the step may count as already released from the limit counter that u and the
// attributes identify. It returns MaxSum if the step is exempt from that limit, and 0 if s is nil.
func (s *Step) Credit(u *Use, attributes []Attribute) (n int64) {
	switch {
	case s == nil:
		return 0
	case s.Undo, s.Continues != nil && s.Continues.usesCounter(u, attributes):
		return MaxSum
	}
	for i := range s.Credits {
		if c := &s.Credits[i]; c.Limit == u.Limit && c.Window.Equal(u.Window) && c.Subject == u.Subject(attributes) {
			n += c.Amount
		}
	}
	return n
}

// usesCounter reports whether the attempt already counts in the limit counter that u and the attributes identify.
func (a *Attempt) usesCounter(u *Use, attributes []Attribute) bool {
	return slices.ContainsFunc(a.Uses, func(existing Use) bool {
		return existing.Limit == u.Limit && existing.Created.Equal(u.Created) && existing.Window.Equal(u.Window) && existing.Subject(a.Attributes) == u.Subject(attributes)
	})
}

// Adjustment is the part of a receipt that is specific to Adjust. Consecutive adjustments of an attempt share one
// receipt, which holds the latest outcome. Their entries form a chain through Entry.RefersTo.
type Adjustment struct {
	Revision uint64
	// Entries is the number of entries that the receipt covers, and Event is the EventSeq of the last entry.
	Entries, Event uint32
	// Discarded is set if a rejected revision opened the attempt and removed it again.
	Discarded bool
	// Payers lists the grants that pay for the attempt after this adjustment; see Attempt.payers. It is empty unless
	// the wallet has grants.
	Payers []Grant
	// Quote is set if the adjustment increases a benefit that was already paid; see [Attempt.Edit]. It becomes the
	// attempt's quote when that increase is committed.
	Quote *Quote
}

// lastEntry returns the receipt of the attempt's latest entry, or nil.
func (a *Attempt) lastEntry() *Receipt {
	for i := range slices.Backward(a.Receipts) {
		if a.Receipts[i].Outcome.Seq != 0 {
			return &a.Receipts[i]
		}
	}
	return nil
}

// LastAdjustment returns the receipt of the attempt's latest adjustment, or nil.
func (a *Attempt) LastAdjustment() *Receipt {
	for i := range slices.Backward(a.Receipts) {
		if a.Receipts[i].Adjustment != nil {
			return &a.Receipts[i]
		}
	}
	return nil
}

// Revised returns when the hold was opened or last adjusted.
func (a *Attempt) Revised() time.Time {
	if rc := a.LastAdjustment(); rc != nil {
		return rc.Outcome.At
	}
	return a.Created
}

// Removed reports whether a revision removed the hold from the order's cart. A later revision can restore it.
func (a *Attempt) Removed() bool {
	if a == nil || a.State != StateReleased {
		return false
	}
	rc := a.lastEntry()
	return rc != nil && rc.Adjustment != nil
}

// Discarded reports whether the attempt is left over from a rejected revision, and so was never part of the cart.
func (a *Attempt) Discarded() bool { return a.Removed() && a.lastEntry().Adjustment.Discarded }

// AsOpened returns the attempt with the amount that it had before any adjustment.
func (a *Attempt) AsOpened() *Attempt {
	rc := a.receipt(OpReserve, "")
	if rc == nil || a.LastAdjustment() == nil {
		return a
	}
	opened := *a
	opened.Leg.Amount = rc.Outcome.Amount
	return &opened
}

// HasQuote reports whether q is the attempt's quote. If the attempt has an uncommitted edit with a quote, q is compared
// with that quote instead.
func (a *Attempt) HasQuote(q *Quote) bool {
	if pending := a.pendingQuote(); pending != nil {
		return slices.Equal(pending.canonical(), q.canonical())
	}
	rc := a.QuotedBy()
	return rc != nil && rc.hasAddedValues(q.canonical()...)
}

// Retarget redirects a refund, reinstatement or increase of a cart's benefit to the attempt that was paid. It does so
// only if c has the default attempt number 1, which callers of HoldOrder send because they do not know attempt numbers.
// It returns c itself or a modified copy.
func (r *Reservation) Retarget(c *Command) *Command {
	op := c.Op
	if op == OpResolve {
		op = c.Target
	}
	if !r.InCart || c.Step != nil || c.Attempt != 1 || len(r.Attempts) < 2 || op != OpReverse && op != OpReinstate && !c.Increase {
		return c
	}
	if op == OpReinstate {
		op = OpReverse
	}
	retargeted := *c
	for i := range r.Attempts {
		a := &r.Attempts[i]
		if a.receipt(op, c.ID) != nil {
			retargeted.Attempt = a.Number
			break
		}
		if a.Paid() {
			retargeted.Attempt = max(retargeted.Attempt, a.Number)
		}
	}
	return &retargeted
}

// decideInCart decides the commands that need special handling for a benefit of a cart. It returns false for all other
// commands.
func decideInCart(v *View, c *Command) (Decision, bool) {
	fence, a := uint64(0), v.Row.Attempt(c.Attempt)
	if c.Step != nil {
		fence = c.Step.Fence
		viewCopy := *v
		viewCopy.swap = c.Step.Swap
		v = &viewCopy
	}
	switch {
	case fence != v.Row.Fence:
		return reject(OrderIsPending(c.Key.Order)), true
	case c.Op == OpAdjust && a != nil && c.Step.Retake:
		return retake(v, c, a), true
	case c.Op == OpAdjust && a != nil:
		return adjust(v, c, a), true
	case c.Op == OpReserve && c.Step != nil:
		return reserveInCart(v, c, a), true
	case c.Op == OpExpire && a != nil && a.State == StateReserved && a.receipt(OpExpire, "") != nil:
		// This attempt has expired before: it is a paid benefit that was increased again after its first increase
		// expired. Give this expiry its own ID, so that it is not taken for a duplicate of the first.
		withID := *c
		withID.ID = fmt.Sprint("revision ", a.LastAdjustment().Adjustment.Revision)
		return expire(v, &withID, a), true
	}
	return Decision{}, false
}

// amendsCart reports whether c, with the decision d, changes what a benefit costs from outside its order's commands.
// A fact's release does not: the customer can still pay for the benefit.
func (c *Command) amendsCart(d *Decision) bool {
	switch {
	case c.Step != nil:
		return false
	case c.Op == OpRelease:
		return !isFactCommand(c.ID)
	}
	return d.Entry != nil && (c.Op == OpReserve || c.Op == OpCommit || c.Op == OpReclaim)
}

// unchanged returns the decision for a step that has already taken effect.
func unchanged(c *Command, a *Attempt) Decision {
	return Decision{Result: resultOf(c, a.lastEntry().Outcome, true)}
}

// reserveInCart opens an attempt for a cart's benefit. If an earlier revision removed the attempt, reserveInCart
// restores it, subject to the same checks as a new attempt. A rejection is not recorded, so it does not consume an
// attempt number.
func reserveInCart(v *View, c *Command, a *Attempt) Decision {
	if a != nil && a.State == StateReserved {
		return unchanged(c, a)
	}
	reserveView := *v
	if a.Removed() {
		reserveView.Row = &Reservation{Key: v.Row.Key}
	}
	if c.Step.Continues != nil && v.Budget != nil {
		openBudget := *v.Budget
		openBudget.State, openBudget.Policy.Starts, openBudget.Policy.Ends = BudgetOpen, time.Time{}, time.Time{}
		reserveView.Budget = &openBudget
	}
	d := reserve(&reserveView, c)
	if d.Rejection != nil {
		return reject(d.Rejection)
	}
	if d.Need != NeedNothing || !a.Removed() {
		return d
	}
	next, adjustCmd := *a, *c
	next.State, next.Uses, next.Expires = StateReserved, d.Attempt.Uses, d.Attempt.Expires
	next.Leg.Amount, next.Leg.Held = d.Attempt.Leg.Amount, d.Attempt.Leg.Held
	if c.Step.Relabel {
		next.Attributes = c.Attributes
	}
	adjustCmd.Op = OpAdjust
	return acceptAdjustment(v, &adjustCmd, a, &next)
}

// adjust changes a hold so that its held and committed amounts add up to c.Amount. An amount of zero removes the hold,
// unless it is a zero-cost benefit.
func adjust(v *View, c *Command, a *Attempt) Decision {
	if !a.State.HoldsMoney() && !a.Removed() {
		return illegalState(c, a, "RESERVED")
	}
	next := adjusted(v, c, a, c.Amount)
	if added := next.Leg.Held - a.Leg.Held; added > 0 {
		if c.Step.Undo { // the hold takes back the very credits that it returned, even if they have expired
			var r *Rejection
			if v, r = v.takingBack(c, a, added); r != nil {
				return reject(r)
			}
		}
		granted, d := checkIncrease(v, c, &next, added)
		if d != nil {
			return *d
		}
		if granted < added {
			next = adjusted(v, c, a, c.Amount-added+granted)
		}
	}
	relabeled := c.Step.Relabel && next.relabel(c.Attributes)
	if !relabeled && next.State == a.State && next.Leg == a.Leg && next.Expires.Equal(a.Expires) && (c.Quote == nil || a.HasQuote(c.Quote)) {
		return unchanged(c, a)
	}
	return acceptAdjustment(v, c, a, &next)
}

// adjusted returns a copy of the attempt whose held and committed amounts add up to total.
func adjusted(v *View, c *Command, a *Attempt, total int64) Attempt {
	next := *a
	next.Leg.Held, next.Leg.Lapsed = max(0, total-next.Leg.Committed), 0
	switch {
	case next.Leg.Held > 0, a.CommitSeq == 0 && (c.ZeroCost || c.UpTo):
		next.State, next.Leg.Amount = StateReserved, total
		if next.Expires = c.Step.Expires; !c.Step.Undo {
			if latest := v.Now.Add(v.Budget.Policy.MaxLifetime); next.Expires.After(latest) {
				next.Expires = latest
			}
			next.Expires = Later(next.Expires, a.Expires)
		}
	case a.CommitSeq != 0:
		next.State, next.Leg.Amount = refundState(&next.Leg), next.Leg.Committed
	default:
		next.State = StateReleased // keep Leg.Amount: a payment already in progress may still reclaim that amount
	}
	return next
}

// checkIncrease returns how much of the added amount the budget allows, or a decision that rejects the increase or
// asks the store to load more state. next is the attempt with the whole increase applied. Usage limits are checked here
// only for an UpTo command; for other commands, accept checks them later.
func checkIncrease(v *View, c *Command, next *Attempt, added int64) (int64, *Decision) {
	if c.Step.Undo {
		return added, checkFunds(v, added, false)
	}
	if v.needsCode(next) {
		return 0, &Decision{Need: NeedCode}
	}
	notOpen := cmp.Or(v.codeRefusal(), v.Budget.checkOpen(v.Now))
	switch maxLifetime := v.Budget.Policy.MaxLifetime; {
	case c.TTL > maxLifetime:
		return 0, &Decision{Rejection: ttlTooLong("ttl", c.TTL, maxLifetime, "1ms")}
	case notOpen != nil && c.UpTo:
		return 0, nil
	case notOpen != nil:
		return 0, &Decision{Rejection: notOpen}
	case !c.UpTo:
		return added, checkFunds(v, added, false)
	}
	if counts, increased := limitDeltas(v, next); increased && v.Limits == nil {
		return 0, &Decision{Need: NeedLimits, Counts: counts}
	}
	added = v.withinLimits(added)
	if d := checkFunds(v, added, true); d != nil && d.Rejection == nil {
		return 0, d
	}
	exhausted := func(l LimitView) bool { return l.Use.Money && l.Limit != nil && l.Limit.Active(v.Now) && l.Left <= 0 }
	if slices.ContainsFunc(v.Limits, exhausted) {
		return 0, nil
	}
	return max(0, min(added, v.ownFunds())), nil
}

// acceptAdjustment builds the decision that replaces the attempt a with its adjusted copy, next. If the attempt's
// last entry was also an adjustment, the new receipt replaces the previous one, so the row does not grow.
func acceptAdjustment(v *View, c *Command, a, next *Attempt) Decision {
	prev := a.lastEntry()
	if prev.Adjustment == nil || prev.Adjustment.Event != v.Row.EventSeq || len(prev.Grants) > MaxGrants {
		prev = nil
	}
	added := next.Leg.Held - a.Leg.Held
	ch := change{
		attempt: *next, entry: EntryAdjust, amount: next.Leg.Amount, cause: fmt.Sprint("revision ", c.Step.Revision),
		delta: Balances{Available: -added, Reserved: added},
	}
	if c.Step.Undo {
		ch.cause += " undone"
	}
	if prev != nil {
		ch.refers = prev.Outcome.Seq
	}
	var pendingQuote *Quote
	if a.settledBefore(nil) {
		withoutQuote := *c
		pendingQuote, withoutQuote.Quote = editQuote(c, a), nil
		c = &withoutQuote
	}
	d := accept(v, c, ch)
	if d.Entry == nil {
		return d
	}
	adj := &Adjustment{Revision: c.Step.Revision, Entries: 1, Event: d.Entry.EventSeq, Discarded: c.Step.Discard, Quote: pendingQuote}
	if v.payer().Grants != nil || v.Wallets != nil {
		adj.Payers = sumGrants(d.Attempt.payers())
	}
	if v.Wallets != nil {
		adj.Payers = abridge(adj.Payers)
	} else if len(adj.Payers) > MaxGrants+1 && added > 0 && !c.Step.Undo {
		return reject(&Rejection{Code: OperationLimit, Message: fmt.Sprintf("the hold would draw on more than %d grants", MaxGrants)})
	}
	rc := d.Attempt.lastEntry()
	rc.Adjustment = adj
	if c.Quote != nil {
		d.Allocation = allocate(c.Quote, c.Quote.total())
	}
	if prev == nil {
		for i := range len(d.Attempt.Receipts) - 1 {
			d.Attempt.Receipts[i].dropQuote()
		}
		return d
	}
	adj.Entries += prev.Adjustment.Entries
	rc.Grants = sumGrants(slices.Concat(prev.Grants, rc.Grants))
	if c.Quote == nil {
		rc.Request = prev.Request // keep the earlier request, because the attempt's quote may be stored only there
	}
	d.Attempt.Receipts = slices.DeleteFunc(d.Attempt.Receipts, func(r Receipt) bool { return r.Adjustment == prev.Adjustment })
	return d
}
