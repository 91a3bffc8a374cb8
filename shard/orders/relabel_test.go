package orders

import (
	"bytes"
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/lists"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// shippedTo returns a HoldOrder of benefit A whose address sorts before its customer.
func shippedTo(order, address string) ledger.Command {
	c := hold(order, 0, from("A", 10))
	if address != "" {
		c.Attributes = append([]ledger.Attribute{{Name: "address", Value: address}}, c.Attributes...)
	}
	return c
}

// listed brings the order index up to date, and returns the number of attempts that it has for an address.
func (s *shop) listed(address string) int {
	s.t.Helper()
	ctx := context.Background()
	for more := true; more; {
		var err error
		if _, more, err = s.Lists.Follow(ctx); err != nil {
			s.t.Fatal(err)
		}
	}
	q := lists.Query{Budget: storetest.Budget("A"), Attributes: []ledger.Attribute{{Name: "address", Value: address}}}
	page, err := s.Lists.List(ctx, q, db.Page{})
	if err != nil {
		s.t.Fatal(err)
	}
	return len(page.Found)
}

func TestNewAddressKeepsTheHoldAndItsUse(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.limit(ledger.Limit{Name: "once", By: []string{"customer"}, Max: 1})
	s.budget("A", 1, 100, "once")
	size := func() int {
		res := s.rows("o")[0]
		res.InlineOrder = "" // the order's history has each recent revision
		return len(schema.AppendReservation(nil, &res))
	}
	s.must(shippedTo("o", ""))
	s.must(shippedTo("o", "street 10"))
	early := size()
	for i := 11; i < 50; i++ {
		s.must(shippedTo("o", fmt.Sprint("street ", i)))
	}
	if attempts := len(s.rows("o")[0].Attempts); attempts != 1 || size() > early+4 {
		t.Errorf("%d attempts, and the row grew from %d to %d bytes", attempts, early, size())
	}
	s.Audit()
	s.refused(ledger.LimitReachedCode, shippedTo("rival", ""))
	s.must(whole(ledger.OpReleaseOrder, "o", 0))
	s.must(shippedTo("rival", ""))
}

func TestListsFollowANewAddress(t *testing.T) {
	t.Parallel()
	plain := storetest.New(t)
	s := openShop(t, plain.OpenPeer(plain.Engine, store.Options{Archive: &storetest.Files{}}))
	s.budget("A", 1, 100)
	addresses := []string{"first street", "second street", "third street"}
	for i, address := range addresses {
		s.must(shippedTo("o", address))
		for j, other := range addresses {
			if got := s.listed(other); (got == 1) != (i == j) || got > 1 {
				t.Errorf("with the address %q, the list for %q has %d orders", address, other, got)
			}
		}
	}
	s.must(whole(ledger.OpCommitOrder, "o", 0))
	if got := s.listed(addresses[2]); got != 1 {
		t.Errorf("the list has %d paid orders", got)
	}
	s.Audit()
	s.Clock.Advance(48 * time.Hour)
	s.ArchiveBudget("A", 24*time.Hour)
	s.Audit()
	for _, row := range s.Rows(s.Keys.IndexAll()) {
		if bytes.Contains(row.Key, []byte("street")) {
			t.Errorf("the archived order left the index row %q", row.Key)
		}
	}
}
