package store

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Redemption returns the command that uses a coupon code once, has its budget spend the amount of fund, and grants that
// to a wallet, in one transaction. The command's result is that of the budget's commit.
//
// After APPROVAL_REQUIRED the budget has paid, and the grant follows with the approval. If the request ends without it, the
// money and the use return. A refusal of the code is recorded like that of any reserve. After any other rejection nothing
// is spent.
func (s *Store) Redemption(code string, attributes []ledger.Attribute, fund ledger.Command) (ledger.Command, *ledger.Rejection) {
	reserve := reserveFor(fund, attributes)
	reserve.Code = code
	reserve = reserve.Normalize()
	return reserve, cmp.Or(reserve.Validate(), s.checkGuesser(reserve))
}

// Reward returns a [Store.Redemption] without a code, as for cashback. A rejection is not recorded, so the same key works
// once the campaign has funds again.
//
// The grant's price is its amount, because the campaign has paid that. Free credits would count twice: 5.00 as the
// campaign's cost now, and 5.00 as a discount when they are spent.
func Reward(campaign ledger.BudgetID, attributes []ledger.Attribute, fund ledger.Command) (ledger.Command, *ledger.Rejection) {
	fund.Price = ledger.Price{Amount: fund.Amount, Currency: fund.Currency}

	reserve := reserveFor(fund, attributes)
	reserve.Budget = campaign
	reserve = reserve.Normalize()

	// The grant's rejections come first, because they name the fields of the caller's request.
	return reserve, cmp.Or(reserve.Grant.Validate(), reserve.Validate())
}

// reserveFor returns the reserve that pays for a grant, still without its code or budget.
func reserveFor(fund ledger.Command, attributes []ledger.Attribute) ledger.Command {
	terms := *cmp.Or(fund.Terms, &ledger.Terms{})
	terms.PaidBy = redemptionOrder(fund.ID)
	fund.Terms = &terms
	fund = fund.Normalize()

	order, _ := fund.PayingOrder()
	return ledger.Command{
		Op: ledger.OpReserve, Key: order, Amount: fund.Amount, Currency: fund.Currency, TTL: time.Second,
		Attributes: attributes, By: fund.By, Grant: &fund,
	}
}

// redemptionPrefix begins the ID of each order that pays for a grant.
const redemptionPrefix = "redemption-"

// redemptionOrder returns the ID of the order that pays for the grant with the given key.
func redemptionOrder(key string) string {
	sum := sha256.Sum256([]byte(key))
	return fmt.Sprintf("%s%x", redemptionPrefix, sum[:12])
}

// possibleRedemption returns the grant, without its amount and terms, that a redemption with the given key would make.
func possibleRedemption(wallet ledger.BudgetID, key string) *ledger.Command {
	return &ledger.Command{Op: ledger.OpFund, Budget: wallet, ID: key, Terms: &ledger.Terms{PaidBy: redemptionOrder(key)}}
}

// RedeemCode runs a [Store.Redemption] in a batch of its own.
func (s *Store) RedeemCode(ctx context.Context, code string, attributes []ledger.Attribute, fund ledger.Command) (ledger.Result, error) {
	c, r := s.Redemption(code, attributes, fund)
	if r != nil {
		return ledger.Result{}, r
	}
	if err := s.IdentifyCode(ctx, &c); err != nil {
		return ledger.Result{}, err
	}

	out, err := s.applyAnywhere(ctx, []*ledger.Command{&c})
	if err != nil {
		return ledger.Result{}, err
	}
	return out[0].Result, out[0].Err
}

// applyAnywhere runs idempotent commands in a batch of their own, in whichever buckets they need.
func (s *Store) applyAnywhere(ctx context.Context, cmds []*ledger.Command) ([]Applied, error) {
	var at []ledger.BucketID
	for { // each turn adds a bucket
		out, err := s.Apply(ctx, at, cmds)
		if err != nil {
			return nil, err
		}

		rerouted := false
		for i := range out {
			if out[i].Reroute == nil {
				continue
			}

			rerouted = true
			if !slices.Contains(at, *out[i].Reroute) {
				at = append(at, *out[i].Reroute)
			}
		}
		if !rerouted {
			return out, nil
		}
	}
}

// checkGuesser requires an attribute by which failed guesses are counted. The order cannot serve, since each try has its own.
func (s *Store) checkGuesser(reserve ledger.Command) *ledger.Rejection {
	reserve.Key.Order = ""
	if len(s.guesses.Subjects(&reserve)) > 0 {
		return nil
	}
	return ledger.Invalid("attributes", "", "one of the attributes "+s.guesses.Attributes, "must identify who entered the code, so that guessing can be limited")
}

// withGrants returns cmds and the grants of their redemptions, whose reads a batch plans too.
func withGrants(cmds []*ledger.Command) []*ledger.Command {
	all := slices.Clip(cmds)
	for _, c := range cmds {
		if c.Grant != nil {
			all = append(all, c.Grant)
		}
		if c.Op == ledger.OpUndoVoid { // which a refund of the redemption rules out
			all = append(all, possibleRedemption(c.Budget, c.NamedGrant()))
		}
	}
	return all
}

// runRedemption runs the reserve c, its commit and its grant.
func (b *batch) runRedemption(c *ledger.Command, out *Applied) error {
	commit := &ledger.Command{Op: ledger.OpCommit, Key: c.Key, Attempt: c.Attempt, By: c.By}
	for _, step := range [...]*ledger.Command{c, commit} {
		err := b.runBenefit(step, out)
		if err != nil || out.Err != nil || out.Reroute != nil {
			return err
		}
	}

	paid := out.Result
	if res := b.rows.Reservation(c.Key); mayPayAgain(res) {
		err := b.payAgain(c, standingReturn(res), out)
		if err != nil || out.Err != nil || out.Reroute != nil {
			return err
		}
		paid.Replayed = false
	}

	out.Result = ledger.Result{}
	b.owesGrant = !paid.Replayed

	var granted Applied
	err := rejectOrAbort(b.runBudget(c.Grant, &granted), &granted)
	switch {
	case err != nil:
		return err
	case awaitsApproval(granted.Err):
		rejectionOf(&granted.Reply).Message += "; the campaign has paid with order " + c.Key.Order
		b.owesGrant = false
	case granted.Err == nil:
		out.Result = paid
		b.owesGrant = false
	}
	return granted.Err
}

// checkGrant rejects a redemption c that could be paid, but whose grant would fail. Finding that out after the budget has
// paid would abort the whole batch.
func (b *batch) checkGrant(c *ledger.Command, payer *ledger.Budget) error {
	grant := c.Grant
	if payer.Kind == ledger.KindWallet && c.IsReward() {
		return &ledger.Rejection{
			Code: ledger.BudgetKindMismatch, Field: "campaign", Value: payer.ID.String(), Message: "is a wallet",
			Instead: "transfer its credits (coffer wallet transfer)",
		}
	}
	if payer.Kind == ledger.KindWallet {
		return &ledger.Rejection{
			Code: ledger.BudgetKindMismatch, Field: "code", Message: "is a gift card", Instead: "merge the card's wallet (coffer wallet merge)",
		}
	}

	v := ledger.BudgetView{Now: b.now}
	if err := b.loadBudgetView(grant, &v); err != nil {
		return err
	}
	v.Payment = &ledger.Reservation{Attempts: []ledger.Attempt{{Number: 1, Leg: ledger.Leg{Committed: grant.Amount}}}}

	var d ledger.BudgetDecision
	if err := b.books.WithLots(func() { d = ledger.DecideBudget(&v, grant) }); err != nil {
		return err
	}
	if d.Rejection != nil {
		addCurrency(d.Rejection, v.Budget)
		return d.Rejection
	}
	return b.review.CheckBudget(grant, &v, &d)
}
