package pgkv

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

func TestAnnouncementIsTheLastCommitAndServesOnce(t *testing.T) {
	t.Parallel()
	opt := newOptions(t)
	restores := 0
	opt.OnRestore = func(context.Context, kv.Store, string) error {
		restores++
		return nil
	}
	s, operator := open(t, opt), open(t, opt)
	begun, _ := s.Begin(t.Context())
	begun.Get([]byte("a")).Wait()
	begun.Set([]byte("a"), nil)

	if err := operator.AnnounceSwitchover(t.Context(), time.Hour); err != nil {
		t.Fatal(err)
	}
	if err := operator.AnnounceSwitchover(t.Context(), 0); !errors.Is(err, ErrUnavailable) {
		t.Errorf("an announcement that would shorten the first: %v", err)
	}
	if _, err := begun.Commit(t.Context()); sqlState(err) != stateSwitchover {
		t.Errorf("a commit after the announcement: %v", err)
	}

	for want, promotion := range []string{"origin = 'old'", "origin = 'old', server = server || ' old'"} {
		execute(t, opt, "UPDATE coffer.head SET "+promotion)
		set(t.Context(), t, s, "a")
		if restores != want {
			t.Errorf("%d restores after promotion %d, want %d", restores, want+1, want)
		}
	}
}
