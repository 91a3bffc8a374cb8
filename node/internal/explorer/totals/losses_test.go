//go:build long

package totals

import (
	"fmt"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
)

// TestLosses loses each message of each short history in turn, reconciles with true files, and applies the repairs.
//
//   - After a lost payment, cancellation or full refund, the order equals the one that has lost nothing.
//   - Any other loss that leaves money wrong has a case.
//   - Once the lost message arrives, the two orders are equal.
//
// The exceptions are in limits_test.go, and each has a case.
func TestLosses(t *testing.T) {
	exploreLosses(t, byCall, 0)
}

func TestLossesOnEveryRoute(t *testing.T) {
	long.Test(t)
	t.Parallel()

	for via, name := range [routes]string{"calls", "facts", "registered payments"} {
		t.Run(name, func(t *testing.T) {
			exploreLosses(t, route(via), 1+setting(t, deeperEnv, 0))
		})
	}
}

func exploreLosses(t *testing.T, via route, deeper int) {
	t.Parallel()
	for _, sc := range shops {
		t.Run(sc.name, func(t *testing.T) {
			t.Parallel()
			s := &lossSearch{
				search:  search{product: newProduct(t, sc.world), reported: map[string]bool{}},
				repairs: map[string]int{}, crossed: map[string]int{},
			}

			start, f := s.follow(routed(sc.start, via))
			if f != nil {
				s.report(f)
				return
			}
			s.eachHistory(start, routed(sc.alphabet, via), sc.depth+deeper, s.loseEach)

			t.Logf("%d losses; %d more change the history; repairs: %v; known limits: %v", s.losses, s.diverged, s.repairs, s.crossed)
			for _, command := range sc.repairs {
				// A statement settles a registered payment without a repair.
				if s.repairs[command] == 0 && via != byRegistration {
					t.Errorf("no loss was repaired by %s", command)
				}
			}
		})
	}
}

type lossSearch struct {
	search
	losses, diverged int
	repairs, crossed map[string]int
}

// eachHistory searches breadth first. Histories that end in the same state stay apart, because their losses differ.
func (s *lossSearch) eachHistory(start *position, alphabet []event, depth int, visit func(end *position)) {
	frontier := []*position{start}
	for range depth {
		var next []*position
		for _, from := range frontier {
			next = append(next, s.successors(from, alphabet)...)
		}
		for _, end := range next {
			visit(end)
		}
		frontier = next
	}
}

func (s *lossSearch) successors(from *position, alphabet []event) (next []*position) {
	for _, e := range alphabet {
		if !canHappen(from, e) {
			continue
		}

		e.rest = from.books.standing(e.payment)
		at, f := s.try(from, e)
		s.report(f)
		if f == nil && at != from && at.got.refusal == "" {
			next = append(next, at)
		}
	}
	return next
}

func (s *lossSearch) loseEach(end *position) {
	both := filesOf(end)
	if f := s.checkAgreement(end, end, both, "an order without a loss"); f != nil {
		s.report(f)
		return
	}

	for _, lost := range end.history() {
		if lost.last.kind == holds || lost.last.kind == expires {
			continue
		}
		s.report(s.checkLoss(end, lost, both))

		// Without a statement, the repair has no ID of the provider, and the late message must claim it.
		if lost == end && isRepairable(end, lost.last, both) && both.statement != nil {
			orderFile := both
			orderFile.statement = nil
			s.report(s.checkLoss(end, lost, orderFile))
		}
	}
}

// checkLoss checks the history that leads to end, without the event that leads to lost.
func (s *lossSearch) checkLoss(end, lost *position, truth files) *fault {
	e := lost.last
	at, same := s.replayWithout(end, lost)
	if !same {
		s.diverged++
		return nil
	}
	s.losses++

	at, repairs, f := s.reconcile(at, truth, e)
	if f != nil {
		return f
	}
	for _, command := range repairs {
		s.repairs[command]++
	}

	loss := fmt.Sprintf("a lost %s of a %s order", messageNames[e.kind], truth.state)
	if f := checkRepaired(at, end, lost, truth, loss); f != nil {
		return f
	}

	at = s.resend(at, e, lost.books)
	f = s.checkAgreement(at, end, truth, "the arrival of "+loss)
	if crossing := crossingOf(end, lost); f != nil && crossing != "" {
		s.crossed[crossing]++
		return s.checkCrossed(at, end, lost, truth)
	}
	return f
}

// checkRepaired checks the order after its repairs.
func checkRepaired(at, end, lost *position, truth files, loss string) *fault {
	e := lost.last
	got, want := at.seen.essence(), end.seen.essence()
	if e.kind == releases && lost.previous.seen.held.sum() == 0 { // a cancelled cart that holds nothing needs no repair
		want.holdsEnded = got.holdsEnded
	}

	switch {
	case isRepairable(end, e, truth) && !holdsUpRefund(end, lost) && got.withoutIDs() != want.withoutIDs():
		return at.fault("the repair of "+loss, "\nwant:     %+v", want)
	case got.money() != want.money() && !got.hasCase():
		return at.fault("the silence about "+loss, "\nwant:     %+v", want)
	}
	return nil
}

var messageNames = map[kind]string{
	pays: "payment", refunds: "refund", refundsAll: "full refund", reverses: "reversal", undoes: "undo", releases: "release",
}

// checkAgreement checks that an order which has had every message needs no repair, and equals the one at end.
func (s *lossSearch) checkAgreement(at, end *position, truth files, what string) *fault {
	at, repairs, f := s.reconcile(at, truth, event{})
	switch {
	case f != nil:
		return f
	case repairs != nil:
		return at.fault(what, "it is repaired by %v", repairs)
	case at.seen.essence() != end.seen.essence():
		return at.fault(what, "\nwant:     %+v", end.seen)
	}
	return s.audit(at)
}

// replayWithout sends the events that follow a lost one. It reports false if the shop would have acted differently,
// because it gets a refusal or another amount to charge.
func (s *lossSearch) replayWithout(end, lost *position) (at *position, same bool) {
	e := lost.last
	at = s.advance(lost.previous, e, func() {
		if e.kind == pays && e.via == byRegistration { // only the result is lost
			s.register(e)
		}
		if e.withGoods { // only the provider's word is lost, because no statement says where the goods are
			s.undoGoods(e.refund)
		}
		s.print("# Lost:", strings.Join(lost.lines, "; "))
	})

	for _, later := range end.since(lost) {
		at = s.resend(at, later.last, later.previous.books)
		if at.got.refusal != "" || later.last.kind == holds && at.got.due != later.got.due {
			return at, false
		}
	}
	return at, true
}

// resend sends an event of another history, from a shop that has these books.
func (s *lossSearch) resend(from *position, e event, b books) *position {
	return s.advance(from, e, func() {
		s.at.books = b
		s.send(e)
	})
}

// isRepairable reports whether an event is a payment, a cancellation or a full refund that the files still show.
func isRepairable(end *position, e event, truth files) bool {
	switch e.kind {
	case pays:
		return !end.books.wasVoided(e.payment)
	case refundsAll:
		return !end.books.refunds[e.refund].undone
	default:
		return truth.state == fileCancelled
	}
}

// hasCase counts what the order owes, which is listed at once, and gets its case at the deadline.
func (v view) hasCase() bool { return v.differences != "" || v.otherCases != "" || v.owed > 0 }

// essence leaves out the revisions of a refunded order, of which none is shipped.
func (v view) essence() view {
	if v.verdict == refunded {
		v.revision, v.paid, v.holdsEnded = 0, 0, false
	}
	return v
}

// withoutIDs leaves out which payment the money belongs to, which an order file does not say.
func (v view) withoutIDs() view {
	var sum int
	for _, amount := range v.standing {
		sum += amount
	}

	v.standing = [maxPayment + 1]int{sum}
	return v
}

// money leaves only the verdict and what the customer has given.
func (v view) money() view {
	return view{figures: figures{verdict: v.verdict, difference: v.difference}, spent: v.spent, standing: v.withoutIDs().standing}
}
