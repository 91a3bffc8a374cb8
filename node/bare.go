package node

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"

	"github.com/rs/zerolog"
)

// Bare serves h with the address, limits, timeouts and TLS settings of cfg, but without a ledger. Benchmarks use it
// to measure transport overhead. It returns the base URL and a function that stops the server immediately.
func Bare(ctx context.Context, cfg Config, h http.Handler, log zerolog.Logger) (url string, stop func() error, err error) {
	if err := cfg.Validate(); err != nil {
		return "", nil, fmt.Errorf("invalid configuration:\n%w", err)
	}
	n := &Node{cfg: cfg, log: log}
	srv, err := n.server(h, newLimitListener("listen", maxConnections(cfg.HTTP.MaxConnections), nil))
	if err != nil {
		return "", nil, err
	}
	ln, err := n.listen(ctx)
	if err != nil {
		return "", nil, err
	}
	done := make(chan error, 1)
	go func() { done <- n.serveHTTP(srv, ln) }()
	return n.url(ln), sync.OnceValue(func() error { return errors.Join(srv.Close(), <-done) }), nil
}
