package blackbox

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/nodecmd"
	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/node"
)

// An empty flag value, such as from an unset shell variable, never selects the default.
func TestEmptyFlags(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		words string
		args  []string
	}{
		{"--store is empty; specify a directory, or omit the flag to use the server", []string{"audit", "--store", ""}},
		{"--store is empty; specify a directory, or omit the flag to use the server", []string{"audit", "--store="}},
		{"--store is empty; specify a directory, or omit the flag to use the server", []string{"expiry", "rebuild", "--store", ""}},
		{"--store is empty", []string{"serve", "--store", ""}},
		{"--store is empty", []string{"demo", "--store", ""}},
		{"--listen is empty", []string{"serve", "--listen", ""}},
		{"--config is empty", []string{"serve", "--config", ""}},
		{"--dir is empty", []string{"dev", "--dir", ""}},
		{"--server is empty", []string{"audit", "--server", ""}},
		{"--server is empty", []string{"campaign", "--server", "", "list"}},
		{"--tenant is empty", []string{"campaign", "list", "--tenant", ""}},
		{"--budget is empty", []string{"order", "reserve", "o", "b", "--amount", "1", "--budget", ""}},
		{"--budget is empty", []string{"import", "f", "--budget", ""}},
		{"--key is empty", []string{"campaign", "freeze", "B", "--key", ""}},
		{"--amount is empty", []string{"order", "commit", "o", "b", "--amount", ""}},
		{"--payment is empty", []string{"order", "commit", "o", "b", "--payment", ""}},
		{"--minor is 0", []string{"order", "commit", "o", "b", "--minor", "0"}},
		{"--cutoff is empty", []string{"ledger", "replay", "B", "--cutoff", ""}},
		{"--rejects is empty", []string{"import", "f", "--budget", "B", "--rejects", ""}},
	} {
		fails(t, exitUsage, tc.words, tc.args...)
	}
	// An empty environment variable counts as unset.
	cancelled, cancel := context.WithCancel(t.Context())
	cancel() // so that the default server is not called
	var said strings.Builder
	code := run(cancelled, []string{"coffer", "campaign", "list"}, &said, &said, []string{"COFFER_SERVER=", "COFFER_TENANT="})
	if code != exitFailed || !strings.Contains(said.String(), "http://"+node.DefaultListen) {
		t.Errorf("empty variables: exit code %d, %s", code, &said)
	}
	// COFFER_CONFIG does not apply to a sink's --config.
	if _, _, errs := cofferEnv(t, []string{"COFFER_CONFIG=coffer.yaml", "COFFER_SERVER=http://" + nowhere()}, "events", "sinks", "create", "s", "--webhook", "https://example.com", "--timeout", "100ms"); !strings.Contains(errs, "no server responds") {
		t.Errorf("a sink where COFFER_CONFIG is set: %s", errs)
	}
}

// A command group lists its subcommands if the subcommand is missing or unknown. All groups use "get" and "list"
// consistently.
func TestUnknownCommands(t *testing.T) {
	long.Test(t)
	for args, words := range map[string]string{
		"queue inspect mail j":         "inspect is not a command of coffer queue (allowed: enqueue, stats, list, get, lease, complete, fail, return, dead)",
		"queue dead inspect mail j":    "inspect is not a command of coffer queue dead (allowed: list, get, replay, discard)",
		"events parked show shop k":    "show is not a command of coffer events parked (allowed: list, get, retry, skip, skipped)",
		"queue dead":                   "coffer queue dead requires a subcommand (allowed: list, get, replay, discard)",
		"queue gett mail j":            "gett is not a command of coffer queue; did you mean coffer queue get?\ntry: coffer queue get mail j\n",
		"token get x":                  "get is not a command of coffer token (allowed: ",
		"campaign delete B":            "delete is not a command of coffer campaign",
		"payout o":                     "did you mean coffer order payout?",
		"queue status":                 "status is not a command of coffer queue; did you mean coffer queue stats?\ntry: coffer queue stats\n",
		"campaign --colour":            "unknown flag --colour",
		"foo":                          "foo is not a command of coffer",
		"nothing list":                 "(allowed: dev, demo, serve, campaign, code, limit, card, order, wallet, charge, report, export, reconcile, case, approval, audit, events, import, usage, statement, customer, ledger, token, key, login, logout, health, cluster, store, archive, expiry, region, payment, fact, saga, queue, clock, bench, version, completion)",
		"campaign get":                 "coffer: missing arguments: <budget>\ntry: coffer campaign get --help",
		"order list --state reserved":  "specify a budget or wallet, or pass --attribute",
		"order reclaim":                "missing arguments: <order> <benefit>",
		"campaign get A B":             "unexpected argument B",
		"campaign reshard A many":      `<buckets> is "many" (allowed: 1 to 256)`,
		"order commit o b --minor 1.5": "--minor is 1.5 (allowed: 1 to 9223372036854775807)",
		"order commit o b --minor 9223372036854775808": "--minor is 9223372036854775808 (allowed: 1 to 9223372036854775807)",
		"campaign list --timeout 10":                   "coffer: --timeout is 10 (allowed: more than 0s, as a number with a unit, such as 500ms, 15m, 24h or 7d)",
	} {
		fails(t, exitUsage, words, strings.Fields(args)...)
	}
	for _, n := range commandLine().Parser.Model.Leaves(true) {
		if n.Name == "show" || n.Name == "inspect" || n.Name == "describe" || n.Name == "view" {
			t.Errorf("coffer %s is another word for get", n.Path())
		}
	}
}

// With --json, every usage error is also written to stdout.
func TestUsageInJSON(t *testing.T) {
	t.Parallel()
	for args, words := range map[string]string{
		"campaign get --json":                              "missing arguments: <budget>",
		"--json campaign get":                              "missing arguments: <budget>",
		"campaign list --json --nope":                      "unknown flag --nope",
		"campaign fund B --amount x --currency BRL --json": `--amount is "x" (allowed: `,
		"campaign list --json --tenant=":                   "--tenant is empty",
		"dev --temp --dir x --json":                        "--dir has no effect here",
	} {
		code, out, errs := coffer(t, strings.Fields(args)...)
		e := decode[map[string]map[string]any](t, out)["error"]
		said, _ := e["message"].(string)
		if code != exitUsage || e["code"] != "usage" || e["outcome_unknown"] != false || !strings.Contains(said, words) || !strings.Contains(errs, "coffer: "+said) {
			t.Errorf("%s: exit code %d, JSON %s, says %s", args, code, out, errs)
		}
	}
}

// A server's field error names the flag in text output and the field in JSON.
func TestRefusalsNameFlags(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "B", "--currency", "BRL")
	s.cli(t, "limit", "create", "once", "--by", "customer", "--uses", "1")
	s.cli(t, "campaign", "create", "L", "--currency", "BRL", "--limit", "once")
	s.cli(t, "order", "cart", "cart", "--currency", "BRL", "--item", "shoes=100.00")
	long := strings.Repeat("x", 129)
	for args, words := range map[string]string{
		"order commit cart --revision 1":                                "correct --payment-amount",
		"order reserve o b --budget L --minor 5":                        "is missing: limit once counts by it (allowed: an identifier of 1 to 128 bytes); set --attribute customer=VALUE",
		"campaign fund B --minor 5 --currency BRL --key " + long:        "is too long (allowed: 128 bytes); correct --key",
		"fact submit shop e refund-succeeded o":                         "correct --reference",
		"order commit o b --payment " + long:                            "correct --payment",
		"order resolve o b --op commit --id " + long:                    "correct --id",
		"order get " + long + " b":                                      "is too long (allowed: 128 bytes); correct the named field",
		"campaign create C --currency BRL --reversal-sink C":            "correct --reversal-sink",
		"order get " + long + " b --json":                               "is too long (allowed: 128 bytes); correct the named field",
		"campaign fund B --minor 5 --currency BRL --json --key " + long: "is too long (allowed: 128 bytes); correct the named field",
	} {
		fails(t, exitFailed, words+"\n", append(strings.Fields(args), "--server", s.url)...)
	}
}

// An explicit 0 never selects the server's default.
func TestZeroInFlags(t *testing.T) {
	t.Parallel()
	for args, words := range map[string]string{
		"order reserve o b --budget B --amount 1 --attempt 0": "--attempt is 0 (allowed: 1 to 16)",
		"order commit o b --attempt=0":                        "--attempt is 0 (allowed: 1 to 16)",
		"charge create j --wallet w --amount 1 --attempt 0":   "--attempt is 0 (allowed: 1 to 16)",
		"import f --budget B --attempt 0":                     "--attempt is 0 (allowed: 1 to 16)",
		"queue enqueue q j --max-attempts 0":                  "--max-attempts is 0 (allowed: 1 to 1000)",
		"queue lease q --max 0":                               "--max is 0 (allowed: 1 to 100)",
		"campaign list --rows 0":                              "--rows is 0 (allowed: 1 to 1000)",
	} {
		fails(t, exitUsage, words, strings.Fields(args)...)
	}
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "B", "--currency", "BRL")
	contains(t, s.cli(t, "events", "tail", "--rows", "1", "--beginning"), "budget.created")
}

func TestDaysInFlags(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	contains(t, s.cli(t, "campaign", "create", "B", "--currency", "BRL", "--max-lifetime", "30d"), "campaign B created")
	contains(t, s.cli(t, "campaign", "get", "B"), "maximum hold lifetime 30 days")
}

// Help shows each flag's default, or a sample value if it has none.
func TestHelpShowsDefaults(t *testing.T) {
	for _, n := range commandLine().Parser.Model.Leaves(true) {
		if strings.HasPrefix(n.Path(), "bench") {
			continue
		}
		for _, group := range n.AllFlags(true) {
			for _, f := range group {
				shown := f.FormatPlaceHolder()
				if f.HasDefault && strings.Trim(shown, `"`) != f.Default && !strings.Contains(f.Help, f.Default) {
					t.Errorf("%s: help of --%s does not show its default %s", n.Path(), f.Name, f.Default)
				}
				if strings.Contains(shown, "INT") || strings.Contains(shown, "-32") {
					t.Errorf("%s: --%s=%s names a type", n.Path(), f.Name, shown)
				}
			}
		}
	}
	cfg := node.DefaultConfig()
	contains(t, must(t, "serve", "--help"), "--print-config", cfg.Store, cfg.Listen)
	contains(t, must(t, "campaign", "create", "--help"), "--over-percent=10")
	contains(t, must(t, "dev", "--help"), "coffer-dev-data", "127.0.0.1:7420")
	contains(t, must(t, "help", "all"), "Exit codes: 0 success, 1 rejected or failed, 2 usage error", "--version")
	if must(t, "--version") != must(t, "version") {
		t.Error("--version and version differ")
	}
}

// Commands have no flags that they would ignore.
func TestNoIgnoredFlags(t *testing.T) {
	t.Parallel()
	for command, flags := range map[string][]string{
		"demo": {"--server", "--tenant", "--timeout"}, "version": {"--server", "--tenant", "--timeout"},
		"serve": {"--server", "--tenant", "--timeout"}, "dev": {"--server", "--tenant", "--timeout"},
		"bench list": {"--server", "--tenant", "--timeout"}, "bench model": {"--server", "--tenant", "--timeout"}, "bench run": {"--tenant", "--timeout"}, "bench compare": {"--tenant", "--timeout"},
	} {
		args := strings.Fields(command)
		out := must(t, append(args, "--help")...)
		for _, flag := range flags {
			if strings.Contains(out, flag+"=") {
				t.Errorf("%s --help lists %s", command, flag)
			}
			fails(t, exitUsage, "unknown flag "+flag, append(args, flag, "1s")...)
		}
	}
}

// A flag that other flags make ineffective is rejected, but its environment variable is tolerated.
func TestFlagsThatOthersMakeIdle(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ args, words string }{
		{"bench run --duration 2s --server http://x", "--server has no effect here (allowed: with the target server)"},
		{"bench --server http://x", "--server has no effect here"},
		{"bench compare node noop --server http://x", "--server has no effect here"},
		{"bench --pg-dsn x", "--pg-dsn has no effect here (allowed: with the target postgres)"},
		{"bench --target executor --unary", "--unary has no effect here (allowed: with the targets node, server, noop)"},
		{"bench --target noop --store fdb:x", "--store has no effect here (allowed: with the targets node, http, executor, raw, rmw)"},
		{"bench --workload hot --batch 5", "--batch has no effect here (allowed: with the workload batch, or the target raw)"},
		{"bench --workload hot --exponent 1.5", "--exponent has no effect here (allowed: with the workload zipf)"},
		{"bench --workload spread --preload 5", "--preload has no effect here (allowed: with the workloads grown, claims, unique-codes, expiry-storm)"},
		{"bench --workload hot --apart", "--apart has no effect here (allowed: with the workloads spread, grown, file)"},
		{"bench model --report x --store 1ms", "--store has no effect here (allowed: without --report)"},
		{"bench --arrivals constant", "--arrivals has no effect here (allowed: with a --rate other than max)"},
		{"dev --temp --dir foo", "--dir has no effect here (allowed: without --temp and --store)"},
		{"dev --store x --dir foo", "--dir has no effect here (allowed: without --temp and --store)"},
	} {
		fails(t, exitUsage, tc.words, strings.Fields(tc.args)...)
	}
	for _, args := range []string{
		"bench --target executor --tasks 20 --warmup 0s --callers 2", "bench compare executor raw,batch=2 --workload batch --batch 10 --rounds 1 --tasks 20 --warmup 0s --callers 2",
	} {
		if code, out, errs := cofferEnv(t, []string{"COFFER_SERVER=http://x"}, strings.Fields(args)...); code != exitOK {
			t.Errorf("%s: exit code %d\n%s%s", args, code, out, errs)
		}
	}
}

func TestPrintConfig(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "coffer.yaml")
	if err := os.WriteFile(file, []byte(must(t, "serve", "--print-config")), 0o600); err != nil {
		t.Fatal(err)
	}
	cfg, _, err := (&nodecmd.Serve{Config: file}).LoadConfig(&cli.Context{})
	if err != nil || cfg != node.DefaultConfig() {
		t.Errorf("printed configuration: %v\n%+v\nwant\n%+v", err, cfg, node.DefaultConfig())
	}
	contains(t, must(t, "serve", "--config", file, "--store", "here", "--print-config"), "\nstore: here\n", "# default embedded:coffer-data; env COFFER_STORE")
}

// A store error is reported before a listen address error.
func TestServeChecksStoreFirst(t *testing.T) {
	t.Parallel()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	serve := []string{"serve", "--listen", ln.Addr().String(), "--store"}
	fails(t, exitFailed, noEngine, append(serve, "fdb:x")...)
	const words = "is a file; specify a store directory"
	fails(t, exitFailed, words, append(serve, file)...)
	fails(t, exitFailed, words, "audit", "--store", file)
	fails(t, exitFailed, words, "expiry", "rebuild", "--store", file)
	fails(t, exitFailed, words, "demo", "--store", file)
}
