package client

import (
	"cmp"
	"context"
	"sync"
	"time"

	"connectrpc.com/connect/v2"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// A refusal costs the server up to two fifths of a checkout, so a client that sent it all of a flood would lower the sales.
// Once it is being refused, a client therefore sends new work only as the server accepts it: 100 accepted carts pay for
// the next 110, of which 10 may be retries. It refuses the rest itself.

// Allowances count in tenths of a call.
const (
	tenth   = 1
	oneCall = 10 * tenth

	// engageAt keeps sporadic refusals from throttling anything. Ten acceptances make up for one refusal.
	engageAt = 10 * oneCall
	// tenthEvery adds two calls a second to each allowance, so that a client whose calls were all refused still probes.
	tenthEvery = 50 * time.Millisecond
	// forgetAfter is the time without a refusal that ends a throttle.
	forgetAfter = 5 * time.Second

	maxThrottles = 4096
)

// throttleKey names the calls that share a throttle. Checks of codes and of a cart's price have their own, because the
// server refuses them before holds, and a shopper who goes to pay should get the hold.
type throttleKey struct {
	tenant, region string
	checks         bool
}

// allowance is the state of one throttle. It exists from a first refusal on.
type allowance struct {
	refusals       int
	sends, retries int
	// refilled is the time up to which sends and retries have gained by tenthEvery.
	refilled time.Time

	// refusal is the last one, and lastRefusal its time.
	refusal     *cofferv1.ErrorDetail
	lastRefusal time.Time
}

func (a *allowance) isEngaged() bool { return a.refusals >= engageAt }

// take pays for one attempt, and reports whether it may be sent.
func (a *allowance) take(isRetry bool) bool {
	elapsed := time.Since(a.refilled).Truncate(tenthEvery)
	a.refilled = a.refilled.Add(elapsed)

	gained := int(elapsed / tenthEvery)
	a.sends += gained
	a.retries += gained

	lacksRetry := isRetry && a.retries < oneCall
	if a.sends < oneCall || lacksRetry {
		return false
	}

	a.sends -= oneCall
	if isRetry {
		a.retries -= oneCall
	}
	return true
}

func (a *allowance) accepted() {
	if !a.isEngaged() {
		a.refusals = max(a.refusals-tenth, 0)
		return
	}

	a.sends += oneCall + tenth
	a.retries += tenth
}

func (a *allowance) refused(refusal *cofferv1.ErrorDetail) {
	a.lastRefusal = time.Now()
	a.refusal = refusal

	if !a.isEngaged() {
		a.refusals += oneCall
		a.refilled = a.lastRefusal
	}
}

// timedOut counts a timeout that follows a refusal as another one. At ten times its capacity, a server cannot even refuse
// in time.
func (a *allowance) timedOut() { a.refused(a.refusal) }

// throttles holds the allowances of a client, and of those that ForTenant derives from it.
type throttles struct {
	mu    sync.Mutex
	byKey map[throttleKey]*allowance
}

// current returns the allowance of a key, or nil if its calls have not been refused lately. The caller must hold mu.
func (t *throttles) current(key throttleKey) *allowance {
	a := t.byKey[key]
	if a != nil && time.Since(a.lastRefusal) >= forgetAfter {
		delete(t.byKey, key)
		return nil
	}
	return a
}

// add returns a new allowance for a key. It forgets all others if there are too many. The caller must hold mu.
func (t *throttles) add(key throttleKey) *allowance {
	if t.byKey == nil || len(t.byKey) >= maxThrottles {
		t.byKey = map[throttleKey]*allowance{}
	}

	t.byKey[key] = &allowance{}
	return t.byKey[key]
}

// throttle is the throttle of one call. The zero value admits everything.
type throttle struct {
	all *throttles
	key throttleKey
}

// throttleOf returns the throttle of a request. Only new work has one.
func (c *Client) throttleOf(ctx context.Context, k kind, req any) throttle {
	isCheck := onlyChecks(k, req)
	isNewWork := isCheck || opensWork(req)
	if !isNewWork || c.opt.resent {
		return throttle{}
	}

	key := throttleKey{tenant: c.opt.tenant, checks: isCheck}
	key.region, _ = ctx.Value(regionKey{}).(string)

	// A call's own headers may mark it as resent, or choose its tenant by name or by token.
	if info, hasHeaders := connect.CallInfoForClientContext(ctx); hasHeaders {
		header := info.RequestHeader()
		if header.Get(ResentHeader) == "true" {
			return throttle{}
		}
		key.tenant = cmp.Or(key.tenant, header.Get(TenantHeader), header.Get("Authorization"))
	}
	return throttle{all: c.opt.throttles, key: key}
}

// onlyChecks reports whether a call checks a code or prices a cart. PriceCart has the request of HoldCart, but is a read.
func onlyChecks(k kind, req any) bool {
	_, isCode := req.(*cofferv1.CheckCodeRequest)
	_, isCart := req.(*cofferv1.HoldCartRequest)
	return isCode || isCart && k == kindRead
}

// opensWork reports whether a request begins a cart, a reservation or a charge.
func opensWork(req any) bool {
	switch req := req.(type) {
	case *cofferv1.HoldCartRequest, *cofferv1.HoldOrderRequest, *cofferv1.ReserveRequest, *cofferv1.HoldRequest:
		return true
	case *cofferv1.ChargeRequest:
		return !req.GetDelivered()
	case *encodedCommands:
		return req.opensWork
	default:
		return false
	}
}

// admit returns nil if an attempt may be sent, and otherwise the error that the server would have returned.
func (t throttle) admit(isRetry bool) error {
	refusal, admitted := t.take(isRetry)
	if admitted {
		return nil
	}

	detail := localDetail(&ledger.Rejection{Code: ledger.Overloaded, Message: "not sent, because the server is refusing new work"})
	detail.RetryAfterMs, detail.Flood = refusal.GetRetryAfterMs(), refusal.GetFlood()
	return rejectionError(&cofferv1.CommandError{Code: connect.CodeUnavailable.String(), Detail: detail})
}

func (t throttle) take(isRetry bool) (lastRefusal *cofferv1.ErrorDetail, admitted bool) {
	if t.all == nil {
		return nil, true
	}

	t.all.mu.Lock()
	defer t.all.mu.Unlock()

	a := t.all.current(t.key)
	if a == nil || !a.isEngaged() {
		return nil, true
	}
	return a.refusal, a.take(isRetry)
}

// accepted counts an attempt that the server has evaluated.
func (t throttle) accepted() { t.update((*allowance).accepted) }

// failed counts an attempt that has ended with an error. isLast is set if its call ends with it.
func (t throttle) failed(e *Error, isLast bool) {
	switch {
	case e.Reason() == ledger.Overloaded:
		if needsThrottle(e.Detail, isLast) {
			t.refused(e.Detail)
		}
	case e.Code == connect.CodeDeadlineExceeded:
		t.update((*allowance).timedOut)
	case e.Detail != nil:
		t.accepted()
	}
}

// needsThrottle reports whether a refusal counts against the client's new work.
func needsThrottle(refusal *cofferv1.ErrorDetail, isLast bool) bool {
	// The rate limit of a key or a tenant says exactly when to return, and is no sign of a flood.
	if field := refusal.GetField(); field == "key" || field == "rate" {
		return false
	}

	// An import with 3,000 callers is refused now and then, and its retries get every call through. A throttle would give
	// their turns to newer calls.
	return refusal.GetFlood() || isLast
}

func (t throttle) refused(refusal *cofferv1.ErrorDetail) {
	if t.all == nil {
		return
	}

	t.all.mu.Lock()
	defer t.all.mu.Unlock()

	a := t.all.current(t.key)
	if a == nil {
		a = t.all.add(t.key)
	}
	a.refused(refusal)
}

// update changes the allowance, if there is one.
func (t throttle) update(change func(*allowance)) {
	if t.all == nil {
		return
	}

	t.all.mu.Lock()
	defer t.all.mu.Unlock()

	if a := t.all.current(t.key); a != nil {
		change(a)
	}
}
