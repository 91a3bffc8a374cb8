package books

import (
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxMerges bounds the successive merges that credits follow, which only a damaged row could make endless.
const maxMerges = 64

// applyToWallet applies a decision that has no receipt.
func (b *Books) applyToWallet(k *Bucket, d *ledger.BudgetDecision, actor string) {
	for i := range d.Entries {
		b.appendEntry(k, &d.Entries[i].Entry, actor)
	}
	b.setGrants(k, d.Grants, d.Lapsed, d.Wallet)
	b.alert(k)
}

// Merged is a wallet that was merged, and the wallet that now holds its credits.
type Merged struct {
	books          *Books
	old, successor *Bucket
	recalled       bool
}

// Merged loads the successor of a loaded bucket, which may be nil. It returns nil if there is none, and from format 5
// on, where decisions follow merges themselves.
func (b *Books) Merged(wallet *ledger.Bucket, format uint64) (m *Merged, err error) {
	if format >= schema.Format5 || wallet == nil || wallet.MergedInto().IsZero() {
		return nil, nil
	}
	m = &Merged{books: b, old: b.buckets[wallet.ID]}
	for range maxMerges {
		if m.successor, err = b.Bucket(ledger.BucketID{Budget: wallet.MergedInto()}); err != nil {
			return nil, err
		}
		wallet = &m.successor.Value
		if !m.successor.Exists {
			break
		}
		if wallet.MergedInto().IsZero() {
			b.renew(wallet, format)
			return m, nil
		}
	}
	return nil, schema.Corrupt("bucket "+m.old.Value.ID.String(), errors.New("its merges lead to no wallet"))
}

// Fetch brings back the credits that the decision d on the attempt a needs, and reports whether to decide again. It first
// recalls those that the attempt has returned.
func (m *Merged) Fetch(d *ledger.Decision, a *ledger.Attempt, actor string) bool {
	r := d.Rejection
	lacks := r != nil && !r.Replayed && (r.Code == ledger.InsufficientBudget || r.Code == ledger.DebtCapReached)
	if takes := d.Entry != nil && d.Entry.Delta.Available < 0; (lacks || takes) && a != nil && !m.recalled {
		m.recalled = true
		out, in := ledger.RecallCredits(&m.successor.Value, &m.old.Value, a, m.books.now)
		m.apply(m.successor, m.old, &out, &in, actor)
		return true
	}
	if !lacks {
		return false
	}
	missing := r.Requested - r.Available
	return m.move(m.successor, m.old, missing, missing, a, actor)
}

// Settle passes the old wallet's credits on, and repays the debt that the attempt a has left. m and a may be nil.
func (m *Merged) Settle(a *ledger.Attempt, actor string) {
	if m == nil {
		return
	}
	if debt := m.old.Value.Debt(); debt > 0 && a != nil {
		m.move(m.successor, m.old, 1, debt, a, actor)
	}
	m.move(m.old, m.successor, 1, ledger.MaxSum, nil, actor)
}

// move moves up to most credits, unless fewer than least can move.
func (m *Merged) move(from, to *Bucket, least, most int64, payee *ledger.Attempt, actor string) bool {
	out, in, moved := ledger.MoveCredits(&from.Value, &to.Value, most, payee, m.books.now)
	if moved < max(least, 1) {
		return false
	}
	m.apply(from, to, &out, &in, actor)
	return true
}

func (m *Merged) apply(from, to *Bucket, out, in *ledger.BudgetDecision, actor string) {
	if len(in.Entries) == 0 {
		return
	}
	m.books.Applying = true
	m.books.applyToWallet(from, out, actor)
	m.books.applyToWallet(to, in, actor)
	m.books.Applying = false
}

// renew brings a wallet's plans up to date before a command is decided. It does nothing for other buckets.
func (b *Books) renew(bucket *ledger.Bucket, format uint64) {
	if !bucket.RenewalDue(b.now) {
		return
	}
	k, d := b.buckets[bucket.ID], ledger.RenewAtFormat(bucket, b.now, format)
	b.Applying = true
	b.applyToWallet(k, &d, "") // a renewal has no actor, whichever command triggers it
	b.Applying = false
}
