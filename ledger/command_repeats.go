package ledger

import (
	"errors"
	"math"
	"time"
)

// Again classifies a duplicate request as a reused key, a normal retry or a very late retry.
type Again uint8

// Kinds of duplicate requests.
const (
	KeyReused Again = iota + 1 // the key was used before with different values
	SentAgain                  // duplicate of a recent command
	SentLate                   // duplicate of a command older than retryHorizon
)

var duplicateKindNames = [...]string{"", "key_reused", "sent_again", "sent_late"}

func (a Again) String() string { return duplicateKindNames[a] }

// retryHorizon is the age beyond which a duplicate is unlikely to be a normal retry.
const retryHorizon = time.Hour

// AgainOf returns the kind of duplicate that a request was, judging by its reply. It returns 0 if the request was not a
// duplicate.
func AgainOf(now time.Time, r *Reply) Again {
	var rejection *Rejection
	rejected := errors.As(r.Err, &rejection)
	switch {
	case rejected && rejection.Code == IdempotencyConflict:
		return KeyReused
	case rejected && rejection.Replayed:
		return SentAgain
	case r.Err != nil || !r.Result.Replayed:
		return 0
	case now.Sub(r.Result.Outcome.At) > retryHorizon:
		return SentLate
	}
	return SentAgain
}

const (
	// windowIntervals is the number of intervals over which counts are averaged: one day, at five minutes each.
	windowIntervals = 288
	// minIntervals is the number of intervals that must be recorded before a count can be anomalous. A count of up to
	// minThreshold is never anomalous.
	minIntervals = 12
	minThreshold = 20
	// maxSigmas is the number of standard deviations above the mean that is still normal.
	maxSigmas = 5
)

// Baseline tracks the usual number of events per fixed interval, for anomaly detection. It holds the weighted mean and
// variance of the counts (T. Finch, "Incremental calculation of weighted mean and variance", 2009). Spans is the number
// of intervals recorded.
type Baseline struct {
	Mean, Variance float64
	Spans          int
}

// Add records the count of one interval.
func (u *Baseline) Add(n int) {
	u.Spans++
	weight := 1 / float64(min(u.Spans, windowIntervals))
	deviation := float64(n) - u.Mean
	u.Mean += weight * deviation
	u.Variance = (1 - weight) * (u.Variance + weight*deviation*deviation)
}

// Threshold returns the anomaly threshold: the highest count per interval that is still normal. It is the upper limit
// of a control chart for counts (W. A. Shewhart, 1931), with the variance taken to be at least the mean.
func (u *Baseline) Threshold() int {
	return max(minThreshold, int(u.Mean+maxSigmas*math.Sqrt(max(u.Mean, u.Variance))))
}

// Exceeded reports whether the count n is anomalous.
func (u *Baseline) Exceeded(n int) bool { return u.Spans >= minIntervals && n > u.Threshold() }
