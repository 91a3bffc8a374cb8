package blackbox

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/internal/locate"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const validCode = "VALID"

// countingPeer has one code, and counts the codes that it is asked about.
type countingPeer struct{ codes int }

func (p *countingPeer) Locate(_ context.Context, _ region.Region, _ string, q *cofferv1.LocateRequest) (*cofferv1.LocateResponse, error) {
	res := &cofferv1.LocateResponse{}
	for _, code := range q.GetCodes() {
		p.codes++

		known := cofferv1.CodeAnswer_CODE_ANSWER_UNKNOWN
		if code == validCode {
			known = cofferv1.CodeAnswer_CODE_ANSWER_USABLE
		}
		res.Codes = append(res.Codes, known)
	}
	return res, nil
}

func withLocator(t *testing.T, test func(*testing.T, *locate.Locator, *countingPeer)) {
	t.Helper()
	testengine.OnlyEmbedded(t, "it runs in fake time")

	synctest.Test(t, func(t *testing.T) {
		engine, prefix := testengine.Open(t)
		s := storetest.Open(t, engine, store.Options{Prefix: prefix})
		if _, err := s.Regions.Set(t.Context(), "eu", "http://127.0.0.1:1"); err != nil {
			t.Fatal(err)
		}

		peer := &countingPeer{}
		test(t, locate.New(s.Store, peer), peer)
	})
}

func TestWrongCodesCannotFloodAPeer(t *testing.T) {
	withLocator(t, func(t *testing.T, l *locate.Locator, peer *countingPeer) {
		try := func(tenant, code string, times, wantAsked int) {
			t.Helper()
			peer.codes = 0
			for range times {
				refused := []ledger.Reply{{Err: ledger.RefuseCode(ledger.CodeUnknown)}}
				l.Redirect(t.Context(), []ledger.Command{{Op: ledger.OpReserve, Key: ledger.OrderKey{Tenant: tenant}, Code: code}}, refused)
			}

			if peer.codes != wantAsked {
				t.Errorf("%d tries of %s by %s cause %d questions, want %d", times, code, tenant, peer.codes, wantAsked)
			}
		}

		try("a", validCode, 100, 100)
		try("a", "WRONG", 100, 20)
		try("b", "WRONG", 1, 1)

		time.Sleep(time.Second)
		try("a", "WRONG", 100, 10)
	})
}

func TestGuessesOfAPeerAreLimited(t *testing.T) {
	withLocator(t, func(t *testing.T, l *locate.Locator, _ *countingPeer) {
		const maxCodes = 64 // of one question

		answered := 0
		for i := range 10 {
			question := &cofferv1.LocateRequest{Codes: slices.Repeat([]string{fmt.Sprint("GUESS-", i)}, maxCodes)}
			res, err := l.Answer(t.Context(), "a", question)
			if err != nil {
				t.Fatal(err)
			}

			for _, known := range res.GetCodes() {
				if known != cofferv1.CodeAnswer_CODE_ANSWER_UNSPECIFIED {
					answered++
				}
			}
		}

		if answered != 200 {
			t.Errorf("%d guesses are answered, want 200", answered)
		}
	})
}
