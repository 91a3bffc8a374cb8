package kv

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
)

func failing(code Code, times int) *scripted {
	return &scripted{commits: slices.Repeat([]func(context.Context) error{answer(code)}, times)}
}

func nothing(Tx, Attempt) error { return nil }

func TestOverloadIsRetriedSlowlyAndNamed(t *testing.T) {
	for code, want := range map[Code]string{
		CodeThrottled:     "transaction timed out (1031), after: throttled (1051)",
		CodeProcessBehind: "transaction timed out (1031), after: storage is behind (1037)",
	} {
		synctest.Test(t, func(t *testing.T) {
			s := failing(code, 100)
			_, err := Transact(t.Context(), s, Options{}, nothing)
			if s.begins < 9 || s.begins > 13 || Summary(err) != want || OutcomeOf(err) != NotCommitted {
				t.Errorf("%d attempts: %v", s.begins, err)
			}
		})
	}
}

func TestBatchPriorityOutlastsTheTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := WithPriority(t.Context(), PriorityBatch)
		if _, err := Transact(ctx, failing(CodeThrottled, maxYields), Options{}, nothing); err != nil {
			t.Error(err)
		}
		s := failing(CodeThrottled, 100)
		if _, err := Transact(ctx, s, Options{}, nothing); s.begins != maxYields+1 || Summary(err) != "throttled (1051)" {
			t.Errorf("%d attempts: %v", s.begins, err)
		}
		// Starting over would forget that an attempt may have committed.
		s = &scripted{commits: []func(context.Context) error{answer(CodeCommitUnknown), answer(CodeThrottled)}}
		if _, err := Transact(ctx, s, Options{}, nothing); OutcomeOf(err) != Unknown || !errors.Is(err, ErrThrottled) {
			t.Errorf("after an unknown outcome: %v", err)
		}
	})
}

func TestSummaryOmitsKeysAndCauses(t *testing.T) {
	err := &TxError{Cause: &Error{Code: CodeIO, Op: "get", Detail: "key secret", Note: "a note", Cause: errors.New("/secret/path")}}
	if got := Summary(err); got != "i/o error (1510): a note" || Summary(errDecided) != "" {
		t.Error(got)
	}
}
