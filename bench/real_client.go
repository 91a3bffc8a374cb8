package bench

import (
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/bench/internal/selfsigned"
	"github.com/coffer-ledger/coffer/internal/bounds"
)

// shopperDeadline is the default deadline of the calls of client.Orders.
const shopperDeadline = 5 * time.Second

// realClientErrors validates the settings of Config.RealClient. Some of the errors may be nil.
func (c Config) realClientErrors() []error {
	if !c.RealClient {
		return nil
	}

	return []error{
		bounds.Must(c.Target == "node", "target", c.Target, "node with --real-client"),
		bounds.Must(c.hasShoppers(), "workload", c.Workload, "storefront, checkout, stacked, hold-cart, meter, shopping, member or flash-sale with --real-client"),
	}
}

// callContext returns the context of one call with all its attempts.
func (c Config) callContext(ctx context.Context) (context.Context, context.CancelFunc) {
	// In a closed loop, a caller without time for the client's backoff would spin.
	hasDeadline := c.RealClient && c.Rate > 0
	if !hasDeadline {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, shopperDeadline)
}

// certify gives the nodes a certificate, which lasts until release.
func (d *Deps) certify(cfg Config) error {
	dir, remove, err := tempDir(cfg)
	if err != nil {
		return err
	}

	cert, err := selfsigned.Write(dir, "127.0.0.1")
	if err != nil {
		return errors.Join(err, remove())
	}

	d.cert, d.removeCert = cert, remove
	return nil
}
