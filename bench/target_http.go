package bench

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// httpTarget is a node that receives each reserve or commit as its own HTTP/1.1 request with a JSON body, as from a
// service without a Coffer client. It writes requests by hand, because net/http's client costs as much CPU as the
// server. The Go client creates the budgets and runs the audit.
type httpTarget struct {
	*remote
	pool     connPool[*httpConn]
	expected expectations
}

// openHTTP starts "coffer serve", or a node in this process if no binary is known.
func openHTTP(ctx context.Context, cfg Config, deps Deps) (Target, error) {
	cfg.Binary = cmp.Or(cfg.Binary, deps.Executable)
	node, err := openNode(ctx, cfg, deps)
	if err != nil {
		return nil, err
	}
	r, _ := node.(*remote)
	t, addr := &httpTarget{remote: r}, strings.TrimPrefix(r.url, "http://")
	headers := " HTTP/1.1\r\nHost: " + addr + "\r\nContent-Type: application/json\r\n" + client.TenantHeader + ": " + tenant + "\r\nContent-Length: "
	t.pool.addr, t.pool.wrap = addr, func(c net.Conn) *httpConn { return &httpConn{Conn: c, in: bufio.NewReader(c), headers: headers} }
	return t, nil
}

// Make implements Target.
func (t *httpTarget) Make(ctx context.Context, b budgetSpec) error {
	t.expected.fund(b)
	return t.remote.Make(ctx, b)
}

// Do implements Target. It sends the commands one after another.
func (t *httpTarget) Do(ctx context.Context, cmds []ledger.Command) []Reply {
	replies := make([]Reply, len(cmds))
	for i := range cmds {
		err := t.pool.use(ctx, func(c *httpConn) (err error) {
			if err = c.send(&cmds[i]); err == nil {
				replies[i], err = c.receive()
			}
			return err
		})
		if err != nil {
			replies[i] = Reply{Code: ledger.Internal, Err: err}
		}
	}
	t.expected.record(cmds, replies)
	return replies
}

// Audit implements Target. It runs the node's audit and compares the balances with the responses.
func (t *httpTarget) Audit(ctx context.Context, progress func(string, uint64)) (*Audit, error) {
	balanceAudit, err := t.expected.audit(ctx, t.Balances)
	if err != nil {
		return nil, err
	}
	a, err := t.remote.Audit(ctx, progress)
	if err != nil {
		return nil, err
	}
	a.OK, a.Problems = a.OK && balanceAudit.OK, append(a.Problems, balanceAudit.Problems...)
	return a, nil
}

// Close implements Target.
func (t *httpTarget) Close() error {
	t.pool.close()
	return t.remote.Close()
}

// httpConn is a keep-alive HTTP/1.1 connection. It is not safe for concurrent use.
type httpConn struct {
	net.Conn
	in            *bufio.Reader
	headers       string // the constant request text between the URL path and the Content-Length value
	body, request []byte // reused buffers
}

// send writes a reserve or a commit. The names that workloads generate need no escaping.
func (c *httpConn) send(cmd *ledger.Command) error {
	procedure := cofferv1connect.ReservationServiceCommitProcedure
	b := appendAll(c.body[:0], `{"order_id":"`, cmd.Key.Order, `","benefit_key":"`, cmd.Key.Benefit, `","budget":"`, cmd.Budget.Key)
	if cmd.Op == ledger.OpReserve {
		procedure = cofferv1connect.ReservationServiceReserveProcedure
		b = strconv.AppendInt(appendAll(b, `","currency":"`, cmd.Currency, `","amount_minor":"`), cmd.Amount, 10)
		b = append(strconv.AppendInt(append(b, `","ttl":"`...), int64(cmd.TTL/time.Second), 10), 's')
	}
	c.body = append(b, `"}`...)
	b = strconv.AppendInt(appendAll(c.request[:0], "POST ", procedure, c.headers), int64(len(c.body)), 10)
	c.request = append(append(b, "\r\n\r\n"...), c.body...)
	_, err := c.Write(c.request)
	return err
}

func appendAll(b []byte, parts ...string) []byte {
	for _, p := range parts {
		b = append(b, p...)
	}
	return b
}

// receive reads one response.
func (c *httpConn) receive() (Reply, error) {
	const okStatusLine = "HTTP/1.1 200"
	status, err := c.in.Peek(len(okStatusLine))
	if err != nil {
		return Reply{}, err
	}
	if string(status) != okStatusLine {
		return c.receiveError()
	}
	size := 0
	for line := status; len(line) > len("\r\n"); {
		if line, err = c.in.ReadSlice('\n'); err != nil {
			return Reply{}, err
		}
		if v, found := bytes.CutPrefix(line, []byte("Content-Length: ")); found {
			size, _ = strconv.Atoi(string(bytes.TrimSpace(v))) // an invalid length gives an empty body, which fails later
		}
	}
	body, err := c.in.Peek(size)
	if err != nil {
		return Reply{}, err
	}
	amount, amountErr := strconv.ParseInt(string(scalarAfter(body, `"amount_minor":"`)), 10, 64)
	bucket, bucketErr := strconv.ParseUint(string(scalarAfter(body, `"bucket":`)), 10, 16)
	if err := errors.Join(amountErr, bucketErr); err != nil {
		return Reply{}, fmt.Errorf("the response %.200q has no outcome: %w", body, err)
	}
	r := Reply{Amount: amount, Bucket: uint16(bucket), Replayed: string(scalarAfter(body, `"replayed":`)) == "true"}
	_, err = c.in.Discard(size)
	return r, err
}

// scalarAfter returns the number or literal that follows prefix in a JSON text.
func scalarAfter(text []byte, prefix string) []byte {
	_, rest, _ := bytes.Cut(text, []byte(prefix))
	return rest[:max(0, bytes.IndexAny(rest, `",}`))]
}

// receiveError reads a response whose status is not 200.
func (c *httpConn) receiveError() (Reply, error) {
	res, err := http.ReadResponse(c.in, nil)
	if err != nil {
		return Reply{}, err
	}
	body, err := io.ReadAll(res.Body)
	if err := errors.Join(err, res.Body.Close()); err != nil {
		return Reply{}, err
	}
	var e struct{ Reason, Message string }
	if json.Unmarshal(body, &e) != nil || e.Reason == "" {
		return Reply{}, fmt.Errorf("%s: %.200q", res.Status, body)
	}
	return Reply{Code: ledger.Code(e.Reason), Err: errors.New(e.Message)}, nil
}
