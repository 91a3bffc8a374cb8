package rpc

import (
	"net/http"
	"slices"
	"strings"
)

// IsPlainCommand reports whether r calls a command with a plain JSON or Protobuf body. The response to such a call is
// one body, without trailers or flushes.
func IsPlainCommand(r *http.Request) bool {
	mediaType, _, _ := strings.Cut(r.Header.Get("Content-Type"), ";")
	return (mediaType == "application/json" || mediaType == "application/proto") && slices.Contains(commandProcedures, r.URL.Path)
}
