package schema

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// FenceOff is the former name of [Leader.StaleTerm].
//
// Deprecated: Use StaleTerm.
func (l Leader) FenceOff(term uint64) *ledger.Rejection { return l.StaleTerm(term) }

// LimitMovedIn is the former name of [AwaitLimitMoved].
//
// Deprecated: Use AwaitLimitMoved.
func LimitMovedIn(v kv.Value) (LimitMoved, error) { return AwaitLimitMoved(v) }

// LaneAsked is the former name of [LaneApproval].
//
// Deprecated: Use LaneApproval.
const LaneAsked = LaneApproval

// LaneKept is the former name of [LaneFinished].
//
// Deprecated: Use LaneFinished.
const LaneKept = LaneFinished

// WaySent is the former name of [DirectionSent].
//
// Deprecated: Use DirectionSent.
const WaySent = DirectionSent

// WayReceived is the former name of [DirectionReceived].
//
// Deprecated: Use DirectionReceived.
const WayReceived = DirectionReceived

// PaymentByWay is the former name of [PaymentByChannel].
//
// Deprecated: Use PaymentByChannel.
const PaymentByWay = PaymentByChannel

// EarlierCase is the former name of [Keys.ReadLegacyCase].
//
// Deprecated: Use ReadLegacyCase.
func (s *Keys) EarlierCase(k []byte) (ledger.OrderKey, uint32, time.Time, bool) {
	return s.ReadLegacyCase(k)
}

// PositionIn is the former name of [Keys.AwaitPosition].
//
// Deprecated: Use AwaitPosition.
func (s *Keys) PositionIn(v kv.Value, partition uint64) (event.Position, error) {
	return s.AwaitPosition(v, partition)
}

// ShareIn is the former name of [AwaitShare].
//
// Deprecated: Use AwaitShare.
func ShareIn(v kv.Value) (Share, error) { return AwaitShare(v) }
