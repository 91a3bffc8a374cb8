package bench

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"strconv"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// httpConn is a keep-alive HTTP/1.1 connection. It writes requests by hand, because net/http's client costs as much
// CPU as the server. It is not safe for concurrent use.
type httpConn struct {
	net.Conn
	in            *bufio.Reader
	headers       string // the constant request text between the URL path and the Content-Length value
	body, request []byte // reused buffers
}

func newHTTPPool(addr string) *connPool[*httpConn] {
	headers := " HTTP/1.1\r\nHost: " + addr + "\r\nContent-Type: application/json\r\n" + client.TenantHeader + ": " + tenant + "\r\nContent-Length: "
	wrap := func(c net.Conn) *httpConn { return &httpConn{Conn: c, in: bufio.NewReader(c), headers: headers} }

	return &connPool[*httpConn]{addr: addr, wrap: wrap}
}

// do sends one command. Those that cost a node little are encoded by hand, so that the load generator's share of the
// CPU stays small. The names that workloads generate need no escaping.
func (c *httpConn) do(cmd *ledger.Command) (Reply, error) {
	b := c.body[:0]
	var procedure string

	switch cmd.Op {
	case ledger.OpReserve:
		procedure, b = cofferv1connect.ReservationServiceReserveProcedure, appendHold(appendBenefit(b, cmd), cmd)
	case ledger.OpCommit:
		procedure, b = cofferv1connect.ReservationServiceCommitProcedure, appendBenefit(b, cmd)
	case ledger.OpHold:
		procedure, b = cofferv1connect.CreditServiceHoldProcedure, appendHold(appendCharge(b, cmd), cmd)
	case ledger.OpSettle:
		procedure, b = cofferv1connect.CreditServiceSettleProcedure, appendAmount(appendCharge(b, cmd), cmd)
	default:
		return c.doCheckout(cmd)
	}

	b = append(b, '}')
	c.body = b

	return c.post(procedure, parseOutcome)
}

func (c *httpConn) doCheckout(cmd *ledger.Command) (Reply, error) {
	switch m := convert.MessageOf(cmd).GetCommand().(type) {
	case *cofferv1.Command_HoldOrder:
		return c.postMessage(cofferv1connect.ReservationServiceHoldOrderProcedure, m.HoldOrder, parseOrder)
	case *cofferv1.Command_CommitOrder:
		return c.postMessage(cofferv1connect.ReservationServiceCommitOrderProcedure, m.CommitOrder, parseOrder)
	case *cofferv1.Command_ReleaseOrder:
		return c.postMessage(cofferv1connect.ReservationServiceReleaseOrderProcedure, m.ReleaseOrder, parseOrder)
	case *cofferv1.Command_ReversePayment:
		return c.postMessage(cofferv1connect.ReservationServiceReversePaymentProcedure, m.ReversePayment, parseOrder)
	case *cofferv1.Command_Reverse:
		return c.postMessage(cofferv1connect.ReservationServiceReverseProcedure, m.Reverse, parseOutcome)
	}
	return Reply{}, fmt.Errorf("%s is not a command of the target http", cmd.Op)
}

func (c *httpConn) checkCode(cmd *ledger.Command) (Reply, error) {
	return c.postMessage(cofferv1connect.CouponServiceCheckCodeProcedure, checkRequestOf(cmd), parseCheck)
}

// replyParser converts the body of a response with status 200.
type replyParser func(body []byte) (Reply, error)

func (c *httpConn) postMessage(procedure string, m proto.Message, parse replyParser) (_ Reply, err error) {
	c.body, err = protojson.MarshalOptions{UseProtoNames: true}.MarshalAppend(c.body[:0], m)
	if err != nil {
		return Reply{}, err
	}

	return c.post(procedure, parse)
}

// post sends c.body and waits for the response.
func (c *httpConn) post(procedure string, parse replyParser) (Reply, error) {
	b := strconv.AppendInt(appendAll(c.request[:0], "POST ", procedure, c.headers), int64(len(c.body)), 10)
	c.request = append(append(b, "\r\n\r\n"...), c.body...)
	if _, err := c.Write(c.request); err != nil {
		return Reply{}, err
	}

	return c.receive(parse)
}

// appendBenefit opens the request of a command on an order's benefit.
func appendBenefit(b []byte, cmd *ledger.Command) []byte {
	return appendAll(b, `{"order_id":"`, cmd.Key.Order, `","benefit_key":"`, cmd.Key.Benefit, `","budget":"`, cmd.Budget.Key, `"`)
}

// appendCharge opens the request of a command on a wallet's charge.
func appendCharge(b []byte, cmd *ledger.Command) []byte {
	return appendAll(b, `{"job_id":"`, cmd.Key.Order, `","wallet":"`, cmd.Budget.Key, `"`)
}

func appendAmount(b []byte, cmd *ledger.Command) []byte {
	b = strconv.AppendInt(append(b, `,"amount_minor":"`...), cmd.Amount, 10)
	return append(b, '"')
}

// appendHold adds the fields that a reserve and a hold share.
func appendHold(b []byte, cmd *ledger.Command) []byte {
	b = appendAmount(b, cmd)
	b = appendAll(b, `,"currency":"`, cmd.Currency, `","ttl":"`)
	b = strconv.AppendInt(b, int64(cmd.TTL/time.Second), 10)
	b = append(b, `s"`...)
	if len(cmd.Attributes) == 0 {
		return b
	}

	separator := `,"attributes":{`
	for _, a := range cmd.Attributes {
		b = appendAll(b, separator, `"`, a.Name, `":"`, a.Value, `"`)
		separator = ","
	}
	return append(b, '}')
}

func appendAll(b []byte, parts ...string) []byte {
	for _, p := range parts {
		b = append(b, p...)
	}
	return b
}

// receive reads one response.
func (c *httpConn) receive(parse replyParser) (Reply, error) {
	const okStatusLine = "HTTP/1.1 200"
	status, err := c.in.Peek(len(okStatusLine))
	if err != nil {
		return Reply{}, err
	}
	if string(status) != okStatusLine {
		return c.receiveError()
	}
	size := -1
	for line := status; len(line) > len("\r\n"); {
		if line, err = c.in.ReadSlice('\n'); err != nil {
			return Reply{}, err
		}
		if v, found := bytes.CutPrefix(line, []byte("Content-Length: ")); found {
			size, _ = strconv.Atoi(string(bytes.TrimSpace(v))) // an invalid length gives an empty body, which fails later
		}
	}
	if size < 0 {
		return c.receiveChunks(parse)
	}

	body, err := c.in.Peek(size)
	if err != nil {
		return Reply{}, err
	}

	r, err := parse(body)
	if err != nil {
		return Reply{}, fmt.Errorf("the response %.200q has no outcome: %w", body, err)
	}

	_, err = c.in.Discard(size)
	return r, err
}

func parseOutcome(body []byte) (Reply, error) {
	amount, amountErr := strconv.ParseInt(string(scalarAfter(body, `"amount_minor":"`)), 10, 64)
	bucket, bucketErr := strconv.ParseUint(string(scalarAfter(body, `"bucket":`)), 10, 16)
	replayed := string(scalarAfter(body, `"replayed":`)) == "true"

	return Reply{Amount: amount, Bucket: uint16(bucket), Replayed: replayed}, errors.Join(amountErr, bucketErr)
}

func parseOrder(body []byte) (Reply, error) {
	var res struct {
		Order struct {
			Replayed bool
			Note     string
		}
	}
	err := json.Unmarshal(body, &res)

	return Reply{Replayed: res.Order.Replayed, short: res.Order.Note != ""}, err
}

func parseCheck(body []byte) (Reply, error) {
	var res struct {
		Valid     bool
		Rejection httpRejection
	}
	if err := json.Unmarshal(body, &res); err != nil || res.Valid {
		return Reply{}, err
	}

	return res.Rejection.reply(), nil
}

// httpRejection holds the fields that an error's body shares with the rejection of a check.
type httpRejection struct {
	Reason       ledger.Code
	Message      string
	RetryAfterMs int64 `json:"retry_after_ms"`
}

func (r httpRejection) reply() Reply {
	return Reply{Code: cmp.Or(r.Reason, ledger.Internal), Err: errors.New(r.Message), retryAfter: time.Duration(r.RetryAfterMs) * time.Millisecond}
}

// scalarAfter returns the number or literal that follows prefix in a JSON text.
func scalarAfter(text []byte, prefix string) []byte {
	_, rest, _ := bytes.Cut(text, []byte(prefix))
	return rest[:max(0, bytes.IndexAny(rest, `",}`))]
}

// receiveChunks reads a body that has no length, which net/http sends if it is large.
func (c *httpConn) receiveChunks(parse replyParser) (Reply, error) {
	body, err := io.ReadAll(httputil.NewChunkedReader(c.in))
	if err != nil {
		return Reply{}, err
	}
	if _, err := c.in.Discard(len("\r\n")); err != nil { // there are no trailers
		return Reply{}, err
	}
	return parse(body)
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
	var e httpRejection
	if json.Unmarshal(body, &e) != nil || e.Reason == "" {
		return Reply{}, fmt.Errorf("%s: %.200q", res.Status, body)
	}
	return e.reply(), nil
}
