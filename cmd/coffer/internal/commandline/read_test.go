package commandline

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/alecthomas/kong"
	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/seeded"
)

type grammar struct {
	JSON  bool  `name:"json"`
	Order order `cmd:""`
	Fund  fund  `cmd:"" help:"Put money in."`
}

type order struct {
	Server string `empty:"name a URL"`

	Reserve reserve `cmd:"" help:"Hold money."`
	Release release `cmd:"" help:"Give it back."`
	Resolve release `cmd:"" help:"Settle it."`
}

type reserve struct {
	Order  string        `arg:""`
	Budget string        `required:"" placeholder:"BUDGET"`
	Amount string        `type:"decimal" range:"more than 0" xor:"amount" placeholder:"12.34"`
	Minor  int64         `range:"1 or more" xor:"amount"`
	TTL    time.Duration `name:"ttl" default:"15m" range:"1ms to 24h"`
	Policy string        `enum:"exact,strict" default:"exact"`
	Watch  time.Duration `type:"interval" alone:"2s"`
}

func (*reserve) Check(given map[string]bool) error {
	if !given["amount"] && !given["minor"] {
		return errors.Join(errors.New("no amount"), errors.New("no money"))
	}
	return nil
}

type release struct {
	Order string `arg:""`
}

type fund struct {
	Buckets uint32 `arg:"" range:"1 to 256"`
}

func newReader(t *testing.T) (*Reader, *grammar) {
	t.Helper()
	var g grammar
	parser, err := kong.New(&g, kong.Name("./coffer"), kong.Writers(io.Discard, io.Discard), kong.Exit(func(int) {}), Values())
	if err != nil {
		t.Fatal(err)
	}
	return &Reader{
		Parser: parser, Flags: map[string][]string{"price_minor": {"nothing", "minor"}},
		Synonyms: []Synonym{{[]string{"cancel"}, []string{"order release"}}, {[]string{"void"}, []string{"order release", "order resolve"}}, {[]string{"top-up"}, []string{"fund"}}},
	}, &g
}

// All mistakes are reported at once with suggestions, and with the corrected line if every mistake could be fixed.
func TestMistakes(t *testing.T) {
	r, _ := newReader(t)
	for _, tc := range []struct {
		line, nextCommand string
		all               []string
	}{
		{"order reserve --ttl x --amount 0", "order reserve --help", []string{
			`--ttl is "x" (allowed: 1ms to 24h, as a number with a unit, such as 500ms, 15m, 24h or 7d)`,
			"missing arguments: <order>", "missing flags: --budget=BUDGET", "--amount is 0 (allowed: more than 0)",
		}},
		{"order reserve o", "order reserve --help", []string{"missing flags: --budget=BUDGET", "no amount", "no money"}},
		{"order reserve o --budget= --minor 1 --amount 1 --policy loose --server=", "order reserve --help", []string{
			"--budget is empty; specify a value, or omit the flag", `--policy is "loose" (allowed: exact, strict)`, "--server is empty; name a URL", "--amount and --minor can't be used together",
		}},
		{"order reserve o --budget B --minor", "order reserve --help", []string{"--minor has no value (allowed: 1 or more)"}},
		{"order reserve o --minor --json --budget B", "order reserve --help", []string{"--minor has no value (allowed: 1 or more)"}},
		{"order reserve o --budget B --minor -5", "order reserve --help", []string{"--minor is -5 (allowed: 1 or more)"}},
		{"order reserve o --buget B --price-minor=7", "order reserve o --budget B --minor=7", []string{"unknown flag --buget; did you mean --budget?", "unknown flag --price-minor; did you mean --minor?"}},
		{"order reserve o --colour red --budget B --minor 7", "order reserve --help", []string{"unknown flag --colour"}},
		{"order reserve o --budget B --minor 7 --watch 5s", "order reserve o --budget B --minor 7 --watch=5s", []string{"--watch requires an equals sign before its value: --watch=5s"}},
		{"--server http://x order release o", "order release o --server http://x", []string{"unknown flag --server; put flags after the command"}},
		{"--server http://x --amount 5", "--help", []string{
			"unknown flag --server; put flags after the command", "unknown flag --amount; put flags after the command", "./coffer requires a subcommand (allowed: order, fund)",
		}},
		{"order release o -- --json", "order release --help", []string{"unexpected argument --json; ./coffer order release takes <order>"}},
		{"order cancel o", "order release o", []string{"cancel is not a command of ./coffer order; did you mean ./coffer order release?"}},
		{"cancel", "order release --help", []string{"cancel is not a command of ./coffer; did you mean ./coffer order release?", "missing arguments: <order>"}},
		{"order void o", "order --help", []string{"void is not a command of ./coffer order; did you mean ./coffer order release or ./coffer order resolve?"}},
		{"order top-up 5", "order --help", []string{"top-up is not a command of ./coffer order; did you mean ./coffer fund?"}},
		{"order relaese o", "order release o", []string{"relaese is not a command of ./coffer order; did you mean ./coffer order release?"}},
		{"order frobnicate o", "order --help", []string{"frobnicate is not a command of ./coffer order (allowed: reserve, release, resolve)"}},
		{"order", "order --help", []string{"./coffer order requires a subcommand (allowed: reserve, release, resolve)"}},
		{"fund many", "fund --help", []string{`<buckets> is "many" (allowed: 1 to 256)`}},
		{"fund 0", "fund --help", []string{"<buckets> is 0 (allowed: 1 to 256)"}},
	} {
		_, err := r.Read(strings.Fields(tc.line))
		var m *Mistakes
		if !errors.As(err, &m) {
			t.Errorf("%s: %v", tc.line, err)
			continue
		}
		if !slices.Equal(m.All, tc.all) || m.Next != "./coffer "+tc.nextCommand {
			t.Errorf("%s:\ngot  %q, next %s\nwant %q, next ./coffer %s", tc.line, m.All, m.Next, tc.all, tc.nextCommand)
		}
	}
}

// Read terminates without panicking on any input.
func TestAnyLine(t *testing.T) {
	r, _ := newReader(t)
	words := []string{
		"order", "reserve", "release", "cancel", "void", "fund", "top-up", "o", "5", "-5", "-", "--", "", "x y", "--json", "--json=maybe", "-h", "-hx", "--help", "-x",
		"--server", "--server=", "--budget", "--buget", "--price-minor", "--amount", "--amount=1", "--watch", "--watch=x", "--colour", "--colour=red", "--=", "---",
	}
	seeded.Check(t, func(t *rapid.T) {
		line := rapid.SliceOfN(rapid.SampledFrom(words), 0, 8).Draw(t, "line")
		k, err := r.Read(line)
		var m *Mistakes
		if (k == nil) != errors.As(err, &m) || m != nil && (len(m.All) == 0 || m.Next == "") {
			t.Errorf("%q: %v, %v", line, k, err)
		}
		Next(r.Parser, line)
	})
}

func TestRead(t *testing.T) {
	r, g := newReader(t)
	for line, want := range map[string]reserve{
		"order reserve o --budget B --amount 1.50":                        {Order: "o", Budget: "B", Amount: "1.50", TTL: 15 * time.Minute, Policy: "exact"},
		"order reserve o --budget B --minor 150 --ttl 1d --watch":         {Order: "o", Budget: "B", Minor: 150, TTL: 24 * time.Hour, Policy: "exact", Watch: 2 * time.Second},
		"order reserve --watch=1m o --budget B --minor=1 --policy=strict": {Order: "o", Budget: "B", Minor: 1, TTL: 15 * time.Minute, Policy: "strict", Watch: time.Minute},
	} {
		if _, err := r.Read(strings.Fields(line)); err != nil || g.Order.Reserve != want {
			t.Errorf("%s: %v, got %+v, want %+v", line, err, g.Order.Reserve, want)
		}
	}
}

func TestQuote(t *testing.T) {
	if got := Quote("order", "it's", "", "a b", "coupon:SPRING"); got != `order 'it'\''s' '' 'a b' coupon:SPRING` {
		t.Errorf("got %s", got)
	}
}

func TestNext(t *testing.T) {
	r, _ := newReader(t)
	for line, want := range map[string]string{
		"":                                    "order fund",
		"order re":                            "reserve release resolve",
		"order reserve o --po":                "--policy",
		"order reserve o --policy ":           "exact strict",
		"order reserve o --policy s":          "strict",
		"order reserve o --policy=s":          "--policy=strict",
		"order reserve o --budget ":           "",
		"order reserve o --budget B -":        "--help --json --server --amount --minor --ttl --policy --watch",
		"order reserve ":                      "",
		"order frobnicate ":                   "",
		"order reserve o --policy x --watch ": "",
	} {
		var got []string
		for _, c := range Next(r.Parser, strings.Split(line, " ")) {
			got = append(got, c.Word)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q goes on with %q, want %q", line, got, want)
		}
	}
	if got := Next(r.Parser, []string{"f"}); !slices.Equal(got, []Candidate{{"fund", "Put money in."}}) {
		t.Errorf("got %v", got)
	}
}

func TestRename(t *testing.T) {
	r, _ := newReader(t)
	names := Rename(r.Parser.Model, "coffer", "./coffer")
	if got := names.Replace(`coffer order get o, ./coffer fund, the coffer that runs, "coffer --help"`); got != `./coffer order get o, ./coffer fund, the coffer that runs, "./coffer --help"` {
		t.Errorf("got %s", got)
	}
	if Rename(r.Parser.Model, "coffer", "coffer") != nil {
		t.Error("the same name is changed")
	}
}
