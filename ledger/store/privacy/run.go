package privacy

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/charges"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hints"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

const (
	// stepRows is the number of rows after which a step ends, and changesPerTx the number changed in one transaction.
	stepRows     = 20_000
	changesPerTx = 32
	// maxNotes bounds what an erasure lists as waiting and as remaining.
	maxNotes = 10
)

// run is the state of an erasure, an export or a tenant's sweep.
type run struct {
	*Store
	task *schema.Erasure
	// export is set for an export, which changes nothing and waits for nothing.
	export   func(Record) error
	exported map[Record]bool
	// cutoff is set for a sweep, which selects by age and has no subject.
	cutoff time.Time
	// Earlier sweeps have dealt with the orders before swept, and this one deals with those before reached.
	swept, reached time.Time
	// counters holds the counters that the surveyed orders lead to; see keepCounters.
	counters hints.Set
	// compared marks the archive files that findShared has read whole.
	compared map[uint64]bool
	// met holds the benefits, by order, that followOrders has yet to follow. orders holds the subject's orders, each
	// with the last stage that has followed it.
	met    map[string][]string
	orders map[string]string
	// imported marks the values that only the subject's imported uses have led to.
	imported map[ledger.Attribute]bool
	// loadWallets sets wallets, in which other budgets are nil.
	wallets map[string]*views.Budget

	// rowsLeft is the number of rows that the current step may still read.
	rowsLeft int
	// loadLimits sets these.
	limits     map[string]*ledger.Limit
	hasArchive bool
}

// stage is one part of a run. Either of its halves may be absent.
type stage struct {
	name string
	// begin runs first, and again whenever the stage is resumed.
	begin func(*run, context.Context) error
	// visit returns the change for a row in one of the ascending ranges, or nil. An error means that the row is corrupt.
	ranges func(k *schema.Keys, tenant string) []kv.Range
	visit  func(*run, kv.KeyValue) (*change, error)
	// find, if set, narrows the ranges down. If it fails with hints.ErrUnusable, they are read whole.
	find finder
}

// change is what a run would do to a row.
type change struct {
	// Record is what an export shows. It is zero if the row only repeats another.
	Record
	// write is nil if the row is still in use.
	write func(kv.Tx)
	// order, if set, is an order whose stored rejections are to be anonymized too.
	order string
	// totals lists the totals of wallets that the change outdates.
	totals []charges.Leaf
	// card, if set, is the wallet of a gift card that the change may stop.
	card ledger.BudgetID
}

// errStepEnded interrupts a stage, which the next step resumes at the task's cursor.
var errStepEnded = errors.New("the step has ended")

func (r *run) sweeps() bool { return !r.cutoff.IsZero() }

func (r *run) erases() bool { return r.export == nil && !r.sweeps() }

// step continues the task. If a stage finds something to wait for, the task's Stage is empty afterwards.
func (r *run) step(ctx context.Context, stages []stage) (done bool, err error) {
	task := r.task
	first := slices.IndexFunc(stages, func(s stage) bool { return s.name == task.Stage })
	if first < 0 {
		first, task.Cursor = 0, nil
	}
	r.rowsLeft = db.BatchSize(ctx, stepRows)
	for _, s := range stages[first:] {
		task.Stage = s.name
		err := r.runStage(ctx, s)
		if errors.Is(err, errStepEnded) {
			return false, nil
		}
		if err != nil {
			return false, fmt.Errorf("personal data, stage %s: %w", s.name, err)
		}
		task.Cursor = nil
		if len(task.Waiting) > 0 {
			task.Stage = ""
			return false, nil
		}
	}
	return true, nil
}

func (r *run) runStage(ctx context.Context, s stage) error {
	if s.begin != nil {
		if err := s.begin(r, ctx); err != nil || s.ranges == nil {
			return err
		}
	}
	return r.read(ctx, s, func(rows []kv.KeyValue) error {
		var keys [][]byte
		for _, row := range rows {
			c := r.visit(s, row)
			if c == nil {
				continue
			}
			if err := r.show(c.Record); err != nil {
				return err
			}
			if r.export == nil && c.write != nil {
				keys = append(keys, row.Key)
			}
		}
		if err := r.keepCounters(ctx); err != nil {
			return err
		}
		if err := r.followOrders(ctx); err != nil {
			return err
		}
		if err := r.apply(ctx, s, keys); err != nil {
			return err
		}
		return r.passed(rows[len(rows)-1].Key, len(rows))
	})
}

// scan reads the part of the ranges from the task's cursor on.
func (r *run) scan(ctx context.Context, ranges []kv.Range, visit func([]kv.KeyValue) error) error {
	from := r.keys.Absolute(r.task.Cursor)
	ranges = slices.DeleteFunc(ranges, func(rng kv.Range) bool { return bytes.Compare(rng.End, from) <= 0 })
	if len(ranges) > 0 && bytes.Compare(ranges[0].Begin, from) < 0 {
		ranges[0].Begin = from
	}
	return r.db.ScanEach(ctx, ranges, func(_ int, pages db.Scanner) error { return pages(visit) })
}

// passed moves the cursor past a key, and ends the step once it has read enough rows.
func (r *run) passed(key []byte, rows int) error {
	r.task.Cursor = kv.After(r.keys.Relative(key))
	r.rowsLeft -= rows
	if r.rowsLeft <= 0 {
		return errStepEnded
	}
	return nil
}

func (r *run) visit(s stage, row kv.KeyValue) *change {
	c, err := s.visit(r, row)
	if err != nil {
		note(&r.task.Remaining, "rows that cannot be read (coffer audit)")
		return nil
	}
	return c
}

// apply reads the rows again, and changes them.
func (r *run) apply(ctx context.Context, s stage, keys [][]byte) error {
	for chunk := range slices.Chunk(keys, db.BatchSize(ctx, changesPerTx)) {
		if err := r.applyAtOnce(ctx, s, chunk); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) applyAtOnce(ctx context.Context, s stage, keys [][]byte) error {
	return r.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		var changed uint64
		var cards []ledger.BudgetID
		err := db.Interleave(tx, len(keys), func(rd kv.Reader, i int) error {
			value, ok, err := rd.Get(keys[i]).Wait()
			if err != nil || !ok {
				return err
			}
			c := r.visit(s, kv.KeyValue{Key: keys[i], Value: value})
			if c == nil || c.write == nil {
				return nil
			}
			c.write(tx)
			changed++
			if !c.card.IsZero() {
				cards = append(cards, c.card)
			}
			if err := charges.Forget(tx, rd, r.db, c.totals); err != nil {
				return err
			}
			if c.order == "" || r.sweeps() {
				return nil
			}
			return r.forgetRejections(tx, rd, c.order)
		})
		if err != nil || r.sweeps() {
			return err
		}
		if err := coupons.MarkRevokedCards(tx, r.db, cards...); err != nil {
			return err
		}
		return r.save(tx, *r.task, changed)
	})
}

// show passes a new record to an export.
func (r *run) show(record Record) error {
	if r.export == nil || record.Kind == "" || r.exported[record] {
		return nil
	}
	r.exported[record] = true
	return r.export(record)
}

// wait delays an erasure at the end of the current stage.
func (r *run) wait(format string, args ...any) {
	if r.erases() {
		note(&r.task.Waiting, fmt.Sprintf(format, args...))
	}
}

func note(list *[]string, text string) {
	if len(*list) < maxNotes && !slices.Contains(*list, text) {
		*list = append(*list, text)
	}
}

// unreached lists where the subject's data may remain after an erasure. isOld is set if the store began before 0.5.0.
func (r *run) unreached(isOld bool) []string {
	var shared []string
	for _, v := range r.task.Values {
		if v.Shared {
			note(&shared, v.Name)
		}
	}
	all := slices.Clone(r.task.Remaining)
	if len(shared) > 0 {
		all = append(all, "other orders with the same "+strings.Join(shared, " or "))
	}
	all = append(all,
		"IDs and keys that callers chose, such as those of orders and wallets",
		"orders and charges that do not name the customer, even if their wallet paid",
		"names and settings, such as those of campaigns, limits and sinks",
		"payloads of batches, and of codes that the customer does not hold")

	if isOld {
		all = append(all,
			"ledger entries from before release 0.4.0 that name a customer",
			"reasons that were typed into the console before release 0.5.0")
	}

	return append(all,
		"backups, logs, earlier exports, delivered events and other regions",
		"overwritten rows in the store's files (coffer store compact)")
}
