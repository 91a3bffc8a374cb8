package store

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// A global limit (one counter for all subjects) would be a hot key for every budget that lists it. It is therefore
// divided into shares, and each bucket uses a share that few other buckets use. Part of the limit's maximum is
// allocated to shares, and the rest is kept for later requests. Each share has a counter of how much of its allocation
// is used.
//
// A share that runs out receives an eighth of the unallocated amount, so allocations get smaller as the limit fills
// up. When too little is unallocated, the unused parts of the other shares are reclaimed. No command is rejected while
// capacity remains, and usage never exceeds the maximum. After the limit changes, each share returns its unused part
// before its next use.

// shareDivisor determines the fraction of the unallocated amount that a share receives.
const shareDivisor = 8

// poolState caches the shares of a global limit for one period.
type poolState struct {
	use       ledger.Use
	tenant    string
	total     shareState // total allocated to all shares
	shares    [schema.Shares]*shareState
	allLoaded bool // all shares have been read
}

type shareState struct {
	key          schema.Key
	stored       kv.Value    // nil until the row is read with a read conflict
	schema.Share             // its field Given is the amount allocated to the share
	used         *countState // how much of the allocation is used; nil for the pool's total
	// read is set once the row is decoded, and dirty once it is modified. snapshotOnly is set if the row was read only
	// at snapshot isolation, without a read conflict.
	read, snapshotOnly, dirty bool
}

func (b *batch) pool(u *ledger.Use, tenant string) *poolState {
	return getOrCreate(&b.limits.pools, periodOf(u, tenant), func() *poolState {
		return &poolState{use: *u, tenant: tenant, total: shareState{key: b.s.keys.Shares(tenant, u)}}
	})
}

// remainingGlobal returns how much of a global limit a bucket may use. want is the requested amount; if possible, the
// bucket's share is first increased to cover it. If force is set, the amount is allocated even if that exceeds the
// limit, and other buckets get nothing until the excess has been returned.
func (b *batch) remainingGlobal(v *ledger.LimitView, bucket ledger.BucketID, want int64, force bool) (int64, error) {
	p := b.pool(&v.Use, bucket.Budget.Tenant)
	own := b.share(p, schema.ShareOf(bucket))
	own.used.prefetch(b.tx, false)
	if err := own.pin(b.tx); err != nil {
		return 0, err
	}
	used, err := own.used.wait(b.tx, false)
	if err != nil {
		return 0, err
	}
	if own.Version == v.Limit.Version && own.Given-used >= want {
		return own.Given - used, nil
	}
	if err := p.total.pin(b.tx); err != nil {
		return 0, err
	}
	if own.Version != v.Limit.Version {
		own.setAllocated(p, used)
	}
	if want > own.Given-used+v.Limit.Max-p.total.Given {
		left, err := b.reclaimShares(p, v.Limit.Max, want, force)
		if err != nil || (left < want && !force) {
			return left, err
		}
	}
	unallocated := v.Limit.Max - p.total.Given
	own.setAllocated(p, own.Given+max(want-(own.Given-used), unallocated/shareDivisor))
	own.Version = v.Limit.Version
	return own.Given - used, nil
}

// reclaimShares returns the total unused capacity of the limit. If that capacity covers the amount want, or if force
// is set, it also takes the unused part of each share back into the pool. It adds read conflicts only for the shares
// that it changes. A rejection needs none, because it is correct as of the transaction's read version.
func (b *batch) reclaimShares(p *poolState, maximum, want int64, force bool) (left int64, err error) {
	if err := b.readShares(p); err != nil {
		return 0, err
	}
	var used [schema.Shares]int64
	left = maximum - p.total.Given
	for i, st := range p.shares {
		if st != nil {
			if used[i], err = st.used.wait(b.tx, true); err != nil {
				return 0, err
			}
			left += st.Given - used[i]
		}
	}
	if left < want && !force {
		return left, nil
	}
	for i, st := range p.shares {
		if st != nil && st.Given != used[i] {
			if err := st.pin(b.tx); err != nil {
				return 0, err
			}
			st.used.prefetch(b.tx, false)
			st.setAllocated(p, used[i])
		}
	}
	return left, nil
}

// readShares reads all uncached shares and their counters at snapshot isolation.
func (b *batch) readShares(p *poolState) error {
	if p.allLoaded {
		return nil
	}
	rows, _, err := b.tx.Snapshot().Range(p.total.key.All(), kv.RangeOptions{}).Wait()
	if err != nil {
		return err
	}
	for _, row := range rows {
		_, _, i, err := b.s.keys.ReadShare(row.Key)
		if err != nil {
			return schema.Corrupt("share key", err)
		}
		if st := b.share(p, i); !st.read {
			if st.Share, err = schema.DecodeShare(row.Value); err != nil {
				return err
			}
			st.read, st.snapshotOnly = true, true
			st.used.prefetch(b.tx, true)
		}
	}
	p.allLoaded = true
	return nil
}

// share returns the state of share i, which may not have been read yet.
func (b *batch) share(p *poolState, i int) *shareState {
	if p.shares[i] == nil {
		p.shares[i] = &shareState{key: b.s.keys.Share(p.tenant, &p.use, i), used: b.count(&p.use, schema.ShareSubject(i), p.tenant)}
	}
	return p.shares[i]
}

// prefetch issues the reads of a share and its counter on first use, with read conflicts.
func (st *shareState) prefetch(tx kv.Tx) {
	if st.stored == nil {
		st.stored = tx.Get(st.key)
		st.used.prefetch(tx, false)
	}
}

// pin reads a share with a read conflict, or adds the conflict to an earlier snapshot read.
func (st *shareState) pin(tx kv.Tx) (err error) {
	switch {
	case !st.read:
		if st.stored == nil {
			st.stored = tx.Get(st.key)
		}
		st.Share, err = schema.AwaitShare(st.stored)
		st.read = err == nil
	case st.snapshotOnly:
		tx.AddReadConflict(kv.KeyRange(st.key))
		st.snapshotOnly = false
	}
	return err
}

// setAllocated sets a share's allocation and adjusts the pool's total.
func (st *shareState) setAllocated(p *poolState, given int64) {
	if given != st.Given {
		p.total.Given += given - st.Given
		st.Given, st.dirty, p.total.dirty = given, true, true
	}
}

func (p *poolState) flush(tx kv.Tx) {
	for _, st := range &p.shares {
		st.flush(tx)
	}
	p.total.flush(tx)
}

// flush writes the share if it was modified. The receiver may be nil.
func (st *shareState) flush(tx kv.Tx) {
	if st != nil && st.dirty {
		tx.Set(st.key, schema.EncodeShare(&st.Share))
	}
}
