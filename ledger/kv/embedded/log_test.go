package embedded

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

// readLog returns a WAL file's content without trailing zeros, and the file size.
func readLog(t *testing.T, fs vfs.FS, name string) (records []byte, size int) {
	t.Helper()
	f, err := fs.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	b, err := io.ReadAll(f)
	if err = errors.Join(err, f.Close()); err != nil {
		t.Fatal(err)
	}
	return bytes.TrimRight(b, "\x00"), len(b)
}

// Few commits grow the WAL file, and preallocation never overwrites a record, even after a power loss.
func TestLogGrowsInSteps(t *testing.T) {
	const commits, ahead = 200, testMemTable / preallocDivisor
	fs := vfs.NewCrashableMem()
	s := mustOpen(t, memOptions(fs))
	var records []byte
	size, steps := 0, 0
	for i := range commits {
		key := fmt.Sprint("k", i)
		set(t, s, key, bytes.Repeat([]byte{1}, 100))
		logs, before := logsOf(t, fs), size
		if records, size = readLog(t, fs, logs[len(logs)-1]); size != before {
			steps++
		}
		if size > len(records)+ahead+16 { // a record may end with zeros of its own
			t.Fatalf("a log of %d bytes has a file of %d, want at most %d zeros", len(records), size, ahead)
		}
		if i%7 != 0 {
			continue
		}
		after := mustOpen(t, memOptions(fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: rand.New(rand.NewPCG(1, uint64(i)))})))
		if !holds(t, after, "k0") || !holds(t, after, key) {
			t.Errorf("after a loss of power, k0 or %s is gone", key)
		}
		if err := after.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if most := len(records)/ahead + 1; steps > most {
		t.Errorf("%d of %d commits made the file longer, want at most %d", steps, commits, most)
	}
}

// A recycled WAL file is preallocated only beyond its existing size.
func TestLogThatIsUsedAgainGetsNoZeros(t *testing.T) {
	mem := vfs.NewMem()
	fs := engineFS{mem, mustOpen(t, memOptions(mem))}
	writeFile(t, mem, "/old", "what an earlier log has left")
	f, err := fs.ReuseForWrite("/old", "/s/data/999999.log", vfs.WriteCategoryUnspecified)
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		write, want string
		size        int
	}{
		{"NEW ", "NEW  an earlier log has left", 28},
		{"RECORDS UP TO ITS END...", "NEW RECORDS UP TO ITS END...", 28},
		{"!", "NEW RECORDS UP TO ITS END...!", 29 + testMemTable/preallocDivisor},
		{"!", "NEW RECORDS UP TO ITS END...!!", 29 + testMemTable/preallocDivisor},
	} {
		if n, err := f.Write([]byte(step.write)); err != nil || n != len(step.write) {
			t.Fatalf("write %q: %d bytes, %v", step.write, n, err)
		}
		if got, size := readLog(t, mem, "/s/data/999999.log"); string(got) != step.want || size != step.size {
			t.Errorf("after %q the log is %q in %d bytes, want %q in %d", step.write, got, size, step.want, step.size)
		}
	}
	if err := f.Close(); err != nil {
		t.Error(err)
	}
}

// A crash between flushing the old WAL and creating the next must leave at least one WAL file, or the next Open would
// report damage.
func TestOpenKeepsALogAtAllTimes(t *testing.T) {
	mem := filled(t, closed)
	var before []string
	s := mustOpen(t, memOptions(errorfs.Wrap(mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpCreate && strings.HasSuffix(op.Path, ".log") {
			for range 100_000 {
				runtime.Gosched() // let Pebble's file removal run first
			}
			before = logsOf(t, mem)
		}
		return nil
	}))))
	if !holds(t, s, "k199") {
		t.Error("a row is missing")
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if after := logsOf(t, mem); len(before) == 0 || len(after) != 1 || slices.Contains(before, after[0]) {
		t.Errorf("the logs are %v before the next one begins, and %v in the end; want the old ones, and then the new one alone", before, after)
	}
}
