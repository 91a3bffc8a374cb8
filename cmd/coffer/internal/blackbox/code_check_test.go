package blackbox

import (
	"io"
	"net/http"
	"strings"
	"testing"
)

func TestCheckAndRedeemACode(t *testing.T) {
	t.Parallel()
	s := serveEnv(t, t.TempDir(), []string{"COFFER_GUESSES_LIMIT=2"})
	rejected := func(words string, args ...string) {
		t.Helper()
		fails(t, exitFailed, words, append(args, "--server", s.url)...)
	}
	s.cli(t, "campaign", "create", "SPRING", "--currency", "BRL")
	s.cli(t, "campaign", "fund", "SPRING", "--amount", "100.00", "--key", "k")
	s.cli(t, "code", "create", "SPRING", "SP-7K2M-9QXD", "--unique", "--payload", "20 percent")
	contains(t, s.cli(t, "code", "check", "sp-7k2m-9qxd", "--customer", "c-17"), "valid", "SPRING", "uses left", "20 percent")
	for range 2 { // the retry must not stumble over the code that it used up
		contains(t, s.cli(t, "order", "reserve", "o-1", "coupon", "--type", "coupon", "--code", "sp7k2m9qxd", "--amount", "12.50", "--attribute", "customer=c-17"), "12.50")
	}
	rejected("code …9QXD has no uses left (USED_UP)", "code", "check", "SP-7K2M-9QXD", "--customer", "c-18")
	rejected("CODE_REFUSED: code is not valid", "order", "reserve", "o-2", "coupon", "--type", "coupon", "--code", "TYPO-1234", "--amount", "1.00", "--currency", "BRL", "--attribute", "customer=c-18")
	rejected("TOO_MANY_GUESSES", "code", "check", "ANOTHER", "--customer", "c-18")
	res, err := http.Get(s.url + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	metrics, _ := io.ReadAll(res.Body)
	for _, want := range []string{
		`coffer_code_redemptions_total{result="accepted"} 1`, `coffer_code_redemptions_total{result="unknown"} 1`,
		`coffer_code_checks_total{result="used_up"} 1`, `coffer_code_checks_total{result="too_many_guesses"} 1`,
	} {
		if !strings.Contains(string(metrics), want+"\n") {
			t.Errorf("the metrics lack %s", want)
		}
	}
}

// The check of a gift card shows what unpaid orders hold beside its balance.
func TestCodeCheckShowsHeldMoney(t *testing.T) {
	t.Parallel()
	s := serverAfter(t, "$ coffer card sell --amount 25.00 --currency BRL --key sale-1 --code GIFT-3C5V-8W2Z-K7PA\n"+
		"$ coffer order cart o-3 --currency BRL --item cap=10.00 --code GIFT-3C5V-8W2Z-K7PA\n")

	s.wantOutput(t, "code check GIFT-3C5V-8W2Z-K7PA --type gift-card --attribute address=203.0.113.7",
		"…balance 15.00 BRL held 10.00 BRL more, by unpaid orders…")
}
