package store

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// RedeemCode uses a coupon code once, has its budget spend the amount of fund, and grants that to a wallet, in one
// transaction. It returns the result of the budget's commit.
//
// After APPROVAL_REQUIRED the budget has paid, and the grant follows with the approval. A refusal of the code is recorded
// like that of any reserve. After any other rejection nothing has changed.
func (s *Store) RedeemCode(ctx context.Context, code string, attributes []ledger.Attribute, fund ledger.Command) (ledger.Result, error) {
	sum, terms := sha256.Sum256([]byte(fund.ID)), *cmp.Or(fund.Terms, &ledger.Terms{})
	terms.PaidBy = fmt.Sprintf("redemption-%x", sum[:12])
	fund.Terms = &terms

	order, _ := fund.PayingOrder()
	reserve := ledger.Command{
		Op: ledger.OpReserve, Key: order, Code: code, Amount: fund.Amount, Currency: fund.Currency, TTL: time.Second,
		Attributes: attributes, By: fund.By,
	}.Normalize()

	fund = fund.Normalize()
	if r := cmp.Or(fund.Validate(), reserve.Validate(), s.checkGuesser(reserve)); r != nil {
		return ledger.Result{}, r
	}
	if err := s.IdentifyCode(ctx, &reserve); err != nil {
		return ledger.Result{}, err
	}
	s.CodeBudgets(ctx, []*ledger.Command{&reserve})

	var reply ledger.Reply
	err := s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) (err error) {
		b := s.newBatch(tx, s.db.Now())
		if reply, err = b.redeemCode(&reserve, &fund); err == nil {
			b.flush()
		}
		return err
	})
	if err != nil {
		return ledger.Result{}, err
	}

	s.codeResults.add(&reply, false)
	return reply.Result, reply.Err
}

// checkGuesser requires an attribute by which failed guesses are counted. The order cannot serve, since each try has its own.
func (s *Store) checkGuesser(reserve ledger.Command) *ledger.Rejection {
	reserve.Key.Order = ""
	if len(s.guesses.Subjects(&reserve)) > 0 {
		return nil
	}
	return ledger.Invalid("attributes", "", "one of the attributes "+s.guesses.Attributes, "must identify who entered the code, so that guessing can be limited")
}

// redeemCode runs the commands of a redemption. After an error, the batch must not be written.
func (b *batch) redeemCode(reserve, fund *ledger.Command) (reply ledger.Reply, err error) {
	if err := b.loadRedemption(reserve, fund); err != nil {
		return reply, err
	}

	commit := ledger.Command{Op: ledger.OpCommit, Key: reserve.Key, Attempt: reserve.Attempt, By: reserve.By}
	paid, _, err := b.runInTurn(reserve, &commit)
	switch {
	case err != nil, paid.Err != nil:
		return paid.Reply, err
	case paid.Reroute != nil:
		return reply, &ledger.Rejection{Code: ledger.Internal, Message: "the bucket of the code's budget was not loaded"}
	case paid.Budget.Kind == ledger.KindWallet:
		return reply, &ledger.Rejection{
			Code: ledger.BudgetKindMismatch, Field: "code", Message: "is a gift card", Instead: "merge the card's wallet (coffer wallet merge)",
		}
	}

	granted, _, err := b.runInTurn(fund)
	switch {
	case err != nil:
		return reply, err
	case awaitsApproval(granted.Err):
		rejectionOf(&granted.Reply).Message += "; the code's budget has paid with order " + reserve.Key.Order
		return granted.Reply, nil
	}
	return paid.Reply, granted.Err
}

func (b *batch) loadRedemption(reserve, fund *ledger.Command) error {
	b.books.PrefetchAll(fund.Budget)
	b.books.PrefetchBudget(reserve.Budget)
	if err := b.load(nil, []*ledger.Command{reserve, fund}); err != nil {
		return err
	}
	if err := b.require(schema.Format5, "redeeming a code into a wallet"); err != nil {
		return err
	}

	routed, err := b.withImpliedBudgets(reserve)
	if err != nil {
		return err
	}
	return b.loadSteps([]ledger.Command{*routed})
}
