package cli

import (
	"errors"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// ConfirmFlag holds the --require-confirmed flag of commands whose change reaches other regions.
type ConfirmFlag struct {
	RequireConfirmed bool `help:"Exit with 1 if another region has not confirmed the change. It still applies here."`
}

// CheckConfirmed returns err if that is not nil. Otherwise it fails if the flag is set and a region has not confirmed. The
// caller has printed the response, so the reason goes to standard error, also with --json.
func (f ConfirmFlag) CheckConfirmed(c *Context, regions *cofferv1.RegionConfirmations, err error) error {
	if err != nil || !f.RequireConfirmed || len(regions.GetUnconfirmed()) == 0 {
		return err
	}

	c.Notef("coffer: the change applies here, but is not confirmed by %s; repeat the command to ask again\n",
		strings.Join(regions.GetUnconfirmed(), ", "))
	return ErrFailed
}

// ErrNotCopied is the error for a server that has created something, but is too old to know --all-regions.
var ErrNotCopied = errors.New("the server's release ignores --all-regions, so this was created in its region only; create it in the others too")
