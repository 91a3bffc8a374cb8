package scan

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/shard"
)

// A busy campaign of format 5 changes its rule once. Its holds stay payable, and its last cent is spent.
//
// Each saved campaign began with that many buckets, and has held half of its funds for the orders 0 to 19. The one that
// began with one bucket has 12 by now.
func TestBusyCampaignsFollowTheOrderAfterTheMigration(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	for buckets, want := range map[int]ledger.Epoch{
		1:  {Number: 3, Buckets: 12, ByOrder: true},
		12: {Number: 2, Buckets: 12, ByOrder: true},
		16: {Number: 2, Buckets: 18, ByOrder: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			const windows, ordersPerWindow, price = 5, 4, 7
			time.Sleep(time.Hour) // commit stamps follow the clock, and the store was saved in fake time too
			b := newTestLedger(t, storetest.OpenSaved(t, fmt.Sprintf("testdata/format5-%d-buckets.gz", buckets)))
			id := bookID("sale")
			r := b.rebalance(quick(), shard.Adapting{Enabled: true, PerNode: 4, BusyRate: 2, Window: time.Second})
			r.nodes = func() int { return 3 }

			var commits []ledger.Command
			for i := range windows * ordersPerWindow {
				commits = append(commits, paid(id, fmt.Sprint(i), price)[1])
			}

			for range windows {
				for range ordersPerWindow {
					order := paid(id, fmt.Sprint(len(commits)), price)
					b.must(order[0])
					commits = append(commits, order[1])
				}
				time.Sleep(time.Second)
				if err := r.Pass(t.Context()); err != nil {
					t.Fatal(err)
				}
			}

			if def, err := b.store.Definition(t.Context(), id); err != nil || def.Epoch != want {
				t.Errorf("%d buckets became %+v, %v; want %+v", buckets, def, err, want)
			}

			b.must(commits...)
			if total := b.store.Totals(id); total.Committed != total.Funded {
				t.Errorf("%d of %d are spent", total.Committed, total.Funded)
			}
			b.store.Audit()
		})
	}
}
