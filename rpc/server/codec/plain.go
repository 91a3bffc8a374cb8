package codec

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"strings"
	"sync/atomic"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectproto"

	"github.com/coffer-ledger/coffer/rpc/client"
)

// jsonError is a JSON error body for callers without a generated client. It repeats the binary error detail in
// readable form.
type jsonError struct {
	Code    string `json:"code"`
	Message string `json:"message"`
	jsonReason
	Details []jsonDetail `json:"details,omitempty"`
}

// jsonReason holds the most used fields of a coffer.v1.ErrorDetail.
type jsonReason struct {
	Reason       string `json:"reason"`
	Next         string `json:"next"`
	Field        string `json:"field"`
	Value        string `json:"value"`
	Limit        string `json:"limit"`
	State        string `json:"state"`
	RetryAfterMS uint32 `json:"retry_after_ms"`
	Flood        bool   `json:"flood,omitempty"`
	// DifferingFields lists the fields in which a repeated command differs from the original.
	DifferingFields []string `json:"differing_fields"`
	ApprovalID      string   `json:"approval_id"`
	Address         string   `json:"address"`
	Region          string   `json:"region"`
	Currency        string   `json:"currency"`
	// Limits holds a coffer.v1.LimitUsage for each limit that was reached.
	Limits []json.RawMessage `json:"limits"`
}

type jsonDetail struct {
	Type  string          `json:"type"`
	Value string          `json:"value"`
	Debug json.RawMessage `json:"debug,omitempty"` // the full detail
}

// lastError is the error that was made readable last. A flood is answered with the same one thousands of times a second.
var lastError atomic.Pointer[rewrittenError]

type rewrittenError struct{ plain, readable []byte }

// readableErrorOnce is like readableError, but does not repeat the work for the same body. Do not change the result.
func readableErrorOnce(body []byte) []byte {
	if last := lastError.Load(); last != nil && bytes.Equal(last.plain, body) {
		return last.readable
	}

	plain := bytes.Clone(body)
	readable := readableError(plain)
	lastError.Store(&rewrittenError{plain: plain, readable: readable})
	return readable
}

// readableError adds the decoded detail to a Connect error body. If it cannot parse the body, it returns the body
// unchanged.
func readableError(body []byte) []byte {
	e := jsonError{jsonReason: jsonReason{DifferingFields: []string{}, Limits: []json.RawMessage{}}}
	if json.Unmarshal(body, &e) != nil {
		return body
	}
	for i := range e.Details {
		d := &e.Details[i]
		raw, err := base64.RawStdEncoding.DecodeString(d.Value)
		if err != nil {
			return body
		}
		m, err := connectproto.UnmarshalErrorDetail(&connect.ErrorDetail{Type: d.Type, Value: raw})
		if err != nil {
			return body
		}
		if d.Debug, err = client.JSON().Marshal(m); err != nil || json.Unmarshal(d.Debug, &e.jsonReason) != nil {
			return body
		}
	}
	if e.Reason == "" { // a transport error, such as an unknown procedure
		e.Reason = strings.ToUpper(e.Code)
	}
	out, err := json.Marshal(e)
	if err != nil {
		return body
	}
	return out
}

// isError reports whether a response is an uncompressed JSON error. The transport sends such a body in one write.
func isError(status int, h http.Header) bool {
	return status >= 400 && strings.HasPrefix(h.Get("Content-Type"), "application/json") && h.Get("Content-Encoding") == ""
}
