package storetest

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
)

// Beside is the former name of [Store.OpenPeer].
//
// Deprecated: Use OpenPeer.
func (s *Store) Beside(engine kv.Store, opt store.Options) *Store { return s.OpenPeer(engine, opt) }

// Leave is the former name of [Store.ArchiveBudget].
//
// Deprecated: Use ArchiveBudget.
func (s *Store) Leave(budget string, keep time.Duration) { s.ArchiveBudget(budget, keep) }
