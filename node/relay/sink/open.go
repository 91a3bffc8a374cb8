package sink

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"syscall"
	"time"
)

// Open validates a configuration and returns its sink. It does not connect until the first Deliver or Ping.
func Open(c Config, d Deps) (Sink, error) {
	if err := c.Validate(); err != nil {
		return nil, fmt.Errorf("sink: %w", err)
	}
	switch c.Kind {
	case KindWebhook:
		return newWebhook(c.Webhook, d)
	case KindNATS:
		return newNATS(c.NATS, d)
	case KindKafka:
		return newKafka(c.Kafka, d)
	default:
		return nil, fmt.Errorf("sink: kind %q has no driver", c.Kind)
	}
}

// durationOr returns d, or def if d is zero.
func durationOr(d Duration, def time.Duration) time.Duration {
	if d == 0 {
		return def
	}
	return time.Duration(d)
}

const (
	dialTimeout = 5 * time.Second
	keepAlive   = 30 * time.Second
)

// errPrivate is returned for a non-public address unless Deps.Private is set.
var errPrivate = errors.New("the address is not public, and this node delivers to public addresses alone (relay.private_webhooks allows others)")

// dialer returns the dial function for all drivers.
func (d Deps) dialer() func(ctx context.Context, network, address string) (net.Conn, error) {
	if d.Dial != nil {
		return d.Dial
	}
	n := &net.Dialer{Timeout: dialTimeout, KeepAlive: keepAlive}
	if !d.Private {
		// Check the resolved address, not the name, which could later resolve differently.
		n.Control = func(_, address string, _ syscall.RawConn) error {
			if a, err := netip.ParseAddrPort(address); err != nil || !isPublic(a.Addr()) {
				return errPrivate
			}
			return nil
		}
	}
	return n.DialContext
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

func isPublic(a netip.Addr) bool {
	a = a.Unmap()
	return a.IsGlobalUnicast() && !a.IsPrivate() &&
		!slices.ContainsFunc(specialRanges, func(p netip.Prefix) bool { return p.Contains(a.WithZone("")) })
}

// quoteReason truncates and quotes a receiver's message for display.
func quoteReason(s string) string {
	if len(s) > MaxReason {
		s = s[:MaxReason]
	}
	return fmt.Sprintf("%.*q", MaxReason, s)
}
