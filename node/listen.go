package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"syscall"
)

// ErrAddressInUse is returned when another process listens on the node's address.
var ErrAddressInUse = errors.New("address is in use")

// listen opens the node's main address.
func (n *Node) listen(ctx context.Context) (net.Listener, error) {
	if n.deps.Listen != nil {
		return n.deps.Listen(ctx, n.cfg.Listen)
	}
	return listen(ctx, n.cfg.Listen, "--listen")
}

// listenForOperators opens operator_listen, if that is set.
func (n *Node) listenForOperators(ctx context.Context, p *components) (err error) {
	if p.operatorServer == nil {
		return nil
	}

	p.operatorListener, err = listen(ctx, n.cfg.OperatorListen, "operator_listen")
	return err
}

// listen opens address. Its errors name the setting to change, since a busy address is the most common startup
// failure.
func listen(ctx context.Context, address, setting string) (net.Listener, error) {
	var config net.ListenConfig
	ln, err := config.Listen(ctx, "tcp", address)

	switch {
	case err == nil:
		return ln, nil
	case addressInUse(err):
		return nil, fmt.Errorf("listen %s: %w; stop the process that is using it, or choose another address with %s", address, ErrAddressInUse, setting)
	default:
		return nil, fmt.Errorf("listen %s: %w; choose another address with %s", address, err, setting)
	}
}

func addressInUse(err error) bool { return errors.Is(err, syscall.EADDRINUSE) }

// url returns the base URL of ln for local clients.
func (n *Node) url(ln net.Listener) string { return n.cfg.URL(ln.Addr().String()) }
