package console_test

import "testing"

// An action's preview lists the limits that it would change and the events that it would emit.
func TestPreviewsOfLimitsAndEvents(t *testing.T) {
	w := newWorld(t)
	at := serve(t, w.node(t))
	w.populate(at)
	b := newBrowser(t, at)
	b.open("repair-case?id=ORPHAN_HOLD%2Fo-4%2Fcoupon").has(t, "It would emit 1 event", "coffer.reservation.released.v1")
	b.open("refund?id=o-6&benefit=gift&attempt=1&units0=3&units1=1&reason=r").
		has(t, "Left under limit once, customer c-17", "0 uses", "<b>1 use</b>", "coffer.reservation.reversed.v1")
}
