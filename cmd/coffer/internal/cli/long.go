package cli

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/internal/pause"
)

// LongCallContext is like CallContext, but ignores the default of --timeout.
func (c *Context) LongCallContext() (context.Context, context.CancelFunc) {
	isTimeout := func(arg string) bool { return arg == "--timeout" || strings.HasPrefix(arg, "--timeout=") }
	if slices.ContainsFunc(c.Args, isTimeout) {
		return c.CallContext()
	}
	return context.WithCancel(c.Ctx)
}

// ShowStatus shows status and the elapsed time on a terminal, once a second until stop is called.
func (c *Context) ShowStatus(status func(context.Context) string) (stop func()) {
	if c.Quiet || !terminal.IsTerminal(c.Err) {
		return func() {}
	}

	const clearLine = "\r\x1b[K"
	ctx, cancel := context.WithCancel(c.Ctx)
	start := time.Now()

	var wg sync.WaitGroup
	wg.Go(func() {
		shown := false
		for pause.For(ctx, time.Second) {
			c.Notef(clearLine+"%s (%s)", status(ctx), time.Since(start).Round(time.Second))
			shown = true
		}
		if shown {
			c.Notef(clearLine)
		}
	})

	return func() {
		cancel()
		wg.Wait()
	}
}
