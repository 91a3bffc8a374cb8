package simulation

import (
	"cmp"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// checkFinance requires that funders' shares, spending by grant, the journal and the origins of credits all agree with
// the roll-forward.
func (a *agent) checkFinance(cutoff time.Time, export func(cofferv1.ExportDataset) []record, storeCredit map[string]int64) {
	got, want := map[string]int64{}, map[string]int64{}

	// The exports of shares and of spending list what orders have spent, of which store credit refunds nothing.
	for wallet, amount := range storeCredit {
		got["shares of "+wallet] -= amount
		got["grants of "+wallet] -= amount
		want["total of all origins"] -= amount
		want["refunds of BOUGHT"] += amount
	}

	for _, r := range export(cofferv1.ExportDataset_EXPORT_DATASET_REPORT) {
		name, net := r["budget"], r.amount("spent")-r.amount("refunded")
		want["shares of "+name] += net // a wallet that has become a gift card has two rows
		if r["kind"] != "PROMOTION" {
			want["grants of "+name] += net
		}
		for account, debit := range map[string]int64{
			"imported": r.amount("imported"), "funded": r.amount("funded"), "spent": -r.amount("spent"),
			"refunded": r.amount("refunded"), "expired": -r.amount("expired"), "balance": -r.amount("closing"),
		} {
			want[account+" of "+name] += debit
		}
	}
	for _, r := range export(cofferv1.ExportDataset_EXPORT_DATASET_SHARES) {
		got["shares of "+r["budget"]] += r.amount("net")
		want["total of funder "+r["funder"]] += r.amount("net")
		if r["funder"] == "brand" && r.amount("refunded") > 0 {
			a.counts["refunded shares"]++
		}
	}
	for _, r := range export(cofferv1.ExportDataset_EXPORT_DATASET_SPENDING) {
		got["grants of "+r["wallet"]] += r.amount("net")
		want["total of all origins"] += r.amount("net")
		want["refunds of "+r["origin"]] += r.amount("refunded")
	}
	partOf := map[string]string{"granted_free": "funded", "merged": "funded", "expired_free": "expired"}
	for _, r := range export(cofferv1.ExportDataset_EXPORT_DATASET_JOURNAL) {
		_, account, _ := strings.Cut(r["account"], ".")
		debit := r.amount("debit") - r.amount("credit")
		got[cmp.Or(partOf[account], account)+" of "+r["budget"]] += debit
		got["imbalance of "+r["budget"]+" on "+r["date"]] += debit
		if strings.HasSuffix(account, "_free") {
			want["free credits"] += debit
		}
	}
	report := read(a, (*api).GetReport, &cofferv1.GetReportRequest{
		Scope: &cofferv1.ReportScope{PeriodEnd: cutoff.Format(time.RFC3339Nano)}, Shares: true, Origins: true,
	})
	for _, r := range report.GetShares() {
		got["total of funder "+r.GetFunder()] += r.GetSpentMinor() - r.GetRefundedMinor()
	}
	for _, r := range report.GetLiabilities() {
		want["overdrafts"] += r.GetDebtMinor()
	}
	for _, r := range report.GetOrigins() {
		net := r.GetSpentMinor() - r.GetRefundedMinor()
		got["total of all origins"] += net
		got["refunds of "+r.GetOrigin()] += r.GetRefundedMinor()

		// Repayments move spending between origins, so each must agree with the books, not with the charges.
		if name := map[string]string{"FREE": "free credits", "OVERDRAFT": "overdrafts"}[r.GetOrigin()]; name != "" {
			got[name] += net + r.GetOutstandingMinor()
		}
	}
	a.checkRevenue(export, got, want)

	if wrong := differing(got, want); len(wrong) > 0 {
		a.fail("exports", "at %s the figures for finance differ: %v", cutoff, wrong)
	}
}

// loseAndMergeCard has a gift card end, return, get lost and join the customer's wallet, where its refund follows.
func loseAndMergeCard(s *solo) {
	wallet, card := s.ownWallet(&cofferv1.WalletPolicy{AlertBelowMinor: 650}), s.topic+"-card"
	lost := must(s.agent, (*api).SellGiftCard, &cofferv1.SellGiftCardRequest{
		Wallet: card, IdempotencyKey: s.key("sale"), AmountMinor: 1000, Currency: currency, Free: true,
		ExpiresIn: durationpb.New(time.Second),
	}).GetCode()
	s.budgets[card] = &budget{}
	must(s.operator, (*api).UpdateBudget, &cofferv1.UpdateBudgetRequest{
		Budget: card, IdempotencyKey: card, Policy: &cofferv1.BudgetPolicy{Retention: durationpb.New(soloRetention)},
	})
	s.awaitFunds(card, 0, 0)
	s.pause(0, 5*time.Second)
	must(s.agent, (*api).ExtendGiftCard, &cofferv1.ExtendGiftCardRequest{Wallet: card, IdempotencyKey: s.key("extend"), NeverExpires: true})

	// The finder's cart holds most of the card when its owner reports the loss.
	finder := s.another("finder")
	cart := finder.reserveRequest("", 900)
	cart.Code, cart.CodeType = lost, cofferv1.CodeType_CODE_TYPE_GIFT_CARD
	must(s.agent, (*api).Reserve, cart)
	found := must(s.operator, (*api).ReplaceGiftCard, &cofferv1.ReplaceGiftCardRequest{Wallet: card, IdempotencyKey: s.key("lost")})
	mustFail(s.agent, (*api).Commit, finder.commitRequest("", 0), ledger.IllegalState)

	theft, purchase := s.another("thief").reserveRequest("", 1), s.reserveRequest("", 400)
	theft.Code, purchase.Code = lost, found.GetCode()
	theft.CodeType, purchase.CodeType = cart.GetCodeType(), cart.GetCodeType()
	mustFail(s.agent, (*api).Reserve, theft, ledger.CodeRefused)
	must(s.agent, (*api).Reserve, purchase)
	must(s.agent, (*api).Commit, s.commitRequest("", 0))
	must(s.agent, (*api).MergeWallets, &cofferv1.MergeWalletsRequest{Wallet: card, Into: wallet, IdempotencyKey: s.key("merge")})
	s.expectCredits(wallet, 600, map[string]int64{"sale": 600})
	approved(s.agent, (*api).Reverse, s.refundRequest("kept", 70))
	approved(s.agent, (*api).Reverse, s.refundRequest("undone", 30))
	approved(s.agent, (*api).Reinstate, s.reinstateRequest("undone"))
	s.received[card] = 330
	must(s.agent, (*api).VoidGrant, &cofferv1.VoidGrantRequest{Wallet: wallet, IdempotencyKey: s.key("part"), Grant: s.key("sale"), AmountMinor: new(int64(50))})
	s.expectCredits(wallet, 620, map[string]int64{"sale": 620})
	s.expectFunds(card, 0, 0)
}
