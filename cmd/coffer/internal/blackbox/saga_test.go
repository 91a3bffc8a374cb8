package blackbox

import (
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/rpc/participant/participanttest"
)

// A saga starts from YAML, runs to completion and shows its history. The test also verifies a participant.
func TestSagaCommands(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "SPRING", "--currency", "BRL")
	s.cli(t, "campaign", "fund", "SPRING", "--amount", "100.00", "--key", "f")
	dir := t.TempDir()
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	checkout := file("checkout.yaml", `
# yaml-language-server: $schema=saga.schema.json
name: checkout
steps:
  - {name: benefit, command: reserve, with: {benefit_key: coupon, budget: SPRING, amount_minor: "${input.discount}", currency: BRL, ttl: 15m}}
  - {name: shipment, queue: shipments}
`)
	long := file("long.yaml", "name: x\nsteps:\n  - {name: a, queue: q}\n"+strings.Repeat("  # a comment\n", 6000)+"  - {name: b, queue: q}\n")
	fails(t, exitFailed, "is too long (allowed: 65536 bytes)", "saga", "start", long, "--id", "long", "--server", s.url)
	start := []string{"saga", "start", checkout, "--id", "o-17", "--input", "discount=1250"}
	contains(t, s.cli(t, start...), "o-17", "checkout", "RUNNING", "benefit")
	contains(t, s.cli(t, start...), "already started")
	until(t, "the second step", func() bool { return strings.Contains(s.cli(t, "saga", "get", "o-17"), "shipment begins") })
	contains(t, s.cli(t, "saga", "stop", "o-17", "--reason", "moving"), "STOPPED", "the saga was stopped: moving")
	contains(t, s.cli(t, "saga", "list", "--state", "stopped"), "o-17")
	contains(t, s.cli(t, "saga", "resume", "o-17"), "RUNNING")
	contains(t, s.cli(t, "saga", "compensate", "o-17", "--reason", "he left"), "compensation begins: he left", "no worker started it in time")
	until(t, "the end", func() bool { return strings.Contains(s.cli(t, "saga", "get", "o-17"), "all steps are undone") })
	contains(t, s.cli(t, "order", "explain", "o-17"), "saga o-17 (checkout): compensation begins: he left", "reserved 12.50 BRL")
	contains(t, s.cli(t, "campaign", "get", "SPRING"), "100.00")
	contains(t, must(t, "saga", "schema"), `"steps"`)

	secret := file("saga.secret", participanttest.Secret+"\n")
	srv := httptest.NewServer(&participanttest.Service{})
	defer srv.Close()
	contains(t, must(t, "saga", "verify", srv.URL, "--confirm", "--key-id", "k1", "--secret-file", secret), "ok    a cancel without a try is accepted")
	fails(t, exitFailed, "", "saga", "verify", srv.URL, "--secret-file", secret) // the service has no key 1
	fails(t, exitUsage, "--secret-file is required", "saga", "verify", srv.URL)
}
