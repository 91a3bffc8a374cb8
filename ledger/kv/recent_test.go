package kv

import (
	"context"
	"errors"
	"slices"
	"testing"
)

// remote is a store that accepts offered read versions and logs how its transactions are used.
type remote struct {
	scripted
	log []string
}

type remoteTx struct {
	scriptedTx
	r *remote
}

func (r *remote) Begin(ctx context.Context) (Tx, error) {
	start := "fresh"
	if _, ok := AcceptReadVersion(ctx); ok {
		start = "stale"
	}
	r.log = append(r.log, start)
	return remoteTx{scriptedTx{s: &r.scripted}, r}, nil
}

func (t remoteTx) Snapshot() Reader       { t.r.log = append(t.r.log, "snapshot"); return nil }
func (t remoteTx) AddWriteConflict(Range) { t.r.log = append(t.r.log, "validate") }

func TestStaleAttemptsAreValidated(t *testing.T) {
	for name, c := range map[string]struct {
		commit Code
		fnErr  error
		want   []string
	}{
		"current":  {want: []string{"stale", "validate"}},
		"conflict": {commit: CodeConflict, want: []string{"stale", "validate", "fresh", "snapshot"}},
		"refusal":  {fnErr: errDecided, want: []string{"stale", "fresh", "snapshot"}},
	} {
		s := &remote{}
		if c.commit != 0 {
			s.commits = append(s.commits, answer(c.commit))
		}
		err := Read(t.Context(), s, Options{Recent: 7}, func(Reader) error { return c.fnErr })
		if !errors.Is(err, c.fnErr) || !slices.Equal(s.log, c.want) {
			t.Errorf("%s: %v, %v; want %v, %v", name, s.log, err, c.want, c.fnErr)
		}
	}
}

func TestReadAtReportsStaleness(t *testing.T) {
	for _, c := range []struct {
		store   Store
		version Version
		want    bool
	}{{&remote{}, 7, true}, {&remote{}, 0, false}, {&scripted{}, 7, false}} {
		if stale, err := ReadAt(t.Context(), c.store, Options{}, c.version, func(Reader) error { return nil }); stale != c.want || err != nil {
			t.Errorf("%T at version %d: stale is %t, %v", c.store, c.version, stale, err)
		}
	}
}
