package store

import (
	"context"
)

// AdoptCases is the former name of [Store.MigrateCases].
//
// Deprecated: Use MigrateCases.
func (s *Store) AdoptCases(ctx context.Context) error { return s.MigrateCases(ctx) }
