package blackbox

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/alecthomas/kong"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/commandline"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// An out-of-range number or duration, in any notation, is rejected before anything is sent. The error names the flag,
// the value and the range.
func TestRanges(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ args, words string }{
		{"ledger entries B --bucket -1", "--bucket is -1 (allowed: 0 to 256)"},
		{"ledger entries B --bucket=-1", "--bucket is -1 (allowed: 0 to 256)"},
		{"ledger entries B --bucket 257", "--bucket is 257 (allowed: 0 to 256)"},
		{"ledger entries B --bucket 99999999999999999999", "--bucket is 99999999999999999999 (allowed: 0 to 256)"},
		{"ledger entries B --bucket x", `--bucket is "x" (allowed: 0 to 256)`},
		{"wallet create W --currency CREDIT --debt-cap -1", "--debt-cap is -1 (allowed: 0 or more)"},
		{"wallet create W --currency CREDIT --overdraft=-0.5", "--overdraft is -0.5 (allowed: 0 or more)"},
		{"wallet create W --currency CREDIT --over-percent -1", "--over-percent is -1 (allowed: 0 to 1000)"},
		{"campaign create B --currency BRL --over-percent=1001", "--over-percent is 1001 (allowed: 0 to 1000)"},
		{"campaign create B --currency BRL --over-amount -1", "--over-amount is -1 (allowed: 0 or more)"},
		{"campaign create B --currency BRL --max-lifetime 0s", "--max-lifetime is 0s (allowed: 1s to 9600h)"},
		{"campaign create B --currency BRL --max-lifetime 5", `--max-lifetime is 5 (allowed: 1s to 9600h, as a number with a unit, such as 500ms, 15m, 24h or 7d)`},
		{"campaign reshard B 0", "<buckets> is 0 (allowed: 1 to 256)"},
		{"campaign reshard B x", `<buckets> is "x" (allowed: 1 to 256)`},
		{"campaign list --rows 0", "--rows is 0 (allowed: 1 to 1000)"},
		{"events tail --rows -1", "--rows is -1 (allowed: 0 or more)"},
		{"events tail --since 0s", "--since is 0s (allowed: more than 0s)"},
		{"order reserve o b --budget B --amount 1 --attempt 0", "--attempt is 0 (allowed: 1 to 16)"},
		{"order commit o b --amount 0", "--amount is 0 (allowed: more than 0)"},
		{"order refund o b --refund r --item l=2 --item m=-1", `--item is "m=-1" (allowed: LINE, or LINE=UNITS with a positive whole number)`},
		{"queue enqueue q j --delay -1s", "--delay is -1s (allowed: 0s to 720h)"},
		{"queue lease q --max 101", "--max is 101 (allowed: 1 to 100)"},
		{"bench run --duplicates -1", "duplicates is -1 (allowed: 0 to 1)"},
		{"bench run --duplicates x", `--duplicates is "x" (allowed: a number)`},
		{"bench run --callers x", `--callers is "x" (allowed: a whole number)`},
		{"demo --orders -1", "--orders is -1 (allowed: 200 to 1000000)"},
		{"campaign freeze --json -1", "bool value must be"},
		{"demo --orders", "coffer: --orders has no value (allowed: 200 to 1000000)\n"},
		{"campaign create B --currency", "coffer: --currency has no value\n"},
	} {
		fails(t, exitUsage, tc.words, strings.Fields(tc.args)...)
	}
}

// Values at the edge of a range are accepted.
func TestLegalZero(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	contains(t, s.cli(t, "wallet", "create", "W", "--currency", "CREDIT", "--debt-cap", "0", "--overdraft", "0", "--over-percent", "0", "--over-amount", "0"), "wallet W created")
	contains(t, s.cli(t, "campaign", "create", "B", "--currency", "BRL", "--over-percent", "1000", "--over-amount", "0", "--max-lifetime", "9600h"), "campaign B created")
	contains(t, s.cli(t, "campaign", "fund", "B", "--amount", "1", "--key", "-5"), "funded")
	s.cli(t, "ledger", "entries", "B", "--bucket", "0", "--rows", "1000")
}

// Every numeric or duration flag has a range tag or is validated by its command, and the ranges match the ledger's.
func TestRangesAreTheLedgers(t *testing.T) {
	free := map[string]bool{"seed": true} // any number
	want := map[string]string{
		"--buckets": fmt.Sprint("1 to ", ledger.MaxBuckets), "--bucket": fmt.Sprint("0 to ", ledger.MaxBuckets),
		"--attempt":      fmt.Sprint("1 to ", ledger.MaxAttempts),
		"--max-lifetime": "1s to " + hours(ledger.MaxLifetimeLimit), "--ttl": "1ms to " + hours(ledger.MaxLifetimeLimit),
		"--batch": fmt.Sprint("1 to ", client.MaxBatch), "--set": fmt.Sprint("1 to ", uint64(schema.MaxIncarnation)),
		"--max-attempts": fmt.Sprint("1 to ", queue.LimitMaxAttempts), "--backoff-base": fmt.Sprint(queue.MinBackoff, " to ", hours(queue.LimitBackoff)),
		"--backoff-max": fmt.Sprint(queue.MinBackoff, " to ", hours(queue.LimitBackoff)), "--keep": "1m to " + hours(queue.LimitKeep),
		"--valid": "1m to " + hours(approval.MaxValid),
		"--delay": "0s to " + hours(queue.LimitDelay), "--for": fmt.Sprint(queue.MinLease, " to ", hours(queue.LimitLease)),
	}
	seen := map[string]bool{}
	for _, n := range commandLine().Parser.Model.Leaves(true) {
		if strings.HasPrefix(n.Path(), "bench") { // validated by bench.Config
			continue
		}
		values := map[string]*kong.Value{}
		for _, p := range n.Positional {
			values["<"+p.Name+">"] = p
		}
		for _, group := range n.AllFlags(false) {
			for _, f := range group {
				values["--"+f.Name] = f.Value
			}
		}
		for name, v := range values {
			kind := v.Target.Type()
			for kind.Kind() == reflect.Pointer || kind.Kind() == reflect.Slice {
				kind = kind.Elem()
			}
			rng := v.Tag.Get(commandline.RangeTag)
			if rng == "" {
				if kind.Kind() != reflect.String && kind.Kind() != reflect.Bool && kind.Kind() != reflect.Struct && kind.Kind() != reflect.Map && !free[v.Name] {
					t.Errorf("%s: %s has no range", n.Path(), name)
				}
				continue
			}
			commandline.Within(reflect.Zero(kind), rng) // panics if it is malformed
			if w := want[name]; w != "" && rng != w {
				t.Errorf("%s: %s takes %s, want %s", n.Path(), name, rng, w)
			}
			seen[name] = true
		}
	}
	for name := range want {
		if !seen[name] {
			t.Errorf("no command has %s with a range", name)
		}
	}
}

func hours(d time.Duration) string { return fmt.Sprintf("%dh", d/time.Hour) }
