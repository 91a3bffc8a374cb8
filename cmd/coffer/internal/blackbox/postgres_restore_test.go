package blackbox

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/pause"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// restoreDrill restores dumps under three running nodes.
type restoreDrill struct {
	*threeNodes
	pair *postgresPair
	dump string
}

func (d *restoreDrill) restore(options ...string) {
	d.Helper()
	program(d.T, append([]string{postgresPath, "run", d.pair.primary.dir, "pg_restore", d.dump}, options...)...)
}

// restoreSlowly runs the steps of pg_restore one by one, and lets every node try to write after each.
func (d *restoreDrill) restoreSlowly() {
	d.pair.sql("SET client_min_messages = warning; DROP SCHEMA coffer CASCADE")
	for _, step := range []string{"--section=pre-data", "--data-only -t gap -t head", "--data-only -t kv -t log"} {
		d.restore(strings.Fields(step)...)
		d.wantRefusals()
		fails(d.T, exitFailed, "RESTORING", "store", "check", "--store", d.place)
	}
	d.restore("--section=post-data")
}

// restoreRows keeps the tables and their indexes.
func (d *restoreDrill) restoreRows() {
	d.pair.sql("TRUNCATE coffer.head, coffer.gap, coffer.log, coffer.kv")
	d.restore("--data-only", "-t", "gap", "-t", "head")
	d.wantRefusals()
	d.restore("--data-only", "-t", "kv", "-t", "log")
}

func (d *restoreDrill) wantRefusals() {
	for _, n := range d.nodes {
		until(d.T, n.id+" to name the restore", func() bool { return strings.Contains(get(d.T, n.url+"/readyz"), "restore") })
	}
	if _, err := d.nodes[0].client.Load().Reserve(d.Context(), noiseOrder(0)); err == nil {
		d.Error("a half-restored store accepted a reserve")
	}
}

// readOnEveryNode includes a node that has seen the lost order. With a synchronous standby, only such a node notices the
// loss, at its next transaction.
func (d *restoreDrill) readOnEveryNode() {
	for _, n := range d.nodes {
		until(d.T, n.id+" to read the restored database", func() bool {
			_, err := n.client.Load().GetBudget(d.Context(), "B")
			return err == nil
		})
	}
}

func noiseOrder(i int) *cofferv1.ReserveRequest {
	return &cofferv1.ReserveRequest{
		OrderId: fmt.Sprint("noise", i), BenefitKey: "b", Budget: "NOISE", AmountMinor: 1, Currency: "BRL", Ttl: durationpb.New(time.Hour),
	}
}

// makeNoise keeps the nodes writing, on a budget whose orders may be lost.
func (d *restoreDrill) makeNoise() {
	server := "--server=" + d.nodes[0].url
	must(d.T, "campaign", "create", "NOISE", "--currency", "BRL", server)
	must(d.T, "campaign", "fund", "NOISE", "--amount", "10000.00", "--key", "noise", server)

	d.wg.Go(func() {
		for i := 1; !d.stop.Load() && pause.For(d.Context(), 20*time.Millisecond); i++ {
			_ = d.retry(i, drillRequest((*client.Client).Reserve, noiseOrder(i)))
		}
	})
}

// Each round loses an acknowledged order to a restore. The nodes must report that, and continue.
func TestRestoresUnderRunningNodes(t *testing.T) {
	needPostgres(t)
	pair := startPostgresPair(t)
	d := &restoreDrill{startThree(t, pair.locationOfRole(), "auto"), pair, filepath.Join(t.TempDir(), "dump")}
	d.fund(2)
	d.makeNoise()

	kinds := []func(){
		func() { d.restore("--clean") },
		d.restoreSlowly,
		func() { d.restore("--clean", "--jobs=4") },
		d.restoreRows,
	}
	rounds, _ := drillRounds(t, len(kinds))
	for round := 0; round < rounds && !t.Failed(); round++ {
		lost, later := 8*round+1, 8*round+2
		program(t, postgresPath, "run", pair.primary.dir, "pg_dump", "--format=custom", "--file", d.dump)
		d.order(lost)
		d.paid = d.paid[:len(d.paid)-1]

		kinds[round%len(kinds)]()

		d.resend(later)
		d.readOnEveryNode()

		server := "--server=" + d.nodes[round%3].url
		fails(t, exitFailed, "acknowledged commands may be missing", "audit", server)
		if got := decode[struct{ Cases []any }](t, must(t, "case", "list", "--json", server)); len(got.Cases) != round+1 {
			t.Errorf("the cases after %d restores: %v", round+1, got.Cases)
		}

		d.resend(lost)
		must(t, "cluster", "live", server)
	}

	d.order(8) // its expiry needs a leader
	d.end()
}
