//go:build linux

package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"sync"
	"syscall"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/internal/pause"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

const (
	plainAttempts = 4
	plainTimeout  = 5 * time.Second // of each attempt
)

// connectionHabit is how a plain caller connects.
type connectionHabit int

const (
	// keepsConnections is HTTP/1.1 as in curl: a call takes the connection that was used last, or opens another.
	keepsConnections connectionHabit = iota
	// sharesConnections is HTTP/2 as in a proxy: calls share a connection until its streams are used up.
	sharesConnections
	// connectsEachTime is HTTP/1.1 as in PHP: each call has its own connection, and is not retried.
	connectsEachTime
)

// A plainCaller calls a node as a shop without Coffer's clients does: with JSON, retries of every refusal, and no throttle.
type plainCaller struct {
	url   string
	trust *tls.Config
	habit connectionHabit
	// shared is nil unless calls share connections.
	shared *http.Client
	// calls has an element for each call in progress, and so bounds the connections.
	calls chan struct{}

	mu   sync.Mutex
	idle []*http.Client // each has one connection
}

var errNoSocket = errors.New("the shop has run out of sockets")

// newPlainCaller returns one of several callers, which together leave a quarter of the process's files to the drill. At
// 2,000 checkouts a second that each try for 20 seconds, they would otherwise open 40,000.
func newPlainCaller(url string, trust *tls.Config, habit connectionHabit, callers int) *plainCaller {
	var files syscall.Rlimit
	check(syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files))

	sockets := int(min(files.Cur, 1<<20)) * 3 / 4 / callers
	p := &plainCaller{url: url, trust: trust, habit: habit, calls: make(chan struct{}, sockets)}
	if habit == sharesConnections {
		p.shared = p.newClient()
	}
	return p
}

// newClient returns a client without a connection.
func (p *plainCaller) newClient() *http.Client {
	secure := &tls.Dialer{NetDialer: &net.Dialer{Timeout: plainTimeout}, Config: p.trust.Clone()}
	transport := &http.Transport{
		DialContext: secure.NetDialer.DialContext, DialTLSContext: secure.DialContext, DisableKeepAlives: p.habit == connectsEachTime,
	}

	if p.habit == sharesConnections {
		secure.Config.NextProtos = []string{"h2"}
		transport.Protocols = new(http.Protocols)
		transport.Protocols.SetHTTP2(true)
		transport.Protocols.SetUnencryptedHTTP2(true)
	}
	return &http.Client{Timeout: plainTimeout, Transport: transport}
}

// HoldCart implements orderCalls.
func (p *plainCaller) HoldCart(ctx context.Context, req *cofferv1.HoldCartRequest) (*cofferv1.HoldCartResponse, error) {
	res := &cofferv1.HoldCartResponse{}
	return res, p.call(ctx, cofferv1connect.ReservationServiceHoldCartProcedure, req, res)
}

// CommitOrder implements orderCalls.
func (p *plainCaller) CommitOrder(ctx context.Context, req *cofferv1.CommitOrderRequest) (*cofferv1.Order, error) {
	res := &cofferv1.CommitOrderResponse{}
	err := p.call(ctx, cofferv1connect.ReservationServiceCommitOrderProcedure, req, res)
	return res.GetOrder(), err
}

func (p *plainCaller) call(ctx context.Context, procedure string, req, res proto.Message) error {
	request := must(protojson.Marshal(req))

	for attempt := 1; ; attempt++ {
		status, body, err := p.post(ctx, procedure, request)
		if err == nil && status == http.StatusOK {
			return protojson.Unmarshal(body, res)
		}

		mayRetry := err != nil || status >= http.StatusInternalServerError
		if !mayRetry || p.habit == connectsEachTime || attempt == plainAttempts {
			return cmp.Or(err, errors.New(string(body)))
		}
		time.Sleep(cmp.Or(retryAfter(body), pause.Backoff(20*time.Millisecond, 2*time.Second, attempt-1)))
	}
}

// retryAfter returns the delay that an error asks for, or 0.
func retryAfter(body []byte) time.Duration {
	var refusal struct {
		Milliseconds int64 `json:"retry_after_ms"`
	}
	_ = json.Unmarshal(body, &refusal) // a call without an answer has no body
	return time.Duration(refusal.Milliseconds) * time.Millisecond
}

func (p *plainCaller) post(ctx context.Context, procedure string, request []byte) (status int, body []byte, err error) {
	req := must(http.NewRequestWithContext(ctx, http.MethodPost, p.url+procedure, bytes.NewReader(request)))
	req.Header.Set("Content-Type", "application/json")

	select {
	case p.calls <- struct{}{}:
		defer func() { <-p.calls }()
	default:
		return 0, nil, errNoSocket
	}

	if p.shared != nil {
		status, body, _, err = send(p.shared, req)
		return status, body, err
	}

	connection := p.take()
	status, body, staysOpen, err := send(connection, req)
	if staysOpen {
		p.giveBack(connection)
	} else {
		connection.CloseIdleConnections() // this also ends a dial
	}
	return status, body, err
}

func send(through *http.Client, req *http.Request) (status int, body []byte, staysOpen bool, err error) {
	res, err := through.Do(req)
	if err != nil {
		return 0, nil, false, err
	}
	defer func() { _ = res.Body.Close() }()

	body, err = io.ReadAll(res.Body)
	return res.StatusCode, body, err == nil && !res.Close, err
}

func (p *plainCaller) take() *http.Client {
	p.mu.Lock()
	defer p.mu.Unlock()

	if len(p.idle) == 0 {
		return p.newClient()
	}

	last := p.idle[len(p.idle)-1]
	p.idle = p.idle[:len(p.idle)-1]
	return last
}

func (p *plainCaller) giveBack(connection *http.Client) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = append(p.idle, connection)
}
