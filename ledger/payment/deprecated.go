package payment

import "time"

// Deprecated: Use PublishedSuccess.
const ToldSucceeded = PublishedSuccess

// Deprecated: Use PublishedFailure.
const ToldFailed = PublishedFailure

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

// Deprecated: Use DisplayPending.
const ShownPending = DisplayPending

// Deprecated: Use DisplayPaid.
const ShownPaid = DisplayPaid

// Deprecated: Use DisplayNotPaid.
const ShownNotPaid = DisplayNotPaid

// Book is the former name of [View].
//
// Deprecated: Use View.
type Book = View

// Told is the former name of [Published].
//
// Deprecated: Use Published.
type Told = Published

// Doubt is the former name of [Contradiction].
//
// Deprecated: Use Contradiction.
type Doubt = Contradiction

// Return is the former name of [RefundRequest].
//
// Deprecated: Use RefundRequest.
type Return = RefundRequest

// Past is the former name of [Sample].
//
// Deprecated: Use Sample.
type Past = Sample

// Question is the former name of [StatusQuery].
//
// Deprecated: Use StatusQuery.
type Question = StatusQuery

// Answer is the former name of [StatusResponse].
//
// Deprecated: Use StatusResponse.
type Answer = StatusResponse

// Shown is the former name of [DisplayStatus].
//
// Deprecated: Use DisplayStatus.
type Shown = DisplayStatus

// Past is the former name of [Payment.Sample].
//
// Deprecated: Use Sample.
func (p *Payment) Past() (Sample, bool) { return p.Sample() }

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

// Shown is the former name of [Payment.DisplayStatus].
//
// Deprecated: Use DisplayStatus.
func (p *Payment) Shown(now time.Time, c *Channel) DisplayStatus { return p.DisplayStatus(now, c) }
