package blackbox

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/blobstore"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// storeWithArchivedCharge returns a store in which Ann has spent 30 in the archive, and 5 afterwards.
func storeWithArchivedCharge(t *testing.T, archive string) (dir string) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "store")
	in, err := blobstore.New(archive, nil)
	if err != nil {
		t.Fatal(err)
	}
	engine, err := embedded.Open(embedded.Options{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()

	clock := &storetest.Clock{}
	s := storetest.Open(t, engine, store.Options{Archive: in, Now: clock.Now})
	charge := func(job string, amount int64) {
		s.Must(ledger.Command{
			Op: ledger.OpCharge, Key: ledger.ChargeKey("t1", job), Budget: storetest.Budget("acme"), Amount: amount, Currency: "BRL",
			Attributes: []ledger.Attribute{{Name: "member", Value: "ann"}},
		})
	}

	create := storetest.Create("acme", 1, ledger.Policy{})
	create.Kind = ledger.KindWallet
	s.Must(create, storetest.OnBudget(ledger.OpFund, "acme", "pack", 10_000))
	charge("old", 3000)
	clock.Advance(time.Hour)
	s.ArchiveBudget("acme", time.Minute)
	charge("new", 500)
	return dir
}

func TestTotalsAreCompleteOrSayFromWhen(t *testing.T) {
	t.Parallel()
	archive := t.TempDir()
	dir := storeWithArchivedCharge(t, archive)
	statement := func(s *served, flags ...string) string {
		out := s.cli(t, append([]string{"wallet", "statement", "acme", "--tenant", "t1"}, flags...)...)
		return strings.Join(strings.Fields(out), " ")
	}

	s := serveEnv(t, dir, []string{"COFFER_ARCHIVE_FILES=" + archive})
	if out := statement(s, "--total-by", "member"); !strings.HasSuffix(out, "ann 2 35.00") {
		t.Errorf("with the archive, the totals are %q", out)
	}
	contains(t, statement(s, "--no-archive"), "earlier entries are archived")
	contains(t, statement(s), "CHARGE old -30.00 70.00")

	api := client.New(s.url).ForTenant("t1")
	defer api.Close()
	res, err := api.Statement(t.Context(), &cofferv1.StatementRequest{Wallet: "acme", TotalBy: "member"})
	if totals := res.GetTotals(); err != nil || len(totals) != 1 || totals[0].GetSpentMinor() != 3500 {
		t.Errorf("the plain call gives the totals %v, %v; want 3500 spent", totals, err)
	}
	s.end(t)

	s = serveEnv(t, dir, []string{"COFFER_ARCHIVE_FILES=" + t.TempDir()})
	begins := fmt.Sprint("these totals begin at ", storetest.Start.Format(time.DateOnly))
	fails(t, exitFailed, "GONE", "wallet", "statement", "acme", "--total-by", "member", "--tenant", "t1", "--server", s.url)
	contains(t, statement(s, "--total-by", "member", "--no-archive"), "ann 1 5.00", begins)
}
