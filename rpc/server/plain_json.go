package server

import (
	"net/http"
	"strings"

	"github.com/coffer-ledger/coffer/rpc/server/internal/procedures"
)

// IsPlainCommand reports whether r calls a command with a plain JSON or Protobuf body. The response to such a call is
// one body, without trailers or flushes.
func IsPlainCommand(r *http.Request) bool {
	return hasPlainBody(r) && procedures.Of(r.URL.Path).Kind == procedures.Command
}

// IsPlainCheck is like [IsPlainCommand] for a check of codes or a view of a cart, which a shop sends between its commands.
func IsPlainCheck(r *http.Request) bool {
	return hasPlainBody(r) && procedures.Of(r.URL.Path).Kind == procedures.Check
}

func hasPlainBody(r *http.Request) bool {
	mediaType, _, _ := strings.Cut(r.Header.Get("Content-Type"), ";")
	return mediaType == "application/json" || mediaType == "application/proto"
}
