package approvals

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// A request is due when it expires. That of a redemption is also due as soon as it ends without its grant, because a
// campaign has paid for it. The return is a transaction of its own, so that no vote has to compete for a busy campaign.

// maxReleasedByVote is the number of due requests that the denial of a redemption handles, so that the voter sees its effect.
const maxReleasedByVote = 32

// OnEnd sets the function that returns what was paid in advance for requests that may have ended. It must be idempotent.
// Call OnEnd before any other method.
func (s *Approvals) OnEnd(release func(context.Context, []approval.Request) error) {
	s.release = &release
}

// payingOrder returns the ID of the order that pays for the grant that r requests, or "".
func payingOrder(r *approval.Request) string {
	order, _ := r.Command.PayingOrder()
	return order.Order
}

// queueRelease makes the request next due now if it ends the redemption old, or takes its place under the same key.
func (s *Approvals) queueRelease(tx kv.Tx, now time.Time, old, next *approval.Request) {
	if old == nil || payingOrder(old) == "" {
		return
	}

	// Another command that needs no approval leaves the request done, so DONE proves no grant.
	stillWaits := next.State == approval.Open && payingOrder(next) != ""
	if old.State != approval.Open || stillWaits {
		return
	}

	due := *next
	due.Expires = now
	tx.Set(s.keys.ApprovalDue(&due), nil)
}

// Expire handles up to n due entries of due.LaneApprovals of a tenant. It closes the cases of expired requests, and
// has their redemptions returned.
func (s *Approvals) Expire(ctx context.Context, tenant string, n int) (expired int, err error) {
	now := s.db.Now()
	entries, requests, err := s.readDue(ctx, tenant, now, n)
	if err != nil || len(entries) == 0 {
		return 0, err
	}

	if s.release != nil {
		if err := (*s.release)(ctx, requests); err != nil {
			return 0, err
		}
	}
	return len(entries), s.closeDue(ctx, now, entries, requests)
}

// readDue returns due entries, and the request of each.
func (s *Approvals) readDue(
	ctx context.Context, tenant string, now time.Time, n int,
) (entries []kv.KeyValue, requests []approval.Request, err error) {
	due := s.keys.DueBy(schema.LaneApproval, queue.Place{Tenant: tenant}, now)

	err = s.db.Read(ctx, func(r kv.Reader) error {
		entries, _, err = r.Range(due, kv.RangeOptions{Limit: n}).Wait()
		if err != nil {
			return err
		}

		for i := range entries { // they outlive the transaction
			entries[i] = kv.KeyValue{Key: append([]byte(nil), entries[i].Key...)}
		}
		requests, err = schema.Approvals.ResolveAll(s.keys, r, entries)
		return err
	})
	return entries, requests, err
}

// closeDue removes the entries whose requests are still as they were read, and closes the cases of those that have expired.
func (s *Approvals) closeDue(ctx context.Context, now time.Time, entries []kv.KeyValue, read []approval.Request) error {
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		requests, err := schema.Approvals.ResolveAll(s.keys, tx, entries)
		if err != nil {
			return err
		}

		closing := map[string]bool{} // a request can have two entries
		var open []casefile.Case
		for i := range requests {
			r := &requests[i]
			if r.Version != read[i].Version || r.State != read[i].State {
				continue
			}

			tx.Clear(entries[i].Key)
			if r.Status(now) == approval.Expired && !closing[r.ID] {
				closing[r.ID] = true
				open = append(open, r.Cases()...)
			}
		}
		return s.cases.Change(tx, now, open, nil, "the request has expired")
	})
}
