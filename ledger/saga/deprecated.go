package saga

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger/work"
)

// Deprecated: Use Accepted.
const Yes = Accepted

// Deprecated: Use Rejected.
const No = Rejected

// Deprecated: Use NoResponse.
const Silence = NoResponse

// Deprecated: Use AwaitingApproval.
const Waits = AwaitingApproval

// Words is the former name of [Line.Describe].
//
// Deprecated: Use Describe.
func (l *Line) Words() string { return l.Describe() }

// SeeJob is the former name of [Saga.ApplyJob].
//
// Deprecated: Use ApplyJob.
func (s *Saga) SeeJob(now time.Time, i int, j *work.Job) (remove bool) { return s.ApplyJob(now, i, j) }

// Recall is the former name of [Saga.ResetDue].
//
// Deprecated: Use ResetDue.
func (s *Saga) Recall(now time.Time) { s.ResetDue(now) }

// Answer is the former name of [Saga.ApplyReply].
//
// Deprecated: Use ApplyReply.
func (s *Saga) Answer(now time.Time, r Reply) { s.ApplyReply(now, r) }

// Deprecated: Use PhaseCompensate.
const Back = PhaseCompensate

// Deprecated: Use PhaseTry.
const Forward = PhaseTry

// Deprecated: Use NeedsReview.
const NeedsHelp = NeedsReview

// Deprecated: Use PhaseConfirm.
const Settling = PhaseConfirm

// Over is the former name of [Saga.Finished].
//
// Deprecated: Use Finished.
func (s *Saga) Over() bool { return s.Finished() }
