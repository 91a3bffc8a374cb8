package sums

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// endedKey is the key of the groups of wallets whose balance is the price of credits that have ended, but are not written
// off yet. They have it as their breakage, and no other figure.
const endedKey = "$ended"

func (g *group) ofEnded() bool { return g.ofWallets() && g.key == endedKey }

// emitEnded adds a block's breakage to that balance, from the last moment of its credits until the block.
//
// A plan's 15.00 end with January, and are written off at 00:07. The balance is 15.00 from 23:59:59.999 until then.
func emitEnded(own group, b *ledger.Block, emit func(*change)) {
	own.key = endedKey
	add := func(at, money int64) {
		c := change{group: own, at: at}
		c.money()[lots.Breakage] = money
		c.count(money)
		emit(&c)
	}

	for _, e := range b.Ended {
		if mayCrossPeriods := !e.At.After(b.Time); mayCrossPeriods {
			add(e.At.UnixMilli()-1, e.Money)
			add(b.Time.UnixMilli(), -e.Money)
		}
	}
}

// Expired is the times at which a period may end, for the ledger to know all credits that have ended with it.
type Expired struct{ after, before time.Time }

// Covers reports whether a period ends at such a time.
func (e Expired) Covers(p report.Period) bool {
	end := p.Cutoff.Add(time.Millisecond)
	return end.UnixMilli()%quarter == 0 && end.After(e.after) && end.Before(e.before)
}

// ReadExpired returns the times from the store's raise to format 8 until the one that expiry has reached. It holds for the
// blocks that are read afterwards.
func (s *Store) ReadExpired(ctx context.Context) (Expired, error) {
	var raised time.Time
	err := s.db.Read(ctx, func(r kv.Reader) (err error) {
		raised, err = schema.AwaitCutoff(r.Get(s.keys.Meta(schema.MetaRaisedTo8)))
		return err
	})
	if err != nil {
		return Expired{}, err
	}

	reached := s.db.Now()
	oldest, found, err := s.views.OldestDue(ctx)
	if err != nil {
		return Expired{}, unlessCorrupt(err) // the other figures do not depend on the expiry index
	}
	if found && oldest.Before(reached) {
		reached = oldest
	}
	return Expired{after: raised, before: reached.Add(-ledger.RenewalSpread)}, nil
}
