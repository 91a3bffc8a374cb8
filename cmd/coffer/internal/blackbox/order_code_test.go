package blackbox

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
)

// codeShop is a server with the funded budgets B (BRL) and YEN (JPY), and the empty budget EMPTY (BRL).
type codeShop struct {
	*served
	t *testing.T
}

func newCodeShop(t *testing.T) codeShop {
	t.Helper()
	s := codeShop{serve(t, t.TempDir()), t}
	s.do("campaign create B --currency BRL", "campaign fund B --amount 100 --key b", "campaign create EMPTY --currency BRL",
		"campaign create YEN --currency JPY", "campaign fund YEN --amount 1000 --key yen")
	return s
}

// do runs commands that must succeed, and returns the output of the last.
func (s codeShop) do(lines ...string) (out string) {
	s.t.Helper()
	for _, line := range lines {
		out = s.cli(s.t, strings.Fields(line)...)
	}
	return out
}

func (s codeShop) refuses(line, words string) {
	s.t.Helper()
	fails(s.t, exitFailed, words, strings.Fields(line+" --server "+s.url)...)
}

func TestCodesNeedNoCurrency(t *testing.T) {
	long.Test(t)
	t.Parallel()
	s := newCodeShop(t)
	s.do("code create B ONCE-1234 --unique", "code create B SAVE", "code create YEN TOKYO", "code create EMPTY FREESHIP",
		"wallet create card --currency BRL", "code create card GIFT-1234")

	s.do("order hold moved --revision 1 --total 200 --benefit c,code=ONCE-1234,type=coupon,amount=5")
	for range 2 {
		contains(t, s.do("order hold moved --revision 2 --total 200 --benefit d,code=ONCE-1234,type=coupon,amount=6"), "6.00", "BRL")
	}
	contains(t, s.do("order hold moved --revision 3 --total 200 --currency BRL --benefit d,code=TOKYO,type=coupon,amount=70,currency=JPY --benefit e,code=SAVE,type=coupon,amount=1.5"), " 70 ", "JPY", "1.50")
	contains(t, s.do("order hold free --revision 1 --total 200 --benefit s,code=FREESHIP,type=coupon,zero-cost"), "EMPTY")
	s.do("order reserve free-2 s --type coupon --code FREESHIP --zero-cost")
	s.refuses("order hold card --revision 1 --total 200 --benefit gift,code=GIFT-1234,type=gift-card,amount=5", `benefit "gift": amount 5.00 BRL exceeds`)

	quote := filepath.Join(t.TempDir(), "quote.json")
	if err := os.WriteFile(quote, []byte(`{"lines":[{"line_id":"a","quantity":1,"amount_minor":500}]}`), 0o600); err != nil {
		t.Fatal(err)
	}
	contains(t, s.do("order hold quoted --revision 1 --item a=200.00 --benefit c,code=SAVE,type=coupon,amount=5,quote="+quote), "5.00")
	contains(t, s.do("order reserve quoted-2 c --type coupon --code SAVE --amount 5 --quote "+quote), "5.00")
	s.refuses("order hold quoted-3 --revision 1 --item a=200.00 --benefit c,code=SAVE,type=coupon,amount=6,quote="+quote, "INVALID_ARGUMENT")
	fails(t, exitUsage, "decimal", "order", "hold", "yen", "--revision", "1", "--total", "200", "--benefit", "c,code=TOKYO,type=coupon,amount=1.5", "--server", s.url)

	const late = "order hold late --revision 1 --total 200 --benefit c,code=LATER,type=coupon,amount=5"
	s.refuses(late, "CODE_REFUSED")
	s.do("code create B LATER")
	s.refuses(late, "CODE_REFUSED")
	s.refuses(late+",currency=BRL", "IDEMPOTENCY_CONFLICT") // the total now has a currency too
	s.refuses("order hold late --revision 1 --total 200 --benefit c,code=SAVE,type=coupon,amount=5", "IDEMPOTENCY_CONFLICT")
	s.do("order hold late --revision 2 --total 200 --benefit c,code=LATER,type=coupon,amount=5")

	s.do("order hold named --revision 1 --total 200 --benefit c,budget=B,code=SAVE,type=coupon,amount=5", "order hold named-2 --revision 1 --total 200 --benefit c,wallet=card,code=GIFT-1234,type=gift-card,zero-cost")
	s.refuses("order hold named --revision 2 --total 200 --benefit c,budget=B,code=TOKYO,type=coupon,amount=5", "CODE_REFUSED")
	for i := range 16 {
		s.do(fmt.Sprintf("order hold swaps --revision %d --total 200 --benefit c,code=%s,type=coupon,amount=1", i+1, []string{"SAVE", "LATER"}[i%2]))
	}
	s.refuses("order hold swaps --revision 99 --total 200 --benefit c,code=SAVE,type=coupon,amount=1", "OPERATION_LIMIT")
}

func TestRefusalsAreExplainedAtOnce(t *testing.T) {
	t.Parallel()
	s := newCodeShop(t)
	s.do("code create B USED-1234 --unique", "order hold first --revision 1 --total 200 --benefit c,code=USED-1234,type=coupon,amount=8")

	s.refuses("order hold cart --revision 1 --total 200 --currency BRL --benefit c,code=USED-1234,type=coupon,amount=5 --benefit d,budget=YEN,amount=2000,currency=JPY --benefit e,budget=EMPTY,amount=3",
		"amount 2,000 JPY exceeds")
	contains(t, s.do("order explain cart"), "1234 has no uses left", "amount 2,000 JPY exceeds", "amount 3.00 BRL exceeds")
	contains(t, s.do("order explain cart --benefit c"), "revision 1 remains rejected", "has no uses left")
	for i, tc := range [][2]string{{"USED-1234", "has no uses left"}, {"USED-1234 --currency BRL", "has no uses left"}, {"TYPO", "does not exist"}} {
		s.refuses(fmt.Sprintf("order reserve o%d c --amount 5 --type coupon --code %s", i, tc[0]), "CODE_REFUSED")
		if out := s.do(fmt.Sprint("order explain o", i)); strings.Count(out, tc[1]) != 1 {
			t.Errorf("want %q once in:\n%s", tc[1], out)
		}
	}

	s.refuses("order hold first --revision 2 --total 200 --benefit c,code=USED-1234,type=coupon,amount=120", "amount 112.00 BRL is the increase, which exceeds")
	s.do("order commit first --revision 1 --payment p --payment-amount 192")
	s.refuses("order hold first --revision 3 --total 200 --benefit c,code=USED-1234,type=coupon,amount=5", "amount 5.00 BRL is less than the committed amount (allowed: at least 8.00 BRL)")
}
