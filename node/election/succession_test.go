package election

import (
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/db"
)

// On every engine, a dead leader's successor expires each hold once, and the store fences the old term.
func TestSuccession(t *testing.T) {
	testengine.OnEitherClock(t, func(t *testing.T) {
		s := &sim{T: t, timeout: time.Second}
		s.engine, s.prefix = testengine.Open(t)
		s.run(inTime, func(s *sim) {
			first := s.leader(nil)
			term := first.raft.Status().Term
			s.fund(first)
			s.hold(first, 0, 20, 2*time.Second)
			s.kill(first)
			next := s.leader(first)
			s.expired(next, 20)
			late := ledger.Command{Op: ledger.OpExpire, Key: orderOf(0), Budget: pot}
			if _, err := next.exec.Do(db.WithTerm(t.Context(), term), late); !isFenced(err) {
				t.Errorf("a command of term %d ended with %v, want FENCED", term, err)
			}
		})
	})
}
