package blackbox

import (
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func byEmail(address string) []ledger.Attribute {
	return []ledger.Attribute{{Name: "email", Value: address}}
}

// onceByEmail returns a limit with an exception that allows Cy two uses.
func onceByEmail(name string) *ledger.Limit {
	exceptions := []ledger.Exception{{Subject: byEmail("Cy@example.com"), Max: 2}}
	return &ledger.Limit{Tenant: "t1", Name: name, By: []string{"email"}, Max: 1, Exceptions: exceptions}
}

func guestReserve(budget, order, address string) ledger.Command {
	c := storetest.Reserve(budget, order, 10)
	c.Attributes = byEmail(address)
	return c
}

func TestOnlyNewLimitsFoldAddresses(t *testing.T) {
	t.Parallel()
	w := &limitsWorld{Store: storetest.NewAtFormat(t, schema.Format11-1)}
	create := func(l *ledger.Limit, wantFolding, wantReplay bool) {
		t.Helper()
		created, replayed, err := w.Limits.Create(t.Context(), l, ledger.Caller{})
		if err != nil || created.FoldAddresses != wantFolding || replayed != wantReplay {
			t.Fatalf("%+v, replayed %t, %v", created, replayed, err)
		}
	}

	create(onceByEmail("old"), false, false)
	w.budget("old", 1, "old")
	w.Must(guestReserve("old", "o1", "Ann@example.com"))
	w.RaiseFormat()

	// The counter of the old limit goes on counting, and a script may create that limit again.
	create(onceByEmail("old"), false, true)
	w.Refused(ledger.LimitReachedCode, guestReserve("old", "o2", "Ann@example.com"))

	create(onceByEmail("new"), true, false)
	create(onceByEmail("new"), true, true)
	w.budget("new", 1, "new")
	w.Must(guestReserve("new", "n1", "Ann@example.com"))
	w.Refused(ledger.LimitReachedCode, guestReserve("new", "n2", "ANN@example.com"))
	w.Must(storetest.On(ledger.OpRelease, "n1", "", 0))
	w.Must(guestReserve("new", "n3", "ann@example.com"))
	w.Must(guestReserve("new", "n4", "cy@example.com"), guestReserve("new", "n5", "CY@example.com"))
	w.Refused(ledger.LimitReachedCode, guestReserve("new", "n6", "Cy@example.com"))

	for name, folds := range map[string]bool{"copy-of-old": false, "copy-of-new": true} {
		copied := onceByEmail(name)
		copied.AllRegions, copied.Copied, copied.FoldAddresses = true, true, folds
		create(copied, folds, false)
	}
	w.Audit()
}

func TestErasureFindsTheCounterOfAnAddress(t *testing.T) {
	t.Parallel()
	w := withLimits(t, *onceByEmail("once"))
	w.budget("spring", 1, "once")
	w.Must(guestReserve("spring", "o1", "CY@example.com"), storetest.On(ledger.OpCommit, "o1", "", 0))

	_, err := w.Privacy.Erase(t.Context(), "t1", "e-1", byEmail("Cy@example.com")[0], false)
	w.Clock.Advance(2 * time.Minute)
	for more := true; more && err == nil; {
		more, err = w.Privacy.Advance(t.Context())
	}
	if err != nil {
		t.Fatal(storetest.Causes(err))
	}

	u, err := w.Limits.Usage(t.Context(), "t1", "once", byEmail("cy@example.com"), time.Time{})
	if err != nil || u.Taken != 0 || u.Max != 1 {
		t.Errorf("after the erasure: %+v, %v", u, err)
	}
	w.Audit()
}
