package console_test

import "testing"

// An action's preview lists the limits that it would change, but no events or command line.
func TestPreviewsOfLimits(t *testing.T) {
	w := newWorld(t)
	at := serve(t, w.node(t))
	w.populate(at)
	b := newBrowser(t, at)

	p := b.open("refund?id=o-6&benefit=gift&attempt=1&units0=3&units1=1&reason=r")
	p.has(t, "Left under limit once, customer c-17", "0 uses", "<b>1 use</b>")
	p.lacks(t, "coffer.reservation", "Command line")
}
