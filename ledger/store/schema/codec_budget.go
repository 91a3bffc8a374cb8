package schema

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Encoding versions of a wallet's bucket.
const (
	bucketWithGrants = 2 // the wallet has, or had, grants
	bucketWithLapsed = 3 // adds the list of lapsed credits; requires store format 3
	bucketWithState  = 4 // adds a ledger.WalletState
)

// Tags of a bucket.
const (
	bucketPeriods tag = iota + 1
	bucketMergedInto
	bucketRepayments
	bucketLots
	bucketNotices
	bucketHeld
	bucketNextEnds // Plan.NextEnd (format 6)
	bucketAlerted
	bucketPlanPrices
	bucketBooks
	bucketPlansSold   // format 8
	bucketOverages    // format 10
	bucketMoreAlerted // format 10
)

// Tags of both a budget and a budget receipt.
const (
	budgetAlert tag = iota + 1
	budgetSettleIntoDebt
	budgetByOrder  // Epoch.ByOrder (format 6)
	budgetDiscount // format 9
	budgetBilling  // format 10
)

// Tags of a budget alone.
const (
	budgetBecameCard   tag = iota + 10 // format 6
	budgetCodeless                     // format 11
	budgetRevoked                      // format 11
	budgetSoldWith                     // format 11
	budgetFrozenUnpaid                 // format 11
)

func (e *enc) alert(t tag, p *ledger.Policy) {
	e.tagged(t, p.AlertBelow != 0, func() { e.svarint(p.AlertBelow) })
}

func (d *dec) alert(t tag, p *ledger.Policy) {
	d.tagged(t, func() { p.AlertBelow = d.svarint() })
}

// billing writes a wallet's stated zeros and further alerts.
func (e *enc) billing(t tag, p *ledger.Policy) {
	e.tagged(t, p.Zeros != 0 || p.MoreAlerts != nil, func() {
		e.uvarint(uint64(p.Zeros))
		e.sparse(p.MoreAlerts.List())
	})
}

func (d *dec) billing(t tag, p *ledger.Policy) {
	d.tagged(t, func() {
		p.Zeros = ledger.StatedZeros(d.bounded(uint64(ledger.AllStatedZeros)))

		var more ledger.MoreAlerts
		d.sparse(more[:])
		if more != (ledger.MoreAlerts{}) {
			p.MoreAlerts = &more
		}
	})
}

func (e *enc) discount(t tag, p *ledger.Policy) {
	e.tagged(t, p.Discount != "", func() {
		e.str(p.Discount)
		e.flag(p.Automatic)
	})
}

func (d *dec) discount(t tag, p *ledger.Policy) {
	d.tagged(t, func() { p.Discount, p.Automatic = d.str(), d.flag() })
}

// EncodeBucket encodes a bucket's balances.
func EncodeBucket(b *ledger.Bucket) []byte {
	e := enc(make([]byte, 0, 96+32*len(b.Grants)))
	grants := b.Grants
	if b.Lots != nil {
		grants = nil // they are derived
	}
	version := uint64(CodecVersion)
	switch {
	case b.Wallet != nil:
		version = bucketWithState
	case len(b.Lapsed) > 0:
		version = bucketWithLapsed
	case b.Grants != nil:
		version = bucketWithGrants
	}
	e.uvarint(version)
	e.balances(&b.Balances)
	e.uvarint(b.Seq)
	e = append(e, b.Hash[:]...)
	e.time(b.Time)
	if version >= bucketWithGrants {
		e.grants(grants)
	}
	if version >= bucketWithLapsed {
		e.grants(b.Lapsed)
	}
	if version >= bucketWithState {
		e.walletState(b.Wallet)
		e.tagged(bucketPeriods, len(b.Wallet.Periods) > 0, func() { e.planPeriods(b.Wallet.Periods) })
		e.tagged(bucketMergedInto, b.Wallet.MergedInto != "", func() { e.str(b.Wallet.MergedInto) })
		e.tagged(bucketRepayments, len(b.Wallet.Repayments) > 0, func() { e.repayments(b.Wallet.Repayments) })
		e.tagged(bucketLots, b.Lots != nil, func() { e.walletLots(b) })
		e.notices(b.Wallet.Plans)
		e.held(bucketHeld, b.Wallet.Held)
		e.nextEnds(bucketNextEnds, b.Wallet.Plans)
		e.alerted(b.Wallet.Alerted)
		e.planPrices(bucketPlanPrices, b.Wallet.Plans)
		e.books(b.Books())
		e.plansSold(bucketPlansSold, b.Wallet.Plans)
		e.overages(bucketOverages, b.Wallet.Plans)
		e.moreAlerted(&b.Wallet.Alerted)
	}
	return e
}

// DecodeBucket decodes a bucket's balances.
func DecodeBucket(id ledger.BucketID, v []byte) (ledger.Bucket, error) {
	d, version := newVersionedDec(v, bucketWithState)
	b := ledger.Bucket{ID: id, Balances: d.balances(), Seq: d.uvarint(), Hash: d.hash(), Time: d.time()}
	if version >= bucketWithGrants {
		b.Grants = d.grants()
	}
	if version >= bucketWithLapsed {
		b.Lapsed = d.grants()
	}
	if version >= bucketWithState {
		b.Wallet = d.walletState()
		d.tagged(bucketPeriods, func() { b.Wallet.Periods = d.planPeriods() })
		d.tagged(bucketMergedInto, func() { b.Wallet.MergedInto = d.str() })
		d.tagged(bucketRepayments, func() { b.Wallet.Repayments = d.repayments() })
		d.tagged(bucketLots, func() { d.walletLots(&b) })
		d.notices(b.Wallet.Plans)
		b.Wallet.Held = d.held(bucketHeld)
		d.nextEnds(bucketNextEnds, b.Wallet.Plans)
		b.Wallet.Alerted = d.alerted()
		d.planPrices(bucketPlanPrices, b.Wallet.Plans)
		d.books(b.Lots)
		d.plansSold(bucketPlansSold, b.Wallet.Plans)
		d.overages(bucketOverages, b.Wallet.Plans)
		d.moreAlerted(&b.Wallet.Alerted)
	}
	return b, d.end()
}

// Encoding versions of a budget. EncodeBudget picks the oldest version that can represent the budget. Each version
// includes the fields of the earlier ones, except that budgetWithRetired omits the wallet fields of budgetWithKind.
const (
	budgetWithKind    = 2
	budgetWithRetired = 3
	budgetWithFinal   = 4
	budgetWithLimits  = 5
	budgetWithGrace   = 6
	budgetWithVersion = 7
	budgetWithArchive = 8
	budgetWithRegion  = 9
)

// policy writes the original policy fields; extendedPolicy writes those added later.
func (e *enc) policy(p *ledger.Policy) {
	e.uvarint(uint64(p.LateCommit))
	e.uvarint(uint64(p.Exhaustion))
	e.uvarint(uint64(p.OnUnavailable) | uint64(p.Risk)<<1) // Risk was added later, in the spare bits of this field
	e.svarint(int64(p.OverCommit.Percent))
	e.svarint(p.OverCommit.Amount)
	e.str(p.ReversalSink.Funder)
	e.str(p.ReversalSink.Key)
	e.svarint(p.MaxLifetime.Milliseconds())
}

func (e *enc) extendedPolicy(p *ledger.Policy) {
	e.str(p.DisplayName)
	e.time(p.Starts)
	e.time(p.Ends)
	e.svarint(int64(p.AlertSpent))
	e.duration(p.AlertDry)
}

func (d *dec) policy(tenant string, p *ledger.Policy) {
	p.LateCommit = ledger.LateCommit(d.bounded(uint64(ledger.LateCase)))
	p.Exhaustion = ledger.Exhaustion(d.bounded(uint64(ledger.Strict)))
	packed := d.bounded(uint64(ledger.SkipBenefit) | uint64(ledger.RiskStrict)<<1)
	p.OnUnavailable, p.Risk = ledger.OnUnavailable(packed&1), ledger.Risk(packed>>1)
	p.OverCommit.Percent = int32(d.svarint())
	p.OverCommit.Amount = d.svarint()
	if sink := (ledger.BudgetID{Tenant: tenant, Funder: d.str(), Key: d.str()}); !sink.IsZero() {
		p.ReversalSink = sink
	}
	p.MaxLifetime = time.Duration(d.svarint()) * time.Millisecond
}

func (d *dec) extendedPolicy(p *ledger.Policy) {
	p.DisplayName, p.Starts, p.Ends = d.str(), d.time(), d.time()
	p.AlertSpent, p.AlertDry = int32(d.svarint()), d.duration()
}

// EncodeBudget encodes a budget's definition.
func EncodeBudget(b *ledger.Budget) []byte {
	var e enc
	version := uint64(CodecVersion)
	p := &b.Policy
	switch {
	case p.Region != "":
		version = budgetWithRegion
	case p.Retention != 0:
		version = budgetWithArchive
	case b.Version != 0 || p.DisplayName != "" || !p.Starts.IsZero() || !p.Ends.IsZero() || p.AlertSpent != 0 || p.AlertDry != 0:
		version = budgetWithVersion
	case p.RefundGrace != 0:
		version = budgetWithGrace
	case len(b.Limits) > 0:
		version = budgetWithLimits
	case !b.Final.IsZero():
		version = budgetWithFinal
	case b.Kind != ledger.KindPromotion:
		version = budgetWithKind
	case b.Epoch.Retired != 0:
		version = budgetWithRetired
	}
	e.uvarint(version)
	e.str(b.Currency)
	e.uvarint(uint64(b.State))
	e.policy(p)
	e.uvarint(uint64(b.Epoch.Number))
	e.uvarint(uint64(b.Epoch.Buckets))
	e.time(b.Created)
	e.raw(b.Definition)
	if version == budgetWithKind || version >= budgetWithFinal {
		e.uvarint(uint64(b.Kind))
		e.svarint(p.Overdraft)
		e.svarint(p.DebtCap)
	}
	if version >= budgetWithRetired {
		e.uvarint(uint64(b.Epoch.Retired))
	}
	if version >= budgetWithFinal {
		e.time(b.Final)
	}
	if version >= budgetWithLimits {
		e.strs(b.Limits)
	}
	if version >= budgetWithGrace {
		e.duration(p.RefundGrace)
	}
	if version >= budgetWithVersion {
		e.uvarint(b.Version)
		e.str(b.Changed)
		e.extendedPolicy(p)
	}
	if version >= budgetWithArchive {
		e.duration(p.Retention)
	}
	if version == budgetWithRegion {
		e.str(p.Region)
	}
	e.alert(budgetAlert, p)
	e.mark(budgetSettleIntoDebt, p.SettleIntoDebt)
	e.mark(budgetByOrder, b.Epoch.ByOrder)
	e.discount(budgetDiscount, p)
	e.billing(budgetBilling, p)
	e.tagged(budgetBecameCard, b.BecameCard != nil, func() {
		e.time(b.BecameCard.Time)
		e.uvarint(b.BecameCard.Seq)
		e.balances(&b.BecameCard.Balances)
	})
	e.mark(budgetCodeless, b.Codeless)
	e.mark(budgetRevoked, b.Revoked)
	e.tagged(budgetSoldWith, b.SoldWith != "", func() { e.str(b.SoldWith) })
	e.mark(budgetFrozenUnpaid, b.FrozenUnpaid)
	return e
}

// DecodeBudget decodes a budget's definition.
func DecodeBudget(id ledger.BudgetID, v []byte) (*ledger.Budget, error) {
	d, version := newVersionedDec(v, budgetWithRegion)
	b := &ledger.Budget{ID: id}
	d.budgetHead(version, b)

	p := &b.Policy
	if version >= budgetWithRetired {
		if b.Epoch.Retired = uint16(d.bounded(ledger.MaxBuckets - uint64(b.Epoch.Buckets))); b.Epoch.Retired == 0 && version == budgetWithRetired {
			d.fail(ErrValue) // EncodeBudget uses version 1 for such a budget
		}
	}
	if version >= budgetWithFinal {
		b.Final = d.time()
	}
	if version >= budgetWithLimits {
		b.Limits = d.strs(ledger.MaxLimits)
	}
	if version >= budgetWithGrace {
		if p.RefundGrace = d.duration(); p.RefundGrace == 0 && version == budgetWithGrace {
			d.fail(ErrValue) // EncodeBudget uses an earlier version for such a budget
		}
	}
	if version >= budgetWithVersion {
		b.Version, b.Changed = d.uvarint(), d.str()
		d.extendedPolicy(p)
	}
	if version >= budgetWithArchive {
		p.Retention = d.duration()
	}
	if version == budgetWithRegion {
		if p.Region = d.str(); p.Region == "" {
			d.fail(ErrValue) // EncodeBudget uses an earlier version for such a budget
		}
	}
	d.alert(budgetAlert, p)
	p.SettleIntoDebt = d.mark(budgetSettleIntoDebt)
	b.Epoch.ByOrder = d.mark(budgetByOrder)
	d.discount(budgetDiscount, p)
	d.billing(budgetBilling, p)
	d.tagged(budgetBecameCard, func() {
		b.BecameCard = &ledger.CardStart{Time: d.time(), Seq: d.uvarint(), Balances: d.balances()}
	})
	b.Codeless = d.mark(budgetCodeless)
	b.Revoked = d.mark(budgetRevoked)
	d.tagged(budgetSoldWith, func() { b.SoldWith = d.str() })
	b.FrozenUnpaid = d.mark(budgetFrozenUnpaid)
	return b, d.end()
}

// IsBudgetOfOtherKind reports whether a budget's row has another kind, at a fraction of the cost of [DecodeBudget]. It
// returns false if the kind cannot be read.
func IsBudgetOfOtherKind(v []byte, kind ledger.BudgetKind) bool {
	d, version := newVersionedDec(v, budgetWithRegion)

	var b ledger.Budget
	d.budgetHead(version, &b)
	return d.err == nil && b.Kind != kind
}

// budgetHead decodes the fields of a budget up to those that come with its kind.
func (d *dec) budgetHead(version uint64, b *ledger.Budget) {
	b.Currency = d.str()
	b.State = ledger.BudgetState(d.bounded(uint64(ledger.BudgetClosed)))
	if b.State == 0 {
		d.fail(ErrValue)
	}
	p := &b.Policy
	d.policy(b.ID.Tenant, p)
	b.Epoch.Number = uint32(d.bounded(1<<32 - 1))
	b.Epoch.Buckets = uint16(d.bounded(ledger.MaxBuckets))
	if b.Epoch.Buckets == 0 {
		d.fail(ErrValue)
	}
	b.Created = d.time()
	b.Definition = d.raw()
	if version == budgetWithKind || version >= budgetWithFinal {
		if b.Kind = ledger.BudgetKind(d.bounded(uint64(ledger.KindWallet))); b.Kind == ledger.KindPromotion && version == budgetWithKind {
			d.fail(ErrValue) // EncodeBudget uses version 1 for such a budget
		}
		p.Overdraft, p.DebtCap = d.svarint(), d.svarint()
	}
}
