package main

import (
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// printConfirmations prints which other regions have applied a change. It prints nothing if r is nil.
func (c *cli) printConfirmations(r *cofferv1.RegionConfirmations) {
	if r == nil || c.JSON {
		return
	}
	c.Printf("\n")
	if names := r.GetConfirmed(); len(names) > 0 {
		c.Printf("confirmed by %s\n", regionNames(names))
	}
	if names := r.GetUnconfirmed(); len(names) > 0 {
		c.Sayf("NOT confirmed by %s: the change does not apply there yet (coffer region list)\n", regionNames(names))
	}
}

// limitConfirmations prints the confirmations of a limit update, and explains how regions divide a global maximum.
func (c *cli) limitConfirmations(res *cofferv1.UpdateLimitResponse) {
	c.printConfirmations(res.GetRegions())
	if res.GetRegions() == nil || c.JSON || len(res.GetLimit().GetBy()) > 0 {
		return
	}
	c.Sayf("The maximum is the total of all regions; \"coffer limit get\" shows this region's part.\n")
	if len(res.GetRegions().GetUnconfirmed()) > 0 {
		c.Sayf("A higher maximum takes effect once every region that is not drained has confirmed it.\n")
	}
}

func regionNames(names []string) string {
	if len(names) == 1 {
		return "region " + names[0]
	}
	return "regions " + strings.Join(names, ", ")
}
