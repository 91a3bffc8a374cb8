// Package participants calls the participants of sagas over HTTP, signing requests like webhooks. Package shard/sagas runs
// the saga steps and uses this package as its transport.
package participants

import (
	"context"
	"encoding/json"
	"errors"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/node/internal/outbound"
	"github.com/coffer-ledger/coffer/rpc/receiver"
	"github.com/coffer-ledger/coffer/shard/sagas"
)

// Caller calls HTTP services. *outbound.Caller implements it.
type Caller interface {
	// Call posts body to url as a message with the given ID, signed with key. It returns the response body.
	Call(ctx context.Context, url string, key receiver.Key, id string, body []byte) (string, error)
}

// New returns the transport of a sagas.Runner, which calls participants through caller.
func New(caller Caller) sagas.Participants { return participants{caller} }

// participants implements sagas.Participants.
type participants struct{ caller Caller }

func (participants) CheckSigner(s saga.Signer) error {
	_, err := receiver.ParseKey(s.ID, s.Secret)
	return err
}

func (p participants) Post(ctx context.Context, c *saga.Call) saga.Reply {
	key, err := receiver.ParseKey(c.Signer.ID, c.Signer.Secret)
	if err != nil {
		return saga.Reply{Answer: saga.Rejected, Text: err.Error()}
	}
	reply := saga.Reply{Answer: saga.Accepted}
	response, err := p.caller.Call(ctx, c.Step.URL, key, c.StepKey()+"/"+string(c.Message), c.Body())
	response = strings.ToValidUTF8(response, "\uFFFD")
	var rejected *outbound.RejectedError
	switch {
	case err == nil && json.Valid([]byte(response)):
		reply.Result = json.RawMessage(response)
	case err == nil:
	case errors.As(err, &rejected):
		reply.Answer, reply.Text = saga.Rejected, rejected.Reason
	case errors.Is(err, outbound.ErrNotSent):
		reply.Answer, reply.Text = saga.NotSent, err.Error()
	default:
		reply.Answer, reply.Text, reply.After = saga.NoResponse, err.Error(), outbound.RetryAfter(err)
	}
	return reply
}
