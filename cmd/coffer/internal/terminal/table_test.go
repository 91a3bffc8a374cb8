package terminal

import (
	"bytes"
	"strings"
	"testing"
	"time"
)

func TestTable(t *testing.T) {
	var out bytes.Buffer
	s := &Screen{Out: &out}
	colWidth := strings.Repeat("x", MaxWidth)
	for _, tc := range []struct {
		rows [][]any
		want string
	}{
		{[][]any{{"a", "", 1}, {"bb", "", ""}}, " name  n\n─────────\n a     1\n bb\n"},
		{[][]any{{colWidth, "", 1}}, " name  " + colWidth + "\n n     1\n"},
		{nil, " name  empty  n\n────────────────\n"},
	} {
		out.Reset()
		tab := s.Table([]string{"name", "empty", "n"}, "n")
		for _, r := range tc.rows {
			tab.Row(r...)
		}
		tab.Print()
		if out.String() != tc.want {
			t.Errorf("got\n%s\nwant\n%s", out.String(), tc.want)
		}
	}
}

// A table never exceeds the terminal's width: spacing shrinks, then text wraps or moves below its row, then
// each value gets its own line.
func TestTableOnTerminal(t *testing.T) {
	words := "refunded five of twelve to the budget"
	table := func(columns int, rows ...[]any) string {
		var out bytes.Buffer
		tab := (&Screen{Out: &out, Columns: columns}).Table([]string{"time", "what", "n"}, "n")
		for _, r := range rows {
			tab.Row(r...)
		}
		tab.Print()
		return out.String()
	}
	two := [][]any{{"2026-11-29", words, 1}, {"2026-11-30", "", 22}}
	for _, tc := range []struct {
		columns int
		rows    [][]any
		want    string
	}{
		{
			0, two, " time        what                                    n\n" + strings.Repeat("─", 55) + "\n" +
				" 2026-11-29  " + words + "   1\n 2026-11-30                                         22\n",
		},
		{
			53, two, "time       what                                   n\n" + strings.Repeat("─", 52) + "\n" +
				"2026-11-29 " + words + "  1\n2026-11-30                                       22\n",
		},
		{
			40, two, "time       what                       n\n" + strings.Repeat("─", 40) + "\n" +
				"2026-11-29 refunded five of twelve    1\n           to the budget\n2026-11-30                           22\n",
		},
		{
			24, two, "time        n\n" + strings.Repeat("─", 14) + "\n" +
				"2026-11-29  1\n    what: refunded five\n          of twelve to\n          the budget\n2026-11-30 22\n",
		},
		{13, [][]any{{"2026-11-29", "paid late", 1}, two[1]}, " time  2026-11-29\n what  paid\n       late\n n     1\n\n time  2026-11-30\n n     22\n"},
		{10, nil, " time  what  n\n" + strings.Repeat("─", 15) + "\n"},
		{40, two[:1], " time  2026-11-29\n what  refunded five of twelve to the\n       budget\n n     1\n"},
	} {
		if got := table(tc.columns, tc.rows...); got != tc.want {
			t.Errorf("%d columns, %d rows: got\n%s\nwant\n%s", tc.columns, len(tc.rows), got, tc.want)
		}
	}
	const amount = "92,233,720,368,547,758.07"
	for columns := 20; columns < 70; columns++ {
		got := table(columns, []any{"2026-11-29", "committed " + amount + " BRL", 1}, []any{"2026-11-30", "", 22})
		if !strings.Contains(got, amount) {
			t.Errorf("%d columns cut an amount:\n%s", columns, got)
		}
	}
	long := strings.Repeat("x", MaxWidth)
	if got := table(300, []any{long, "w", 1}); got != " time  "+long+"\n what  w\n n     1\n" {
		t.Errorf("one wide row on a wide terminal:\n%s", got)
	}
}

// Values common to all rows move above a table that is too wide, and no data is lost.
func TestTableSharesWhatRowsHave(t *testing.T) {
	var out bytes.Buffer
	tab := (&Screen{Out: &out, Columns: 43, Colours: true}).Table([]string{"budget", "state", "n", "created", "currency"}, "n")
	tab.Row("SPRING", "FROZEN", 1, "2026-11-29T16:33:40.930Z", "BRL")
	tab.Row("SUMMER", "FROZEN", 22, "2026-11-29T16:33:41.003Z", "BRL")
	tab.Print()
	const want = "all rows: currency BRL\n" +
		"budget state   n created\n──────────────────────────────────────────\nSPRING \x1b[33mFROZEN\x1b[0m  1 2026-11-29T16:33:40.930Z\nSUMMER \x1b[33mFROZEN\x1b[0m 22 2026-11-29T16:33:41.003Z\n"
	if got := out.String(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestSpan(t *testing.T) {
	for d, want := range map[time.Duration]string{
		168 * time.Hour: "7 days", 24 * time.Hour: "1 day", 37 * time.Hour: "1 day 13 hours", time.Hour: "1h", 90 * time.Minute: "1h30m",
		25*time.Hour + time.Second: "25h0m1s", time.Second: "1s", 10 * time.Minute: "10m", 20*time.Hour + 30*time.Second: "20h0m30s",
	} {
		if got := Duration(d); got != want {
			t.Errorf("%s: got %s, want %s", d, got, want)
		}
	}
}
