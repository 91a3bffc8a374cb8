package bench

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync/atomic"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// startedNodes is one or more nodes that the run has started, behind the Go client.
type startedNodes interface {
	Target
	checkoutTarget
	cartTarget
	payloadTarget
	monitoredTarget
	sinkTarget

	// urls returns the base URL of each node.
	urls() []string
	// api returns the client of the first node.
	api() *client.Client
}

// httpTarget sends each command to the next node as its own HTTP/1.1 request with a JSON body, as a service without a
// Coffer client does. The Go client creates the budgets and runs the audit.
type httpTarget struct {
	startedNodes
	pools []*connPool[*httpConn] // one per node
	turn  atomic.Uint64

	// sentOnce is set if nothing repeats a command, which expected requires. The runner retries the calls of shoppers,
	// and a node repeats a command that its peer is slow to answer.
	sentOnce bool
	expected expectations
}

// openHTTP starts "coffer serve", or a node in this process if no binary is known.
func openHTTP(ctx context.Context, cfg Config, deps Deps) (Target, error) {
	cfg.Binary = cmp.Or(cfg.Binary, deps.Executable)
	nodes, err := startNodes(ctx, cfg, deps)
	if err != nil {
		return nil, err
	}

	t := &httpTarget{startedNodes: nodes, sentOnce: !cfg.hasShoppers() && cfg.Nodes <= 1}
	for _, url := range nodes.urls() {
		t.pools = append(t.pools, newHTTPPool(strings.TrimPrefix(url, "http://")))
	}

	return t, nil
}

// Make implements Target.
func (t *httpTarget) Make(ctx context.Context, b budgetSpec) error {
	if t.sentOnce {
		t.expected.fund(b)
	}
	return t.startedNodes.Make(ctx, b)
}

// Do implements Target. It sends the commands one after another.
func (t *httpTarget) Do(ctx context.Context, cmds []ledger.Command) []Reply {
	replies := make([]Reply, len(cmds))
	for i := range cmds {
		replies[i] = t.call(ctx, (*httpConn).do, &cmds[i])
	}

	if t.sentOnce {
		t.expected.record(cmds, replies)
	}
	return replies
}

func (t *httpTarget) checkCode(ctx context.Context, c *ledger.Command) Reply {
	return t.call(ctx, (*httpConn).checkCode, c)
}

// call makes one request on a connection to the next node.
func (t *httpTarget) call(ctx context.Context, request func(*httpConn, *ledger.Command) (Reply, error), cmd *ledger.Command) (reply Reply) {
	pool := t.pools[t.turn.Add(1)%uint64(len(t.pools))]
	err := pool.use(ctx, func(c *httpConn) (err error) {
		reply, err = request(c, cmd)
		return err
	})

	switch {
	case err == nil:
		return reply
	case isDisconnect(err) && !t.sentOnce: // as when a node at its limit of connections closes an idle one
		return Reply{Code: ledger.OutcomeUnknown, Err: err}
	}
	return Reply{Code: ledger.Internal, Err: err}
}

func isDisconnect(err error) bool {
	var network *net.OpError
	return errors.Is(err, io.EOF) || errors.As(err, &network)
}

// Audit implements Target. It runs the node's audit and compares the balances with the responses.
func (t *httpTarget) Audit(ctx context.Context, progress func(string, uint64)) (*Audit, error) {
	balanceAudit, err := t.expected.audit(ctx, t.Balances)
	if err != nil {
		return nil, err
	}
	a, err := t.startedNodes.Audit(ctx, progress)
	if err != nil {
		return nil, err
	}
	a.OK, a.Problems = a.OK && balanceAudit.OK, append(a.Problems, balanceAudit.Problems...)
	return a, nil
}

// Close implements Target.
func (t *httpTarget) Close() error {
	for _, pool := range t.pools {
		pool.close()
	}
	return t.startedNodes.Close()
}
