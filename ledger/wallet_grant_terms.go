package ledger

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// MaxPlanBytes is the maximum length of a plan's name.
const MaxPlanBytes = 64

// Terms holds the fields of commands on grants and plans, and the start and expiry times of a Fund command.
type Terms struct {
	// Name is the key of the grant, or the name of the plan, that the command acts on. For Close, it is the wallet
	// to merge into, and for Fund the grant that it replaces.
	Name string
	// Starts is the start of a grant, or the anchor of a plan. Ends is the expiry of a grant, or the time after which a
	// plan starts no new period.
	Starts, Ends time.Time
	// Per and Zone define a plan's periods. Rollover is the maximum number of unspent credits carried into the next
	// period.
	Per      Period
	Zone     string
	Rollover int64
	// Immediate ends the plan's current period, so that changed terms apply now.
	Immediate bool
	// Spent and Size are the choices of a void or its undo. Total is how much of its grant a void of the size InTotal leaves
	// gone.
	Spent SpentRule
	Size  VoidSize
	Total int64
	// Overage makes the amount of a grant a maximum, of which it grants what the wallet owes.
	Overage bool
	// Renewal is set for a grant that ends others.
	Renewal *Renewal
	// Payment is the name of the payment that a grant belongs to, if package purchase has derived it. Such a grant may have
	// ended already.
	Payment string
	// Free marks the credits of a grant or plan as not paid for.
	Free bool
	// Replaced makes a void take back the grant's expired credits too, because a new grant stands for all of it.
	Replaced bool
	// Successor is that new grant, if it exists already. It pays for the spent part before any other credits do.
	Successor string
	// Into is the wallet that receives a transfer.
	Into string
	// Notice, if positive, is how long before a grant's expiry the note grant.expiring is published.
	Notice time.Duration
	// PaidBy is the order with which a campaign pays for a grant, or empty; see [Command.PayingOrder].
	PaidBy string
	// Order is the order whose debt a grant pays as store credit, or empty.
	Order string
	// Forfeit books what a defund takes from a wallet as breakage.
	Forfeit bool
	// Amends makes a SetPlan keep the plan's terms for which it has the zero value, except for those in Cleared.
	Amends  bool
	Cleared PlanTerms
}

// terms returns the command's terms, which are zero if it has none.
func (c *Command) terms() Terms {
	if c.Terms == nil {
		return Terms{}
	}
	return *c.Terms
}

// Renewal returns what a Fund says of the grants that it replaces, or nil.
func (c *Command) Renewal() *Renewal { return c.terms().Renewal }

// Payment returns the [Terms.Payment] of a Fund, or "".
func (c *Command) Payment() string { return c.terms().Payment }

// onGrants reports whether o acts on one of a wallet's grants or plans.
func (o Op) onGrants() bool { return o >= OpVoidGrant && o <= OpEndPlan || o == OpUndoVoid }

// onOneGrant reports whether o acts on a grant that it names.
func (o Op) onOneGrant() bool { return o == OpVoidGrant || o == OpUndoVoid || o == OpUpdateGrant }

// ApprovedAs returns the operation whose approval rules also apply to o: FUND for commands that add or prolong credits,
// DEFUND for a void or a transfer, and those of single benefits for the refund of an order. For other commands it returns o.
func (o Op) ApprovedAs() Op {
	switch o {
	case OpSetPlan, OpUpdateGrant, OpUndoVoid:
		return OpFund
	case OpVoidGrant, OpTransferCredits:
		return OpDefund
	case OpRefundOrder, OpWaive:
		return OpReverse
	case OpUndoRefund:
		return OpReinstate
	}
	return o
}

// NamedGrant returns the key of the grant that the command changes, or "". The store must load its receipt.
func (c *Command) NamedGrant() string {
	if c.Op.onOneGrant() {
		return c.terms().Name
	}
	return ""
}

// PayingOrder returns the reservation that must have paid the amount of a FUND, or false if there is none.
func (c *Command) PayingOrder() (OrderKey, bool) {
	order := c.terms().PaidBy
	return OrderKey{Tenant: c.Budget.Tenant, Order: order, Benefit: "credits"}, order != ""
}

// termValues returns the canonical values of a command on a grant or plan, in the order of canonicalFields.
func (c *Command) termValues() []string {
	t := c.terms()
	values := []string{c.Op.String(), c.Budget.String(), t.Name}
	switch c.Op {
	case OpVoidGrant:
		return append(values, strconv.FormatBool(t.Spent == KeepSpent))
	case OpUndoVoid:
		return append(values, itoa(c.Amount))
	case OpUpdateGrant:
		return append(values, cmp.Or(formatTime(t.Ends), "never"))
	case OpTransferCredits:
		return append(values, t.Into, itoa(c.Amount), c.Currency)
	case OpSetPlan:
		return append(values, itoa(c.Amount), c.Currency, t.Per.String(), formatTime(t.Starts), t.Zone, itoa(t.Rollover),
			itoa(int64(c.Priority)), strings.Join(c.Kinds, ","), formatTime(t.Ends), strconv.FormatBool(t.Immediate))
	}
	return values
}

// checkGrantCommand validates a command on a grant or plan.
func (c *Command) checkGrantCommand() *Rejection {
	t := c.terms()
	if c.Op.onOneGrant() {
		return cmp.Or(c.checkVoidedAmount(), checkID("grant", t.Name), checkGrantTime("expire_time", t.Ends))
	}
	if r := checkID("plan", t.Name); r != nil || c.Op == OpEndPlan {
		return r
	}
	if t.Amends { // setPlan checks the terms again, with those that stay
		t.Per = cmp.Or(t.Per, PerDay)
	}
	switch {
	case len(t.Name) > MaxPlanBytes:
		return Invalid("plan", Excerpt(t.Name), fmt.Sprintf("up to %d bytes", MaxPlanBytes), "is too long")
	case t.Per < PerDay || t.Per > PerYear:
		return Invalid("period", t.Per.String(), "DAY, WEEK, MONTH or YEAR", "is not a period of a plan")
	case c.Amount > MaxSum:
		return Invalid("amount_minor", itoa(c.Amount), "1 to "+itoa(MaxSum)+" minor units", "is out of range")
	case t.Rollover < 0 || t.Rollover > MaxSum:
		return Invalid("rollover_cap_minor", itoa(t.Rollover), "0 to "+itoa(MaxSum)+" minor units", "is out of range")
	case !t.Ends.IsZero() && !t.Ends.After(t.Starts):
		return Invalid("end_time", formatTime(t.Ends), "after "+formatTime(t.Starts), "is not after the anchor")
	}
	cycle := Cycle{Per: t.Per, Anchor: t.Starts, Zone: t.Zone}
	if t.Starts.IsZero() { // the anchor is set when the command runs, so validate with a placeholder
		cycle.Anchor = time.Date(minAnchorYear, 1, 1, 0, 0, 0, 0, time.UTC)
	}
	return cmp.Or(
		checkAmount("amount_minor", c.Amount), CheckUnit("currency", c.Currency), cycle.Check(), CheckPortableZone(t.Zone),
		checkGrantTime("end_time", t.Ends), c.checkTerms(),
	)
}

// checkGrantTimes validates the start and expiry times of a Fund command.
func (c *Command) checkGrantTimes() *Rejection {
	t := c.terms()
	switch {
	case c.Op != OpFund:
		return nil
	case t.Notice < 0 || t.Notice > MaxGrantLife:
		return Invalid("notice", t.Notice.String(), "up to "+MaxGrantLife.String(), "is out of range")
	case t.Notice != 0 && t.Ends.IsZero() && c.TTL == 0:
		return Invalid("notice", t.Notice.String(), "with expire_time or expires_in", "needs an expiry")
	case !t.Ends.IsZero() && c.TTL != 0:
		return Invalid("expire_time", formatTime(t.Ends), "either expire_time or expires_in", "cannot be combined with expires_in")
	case !t.Ends.IsZero() && !t.Ends.After(t.Starts):
		return Invalid("expire_time", formatTime(t.Ends), "after "+formatTime(t.Starts), "is not after the start")
	}
	return cmp.Or(checkGrantTime("start_time", t.Starts), checkGrantTime("expire_time", t.Ends))
}

func checkGrantTime(field string, t time.Time) *Rejection {
	if y := t.UTC().Year(); !t.IsZero() && (y < minAnchorYear || y > maxAnchorYear) {
		return Invalid(field, formatTime(t), fmt.Sprintf("a time in the years %d to %d", minAnchorYear, maxAnchorYear), "is out of range")
	}
	return nil
}

// checkFuture rejects a time that has passed. The zero time means never and is accepted.
func checkFuture(field string, t, now time.Time) *Rejection {
	if t.IsZero() || t.After(now) {
		return nil
	}
	return Invalid(field, formatTime(t), "after "+formatTime(now), "is in the past")
}

// grantExpiry returns the expiry of a grant that is created now, or zero if the grant never expires. A nonzero lifetime
// counts from the grant's start time, or from now if it has none.
func grantExpiry(t Terms, lifetime time.Duration, now time.Time) time.Time {
	switch {
	case lifetime == 0:
		return t.Ends
	case t.Starts.IsZero():
		return now.Add(lifetime)
	}
	return t.Starts.Add(lifetime)
}

// requestTime returns a time field of the receipt's request, or zero if the field is absent.
func (r *BudgetReceipt) requestTime(field string) time.Time {
	t, _ := time.Parse(time.RFC3339, requestField(r.Op, r.Request, field)) // an absent field gives the zero time
	return t
}

// GrantExpiry returns the expiry that the receipt's FUND gave its grant, or zero if there is none.
func (r *BudgetReceipt) GrantExpiry() time.Time {
	lifetime, _ := requestInt(r.Op, r.Request, "expires_in_ms")
	return grantExpiry(Terms{Starts: r.requestTime("start_time"), Ends: r.requestTime("expire_time")}, time.Duration(lifetime)*time.Millisecond, r.At)
}

// Scheduled reports whether the receipt's command wrote a SCHEDULE entry, and has left any credits to an ISSUE.
func (r *BudgetReceipt) Scheduled() bool {
	movesCredits := r.Op == OpVoidGrant || r.Op == OpUndoVoid
	if r.Op != OpFund {
		return r.Op.onGrants() && !movesCredits
	}
	return r.requestTime("start_time").After(r.At) || requestField(OpFund, r.Request, "overage") != ""
}
