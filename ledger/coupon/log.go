package coupon

import "time"

// Act is something that was done to a code or to a whole batch.
type Act struct {
	Tenant string
	// Code is the code's ID, or the result of [BatchLog].
	Code string
	Time time.Time
	// Number orders the acts of one millisecond.
	Number uint64
	Kind   ActKind
	// By is the person, if that is known.
	By string
}

// ActKind is the kind of an [Act].
type ActKind uint8

// Kinds of acts. Their numbers are stored.
const (
	ActChanged ActKind = iota + 1
	ActPaused
	ActResumed
	ActRevoked
	ActReplaced    // the card has got another code
	ActReplacement // this is that code
	ActBatchChanged
	ActBatchPaused
	ActBatchResumed
	ActBatchCancelled
)

// BatchLog returns the name under which a batch's acts are stored, once for all of its codes. No code has such an ID.
func BatchLog(batch string) string { return "batch," + batch }

// Act returns the record of an act that has left the code as c.
func (c *Code) Act(now time.Time, kind ActKind, by string) *Act {
	a := &Act{Tenant: c.Budget.Tenant, Code: c.ID, Time: now, Number: c.Changes, Kind: kind, By: by}
	if c.State == Revoked { // which Changes does not count
		a.Number++
	}
	return a
}

// KindOfUpdate returns the kind of the update that has turned old into c.
func (c *Code) KindOfUpdate(old *Code) ActKind {
	return updateKinds{changed: ActChanged, paused: ActPaused, resumed: ActResumed}.of(old.Paused, c.Paused)
}

// KindOfUpdate returns the kind of the update that has turned old into b.
func (b *Batch) KindOfUpdate(old *Batch) ActKind {
	return updateKinds{changed: ActBatchChanged, paused: ActBatchPaused, resumed: ActBatchResumed}.of(old.Paused, b.Paused)
}

// updateKinds has the kinds of acts on a code, or those on a batch.
type updateKinds struct{ changed, paused, resumed ActKind }

func (k updateKinds) of(wasPaused, isPaused bool) ActKind {
	switch {
	case isPaused == wasPaused:
		return k.changed
	case isPaused:
		return k.paused
	default:
		return k.resumed
	}
}
