package blackbox

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
)

// updating describes a command that changes settings. Its object begins with as few default values as possible.
type updating struct {
	setUp     []string
	args, get string
	// changes has pairs of a flag and a pattern for the paths that it changes. A flag that cannot stand alone has company.
	changes []string
}

const (
	in2030, in2031 = "2030-01-01T00:00:00Z", "2031-01-01T00:00:00Z"
	in2040, in2041 = "2040-01-01T00:00:00Z", "2041-01-01T00:00:00Z"
	// nothing is the pattern of a flag that changes nothing that its object shows.
	nothing = "^$"
)

var updatingCommands = map[string]updating{
	"campaign update": {
		setUp: []string{
			"limit create daily --uses 9 --per day", "campaign create SINK --currency USD",
			"campaign create C --currency USD --funds 100 --uses 2 --per-customer 1 --percent 10 --minimum 5 --cap 50 --tier 20=15% " +
				"--only shoes --except sale --requires app --combines",
			"campaign update C --name a --starts " + in2030 + " --ends " + in2040 + " --alert-spent 80 --alert-dry 2h --exhaustion strict " +
				"--on-unavailable skip-benefit --risk strict --over-percent 5 --over-amount 5 --max-lifetime 1h --retention 9000h",
		},
		args: "C", get: "campaign get C",
		changes: []string{
			"--limit daily", "limits.daily", "--name b", "display_name", "--starts " + in2031, "start_time", "--ends " + in2041, "end_time",
			"--alert-spent 70", "spent_percent", "--alert-dry 3h", "dry_within", "--over-percent 6", "over_commit.percent",
			"--over-amount 6", "over_commit.amount", "--late-commit case", "late_commit", "--exhaustion exact", "exhaustion",
			"--on-unavailable fail-closed", "on_unavailable", "--risk default", "risk", "--reversal-sink SINK", "reversal_sink",
			"--max-lifetime 2h", "max_lifetime", "--retention 9100h", "retention",
			"--percent 12", "discount.percent", "--minimum 6", "discount.minimum", "--cap 40", "discount.cap", "--tier 30=20%", "discount.tiers",
			"--only boots", "discount.only", "--except used", "discount.except", "--requires web", "discount.requires",
			"--free-shipping", "free_shipping", "--automatic", "automatic", "--combines=false", "combines", "--clear-payloads", nothing,
			"--minimum-units 2 --tier 30+4units=20%", "discount.(minimum_units|tiers)", "--max-units 9", "max_units", "--exclusive", "exclusive",
			"--funder brand=7", "funders", "--after-discounts", "after_discounts", "--after-discounts=false", "after_discounts",
			// A percentage, an amount, a price and a bundle replace each other.
			"--amount-off 3", "discount.(amount|percent|tiers|cap)", "--per-unit", "per_unit",
			"--buy 2 --get 1", "discount.(amount|per_unit|buy|get)", "--buy 3", "discount.buy", "--get 2", "discount.get",
			"--gift-tag socks", "gift_tags", "--price 8", "discount.(price|buy|get|gift_tags)", "--buy 4", "discount.buy", "--no-discount", "discount",
			"--remove-limit daily", "limits.daily", "--no-limits", "limits|total_uses", "--reversal-sink C", "reversal_sink", "--region eu", "region",
		},
	},
	"wallet update": {
		setUp: []string{
			"limit create a --uses 9", "limit create b --uses 9", "wallet create w --currency USD --limit a",
			"wallet update w --overdraft 5 --debt-cap 50 --over-percent 5 --over-amount 5 --late-settle reject --max-lifetime 1h " +
				"--refund-grace 1h --alert-below 7 --alert-below 9 --settle-into-debt=false",
		},
		args: "w", get: "wallet get w",
		changes: []string{
			"--limit b", "limits.b", "--overdraft 6", "overdraft", "--debt-cap 60", "debt_cap", "--over-percent 6", "over_commit.percent",
			"--over-amount 6", "over_commit.amount", "--late-settle case", "late_settle", "--max-lifetime 2h", "max_lifetime",
			"--refund-grace 2h", "refund_grace", "--alert-below 8", "alert", "--settle-into-debt", "settle_into_debt",
			"--clear-debt-cap", "debt_cap", "--remove-limit a", "limits.a", "--no-limits", "limits",
		},
	},
	"wallet plan set": {
		setUp: []string{
			"wallet create w --currency CREDIT",
			"wallet plan set w pro --amount 10 --price 5 --price-currency USD --every month --anchor 2030-01-03 --time-zone Asia/Seoul " +
				"--rollover 5 --priority 3 --for gpu --ends " + in2040,
		},
		args: "w pro --amount 10", get: "wallet get w",
		changes: []string{
			"--rollover 6", "rollover", "--priority 4", "priority", "--for cpu", "kinds", "--ends " + in2041, "end_time",
			"--every week", "period", "--anchor 2030-02-03", "anchor|next_grant", "--time-zone Asia/Tokyo", "time_zone",
			"--price 6 --price-currency USD", "price", "--immediate", nothing, "--all-kinds", "kinds", "--forever", "end_time", "--free", "free|price",
		},
	},
	"limit update": {
		setUp: []string{
			"limit create l --by team,member --amount 5 --currency USD --per day --fold --skip-missing --alert-at 80",
			"limit create uses --uses 1", "limit update l --ends " + in2040, "limit update l --amount 7 --for team=a --for member=ann --ends " + in2030,
		},
		args: "l", get: "limit get l",
		changes: []string{
			"--amount 6", "limit.max", "--starts " + in2031, "start_time", "--ends " + in2041, "limit.end_time", "--alert-at 90", "alert_percents",
			"--alert-on-spend=false", "alert_on_spend", "--amount 8 --for team=a --for member=ann", "exceptions.0.max",
			"--amount 8 --for team=a --for member=ann --ends 1970-01-01T00:00:00Z", "exceptions.0.end_time",
			"--remove --for team=a --for member=ann", "exceptions", "--no-alerts", "alert_percents",
		},
	},
	"code update": {
		setUp: []string{
			"campaign create C --currency USD", "code create C HELLO --uses 5 --per-customer 1 --fold --payload a --notice 24h --starts " + in2030 + " --ends " + in2040,
		},
		args: "HELLO", get: "code get HELLO",
		changes: []string{
			"--per-customer 3 --customer ann", "exceptions", "--uses 6", "terms.uses$|left", "--per-customer 2", "uses_per_customer",
			"--starts " + in2031, "start_time", "--ends " + in2041, "end_time|expire_time", "--payload b", "payload",
			"--unlimited", "terms.uses$|left", "--forever", "end_time|expire_time",
			`--payload={"percent":10,"minimum_minor":500,"cap_minor":900}`, "payload|discount",
			"--percent 12", "payload|discount.percent", "--minimum 6", "payload|discount.minimum", "--cap 8", "payload|discount.cap",
			"--percent 12 --free-shipping", "payload|discount.free_shipping",
			"--amount-off 5 --free-shipping", "payload|discount.(amount|percent|cap)",
		},
	},
	"code batch update": {
		setUp: []string{"campaign create C --currency USD", "code generate C --count 2 --no-claims --id b --payload a --ends " + in2040},
		args:  "b", get: "code batch get b",
		changes: []string{"--claims", "no_claims", "--no-claims", "no_claims"},
	},
	"approval policy set": {
		setUp: []string{
			"approval policy set close",
			"approval policy set fund --currency USD --above 10 --daily-cap 50 --ceiling 90 --valid 5h --role approver",
		},
		args: "fund --currency USD", get: "approval policy get",
		changes: []string{
			"--above 20", "above", "--daily-cap 60", "daily_cap", "--ceiling 80", "ceiling", "--valid 6h", "valid",
			"--role approver,operator", "roles", "--people 2", "people",
		},
	},
	"events sinks update": {
		setUp: []string{"events sinks create s --config SINK_FILE --type coffer.limit.*"},
		args:  "s", get: "events sinks get s",
		changes: []string{
			"--webhook http://127.0.0.1:2/hook", "webhook.url", "--attributes", "attributes", "--no-attributes", "attributes",
			"--new-secret", "keys", "--config SINK_FILE", "config",
		},
	},
	"payment channel set": {
		setUp: []string{
			"payment channel set acme --url http://127.0.0.1:1/ask --idempotent --statements --ladder 1m,2m --not-found-window 1h " +
				"--not-paid-after 1h --within 1h --take-late --rate 5",
		},
		args: "acme", get: "payment channel get acme",
		changes: []string{
			"--paused", "paused", "--ladder 3m", "ladder", "--not-found-window 2h", "not_found_window", "--not-paid-after 2h", "not_paid_after",
			"--within 2h", "within", "--rate 6", "questions_per_second", "--url http://127.0.0.1:2/ask", "url", "--new-secret", nothing,
			"--queue ask", "queue|url|insecure|key_id", "--no-queries", "queue", "--idempotent=false", "idempotent",
			"--statements=false", "statements", "--take-late=false", "take_late",
		},
	},
}

// flagsWithoutRow say how a command is sent, or are the other spelling of a flag with a row.
var flagsWithoutRow = []string{"key", "version", "dry-run", "require-confirmed", "no-wait", "minor", "uses"}

// derivedPaths follow from the settings.
var derivedPaths = regexp.MustCompile(`version$|change_time$|spendable_minor$|availability$|cursors\.|\.buckets\.`)

func TestUpdatesKeepWhatTheyDoNotName(t *testing.T) {
	t.Parallel()
	for name, u := range updatingCommands {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run := approvingRunner(t)
			for _, line := range u.setUp {
				run(line)
			}
			read := func() map[string]any {
				var shown any
				if err := json.Unmarshal([]byte(run(u.get+" --json")), &shown); err != nil {
					t.Fatal(err)
				}
				return addLeaves(map[string]any{}, "", shown)
			}

			for change := range slices.Chunk(u.changes, 2) {
				before := read()
				run(name + " " + u.args + " " + change[0])
				expectOnlyChange(t, change[0], regexp.MustCompile(change[1]), before, read())
			}
		})
	}
}

func expectOnlyChange(t *testing.T, flag string, named *regexp.Regexp, before, after map[string]any) {
	t.Helper()
	paths := maps.Clone(before)
	maps.Copy(paths, after)

	applied := named.String() == nothing
	for path := range paths {
		switch {
		case before[path] == after[path], derivedPaths.MatchString(path):
		case named.MatchString(path):
			applied = true
		default:
			t.Errorf("%s changed %s from %v to %v", flag, path, before[path], after[path])
		}
	}
	if !applied {
		t.Errorf("%s had no effect", flag)
	}
}

// approvingRunner starts a server, and returns a function that runs a command and has it approved if it must be.
func approvingRunner(t *testing.T) func(line string) string {
	t.Helper()
	tokens, sink := filepath.Join(t.TempDir(), "tokens.yaml"), filepath.Join(t.TempDir(), "sink.json")
	ana, ben := newToken(t, tokens, "ana", "shop", "operator"), newToken(t, tokens, "ben", "shop", "approver", "--person", "ben")
	newToken(t, tokens, "cy", "shop", "approver", "--person", "cy")
	s := serveEnv(t, t.TempDir(), []string{"COFFER_TOKENS=" + tokens})

	const config = `{"webhook": {"url": "http://127.0.0.1:1/hook", "insecure": true, "timeout": "3s", "concurrency": 2,
		"keys": [{"id": "own", "secret": "whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDE="}]}}`
	if err := os.WriteFile(sink, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}

	requests := 0
	return func(line string) string {
		t.Helper()
		code, out, errs := s.as(t, ana, strings.Fields(strings.ReplaceAll(line, "SINK_FILE", sink))...)
		switch {
		case strings.Contains(errs, "APPROVAL_REQUIRED: request policy"):
			requests++
			s.may(t, ben, "approval", "approve", "policy", "--seen", fmt.Sprint(requests))
		case code != exitOK:
			t.Errorf("%s: exit code %d\n%s", line, code, errs)
		}
		return out
	}
}

// addLeaves adds the values of a JSON document to paths. A text in a list is a path of its own, wherever it stands.
func addLeaves(paths map[string]any, path string, v any) map[string]any {
	switch v := v.(type) {
	case map[string]any:
		for name, part := range v {
			addLeaves(paths, path+"."+name, part)
		}
	case []any:
		for i, part := range v {
			if text, isText := part.(string); isText {
				paths[path+"."+text] = true
			} else {
				addLeaves(paths, fmt.Sprint(path, ".", i), part)
			}
		}
	default:
		paths[path] = v
	}
	return paths
}

func TestEveryUpdatingFlagHasARow(t *testing.T) {
	t.Parallel()
	var visit func(n *kong.Node, path string)
	visit = func(n *kong.Node, path string) {
		for _, child := range n.Children {
			visit(child, strings.TrimSpace(path+" "+child.Name))
		}
		if n.Name != "update" && n.Name != "set" {
			return
		}

		u := updatingCommands[path]
		sent := strings.Fields(strings.ReplaceAll(u.args+" "+strings.Join(u.changes, " "), "=", " "))
		for _, flag := range n.Flags {
			if !slices.Contains(sent, "--"+flag.Name) && !slices.Contains(flagsWithoutRow, flag.Name) {
				t.Errorf("add %s --%s to updatingCommands", path, flag.Name)
			}
		}
	}
	visit(commandLine().Parser.Model.Node, "")
}

func TestUpdateSaysWhatItReplaces(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "C", "--currency", "USD", "--funds", "100", "--uses", "2", "--percent", "10", "--except", "sale")
	s.cli(t, "limit", "create", "cap", "--amount", "50", "--currency", "USD")

	contains(t, s.cli(t, "campaign", "update", "C", "--except", "used"),
		"before: discount: 10% off goods not tagged sale", "after:  discount: 10% off goods not tagged used")
	contains(t, s.cli(t, "campaign", "update", "C", "--no-discount"), "after:  no discount")

	// A retry sends the same list as the first call.
	for range 2 {
		contains(t, s.cli(t, "campaign", "update", "C", "--limit", "cap", "--key", "add"), "limits: C-total, cap")
	}
	for range 2 {
		contains(t, s.cli(t, "campaign", "update", "C", "--remove-limit", "C-total", "--key", "remove"), "limits: cap")
	}

	fails(t, exitUsage, `--remove-limit is "cup" (allowed: one of the current limits: cap)`, "campaign", "update", "C", "--remove-limit", "cup", "--server", s.url)
	fails(t, exitUsage, "the limit counts USD; pass --amount", "limit", "update", "cap", "--uses", "5", "--server", s.url)
}
