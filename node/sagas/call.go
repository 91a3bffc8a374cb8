package sagas

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger/pause"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/node/relay/sink"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

// call runs one message of a step and returns the reply.
func (r *Runner) call(ctx context.Context, c *saga.Call) saga.Reply {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(c.Step.Timeout))
	defer cancel()
	reply := saga.Reply{Answer: saga.Yes}
	if c.Step.Command != "" {
		r.command(ctx, c, &reply)
	} else {
		r.post(ctx, c, &reply)
	}
	reply.Step, reply.Message, reply.Attempt = c.Step.Name, c.Message, c.Attempt
	return reply
}

// post calls an HTTP service after acquiring a call slot.
func (r *Runner) post(ctx context.Context, c *saga.Call, reply *saga.Reply) {
	key, err := receiver.ParseKey(c.Signer.ID, c.Signer.Secret)
	if err != nil {
		reply.Answer, reply.Text = saga.No, err.Error()
		return
	}
	share, full := r.calls.Take(c.Tenant, 1)
	for ; full != nil; share, full = r.calls.Take(c.Tenant, 1) {
		if !pause.For(ctx, full.RetryAfter) {
			reply.Answer, reply.Text = saga.NotSent, full.InWords()
			return
		}
	}
	defer r.calls.Give(share, 1)
	response, err := r.caller.Call(ctx, c.Step.URL, key, c.StepKey()+"/"+string(c.Message), c.Body())
	response = strings.ToValidUTF8(response, "\uFFFD")
	var rejected *sink.Refused
	switch {
	case err == nil && json.Valid([]byte(response)):
		reply.Result = json.RawMessage(response)
	case err == nil:
	case errors.As(err, &rejected):
		reply.Answer, reply.Text = saga.No, rejected.Reason
	case errors.Is(err, sink.ErrNotSent):
		reply.Answer, reply.Text = saga.NotSent, err.Error()
	default:
		reply.Answer, reply.Text, reply.After = saga.Silence, err.Error(), sink.RetryAfter(err)
	}
}
