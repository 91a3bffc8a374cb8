package blackbox

import (
	"fmt"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
)

func TestCodeIsRefusedOnceUsedUp(t *testing.T) {
	t.Parallel()
	b, codes := withTwoCodes(t)
	redeem := func(order int) ledger.Command {
		c := reserve("spring", fmt.Sprint("o", order), 1)
		c.CodeID = codes["spring"]
		return c
	}
	for order := range 10 {
		b.Must(redeem(order))
	}
	if r := b.Refused(ledger.CodeRefused, redeem(10)); r.CodeReason != ledger.CodeUsedUp {
		t.Errorf("the eleventh use is refused as %s, want %s", r.CodeReason, ledger.CodeUsedUp)
	}
	b.Must(ledger.Command{Op: ledger.OpRelease, Key: orderKey("o0")})
	b.Must(redeem(11))
	b.Audit()
}
