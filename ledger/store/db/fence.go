package db

import (
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

type termKey struct{}

// WithTerm returns a context fenced by a leader term. Read-write transactions and commands that use the context are
// rejected with FENCED once another term has been claimed. Term 0 disables fencing.
func WithTerm(ctx context.Context, term uint64) context.Context {
	return context.WithValue(ctx, termKey{}, term)
}

// TermOf returns the leader term of ctx, or 0 if it has none.
func TermOf(ctx context.Context) uint64 {
	t, _ := ctx.Value(termKey{}).(uint64)
	return t
}

// fence wraps fn to check the term of ctx, if any, against the leader row. The read is serializable, so a concurrent
// claim causes a conflict and the retry sees the new term. The same goes for [WithPartitions].
func (s *DB) fence(ctx context.Context, fn func(kv.Tx, kv.Attempt) error) func(kv.Tx, kv.Attempt) error {
	term := TermOf(ctx)
	if term == 0 {
		return fn
	}
	return func(tx kv.Tx, a kv.Attempt) error {
		checkGrant := readGrant(ctx, tx)
		l, err := AwaitLeader(tx.Get(s.Keys.Leader()))
		if err != nil {
			return err
		}
		if l.Term != term {
			return l.StaleTerm(term)
		}
		if err := checkGrant(); err != nil {
			return err
		}
		return fn(tx, a)
	}
}

// Fenced reports whether err means that a newer leader term has superseded the caller's.
func Fenced(err error) bool { return errors.Is(err, &ledger.Rejection{Code: ledger.Fenced}) }

// AwaitLeader waits for a read of the leader row and decodes it. The term is 0 if the row is absent.
func AwaitLeader(v kv.Value) (schema.Leader, error) {
	raw, ok, err := v.Wait()
	if err != nil || !ok {
		return schema.Leader{}, err
	}
	l, err := schema.DecodeLeader(raw)
	if err != nil {
		return schema.Leader{}, schema.Corrupt("leader row", err)
	}
	return l, nil
}
