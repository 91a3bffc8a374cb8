package server

import (
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"connectrpc.com/connect/v2/connecthttp"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/server/codec"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// forwardingHeaders are those that proxies add, besides the ones that begin with forwardingPrefix.
var forwardingHeaders = []string{"Forwarded", "Via", "X-Real-Ip", "X-Client-Ip", "X-Envoy-External-Address", "True-Client-Ip", "Cf-Connecting-Ip"}

const forwardingPrefix = "X-Forwarded-"

// ForeignHeader returns the name of a header which shows that a request on a loopback address began elsewhere, or "".
// A proxy keeps its caller's Host or adds a header, and a web page that uses DNS rebinding has its own Host.
func ForeignHeader(r *http.Request) string {
	if !IsLoopback(r.Host) {
		return "Host"
	}
	for name := range r.Header {
		if strings.HasPrefix(name, forwardingPrefix) || slices.Contains(forwardingHeaders, name) {
			return name
		}
	}
	return ""
}

// IsLoopback reports whether a host, with or without a port, is localhost or a loopback address.
func IsLoopback(hostport string) bool {
	host, _, err := net.SplitHostPort(hostport)
	if err != nil {
		host = strings.Trim(hostport, "[]")
	}
	if strings.EqualFold(host, "localhost") {
		return true
	}
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.Unmap().IsLoopback()
}

// LocalOnly wraps the handler of a node without tokens, and refuses the requests that have a [ForeignHeader]. Requests
// for the paths in open are served to anyone.
func LocalOnly(h http.Handler, open ...string) http.Handler {
	calls := connecthttp.NewErrorWriter()

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		header := ForeignHeader(r)
		if header == "" || slices.Contains(open, r.URL.Path) {
			h.ServeHTTP(w, r)
			return
		}

		refusal := foreignRequest(r, header)
		if r.Method != http.MethodPost || !calls.IsSupported(r) {
			http.Error(w, refusal.Error(), http.StatusForbidden)
			return
		}
		_ = calls.Write(codec.Readable(w, r), r, convert.WireError(r.Context(), refusal)) // the caller may have left
	})
}

func foreignRequest(r *http.Request, header string) *ledger.Rejection {
	value, allowed := r.Header.Get(header), "no header of a proxy"
	if header == "Host" {
		value, allowed = r.Host, "localhost or a loopback address"
	}

	return &ledger.Rejection{
		Code:    ledger.PermissionDenied,
		Field:   header,
		Value:   fmt.Sprintf("%.80q", value),
		Limit:   allowed,
		Message: "shows a caller on another machine, and this node has no tokens",
		Instead: "give coffer serve the setting tokens (coffer token new creates the file), or insecure: true if everyone who can reach it may do anything",
	}
}
