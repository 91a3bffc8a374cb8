package ledger

import (
	"fmt"
	"math"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Size limits. Every list and string that reaches the ledger is bounded.
const (
	// MaxIDBytes is the longest identifier (order, benefit, budget key, …).
	MaxIDBytes = 128
	// MaxBuckets is the largest number of buckets of a budget.
	MaxBuckets = 256
	// Unallocated is the index of the extra bucket that receives reversals after a budget is closed. No order is
	// routed to it.
	Unallocated = MaxBuckets
	// MaxSum bounds each balance of a bucket, so that the total over all buckets of a budget always fits in an int64.
	MaxSum = math.MaxInt64 / (MaxBuckets + 1)
	// MaxAttempts is the maximum number of attempts per benefit of an order.
	MaxAttempts = 16
	// MaxReceipts is the number of receipts after which an attempt accepts only a final commit, a release, a reclaim, a
	// refund of the whole remainder, or a reinstatement. Those commands are accepted up to 2*MaxReceipts.
	MaxReceipts = 64
	// MaxRepeats is the number of receipts after which an attempt rejects Extend, partial Commit and Reclaim with an
	// amount.
	MaxRepeats = 32
	// MaxRowReceipts bounds the total number of receipts in all attempts of one benefit, and thereby the size of the
	// benefit's row.
	MaxRowReceipts = 3 * MaxReceipts
	// MaxRefundReceipts bounds the refunds and reinstatements of a benefit of a whole order. They
	// do not count toward the limits above, because each of the order's lines can come back on its own.
	MaxRefundReceipts = 768
	// MaxEarlierBytes is the approximate row size above which no new attempt is accepted. It ensures that the row
	// fits in a store value even if the next attempt has the maximum size.
	MaxEarlierBytes = 20 << 10
)

// BudgetID identifies a budget. Funder is empty if the tenant itself pays.
type BudgetID struct {
	Tenant, Funder, Key string
}

// String returns "key" or "funder/key", without the tenant.
func (b BudgetID) String() string {
	if b.Funder == "" {
		return b.Key
	}
	return b.Funder + "/" + b.Key
}

// ParseBudget parses the output of [BudgetID.String].
func ParseBudget(tenant, s string) BudgetID {
	if funder, key, ok := strings.Cut(s, "/"); ok {
		return BudgetID{Tenant: tenant, Funder: funder, Key: key}
	}
	return BudgetID{Tenant: tenant, Key: s}
}

// IsZero reports whether no budget is named.
func (b BudgetID) IsZero() bool { return b.Key == "" }

// BucketID names one bucket of a budget.
type BucketID struct {
	Budget BudgetID
	Index  uint16
}

// String returns "budget#index".
func (b BucketID) String() string {
	if b.Index == Unallocated {
		return b.Budget.String() + "#unallocated"
	}
	return fmt.Sprintf("%s#%d", b.Budget, b.Index)
}

// ParseBucket parses the output of [BucketID.String] for a bucket of the given budget.
func ParseBucket(budget BudgetID, s string) (BucketID, bool) {
	for i := range MaxBuckets + 1 {
		if b := (BucketID{Budget: budget, Index: uint16(i)}); b.String() == s {
			return b, true
		}
	}
	return BucketID{}, false
}

// OrderKey identifies a reservation by its order and benefit.
type OrderKey struct {
	Tenant, Order, Benefit string
}

// String returns "order/benefit", without the tenant.
func (k OrderKey) String() string { return k.Order + "/" + k.Benefit }

// EveryTenant is the wildcard tenant in access rules. No new budget or wallet can be created under this name. Other
// commands accept it as a tenant, so that data that already exists under it stays accessible.
const EveryTenant = "*"

// CheckTenant validates the name of a new tenant.
func CheckTenant(field, s string) *Rejection {
	if s == EveryTenant {
		return Invalid(field, `"*"`, "the name of one tenant", "is the wildcard for all tenants")
	}
	return checkID(field, s)
}

// CheckID validates a caller-supplied identifier. The same rule applies to orders, charges, tasks and facts.
func CheckID(field, s string) *Rejection { return checkID(field, s) }

// CheckOptionalID is like CheckID, but accepts the empty string.
func CheckOptionalID(field, s string) *Rejection { return checkOptionalID(field, s) }

// checkID rejects an identifier that is empty, too long or not UTF-8, or that contains a control character.
func checkID(field, s string) *Rejection {
	switch {
	case s == "":
		return Invalid(field, s, "1 to 128 bytes", "must not be empty")
	case len(s) > MaxIDBytes:
		return Invalid(field, fmt.Sprintf("%.32q… (%d bytes)", s, len(s)), "128 bytes", "is too long")
	case !utf8.ValidString(s):
		return Invalid(field, fmt.Sprintf("%q", s), "UTF-8", "is not valid UTF-8")
	}
	for _, r := range s {
		if (r < ' ' || r > '~') && isControl(r) { // printable ASCII skips the table lookup
			return Invalid(field, fmt.Sprintf("%q", s), "no control characters", "contains a control character")
		}
	}
	return nil
}

// isControl reports whether r is a control character, a bidi control, or a line or paragraph separator.
func isControl(r rune) bool {
	return unicode.IsControl(r) || unicode.In(r, unicode.Bidi_Control, unicode.Zl, unicode.Zp)
}

func checkOptionalID(field, s string) *Rejection {
	if s == "" {
		return nil
	}
	return checkID(field, s)
}

// check validates a budget ID. Callers write it as "funder/key", so neither part may contain a slash.
func (b BudgetID) check(field string) *Rejection {
	if r := checkID("tenant", b.Tenant); r != nil {
		return r
	}
	if r := checkOptionalID(field, b.Funder); r != nil {
		return r
	}
	if r := checkID(field, b.Key); r != nil {
		return r
	}
	if strings.Contains(b.Funder, "/") || strings.Contains(b.Key, "/") {
		return Invalid(field, b.String(), "at most one slash, between funder and key", "contains a slash in its funder or key")
	}
	return nil
}

func (k OrderKey) check() *Rejection {
	if r := checkID("tenant", k.Tenant); r != nil {
		return r
	}
	if r := checkID(k.field(), k.Order); r != nil {
		return r
	}
	return checkID("benefit_key", k.Benefit)
}
