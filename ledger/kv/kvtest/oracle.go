package kvtest

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"sort"
	"strings"
	"sync"

	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// model is the reference implementation of a store.
type model map[string]string

func (m model) clone() model {
	c := make(model, len(m))
	for k, v := range m {
		c[k] = v
	}
	return c
}

// show formats a range of the model like env.show.
func (m model) show(from, to string, opt kv.RangeOptions) string {
	var keys []string
	for k := range m {
		if from <= k && k < to {
			keys = append(keys, k)
		}
	}
	sort.Strings(keys)
	if opt.Reverse {
		slices.Reverse(keys)
	}
	if opt.Limit > 0 && len(keys) > opt.Limit {
		keys = keys[:opt.Limit]
	}
	for i, k := range keys {
		keys[i] = k + "=" + m[k]
	}
	return strings.Join(keys, " ")
}

// step is one operation of a random transaction, with its result if it is a read.
type step struct {
	op       string
	a, b     string // a key and a value or operand, or the bounds of a range
	opt      kv.RangeOptions
	snapshot bool
	got      string
}

// source returns random numbers in [0, n). It is backed by a seeded generator or by the rapid property-testing library.
type source func(n int) int

// randomStep returns a random step over a small key space, so that steps collide.
func randomStep(intN source) step {
	name := func() string { return string(rune('a'+intN(6))) + []string{"", "", "1", "\x00"}[intN(4)] }
	s := step{a: name(), b: name(), snapshot: intN(4) == 0}
	if s.a > s.b {
		s.a, s.b = s.b, s.a
	}
	s.op = []string{"get", "get", "get", "range", "range", "set", "set", "set", "add", "add", "clear", "clear range"}[intN(12)]
	switch s.op {
	case "range":
		s.opt = kv.RangeOptions{Limit: intN(4), Reverse: intN(2) == 0}
	case "set":
		s.b = fmt.Sprintf("%03d", intN(1000))[:intN(4)]
	case "add":
		s.b = string(binary.LittleEndian.AppendUint32(nil, uint32(intN(1<<20)))[:1+intN(4)])
	}
	return s
}

// run executes the step in tx and records the result.
func (s *step) run(e *env, tx kv.Tx) error {
	var r kv.Reader = tx
	if s.snapshot {
		r = tx.Snapshot()
	}
	switch s.op {
	case "get":
		v, ok, err := r.Get(e.key(s.a)).Wait()
		s.got = string(v)
		if !ok {
			s.got = absent
		}
		return err
	case "range":
		rows, more, err := r.Range(e.keyRange(s.a, s.b), s.opt).Wait()
		s.got = e.show(rows)
		if err == nil && more && len(rows) != s.opt.Limit {
			return fmt.Errorf("got %d rows with limit %d, but more is true", len(rows), s.opt.Limit)
		}
		return err
	case "set":
		tx.Set(e.key(s.a), []byte(s.b))
	case "add":
		tx.Add(e.key(s.a), []byte(s.b))
	case "clear":
		tx.Clear(e.key(s.a))
	case "clear range":
		tx.ClearRange(e.keyRange(s.a, s.b))
	}
	return nil
}

// replay executes the step on the model and returns the expected result of a read.
func (s *step) replay(m model) (want string, isRead bool) {
	switch s.op {
	case "get":
		if v, ok := m[s.a]; ok {
			return v, true
		}
		return absent, true
	case "range":
		return m.show(s.a, s.b, s.opt), true
	case "set":
		m[s.a] = s.b
	case "add":
		sum := make([]byte, len(s.b))
		base, carry := m[s.a], 0
		for i := range sum {
			carry += int(s.b[i])
			if i < len(base) {
				carry += int(base[i])
			}
			sum[i] = byte(carry)
			carry >>= 8
		}
		m[s.a] = string(sum)
	case "clear":
		delete(m, s.a)
	case "clear range":
		for k := range m {
			if s.a <= k && k < s.b {
				delete(m, k)
			}
		}
	}
	return "", false
}

// history records one executed transaction.
type history struct {
	readVersion kv.Version
	stamp       kv.Stamp // zero if read-only
	steps       []step
}

var oracleCases = []testCase{
	{"random operations of one transaction against a map", func(e *env) {
		seeded.Check(e.T, func(t *rapid.T) {
			e.wipe()
			m := model{}
			for range rapid.IntRange(1, 4).Draw(t, "transactions") {
				tx, err := e.s.Begin(e.ctx)
				if err != nil {
					t.Fatal(err)
				}
				for range rapid.IntRange(1, 12).Draw(t, "steps") {
					s := randomStep(func(n int) int { return rapid.IntRange(0, n-1).Draw(t, "n") })
					if err := s.run(e, tx); err != nil {
						t.Fatalf("%+v: %v", s, err)
					}
					if want, isRead := s.replay(m); isRead && s.got != want {
						t.Fatalf("%+v: want %q", s, want)
					}
				}
				if _, err := tx.Commit(e.ctx); err != nil {
					t.Fatal(err)
				}
			}
			reader := e.begin()
			defer reader.Cancel()
			got, _, err := reader.Range(e.all(), kv.RangeOptions{}).Wait()
			if want := m.show("", "zz", kv.RangeOptions{}); err != nil || e.show(got) != want {
				t.Fatalf("stored %q (%v), want %q", e.show(got), err, want)
			}
		})
	}},
	{"random operations against a serial oracle", func(e *env) {
		for i := range uint64(3) {
			e.serialOracle(seeded.Seed(e.T) + i)
		}
	}},
}

// serialOracle runs random transactions concurrently, then replays the committed ones serially in stamp order. Every
// read must match the replay.
func (e *env) serialOracle(seed uint64) {
	e.Logf("seed %d", seed)
	e.wipe()
	const workers, perWorker = 5, 60
	var mu sync.Mutex
	var done []history
	conflicts := 0
	var wg sync.WaitGroup
	for w := range workers {
		wg.Go(func() {
			rng := rand.New(rand.NewPCG(seed, uint64(w)))
			for range perWorker {
				h, err := e.randomTx(rng)
				mu.Lock()
				switch {
				case err == nil:
					done = append(done, h)
				case errors.Is(err, kv.ErrConflict):
					conflicts++
				default:
					e.Errorf("seed %d: %v", seed, err)
				}
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	if e.Failed() {
		e.FailNow()
	}
	e.Logf("%d committed, %d conflicts", len(done), conflicts)
	if conflicts == 0 || conflicts > workers*perWorker*9/10 {
		e.Logf("too few or too many conflicts for a meaningful run")
	}
	e.checkSerial(seed, done)
}

// randomTx runs one random transaction.
func (e *env) randomTx(rng *rand.Rand) (history, error) {
	var h history
	tx, err := e.s.Begin(e.ctx)
	if err != nil {
		return h, err
	}
	defer tx.Cancel()
	if h.readVersion, err = tx.ReadVersion(); err != nil {
		return h, err
	}
	readOnly := rng.IntN(4) == 0
	for range 1 + rng.IntN(8) {
		s := randomStep(rng.IntN)
		if readOnly && s.op != "get" && s.op != "range" {
			continue
		}
		if err := s.run(e, tx); err != nil {
			return h, fmt.Errorf("%+v: %w", s, err)
		}
		h.steps = append(h.steps, s)
		if rng.IntN(2) == 0 {
			runtime.Gosched()
		}
	}
	h.stamp, err = tx.Commit(e.ctx)
	return h, err
}

// checkSerial replays the committed transactions on a model and compares the results of their reads. Every read must
// match the state at the transaction's read version. A serializable read of a transaction that writes must also match
// the state just before its commit.
func (e *env) checkSerial(seed uint64, done []history) {
	sort.Slice(done, func(i, j int) bool { return done[i].stamp.Compare(done[j].stamp) < 0 })
	type state struct {
		stamp kv.Stamp
		m     model
	}
	states := []state{{m: model{}}}
	// stateAt returns the state at a read version.
	stateAt := func(v kv.Version) model {
		i := sort.Search(len(states), func(i int) bool { return states[i].stamp.Version() > v })
		return states[i-1].m
	}
	check := func(h history, m model, checkSnapshotReads bool, order string) {
		for _, s := range h.steps {
			want, isRead := s.replay(m)
			if isRead && (!s.snapshot || checkSnapshotReads) && s.got != want {
				e.Fatalf("seed %d: transaction with read version %d, stamp %v, replayed %s: %+v: want %q",
					seed, h.readVersion, h.stamp, order, s, want)
			}
		}
	}
	var readers []history
	for _, h := range done {
		if h.stamp == (kv.Stamp{}) {
			readers = append(readers, h)
			continue
		}
		check(h, stateAt(h.readVersion).clone(), true, "at its read version")
		m := states[len(states)-1].m.clone()
		check(h, m, false, "in commit order")
		states = append(states, state{h.stamp, m})
	}
	for _, h := range readers {
		check(h, stateAt(h.readVersion).clone(), true, "at its read version")
	}
	got, _ := e.rows(e.begin(), e.all(), kv.RangeOptions{})
	if want := states[len(states)-1].m.show("", "zz", kv.RangeOptions{}); got != want {
		e.Fatalf("seed %d: stored %q, want %q", seed, got, want)
	}
}
