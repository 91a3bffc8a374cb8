package kvtest

import "github.com/coffer-ledger/coffer/ledger/kv"

var conflictCases = []testCase{
	{"disjoint commits", func(e *env) {
		e.set("a", "1", "b", "2")
		one, two := e.beginWithVersion(), e.beginWithVersion()
		e.want(one, "a", "1")
		e.want(two, "b", "2")
		one.Set(e.key("a"), []byte("3"))
		two.Set(e.key("b"), []byte("4"))
		e.commit(one)
		e.commit(two)
		e.wantStored("a", "3", "b", "4")
	}},
	{"read-write conflict writes nothing", func(e *env) {
		e.set("a", "1", "gone", "x", "sum", "\x01")
		tx := e.begin()
		e.want(tx, "a", "1")
		tx.Set(e.key("b"), []byte("b"))
		tx.Clear(e.key("gone"))
		tx.Add(e.key("sum"), []byte{1})
		tx.SetStampedKey(e.key("s/0123456789"), len(e.key("s/")), []byte("s"))
		e.set("a", "2")
		e.wantCommitErr(tx, kv.ErrConflict)
		e.wantStored("a", "2", "b", absent, "gone", "x", "sum", "\x01")
		e.wantRows(e.begin(), e.keyRange("s/", "s0"), kv.RangeOptions{}, "", false)
	}},
	{"conflict only with later commits", func(e *env) {
		e.set("a", "1")
		tx := e.begin()
		e.want(tx, "a", "1")
		tx.Set(e.key("b"), nil)
		e.commit(tx)
		// Writing the same value still conflicts.
		tx = e.begin()
		e.want(tx, "a", "1")
		tx.Set(e.key("b"), nil)
		e.set("a", "1")
		e.wantCommitErr(tx, kv.ErrConflict)
	}},
	{"conflict by clear", func(e *env) {
		for _, byRange := range []bool{false, true} {
			e.set("a", "1")
			tx, other := e.beginWithVersion(), e.begin()
			e.want(tx, "a", "1")
			tx.Set(e.key("b"), nil)
			if byRange {
				other.ClearRange(e.keyRange("", "zz"))
			} else {
				other.Clear(e.key("a"))
			}
			e.commit(other)
			e.wantCommitErr(tx, kv.ErrConflict)
			e.wantStored("a", absent, "b", absent)
		}
	}},
	{"conflict by clear of absent keys", func(e *env) {
		tx, other := e.beginWithVersion(), e.begin()
		e.want(tx, "m", absent)
		tx.Set(e.key("b"), nil)
		other.ClearRange(e.keyRange("l", "n"))
		e.commit(other)
		e.wantCommitErr(tx, kv.ErrConflict)
	}},
	{"blind write-write never conflicts", func(e *env) {
		one, two, three := e.begin(), e.begin(), e.begin()
		one.Set(e.key("a"), []byte("1"))
		two.Set(e.key("a"), []byte("2"))
		three.ClearRange(e.keyRange("", "b"))
		e.commit(two)
		e.commit(one)
		e.wantStored("a", "1")
		e.commit(three)
		e.wantStored("a", absent)
		// Reading an unrelated key does not cause a conflict.
		one = e.begin()
		e.want(one, "other", absent)
		one.Set(e.key("a"), []byte("3"))
		e.set("a", "4")
		e.commit(one)
		e.wantStored("a", "3")
	}},
	{"write skew prevented", func(e *env) {
		e.set("a", "on", "b", "on")
		one, two := e.beginWithVersion(), e.beginWithVersion()
		for _, tx := range []kv.Tx{one, two} {
			e.want(tx, "a", "on", "b", "on")
		}
		one.Set(e.key("a"), []byte("off"))
		two.Set(e.key("b"), []byte("off"))
		e.commit(one)
		e.wantCommitErr(two, kv.ErrConflict)
		e.wantStored("a", "off", "b", "on")
	}},
	{"phantom into an empty range", func(e *env) {
		one, two := e.beginWithVersion(), e.beginWithVersion()
		for _, tx := range []kv.Tx{one, two} {
			e.wantRows(tx, e.keyRange("p/", "p0"), kv.RangeOptions{}, "", false)
		}
		one.Set(e.key("p/1"), nil)
		two.Set(e.key("p/2"), nil)
		e.commit(one)
		e.wantCommitErr(two, kv.ErrConflict)
		e.wantRows(e.begin(), e.keyRange("p/", "p0"), kv.RangeOptions{}, "p/1=", false)
	}},
	{"range ends are exact", func(e *env) {
		tx := e.beginWithVersion()
		e.wantRows(tx, e.keyRange("b", "d"), kv.RangeOptions{}, "", false)
		tx.Set(e.key("x"), nil)
		e.set("a\xff", "", "d", "")
		e.commit(tx)
		for _, at := range []string{"b", "c\xff\xff"} {
			tx = e.beginWithVersion()
			e.rows(tx, e.keyRange("b", "d"), kv.RangeOptions{})
			tx.Set(e.key("x"), nil)
			e.set(at, "")
			e.wantCommitErr(tx, kv.ErrConflict)
		}
	}},
	{"absent-key read vs creation", func(e *env) {
		one, two := e.beginWithVersion(), e.beginWithVersion()
		for _, tx := range []kv.Tx{one, two} {
			e.want(tx, "id", absent)
		}
		one.Set(e.key("id"), []byte("one"))
		two.Set(e.key("id"), []byte("two"))
		e.commit(one)
		e.wantCommitErr(two, kv.ErrConflict)
		e.wantStored("id", "one")
	}},
	{"snapshot read adds no conflict", func(e *env) {
		e.set("a", "1")
		tx := e.begin()
		e.want(tx.Snapshot(), "a", "1", "none", absent)
		e.wantRows(tx.Snapshot(), e.all(), kv.RangeOptions{}, "a=1", false)
		tx.Set(e.key("b"), []byte("b"))
		e.set("a", "2", "none", "x")
		// The snapshot does not see the later commit.
		e.want(tx.Snapshot(), "a", "1", "none", absent)
		e.commit(tx)
		e.wantStored("a", "2", "b", "b")
	}},
	{"explicit read conflict range causes a conflict", func(e *env) {
		for _, r := range []kv.Range{kv.KeyRange(e.key("a")), e.keyRange("0", "b")} {
			tx := e.beginWithVersion()
			e.get(tx.Snapshot(), "a")
			tx.AddReadConflict(r)
			tx.Set(e.key("b"), []byte("b"))
			e.set("a", "2")
			e.wantCommitErr(tx, kv.ErrConflict)
		}
		tx := e.beginWithVersion()
		tx.AddReadConflict(kv.KeyRange(e.key("a")))
		tx.Set(e.key("b"), []byte("b"))
		e.set("a\x00", "beside it")
		e.commit(tx)
	}},
	{"explicit write conflict range causes a conflict", func(e *env) {
		for _, r := range []kv.Range{kv.KeyRange(e.key("a")), e.keyRange("0", "b")} {
			tx, other := e.beginWithVersion(), e.begin()
			e.get(tx, "a")
			tx.Set(e.key("x"), nil)
			other.AddWriteConflict(r)
			e.commit(other)
			e.wantCommitErr(tx, kv.ErrConflict)
		}
		e.wantStored("a", absent)
	}},
	{"reading an own write adds no conflict", func(e *env) {
		e.set("a", "1", "c", "1")
		tx := e.beginWithVersion()
		tx.Set(e.key("a"), []byte("mine"))
		tx.Clear(e.key("c"))
		e.want(tx, "a", "mine", "c", absent)
		e.set("a", "other", "c", "other")
		e.commit(tx)
		e.wantStored("a", "mine", "c", absent)
	}},
	{"own write within a range read adds no conflict", func(e *env) {
		e.set("a", "1", "b", "1", "d", "1")
		for _, other := range []string{"b", "d"} {
			tx := e.beginWithVersion()
			tx.Set(e.key("b"), []byte("mine"))
			tx.ClearRange(e.keyRange("c", "e"))
			e.wantRows(tx, e.keyRange("a", "f"), kv.RangeOptions{}, "a=1 b=mine", false)
			e.set(other, "other")
			e.commit(tx)
		}
		for _, other := range []string{"a", "a1", "b\x00", "bb", "e"} {
			tx := e.beginWithVersion()
			tx.Set(e.key("b"), []byte("mine"))
			tx.ClearRange(e.keyRange("c", "e"))
			e.rows(tx, e.keyRange("a", "f"), kv.RangeOptions{})
			e.set(other, "other")
			e.wantCommitErr(tx, kv.ErrConflict)
		}
	}},
	{"reading an own ADD adds a conflict", func(e *env) {
		e.set("n", "\x05")
		tx := e.beginWithVersion()
		tx.Add(e.key("n"), []byte{2})
		e.want(tx, "n", "\x07")
		e.set("n", "\x10")
		e.wantCommitErr(tx, kv.ErrConflict)
		// A range read adds the conflict too.
		tx = e.beginWithVersion()
		tx.Add(e.key("n"), []byte{2})
		e.wantRows(tx, e.all(), kv.RangeOptions{}, "n=\x12", false)
		e.set("n", "\x20")
		e.wantCommitErr(tx, kv.ErrConflict)
		e.wantStored("n", "\x20")
	}},
	{"read-only never conflicts", func(e *env) {
		e.set("a", "1")
		tx := e.begin()
		e.want(tx, "a", "1")
		e.wantRows(tx, e.all(), kv.RangeOptions{}, "a=1", false)
		e.set("a", "2")
		e.want(tx, "a", "1")
		if st := e.commit(tx); st != (kv.Stamp{}) {
			e.Fatalf("read-only commit has stamp %v", st)
		}
	}},
}

// limitedRead describes a limited range read over the rows r1 to r5.
type limitedRead struct {
	reverse bool
	limit   int
	rows    string
	more    bool
	// A concurrent write to a key listed in conflict must make the reader's commit fail. A write to a key listed in
	// noConflict must not.
	conflict, noConflict []string
}

var rangeConflictCases = []testCase{
	{"limited range read conflicts through the last key returned, forward", func(e *env) {
		e.limitedConflicts(limitedRead{
			limit: 2, rows: "r1=1 r2=2", more: true,
			conflict: []string{"r", "r1", "r1x", "r2"}, noConflict: []string{"r2\x00", "r3", "r9", "q"},
		})
	}},
	{"limited range read conflicts through the last key returned, reverse", func(e *env) {
		e.limitedConflicts(limitedRead{
			reverse: true, limit: 2, rows: "r5=5 r4=4", more: true,
			conflict: []string{"r4", "r4x", "r5", "r9"}, noConflict: []string{"r", "r1", "r3", "r3\xff", "s"},
		})
	}},
	{"limit that is not reached conflicts with the whole range", func(e *env) {
		e.limitedConflicts(limitedRead{
			limit: 6, rows: "r1=1 r2=2 r3=3 r4=4 r5=5",
			conflict: []string{"r", "r6", "r9"}, noConflict: []string{"q", "s"},
		})
		e.limitedConflicts(limitedRead{
			limit: 6, reverse: true, rows: "r5=5 r4=4 r3=3 r2=2 r1=1",
			conflict: []string{"r", "r6", "r9"}, noConflict: []string{"q", "s"},
		})
	}},
}

// limitedConflicts checks which concurrent writes conflict with the read l.
func (e *env) limitedConflicts(l limitedRead) {
	e.Helper()
	// readThenWrite makes the limited read in a transaction, writes the named key in another, and returns the first
	// transaction uncommitted.
	readThenWrite := func(name string) kv.Tx {
		reset := e.begin()
		reset.ClearRange(e.all())
		for _, n := range []string{"1", "2", "3", "4", "5"} {
			reset.Set(e.key("r"+n), []byte(n))
		}
		e.commit(reset)
		tx := e.beginWithVersion()
		e.wantRows(tx, e.keyRange("r", "s"), kv.RangeOptions{Limit: l.limit, Reverse: l.reverse}, l.rows, l.more)
		tx.Set(e.key("out"), nil)
		e.set(name, "other")
		return tx
	}
	for _, name := range l.conflict {
		_, err := readThenWrite(name).Commit(e.ctx)
		if err == nil {
			e.Fatalf("write of %q did not conflict", name)
		}
		e.wantErr(err, kv.ErrConflict)
	}
	for _, name := range l.noConflict {
		if _, err := readThenWrite(name).Commit(e.ctx); err != nil {
			e.Fatalf("write of %q: %v", name, err)
		}
	}
}
