package participant_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/rpc/participant"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

// This example implements a participant and verifies it against the contract.
func ExampleVerify() {
	key, _ := receiver.ParseKey("1", receiver.NewSecret())
	verifier, _ := receiver.NewVerifier(receiver.DefaultTolerance, key)

	var mu sync.Mutex
	last := map[string]saga.Message{} // a service stores this in the same transaction as the step's effect
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var m saga.Body
		body, _ := io.ReadAll(io.LimitReader(r.Body, receiver.MaxBody))
		if _, err := verifier.Verify(r.Header, body, time.Now()); err != nil || json.Unmarshal(body, &m) != nil {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		mu.Lock()
		defer mu.Unlock()
		previous, seen := last[m.Key]
		switch {
		case seen && previous == m.Message: // a duplicate has no further effect
		case m.Message == saga.Try && !seen: // perform the step here
			last[m.Key] = saga.Try
		case m.Message == saga.Cancel: // undo the step here if it was tried; the record also rejects a late try
			last[m.Key] = saga.Cancel
		default:
			w.WriteHeader(http.StatusConflict)
		}
	}))
	defer server.Close()

	findings, err := participant.Verify(context.Background(), participant.Service{URL: server.URL, Key: key, With: json.RawMessage(`{"sku":"A-1"}`)})
	if err != nil {
		panic(err)
	}
	for _, f := range findings {
		fmt.Println(f.Promise+":", f.Err)
	}
	// Output:
	// a repeated try gets the same response: <nil>
	// concurrent duplicate tries get the same response: <nil>
	// a cancel is accepted, even if repeated: <nil>
	// a cancel without a try is accepted: <nil>
	// a try after its cancel is rejected: <nil>
	// a try repeated after its cancel is rejected: <nil>
	// a message with a wrong signature is rejected: <nil>
}
