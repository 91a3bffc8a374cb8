package blackbox

import (
	"strings"
	"testing"
)

// A cashback task must be able to tell an order whose goods are all back from one whose goods are unknown.
func TestOnlyOrdersWithLinesHaveGoods(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, words("campaign create TEN --currency USD --funds 100")...)
	s.cli(t, words("order reserve single coupon --budget TEN --amount 10")...)
	s.cli(t, words("order commit single --payment p-1")...)

	if list := s.cli(t, "order", "list", "--json"); !strings.Contains(list, "single") || strings.Contains(list, "goods_minor") {
		t.Errorf("the list of an order without lines is %s", list)
	}

	s.cli(t, words("order cart shirt --currency USD --item shirt=40 --tax shirt=25 --shipping post=5")...)
	s.cli(t, words("order commit shirt --revision 1 --paid --payment p-2 --payment-amount 55")...)
	s.wantOutput(t, "order list", "…55.00 0.00 40.00 0.00…")

	s.cli(t, words("order return shirt --refund r --item shirt")...)
	contains(t, s.cli(t, "order", "list", "--json"), `"goods_minor":"0"`)
}
