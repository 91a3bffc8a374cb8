package cli

import (
	"bytes"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/internal/pause"
)

// WatchFlag holds the --watch flag of read commands.
type WatchFlag struct {
	Watch time.Duration `help:"Refresh until Ctrl-C, every two seconds or at the given interval, as in --watch=10s." type:"interval" alone:"2s" range:"100ms to 24h"`
}

// AfterApply copies the interval into c.
func (w WatchFlag) AfterApply(c *Context) error {
	c.WatchInterval = w.Watch
	return nil
}

// Repeat calls render once or, with --watch, repeatedly until interrupted. Output is redrawn in place on a terminal and
// appended otherwise. An error in the first run is returned; later errors are only printed, because the server may
// recover.
func (c *Context) Repeat(render func() error) error {
	if c.WatchInterval == 0 {
		return render()
	}
	frame, out := terminal.NewFrame(c.Out), c.Out
	defer func() { c.Out = out }()
	for first := true; ; first = false {
		var text bytes.Buffer
		c.Out = &text
		c.Measure(out)
		if !c.JSON {
			c.Printf("%s, every %s until Ctrl-C\n\n", terminal.Timestamp(timestamppb.Now()), c.WatchInterval)
		}
		err := render()
		switch {
		case c.Ctx.Err() != nil:
			return nil
		case err != nil && first:
			return err
		case err != nil && c.JSON:
			c.Finish(err)
		case err != nil:
			c.Printf("%v\n", err)
		}
		if c.JSON {
			_, _ = out.Write(text.Bytes())
		} else {
			frame.Show(text.String() + "\n")
		}
		if !pause.For(c.Ctx, c.WatchInterval) {
			return nil
		}
	}
}
