package blackbox

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

func fitsColumns(t *testing.T, out string, columns int) {
	t.Helper()
	for line := range strings.SplitSeq(out, "\n") {
		if width := utf8.RuneCountInString(line); width > columns {
			t.Errorf("a line has %d columns, want at most %d: %s", width, columns, line)
		}
	}
}

// Tables fit 120 columns, and keep their IDs and amounts whole.
func TestTablesAt120Columns(t *testing.T) {
	t.Parallel()
	s := serveEnv(t, t.TempDir(), []string{"COFFER_LISTS_INTERVAL=50ms"})
	withIDs := strings.NewReplacer("#", "3f2b8c1e-7a4d-4e9b-b6c5-0d1e2f3a4b5").Replace

	const script = `campaign create SUMMER-SALE --currency BRL --funds 1250000.00 --code SAVE10 --percent 10
campaign create BLACK-FRIDAY-WEEKEND --currency USD --funds 2500000.00
card sell --amount 50.00 --currency BRL --key #a --code GIFT-3C5V-8W2Z-K7PA
order cart #1 --currency BRL --customer #8 --item shoes=600.00 --item socks=40.00/2 --code SAVE10 --code GIFT-3C5V-8W2Z-K7PA
order commit #1 --paid --payment #3 --payment-amount 526.00 --revision 1 => #1 64.00
order cart #2 --currency BRL --customer #9 --item coat=1500.00 --code SAVE10
order commit #2 --paid --payment #4 --payment-amount 1400.00 --revision 1
order return #1 --refund #5 --item socks=2 => #5 32.88
wallet create #8 --currency USD
wallet grant #8 --amount 5000 --key #0 --expires-in 30d
charge create #6 --wallet #8 --amount 1200
charge hold #7 --wallet #8 --amount 30
campaign list => 2,500,000.00
order explain #1 => #a #3 #5
order list => #1 #2 #8 #9 1,500.00
order list SUMMER-SALE => #1 #2
wallet statement #8 => #0 #6 #7 -1,200.00
charge list #8 => #6 #7 1,200.00
charge explain #6 => #0 #8
case list => OVERPAID/
report => 1,250,000.00
ledger entries SUMMER-SALE => #1 #2 #3 #4 #5 +1,250,000.00
audit --verbose`
	for line := range strings.SplitSeq(withIDs(script), "\n") {
		command, values, _ := strings.Cut(line, " => ")
		until(t, command+" shows "+values, func() bool { // lists follow the ledger
			code, out, errs := cofferEnv(t, []string{"COFFER_SERVER=" + s.url, "COLUMNS=120"}, strings.Fields(command)...)
			if code != exitOK {
				t.Fatalf("%s: exit code %d: %s", command, code, errs)
			}

			fitsColumns(t, out, 120)
			isMissing := func(value string) bool { return !strings.Contains(out, value) }
			return !slices.ContainsFunc(strings.Fields(values), isMissing)
		})
	}

	_, wide, _ := coffer(t, "order", "list", "--server", s.url)
	if !regexp.MustCompile(withIDs(`#1 .* #8 .* SHIP`)).MatchString(wide) {
		t.Errorf("in a pipe, an order is not on one line:\n%s", wide)
	}
}
