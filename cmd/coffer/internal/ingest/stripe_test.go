//go:build long

package ingest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestStripeReportOfPaymentIntents(t *testing.T) {
	t.Parallel()

	for row, want := range map[string]string{
		"charge,ch_1,90.00":                    "pi_1 ch_1 9000 returned=false",
		"refund,re_1,-16.00":                   "pi_1 re_1 1600 returned=true",
		"refund_failure,re_1,16.00":            "pi_1 re_1 1600 returned=false",
		"dispute,du_1,-90.00":                  "pi_1 du_1 9000 returned=true",
		"dispute_reversal,du_1,90.00":          "pi_1 du_1 9000 returned=false",
		"partial_capture_reversal,re_2,-20.00": "pi_1 re_2 2000 returned=true",
		"charge_failure,pyr_1,-90.00":          "pi_1 pyr_1 9000 returned=true",
		"reserve_hold,rh_1,-9.00":              "",
		"reserve_release,rr_1,9.00":            "",
		"tax_fund,tf_1,-7.00":                  "",
	} {
		f := Statement{Path: filepath.Join(t.TempDir(), "report.csv")}
		content := "created_utc,currency,payment_intent_id,reporting_category,source_id,gross\n2026-03-13 10:00:00,usd,pi_1," + row + "\n"
		if err := os.WriteFile(f.Path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		f.Layout = Layouts[f.Recognize()]

		got := ""
		err := f.Each(func(b Booking) error {
			got += fmt.Sprintf("%s %s %d returned=%t", b.PaymentId, b.ChannelReference, b.AmountMinor, b.Returned)
			return nil
		})
		if err != nil || got != want {
			t.Errorf("%s: got %q, %v; want %q", row, got, err, want)
		}
	}
}

func TestStripeMetadataComesBeforeTheIntent(t *testing.T) {
	t.Parallel()
	const file = "created_utc,currency,reporting_category,source_id,gross,payment_intent_id,payment_metadata[payment_id]\n" +
		"2026-03-13,usd,charge,ch_1,5.00,pi_1,p-1\n" +
		"2026-03-13,usd,charge,ch_2,5.00,pi_2,\n"

	_, got, err := read(t, file, Layouts["stripe"])
	if want := "2 p-1 500 USD 2026-03-13 1; 3 pi_2 500 USD 2026-03-13 1"; err != nil || strings.Join(got, "; ") != want {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
