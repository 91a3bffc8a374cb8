package client

import (
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// The pause before a bill is sent again doubles from firstBillPause. Coffer stores each rejection, so a rejected bill
// is tried less and less often.
const (
	firstBillPause       = time.Second
	maxBillPause         = 30 * time.Second
	maxRejectedBillPause = 24 * time.Hour
)

// total is a call's cost at one stage. Coffer decides which total stands, so each is safe to repeat.
type total struct {
	stage cofferv1.ChargeStage
	cost  int64
	usage *cofferv1.ModelUsage // never changed
}

func (t total) isFinal() bool { return t.stage == cofferv1.ChargeStage_CHARGE_STAGE_FINAL }

func (t total) equals(other total) bool {
	return t.stage == other.stage && t.cost == other.cost && proto.Equal(t.usage, other.usage)
}

// isNothing reports whether a call has ended without a cost and without tokens.
func (t total) isNothing() bool {
	return !t.isFinal() && t.cost == 0 && proto.Equal(t.usage, usageOf(nil, t.usage.GetModel()))
}

func (t total) request(id string) *cofferv1.SettleRequest {
	return &cofferv1.SettleRequest{JobId: id, Stage: t.stage, AmountMinor: &t.cost, Usage: t.usage}
}

// bill has the unsent totals of one call. The meter's lock guards it.
type bill struct {
	id string
	// totals is in the order of sending, and never empty. Coffer needs every final cost: a final 0 does not replace a final 40.
	totals []total

	sending    *billRequest // nil between two tries
	retry      *time.Timer
	pause      time.Duration
	isRejected bool
	isReturned bool // Flush has returned the rejection
}

func (b *bill) last() total { return b.totals[len(b.totals)-1] }

// add adds a total, and treats the bill as new. A final cost replaces the count.
func (b *bill) add(t total) {
	b.pause, b.isRejected, b.isReturned = 0, false, false
	b.totals = slices.DeleteFunc(b.totals, func(earlier total) bool { return !earlier.isFinal() })
	if !slices.ContainsFunc(b.totals, t.equals) {
		b.totals = append(b.totals, t)
	}
}

// billRequest is one try to send a bill's totals in their order, up to the first that fails.
type billRequest struct {
	bill        *bill
	wasReturned bool // the bill's isReturned when the try began

	done chan struct{}
	err  error // set before done is closed
}

func (r *billRequest) wait(ctx context.Context) error {
	select {
	case <-r.done:
		return r.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// billOf returns a call's bill, to which the caller must add a total. The caller holds m.mu.
func (m *Meter) billOf(id string) *bill {
	if m.bills[id] == nil {
		m.bills[id] = &bill{id: id}
	}
	return m.bills[id]
}

// sendBills starts sending the bills that match.
func (m *Meter) sendBills(matches func(*bill) bool) []*billRequest {
	m.mu.Lock()
	defer m.mu.Unlock()

	var requests []*billRequest
	for _, b := range m.bills {
		if matches(b) {
			requests = append(requests, m.send(b))
		}
	}
	return requests
}

// send starts sending a bill, or returns the try that is under way. The caller holds m.mu.
func (m *Meter) send(b *bill) *billRequest {
	if b.retry != nil {
		b.retry.Stop()
	}
	if b.sending == nil {
		b.sending = &billRequest{bill: b, wasReturned: b.isReturned, done: make(chan struct{})}
		go m.sendTotals(b.sending, b.totals[0])
	}
	return b.sending
}

func (m *Meter) sendTotals(request *billRequest, first total) {
	defer close(request.done)

	for t, hasMore := first, true; hasMore; {
		err := m.sendTotal(request.bill.id, t)
		t, hasMore, request.err = m.afterTotal(request.bill, t, err)
	}
}

// afterTotal records the result of a total. It returns the next total, or the error for which the bill is postponed.
func (m *Meter) afterTotal(b *bill, sent total, err error) (next total, hasMore bool, failure error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	// A later cost takes the place of one that Coffer rejects.
	rest := slices.DeleteFunc(slices.Clone(b.totals), sent.equals)
	if err != nil && (isTemporary(err) || len(rest) == 0) {
		m.postpone(b, err)
		return total{}, false, err
	}

	m.finished.Add(1)
	if len(rest) == 0 {
		delete(m.bills, b.id)
		return total{}, false, nil
	}
	b.totals = rest
	return rest[0], true, nil
}

// postpone schedules the next try of a bill. The caller holds m.mu.
func (m *Meter) postpone(b *bill, err error) {
	longest := maxRejectedBillPause
	if isTemporary(err) {
		longest = maxBillPause
	}
	b.pause = min(max(2*b.pause, firstBillPause), longest)
	b.sending, b.isRejected = nil, !isUnanswered(err)

	b.retry = time.AfterFunc(b.pause, func() {
		_ = m.change(func() {
			if m.bills[b.id] == b {
				m.send(b)
			}
		})
	})
}

// sendTotal returns an error if the total must be sent again.
func (m *Meter) sendTotal(id string, t total) (err error) {
	ctx := context.Background() // the caller's may be cancelled
	isOver := false

	if t.isNothing() {
		// After a rejection, the hold has ended already, or it will expire.
		err = meterRequest(ctx, m, m.client.ReleaseHold, &cofferv1.ReleaseHoldRequest{JobId: id})
		if !isUnanswered(err) {
			return nil
		}
	} else {
		// Beyond the debt cap, Coffer has recorded the cost for a case. After a rejected approval, a person has decided.
		err = meterRequest(ctx, m, m.client.Settle, t.request(id))
		isWrittenOff := t.cost == 0 && hasReason(err, ledger.ReservationNotFound, ledger.Gone)
		isOver = isWrittenOff || hasReason(err, ledger.DebtCapReached, ledger.ApprovalRejected)
	}

	if err != nil {
		m.observe(id, err)
	}
	if isOver {
		return nil
	}
	return err
}

func hasReason(err error, reasons ...ledger.Code) bool {
	return slices.Contains(reasons, ReasonOf(err))
}

// isUnanswered reports whether Coffer has neither accepted nor rejected a request, as in an outage or an overload.
func isUnanswered(err error) bool {
	var e *Error
	if !errors.As(err, &e) {
		return false
	}
	return e.Unknown || e.Detail == nil || e.handledAs().Info().Class == ledger.ClassRetry
}

// isTemporary reports whether an error says nothing against the bill itself.
func isTemporary(err error) bool {
	return isUnanswered(err) || hasReason(err, ledger.UpgradeRequired, ledger.Unauthenticated)
}
