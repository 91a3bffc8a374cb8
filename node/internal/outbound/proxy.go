package outbound

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// maxTargets bounds how many addresses of one host are tried through a proxy.
const maxTargets = 4

// targetKey is the context key of the URL that a connection is dialed for.
type targetKey struct{}

// httpDialer returns the dialer for HTTP requests. It tunnels https requests through Deps.Proxy.
//
// http.Transport.Proxy is not used: the address guard would then see the proxy's address instead of the
// target's, and the proxy would resolve the name again, possibly to a private address.
func (d Deps) httpDialer() DialFunc {
	direct := d.Dialer()
	if d.Proxy == nil {
		return direct
	}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		to, _ := ctx.Value(targetKey{}).(string)
		u, err := url.Parse(to)
		if err != nil || u.Scheme != "https" {
			return direct(ctx, network, address)
		}
		proxy, err := d.Proxy(&http.Request{URL: u})
		if err == nil && proxy == nil {
			return direct(ctx, network, address)
		}
		var conn net.Conn
		if err == nil {
			conn, err = d.dialThrough(ctx, proxy, address)
		}
		if err != nil {
			return nil, &net.OpError{Op: "dial", Net: network, Err: err} // a dial error tells Caller.Call that nothing was sent
		}
		return conn, nil
	}
}

// dialThrough opens a tunnel through the proxy to address. It tries the host's allowed IP addresses in turn.
func (d Deps) dialThrough(ctx context.Context, proxy *url.URL, address string) (conn net.Conn, err error) {
	targets, err := d.allowedTargets(ctx, address)
	if err != nil {
		return nil, err
	}
	for _, target := range targets {
		if conn, err = d.tunnel(ctx, proxy, target); err == nil {
			return conn, nil
		}
	}
	return nil, fmt.Errorf("proxy %s: %w", proxy.Host, err)
}

// allowedTargets returns the addresses that a proxy may be asked to connect to; there is at least one. Unless
// the host's name is allowed, these are the host's allowed IP addresses, so that the proxy connects only to a
// checked address.
func (d Deps) allowedTargets(ctx context.Context, address string) (targets []string, err error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	if d.allowsName(host) {
		return []string{address}, nil
	}
	lookup := d.Lookup
	if lookup == nil {
		lookup = net.DefaultResolver.LookupNetIP
	}
	ctx, cancel := context.WithTimeout(ctx, DialTimeout)
	defer cancel()
	addrs, err := lookup(ctx, "ip", host)
	if err != nil {
		return nil, err
	}
	addrs = slices.DeleteFunc(addrs, func(a netip.Addr) bool { return !d.allowsAddress(a) })
	if len(addrs) == 0 {
		return nil, ErrPrivate
	}
	for _, a := range addrs[:min(len(addrs), maxTargets)] {
		targets = append(targets, net.JoinHostPort(a.Unmap().WithZone("").String(), port))
	}
	return targets, nil
}

// tunnel connects to a proxy and asks it for a connection to target (RFC 9110, section 9.3.6).
func (d Deps) tunnel(ctx context.Context, proxy *url.URL, target string) (net.Conn, error) {
	// The proxy itself may have a private address, because the operator chose it rather than a tenant.
	d.Private = true
	dial, port := d.Dialer(), "80"
	switch proxy.Scheme {
	case "http":
	case "https":
		dial, port = OverTLS(dial, &tls.Config{MinVersion: tls.VersionTLS12}), "443"
	default:
		return nil, fmt.Errorf("scheme %s is not supported (allowed: http, https); change HTTPS_PROXY or NO_PROXY", proxy.Scheme)
	}
	ctx, cancel := context.WithTimeout(ctx, DialTimeout)
	defer cancel()
	conn, err := dial(ctx, "tcp", net.JoinHostPort(proxy.Hostname(), cmp.Or(proxy.Port(), port)))
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	err = connect(conn, proxy.User, target)
	if !stop() {
		err = ctx.Err()
	}
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	return conn, nil
}

// connect sends CONNECT and reads the response. Its buffered reader cannot swallow data from the tunnel, because a TLS
// server sends nothing until the client has.
func connect(conn net.Conn, user *url.Userinfo, target string) error {
	req := &http.Request{Method: http.MethodConnect, URL: &url.URL{Opaque: target}, Host: target, Header: http.Header{"User-Agent": {userAgent}}}
	if user != nil {
		password, _ := user.Password()
		req.Header.Set("Proxy-Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(user.Username()+":"+password)))
	}
	if err := req.Write(conn); err != nil {
		return err
	}
	res, err := http.ReadResponse(bufio.NewReader(io.LimitReader(conn, maxResponseHeaderBytes)), req) //nolint:bodyclose // the body is the tunnel
	if err != nil {
		return err
	}
	if res.StatusCode/100 != 2 {
		return errors.New("CONNECT " + target + " returned " + QuoteReason(strings.TrimSpace(res.Status)))
	}
	return nil
}
