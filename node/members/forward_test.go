package members

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

func TestForwardWaitsOnlyForABusyNode(t *testing.T) {
	const quick, slow, never = 10 * time.Millisecond, 3 * time.Second, time.Hour
	busyTimeout := DefaultConfig().BusyTimeout

	for name, c := range map[string]struct {
		commands, probes, busyTimeout time.Duration
		wantReplies                   int
	}{
		"quick":              {quick, never, busyTimeout, 1},
		"busy":               {slow, quick, busyTimeout, 1},
		"silent":             {slow, slow, busyTimeout, 0},
		"without its store":  {never, quick, busyTimeout, 0},
		"busy, with no wait": {slow, quick, 0, 0},
	} {
		peer := func(ctx context.Context, _ schema.Member, cmds []ledger.Command) ([]ledger.Reply, error) {
			takes := c.commands
			if len(cmds) == 0 {
				takes = c.probes
			}
			if !pause.For(ctx, takes) {
				return nil, ctx.Err()
			}
			return make([]ledger.Reply, len(cmds)), nil
		}

		synctest.Test(t, func(t *testing.T) {
			cfg := DefaultConfig()
			cfg.BusyTimeout = c.busyTimeout
			m, err := New(cfg, "n1", nil, peer, nil, zerolog.Nop())
			if err != nil {
				t.Fatal(err)
			}
			m.view.Store(&view{byID: map[string]schema.Member{"n2": {}}})

			replies, err := m.Forward(t.Context(), "n2", make([]ledger.Command, 1))
			if len(replies) != c.wantReplies {
				t.Errorf("%s: got %d replies (%v), want %d", name, len(replies), err, c.wantReplies)
			}
		})
	}
}
