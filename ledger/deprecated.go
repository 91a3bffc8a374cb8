package ledger

import "time"

// Deprecated: Use ClassUnauthenticated.
const ClassStranger = ClassUnauthenticated

// Deprecated: Use ClassInternal.
const ClassDefect = ClassInternal

// Deprecated: Use PerLifetime.
const Ever = PerLifetime

// Usual is the former name of [Baseline].
//
// Deprecated: Use Baseline.
type Usual = Baseline

// Beside is the former name of [Op.Administrative].
//
// Deprecated: Use Administrative.
func (o Op) Beside() bool { return o.Administrative() }

// SendAgain is the former name of [Code.Retryable].
//
// Deprecated: Use Retryable.
func (c Code) SendAgain() bool { return c.Retryable() }

// Unjudged is the former name of [Code.Unevaluated].
//
// Deprecated: Use Unevaluated.
func (c Code) Unjudged() bool { return c.Unevaluated() }

// InWords is the former name of [Rejection.Reason].
//
// Deprecated: Use Reason.
func (r *Rejection) InWords() string { return r.Reason() }

// Next is the former name of [Rejection.Advice].
//
// Deprecated: Use Advice.
func (r *Rejection) Next() string { return r.Advice() }

// Cut is the former name of [Truncate].
//
// Deprecated: Use Truncate.
func Cut(s string, limit int) string { return Truncate(s, limit) }

// Most is the former name of [Baseline.Threshold].
//
// Deprecated: Use Threshold.
func (u *Baseline) Most() int { return u.Threshold() }

// Barred is the former name of [Bucket.Ineligible].
//
// Deprecated: Use Ineligible.
func (b *Bucket) Barred(kind string, now time.Time) (n int64) { return b.Ineligible(kind, now) }

// Lost is the former name of [Bucket.ExpiredCredits].
//
// Deprecated: Use ExpiredCredits.
func (b *Bucket) Lost(now time.Time) (n int64) { return b.ExpiredCredits(now) }

// Made is the former name of [Budget.TotalBuckets].
//
// Deprecated: Use TotalBuckets.
func (b *Budget) Made() int { return b.TotalBuckets() }

// Gave is the former name of [BudgetReceipt.CreatedGrant].
//
// Deprecated: Use CreatedGrant.
func (r *BudgetReceipt) Gave(g *Grant, refundExpiry time.Time) bool {
	return r.CreatedGrant(g, refundExpiry)
}

// Asked is the former name of [BudgetReceipt.RequestedTexts].
//
// Deprecated: Use RequestedTexts.
func (r *BudgetReceipt) Asked(before []string) ([]string, bool) { return r.RequestedTexts(before) }

// Rest is the former name of [RemainderTransfer].
//
// Deprecated: Use RemainderTransfer.
func Rest(b BudgetID, from string, to string, before int64) Transfer {
	return RemainderTransfer(b, from, to, before)
}

// DryIn is the former name of [SecondsUntilExhausted].
//
// Deprecated: Use SecondsUntilExhausted.
func DryIn(available int64, rate float64) float64 { return SecondsUntilExhausted(available, rate) }

// UsualRequest is the former name of [Receipt.ImpliedRequest].
//
// Deprecated: Use ImpliedRequest.
func (r *Receipt) UsualRequest(a *Attempt) []byte { return r.ImpliedRequest(a) }

// Counts is the former name of [Limit.Active].
//
// Deprecated: Use Active.
func (l *Limit) Counts(now time.Time) bool { return l.Active(now) }
