package ledger

import (
	"math"
	"math/bits"
	"time"
)

// BudgetState is the lifecycle state of a budget. OPEN and FROZEN can alternate; CLOSED is terminal.
type BudgetState uint8

// Budget states. FROZEN and CLOSED reject new reservations. Existing reservations can be committed, released and
// refunded in every state.
const (
	BudgetOpen BudgetState = iota + 1
	BudgetFrozen
	BudgetClosed
)

func (s BudgetState) String() string {
	return [...]string{"", "OPEN", "FROZEN", "CLOSED"}[min(int(s), 3)]
}

// LateCommit is the policy for a Commit that arrives after Expire.
type LateCommit uint8

// Late-commit policies.
const (
	LateReject  LateCommit = iota // reject
	LateReclaim                   // take the amount from available again; reject if funds are insufficient
	LateCase                      // reject and open a case for manual review
)

func (p LateCommit) String() string {
	return [...]string{"REJECT", "RECLAIM", "CASE"}[min(int(p), 2)]
}

// Exhaustion is the policy that determines when a Reserve is rejected for insufficient funds.
type Exhaustion uint8

// Exhaustion policies.
const (
	Exact  Exhaustion = iota // reject only if all buckets together have too little
	Strict                   // reject as soon as the order's own bucket has too little
)

func (p Exhaustion) String() string { return [...]string{"EXACT", "STRICT"}[min(int(p), 1)] }

// Risk selects the kinds of review case that freeze a budget automatically; see package casefile.
type Risk uint8

// Risk classes.
const (
	RiskDefault Risk = iota // freeze if the ledger is inconsistent
	RiskStrict              // also freeze if an order is held twice, or paid but not committed
)

func (r Risk) String() string { return [...]string{"DEFAULT", "STRICT"}[min(int(r), 1)] }

// OnUnavailable selects the response to a Reserve that definitely failed because the store was unavailable.
type OnUnavailable uint8

// Unavailability policies.
const (
	FailClosed  OnUnavailable = iota // return an error
	SkipBenefit                      // return a result with Skipped set
)

func (p OnUnavailable) String() string {
	return [...]string{"FAIL_CLOSED", "SKIP_BENEFIT"}[min(int(p), 1)]
}

// OverCommit limits how far a Commit may exceed the reserved amount: by Percent of that amount or by Amount minor
// units, whichever is larger. The zero value allows no excess.
type OverCommit struct {
	Percent int32
	Amount  int64
}

// Limit returns the largest amount by which a Commit may exceed the reserved amount.
func (o OverCommit) Limit(reserved int64) int64 {
	hi, lo := bits.Mul64(uint64(reserved), uint64(o.Percent))
	if hi >= 100 {
		return math.MaxInt64
	}
	byPct, _ := bits.Div64(hi, lo, 100)
	return max(int64(min(byPct, math.MaxInt64)), o.Amount)
}

// DefaultMaxLifetime is the maximum lifetime of a reservation if its budget sets none.
const DefaultMaxLifetime = 7 * 24 * time.Hour

// MaxLifetimeLimit is the longest lifetime a budget may allow.
const MaxLifetimeLimit = 400 * 24 * time.Hour

// Bounds of the retention period, after which entries and settled orders are archived.
const (
	MinRetention = time.Minute
	MaxRetention = 100 * 365 * 24 * time.Hour
)

// Epoch is one generation of a budget's routing. Buckets is the number of buckets that receive new reservations. An
// existing reservation stays in the bucket in which it was made.
type Epoch struct {
	Number  uint32
	Buckets uint16
	// Retired is the number of higher-indexed buckets left over from earlier epochs. They take no new reservations,
	// but existing ones settle there, and their funds still belong to the budget.
	Retired uint16
	// ByOrder is set if the bucket follows the order alone, so that a cart's campaigns can meet on one node.
	ByOrder bool
}

// firstEpoch returns the epoch of a new budget. One bucket needs no rule.
func firstEpoch(buckets int, byOrder bool) Epoch {
	return Epoch{Number: 1, Buckets: uint16(buckets), ByOrder: byOrder && buckets > 1}
}

// Outdated reports whether a reshard would change the rule by which orders are routed.
func (e Epoch) Outdated() bool { return e.Buckets > 1 && !e.ByOrder }

// next returns the epoch that follows e, with the given number of buckets.
func (e Epoch) next(buckets uint16) Epoch {
	total := max(e.Buckets+e.Retired, buckets)
	return Epoch{Number: e.Number + 1, Buckets: buckets, Retired: total - buckets, ByOrder: true}
}

// Budget is a budget's definition and state; its money is in its buckets.
type Budget struct {
	ID       BudgetID
	Kind     BudgetKind
	Currency string
	State    BudgetState
	Policy   Policy
	// Limits holds the sorted names of the limits that apply to the budget.
	Limits  []string
	Epoch   Epoch
	Created time.Time
	// Version is 0 at creation and increases with each command that changes the budget. Changed is the idempotency key
	// of the last such command. That command's receipt links to the change before it.
	Version uint64
	Changed string
	// Final is the latest cutoff time at which balances were read. New entries get a later timestamp, so the balances
	// at that cutoff never change.
	Final time.Time
	// BecameCard is set for a wallet that had a history of its own when it got its first code.
	// Any other wallet with a code counts as a gift card from its creation.
	BecameCard *CardStart
	// Codeless is set for a wallet that has never had a code, and so is no gift card. Wallets that were created before
	// format 11 never have it.
	Codeless bool
	// Revoked is set for a gift card whose codes are all revoked, or held by erased customers. It pays nothing, even for a
	// call that names its wallet.
	Revoked bool
	// SoldWith is the order that has bought a gift card, if its sale has named one. FrozenUnpaid is set while the freeze that
	// stands is that order's.
	SoldWith     string
	FrozenUnpaid bool
	// Definition is the canonical form of the Create command, kept to make Create idempotent.
	Definition []byte
}

// CardStart is the point in a wallet's ledger from which reports count it as a gift card.
type CardStart struct {
	// Time is after every cutoff that was final then. No earlier entry has a later time, and no later entry an earlier one.
	Time time.Time
	// Seq is the last entry of the wallet as such, and Balances are those after it.
	Seq      uint64
	Balances Balances
}

// Route returns the bucket for a new reservation. It depends only on the budget, routing epoch, order and benefit, so
// a retry gets the same bucket.
func (b *Budget) Route(k OrderKey) BucketID {
	id := BucketID{Budget: b.ID}
	if b.Epoch.Buckets <= 1 {
		return id
	}

	// Indexes are dealt to the nodes in turn. The remainder therefore gives an order the same node in all budgets whose
	// number of buckets is a multiple of the number of nodes.
	if b.Epoch.ByOrder {
		id.Index = uint16(Hash64(1, b.ID.Tenant, k.Order) % uint64(b.Epoch.Buckets))
		return id
	}

	// The hash is reduced by multiplication (Lemire, "A fast alternative to the modulo reduction", 2016).
	x := Hash64(uint64(b.Epoch.Number)<<32, b.ID.Tenant, b.ID.Funder, b.ID.Key, k.Order, k.Benefit)
	id.Index = uint16((x >> 32) * uint64(b.Epoch.Buckets) >> 32)
	return id
}

// Buckets returns the number of active buckets, which are indexed from 0. It excludes retired buckets and the
// unallocated bucket.
func (b *Budget) Buckets() int { return int(b.Epoch.Buckets) }

// TotalBuckets returns the number of buckets created so far, active and retired. It excludes the unallocated bucket.
func (b *Budget) TotalBuckets() int { return int(b.Epoch.Buckets) + int(b.Epoch.Retired) }
