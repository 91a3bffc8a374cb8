package blackbox

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/blobstore"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func (w shopOfAna) expectNoHashOf(attributes map[string]string) {
	w.Helper()
	for name, value := range attributes {
		term := schema.AttributeTerm("t1", ledger.Attribute{Name: name, Value: value})
		for _, prefix := range []schema.Key{w.store.Keys.Hints(term), w.store.Keys.FileHints(term)} {
			if rows := w.store.Rows(prefix.All()); len(rows) > 0 {
				w.Errorf("the order index has %d hashes of %s", len(rows), value)
			}
		}
	}
}

func (w shopOfAna) indexAll() {
	w.followIndex()
	w.must(nil, w.store.Archiver().IndexFiles(w.Context()))
}

// The coupon that a guest swaps after logging in never names the customer, and may be archived apart from the rest.
func TestErasureReachesTheGuestOfACart(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for _, archived := range [][]string{nil, {"GUEST"}, {"SPRING"}, {"GUEST", "SPRING"}, {"SPRING", "GUEST"}} {
		t.Run(fmt.Sprint(archived), func(t *testing.T) {
			t.Parallel()
			w, ctx := newShopOfAna(t), t.Context()
			w.limited("GUEST", 1, &cofferv1.Limit{Limit: "guests", By: []string{"email"}, Max: new(int64(1))})
			guest := cartWithCodes(1, &cofferv1.CartBenefit{BenefitKey: "coupon:A", Budget: "GUEST", AmountMinor: 1})
			guest.Attributes = map[string]string{"email": "guest." + marker + "@example.com"}
			w.must(w.client.HoldOrder(ctx, guest))
			known := cartWithCodes(2, &cofferv1.CartBenefit{BenefitKey: "coupon:B", Budget: "SPRING", AmountMinor: 1})
			known.Attributes = anasAttributes()
			w.must(w.client.HoldOrder(ctx, known))
			w.must(w.commitDue("o", "p"))
			w.must(nil, w.store.Privacy.KeepReason(ctx, &schema.Reason{Tenant: "t1", ID: "r", Text: marker + " road", Order: "o"}))

			w.followIndex()
			w.store.Clock.Advance(72 * time.Hour)
			counters := w.store.Rows(w.store.Keys.Table(schema.TableCount).All())
			for _, budget := range archived {
				w.store.ArchiveBudget(budget, time.Hour)
			}
			for _, row := range counters { // the archive of release 0.6.0 has left the guest's empty counter
				w.store.Set(row.Key, row.Value)
			}
			w.indexAll()
			records, _ := w.exportOfAna()
			w.expectAll("the export", records, "usage limit guests", "reason r")

			w.eraseAna(false)
			w.runErasure()
			if places := w.placesWith(marker); len(places) > 0 {
				t.Errorf("the marker is still in %q", places)
			}
			w.expectAttributes("o", "erased:e-1")
			w.expectNoHashOf(guest.GetAttributes())
			w.audit()
		})
	}
}

// hookedFiles calls a function after an attribute file has changed, and another after a file was read.
type hookedFiles struct {
	*blobstore.Files
	edited func() error
	closed func()
}

func (h hookedFiles) EditAttributes(ctx context.Context, name string, edit func(*ledger.Reservation) bool) (int, error) {
	n, err := h.Files.EditAttributes(ctx, name, edit)
	if n > 0 && err == nil {
		err = h.edited()
	}
	return n, err
}

func (h hookedFiles) Open(ctx context.Context, name string) (archive.File, error) {
	f, err := h.Files.Open(ctx, name)
	return hookedFile{f, h.closed}, err
}

type hookedFile struct {
	archive.File
	closed func()
}

func (f hookedFile) Close() error {
	defer f.closed()
	return f.File.Close()
}

func TestErasureInterruptedAfterAnEditLeavesNoHash(t *testing.T) {
	t.Parallel()
	w := newShopOfAna(t)
	w.store.ArchiveBudget("SPRING", time.Hour)
	w.indexAll()
	w.eraseAna(false)
	w.store.Clock.Advance(time.Minute)

	dying := w.options
	dying.Archive = hookedFiles{w.archive, func() error { return errDead }, func() {}}
	if _, err := w.store.OpenPeer(w.store.Engine, dying).Privacy.Advance(t.Context()); err == nil {
		t.Fatal("the erasure was not interrupted")
	}

	w.runErasure()
	w.expectNoHashOf(map[string]string{"customer": ana, "email": anasMail})
}

func TestErasureDuringIndexingLeavesNoHash(t *testing.T) {
	t.Parallel()
	w := newShopOfAna(t)
	w.store.ArchiveBudget("SPRING", time.Hour)
	w.eraseAna(false)

	overtaken := w.options
	overtaken.Archive = hookedFiles{Files: w.archive, closed: func() { w.runErasure() }}
	w.must(nil, w.store.OpenPeer(w.store.Engine, overtaken).Archiver().IndexFiles(t.Context()))

	w.indexAll()
	w.expectNoHashOf(map[string]string{"customer": ana, "email": anasMail})
}

// An archived order is erased like a stored one, even if it was archived when fewer attributes were kept.
func TestErasureKeepsArchivedAttributes(t *testing.T) {
	t.Parallel()
	w := newShopOfAna(t)
	w.store.ArchiveBudget("SPRING", time.Hour)
	w.options.KeepAttributes = []string{"device", "store"}

	w.eraseAna(false)
	w.runErasure()
	w.expectAttributes("old", "device:d-1 erased:e-1 store:rio")
	w.audit()
}

// In a busy cluster, some file is always being written.
func TestErasureWaitsOnlyForEarlierFiles(t *testing.T) {
	t.Parallel()
	w, ctx := newShopOfAna(t), t.Context()
	a, unthrottled := w.store.Archiver(), func(context.Context, int) error { return nil }
	startFile := func(budget string) *schema.ArchiveFile {
		w.store.Must(storetest.Create(budget, 1, ledger.Policy{}))
		w.store.Clock.Advance(time.Minute)
		p, err := a.Plan(ctx, storetest.Budget(budget), w.store.Now(), false)
		w.must(nil, err)

		f, err := a.Start(ctx, p)
		w.must(nil, err)
		w.must(nil, a.Park(ctx, f.Number))
		return f
	}

	earlier := startFile("EARLIER")
	w.eraseAna(false)
	if e, _ := w.runErasure(); !strings.Contains(fmt.Sprint(e), "is being written") {
		t.Fatalf("the erasure does not wait for an earlier file: %v", e)
	}

	startFile("LATER")
	w.must(nil, a.Write(ctx, earlier, unthrottled))
	if e, _ := w.runErasure(); e.GetEndTime() == nil {
		t.Errorf("the erasure waits for a later file: %v", e)
	}
}

// A customer with orders all over a file has one hint for it.
func TestErasureDeletesTheHintOfAWholeFile(t *testing.T) {
	t.Parallel()
	w := newShopOfAna(t)
	customer := ledger.Attribute{Name: "customer", Value: ana}
	w.store.Must(storetest.Create("OFTEN", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "OFTEN", "often", 100))
	for i := range 50 {
		hold := storetest.Reserve("OFTEN", fmt.Sprint("often-", i), 1)
		hold.Attributes = []ledger.Attribute{customer}
		w.store.Must(hold, storetest.On(ledger.OpRelease, hold.Key.Order, "", 0))
	}
	w.indexAll()
	hints := w.store.Keys.FileHints(schema.AttributeTerm("t1", customer)).All()
	before := len(w.store.Rows(hints))

	w.store.Clock.Advance(2 * time.Hour)
	w.store.ArchiveBudget("OFTEN", time.Hour)
	w.indexAll()
	if added := len(w.store.Rows(hints)) - before; added != 1 {
		t.Errorf("the file has %d hints of the customer, want 1", added)
	}

	w.eraseAna(false)
	w.runErasure()
	w.expectNoHashOf(map[string]string{"customer": ana})
	if places := w.placesWith(marker); len(places) > 0 {
		t.Errorf("the marker is still in %q", places)
	}
}

func TestErasureListsSupersededFiles(t *testing.T) {
	t.Parallel()
	w, ctx := newShopOfAna(t), t.Context()
	w.limited("OTHER", 1, &cofferv1.Limit{Limit: "others", Max: new(int64(100))})
	w.spend(reserveFor("OTHER", "carls", 100, "customer", "carl"))
	w.followIndex()
	w.store.Clock.Advance(72 * time.Hour)

	everything := schema.Key(w.store.Keys.Prefix).All()
	backup := w.store.Rows(everything)
	w.store.ArchiveBudget("SPRING", time.Hour)
	w.store.ArchiveBudget("OTHER", time.Hour)
	const superseded = "t1/SPRING/00000001-1"
	attributes := func() string {
		content, err := os.ReadFile(filepath.Join(w.archiveDir, superseded+".attributes"))
		w.must(nil, err)
		return string(content)
	}
	before := attributes()

	w.must(nil, w.store.DB().Run(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		tx.ClearRange(everything)
		for _, row := range backup {
			tx.Set(row.Key, row.Value)
		}
		return nil
	}))
	w.must(w.store.Cluster.SetIncarnation(ctx, 2))
	w.must(w.store.Cluster.GoLive(ctx))
	w.store.ArchiveBudget("SPRING", time.Hour)

	w.eraseAna(false)
	erasure, _ := w.runErasure()
	w.expectAll("what was not reached", erasure.GetNotReached(),
		"archive files that a restore has superseded, with their .attributes: "+superseded)
	if attributes() != before {
		t.Error("the erasure has changed a file that the original store may still use")
	}
}
