package blackbox

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// sellOnCredit places the orders from first up to end, each with 90.00 to collect.
func (m *mall) sellOnCredit(first, end int) {
	const perCall = 100
	date := m.Now().Add(14 * 24 * time.Hour)

	for ; first < end; first += perCall {
		var holds, commits []ledger.Command
		for i := first; i < first+perCall; i++ {
			key := ledger.OrderKey{Tenant: "t1", Order: fmt.Sprint("invoice-", i)}
			cart := &ledger.OrderCommand{Revision: 1, Currency: "BRL", Total: new(int64(9000)), Lines: []ledger.PricedLine{{ID: "desk", Quantity: 1, Price: 9000}}}
			holds = append(holds, ledger.Command{Op: ledger.OpHoldOrder, Key: key, TTL: time.Hour, Order: cart})
			commits = append(commits, ledger.Command{Op: ledger.OpCommitOrder, Key: key, Order: &ledger.OrderCommand{Revision: 1, Amount: new(int64), CollectBy: date}})
		}

		for _, cmds := range [][]ledger.Command{holds, commits} {
			for _, reply := range m.exec.DoAll(m.t.Context(), cmds) {
				m.check(reply.Err)
			}
		}
	}
}

// COFFER_TEST_ORDERS sets the larger number of orders.
func TestPageOfCollectionsCostsTheSameInALargeShop(t *testing.T) {
	long.Test(t)
	t.Parallel()
	m := newMall(t, storetest.New(t), 2)

	const few, rows = 1000, 50
	many, err := strconv.Atoi(cmp.Or(os.Getenv("COFFER_TEST_ORDERS"), "3000"))
	m.check(err)

	twoPages := func() {
		page := db.Page{Size: rows}
		for range 2 {
			open, next, err := m.Collections(t.Context(), "t1", page)
			m.check(err)
			m.expect("orders on a page", len(open), rows)
			page.Token = next
		}
	}

	m.sellOnCredit(0, few)
	reads := m.reads(twoPages)

	m.sellOnCredit(few, many)
	m.expect("reads of two pages", m.reads(twoPages), reads)
	t.Logf("two pages of %d take %d reads, with %d orders as with %d", rows, reads, few, many)
}
