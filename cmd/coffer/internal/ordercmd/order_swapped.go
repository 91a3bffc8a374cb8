package ordercmd

import (
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/commandline"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
)

// checkSwapped rejects a reserve whose order and benefit arguments look swapped: the order ID contains a colon, as in
// coupon:SPRING, and the benefit key has none. Such a reserve would hold money for an order that is never paid. Because
// these names are valid, the check runs only on a terminal, and --as-given disables it.
func (o *orderReserve) checkSwapped(c *cli.Context) error {
	if o.AsGiven || c.JSON || !terminal.IsTerminal(c.Out) || !strings.Contains(o.Order, ":") || strings.Contains(o.Benefit, ":") {
		return nil
	}
	return cli.Usagef("order and benefit look swapped, so nothing was reserved: %s has the form of a benefit key; try: %s; if this is intended, add --as-given",
		o.Order, SwapArgs(c.Args, o.Order, o.Benefit))
}

// SwapArgs returns the command line in args with two adjacent arguments, given as first and second, swapped.
func SwapArgs(args []string, first, second string) string {
	args = slices.Clone(args)
	for i := range len(args) - 1 {
		if args[i] == first && args[i+1] == second {
			args[i], args[i+1] = second, first
			return "coffer " + commandline.Quote(args...)
		}
	}
	return "coffer order reserve " + commandline.Quote(second, first) + ", with the same flags"
}
