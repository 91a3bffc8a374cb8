package blackbox

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal/terminaltest"
)

// typed runs a command line with a terminal as stdout.
func typed(t *testing.T, args ...string) (code int, stderr string) {
	t.Helper()
	var errs bytes.Buffer
	terminaltest.Run(t, func(tty *os.File) { code = run(t.Context(), append([]string{"coffer"}, args...), tty, &errs, nil) })
	return code, errs.String()
}

// On a terminal, swapped order and benefit arguments are rejected with a hint before any money is held. Scripts are
// never rejected.
func TestReserveWithOrderAndBenefitExchanged(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	must(t, "campaign", "create", "SPRING", "--currency", "BRL", "--server", s.url)
	must(t, "campaign", "fund", "SPRING", "--amount", "100.00", "--key", "k", "--server", s.url)
	reserve := func(first, second string, more ...string) []string {
		return append([]string{"order", "reserve", first, second, "--budget", "SPRING", "--amount", "1.00", "--server", s.url}, more...)
	}
	if code, errs := typed(t, reserve("o-8", "coupon:SPRING")...); code != exitOK {
		t.Fatalf("exit code %d: %s", code, errs)
	}
	code, errs := typed(t, reserve("coupon:SPRING", "o-9")...)
	for _, words := range []string{
		"nothing was reserved: coupon:SPRING has the form of a benefit key",
		"try: coffer order reserve o-9 coupon:SPRING --budget SPRING --amount 1.00 --server " + s.url, "add --as-given",
	} {
		if code != exitUsage || !strings.Contains(errs, words) {
			t.Errorf("exit code %d, must say %q: %s", code, words, errs)
		}
	}
	fails(t, exitFailed, "RESERVATION_NOT_FOUND", "order", "get", "coupon:SPRING", "o-9", "--server", s.url)
	must(t, reserve("coupon:SPRING", "o-9")...) // not on a terminal
	if code, errs := typed(t, reserve("coupon:SUMMER", "o-8", "--as-given")...); code != exitOK {
		t.Errorf("as given: exit code %d: %s", code, errs)
	}
}
