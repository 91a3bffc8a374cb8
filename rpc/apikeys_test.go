package rpc

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/rpc/access"
	"github.com/coffer-ledger/coffer/rpc/internal/apikeys"
)

func webKey() *schema.APIKey {
	return &schema.APIKey{Tenant: "t1", Name: "web", Roles: []string{"checkout"}}
}

func findKey(t *testing.T, r *apikeys.Ring, token string) *access.Entry {
	t.Helper()
	id, sum := access.Hash(token)
	_, e, err := r.Find(t.Context(), id, sum)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// severableEngine is an engine that can be cut off.
type severableEngine struct {
	kv.Store
	cut     bool
	refused int
}

func (l *severableEngine) Begin(ctx context.Context) (kv.Tx, error) {
	if l.cut {
		l.refused++
		return nil, errors.New("cut off")
	}
	return l.Store.Begin(ctx)
}

func TestKnownKeyReadsNothing(t *testing.T) {
	s := storetest.New(t)
	engine := &severableEngine{Store: s.Engine}
	r := apikeys.New(s.OpenPeer(engine, store.Options{}).DB())
	token, err := apikeys.New(s.DB()).Create(t.Context(), webKey(), "ana")
	if err != nil || findKey(t, r, token) == nil {
		t.Fatal("the other node does not find the key", err)
	}
	engine.cut = true
	if findKey(t, r, token) == nil || engine.refused != 0 {
		t.Errorf("the check began %d transactions", engine.refused)
	}
	if r.Refresh(t.Context()) == nil || findKey(t, r, token) == nil {
		t.Error("a refresh must fail in an outage, and keep the keys")
	}
}

func TestTokensSurviveUnknownCommits(t *testing.T) {
	s := storetest.New(t)
	r := apikeys.New(s.DB())
	s.NextCommits(embedded.FaultUnknownLanded)
	first, createErr := r.Create(t.Context(), webKey(), "ana")
	s.NextCommits(embedded.FaultUnknownLanded)
	k, second, err := r.Rotate(t.Context(), apikeys.Rotation{Tenant: "t1", Name: "web", Person: "ben", ID: "k", Overlap: time.Hour})
	if createErr != nil || err != nil || len(k.Secrets) != 2 {
		t.Fatal(createErr, err, k)
	}
	old, fresh := findKey(t, r, first), findKey(t, r, second)
	later := time.Now().Add(time.Hour)
	if old.Person != "ana/web" || !old.Expired(later) || fresh.Person != "ben/web" || fresh.Expired(later) {
		t.Errorf("old %+v, new %+v", old, fresh)
	}
}

func TestKeysAndLoginsNeedFormat4(t *testing.T) {
	s := storetest.NewAtFormat(t, schema.Format3)
	_, err := apikeys.New(s.DB()).Create(t.Context(), webKey(), "ana")
	storetest.WantCode(t, ledger.UpgradeRequired, err)
	storetest.WantCode(t, ledger.UpgradeRequired, s.Cluster.OpenSession(t.Context(), [32]byte{}, schema.Session{Person: "ana"}))
}
