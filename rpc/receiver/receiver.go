package receiver

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"strconv"
	"time"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/rpc/inbox"
)

const (
	// MaxBody is the maximum request body size in bytes. Events are much smaller.
	MaxBody = 256 << 10
	// gapRetry is the Retry-After delay for an event that arrived too early.
	gapRetry = time.Second
)

// ErrRefused indicates that an event is rejected permanently, so retrying is pointless. Wrap it in the error that
// Config.Handle returns. The error's message is included in the response.
var ErrRefused = errors.New("refused")

// Config configures a Receiver.
type Config struct {
	// Keys are the active signing keys, 1 to MaxKeys.
	Keys []Key
	// Tolerance is the maximum difference between a request's timestamp and the current time. Zero means
	// DefaultTolerance.
	Tolerance time.Duration
	// Handle processes an event durably or returns an error. It is called concurrently and may receive duplicates;
	// see [InOrder]. While an event fails, only later events of the same key wait. Wrap ErrRefused for permanent
	// failures, so that operators find out in seconds rather than after hours of retries.
	Handle func(context.Context, *event.Event) error
	// Failed, if not nil, is called with the error of each failed request. The argument id is the event ID, or empty if
	// the signature was not verified.
	Failed func(ctx context.Context, id string, err error)
}

// Receiver is an http.Handler for the requests of one webhook. It is safe for
// concurrent use.
type Receiver struct {
	cfg      Config
	verifier *Verifier
}

// New validates cfg and returns a Receiver.
func New(cfg Config) (*Receiver, error) {
	v, err := NewVerifier(cfg.Tolerance, cfg.Keys...)
	if err != nil {
		return nil, fmt.Errorf("receiver: %w", err)
	}
	if cfg.Handle == nil {
		return nil, errors.New("receiver: Handle is required")
	}
	return &Receiver{cfg: cfg, verifier: v}, nil
}

// ServeHTTP handles the delivery of one event.
func (r *Receiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	id, err := r.receive(w, req)
	var statusErr *statusError
	var gap *inbox.Gap
	switch {
	case err == nil:
		w.WriteHeader(http.StatusNoContent)
		return
	case errors.As(err, &statusErr):
		http.Error(w, statusErr.Error(), statusErr.status)
	case errors.As(err, &gap):
		w.Header().Set("Retry-After", strconv.Itoa(int(gapRetry.Seconds())))
		http.Error(w, "an earlier event of this key is missing", http.StatusTooEarly)
	case errors.Is(err, ErrRefused):
		http.Error(w, err.Error(), http.StatusUnprocessableEntity)
	default: // do not leak the error to the sender
		http.Error(w, "the event could not be processed", http.StatusInternalServerError)
	}
	if r.cfg.Failed != nil {
		r.cfg.Failed(req.Context(), id, err)
	}
}

// statusError is an error with an HTTP status code.
type statusError struct {
	status int
	err    error
}

func (r *statusError) Error() string { return r.err.Error() }
func (r *statusError) Unwrap() error { return r.err }

// receive verifies and parses a request and passes its event to the handler. It returns the event's ID if the signature
// was valid.
func (r *Receiver) receive(w http.ResponseWriter, req *http.Request) (id string, err error) {
	if req.Method != http.MethodPost {
		w.Header().Set("Allow", http.MethodPost)
		return "", &statusError{http.StatusMethodNotAllowed, fmt.Errorf("method is %.20q (allowed: POST)", req.Method)}
	}
	if t, _, err := mime.ParseMediaType(req.Header.Get("Content-Type")); err != nil || t != event.ContentType {
		return "", &statusError{http.StatusUnsupportedMediaType, fmt.Errorf("content type is %.80q (allowed: %s)", t, event.ContentType)}
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, req.Body, MaxBody))
	var tooLarge *http.MaxBytesError
	switch {
	case errors.As(err, &tooLarge):
		return "", &statusError{http.StatusRequestEntityTooLarge, fmt.Errorf("the body is larger than %d bytes", MaxBody)}
	case err != nil:
		return "", fmt.Errorf("read the request: %w", err)
	}
	id, err = r.verifier.Verify(req.Header, body, time.Now())
	if err != nil {
		return "", &statusError{http.StatusUnauthorized, err}
	}
	e, err := event.Parse(body)
	switch {
	case errors.Is(err, event.ErrUnknownType):
		return id, nil
	case err != nil:
		return id, &statusError{http.StatusBadRequest, err}
	case e.ID() != id:
		return id, &statusError{http.StatusBadRequest, fmt.Errorf("%s is not the event's id %s", HeaderID, e.ID())}
	}
	return id, r.cfg.Handle(req.Context(), e)
}

// Message converts an event to an inbox message. The ordering key includes the store's incarnation, a number that
// increases when the store is restored from a backup, because a restored store issues some sequence numbers a second
// time. A key's earlier events may belong to a previous incarnation, so after the first incarnation a key may start at
// any sequence number.
func Message(e *event.Event) inbox.Message {
	return inbox.Message{ID: e.ID(), Key: strconv.FormatUint(e.At.Incarnation, 10) + "/" + e.Key(), Seq: e.Sequence(), Next: e.Next(), Midway: e.At.Incarnation > 1}
}

// InOrder returns a Config.Handle function that runs effect once per event, in order per key. The function effect must
// make all its changes in the given transaction. Internal events are ignored.
func InOrder(in *inbox.Inbox, db *sql.DB, effect func(context.Context, *sql.Tx, *event.Event) error) func(context.Context, *event.Event) error {
	return func(ctx context.Context, e *event.Event) error {
		if e.Internal() {
			return nil
		}
		_, err := in.DoInOrder(ctx, db, Message(e), func(ctx context.Context, tx *sql.Tx) error { return effect(ctx, tx, e) })
		return err
	}
}
