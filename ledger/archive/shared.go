package archive

import (
	"fmt"
	"time"
)

// SharedDirectory takes the place of the budget in the name of a shared file.
const SharedDirectory = "wallets"

// Shared describes a file that holds many wallets.
type Shared struct {
	// Retention is the retention in the policy of each wallet, which is zero if the node's applies.
	Retention time.Duration
	// Wallets counts the wallets that have entries in the file, and Entries counts those entries.
	Wallets, Entries uint64
}

func (s *Shared) equal(o *Shared) bool { return s == o || s != nil && o != nil && *s == *o }

// Contents names the file's budget, or counts its wallets.
func (h *Header) Contents() string {
	switch {
	case h.Shared == nil:
		return h.Budget.String()
	case h.Shared.Wallets == 1:
		return "(1 wallet)"
	}
	return fmt.Sprintf("(%d wallets)", h.Shared.Wallets)
}
