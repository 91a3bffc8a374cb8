// Package outbound connects to destinations that tenants choose, and posts signed messages to them. Event sinks,
// payment status queries and saga steps share it. Only public addresses are dialed unless the node's configuration
// allows others.
package outbound

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"syscall"
	"time"
)

const (
	// DialTimeout limits each attempt to connect.
	DialTimeout = 5 * time.Second
	keepAlive   = 30 * time.Second
)

// Deps holds the dependencies that the node supplies to sinks and callers.
type Deps struct {
	// Private allows loopback, private and link-local addresses. It lets anyone who can configure a webhook reach the
	// node's own network.
	Private bool
	// PrivateHosts allows only some of those addresses. It is a comma-separated list of host names, *.DOMAIN, IP addresses
	// and networks.
	PrivateHosts string
	// Source is the CloudEvents source of pings. It defaults to event.DefaultSource.
	Source string
	// Tenant is the tenant that owns the sink. NATS pings use it in their subject, as events do.
	Tenant string
	// Now returns the time for signatures and pings. It defaults to time.Now.
	Now func() time.Time
	// Dial, if set, replaces the network in tests.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Proxy returns the proxy for an https request, or nil for a direct connection;
	// http.ProxyFromEnvironment is such a function. If Proxy is nil, no proxy is used.
	Proxy func(*http.Request) (*url.URL, error)

	// Lookup resolves the target of a request that goes through a proxy, by default with the system's resolver. If it is
	// set, it also resolves the hosts of a new sink, for a warning.
	Lookup func(ctx context.Context, network, host string) ([]netip.Addr, error)
}

// ErrPrivate is returned for a non-public address that Deps does not allow.
var ErrPrivate = errors.New("relay.private_hosts does not list this address, which is not public")

// Dialer returns the dial function for outbound connections, which refuses the addresses that d does not allow.
func (d Deps) Dialer() func(ctx context.Context, network, address string) (net.Conn, error) {
	if d.Dial != nil {
		return d.Dial
	}

	return func(ctx context.Context, network, address string) (net.Conn, error) {
		n := &net.Dialer{Timeout: DialTimeout, KeepAlive: keepAlive}
		if host, _, _ := net.SplitHostPort(address); !d.allowsName(host) {
			// Check the resolved address, not the name, which could later resolve differently.
			n.Control = func(_, address string, _ syscall.RawConn) error {
				if a, err := netip.ParseAddrPort(address); err != nil || !d.allowsAddress(a.Addr()) {
					return ErrPrivate
				}
				return nil
			}
		}
		return n.DialContext(ctx, network, address)
	}
}

// specialRanges lists the IANA special-purpose ranges that netip does not classify but that may reach a private
// network, and the IPv6 ranges that embed an arbitrary IPv4 address.
var specialRanges = []netip.Prefix{
	netip.MustParsePrefix("0.0.0.0/8"),      // this network
	netip.MustParsePrefix("100.64.0.0/10"),  // carrier-grade NAT
	netip.MustParsePrefix("192.0.0.0/24"),   // IETF protocol assignments
	netip.MustParsePrefix("192.88.99.0/24"), // 6to4 relay anycast
	netip.MustParsePrefix("198.18.0.0/15"),  // benchmarking
	netip.MustParsePrefix("240.0.0.0/4"),    // reserved
	netip.MustParsePrefix("::/96"),          // IPv4-compatible
	netip.MustParsePrefix("::ffff:0:0:0/96"),
	netip.MustParsePrefix("64:ff9b::/96"), // NAT64
	netip.MustParsePrefix("64:ff9b:1::/48"),
	netip.MustParsePrefix("100::/64"),  // discard-only
	netip.MustParsePrefix("2001::/32"), // Teredo
	netip.MustParsePrefix("2002::/16"), // 6to4
	netip.MustParsePrefix("fec0::/10"), // site-local
}

// IsPublic reports whether a is a public unicast address.
func IsPublic(a netip.Addr) bool {
	a = a.Unmap()
	return a.IsGlobalUnicast() && !a.IsPrivate() &&
		!slices.ContainsFunc(specialRanges, func(p netip.Prefix) bool { return p.Contains(a.WithZone("")) })
}

// DialFunc opens a connection.
type DialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// OverTLS returns a dial function that adds a TLS handshake to dial.
func OverTLS(dial DialFunc, c *tls.Config) DialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		c := c.Clone()
		if c.ServerName == "" {
			if c.ServerName, _, err = net.SplitHostPort(address); err != nil {
				c.ServerName = address
			}
		}
		t := tls.Client(conn, c)
		if err := t.HandshakeContext(ctx); err != nil {
			_ = conn.Close()
			return nil, err
		}
		return t, nil
	}
}
