package fundscmd

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// limitListFlags holds the flags that change which limits a campaign or wallet has.
type limitListFlags struct {
	Limit       []string `help:"Add a limit, which applies to spending from now on; repeatable. The other limits stay." placeholder:"NAME"`
	RemoveLimit []string `help:"Remove a limit; repeatable." placeholder:"NAME"`
	NoLimits    bool     `help:"Remove all limits."`
}

func (f *limitListFlags) changesLimits() bool {
	return f.NoLimits || len(f.Limit)+len(f.RemoveLimit) > 0
}

// checkLimits rejects flags that contradict each other.
func (f *limitListFlags) checkLimits() error {
	isRemoved := func(name string) bool { return slices.Contains(f.RemoveLimit, name) }

	switch {
	case f.NoLimits && len(f.Limit)+len(f.RemoveLimit) > 0:
		return errors.New("--no-limits cannot be combined with --limit or --remove-limit")
	case slices.ContainsFunc(f.Limit, isRemoved):
		return errors.New("--limit and --remove-limit name the same limit")
	}
	return nil
}

// limitsFrom returns the list that the flags make of the current one, or nil if they name no limit. mayRepeat is set if the
// command has a key of its own, and so may have removed its limits already.
func (f *limitListFlags) limitsFrom(current []string, mayRepeat bool) (*cofferv1.BudgetLimits, error) {
	switch {
	case !f.changesLimits():
		return nil, nil
	case f.NoLimits:
		return &cofferv1.BudgetLimits{}, nil
	}

	for _, name := range f.RemoveLimit {
		if !mayRepeat && !slices.Contains(current, name) {
			return nil, cli.Usagef("--remove-limit is %.40q (allowed: one of the current %s)", name, limitsText(current))
		}
	}

	names := slices.Concat(current, f.Limit)
	names = slices.DeleteFunc(names, func(name string) bool { return slices.Contains(f.RemoveLimit, name) })
	slices.Sort(names)
	return &cofferv1.BudgetLimits{Names: slices.Compact(names)}, nil
}

func limitsText(names []string) string { return "limits: " + cmp.Or(strings.Join(names, ", "), "none") }
