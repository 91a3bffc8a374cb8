package archive

import (
	"context"
	"errors"
	"fmt"
	"iter"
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

// SharedFile is a File that can read a shared file. It is not safe for concurrent use.
type SharedFile interface {
	// BlocksUnder iterates over the blocks whose keys start with prefix, in key order. Successive calls are cheapest
	// if their prefixes ascend.
	BlocksUnder(ctx context.Context, prefix []byte) iter.Seq2[*Block, error]
}

// BlocksUnder calls the method of [SharedFile], and fails if f lacks it.
func BlocksUnder(ctx context.Context, f File, prefix []byte) iter.Seq2[*Block, error] {
	if shared, ok := f.(SharedFile); ok {
		return shared.BlocksUnder(ctx, prefix)
	}
	return func(yield func(*Block, error) bool) {
		yield(nil, errors.New("the archive cannot read files that wallets share"))
	}
}
