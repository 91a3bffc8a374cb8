package receiver

import (
	"context"
	"net/http"

	"github.com/coffer-ledger/coffer/ledger/payment"
)

// Questions returns the handler for a payment channel's status queries.
//
// Deprecated: Use [NewStatusHandler].
func Questions(lookup func(context.Context, payment.Question) (payment.Answer, error), keys ...Key) (http.Handler, error) {
	return NewStatusHandler(lookup, keys...)
}
