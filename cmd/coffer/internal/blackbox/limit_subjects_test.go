package blackbox

import (
	"strings"
	"testing"
)

func TestNewLimitsIgnoreTheCaseOfAddresses(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	for _, c := range []struct {
		attribute, first, second string
		isSame                   bool
	}{
		{"email", "ann@shop.example", "ANN@Shop.example", true},
		{"contact", "Ann@shop.example", "ann@shop.example", true},
		{"device", "aBc", "abc", false},
		{"customer", "Ann@shop.example", "ann@shop.example", false},
	} {
		name := c.attribute
		s.cli(t, "limit", "create", name, "--by", name, "--uses", "1")
		s.cli(t, "campaign", "create", name, "--currency", "USD", "--funds", "100", "--limit", name)
		reserve := func(order, value string) string {
			_, out, errs := coffer(t, "order", "reserve", order, name, "--budget", name, "--amount", "1", "--attribute", name+"="+value, "--server", s.url)
			return out + errs
		}

		contains(t, reserve("o-1", c.first), "RESERVED")
		if got := reserve("o-2", c.second); strings.Contains(got, "LIMIT_REACHED") != c.isSame {
			t.Errorf("%s %s after %s: %s", name, c.second, c.first, got)
		}
	}
}

// Each team has its own Ann.
func TestTeamsDoNotShareTheCountersOfMembers(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "limit", "create", "cap", "--by", "member", "--uses", "1")
	s.cli(t, "limit", "create", "seat", "--by", "team,member", "--uses", "1")
	for range 2 {
		s.cli(t, "wallet", "create", "acme", "--currency", "CREDIT", "--limit", "cap", "--limit", "seat")
	}

	const refusal = "limits cap already counts the members of wallet acme"
	fails(t, exitFailed, refusal, "wallet", "create", "globex", "--currency", "CREDIT", "--limit", "cap", "--server", s.url)
	s.cli(t, "wallet", "create", "globex", "--currency", "CREDIT", "--limit", "seat")
	fails(t, exitFailed, refusal, "wallet", "update", "globex", "--limit", "cap", "--server", s.url)

	s.cli(t, "wallet", "update", "acme", "--no-limits")
	s.cli(t, "wallet", "update", "globex", "--limit", "cap")
}

func TestCodesThatShareALimitInOneCart(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "limit", "create", "once", "--by", "customer", "--uses", "1")
	for _, code := range []string{"FIRST", "SECOND"} {
		s.cli(t, "campaign", "create", code, "--currency", "USD", "--funds", "100", "--limit", "once", "--code", code, "--percent", "10", "--combines")
	}

	out := s.cli(t, "order", "cart", "o-1", "--currency", "USD", "--item", "shoes=100", "--customer", "ann", "--code", "FIRST", "--code", "SECOND", "--json")
	contains(t, out, "You have already used this code or one that shares its limit, in this cart or another.")
}

func TestTurkishTags(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "C", "--currency", "USD", "--funds", "100", "--automatic", "--percent", "10", "--except", "İndirim", "--except", "Işık")

	for tag, due := range map[string]string{"İNDİRİM": "10000", "indirim": "10000", "INDIRIM": "10000", "ışık": "10000", "IŞIK": "10000", "yeni": "9000"} {
		out := s.cli(t, "order", "price", "--currency", "USD", "--item", "shoes=100", "--line-tag", "shoes="+tag, "--json")
		if !strings.Contains(out, `"due_minor":"`+due+`"`) {
			t.Errorf("%s: want %s due\n%s", tag, due, out)
		}
	}
}
