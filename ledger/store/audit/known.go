package audit

import (
	"context"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// A tampered ledger is never repaired. Once an operator acknowledges the exact damage, the audit lists the damage in
// Report.Known and ignores the receipts, pointers and moves that reference the affected entries. All other checks on
// the bucket still apply.

// span is an inclusive range of sequence numbers.
type span struct{ first, last uint64 }

// isDamaged reports whether an entry is known to be missing or altered.
func (k *bucketRef) isDamaged(seq uint64) bool {
	return k != nil && slices.ContainsFunc(k.damaged, func(s span) bool { return s.first <= seq && seq <= s.last })
}

// readDismissed collects the integrity cases that an operator has closed. readCases reports unreadable ones.
func (a *audit) readDismissed(ctx context.Context) error {
	return a.scan(ctx, "cases", a.s.keys.Table(schema.TableCase).All(), func(row kv.KeyValue) error {
		c, err := schema.Cases.Decode(a.s.keys, row)
		ofIntegrity := err == nil && (c.Kind == casefile.ChainBreak || c.Kind == casefile.BalanceDrift)
		if ofIntegrity && c.Dismissed {
			id := caseID{c.Tenant, c.Subject}
			a.dismissed[id] = append(a.dismissed[id], *c)
		}
		return nil
	})
}

// reporterFor returns the function that reports problems in a bucket's ledger. If one of the bucket's dismissed cases
// acknowledges exactly the problems that the ledger has, reporterFor adds a line to Report.Known and returns a
// function that does nothing.
func (a *audit) reporterFor(ctx context.Context, k *bucketAudit) (func(checkID, string, ...any), error) {
	dismissed := a.dismissed[caseID{k.ID.Budget.Tenant, k.ID.String()}]
	if len(dismissed) == 0 || a.exact {
		return a.report, nil
	}
	var replay BucketReplay
	if err := a.s.replayBucket(ctx, &k.Bucket, k.budget.Policy.Floor(), 0, replayScope{}, &replay); err != nil {
		return nil, err
	}
	c := replay.Case("")
	for i := range dismissed {
		if c.ID() == dismissed[i].ID() && c.Settled(&dismissed[i]) {
			k.damaged, k.budget.damaged = replay.damaged, k.budget.damaged || len(replay.damaged) > 0
			a.damaged[k.ID] = k.damaged
			a.rep.Known = append(a.rep.Known, fmt.Sprintf("%s: %s; closed at %s: %s", c.ID(), dismissed[i].Evidence, formatMillis(dismissed[i].Closed.UnixMilli()), dismissed[i].Resolution))
			return func(checkID, string, ...any) {}, nil
		}
	}
	return a.report, nil
}
