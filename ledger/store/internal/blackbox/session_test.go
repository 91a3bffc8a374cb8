package blackbox

import (
	"context"
	"crypto/sha256"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// A session is valid until it expires or is closed, and expired sessions are eventually removed.
func TestSession(t *testing.T) {
	t.Parallel()
	s, ctx := storetest.New(t), context.Background()
	open := func(secret string, life time.Duration) [32]byte {
		t.Helper()
		hash := sha256.Sum256([]byte(secret))
		if err := s.Cluster.OpenSession(ctx, hash, schema.Session{Token: "anna", Sum: hash, Ends: s.Clock.Now().Add(life)}); err != nil {
			t.Fatal(err)
		}
		return hash
	}
	known := func(hash [32]byte) bool {
		t.Helper()
		v, ok, err := s.Cluster.Session(ctx, hash)
		if err != nil || ok && (v.Token != "anna" || v.Sum != hash) {
			t.Fatalf("%+v, %v", v, err)
		}
		return ok
	}
	short, long := open("a", time.Minute), open("b", time.Hour)
	if !known(short) || !known(long) || known([32]byte{}) {
		t.Error("the wrong sessions are known")
	}
	s.Clock.Advance(time.Minute)
	if known(short) || !known(long) {
		t.Error("a session did not end in time")
	}
	if err := s.Cluster.CloseSession(ctx, long); err != nil || known(long) {
		t.Errorf("a session was not closed: %v", err)
	}
	if err := s.Cluster.OpenSession(ctx, [32]byte{}, schema.Session{Token: "anna", Ends: s.Clock.Now().Add(time.Minute)}); err != nil {
		t.Fatal(err)
	}
	if rows := s.Rows(s.Keys.SessionsFrom([32]byte{})); len(rows) != 1 {
		t.Errorf("%d sessions are kept, want 1", len(rows))
	}
}
