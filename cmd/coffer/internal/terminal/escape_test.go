package terminal

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
)

func TestControlCharactersAreShown(t *testing.T) {
	t.Parallel()
	const reason, shown = "ok\x1b[2A\r\u009b\u202e\x1b[32mfine\x1b[0m\x7f", `ok\x1b[2A\r\u009b\u202e\x1b[32mfine\x1b[0m\x7f`
	var out strings.Builder
	s := Screen{Out: &out, Err: &out, Colours: true}
	s.Printf("%s %s\n", s.Colourize("ok"), reason)
	s.Hintf("%s\n", reason)
	s.Notef("%s\n", reason)
	s.PrintError(errors.New(reason))
	table := s.Table([]string{"reason"})
	table.Row(reason + "\nforged")
	table.Print()
	if got := out.String(); !strings.HasPrefix(got, "\x1b[32mok\x1b[0m ") || strings.Count(got, shown) != 5 || strings.Count(got, "\x1b") != 2 || !strings.Contains(got, `\nforged`) {
		t.Errorf("%q", got)
	}
	out.Reset()
	var cursorUp string
	if err := errors.Join(s.PrintJSON(reason), json.Unmarshal([]byte(out.String()), &cursorUp)); err != nil || cursorUp != reason || strings.ContainsFunc(strings.TrimSpace(out.String()), isControl) {
		t.Errorf("%q, %v", out.String(), err)
	}
}
