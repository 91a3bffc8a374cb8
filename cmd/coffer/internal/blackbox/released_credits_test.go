package blackbox

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/rpc/server/bare"
	"github.com/coffer-ledger/coffer/shard/executors"
)

// The folder 0.10.0 of releasedCredits has what Billing and Meter of that release wrote, in Python and in TypeScript:
//
//	store.gz                     the store, with the wallets LANGUAGE-NAME for each name below
//	payments.json                the provider's payments, of which the store lacks some later changes
//	charges.json                 the ID of each metered wallet's call
//	python.db, typescript.jsonl  the journals of two meters whose processes have died
const releasedCredits = "testdata/released-credits"

// creditHistory has a wallet's balance in the saved store, and after a later version has continued it.
type creditHistory struct {
	name         string
	saved, final int64
}

// billedHistories each begin with a payment for 1,000 credits, unless they say otherwise.
var billedHistories = []creditHistory{
	{"disputed", 400, 900},        // half is disputed, and support voids 100; later, the dispute is won
	{"refunded", 0, 0},            // 600 are spent, and half is refunded, which forgives 100
	{"won", 400, 400},             // 600 are spent, and a dispute of all is won, under the same ID
	{"refund-failed", 1000, 1000}, // a refund of half fails
	{"took-nothing", 800, 800},    // half is disputed, support voids 200, their refund takes nothing, and the dispute is won
	{"renewed", 1300, 1500},       // 600 are spent, and a renewal carries 300; later, another carries 500
	{"year", 11_800, 2300},        // one grant of 12,000, of which 200 are spent; later, 9,500 are refunded
	{"odd-ids", 1500, 1500},       // a quarter each is refunded of two payments, whose IDs need escapes or exceed a key's length
}

// meteredHistories each have 1,000 credits, and one call that may cost 200.
var meteredHistories = []creditHistory{
	{"raised", 910, 910},       // 50 are settled, and 40 more are charged as ID-final-1; later, the final 90 are repeated
	{"lowered", 950, 950},      // 90 are settled, and 40 are refunded as ID-final-1; later, the final 50 are repeated
	{"kept", 800, 920},         // the hold waits for a webhook, which later states 80
	{"final-unsent", 950, 910}, // 50 are settled, and the journal has a final 90
	{"ended", 800, 930},        // the journal has a final 70
	{"sent", 940, 940},         // 60 are settled, and still in the journal
	{"counting", 800, 880},     // the journal has a count of 120
	{"started", 800, 1000},     // the journal has no count
	{"unheld", 1000, 970},      // the call has run in an outage, and the journal has its count of 30
}

// Each client continues the payments of both, and its own journal. Until the raise, the payments are refused, and the totals
// that need the newest format stay in that journal. A further process with the first journal changes nothing.
func TestReleasedCreditsContinue(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for _, c := range []struct {
		language, program string
		run               func(*testing.T, string) string
	}{
		{"python", "continue.py", runPython},
		{"typescript", "continue.mts", runTypeScript},
	} {
		t.Run(c.language, func(t *testing.T) {
			t.Parallel()
			release := filepath.Join(releasedCredits, "0.10.0")
			st := storetest.LoadSaved(t, storetest.ReadSaved(t, filepath.Join(release, "store.gz")))
			url := serveStore(t, st)

			saved := func(h creditHistory) int64 { return h.saved }
			wantCredits(t, url, billedHistories, saved, "python", "typescript")
			wantCredits(t, url, meteredHistories, saved, c.language)
			st.Audit()

			newProgram := func() string {
				folder := t.TempDir()
				if err := os.CopyFS(folder, os.DirFS(release)); err != nil {
					t.Fatal(err)
				}
				return sampleFor(url, strings.Replace(readFile(t, filepath.Join(releasedCredits, c.program)), "RELEASE", folder, 1))
			}

			first := newProgram()
			out := c.run(t, first)
			if strings.Contains(out, "unsettled: 0\n") {
				t.Errorf("no total has waited for the raise:\n%s", out)
			}
			contains(t, out, "synced: 0\n")
			wantCredits(t, url, billedHistories, saved, "python", "typescript")
			st.RaiseFormat()

			for _, program := range []string{first, newProgram()} {
				out := c.run(t, program)
				contains(t, out, "refused: 0\n")
				contains(t, out, "unsettled: 0\n")

				final := func(h creditHistory) int64 { return h.final }
				wantCredits(t, url, billedHistories, final, "python", "typescript")
				wantCredits(t, url, meteredHistories, final, c.language)
			}
			st.Audit()
		})
	}
}

// serveStore returns the URL of an API for st. Unlike a node, it keeps the time of the store's clock.
func serveStore(t *testing.T, st *storetest.Store) string {
	t.Helper()
	chain, err := executors.New(executors.DefaultConfig(), st.Store, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	api, err := server.NewServer(server.DefaultConfig(), bare.Deps(st.Store, chain.Internal))
	if err != nil {
		t.Fatal(err)
	}

	srv := httptest.NewUnstartedServer(api)
	srv.Config.Protocols = new(http.Protocols)
	srv.Config.Protocols.SetHTTP1(true)
	srv.Config.Protocols.SetUnencryptedHTTP2(true)
	srv.Start()

	t.Cleanup(func() {
		srv.Close()
		if err := chain.Shard.Drain(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return srv.URL
}

func wantCredits(t *testing.T, url string, histories []creditHistory, want func(creditHistory) int64, languages ...string) {
	t.Helper()
	c := client.New(url)
	defer c.Close()

	for _, language := range languages {
		for _, h := range histories {
			wallet := language + "-" + h.name
			res, err := c.GetWallet(t.Context(), &cofferv1.GetWalletRequest{Wallet: wallet})
			if got := res.GetWallet().GetBalanceMinor(); err != nil || got != want(h) {
				t.Errorf("wallet %s has %d, %v; want %d", wallet, got, err, want(h))
			}
		}
	}
}
