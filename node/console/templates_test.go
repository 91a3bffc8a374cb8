package console

import (
	"io/fs"
	"strings"
	"testing"
	"time"
)

// Templates are parsed only on use, so this test must catch syntax errors.
func TestEveryTemplateParses(t *testing.T) {
	list, err := fs.ReadDir(files, "pages")
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range list {
		name := strings.TrimSuffix(f.Name(), ".html")
		page, err := new(Console).parse(name, time.UTC)
		if err != nil {
			t.Errorf("page %s: %v", name, err)
		} else if from := page.Lookup("main").Tree.ParseName; from != f.Name() && name != "frame" && name != "parts" {
			t.Errorf("page %s has the content of %s", name, from)
		}
	}
}

func BenchmarkParse(b *testing.B) {
	for b.Loop() {
		if _, err := new(Console).parse("budget", time.UTC); err != nil {
			b.Fatal(err)
		}
	}
}
