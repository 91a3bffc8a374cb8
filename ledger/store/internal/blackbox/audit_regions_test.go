package blackbox

import (
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestUnreadableReceiptIsNoWrongTransferTotal(t *testing.T) {
	t.Parallel()
	s, key := storetest.New(t), ledger.Transfer{From: "eu", To: "us", ID: "1"}.Key()
	s.Must(create("spring", 1, ledger.Policy{Region: "eu"}), onBudget(ledger.OpFund, "spring", "fund", 100), onBudget(ledger.OpDefund, "spring", key, 10))
	s.Audit()
	s.Set(s.Keys.Receipt("t1", key), []byte{0xFF})
	report, err := s.Auditor().Audit(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	if failures := storetest.Failures(report); report.OK() || strings.Contains(failures, "its receipts total") {
		t.Errorf("want the receipt reported, but not the transfer total:\n%s", failures)
	}
}
