package blackbox

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/distant"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/db"
)

// chains stores ten linked lists. follow walks one for some steps and returns the last value.
func chains(t *testing.T) (far *distant.Store, follow func(r kv.Reader, list, steps int) (byte, error)) {
	engine, prefix := testengine.Open(t)
	key := func(list int, at byte) []byte { return append(slices.Clone(prefix), byte(list), at) }
	_, err := kv.Transact(t.Context(), engine, kv.Options{Timeout: time.Minute}, func(tx kv.Tx, _ kv.Attempt) error {
		for i := range 100 {
			tx.Set(key(i/10, byte(i%10)), []byte{byte(i%10 + 1)})
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return distant.New(engine, distant.Options{}), func(r kv.Reader, list, steps int) (at byte, err error) {
		for range steps {
			rows, _, err := r.Range(kv.KeyRange(key(list, at)), kv.RangeOptions{}).Wait()
			if err != nil {
				return 0, err
			}
			at = rows[0].Value[0]
		}
		return at, nil
	}
}

func TestGatherTakesTheRoundsOfTheLongestChain(t *testing.T) {
	t.Parallel()
	far, follow := chains(t)
	var got [][]byte
	err := kv.Read(t.Context(), far, kv.Options{Timeout: time.Minute}, func(r kv.Reader) (err error) {
		got, err = db.Gather(r, []int{2, 0, 1}, func(r kv.Reader, list int) ([]byte, error) {
			first, err := follow(r, list, list)
			if err != nil {
				return nil, err
			}
			nested, err := db.Gather(r, []int{3, 0, 1}, func(r kv.Reader, steps int) (byte, error) { return follow(r, 5+list, steps) })
			return append(nested, first), err
		})
		return err
	})
	if want := [][]byte{{3, 0, 1, 2}, {3, 0, 1, 0}, {3, 0, 1, 1}}; err != nil || !slices.EqualFunc(got, want, slices.Equal) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
	if n := far.Counts().Rounds; n != 5 {
		t.Errorf("%d rounds, want 5", n)
	}
}

func TestInterleaveEndsAllCallsAtTheFirstError(t *testing.T) {
	t.Parallel()
	far, follow := chains(t)
	failure, ended := errors.New("failure"), 0
	err := kv.Read(t.Context(), far, kv.Options{Timeout: time.Minute}, func(r kv.Reader) error {
		return db.Interleave(r, 3, func(r kv.Reader, i int) error {
			defer func() { ended++ }()
			if i == 1 {
				follow(r, i, 1)
				return failure
			}
			return db.Interleave(r, 2, func(r kv.Reader, _ int) error {
				defer func() { ended++ }()
				_, err := follow(r, i, 9)
				return err
			})
		})
	})
	if n := far.Counts().Rounds; !errors.Is(err, failure) || ended != 7 || n != 1 {
		t.Errorf("error %v, %d calls ended, %d rounds; want the failure, 7 and 1", err, ended, n)
	}
}

func TestInterleaveRunsInSequenceOnTheEmbeddedEngine(t *testing.T) {
	t.Parallel()
	engine := testengine.Embedded(t, vfs.NewMem(), nil)
	failure := errors.New("failure")

	var steps []int
	err := kv.Read(t.Context(), engine, kv.Options{Timeout: time.Minute}, func(r kv.Reader) error {
		return db.Interleave(r, 4, func(r kv.Reader, i int) error {
			if i == 2 {
				return failure
			}

			steps = append(steps, i)
			_, _, err := r.Get([]byte("key")).Wait()
			steps = append(steps, i)
			return err
		})
	})

	if !errors.Is(err, failure) {
		t.Errorf("got %v, want the failure", err)
	}
	if want := []int{0, 0, 1, 1}; !slices.Equal(steps, want) {
		t.Errorf("the steps were %v, want %v", steps, want)
	}
}
