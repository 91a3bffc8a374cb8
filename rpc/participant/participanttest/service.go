// Package participanttest provides an in-memory saga participant that meets the contract and counts its effects. It
// is public API, intended for application tests.
package participanttest

import (
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

// Secret is the secret of the signing key "k1". A Service accepts messages that are signed with this key.
const Secret = "whsec_AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="

// Key returns the signing key "k1".
func Key() receiver.Key {
	k, err := receiver.ParseKey("k1", Secret)
	if err != nil {
		panic(err)
	}
	return k
}

// Service is a saga participant. The zero value is ready to use and safe for concurrent use.
type Service struct {
	// Before and After are optional hooks that run before and after a message takes effect. A nonzero status replaces
	// the service's response. Hooks may block. Set them before the first message.
	Before, After func(b saga.Body) (status int)

	mu      sync.Mutex
	last    map[string]saga.Message // the last effective message per key
	effects map[string]int          // the number of tries that took effect per key
}

// Take processes a message and returns the response's status and body.
func (s *Service) Take(b saga.Body) (status int, body string) {
	for _, hook := range []func(saga.Body) int{s.Before, func(saga.Body) int { status = s.apply(b); return 0 }, s.After} {
		if hook != nil {
			if override := hook(b); override != 0 {
				return override, "status set by a hook"
			}
		}
	}
	return status, `{"ref":"r-` + b.Step + `"}`
}

// apply applies a message according to the participant contract and returns the HTTP status.
func (s *Service) apply(b saga.Body) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.last == nil {
		s.last, s.effects = map[string]saga.Message{}, map[string]int{}
	}
	last := s.last[b.Key]
	switch {
	case b.Message == saga.Try && last == saga.Cancel, b.Message == saga.Cancel && last == saga.Confirm, b.Message == saga.Confirm && last != saga.Try && last != saga.Confirm:
		return http.StatusConflict
	case b.Message == saga.Try && last != "":
		return http.StatusOK
	case b.Message == saga.Try:
		s.effects[b.Key]++
	}
	s.last[b.Key] = b.Message
	return http.StatusOK
}

// ServeHTTP verifies and processes a signed message.
func (s *Service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	raw, err := io.ReadAll(r.Body)
	v, _ := receiver.NewVerifier(0, Key())
	if _, verr := v.Verify(r.Header, raw, time.Now()); err != nil || verr != nil {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	var b saga.Body
	if err := json.Unmarshal(raw, &b); err != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	status, body := s.Take(b)
	w.WriteHeader(status)
	_, _ = io.WriteString(w, body)
}

// Standing returns the sorted keys that were tried and not cancelled.
func (s *Service) Standing() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.last)), func(key string) bool { return s.last[key] == saga.Cancel })
}

// Effects returns the number of times each key took effect.
func (s *Service) Effects() map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.effects)
}
