package main

import (
	"os"
	"slices"
	"strings"
	"testing"
)

const source = `package a

type Code string

const Lost Code = "LOST"

type T struct{ F, g int }

func (*T) M(name string) (err error) { return nil }

func (T) n() {}

type I interface{ M(string) error }

func New(sizes ...int) T { return T{} }
`

func TestPublicNames(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.Mkdir("a", 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"go.mod": "module m.test\n\ngo 1.26\n", "a/a.go": source} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	codes := []string{`a Code type string`, `a Lost const a.Code = "LOST"`}
	others := []string{
		"a I type interface{M(string) error}",
		"a New func(...int) a.T",
		"a T type struct",
		"a T.F int",
		"a T.M func(string) error",
	}
	for name, c := range map[string]struct{ only, want []string }{
		"a whole package": {nil, slices.Sorted(slices.Values(slices.Concat(codes, others)))},
		"one type":        {[]string{"Code"}, codes},
	} {
		got, err := publicNames(map[string][]string{"a": c.only})
		if err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, got\n%s\nwant\n%s", name, err, strings.Join(got, "\n"), strings.Join(c.want, "\n"))
		}
	}

	if _, err := publicNames(map[string][]string{"gone": nil}); err == nil {
		t.Error("a package that does not exist is no error")
	}
}
