package receiver

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/coffer-ledger/coffer/ledger/payment"
)

// NewStatusHandler returns the HTTP handler for a payment channel's status queries. The handler verifies each query
// with the given keys, calls the function lookup, and responds with its result. A query asks for the status of a
// payment or of one of its refunds. If lookup returns an error, the status stays unknown and Coffer retries.
func NewStatusHandler(lookup func(context.Context, payment.Question) (payment.Answer, error), keys ...Key) (http.Handler, error) {
	v, err := NewVerifier(0, keys...)
	if err != nil {
		return nil, fmt.Errorf("questions: %w", err)
	}
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, err := io.ReadAll(http.MaxBytesReader(w, req.Body, MaxBody))
		if err == nil {
			_, err = v.Verify(req.Header, body, time.Now())
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusUnauthorized)
			return
		}
		var q payment.Question
		if err := json.Unmarshal(body, &q); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		a, err := lookup(req.Context(), q)
		if err != nil { // do not leak the error to the sender
			http.Error(w, "the status lookup failed", http.StatusServiceUnavailable)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(a) // a sender that disconnected will retry
	}), nil
}
