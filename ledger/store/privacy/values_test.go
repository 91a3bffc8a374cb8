package privacy

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
)

// A limit counts these spellings of an address as one person, so an erasure must find them all.
func TestNamesSame(t *testing.T) {
	for _, c := range []struct {
		name, value string
		want        bool
	}{
		{"email", "ANN@example.com", true},
		{"email", " ann@example.com ", true},
		{"email", "anna@example.com", false},
		{"customer", " ann@example.com", false},
	} {
		ann := ledger.Attribute{Name: c.name, Value: "ann@example.com"}
		if got := NamesSame(ledger.Attribute{Name: c.name, Value: c.value}, ann); got != c.want {
			t.Errorf("%s %q: got %t, want %t", c.name, c.value, got, c.want)
		}
	}
}
