package blackbox

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func (l *testRegion) revoke(code string) *cofferv1.RegionConfirmations {
	l.Helper()
	res, err := l.client.RevokeCode(l.Context(), &cofferv1.RevokeCodeRequest{Code: code})
	if err != nil {
		l.Fatal(err)
	}
	return res.GetRegions()
}

func TestRevocationReachesEveryRegion(t *testing.T) {
	t.Parallel()
	all := openRegions(t, 3000, "eu", "us", "ap")
	eu, us := all[0], all[1]
	passes(all...)
	eu.offerCode(&cofferv1.CreateCodeRequest{Budget: "SPRING", Code: "SAVE20"})
	us.offerCode(&cofferv1.CreateCodeRequest{Budget: "SPRING", Code: "save-20"})
	us.offerCode(&cofferv1.CreateCodeRequest{Budget: "SPRING", Code: "OTHER"})
	us.mustRedeem("SAVE20", "held", "home", "us")

	eu.confirmedBy(eu.revoke("SAVE20"), "ap,us", "") // ap does not have the code
	us.refused(us.redeem("SAVE20", "new", "home", "us"), ledger.CodeRefused)
	us.mustRedeem("OTHER", "other", "home", "us")
	us.ok(us.client.Commit(t.Context(), commit("held")))
	got, err := us.client.GetCode(t.Context(), &cofferv1.GetCodeRequest{Code: "SAVE20"})
	if err != nil || got.GetCoupon().GetReason() != "revoked in region eu" {
		t.Errorf("the code is %v, %v", got, err)
	}
	us.audit()
}

func TestRevocationNamesARegionThatIsCutOff(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	for _, l := range []*testRegion{eu, us} {
		l.offerCode(&cofferv1.CreateCodeRequest{Budget: "SPRING", Code: "SAVE20"})
	}
	cutOff(true, eu, us)
	eu.confirmedBy(eu.revoke("SAVE20"), "", "us")
	cutOff(false, eu) // us responds, but cannot fetch the revocation
	eu.confirmedBy(eu.revoke("SAVE20"), "", "us")
	us.mustRedeem("SAVE20", "during", "home", "us")

	cutOff(false, us)
	us.poll()
	us.refused(us.redeem("SAVE20", "after", "home", "us"), ledger.CodeRefused)
	eu.confirmedBy(eu.revoke("SAVE20"), "us", "")
}

func TestCodeOfALocalBudgetIsRevokedLocally(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	for _, l := range []*testRegion{eu, us} {
		l.budget("LOCAL", 1, 1000, nil)
		l.offerCode(&cofferv1.CreateCodeRequest{Budget: "LOCAL", Code: "SAVE20"})
	}
	eu.confirmedBy(eu.revoke("SAVE20"), "", "")
	passes(eu, us)
	us.mustRedeem("SAVE20", "o")
}
