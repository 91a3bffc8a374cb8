package server

import (
	"context"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// retainedEvents has the range of each partition's events.
type retainedEvents struct {
	eventReader
	first, last event.Position
}

func (r retainedEvents) EventsAt(_ context.Context, partition uint64, _ time.Time) (event.Position, error) {
	r.first.Partition = partition
	return r.first, nil
}

func (r retainedEvents) EndOfEvents(_ context.Context, partition uint64) (event.Position, error) {
	r.last.Partition = partition
	return r.last, nil
}

func TestPartitionsWithoutACursorStartAtTheOldestCommit(t *testing.T) {
	position := func(text string) event.Position {
		p, err := event.ParsePosition(text)
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	s := eventService{events: retainedEvents{
		first: position("1-00-000000000000000500000000-9"),
		last:  position("2-00-000000000000090000000000-9"),
	}}

	for name, c := range map[string]struct {
		given []string
		want  string
		whole bool // the cursor is at the end of a block
	}{
		"before all records of the commit": {[]string{"1-03-000000000000070000000002-4"}, "1-00-00000000000006ffffffffff-0", true},
		"the older of two commits":         {[]string{"1-03-000000000000000900000000-0", "1-05-000000000000000700010000-0"}, "1-00-00000000000000070000ffff-0", true},
		"the commit before a restore":      {[]string{"2-03-000000000000000600000000-0", "1-05-000000000000000900000000-0"}, "1-00-0000000000000008ffffffff-0", true},
		"the start of an incarnation":      {[]string{"2-03-000000000000000000000000-0"}, "2-00-000000000000000000000000-0", false},
		"the oldest retained event":        {[]string{"1-03-000000000000000200000000-0"}, "1-00-000000000000000500000000-9", false},
		"not beyond the newest event":      {[]string{"9-03-000000000000000200000000-0"}, "2-00-000000000000090000000000-9", false},
	} {
		var given []event.Position
		for _, text := range c.given {
			given = append(given, position(text))
		}
		all, err := s.completeCursors(t.Context(), given)
		if err != nil {
			t.Fatal(err)
		}

		want := position(c.want)
		if c.whole {
			want.Index = schema.WholeBlock
		}
		if all[0] != want {
			t.Errorf("%s: partition 0 starts at %s, want %s", name, all[0], want)
		}
		for _, cursor := range given {
			if got := all[cursor.Partition]; got != cursor {
				t.Errorf("%s: the cursor %s became %s", name, cursor, got)
			}
		}
	}
}
