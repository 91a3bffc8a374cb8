package difference

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// proposal is a call that the order has missed.
type proposal struct {
	command ledger.Command
	text    string
	// version is that of the order when its file was compared, or 0 if the proposal rests on no file.
	version uint64
}

// Repair returns the call that repairs a case of an order with an account, and its description. single is the case's
// repair of one benefit, or nil. Repair returns that if a command on one benefit is what was missed, and nil if nothing
// repairs the case.
func (o *Order) Repair(c *casefile.Case, single *ledger.Command) (_ *ledger.Command, text string) {
	w := wholeOf(o)
	p, ofWholeOrder := w.propose(c, single)
	if !ofWholeOrder {
		return single, ""
	}

	archived := slices.ContainsFunc(o.Reservations, func(r ledger.Reservation) bool { return r.Archive != 0 })
	if p == nil || archived || c.State != casefile.Open {
		return nil, ""
	}

	cmd := &p.command
	cmd.Key, cmd.Correlation = ledger.OrderKey{Tenant: o.Tenant, Order: o.ID}, ledger.Truncate(c.ID(), ledger.MaxIDBytes)
	cmd.Order.Repair.Version = cmp.Or(p.version, w.standing.Version())
	if cmd.Op == ledger.OpRefundOrder {
		cmd.ID = fmt.Sprintf("repair-%016x", ledger.Hash64(cmd.Order.Repair.Version, o.ID))
	}
	return cmd, p.text
}

// propose returns the repair of c, which may be nil. ofWholeOrder is false if the case is about one benefit.
func (w *whole) propose(c *casefile.Case, single *ledger.Command) (_ *proposal, ofWholeOrder bool) {
	inFile := w.compareFile()
	if inFile.repair != nil {
		inFile.repair.version = w.File.Version
	}

	uncommitted := w.standing.Uncommitted
	i := slices.IndexFunc(uncommitted, func(p account.Payment) bool { return c.Subject == subjectOfPayment(w.ID, p.ID) })

	switch {
	case c.Kind.Is(casefile.PaidNotCommitted) && i >= 0:
		return w.proposeUncommitted(uncommitted[i]), true
	case hasCase(inFile.cases, c):
		return inFile.repair, true
	case c.Kind == casefile.Underpaid, c.Kind == casefile.Overpaid, c.Kind == casefile.OrderUnclear:
		p := w.proposeForGap(inFile.repair)
		return p, p != nil
	case single == nil, c.Kind == casefile.HeldTwice:
		return nil, false
	case c.Kind == casefile.LateCommit:
		return w.proposeLateCommit(w.benefits.Get(single.Key.Benefit).Attempt(single.Attempt))
	case slices.Contains(Kinds, c.Kind) && !hasCase(ofMessages(w.Order), c): // the next comparison closes it
		return nil, true
	case c.Kind == casefile.RefundNotReversed && w.history.HasWaitingRefund():
		return nil, true
	case c.Kind == casefile.CommittedNotPaid && len(w.account.Money) == 1: // that payment has failed after its commit
		return w.proposeReversal(w.account.Money[0], walletsKeep), true
	case c.Kind == casefile.ReversedNotRefunded && w.canUndo(single.ID):
		return w.proposeUndo(single.ID), true
	default:
		return nil, false
	}
}

// proposeForGap returns the repair of the order's own case, or nil. ofFile is that of its order file, or nil.
func (w *whole) proposeForGap(ofFile *proposal) *proposal {
	// A statement shows only that 40 went back. The order file knows whether the goods did.
	if ofFile != nil && ofFile.command.Op == ledger.OpRefundOrder && ofFile.version == w.standing.Version() {
		return ofFile
	}

	for _, p := range w.account.Money {
		m := p.Match()
		if i := slices.IndexFunc(m.Bounced, func(d account.Debit) bool { return w.canUndo(d.ID()) }); i >= 0 {
			return w.proposeUndo(m.Bounced[i].ID())
		}

		// The reversal of a part would move nothing, and only the shop knows which goods came back for it.
		if (len(m.Unreported) > 0 || m.Uncaptured > 0) && p.Balance().Left == 0 && p.LeftByCalls() > 0 {
			return w.proposeReversal(p, walletsUnknown)
		}
	}
	return w.proposeCollection()
}

// proposeCollection repeats the commit of a payment that came too late to spend all of its revision, if there is one.
func (w *whole) proposeCollection() *proposal {
	p, _ := w.standing.Problems().Missing()
	if p == nil || !p.Bought {
		return nil
	}

	text := fmt.Sprintf("spend %s, which the payment of order %s has bought", describeStakes(w.unspent(w.history.Revisions.Find(p.Revision))), w.ID)
	return newProposal(ledger.OpCommitOrder, p.ID, ledger.OrderCommand{Paid: true, Revision: p.Revision}, text)
}

// proposeLateCommit returns the repair of an attempt's rejected commit. ofWholeOrder is set if that was a CommitOrder.
func (w *whole) proposeLateCommit(a *ledger.Attempt) (_ *proposal, ofWholeOrder bool) {
	r := w.history.Current()
	isCurrent := func(c ledger.RejectedCommit) bool { return c.ID == revision.AnonymousID(r.Number) }

	switch {
	case !slices.ContainsFunc(a.RejectedCommits, isCurrent):
		return nil, false
	case !slices.Contains(w.offers(), r):
		return w.proposeCollection(), true
	case r.End == revision.Released:
		return nil, true
	default:
		return w.proposeCommit([]*revision.Revision{r}, "", r.Price.Due), true
	}
}

// proposeUncommitted commits a payment that only a statement has, preferably for a revision for which its amount was due.
func (w *whole) proposeUncommitted(p account.Payment) *proposal {
	capturedFor := func(r *revision.Revision) int64 {
		captured, _ := p.Rows.Captures(r.Price.Due)
		return captured
	}

	// Captures of 54 and 36 have paid for the cart of 90, and not for another of 54.
	fitting := slices.DeleteFunc(w.offers(), func(r *revision.Revision) bool { return r.Price.Due != capturedFor(r) })
	slices.SortStableFunc(fitting, func(x, y *revision.Revision) int { return cmp.Compare(y.Price.Due, x.Price.Due) })
	if len(fitting) == 0 {
		fitting = append(fitting, w.standing.Accounted())
	}

	amount := capturedFor(fitting[0])
	commit := w.proposeCommit(fitting, p.ID, amount)
	if commit == nil || amount == 0 {
		return nil
	}

	commit.text += "; a bank debit can still fail, so first check that the payment has succeeded"
	return commit
}

// proposeCommit commits the first of the revisions that a payment may have bought. Its ID may be unknown.
func (w *whole) proposeCommit(fitting []*revision.Revision, payment string, amount int64) *proposal {
	// The first part of a split payment has brought some of the amount already.
	if slices.ContainsFunc(w.account.Money, func(p account.Payment) bool { return !p.Settled }) {
		return nil
	}

	r := fitting[0]
	const format = "record that %s was paid for revision %d of order %s, and spend %s"
	text := fmt.Sprintf(format, w.money(amount), r.Number, w.ID, describeStakes(w.unspent(r)))
	for _, other := range fitting[1:] {
		text += fmt.Sprintf("; revision %d fits too, with %s", other.Number, describeStakes(w.unspent(other)))
	}
	return newProposal(ledger.OpCommitOrder, payment, ledger.OrderCommand{Paid: true, Revision: r.Number, Amount: &amount}, text)
}

func (w *whole) proposeRelease() *proposal {
	text := fmt.Sprintf("release order %s, which holds %s", w.ID, describeStakes(w.held()))
	return newProposal(ledger.OpReleaseOrder, "", ledger.OrderCommand{Revision: w.history.Accepted}, text)
}

func (w *whole) proposeRefund() *proposal {
	text := fmt.Sprintf("record that the customer has all the money of order %s back, and return %s", w.ID, describeStakes(w.spent()))
	if w.account.Returns.HasLines && w.account.Settled.Amount > 0 {
		text += "; if the money is still to be paid out, enter the return instead (coffer order return --all)"
	}
	return w.proposeReturn(ledger.RefundRequest{Everything: true}, text)
}

// wallets says what the reversal of a repair does with gift cards and store credit.
type wallets uint8

const (
	walletsUnknown wallets = iota
	walletsReturn
	walletsKeep
)

func (w *whole) proposeReversal(p account.Payment, wallets wallets) *proposal {
	const format = "record that %s of payment %s has gone back, and return what it has bought of order %s"
	text := fmt.Sprintf(format, w.money(p.LeftByCalls()), quote(p.ID), w.ID)
	if wallets != walletsReturn {
		text += ", except for wallets that are to stay spent"
	}

	reversal := w.proposeReturn(ledger.RefundRequest{Reversal: true, Everything: true, Payment: p.ID, KeepWallets: wallets == walletsKeep}, text)
	if reversal != nil {
		reversal.command.Order.Repair.AsksForWallets = wallets == walletsUnknown
	}
	return reversal
}

// proposeReturn returns nil while a refund waits, as for an approval. That call has not been missed.
func (w *whole) proposeReturn(request ledger.RefundRequest, text string) *proposal {
	if w.history.HasWaitingRefund() {
		return nil
	}
	return newProposal(ledger.OpRefundOrder, "", ledger.OrderCommand{Refund: &request}, text)
}

// canUndo reports whether a refund or reversal of the order stands under the given ID.
func (w *whole) canUndo(id string) bool {
	r := cmp.Or(w.history.Refund(id), w.history.Refunds.RepairFor(id))
	return id != "" && r != nil && !r.Cancelled()
}

func (w *whole) proposeUndo(id string) *proposal {
	text := fmt.Sprintf("undo %s of order %s, and spend again what it has returned", quote(id), w.ID)
	return newProposal(ledger.OpUndoRefund, id, ledger.OrderCommand{}, text)
}

func newProposal(op ledger.Op, id string, cart ledger.OrderCommand, text string) *proposal {
	cart.Repair = &ledger.Repair{}
	return &proposal{command: ledger.Command{Op: op, ID: id, Order: &cart}, text: text}
}
