package participants

import (
	"context"
	"errors"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/node/internal/outbound"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

// canned is a Caller whose calls all have one result.
type canned struct {
	response string
	err      error
}

func (c canned) Call(context.Context, string, receiver.Key, string, []byte) (string, error) {
	return c.response, c.err
}

func post(t *testing.T, to canned) saga.Reply {
	t.Helper()
	call := saga.Call{Step: &saga.Step{}, Message: saga.Try, Signer: saga.Signer{ID: "k1", Secret: receiver.NewSecret()}}
	return New(to).Post(t.Context(), &call)
}

// A response that is not valid UTF-8 can still be displayed and forwarded.
func TestAnswersAreUTF8(t *testing.T) {
	got := string(post(t, canned{response: "{\"ref\":\"caf\xe9\"}"}).Result)
	if !utf8.ValidString(got) || !strings.Contains(got, "caf") {
		t.Errorf("the result is %q", got)
	}
}

func TestErrorsBecomeAnswers(t *testing.T) {
	for want, err := range map[saga.Answer]error{
		saga.Accepted:   nil,
		saga.Rejected:   &outbound.RejectedError{Reason: "Conflict"},
		saga.NotSent:    outbound.ErrNotSent,
		saga.NoResponse: errors.New("connection reset"),
	} {
		if got := post(t, canned{err: err}).Answer; got != want {
			t.Errorf("the error %v gives the answer %v, want %v", err, got, want)
		}
	}
}
