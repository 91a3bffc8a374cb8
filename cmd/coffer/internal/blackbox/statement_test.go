package blackbox

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

// A statement settles unknown payments and reports discrepancies. A second import changes nothing.
func TestStatementImport(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	for _, id := range []string{"p-1", "p-2", "p-3", "p-4"} {
		s.cli(t, "payment", "start", id, "--order", "o-"+id, "--amount", "99.90", "--currency", "BRL", "--channel", "bank")
	}
	s.cli(t, "payment", "report", "p-2", "--result", "succeeded")
	s.cli(t, "payment", "report", "p-3", "--result", "failed")
	file := filepath.Join(t.TempDir(), "march.csv")
	write := func(content string) {
		if err := os.WriteFile(file, []byte(recent(content)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	const lines = "Zweck;Betrag;Waehrung;Datum\np-1;99,90;BRL;2026-03-01\np-2;99,90;BRL;2026-03-01\np-2;99,90;BRL;2026-03-01\np-2;-30,00;BRL;2026-03-02\n" +
		"p-3;99,90;BRL;2026-03-01\np-4;9.990,00;BRL;2026-03-01\nelse;1,00;BRL;2026-03-01\n"
	write(lines)
	args := strings.Fields("statement import " + file + " --channel bank --column payment=Zweck --column amount=Betrag --column currency=Waehrung --column date=Datum --server " + s.url)
	fails(t, exitFailed, "if the file uses decimal commas, pass --decimal-comma; nothing was booked", append(args, "--decimal-point")...)
	args = append(args, "--decimal-comma", "--json")
	type result struct {
		Bookings, Agree, Settled, Differ, Unknownpayment, Takenbefore, Missinginstatements, Refused int
		Cameminor                                                                                   map[string]int64
	}
	run := func(more ...string) result {
		t.Helper()
		code, out, errs := coffer(t, append(args, more...)...)
		if code != exitFailed {
			t.Errorf("exit code %d: %s", code, errs)
		}
		r := decode[result](t, out)
		if r.Cameminor["BRL"] != 4*9990+999000+100 {
			t.Errorf("%v came", r.Cameminor)
		}
		r.Cameminor = nil
		return r
	}
	// The second booking of p-2 is a duplicate charge.
	if got, want := run("--dry-run"), (result{Bookings: 7, Agree: 1, Settled: 2, Differ: 3, Unknownpayment: 1}); !reflect.DeepEqual(got, want) {
		t.Errorf("a dry run: %+v, want %+v", got, want)
	}
	contains(t, s.cli(t, "payment", "get", "p-1"), "PROCESSING")
	if got, want := run(), (result{Bookings: 7, Agree: 1, Settled: 2, Differ: 3, Unknownpayment: 1}); !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
	contains(t, s.cli(t, "payment", "get", "p-1"), "SUCCEEDED", recent("booked on 2026-03-01"))
	contains(t, s.cli(t, "payment", "get", "p-2"), "69.90", "chargeback")
	contains(t, s.cli(t, "case", "list"), "BOOKED_TWICE", "PAID_AFTER_ALL", "AMOUNT_DIFFERS", "MISSING_HERE")
	if got, want := run(), (result{Bookings: 7, Takenbefore: 6, Unknownpayment: 1}); !reflect.DeepEqual(got, want) {
		t.Errorf("again: %+v, want %+v", got, want)
	}
	list := s.cli(t, "statement", "list", "bank")
	contains(t, list, recent("2026-03-01"), recent("2026-03-02"), "march.csv")
	id := decode[struct {
		Statements []struct{ Statementid string }
	}](t, s.cli(t, "statement", "list", "bank", "--json")).Statements[0].Statementid
	contains(t, s.cli(t, "statement", "resolve", "bank", id, "--reason", "another shop"), "another shop")
	run() // reimporting does not undo the resolution
	contains(t, s.cli(t, "statement", "list", "bank"), "another shop")
	checkAudit(t, s.cli(t, "audit"))
	write(lines[:len(lines)-9])
	fails(t, exitFailed, "nothing was booked", args[:len(args)-1]...)

	// Another channel's statement books nothing and marks none of the named channel's payments as missing.
	s.cli(t, "payment", "channel", "set", "card", "--statements", "--within", "24h")
	s.cli(t, "payment", "start", "p-5", "--order", "o-5", "--amount", "1.00", "--currency", "BRL", "--channel", "card")
	write("Zweck;Betrag;Waehrung;Datum\np-1;99,90;BRL;2026-04-01\np-2;99,90;BRL;2026-04-01\n")
	args[4] = "card"
	code, out, _ := coffer(t, append(args[:len(args)-1:len(args)-1], "--from", "2020-01-01", "--to", "2020-12-31")...)
	if code != exitFailed {
		t.Errorf("exit code %d", code)
	}
	contains(t, out, `channel "card" is not the channel of payment "p-1"`, "does not count as covering its days")
	contains(t, s.cli(t, "statement", "list", "card"), "no statements")
	contains(t, s.cli(t, "payment", "get", "p-5"), "PROCESSING")
}

// Gaps in statement coverage are reported, with a suggested fix.
func TestDaysWithoutAStatement(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	dir := t.TempDir()
	for i, day := range []string{recent("2026-03-06"), recent("2026-03-09"), recent("2026-03-10")} {
		id := "p-" + day
		s.cli(t, "payment", "start", id, "--order", id, "--amount", "1.00", "--currency", "BRL", "--channel", "acme")
		file := filepath.Join(dir, day+".csv")
		if err := os.WriteFile(file, []byte("id,amount,currency,day\n"+id+",1.00,BRL,"+day+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		load := []string{"statement", "import", file, "--channel", "acme", "--column", "payment=id", "--column", "amount=amount", "--column", "currency=currency", "--column", "date=day"}
		out := s.cli(t, load...)
		if i != 1 {
			if strings.Contains(out, "no statement covers") {
				t.Errorf("%s", out)
			}
			continue
		}
		contains(t, out, recent("no statement covers the days from 2026-03-07 until this statement; if nothing was booked on them, import it again with --from 2026-03-07"))
		if out = s.cli(t, append(load, "--from", recent("2026-03-07"))...); strings.Contains(out, "no statement covers") {
			t.Errorf("%s", out)
		}
	}
	list := s.cli(t, "statement", "list", "acme")
	if contains(t, list, recent("2026-03-07")); strings.Count(list, ".csv") != 3 {
		t.Errorf("%s", list)
	}
}

// sellFor45 has an order paid with 45.00.
func sellFor45(t *testing.T, s *served, order, payment string) {
	t.Helper()
	s.cli(t, "order", "hold", order, "--revision", "1", "--item", "shoes=45.00", "--currency", "EUR")
	s.cli(t, "order", "commit", order, "--revision", "1", "--paid", "--payment", payment, "--payment-amount", "45.00")
}

func TestStatementWithAnUnmappedColumn(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())

	for i, c := range []struct {
		heading, rows string
		stops         bool
	}{
		{"Kind", "45.00,authorization;45.00,capture", true},
		{"Type", "45.00,SALE;2.69,FEE", true},
		{"Type", "45.00,SALE;-2.69,FEE", true},
		{"Status", "45.00,approved;45.00,captured", true},
		{"Status", "45.00,captured;45.00,settled", true},
		{"Record type", "45.00,T0006;2.69,T0100", true},
		{"Kind", "45.00,authorization;45.00,capture;-10.00,refund", true},

		// These files are right as they are.
		{"Kind", "20.00,partial_capture;25.00,final_capture", false},
		{"Card type", "20.00,visa;25.00,amex", false},
		{"Kind", "45.00,sale;-45.00,chargeback;45.00,chargeback reversal", false},
	} {
		t.Run(c.rows, func(t *testing.T) {
			order, payment := fmt.Sprint("o-", i), fmt.Sprint("p-", i)
			sellFor45(t, s, order, payment)

			start := "\n2026-03-01," + payment + ","
			content := "day,id,amount," + c.heading + start + strings.ReplaceAll(c.rows, ";", start) + "\n"
			file := filepath.Join(t.TempDir(), "march.csv")
			if err := os.WriteFile(file, []byte(recent(content)), 0o600); err != nil {
				t.Fatal(err)
			}

			args := strings.Fields("statement import " + file + " --channel " + order + " --currency EUR --json --server " + s.url +
				" --column payment=id --column amount=amount --column date=day")
			flags := fmt.Sprintf("--column type=%q, and classify its values with --paid, --returned and --ignore", c.heading)

			code, out, errs := coffer(t, args...)
			contains(t, errs, flags)
			if !c.stops {
				if code != exitOK {
					t.Errorf("exit code %d: %s%s", code, out, errs)
				}
				return
			}
			contains(t, errs, payment, "nothing was booked")

			// With the flags, the first row is booked for the first time, and the second is not booked.
			types := strings.FieldsFunc(c.rows, func(r rune) bool { return r == ',' || r == ';' })
			_, out, _ = coffer(t, append(args, "--column", "type="+c.heading, "--paid", types[1], "--ignore", types[3], "--ignore", "refund")...)

			type result struct{ Bookings, Agree, Takenbefore int }
			if got, want := decode[result](t, out), (result{Bookings: 1, Agree: 1}); got != want {
				t.Errorf("with the flags: %+v, want %+v", got, want)
			}
		})
	}
}

func TestStatementWithAnUnknownStatus(t *testing.T) {
	t.Parallel()
	const load = "statement import <id,amount,day,Status|p-1,50.00,TODAY,Pending> --channel psp --currency EUR" +
		" --column payment=id --column amount=amount --column date=day"

	runStories(t, map[string]string{"pending": inputUnknown + load + ` => "Pending" (1) & --booked & --column status="Status" & nothing was booked
` + load + ` --column status=Status => "bookings":0 & "unclear_entries":1
` + load + " --booked Pending" + inputSettled})
}

func TestStatementIsRefusedBeforeItsBookings(t *testing.T) {
	t.Parallel()
	const (
		flags   = " --channel psp --currency EUR --column payment=id --column amount=amount --column date=day"
		load    = "statement import <id,amount,day|p-1,50.00,TODAY>" + flags
		tooLong = "statement import <id,amount,day|p-0,1.00,2020-01-01|p-1,50.00,TODAY>" + flags
		refused = " => up to 400 days & nothing was booked\n"
	)

	runStories(t, map[string]string{"period": inputUnknown +
		tooLong + " --dry-run" + refused +
		tooLong + refused +
		load + " --to 2020-01-01 --dry-run" + refused +
		load + inputSettled})
}
