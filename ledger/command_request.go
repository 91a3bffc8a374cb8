package ledger

import (
	"slices"
	"strconv"
	"time"
)

// Amount returns the amount_minor of a FUND, DEFUND or MOVE request, or false if the request has none.
func (r *BudgetReceipt) Amount() (int64, bool) { return requestInt(r.Op, r.Request, "amount_minor") }

// Buckets returns the bucket count of a RESHARD request, or false if the request has none.
func (r *BudgetReceipt) Buckets() (int64, bool) { return requestInt(r.Op, r.Request, "buckets") }

// FirstBuckets returns the budget's initial bucket count, or 0 if its definition cannot be decoded.
func (b *Budget) FirstBuckets() int {
	v, ok := requestInt(OpCreate, b.Definition, "buckets")
	if !ok || v < 1 || v > MaxBuckets {
		return 0
	}
	return int(v)
}

// FirstOverCommit returns the budget's initial over-commit policy, or zero if its definition cannot be decoded.
func (b *Budget) FirstOverCommit() OverCommit {
	percent, _ := requestInt(OpCreate, b.Definition, "policy.over_commit.percent")
	amount, _ := requestInt(OpCreate, b.Definition, "policy.over_commit.amount_minor")
	return OverCommit{Percent: int32(percent), Amount: amount}
}

// requestField returns a field of a canonical request of any version. It returns "" if the request cannot be decoded or
// has no such field.
func requestField(op Op, request []byte, field string) string {
	fields, ok := decodeFields(op, request)
	i := slices.Index(fieldNames(op), field)
	if !ok || i < 0 || i >= len(fields) {
		return ""
	}
	return fields[i]
}

// requestInt is like requestField for an integer field.
func requestInt(op Op, request []byte, field string) (int64, bool) {
	v, err := strconv.ParseInt(requestField(op, request, field), 10, 64)
	return v, err == nil
}

// RequestedAmount returns the amount_minor of the receipt's request, or 0 if it has none.
func (r *Receipt) RequestedAmount() int64 {
	amount, _ := requestInt(r.Op, r.Request, "amount_minor")
	return amount
}

// Partial reports whether the receipt's COMMIT kept the remainder reserved.
func (r *Receipt) Partial() bool { return requestField(r.Op, r.Request, "partial") == "true" }

// ReclaimsAll reports whether the receipt's reclaim had no amount, and so covered the whole released or expired
// amount.
func (r *Receipt) ReclaimsAll() bool { return r.Op == OpReclaimCharge || r.hasAddedValues("0") }

// ImpliedRequest reconstructs the canonical request for the common case: a command without options that moved exactly
// the requested amount. To save space, the store omits a receipt's request if it equals this result. ImpliedRequest
// reads neither r.Request nor a.Receipts.
//
// Stored rows depend on the result, so it must never change.
func (r *Receipt) ImpliedRequest(a *Attempt) []byte {
	c := Command{Op: r.Op}
	switch r.Op {
	case OpReserve, OpHold, OpCharge:
		c.Budget, c.Amount, c.Currency, c.Attributes = a.Leg.Bucket.Budget, a.Leg.Amount, a.Leg.Currency, a.Attributes
		c.CodeID = a.CodeID()
		c.TTL = time.Duration(r.Outcome.Expires.UnixMilli()-a.Created.UnixMilli()) * time.Millisecond
	case OpReverse, OpSettle:
		c.Amount = r.Outcome.Amount
	}
	return c.Canonical()
}
