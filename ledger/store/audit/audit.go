package audit

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/due"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// checkID identifies a check. The report lists checks in this order.
type checkID int

const (
	checkReadable checkID = iota
	checkParentExists
	checkLegal
	checkAddUp
	checkUnique
	checkLimits
	checkTransition
	checkEntryBalances
	checkReplay
	checkNoGaps
	checkChain
	checkTime
	checkOutbox
	checkOutboxOrder
	checkEventSeq
	checkState
	checkOneAttemptHolds
	checkLegSums
	checkMoves
	checkBudgetReceipts
	checkBudgetState
	checkDefinition
	checkGrants
	checkCases
	checkExpiry
	checkLines
	checkSinks
	checkTasks
	checkFacts
	checkEffects
	checkPayments
	checkSagas
	checkApprovals
	checkCounters
	checkLimitCounts
	checkArchive
	checkRegions
	checkCodes
	checkOrders
	checkDerived
	numChecks
)

var checkTable = [numChecks]struct{ name, statement string }{
	checkReadable:        {"rows_readable", "every stored row has an encoding that this version can read"},
	checkParentExists:    {"rows_belong", "every bucket, block, reservation, receipt and pointer belongs to a budget and bucket that exist, and every budget has all its buckets"},
	checkLegal:           {"balances_legal", "available, reserved, committed and reversed are never negative (except a wallet's available, within its policy) and reversed never exceeds committed, in every bucket and after every entry"},
	checkAddUp:           {"balances_add_up", "available + reserved + committed - reversed = funded, per bucket, per budget and after every entry"},
	checkUnique:          {"receipts_unique", "one receipt per operation and id of an attempt, one attempt per number"},
	checkLimits:          {"reservation_limits", "the commits of a reservation are at most what was reserved plus what over_commit allows, and its refunds at most what was committed"},
	checkTransition:      {"one_entry_per_transition", "each receipt that references an entry matches that entry and its change, and each entry of an order has exactly one receipt"},
	checkEntryBalances:   {"entry_balances", "the balances of an entry equal the previous balances plus its change"},
	checkReplay:          {"replay_equals_balances", "the entries of a bucket add up to its balances"},
	checkNoGaps:          {"seq_dense", "the entries of a bucket are numbered from 1 without gaps, up to the number in its row"},
	checkChain:           {"chain_intact", "each block carries the hash of the previous block, and the bucket's row carries the hash of the last block"},
	checkTime:            {"time_forward", "the blocks of a bucket never go back in time, except where a wrong clock was corrected"},
	checkOutbox:          {"outbox_complete", "each block has exactly one outbox pointer, unless it was delivered and trimmed, and each pointer its block: an event exists if and only if its transition does"},
	checkOutboxOrder:     {"outbox_order", "the pointers of a bucket are in its partition, in block order"},
	checkEventSeq:        {"event_seq", "the entries of a reservation are numbered from 1 without gaps, up to the count in its row"},
	checkState:           {"reservation_state", "replaying the receipts of each attempt yields its state and amounts, and each outcome matches its stored request"},
	checkOneAttemptHolds: {"one_attempt_holds", "at most one attempt of a benefit of an order holds money"},
	checkLegSums:         {"reservations_equal_buckets", "the amounts that reservations hold, committed and reversed add up to the balances of their bucket"},
	checkMoves:           {"moves_conserve", "each move has matching entries in both buckets, and moves within a budget add up to zero"},
	checkBudgetReceipts:  {"budget_receipts", "each receipt of a command on a budget has its entries, and each such entry its receipt"},
	checkBudgetState:     {"budget_state", "the CREATE, FREEZE, UNFREEZE and CLOSE entries of a budget lead to its state"},
	checkDefinition:      {"budget_definition", "each budget's currency and policy match its creation and UPDATE commands, and its buckets and routing epoch match its RESHARD entries"},
	checkGrants:          {"wallet_grants", "each wallet grant's remainder matches the amounts granted, spent, refunded and expired, its terms are unchanged, and its expiry is indexed (remedy: coffer expiry rebuild)"},
	checkCases:           {"cases_match", "each open case has an existing subject, and each payment discrepancy and each uncollected late commit or charge has a case"},
	checkExpiry:          {"expiry_index_complete", "each hold is listed in an expiry row that is due on time (remedy: coffer expiry rebuild)"},
	checkSinks:           {"sinks_complete", "no event was trimmed before every sink received it"},
	checkLines:           {"refund_lines", "the amounts that a quoted benefit paid and refunded per line and funder match its quote and its effective refunds, and add up to the amounts that its reservation committed and reversed"},
	checkTasks:           {"queue_jobs", "each job of a queue is valid and has exactly the due-index or dead-letter row that its state requires"},
	checkFacts:           {"facts_kept", "each fact has an inbox row and each inbox row a fact, and each fact has exactly the index rows that its state requires"},
	checkEffects:         {"fact_effects", "each effect of a fact has a receipt in its reservation"},
	checkPayments:        {"payments", "each payment is indexed by id, by status and, while it is open, by due time, has no stale index rows, and has a fact for each settled outcome"},
	checkSagas:           {"sagas", "each saga is in a reachable state and is indexed by status and, while it has work left, by due time"},
	checkApprovals:       {"approvals", "each approval request matches what its approvers saw, no requester approved their own request, and each completed request has a receipt"},
	checkCounters:        {"work_counters", "the counters of queues, tenants, facts, sagas, payments, code stocks and claims match their rows (checked up to 10,000 rows, and for all codes of budgets whose codes are not changing; remedy: coffer store recount, while no server runs)"},
	checkArchive:         {"archive_files", "each ledger continues in the store where its last archive file ends, each file follows the previous one, and a CHECKPOINT records each file's digest"},
	checkRegions:         {"region_transfers", "a shared budget's totals sent to and received from each other region match its receipts (checked up to 10,000 transfers)"},
	checkCodes:           {"coupon_codes", "each coupon code and batch has exactly the index rows that its state requires, and each claim key has one code"},
	checkOrders:          {"orders", "each order with a pending change is indexed by due time, and no reservation waits for a change that is not pending"},
	checkDerived:         {"report_sums", "the sums from which reports are read match the ledger, and the indexes of budgets are complete"},
	checkLimitCounts:     {"limit_counts", "limit counters match the usage of reservations, and the shares of each global limit add up to its allotted total"},
}

// rowsPerTx is the number of small rows that one transaction of the audit examines together.
const rowsPerTx = 128

// MaxExamples is the maximum number of problems described per check.
const MaxExamples = 10

// audit is the state of one run.
type audit struct {
	s        *Auditor
	progress func(phase string, done uint64)
	rep      Report
	checks   [numChecks]Check
	// exact is set during an exact pass, which rereads the data to identify unmatched rows. All other checks are muted
	// during such a pass.
	exact bool

	*round
	rules    ruleTable
	pages    int32  // the pages of budgets read so far
	replayed uint64 // the entries replayed in all passes

	// dismissed holds the integrity cases that operators have closed, and damaged the entries that these excuse.
	dismissed map[caseID][]casefile.Case
	damaged   map[ledger.BucketID][]span

	existsCache map[string]bool
	// above and aboveList hold the references above each bucket's cut; aboveList is in discovery order.
	above     map[ledger.BucketID]*aboveCut
	aboveList []*aboveCut

	fp fingerprinter
	// Decoding buffers, reused for each row. Only the interned strings outlive a row.
	interned schema.Names
	row      ledger.Reservation
	steps    []step
	entries  []snapshotEntry
	ref      bucketRef

	// moves pairs the two ends of each move. crossings holds those between budgets that it has yet to get.
	moves     matcher
	crossings []moveEnd

	open  openHolds       // holds that have yet to be looked up in the expiry index
	cases map[caseID]bool // attempts that should have a case; true once the case is found
	// archived counts the archived reservations.
	archived uint64
	// lastCarrier is the last reservation that held the row of its order.
	lastCarrier ledger.OrderKey
	// limits compares limit counters with the usage of reservations.
	limits limitSums
}

// Audit checks every invariant across all tenants and budgets. The store may be in use. If progress is not nil, it
// receives each phase and its row count. An error means that the audit could not finish; findings are in the report.
func (s *Auditor) Audit(ctx context.Context, progress func(phase string, done uint64)) (rep *Report, err error) {
	a := s.newAudit(progress)
	resume, err := s.pauseArchiver(ctx)
	if err != nil {
		return nil, db.Rejection(err)
	}
	defer func() {
		if resumeErr := resume(); err == nil && errors.Is(resumeErr, kv.ErrDamaged) {
			rep, err = nil, db.Rejection(resumeErr)
		}
	}()
	ctx = kv.WithPriority(ctx, kv.PriorityBatch) // set after pauseArchiver, so that renewals of the pause are not delayed

	err = runPhases(ctx,
		a.readDismissed, a.runRounds, a.compareMoves, a.readArchive, a.readLimits, a.checkHolds, a.readCases, a.readAllocations, a.readTasks,
		a.readFacts, a.readPayments, a.readPurchases, a.readSagas, a.readOrders, a.readCodes, a.readApprovals, a.readRegions, a.readChanged, a.readSinks,
		a.checkDerived,
	)
	if err != nil {
		return nil, err
	}

	a.rep.Checks = a.checks[:]
	return &a.rep, nil
}

func (s *Auditor) newAudit(progress func(string, uint64)) *audit {
	a := &audit{
		s: s, progress: progress, rules: newRuleTable(),
		dismissed: map[caseID][]casefile.Case{}, damaged: map[ledger.BucketID][]span{},
		interned: schema.Names{}, existsCache: map[string]bool{}, cases: map[caseID]bool{}, above: map[ledger.BucketID]*aboveCut{},
	}
	if a.progress == nil {
		a.progress = func(string, uint64) {}
	}
	a.fp.seeds = [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}
	a.rep.Totals = map[string]ledger.Balances{}
	for i := range a.checks {
		a.checks[i].Name, a.checks[i].Statement = checkTable[i].name, checkTable[i].statement
	}
	return a
}

// report counts a problem and keeps the first MaxExamples descriptions. It does nothing during an exact pass.
func (a *audit) report(c checkID, format string, args ...any) {
	if a.exact {
		return
	}
	a.problem(c, fmt.Sprintf(format, args...))
}

// problem is like report, but also records the problem during an exact pass.
func (a *audit) problem(c checkID, text string) {
	ch := &a.checks[c]
	ch.Problems++
	if len(ch.Examples) < MaxExamples {
		ch.Examples = append(ch.Examples, text)
	}
}

// count records that each of the checks ran n times.
func (a *audit) count(n uint64, checks ...checkID) {
	if a.exact {
		return
	}
	for _, c := range checks {
		a.checks[c].Checked += n
	}
}

// scan visits each row of a range outside any transaction, and reports its progress as phase.
func (a *audit) scan(ctx context.Context, phase string, rng kv.Range, visit func(kv.KeyValue) error) error {
	var done uint64
	return a.s.db.Scan(ctx, rng, func(rows []kv.KeyValue) error {
		for _, row := range rows {
			if err := visit(row); err != nil {
				return err
			}
		}

		done += uint64(len(rows))
		a.progress(phase, done)
		return nil
	})
}

// exists reports whether a row exists now, and caches the result. It is used for rows that are absent from the
// snapshot but referenced by newer rows.
func (a *audit) exists(ctx context.Context, k schema.Key) (ok bool, err error) {
	if ok, seen := a.existsCache[string(k)]; seen {
		return ok, nil
	}
	err = a.s.db.Read(ctx, func(r kv.Reader) error {
		_, ok, err = r.Get(k).Wait()
		return err
	})
	if err == nil && len(a.existsCache) < 1<<16 {
		a.existsCache[string(k)] = ok
	}
	return ok, err
}

// Auditor verifies a store by replaying, cross-checking and recounting its data. It is safe for concurrent use,
// including while commands run.
type Auditor struct {
	*views.Views
	cases  *cases.Cases
	due    *due.Store
	outbox *outbox.Outbox
	db     *db.DB
	keys   *schema.Keys
}

// New returns an Auditor for the store with the given components.
func New(d *db.DB, v *views.Views, c *cases.Cases, j *due.Store, o *outbox.Outbox) *Auditor {
	return &Auditor{Views: v, cases: c, due: j, outbox: o, db: d, keys: &d.Keys}
}

// Check is the result of checking one invariant.
type Check struct {
	Name, Statement   string
	Checked, Problems uint64
	// Examples describes up to MaxExamples problems.
	Examples []string
}

// Report is the result of an audit.
type Report struct {
	Checks                                                         []Check
	Budgets, Buckets, Blocks, Entries, Reservations, Events, Cases uint64
	// Totals are the balances by currency.
	Totals map[string]ledger.Balances
	// Known lists the ledger inconsistencies that an operator acknowledged by closing their cases. They do not fail
	// any check.
	Known []string
	// Missing lists the archive files that cannot be read. They do not fail any check, because the checks start after
	// the archived entries.
	Missing []string
}

// OK reports whether every check passed.
func (r *Report) OK() bool {
	for i := range r.Checks {
		if r.Checks[i].Problems > 0 {
			return false
		}
	}
	return true
}
