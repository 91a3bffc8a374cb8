package views

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// MaxBudgetPage is the page size for callers of AllBudgets that may spend a long time on each budget. Other callers
	// can use LargeBudgetPage.
	MaxBudgetPage = 16
	// LargeBudgetPage is the maximum number of budgets scanned per AllBudgets call.
	LargeBudgetPage = 512
	// pageBuckets ends a page early: no budget is added once the page's budgets have this many buckets in total.
	pageBuckets = 1024
)

// BudgetPage is a page of the budgets of all tenants, in name order.
type BudgetPage struct {
	// Budgets holds the scanned budgets that match the filter. Unreadable holds the budgets that could not be decoded.
	Budgets    []Budget
	Unreadable []UnreadableBudget
	// Looked is the number of budgets scanned. Next is the cursor of the next page, or nil on the last page.
	Looked int
	Next   []byte
}

// UnreadableBudget is a budget with a corrupt row. If the budget's own row is corrupt, the Budget field is nil; if only
// a bucket's row is, Budget is set.
type UnreadableBudget struct {
	ID      ledger.BudgetID
	Budget  *ledger.Budget
	Problem string
}

// AllBudgets scans up to limit budgets of all tenants from a cursor (nil for the start) and returns those that match
// the filter, with their buckets. It is meant for scanners: an unreadable budget does not fail the page. It uses one
// transaction with two or three rounds of reads.
func (s *Views) AllBudgets(ctx context.Context, from []byte, limit int, filter func(*ledger.Budget) bool) (BudgetPage, error) {
	return s.budgetPage(ctx, nil, from, limit, filter)
}

// budgetPage implements AllBudgets. through, if not nil, restricts it to the budgets of an index.
func (s *Views) budgetPage(
	ctx context.Context, through func(kv.Reader) kv.Reader, from []byte, limit int, filter func(*ledger.Budget) bool,
) (BudgetPage, error) {
	rng := s.keys.Table(schema.TableBudget).All()
	if from != nil {
		rng.Begin = from
	}
	var page BudgetPage
	err := s.db.Read(ctx, func(r kv.Reader) error {
		page = BudgetPage{}
		table := r
		if through != nil {
			table = through(r)
		}
		rows, more, err := table.Range(rng, kv.RangeOptions{Limit: db.BatchSize(ctx, min(limit, LargeBudgetPage))}).Wait()
		if err != nil {
			return err
		}
		runs := s.selectBudgets(&page, rows, db.BatchSize(ctx, pageBuckets), filter)
		if through != nil { // any number of wallets may lie between two budgets of an index
			runs = slices.Collect(slices.Chunk(slices.Concat(runs...), 1))
		}
		if page.Looked > 0 && (more || page.Looked < len(rows)) {
			page.Next = kv.After(rows[page.Looked-1].Key)
		}

		buckets, err := s.bucketRows(r, runs)
		if err != nil {
			return err
		}
		return s.addViews(&page, slices.Concat(runs...), buckets)
	})
	return page, err
}

// selectBudgets decodes rows until the selected budgets have maxBuckets buckets in total. It groups them into runs of
// adjacent budgets, so that one range read fetches the buckets of each run.
func (s *Views) selectBudgets(page *BudgetPage, rows []kv.KeyValue, maxBuckets int, filter func(*ledger.Budget) bool) (runs [][]*ledger.Budget) {
	lastSelected := -1 // 1-based position in rows of the most recently selected budget
	for buckets := 0; page.Looked < len(rows) && buckets < maxBuckets; {
		row := rows[page.Looked]
		page.Looked++
		k := s.keys.Read(row.Key, schema.TableBudget)
		id := k.Budget()
		if k.End() != nil {
			continue
		}
		b, err := schema.DecodeBudget(id, row.Value)
		if err != nil {
			page.Unreadable = append(page.Unreadable, UnreadableBudget{ID: id, Problem: fmt.Sprintf("the row of budget %s cannot be read: %v", id, err)})
		} else if filter(b) {
			if lastSelected != page.Looked-1 {
				runs = append(runs, nil)
			}
			runs[len(runs)-1] = append(runs[len(runs)-1], b)
			lastSelected, buckets = page.Looked, buckets+b.TotalBuckets()
		}
	}
	return runs
}

// bucketRows returns the rows of the budgets' buckets in key order, and possibly some others.
func (s *Views) bucketRows(r kv.Reader, runs [][]*ledger.Budget) ([]kv.KeyValue, error) {
	ranges, buckets := make([]kv.Range, len(runs)), 0
	for i, run := range runs {
		ranges[i] = kv.Range{Begin: s.keys.BucketsOf(run[0].ID).Begin, End: s.keys.BucketsOf(run[len(run)-1].ID).End}
		for _, b := range run {
			buckets += b.TotalBuckets()
		}
	}
	return db.ReadNearby(r, ranges, buckets)()
}

// addViews adds budgets to page, given sorted rows that include all their buckets.
func (s *Views) addViews(page *BudgetPage, budgets []*ledger.Budget, rows []kv.KeyValue) error {
	position := func(key []byte) int {
		i, _ := slices.BinarySearchFunc(rows, key, func(row kv.KeyValue, key []byte) int { return bytes.Compare(row.Key, key) })
		return i
	}
	for _, b := range budgets {
		bucketRange := s.keys.BucketsOf(b.ID)
		view, err := s.View(b, fetchedRows(rows[position(bucketRange.Begin):position(bucketRange.End)]))
		switch {
		case schema.IsCorrupt(err):
			page.Unreadable = append(page.Unreadable, UnreadableBudget{ID: b.ID, Budget: b, Problem: fmt.Sprintf("%v: %v", err, schema.Unwrapped(err))})
		case err != nil:
			return err
		default:
			page.Budgets = append(page.Budgets, *view)
		}
	}
	return nil
}

// fetchedRows is a range read that has completed.
type fetchedRows []kv.KeyValue

func (r fetchedRows) Wait() ([]kv.KeyValue, bool, error) { return r, false, nil }
