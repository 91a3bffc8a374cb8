package store

import (
	"errors"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/internal/books"
	"github.com/coffer-ledger/coffer/ledger/store/internal/rows"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxDecisions is the number of times that a command may be decided. It needs at most five loads before the last: its code,
// limits and allocation, a pull and a sink.
const maxDecisions = 6

// benefitRows holds the cached rows that a command on one benefit may change.
type benefitRows struct {
	reservation *rows.Row
	// bucket is nil if the command needs none, and sink until a decision has asked for it.
	bucket, sink *books.Bucket
}

// runBenefit runs a command on one benefit of an order, unless an earlier command on that benefit was rerouted.
func (b *batch) runBenefit(c *ledger.Command, out *Applied) error {
	earlier := b.rerouted[c.Key]
	if earlier != nil {
		out.Reroute = earlier.Reroute
		out.Budget = earlier.Budget
		return nil
	}

	row := b.rows.Row(c.Key)
	c, err := b.retarget(c, row)
	if err != nil {
		return err
	}

	// The order is loaded if the row can belong to one. An overfull order takes nothing but commands on single benefits.
	if o := b.rows.Order(wholeOrder(c.Key)); o != nil && o.Unusable == nil {
		if r := o.CheckSingle(c, &row.Value); r != nil {
			return r
		}
	}

	err = b.decide(c, row, row.Value.Fence, out)

	if out.Reroute != nil {
		if b.rerouted == nil {
			b.rerouted = map[ledger.OrderKey]*Applied{}
		}
		b.rerouted[c.Key] = out
	}
	return err
}

// retarget returns c for the attempt that it means.
func (b *batch) retarget(c *ledger.Command, row *rows.Row) (*ledger.Command, error) {
	if c.Stage != 0 {
		return b.resolveTotal(c, row)
	}
	return row.Value.Retarget(c), nil
}

// decide decides and applies a command on one benefit, as if its row had the given fence. The command is a caller's, or a
// step of a command on a whole order.
func (b *batch) decide(c *ledger.Command, row *rows.Row, fence uint64, out *Applied) error {
	v, err := b.resetView(c, row, fence)
	if err != nil {
		return err
	}
	b.books.Resent = c.By.Resent // a step has the sender of its change, whichever command runs it

	c, err = b.resolveBudget(c, v)
	if err != nil {
		return err
	}

	bucket, reroute, err := b.findBucket(c, v)
	if err != nil {
		return err
	}
	out.Budget = v.Budget
	out.Reroute = reroute
	if reroute != nil {
		return nil
	}

	target := benefitRows{reservation: row, bucket: bucket}
	if err := b.loadBucket(v, &target); err != nil {
		return err
	}

	var d ledger.Decision
	if err := b.reachDecision(c, v, &target, &d); err != nil {
		return err
	}

	err = b.carryOut(c, v, &target, &d, out)
	if err != nil || !d.Continues {
		return err
	}
	return b.continueCommand(c, row, fence, out)
}

// resetView returns the batch's view, with only the reservation of a new command in it.
func (b *batch) resetView(c *ledger.Command, row *rows.Row, fence uint64) (v *ledger.View, err error) {
	v = &b.decideView
	*v = ledger.View{Now: b.now, Row: &row.Value, Scratch: &b.scratch, Raised: b.s.db.KnownFormat() >= schema.Format11}

	v.BackupEnd, err = b.backupEnd(c)
	if err != nil {
		return nil, err
	}

	// Only the decision sees another fence, so it gets a copy of the row.
	if fence != row.Value.Fence {
		b.stepRow = row.Value
		b.stepRow.Fence = fence
		v.Row = &b.stepRow
	}
	return v, nil
}

// resolveBudget returns c with the budget that its code implies. A retry needs no code, because its attempt has a bucket.
func (b *batch) resolveBudget(c *ledger.Command, v *ledger.View) (*ledger.Command, error) {
	if hasBucket(v.Row.Attempt(c.Attempt)) {
		return c.WithoutGuesses(), nil
	}

	c, err := b.withImpliedBudgets(c)
	if err != nil {
		return nil, err
	}
	return b.withoutMistypedCode(c)
}

// hasBucket reports whether an attempt, which may be nil, is bound to a bucket.
func hasBucket(a *ledger.Attempt) bool { return a != nil && a.State.HasLeg() }

// findBucket sets v.Budget and returns the command's bucket, or the ID to reroute to if that bucket is not part of the
// batch. It returns neither if the command needs no bucket.
func (b *batch) findBucket(c *ledger.Command, v *ledger.View) (bucket *books.Bucket, reroute *ledger.BucketID, err error) {
	id, needed, err := b.routeBenefit(c, v)
	if err != nil || !needed {
		return nil, nil, err
	}

	bucket = b.books.Owned(id)
	if bucket == nil {
		return nil, new(id), nil
	}
	if !bucket.Exists {
		return nil, nil, schema.Corrupt("bucket "+id.String(), errors.New("row is missing"))
	}
	return bucket, nil, nil
}

// routeBenefit sets v.Budget and returns the ID of the command's bucket, or false if it needs none.
func (b *batch) routeBenefit(c *ledger.Command, v *ledger.View) (id ledger.BucketID, needed bool, err error) {
	// An attempt stays in the bucket that it was opened in.
	a := v.Row.Attempt(c.Attempt)
	if hasBucket(a) {
		id = a.Leg.Bucket
		v.Budget, err = b.books.Budget(id.Budget)
		if err == nil && v.Budget == nil {
			err = schema.Corrupt("budget "+id.Budget.String(), fmt.Errorf("row is missing, but reservation %s refers to it", c.Key))
		}
		return id, true, err
	}

	// A command such as a release that overtakes its hold moves no money.
	if !c.Op.Opens() {
		return id, false, nil
	}

	// If the budget does not exist, the decision rejects the command.
	v.Budget, err = b.books.Budget(c.Budget)
	if err != nil || v.Budget == nil {
		return id, false, err
	}
	return v.Budget.Route(c.Key), true, nil
}

// loadBucket adds the command's bucket, if it has one, to v. A wallet's plans and expiries are brought up to date first.
func (b *batch) loadBucket(v *ledger.View, target *benefitRows) error {
	if target.bucket == nil {
		return nil
	}

	v.Bucket = &target.bucket.Value
	v.Wallets = b.books.WalletsFor(v.Budget)
	return b.books.Refresh(v.Bucket)
}

// reachDecision sets d to the complete decision on c. [ledger.Decide] reads nothing, so it names what it lacks in v, and is
// called again once that is there.
func (b *batch) reachDecision(c *ledger.Command, v *ledger.View, target *benefitRows, d *ledger.Decision) error {
	for range maxDecisions {
		if err := b.books.WithLots(func() { *d = ledger.Decide(v, c) }); err != nil {
			return err
		}

		if d.Need == ledger.NeedNothing {
			return nil
		}
		if err := b.supply(c, v, target, d); err != nil {
			return err
		}
	}
	return &ledger.Rejection{Code: ledger.Internal, Message: "the command could not be decided"}
}

// supply adds to v what the incomplete decision d needs.
func (b *batch) supply(c *ledger.Command, v *ledger.View, target *benefitRows, d *ledger.Decision) (err error) {
	switch d.Need {
	case ledger.NeedCode:
		return b.loadCode(c, v)
	case ledger.NeedLimits:
		if c.Op.Opens() {
			return b.loadLimits(c, target.reservation, v)
		}
		return b.loadReacquiredLimits(c, d.Counts, v)
	case ledger.NeedPull:
		return b.books.Pull(v, target.bucket, d.Short, c.UpTo, c.By.Person)
	case ledger.NeedAllocation:
		return b.rows.LoadAllocation(c, v)
	case ledger.NeedCorrection:
		v.Correction, err = b.rows.Correction(c.Key)
	case ledger.NeedSink:
		target.sink, err = b.books.Sink(v, d, c.By.Person)
	}
	return err
}

// loadCode loads the state of the command's code into v.
func (b *batch) loadCode(c *ledger.Command, v *ledger.View) error {
	if !c.Op.Opens() {
		return b.codes.CheckHeld(c.Key.Tenant, v.Row.Attempt(c.Attempt), v)
	}
	if err := b.codes.Check(c, v); err != nil || v.Code.Refusal != nil {
		return err
	}

	// A coupon of 10 that one ID reserved under three keys would give 30. A gift card is money, and may pay several benefits.
	if isCoupon := v.Budget != nil && v.Budget.Kind != ledger.KindWallet; !isCoupon {
		return nil
	}
	repeated, err := b.rows.HasCodeElsewhere(c)
	if repeated {
		v.Code.Refusal = ledger.RefuseCode(ledger.CodeRepeated)
	}
	return err
}

// carryOut applies a complete decision to the overlay, unless a rule of the store forbids it.
func (b *batch) carryOut(c *ledger.Command, v *ledger.View, target *benefitRows, d *ledger.Decision, out *Applied) error {
	// The refund of a redemption also takes its credits out of the wallet, and the undo of that refund puts them back.
	credits, err := b.planCredits(c, d)
	if err != nil {
		return err
	}

	if err := b.finalizeDecision(c, v, d); err != nil {
		return err
	}

	if spends(d) {
		if err := b.usage.WatchSpending(d.Attempt); err != nil {
			return err
		}
	}

	b.write(c, target, d)
	if d.Rejection != nil {
		out.Err = d.Rejection
		return nil //nolint:nilerr // a rejection is the command's result, and aborts nothing
	}
	out.Result = d.Result

	if credits == nil {
		return nil
	}
	return b.moveCredits(credits, refundedOf(d.Attempt))
}

// finalizeDecision applies approval rules to a decision, adds details to its rejection, and updates its cases.
func (b *batch) finalizeDecision(c *ledger.Command, v *ledger.View, d *ledger.Decision) error {
	if !b.continuing {
		if err := b.review.AdmitBenefit(c, v, d); err != nil {
			return err
		}
	}

	if d.Rejection != nil {
		if err := b.finalizeRejection(c, v, d); err != nil {
			return err
		}
	}

	// A campaign must not pay 10 for a code whose credits the wallet then refuses.
	takesEffect := d.Rejection == nil && !d.Result.Replayed
	if c.Grant != nil && takesEffect {
		if err := b.checkGrant(c, v.Budget); err != nil {
			return err
		}
	}

	return b.review.ChangeCases(v, d)
}

// finalizeRejection adds what only the store knows to the rejection of d, and notes it if another region could help.
func (b *batch) finalizeRejection(c *ledger.Command, v *ledger.View, d *ledger.Decision) (err error) {
	r := d.Rejection
	addCurrency(r, v.Budget)

	// The generic message would be misleading for these commands.
	switch {
	case r.Code == ledger.InsufficientBudget && c.Op == ledger.OpAdjust:
		r.Message = "is the increase, which " + r.Message
	case r.Code == ledger.LimitReachedCode && !c.Op.Opens():
		b.codes.Clarify(r, c.Key.Tenant, v.Row.Attempt(c.Attempt))
	}

	if err := b.noteDemand(c, v.Budget, r); err != nil {
		return err
	}

	if r.Code == ledger.WrongRegion {
		d.Rejection, err = b.s.Regions.Redirect(b.tx.Snapshot(), r)
	}
	return err
}

// spends reports whether a decision raises what its attempt has spent, net of refunds.
func spends(d *ledger.Decision) bool {
	return d.Entry != nil && d.Entry.Delta.Committed > d.Entry.Delta.Reversed
}

// write applies a decision to the batch's cached rows. A rejection may have something to write too, such as its record.
func (b *batch) write(c *ledger.Command, target *benefitRows, d *ledger.Decision) {
	b.applying = true

	b.books.Apply(c, d, target.bucket, target.sink, c.By.Person)
	if d.Entry != nil {
		before := target.reservation.Value.Attempt(d.Attempt.Number)
		target.bucket.Value.CountHeld(before, d.Attempt)
		b.census.count(c.Key, before, d, b.now)
	}
	if d.RefusesWork(c) {
		b.books.AlertRefusal(target.bucket)
	}

	b.rows.Apply(c, d, target.reservation)
	b.usage.Add(d.Attempt, d.Counts)
	b.usage.NoteCause(c, d, spends(d))

	b.applying = false
}

// continueCommand decides the rest of a command, whose approval has covered all of it.
func (b *batch) continueCommand(c *ledger.Command, row *rows.Row, fence uint64, out *Applied) error {
	b.continuing = true
	defer func() { b.continuing = false }()

	return b.decide(c, row, fence, out)
}
