package blackbox

import (
	"slices"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// One block can have several actors. The saved store has two entries of format 2, which stored none.
func TestEntriesRecordTheirActors(t *testing.T) {
	t.Parallel()
	s, ctx := openSaved(t, "entries-without-actors"), t.Context()
	by := func(person string, c ledger.Command) ledger.Command { c.By.Person = person; return c }
	activities := func() (n int) {
		err := s.Reports().Record(ctx, &report.Activity{Tenant: "t1", Time: s.Now(), ID: "a", Actor: "ana"})
		if err == nil {
			err = s.Reports().Activities(ctx, "t1", report.Period{Cutoff: s.Now()}, func(*report.Activity) error { n++; return nil })
		}
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	sink := schema.Sink{SinkID: schema.SinkID{Tenant: "t1", Name: "warehouse"}, Filter: event.Filter{Attributes: true}}

	senders := []string{"shop", "shop", "", "ana", "shop"}
	var batch []ledger.Command
	for i, person := range senders {
		batch = append(batch, by(person, storetest.Reserve("b", string(rune('a'+i)), 1)))
	}
	s.Batch(ledger.BucketID{Budget: storetest.Budget("b")}, batch...)
	var actors []string
	for _, e := range s.AllEntries(storetest.Budget("b")) {
		actors = append(actors, e.Actor)
	}
	if want := append([]string{"", ""}, senders...); !slices.Equal(actors, want) {
		t.Errorf("actors are %q, want %q", actors, want)
	}
	if _, _, err := s.Outbox.CreateSink(ctx, sink, outbox.From{}); err != nil || activities() != 1 {
		t.Errorf("the sink gives %v, and there are %d activities", err, activities())
	}
	s.Audit()
}
