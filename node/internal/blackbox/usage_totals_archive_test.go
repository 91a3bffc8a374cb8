package blackbox

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// newArchivedTeam returns a team with three totalled leaves. Two and a half are in one archive file.
func newArchivedTeam(t *testing.T, base *storetest.Store) *largeTeam {
	t.Helper()
	w := newLargeTeam(t, base)
	w.meter(650, time.Hour)
	w.age(48 * time.Hour)
	w.meter(125, time.Hour)
	w.total()
	w.ArchiveBudget("team", 24*time.Hour)
	w.archiveAfter(0)
	return w
}

func (w *largeTeam) restore() {
	_, _, err := w.Cluster.NextIncarnation(w.t.Context())
	w.check(err)
	_, err = w.Cluster.GoLive(w.t.Context())
	w.check(err)
	w.total()
}

func (w *largeTeam) opensOf(work func()) int64 {
	before := w.files.opens.Load()
	work()
	return w.files.opens.Load() - before
}

func TestUsageTotalsAreRebuiltFromTheArchive(t *testing.T) {
	long.Test(t)
	t.Parallel()
	w := newArchivedTeam(t, storetest.New(t))
	usage := func() { w.fromTotals(w.byMember()) }
	readsBefore, opensBefore := w.reads(usage), w.opensOf(usage)

	for _, lose := range []func(){func() { w.erase(7) }, w.restore} {
		lose()
		w.total()
		w.expect("spans that are left", len(w.spans()), 0)

		w.expect("opens for the blocks and the charges", w.opensOf(func() { w.archiveAfter(0) }), 2)
		w.expect("rows with the erased name", w.spansWith("member-07"), 0)
		w.expect("rows with another name", w.spansWith("member-08"), 3)
		w.expect("reads of the usage", w.reads(usage), readsBefore)
		w.expect("opens of the usage", w.opensOf(usage), opensBefore)
		w.expectTotalled("after the rebuild")

		w.expect("opens of the next pass", w.opensOf(func() { w.archiveAfter(0) }), 0)
		w.expect("leaves that wait for the archive", len(w.Rows(w.Keys.Sums().Uint(19).All())), 0)
	}
}

func TestArchivedUsageYieldsToASweep(t *testing.T) {
	long.Test(t)
	t.Parallel()
	w := newArchivedTeam(t, storetest.New(t))
	w.restore()

	engine := &overtakenEngine{w.base.Engine, string(w.Keys.Sums().Uint(17)), func() { w.sweep(w.Now()) }}
	w.check(w.OpenPeer(engine, store.Options{Archive: w.files}).TotalArchived(t.Context()))
	w.expect("spans from before the sweep", len(w.spans()), 0)

	w.archiveAfter(0)
	w.expect("rows with a name", w.spansWith("member-"), 0)
	w.expectTotalled("after the sweep")
}

// crashingEditor calls before ahead of each edit, and fails once it has changed a file.
type crashingEditor struct {
	*countedFiles
	before func()
}

func (f crashingEditor) EditAttributes(ctx context.Context, name string, edit func(*ledger.Reservation) bool) (int, error) {
	f.before()
	edited, err := f.countedFiles.EditAttributes(ctx, name, edit)
	if edited > 0 {
		return 0, errors.New("crash")
	}
	return 0, err
}

func TestArchivedUsageWaitsForAnEdit(t *testing.T) {
	long.Test(t)
	t.Parallel()
	w := newArchivedTeam(t, storetest.New(t))
	editor := crashingEditor{w.files, func() {
		w.total()
		w.archiveAfter(0)
	}}

	sweep, err := w.OpenPeer(w.Engine, store.Options{Archive: editor}).Privacy.Sweep(t.Context(), w.Now())
	for more := true; more && err == nil; {
		more, err = sweep.Step(t.Context())
	}
	storetest.WantCode(t, ledger.Gone, err)
	w.expect("spans from before the edit", len(w.spans()), 0)

	w.archiveAfter(24 * time.Hour)
	w.expect("rows with a name", w.spansWith("member-"), 0)
	w.expectTotalled("a day after the crash")
}

// The attribute model is erased with its customer. The model of a settlement's usage stays, and so do its tokens.
func TestTokensByModelOutlastTheArchiveAndAnErasure(t *testing.T) {
	long.Test(t)
	t.Parallel()
	w := newLargeTeam(t, storetest.New(t))
	w.statesUsage = true
	w.meter(650, time.Hour)
	w.Must(ledger.Command{Op: ledger.OpRefund, Key: ledger.ChargeKey("t1", "call-2"), ID: "goodwill", Amount: 10})
	w.age(48 * time.Hour)
	w.meter(150, time.Hour)

	byModel := w.byMember()
	byModel.attribute = ledger.ModelAttribute
	each := ledger.Tokens{Input: 400 * 1200, Output: 400 * 31, CacheRead: 400 * 7, CacheWrite: 400}

	check := func(stage string) {
		t.Helper()
		w.total()
		w.expect("the totals are used "+stage, w.compare(stage, byModel), true)

		got := w.fromTotals(byModel)
		w.expect("credits "+stage, fmt.Sprint(got.totals), "map[used-0:[400 11990] used-1:[400 12000]]")
		w.expect("tokens "+stage, fmt.Sprint(got.tokens), fmt.Sprint(map[string]ledger.Tokens{"used-0": each, "used-1": each}))
	}
	check("in the store")

	w.ArchiveBudget("team", 24*time.Hour)
	w.archiveAfter(0)
	check("after archiving")

	w.erase(7)
	w.total()
	w.archiveAfter(0)
	check("after an erasure")
}
