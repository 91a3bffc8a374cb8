package store

import (
	"cmp"
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/purchase"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxPaymentSteps bounds the commands of one SyncPayment: a grant, an undo and a void for each month, and a correction for each
// reversal.
const maxPaymentSteps = 3*purchase.MaxMonths + purchase.MaxReversals

// SyncedPayment is the result of [Store.SyncPayment].
type SyncedPayment struct {
	// Payment is nil if the payment has bought nothing so far.
	Payment *purchase.Purchase
	// Wallet has the payment's credits, or would get them.
	Wallet ledger.BudgetID
	// Running names the replaced payments whose last month has not started, so that the call's renewal has left them alone.
	Running []string
	// Commands counts the grants, voids and undos that the call has run.
	Commands int
}

// SyncPayment runs the commands that a valid report calls for, one in each transaction. Its wallet must exist. After an error,
// the commands that have run stay, and any later call continues. The error is a *ledger.Rejection.
func (s *Store) SyncPayment(ctx context.Context, report *purchase.Report) (SyncedPayment, error) {
	wallet := &workload{at: []ledger.BucketID{{Budget: ledger.ParseBudget(report.Tenant, report.Wallet)}}}

	var running []string
	for commands := range maxPaymentSteps + 1 {
		var step *paymentStep
		err := s.transact(ctx, wallet, func(tx kv.Tx, _ kv.Attempt) error {
			step = &paymentStep{batch: s.newBatch(tx, s.db.Now()), report: report}
			return step.take()
		})

		switch {
		case err != nil:
			return SyncedPayment{}, db.Rejection(err)
		case step.waiting != nil:
			return SyncedPayment{}, step.waiting
		case step.isLast:
			step.Commands += commands
			step.Running = append(running, step.Running...)
			return step.SyncedPayment, nil
		}
		running = append(running, step.Running...)
	}
	return SyncedPayment{}, &ledger.Rejection{Code: ledger.Internal, Message: "the corrections of " + purchase.NameOf(report.ID) + " do not come to an end"}
}

// paymentStep is one transaction of SyncPayment.
type paymentStep struct {
	*batch
	report *purchase.Report
	SyncedPayment

	// grants holds the receipts of the payment's grants that have run, which are its first months.
	grants []*ledger.BudgetReceipt
	isLast bool
	// waiting is the rejection of a command that needs approval. The transaction commits, to store the request.
	waiting error
}

// take runs the payment's next command, if there is one.
func (t *paymentStep) take() error {
	if err := t.loadPayment(); err != nil {
		return err
	}

	next, err := t.nextCommand()
	if err != nil {
		return err
	}

	t.isLast = t.isLast || next == nil
	if next != nil {
		err = t.runCommand(next)
	}
	if err == nil {
		t.flush()
	}
	return err
}

// loadPayment reads the payment and the receipts of its commands, and brings it up to date with those and with the report.
func (t *paymentStep) loadPayment() error {
	tenant, name := t.report.Tenant, purchase.NameOf(t.report.ID)
	t.Wallet = ledger.ParseBudget(tenant, t.report.Wallet)

	clientKeys := t.report.ClientKeys()
	t.books.PrefetchAll(t.Wallet)
	t.rows.PrefetchPurchases(tenant, name)
	t.rows.PrefetchPurchases(tenant, t.report.Replaces...)
	t.rows.PrefetchReceipts(tenant, name)
	t.rows.PrefetchReceipts(tenant, clientKeys...)

	if err := t.load(nil, nil); err != nil {
		return err
	}
	if err := t.s.db.Require(t.tx, schema.Format11, "SyncPayment"); err != nil {
		return err
	}

	first := t.rows.Receipt(tenant, name).Value
	if first != nil && first.Op == ledger.OpFund {
		t.Wallet = first.Budget
	}
	if err := t.followMerges(); err != nil {
		return err
	}

	rows, err := t.rows.Purchases(tenant, name)
	if err != nil {
		return err
	}

	// A payment that has bought nothing yet keeps only its reversals.
	if first != nil || t.report.Buys() {
		t.Payment = rows[0]
		if err := t.loadCommands(first); err != nil {
			return err
		}
	}

	if r := rows[0].Add(t.report.Reversals, t.receiptsOf(clientKeys)); r != nil {
		return r
	}
	return nil
}

// loadCommands settles the payment's terms, and reads which of its commands have run. Its latest correction may have run since
// the row was written. first is the receipt under its name, or nil.
func (t *paymentStep) loadCommands(first *ledger.BudgetReceipt) error {
	p := t.Payment
	if r := p.TakeTerms(t.report.Terms, first); r != nil {
		return r
	}
	if first == nil {
		return nil
	}

	keys := []string{p.CorrectionKey()}
	for month := range p.Months {
		keys = append(keys, p.GrantKey(month))
	}

	t.rows.PrefetchReceipts(p.Tenant, keys...)
	if err := t.rows.LoadReceipts(nil); err != nil {
		return err
	}

	receipts := t.receiptsOf(keys)
	if correction := receipts[0]; correction != nil {
		p.Record(correction)
	}

	t.grants = receipts[1:]
	if missing := slices.Index(t.grants, nil); missing >= 0 {
		t.grants = t.grants[:missing]
	}
	return nil
}

func (t *paymentStep) receiptsOf(keys []string) (receipts []*ledger.BudgetReceipt) {
	for _, key := range keys {
		receipts = append(receipts, t.rows.Receipt(t.report.Tenant, key).Value)
	}
	return receipts
}

// followMerges replaces the step's wallet with the one that has its credits now.
func (t *paymentStep) followMerges() error {
	for {
		if check := t.report.CheckWallet; check != nil {
			if err := check(t.Wallet); err != nil {
				return err
			}
		}

		buckets, err := t.walletBuckets()
		if err != nil || buckets[0].MergedInto().IsZero() {
			return err
		}
		t.Wallet = buckets[0].MergedInto()
	}
}

func (t *paymentStep) walletBuckets() ([]*ledger.Bucket, error) {
	t.books.PrefetchAll(t.Wallet)
	wallet, err := t.books.Budget(t.Wallet)
	if err != nil {
		return nil, err
	}
	if wallet == nil || wallet.Kind != ledger.KindWallet { // a campaign was funded under the payment's name
		return nil, purchase.NameTaken(purchase.NameOf(t.report.ID))
	}
	return t.books.BucketsFor(&ledger.Command{Op: ledger.OpFund}, wallet)
}

// nextCommand returns nil if the ledger is in step with the payment.
func (t *paymentStep) nextCommand() (*ledger.Command, error) {
	switch p := t.Payment; {
	case p == nil:
		return nil, nil
	case len(t.grants) < p.Months:
		return t.nextGrant()
	case len(p.Reversals) > 0:
		return t.nextCorrection()
	}
	return nil, nil
}

func (t *paymentStep) nextGrant() (*ledger.Command, error) {
	p, month := t.Payment, len(t.grants)
	t.isLast = month == p.Months-1 && len(p.Reversals) == 0

	if month > 0 {
		return new(p.Grant(month, t.Wallet, nil)), nil
	}

	// A year is granted whole or not at all, as far as that can be foreseen.
	buckets, err := t.walletBuckets()
	if err != nil {
		return nil, err
	}
	if r := p.CheckRoom(len(buckets[0].Plans()), t.now); r != nil {
		return nil, r
	}

	replaced, err := t.rows.Purchases(p.Tenant, p.Replaces...)
	if err != nil {
		return nil, err
	}
	t.Running = purchase.Running(replaced, t.now)
	return new(p.Grant(month, t.Wallet, replaced)), nil
}

func (t *paymentStep) nextCorrection() (*ledger.Command, error) {
	p := t.Payment
	request := &ledger.Command{Op: ledger.OpVoidGrant, Budget: t.grants[0].Budget, ID: p.CorrectionKey()}
	t.review.PrefetchRequest(request)

	gone, err := t.goneOfGrants()
	if err != nil {
		return nil, err
	}

	next := p.NextCorrection(gone)
	if next == nil {
		return nil, t.review.EndRequest(request, "the payment no longer calls for it")
	}

	// A grant is voided in the wallet that has got it, also after a merge.
	next.Budget = t.rows.Receipt(p.Tenant, next.NamedGrant()).Value.Budget
	return next, nil
}

// goneOfGrants returns what each of the payment's grants has lost.
func (t *paymentStep) goneOfGrants() ([]int64, error) {
	voids, views := make([]ledger.Command, len(t.grants)), make([]ledger.BudgetView, len(t.grants))
	for month, grant := range t.grants {
		voids[month] = ledger.Command{Op: ledger.OpVoidGrant, Budget: grant.Budget, Terms: &ledger.Terms{Name: t.Payment.GrantKey(month)}}
		views[month].Now = t.now

		if err := t.loadBudgetView(&voids[month], &views[month]); err != nil {
			return nil, err
		}
	}

	gone, rejections := make([]int64, len(voids)), make([]*ledger.Rejection, len(voids))
	err := t.books.WithLots(func() {
		for month := range voids {
			gone[month], rejections[month] = ledger.GoneOf(&views[month], &voids[month])
		}
	})

	if r := cmp.Or(rejections...); err == nil && r != nil {
		return nil, r
	}
	return gone, err
}

// runCommand returns the command's rejection, unless it only has to wait.
func (t *paymentStep) runCommand(next *ledger.Command) error {
	next.By = t.report.By
	cmds := []*ledger.Command{new(next.Normalize())}
	if r := cmds[0].Validate(); r != nil {
		return r
	}

	t.review.Prefetch(cmds)
	if err := t.rows.LoadReceipts(cmds); err != nil {
		return err
	}

	var out Applied
	if err := t.run(cmds[0], &out); err != nil {
		return err
	}

	if awaitsApproval(out.Err) {
		t.waiting = out.Err
		return nil
	}
	t.Commands = 1
	return out.Err
}
