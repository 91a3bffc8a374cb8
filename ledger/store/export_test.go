package store

import "github.com/coffer-ledger/coffer/ledger"

// Hook returns a pointer to the function called before each command is decided.
func (s *Store) Hook() *func(*ledger.Command) { return &s.hook }
