package console_test

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestExtendSaysThatItShortens(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	end := timestamppb.New(time.Date(2030, 6, 30, 23, 59, 59, 999e6, time.UTC))
	dated, _ := d.sellCard(&cofferv1.SellGiftCardRequest{Code: "GIFT-3C5V-8W2Z-AAAA", ExpireTime: end})
	endless, _ := d.sellCard(&cofferv1.SellGiftCardRequest{Code: printedCard})

	for _, tc := range []struct {
		wallet, until, row string
		shortens           bool
	}{
		{dated, "2030-06-29", "Ends 30 Jun 2030 29 Jun 2030", true},
		{dated, "2030-06-30", "Ends 30 Jun 2030 30 Jun 2030", false},
		{dated, "2031-01-05", "Ends 30 Jun 2030 5 Jan 2031", false},
		{dated, "", "Ends 30 Jun 2030 never", false},
		{endless, "2031-01-05", "Ends never 5 Jan 2031", true},
	} {
		p := d.b.preview(d.b.open("extend-card?id="+tc.wallet), "until", tc.until, "reason", "asked").text()
		p.has(t, tc.row)
		if tc.shortens {
			p.has(t, "makes the card end earlier", "Shorten the card")
		} else {
			p.omits(t, "end earlier", "Shorten")
		}
	}
}
