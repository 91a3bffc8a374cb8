package casefile

import "github.com/coffer-ledger/coffer/ledger"

// Seen is the former name of [Case.CheckDigest].
//
// Deprecated: Use CheckDigest.
func (c *Case) Seen(digest string) *ledger.Rejection { return c.CheckDigest(digest) }

// Ending is the former name of [Case.DescribeResolution].
//
// Deprecated: Use DescribeResolution.
func (c *Case) Ending(reservations []ledger.Reservation) string {
	return c.DescribeResolution(reservations)
}
