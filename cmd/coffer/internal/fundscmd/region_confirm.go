package fundscmd

import (
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// printLimitConfirmations prints which regions confirmed a limit update, and explains how regions divide a global
// maximum.
func printLimitConfirmations(c *cli.Context, res *cofferv1.UpdateLimitResponse) {
	display.PrintConfirmations(c, res.GetRegions())
	if res.GetRegions() == nil || c.JSON || len(res.GetLimit().GetBy()) > 0 {
		return
	}
	c.Hintf("The maximum is the total of all regions; \"coffer limit get\" shows this region's part.\n")
	if len(res.GetRegions().GetUnconfirmed()) > 0 {
		c.Hintf("A higher maximum takes effect once every region that is not drained has confirmed it.\n")
	}
}
