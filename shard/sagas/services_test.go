package sagas_test

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"sync"

	"github.com/coffer-ledger/coffer/ledger/saga"
)

// services are in-process participants, which survive node crashes and count their effects.
type services struct {
	// Before, if not nil, runs before a message takes effect. A nonzero HTTP status rejects the message.
	Before func(b saga.Body) (status int)
	// drop, if not nil, selects the messages that are lost.
	drop func(b saga.Body) bool
	// response, if not empty, overrides every participant's response.
	response string

	mu      sync.Mutex
	last    map[string]saga.Message // the last effective message of each key
	effects map[string]int          // the number of tries of each key that took effect
}

func (*services) CheckSigner(saga.Signer) error { return nil }

func (s *services) Post(_ context.Context, c *saga.Call) saga.Reply {
	var b saga.Body
	if err := json.Unmarshal(c.Body(), &b); err != nil {
		return saga.Reply{Answer: saga.NoResponse, Text: err.Error()}
	}
	if s.drop != nil && s.drop(b) {
		return saga.Reply{Answer: saga.NoResponse, Text: "connection reset"}
	}

	if status := s.take(b); status != http.StatusOK {
		return saga.Reply{Answer: saga.Rejected, Text: http.StatusText(status)}
	}
	return saga.Reply{Answer: saga.Accepted, Result: json.RawMessage(cmp.Or(s.response, `{"ref":"r-`+b.Step+`"}`))}
}

// take applies a message according to the participants' contract.
func (s *services) take(b saga.Body) (status int) {
	if s.Before != nil {
		if status := s.Before(b); status != 0 {
			return status
		}
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if s.last == nil {
		s.last, s.effects = map[string]saga.Message{}, map[string]int{}
	}

	last := s.last[b.Key]
	switch {
	case b.Message == saga.Try && last == saga.Cancel,
		b.Message == saga.Cancel && last == saga.Confirm,
		b.Message == saga.Confirm && last != saga.Try && last != saga.Confirm:
		return http.StatusConflict
	case b.Message == saga.Try && last != "":
		return http.StatusOK
	case b.Message == saga.Try:
		s.effects[b.Key]++
	}
	s.last[b.Key] = b.Message
	return http.StatusOK
}

// Standing returns the sorted keys that were tried and not cancelled.
func (s *services) Standing() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.last)), func(key string) bool { return s.last[key] == saga.Cancel })
}

// Effects returns the number of times that each key took effect.
func (s *services) Effects() map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.effects)
}
