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

// HasBenefit reports whether a row is a benefit of an order, and so takes no command of its own.
func (o *Order) HasBenefit(key ledger.OrderKey) bool {
	return o.History.IsOrder() && revision.BenefitsOf(o.Reservations).WithoutForeign().Get(key.Benefit) != nil
}

// Repair returns the call on the whole order that repairs a case, and its description. It returns nil if there is none.
func (o *Order) Repair(c *casefile.Case) (_ *ledger.Command, text string) {
	if !o.History.IsOrder() {
		return nil, ""
	}

	w := wholeOf(o)
	p := w.propose(c)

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

// propose returns the repair of c, or nil.
func (w *whole) propose(c *casefile.Case) *proposal {
	inFile := w.compareFile()
	if inFile.repair != nil {
		inFile.repair.version = w.File.Version
	}

	uncommitted := w.standing.Uncommitted
	i := slices.IndexFunc(uncommitted, func(p account.Payment) bool { return c.Subject == subjectOfPayment(w.ID, p.ID) })

	switch failed := w.compareFailures(); {
	case c.Kind.Is(casefile.PaidNotCommitted) && i >= 0:
		return w.proposeUncommitted(uncommitted[i])
	case hasCase(inFile.cases, c):
		return inFile.repair
	case hasCase(failed.cases, c):
		return failed.repair
	case c.Kind == casefile.Underpaid, c.Kind == casefile.Overpaid, c.Kind == casefile.OrderUnclear:
		return w.proposeForGap(inFile.repair)
	case c.Kind == casefile.LateCommit:
		return w.proposeLateCommit(c)
	default:
		return nil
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
	if p != nil && !p.Bought { // a second payment has inherited the purchase, and only the first one's commit spends it
		p = w.buyerOf(p.Original)
	}
	if p == nil {
		return nil
	}

	text := fmt.Sprintf("spend %s, which the payment of order %s has bought", describeStakes(w.unspent(w.History.Revisions.Find(p.Revision))), w.ID)
	return newProposal(ledger.OpCommitOrder, p.ID, ledger.OrderCommand{Paid: true, Revision: p.Revision}, text)
}

// buyerOf returns the payment that has bought a revision, or nil.
func (w *whole) buyerOf(number uint64) *revision.Payment {
	for _, p := range w.History.Payments.Successes() {
		if p.Bought && p.Revision == number {
			return p
		}
	}
	return nil
}

// proposeLateCommit repeats the CommitOrder of the current revision, if its rejection has opened c.
func (w *whole) proposeLateCommit(c *casefile.Case) *proposal {
	r := w.History.Current()
	_, a := c.Attempt(w.Reservations)
	isCurrent := func(c ledger.RejectedCommit) bool { return c.ID == revision.AnonymousID(r.Number) }

	switch {
	case a == nil:
		return nil
	case !slices.Contains(w.offers(), r):
		return w.proposeCollection()
	case r.End == revision.Released, !slices.ContainsFunc(a.RejectedCommits, isCurrent):
		return nil
	default:
		return w.proposeCommit([]*revision.Revision{r}, "", r.Price.Due)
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
	return newProposal(ledger.OpReleaseOrder, "", ledger.OrderCommand{Revision: w.History.Accepted}, text)
}

func (w *whole) proposeRefund() *proposal {
	text := fmt.Sprintf("record that the customer has all the money of order %s back, and return %s", w.ID, describeStakes(w.spent()))
	if w.account.Settled.Amount > 0 {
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
	if w.History.HasWaitingRefund() {
		return nil
	}
	return newProposal(ledger.OpRefundOrder, "", ledger.OrderCommand{Refund: &request}, text)
}

// canUndo reports whether a refund or reversal of the order stands under the given ID.
func (w *whole) canUndo(id string) bool {
	r := cmp.Or(w.History.Refund(id), w.History.Refunds.RepairFor(id))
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
