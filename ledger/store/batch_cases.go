package store

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// changeCases opens a review case when funds that are owed, such as a late commit, cannot be collected. It closes the
// case when the funds are collected.
func (b *batch) changeCases(row *rowState, d *ledger.Decision) error {
	if d.Attempt == nil || !d.Attempt.CaseOpened {
		return nil
	}
	if err := b.prefetchCases(); err != nil {
		return err
	}
	before, after := casefile.OfAttempt(row.Key, row.Attempt(d.Attempt.Number)), casefile.OfAttempt(row.Key, d.Attempt)
	return b.s.Cases.Change(b.tx, b.now, before, after, "the amount was later committed")
}

// prefetchCases reads, in one round trip, all cases that the batch's commands may change. It runs when the first
// command changes a case. Cases are rare but come in bursts, such as late payments after an outage.
func (b *batch) prefetchCases() error {
	var possible []casefile.Case
	for _, c := range b.unfetched {
		if target := resolveTarget(c); target != nil {
			c = target
		}
		if c.Approvable() {
			possible = append(possible, casefile.Case{Tenant: commandTenant(c), Kind: casefile.ApprovalAsked, Subject: approval.IDOf(c)})
		}
		row := b.rows[c.Key]
		for i := 0; row != nil && i < len(row.Attempts); i++ {
			attempt := row.Attempts[i]
			attempt.CaseOpened = true
			attempt.Leg.Lapsed++ // OfAttempt omits a case with a zero amount; the amount does not affect the ID
			possible = append(possible, casefile.OfAttempt(row.Key, &attempt)...)
		}
	}
	b.unfetched = nil
	if err := b.s.Cases.Prefetch(b.tx, nil, possible); !schema.IsCorrupt(err) {
		return err
	}
	return nil // only a command that needs the corrupt case fails
}
