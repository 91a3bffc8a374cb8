package sagas

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/saga"
)

// call sends one message (try, confirm or cancel) for a saga step and returns the reply.
func (r *Runner) call(ctx context.Context, c *saga.Call) saga.Reply {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(c.Step.Timeout))
	defer cancel()
	reply := saga.Reply{Answer: saga.Accepted}
	if c.Step.Command != "" {
		r.runLedgerStep(ctx, c, &reply)
	} else {
		r.post(ctx, c, &reply)
	}
	reply.Step, reply.Message, reply.Attempt = c.Step.Name, c.Message, c.Attempt
	return reply
}

// post calls an HTTP service after acquiring a call slot.
func (r *Runner) post(ctx context.Context, c *saga.Call, reply *saga.Reply) {
	if err := r.remote.CheckSigner(c.Signer); err != nil {
		reply.Answer, reply.Text = saga.Rejected, err.Error()
		return
	}
	share, overloaded := r.calls.Acquire(c.Tenant, 1)
	for ; overloaded != nil; share, overloaded = r.calls.Acquire(c.Tenant, 1) {
		if !pause.For(ctx, overloaded.RetryAfter) {
			reply.Answer, reply.Text = saga.NotSent, overloaded.Reason()
			return
		}
	}
	defer r.calls.Release(share, 1)
	*reply = r.remote.Post(ctx, c)
}
