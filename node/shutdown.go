package node

import (
	"context"
	"errors"
	"fmt"
	"runtime/pprof"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

const (
	// closeTimeout is what remains after shutdown.timeout to delete the heartbeat and close the store. One slow caller can
	// use up the timeout, and should not make the shutdown unclean.
	closeTimeout = time.Second
	// lastLogTimeout bounds the report of a shutdown that hangs.
	lastLogTimeout = 500 * time.Millisecond
	maxStackBytes  = 64 << 10
)

// ErrShutdownTimeout means that a node has given up waiting for some of its parts, and has logged them. They may still
// run, and the store may still be open, so the process must exit.
var ErrShutdownTimeout = errors.New("shutdown timed out")

// Run serves until ctx is done, then drains and returns nil. It returns an error if the node cannot start, a
// component fails, or the drain times out. Whatever hangs, it returns [ErrShutdownTimeout] about a second after
// shutdown.delay and shutdown.timeout have passed.
func (n *Node) Run(ctx context.Context) error {
	ended := make(chan error, 1)
	go func() { ended <- n.run(ctx) }()

	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
	case <-n.drainStarted: // a component has failed
	}

	select {
	case err := <-ended:
		return err
	case <-time.After(n.cfg.Shutdown.Delay + n.cfg.Shutdown.Timeout + closeTimeout):
		return n.abandon()
	}
}

// abandon reports the parts that have not stopped. Leaving them is as safe as a crash.
func (n *Node) abandon() error {
	parts := n.unfinished.names()

	// This form groups equal stacks, and has no arguments, which could be secrets.
	var stacks strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&stacks, 1) // a Builder does not fail

	// The log itself may be what hangs, as on a pipe that nobody reads.
	logged := make(chan struct{})
	go func() {
		defer close(logged)
		n.log.Error().Strs("waiting_for", parts).Str("goroutines", ledger.Truncate(stacks.String(), maxStackBytes)).Msg("shutdown timed out")
	}()
	select {
	case <-logged:
	case <-time.After(lastLogTimeout):
	}

	return fmt.Errorf("%w, waiting for: %s", ErrShutdownTimeout, strings.Join(parts, ", "))
}

// partSet holds the names of the parts of a node that are running. It is safe for concurrent use.
type partSet struct{ running sync.Map }

// begin adds a name until end is called.
func (s *partSet) begin(name string) (end func()) {
	s.running.Store(name, nil)
	return func() { s.running.Delete(name) }
}

// track returns a function that calls run, and adds the name meanwhile.
func (s *partSet) track(name string, run func() error) func() error {
	return func() error {
		defer s.begin(name)()
		return run()
	}
}

func (s *partSet) names() (names []string) {
	for name := range s.running.Range {
		names = append(names, fmt.Sprint(name))
	}
	slices.Sort(names)
	return names
}
