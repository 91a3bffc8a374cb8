package blackbox

import "testing"

// Callers may use the key prefixes that the ledger also uses, even in keys that resemble internal ones.
func TestKeysWithSharedPrefixes(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "B", "--currency", "BRL")
	s.cli(t, "wallet", "create", "W", "--currency", "BRL")
	for _, key := range []string{"note:1", "gate:1", "archive:1", "threshold:1", "transfer:1", "transfer:eu>us:1"} {
		s.cli(t, "campaign", "fund", "B", "--amount", "1.00", "--key", key, "--dry-run")
		for range 2 {
			s.cli(t, "campaign", "fund", "B", "--amount", "1.00", "--key", key)
			s.cli(t, "wallet", "grant", "W", "--amount", "2.00", "--key", key+"w")
		}
	}
	contains(t, s.cli(t, "campaign", "get", "B"), " 6.00")
	contains(t, s.cli(t, "wallet", "get", "W"), " 12.00")
	checkAudit(t, s.cli(t, "audit"))
}
