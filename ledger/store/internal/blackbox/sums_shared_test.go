package blackbox

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// A period may begin and end in the middle of the milliseconds that share a row.
func TestSumsSplitARun(t *testing.T) {
	t.Parallel()
	const sales, gap = 12, 700 * time.Millisecond
	b := newSummedBooks(t)
	start := b.Now()
	for i := range sales {
		b.sell("B", fmt.Sprint("run", i, "-"), 1)
		b.Clock.Advance(gap)
	}
	b.Clock.Advance(time.Minute)

	for first := range sales {
		for last := first; last < sales; last += 2 {
			q := b.query("", "")
			q.From, q.Cutoff = start.Add(time.Duration(first)*gap), start.Add(time.Duration(last)*gap)

			var spent int64
			for _, row := range b.fromSums(q).Funders {
				spent += row.Spent
			}
			if want := int64(10 * (last - first + 1)); spent != want {
				t.Errorf("sales %d to %d have spent %d, want %d", first, last, spent, want)
			}
		}
	}
	b.Audit()
}

// markedWallets is a set of wallets in partition 0.
type markedWallets struct {
	*books
	names  []string
	grants int
}

func newMarkedWallets(t *testing.T, n int) *markedWallets {
	t.Helper()
	w := &markedWallets{books: newBooks(t)}
	indexAll(w.Store)
	for i := 0; len(w.names) < n; i++ {
		name := fmt.Sprint("w", i)
		if schema.PartitionOf(ledger.BucketID{Budget: budgetID(name)}) == 0 {
			w.names = append(w.names, name)
			w.Must(wallet(name, ledger.Policy{}))
		}
	}
	return w
}

func (w *markedWallets) changeAll() {
	for _, name := range w.names {
		w.grants++
		grant := goodwill(fmt.Sprint("g", w.grants), 1)
		grant.Budget = budgetID(name)
		w.Must(grant)
	}
	indexAll(w.Store)
}

func (w *markedWallets) wantMarks(want int) {
	w.t.Helper()
	const marks = 3
	if got := len(w.Rows(w.Keys.Sums().Uint(marks).All())); got != want {
		w.t.Errorf("%d marks, want %d", got, want)
	}
}

// wantRound verifies the changed wallets, and compares how many there are and how many have a problem.
func (w *markedWallets) wantRound(wallets, problems int) {
	w.t.Helper()
	seen, damaged := map[ledger.BucketID]bool{}, map[ledger.BucketID]bool{}
	for page := (audit.WalletPage{More: true}); page.More; {
		var err error
		page, err = w.Auditor().VerifyChanged(w.t.Context(), 0, page.Next)
		w.check(err)

		for _, step := range page.Steps {
			seen[step.Bucket] = true
			if step.Problem != "" {
				damaged[step.Bucket] = true
			}
		}
	}

	if len(seen) != wallets || len(damaged) != problems {
		w.t.Errorf("verified %d wallets, %d with a problem; want %d and %d", len(seen), len(damaged), wallets, problems)
	}
}

func TestDamagedWalletOutlivesItsSharedMark(t *testing.T) {
	t.Parallel()
	w := newMarkedWallets(t, 300)
	indexAll(w.Store)
	w.wantMarks(3)

	w.Set(w.Keys.Bucket(ledger.BucketID{Budget: budgetID(w.names[77])}), []byte{0xFF})
	w.wantRound(300, 1)
	w.wantRound(1, 1)
}

func TestMarksStayBoundedWithoutTheScanner(t *testing.T) {
	t.Parallel()
	const wallets, lists = 4, 64
	w := newMarkedWallets(t, wallets)
	for range lists + 6 {
		w.changeAll()
	}

	w.wantMarks(lists + wallets)
	w.wantRound(wallets, 0)
}
