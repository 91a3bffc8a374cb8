package blackbox

import (
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/ordercmd"
)

func TestExchangedCommandLine(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		args []string
		want string
	}{
		{
			[]string{"order", "reserve", "coupon:SPRING", "o 9", "--budget", "coupon:SPRING", "--amount=1.50"},
			"coffer order reserve 'o 9' coupon:SPRING --budget coupon:SPRING --amount=1.50",
		},
		{[]string{"order", "reserve", "coupon:SPRING", "--budget", "X", "o 9"}, "coffer order reserve 'o 9' coupon:SPRING, with the same flags"},
	} {
		if got := ordercmd.SwapArgs(c.args, "coupon:SPRING", "o 9"); got != c.want {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
	}
}
