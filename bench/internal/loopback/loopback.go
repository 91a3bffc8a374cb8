// Package loopback finds ports for the private servers of a benchmark.
package loopback

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
)

// FreePort finds a free loopback port. The port is below the ephemeral range, so that the kernel does not give it to
// another socket before the server binds it.
func FreePort(ctx context.Context) (int, error) {
	const from, to, tries = 20_000, 32_000, 100
	var lc net.ListenConfig
	var err error
	for range tries {
		port := from + rand.IntN(to-from)
		var ln net.Listener
		if ln, err = lc.Listen(ctx, "tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port))); err == nil {
			return port, ln.Close()
		}
	}
	return 0, fmt.Errorf("find a free port: %w", err)
}
