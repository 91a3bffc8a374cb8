package client

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"connectrpc.com/connect/v2"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// WithRegion names another region, with its address and the token that it has issued, which may be empty. A call whose
// answer names that region is sent there once, and returns what it says. A HoldOrder whose attribute home names it goes
// there at once. The client never uses an address from an answer.
//
// Calls that set their own headers are not redirected. Neither are the items of Execute and other batches, except facts.
func WithRegion(name, baseURL, token string) Option {
	return func(o *clientOptions) {
		regions := regionList{}
		if o.regions != nil {
			regions = maps.Clone(*o.regions)
		}

		regions[name] = otherRegion{baseURL, strings.TrimSpace(token)}
		o.regions = &regions
	}
}

type otherRegion struct{ baseURL, token string }

// regionList holds the other regions by name.
type regionList map[string]otherRegion

// regionKey is the context key of the name of the region to which a call goes.
type regionKey struct{}

// routeToRegions returns the outermost interceptor. It hands a redirected call to that region's own interceptors, so
// that no region sees another's token.
func routeToRegions(o clientOptions) connect.ClientInterceptor {
	senders := map[string]connect.ClientFunc{}
	for name, region := range *o.regions {
		own := o
		own.token = region.token

		transport, interceptors := connection(region.baseURL, &own)
		senders[name] = transport.NewClientStream
		for _, intercept := range slices.Backward(interceptors) {
			senders[name] = intercept(senders[name])
		}
	}

	return func(next connect.ClientFunc) connect.ClientFunc {
		return func(ctx context.Context, spec connect.Spec) (connect.ClientStream, error) {
			if name, redirected := ctx.Value(regionKey{}).(string); redirected {
				return senders[name](ctx, spec)
			}
			return next(ctx, spec)
		}
	}
}

// redirect returns the context for a call that follows a response or an error, and false if there is nothing to follow.
func (c *Client) redirect(ctx context.Context, response any, err error) (context.Context, bool) {
	if c.opt.regions == nil {
		return ctx, false
	}

	name := regionOfResponse(response)
	if e, failed := errors.AsType[*Error](err); failed {
		name = regionOfRejection(e.Detail)
	}

	return c.toRegion(ctx, name)
}

// toRegion returns the context for a call to the named region, and false if the call cannot go there.
func (c *Client) toRegion(ctx context.Context, name string) (context.Context, bool) {
	if c.opt.regions == nil {
		return ctx, false
	}

	_, known := (*c.opt.regions)[name]
	_, hasHeaders := connect.CallInfoForClientContext(ctx)
	if !known || hasHeaders {
		return ctx, false
	}
	return context.WithValue(ctx, regionKey{}, name), true
}

func regionOfResponse(response any) string {
	switch m := response.(type) {
	case *cofferv1.Order:
		return m.GetRegion()
	case *cofferv1.HoldCartResponse:
		return m.GetRegion()
	case *cofferv1.Outcome:
		return m.GetRegion()
	case *cofferv1.ResolveResponse:
		return m.GetOutcome().GetRegion()
	case *cofferv1.CheckCodeResponse:
		return regionOfRejection(m.GetRejection())
	default:
		return ""
	}
}

func regionOfRejection(d *cofferv1.ErrorDetail) string {
	switch {
	case ledger.Code(d.GetReason()) != ledger.WrongRegion:
		return ""
	case d.GetField() == "attributes."+ledger.HomeAttribute: // the check of a code names the home region only here
		return d.GetValue()
	default:
		return d.GetRegion()
	}
}

// followFacts submits each fact whose result names a known region there too, and returns the last result of each fact.
func (c *Client) followFacts(
	ctx context.Context, facts []*cofferv1.NewFact, results []*cofferv1.SubmitFactsResult,
) ([]*cofferv1.SubmitFactsResult, error) {
	byRegion := map[string][]int{}
	for i := range min(len(facts), len(results)) {
		if name := results[i].GetRegion(); name != "" {
			byRegion[name] = append(byRegion[name], i)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(byRegion)) {
		there, follows := c.toRegion(ctx, name)
		if !follows {
			continue
		}

		indexes := byRegion[name]
		req := &cofferv1.SubmitFactsRequest{}
		for _, i := range indexes {
			req.Facts = append(req.Facts, facts[i])
		}

		res, err := callInRegion(there, c, kindCommand, c.facts.SubmitFacts, req)
		if err != nil {
			return nil, err
		}

		for n := range min(len(indexes), len(res.GetResults())) {
			results[indexes[n]] = res.GetResults()[n]
		}
	}
	return results, nil
}
