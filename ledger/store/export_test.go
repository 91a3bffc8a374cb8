package store

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
)

// Hook returns a pointer to the function called before each command is decided.
func (s *Store) Hook() *func(*ledger.Command) { return &s.hook }

// ReturnRedemptions is what the store does with requests that are due.
func (s *Store) ReturnRedemptions(ctx context.Context, due []approval.Request) error {
	return s.returnRedemptions(ctx, due)
}
