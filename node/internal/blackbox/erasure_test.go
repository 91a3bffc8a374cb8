package blackbox

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/archiver"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/blobstore"
	"github.com/coffer-ledger/coffer/node/scan"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// mortalEngine is the engine of a process that dies at a commit, which takes effect but is never acknowledged.
type mortalEngine struct {
	kv.Store
	commits atomic.Int64 // until its death
}

var errDead = errors.New("the process is dead")

func (e *mortalEngine) Begin(ctx context.Context) (kv.Tx, error) {
	if e.commits.Load() <= 0 {
		return nil, errDead
	}
	tx, err := e.Store.Begin(ctx)
	return mortalTx{tx, e}, err
}

type mortalTx struct {
	kv.Tx
	engine *mortalEngine
}

func (t mortalTx) Commit(ctx context.Context) (kv.Stamp, error) {
	stamp, err := t.Tx.Commit(ctx)
	if stamp != (kv.Stamp{}) && t.engine.commits.Add(-1) <= 0 {
		return stamp, errDead
	}
	return stamp, err
}

// eraseAna requests the erasure e-1.
func (w shopOfAna) eraseAna(ignoreBalances bool) *cofferv1.Erasure {
	w.Helper()
	request := &cofferv1.EraseCustomerRequest{ErasureId: "e-1", Customer: ana, IgnoreBalances: ignoreBalances}
	e, err := w.client.EraseCustomer(w.Context(), request)
	w.must(nil, err)
	return e
}

// runErasure runs e-1 as far as it gets, in processes that die at their first or second commit. Half of them take
// tiny steps, which end within a table.
func (w shopOfAna) runErasure() (e *cofferv1.Erasure, deaths int) {
	w.Helper()
	w.store.Clock.Advance(2 * time.Minute)
	for found := true; found && deaths < 500; {
		engine := &mortalEngine{Store: w.store.Engine}
		engine.commits.Store(1)
		process := w.store.OpenPeer(engine, w.options)
		engine.commits.Store(int64(1 + deaths%2))
		var err error
		if found, err = process.Privacy.Advance(db.WithSmallerBatches(w.Context(), 12*(deaths%2))); engine.commits.Load() <= 0 {
			deaths++
		} else {
			w.must(nil, err)
		}
	}
	e, err := w.client.GetErasure(w.Context(), "e-1")
	w.must(nil, err)
	return e, deaths
}

func (w shopOfAna) exportOfAna() (records []string, text string) {
	w.Helper()
	all, err := w.client.ExportCustomer(w.Context(), &cofferv1.ExportCustomerRequest{Customer: ana})
	w.must(nil, err)
	for _, r := range all {
		records = append(records, r.GetKind(), r.GetKind()+" "+r.GetId())
	}
	return records, fmt.Sprint(all)
}

func (w shopOfAna) expectAll(what string, got []string, want ...string) {
	w.Helper()
	for _, item := range want {
		if !slices.Contains(got, item) {
			w.Errorf("%s lacks %q: %q", what, item, got)
		}
	}
}

// plantPointer puts Ana's ID into the outbox, which has attributes only for a block with several new attempts.
func (w shopOfAna) plantPointer() {
	w.store.Must(storetest.Create("PAIR", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "PAIR", "fund-pair", 100))

	holds := []ledger.Command{storetest.Reserve("PAIR", "pair-1", 1), storetest.Reserve("PAIR", "pair-2", 1)}
	holds[0].Attributes = []ledger.Attribute{{Name: "customer", Value: ana}}
	holds[1].Attributes = holds[0].Attributes
	w.store.Batch(ledger.BucketID{Budget: storetest.Budget("PAIR")}, holds...)

	for _, hold := range holds {
		w.store.Must(storetest.On(ledger.OpCommit, hold.Key.Order, "", 0))
	}
}

// An erasure that dies at every other commit removes every marker, and changes nothing else. It runs without an archive
// too, because only then does the audit recount the limits.
func TestErasureLeavesNoMarker(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for _, variant := range []string{"stored", "archived", "archived and indexed", "archived, no index", "stored, index rebuilt"} {
		archived := strings.HasPrefix(variant, "archived")
		t.Run(variant, func(t *testing.T) {
			t.Parallel()
			w := newShopOfAna(t)
			if archived {
				w.store.ArchiveBudget("SPRING", time.Hour)
				w.expectAll("the search", w.placesWith(marker), ".attributes")
				w.store.Clock.Advance(time.Second) // past the cutoff of the search's exports
			}
			w.plantOrders()
			w.plantTheRest()
			w.plantPointer()
			w.expectAll("the search", w.placesWith(marker), strings.Fields("C F G J O Q R Z c g i k l m o v x exports")...)
			if strings.Contains(variant, ",") {
				w.must(nil, w.store.Lists.Drop(t.Context()))
			}
			if strings.HasSuffix(variant, "indexed") || strings.HasSuffix(variant, "rebuilt") {
				w.followIndex()
				w.must(nil, w.store.Archiver().IndexFiles(t.Context()))
			}
			before := w.books()
			records, text := w.exportOfAna()
			w.expectAll("the export", records, "order old", "order paid", "order refused", "order cart", "order job",
				"wallet card", "wallet acme", "code", "usage limit each", "usage limit mail", "exception each",
				"refusal refused-cart", "saga g", "task", "payment p-1", "attribute email", "attribute session")
			if strings.Contains(text, "bob") || strings.Contains(text, anasCard) || !strings.Contains(text, "born in") {
				t.Errorf("the export is %s", text)
			}

			w.eraseAna(false)
			e, deaths := w.runErasure()
			t.Logf("%d deaths, %d records", deaths, e.GetChangedRecords())
			if e.GetEndTime() == nil || deaths < 10 || e.GetNotReached()[0] != "other orders with the same device or till" {
				t.Errorf("after %d deaths: %v", deaths, e)
			}
			w.followIndex()
			if places := w.placesWith(marker); len(places) > 0 {
				t.Errorf("the marker is still in %q", places)
			}
			for _, row := range w.store.Rows(w.store.Keys.Table(schema.TableGuess).All()) {
				if guesses, _ := schema.DecodeGuesses(row.Value); len(guesses) > 0 {
					t.Errorf("guesses remain: %v", guesses)
				}
			}
			if records, _ := w.exportOfAna(); len(records) > 0 {
				t.Errorf("the export still has %q", records)
			}
			if after := w.books(); after != before {
				t.Errorf("the books have changed:\n%s\n%s", before, after)
			}
			if left := w.left("till", map[string]string{"till": "t-1"}); left != 3 {
				t.Errorf("the till that Bob has used too has %d uses left, want 3", left)
			}
			w.expectAttributes("bobs", "customer:bob device:d-1 store:rio")
			w.expectAttributes("paid", "erased:e-1 store:rio")
			w.expectOneErasureEvent()
			w.retryAndRefund()
			if places := w.placesWith(marker); len(places) > 0 {
				t.Errorf("retries and refunds bring the marker back to %q", places)
			}
		})
	}
}

func (w shopOfAna) expectOneErasureEvent() {
	partition := schema.PartitionOf(ledger.BucketID{Budget: ledger.BudgetID{Tenant: "t1"}})
	from, err := w.store.Outbox.EventsAt(w.Context(), partition, w.store.Now().Add(-time.Hour))
	w.must(nil, err)
	filter := &event.Filter{Tenant: "t1", Types: []string{"coffer.customer.*"}, Attributes: true}
	page, err := w.store.Outbox.ReadEvents(w.Context(), from, filter, 100)
	if err != nil || len(page.Events) != 1 || page.Events[0].Subject() != "erasures/e-1" {
		w.Fatalf("the events are %v, %v", page.Events, err)
	}
	sent, err := json.Marshal(page.Events[0])
	w.must(nil, err)
	w.must(event.Parse(sent))
}

// retryAndRefund repeats the commands of plantOrders, and then refunds them.
func (w shopOfAna) retryAndRefund() {
	ctx := w.Context()
	cart, err := w.client.HoldOrder(ctx, anasCart("cart", 2, 300))
	w.must(nil, err)
	reserved, charged := w.ok(w.client.Reserve(ctx, anasReserve("paid", 200))), w.ok(w.client.Charge(ctx, anasCharge()))
	if !cart.GetReplayed() || !reserved.GetReplayed() || !charged.GetReplayed() {
		w.Errorf("a retry is not recognized: %v, %v, %v", cart, reserved, charged)
	}
	w.refused(lastError(w.client.Reserve(ctx, anasReserve("paid", 201))), ledger.IdempotencyConflict)
	w.refused(lastError(w.client.Reserve(ctx, anasReserve("refused", 9000))), ledger.LimitReachedCode)

	w.must(w.client.RefundOrder(ctx, &cofferv1.RefundOrderRequest{OrderId: "cart", RefundId: "r-1", AmountsMinor: map[string]int64{"card": 500}}))
	w.must(w.client.RefundOrder(ctx, &cofferv1.RefundOrderRequest{OrderId: "cart", RefundId: "r-1", Undo: true}))
	w.must(w.client.RefundOrder(ctx, &cofferv1.RefundOrderRequest{OrderId: "cart", RefundId: "r-2", Everything: true}))
	w.ok(w.client.Refund(ctx, &cofferv1.RefundRequest{JobId: "job"}))
	if card, credits := w.balances("card"), w.balances("acme"); card.GetAvailableMinor() != 500 || credits.GetAvailableMinor() != 30 {
		w.Errorf("after the refunds, the wallets are %v and %v", card, credits)
	}
	w.flushCalls(ctx)
	w.audit()
}

func TestErasureWaits(t *testing.T) {
	t.Parallel()
	w, ctx := newShopOfAna(t), t.Context()
	expectWaiting := func(want ...string) {
		t.Helper()
		if e, _ := w.runErasure(); !slices.Equal(e.GetWaitingFor(), want) || (e.GetEndTime() == nil) != (want != nil) {
			t.Errorf("the erasure is %v, want it to wait for %q", e, want)
		}
	}
	w.offerCode(&cofferv1.CreateCodeRequest{Budget: w.issueCard("card", 500, nil), Code: anasCard, Customer: ana})
	w.ok(w.client.Reserve(ctx, anasReserve("open", 1))) // which the index does not have yet
	w.must(w.client.Enqueue(ctx, "mail", &cofferv1.NewJob{JobId: "hello", Payload: []byte("to " + anasMail)}))
	w.expectAll("the response", w.eraseAna(false).GetWaitingFor(), "wallet card has 5.00 BRL")
	expectWaiting("wallet card has 5.00 BRL")
	again, err := w.client.EraseCustomer(ctx, &cofferv1.EraseCustomerRequest{ErasureId: "e-2", Customer: ana, IgnoreBalances: true})
	if again.GetErasureId() != "e-1" {
		t.Errorf("a second request gives %v, %v", again, err)
	}
	expectWaiting("order open has an open hold")
	if e := w.eraseAna(false); e.GetChangedRecords() != 0 {
		t.Errorf("the erasure has begun: %v", e)
	}
	w.ok(w.client.Commit(ctx, commit("open")))
	expectWaiting("task mail/hello is unfinished")
	leased, err := w.client.Lease(ctx, &cofferv1.LeaseRequest{Queue: "mail", Worker: "w"})
	w.must(nil, err)
	w.must(w.client.Complete(ctx, &cofferv1.CompleteRequest{Queue: "mail", JobId: "hello", LeaseToken: leased[0].GetLeaseToken()}))
	expectWaiting()
	if w.checkCode(anasCard, "heir").GetValid() || w.eraseAna(false).GetEndTime() == nil {
		t.Error("the gift card pays for others, or the erasure starts again")
	}
	replaced, err := w.client.ReplaceGiftCard(ctx, &cofferv1.ReplaceGiftCardRequest{Wallet: "card", IdempotencyKey: "heir"})
	if err != nil || !w.checkCode(replaced.GetCode(), "heir").GetValid() {
		t.Errorf("the gift card is lost: %v", err)
	}

	for request, want := range map[*cofferv1.EraseCustomerRequest]ledger.Code{
		{ErasureId: "e-1", Customer: "bob"}:                     ledger.IdempotencyConflict,
		{ErasureId: "e-3"}:                                      ledger.InvalidArgument,
		{Customer: "bob"}:                                       ledger.InvalidArgument,
		{ErasureId: "for " + ana, Customer: ana}:                ledger.InvalidArgument,
		{ErasureId: "e-3", Customer: "rio", Attribute: "store"}: ledger.InvalidArgument,
		{ErasureId: "e-3", Customer: "x", Attribute: "E-Mail"}:  ledger.InvalidArgument,
	} {
		w.refused(lastError(w.client.EraseCustomer(ctx, request)), want)
	}
	w.audit()
}

// The other regions learn that an exception is gone, instead of bringing it back.
func TestErasureWithdrawsSharedExceptions(t *testing.T) {
	t.Parallel()
	w := newShopOfAna(t)
	key := w.store.Keys.LimitSettings("t1", "each")
	theirs := region.Settings{}.Set(w.store.Now(), "us",
		region.Setting{Name: region.SettingException, Subject: []ledger.Attribute{{Name: "customer", Value: ana}}, Value: 20},
		region.Setting{Name: region.SettingMax, Value: 10})
	w.store.Set(key, schema.EncodeSettings(theirs))
	w.eraseAna(false)
	e, _ := w.runErasure()
	w.expectAll("the result", e.GetNotReached(), "the removal of an exception, which regions keep in order to agree")
	w.store.Tamper(func(tx kv.Tx) {
		ours, err := schema.AwaitSettings(tx.Get(key), "")
		if news := theirs.Missing(ours); err != nil || len(ours.Missing(theirs)) > 0 || len(news) != 1 || news[0].Value != -1 {
			t.Errorf("the settings are %+v, %v", ours, err)
		}
	})
}

// Another tenant's customer of the same name is neither exported nor erased.
func TestErasureStaysInItsTenant(t *testing.T) {
	t.Parallel()
	w := newShopOfAna(t)
	w.store.ArchiveBudget("SPRING", time.Hour)
	w.plantOrders()
	w.client = w.client.ForTenant("t2")
	records, _ := w.exportOfAna()
	w.eraseAna(false)
	if e, _ := w.runErasure(); len(records) > 0 || e.GetEndTime() == nil || e.GetChangedRecords() > 0 {
		t.Errorf("the export has %q, and the erasure is %v", records, e)
	}
}

// An archive file of format 3 keeps its attributes, and the erasure says so.
func TestErasureAfterAnUpgrade(t *testing.T) {
	t.Parallel()

	// Ana's order "old" in the campaign SPRING is archived.
	base, dir := openSaved(t, "format3-archive"), t.TempDir()
	copySavedArchive(t, "format3-archive", dir)
	location, _ := blobstore.New(dir, nil)
	w := shopOfAna{options: store.Options{Archive: location}}
	w.world = newWorld(t, base.OpenPeer(base.Engine, w.options))
	w.client = w.client.ForTenant("t1")

	w.eraseAna(false)
	e, _ := w.runErasure()
	w.expectAll("the result", e.GetNotReached(), "archive file t1/SPRING/00000001-1, whose digest covers its attributes")
}

// Old orders lose their attributes in the store and the archive. Only the counters that still limit remain.
func TestAttributeRetention(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for _, archived := range []bool{false, true} {
		w := newShopOfAna(t)
		if archived {
			w.store.ArchiveBudget("SPRING", time.Hour)
		}
		w.plantOrders()
		w.flushCalls(t.Context())
		w.followIndex()
		w.store.Clock.Advance(72 * time.Hour)
		w.must(nil, w.store.Archiver().Trim(t.Context(), w.store.Now(), archiver.Followers{}))
		w.spend(reserveFor("SPRING", "new", 1, "customer", "bob", "device", "d-2"))
		w.store.Clock.Advance(time.Hour)
		before, left := w.books(), w.left("each", anasAttributes())

		scanner := scan.NewPrivacy(scan.PrivacyConfig{AttributeRetention: 24 * time.Hour}, w.store.Store, zerolog.Nop())
		stop := w.background(scanner.Run)
		for p := scanner.Progress(); p.Passes+p.Failed == 0; p = scanner.Progress() {
			time.Sleep(10 * time.Millisecond)
		}
		stop()
		for _, order := range []string{"old", "paid", "refused"} {
			w.expectAttributes(order, "erased:policy store:rio")
		}
		w.expectAttributes("new", "customer:bob device:d-2")
		if places := w.placesWith("ip-" + marker); len(places) > 0 {
			t.Errorf("the address is still in %q", places)
		}
		if places := w.placesWith(strings.ToLower(anasMail)); fmt.Sprint(places) != "[C F m]" {
			t.Errorf("the e-mail address is in %q, want it only in texts", places)
		}
		if w.books() != before || w.left("each", anasAttributes()) != left {
			t.Errorf("the books or the customer's limit have changed:\n%s\n%s", before, w.books())
		}
		w.retryAndRefund()
	}
}
