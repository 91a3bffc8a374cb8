package outbound

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"
)

// Limits on a receiver's response.
const (
	MaxResponseBytes       = 64 << 10
	maxResponseHeaderBytes = 16 << 10
	// MaxRetryAfter caps the delay that a receiver may request.
	MaxRetryAfter = time.Hour
)

const userAgent = "coffer-webhook/1"

// ErrGone is wrapped in a TransientError when the receiver wants no more events. The caller should stop sending.
var ErrGone = errors.New("the receiver is gone")

// RejectedError is a permanent delivery error: the receiver rejects the event.
type RejectedError struct {
	// Reason is the receiver's message, truncated to MaxReason bytes.
	Reason string
}

func (r *RejectedError) Error() string { return "refused by the receiver: " + r.Reason }

// MaxReason is the maximum stored length of a receiver's message, in bytes.
const MaxReason = 512

// TransientError is a transient delivery error: a retry may succeed.
type TransientError struct {
	Err error
	// After is the delay that the receiver requested, or 0.
	After time.Duration
}

func (t *TransientError) Error() string { return t.Err.Error() }
func (t *TransientError) Unwrap() error { return t.Err }

// RetryAfter returns the retry delay that err requests, or 0.
func RetryAfter(err error) time.Duration {
	var t *TransientError
	if errors.As(err, &t) {
		return t.After
	}
	return 0
}

// errStatus begins the message of a TransientError that describes an HTTP status.
var errStatus = errors.New("the receiver returned")

// Answered reports whether a TransientError describes an HTTP response, rather than the lack of one.
func Answered(err error) bool { return errors.Is(err, errStatus) || errors.Is(err, ErrGone) }

// QuoteReason truncates and quotes a receiver's message for display.
func QuoteReason(s string) string {
	if len(s) > MaxReason {
		s = s[:MaxReason]
	}
	return fmt.Sprintf("%.*q", MaxReason, s)
}

// response is a receiver's HTTP response.
type response struct {
	status     int
	retryAfter time.Duration // delay from the Retry-After header, or 0
	body       string
	readErr    error // set if body is incomplete
}

// refused reports whether the status permanently rejects this message. Client errors that point to the receiver's
// configuration or load, rather than to the message, do not count.
func (a *response) refused() bool {
	switch a.status {
	case http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusProxyAuthRequired,
		http.StatusRequestTimeout, http.StatusMisdirectedRequest, http.StatusTooEarly, http.StatusUpgradeRequired, http.StatusTooManyRequests:
		return false
	default:
		return a.status >= 400 && a.status < 500
	}
}

// err converts the status to nil, a *RejectedError or a *TransientError.
func (a *response) err() error {
	msg := fmt.Sprintf("status %d", a.status)
	if a.body != "" {
		msg += ": " + QuoteReason(a.body)
	}
	switch {
	case a.status >= 200 && a.status < 300:
		return nil
	case a.status == http.StatusGone:
		return &TransientError{Err: fmt.Errorf("%w: %s", ErrGone, msg), After: a.retryAfter}
	case a.refused():
		return &RejectedError{Reason: msg}
	case a.status >= 300 && a.status < 400:
		return &TransientError{Err: fmt.Errorf("%w a redirect (status %d), which is not followed: configure the new URL", errStatus, a.status), After: a.retryAfter}
	default:
		return &TransientError{Err: fmt.Errorf("%w %s", errStatus, msg), After: a.retryAfter}
	}
}

// retryAfter parses a Retry-After header, capped at MaxRetryAfter. It returns 0 if the header is invalid.
func retryAfter(s string, now time.Time) time.Duration {
	d := time.Duration(0)
	if sec, err := strconv.ParseUint(s, 10, 31); err == nil {
		d = time.Duration(sec) * time.Second
	} else if at, err := http.ParseTime(s); err == nil {
		d = at.Sub(now)
	}
	return min(max(d, 0), MaxRetryAfter)
}
