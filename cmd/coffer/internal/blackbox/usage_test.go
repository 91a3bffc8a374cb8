package blackbox

import (
	"io"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
)

func TestStatementNamesTransfersAndSumsDays(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	for _, args := range []string{
		"wallet create acme --currency CREDIT", "wallet create team --currency CREDIT", "wallet grant acme --amount 100 --key pack",
		"charge create j-1 --wallet acme --amount 30 --attribute member=ann", "wallet transfer acme team --amount 45 --key share",
		"wallet void acme pack --key chargeback",
	} {
		s.cli(t, strings.Fields(args)...)
	}

	out := s.cli(t, "wallet", "statement", "team", "--newest")
	order := []int{strings.Index(out, "closing balance"), strings.Index(out, "VOID"), strings.Index(out, "TRANSFER from acme"), strings.Index(out, "opening balance")}
	for i := range order[1:] {
		if order[i] < 0 || order[i] > order[i+1] {
			t.Fatalf("the statement is not newest first:\n%s", out)
		}
	}

	contains(t, s.cli(t, "wallet", "statement", "acme", "--by-day", "--time-zone", "Asia/Seoul"), "spent", "30", "-30")
	contains(t, s.cli(t, "wallet", "statement", "acme", "--by-day", "--total-by", "member"), "day", "ann")
	fails(t, exitUsage, "--time-zone requires --by-day", "wallet", "statement", "acme", "--time-zone", "Asia/Seoul", "--server", s.url)
}

func TestStatementShowsExpiriesAndKeys(t *testing.T) {
	t.Parallel()
	s := dev(t, io.Discard, "--temp")
	for _, args := range []string{
		"wallet create acme --currency CREDIT", "wallet grant acme --amount 70 --expires-in 48h --key trial",
		"wallet grant acme --amount 9 --key pack-1", "wallet void acme pack-1 --key chargeback", "clock advance 72h",
		"wallet grant acme --amount 1 --key pack-2", "clock advance 72h",
	} {
		s.cli(t, strings.Fields(args)...)
	}

	contains(t, s.cli(t, "wallet", "statement", "acme", "--by-job"), "pack-1", "chargeback")

	days := s.cli(t, "wallet", "statement", "acme", "--by-day")
	contains(t, days, "expired", "+70")
	if cells := strings.Join(strings.Fields(days), " "); strings.Contains(cells, " -70") || strings.Contains(cells, " 0 0 0 0 ") {
		t.Errorf("the statement has an expiry as funding, or an idle day:\n%s", days)
	}
}

func TestErasureReachesTheSpellingsThatALimitFolds(t *testing.T) {
	long.Test(t)
	t.Parallel()
	s := serve(t, t.TempDir())
	for _, args := range []string{
		"limit create mail --by email --uses 5 --fold", "wallet create acme --currency CREDIT --limit mail", "wallet grant acme --amount 9 --key pack",
		"charge create j-1 --wallet acme --amount 1 --attribute email=Ann@x.com", "charge create j-2 --wallet acme --amount 1 --attribute email=ann@x.com",
		"charge create j-3 --wallet acme --amount 1 --attribute email=Bob@x.com", "charge create j-4 --wallet acme --amount 1 --attribute email=cy@x.com",
		"charge create j-5 --wallet acme --amount 1 --attribute email=dee@x.com",
	} {
		s.cli(t, strings.Fields(args)...)
	}

	for id, email := range map[string]string{"both": "ann@x.com", "folded": "bob@x.com", "unfolded": "CY@x.com"} {
		contains(t, s.cli(t, "customer", "erase", email, "--by", "email", "--id", id, "--ignore-balances"), "COMPLETED")
	}

	left := strings.ToLower(s.cli(t, "export", "usage") + s.cli(t, "charge", "list", "acme"))
	contains(t, left, "dee@x.com")
	for _, name := range []string{"ann@", "bob@", "cy@"} {
		if strings.Contains(left, name) {
			t.Errorf("%s is left in:\n%s", name, left)
		}
	}
}

func TestCardGet(t *testing.T) {
	t.Parallel()
	const lost, found = "GIFT-3C5V-8W2Z-K7PA", "GIFT-9D4X-2M6T-R8QB"
	s := serve(t, t.TempDir())
	s.cli(t, "card", "sell", "--amount", "50.00", "--currency", "BRL", "--wallet", "card-1", "--code", lost, "--key", "sale")
	replaced := decode[map[string]any](t, s.cli(t, "card", "replace", "card-1", "--code", found, "--reason", "lost", "--key", "r", "--json"))
	id, _ := replaced["code_id"].(string)

	for _, name := range []string{"card-1", strings.ToLower(found), id} {
		contains(t, s.cli(t, "card", "get", name), "50.00 BRL in wallet card-1, valid for ever", "K7PA", "REPLACED", "R8QB", "ACTIVE")
	}
	contains(t, s.cli(t, "card", "get", lost), "this code is revoked")

	s.cli(t, "wallet", "create", "acme", "--currency", "BRL")
	fails(t, exitFailed, "is not a gift card", "card", "get", "acme", "--server", s.url)
	fails(t, exitFailed, "no gift card has this", "card", "get", "nothing", "--server", s.url)
}

func TestJobListAndExtend(t *testing.T) {
	t.Parallel()
	s := dev(t, io.Discard, "--temp")
	for _, args := range []string{
		"wallet create acme --currency CREDIT", "wallet grant acme --amount 100 --key pack",
		"charge create paid --wallet acme --amount 30 --attribute member=ann",
		"charge hold long --wallet acme --amount 20 --ttl 10m --attribute member=bob", "charge hold short --wallet acme --amount 5 --ttl 10m",
	} {
		s.cli(t, strings.Fields(args)...)
	}

	contains(t, s.cli(t, "charge", "extend", "long", "--ttl", "2h"), "the hold lasts until")
	contains(t, s.cli(t, "charge", "extend", "long", "--ttl", "2h"), "the hold lasts until")
	contains(t, s.cli(t, "charge", "extend", "long", "--ttl", "2h", "--operation", "e"), "the hold lasts until")
	fails(t, exitFailed, "RESERVATION_NOT_FOUND", "charge", "extend", "nobody", "--ttl", "1h", "--server", s.url)
	if out := s.cli(t, "charge", "extend", "long", "--ttl", "2h", "--operation", "e"); strings.Contains(out, "lasts until") {
		t.Errorf("a replay says how long the hold lasts:\n%s", out)
	}
	s.cli(t, "clock", "advance", "1h")

	for args, want := range map[string]string{
		"acme": "paid long short", "--wallet acme --newest": "short long paid", "acme --state held": "long",
		"acme --state expired": "short", "--attribute member=ann": "paid",
	} {
		until(t, "charge list "+args+" to give "+want, func() bool {
			var got []string
			listed := decode[struct {
				Jobs []struct {
					ID string `json:"job_id"`
				}
			}](t, s.cli(t, strings.Fields("charge list --json "+args)...))
			for _, j := range listed.Jobs {
				got = append(got, j.ID)
			}
			return strings.Join(got, " ") == want
		})
	}
	fails(t, exitUsage, "specify a wallet", "charge", "list", "--server", s.url)
}
