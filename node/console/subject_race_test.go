package console_test

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
)

// pausingEngine stops the first commit with a write after it is armed, until resume is closed.
type pausingEngine struct {
	kv.Store
	armed          atomic.Bool
	paused, resume chan struct{}
}

func (e *pausingEngine) Begin(ctx context.Context) (kv.Tx, error) {
	tx, err := e.Store.Begin(ctx)
	return &pausingTx{Tx: tx, engine: e}, err
}

type pausingTx struct {
	kv.Tx
	engine *pausingEngine
	wrote  bool
}

func (tx *pausingTx) Set(key, value []byte) {
	tx.wrote = true
	tx.Tx.Set(key, value)
}

func (tx *pausingTx) Commit(ctx context.Context) (kv.Stamp, error) {
	if tx.wrote && tx.engine.armed.Swap(false) {
		close(tx.engine.paused)
		<-tx.engine.resume
	}
	return tx.Tx.Commit(ctx)
}

// The colleague's change arrives on another node, after the console has checked the form and before it has written anything.
func TestFormIsRefusedAfterAChangeInTheSameInstant(t *testing.T) {
	forms := strings.Fields("wallet-debt wallet-alert replace-card change-limit limit-alerts set-exception remove-exception extra-use collect")

	forEachForm(t, hasSubject, func(s *stage, path string, row formRow) {
		if !slices.Contains(forms, path) {
			return
		}

		engine := &pausingEngine{Store: s.Engine, paused: make(chan struct{}), resume: make(chan struct{})}
		peer := &world{Store: s.OpenPeer(engine, store.Options{}), set: s.set}
		s.browsers["operator"] = newBrowser(s.t, serve(s.t, peer.node(s.t)))
		s.browsers["operator"].login(s.tokens["operator"], "zone")

		values := s.values(row.values + "&reason=mine")
		b, opened := s.open(path, row)
		_, action, form := b.formOf(s.lastStep(b, opened, values), values...)

		var response *http.Response
		done := make(chan error, 1)
		engine.armed.Store(true)
		go func() {
			var err error
			response, err = b.PostForm(b.at+"/"+action, form)
			done <- err
		}()

		select {
		case <-engine.paused:
		case <-done:
			s.t.Fatal("the form has written nothing")
		}
		func() {
			defer close(engine.resume)
			s.do(row.meanwhile)
		}()

		err := <-done
		if p := b.answer(response, err); !strings.Contains(p.body, outOfDate) {
			s.t.Errorf("the form leads to %s, status %d: %s", p.url, p.status, alertOf(p))
		}
	})
}
