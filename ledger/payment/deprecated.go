package payment

// Deprecated: Use ResultAccepted.
const SaysAccepted = ResultAccepted

// Deprecated: Use ResultSucceeded.
const SaysSucceeded = ResultSucceeded

// Deprecated: Use ResultFailed.
const SaysFailed = ResultFailed

// Deprecated: Use ResultUnknown.
const SaysUnknown = ResultUnknown

// Deprecated: Use ResultNotFound.
const SaysNotFound = ResultNotFound

// Deprecated: Use ResultNothing.
const SaysNothing = ResultNothing

// Deprecated: Use ResultClosed.
const SaysClosed = ResultClosed

// Deprecated: Use ByTimeout.
const BySilence = ByTimeout

// Deprecated: Use MinSamples.
const EnoughPast = MinSamples

// Book is the former name of [View].
//
// Deprecated: Use View.
type Book = View

// Look is the former name of [View.CheckStatus].
//
// Deprecated: Use CheckStatus.
func (v *View) Look(p *Payment) Change { return v.CheckStatus(p) }

// Recall is the former name of [View.ResetDue].
//
// Deprecated: Use ResetDue.
func (v *View) Recall(p *Payment) Change { return v.ResetDue(p) }

// Rest is the former name of [Payment.Unrefunded].
//
// Deprecated: Use Unrefunded.
func (p *Payment) Rest() int64 { return p.Unrefunded() }

// Back is the former name of [Payment.RefundedAmount].
//
// Deprecated: Use RefundedAmount.
func (p *Payment) Back() (sum int64) { return p.RefundedAmount() }

// Known is the former name of [Payment.Fingerprint].
//
// Deprecated: Use Fingerprint.
func (p *Payment) Known() uint64 { return p.Fingerprint() }
