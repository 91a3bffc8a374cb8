package facts

import (
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/store/due"
)

// scheduledStore is a Store that also schedules facts of its own.
type scheduledStore interface {
	UseSchedule(fact.Schedule)
}

// These interfaces are asserted at run time, so a changed signature would otherwise go unnoticed.
var (
	_ scheduledStore = (*due.Store)(nil)
	_ orderMarker    = (*due.Store)(nil)
)
