package console_test

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestExtendNeverShortens(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	end := timestamppb.New(time.Date(2030, 6, 30, 23, 59, 59, 999e6, time.UTC))
	dated, _ := d.sellCard(&cofferv1.SellGiftCardRequest{Code: "GIFT-3C5V-8W2Z-AAAA", ExpireTime: end})
	endless, _ := d.sellCard(&cofferv1.SellGiftCardRequest{Code: printedCard})

	const refusal = "an extension never shortens a card"
	for _, tc := range []struct{ wallet, until, want string }{
		{dated, "2030-06-29", refusal},
		{dated, "2030-06-30", "This form would leave the gift card as it is."},
		{dated, "2031-01-05", "Ends 30 Jun 2030 5 Jan 2031"},
		{dated, "", "Ends 30 Jun 2030 never"},
		{endless, "2031-01-05", refusal},
	} {
		d.b.preview(d.b.open("extend-card?id="+tc.wallet), "until", tc.until, "reason", "asked").text().has(t, tc.want)
	}
}
