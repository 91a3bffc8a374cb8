package event

import (
	"maps"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
)

const prefix = "coffer."

// types maps each entry type to its event type; a test checks that it is complete. Some entry types are used by both
// reservations and charges, and jobTypes holds the event types that apply to charges.
var (
	types = map[ledger.EntryType]string{
		ledger.EntryReserve:    prefix + "reservation.reserved.v1",
		ledger.EntryCommit:     prefix + "reservation.committed.v1",
		ledger.EntryExtend:     prefix + "reservation.extended.v1",
		ledger.EntryAdjust:     prefix + "reservation.adjusted.v1",
		ledger.EntryRelease:    prefix + "reservation.released.v1",
		ledger.EntryExpire:     prefix + "reservation.expired.v1",
		ledger.EntryReclaim:    prefix + "reservation.reclaimed.v1",
		ledger.EntryReverse:    prefix + "reservation.reversed.v1",
		ledger.EntryReinstate:  prefix + "reservation.reinstated.v1",
		ledger.EntryCharge:     prefix + "job.charged.v1",
		ledger.EntryRefund:     prefix + "job.refunded.v1",
		ledger.EntryHold:       prefix + "job.held.v1",
		ledger.EntrySettle:     prefix + "job.settled.v1",
		ledger.EntryBreakage:   prefix + "budget.breakage.v1",
		ledger.EntryIssue:      prefix + "budget.grant_issued.v1",
		ledger.EntryRollover:   prefix + "budget.grant_rolled_over.v1",
		ledger.EntryVoid:       prefix + "budget.grant_voided.v1",
		ledger.EntryUndoVoid:   prefix + "budget.grant_restored.v1",
		ledger.EntrySchedule:   prefix + "budget.grant_scheduled.v1",
		ledger.EntryCreate:     prefix + "budget.created.v1",
		ledger.EntryFund:       prefix + "budget.funded.v1",
		ledger.EntryDefund:     prefix + "budget.defunded.v1",
		ledger.EntryFreeze:     prefix + "budget.frozen.v1",
		ledger.EntryUnfreeze:   prefix + "budget.unfrozen.v1",
		ledger.EntryClose:      prefix + "budget.closed.v1",
		ledger.EntryMoveOut:    internalPrefix + "moved_out.v1",
		ledger.EntryMoveIn:     internalPrefix + "moved_in.v1",
		ledger.EntryReshard:    prefix + "budget.resharded.v1",
		ledger.EntryUpdate:     prefix + "budget.updated.v1",
		ledger.EntryThreshold:  prefix + "budget.threshold_reached.v1",
		ledger.EntryNote:       prefix + "budget.noted.v1",
		ledger.EntryCheckpoint: prefix + "budget.archived.v1",
	}
	jobTypes = map[ledger.EntryType]string{
		ledger.EntryExtend:  prefix + "job.extended.v1",
		ledger.EntryRelease: prefix + "job.released.v1",
		ledger.EntryExpire:  prefix + "job.expired.v1",
		ledger.EntryReclaim: prefix + "job.reclaimed.v1",
	}
	entryTypeByName = func() map[string]ledger.EntryType {
		m := make(map[string]ledger.EntryType)
		for _, table := range []map[ledger.EntryType]string{types, jobTypes} {
			for t, name := range table {
				m[name] = t
			}
		}
		return m
	}()
)

// internalPrefix starts the types of control plane events.
const internalPrefix = prefix + "internal."

// Types lists the event types of ledger entries, sorted. See also [MilestoneTypes].
func Types() []string { return slices.Sorted(maps.Keys(entryTypeByName)) }

// KnownType reports whether s is one of Types.
func KnownType(s string) bool { return entryTypeByName[s] != 0 }

// InternalType reports whether s is a control plane event type.
func InternalType(s string) bool { return strings.HasPrefix(s, internalPrefix) }
