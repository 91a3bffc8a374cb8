package participant

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

// Service describes the participant to verify.
type Service struct {
	URL string
	// Key signs the messages.
	Key receiver.Key
	// With is the payload of each try. It must request something that the service can do and undo.
	With json.RawMessage
	// Confirms enables the check of confirm messages. That check confirms one try, whose effect is permanent.
	Confirms bool
	// Client is the HTTP client. If nil, http.DefaultClient is used.
	Client *http.Client
}

// Finding is the result of checking one requirement of the contract. Promise describes the requirement, and Err is
// nil if the service meets it.
type Finding struct {
	Promise string
	Err     error
}

// requirement is one part of the contract. Each is checked with its own saga ID.
type requirement struct {
	description string
	check       func(*session) error
	// confirms is set if the requirement applies only to services that accept confirm messages.
	confirms bool
}

var requirements = []requirement{
	{description: "a repeated try gets the same response", check: func(s *session) error {
		defer s.cancelTry()
		first, err := s.expectAccepted(saga.Try)
		if err != nil {
			return err
		}
		second, err := s.expectAccepted(saga.Try)
		if err == nil && second != first {
			err = fmt.Errorf("the first response was %.80q, the second was %.80q", first, second)
		}
		return err
	}},
	{description: "concurrent duplicate tries get the same response", check: func(s *session) error {
		defer s.cancelTry()
		var responses [2]string
		var errs [2]error
		var wg sync.WaitGroup
		for i := range responses {
			wg.Go(func() { responses[i], errs[i] = s.expectAccepted(saga.Try) })
		}
		wg.Wait()
		if errs[0] == nil && errs[1] == nil && responses[0] != responses[1] {
			return fmt.Errorf("the responses are %.80q and %.80q", responses[0], responses[1])
		}
		return errors.Join(errs[:]...)
	}},
	{description: "a cancel is accepted, even if repeated", check: func(s *session) error {
		return s.expectAllAccepted(saga.Try, saga.Cancel, saga.Cancel)
	}},
	{description: "a cancel without a try is accepted", check: func(s *session) error {
		return s.expectAllAccepted(saga.Cancel)
	}},
	{description: "a try after its cancel is rejected", check: func(s *session) error {
		if err := s.expectAllAccepted(saga.Cancel); err != nil {
			return err
		}
		return s.expectRejected(saga.Try)
	}},
	{description: "a try repeated after its cancel is rejected", check: func(s *session) error {
		if err := s.expectAllAccepted(saga.Try, saga.Cancel); err != nil {
			return err
		}
		return s.expectRejected(saga.Try)
	}},
	{description: "a confirm is accepted, even if repeated, and a later cancel is rejected", confirms: true, check: func(s *session) error {
		if err := s.expectAllAccepted(saga.Try, saga.Confirm, saga.Confirm); err != nil {
			return err
		}
		return s.expectRejected(saga.Cancel)
	}},
	{description: "a message with a wrong signature is rejected", check: func(s *session) error {
		s.key, _ = receiver.ParseKey(s.key.ID, receiver.NewSecret())
		status, _, err := s.send(saga.Cancel)
		if err == nil && (status < 400 || status >= 500) {
			err = fmt.Errorf("the response has status %d (allowed: 401)", status)
		}
		return err
	}},
}

// Verify checks s against each requirement of the contract, using a new saga ID for each. It cancels every try that it
// sends, except the one try that it confirms if s.Confirms is set. Contract violations are reported as findings; the
// error is non-nil only if ctx is done.
func Verify(ctx context.Context, s Service) ([]Finding, error) {
	if s.Client == nil {
		s.Client = http.DefaultClient
	}
	// A Coffer node does not follow redirects, so neither does Verify.
	httpClient := *s.Client
	httpClient.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	s.Client = &httpClient
	var out []Finding
	for _, req := range requirements {
		if req.confirms && !s.Confirms {
			continue
		}
		err := req.check(&session{Service: s, ctx: ctx, key: s.Key, saga: "verify-" + strings.ToLower(rand.Text())})
		if ctx.Err() != nil {
			return out, ctx.Err()
		}
		out = append(out, Finding{req.description, err})
	}
	return out, nil
}

// session simulates a saga with one step.
type session struct {
	Service
	ctx  context.Context // a session lasts only for one call of Verify
	key  receiver.Key    // signs the messages; it is Service.Key unless a check replaces it
	saga string          // the saga's ID
}

func (s *session) send(m saga.Message) (status int, response string, err error) {
	const step = "verify"
	body, err := json.Marshal(saga.Body{Message: m, Key: s.saga + "/" + step, Saga: s.saga, Step: step, With: s.With})
	if err != nil {
		return 0, "", err
	}
	req, err := http.NewRequestWithContext(s.ctx, http.MethodPost, s.URL, bytes.NewReader(body))
	if err != nil {
		return 0, "", err
	}
	req.Header.Set("Content-Type", "application/json")
	s.key.Sign(req.Header, s.saga+"/"+step+"/"+string(m), time.Now(), body)
	res, err := s.Client.Do(req)
	if err != nil {
		return 0, "", err
	}
	defer res.Body.Close() //nolint:errcheck // read only
	data, err := io.ReadAll(io.LimitReader(res.Body, 64<<10))
	return res.StatusCode, strings.TrimSpace(string(data)), err
}

// expectAccepted sends a message that must succeed and returns the response body.
func (s *session) expectAccepted(m saga.Message) (string, error) {
	status, response, err := s.send(m)
	if err == nil && (status < 200 || status >= 300) {
		err = fmt.Errorf("%s returned status %d (allowed: 2xx): %.80q", m, status, response)
	}
	return response, err
}

func (s *session) expectAllAccepted(messages ...saga.Message) error {
	for _, m := range messages {
		if _, err := s.expectAccepted(m); err != nil {
			return err
		}
	}
	return nil
}

// expectRejected sends a message that must be rejected.
func (s *session) expectRejected(m saga.Message) error {
	status, response, err := s.send(m)
	if err == nil && status != http.StatusConflict && status != http.StatusUnprocessableEntity {
		err = fmt.Errorf("%s returned status %d (allowed: 409 or 422): %.80q", m, status, response)
	}
	return err
}

func (s *session) cancelTry() { _, _, _ = s.send(saga.Cancel) }
