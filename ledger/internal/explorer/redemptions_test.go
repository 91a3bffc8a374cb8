//go:build long

package explorer

import (
	"fmt"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// One customer tries a code that they may use once: for an amount that needs approval, and for one that does not.
const (
	largeKey, largeAmount = "large", 20
	smallKey, smallAmount = "small", 7

	campaignKey, redeemedCode = "campaign", "HELLO"
	partAmount                = 5
)

// redeemer is what the caller knows of the large redemption.
type redeemer struct {
	// waiting is set from APPROVAL_REQUIRED until the request ends, and granted once the grant is accepted.
	waiting, granted bool
	// voided is the sum of the standing partial voids, and void is set during a whole one.
	voided int64
	void   bool
	// kept is what the whole void has left to the wallet as spent.
	kept int64
	// refunds counts the refunds, and keys the other keys.
	refunds, keys int
}

func redemption(x *table, key string, amount int64) ledger.Command {
	fund := storetest.OnBudget(ledger.OpFund, wallets[0].Key, key, amount)
	fund.Terms, fund.TTL, fund.By.Person = &ledger.Terms{Free: true}, 2*day, "ana"
	if key == smallKey { // the rule adds up one person's amounts
		fund.By.Person = "dee"
	}

	c, r := x.Redemption(redeemedCode, []ledger.Attribute{{Name: ledger.CustomerAttribute, Value: "ann"}}, fund)
	if r != nil {
		x.Fatal(r)
	}
	return c
}

func redeem(x *table, key string, amount int64) ledger.Code {
	c := redemption(x, key, amount)
	fund := *c.Grant
	fund.Correlation = x.correlation

	_, err := x.RedeemCode(x.t.Context(), c.Code, c.Attributes, fund)
	return x.codeOf(err)
}

func setUpRedemptions(x *table) redeemer {
	create := storetest.Create(wallets[0].Key, 1, ledger.Policy{})
	create.Kind = ledger.KindWallet
	x.Must(create, storetest.Create(campaignKey, 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, campaignKey, "funds", 100))

	code := coupon.Request{Budget: storetest.Budget(campaignKey), Kind: coupon.Shared, Text: redeemedCode, Terms: coupon.Terms{PerCustomer: 1}}
	if _, _, err := x.Coupons.Create(x.t.Context(), code); err != nil {
		x.Fatal(err)
	}

	rule := approval.Rule{Op: ledger.OpFund, Currency: currency, Above: largeAmount - 1}
	policy := approval.Policy{Tenant: wallets[0].Tenant, Rules: []approval.Rule{rule}}
	if _, err := x.Approvals.SetPolicy(x.t.Context(), policy, ledger.Caller{Person: "ana"}); err != nil {
		x.Fatal(err)
	}

	var known redeemer
	known.redeem(x)
	return known
}

func (k *redeemer) redeem(x *table) {
	switch redeem(x, largeKey, largeAmount) {
	case "":
		k.granted, k.waiting = true, false
	case ledger.ApprovalRequired:
		k.waiting = true
	default:
	}
}

// vote has a person vote on the current version of the request, and runs it if it is approved.
func (k *redeemer) vote(x *table, person string, rejects bool) {
	tenant, id := wallets[0].Tenant, approval.IDOf(redemption(x, largeKey, largeAmount).Grant)
	r, err := x.Approvals.Get(x.t.Context(), tenant, id)
	if x.codeOf(err) != "" {
		return
	}

	vote := approval.Vote{Person: person, Roles: []string{"approver"}, Version: r.Version, Rejects: rejects}
	r, err = x.Approvals.Vote(x.t.Context(), tenant, id, &vote)

	switch {
	case x.codeOf(err) != "":
	case rejects:
		k.waiting = false
	case x.send(r.Command) == "":
		k.granted, k.waiting = true, false
	}
}

// passDays lets the request and the credits expire.
func (k *redeemer) passDays(x *table) {
	x.Clock.Advance(4 * day)
	_, err := x.Approvals.Expire(x.t.Context(), wallets[0].Tenant, 10)
	k.waiting = k.waiting && x.codeOf(err) != ""
}

// refund refunds an amount, or all that is left.
func (k *redeemer) refund(x *table, amount int64) {
	order := redemption(x, largeKey, largeAmount).Key
	if paid, _ := x.spent(order); amount == 0 {
		amount = max(paid, 1)
	}

	if x.send(ledger.Command{Op: ledger.OpReverse, Key: order, ID: fmt.Sprint("r", k.refunds+1), Amount: amount}) == "" {
		k.refunds++
	}
}

func undoRedemptionRefund(x *table, number int) {
	x.send(ledger.Command{Op: ledger.OpReinstate, Key: redemption(x, largeKey, largeAmount).Key, ID: fmt.Sprint("r", number)})
}

// onGrant sends a void or its undo, and reports whether it is accepted.
func (k *redeemer) onGrant(x *table, op ledger.Op, amount int64, keepSpent bool) bool {
	c := ledger.Command{Op: op, Budget: wallets[0], ID: fmt.Sprint("k", k.keys), Amount: amount, Terms: &ledger.Terms{Name: largeKey}}
	c.By.Person = "cy"
	if keepSpent {
		c.Terms.Spent = ledger.KeepSpent
	}

	accepted := x.send(c) == ""
	if accepted {
		k.keys++
	}
	return accepted
}

func (k *redeemer) voidPart(x *table, op ledger.Op, change int64) {
	if k.onGrant(x, op, partAmount, false) {
		k.voided += change
	}
}

func (k *redeemer) voidWhole(x *table, op ledger.Op) {
	if k.onGrant(x, op, 0, false) {
		k.void, k.kept = op == ledger.OpVoidGrant, 0
	}
}

func (k *redeemer) voidUnspent(x *table) {
	if k.onGrant(x, ledger.OpVoidGrant, 0, true) {
		k.void, k.kept = true, x.Totals(wallets[0]).Committed
	}
}

func spendOnce(x *table) {
	c := storetest.Reserve(wallets[0].Key, "work", 6)
	c.Op, c.Key.Benefit, c.TTL = ledger.OpCharge, ledger.ChargeBenefit, 0

	if x.Totals(wallets[0]).Available >= c.Amount {
		x.send(c)
	}
}

// checkRedemptions checks that the campaign has paid what it granted, apart from a pending approval and voids.
func checkRedemptions(x *table, k redeemer) error {
	large, _ := x.spent(redemption(x, largeKey, largeAmount).Key)
	small, _ := x.spent(redemption(x, smallKey, smallAmount).Key)
	if large > 0 && small > 0 {
		return fmt.Errorf("the customer has two uses, of %d and %d", large, small)
	}

	var granted int64
	for _, e := range x.AllEntries(wallets[0]) {
		if e.Type == ledger.EntryFund || e.Type == ledger.EntryVoid || e.Type == ledger.EntryUndoVoid {
			granted += e.Delta.Funded
		}
	}

	want := small
	switch {
	case !k.granted && !k.waiting && large > 0:
		return fmt.Errorf("the campaign has paid %d for a request that has ended", large)
	case k.granted && !k.void:
		want += min(large, largeAmount-k.voided)
	case k.granted:
		want += min(large, largeAmount-k.voided, k.kept)
	}

	if granted != want {
		return fmt.Errorf("the wallet was granted %d, want %d: the campaign has paid %d and %d, and %+v", granted, want, large, small, k)
	}
	return nil
}

var redemptionMoves = []move[redeemer]{
	{"redeem", func(x *table, k *redeemer) { k.redeem(x) }},
	{"redeem less", func(x *table, _ *redeemer) { redeem(x, smallKey, smallAmount) }},
	{"approve", func(x *table, k *redeemer) { k.vote(x, "ben", false) }},
	{"deny", func(x *table, k *redeemer) { k.vote(x, "ben", true) }},
	{"withdraw", func(x *table, k *redeemer) { k.vote(x, "ana", true) }},
	{"pass days", func(x *table, k *redeemer) { k.passDays(x) }},
	{"spend", func(x *table, _ *redeemer) { spendOnce(x) }},
	{"refund part", func(x *table, k *redeemer) { k.refund(x, partAmount) }},
	{"refund rest", func(x *table, k *redeemer) { k.refund(x, 0) }},
	{"undo first refund", func(x *table, _ *redeemer) { undoRedemptionRefund(x, 1) }},
	{"void part", func(x *table, k *redeemer) { k.voidPart(x, ledger.OpVoidGrant, partAmount) }},
	{"undo part", func(x *table, k *redeemer) { k.voidPart(x, ledger.OpUndoVoid, -partAmount) }},
	{"void", func(x *table, k *redeemer) { k.voidWhole(x, ledger.OpVoidGrant) }},
	{"void unspent", func(x *table, k *redeemer) { k.voidUnspent(x) }},
	{"undo void", func(x *table, k *redeemer) { k.voidWhole(x, ledger.OpUndoVoid) }},
}

func TestRedemptionsWithApprovals(t *testing.T) {
	t.Parallel()
	game[redeemer]{setUpRedemptions, redemptionMoves, checkRedemptions}.play(t, 3, 5)
}
