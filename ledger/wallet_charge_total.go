package ledger

import (
	"fmt"
	"slices"
	"time"
)

// A total takes effect as one ordinary step: a settlement of the hold, a late settlement, a partial refund, a release or
// a delivered charge. The step's receipt also has the total, so whatever reads entries and receipts needs no rule for totals.

// RecentCharge is the age up to which a caller with [Caller.LowersOnlyRecent] may lower a charge.
const RecentCharge = 7 * 24 * time.Hour

// settleTotal decides a Settle with a stage. The attempt has a bucket.
func settleTotal(v *View, c *Command, a *Attempt) Decision {
	if c.Currency != "" {
		if r := v.Budget.checkCurrency(c); r != nil {
			return reject(r)
		}
	}
	if a.hasParts() {
		return reject(&Rejection{
			Code: IllegalState, State: a.State.String(), Attempt: a.Number,
			Message: fmt.Sprintf("attempt %d has partial settlements, so it takes no total", a.Number),
			Instead: "send the rest as a settlement without a stage",
		})
	}

	t := newTotal(c.Stage, c.Amount, c.usageToRecord(a))
	switch {
	case c.Stage == StageRunning:
		return recordRunning(v, c, a, t)
	case a.UnpaidCharge() != nil: // that charge stands first, and the total then follows it
		d := billUnpaidCharge(v, c, a)
		d.Continues = d.Entry != nil
		return d
	case !t.replaces(a.totals()):
		return repeatTotal(v, c, a, t)
	}

	// A first total that cannot be billed at all, as from a revoked gift card, is recorded like a rejected settlement.
	d := replaceTotal(v, c, a, t.completedBy(lastTotal(a.totals())))
	if len(a.totals()) == 0 && !a.Paid() {
		return recordUnpaid(v, c, a, d)
	}
	return d
}

// replaceTotal bills or refunds the difference between what the attempt has paid and the total t, which now stands.
func replaceTotal(v *View, c *Command, a *Attempt, t ChargeTotal) Decision {
	if a.IsBilledPlainly() && v.Correction == nil {
		return Decision{Need: NeedCorrection}
	}

	// Support has given back 20 of 90. A total of 100 then leaves 80 spent, and a total of 10 leaves nothing.
	due := max(0, t.Amount-a.goodwill(c.Key)-v.Correction.billed())
	difference := due - a.Leg.spent()

	lowers := difference < 0 || t.Amount < lastTotal(a.totals()).Amount
	if lowers && c.By.LowersOnlyRecent && v.Now.Sub(a.Created) > RecentCharge {
		return reject(&Rejection{
			Code: PermissionDenied, Field: "amount_minor", Value: itoa(t.Amount), State: a.State.String(), Attempt: a.Number,
			Message: "would lower a charge that is older than 7 days, which a gateway may not do",
			Instead: "send the total with the role service, or refund the difference (coffer charge refund)",
		})
	}

	d := applyTotal(v, c, a, t, difference)
	if t.Amount < v.Correction.billed() {
		other := Excerpt(c.Key.Correction().Order)
		d.Result.Warning = new(fmt.Sprintf("charge %s has billed more than this total; refund the difference from that charge", other))
	}
	return d
}

// repeatTotal answers a total that does not replace the standing one. If it repeats that total, it collects what fits of the
// unpaid rest. If it is a late count, it brings the tokens that the total lacks.
func repeatTotal(v *View, c *Command, a *Attempt, t ChargeTotal) Decision {
	standing, owed := lastTotal(a.totals()), a.Owed()

	collects := t.repeats(standing) && owed > 0 && v.fitting(c, a, owed) > 0
	if collects {
		return applyTotal(v, c, a, standing, owed)
	}

	completed := standing.completedBy(t)
	bringsTokens := t.Stage == StageEnded && standing.lacksTokens() && !completed.lacksTokens()
	if bringsTokens {
		return applyTotal(v, c, a, completed, owed)
	}
	return replayTotal(v, c, a)
}

// replayTotal answers with the outcome of what stands, and with the attempt's present amounts.
func replayTotal(v *View, c *Command, a *Attempt) Decision {
	o := presentOutcome(v, a)

	rc := a.StandingTotal()
	if rc == nil {
		rc = a.lastSpending()
	}
	if rc != nil {
		o.Amount, o.Seq, o.At, o.Late, o.Unpaid = rc.Outcome.Amount, rc.Outcome.Seq, rc.Outcome.At, rc.Outcome.Late, rc.Outcome.Unpaid
	}
	return Decision{Result: resultOf(c, o, true)}
}

// applyTotal makes t the standing total. It bills what fits of a positive difference, and refunds a negative one.
func applyTotal(v *View, c *Command, a *Attempt, t ChargeTotal, difference int64) Decision {
	amount := v.fitting(c, a, max(0, difference))
	next := *a

	var d Decision
	switch {
	case a.State == StateReserved && t.IsEmpty():
		d = endHold(v, stepOf(c, a, OpRelease, 0, t), a, EntryRelease, StateReleased)
	case a.State == StateReserved:
		d = commitHeld(v, stepOf(c, a, OpSettle, amount, t), a)
	case difference < 0:
		d = refund(v, stepOf(c, a, OpRefund, -difference, t), a)
	case amount == 0 && t.countsAs(lastTotal(a.totals())):
		d = acceptWithoutEntry(v, stepOf(c, a, OpSettle, 0, t), a)
	default:
		next.Leg.Lapsed = 0
		d = commitReturned(v, stepOf(c, a, OpSettle, amount, t), &next, amount, true)
	}

	d = unlessCardRevoked(v, a, d)
	if !d.accepted() {
		d.Attempt = nil
		return d
	}

	d.Attempt.CaseOpened = a.CaseOpened
	return withTotal(d, t, max(0, difference)-amount)
}

// countsAs reports whether statements show the same usage for both totals.
func (t ChargeTotal) countsAs(other ChargeTotal) bool {
	if t.IsEmpty() || other.IsEmpty() {
		return t.IsEmpty() == other.IsEmpty()
	}
	return t.Usage == other.Usage
}

// stepOf returns the command by which the total t takes effect on the attempt a, which may be nil.
func stepOf(c *Command, a *Attempt, op Op, amount int64, t ChargeTotal) *Command {
	step := *c
	step.Op, step.ID, step.Amount, step.Stage, step.Usage = op, "", amount, 0, nil
	if t.Usage != (ModelUsage{}) {
		step.Usage = &t.Usage
	}

	// The first settlement has no ID, like a plain one.
	if op != OpCharge && (op != OpSettle || a.receipt(op, "") != nil) {
		step.ID = a.unusedID(op, "total")
	}
	return &step
}

// unusedID returns an ID such as "total 2" for a command that has none, and is no repeat.
func (a *Attempt) unusedID(op Op, word string) string {
	for n := 1; ; n++ {
		if id := fmt.Sprintf("%s %d", word, n); a.receipt(op, id) == nil {
			return id
		}
	}
}

// withTotal adds the total to the accepted decision of its step.
func withTotal(d Decision, t ChargeTotal, unpaid int64) Decision {
	a := d.Attempt
	a.CaseOpened = a.CaseOpened || unpaid > 0

	rc := &a.Receipts[len(a.Receipts)-1]
	rc.Stage, rc.Total, rc.Outcome.Unpaid = t.Stage, t.Amount, unpaid
	if t.Usage != (ModelUsage{}) {
		rc.Usage = &t.Usage
	}

	d.Result.Outcome.Unpaid = unpaid
	return d
}

// fitting returns how much of an amount the wallet's bounds let the attempt spend, beyond what it has spent.
//
// A wallet has 2.00 USD, holds it all, and may owe nothing. Of a total of 2.30, 2.00 fit.
func (v *View) fitting(c *Command, a *Attempt, amount int64) int64 {
	held := a.Leg.Held
	if amount <= held {
		return amount
	}
	if a.State != StateReserved {
		v = v.takingBack(c, a, amount)
	}

	// A reclaim is a person's decision, and work without a hold has no estimate. Only the debt cap bounds those.
	if v.reclaiming || a.receipt(OpHold, "") == nil {
		return min(amount, v.roomWithDebt())
	}
	if a.isOverdue() && v.latePolicy(a) != LateReclaim {
		return 0
	}

	settle := &Command{Op: OpSettle}
	room := max(0, v.spendable())
	if v.settlesIntoDebt(settle) {
		room = v.roomWithDebt()
	}

	mostOfHold := addCapped(a.Leg.Amount, v.overCommitLimit(settle, a))
	return max(0, min(amount, held+room, mostOfHold-a.Leg.spent()))
}

// roomWithDebt returns the most that finished work may take from the wallet.
func (v *View) roomWithDebt() int64 {
	return max(0, v.spendable(), v.available()+max(v.debtCap(), v.formerDebt))
}

// isOverdue reports whether the hold has expired or its caller has released it, and nothing is billed.
func (a *Attempt) isOverdue() bool {
	endsHold := func(rc Receipt) bool { return (rc.Op == OpExpire || rc.Op == OpRelease) && rc.Stage == 0 && !rc.Void }
	return a.Leg.Committed == 0 && slices.ContainsFunc(a.Receipts, endsHold)
}

// spent returns what the leg has spent, less refunds.
func (l *Leg) spent() int64 { return l.Committed - l.Reversed }

// goodwill returns the sum of the partial refunds that do not correct the cost.
func (a *Attempt) goodwill(k OrderKey) (sum int64) {
	for i := range a.Receipts {
		rc := &a.Receipts[i]
		isPartialRefund := rc.Op == OpRefund && rc.ID != "" && rc.Stage == 0
		if isPartialRefund && rc.ID != k.Correction().Order {
			sum += rc.Outcome.Amount
		}
	}
	return sum
}

// Correction returns the key of the charge by which the meters of release 0.10.0 raised a plain settlement to its final cost.
// They lowered it by a refund with the same ID.
func (k OrderKey) Correction() OrderKey { return ChargeKey(k.Tenant, k.Order+"-final-1") }

// billed returns what the row of such a charge has billed, or will collect for its case. The row may be nil.
func (r *Reservation) billed() (sum int64) {
	for i := 0; r != nil && i < len(r.Attempts); i++ {
		a := &r.Attempts[i]
		sum += a.Leg.Committed
		if a.UnpaidCharge() != nil {
			sum += a.Leg.Amount
		}
	}
	return sum
}

// settleAfterTotal decides a plain settlement of an attempt that has a total.
func settleAfterTotal(v *View, c *Command, a *Attempt) Decision {
	totals := a.totals()
	hasSameAmount := func(t ChargeTotal) bool { return t.Amount == c.Amount }

	switch standing := lastTotal(totals); {
	case c.Partial:
		return illegalState(c, a, "RESERVED")
	case hasSameAmount(standing):
		return repeatTotal(v, c, a, standing)
	case a.Leg.Committed == 0: // the totals have billed nothing
		return settleTotal(v, c.withStage(StageFinal), a)
	case slices.ContainsFunc(totals, hasSameAmount):
		return replayTotal(v, c, a)
	case c.ID != "":
		return illegalState(c, a, "RESERVED")
	}

	return reject(&Rejection{
		Code: IdempotencyConflict, Fields: []string{"amount_minor"}, State: a.State.String(), Attempt: a.Number,
		Message: fmt.Sprintf("attempt %d is billed for another total", a.Number),
		Instead: "send the cost as a final total (coffer charge settle --stage final)",
	})
}

func (c *Command) withStage(stage Stage) *Command {
	staged := *c
	staged.Stage = stage
	return &staged
}

// reclaimTotal decides a ReclaimCharge of an attempt that has a total. It collects all of the unpaid rest, or nothing. A
// later total may leave a new rest, so only a reclaim that finds none is a replay.
func reclaimTotal(v *View, c *Command, a *Attempt) Decision {
	earlier, owed := a.receipt(c.Op, ""), a.Owed()
	switch {
	case earlier != nil && (earlier.Void || owed == 0):
		return replay(c, a, earlier)
	case owed == 0:
		return acceptWithoutEntry(v, c, a)
	}

	if d := checkCollectable(v, c, a); d != nil {
		return *d
	}

	reclaiming := *v
	reclaiming.reclaiming = true

	d := applyTotal(&reclaiming, c, a, lastTotal(a.totals()), owed)
	if d.Entry != nil && earlier == nil {
		d.Result = addCollectingReceipt(v, c, d.Attempt)
	}
	return d
}
