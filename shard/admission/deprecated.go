package admission

import "github.com/coffer-ledger/coffer/ledger"

// Take is the former name of [Limit.Acquire].
//
// Deprecated: Use Acquire.
func (p *Limit) Take(tenant string, n int) (*Share, *ledger.Rejection) { return p.Acquire(tenant, n) }

// TakeMore is the former name of [Limit.AcquireMore].
//
// Deprecated: Use AcquireMore.
func (p *Limit) TakeMore(tenant string, held int, n int) (*Share, *ledger.Rejection) {
	return p.AcquireMore(tenant, held, n)
}

// TakeOwn is the former name of [Limit.AcquireExempt].
//
// Deprecated: Use AcquireExempt.
func (p *Limit) TakeOwn(n int) { p.AcquireExempt(n) }

// Give is the former name of [Limit.Release].
//
// Deprecated: Use Release.
func (p *Limit) Give(s *Share, n int) int64 { return p.Release(s, n) }

// Held is the former name of [Limit.Throttled].
//
// Deprecated: Use Throttled.
func (p *Limit) Held() uint64 { return p.Throttled() }

// Taken is the former name of [Limit.InUse].
//
// Deprecated: Use InUse.
func (p *Limit) Taken() int64 { return p.InUse() }
