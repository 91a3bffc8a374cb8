package pgkv

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/coffer-ledger/coffer/internal/pause"
)

const (
	// connectTimeout applies to each host, unless the URL has connect_timeout.
	connectTimeout = 3 * time.Second
	// The pause between attempts to connect while they fail. Its limit adds to the duration of a failover.
	firstBackoff, maxBackoff = 50 * time.Millisecond, time.Second
)

// connector opens the connections of one pool.
type connector struct {
	url     string
	limit   int // of sockets to each host
	replica bool

	mu      sync.Mutex
	hosts   map[string]*host // by address
	failure error            // of the latest attempt
	retries int              // since the last success
	retryAt time.Time
}

// connect opens a connection. While it backs off, it repeats the last error without contacting the server.
func (c *connector) connect(ctx context.Context) (*pgconn.PgConn, error) {
	if err := c.admit(); err != nil {
		return nil, err
	}
	conn, err := c.attempt(ctx)

	c.mu.Lock()
	defer c.mu.Unlock()
	c.failure = err
	return conn, err
}

func (c *connector) admit() error {
	c.mu.Lock()
	defer c.mu.Unlock()

	switch {
	case c.failure == nil:
		c.retries = 0
	case time.Now().Before(c.retryAt):
		return c.failure
	default:
		c.retryAt = time.Now().Add(pause.Backoff(firstBackoff, maxBackoff, c.retries))
		c.retries++
	}
	return nil
}

func (c *connector) attempt(ctx context.Context) (*pgconn.PgConn, error) {
	// The URL is parsed each time, because that reads the password file and the certificates, which may have been rotated.
	cfg, dialer, err := parseURL(c.url)
	if err != nil {
		return nil, err
	}
	if !c.replica {
		cfg.ValidateConnect = requireWritable
	}

	// pgconn dials again after a timeout, to send a cancel request. Cancelling a commit that waits for its standby makes
	// it visible without replication, which blocks the readers of its rows.
	var connected atomic.Bool
	defer connected.Store(true)
	var dialed atomic.Pointer[host]
	cfg.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		if connected.Load() {
			return nil, errors.ErrUnsupported
		}
		h := c.host(address)
		dialed.Store(h)
		return h.dial(ctx, func() (net.Conn, error) { return dialer.DialContext(ctx, network, address) })
	}

	conn, err := pgconn.ConnectConfig(ctx, cfg)
	if err == nil {
		dialed.Load().answered()
	}
	return conn, err
}

func (c *connector) host(address string) *host {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.hosts[address] == nil {
		c.hosts[address] = newHost(c.limit)
	}
	return c.hosts[address]
}

func requireWritable(ctx context.Context, c *pgconn.PgConn) error {
	results, err := c.Exec(ctx, "SHOW transaction_read_only").ReadAll()
	if err == nil && string(results[0].Rows[0][0]) == "on" {
		return ErrReadOnly
	}
	return err
}

func parseURL(url string) (*pgconn.Config, *net.Dialer, error) {
	cfg, err := pgconn.ParseConfig(url)
	if err != nil {
		_, reason, _ := strings.Cut(err.Error(), "`: ") // the first part quotes the URL
		return nil, nil, fmt.Errorf("%w: its URL is invalid: %s", ErrUnsuitable, reason)
	}
	cfg.ConnectTimeout = cmp.Or(cfg.ConnectTimeout, connectTimeout)
	cfg.RuntimeParams["application_name"] = cmp.Or(cfg.RuntimeParams["application_name"], "coffer")
	cfg.OnNotice = noteCutShort

	dialer, err := takeDialer(cfg.RuntimeParams)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: its URL is invalid: %w", ErrUnsuitable, err)
	}
	return cfg, dialer, nil
}

// takeDialer removes libpq's keepalive parameters, which pgconn would send to the server as settings. By default, the
// dialer notices within 5 seconds that a server has vanished.
func takeDialer(params map[string]string) (*net.Dialer, error) {
	enabled, idle, interval, count := 1, 0, 0, 0
	for name, value := range map[string]*int{
		"keepalives": &enabled, "keepalives_idle": &idle, "keepalives_interval": &interval, "keepalives_count": &count,
	} {
		text, given := params[name]
		if !given {
			continue
		}
		number, err := strconv.ParseUint(text, 10, 15)
		if err != nil {
			return nil, fmt.Errorf("%s is %q (allowed: 0 to 32767)", name, text)
		}
		*value = int(number)
		delete(params, name)
	}
	if enabled == 0 {
		return &net.Dialer{KeepAlive: -1}, nil
	}

	probes := net.KeepAliveConfig{
		Enable:   true,
		Idle:     time.Duration(cmp.Or(idle, 2)) * time.Second,
		Interval: time.Duration(cmp.Or(interval, 1)) * time.Second,
		Count:    cmp.Or(count, 3),
	}
	dialer := &net.Dialer{KeepAliveConfig: probes}
	limitRetransmission(dialer, probes.Idle+probes.Interval*time.Duration(probes.Count))
	return dialer, nil
}
