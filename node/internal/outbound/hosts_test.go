package outbound

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"strings"
	"testing"
)

func TestPrivateHostsAreDialed(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	_, port, _ := net.SplitHostPort(listener.Addr().String())

	for _, c := range []struct {
		list, host string
		want       error
	}{
		{"", "localhost", ErrPrivate},
		{"shop, LocalHost", "localhost", nil},
		{"localhost", "127.0.0.1", ErrPrivate},
		{"*.localhost", "localhost", ErrPrivate},
		{"127.0.0.1", "localhost", nil},
		{"127.0.0.0/30", "127.0.0.1", nil},
		{"127.0.0.4/30", "127.0.0.1", ErrPrivate},
	} {
		conn, err := Deps{PrivateHosts: c.list}.Dialer()(t.Context(), "tcp4", net.JoinHostPort(c.host, port))
		if !errors.Is(err, c.want) {
			t.Errorf("%s with %q: %v, want %v", c.host, c.list, err, c.want)
		}
		if err == nil {
			conn.Close()
		}
	}
}

// The warning and the guard for proxies agree. Nothing is dialed.
func TestRefuses(t *testing.T) {
	d := Deps{PrivateHosts: "*.shop.svc,10.9.0.0/16"}
	d.Lookup = func(_ context.Context, _, host string) ([]netip.Addr, error) {
		address, err := netip.ParseAddr(host)
		if err != nil {
			address = netip.MustParseAddr("10.1.2.3")
		}
		return []netip.Addr{address}, nil
	}

	for host, want := range map[string]bool{
		"web.shop.svc": false, "Web.Shop.svc.": false, "10.9.1.1": false, "::ffff:10.9.1.1": false, "192.0.2.1": false,
		"shop.svc": true, "myshop.svc": true, "web.shop.svc.example": true, "::1%.shop.svc": true,
		"localhost": true, "10.1.2.3": true, "::1": true, "169.254.1.1": true,
	} {
		if got := Refuses(t.Context(), d, host); got != want {
			t.Errorf("%s is refused: %t, want %t", host, got, want)
		}
		if _, err := d.allowedTargets(t.Context(), net.JoinHostPort(host, "443")); errors.Is(err, ErrPrivate) != want {
			t.Errorf("%s through a proxy: %v, want a refusal: %t", host, err, want)
		}
	}
}

func TestCheckHosts(t *testing.T) {
	if err := CheckHosts("hosts", "web, *.shop.svc,10.1.2.3,fd00::/8"); err != nil {
		t.Error(err)
	}
	for _, entry := range []string{"*", "*.1", "*shop", "web:80", "http://web", "10.0.0.0/33", "10.0.0"} {
		if err := CheckHosts("hosts", "web,"+entry); err == nil || !strings.Contains(err.Error(), `"`+entry+`"`) {
			t.Errorf("%s: %v", entry, err)
		}
	}
}
