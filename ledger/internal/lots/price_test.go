package lots

import (
	"math"
	"testing"
)

func expect[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

func TestProrate(t *testing.T) {
	for _, c := range []struct {
		name                      string
		amount, part, whole, want int64
	}{
		{"exact", 100, 1, 4, 25},
		{"a third is rounded up", 100, 1, 3, 34},
		{"the least rest is rounded up", 1, 1, 1000, 1},
		{"all but one", 1000, 999, 1000, 999},
		{"the whole", 100, 3, 3, 100},
		{"more than the whole", 100, 4, 3, 100},
		{"no part", 100, 0, 3, 0},
		{"a negative part", 100, -1, 3, 0},
		{"no amount", 0, 1, 3, 0},
		{"a product beyond 64 bits", math.MaxInt64, 1 << 61, 1 << 62, 1 << 62},
	} {
		expect(t, c.name, Prorate(c.amount, c.part, c.whole), c.want)
	}
}

func TestPriceFollowsItsCredits(t *testing.T) {
	thirds := func(booked Parts) Price { return Price{Amount: 100, Credits: 3, Booked: booked} }
	card := func(booked Parts) Price { return Price{Amount: 80, Credits: 100, Booked: booked} }

	for _, c := range []struct {
		name     string
		price    Price
		from, to Parts
		want     Parts
		// left is the money that leaves with credits for another lot.
		left int64
	}{
		{"the first third", thirds(Parts{deferred: 100}), Parts{deferred: 3}, Parts{deferred: 2, earned: 1}, Parts{deferred: 67, earned: 33}, 0},
		{"the second third", thirds(Parts{67, 33}), Parts{2, 1}, Parts{1, 2}, Parts{34, 66}, 0},
		{"the last third", thirds(Parts{34, 66}), Parts{1, 2}, Parts{0, 3}, Parts{0, 100}, 0},
		{"a refund of one third", thirds(Parts{0, 100}), Parts{0, 3}, Parts{1, 2}, Parts{34, 66}, 0},
		{"a full refund", thirds(Parts{34, 66}), Parts{1, 2}, Parts{3, 0}, Parts{100, 0}, 0},

		{"an expiry", card(Parts{32, 48}), Parts{40, 60}, Parts{earned: 60, writtenOff: 40}, Parts{earned: 48, writtenOff: 32}, 0},
		{"a void of spent credits", card(Parts{32, 48}), Parts{40, 60}, Parts{40, 45, takenBack: 15}, Parts{32, 36, takenBack: 12}, 0},
		{"a void of forfeits", card(Parts{writtenOff: 80}), Parts{writtenOff: 100}, Parts{writtenOff: 75, takenBack: 25}, Parts{writtenOff: 60, takenBack: 20}, 0},
		{"a transfer", card(Parts{deferred: 80}), Parts{deferred: 100}, Parts{deferred: 75}, Parts{deferred: 60}, 20},
	} {
		got, left := c.price.move(c.from, c.to, false)
		expect(t, "the parts after "+c.name, got.Booked, c.want)
		expect(t, "the money that leaves with "+c.name, left, c.left)
	}
}

func TestGrantThatStartsLater(t *testing.T) {
	for _, c := range []struct {
		name string
		run  func(*Tx)
		want Flows
	}{
		{"its sale", func(tx *Tx) { tx.SellAhead("w", 7, Sold) }, Flows{Sold: 7}},
		{"its import", func(tx *Tx) { tx.SellAhead("w", 7, Imported) }, Flows{Imported: 7}},
		{"its start, which cancels the lot's sale", func(tx *Tx) { tx.StartSold(&Lot{Listing: Listing{Wallet: "w"}}, 7, Imported) }, Flows{Imported: -7}},
		{"its void", func(tx *Tx) { tx.VoidAhead("w", 7) }, Flows{TakenBack: 7}},
		{"the undo of that", func(tx *Tx) { tx.VoidAhead("w", -7) }, Flows{TakenBack: -7}},
		{"the correction of its import", func(tx *Tx) { tx.CorrectImport(); tx.VoidAhead("w", 7) }, Flows{Imported: -7}},
	} {
		w := &account{name: "w"}
		c.run(&Tx{accounts: []*account{w}})
		expect(t, c.name, w.Books.Totals, c.want)
	}
}
