package simulation

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// api is the public client. Calls name its methods as expressions: send(a, (*api).Reserve, request).
type api = client.Client

// patience bounds every wait of an agent, in fake time.
const patience = 5 * time.Minute

// send retries a request until it gets a definite response, as a careful client would. It returns any rejection code,
// and fails the seed unless that code is expected. With faults enabled, responses are lost and duplicates arrive
// later.
func send[Q, R any](a *agent, method func(*api, context.Context, Q) (R, error), request Q, expected ...ledger.Code) (R, ledger.Code) {
	if a.role == roleShop && a.suffers("duplicates", 8) {
		a.fork(func(a *agent) {
			a.pause(0, 10*time.Second)
			_, err := attempt(a, method, request)
			a.tell(a.topic, "a duplicate arrives: %s: %s", describe(request), verdict(err))
		})
	}
	return sendOnce(a, method, request, expected...)
}

// sendOnce is like send without late duplicates, for requests that have no idempotency key.
func sendOnce[Q, R any](a *agent, method func(*api, context.Context, Q) (R, error), request Q, expected ...ledger.Code) (R, ledger.Code) {
	for deadline := time.Now().Add(patience); ; a.pause(100*time.Millisecond, 2*time.Second) {
		response, err := attempt(a, method, request)
		reason := client.ReasonOf(err)
		switch {
		case err != nil && transient(reason):
			if time.Now().After(deadline) {
				a.abort("%s got no answer in %s: %v", describe(request), patience, err)
			}
		case a.suffers("lost answers", 8):
			a.tell(a.topic, "%s: the answer is lost", describe(request))
		case err != nil && !slices.Contains(expected, reason):
			a.abort("%s was refused: %v", describe(request), err)
		default:
			a.tell(a.topic, "%s: %s", describe(request), verdict(err))
			return response, reason
		}
	}
}

// must is like send, for a request that must not be rejected.
func must[Q, R any](a *agent, method func(*api, context.Context, Q) (R, error), request Q) R {
	response, _ := send(a, method, request)
	return response
}

// read is like must for a query, which is not logged and gets no injected faults.
func read[Q, R any](a *agent, method func(*api, context.Context, Q) (R, error), request Q) R {
	for deadline := time.Now().Add(patience); ; a.pause(time.Second, 2*time.Second) {
		response, err := attempt(a, method, request)
		if err == nil {
			return response
		}
		if !transient(client.ReasonOf(err)) || time.Now().After(deadline) {
			a.abort("reading %s failed: %v", describe(request), err)
		}
	}
}

func attempt[Q, R any](a *agent, method func(*api, context.Context, Q) (R, error), request Q) (response R, err error) {
	a.counts["calls"]++
	c := a.site.clients[a.role]
	a.wait(func() { response, err = method(c, a.ctx, request) })
	return response, err
}

// suffers reports whether to inject a fault now.
func (a *agent) suffers(fault string, percent int) bool {
	if !a.chance(percent) || !a.faulty.Load() || !a.has(fault, 60) {
		return false
	}
	a.counts[fault]++
	return true
}

// transient reports whether a request that failed with reason should be retried.
func transient(reason ledger.Code) bool {
	return reason == "" || slices.Contains([]ledger.Class{ledger.ClassRetry, ledger.ClassUnknown, ledger.ClassExhausted}, reason.Info().Class)
}

func verdict(err error) string {
	switch reason := client.ReasonOf(err); {
	case err == nil:
		return "ok"
	case reason == "":
		return "no answer"
	default:
		return string(reason)
	}
}

// description formats a request when the story is printed.
type description struct{ request any }

func describe(request any) description { return description{request} }

func (d description) String() string {
	m, ok := d.request.(proto.Message)
	if !ok {
		return fmt.Sprint(d.request)
	}
	name := strings.TrimSuffix(string(m.ProtoReflect().Descriptor().Name()), "Request")
	return fmt.Sprintf("%s %.400s", name, strings.Join(strings.Fields(fmt.Sprint(m)), " "))
}

// submitFact adapts SubmitFacts to one fact.
func submitFact(c *api, ctx context.Context, f *cofferv1.NewFact) (*cofferv1.Fact, error) { //nolint:revive // the shape of a method expression
	results, err := c.SubmitFacts(ctx, f)
	if err != nil {
		return nil, err
	}
	return results[0].GetFact(), refusal(results[0].GetError())
}

// execute adapts Execute to one command.
func execute(c *api, ctx context.Context, command *cofferv1.Command) (*cofferv1.Outcome, error) { //nolint:revive // the shape of a method expression
	results, err := c.Execute(ctx, []*cofferv1.Command{command})
	if err != nil {
		return nil, err
	}
	return results[0].GetOutcome(), refusal(results[0].GetError().GetDetail())
}

// executeCarts makes one attempt of an Execute with carts. The client itself sends none in a reproducible way.
func executeCarts(c *api, ctx context.Context, request *cofferv1.ExecuteRequest) (*cofferv1.ExecuteResponse, error) { //nolint:revive // the shape of a method expression
	ctx, cancel := context.WithTimeout(ctx, client.DefaultAttemptTimeout)
	defer cancel()
	return c.Reservations().Execute(ctx, request)
}

// refusal converts the rejection of one batch item to an error.
func refusal(detail *cofferv1.ErrorDetail) error {
	if detail == nil {
		return nil
	}
	return &client.Error{Detail: detail, Cause: fmt.Errorf("%s: %s", detail.GetReason(), detail.GetMessage())}
}
