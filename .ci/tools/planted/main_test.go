package main

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

var module = map[string]string{
	"go.mod": "module shop\n",
	"shop.go": `package shop

func total(price, count int) int { return price * count }
`,
	"shop_test.go": `package shop

import ("os"; "testing")

func TestTotal(t *testing.T) {
	if total(3, 2) != 6 || os.Getenv("BROKEN") != "" {
		t.Fail()
	}
}
`,
}

// runList runs a list in a module of its own, and returns the output followed by the error.
func runList(t *testing.T, list string, onlyCheck bool, names ...string) (string, bool) {
	t.Helper()
	if err := os.WriteFile("list", []byte(list), 0o600); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	err := run(&out, "list", names, onlyCheck)
	return fmt.Sprint(out.String(), err), err == nil
}

func TestVerdicts(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, content := range module {
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	const head, sum = "fault f\nfile shop.go\ntest . TestTotal\n", "- price * count\n+ price + count\n"
	for _, c := range []struct {
		list, want string
		names      []string
		check, ok  bool
	}{
		{list: head + sum, want: "f: noticed by TestTotal", ok: true},
		{list: head + "- price * count\n+ count * price", want: "no test notices it"},
		{list: head + sum + "fault g\nfile shop.go\ntest . TestTotal\n- price * count\n+ count * price", want: "1 of 2 faults noticed"},
		{list: head + "- price, count int) int {\n+ price, _ int) int { count := 1;", want: "f: noticed by TestTotal", ok: true},
		{list: head + "- price * count\n+ prize", want: "does not compile"},
		{list: head + sum + "env BROKEN=1", want: "the tests fail without it"},
		{list: head + sum + "test . TestOther", want: "runs no test"},
		{list: head + sum + "- price * count", check: true, want: "occurs 0 times"},
		{list: head + "+ price", want: "a replacement must follow"},
		{list: head + "- discount", want: "occurs 0 times"},
		{list: head + "- price", check: true, want: "occurs 2 times"},
		{list: head + sum, check: true, want: "1 of 1 faults apply", ok: true},
		{list: head + sum + "fault g\nfile gone.go\ntest . T\n- x", names: []string{"f"}, check: true, want: "1 of 1", ok: true},
		{list: head + sum, names: []string{"g"}, want: "g is not listed"},
		{list: head + sum + head + sum, want: "line 6: fault f is listed twice"},
		{list: head + sum + "tests x", want: `unknown key "tests"`},
		{list: head, want: "needs a name, a file, the text to replace"},
		{list: "# empty", want: "no fault is listed"},
	} {
		got, ok := runList(t, c.list, c.check, c.names...)
		if ok != c.ok || !strings.Contains(got, c.want) {
			t.Errorf("%q gives %q and success %t, want %q and %t", c.list, got, ok, c.want, c.ok)
		}
	}
}
