package blobstore

import (
	"errors"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// An attribute file can lose orders, down to none, and cannot change their amounts.
func TestAttributeFile(t *testing.T) {
	places(t, func(t *testing.T, f *Files) {
		s, b := archived(t, f)
		ctx, name := t.Context(), b.memory.List()[0]
		read := func(order, wantCustomer string) *ledger.Reservation {
			t.Helper()
			ex, err := f.Explain(ctx, "t1", order)
			if err != nil {
				t.Fatal(err)
			}
			a := &ex.Reservations[0].Attempts[0]
			if ledger.AttributeValue(a.Attributes, "customer") != wantCustomer || a.Leg.Committed != 100 {
				t.Errorf("order %s is %+v, want 100 spent by %q", order, a, wantCustomer)
			}
			return &ex.Reservations[0]
		}
		drop := func(suffix string, want int) {
			t.Helper()
			n, err := f.EditAttributes(ctx, name, func(r *ledger.Reservation) bool {
				a := &r.Attempts[0]
				chosen := strings.HasSuffix(r.Key.Order, suffix) && ledger.AttributeValue(a.Attributes, "customer") != ""
				if chosen {
					a.Anonymize(ledger.ErasedByPolicy, nil)
				}
				return chosen
			})
			if err != nil || n != want {
				t.Fatalf("dropped %d, %v; want %d", n, err, want)
			}
		}
		drop("-1", 1)
		drop("-1", 0)
		read("o-0-1", "")
		forged := read("o-0-2", "o-0-2")
		drop("", 19)
		read("o-0-2", "")
		read("o-1-2", "o-1-2")

		for committed, wantCustomer := range map[int64]string{100: "o-0-2", 1: ""} {
			forged.Attempts[0].Leg.Committed = committed
			w := &attributeWriter{backend: f.backend}
			row := archive.Row{Key: new(schema.Keys).Reservation(forged.Key), Value: schema.AppendReservation(nil, forged)}
			if err := errors.Join(w.add(row, forged), w.finish()); err != nil {
				t.Fatal(err)
			}
			if err := f.replace(ctx, name+attributesExtension, w.temp); err != nil {
				t.Fatal(err)
			}
			w.discard()
			read("o-0-2", wantCustomer)
		}
		s.Audit()
	})
}
