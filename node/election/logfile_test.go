package election

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/rs/zerolog"
)

// usedLog returns the content of a log with a term and some entries.
func usedLog(t *testing.T) []byte {
	t.Helper()
	path := filepath.Join(t.TempDir(), "raft.db")
	store, err := openLog(path, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	for index := uint64(1); index <= 20 && err == nil; index++ {
		err = store.StoreLog(&raft.Log{Index: index, Term: index, Data: make([]byte, 300)})
	}
	if err != nil || store.SetUint64([]byte("CurrentTerm"), 20) != nil || store.Close() != nil {
		t.Fatal("the log was not written: ", err)
	}

	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// lastIndexOf opens a log with the given content as a node does, and then uses it.
func lastIndexOf(t *testing.T, content []byte) uint64 {
	t.Helper()
	cfg := Config{Node: "n1", Peers: []Peer{{ID: "n1", Address: "127.0.0.1:0"}}, Dir: t.TempDir()}
	if err := os.WriteFile(filepath.Join(cfg.Dir, "raft.db"), content, 0o600); err != nil {
		t.Fatal(err)
	}

	parts, err := cfg.open(zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	defer parts.Close()

	last, err := parts.Logs.LastIndex()
	if err != nil || parts.Logs.StoreLog(&raft.Log{Index: last + 1, Term: 21}) != nil {
		t.Fatal("the log is unusable: ", err)
	}
	return last
}

func TestDamagedLogStartsAnew(t *testing.T) {
	t.Parallel()
	whole, page := usedLog(t), os.Getpagesize()
	if last := lastIndexOf(t, whole); last != 20 {
		t.Errorf("a whole log ends at %d, want 20", last)
	}

	for name, damaged := range map[string][]byte{
		"zeroed":                 make([]byte, len(whole)),
		"zeroed after its heads": append(slices.Clone(whole[:2*page]), make([]byte, len(whole)-2*page)...),
		"cut within a head":      whole[:100],
		"cut after one head":     whole[:page],
		"cut after its heads":    whole[:2*page],
		"cut within its entries": whole[:4*page],
	} {
		t.Run(name, func(t *testing.T) {
			if last := lastIndexOf(t, damaged); last != 0 {
				t.Errorf("the log ends at %d, want a new one", last)
			}
		})
	}
}
