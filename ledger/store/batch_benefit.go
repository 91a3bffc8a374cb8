package store

import (
	"errors"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/internal/books"
	"github.com/coffer-ledger/coffer/ledger/store/internal/rows"
	"github.com/coffer-ledger/coffer/ledger/store/internal/usage"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// runBenefit runs a command on one benefit of an order, unless an earlier command on that benefit was rerouted.
func (b *batch) runBenefit(c *ledger.Command, out *Applied) error {
	if first := b.rerouted[c.Key]; first != nil {
		out.Reroute, out.Budget = first.Reroute, first.Budget
		return nil
	}
	row := b.rows.Row(c.Key)
	err := b.decide(row.Value.Retarget(c), row, row.Value.Fence, out)
	if out.Reroute != nil {
		if b.rerouted == nil {
			b.rerouted = map[ledger.OrderKey]*Applied{}
		}
		b.rerouted[c.Key] = out
	}
	return err
}

// decide decides and applies a command on one benefit, as if its row had the given fence.
func (b *batch) decide(c *ledger.Command, row *rows.Row, fence uint64, out *Applied) (err error) {
	if err := b.checkFeatureFormat(c); err != nil {
		return err
	}
	v := &b.decideView
	*v = ledger.View{Now: b.now, Row: &row.Value, Format: b.format, Scratch: &b.scratch}
	if v.BackupEnd, err = b.backupEnd(c); err != nil {
		return err
	}
	b.books.Resent = c.By.Resent // a step has the sender of its change, whichever command runs it
	if fence != row.Value.Fence {
		b.stepRow = row.Value
		b.stepRow.Fence, v.Row = fence, &b.stepRow
	}
	if a := v.Row.Attempt(c.Attempt); a == nil || !a.State.HasLeg() { // a retry needs no code
		if c, err = b.withImpliedBudgets(c); err != nil {
			return err
		}
	} else {
		c = c.WithoutGuesses()
	}
	bucket, reroute, err := b.findBucket(c, v)
	if err != nil {
		return err
	}
	out.Budget, out.Reroute = v.Budget, reroute
	if reroute != nil {
		return nil
	}
	if bucket != nil {
		v.Bucket = &bucket.Value
		v.Wallets = b.books.WalletsFor(v.Budget, b.format)
		if err := b.books.Refresh(v.Bucket, b.format); err != nil {
			return err
		}
	}
	merged, err := b.books.Merged(v.Bucket, b.format)
	if err != nil {
		return err
	}
	var sink *books.Bucket
	for range 7 { // at most six loads (code, limits, allocation, pull, and a sink or twice merged credits), then the decision
		var d ledger.Decision
		if err = b.books.WithLots(func() { d = ledger.Decide(v, c) }); err != nil {
			return err
		}
		switch d.Need {
		case ledger.NeedCode:
			err = b.loadCode(c, v)
		case ledger.NeedLimits:
			if c.Op.Opens() {
				err = b.loadLimits(c, row, v)
			} else {
				err = b.loadReacquiredLimits(c, d.Counts, v)
			}
		case ledger.NeedPull:
			err = b.books.Pull(v, bucket, d.Short, c.UpTo, b.actor(c))
		case ledger.NeedAllocation:
			err = b.rows.LoadAllocation(c, v)
		case ledger.NeedSink:
			sink, err = b.books.Sink(v, &d, b.actor(c))
		default:
			if merged != nil && merged.Fetch(&d, v.Row.Attempt(c.Attempt), b.actor(c)) {
				continue
			}

			var credits *ledger.Command
			credits, err = b.finalizeDecision(c, v, &d)
			if err == nil {
				b.write(c, row, bucket, sink, &d, out)
			}
			if err == nil && credits != nil && d.Rejection == nil {
				err = b.moveCredits(credits, refundedOf(d.Attempt))
			}

			merged.Settle(d.Attempt, b.actor(c))
			if err == nil && d.Continues {
				return b.continueCommand(c, row, fence, out)
			}
			return err
		}
		if err != nil {
			return err
		}
	}
	return &ledger.Rejection{Code: ledger.Internal, Message: "the command could not be decided"}
}

// continueCommand decides the rest of a command, whose approval has covered all of it.
func (b *batch) continueCommand(c *ledger.Command, row *rows.Row, fence uint64, out *Applied) error {
	b.continuing = true
	defer func() { b.continuing = false }()

	return b.decide(c, row, fence, out)
}

// finalizeDecision applies approval rules and format checks to a decision, adds details to its rejection, and updates
// its cases. It returns the result of [batch.planCredits].
func (b *batch) finalizeDecision(c *ledger.Command, v *ledger.View, d *ledger.Decision) (credits *ledger.Command, err error) {
	credits, err = b.planCredits(c, d)
	if err != nil {
		return nil, err
	}

	if !b.continuing {
		if err := b.review.AdmitBenefit(c, v, d); err != nil {
			return nil, err
		}
	}
	addCurrency(d.Rejection, v.Budget)
	b.clarifyRejection(d.Rejection, c, v)
	if err := b.noteDemand(c, v.Budget, d.Rejection); err != nil {
		return nil, err
	}
	if r := d.Rejection; r != nil && r.Code == ledger.WrongRegion {
		if d.Rejection, err = b.s.Regions.Redirect(b.tx.Snapshot(), r); err != nil {
			return nil, err
		}
	}
	if c.Op == ledger.OpCommit && d.Allocation != nil { // older releases cannot audit such a commit
		if err := b.require(schema.Format3, "a commit with a quote"); err != nil {
			return nil, err
		}
	}
	if c.Grant != nil && d.Rejection == nil && !d.Result.Replayed {
		if err := b.checkGrant(c.Grant, v.Budget); err != nil {
			return nil, err
		}
	}
	return credits, b.review.ChangeCases(v, d)
}

// findBucket sets v.Budget and returns the command's bucket, or the ID to reroute to if that bucket is not part of the
// batch. It returns neither if the command needs no bucket.
func (b *batch) findBucket(c *ledger.Command, v *ledger.View) (bucket *books.Bucket, reroute *ledger.BucketID, err error) {
	id := ledger.BucketID{Budget: c.Budget}
	a := v.Row.Attempt(c.Attempt)
	hasLeg := a != nil && a.State.HasLeg()
	if hasLeg {
		id = a.Leg.Bucket
	} else if !c.Op.Opens() {
		return nil, nil, nil
	}
	v.Budget, err = b.books.Budget(id.Budget)
	switch {
	case err != nil, v.Budget == nil && !hasLeg:
		return nil, nil, err
	case v.Budget == nil:
		return nil, nil, schema.Corrupt("budget "+id.Budget.String(), fmt.Errorf("row is missing, but reservation %s refers to it", c.Key))
	case !hasLeg:
		id = v.Budget.Route(c.Key)
	}
	bucket = b.books.Owned(id)
	switch {
	case bucket == nil:
		return nil, new(id), nil
	case !bucket.Exists:
		return nil, nil, schema.Corrupt("bucket "+id.String(), errors.New("row is missing"))
	}
	return bucket, nil, nil
}

// write applies a decision to the batch's cached rows.
func (b *batch) write(c *ledger.Command, row *rows.Row, bucket, sink *books.Bucket, d *ledger.Decision, out *Applied) {
	b.applying = true
	b.books.Apply(c, d, bucket, sink, b.actor(c))
	if d.Entry != nil {
		bucket.Value.CountHeld(row.Value.Attempt(d.Attempt.Number), d.Attempt)
	}
	b.rows.Apply(c, d, row)
	b.usage.Add(d.Attempt, d.Counts)
	b.usage.NoteCause(c, d)
	b.applying = false
	if d.Rejection != nil {
		out.Err = d.Rejection
		return
	}
	out.Result = d.Result
}

// loadCode loads the state of the command's code into v.
func (b *batch) loadCode(c *ledger.Command, v *ledger.View) error {
	if err := b.require(schema.Format3, "a coupon code"); err != nil {
		return err
	}
	if !c.Op.Opens() {
		return b.codes.CheckHeld(c.Key.Tenant, v.Row.Attempt(c.Attempt), v)
	}
	return b.codes.Check(c, v)
}

// loadLimits loads the limits of a command that opens an attempt into v.
func (b *batch) loadLimits(c *ledger.Command, row *rows.Row, v *ledger.View) error {
	views, r, err := b.limitViews(v.Budget, c, row)
	if err != nil {
		return err
	}
	if r != nil {
		return r
	}
	claim := usage.Claim{Step: c.Step, Attributes: c.Attributes, Bucket: v.Bucket.ID, UpTo: c.UpTo}
	for i := range views {
		claim.Amount = views[i].Use.Opening(c.Amount)
		if views[i].Left, err = b.usage.Remaining(&views[i], claim); err != nil {
			return err
		}
	}
	v.Limits = views
	return nil
}

// loadReacquiredLimits loads the limits for a command, such as a late commit, that takes back usage after the attempt
// has released it. counts is the change in usage of each limit.
func (b *batch) loadReacquiredLimits(c *ledger.Command, counts []int64, v *ledger.View) (err error) {
	a := v.Row.Attempt(c.Attempt)
	v.Limits = make([]ledger.LimitView, len(a.Uses))
	for i := range a.Uses {
		view := &v.Limits[i]
		view.Use = a.Uses[i]
		switch {
		case counts[i] <= 0:
		case view.Use.CodeID() != "":
			err = b.codes.Reacquire(c, a, view)
		default:
			err = b.usage.Reacquire(c, a, view, counts[i])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// clarifyRejection rewords r if its generic message would be misleading for c. r may be nil.
func (b *batch) clarifyRejection(r *ledger.Rejection, c *ledger.Command, v *ledger.View) {
	switch {
	case r == nil:
	case r.Code == ledger.InsufficientBudget && c.Op == ledger.OpAdjust:
		r.Message = "is the increase, which " + r.Message
	case r.Code == ledger.LimitReachedCode && !c.Op.Opens():
		b.codes.Clarify(r, c.Key.Tenant, v.Row.Attempt(c.Attempt))
	}
}
