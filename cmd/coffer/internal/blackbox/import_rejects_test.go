package blackbox

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/ingest"
)

func readFile(t *testing.T, path string) string {
	t.Helper()
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}

// The rejects file keeps all columns, so that it can be corrected and reimported.
func TestImportRejectsAgain(t *testing.T) {
	t.Parallel()
	s := importServer(t)
	file := csvFile(t, "note,Order_ID,benefit_key,amount_minor,currency\n"+
		"\"one, 1\",o1,b,500,BRL\n"+
		"two,o2,b,x,BRL\n"+
		"three,o3,b,500,BRL,extra\n"+
		"four,o4,b,500,USD\n")
	rejects := filepath.Join(t.TempDir(), "rejects.csv")
	fails(t, exitFailed, "BROKEN_ROW", "import", file, "--budget", "B", "--rejects", rejects, "--batch", "1", "--server", s.url)
	const want = "note,Order_ID,benefit_key,amount_minor,currency,line,code,reason\n" +
		"two,o2,b,x,BRL,3,INVALID_ARGUMENT,\"amount_minor \"\"x\"\" is not a whole number of minor units (allowed: 1 to 9223372036854775807)\"\n" +
		",,,,,4,BROKEN_ROW,\"row has 6 fields (allowed: 5, as in the header): three,o3,b,500,BRL,extra\"\n" +
		"four,o4,b,500,USD,5,CURRENCY_MISMATCH,currency USD is not the currency of budget B (allowed: BRL)\n"
	got := readFile(t, rejects)
	if got != want {
		t.Errorf("rejects:\n%s\nwant\n%s", got, want)
	}
	fixed := csvFile(t, strings.ReplaceAll(got, "o2,b,x,BRL", "o2,b,700,BRL"))
	fails(t, exitUsage, "--rejects is the file to import", "import", fixed, "--budget", "B", "--rejects", fixed, "--server", s.url)
	fails(t, exitFailed, "CURRENCY_MISMATCH", "import", fixed, "--budget", "B", "--rejects", rejects, "--server", s.url)
	if got := readFile(t, rejects); strings.Count(got, "line,code,reason") != 1 || !strings.Contains(got, "four,o4,b,500,USD,4,CURRENCY_MISMATCH,") {
		t.Errorf("rejects of rejects:\n%s", got)
	}
	contains(t, s.cli(t, "order", "get", "o2", "b"), "RESERVED", "7.00")
}

// Rows rejected for insufficient funds can be resent as the next attempt.
func TestImportNextAttempt(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "B", "--currency", "BRL")
	s.cli(t, "campaign", "fund", "B", "--amount", "10.00")
	file := csvFile(t, "order_id,benefit_key,amount_minor,currency\no1,b,600,BRL\no2,b,600,BRL\n")
	rejects := filepath.Join(t.TempDir(), "rejects.csv")
	args := []string{"import", file, "--budget", "B", "--commit", "--batch", "1", "--concurrency", "1", "--server", s.url}
	code, out, _ := coffer(t, append(args, "--rejects", rejects)...)
	if code != exitFailed {
		t.Errorf("exit code %d", code)
	}
	contains(t, out, "1 row rejected for insufficient funds", "final for attempt 1", "coffer import "+rejects+" --budget B --commit --attempt 2")
	s.cli(t, "campaign", "fund", "B", "--amount", "10.00")
	fails(t, exitFailed, "INSUFFICIENT_BUDGET", args...) // a rejection is final for its attempt
	contains(t, s.cli(t, "order", "resolve", "o2", "b", "--op", "reserve"),
		"refused: the reserve failed with INSUFFICIENT_BUDGET: amount_minor 600 exceeded what B had available; attempt 1 is permanently rejected (allowed: 400)")
	sum := decode[ingest.Summary](t, s.cli(t, "import", rejects, "--budget", "B", "--commit", "--attempt", "2", "--json"))
	if sum.Rows != 1 || sum.Committed != 1 || sum.Rejected != 0 {
		t.Errorf("second attempt: %+v", sum)
	}
	fails(t, exitUsage, "--rejects is - (allowed: a file name)", "import", file, "--budget", "B", "--rejects", "-")
	fails(t, exitUsage, "--attempt is 17 (allowed: 1 to 16)", "import", file, "--budget", "B", "--attempt", "17")
}

func TestImportAdvisesNextAttemptAfterAFreeze(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "B", "--currency", "BRL")
	s.cli(t, "campaign", "freeze", "B")
	file := csvFile(t, "order_id,benefit_key,amount_minor,currency\no1,b,600,BRL\n")
	_, out, _ := coffer(t, "import", file, "--budget", "B", "--server", s.url)
	contains(t, out, "1 row rejected by the budget or its limits", "coffer import FILE --budget B --attempt 2")
}

func TestImportTotalsWhatItCommitted(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "B", "--currency", "BRL")
	s.cli(t, "campaign", "fund", "B", "--amount", "10.00")
	file := csvFile(t, "order_id,benefit_key,amount_minor,currency\no1,b,600,BRL\n")
	s.cli(t, "import", file, "--budget", "B")
	s.cli(t, "order", "commit", "o1", "b", "--amount", "2.00", "--partial", "--payment", "first")
	for range 2 {
		sum := decode[ingest.Summary](t, s.cli(t, "import", file, "--budget", "B", "--commit", "--json"))
		if sum.Totals["BRL"] != 400 {
			t.Errorf("the summary is %+v, want a total of 400", sum)
		}
	}
}

// All rejected rows are counted although only the first few are shown. Each reason shows its first row, regardless of
// response order.
func TestImportCountsReasons(t *testing.T) {
	t.Parallel()
	s := importServer(t)
	var b strings.Builder
	b.WriteString("order_id,benefit_key,amount_minor,currency\n")
	for i := range 60 { // lines 2 to 61
		cur := "BRL"
		if i%2 == 1 {
			cur = "USD"
		}
		fmt.Fprintf(&b, "o%d,b,500,%s\n", i, cur)
	}
	b.WriteString("o60,b,5.00,BRL\no61,b\no62,b,-1,BRL\no63,b,99999999,BRL\n") // lines 62 to 65
	args := []string{"import", csvFile(t, b.String()), "--budget", "B", "--batch", "3", "--concurrency", "4", "--allow-rejects", "--server", s.url}
	contains(t, must(t, args...), "rejected, by reason:\n rows  code ",
		"   30  CURRENCY_MISMATCH    line 3: currency USD is not the currency of budget B (allowed: BRL)\n",
		"    2  INVALID_ARGUMENT     line 62: amount_minor \"5.00\" is not a whole number",
		"    1  BROKEN_ROW           line 63: row has 2 fields",
		"    1  INSUFFICIENT_BUDGET  line 65: amount_minor 99999999 ",
		"1 row rejected for insufficient funds")
	sum := decode[ingest.Summary](t, must(t, append(args, "--json")...))
	var got []string
	rows := 0
	for _, r := range sum.Reasons {
		got = append(got, fmt.Sprintf("%d %s %s from %d %s", r.Rows, r.Code, r.Field, r.Example.Line, r.Example.Order))
		rows += r.Rows
	}
	want := []string{
		"30 CURRENCY_MISMATCH currency from 3 o1", "2 INVALID_ARGUMENT amount_minor from 62 o60",
		"1 BROKEN_ROW  from 63 ", "1 INSUFFICIENT_BUDGET amount_minor from 65 o63",
	}
	if !slices.Equal(got, want) || rows != sum.Rejected || len(sum.Rejects) != ingest.MaxShown || !sum.Truncated {
		t.Errorf("reasons %q, want %q; %d of %d rejected, %d shown", got, want, rows, sum.Rejected, len(sum.Rejects))
	}
}

// Rejected rows and exports can have codes and e-mail addresses.
func TestWrittenFilesArePrivate(t *testing.T) {
	t.Parallel()
	s := importServer(t)
	rows := csvFile(t, "order_id,benefit_key,amount_minor,currency\no1,b,500,BRL\n")

	for _, command := range [][]string{{"import", rows, "--budget", "B", "--rejects"}, {"export", "entries", "--output"}} {
		absent, existing := filepath.Join(t.TempDir(), "new.csv"), csvFile(t, "old")
		if err := os.Chmod(existing, 0o644); err != nil {
			t.Fatal(err)
		}

		for _, path := range []string{absent, existing} {
			s.cli(t, append(command, path)...)

			info, err := os.Stat(path)
			if err != nil {
				t.Fatal(err)
			}
			if mode := info.Mode().Perm(); mode != 0o600 {
				t.Errorf("%s gives %s the mode %o, want 600", command[0], path, mode)
			}
		}
	}
}
