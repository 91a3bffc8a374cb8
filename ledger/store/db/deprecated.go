package db

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Wanted is the former name of [RequireRow].
//
// Deprecated: Use RequireRow.
func Wanted(v kv.Value, what string) ([]byte, error) { return RequireRow(v, what) }

// Quiet is the former name of [DB.InStandby].
//
// Deprecated: Use InStandby.
func (s *DB) Quiet(r kv.Reader) (bool, error) { return s.InStandby(r) }

// ClockOver is the former name of [NewClockWithSuspend].
//
// Deprecated: Use NewClockWithSuspend.
func ClockOver(read func() (time.Time, time.Duration), suspendTime func() time.Duration) *Clock {
	return NewClockWithSuspend(read, suspendTime)
}

// ClockPatience is the former name of [ClockSettleTime].
//
// Deprecated: Use ClockSettleTime.
const ClockPatience = ClockSettleTime

// LeaderIn is the former name of [AwaitLeader].
//
// Deprecated: Use AwaitLeader.
func LeaderIn(v kv.Value) (schema.Leader, error) { return AwaitLeader(v) }

// PageBefore is the former name of [DB.ParsePage].
//
// Deprecated: Use ParsePage.
func (s *DB) PageBefore(p Page, list string, rng kv.Range) ([]byte, int, error) {
	return s.ParsePage(p, list, rng)
}
