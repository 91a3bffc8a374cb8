package order

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// site is where the remaining steps of a phase run.
type site uint8

const (
	here        site = iota // all in this transaction
	partlyHere              // some in this transaction, after which the rest is placed again
	otherBucket             // the command moves to another bucket, and ends the phase there
	inParallel              // the caller runs each step on its bucket, and sends the command again with the results
)

// placement is the decision of [call.place].
type placement struct {
	site site
	// local lists the steps to run now, for partlyHere.
	local []ledger.Command
	// target is the step to whose bucket the command goes next, for otherBucket and inParallel.
	target *ledger.Command
}

// place decides where the steps of the pending phase run. It prefers the fewest transactions. triedHere is set once this
// transaction has run its part of them.
func (c call) place(steps []ledger.Command, triedHere bool) (placement, error) {
	ownsAll, err := c.tx.OwnsBuckets(steps)
	if ownsAll || err != nil {
		return placement{site: here}, err
	}

	// A swap must be atomic, so it runs where its first step belongs and accepts conflicts on the other buckets.
	if c.Pending.Phase == Swap {
		if len(steps) == 0 || steps[0].Budget == c.command.Budget {
			return placement{site: here}, nil
		}
		return placement{site: otherBucket, target: &steps[0]}, nil
	}

	home, alongside, away, err := c.byOwner(steps)
	if err != nil {
		return placement{}, err
	}

	// If only steps alongside could run here, they wait for the other bucket. That takes them along too, so that the phase
	// can still be atomic.
	if len(home) > 0 && !triedHere {
		return placement{site: partlyHere, local: append(home, alongside...)}, nil
	}

	target := &away[0]
	lastBucket := len(home) == 0 && len(away) == 1
	movedInVain := target.Budget == c.command.Budget && target.Key.Benefit == c.command.Order.Via // as after a reshard
	if lastBucket && !movedInVain && !target.Budget.IsZero() {
		return placement{site: otherBucket, target: target}, nil
	}
	return placement{site: inParallel, target: target}, nil
}

// byOwner sorts steps into those of the bucket that runs the command, those of the wallets and other campaigns that
// the transaction has taken along, and the rest.
func (c call) byOwner(steps []ledger.Command) (home, alongside, away []ledger.Command, err error) {
	budget := c.command.Budget
	if hints := c.command.Order.Buckets; len(hints) > 0 {
		budget = hints[0].Budget
	}

	for i := range steps {
		owned, err := c.tx.OwnsBuckets(steps[i : i+1])
		switch {
		case err != nil:
			return nil, nil, nil, err
		case !owned:
			away = append(away, steps[i])
		case steps[i].Budget == budget:
			home = append(home, steps[i])
		default:
			alongside = append(alongside, steps[i])
		}
	}
	return home, alongside, away, nil
}

// runPhases runs the pending change until it is complete, or returns what must happen in other transactions.
func (c call) runPhases() (*ledger.PendingSteps, error) {
	triedHere := false
	for c.Pending != nil {
		steps := phases[c.Pending.Phase].steps(c.Order)
		at, err := c.place(steps, triedHere)
		if err != nil {
			return nil, err
		}

		switch at.site {
		case here:
			err = c.finishPhase(steps)
		case partlyHere:
			// Only the reservations record progress, so a rejected step remains and is decided again.
			_, err = c.tx.Run(at.local)
		case otherBucket:
			return moveTo(at.target), nil
		case inParallel:
			next := moveTo(at.target)
			next.Steps, next.Fence = slices.Clone(steps), c.Fence
			return next, nil
		}
		if err != nil {
			return nil, err
		}
		triedHere = at.site == partlyHere
	}
	return nil, nil
}

// finishPhase runs the last steps of the pending phase in this transaction, and ends the phase.
func (c call) finishPhase(steps []ledger.Command) (err error) {
	var refusals []ledger.Refusal
	if c.Pending.Phase == Swap {
		refusals, err = pendingCart(c.Order).swap(steps, c.tx)
	} else {
		refusals, err = c.tx.Run(steps)
	}
	if err != nil {
		return err
	}
	c.advance(refusals)
	return nil
}

// bringsResults reports whether the command's sender has run the steps of the pending phase in parallel.
func (c call) bringsResults() bool {
	return c.command.Order.Done == c.Fence && c.Pending.Phase != Swap
}

// moveTo returns the instruction to send a command again, to the bucket of one of its steps.
func moveTo(step *ledger.Command) *ledger.PendingSteps {
	return &ledger.PendingSteps{Budget: step.Budget, Via: step.Key.Benefit}
}
