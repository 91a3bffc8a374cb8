package orders

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

const underOwnKey = "its own key"

// places lists where an order's row is stored.
func (s *shop) places(order string) (places []string) {
	for range s.Rows(kv.KeyRange(s.Keys.Order(tenant, order))) {
		places = append(places, underOwnKey)
	}
	for _, row := range s.Rows(s.Keys.OrderPrefix(tenant, order).All()) {
		res, err := s.Keys.DecodeReservationRow(row)
		s.check(err)
		if res.InlineOrder != "" {
			places = append(places, res.Key.Benefit)
		}
	}
	return places
}

func (s *shop) wantPlace(order, want string) {
	s.t.Helper()
	wantValue(s.t, "place of the order's row", strings.Join(s.places(order), " and "), want)
}

func newCartShop(t *testing.T) *shop {
	t.Helper()
	plain := storetest.New(t)
	s := openShop(t, plain.OpenPeer(plain.Engine, store.Options{Archive: &storetest.Files{}}))
	s.budget("A", 1, 1000)
	s.budget("B", 1, 1000)
	s.wallet("W", 100)

	s.must(hold("o", 1, from("A", 500), card("W", 7)))
	s.wantPlace("o", "A")
	return s
}

// Whatever happens in between, the order has one row, and a late payment has the same result as without a carrier.
func TestOrderRowIsInOnePlace(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name, place string
		change      func(s *shop)
	}{
		{"another benefit changes", "A", func(s *shop) { s.must(hold("o", 2, from("A", 500), card("W", 3))) }},
		{"the carrier leaves the cart", "A", func(s *shop) { s.must(hold("o", 2, named("Z", "A", 1), card("W", 7))) }},
		{"a benefit sorts before the carrier", "A", func(s *shop) { s.must(hold("o", 2, named("0", "A", 1), card("W", 7))) }},
		{"the carrier expires", "A", func(s *shop) { s.expire("o", "A") }},
		{"a revision is refused", underOwnKey, func(s *shop) {
			s.refused(ledger.InsufficientBudget, hold("o", 2, from("A", 5000)))
		}},
		{"a change takes several transactions", underOwnKey, func(s *shop) {
			s.must(hold("o", 2, from("A", 501), from("B", 1)))
		}},
		{"a fact arrives", underOwnKey, func(s *shop) {
			declined := fact.Fact{ID: fact.ID{Tenant: tenant, Source: "shop", Event: "f"}, Order: "o", Kind: fact.PaymentDeclined, Ref: "other", Revision: 1}
			_, err := s.Due.SubmitFacts(s.t.Context(), []fact.Fact{declined}, fact.DefaultSchedule())
			s.check(err)
		}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			s, reference := newCartShop(t), newCartShop(t)
			carrier := reference.rows("o")[0]
			reference.Tamper(func(tx kv.Tx) { reference.Keys.MoveOrderOut(tx, &carrier) })
			reference.store(carrier)

			for _, shop := range []*shop{s, reference} {
				tc.change(shop)
				shop.must(paidFor("o", 1))
				shop.must(paidFor("o", 1))
			}

			s.wantPlace("o", tc.place)
			s.want("o", reference.holdings("o"))
			wantValue(t, "spent of the budget", s.Totals(storetest.Budget("A")).Committed, 500)
			s.Audit()
		})
	}
}

func TestRevisionRewritesAnUnchangedCarrier(t *testing.T) {
	t.Parallel()
	s := newCartShop(t)
	s.must(hold("o", 2, named("Z", "A", 1), card("W", 7)))
	s.must(hold("o", 3, named("Z", "A", 2), card("W", 9)))
	s.wantPlace("o", "A")

	s.must(whole(ledger.OpCommitOrder, "o", 3))
	s.want("o", "W 0+9, Z 0+2")
}

func TestLargeCarrierGivesUpTheOrderRow(t *testing.T) {
	t.Parallel()
	s := newCartShop(t)
	s.must(paidFor("o", 1))

	const refunds = 60
	for i := range refunds {
		s.must(refundOf("o", fmt.Sprint(strings.Repeat("r", 125), i), amountOf("A", 1)))
	}

	s.wantPlace("o", underOwnKey)
	s.must(paidFor("o", 1))
	wantValue(t, "spent", s.Totals(storetest.Budget("A")).Committed, 500)
	s.Audit()
}

func TestOrderRowOutlivesAnArchivedCarrier(t *testing.T) {
	t.Parallel()
	s := newCartShop(t)
	s.must(paidFor("o", 1))
	s.Clock.Advance(48 * time.Hour)

	s.ArchiveBudget("A", 24*time.Hour)
	s.wantPlace("o", underOwnKey)
	s.Audit()

	archived, err := s.Reservation(t.Context(), ledger.OrderKey{Tenant: tenant, Order: "o", Benefit: "A"})
	s.check(err)
	wantValue(t, "the order's row in the file", archived.InlineOrder, "")

	s.ArchiveBudget("W", 24*time.Hour)
	s.wantPlace("o", "")
	s.Audit()
}

// Store format 4 has held 5 of the 100 of A for revision 1.
func TestOrderRowOfFormat4KeepsItsKey(t *testing.T) {
	t.Parallel()
	s := openShop(t, storetest.OpenSaved(t, "testdata/row-format-4.gz"))
	s.wantPlace("o", underOwnKey)

	s.must(reserveAll("o", 2, from("A", 6)))
	s.wantPlace("o", underOwnKey)
}

// A second history would be lost once the carrier is repaired.
func TestDamagedCarrierStartsNoSecondHistory(t *testing.T) {
	t.Parallel()
	s := newCartShop(t)
	s.must(hold("o", 2, named("0", "A", 1), from("A", 500)))
	s.Set(s.Keys.Reservation(ledger.OrderKey{Tenant: tenant, Order: "o", Benefit: "A"}), []byte{0xFF})

	paid := fact.Fact{ID: fact.ID{Tenant: tenant, Source: "shop", Event: "f"}, Order: "o", Kind: fact.PaymentSucceeded, Ref: "p", Revision: 1}
	_, err := s.Due.SubmitFacts(t.Context(), []fact.Fact{paid}, fact.DefaultSchedule())
	s.check(err)
	s.wantRows(schema.TableHistory, 0)
}

func TestAuditFindsAnOrderInTwoPlaces(t *testing.T) {
	t.Parallel()
	for name, duplicate := range map[string]func(s *shop, carrier, other ledger.Reservation){
		"its own key": func(s *shop, carrier, _ ledger.Reservation) {
			s.Set(s.Keys.Order(tenant, "o"), []byte(carrier.InlineOrder))
		},
		"another reservation": func(s *shop, carrier, other ledger.Reservation) {
			other.InlineOrder = carrier.InlineOrder
			s.store(other)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newCartShop(t)
			rows := s.rows("o")
			duplicate(s, rows[0], rows[1])

			report, err := s.Auditor().Audit(t.Context(), nil)
			s.check(err)
			if got, want := storetest.Failures(report), "order o of tenant t1 is stored twice"; !strings.Contains(got, want) {
				t.Errorf("the audit reports %q, want %q", got, want)
			}
		})
	}
}
