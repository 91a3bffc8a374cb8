package console_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestDownloadAWalletsTotals(t *testing.T) {
	t.Parallel()
	s, support := openTill(t)
	ctx, b := t.Context(), s.as(t, "operator")
	s.must(s.api.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: "team", Currency: "CREDIT"}))
	s.must(s.api.Grant(ctx, &cofferv1.GrantRequest{Wallet: "team", AmountMinor: 900, Currency: "CREDIT", IdempotencyKey: "g"}))
	for i, by := range [][2]string{{"ann", "large"}, {"=bo", "large"}, {"ann", "small"}} {
		s.must(s.api.Charge(ctx, &cofferv1.ChargeRequest{
			JobId: fmt.Sprint("j-", i), Wallet: "team", AmountMinor: new(int64(10 * (i + 1))), Currency: "CREDIT",
			Attributes: map[string]string{"member": by[0], "model": by[1]},
		}))
	}

	b.open("wallet?id=team&total_by=member").has(t, `name="list" value="totals"`, `name="total_by" value="member"`)
	b.open("download?list=totals&id=team&total_by=member").has(t, "team,member,ann,,2,CREDIT,40,", "team,member,'=bo,,1,CREDIT,20,")
	b.open("download?list=totals&id=team&where=member%3Dann").has(t, "model,small,member=ann,1,CREDIT,30,", "model,large,member=ann,1,CREDIT,10,")

	support.open("wallet?id=team&total_by=member").omits(t, `value="totals"`)
	for _, role := range []string{"support", "marketing"} {
		if got := s.as(t, role).open("download?list=totals&id=team&total_by=member").status; got != http.StatusForbidden {
			t.Errorf("%s gets status %d, want %d", role, got, http.StatusForbidden)
		}
	}
}

func TestDownloadOneBatch(t *testing.T) {
	t.Parallel()
	s := openInvoiceTill(t)
	b := s.as(t, "operator")
	for batch, n := range map[string]int64{"mail": 3, "print": 2} {
		s.must(s.api.GenerateCodes(t.Context(), &cofferv1.GenerateCodesRequest{Budget: "AUTUMN", BatchId: batch, Count: n, Pattern: "ZZ-####-####"}))
	}

	const link = "download?batch=mail&id=AUTUMN&list=batch"
	b.open(link).has(t, "still getting its codes")
	for range 4 {
		s.must(s.Coupons.Advance(t.Context(), tenant, 100))
	}
	b.open("budget?id=AUTUMN").has(t, link)

	for role, whole := range map[string]int{"operator": 3, "finance": 0} {
		file := s.as(t, role).open(link).body
		if got := strings.Count(file, ",AUTUMN,"); got != 3 {
			t.Errorf("%s gets %d codes, want 3:\n%s", role, got, file)
		}
		if got := strings.Count(file, "\nZZ-"); got != whole {
			t.Errorf("%s gets %d whole codes, want %d:\n%s", role, got, whole, file)
		}
	}
}

func TestDownloadNamesCardsAsThePage(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	wallet, code := d.sellCard(&cofferv1.SellGiftCardRequest{Code: printedCard, Customer: "c-7"})
	d.must(d.api.RevokeCode(t.Context(), &cofferv1.RevokeCodeRequest{CodeId: code, Reason: "stolen"}))

	file := d.b.open("download?list=wallets")
	file.has(t, wallet+",revoked,BRL,", "Gift card …K7PA,c-7")
	file.omits(t, printedCard)
}
