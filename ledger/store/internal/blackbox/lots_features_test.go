package blackbox

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func transferToTeam(key, grant string, amount int64) ledger.Command {
	c := onWallet(ledger.OpTransferCredits, "acme", key, amount, ledger.Terms{Name: grant, Into: "team"})
	c.Currency = "BRL"
	return c
}

func TestTransferWaitsForApproval(t *testing.T) {
	w := newImportWorld(t)
	w.Must(wallet("acme", ledger.Policy{}), wallet("team", ledger.Policy{}), grant("pack", 100, 1, 0))
	w.guard(approval.Rule{Above: 10})

	transfer := transferToTeam("share", "", 30)
	transfer.By.Person = "ana"
	w.approve(w.Refused(ledger.ApprovalRequired, transfer))
	w.wantGrants("team", "30 pack=30")
	w.Audit()
}

func (w importWorld) redeemIntoAcme(code, key, customer string, amount int64) error {
	fund := freeGrant(key, amount, 0)
	fund.By.Person = "ana"
	_, err := w.RedeemCode(w.t.Context(), code, []ledger.Attribute{{Name: ledger.CustomerAttribute, Value: customer}}, fund)
	return err
}

func TestRedemptionIsAllOrNothing(t *testing.T) {
	w := newImportWorld(t)
	terms := coupon.Terms{Uses: 10, PerCustomer: 1}
	_, _, err := w.Coupons.Create(t.Context(), coupon.Request{Budget: budgetID("B"), Kind: coupon.Shared, Text: "MEETUP", Terms: terms})
	w.check(err)
	card, err := w.sell("ana", "card", 50, 0)
	w.check(err)

	wantCode(t, ledger.BudgetNotFound, w.redeemIntoAcme("MEETUP", "first", "c-1", 20))
	w.Must(wallet("acme", ledger.Policy{}), freeGrant("gift", 20, 0))
	wantCode(t, ledger.IdempotencyConflict, w.redeemIntoAcme("MEETUP", "gift", "c-1", 20))
	wantCode(t, ledger.BudgetKindMismatch, w.redeemIntoAcme(card.Code.Text, "card", "c-1", 20))
	wantCode(t, ledger.InsufficientBudget, w.redeemIntoAcme("MEETUP", "greedy", "c-1", 100_001))
	wantCode(t, ledger.CodeRefused, w.redeemIntoAcme("UNKNOWN", "guess", "c-1", 20))

	w.check(w.redeemIntoAcme("MEETUP", "first", "c-1", 20))
	w.check(w.redeemIntoAcme("meetup", "first", "c-1", 20))
	wantCode(t, ledger.CodeRefused, w.redeemIntoAcme("MEETUP", "second", "c-1", 20))
	w.wantGrants("acme", "40 gift=20 first=20")

	w.guard(approval.Rule{Above: 10})
	w.approve(storetest.WantCode(t, ledger.ApprovalRequired, w.redeemIntoAcme("MEETUP", "large", "c-2", 30)))
	w.check(w.redeemIntoAcme("MEETUP", "large", "c-2", 30))

	// A redemption whose order is refunded while it waits grants nothing.
	waiting := storetest.WantCode(t, ledger.ApprovalRequired, w.redeemIntoAcme("MEETUP", "refunded", "c-3", 30))
	request, err := w.Approvals.Vote(t.Context(), "t1", waiting.Approval, &approval.Vote{Person: "bo", Roles: []string{"approver"}, Version: 1})
	w.check(err)
	order, _ := request.Command.PayingOrder()
	w.Must(ledger.Command{Op: ledger.OpReverse, Key: order, ID: "r", Amount: 30})
	w.Refused(ledger.GrantIllegalState, request.Command)

	w.wantGrants("acme", "70 gift=20 first=20 large=30")
	w.wantGrants("card", "50 sale card=50")
	if paid := 100_000 - w.Totals(budgetID("B")).Available; paid != 50 {
		t.Errorf("the campaign has paid %d, want 50", paid)
	}
	w.Audit()
}

func withNotice(c ledger.Command, starts time.Time) ledger.Command {
	c.Terms = &ledger.Terms{Notice: 30 * oneDay, Starts: starts}
	return c
}

func TestNoticeComesOnceForEachEnd(t *testing.T) {
	b := newWalletBench(t, ledger.Policy{})
	after := func(days int, want string) {
		t.Helper()
		b.Clock.Advance(time.Duration(days) * oneDay)
		b.expireGrants()

		got := ""
		for _, en := range b.AllEntries(budgetID("acme")) {
			if en.Cause == ledger.CauseGrantExpiring {
				got += en.Correlation + " "
			}
		}
		if got != want {
			t.Errorf("the notices are %q, want %q", got, want)
		}
	}

	b.Must(withNotice(grant("spent", 5, 0, 40*oneDay), time.Time{}), job(ledger.OpCharge, "j", 5))
	b.each(70, func(i int) ledger.Command { return grant(fmt.Sprint("other-", i), 1, 0, 99*oneDay) })
	b.Must(withNotice(grant("queued", 5, 1, 40*oneDay), time.Time{}), withNotice(grant("later", 5, 0, 40*oneDay), b.Now().Add(5*oneDay)))
	after(9, "")
	after(2, "queued ")
	after(5, "queued later ")

	b.Must(onWallet(ledger.OpUpdateGrant, "acme", "extend", 0, ledger.Terms{Name: "queued", Ends: b.Now().Add(31 * oneDay)}))
	after(2, "queued later queued ")
}

func TestCheckShowsWhatEndsWhen(t *testing.T) {
	w := newImportWorld(t)
	card, err := w.sell("ana", "acme", 5000, oneDay)
	w.check(err)
	w.Must(grant("top-up", 1000, 0, 0))

	check, err := w.CheckCode(t.Context(), store.CodeQuery{Tenant: "t1", Code: card.Code.Text, Anonymous: true})
	w.check(err)
	if got, want := fmt.Sprint(check.Card.Expiring()), fmt.Sprint([]ledger.Grant{{Amount: 5000, Expires: storetest.Start.Add(oneDay)}}); got != want {
		t.Errorf("%s expire, want %s", got, want)
	}
}
