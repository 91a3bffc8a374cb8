package ledger

import (
	"slices"
	"time"
)

// Step holds the extra arguments of a command on one benefit that runs as part of a change to a whole order.
type Step struct {
	// Fence is a fencing token. The step is rejected unless it equals Reservation.Fence, so a delayed step from an
	// earlier phase or revision has no effect.
	Fence uint64
	// Revision is the revision of the order's cart that the step belongs to.
	Revision uint64
	// Expires is the expiry that an Adjust sets. It never shortens a hold, unless Undo is set.
	Expires time.Time
	// Credits lists the limit usage that other steps of the same change will release once all increases have succeeded.
	// A step that increases a hold may count this usage as already released.
	Credits []LimitCredit
	// Undo is set if the step rolls back an earlier step. If the rollback increases a hold, it is not checked against
	// the budget's state or limits. Discard is set if the attempt has never been part of an accepted cart.
	Undo, Discard bool
	// Swap is set if an earlier step in the same transaction returned money to the budget. That money may be in another
	// bucket, so this step may pull funds from other buckets even under the Strict exhaustion policy.
	Swap bool
	// Continues is the hold that this Reserve replaces in the same transaction. The new hold has different attributes
	// and the same or a lower amount. Because it takes no additional money, it is not checked against the state of the
	// budget or the coupon code, or against limit counters that the old hold already uses.
	Continues *Attempt
	// Retake makes an Adjust hold an ended amount again for a commit, if the budget's LateCommit policy allows it.
	// On a Reinstate, it says that the money is spent again for a new payment, and not because its return was undone.
	// Reported is set if that commit is for a reported success, which has a case of its own if the step is rejected.
	Retake, Reported bool
	// Reclaim is set for the retake of a repair. A person has decided on it, so the policy does not apply.
	Reclaim bool
	// Exact makes a Commit spend exactly its Amount, even if that is zero.
	Exact bool
	// Refunded is how much of the benefit was refunded when the quote of a Commit was made. The quote omits that part.
	Refunded int64
	// Relabel makes an Adjust replace the attempt's attributes with those of the command. They may differ only in names
	// that no limit or code reads.
	Relabel bool
	// FromCart is set for the retake of a revision that HoldCart has made, which only LateCase stops.
	FromCart bool
	// Sale is what the receipt of a Commit records, or nil.
	Sale *OrderTotal
}

// LimitCredit is an amount of usage to be released from one limit counter. The limit's name, the subject and the start
// of the window identify the counter.
type LimitCredit struct {
	Limit, Subject string
	Window         time.Time
	Amount         int64
}

// Credit returns how much usage the step may count as already released from the limit counter that u and the
// attributes identify. It returns MaxSum if the step is exempt from that limit, and 0 if s is nil.
func (s *Step) Credit(u *Use, attributes []Attribute) (n int64) {
	if s == nil {
		return 0
	}

	alreadyCounted := s.Continues != nil && s.Continues.usesCounter(u, attributes)
	if s.Undo || alreadyCounted {
		return MaxSum
	}

	for i := range s.Credits {
		c := &s.Credits[i]
		sameCounter := c.Limit == u.Limit && c.Window.Equal(u.Window) && c.Subject == u.Subject(attributes)
		if sameCounter {
			n += c.Amount
		}
	}
	return n
}

// usesCounter reports whether the attempt already counts in the limit counter that u and the attributes identify.
func (a *Attempt) usesCounter(u *Use, attributes []Attribute) bool {
	return slices.ContainsFunc(a.Uses, func(existing Use) bool {
		// A limit that was deleted and created again under its name has new counters.
		sameLimit := existing.Limit == u.Limit && existing.Created.Equal(u.Created)
		return sameLimit && existing.Window.Equal(u.Window) && existing.Subject(a.Attributes) == u.Subject(attributes)
	})
}
