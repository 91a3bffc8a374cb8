//go:build long

package ingest

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestRejectsKeepFirstLines(t *testing.T) {
	l, err := NewRejects("", nil)
	if err != nil {
		t.Fatal(err)
	}
	for line := 1000; line > 0; line-- {
		l.add(Reject{Line: line})
	}
	if got := l.shown(); len(got) != MaxShown || got[0].Line != 1 || got[MaxShown-1].Line != MaxShown || l.count != 1000 {
		t.Errorf("%d rejects, %d shown: %v", l.count, len(got), got)
	}
}

// A quoted cell can span lines, while raw holds only the first.
func TestRejectsCountAllLinesOfARow(t *testing.T) {
	l, err := NewRejects(filepath.Join(t.TempDir(), "rejects.csv"), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer l.file.Close()
	row := Reject{raw: `o-1,"`, record: []string{"o-1", "\n" + strings.Repeat("x", 1<<20)}}
	for range maxRejectBytes>>20 - 1 {
		l.add(row)
	}
	if err := l.checkMemory(); err != nil {
		t.Errorf("below the limit: %v", err)
	}
	if l.add(row); l.checkMemory() == nil {
		t.Errorf("%d rows of 1 MiB count as %d bytes", l.count, l.bytes)
	}
}
