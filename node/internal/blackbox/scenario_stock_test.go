package blackbox

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// campaign is a world with the budget SPRING, for tests of managing codes.
type campaign struct{ *world }

func onCampaign(t *testing.T, scenario func(w campaign)) {
	t.Parallel()
	onEngine(t, func(w *world) {
		w.budget("SPRING", 1, 100_000, nil)
		scenario(campaign{w})
	})
}

// answered returns a call's response, and fails the test if there is none.
func answered[T any](res T, err error) func(testing.TB) T {
	return func(w testing.TB) T {
		w.Helper()
		if err != nil {
			w.Fatal(err)
		}
		return res
	}
}

// failure returns a call's error.
func failure(_ any, err error) error { return err }

// rejects checks an error's code, and that its message contains words.
func (w campaign) rejects(err error, want ledger.Code, words string) {
	w.Helper()
	if client.ReasonOf(err) != want || !strings.Contains(err.Error(), words) {
		w.Errorf("got %v, want %s with %q", err, want, words)
	}
}

// pass runs the work scanner once.
func (w campaign) pass() {
	w.Helper()
	if err := w.work.Pass(w.Context()); err != nil {
		w.Fatal(err)
	}
}

// finish runs the work scanner until the batch stops.
func (w campaign) finish(id string) *cofferv1.CodeBatch {
	w.Helper()
	for range 100 {
		b := answered(w.client.GetCodeBatch(w.Context(), &cofferv1.GetCodeBatchRequest{BatchId: id}))(w).GetBatch()
		if b.GetEndTime() != nil {
			return b
		}
		w.pass()
	}
	w.Fatalf("batch %s does not end", id)
	return nil
}

func (w campaign) startGenerate(id, pattern string, n int64, terms *cofferv1.CodeTerms) error {
	req := &cofferv1.GenerateCodesRequest{Budget: "SPRING", BatchId: id, Count: n, Pattern: pattern, Terms: terms, Claimable: true}
	return failure(w.client.GenerateCodes(w.Context(), req))
}

func (w campaign) generate(id, pattern string, n int64, terms *cofferv1.CodeTerms) {
	w.Helper()
	if err := w.startGenerate(id, pattern, n, terms); err != nil {
		w.Fatal(err)
	}
	if b := w.finish(id); b.GetState() != cofferv1.CodeBatchState_CODE_BATCH_STATE_COMPLETED || b.GetDone() != n {
		w.Fatalf("batch: %v", b)
	}
}

func (w campaign) importCodes(id string, count, offset int64, codes ...string) (*cofferv1.ImportCodesResponse, error) {
	req := &cofferv1.ImportCodesRequest{Budget: "SPRING", BatchId: id, Count: count, Offset: offset, Claimable: true}
	for _, code := range codes {
		req.Rows = append(req.Rows, &cofferv1.CodeRow{Code: code})
	}
	return w.client.ImportCodes(w.Context(), req)
}

func (w campaign) create(budget, code string) (*cofferv1.CreateCodeResponse, error) {
	return w.client.CreateCode(w.Context(), &cofferv1.CreateCodeRequest{Budget: budget, Code: code})
}

func (w campaign) get(code string) (*cofferv1.GetCodeResponse, error) {
	return w.client.GetCode(w.Context(), &cofferv1.GetCodeRequest{Code: code})
}

func (w campaign) claim(customer, key string) (*cofferv1.ClaimCodeResponse, error) {
	return w.client.ClaimCode(w.Context(), &cofferv1.ClaimCodeRequest{Budget: "SPRING", Customer: customer, IdempotencyKey: key})
}

func (w campaign) cancel(id string) *cofferv1.CodeBatch {
	w.Helper()
	answered(w.client.CancelCodeBatch(w.Context(), &cofferv1.CancelCodeBatchRequest{BatchId: id, Reason: "misprint"}))(w)
	return w.finish(id)
}

// list returns the codes of SPRING or of one of its batches.
func (w campaign) list(batch string) (all []*cofferv1.Coupon) {
	w.Helper()
	for req := (&cofferv1.ListCodesRequest{Budget: "SPRING", BatchId: batch, PageSize: 170}); ; {
		page := answered(w.client.ListCodes(w.Context(), req))(w)
		if all, req.PageToken = append(all, page.GetCoupons()...), page.GetNextPageToken(); req.PageToken == "" {
			return all
		}
	}
}

func (w campaign) expectStock(inStock, active, expired, revoked, claimed int64) {
	w.Helper()
	got := answered(w.client.GetCodeStock(w.Context(), &cofferv1.GetCodeStockRequest{Budget: "SPRING"}))(w)
	if want := (&cofferv1.GetCodeStockResponse{InStock: inStock, Active: active, Expired: expired, Revoked: revoked, Claimed: claimed}); !proto.Equal(got, want) {
		w.Errorf("the stock is {%v}, want {%v}", got, want)
	}
}

// expectNotes checks the queued notes, given as "type subject".
func (w campaign) expectNotes(want ...string) {
	w.Helper()
	notes := answered(w.store.Due.Notes(w.Context(), "default", 100))(w)
	var got []string
	for _, n := range notes {
		got = append(got, n.What+" "+n.About)
		w.store.Must(n.Command())
	}
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		w.Errorf("the notes are %q, want %q", got, want)
	}
	if err := w.store.Due.Told(w.Context(), notes); err != nil {
		w.Fatal(err)
	}
}

func TestCodesAreUniqueInCanonicalForm(t *testing.T) {
	onCampaign(t, func(w campaign) {
		w.budget("SUMMER", 1, 100, nil)
		first := answered(w.create("SPRING", "SAVE20"))(w)
		if again := answered(w.create("SPRING", "SAVE20"))(w); first.GetReplayed() || !again.GetReplayed() || !proto.Equal(first.GetCoupon(), again.GetCoupon()) {
			w.Errorf("created %v, then %v", first, again)
		}
		spellings := []string{"SAVE20 ", "save-20", "ＳＡＶＥ\u00a020"}
		for _, spelling := range spellings {
			w.rejects(failure(w.create("SUMMER", spelling)), ledger.CodeExists, "budget SPRING")
		}
		answered(w.client.RevokeCode(w.Context(), &cofferv1.RevokeCodeRequest{Code: "save-20"}))(w)
		for _, spelling := range spellings {
			if got := answered(w.get(spelling))(w).GetCoupon(); got.GetCodeId() != first.GetCoupon().GetCodeId() || got.GetState() != cofferv1.CodeState_CODE_STATE_REVOKED {
				w.Errorf("%q finds %v", spelling, got)
			}
			w.rejects(failure(w.create("SPRING", spelling)), ledger.CodeExists, "SAVE20 already belongs to budget SPRING")
			w.rejects(failure(w.importCodes("list", 0, 0, "FRESH-CODE", spelling)), ledger.CodeExists, "budget SPRING (line 2)")
		}
		w.rejects(failure(w.get("FRESH-CODE")), ledger.CodeNotFound, "")
		w.generate("random", "", 1, nil)
		generated := w.list("random")[0].GetCode()
		err := failure(w.create("SUMMER", strings.ToLower(generated)))
		if w.rejects(err, ledger.CodeExists, "budget SPRING, in batch random"); strings.Contains(err.Error(), generated[:9]) {
			w.Errorf("the error reveals the code: %v", err)
		}
		other := client.New(w.url, client.WithTenant("other"))
		defer other.Close()
		w.rejects(failure(other.GetCode(w.Context(), &cofferv1.GetCodeRequest{Code: "SAVE20"})), ledger.CodeNotFound, "")
		w.rejects(failure(other.RevokeCode(w.Context(), &cofferv1.RevokeCodeRequest{CodeId: w.list("random")[0].GetCodeId()})), ledger.CodeNotFound, "")
		answered(other.CreateBudget(w.Context(), &cofferv1.CreateBudgetRequest{Budget: "SPRING", Currency: "BRL"}))(w)
		answered(other.CreateCode(w.Context(), &cofferv1.CreateCodeRequest{Budget: "SPRING", Code: "SAVE20"}))(w)
		w.expectStock(1, 0, 0, 1, 0)
	})
}

// The batch fills its pattern to the limit, so most draws collide, and its commits fail in every way.
func TestCollisionsAndLostCommitsDoNotEndABatch(t *testing.T) {
	onCampaign(t, func(w campaign) {
		answered(w.create("SPRING", "a-22"))(w)
		answered(w.create("SPRING", "A-00"))(w) // the pattern cannot generate these two
		answered(w.create("SPRING", "B-22"))(w)
		w.rejects(w.startGenerate("full", "A-##", 480, nil), ledger.PatternExhausted, "has room for 479 more codes, and 480 were requested")
		if err := w.startGenerate("full", "A-##", 479, nil); err != nil {
			w.Fatal(err)
		}
		w.rejects(w.startGenerate("second", "a##", 1, nil), ledger.PatternExhausted, "480 are taken") // before any is generated
		w.rejects(w.startGenerate("full", "A-##", 478, nil), ledger.IdempotencyConflict, "count")
		w.store.NextCommits(embedded.FaultUnknownLost, embedded.FaultConflict, embedded.FaultUnknownLanded, embedded.FaultUnknownLanded)
		w.generate("full", "A-##", 479, nil)
		distinct, form := map[string]bool{}, regexp.MustCompile(`^A-[2-9A-HJKMNP-Z]{2}$`)
		for _, c := range w.list("full") {
			if distinct[c.GetCode()] = true; !form.MatchString(c.GetCode()) || c.GetCode() == "A-22" {
				w.Errorf("generated %s", c.GetCode())
			}
		}
		if len(distinct) != 479 {
			w.Errorf("%d distinct codes", len(distinct))
		}
		w.expectStock(479, 3, 0, 0, 0)
		w.rejects(w.startGenerate("second", "a##", 1, nil), ledger.PatternExhausted, "room for 0 more")
		w.generate("long", strings.Repeat("#", coupon.MaxCanonicalBytes), 2, nil)
	})
}

func TestBatchFailsIfLaterCodesFillItsPattern(t *testing.T) {
	onCampaign(t, func(w campaign) {
		if err := w.startGenerate("short", "#", 3, nil); err != nil {
			w.Fatal(err)
		}
		answered(w.importCodes("taken", 0, 0, strings.Split(coupon.Alphabet[1:], "")...))(w)
		if b := w.finish("short"); b.GetState() != cofferv1.CodeBatchState_CODE_BATCH_STATE_FAILED || b.GetDone() != 1 || b.GetReason() == "" {
			w.Errorf("batch: %v", b)
		}
	})
}

func TestImportIsAllOrNothing(t *testing.T) {
	onCampaign(t, func(w campaign) {
		w.rejects(failure(w.importCodes("list", 4, 0, "CODE-ONE", "code one")), ledger.DuplicateInBatch, "on line 2 repeats line 1")
		w.rejects(failure(w.importCodes("list", 4, 2, "CODE-ONE")), ledger.InvalidArgument, "does not continue")
		w.rejects(failure(w.client.GetCodeBatch(w.Context(), &cofferv1.GetCodeBatchRequest{BatchId: "list"})), ledger.BatchNotFound, "")
		for _, replayed := range []bool{false, true} {
			if res := answered(w.importCodes("list", 4, 0, "CODE-ONE", "CODE-TWO"))(w); res.GetReplayed() != replayed || res.GetBatch().GetUploaded() != 2 {
				w.Errorf("upload: %v", res)
			}
		}
		w.rejects(failure(w.importCodes("list", 4, 0, "CODE-ONE", "OTHER")), ledger.IdempotencyConflict, "line 2")
		w.rejects(failure(w.importCodes("list", 4, 2, "CODE-THREE", "code-two")), ledger.DuplicateInBatch, "on line 4 repeats line 2")
		w.pass()
		w.rejects(failure(w.get("CODE-ONE")), ledger.CodeNotFound, "")
		w.rejects(failure(w.claim("c-1", "k")), ledger.OutOfStock, "")
		w.rejects(failure(w.create("SPRING", "CODE-ONE")), ledger.CodeExists, "batch list")
		if codes := w.list(""); len(codes) != 0 {
			w.Errorf("an incomplete upload lists %v", codes)
		}
		w.store.Clock.Advance(coupon.UploadTimeout)
		if b := w.finish("list"); b.GetState() != cofferv1.CodeBatchState_CODE_BATCH_STATE_CANCELLED {
			w.Errorf("batch: %v", b)
		}
		w.rejects(failure(w.importCodes("list", 4, 2, "CODE-THREE", "CODE-FOUR")), ledger.CodeIllegalState, "the upload was not completed")
		answered(w.importCodes("again", 3, 0, "CODE-ONE", "CODE-TWO"))(w)
		w.store.NextCommits(embedded.FaultUnknownLanded)
		if res := answered(w.importCodes("again", 3, 2, "CODE-THREE"))(w); res.GetReplayed() || w.finish("again").GetDone() != 3 {
			w.Errorf("upload: %v", res)
		}
		w.expectStock(3, 0, 0, 0, 0)
		w.expectNotes("code_batch.cancelled list", "code_batch.completed again")
	})
}

func TestCancelStopsARunningBatch(t *testing.T) {
	onCampaign(t, func(w campaign) {
		answered(0, w.startGenerate("large", "", 1_000_000, nil))(w)
		w.pass()
		b := w.cancel("large")
		if b.GetState() != cofferv1.CodeBatchState_CODE_BATCH_STATE_CANCELLED || b.GetDone() == 0 || b.GetRevoked() != b.GetDone() {
			w.Errorf("batch: %v", b)
		}
		answered(0, w.startGenerate("large", "", 1_000_000, nil))(w) // a late duplicate does not restart it
		w.pass()
		w.expectStock(0, 0, 0, b.GetDone(), 0)
	})
}

func TestCodesExpireAfterANotice(t *testing.T) {
	onCampaign(t, func(w campaign) {
		w.generate("stock", "", 2, &cofferv1.CodeTerms{
			EndTime: timestamppb.New(storetest.Start.Add(10 * time.Hour)), ValidFor: durationpb.New(3 * time.Hour), Notice: durationpb.New(time.Hour), Events: true,
		})
		w.store.Clock.Advance(time.Hour)
		claimed := answered(w.claim("c-1", "k"))(w).GetCoupon()
		subject := claimed.GetCodeId()
		w.store.Clock.Advance(2*time.Hour - time.Millisecond)
		w.pass()
		w.expectNotes("code_batch.completed stock", "code.claimed "+subject)
		w.store.Clock.Advance(time.Millisecond)
		w.pass()
		w.pass()
		w.expectNotes("code.expiring " + subject)
		w.store.Clock.Advance(time.Hour)
		if got := answered(w.get(claimed.GetCode()))(w).GetCoupon(); got.GetState() != cofferv1.CodeState_CODE_STATE_EXPIRED {
			w.Errorf("before the scanner runs, the code is %v", got)
		}
		w.rejects(failure(w.client.RevokeCode(w.Context(), &cofferv1.RevokeCodeRequest{CodeId: claimed.GetCodeId()})), ledger.CodeIllegalState, "is expired")
		w.pass()
		w.expectNotes("code.expired " + subject)
		w.expectStock(1, 0, 1, 0, 1)
		w.store.Clock.Advance(6 * time.Hour)
		w.rejects(failure(w.claim("c-2", "k")), ledger.OutOfStock, "")
		w.pass()
		w.expectStock(0, 0, 2, 0, 1)
	})
}

func TestBadCodeRequestsChangeNothing(t *testing.T) {
	onCampaign(t, func(w campaign) {
		answered(w.client.CreateWallet(w.Context(), &cofferv1.CreateWalletRequest{Wallet: "card", Currency: "BRL"}))(w)
		past, hour := timestamppb.New(storetest.Start), durationpb.New(time.Hour)
		for words, req := range map[string]*cofferv1.CreateCodeRequest{
			"must not be empty":      {Code: " - "},
			"is too long":            {Code: strings.Repeat("A", 65)},
			"control character":      {Code: "A\x01"},
			"cannot be combined":     {Code: "A", IdempotencyKey: "k"},
			"idempotency_key":        {Pattern: coupon.DefaultPattern},
			"too few placeholders":   {Pattern: "A-####", IdempotencyKey: "k"},
			"cannot hold a shared":   {Code: "A", Customer: "c", Kind: cofferv1.CodeKind_CODE_KIND_SHARED},
			"is in the past":         {Code: "A", Terms: &cofferv1.CodeTerms{EndTime: past}},
			"is not after the start": {Code: "A", Terms: &cofferv1.CodeTerms{StartTime: past, EndTime: past}},
			"never gets a holder":    {Code: "A", Terms: &cofferv1.CodeTerms{ValidFor: hour}},
			"never expires":          {Code: "A", Terms: &cofferv1.CodeTerms{Notice: hour}},
			"only for a shared code": {Code: "A", Customer: "c", Terms: &cofferv1.CodeTerms{Uses: new(int64(0))}},
		} {
			req.Budget = "SPRING"
			w.rejects(failure(w.client.CreateCode(w.Context(), req)), ledger.InvalidArgument, words)
		}
		w.rejects(failure(w.create("NONE", "A")), ledger.BudgetNotFound, "")
		w.rejects(failure(w.client.CreateCode(w.Context(), &cofferv1.CreateCodeRequest{Budget: "SPRING", Code: "A", Kind: cofferv1.CodeKind_CODE_KIND_GIFT_CARD})), ledger.BudgetKindMismatch, "")
		w.rejects(failure(w.client.GenerateCodes(w.Context(), &cofferv1.GenerateCodesRequest{Budget: "card", BatchId: "b", Count: 1})), ledger.BudgetKindMismatch, "")
		w.rejects(w.startGenerate("b", "SPRING", 1, nil), ledger.InvalidArgument, "has no placeholder")
		w.rejects(w.startGenerate("b", "#", 16, nil), ledger.PatternExhausted, "room for 15")
		w.rejects(failure(w.importCodes("b", 0, 0, "A", "")), ledger.InvalidArgument, "must not be empty (line 2)")
		w.rejects(failure(w.importCodes("b", 1, 0, "A", "B")), ledger.InvalidArgument, "offset")
		w.rejects(failure(w.get("")), ledger.InvalidArgument, "must not be empty")
		w.rejects(failure(w.client.ListCodes(w.Context(), &cofferv1.ListCodesRequest{Budget: "SPRING", BatchId: "b"})), ledger.BatchNotFound, "")
		for _, rng := range []kv.Range{w.store.Keys.Table(schema.TableCode).All(), w.store.Keys.Table(schema.TableCodeBatch).All(), kv.KeyRange(w.store.Keys.Meta(schema.MetaCodeSecret))} {
			if rows := w.store.Rows(rng); len(rows) > 0 {
				w.Errorf("rows were written: %q", rows)
			}
		}
	})
}
