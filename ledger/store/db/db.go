package db

import (
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// DB combines a kv.Store with a ledger's key prefix and clock, and runs the transactions of all higher layers. It is
// safe for concurrent use.
type DB struct {
	KV       kv.Store
	Keys     schema.Keys
	Tx       kv.Options       // the options of every transaction
	Clock    func() time.Time // returns the ledger time
	ReadOnly bool             // the store was opened for reading only
	// Cataloged is set once this process has seen that the indexes of budgets are complete.
	Cataloged atomic.Bool
	// MaxFormat caps the store format; 0 means schema.MaxFormat.
	MaxFormat uint64

	// Ahead is the time.Duration that the test clock adds to the machine's time. Clock includes it.
	Ahead atomic.Int64

	format  atomic.Uint64 // see KnownFormat
	last    lastCommit
	signals signalLimit
}
