package coupon

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
)

func TestAddressesThatShareTheirGuesses(t *testing.T) {
	subjectOf := func(name, value string) Subject {
		c := ledger.Command{Key: ledger.OrderKey{Tenant: "t"}, Attributes: []ledger.Attribute{{Name: name, Value: value}}}
		return DefaultGuessPolicy().Subjects(&c)[0]
	}

	for _, c := range []struct {
		name, a, b string
		shared     bool
	}{
		{"address", "203.0.113.7", "203.0.113.7:4001", true},
		{"address", "203.0.113.7", "::ffff:203.0.113.7", true},
		{"address", "203.0.113.7", "[::ffff:203.0.113.7]:4001", true},
		{"address", "203.0.113.7", "203.0.113.8", false},
		{"address", "::ffff:203.0.113.7", "::ffff:203.0.113.8", false},
		{"address", "2001:db8::1", "[2001:DB8:0:0:ffff::a]:4010", true},
		{"address", "2001:db8::1", "[2001:db8::2]", true},
		{"address", "fe80::1%eth0", "fe80::2%eth1", true},
		{"address", "2001:db8::1", "2001:db8:0:1::1", false},
		{"address", "till:1", "till:2", false},
		{"customer", "2001:db8::1", "2001:db8::2", false},
	} {
		if shared := subjectOf(c.name, c.a) == subjectOf(c.name, c.b); shared != c.shared {
			t.Errorf("%s %s and %s share their guesses: %v, want %v", c.name, c.a, c.b, shared, c.shared)
		}
	}

	// Nodes of earlier releases count a plain IPv4 address in the same row.
	if got, want := subjectOf("address", "203.0.113.7").Hash, ledger.Hash64(0, "t", "address", "203.0.113.7"); got != want {
		t.Errorf("a plain IPv4 address has the hash %d, want %d", got, want)
	}
}
