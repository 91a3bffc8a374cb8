package server

import (
	"net/http"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// IsPlainCommand reports whether r calls a command with a plain JSON or Protobuf body. The response to such a call is
// one body, without trailers or flushes.
func IsPlainCommand(r *http.Request) bool {
	return hasPlainBody(r) && slices.Contains(commandProcedures, r.URL.Path)
}

// IsPlainCheck is like [IsPlainCommand] for a check of codes or a view of a cart, which a shop sends between its commands.
func IsPlainCheck(r *http.Request) bool {
	return hasPlainBody(r) && slices.Contains(checkProcedures, r.URL.Path)
}

var checkProcedures = []string{
	cofferv1connect.CouponServiceCheckCodeProcedure,
	cofferv1connect.CouponServiceCheckCodesProcedure,
	cofferv1connect.ReservationServicePriceCartProcedure,
}

func hasPlainBody(r *http.Request) bool {
	mediaType, _, _ := strings.Cut(r.Header.Get("Content-Type"), ";")
	return mediaType == "application/json" || mediaType == "application/proto"
}
