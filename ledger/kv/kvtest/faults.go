package kvtest

import (
	"bytes"
	"fmt"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
)

var faultCases = []testCase{
	{"injected conflict", func(e *env) {
		e.needsFaults()
		e.h.Inject(Conflict)
		tx := e.begin()
		tx.Set(e.key("a"), nil)
		e.wantCommitErr(tx, kv.ErrConflict)
		e.wantStored("a", absent)
		e.set("a", "1") // the fault affects only one commit
	}},
	{"injected unknown outcome (1021) that committed", func(e *env) {
		e.needsFaults()
		e.h.Inject(UnknownLanded)
		tx := e.begin()
		tx.Set(e.key("a"), []byte("1"))
		e.wantCommitErr(tx, kv.ErrCommitUnknown)
		e.wantStored("a", "1")
	}},
	{"injected unknown outcome (1021) that did not commit", func(e *env) {
		e.needsFaults()
		e.h.Inject(UnknownLost)
		tx := e.begin()
		tx.Set(e.key("a"), []byte("1"))
		e.wantCommitErr(tx, kv.ErrCommitUnknown)
		e.wantStored("a", absent)
	}},
	{"retry after an unknown outcome (1021) takes effect once", func(e *env) {
		e.needsFaults()
		for i, f := range []Fault{UnknownLanded, UnknownLost} {
			// Every attempt reads and writes a receipt, so the retry can tell whether the first attempt committed.
			e.h.Inject(f)
			receipt := fmt.Sprint("receipt", i)
			var mayHaveCommitted []bool
			_, err := kv.Transact(e.ctx, e.s, kv.Options{Timeout: time.Minute}, func(tx kv.Tx, a kv.Attempt) error {
				mayHaveCommitted = append(mayHaveCommitted, a.MayHaveCommitted)
				_, done, err := tx.Get(e.key(receipt)).Wait()
				if err != nil || done {
					return err
				}
				tx.Set(e.key(receipt), nil)
				tx.Add(e.key("n"), []byte{1})
				return nil
			})
			if err != nil || len(mayHaveCommitted) != 2 || mayHaveCommitted[0] || !mayHaveCommitted[1] {
				e.Fatalf("MayHaveCommitted per attempt %v, error %v; want [false true], nil", mayHaveCommitted, err)
			}
			e.wantStored("n", string([]byte{byte(i + 1)}))
		}
	}},
	{"delayed commit is applied after a timeout (1031)", func(e *env) {
		e.needsFaults()
		land := e.h.Inject(LateLanding)
		_, err := kv.Transact(e.ctx, e.s, kv.Options{Timeout: time.Minute}, func(tx kv.Tx, _ kv.Attempt) error {
			if _, _, err := tx.Get(e.key("receipt")).Wait(); err != nil {
				return err
			}
			tx.Set(e.key("receipt"), []byte("late"))
			return nil
		})
		e.wantErr(err, kv.ErrTimedOut)
		if kv.OutcomeOf(err) != kv.Unknown {
			e.Fatalf("outcome of %v must be unknown", err)
		}
		e.wantStored("receipt", absent)
		if err := land(); err != nil {
			e.Fatalf("delayed commit: %v", err)
		}
		e.wantStored("receipt", "late")
	}},
	{"delayed commit conflicts with an earlier receipt write", func(e *env) {
		e.needsFaults()
		land := e.h.Inject(LateLanding)
		tx := e.begin()
		e.want(tx, "receipt", absent)
		tx.Set(e.key("receipt"), []byte("late"))
		e.wantCommitErr(tx, kv.ErrTimedOut)
		e.set("receipt", "void")
		e.wantErr(land(), kv.ErrConflict)
		e.wantStored("receipt", "void")
	}},
	{"crash before sync", func(e *env) {
		if e.h.Crash == nil || e.h.HoldSync == nil {
			e.Skip("the harness cannot simulate a power loss")
		}
		e.set("a", "1", "b", "1")
		release := e.h.HoldSync()
		defer release()
		results := make(chan error, 2)
		for _, n := range []string{"a", "c"} {
			tx := e.begin()
			tx.Set(e.key(n), []byte("2"))
			go func() {
				_, err := tx.Commit(e.ctx)
				results <- err
			}()
		}
		// Commits are neither acknowledged nor visible until they are durable.
		for range 100 {
			e.wantStored("a", "1", "c", absent)
		}
		select {
		case err := <-results:
			release()
			e.Fatalf("a commit returned before its sync: %v", err)
		default:
		}
		old := e.s
		e.s = e.h.Crash(e.T)
		e.wantStored("a", "1", "b", "1", "c", absent)
		crashed := e.s
		e.s = old
		release()
		for range 2 {
			if err := <-results; err != nil {
				e.Fatalf("commit after the sync was released: %v", err)
			}
		}
		e.wantStored("a", "2", "c", "2")
		// The recovered store continues with increasing stamps.
		e.s = crashed
		st := e.set("a", "3")
		e.s = e.h.Crash(e.T)
		e.s = crashed
		if next := e.set("a", "4"); next.Compare(st) <= 0 {
			e.Fatalf("stamp %v is not above %v", next, st)
		}
	}},
	{"crash at any point keeps acknowledged commits and no partial batch", func(e *env) {
		if e.h.Crash == nil {
			e.Skip("the harness cannot simulate a power loss")
		}
		var last kv.Stamp
		for round := range 4 {
			last = e.crashRound(round, last)
		}
	}},
}

func (e *env) needsFaults() {
	e.Helper()
	if e.h.Inject == nil {
		e.Skip("the harness cannot inject faults")
	}
}

// crashRound simulates a power loss while writers commit pairs of rows, then checks the surviving data. All stamps of
// this round must be greater than lastStamp. It returns the highest surviving stamp.
func (e *env) crashRound(round int, lastStamp kv.Stamp) kv.Stamp {
	e.Helper()
	const workers = 4
	var mu sync.Mutex
	acked := map[string]kv.Stamp{}
	acks, stop := make(chan struct{}, 1), make(chan struct{})
	var wg sync.WaitGroup
	for w := range workers {
		wg.Go(func() {
			for i := 0; ; i++ {
				select {
				case <-stop:
					return
				default:
				}
				name := fmt.Sprintf("%d/%d/%06d", round, w, i)
				st, err := e.commitPair(name)
				if err != nil {
					e.Errorf("commit: %v", err)
					return
				}
				mu.Lock()
				acked[name] = st
				mu.Unlock()
				select {
				case acks <- struct{}{}:
				default:
				}
			}
		})
	}
	for range 5 + round*7 {
		select {
		case <-acks:
		case <-time.After(watchTimeout):
			e.Fatal("no commit was acknowledged")
		}
	}
	mu.Lock()
	ackedBeforeCrash := map[string]kv.Stamp{}
	for k, v := range acked {
		ackedBeforeCrash[k] = v
	}
	mu.Unlock()
	crashed := e.h.Crash(e.T)
	close(stop)
	wg.Wait()
	e.s = crashed
	return e.checkPairs(round, ackedBeforeCrash, lastStamp)
}

// commitPair writes two rows with the same stamp and increments a counter.
func (e *env) commitPair(name string) (kv.Stamp, error) {
	tx, err := e.s.Begin(e.ctx)
	if err != nil {
		return kv.Stamp{}, err
	}
	defer tx.Cancel()
	tx.SetStampedValue(e.key("x/"+name), make([]byte, 12), 0)
	tx.SetStampedValue(e.key("y/"+name), make([]byte, 12), 0)
	tx.Add(e.key(fmt.Sprint("count/", name[0:1])), []byte{1, 0, 0, 0})
	return tx.Commit(e.ctx)
}

// checkPairs checks the rows of a round after a crash: every acknowledged pair must exist with a stamp greater than
// lastStamp, and no pair may be incomplete. It returns the highest surviving stamp.
func (e *env) checkPairs(round int, acked map[string]kv.Stamp, lastStamp kv.Stamp) kv.Stamp {
	e.Helper()
	tx := e.beginWithVersion()
	read := func(table string) map[string]string {
		prefix := e.key(fmt.Sprintf("%s/%d/", table, round))
		rows, _, err := tx.Range(kv.PrefixRange(prefix), kv.RangeOptions{}).Wait()
		if err != nil {
			e.Fatal(err)
		}
		out := map[string]string{}
		for _, r := range rows {
			out[string(bytes.TrimPrefix(r.Key, e.key(table+"/")))] = string(r.Value)
		}
		return out
	}
	xs, ys := read("x"), read("y")
	highest := lastStamp
	for name, st := range acked {
		if xs[name] != string(st[:]) {
			e.Errorf("%s was acknowledged with stamp %v; after the crash it is %x", name, st, xs[name])
		}
		if st.Compare(lastStamp) <= 0 {
			e.Errorf("%s has stamp %v, not above %v from before the crash", name, st, lastStamp)
		}
	}
	for name, x := range xs {
		if ys[name] != x {
			e.Errorf("%s: half a batch: %x and %x", name, x, ys[name])
		}
		if st := kv.Stamp([]byte(x)); st.Compare(highest) > 0 {
			highest = st
		}
	}
	count := e.get(tx, fmt.Sprint("count/", round))
	want := string([]byte{byte(len(xs)), byte(len(xs) >> 8), 0, 0})
	if len(xs) != len(ys) || count != want && len(xs) > 0 {
		e.Errorf("found %d x rows and %d y rows, but the counter is %x", len(xs), len(ys), count)
	}
	if e.Failed() {
		e.FailNow()
	}
	return highest
}
